//! Shrinks a failing schedule.

use super::Counterexample;
use super::trial::{Test, Trial};
use crate::sim::drivers::testbed::schedules::candidates;
use vitrine_collections::OrdSet;

const RUNS_MAX: usize = 300;

/// Returns the smallest run that fails in the same function as `best`, the workload or the invariant.
pub(super) fn shrink<T>(test: &mut Test<T>, mut best: Trial) -> Result<Trial, Counterexample> {
    let phase = |trial: &Trial| trial.error.as_ref().map(|(phase, _)| *phase);
    let mut tried = OrdSet::from([best.injected.clone()]);
    while tried.len() <= RUNS_MAX {
        let Some(schedule) = candidates(&best.injected).into_iter().find(|it| !tried.contains(it)) else {
            break;
        };
        let trial = test.run(&schedule)?;
        tried.insert(schedule);
        if phase(&trial) == phase(&best) {
            best = trial;
        }
    }
    Ok(best)
}
