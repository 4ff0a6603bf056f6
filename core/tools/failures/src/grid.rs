//! Collects the measurements of a plan, and merges them into cells and findings.
//!
//! A *cell* is one failure of one target, such as killing A1, run with one or more seeds. A *finding*
//! gathers the symptoms that have the same cause, from all cells.
//!
//! The plan calls a cell a *case*, and both have the same index. A *limit* is a weakness that the setup's
//! purpose tolerates, such as a cache that restarts empty. A *gap* is something that is not simulated.

use crate::cause::Cause;
use crate::gaps::may_explain;
use crate::lab::Step;
use crate::measurement::{Harm, Measurement, Symptom};
use crate::plan::Plan;
use crate::purpose;
use crate::scenario::Witness;
use std::cmp::Reverse;
use vitrine_collections::{OrdMap, OrdSet, OrderBy};
use vitrine_core::sim::model::Gap;
use vitrine_report::audit::{Cell, Diagnostic, Failure, FailureEffect, Finding, Purpose, Report, TargetKind};
use vitrine_report::numbers::{count, names, time};
use vitrine_report::{Level, Verdict};

/// The effect of a finding that the baseline shows.
pub const WITHOUT_FAILURE: &str = "This happens without any failure.";
/// The number of runs that are replayed, at most, until one shows a finding.
const WITNESSES_MAX: usize = 5;

/// A plan with its finished runs.
#[derive(Default)]
pub struct Grid {
    pub plan: Plan,
    /// The result of each run, by case index and seed.
    runs: OrdMap<(usize, u32), Step<Measurement>>,
}

/// All symptoms with one cause, from the baseline and from every run. It becomes one finding.
pub struct Evidence<'a> {
    pub cause: Cause,
    /// The limitation to report instead of a flaw, if the purpose tolerates every symptom.
    pub limit: Option<&'static str>,
    /// The damage in each cell.
    cells: OrdMap<usize, Harm>,
    /// Its symptoms, each with its run unless the baseline showed it. The best example is the first.
    examples: Vec<(&'a Symptom, Option<&'a Measurement>)>,
}

impl Evidence<'_> {
    /// Returns the cause's severity, or `Note` if the setup's purpose tolerates it.
    pub fn level(&self) -> Level {
        if self.limit.is_some() { Level::Note } else { self.cause.level() }
    }

    /// Returns whether the pods fail to become ready even without a failure.
    fn prevents_start(&self) -> bool {
        self.cause == Cause::PodNotReady && self.examples.iter().any(|(_, run)| run.is_none())
    }

    /// Returns the worst of each figure over all cells.
    fn harm(&self) -> Harm {
        self.cells.values().fold(Harm::default(), |all, harm| all.worst(*harm))
    }

    /// Returns the best examples, each from a different run. One may not be enough: a replay has different
    /// passwords and data, which changes the timing and addresses that an example may depend on.
    pub fn witnesses(&self) -> Vec<Witness> {
        let mut seen = OrdSet::new();
        let examples = self.examples.iter().filter(|it| seen.insert(it.1.map(std::ptr::from_ref)));
        examples.take(WITNESSES_MAX).map(|&(symptom, run)| Witness::of(symptom, run)).collect()
    }
}

/// The failures that have the same outcome, and so share a clause in a finding's effect.
#[derive(Default)]
struct EffectGroup {
    harm: Harm,
    failures: OrdSet<Failure>,
    targets: OrdSet<usize>,
}

impl Grid {
    pub fn new(plan: Plan) -> Grid {
        Grid { plan, runs: OrdMap::new() }
    }

    /// Returns the cases that have to run.
    pub fn cases_to_run(&self) -> impl Iterator<Item = usize> + '_ {
        (0..)
            .zip(&self.plan.cases)
            .filter(|(_, case)| case.same_as.is_none() && !case.is_skipped)
            .map(|it| it.0)
    }

    /// Stores a run. A missing volume is not reported for a shard whose data directory is only a guess.
    pub fn add(&mut self, case: usize, seed: u32, mut run: Step<Measurement>) {
        if let Ok(run) = &mut run {
            let is_guessed = |shard: usize| self.plan.guessed_folders.contains(&shard);
            run.symptoms.retain(|it| it.cause != Cause::EphemeralData || !it.shard.is_some_and(is_guessed));
        }
        self.runs.insert((case, seed), run);
    }

    /// Returns whether a case has run with this seed.
    pub fn has(&self, case: usize, seed: u32) -> bool {
        self.runs.contains_key(&(case, seed))
    }

    /// Returns the runs of a case, or of the equivalent case that ran in its place.
    pub fn runs_of(&self, case: usize) -> impl Iterator<Item = &Step<Measurement>> {
        let case = self.plan.cases[case].same_as.unwrap_or(case);
        self.runs.range((case, 0)..(case + 1, 0)).map(|(_, run)| run)
    }

    /// Returns the evidence for each cause, worst first.
    pub fn evidence(&self) -> Vec<Evidence<'_>> {
        let mut by_cause: OrdMap<Cause, Evidence> = OrdMap::new();
        let empty_evidence =
            |cause| Evidence { cause, limit: None, cells: OrdMap::new(), examples: Vec::new() };
        // Start with the symptoms that need no failure.
        for symptom in &self.plan.symptoms {
            by_cause
                .entry(symptom.cause)
                .or_insert(empty_evidence(symptom.cause))
                .examples
                .push((symptom, None));
        }

        // Add those of the runs. A cache shard's symptom is set aside if a cache is judged differently from
        // the rest of the setup.
        let mut cache_evidence = OrdMap::new();
        for cell in 0..self.plan.cases.len() {
            for run in self.runs_of(cell).flatten() {
                for symptom in &run.symptoms {
                    let limit =
                        |it| purpose::limit(it, symptom.cause, self.plan.cases[cell].failure, symptom.harm);
                    let is_excused = symptom.shard.is_some_and(|it| self.plan.caches.contains_key(&it))
                        && limit(Purpose::Cache) != limit(self.plan.purpose);
                    let by_cause = if is_excused { &mut cache_evidence } else { &mut by_cause };
                    let evidence = by_cause.entry(symptom.cause).or_insert(empty_evidence(symptom.cause));
                    let harm = evidence.cells.entry(cell).or_default();
                    *harm = harm.worst(symptom.harm);
                    evidence.examples.push((symptom, Some(run)));
                }
            }
        }

        // A cause has one finding, which is about a cache only if no other shard shows it.
        for (cause, evidence) in cache_evidence {
            by_cause
                .entry(cause)
                .or_insert(Evidence { limit: self.limit(&evidence, Purpose::Cache), ..evidence });
        }

        let mut by_cause: Vec<Evidence> = by_cause.into_values().collect();
        for evidence in &mut by_cause {
            evidence.limit = evidence.limit.or(self.limit(evidence, self.plan.purpose));
            // The baseline comes first. Then a symptom that clients notice, and that appears soon.
            evidence.examples.order_by_key(|(it, run)| run.map(|_| (it.harm == Harm::default(), it.at_us)));
        }

        // Sort by level. Within a level, pods that never start come first, then the baseline's causes, then
        // the errors with the worst harm.
        by_cause.order_by_key(|it| {
            let is_flaw = it.level() == Level::Error;
            (
                it.level(),
                !it.prevents_start(),
                it.examples[0].1.is_some(),
                Reverse(is_flaw.then(|| it.harm().outcome())),
            )
        });
        by_cause
    }

    /// Returns the limit to state, if a purpose tolerates a cause in every failure that showed it.
    pub fn limit(&self, evidence: &Evidence, purpose: Purpose) -> Option<&'static str> {
        let needs_failure = evidence.examples.iter().all(|(_, run)| run.is_some());
        let of_cell = |(&at, &harm): (&usize, &Harm)| {
            purpose::limit(purpose, evidence.cause, self.plan.cases[at].failure, harm)
        };
        evidence.cells.iter().map(of_cell).reduce(Option::and)?.filter(|_| needs_failure)
    }

    /// Returns the report's cell for a case, with the worst figures of its runs.
    fn cell(&self, at: usize, evidence: &[Evidence]) -> Cell {
        let case = &self.plan.cases[at];
        let harm = self.runs_of(at).flatten().fold(Harm::default(), |all, run| all.worst(run.harm));
        let runs = self.runs_of(at).count() as u32;
        let outcome = if case.is_skipped || self.runs_of(at).any(Result::is_err) {
            harm.outcome().max(FailureEffect::Unknown)
        } else if runs == 0 {
            FailureEffect::Pending
        } else {
            harm.outcome()
        };

        Cell {
            target: case.target as u32,
            failure: case.failure,
            outcome,
            outage_us: harm.outage_us,
            outage_is_open: harm.is_open,
            lost: harm.lost,
            runs,
            findings: (0..)
                .zip(evidence)
                .filter(|(_, it)| it.cells.contains_key(&at))
                .map(|it| it.0)
                .collect(),
            same_as: case.same_as.map(|other| self.plan.cases[other].target as u32),
        }
    }

    /// Returns the finding for a cause, with its most harmful cells first.
    pub fn finding(&self, evidence: &Evidence) -> Finding {
        let mut cells: Vec<u32> = evidence.cells.keys().map(|&cell| cell as u32).collect();
        cells.order_by_key(|&cell| Reverse(evidence.cells[&(cell as usize)]));
        let why = self.plan.secrets.hide(&evidence.examples[0].0.why);
        Finding { cells, level: evidence.level(), ..evidence.cause.finding(why, self.effect(evidence)) }
    }

    /// Returns a sentence such as "After a kill or a pause (A1), writes fail for up to 8.1 s." Each failure
    /// is listed with its own worst effect.
    fn effect(&self, evidence: &Evidence) -> String {
        let mut groups: OrdMap<_, EffectGroup> = OrdMap::new();
        for (&cell, &harm) in &evidence.cells {
            // What an OOM kill or a needless failover costs is attributed to other causes, such as a restart without an AOF.
            let runs = self
                .runs_of(cell)
                .flatten()
                .filter(|_| matches!(evidence.cause, Cause::OomKill | Cause::VotersTogether));
            let harm = runs.fold(harm, |all, run| all.worst(run.harm));
            let group = groups.entry(Reverse((harm.outcome(), harm.is_open))).or_default();
            group.harm = group.harm.worst(harm);
            group.failures.insert(self.plan.cases[cell].failure);
            group.targets.insert(self.plan.cases[cell].target);
        }

        // With one server, a list of targets would only name that server in several ways.
        let is_single =
            self.plan.targets.iter().filter(|target| target.kind == TargetKind::Node).count() == 1;
        let clauses = groups.into_values().map(|EffectGroup { harm, failures, targets }| {
            let targets: Vec<&str> = targets.iter().map(|&target| &*self.plan.targets[target].name).collect();
            let effect = match harm.outcome() {
                FailureEffect::DataLost => "a master's data is lost".into(),
                FailureEffect::NeedsOperator if harm.is_open => {
                    "writes fail until the failure is repaired".into()
                }
                FailureEffect::NeedsOperator => "an operator has to repair the setup".into(),
                FailureEffect::WritesLost => format!(
                    "up to {} lost",
                    count(harm.lost, "acknowledged write is", "acknowledged writes are")
                ),
                FailureEffect::Outage => format!("writes fail for up to {}", time(harm.outage_us)),
                _ => "this adds no outage or lost writes".into(),
            };
            let place = if is_single && targets.len() > 1 {
                String::new()
            } else {
                format!(" ({})", names(&targets))
            };
            format!("{}{place}, {effect}", any_of(&failures))
        });
        if evidence.cells.is_empty() {
            WITHOUT_FAILURE.into()
        } else {
            format!("After {}.", clauses.collect::<Vec<_>>().join("; after "))
        }
    }

    /// Returns the report without scenarios, fixes, verdict and progress.
    pub fn report(&self, evidence: &[Evidence]) -> Report {
        let errors: OrdSet<&String> = self.runs.values().filter_map(|run| run.as_ref().err()).collect();
        let errors = errors.into_iter().map(|why| format!("A run could not finish: {why}."));
        let skipped: OrdSet<&String> = self.runs.values().flatten().flat_map(|run| &run.not_tried).collect();
        let (open, accepted_gaps): (Vec<Gap>, Vec<Gap>) =
            self.pod_gaps().into_iter().partition(|it| self.is_open(it));
        let accepted = accepted_gaps
            .iter()
            .filter(|it| !self.plan.manifest_gaps.contains(it))
            .map(|gap| format!("Accepted gap: {gap}"));

        let mut seen = OrdSet::new();
        let limits = evidence.iter().filter_map(|it| it.limit).chain(self.plan.limits.iter().copied());
        let limits = limits.filter(|it| seen.insert(*it)).map(str::to_owned);

        Report {
            purpose: self.plan.purpose,
            limits: self.plan.missing_commands.iter().cloned().chain(limits).collect(),
            setup: self.plan.setup.clone(),
            version: self.plan.version.clone(),
            old_model: self.plan.old_model.clone(),
            targets: self.plan.targets.clone(),
            cells: (0..self.plan.cases.len()).map(|at| self.cell(at, evidence)).collect(),
            findings: evidence.iter().map(|it| self.finding(it)).collect(),
            not_tried: errors.chain(self.plan.not_tried.iter().chain(skipped).cloned()).collect(),
            remarks: self.plan.remarks.iter().cloned().chain(accepted).collect(),
            gaps: open.into_iter().map(|gap| gap.text).collect(),
            ..Report::default()
        }
    }

    /// Returns the gaps of the manifest, followed by those that the pods' scripts ran into.
    pub fn pod_gaps(&self) -> Vec<Gap> {
        let reached =
            self.plan.script_gaps.iter().chain(self.runs.values().flatten().flat_map(|run| &run.gaps));
        let by_text: OrdMap<String, &Gap> =
            reached.map(|gap| (self.plan.secrets.hide(&gap.text), gap)).collect();
        let reached = by_text.into_iter().map(|(text, gap)| Gap { text, ..gap.clone() });
        self.plan.manifest_gaps.iter().cloned().chain(reached).collect()
    }

    /// Returns how a gap of the pods is reported.
    pub fn diagnostic(&self, gap: &Gap) -> Diagnostic {
        crate::gaps::of_gap(gap, &self.plan.accepted, self.plan.accepts_gaps)
    }

    /// Returns whether a gap prevents a pass: it matters, and the user has not accepted it.
    fn is_open(&self, gap: &Gap) -> bool {
        !self.diagnostic(gap).verdict().is_ok()
    }

    /// Returns what the pods did in the baseline or in any run that is not simulated.
    pub fn script_gaps(&self) -> Vec<String> {
        let all = self.plan.script_gaps.iter().chain(self.runs.values().flatten().flat_map(|run| &run.gaps));
        all.map(|gap| self.plan.secrets.hide(&gap.text)).collect::<OrdSet<_>>().into_iter().collect()
    }

    /// Returns whether every run that showed a cause has reached a gap that may explain it.
    pub fn is_doubtful(&self, evidence: &Evidence) -> bool {
        let mut gaps =
            evidence.examples.iter().map(|(_, run)| run.map_or(&self.plan.script_gaps, |it| &it.gaps));
        gaps.all(|gaps| {
            may_explain(&Vec::from_iter(gaps.iter().filter(|it| self.is_open(it)).cloned()), evidence.cause)
        })
    }

    /// Returns whether every run has measured its failure.
    pub fn is_conclusive(&self) -> bool {
        self.plan.obstacle.is_none()
            && self.runs.values().all(Result::is_ok)
            && self.plan.cases.iter().all(|case| !case.is_skipped)
    }
}

/// Returns the headline for a report that has its verdict.
pub fn headline(report: &Report, evidence: &[Evidence]) -> String {
    let count_cells =
        |predicate: &dyn Fn(&Cell) -> bool| report.cells.iter().filter(|cell| predicate(cell)).count() as u64;
    let count_outcome = |outcome| count_cells(&|cell| cell.outcome == outcome);
    let total = report.cells.len();
    let tried = count_cells(&|cell| cell.runs > 0 && cell.outcome != FailureEffect::Unknown);
    let count_flaws = |level| report.flaws().filter(|finding| finding.level == level).count() as u64;
    let accepted = report.findings.iter().filter(|it| it.accepted.is_some()).count() as u64;

    match report.verdict {
        Verdict::Running => format!("Tried {tried} of {total} failures."),
        Verdict::Incomplete if !report.gaps.is_empty() => match count_flaws(Level::Error) {
            0 => "Incomplete. No flaw was found, but some of what the pods do is not simulated.".into(),
            n => format!(
                "Incomplete. Some of what the pods do is not simulated, which may explain the {}.",
                count(n, "flaw", "flaws")
            ),
        },
        Verdict::Incomplete | Verdict::Invalid => {
            format!("Incomplete: {tried} of {total} failures were measured, and showed no flaw.")
        }
        Verdict::Passed | Verdict::Warnings if accepted > 0 => {
            format!("{} and no other.", count(accepted, "accepted flaw", "accepted flaws"))
        }
        // The report's limits describe what failures cost here. "As with any Redis" would be false.
        Verdict::Passed | Verdict::Warnings if report.purpose != Purpose::HighAvailability => {
            "No flaws found.".into()
        }
        Verdict::Passed | Verdict::Warnings => {
            let losing = count_cells(&|cell| cell.lost > 0);
            let parts = [
                (
                    count_outcome(FailureEffect::NeedsOperator),
                    "failure needs an operator",
                    "failures need an operator",
                ),
                (losing, "failure loses recent writes", "failures lose recent writes"),
            ];
            let parts: Vec<String> =
                parts.iter().filter(|it| it.0 > 0).map(|&(n, one, many)| count(n, one, many)).collect();
            let rest = if parts.is_empty() {
                String::new()
            } else {
                format!(" As with any Redis, {}.", names(&parts))
            };
            format!("No flaws found.{rest}")
        }
        Verdict::Failed => {
            let mut flaws = evidence.iter().zip(&report.findings).filter(|(_, finding)| finding.fails());
            // Pods that never start have no data to lose.
            let pods_start = !flaws.clone().any(|(flaw, _)| flaw.prevents_start());
            // A cache may lose its data, so its flaw is something else.
            let needs_data = report.purpose != Purpose::Cache;
            if pods_start && needs_data && flaws.any(|(flaw, _)| flaw.harm().is_data_lost) {
                return "A master can lose all its data.".into();
            }
            report.diagnostics.first().map(|it| it.message.clone()).unwrap_or_default()
        }
    }
}

/// Lists failures as alternatives: "a kill, a pause or isolation".
fn any_of(failures: &OrdSet<Failure>) -> String {
    let mut phrases = Vec::from_iter(failures.iter().map(|failure| failure.with_article()));
    let last = phrases.pop().unwrap_or_default();
    if phrases.is_empty() { last } else { format!("{} or {last}", phrases.join(", ")) }
}
