//! The results of a search.

use super::trial::{Phase, Trial};
use crate::sim::drivers::testbed::Failure;
use crate::sim::drivers::testbed::servers::test_name;
use std::fmt;

/// What a search has tried without finding a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Summary {
    /// How many schedules ran.
    pub schedules: u32,
    /// How many faults were injected during the workload, in all schedules. It is never 0.
    pub faults: u64,
}

/// Why a search did not pass: a schedule that breaks the test, or the reason why nothing was tested.
///
/// `Debug` prints the same report as `Display`, so that `unwrap` is readable.
#[derive(Clone)]
pub struct Counterexample {
    report: String,
    seed: Option<u64>,
    lines: Vec<String>,
    scenario: Option<String>,
}

impl Counterexample {
    /// Returns the seed of the failed run, or `None` if the search has tested nothing.
    pub fn seed(&self) -> Option<u64> {
        self.seed
    }

    /// Returns the faults of the failed run, for [`Search::replay`](super::Search::replay).
    pub fn lines(&self) -> &[String] {
        &self.lines
    }

    /// Returns the whole failed run as a scenario, unless it is too long. In a browser, use it for a run that does not fit into a link.
    pub fn scenario(&self) -> Option<&str> {
        self.scenario.as_deref()
    }

    /// Reports a failed run. `headline` begins the first sentence.
    pub(super) fn of(trial: &Trial, headline: &str) -> Counterexample {
        let mut found = Counterexample::describe(trial, headline);
        if let (Some(seed), [_, ..]) = (found.seed, &found.lines[..]) {
            let replay = format!(".replay({seed}, {:?})", found.lines);
            found.report += &format!("\n\nTo run only this schedule, add this before `.run`:\n    {replay}");
        }
        found
    }

    pub(super) fn not_deterministic(trial: &Trial, subject: &str) -> Counterexample {
        let mut found = Counterexample::describe(trial, &format!("{subject} failed once"));
        found.report += "\n\nThe same schedule then passed, so the test is not deterministic. Look for real clocks, random numbers, \
                         threads, iteration over a HashMap, and state that outlives a run.";
        found
    }

    fn describe(trial: &Trial, headline: &str) -> Counterexample {
        let seed = trial.injected.seed;
        let lines: Vec<String> = trial.injected.faults.iter().map(ToString::to_string).collect();
        let mut report = vec![match lines.len() {
            0 => format!("{headline} without any fault, with seed {seed}."),
            1 => format!("{headline} with seed {seed} and this fault, timed from the start of the workload:"),
            _ => {
                format!("{headline} with seed {seed} and these faults, timed from the start of the workload:")
            }
        }];
        report.extend(lines.iter().map(|line| format!("    {line}")));
        let message = match &trial.error {
            Some((Phase::Workload, error)) => format!("The workload failed: {error}"),
            Some((Phase::Invariant, error)) => format!("The invariant failed: {error}"),
            None => String::new(),
        };
        report.push(format!("\n{message}\n"));
        if !trial.has_recovered {
            report.push("The servers had not recovered two minutes after all faults were healed.".into());
        }
        let place = format!("{}:{}", trial.place.file(), trial.place.line());
        report.extend(trial.servers.explain(&Failure { test: test_name(), place, message }));
        let scenario = trial.servers.with(|testbed| testbed.scenario().ok().map(|run| run.to_text()));
        Counterexample { report: report.join("\n"), seed: Some(seed), lines, scenario }
    }

    pub(super) fn untested(why: impl fmt::Display) -> Counterexample {
        let report = format!("The fault search cannot test this: {why}.");
        Counterexample { report, seed: None, lines: Vec::new(), scenario: None }
    }
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(&self.report)
    }
}

impl fmt::Debug for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(&self.report)
    }
}

impl std::error::Error for Counterexample {}
