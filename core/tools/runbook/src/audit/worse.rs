//! Decides which flaws of a failure audit are a runbook's fault, by comparing the audits before and after it.
//!
//! An audit's report is a grid, with a *cell* for each target and injected failure. A *flaw* is a weakness
//! that some cells show. `between` is the entry point.
//!
//! Not every new flaw is the runbook's fault. Adding a first replica turns "no replica" into "nothing
//! promotes it", and a new shard repeats the flaws of the others. A flaw counts only where the same failure
//! used to do less harm.

use vitrine_collections::OrdSet;
use vitrine_failures::WITHOUT_FAILURE;
use vitrine_failures::cause::Cause;
use vitrine_failures::compare::{Slot, regressions, slot};
use vitrine_failures::retest::PartialAudit;
use vitrine_report::audit::{Cell, Finding, Report, Role};

/// Missing safeguards that show only once a more basic one is in place.
const NEXT_STEPS: [Cause; 5] =
    [Cause::NoPromotion, Cause::TooFewMasters, Cause::SplitBrain, Cause::SnapshotsOnly, Cause::NoFsync];

/// Returns the failures that show any of some flaws.
pub fn slots<'a>(report: &Report, flaws: impl IntoIterator<Item = &'a Finding>) -> OrdSet<Slot> {
    let cells = flaws.into_iter().flat_map(|flaw| &flaw.cells);
    cells.map(|&at| slot(report, &report.cells[at as usize])).collect()
}

pub fn has_flaw(report: &Report, id: &str) -> bool {
    report.flaws().any(|flaw| flaw.id == id)
}

fn flaws_of<'a>(report: &'a Report, cell: &Cell) -> Vec<&'a str> {
    let findings = cell.findings.iter().map(|&at| &report.findings[at as usize]);
    findings.filter(|finding| finding.level.fails()).map(|flaw| &*flaw.id).collect()
}

fn role(report: &Report, cell: &Cell) -> Option<Role> {
    report.targets[cell.target as usize].role()
}

/// Returns whether the flaw `id` makes a cell of `after` worse than a comparable cell of `before`.
fn is_worse(before: &Report, after: &Report, cell: &Cell, id: &str) -> bool {
    // If nothing would replace this master before, another failure that stops it is no regression.
    let is_same_node =
        |old: &&Cell| before.targets[old.target as usize].node == after.targets[cell.target as usize].node;
    let mut of_node = before.cells.iter().filter(is_same_node);
    if id == Cause::NoPromotion.id() && of_node.any(|old| flaws_of(before, old).contains(&id)) {
        return false;
    }

    let is_comparable = |old: &&Cell| {
        old.runs > 0 && slot(before, old) == slot(after, cell) && role(before, old) == role(after, cell)
    };
    let is_next_step = NEXT_STEPS.iter().any(|cause| cause.id() == id);
    let was_as_bad = |old: &Cell| {
        let old_flaws = flaws_of(before, old);
        let new_flaws = flaws_of(after, cell);
        let is_replaced = old.outcome >= cell.outcome && old_flaws.iter().any(|it| !new_flaws.contains(it));
        (old_flaws.contains(&id) || (is_next_step && is_replaced))
            && (old.outage_is_open || !cell.outage_is_open)
    };
    let mut olds = before.cells.iter().filter(is_comparable).peekable();
    if olds.peek().is_none() { !has_flaw(before, id) } else { !olds.all(was_as_bad) }
}

/// Removes the flaws that promoted replicas only inherit. The audit tests a replica as a master only if its
/// settings differ from its master's. So one that was not tested that way before already had its master's
/// flaws.
fn without_inherited(before: &Report, mut after: Report) -> Report {
    let promoted = Some(Role::PromotedReplica);
    for flaw in &mut after.findings {
        flaw.cells.retain(|&at| {
            let cell = &after.cells[at as usize];
            let row = &after.targets[cell.target as usize];
            let is_new_row = row.role() == promoted && before.targets.iter().all(|old| old.node != row.node);
            let had_it = |old: &Cell| {
                old.failure == cell.failure
                    && role(before, old) != promoted
                    && flaws_of(before, old).contains(&&*flaw.id)
                    && (old.outage_is_open || !cell.outage_is_open)
            };
            !(is_new_row && before.cells.iter().any(had_it))
        });
    }
    after
}

/// Returns the flaws that are new or worse, each with only the cells that got worse. A flaw without cells shows
/// without any failure.
pub fn between(old: &PartialAudit, new: &PartialAudit) -> Vec<Finding> {
    let before = &old.report();
    let after = &without_inherited(before, new.report());
    let mut all = regressions(before, after);
    all.retain_mut(|flaw| {
        let needs_failure = !flaw.cells.is_empty();
        flaw.cells.retain(|&at| is_worse(before, after, &after.cells[at as usize], &flaw.id));
        !needs_failure || !flaw.cells.is_empty()
    });

    // A finding merges all nodes with its cause, so an old one would hide another node.
    let is_old = |key| old.grid.plan.symptoms.iter().any(|old| (old.cause, old.node) == key);
    for symptom in
        new.grid.plan.symptoms.iter().filter(|new| new.node.is_some() && !is_old((new.cause, new.node)))
    {
        let is_listed = all.iter().any(|it| it.id == symptom.cause.id());
        if let Some(flaw) = after.flaws().find(|flaw| !is_listed && flaw.id == symptom.cause.id()) {
            let cause = symptom.why.clone();
            let effect = WITHOUT_FAILURE.into();
            all.push(Finding { cause, effect, cells: Vec::new(), ..flaw.clone() });
        }
    }
    all
}
