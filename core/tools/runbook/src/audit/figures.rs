//! Detects that a runbook makes the outage or the data loss after a failure larger.
//!
//! A longer failover timeout or a weaker `appendfsync` need not be a flaw that the audit reports. So this
//! module audits a few failures before and after the runbook, and compares the figures. A *cell* is the
//! audit's result for one failure of one target, and a *slot* is a kind of target with a kind of failure.

use vitrine_collections::OrdSet;
use vitrine_core::config;
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_failures::compare::{Slot, is_longer, loses_more, slot};
use vitrine_failures::retest::{PartialAudit, RetestError};
use vitrine_report::audit::{Failure, Report, TargetKind};
use vitrine_report::numbers::{thousands, time};

/// The failures that show the time for a failover and the writes that are not on disk.
const SLOTS: [(Slot, &str); 3] = [
    ((TargetKind::Node, Failure::Kill), "a node is killed"),
    ((TargetKind::Node, Failure::PowerLoss), "a node loses power"),
    ((TargetKind::All, Failure::PowerLoss), "all nodes lose power"),
];

/// Returns the timeout for detecting a failure, and the fsync policies in use.
fn governing_settings(world: &World) -> (u64, OrdSet<Vec<u8>>) {
    let policies = world.nodes().flatten().flat_map(|node| config::get(node.config(), &[b"appendfsync"]));
    (Layout::of(world).detection_us, policies.map(|(_, value)| value).collect())
}

/// The worst results of one kind of failure.
struct Worst {
    /// In every cell, the outage lasted as long as the failure.
    is_open: bool,
    /// The longest outage that ended earlier.
    outage_us: u64,
    lost: u64,
}

/// Returns the worst results of the cells in a slot; `None` if none of them ran.
fn worst(report: &Report, wanted: Slot) -> Option<Worst> {
    let cells = || report.cells.iter().filter(|cell| cell.runs > 0 && slot(report, cell) == wanted);
    let outage_us = cells().filter(|cell| !cell.outage_is_open).map(|cell| cell.outage_us).max();
    let lost = cells().map(|cell| cell.lost).max()?;
    Some(Worst { is_open: outage_us.is_none(), outage_us: outage_us.unwrap_or(0), lost })
}

/// Returns a sentence for the outage and for the loss, if it has grown. `after` is the audit of `end`.
pub async fn grown(start: &World, end: &World, after: &Report) -> Result<Vec<String>, RetestError> {
    // With the same settings, the figures differ only by chance.
    if governing_settings(start) == governing_settings(end) {
        return Ok(Vec::new());
    }

    let mut partial = PartialAudit::of(start, Default::default()).await?;
    for at in SLOTS.map(|(slot, _)| partial.cases_of(slot)).concat() {
        partial.add(at, 0).await;
    }
    let before = partial.report();

    let pairs =
        || SLOTS.iter().filter_map(|&(at, when)| Some((worst(&before, at)?, worst(after, at)?, when)));
    let has_longer_outage = |old: &Worst, new: &Worst| {
        !new.is_open && is_longer((new.is_open, new.outage_us), (old.is_open, old.outage_us))
    };
    let outage = pairs().find(|(old, new, _)| has_longer_outage(old, new)).map(|(old, new, when)| {
        format!("If {when}, writes now fail for {}, up from {}.", time(new.outage_us), time(old.outage_us))
    });
    let loss = pairs().find(|(old, new, _)| loses_more(new.lost, old.lost)).map(|(old, new, when)| {
        format!("If {when}, {} writes are now lost, up from {}.", thousands(new.lost), thousands(old.lost))
    });
    Ok(outage.into_iter().chain(loss).collect())
}
