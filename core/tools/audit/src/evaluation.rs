//! Decides which runs a candidate fix needs, and whether it passes.
//!
//! More runs can only add flaws and gaps. So a candidate that some of its runs refute is refuted by all of them, and
//! the order of the runs changes the work but not the result.
//!
//! The coordinator tests a fix by auditing the changed setup. A *case* is one failure of one target, and a
//! *grid* holds the runs of all cases. A fix is *refuted* if it does not reduce its flaw, adds another, or
//! leaves something unmeasured.

use std::cmp::Reverse;
use std::ops::Range;
use vitrine_collections::{OrdSet, OrderBy};
use vitrine_failures::case::Case;
use vitrine_failures::compare::{costs, gains, is_longer, loses_more};
use vitrine_failures::grid::Grid;
use vitrine_failures::measurement::{Harm, Measurement};
use vitrine_failures::runner::{Candidate, Job};
use vitrine_report::audit::{Fix, Options};

/// The report's remark on the runs that [`Evaluation::repeats`] omits.
pub const METHOD: &str = "Each fix was tested against every failure once. The other seeds ran where the flaw had shown, \
    where the fix or the seed changed the result, and where the seed chooses the pods' addresses.";

/// A candidate with its runs so far. In its methods, `before` is the finished grid without the fix.
pub struct Evaluation {
    pub candidate: Candidate,
    /// The fix without its measured gains and costs.
    pub fix: Fix,
    pub grid: Grid,
}

/// Returns whether two runs differ by no more than the usual variation in their figures.
fn are_alike(a: &Measurement, b: &Measurement) -> bool {
    let kind = |run: &Measurement| {
        (run.symptoms.iter().map(|it| it.cause).collect::<OrdSet<_>>(), run.harm.outcome())
    };
    let is_worse = |a: Harm, b: Harm| {
        is_longer((a.is_open, a.outage_us), (b.is_open, b.outage_us)) || loses_more(a.lost, b.lost)
    };
    kind(a) == kind(b) && !is_worse(a.harm, b.harm) && !is_worse(b.harm, a.harm)
}

impl Evaluation {
    /// Returns the runs without the fix that correspond to a case, and to the equivalent cases that it runs
    /// for.
    fn originals<'a>(&self, before: &'a Grid, case_index: usize) -> Vec<&'a Measurement> {
        let old = &before.plan;
        let new = &self.grid.plan;
        let counterpart = |case: &Case| {
            let name = &new.targets[case.target].name;
            old.cases.iter().position(|it| it.failure == case.failure && old.targets[it.target].name == *name)
        };
        let cells =
            (0..).zip(&new.cases).filter(|(index, case)| case.same_as.unwrap_or(*index) == case_index);
        cells.filter_map(|it| counterpart(it.1)).flat_map(|it| before.runs_of(it).flatten()).collect()
    }

    fn shows_flaw(&self, run: &Measurement) -> bool {
        run.symptoms.iter().any(|it| it.cause == self.candidate.cause)
    }

    /// Returns the runs of some cases, starting with those most likely to refute the fix. Ties keep the plan's order,
    /// which has the short runs of single nodes before rollouts.
    fn jobs(&self, before: &Grid, cases: impl Iterator<Item = usize>, seeds: Range<u32>) -> Vec<Job> {
        let priority = |at| {
            let runs = self.originals(before, at).into_iter();
            runs.map(|run| (self.shows_flaw(run), run.harm != Harm::default())).max()
        };
        let mut cases: Vec<_> = cases.map(|at| (Reverse(priority(at)), at)).collect();
        cases.order_by_key(|it| it.0);
        let fix = Some(self.candidate);
        let of_case = |at: usize| {
            seeds.clone().map(move |seed| Job::Run { fix, at, case: self.grid.plan.cases[at].clone(), seed })
        };
        cases.into_iter().flat_map(|it| of_case(it.1)).collect()
    }

    /// Returns the first run of every case.
    pub fn first_runs(&self, before: &Grid) -> Vec<Job> {
        self.jobs(before, self.grid.cases_to_run(), 0..1)
    }

    /// Returns the jobs for the remaining seeds. A case is left out if its first run looks like all its runs
    /// without the fix, and another seed is unlikely to change that.
    pub fn repeats(&self, before: &Grid, options: &Options) -> Vec<Job> {
        let has_limit = options.max_outage_us.is_some() || options.max_lost.is_some();
        let needs_repeats = |&case_index: &usize| {
            let Some(Ok(first)) = self.grid.runs_of(case_index).next() else { return true };
            let originals = self.originals(before, case_index);
            originals.len() < options.seeds as usize
                || originals.iter().any(|run| self.shows_flaw(run) || !are_alike(run, first))
                || first.addresses.is_some()
                // Even the usual variation can exceed a limit.
                || (has_limit && first.harm != Harm::default())
        };
        self.jobs(before, self.grid.cases_to_run().filter(needs_repeats), 1..options.seeds)
    }

    /// Returns the fix with its gains and costs, unless the runs so far refute it.
    pub fn result(&self, before: &Grid) -> Option<Fix> {
        let old_gaps = before.script_gaps();
        if !self.grid.is_conclusive() || self.grid.script_gaps().iter().any(|gap| !old_gaps.contains(gap)) {
            return None;
        }
        let [before, after] = [before, &self.grid].map(|grid| grid.report(&grid.evidence()));
        let finding = before.findings.iter().find(|it| it.id == self.candidate.cause.id())?;
        Some(Fix {
            gains: gains(&before, finding, &after)?,
            costs: [costs(&before, &after), self.fix.costs.clone()].concat(),
            ..self.fix.clone()
        })
    }
}
