//! Finds out whether a runbook has made the setup less resilient, and which line did it.
//!
//! A runbook can succeed and still leave servers that no longer survive a failure. So `review` runs the
//! *audit*, which injects failures, on the servers after the runbook and before it. `worse` and `figures`
//! compare the two audits, and `findings` adds the result to the report.
//!
//! - A *flaw* is a weakness that an injected failure reveals. A *regression* is a flaw that is new.
//! - A *case* is one failure of one target. A `Slot` (not a hash slot) groups the cases by kind of target,
//!   because a failover changes the names.
//! - A `Snapshot` is a copy of the world before one of the runbook's steps.

mod figures;
mod findings;
mod worse;

pub use findings::Conclusion;

use crate::rehearsal::Control;
use crate::snapshots::{History, Snapshot};
use std::rc::Rc;
use vitrine_collections::OrdMap;
use vitrine_core::sim::World;
use vitrine_failures::cause::Cause;
use vitrine_failures::compare::Slot;
use vitrine_failures::retest::{PartialAudit, RetestError};
use vitrine_report::audit::{Failure, Finding, Report, TargetKind};
use vitrine_report::runbook::{AuditPhase, AuditProgress, LineNumber, Progress};
use worse::has_flaw;

/// The additional random seeds for the audit before the runbook. A flaw is new only if they do not show it
/// either.
const CONFIRMING_SEEDS: [u32; 2] = [1, 2];

/// Returns what the audits add to the runbook's report.
pub async fn review(history: Box<History>, control: Rc<Control>) -> Conclusion {
    if history.end.nodes().flatten().next().is_none() {
        return Conclusion::without_servers();
    }
    let compared = async {
        let after = audit(&history.end, None, &control).await?;
        let mut conclusion = compare_flaws(&history.snapshots, &after, &control).await?;
        let notes = figures::grown(&history.snapshots[0].world, &history.end, &after.report()).await?;
        notes.into_iter().for_each(|text| conclusion.add_note(text));
        Ok::<_, RetestError>(conclusion)
    };
    compared.await.unwrap_or_else(|why| Conclusion::incomplete(&why.to_string()))
}

fn show_progress(control: &Control, phase: AuditPhase, done: usize, total: usize) {
    let audit = Some(AuditProgress { phase, done: done as u32, total: total as u32 });
    control.progress.set(Progress { audit, ..control.progress.get() });
}

/// Runs each case once. For the world before the runbook, `after` is the report of the later audit, and only
/// the cases that show a flaw there are run.
async fn audit(
    world: &World,
    after: Option<&Report>,
    control: &Control,
) -> Result<PartialAudit, RetestError> {
    let phase = if after.is_some() { AuditPhase::Before } else { AuditPhase::After };
    show_progress(control, phase, 0, 1);
    let mut partial = PartialAudit::of(world, Default::default()).await?;
    let cases: Vec<usize> = match after {
        Some(after) => {
            worse::slots(after, after.flaws()).into_iter().flat_map(|it| partial.cases_of(it)).collect()
        }
        None => partial.grid.cases_to_run().collect(),
    };
    for (done, &case) in cases.iter().enumerate() {
        partial.add(case, 0).await;
        show_progress(control, phase, done + 1, cases.len());
    }
    Ok(partial)
}

/// Audits the first snapshot in which writes work, or the first of all if they do not work `after` the runbook
/// either. Returns its index too; `None` if only the runbook's last step makes them work.
async fn first_working(
    snapshots: &[Snapshot],
    after: &PartialAudit,
    control: &Control,
) -> Result<Option<(usize, PartialAudit)>, RetestError> {
    for (at, snapshot) in snapshots.iter().enumerate() {
        let partial = audit(&snapshot.world, Some(&after.report()), control).await?;
        if !has_flaw(&partial.report(), Cause::WritesFail.id()) || after.grid.plan.obstacle.is_some() {
            return Ok(Some((at, partial)));
        }
    }
    Ok(None)
}

/// Separates the flaws that the runbook has caused from those that the setup already had.
async fn compare_flaws(
    snapshots: &[Snapshot],
    after: &PartialAudit,
    control: &Control,
) -> Result<Conclusion, RetestError> {
    let mut conclusion = Conclusion::default();
    let report = after.report();
    conclusion.add_gap(after.grid.plan.obstacle.as_deref(), &report);
    if report.flaws().next().is_none() {
        conclusion.summarize(None, &report, &[]);
        return Ok(conclusion);
    }

    let mut new_ids = Vec::new();
    let mut before = first_working(snapshots, after, control).await?;
    if let Some((first, before)) = &mut before {
        let suspects = confirmed(before, after).await;
        conclusion.add_gap(before.grid.plan.obstacle.as_deref(), &before.report());
        let mut search = LineSearch { snapshots: &snapshots[*first..], partials: OrdMap::new() };
        for (done, flaw) in suspects.iter().enumerate() {
            show_progress(control, AuditPhase::Cause, done, suspects.len());
            let slots = worse::slots(&report, [flaw]);
            let line = search.line(before, &flaw.id, slots.first().copied()).await;
            conclusion.add_regression(flaw, &slots, line);
            new_ids.push(flaw.id.clone());
        }
    }

    // If writes failed at first, the other flaws cannot be called old.
    if before.as_ref().is_none_or(|(first, _)| *first > 0) {
        for flaw in report.flaws().filter(|flaw| !new_ids.contains(&flaw.id)) {
            conclusion.add_uncompared(flaw, "writes failed before the runbook, so nothing could be compared");
        }
        new_ids = report.flaws().map(|flaw| flaw.id.clone()).collect();
    }
    conclusion.summarize(Some(&before.map(|it| it.1.report()).unwrap_or_default()), &report, &new_ids);
    Ok(conclusion)
}

/// Returns the regressions that further seeds do not show before the runbook either.
async fn confirmed(before: &mut PartialAudit, after: &PartialAudit) -> Vec<Finding> {
    for slot in worse::slots(&after.report(), &worse::between(before, after)) {
        for case in before.cases_of(slot) {
            for seed in CONFIRMING_SEEDS {
                before.add(case, seed).await;
            }
        }
    }
    worse::between(before, after)
}

/// Repeats a failure on the snapshots between the runbook's steps.
struct LineSearch<'a> {
    snapshots: &'a [Snapshot],
    /// By the index of the snapshot.
    partials: OrdMap<usize, Result<PartialAudit, RetestError>>,
}

impl LineSearch<'_> {
    /// Returns the line that introduced a flaw; 0 if the snapshots do not show it. The search runs backward,
    /// because a runbook may cause the same flaw earlier and repair it.
    async fn line(&mut self, before: &PartialAudit, id: &str, slot: Option<Slot>) -> LineNumber {
        let mut is_next_flawed = true;
        for at in (0..self.snapshots.len()).rev() {
            let is_flawed = if at == 0 { Some(false) } else { self.is_flawed(at, before, id, slot).await };
            if is_flawed == Some(false) {
                return if is_next_flawed { self.snapshots[at].line } else { 0 };
            }
            is_next_flawed = is_flawed.is_some();
        }
        0
    }

    /// Returns whether a snapshot has a flaw; `None` if a node that is down may hide it.
    async fn is_flawed(
        &mut self,
        at: usize,
        before: &PartialAudit,
        id: &str,
        slot: Option<Slot>,
    ) -> Option<bool> {
        let partial = match self.partials.remove(&at) {
            Some(partial) => partial,
            None => PartialAudit::of(&self.snapshots[at].world, Default::default()).await,
        };
        let partial = self.partials.entry(at).or_insert(partial).as_mut().ok()?;
        // Try the flaw's own failure, and the kill of single nodes. Restarting all nodes would undo a change
        // that is not saved yet, and put the blame on `CONFIG REWRITE`.
        let slots = slot.into_iter().flat_map(|slot| [slot, (TargetKind::Node, Failure::Kill)]);
        let mut cases = slots.flat_map(|slot| partial.cases_of(slot)).collect::<Vec<_>>().into_iter();
        loop {
            let found = worse::between(before, partial);
            let has = |id: &str| found.iter().any(|it| it.id == id);
            if has(id) {
                return Some(true);
            }
            let Some(case) = cases.next() else {
                return (partial.grid.plan.obstacle.is_none() && !has(Cause::Degraded.id())).then_some(false);
            };
            partial.add(case, 0).await;
        }
    }
}
