//! Joins the patches of a report into one, and audits the result.
//!
//! This serves `vitrine audit --patch`. Each fix has been tested alone, but two may conflict. So `combine`
//! tries them all together, and drops the fix of the least severe flaw until the rest work.

use crate::patch::{Sources, Texts};
use std::sync::Arc;
use vitrine_core::sim::World;
use vitrine_experiment::task::Task;
use vitrine_failures::cause::Cause;
use vitrine_failures::compare::gains;
use vitrine_failures::grid::Grid;
use vitrine_failures::remedy::apply::AOF_WARNING;
use vitrine_failures::remedy::edit::{Edit, Remedy};
use vitrine_failures::remedy::text::diff;
use vitrine_failures::retest::remedies;
use vitrine_failures::runner::Runner;
use vitrine_report::audit::{Finding, Options, Report};

/// A file before and after a patch.
#[derive(PartialEq)]
pub struct PatchedFile {
    /// Its path from the working directory.
    pub path: String,
    before: String,
    after: String,
}

impl PatchedFile {
    /// Returns its unified diff under this name.
    pub fn diff(&self, name: &str) -> String {
        diff::exact(name, &self.before, &self.after)
    }
}

/// One patch for several findings. It has the user's own lines with any secrets in them, so it must not be
/// part of a report.
#[derive(Default)]
pub struct Patch {
    /// Empty if no flaw has a patch.
    pub files: Vec<PatchedFile>,
    /// The IDs of the flaws that the patched files still have.
    pub left: Vec<String>,
    /// The IDs of the flaws that the patched files no longer have.
    pub removed: Vec<String>,
    /// What the user must know before deploying it.
    pub warning: Option<&'static str>,
}

/// Returns the edits of all remedies. An edit that several share appears once, but one that a single remedy
/// repeats, such as adding a replica, keeps its count.
fn union(fixes: &[(&Finding, Remedy)]) -> Vec<Edit> {
    let mut merged: Vec<Edit> = Vec::new();
    for (_, Remedy { edits, .. }) in fixes {
        for edit in edits {
            let count = |edits: &[Edit]| edits.iter().filter(|it| *it == edit).count();
            if count(&merged) < count(edits) {
                merged.push(edit.clone());
            }
        }
    }
    merged
}

impl Sources {
    /// Patches the files with these fixes, and audits the result. Returns the patch if every fix still helps.
    async fn confirm(
        &self,
        world: &World,
        before: &Report,
        fixes: &[(&Finding, Remedy)],
        options: &Options,
    ) -> Option<Patch> {
        let edits = union(fixes);
        let patched = self.patch(world, &edits)?;
        let enables_aof = edits.iter().any(|it| matches!(it, Edit::Set { directive: "appendonly", .. }));

        let mut runner = Runner::new(&patched.world, options.clone()).ok()?;
        let mut grid = Grid::new(runner.plan().await.ok()?);
        // These options state the purpose that the first audit may only have inferred. Only a stated purpose
        // makes eviction a flaw, which must not look like a regression.
        if before.findings.iter().all(|it| it.id != Cause::DurableEviction.id()) {
            grid.plan.symptoms.retain(|it| it.cause != Cause::DurableEviction);
        }
        for at in Vec::from_iter(grid.cases_to_run()) {
            for seed in 0..options.seeds {
                let run = runner.measure(None, &grid.plan.cases[at], seed).await;
                grid.add(at, seed, run);
            }
        }

        let after = grid.report(&grid.evidence());
        let helps = grid.is_conclusive() && fixes.iter().all(|it| gains(before, it.0, &after).is_some());
        let files = patched.texts.into_iter().map(|(path, after)| PatchedFile {
            before: self.texts[&path].clone(),
            path,
            after,
        });
        let (left, removed) =
            before.flaws().map(|it| it.id.clone()).partition(|id| after.flaws().any(|it| it.id == *id));
        helps.then(|| Patch {
            files: files.collect(),
            left,
            removed,
            warning: enables_aof.then_some(AOF_WARNING),
        })
    }

    /// Combines the patches of a report. If they conflict, those of the worst flaws stay.
    pub fn combine(self: Arc<Self>, report: Report, options: Options) -> Task<'static, Patch> {
        Task::new(async move {
            let Some(world) = (self.import)(&Texts::new()) else { return Patch::default() };
            let node_purposes = vitrine_failures::purpose::of_cache_nodes(&world, &options);
            let options = Options { purpose: Some(report.purpose), node_purposes, ..options };
            let remedy = |finding: &Finding| {
                let fix =
                    finding.fix.as_ref().filter(|fix| fix.diffs.iter().all(|it| !it.patch.is_empty()))?;
                remedies(&world, &finding.id, &options)
                    .into_iter()
                    .find(|it| fix.title.starts_with(&it.title()))
            };
            let fixes: Vec<_> = report.flaws().filter_map(|it| Some((it, remedy(it)?))).collect();
            for count in (1..=fixes.len()).rev() {
                if let Some(patch) = self.confirm(&world, &report, &fixes[..count], &options).await {
                    return patch;
                }
            }
            Patch::default()
        })
    }
}
