//! Audits the servers after and before a runbook, confirms what got worse, and finds the line that caused it.

use super::SharedProgress;
use super::figures;
use super::findings::Conclusion;
use super::survey::Survey;
use super::worse::{self, flaws, has_flaw};
use crate::cause::Cause;
use crate::compare::Slot;
use crate::lab::Step;
use crate::{Failure, Finding, Report, TargetKind};
use vitrine_collections::OrdMap;
use vitrine_core::sim::World;
use vitrine_files::runbook::{AuditPhase, AuditProgress, History, Snapshot};

/// The further seeds with which a regression must not show before the runbook.
const CONFIRMING_SEEDS: [u32; 2] = [1, 2];

/// Returns what the audits add to the runbook's report.
pub async fn review(history: History, progress: SharedProgress) -> Conclusion {
    if history.end.nodes().flatten().next().is_none() {
        return Conclusion::without_servers();
    }
    compare(&history, &progress).await.unwrap_or_else(|why| Conclusion::incomplete(&why))
}

fn show(progress: &SharedProgress, phase: AuditPhase, done: usize, total: usize) {
    progress.set(Some(AuditProgress { phase, done: done as u32, total: total as u32 }));
}

/// Runs each failure once. Before the runbook, only those matter that show a flaw `after` it.
async fn audit(world: &World, after: Option<&Report>, progress: &SharedProgress) -> Step<Survey> {
    let phase = if after.is_some() { AuditPhase::Before } else { AuditPhase::After };
    show(progress, phase, 0, 1);
    let mut survey = Survey::of(world).await?;
    let cases: Vec<usize> = match after {
        Some(after) => {
            worse::slots(after, flaws(after)).into_iter().flat_map(|it| survey.cases_of(it)).collect()
        }
        None => survey.grid.cases_to_run().collect(),
    };
    for (done, &at) in cases.iter().enumerate() {
        survey.add(at, 0).await;
        show(progress, phase, done + 1, cases.len());
    }
    Ok(survey)
}

async fn compare(history: &History, progress: &SharedProgress) -> Step<Conclusion> {
    let start = &history.snapshots.first().ok_or("the runbook has no step")?.world;
    let after = audit(&history.end, None, progress).await?;
    let mut conclusion = compare_flaws(&history.snapshots, &after, progress).await?;
    for text in figures::grown(start, &history.end, &after.report()).await? {
        conclusion.add_note(text);
    }
    Ok(conclusion)
}

/// Audits the first snapshot in which writes work, or the first of all if they do not work `after` the runbook
/// either. Returns its index too; `None` if only the runbook's last step makes them work.
async fn first_working(
    snapshots: &[Snapshot],
    after: &Survey,
    progress: &SharedProgress,
) -> Step<Option<(usize, Survey)>> {
    for (at, snapshot) in snapshots.iter().enumerate() {
        let survey = audit(&snapshot.world, Some(&after.report()), progress).await?;
        if !has_flaw(&survey.report(), Cause::WritesFail.id()) || after.grid.plan.obstacle.is_some() {
            return Ok(Some((at, survey)));
        }
    }
    Ok(None)
}

async fn compare_flaws(
    snapshots: &[Snapshot],
    after: &Survey,
    progress: &SharedProgress,
) -> Step<Conclusion> {
    let mut conclusion = Conclusion::default();
    let report = after.report();
    conclusion.add_gap(after.grid.plan.obstacle.as_deref(), &report);
    if flaws(&report).next().is_none() {
        conclusion.summarize(None, &report, &[]);
        return Ok(conclusion);
    }
    let (mut new_ids, mut before) = (Vec::new(), first_working(snapshots, after, progress).await?);
    if let Some((first, before)) = &mut before {
        let suspects = confirmed(before, after).await;
        conclusion.add_gap(before.grid.plan.obstacle.as_deref(), &before.report());
        let mut search = LineSearch { snapshots: &snapshots[*first..], surveys: OrdMap::new() };
        for (done, flaw) in suspects.iter().enumerate() {
            show(progress, AuditPhase::Cause, done, suspects.len());
            let slots = worse::slots(&report, [flaw]);
            let line = search.line(before, &flaw.id, slots.first().copied()).await;
            conclusion.add_regression(flaw, &slots, line);
            new_ids.push(flaw.id.clone());
        }
    }
    if before.as_ref().is_none_or(|(first, _)| *first > 0) {
        for flaw in flaws(&report).filter(|flaw| !new_ids.contains(&flaw.id)) {
            conclusion.add_uncompared(flaw, "writes failed before the runbook, so nothing could be compared");
        }
        new_ids = flaws(&report).map(|flaw| flaw.id.clone()).collect();
    }
    conclusion.summarize(Some(&before.map(|it| it.1.report()).unwrap_or_default()), &report, &new_ids);
    Ok(conclusion)
}

/// Returns the regressions that further seeds do not show before the runbook either.
async fn confirmed(before: &mut Survey, after: &Survey) -> Vec<Finding> {
    for slot in worse::slots(&after.report(), &worse::between(before, after)) {
        for at in before.cases_of(slot) {
            for seed in CONFIRMING_SEEDS {
                before.add(at, seed).await;
            }
        }
    }
    worse::between(before, after)
}

/// Repeats a failure on the snapshots between the runbook's steps.
struct LineSearch<'a> {
    snapshots: &'a [Snapshot],
    /// By the index of the snapshot.
    surveys: OrdMap<usize, Step<Survey>>,
}

impl LineSearch<'_> {
    /// Returns the line from which on the servers have a flaw; 0 if the snapshots do not show it. The search
    /// runs backward, because a runbook may cause the same flaw earlier and repair it.
    async fn line(&mut self, before: &Survey, id: &str, slot: Option<Slot>) -> u32 {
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
    async fn is_flawed(&mut self, at: usize, before: &Survey, id: &str, slot: Option<Slot>) -> Option<bool> {
        let survey = match self.surveys.remove(&at) {
            Some(survey) => survey,
            None => Survey::of(&self.snapshots[at].world).await,
        };
        let survey = self.surveys.entry(at).or_insert(survey).as_mut().ok()?;
        // Restarting all nodes would undo a change that is not saved yet, and put the blame on `CONFIG REWRITE`.
        let slots = slot.into_iter().flat_map(|slot| [slot, (TargetKind::Node, Failure::Kill)]);
        let mut cases = slots.flat_map(|slot| survey.cases_of(slot)).collect::<Vec<_>>().into_iter();
        loop {
            let found = worse::between(before, survey);
            let has = |id: &str| found.iter().any(|it| it.id == id);
            if has(id) {
                return Some(true);
            }
            let Some(case) = cases.next() else {
                return (survey.grid.plan.obstacle.is_none() && !has(Cause::Degraded.id())).then_some(false);
            };
            survey.add(case, 0).await;
        }
    }
}
