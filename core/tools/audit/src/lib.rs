//! The failure audit: tries every failure on copies of a world, and reports what breaks (docs/AUDIT.md).
//!
//! [`vitrine_failures`] runs the failures, and defines the terms. This crate makes a whole audit of those runs.
//! For each finding, it asks for a scenario that reproduces it. For the worst flaws, it tests the candidate fixes,
//! and writes them as patches to the user's files. It then reports everything as diagnostics.
//!
//! ```text
//! coordinator ── jobs ──→ runner ──→ patch
//!      │      ←─ measurements ─┘
//!      └──→ grid ──→ diagnostics ──→ Report
//! ```
//!
//! The coordinator has no world. It merges plain measurements in a fixed order, so the report does not depend
//! on the number of threads. Each runner opens its own world, because a world cannot move between threads.

pub mod caches;
mod combine;
mod coordinator;
pub mod diagnostics;
mod evaluation;
#[cfg(test)]
mod evaluation_tests;
#[cfg(not(target_family = "wasm"))]
mod parallel;
mod patch;
mod run_diagnostics;

pub use combine::{Patch, PatchedFile};
#[cfg(not(target_family = "wasm"))]
pub use parallel::{OpenError, ParallelError, audit_in_parallel};
pub use patch::{Origin, Sources, Texts};
pub use vitrine_failures::cause;
pub use vitrine_failures::grid::WITHOUT_FAILURE;
pub use vitrine_failures::limits::{NODES_MAX, PAIR_NODES_MAX, SEEDS_MAX};
pub use vitrine_failures::purpose::has_failover;
pub use vitrine_failures::runner::{AuditError, check_limits};

use coordinator::Coordinator;
use std::sync::Arc;
use vitrine_core::sim::world::World;
use vitrine_experiment::layout::Layout;
use vitrine_experiment::task::Task;
use vitrine_failures::plan::Plan;
use vitrine_failures::runner::{Output, Runner};
use vitrine_report::audit::{Options, Progress, Report};

/// A running audit on one thread.
pub struct Audit {
    coordinator: Coordinator,
    /// The runner, unless `task` has it.
    runner: Option<Runner>,
    /// The job in progress.
    task: Option<Task<'static, (Runner, Output)>>,
}

impl Audit {
    /// Starts an audit of a copy of a world.
    ///
    /// # Errors
    /// The options are invalid, or the world is too large.
    pub fn new(world: &World, options: Options) -> Result<Audit, AuditError> {
        let runner = Runner::new(world, options.clone())?;
        let outline = Plan::outline(world, &Layout::of(world), &options);
        Ok(Audit { coordinator: Coordinator::new(outline, options), runner: Some(runner), task: None })
    }

    /// Makes the audit locate its flaws in the world's files, and write its fixes as patches to them.
    #[must_use]
    pub fn with_sources(mut self, sources: Option<Arc<Sources>>) -> Audit {
        if let Some(runner) = &mut self.runner {
            runner.files = sources.clone().map(|it| it as _);
        }
        self.coordinator.sources = sources;
        self
    }

    /// Works for about a millisecond. Returns true once the audit has finished.
    pub fn poll(&mut self) -> bool {
        if let Some(mut runner) = self.runner.take()
            && let Some(job) = self.coordinator.next_job()
        {
            self.task = Some(Task::new(async move {
                let output = runner.run(job).await;
                (runner, output)
            }));
        }
        if let Some((runner, output)) = self.task.as_mut().and_then(Task::poll) {
            self.runner = Some(runner);
            self.task = None;
            self.coordinator.finish_job(output);
        }
        self.coordinator.is_finished()
    }

    /// Stops the audit. The report then covers the finished runs.
    pub fn stop(&mut self) {
        self.runner = None;
        self.task = None;
        self.coordinator.stop();
    }

    /// Returns the progress. It changes whenever a cell of the report gets a result.
    pub fn progress(&self) -> Progress {
        self.coordinator.progress()
    }

    /// Returns an early report as soon as the verdict is final and only fixes remain to be tested. Later
    /// calls return `None`.
    pub fn take_verdict(&mut self) -> Option<Report> {
        self.coordinator.take_verdict()
    }

    /// Returns the report of the runs so far.
    pub fn report(&self) -> Report {
        self.coordinator.report()
    }
}
