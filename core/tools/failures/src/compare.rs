//! Compares two reports: what got worse, and what a fix gains and costs.
//!
//! A report has a *cell* for each failure of each target, such as killing A1. A finding's *reach* is the
//! number of cells that show it. An outage is *open* if it did not end without a repair, which is worse than
//! any duration. Runs vary, so small differences in the figures are ignored.

use crate::cause::Cause;
use vitrine_report::SECOND_US;
use vitrine_report::audit::{Cell, Failure, FailureEffect, Finding, Report, Role, Target, TargetKind};
use vitrine_report::numbers::{count, thousands, time};

/// A kind of cell, such as "kill a node". It omits the target's name, because a failover swaps the roles. It
/// is unrelated to hash slots.
pub type Slot = (TargetKind, Failure);

/// Returns the slot of a cell.
pub fn slot(report: &Report, cell: &Cell) -> Slot {
    (report.targets[cell.target as usize].kind, cell.failure)
}

fn cells<'a>(report: &'a Report, finding: &'a Finding) -> impl Iterator<Item = &'a Cell> {
    finding.cells.iter().map(|&cell| &report.cells[cell as usize])
}

/// The causes that lie in one node's files, and so stay with it when a failover changes the roles.
const NODE_BOUND: [Cause; 3] = [Cause::DoesNotStart, Cause::MasterAuth, Cause::SentinelAuth];

/// Returns the name of the node that fails in a cell; `None` for other targets.
fn node<'a>(report: &'a Report, cell: &Cell) -> Option<&'a str> {
    report.targets[cell.target as usize].node.as_ref().map(|(name, _)| &**name)
}

/// Returns whether a flaw in one node's files now affects a node that was measured without it before.
fn has_moved(before: &Report, old: &Finding, after: &Report, new: &Finding) -> bool {
    let was_healthy = |name: &str| {
        before.cells.iter().any(|cell| cell.runs > 0 && node(before, cell) == Some(name))
            && cells(before, old).all(|cell| node(before, cell) != Some(name))
    };
    NODE_BOUND.iter().any(|cause| cause.id() == new.id)
        && cells(after, new).filter_map(|cell| node(after, cell)).any(was_healthy)
}

/// Returns the flaws and exceeded limits of `after` that are new or more severe, or that more failures show than in `before`.
///
/// Failures are counted by kind, not by node, so it does not matter which nodes are the masters. Only a node
/// that does not start or authenticate counts by its name. Kinds that `before` could not measure at all are
/// ignored. The `cells` of the findings refer to `after`.
pub fn regressions(before: &Report, after: &Report) -> Vec<Finding> {
    let was_unmeasured = |wanted: Slot| {
        let mut same = before.cells.iter().filter(|cell| slot(before, cell) == wanted).peekable();
        same.peek().is_some() && same.all(|cell| cell.runs == 0)
    };
    let is_worse = |finding: &&Finding| {
        let old = before.findings.iter().find(|old| old.id == finding.id && old.level <= finding.level);
        let reach = |report, finding, wanted| {
            cells(report, finding).filter(|cell| slot(report, cell) == wanted).count()
        };
        let mut slots = cells(after, finding)
            .map(|cell| slot(after, cell))
            .filter(|&cell_kind| !was_unmeasured(cell_kind));
        (old.is_none() && finding.cells.is_empty())
            || old.is_some_and(|old| has_moved(before, old, after, finding))
            || slots.any(|cell_kind| {
                reach(after, finding, cell_kind) > old.map_or(0, |old| reach(before, old, cell_kind))
            })
    };
    after.flaws().filter(is_worse).cloned().collect()
}

/// Returns the cell of `after` for the same target and failure as a cell of `before`.
fn counterpart<'a>(before: &Report, cell: &Cell, after: &'a Report) -> Option<&'a Cell> {
    let name = &before.targets[cell.target as usize].name;
    after
        .cells
        .iter()
        .find(|it| it.failure == cell.failure && after.targets[it.target as usize].name == *name)
}

/// Returns whether a cell's outage is open, and otherwise its microseconds. These pairs sort by severity.
fn outage(cell: &Cell) -> (bool, u64) {
    (cell.outage_is_open, if cell.outage_is_open { 0 } else { cell.outage_us })
}

fn outage_text((is_open, us): (bool, u64)) -> String {
    match us {
        _ if is_open => "until repaired".into(),
        0 => "none".into(),
        us => time(us),
    }
}

/// Returns whether `worse` is longer than `better` by more than the variation between runs.
pub fn is_longer(worse: (bool, u64), better: (bool, u64)) -> bool {
    let (worse_is_open, worse_us) = worse;
    let (better_is_open, better_us) = better;
    let tolerance_us = (better_us / 4).max(3 * SECOND_US / 2);
    !better_is_open && (worse_is_open || worse_us > better_us + tolerance_us)
}

/// Returns whether `worse` lost writes exceed `better` by more than the variation between runs.
pub fn loses_more(worse: u64, better: u64) -> bool {
    worse > 2 * better + 10
}

/// Returns what a change gains for one finding; `None` if it does not help, or causes a regression.
pub fn gains(before: &Report, finding: &Finding, after: &Report) -> Option<Vec<String>> {
    // The same cause may remain as a limit of a cache. Levels are ordered from the most severe.
    let remaining =
        after.findings.iter().find(|other| other.id == finding.id && other.level <= finding.level);
    let reach = finding.cells.len();
    let reach_left = remaining.map_or(0, |remaining| remaining.cells.len());
    if !regressions(before, after).is_empty() || (remaining.is_some() && reach_left >= reach) {
        return None;
    }
    let pairs: Vec<(&Cell, &Cell)> =
        cells(before, finding).filter_map(|old| Some((old, counterpart(before, old, after)?))).collect();
    let mut gains = vec![match reach {
        0 => "the setup is healthy without a failure".into(),
        _ => format!("failures with this flaw {reach} → {reach_left}"),
    }];

    let loses_all_data = |cell: &Cell| cell.outcome == FailureEffect::DataLost;
    let old = pairs.iter().filter(|it| loses_all_data(it.0)).count();
    let new = pairs.iter().filter(|it| loses_all_data(it.1)).count();
    gains.extend((new < old).then(|| format!("failures that lose all data {old} → {new}")));

    // Each figure comes from the cell that was worst before, among those that have improved.
    let fewer_lost = pairs
        .iter()
        .filter(|(old, new)| 4 * new.lost < 3 * old.lost)
        .max_by_key(|(old, new)| (old.lost, new.lost));
    gains.extend(
        fewer_lost.map(|(old, new)| format!("lost writes {} → {}", thousands(old.lost), thousands(new.lost))),
    );
    let outages = pairs.iter().map(|(old, new)| (outage(old), outage(new)));
    let shorter = outages.filter(|&(old, new)| is_longer(old, new)).max();
    gains.extend(shorter.map(|(old, new)| format!("outage {} → {}", outage_text(old), outage_text(new))));
    Some(gains)
}

/// Returns what a change makes worse, over all cells.
pub fn costs(before: &Report, after: &Report) -> Vec<String> {
    let pairs: Vec<(&Cell, &Cell)> = before
        .cells
        .iter()
        .filter(|old| old.runs > 0)
        .filter_map(|old| Some((old, counterpart(before, old, after)?)))
        .collect();
    let name = |cell: &Cell| {
        format!("{} ({})", cell.failure.with_article(), before.targets[cell.target as usize].name)
    };
    let mut costs = Vec::new();

    // Report the worst outage that is now open, and the closed one that has grown the most.
    for is_open in [true, false] {
        let longer = pairs
            .iter()
            .filter(|(old, new)| new.outage_is_open == is_open && is_longer(outage(new), outage(old)));
        let worst = longer.rev().max_by_key(|(old, new)| outage(new).1.saturating_sub(old.outage_us));
        if let Some((old, new)) = worst {
            costs.push(if is_open {
                format!("after {}, writes now fail until that is repaired", name(old))
            } else {
                let [before, after] = [old, new].map(|cell| outage_text(outage(cell)));
                format!("outage after {}: {before} → {after}", name(old))
            });
        }
    }

    let more_lost = pairs
        .iter()
        .filter(|(old, new)| loses_more(new.lost, old.lost))
        .rev()
        .max_by_key(|(_, new)| new.lost);
    if let Some((old, new)) = more_lost {
        costs.push(format!("lost writes after {}: {} → {}", name(old), old.lost, new.lost));
    }

    let is_real_node = |target: &&Target| target.role().is_some_and(|role| role != Role::PromotedReplica);
    let nodes = |report: &Report| report.targets.iter().filter(is_real_node).count();
    let added = nodes(after).saturating_sub(nodes(before)) as u64;
    if added > 0 {
        costs.push(count(added, "more node", "more nodes"));
    }
    costs
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_report::Level;

    #[test]
    fn only_a_lower_level_removes_a_finding() {
        let [flaw, limit, note] = [Level::Error, Level::Limit, Level::Note].map(|level| {
            let finding = Finding { level, ..Cause::SnapshotsOnly.finding(String::new(), String::new()) };
            Report { findings: vec![finding], ..Report::default() }
        });
        assert!(gains(&flaw, &flaw.findings[0], &note).is_some());
        for before in [&flaw, &limit, &note] {
            assert!(gains(before, &before.findings[0], &flaw).is_none());
        }
        assert_eq!(regressions(&note, &flaw).len(), 1);
    }
}
