//! Decides which jobs an audit needs, and merges their outputs.
//!
//! Jobs come in batches: the plan, all runs, the scenarios, and then the plan and the runs of each candidate
//! fix. The next batch depends only on finished batches, so the order within one does not matter. The run that
//! refutes a fix cancels the rest of its batch.
//!
//! A caller takes jobs from `next_job`, has a runner execute them, and passes each output to `finish_job`.
//! The results collect in the *grid*, which has a cell for each failure of each target.

use crate::evaluation::{self, Evaluation};
use crate::patch::Sources;
use std::collections::VecDeque;
use std::sync::Arc;
use vitrine_collections::OrdMap;
use vitrine_failures::cause::Cause;
use vitrine_failures::grid::{Evidence, Grid, headline};
use vitrine_failures::plan::Plan;
use vitrine_failures::runner::{Candidate, Job, Output};
use vitrine_report::audit::{CACHE_HINT, Failure, Fix, Options, Progress, Purpose, Report};
use vitrine_report::numbers::names;
use vitrine_report::{Level, Verdict};

/// The number of findings, worst first, for which fixes are tested.
const FIXED_FINDINGS_MAX: usize = 6;

/// What the current batch does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Lists the failures to try.
    Plan,
    /// Runs each failure with each seed.
    Runs,
    /// Writes a scenario that reproduces each finding.
    Scenarios,
    /// Applies a candidate fix, and lists the failures of the changed setup.
    FixPlan,
    /// Runs each of those failures with the first seed.
    FixFirstRuns,
    /// Runs the other seeds where they could change the result.
    FixOtherRuns,
    Finished,
}

/// The state of an audit, without its world.
pub struct Coordinator {
    /// The user's files, if the findings should point into them.
    pub sources: Option<Arc<Sources>>,
    options: Options,
    phase: Phase,
    is_stopped: bool,
    is_verdict_taken: bool,
    /// The jobs of this batch that have not started.
    waiting: VecDeque<Job>,
    /// The jobs of this batch that have no output yet.
    unfinished: usize,
    /// The runs of the user's own setup, without any fix.
    grid: Grid,
    /// The progress of those runs. Testing the fixes is counted separately.
    grid_progress: Progress,
    scenarios: OrdMap<Cause, String>,
    /// The next candidate for each finding that still needs a fix.
    candidates: VecDeque<Candidate>,
    /// The candidate that is being tested; `None` once it is refuted.
    evaluation: Option<Evaluation>,
    fix_jobs_done: u32,
    /// The fix that passed its test, for each cause that has one.
    fixes: OrdMap<Cause, Fix>,
}

/// Returns a job for each case and seed.
fn run_jobs(grid: &Grid, seeds: u32) -> Vec<Job> {
    let mut cases: Vec<usize> = grid.cases_to_run().collect();
    // The last node is usually a replica or a Sentinel. Its quick restart waits for no timeout, so the grid soon
    // has a result.
    let is_short = |&at: &usize| grid.plan.cases[at].failure == Failure::QuickRestart;
    if let Some(last) = cases.iter().rposition(is_short) {
        cases[..=last].rotate_right(1);
    }
    let of_seed = |seed| {
        cases.iter().map(move |&at| Job::Run { fix: None, at, case: grid.plan.cases[at].clone(), seed })
    };
    (0..seeds).flat_map(of_seed).collect()
}

impl Coordinator {
    /// Starts an audit. The report shows `outline` until the real plan is known.
    pub fn new(outline: Plan, options: Options) -> Coordinator {
        let total = outline.cases.len() as u32 * options.seeds + 1;
        Coordinator {
            sources: None,
            options,
            phase: Phase::Plan,
            is_stopped: false,
            is_verdict_taken: false,
            waiting: VecDeque::from([Job::Plan]),
            unfinished: 1,
            grid: Grid::new(outline),
            grid_progress: Progress { done: 0, total, testing_fixes: false },
            scenarios: OrdMap::new(),
            candidates: VecDeque::new(),
            evaluation: None,
            fix_jobs_done: 0,
            fixes: OrdMap::new(),
        }
    }

    pub fn is_finished(&self) -> bool {
        self.phase == Phase::Finished
    }

    /// Cancels the remaining jobs. A stopped audit cannot pass.
    pub fn stop(&mut self) {
        self.is_stopped |= !self.is_finished();
        self.phase = Phase::Finished;
        self.waiting.clear();
    }

    /// Returns a job that can start now.
    pub fn next_job(&mut self) -> Option<Job> {
        self.waiting.pop_front()
    }

    /// Records the output of a job. After the last job of a batch, it queues the next batch.
    pub fn finish_job(&mut self, output: Output) {
        match self.phase {
            // The plan does not count as progress. The page throttles its updates, so an update without a
            // result would delay the first real one.
            Phase::Plan | Phase::Scenarios => {}
            Phase::Runs => {
                self.grid_progress.done += 1;
                // The scenarios count as one step.
                self.grid_progress.total = self.grid_progress.done + self.unfinished as u32;
            }
            _ => self.fix_jobs_done += 1,
        }

        match output {
            // An unset variable was replaced by a default. Findings would blame the user's files for that
            // value.
            Output::Plan(Ok(plan)) if plan.has_unknown_settings && self.sources.is_some() => {
                self.skip_all("a setting depends on a variable that no file sets".into());
            }
            Output::Plan(Ok(plan)) => self.grid = Grid::new(plan),
            Output::Plan(Err(why)) => self.skip_all(why),
            Output::PlanFix(Some(planned)) => {
                let candidate = self.candidates[0];
                self.candidates[0].number += 1;
                self.evaluation =
                    planned.ok().map(|(plan, fix)| Evaluation { candidate, fix, grid: Grid::new(plan) });
            }
            Output::PlanFix(None) => drop(self.candidates.pop_front()),
            Output::Run { at, seed, run } if self.phase == Phase::Runs => self.grid.add(at, seed, run),
            Output::Run { at, seed, run } => {
                if let Some(evaluation) = &mut self.evaluation {
                    evaluation.grid.add(at, seed, run);
                }
            }
            Output::Scenario(cause, text) => drop(self.scenarios.insert(cause, text)),
        }

        self.unfinished -= 1;

        // Once a run has refuted the fix, cancel the jobs that have not started.
        if self.evaluation.take_if(|it| it.result(&self.grid).is_none()).is_some() {
            self.unfinished -= std::mem::take(&mut self.waiting).len();
        }
        while self.unfinished == 0 && !self.is_finished() {
            let (phase, jobs) = self.next_batch();
            self.phase = phase;
            self.unfinished = jobs.len();
            self.waiting = jobs.into();
        }
    }

    /// Marks every case as unmeasurable, with a reason for the report.
    fn skip_all(&mut self, why: String) {
        for case in self.grid.plan.cases.iter_mut() {
            case.is_skipped = true;
        }
        self.grid.plan.not_tried = vec![format!("All failures: {why}.")];
        self.grid.plan.obstacle = Some(why);
    }

    /// Returns the phase that follows the finished one, and its jobs.
    fn next_batch(&mut self) -> (Phase, Vec<Job>) {
        match self.phase {
            Phase::Plan => (Phase::Runs, run_jobs(&self.grid, self.options.seeds)),
            Phase::Runs if self.options.skips_scenarios => (Phase::Scenarios, Vec::new()),
            Phase::Runs => (
                Phase::Scenarios,
                self.grid.evidence().iter().map(|it| Job::Scenario(it.cause, it.witnesses())).collect(),
            ),
            Phase::Scenarios => {
                self.grid_progress.done += 1;
                self.grid_progress.total = self.grid_progress.done;
                let causes = self.grid.evidence().into_iter();
                let fixable = causes
                    .filter(|it| self.options.fixes && self.fails(it) && !self.grid.is_doubtful(it))
                    .map(|it| it.cause);
                self.candidates =
                    fixable.take(FIXED_FINDINGS_MAX).map(|cause| Candidate { cause, number: 0 }).collect();
                self.plan_fix()
            }
            Phase::FixPlan => match &self.evaluation {
                Some(it) => (Phase::FixFirstRuns, it.first_runs(&self.grid)),
                None => self.plan_fix(),
            },
            Phase::FixFirstRuns => match &self.evaluation {
                Some(it) => (Phase::FixOtherRuns, it.repeats(&self.grid, &self.options)),
                None => self.plan_fix(),
            },
            Phase::FixOtherRuns | Phase::Finished => {
                if let Some(fix) = self.evaluation.take().and_then(|it| it.result(&self.grid))
                    && let Some(candidate) = self.candidates.pop_front()
                {
                    self.fixes.insert(candidate.cause, fix);
                }
                self.plan_fix()
            }
        }
    }

    /// Starts the next candidate, or finishes the audit.
    fn plan_fix(&self) -> (Phase, Vec<Job>) {
        match self.candidates.front() {
            Some(&next) => (Phase::FixPlan, vec![Job::PlanFix(next)]),
            None => (Phase::Finished, Vec::new()),
        }
    }

    /// Returns the progress of the runs, or an estimate while fixes are being tested.
    pub fn progress(&self) -> Progress {
        if matches!(self.phase, Phase::Plan | Phase::Runs | Phase::Scenarios | Phase::Finished) {
            return self.grid_progress;
        }
        // An estimate: each finding is assumed to need one candidate, with as many runs as the grid.
        let per_seed =
            self.evaluation.as_ref().map_or(&self.grid, |it| &it.grid).cases_to_run().count() as u32;
        let later_seeds = match self.phase {
            Phase::FixPlan => self.options.seeds,
            Phase::FixFirstRuns => self.options.seeds - 1,
            _ => 0,
        };
        let later_findings = self.candidates.len().saturating_sub(1) as u32 * self.grid_progress.total;
        let left = self.unfinished as u32 + later_seeds * per_seed + later_findings;
        Progress { done: self.fix_jobs_done, total: self.fix_jobs_done + left, testing_fixes: true }
    }

    /// Returns the report once, as soon as only fixes remain to be tested. They cannot change the verdict.
    pub fn take_verdict(&mut self) -> Option<Report> {
        let is_due = !self.is_verdict_taken && self.progress().testing_fixes;
        self.is_verdict_taken |= is_due;
        is_due.then(|| self.build_report(true))
    }

    /// Returns the user's reason for accepting a flaw.
    fn acceptance(&self, evidence: &Evidence) -> Option<&String> {
        let accepted = self.options.accepted.iter().find(|(id, _)| id == evidence.cause.id());
        accepted.filter(|_| evidence.level().fails()).map(|(_, reason)| reason)
    }

    /// Returns whether a finding is a flaw or an exceeded limit that the user has not accepted.
    fn fails(&self, evidence: &Evidence) -> bool {
        evidence.level().fails() && self.acceptance(evidence).is_none()
    }

    /// Marks the accepted findings, and lists the *stale* acceptances, which match no finding.
    fn add_acceptances(&self, report: &mut Report, evidence: &[Evidence]) {
        for (finding, evidence) in report.findings.iter_mut().zip(evidence) {
            finding.accepted = self.acceptance(evidence).cloned();
        }
        // Only a complete audit can call an acceptance stale: an unmeasured failure may still have the flaw.
        if self.is_finished() && !self.is_stopped && self.grid.is_conclusive() {
            // Other IDs belong to the import's gaps and lints, which only the caller knows.
            let is_stale = |id: &String| {
                Cause::with_id(id).is_some()
                    && !report.findings.iter().any(|it| it.id == *id && it.accepted.is_some())
            };
            report.stale_acceptances =
                self.options.accepted.iter().map(|it| it.0.clone()).filter(is_stale).collect();
        }
    }

    pub fn report(&self) -> Report {
        self.build_report(self.is_finished())
    }

    /// Assembles the report. Without `has_verdict`, its verdict is `Running`.
    fn build_report(&self, has_verdict: bool) -> Report {
        let evidence = self.grid.evidence();
        let mut report = self.grid.report(&evidence);
        if let Some(sources) = &self.sources {
            sources.locate(&mut report);
        }
        report.progress = self.progress();
        report.max_outage_us = self.options.max_outage_us;
        report.max_lost = self.options.max_lost;
        for (finding, evidence) in
            report.findings.iter_mut().zip(&evidence).filter(|_| self.phase != Phase::Scenarios)
        {
            finding.scenario = self.scenarios.get(&evidence.cause).cloned().unwrap_or_default();
            finding.fix = self.fixes.get(&evidence.cause).cloned();
        }

        self.add_acceptances(&mut report, &evidence);

        // Decide the verdict. A flaw is doubtful if something that is not simulated may explain it.
        let has_gap = self.is_stopped || !self.grid.is_conclusive() || !report.gaps.is_empty();
        let flaws = evidence.iter().filter(|it| self.fails(it));
        let (doubtful, certain): (Vec<_>, Vec<_>) = flaws.partition(|it| self.grid.is_doubtful(it));
        let levels = certain.iter().map(|it| it.cause.level()).chain(has_gap.then_some(Level::Unchecked));
        report.verdict = if has_verdict { Verdict::of(levels) } else { Verdict::Running };

        if !doubtful.is_empty() && !certain.is_empty() {
            let ids: Vec<String> = doubtful.iter().map(|it| format!("`{}`", it.cause.id())).collect();
            report
                .remarks
                .push(format!("What the pods do that is not simulated may explain {}.", names(&ids)));
        }
        if self.options.seeds > 1 && !self.fixes.is_empty() {
            report.remarks.push(evaluation::METHOD.into());
        }
        if self.is_stopped {
            report.not_tried.insert(0, "The remaining runs: the audit was stopped.".into());
        }
        let is_exempt = |cause: Cause| matches!(cause, Cause::FullDisk | Cause::DoubleFailure);
        if self.options.max_outage_us.is_some() && evidence.iter().any(|it| is_exempt(it.cause)) {
            report.remarks.push(
                "An outage that any Redis suffers until the failure is repaired, such as that of a full disk, counts \
                 toward the limit only from the repair on."
                    .into(),
            );
        }

        let has_unmeasured = has_verdict && (self.is_stopped || !self.grid.is_conclusive());
        report.diagnostics = crate::run_diagnostics::of_runs(&report, &self.grid, &evidence, has_unmeasured);
        if has_verdict && report.diagnostics.iter().any(|it| it.is_input_error()) {
            report.verdict = Verdict::Failed;
        }
        report.ok = report.verdict == Verdict::Passed;

        // The headline names the purpose that the setup was judged for.
        report.headline = headline(&report, &evidence);
        if report.verdict != Verdict::Running {
            let caches = Vec::from_iter(self.grid.plan.caches.values().cloned());
            let except = match caches.len() {
                0 => String::new(),
                1 => format!(", except for the cache {}", caches[0]),
                _ => format!(", except for the caches {}", names(&caches)),
            };
            let is_guess = self.options.purpose.is_none()
                && self.options.node_purposes.is_empty()
                && caches.is_empty()
                && report.purpose == Purpose::Durable;
            let suits_cache = certain.iter().any(|it| self.grid.limit(it, Purpose::Cache).is_some());
            let hint = if is_guess && suits_cache { ", not as a cache" } else { "" };
            report.headline += &format!(" Judged {}{except}{hint}.", report.purpose.phrase());
            if is_guess && suits_cache {
                suggest_cache(&mut report);
            }
        }

        // A pass states what it does not cover.
        if report.ok
            && report.max_outage_us.is_some()
            && evidence.iter().any(|it| it.cause == Cause::FullMemory)
        {
            report.headline += " The outage threshold excludes writes refused at `maxmemory`.";
        }
        if report.ok
            && report.max_lost.is_some()
            && report.cells.iter().any(|it| it.failure == Failure::FullMemory)
        {
            report.headline += " The loss threshold excludes full memory.";
        }
        report.headline += if report.ok { &self.grid.plan.caveat } else { "" };
        if report.ok && self.grid.plan.is_one_machine {
            report.headline += " The nodes share one machine, whose loss was not tried.";
        }
        report
    }
}

/// Tells the user how to state the purpose, in the first error about a server that restarts empty.
fn suggest_cache(report: &mut Report) {
    let ids = [Cause::EphemeralData.id(), Cause::NoPersistence.id()];
    let mut errors = report.diagnostics.iter_mut().filter(|it| it.verdict() == Verdict::Failed);
    if let Some(error) = errors.find(|it| ids.contains(&it.id.as_str())) {
        error.details.push(CACHE_HINT.into());
    }
}
