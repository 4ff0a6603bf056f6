//! Fault search: runs a workload under many fault schedules, and shrinks the first that breaks an invariant.
//!
//! This workload retries a payment after an error. The search finds that it can charge twice:
//!
//! ```
//! use redis::Commands;
//! use std::time::Duration;
//! use vitrine_core::sim::testbed::search::Search;
//! use vitrine_core::sim::testbed::{Options, Shape};
//!
//! let result = Search::new(&Options::new(Shape::Single)).schedules(200).run(
//!     |servers| {
//!         let mut redis = servers.connect().with_response_timeout(Duration::from_millis(500));
//!         redis.set("charged", 0).unwrap_or(());
//!         servers.sleep(Duration::from_millis(100));
//!         while redis.incr::<_, _, i64>("charged", 10).is_err() {
//!             servers.sleep(Duration::from_secs(1));
//!         }
//!         Ok(())
//!     },
//!     |servers, ()| match servers.connect().get("charged")? {
//!         Some(sum @ 11..) => Err(format!("the customer paid {sum}").into()),
//!         _ => Ok(()),
//!     },
//! );
//! // A real test calls `result.unwrap()`, which prints the seed, the faults and a link to the run.
//! let counterexample = result.unwrap_err();
//! assert_eq!(counterexample.lines().len(), 1);
//! assert!(counterexample.to_string().contains("the customer paid"));
//! ```
//!
//! The workload must be deterministic. It uses [`Servers::connect`], [`Servers::sleep`] and [`Servers::now`], and no threads, real clocks or
//! unseeded random numbers. For several clients, create several connections and interleave their commands.
//!
//! During the workload, each connection behaves like a real client. It has its own sockets, asks the cluster or the Sentinels for the masters,
//! and asks again only after an error or a redirection. It never retries a command, and does not repeat `AUTH` or `SELECT` when it reconnects.

mod injector;
mod report;
mod shrink;
mod trial;

pub(super) use injector::Injector;
pub use report::{Counterexample, Summary};

use super::schedules::{Baseline, Generator, Schedule};
use super::{Options, Servers};
use std::error::Error;
use std::panic::Location;
use trial::{Test, Trial};

/// The settings of a fault search. See the [module](self) for an example.
#[derive(Clone, Debug)]
#[must_use]
pub struct Search {
    options: Options,
    schedules: u32,
    max_faults: u32,
    kinds: Option<Vec<String>>,
    replay: Option<(u64, Vec<String>)>,
}

impl Search {
    /// A search on servers with these options. Their seed determines all schedules.
    pub fn new(options: &Options) -> Search {
        Search { options: options.clone(), schedules: 100, max_faults: 4, kinds: None, replay: None }
    }

    /// Sets how many schedules are tried; 100 by default.
    pub fn schedules(self, schedules: u32) -> Search {
        Search { schedules, ..self }
    }

    /// Sets the most faults in a schedule; 4 by default.
    pub fn max_faults(self, max_faults: u32) -> Search {
        Search { max_faults, ..self }
    }

    /// Selects the kinds of faults. The default is all that these servers allow.
    ///
    /// | Name | Fault |
    /// | --- | --- |
    /// | `kill`, `crash`, `pause` | A node is killed, loses power or is paused |
    /// | `isolate` | A node is cut off from all hosts |
    /// | `split` | A master and the application are cut off from the other nodes: split brain |
    /// | `lag` | The link between a master and its replica is slow or cut |
    /// | `app-cut` | The link between the application and a node is cut, in both directions or only for replies |
    /// | `app-latency` | That link is slow |
    /// | `app-reset` | Its connections are reset |
    pub fn faults<S: AsRef<str>>(self, kinds: impl IntoIterator<Item = S>) -> Search {
        Search { kinds: Some(owned(kinds)), ..self }
    }

    /// Runs only this schedule, as a regression test: `.replay(7, ["at 100ms kill A1 for 10s"])`. Times count from the start of the workload.
    ///
    /// The run fails if one of the faults is not injected, for example because the workload now ends earlier.
    pub fn replay<S: AsRef<str>>(self, seed: u64, lines: impl IntoIterator<Item = S>) -> Search {
        Search { replay: Some((seed, owned(lines))), ..self }
    }

    /// Runs the workload on fresh servers: first without faults, then once for each schedule. After each workload, the faults run to their end, the
    /// servers get up to two minutes to recover, and the invariant is called with the workload's result.
    ///
    /// An `Err` or a panic of either function is a failure. In WebAssembly a panic aborts the test before anything is shrunk, so return `Err`.
    /// A workload that keeps sleeping or sending commands fails too: without faults after six virtual hours, and otherwise after its last
    /// fault plus ten times its usual virtual duration plus ten minutes.
    ///
    /// # Errors
    /// The first failure, shrunk. It is also an error if the search has tested nothing: the settings are invalid, no command of the workload
    /// succeeds, or no fault is injected.
    #[track_caller]
    pub fn run<T>(
        &self,
        mut workload: impl FnMut(&Servers) -> Result<T, Box<dyn Error>>,
        mut invariant: impl FnMut(&Servers, T) -> Result<(), Box<dyn Error>>,
    ) -> Result<Summary, Counterexample> {
        if self.replay.is_none() && (self.schedules == 0 || self.max_faults == 0) {
            return Err(Counterexample::untested("`schedules` and `max_faults` must be at least 1"));
        }
        let (options, place) = (&self.options, Location::caller());
        let mut test =
            Test { options, place, workload: &mut workload, invariant: &mut invariant, limit_us: None };
        let baseline = test.run(&Schedule { seed: options.seed, faults: Vec::new() })?;
        if baseline.error.is_some() {
            return Err(Counterexample::of(&baseline, "The test fails"));
        }
        if let Some(error) = &baseline.only_error {
            return Err(Counterexample::untested(format!(
                "every command of the workload fails without faults: {error}"
            )));
        }
        if baseline.requests.is_empty() {
            return Err(Counterexample::untested(
                "the workload sent no command. Use `connect` or `connect_to` on the servers that it is given",
            ));
        }
        test.limit_by(&baseline);
        match &self.replay {
            Some((seed, lines)) => {
                replay(&mut test, &Schedule::parse(*seed, lines).map_err(Counterexample::untested)?)
            }
            None => self.explore(&mut test, baseline),
        }
    }

    fn explore<T>(&self, test: &mut Test<T>, first: Trial) -> Result<Summary, Counterexample> {
        let Trial { topology, requests, duration_us, .. } = first;
        let baseline = Baseline { topology, requests: vec![requests], duration_us, is_concurrent: false };
        let mut generator =
            Generator::new(baseline, self.options.seed, self.kinds.as_deref(), self.max_faults)
                .map_err(Counterexample::untested)?;

        let mut summary = Summary { schedules: self.schedules, faults: 0 };
        for number in 1..=self.schedules {
            let trial = test.run(&generator.draw())?;
            summary.faults += trial.injected.faults.len() as u64;
            if trial.error.is_some() {
                let shrunk = shrink::shrink(test, trial)?;
                let again = test.run(&shrunk.injected)?;
                let subject = format!("Schedule {number} of {}", self.schedules);
                return Err(match again.error {
                    Some(_) => Counterexample::of(&again, &format!("{subject} fails")),
                    None => Counterexample::not_deterministic(&shrunk, &subject),
                });
            }
        }
        if summary.faults == 0 {
            return Err(Counterexample::untested(
                "no fault was injected, because the workload always ended first",
            ));
        }
        Ok(summary)
    }
}

fn replay<T>(test: &mut Test<T>, schedule: &Schedule) -> Result<Summary, Counterexample> {
    let trial = test.run(schedule)?;
    if trial.error.is_some() {
        return Err(Counterexample::of(&trial, "The replayed schedule fails"));
    }
    match trial.dropped.into_iter().next() {
        Some(why) => Err(Counterexample::untested(why)),
        None => Ok(Summary { schedules: 1, faults: schedule.faults.len() as u64 }),
    }
}

fn owned<S: AsRef<str>>(texts: impl IntoIterator<Item = S>) -> Vec<String> {
    texts.into_iter().map(|text| text.as_ref().to_owned()).collect()
}
