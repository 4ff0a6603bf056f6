//! Tries selected failures on a world. The runbook check and on call use this to find out whether a change has
//! made a setup more fragile.
//!
//! A *case* is one failure of one target, and is identified by its index in the plan.

use crate::cause::Cause;
use crate::compare::Slot;
use crate::grid::Grid;
use crate::plan::Plan;
use crate::runner::{AuditError, Boxed, Runner};
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_report::audit::{Failure, Finding, Options, Purpose, Report};

pub use crate::remedy::Remedy;

/// Returns the untested candidate fixes for the finding with this ID, smallest first.
pub fn remedies(world: &World, id: &str, limits: &Options) -> Vec<Remedy> {
    let candidates = |cause| crate::remedy::candidates(world, &Layout::of(world), cause, limits);
    Cause::with_id(id).map(candidates).unwrap_or_default()
}

/// Returns those of these failures that the audit has no case for in a world. Servers that are down have no size or settings.
pub fn inapplicable(world: &World, failures: &[Failure]) -> Vec<Failure> {
    let applicable = Plan::failures_of(world);
    failures.iter().copied().filter(|failure| !applicable.contains(failure)).collect()
}

/// The result of [`flaws`].
pub struct Retest {
    /// The flaws and exceeded limits.
    pub flaws: Vec<Finding>,
    /// The failures that did not run, because the world lacks their [requirement](Failure::requirement).
    pub untested: Vec<Failure>,
}

/// Why a part of the audit has no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RetestError {
    /// The world cannot be audited.
    #[error(transparent)]
    Audit(#[from] AuditError),
    /// The world could not be prepared for the failures.
    #[error("{reason}")]
    NoBaseline {
        /// The reason, as a report words it.
        reason: String,
    },
    /// The baseline makes every run pointless, as when writes already fail.
    #[error("{obstacle}")]
    Obstacle {
        /// The obstacle, as a report words it.
        obstacle: String,
    },
    /// A run was abandoned before it measured anything.
    #[error("{reason}")]
    RunAbandoned {
        /// The reason, as a report words it.
        reason: String,
    },
    /// The plan skips a case of a requested failure.
    #[error("it cannot measure the failure “{}”", failure.label())]
    Skipped {
        /// The failure.
        failure: Failure,
    },
}

/// An audit that runs only the failures it is asked for, and makes no scenarios or fixes.
pub struct PartialAudit {
    runner: Runner,
    /// The plan, and the runs so far.
    pub grid: Grid,
}

impl PartialAudit {
    /// Lets a copy of a world settle, and plans its failures.
    pub fn of(world: &World, limits: Options) -> Boxed<'_, Result<PartialAudit, RetestError>> {
        Box::pin(async move {
            // Callers look for regressions, so use the strictest purpose. If it were inferred, removing the
            // last replica would also lower the standard that the setup is judged by.
            let purpose = Some(Purpose::HighAvailability);
            let mut runner = Runner::new(world, Options { seeds: 1, fixes: false, purpose, ..limits })?;
            let plan = runner.plan().await.map_err(|reason| RetestError::NoBaseline { reason })?;
            Ok(PartialAudit { grid: Grid::new(plan), runner })
        })
    }

    /// Returns the cases that have to run for one failure of one kind of target.
    pub fn cases_of(&self, slot: Slot) -> Vec<usize> {
        let cases = &self.grid.plan.cases;
        self.grid.cases_to_run().filter(|&at| (cases[at].kind, cases[at].failure) == slot).collect()
    }

    /// Adds a run to the report, unless it is already there.
    pub fn add(&mut self, at: usize, seed: u32) -> Boxed<'_, ()> {
        Box::pin(async move {
            if !self.grid.has(at, seed) {
                let run = self.runner.measure(None, &self.grid.plan.cases[at], seed).await;
                self.grid.add(at, seed, run);
            }
        })
    }

    /// Returns the cells and findings of the runs so far.
    pub fn report(&self) -> Report {
        self.grid.report(&self.grid.evidence())
    }
}

/// Tries these failures on every target of a copy of a world. Returns the flaws and exceeded limits
/// that they show with one seed, and those that the world has without any failure.
///
/// # Errors
/// Why one of the failures could not be measured.
pub fn flaws<'a>(
    world: &'a World,
    failures: &'a [Failure],
    limits: &'a Options,
) -> Boxed<'a, Result<Retest, RetestError>> {
    Box::pin(async move {
        let PartialAudit { mut runner, mut grid } = PartialAudit::of(world, limits.clone()).await?;
        if let Some(obstacle) = grid.plan.obstacle.take() {
            return Err(RetestError::Obstacle { obstacle });
        }
        let cases = grid.plan.cases.clone();
        for (at, case) in cases.iter().enumerate().filter(|(_, case)| failures.contains(&case.failure)) {
            if case.same_as.is_none() && !case.is_skipped {
                let run = runner.measure(None, case, 0).await;
                grid.add(at, 0, Ok(run.map_err(|reason| RetestError::RunAbandoned { reason })?));
            }
            // An equivalent case comes earlier in the plan, so it has run by now.
            if !grid.has(case.same_as.unwrap_or(at), 0) {
                return Err(RetestError::Skipped { failure: case.failure });
            }
        }
        let has_no_case = |failure: &Failure| cases.iter().all(|case| case.failure != *failure);
        Ok(Retest {
            flaws: grid.report(&grid.evidence()).flaws().cloned().collect(),
            untested: failures.iter().copied().filter(has_no_case).collect(),
        })
    })
}
