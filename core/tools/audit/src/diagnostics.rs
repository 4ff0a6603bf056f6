//! Turns what the runs and the input show into one list of diagnostics, from which the verdict follows.
//!
//! A *finding* is something that the runs showed. A *gap* is something in the user's files that is broken,
//! missing or not simulated. Both become a `Diagnostic`. An error fails the audit, and an unknown makes it
//! incomplete, unless the user has accepted it.

use vitrine_collections::OrderBy;
use vitrine_core::sim::model::Gaps;
use vitrine_failures::cause::Cause;
use vitrine_failures::gaps::{
    GUESSED_SETTINGS, INCOMPLETE_INPUT, NOT_ACCEPTABLE, REJECTED_INPUT, UNSIMULATED_SCRIPT, of_gap,
};
use vitrine_import::classes::{SHARED_CLAIM, UNKNOWN_IMAGE};
use vitrine_report::audit::{Diagnostic, Finding, Location, OLD_MODEL, Report, Severity};
use vitrine_report::numbers::count;
use vitrine_report::{Level, Verdict};

/// The ID of a note on how the input was read.
pub const ASSUMPTION: &str = "assumption";
pub(crate) const DESIGN_LIMIT: &str = "design-limit";
pub(crate) const HIDDEN_COMMAND: &str = "hidden-command";
pub(crate) const NOT_MEASURED: &str = "not-measured";
pub(crate) const STALE_ACCEPTANCE: &str = "stale-acceptance";

/// The IDs that are neither a cause nor the class of a gap.
pub const IDS: [&str; 10] = [
    ASSUMPTION,
    OLD_MODEL,
    DESIGN_LIMIT,
    GUESSED_SETTINGS,
    HIDDEN_COMMAND,
    INCOMPLETE_INPUT,
    NOT_MEASURED,
    REJECTED_INPUT,
    STALE_ACCEPTANCE,
    UNSIMULATED_SCRIPT,
];

/// Returns the diagnostic for the finding with this index.
pub fn of_finding(at: u32, finding: &Finding) -> Diagnostic {
    let severity = match finding.level {
        Level::Error | Level::Limit => Severity::Error,
        Level::Unchecked => Severity::Unknown,
        Level::Warning => Severity::Warning,
        Level::Note => Severity::Note,
    };
    Diagnostic {
        id: finding.id.clone(),
        severity,
        location: finding.location.clone(),
        message: format!("{}.", finding.title),
        details: vec![finding.cause.clone(), finding.effect.clone()],
        fix: finding.fix.clone(),
        accepted: finding.accepted.clone(),
        evidence: Some(at),
        is_routine: severity == Severity::Note,
    }
}

/// Downgrades an error to a note, because it may result from a guess. The caller must make sure that
/// something else still prevents a pass.
pub(crate) fn withdraw(diagnostic: &mut Diagnostic) {
    diagnostic.severity = Severity::Note;
    diagnostic.is_routine = true;
    diagnostic.fix = None;
    diagnostic.details.push("This is unconfirmed: it may come from what could not be simulated.".into());
}

/// Sorts the worst first. Among equals, errors in the input come first, because they can be printed before
/// anything is simulated.
pub fn order(diagnostics: &mut [Diagnostic]) {
    diagnostics.order_by_key(|it| (it.is_routine, it.accepted.is_some(), it.severity, !it.is_input_error()));
}

/// Returns the diagnostics of an import, each once.
fn of_gaps(gaps: &Gaps, accepted: &[(String, String)]) -> Vec<Diagnostic> {
    let open = gaps.open.iter().map(|gap| of_gap(gap, accepted, false));
    let mut diagnostics = Vec::new();
    for diagnostic in open.chain(gaps.accepted.iter().map(|gap| of_gap(gap, accepted, true))) {
        if !diagnostics.contains(&diagnostic) {
            diagnostics.push(diagnostic);
        }
    }
    diagnostics
}

/// Merges duplicate reports of an unknown image, which both the manifest and its running pod produce. The
/// second adds only its details.
fn merge_unknown_images(diagnostics: Vec<Diagnostic>) -> Vec<Diagnostic> {
    let mut merged: Vec<Diagnostic> = Vec::new();
    for next in diagnostics {
        match merged
            .iter_mut()
            .find(|it| next.id == UNKNOWN_IMAGE.id && it.id == next.id && it.location == next.location)
        {
            Some(first) => {
                first.details.extend(next.details);
                first.details.dedup();
            }
            None => merged.push(next),
        }
    }
    merged
}

/// Returns whether the gaps of an input rule out a pass, whatever the runs show.
pub fn prevents_pass(gaps: &Gaps, accepted: &[(String, String)]) -> bool {
    of_gaps(gaps, accepted).iter().any(|it| !it.verdict().is_ok())
}

/// Adds the gaps of the input to a report, and revises its verdict. The verdict can get worse or incomplete,
/// but never becomes a pass. `accepted` has the IDs that the user accepts, each with a reason.
pub fn add_input(report: &mut Report, gaps: &Gaps, accepted: &[(String, String)]) {
    add_input_keeping(report, gaps, accepted, &[]);
}

/// Does the same as [`add_input`], but keeps the errors with a `certain` cause even if the settings are guessed.
pub fn add_input_keeping(report: &mut Report, gaps: &Gaps, accepted: &[(String, String)], certain: &[Cause]) {
    let input_diagnostics = of_gaps(gaps, accepted);
    let input_verdict = input_diagnostics.iter().map(Diagnostic::verdict).max().unwrap_or(Verdict::Passed);
    let diagnostics = &mut report.diagnostics;

    // Drop the audit's own copies of the manifest's gaps. Those of the input also have a class and a
    // location.
    diagnostics.retain(|it| {
        !input_diagnostics.iter().any(|gap| gap.message == it.message && gap.details == it.details)
    });

    // If settings had to be guessed, the errors of the runs may be due to the guess.
    let mut is_guessed = false;
    if gaps.has_guessed_settings && !input_verdict.is_ok() {
        let is_certain = |it: &Diagnostic| certain.iter().any(|cause| cause.id() == it.id);
        for flaw in diagnostics.iter_mut().filter(|it| it.verdict() == Verdict::Failed && !is_certain(it)) {
            withdraw(flaw);
            is_guessed = true;
        }
    }

    // A run that only confirms an error of the input is not a second finding.
    let errors = Vec::from_iter(input_diagnostics.iter().filter(|it| it.is_input_error()));
    diagnostics.retain(|it| {
        it.fix.is_some()
            || !errors
                .iter()
                .any(|error| error.id == it.id || it.details.iter().any(|text| text.contains(&error.message)))
    });
    diagnostics.splice(0..0, merge_unknown_images(input_diagnostics));

    // The import only suspects a shared claim. Once the audit has confirmed it, the error says it all.
    if diagnostics.iter().any(|it| it.id == SHARED_CLAIM.id && it.severity == Severity::Error) {
        diagnostics.retain(|it| it.id != SHARED_CLAIM.id || it.severity != Severity::Unknown);
    }

    // Hide "not measured" from the short report if another diagnostic already explains why the audit fails.
    let has_reason = diagnostics.iter().any(|it| it.id != NOT_MEASURED && !it.verdict().is_ok());
    diagnostics.iter_mut().filter(|it| it.id == NOT_MEASURED).for_each(|it| it.is_routine = has_reason);
    order(diagnostics);
    if report.verdict == Verdict::Running || input_verdict.is_ok() {
        return;
    }

    // The input rules out a pass. Derive the verdict again, and a headline that fits it.
    let unknowns =
        diagnostics.iter().filter(|it| it.verdict() == Verdict::Incomplete && !it.is_routine).count();
    let unknowns = count(unknowns as u64, "unknown", "unknowns");
    report.ok = false;
    report.verdict = diagnostics.iter().map(Diagnostic::verdict).max().unwrap_or(input_verdict);
    if input_verdict == Verdict::Failed {
        report.headline = "The setup is broken.".into();
    } else if is_guessed && report.verdict == Verdict::Failed {
        // The headline of the runs may name an error that is now withdrawn.
        let errors = diagnostics.iter().filter(|it| it.verdict() == Verdict::Failed);
        report.headline = Vec::from_iter(errors.map(|it| it.message.as_str())).join(" ");
    } else if is_guessed {
        report.headline = format!("It fails with guessed settings, so the verdict depends on {unknowns}.");
    } else if report.verdict == Verdict::Incomplete {
        report.headline = format!("The verdict depends on {unknowns}.");
    }
}

/// Something that the audit has assumed about a setup's files.
#[derive(Clone, Debug)]
pub struct Guess {
    /// The line whose value is guessed. `None` if the whole setup may not exist.
    pub location: Option<Location>,
    /// Sentences that say where the guess came from, and how to settle it.
    pub origin: String,
}

/// Turns the errors that rest on a guess into unknowns, and revises the verdict. `accepted` is as for [`add_input`].
pub fn doubt_guesses(report: &mut Report, guesses: &[Guess], accepted: &[(String, String)]) {
    let mut has_changed = false;
    for error in report.diagnostics.iter_mut().filter(|it| it.verdict() == Verdict::Failed) {
        // The import has already decided whether its own errors depend on a line's value.
        let is_cause =
            |it: &&Guess| it.location.is_none() || it.location == error.location && error.evidence.is_some();
        let Some(guess) = guesses.iter().find(is_cause) else { continue };

        error.severity = Severity::Unknown;
        error.fix = None;
        error.accepted = accepted.iter().find(|(id, _)| *id == error.id).map(|(_, reason)| reason.clone());
        error.details.retain(|it| it != NOT_ACCEPTABLE);
        error.details.push(guess.origin.clone());
        has_changed = true;
    }
    if !has_changed || report.verdict != Verdict::Failed {
        return;
    }

    order(&mut report.diagnostics);
    report.verdict = report.diagnostics.iter().map(Diagnostic::verdict).max().unwrap_or(Verdict::Passed);
    report.ok = report.verdict.is_ok();
    let errors = report.diagnostics.iter().filter(|it| it.verdict() == Verdict::Failed);
    if report.ok {
        report.headline = "Its only flaws rest on a guess, and are accepted.".into();
    } else if report.verdict != Verdict::Failed {
        report.headline = "It fails if the audit has guessed right.".into();
    } else if !errors.clone().any(Diagnostic::is_input_error) {
        report.headline = Vec::from_iter(errors.map(|it| it.message.as_str())).join(" ");
    }
}
