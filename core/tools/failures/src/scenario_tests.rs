//! Every finding gets a scenario that replays.

use crate::baseline::Baseline;
use crate::grid::Grid;
use crate::lab::Lab;
use crate::pods::event_proof;
use crate::pods::watch::is_deletion;
use crate::runner::{Job, Output, Runner};
use crate::scale_tests::{measure, plan, run, runner, world};
use vitrine_core::sim::Fault;
use vitrine_core::sim::language::Scenario;
use vitrine_core::sim::model::Op;
use vitrine_experiment::task::finish;
use vitrine_report::SECOND_US;
use vitrine_report::audit::Failure;

/// A pod with two nodes, which fail in the same instant.
const TWO_CONTAINERS: &str = r#"kubernetes <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  template:
    spec:
      containers:
      - {name: redis, image: "redis:7.0"}
      - name: sentinel
        image: redis:7.0
        command: [sh, -c, 'echo "sentinel monitor m $(hostname -i) 6379 1" > /tmp/s.conf; exec redis-sentinel /tmp/s.conf']
END
run for 5s"#;

/// Returns the scenario of a grid's worst finding.
fn scenario(runner: &mut Runner, grid: &Grid) -> String {
    let evidence = &grid.evidence()[0];
    let Output::Scenario(_, text) = run(runner, Job::Scenario(evidence.cause, evidence.witnesses())) else {
        panic!("no scenario")
    };
    text
}

#[test]
fn another_run_replaces_one_that_does_not_replay() {
    let runner = &mut runner(&["nodes A1"]);
    let mut grid = Grid::new(plan(runner));
    let found = measure(runner, &grid.plan, Failure::Kill, None);
    let mut lucky = found.clone();
    lucky.symptoms.iter_mut().for_each(|it| it.proof = vec!["role A1 replica".into()]);
    grid.add(0, 0, Ok(lucky));
    grid.add(0, 1, Ok(found));
    let text = scenario(runner, &grid);
    assert!(text.contains("expect ") && !text.contains("A1 replica"), "{text}");
}

#[test]
fn a_scenario_acts_between_the_same_events_as_its_run() {
    let runner = &mut runner(&[TWO_CONTAINERS]);
    let mut grid = Grid::new(plan(runner));
    let found = measure(runner, &grid.plan, Failure::PowerLoss, None);
    grid.add(0, 0, Ok(found.clone()));
    let (replay, _) = Scenario::parse(&scenario(runner, &grid)).unwrap().run(u64::MAX).unwrap();
    assert!(found.script.iter().any(|it| matches!(it.op, Op::Fault { .. }) && it.at_us < replay.now_us()));
    for record in found.script.iter().filter(|it| it.at_us < replay.now_us()) {
        assert!(replay.op_log().iter().any(|it| it == record), "{record:?}");
    }
}

#[test]
fn a_failure_runs_again_with_the_passwords_of_the_scenario_if_no_run_replays() {
    let runner = &mut runner(&["nodes A1\nconf A1 add \"requirepass hunter2\""]);
    let mut grid = Grid::new(plan(runner));
    let mut lucky = measure(runner, &grid.plan, Failure::Kill, None);
    lucky.symptoms.iter_mut().for_each(|it| it.proof = vec!["role A1 replica".into()]);
    grid.add(0, 0, Ok(lucky));
    let text = scenario(runner, &grid);
    assert!(text.contains("kill A1") && text.contains("expect ") && !text.contains("hunter2"), "{text}");
}

#[test]
fn a_scenario_that_ends_with_an_outage_expects_no_later_errors() {
    let mut session = finish(Baseline::measure(Lab::new(world(&["nodes A1"])))).unwrap().session;
    let mut proofs = Vec::new();
    for down_s in [6, 4] {
        session.lab.act(Fault::Kill { node: "A1".into() }.lasting(down_s * SECOND_US).op()).unwrap();
        finish(session.advance((down_s + 3) * SECOND_US)).unwrap();
        let (probe, lab) = (&session.probes[0], &session.lab);
        proofs.push(probe.proof_until(&lab.world, probe.longest_outage(&lab.world).to_us));
    }
    assert!(proofs[0].contains("errors at-least") && proofs[0] == proofs[1], "{proofs:?}");
}

#[test]
fn a_scenario_expects_no_event_that_has_left_the_log() {
    let deleted = "kubectl delete pod db-0\nrun for 10s";
    let flood = r#"db-0> EVAL "for i = 1, 1000 do redis.log(redis.LOG_WARNING, 'busy') end" 0"#;
    assert!(event_proof(&world(&[TWO_CONTAINERS, deleted]), 0, is_deletion).is_some());
    assert_eq!(event_proof(&world(&[TWO_CONTAINERS, deleted, flood]), 0, is_deletion), None);
}

/// Two masters swap their addresses. db-3 ignores the PINGs that would tell it so.
const SWAPPED: &str = r#"kubernetes ips reused <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 4
  podManagementPolicy: Parallel
  template:
    spec:
      containers:
      - name: redis
        image: redis:7.0
        args: [--cluster-enabled, "yes", --enable-debug-command, "yes", --repl-diskless-sync-delay, "0"]
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
END
shard db-0 db-3
shard db-1
shard db-2
run for 15s
db-3> DEBUG DROP-CLUSTER-PACKET-FILTER 0
kubectl delete pod db-0 db-1"#;

#[test]
fn a_replica_of_the_wrong_master_has_its_link_up() {
    let runner = &mut runner(&[SWAPPED]);
    let mut plan = plan(runner);
    plan.symptoms.retain(|it| it.why.starts_with("db-3 is not in sync with db-0"));
    assert!(plan.symptoms[0].why.contains("but with db-1"), "{:?}", plan.symptoms);
    assert!(scenario(runner, &Grid::new(plan)).contains("expect link db-3 up"));
}
