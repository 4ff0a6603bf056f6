//! Counts the runs that fixes take.

use crate::coordinator::Coordinator;
use crate::evaluation::METHOD;
use vitrine_core::sim::language::Scenario;
use vitrine_experiment::task::finish;
use vitrine_failures::plan::Plan;
use vitrine_failures::runner::{Job, Output, Runner};
use vitrine_report::audit::{Failure, Options, Report};

const SPLIT_BRAIN: &str = include_str!("../../../../tests/corpus/audit/split-brain.vitrine");

/// Audits a setup with one flaw and one candidate. Returns the report, and the cell and seed of each run with the fix.
/// `alter` gets the output of each such run, with its failure.
fn audit(alter: impl Fn(Failure, &mut Output)) -> (Report, Vec<(usize, u32)>) {
    let world = Scenario::parse(SPLIT_BRAIN).unwrap().run(10_000_000).unwrap().0;
    let options = Options { seeds: 2, ..Options::default() };
    let mut runner = Runner::new(&world, options.clone()).unwrap();
    let (mut coordinator, mut runs) = (Coordinator::new(Plan::default(), options), Vec::new());
    while let Some(job) = coordinator.next_job() {
        let mut output = finish(runner.run(job.clone()));
        if let Job::Run { fix: Some(_), at, case, seed } = job {
            runs.push((at, seed));
            alter(case.failure, &mut output);
        }
        coordinator.finish_job(output);
    }
    assert!(coordinator.is_finished());
    (coordinator.report(), runs)
}

#[test]
fn a_fix_meets_every_failure_and_repeats_those_that_differ() {
    let (report, runs) = audit(|failure, output| {
        if let (Failure::Pause, Output::Run { run: Ok(run), .. }) = (failure, output) {
            run.harm.outage_us += 20_000_000;
        }
    });
    assert!(report.findings[0].fix.is_some() && report.remarks.iter().any(|it| it == METHOD));
    for (at, cell) in report.cells.iter().enumerate().filter(|it| it.1.same_as.is_none()) {
        let must_repeat = cell.findings.contains(&0) || cell.failure == Failure::Pause;
        assert!(runs.contains(&(at, 0)) && (!must_repeat || runs.contains(&(at, 1))), "{cell:?}");
    }
    let with_seed = |seed| runs.iter().filter(|it| it.1 == seed).count();
    assert!(2 * with_seed(1) <= with_seed(0), "{runs:?}");
}

#[test]
fn a_candidate_ends_at_the_run_that_refutes_it() {
    let (report, runs) = audit(|failure, output| {
        if let (Failure::Isolation, Output::Run { run, .. }) = (failure, output) {
            *run = Err("it measured nothing".into());
        }
    });
    assert_eq!(report.findings[0].fix, None);
    assert_eq!(runs, [(report.findings[0].cells[0] as usize, 0)]);
}
