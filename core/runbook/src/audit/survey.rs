//! An audit of one world that runs only the failures it is asked for, and makes no scenarios or fixes.

use crate::compare::Slot;
use crate::grid::Grid;
use crate::lab::Step;
use crate::runner::{Job, Output, Runner};
use crate::{Options, Report};
use vitrine_core::sim::World;

/// A world that is ready for failures, and the runs so far.
pub struct Survey {
    runner: Runner,
    pub grid: Grid,
}

impl Survey {
    /// Lets a copy of a world settle, and plans its failures.
    pub async fn of(world: &World) -> Step<Survey> {
        let mut runner = Runner::new(world, Options { seeds: 1, fixes: false, ..Options::default() })?;
        match runner.run(Job::Plan).await {
            Output::Plan(plan) => Ok(Survey { grid: Grid::new(plan?), runner }),
            _ => Err("it has no plan".into()),
        }
    }

    /// Returns the cases that have to run for one failure of one kind of target.
    pub fn cases_of(&self, slot: Slot) -> Vec<usize> {
        let cases = &self.grid.plan.cases;
        self.grid.cases_to_run().filter(|&at| (cases[at].kind, cases[at].failure) == slot).collect()
    }

    /// Adds a run to the report, unless it is already there.
    pub async fn add(&mut self, at: usize, seed: u32) {
        let job = Job::Run { fix: None, at, case: self.grid.plan.cases[at].clone(), seed };
        if !self.grid.has(at, seed)
            && let Output::Run { run, .. } = self.runner.run(job).await
        {
            self.grid.add(at, seed, run);
        }
    }

    /// Returns the cells and findings of the runs so far.
    pub fn report(&self) -> Report {
        self.grid.report(&self.grid.evidence())
    }
}
