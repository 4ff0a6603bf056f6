//! Decides how serious a gap is, and which findings it may explain. A *gap* is something that a setup does but
//! the simulator cannot, such as running an unknown sidecar.

use crate::cause::Cause;
use crate::pods::container_of;
use vitrine_core::sim::World;
use vitrine_core::sim::model::{Gap, GapImpact, GapKind};
use vitrine_import::classes::{LIKELY_ERRORS, WARNINGS};
use vitrine_kubernetes::manifest::Source;
use vitrine_report::NodeId;
use vitrine_report::audit::{Diagnostic, Location, Severity};

// The IDs of the gaps that have no class.
pub const GUESSED_SETTINGS: &str = "guessed-settings";
pub const INCOMPLETE_INPUT: &str = "incomplete-input";
pub const REJECTED_INPUT: &str = "rejected-input";
pub const UNSIMULATED_SCRIPT: &str = "unsimulated-script";

/// What a diagnostic says if the user has tried to accept it in vain.
pub const NOT_ACCEPTABLE: &str = "This cannot be accepted.";

/// The causes that lie in a server's own settings and mounts.
const OF_STORAGE: [Cause; 4] =
    [Cause::NoPersistence, Cause::SnapshotsOnly, Cause::NoFsync, Cause::EphemeralData];

/// Returns whether a finding might disappear if these gaps were simulated. For example, a sidecar may form
/// the cluster or promote a replica. But a peripheral gap cannot explain a flaw of the server's storage.
pub fn may_explain(gaps: &[Gap], cause: Cause) -> bool {
    gaps.iter().any(|gap| gap.kind != GapKind::Peripheral || !OF_STORAGE.contains(&cause))
}

/// Returns whether a node's data folder is a guess: its entry point is unknown, and it mounts a persistent
/// volume. The real server may keep its data there even if the simulated one does not.
pub fn has_guessed_folder(world: &World, node: NodeId) -> bool {
    let Some((workload, container)) = container_of(world, node) else { return false };
    let mut volumes = container.mounts.iter().filter_map(|mount| workload.template.volume(&mount.volume));
    container.has_unknown_entry_point()
        && volumes.any(|it| matches!(it.source, Source::Claim(_) | Source::ClaimTemplate))
}

/// Returns the diagnostic for a gap. The user can accept it by its ID, or with all unknowns, unless it is an error.
pub fn of_gap(gap: &Gap, accepted: &[(String, String)], accepts_unknowns: bool) -> Diagnostic {
    let mut diagnostic = match gap.class {
        Some(class) => match class.impact {
            GapImpact::Broken => Diagnostic::new(class.id, Severity::Error, &gap.text),
            GapImpact::Unknown => Diagnostic::new(class.id, Severity::Unknown, &gap.text),
            GapImpact::Harmless if WARNINGS.contains(&class) => {
                Diagnostic::new(class.id, Severity::Warning, &gap.text)
            }
            GapImpact::Harmless => Diagnostic::routine(class.id, &gap.text),
        },
        None => {
            let id = match gap.kind {
                GapKind::Omitted | GapKind::ResourceType => INCOMPLETE_INPUT,
                GapKind::Guessed => GUESSED_SETTINGS,
                GapKind::Runtime | GapKind::Peripheral => UNSIMULATED_SCRIPT,
                GapKind::Rejected => REJECTED_INPUT,
            };
            Diagnostic::new(id, Severity::Unknown, &gap.text)
        }
    };
    diagnostic.location =
        gap.source.as_ref().map(|it| Location { file: it.file.clone(), line: it.line.unwrap_or(1) as u32 });

    let reason = accepted.iter().find(|(id, _)| *id == diagnostic.id).map(|(_, reason)| reason.clone());
    if diagnostic.severity != Severity::Error && diagnostic.id != REJECTED_INPUT {
        let is_likely_error = gap.class.is_some_and(|class| LIKELY_ERRORS.contains(&class));
        let is_waived = accepts_unknowns && diagnostic.severity == Severity::Unknown && !is_likely_error;
        diagnostic.accepted = reason.or(is_waived.then(|| "all unknowns are accepted".into()));
    } else if reason.is_some() {
        diagnostic.details.push(NOT_ACCEPTABLE.into());
    }
    diagnostic
}
