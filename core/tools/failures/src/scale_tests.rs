//! Declared sizes, host memory, supervisors and host names. Runs at a size are long, so each test runs one cell.

use crate::cause::Cause;
use crate::grid::Grid;
use crate::measurement::Measurement;
use crate::plan::Plan;
use crate::runner::{Candidate, Job, Output, Runner};
use crate::scenario::Witness;
use vitrine_core::sim::World;
use vitrine_core::sim::language::Scenario;
use vitrine_experiment::task::finish;
use vitrine_report::Level;
use vitrine_report::audit::{Failure, Options};

const ALONE: &str = "nodes A1\nconf A1 add \"requirepass hunter2\"";
const AOF: &str = "conf all add \"appendonly yes\"";
const PAIR: &str =
    "nodes A1 A2\nconf all add \"repl-diskless-sync-delay 0\"\nconf A2 add \"replicaof 10.0.0.1 7001\"";
const WATCHED: &str = "sentinels S1 of shop quorum 1 down-after 3s failover-timeout 5s\n\
                       conf all add \"repl-diskless-sync-delay 0\"";

pub fn world(lines: &[&str]) -> World {
    let text = format!("vitrine 1\n{}\nrun for 3s\n", lines.join("\n"));
    let (world, outcome) = Scenario::parse(&text).unwrap().run(u64::MAX).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    world
}

pub fn runner(lines: &[&str]) -> Runner {
    Runner::new(&world(lines), Options::default()).unwrap()
}

pub fn run(runner: &mut Runner, job: Job) -> Output {
    finish(runner.run(job))
}

pub fn plan(runner: &mut Runner) -> Plan {
    let Output::Plan(plan) = run(runner, Job::Plan) else { panic!("no plan") };
    plan.unwrap()
}

/// Runs a failure of the first target that has it.
pub fn measure(runner: &mut Runner, plan: &Plan, failure: Failure, fix: Option<Candidate>) -> Measurement {
    let case = plan.cases.iter().find(|case| case.failure == failure).unwrap().clone();
    let Output::Run { run, .. } = run(runner, Job::Run { fix, at: 0, case, seed: 0 }) else {
        panic!("no run")
    };
    run.unwrap()
}

fn flaws(run: &Measurement) -> Vec<Cause> {
    let mut all: Vec<Cause> =
        run.symptoms.iter().map(|it| it.cause).filter(|it| it.level() == Level::Error).collect();
    all.sort();
    all.dedup();
    all
}

/// Checks that a failure shows this flaw first, that a scenario replays it, and that a fix with `change` removes it.
#[track_caller]
fn check(lines: &[&str], failure: Failure, cause: Cause, evidence: &str, change: &str) {
    let runner = &mut runner(lines);
    let before = plan(runner);
    let found = measure(runner, &before, failure, None);
    assert_eq!(flaws(&found).first(), Some(&cause), "{:?}", found.symptoms);
    let symptom = found.symptoms.iter().find(|it| it.cause == cause).unwrap().clone();
    assert!(symptom.why.contains(evidence), "{}", symptom.why);
    let witness = Witness::of(&symptom, Some(&found));
    let Output::Scenario(_, text) = run(runner, Job::Scenario(witness.symptom.cause, vec![witness])) else {
        panic!("no scenario")
    };
    assert!(text.contains("expect ") && !text.contains("hunter2"), "{text}");
    let candidate = Candidate { cause, number: 0 };
    let Output::PlanFix(Some(fixed)) = run(runner, Job::PlanFix(candidate)) else { panic!("no fix") };
    let (after, fix) = fixed.unwrap();
    assert!(
        format!("{:?}", fix.diffs).contains(change) && after.symptoms.is_empty(),
        "{fix:?} {:?}",
        after.symptoms
    );
    assert_eq!(flaws(&measure(runner, &after, failure, Some(candidate))), []);
}

#[test]
fn a_short_break_needs_a_full_sync_that_may_never_finish() {
    let limit = "conf all add \"client-output-buffer-limit replica 20mb 0 0\"";
    let (failure, size) = (Failure::ShortBreak, "size A1 500MB writes 5MB/s");
    check(
        &[PAIR, AOF, size],
        failure,
        Cause::SmallBacklog,
        "`repl-backlog-size 1048576`",
        "repl-backlog-size",
    );
    let runner = &mut runner(&[PAIR, AOF, limit, size]);
    let before = plan(runner);
    let found = measure(runner, &before, failure, None);
    assert_eq!(flaws(&found), [Cause::SyncLoop, Cause::SmallBacklog]);
    assert!(found.harm.needs_operator && found.symptoms.iter().any(|it| it.why.contains("never finishes")));
    let fixed = measure(runner, &before, failure, Some(Candidate { cause: Cause::SyncLoop, number: 0 }));
    assert_eq!(flaws(&fixed), [Cause::SmallBacklog]);
}

#[test]
fn a_sync_over_two_connections_loops_only_if_both_buffers_overflow() {
    let limit = "conf all add \"client-output-buffer-limit replica 12mb 0 0\"";
    let valkey = "version valkey-9\nconf all add \"dual-channel-replication-enabled yes\"";
    let (failure, size) = (Failure::ShortBreak, "size A1 2GB writes 5MB/s");
    for (version, directive) in
        [("version redis-8", "replica-full-sync-buffer-limit"), (valkey, "client-output-buffer-limit")]
    {
        let runner = &mut runner(&[PAIR, version, AOF, limit, size]);
        let before = plan(runner);
        let found = measure(runner, &before, failure, None);
        assert_eq!(flaws(&found), [Cause::SyncLoop, Cause::SmallBacklog]);
        assert!(
            found.harm.needs_operator
                && found.symptoms.iter().any(|it| it.why.contains("replica itself buffers"))
        );
        let candidate = Candidate { cause: Cause::SyncLoop, number: 0 };
        let Output::PlanFix(Some(fixed)) = run(runner, Job::PlanFix(candidate)) else { panic!("no fix") };
        assert!(format!("{:?}", fixed.unwrap().1.diffs).contains(directive));
        assert_eq!(flaws(&measure(runner, &before, failure, Some(candidate))), [Cause::SmallBacklog]);
    }
}

#[test]
fn an_overflow_that_ends_a_valkey_replica_is_a_sync_loop() {
    let conf = r#"conf all add "dual-channel-replication-enabled yes\nclient-output-buffer-limit replica 12mb 0 0"
                  conf A2 add "client-output-buffer-limit replica 0 0 0""#;
    let runner = &mut runner(&[PAIR, "version valkey-9", AOF, conf, "size A1 2GB writes 5MB/s"]);
    let before = plan(runner);
    let found = measure(runner, &before, Failure::ShortBreak, None);
    assert_eq!(flaws(&found), [Cause::SyncLoop, Cause::SmallBacklog], "{:?}", found.symptoms);
    assert!(found.symptoms.iter().any(|it| it.why.contains("A2 then exits")));
}

#[test]
fn a_save_can_run_out_of_memory() {
    let lines = [ALONE, AOF, "size A1 1GB writes 5MB/s\nhost A1 limit 1200MB"];
    check(&lines, Failure::Save, Cause::OomKill, "AOF rewrite", "host A1 limit");
}

#[test]
fn an_oom_kill_has_the_effect_of_its_whole_run() {
    let lines = [ALONE, "size A1 1GB writes 5MB/s\nhost A1 limit 1200MB\nsupervise A1 restart always"];
    let runner = &mut runner(&lines);
    let plan = plan(runner);
    let found = measure(runner, &plan, Failure::Save, None);
    let case = plan.cases.iter().position(|case| case.failure == Failure::Save).unwrap();
    let mut grid = Grid::new(plan);
    grid.add(case, 0, Ok(found));
    let report = grid.report(&grid.evidence());
    let effect = &report.findings.iter().find(|it| it.id == Cause::OomKill.id()).unwrap().effect;
    assert!(effect.contains("lost"), "{effect}");
}

#[test]
fn a_fork_can_fail() {
    let lines = [ALONE, "size A1 1GB\nhost A1 memory 3GB overcommit never"];
    check(&lines, Failure::Save, Cause::FailedFork, "could not fork", "overcommit always");
}

#[test]
fn a_long_fork_causes_a_failover() {
    let hasty = WATCHED.replace("down-after 3s", "down-after 200ms");
    let lines = [&hasty, AOF, "size master 10GB keys 1M"];
    check(&lines, Failure::Save, Cause::ForkPause, "so it is replaced", "down-after-milliseconds");
}

#[test]
fn a_liveness_check_can_kill_a_loading_server() {
    let lines = [ALONE, AOF, "size A1 1GB\nsupervise A1 restart always check every 1s then restart"];
    check(&lines, Failure::Kill, Cause::LivenessKill, "to load its data", "accept-errors");
}

#[test]
fn a_stop_timeout_can_cut_off_the_final_save() {
    let lines = [ALONE, "size A1 2GB\nsupervise A1 restart no"];
    check(&lines, Failure::FullRestart, Cause::StopTimeout, "after 10.0", "stop-timeout");
}

#[test]
fn a_restart_policy_brings_an_empty_master_back_before_the_failover() {
    for (policy, is_lost) in [("supervise all restart always", true), ("supervise all restart no", false)] {
        let runner = &mut runner(&[WATCHED, "conf all add \"appendonly no\\nsave ''\"", policy]);
        let before = plan(runner);
        assert_eq!(measure(runner, &before, Failure::Kill, None).harm.is_data_lost, is_lost);
        assert!(before.caveat.contains("size was not considered"));
        assert_eq!(before.remarks.iter().any(|it| it.contains("`restart: always`")), !is_lost);
        assert!(before.cases.iter().all(|case| case.failure <= Failure::FullRestart));
    }
}

#[test]
fn a_restarted_master_loads_instead_of_failing_over() {
    let lines = [WATCHED, AOF, "size master 2500MB\nsupervise all restart always"];
    check(&lines, Failure::Kill, Cause::LongLoad, "no replica takes over", "backoff");
}

#[test]
fn a_hanging_resolver_blocks_a_sentinel_that_uses_names() {
    let named = "conf S1 <<END\nsentinel resolve-hostnames yes\nsentinel monitor shop master 6379 1\n\
                 sentinel down-after-milliseconds shop 1000\nsentinel failover-timeout shop 5000\nEND";
    check(
        &[WATCHED, AOF, named],
        Failure::DnsHang,
        Cause::HangingResolver,
        "lookup of master",
        "shop 10.0.0.1",
    );
}

#[test]
fn min_replicas_to_write_has_no_unexplained_flaws_at_a_size() {
    let conf = "conf all add \"min-replicas-to-write 1\\nmin-replicas-max-lag 3\\nrepl-backlog-size 256mb\"";
    let runner = &mut runner(&[WATCHED, AOF, conf, "size all 300MB writes 100kB/s"]);
    let plan = plan(runner);
    for failure in [Failure::ShortBreak, Failure::Isolation] {
        let run = measure(runner, &plan, failure, None);
        assert!(flaws(&run).is_empty(), "{failure:?}: {:?}", flaws(&run));
    }
}
