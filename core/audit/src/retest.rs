//! Parts of the audit for other judges: only some failures, and the fixes as commands.

use crate::cause::Cause;
use crate::grid::Grid;
use crate::layout::Layout;
use crate::plan::Plan;
use crate::runner::{Job, Output, Runner};
use crate::{Failure, Finding, Level, Options};
use std::pin::Pin;
use vitrine_core::sim::World;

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

/// Tries these failures on every target of a copy of a world. Returns the flaws and exceeded limits
/// that they show with one seed, and those that the world has without any failure.
///
/// # Errors
/// Why one of the failures could not be measured.
pub fn flaws<'a>(
    world: &'a World,
    failures: &'a [Failure],
    limits: &'a Options,
) -> Pin<Box<dyn Future<Output = Result<Retest, String>> + 'a>> {
    // The body of an `async fn` is compiled in each crate that awaits it, and this one contains the whole audit.
    Box::pin(retest(world, failures, limits))
}

async fn retest(world: &World, failures: &[Failure], limits: &Options) -> Result<Retest, String> {
    let mut runner = Runner::new(world, Options { seeds: 1, fixes: false, ..limits.clone() })?;
    let mut grid = Grid::new(runner.plan().await?);
    if let Some(obstacle) = grid.plan.obstacle.take() {
        return Err(obstacle);
    }
    let cases = grid.plan.cases.clone();
    for (at, case) in cases.iter().enumerate().filter(|(_, case)| failures.contains(&case.failure)) {
        if case.same_as.is_none() && !case.is_skipped {
            let job = Job::Run { fix: None, at, case: case.clone(), seed: 0 };
            if let Output::Run { run, .. } = runner.run(job).await {
                grid.add(at, 0, Ok(run?));
            }
        }
        // An equivalent case comes earlier in the plan, so it has run by now.
        if !grid.has(case.same_as.unwrap_or(at), 0) {
            return Err(format!("it cannot measure the failure “{}”", case.failure.label()));
        }
    }
    let has_no_case = |failure: &Failure| cases.iter().all(|case| case.failure != *failure);
    let findings = grid.evidence().into_iter().map(|evidence| grid.finding(&evidence));
    Ok(Retest {
        flaws: findings.filter(|finding| finding.level != Level::Inherent).collect(),
        untested: failures.iter().copied().filter(has_no_case).collect(),
    })
}
