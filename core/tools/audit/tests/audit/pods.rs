//! Audits of manifests.

use super::{audit, cell, finding, flaws, quick, replay_scenarios, world};
use vitrine_core::sim::World;
use vitrine_failures::retest;
use vitrine_report::Verdict;
use vitrine_report::audit::{Failure, FailureEffect, Options, Report};

/// One server that nothing is wrong with, except that it is alone.
const SINGLE: &str = r#"apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  clusterIP: None
  selector: {app: db}
  ports: [{port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 1
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      containers:
      - name: redis
        image: redis:7.0
        args: [--appendonly, "yes"]
        volumeMounts:
        - {name: data, mountPath: /data}
  volumeClaimTemplates:
  - metadata: {name: data}
"#;
const ARGS: &str = r#"args: [--appendonly, "yes"]"#;
const CLAIM: &str = "  volumeClaimTemplates:\n  - metadata: {name: data}\n";
const SHARDS: &str = "shard db-0 db-4\nshard db-1 db-5\nshard db-2 db-3\n";

fn pods(options: &str, manifest: &str, header: &str) -> World {
    world(&format!("vitrine 1\nkubernetes {options} <<END\n{manifest}END\n{header}"))
}

fn script(text: &str) -> String {
    SINGLE.replace(
        ARGS,
        &format!(
            "command: [sh, -c]\n        args:\n        - |\n          {}",
            text.replace('\n', "\n          ")
        ),
    )
}

fn cluster() -> String {
    let args = r#"args: [--appendonly, "yes", --cluster-enabled, "yes", --cluster-node-timeout, "3000"]"#;
    SINGLE.replace("replicas: 1", "replicas: 6").replace(ARGS, args)
}

fn with_fixes(world: &World) -> Report {
    audit(world, Options { fixes: true, ..quick() })
}

fn patch<'a>(report: &'a Report, id: &str) -> &'a str {
    &finding(report, id).fix.as_ref().unwrap_or_else(|| panic!("{id} has no fix")).diffs[0].patch
}

/// Returns the IDs and causes of the flaws that one failure shows.
fn flaws_after(world: &World, failure: Failure) -> String {
    let retest = vitrine_experiment::task::finish(retest::flaws(world, &[failure], &quick())).unwrap();
    retest.flaws.iter().map(|it| format!("{}: {}\n", it.id, it.cause)).collect()
}

#[test]
fn data_on_an_empty_dir_survives_a_kill_but_not_a_new_pod() {
    let args = "args: [--appendonly, \"yes\", --requirepass, hunter2]";
    let manifest = SINGLE.replace(CLAIM, "      volumes:\n      - name: data\n        emptyDir: {}\n");
    let report = with_fixes(&pods("", &manifest.replace(ARGS, args), ""));
    assert_eq!(flaws(&report), ["no-replica", "ephemeral-data"]);
    assert_eq!(cell(&report, "db-0", Failure::Kill).outcome, FailureEffect::Outage);
    for (target, failure) in [
        ("db-0", Failure::PodDeletion),
        ("machine node-1", Failure::Drain),
        ("all nodes", Failure::RollingUpdate),
    ] {
        assert_eq!(cell(&report, target, failure).outcome, FailureEffect::DataLost);
    }
    let patch = patch(&report, "ephemeral-data");
    assert!(patch.contains("-        emptyDir: {}\n+  volumeClaimTemplates:\n"), "{patch}");
}

#[test]
fn a_diff_masks_the_secrets_in_its_changed_lines_and_has_none_as_context() {
    let args = "args: [--requirepass, hunter2, --save, \"\"]\n        env:\n        - name: OTHER\n          value: swordfish";
    let mut audit = vitrine_audit::Audit::new(
        &pods("", &SINGLE.replace(ARGS, args), ""),
        Options { fixes: true, ..quick() },
    )
    .unwrap();
    while !audit.poll() {}
    let patch = patch(&audit.report(), "no-persistence").to_owned();
    assert!(patch.contains("--appendonly") && !patch.contains("value:"), "{patch}");
    assert!(!patch.contains("hunter2") && !patch.contains("swordfish"), "{patch}");
}

#[test]
fn a_shell_that_keeps_sigterm_gets_exec() {
    let report =
        with_fixes(&pods("", &script("redis-server --dir /data --protected-mode no\necho stopped"), ""));
    assert!(patch(&report, "sigterm-ignored").contains("+          exec redis-server"));
    replay_scenarios(&report);
}

#[test]
fn a_budget_without_room_blocks_the_drain() {
    let budget = "---\nkind: PodDisruptionBudget\nmetadata: {name: all}\nspec:\n  minAvailable: 1\n  selector:\n    matchLabels: {app: db}\n";
    let report = with_fixes(&pods("", &format!("{SINGLE}{budget}"), ""));
    assert!(finding(&report, "drain-blocked").cause.contains("`all` allows no disruption"));
    assert!(patch(&report, "drain-blocked").contains("+  maxUnavailable: 1"));
    replay_scenarios(&report);
}

#[test]
fn a_drain_of_the_only_machine_leaves_the_pod_pending() {
    let found = flaws_after(&pods("machines 1", SINGLE, ""), Failure::Drain);
    assert!(found.contains("pod-pending: db-0 stays Pending"), "{found}");
}

#[test]
fn pods_that_never_start_fail_before_any_failure() {
    let report = audit(&pods("", &script("exit 3\nexec redis-server"), ""), quick());
    assert_eq!((report.verdict, flaws(&report)), (Verdict::Failed, vec!["pod-not-ready"]));
    assert!(report.findings[0].cause.contains("CrashLoopBackOff"));
    assert!(report.cells.iter().all(|cell| cell.outcome == FailureEffect::Unknown));
}

#[test]
fn a_gap_that_only_some_runs_reach_leaves_the_flaws_of_the_others() {
    let hook = format!(
        "{ARGS}\n        lifecycle:\n          preStop:\n            exec: {{command: [sh, -c, own-tool]}}"
    );
    let world = pods("", &SINGLE.replace(ARGS, &hook), "");
    let report = audit(&world, quick());
    assert_eq!((report.verdict, flaws(&report)), (Verdict::Failed, vec!["no-replica"]));
    assert!(report.gaps[0].contains("own-tool"));
    let world = pods("", &SINGLE.replace(ARGS, &hook.replace("preStop", "postStart")), "");
    assert_eq!(audit(&world, quick()).verdict, Verdict::Incomplete);
    assert_eq!(audit(&world, Options { accepts_gaps: true, ..quick() }).verdict, Verdict::Failed);
}

#[test]
fn a_liveness_probe_that_needs_pong_kills_a_loading_server() {
    let probe = format!(
        "{ARGS}\n        livenessProbe:\n          exec: {{command: [sh, -c, redis-cli ping | grep PONG]}}\n          periodSeconds: 1"
    );
    let found = flaws_after(
        &pods("", &SINGLE.replace(ARGS, &probe), "run for 10s\nsize db-0 2GB\nrun for 1m\n"),
        Failure::Kill,
    );
    assert!(found.contains("liveness-kill: db-0 needs"), "{found}");
}

#[test]
fn a_cluster_needs_a_handover_and_stable_addresses() {
    let world = pods("", &cluster(), SHARDS);
    let found = flaws_after(&world, Failure::RecreateAll);
    assert!(found.starts_with("stale-address: The nodes.conf of"), "{found}");
    let found = flaws_after(&world, Failure::RollingUpdate);
    assert!(found.contains("no preStop hook hands over") && !found.contains("early-readiness"), "{found}");
}

#[test]
fn a_handover_needs_a_readiness_probe_that_waits_for_the_sync() {
    let hook = "        lifecycle:\n          preStop:\n            exec: {command: [sleep, \"1\"]}\n        volumeMounts:";
    let world = pods("", &cluster().replace("        volumeMounts:", hook), SHARDS);
    let found = flaws_after(&world, Failure::RollingUpdate);
    assert!(found.contains("because it has no readiness probe"), "{found}");
}

#[test]
fn a_drain_without_a_budget_evicts_a_whole_shard() {
    let world = pods("", &cluster(), "shard db-0 db-3\nshard db-1 db-4\nshard db-2 db-5\n");
    let found = flaws_after(&world, Failure::Drain);
    assert!(found.contains("no-budget: "), "{found}");
}

/// Its Sentinel starts from a new file each time.
const SIDECAR: &str = r#"      - name: sentinel
        image: redis:7.0
        command: [sh, -c]
        args:
        - |
          cat >/tmp/sentinel.conf <<CONF
          sentinel resolve-hostnames yes
          sentinel announce-hostnames yes
          sentinel monitor main db-0.db 6379 2
          sentinel down-after-milliseconds main 3000
          sentinel failover-timeout main 10000
          CONF
          exec redis-sentinel /tmp/sentinel.conf
"#;

/// Three pods, of which the first starts as the master.
fn replicated(options: &str) -> String {
    let start = format!(
        "[ $HOSTNAME = db-0 ] || role=\"--replicaof db-0.db 6379\"\n\
        exec redis-server --dir /data --appendonly yes --protected-mode no --replica-announce-ip $HOSTNAME.db $role {options}"
    );
    let manifest = script(&start).replace("replicas: 1", "replicas: 3");
    manifest.replace("clusterIP: None", "clusterIP: None\n  publishNotReadyAddresses: true")
}

fn with_sentinels(manifest: &str) -> String {
    manifest.replace(CLAIM, &format!("{SIDECAR}{CLAIM}"))
}

#[test]
fn start_scripts_that_assume_pod_0_break_after_a_failover() {
    let found = flaws_after(&pods("", &with_sentinels(&replicated("")), ""), Failure::PodDeletion);
    assert!(found.contains("role-returns: After its promotion, db-1"), "{found}");
    assert!(found.contains("counts 4 Sentinels, although only 3 exist"), "{found}");
}

#[test]
fn a_handover_meets_the_ping_of_the_old_master() {
    let hook = |script: &str| {
        format!(
            "        lifecycle:\n          preStop:\n            exec: {{command: [sh, -c, \"{script}\"]}}\n"
        )
    };
    let fail_over = hook(
        "redis-cli role | grep -q master || exit 0; redis-cli client pause 9000 write; \
         redis-cli -p 26379 sentinel failover main; sleep 8",
    );
    let ask = "m=$(redis-cli -h db-1.db -p 26379 sentinel get-master-addr-by-name main | head -1); \
        [ ${m:=db-0.db} = $HOSTNAME.db ] || role=\"--replicaof $m 6379\"";
    let manifest = with_sentinels(&replicated("--min-replicas-to-write 1"))
        .replace("[ $HOSTNAME = db-0 ] || role=\"--replicaof db-0.db 6379\"", ask)
        .replace("        volumeMounts:", &format!("{fail_over}        volumeMounts:"))
        .replace(CLAIM, &(hook("sleep 8") + CLAIM));
    // Half a period apart, so that luck cannot explain both.
    for start in ["run for 20s\n", "run for 25s\n"] {
        let found = flaws_after(&pods("", &manifest, start), Failure::Drain);
        assert!(found.contains("handover-sync: After db-"), "{found}");
    }
}

/// Returns the report of an audit that has tried no failure yet.
fn plan_of(manifest: &str) -> Report {
    let mut audit = vitrine_audit::Audit::new(&pods("", manifest, ""), quick()).unwrap();
    while audit.report().remarks.is_empty() && !audit.poll() {}
    audit.report()
}

#[test]
fn only_an_anti_affinity_that_selects_the_pods_keeps_them_apart() {
    for (label, may_share) in [("db", false), ("bd", true)] {
        let rule = format!(
            "      affinity:\n        podAntiAffinity:\n          requiredDuringSchedulingIgnoredDuringExecution:\n          \
             - {{topologyKey: kubernetes.io/hostname, labelSelector: {{matchLabels: {{app: {label}}}}}}}\n{CLAIM}"
        );
        let not_tried = plan_of(&replicated("").replace(CLAIM, &rule)).not_tried.concat();
        assert_eq!(not_tried.contains("Other placements"), may_share, "{not_tried}");
    }
}

#[test]
fn a_service_for_all_servers_is_a_flaw_unless_clients_can_find_the_master() {
    let service = "---\napiVersion: v1\nkind: Service\nmetadata: {name: all}\nspec:\n  selector: {app: db}\n  ports: [{port: 6379}]\n";
    for (manifest, way) in
        [(replicated(""), "connect to `db-0.db`"), (with_sentinels(&replicated("")), "ask the Sentinels")]
    {
        let report = plan_of(&(manifest + service));
        let text = report.not_tried.concat();
        assert!(text.contains("Service `all`") && text.contains("READONLY") && text.contains(way), "{text}");
        assert_eq!(flaws(&report), [""; 0]);
    }
    // The Service `db` now has an address too, and no Service has the Sentinels' port.
    let report = plan_of(&with_sentinels(&replicated("")).replace("  clusterIP: None\n", ""));
    assert_eq!(flaws(&report), ["mixed-service"]);
}

#[test]
fn overlapping_budgets_block_the_drain() {
    let budget = |name| {
        format!(
            "---\nkind: PodDisruptionBudget\nmetadata: {{name: {name}}}\nspec: {{maxUnavailable: 1, selector: {{matchLabels: {{app: db}}}}}}\n"
        )
    };
    let report = with_fixes(&pods("", &format!("{SINGLE}{}{}", budget("a"), budget("b")), ""));
    assert!(finding(&report, "drain-blocked").cause.contains("overlap"));
    replay_scenarios(&report);
}
