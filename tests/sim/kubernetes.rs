//! Pods: the rules of Kubernetes' controllers, kubelet, DNS and volumes, as its documentation states them.

use crate::common::*;
use vitrine_core::sim::{Action, Scenario, Target, World};

/// redis-0 is the master of the other pods.
const MANIFEST: &str = r#"kind: Service
metadata: {name: pods}
spec: {clusterIP: None, selector: {app: redis}}
---
kind: Service
metadata: {name: any}
spec: {selector: {app: redis}, ports: [{port: 7000, targetPort: redis}]}
---
kind: StatefulSet
metadata: {name: redis}
spec:
  replicas: 2
  serviceName: pods
  template:
    metadata: {labels: {app: redis}}
    spec:
      volumes: [{name: data, emptyDir: {}}]
      containers:
        - name: redis
          image: redis:7.2
          ports: [{name: redis, containerPort: 6379}]
          volumeMounts: [{name: data, mountPath: /data}]
          readinessProbe: {exec: {command: [sh, -c, "test ! -f /tmp/sick"]}, periodSeconds: 1, failureThreshold: 2}
          command: [sh, -c]
          args:
            - |
              [ $HOSTNAME = redis-0 ] || set -- --replicaof redis-0.pods 6379
              exec redis-server --appendonly yes --repl-diskless-sync-delay 0 "$@"
"#;
const EMPTY_DIR: &str = "volumes: [{name: data, emptyDir: {}}]";
const CLAIM: (&str, &str) =
    ("  template:", "  volumeClaimTemplates: [{metadata: {name: data}}]\n  template:");
const START: &str = "kubectl rollout status sts/redis\n";

fn header(edits: &[(&str, &str)]) -> String {
    let edit = |text: String, (old, new): &(&str, &str)| {
        assert!(text.contains(old), "{old}");
        text.replacen(old, new, 1)
    };
    format!("kubernetes <<END\n{}END\n", edits.iter().fold(MANIFEST.to_owned(), edit))
}

#[track_caller]
fn pods(edits: &[(&str, &str)], lines: &str) -> World {
    let world = plays(&(header(edits) + lines));
    assert_eq!(world.pod_gaps().next(), None);
    world
}

/// Plays a manifest that has gaps, and returns them.
#[track_caller]
fn gaps(edits: &[(&str, &str)], lines: &str) -> Vec<String> {
    let text = header(edits) + lines;
    assert!(refusal(&text).contains("accept gaps"));
    plays(&text.replacen("END\n", "END\n# vitrine: accept gaps\n", 1))
        .pod_gaps()
        .map(ToString::to_string)
        .collect()
}

/// When a pod had the events whose text starts like this, in seconds.
fn seconds_of(world: &World, pod: &str, start: &str) -> Vec<u64> {
    let events = world.pod_events().filter(|event| event.pod == pod && event.text.starts_with(start));
    events.map(|event| event.at_us / SECOND).collect()
}

#[test]
fn a_statefulset_starts_in_order_and_updates_in_reverse() {
    let world = pods(
        &[],
        &format!("{START}expect link redis-1 up within 5s\nkubectl rollout restart sts/redis\n{START}"),
    );
    let at = |pod, text| seconds_of(&world, pod, text);
    assert_eq!(at("redis-1", "Successfully assigned")[0], at("redis-0", "The pod is ready")[0]);
    assert_eq!(at("redis-0", "The pod is being deleted"), [at("redis-1", "The pod is ready")[1]]);
    replays(&world);

    let world = pods(&[("replicas: 2", "replicas: 2\n  podManagementPolicy: Parallel")], "run for 1s\n");
    assert_eq!(seconds_of(&world, "redis-1", "Successfully assigned"), [0]);
}

#[test]
fn a_volume_lives_as_long_as_its_kind() {
    let no_volume = ("volumeMounts: [{name: data, mountPath: /data}]", "");
    let in_memory = ("emptyDir: {}", "emptyDir: {medium: Memory}");
    let (restart, reboot, deletion) = ("kill redis-0", "crash redis-0 for 1s", "kubectl delete pod redis-0");
    let rescale = "kubectl scale sts redis --replicas=0\nrun for 9s\nkubectl scale sts redis --replicas=2";
    let claim_deletion = "kubectl delete pvc data-redis-0 --wait=false\nkubectl delete pod redis-0";
    for (edits, event, keys) in [
        (&[no_volume][..], restart, 0),
        (&[in_memory], restart, 1),
        (&[in_memory], reboot, 0),
        (&[], reboot, 1),
        (&[], deletion, 0),
        (&[CLAIM], deletion, 1),
        (&[CLAIM], rescale, 1),
        (&[CLAIM], claim_deletion, 0),
    ] {
        let end = format!(
            "run for 20s\nexpect keys redis-0 {keys}\nexpect keys redis-1 {keys}\nexpect lost {}\n",
            1 - keys
        );
        pods(edits, &format!("{START}redis-0> SET k v\nrun for 3s\n{event}\n{end}"));
    }
}

#[test]
fn a_claim_waits_for_a_pod_that_was_scaled_away() {
    let alone = ("set -- --replicaof redis-0.pods 6379", "true");
    let away = "kubectl scale sts redis --replicas=1\nrun for 5s\n";
    let lines = format!("{START}redis-1> SET k v\nrun for 2s\n{away}");
    assert_eq!(pods(&[CLAIM, alone], &lines).setup_now().nodes.len(), 1);
    replays(&pods(
        &[CLAIM, alone],
        &format!(
            "{lines}kubectl scale sts redis --replicas=3\n{START}expect keys redis-1 1\nexpect keys redis-2 0\n"
        ),
    ));
}

#[test]
fn host_path_data_stays_on_its_machine() {
    let edits =
        [("emptyDir: {}", "hostPath: {path: /srv}"), ("set -- --replicaof redis-0.pods 6379", "true")];
    let delete = format!("kubectl delete pod redis-1\n{START}");
    let moves = format!(
        "kubectl cordon node-2\n{delete}expect keys redis-1 0\nredis-1> MSET a 1 b 2\n\
         kubectl uncordon node-2\nkubectl cordon node-3\n{delete}"
    );
    let rescale = format!(
        "kubectl scale sts redis --replicas=1\nrun for 5s\nkubectl scale sts redis --replicas=2\n{START}"
    );
    for event in [moves, rescale] {
        let lines = format!("{START}redis-1> SET k v\nrun for 2s\n{event}");
        replays(&pods(&edits, &format!("{lines}expect keys redis-1 1\n")));
        pods(&edits, &format!("cost-model 2\n{lines}expect keys redis-1 0\n"));
    }
}

#[test]
fn a_recreated_pod_has_another_address() {
    let addresses = |world: &World| world.pods().into_iter().map(|pod| pod.ip.unwrap()).collect::<Vec<_>>();
    let first = addresses(&pods(&[], START));
    let lines = format!("{START}kubectl delete pod --all\n{START}expect link redis-1 up within 5s\n");
    let after = |ips: &str| addresses(&plays(&(header(&[]).replacen("kubernetes", ips, 1) + &lines)));
    assert!(after("kubernetes ips fresh").iter().all(|ip| !first.contains(ip)));
    assert_eq!(after("kubernetes ips reused"), [&*first[1], &*first[0]]);
    assert_eq!(addresses(&pods(&[], &format!("{START}kill redis-0\nrun for 9s\n"))), first);
}

#[test]
fn stale_dns_repeats_the_addresses_of_a_headless_service() {
    let head = header(&[]).replacen("kubernetes", "kubernetes ips fresh", 1);
    let lines = format!(
        "{START}dns stale\nkubectl delete pod --all\n{START}\
         kubectl exec redis-1 -- redis-cli -h any -p 7000 ping\nexpect reply PONG\n"
    );
    let list = "kubectl exec redis-1 -- getent hosts pods | cut -d' ' -f1 | sort | xargs\nexpect reply";
    let (old, new) = ("\"10.244.0.2 10.244.0.3\"", "\"10.244.0.4 10.244.0.5\"");
    replays(&plays(&format!("{head}{lines}{list} {old}\nheal dns\n{list} {new}\n")));
    plays(&format!("{head}cost-model 2\n{lines}{list} {new}\n"));
    // A server looks the name up too. Only the master is ready.
    plays(&format!(
        "{head}{START}kubectl exec redis-1 -- touch /tmp/sick\nrun for 3s\ndns stale\nkubectl delete pod redis-0\n\
         run for 10s\nkubectl exec redis-1 -- redis-cli replicaof pods 6379\nexpect link redis-1 down for 10s\n\
         heal dns\nexpect link redis-1 up within 10s\n"
    ));
}

#[test]
fn dns_faults_respect_the_names_of_kubernetes() {
    let (unknown, own) = ("error like \"*not known*\"", "redis-1.pods.default.svc.cluster.local");
    // A server finds its own name in /etc/hosts.
    let ping = "kubectl exec redis-1 -- timeout 1 redis-cli ping\nexpect reply PONG\n";
    pods(&[], &format!("{START}dns hang on redis-1\nredis-1> REPLICAOF {own} 1\nrun for 2s\n{ping}"));
    for (fault, host, result) in [
        ("fail", "pods", unknown),
        ("hang", "pods", unknown),
        ("stale", "redis-0.pods", "reply PONG"),
        ("stale", "redis-0", unknown),
        ("stale", "redis-0.wrong", unknown),
    ] {
        pods(
            &[],
            &format!(
                "{START}dns {fault}\nkubectl exec redis-1 -- redis-cli -h {host} ping\nexpect {result}\n"
            ),
        );
    }
}

#[test]
fn names_and_services_follow_readiness() {
    let ask = |host: &str| format!("kubectl exec redis-1 -- redis-cli -h {host} ping\n");
    let sick = |pod: &str| format!("kubectl exec {pod} -- touch /tmp/sick\nrun for 3s\n");
    let unknown = "expect error like \"*Name or service not known*\"\n";
    let mut lines = START.to_owned();
    for host in
        ["redis-0.pods", "redis-0.pods.default.svc.cluster.local", "pods", "redis-1", "any.default -p 7000"]
    {
        lines += &format!("{}expect reply PONG\n", ask(host));
    }
    for host in ["redis-0", "redis-0.pods.other.svc", "redis-2.pods"] {
        lines += &(ask(host) + unknown);
    }
    lines += &format!("{}{}{unknown}", sick("redis-0"), ask("redis-0.pods"));
    lines += &format!("{}{}expect error like \"*refused*\"\n", sick("redis-1"), ask("any -p 7000"));
    pods(&[], &lines);
    let published = ("clusterIP: None", "clusterIP: None, publishNotReadyAddresses: true");
    pods(&[published], &format!("{START}{}{}expect reply PONG\n", sick("redis-0"), ask("redis-0.pods")));
}

#[test]
fn clients_follow_a_pod_to_its_new_address_once_it_is_ready() {
    let slow = ("periodSeconds: 1", "initialDelaySeconds: 10, periodSeconds: 1");
    let lines = "workload app rate 20 seeds redis-0 retries 0\nrun for 1s\nkubectl delete pod redis-0\n";
    let mut world =
        pods(&[CLAIM, slow], &format!("{START}{lines}expect process redis-0 running within 5s\n"));
    let acknowledged = |world: &World| world.workload_stats("app").unwrap().run.ok;
    let before = acknowledged(&world);
    world.run_for(9 * SECOND);
    assert_eq!(acknowledged(&world), before);
    world.run_for(4 * SECOND);
    assert!(acknowledged(&world) > before);
}

#[test]
fn a_failing_container_backs_off_up_to_five_minutes() {
    let world = pods(&[("--appendonly yes", "--appendonly maybe")], "run for 16m\n");
    let starts = seconds_of(&world, "redis-0", "Started container");
    let delays: Vec<u64> = starts.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert_eq!(delays, [1, 10, 20, 40, 80, 160, 300, 300]);
    let [pod] = &world.pods()[..] else { panic!("redis-1 waits for redis-0") };
    assert_eq!((&*pod.status, pod.restarts()), ("CrashLoopBackOff", 8));
}

#[test]
fn the_log_of_a_deleted_pod_does_not_count() {
    let saved = "expect log redis-1 \"DB saved on disk\" within 1s\n";
    for delete in ["delete pod redis-1", "rollout restart sts/redis"] {
        let lines = format!(
            "{START}run for 2s\nredis-1> CONFIG SET save \"\"\nredis-1> SAVE\n{saved}run for 1s\nkubectl {delete}\nrun for 10s\n"
        );
        pods(&[], &format!("{lines}expect log redis-1 *SIGTERM*\n"));
        assert!(refusal(&format!("{}{lines}{saved}", header(&[]))).contains("deleted pod"), "{delete}");
    }
}

#[test]
fn a_liveness_probe_restarts_the_container_in_its_pod() {
    let lines = "kubectl exec redis-0 -- touch /tmp/sick\nexpect log redis-0 \"*Liveness probe*(2 of 2)*\" within 3s\nrun for 9s\n";
    let pod =
        pods(&[("readinessProbe", "livenessProbe")], &format!("{START}run for 1s\n{lines}")).pods().remove(0);
    assert_eq!((pod.restarts(), pod.is_ready, pod.created_us), (1, true, 0));
}

#[test]
fn a_pod_stops_with_its_hook_then_sigterm_then_sigkill() {
    let hook = |command: &str| {
        format!("lifecycle: {{preStop: {{exec: {{command: [sleep, {command}]}}}}}}\n          command:")
    };
    let (short, long) = (hook("'5'"), hook("'99'"));
    for (edit, seconds, is_killed) in [
        (("\n          command:", &*format!("\n          {short}")), 5, false),
        (("\n          command:", &*format!("\n          {long}")), 30, false),
        (("exec redis-server", "redis-server --port 6379 \"$@\"; echo"), 30, true),
    ] {
        let world = pods(&[edit], &format!("{START}kubectl delete pod redis-1\n"));
        let at = |text| seconds_of(&world, "redis-1", text);
        assert_eq!(at("Container redis exited")[0] - at("Stopping container")[0], seconds);
        assert_eq!(at("The grace period is over").len(), usize::from(is_killed));
    }
}

#[test]
fn a_sidecar_without_a_trap_keeps_its_pod_until_the_end_of_the_grace_period() {
    for (trap, seconds) in [("", 30), ("trap exit TERM;", 0)] {
        let sidecar = format!(
            "containers:\n        - {{name: idle, image: busybox, command: [sh, -c, '{trap} while true; do sleep 1; done']}}"
        );
        let world = pods(&[("containers:", &sidecar)], &format!("{START}kubectl delete pod redis-1\n"));
        let at = |text| seconds_of(&world, "redis-1", text);
        assert_eq!(at("Container idle exited")[0] - at("Stopping container idle")[0], seconds);
    }
}

#[test]
fn a_job_runs_until_it_succeeds_and_never_again() {
    let job = "kind: Job\nmetadata: {name: count}\nspec: {template: {spec: {restartPolicy: Never, containers: \
               [{name: it, image: redis, command: [redis-cli, -h, redis-0.pods, incr, runs]}]}}}\n---\nkind: Service";
    let lines = "kubectl wait job/count --for=condition=Complete\nkubectl delete pod --all\nrun for 1m\nexpect value runs 1 on redis-0\n";
    let world = pods(&[CLAIM, ("kind: Service", job)], lines);
    assert!(world.pods_are_settled());
    let hurried = job.replace("spec: {template", "spec: {activeDeadlineSeconds: 1, template");
    assert!(gaps(&[("kind: Service", &hurried)], "run for 2s\n")[0].contains("activeDeadlineSeconds"));
    let mut again =
        World::restore(world.setup_now(), &world.durable_images(), world.setup().wall_us).unwrap();
    again.run_for(SECOND);
    assert_eq!(again.pods().into_iter().map(|pod| pod.name).collect::<Vec<_>>(), ["redis-0", "redis-1"]);
}

#[test]
fn a_drain_respects_budgets_and_anti_affinity() {
    let budget = "kind: PodDisruptionBudget\nmetadata: {name: most}\nspec: {minAvailable: 1, selector: {matchLabels: {app: redis}}}\n---\nkind: Service";
    let apart = format!(
        "{EMPTY_DIR}\n      affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: [{{topologyKey: kubernetes.io/hostname, labelSelector: {{matchLabels: {{app: redis}}}}}}]}}}}"
    );
    let header = header(&[("kind: Service", budget), (EMPTY_DIR, &apart)]).replacen(
        "kubernetes",
        "kubernetes machines 2",
        1,
    );
    let drain = |machine| {
        format!("kubectl drain {machine} --ignore-daemonsets --delete-emptydir-data --timeout=20s\n")
    };
    let lines = format!(
        "{header}{START}{}{}expect error like \"*disruption budget*\"\n",
        drain("node-2"),
        drain("node-1")
    );
    let statuses = |world: World| world.pods().into_iter().map(|pod| pod.status).collect::<Vec<_>>();
    assert_eq!(statuses(plays(&lines)), ["Running", "Pending"]);
    assert_eq!(statuses(plays(&format!("{lines}kubectl uncordon node-2\n{START}"))), ["Running", "Running"]);
}

#[test]
fn a_pod_on_a_dead_machine_is_replaced_only_by_force() {
    let lines = format!("{START}crash zone node-2\nkubectl delete pod redis-1 --wait=false\nrun for 1m\n");
    assert_eq!(pods(&[], &lines).pods()[1].status, "Terminating");
    let world = pods(&[], &format!("{lines}kubectl delete pod redis-1 --force --grace-period=0\n{START}"));
    assert_eq!(world.pods()[1].machine.as_deref(), Some("node-3"));
}

#[test]
fn a_rewritten_configuration_stays_in_its_volume() {
    let file = ("exec redis-server", "touch /data/my.conf; exec redis-server /data/my.conf");
    let lines = format!(
        "{START}redis-0> CONFIG SET hz 20\nredis-0> CONFIG REWRITE\nrun for 1s\nkubectl delete pod redis-0\n{START}"
    );
    pods(&[file, CLAIM], &format!("{lines}expect config redis-0 hz 20\n"));
    pods(&[file], &format!("{lines}expect config redis-0 hz 10\n"));
}

#[test]
fn a_server_cannot_write_what_its_container_cannot() {
    let rewrite = format!("{START}redis-0> CONFIG REWRITE\n");
    pods(&[], &format!("{rewrite}expect error like \"*without a config file*\"\n"));
    let conf = [
        (
            "kind: Service",
            "kind: ConfigMap\nmetadata: {name: conf}\ndata: {my.conf: hz 20}\n---\nkind: Service",
        ),
        ("volumes: [", "volumes: [{name: conf, configMap: {name: conf}}, "),
        ("volumeMounts: [", "volumeMounts: [{name: conf, mountPath: /conf}, "),
        ("exec redis-server", "exec redis-server /conf/my.conf"),
    ];
    pods(
        &conf,
        &format!("{rewrite}expect error like \"*Read-only file system*\"\nexpect config redis-0 hz 20\n"),
    );
    pods(
        &[("mountPath: /data", "mountPath: /data, readOnly: true")],
        "expect log redis-0 \"*Read-only file system*\" within 5s\n",
    );
}

#[test]
fn a_pod_is_not_ready_before_its_post_start_hook_ends() {
    let hook = (
        "\n          command:",
        "\n          lifecycle: {postStart: {sleep: {seconds: 20}}}\n          command:",
    );
    assert_eq!(seconds_of(&pods(&[hook], "run for 23s\n"), "redis-0", "The pod is ready"), [22]);
}

#[test]
fn a_stored_world_has_the_current_manifest_and_its_data() {
    let changes = "kubectl scale sts redis --replicas=3\nkubectl set image sts/redis redis=valkey/valkey:9\n";
    let world = pods(&[CLAIM], &format!("{START}redis-0> SET k v\n{changes}{START}run for 2s\n"));
    let setup = Scenario::parse(&Scenario::new(world.setup_now()).to_text()).unwrap().setup;
    let mut again =
        World::restore(setup, &world.durable_images(), world.setup().wall_us + world.now_us()).unwrap();
    again.run_for(20 * SECOND);
    assert_eq!(
        again.pods().iter().filter(|pod| pod.is_ready && pod.containers[0].image.contains("valkey")).count(),
        3
    );
    let terminal = again.terminal(Target::Node("redis-2".into())).unwrap();
    assert_eq!(say_one(&mut again, terminal, "GET k"), "\"v\"");
}

#[test]
fn a_clone_in_the_middle_of_a_script_continues_like_the_original() {
    let waits =
        ("exec redis-server", "for i in 1 2 3 4 5; do sleep 1; echo $RANDOM; done; exec redis-server");
    let mut world = pods(&[waits], "run for 5s\n");
    let mut clone = world.clone();
    [&mut world, &mut clone].into_iter().for_each(|world| _ = world.run_for(30 * SECOND));
    assert!(world.pods_are_settled());
    assert_eq!(clone.hash(), world.hash());
}

#[test]
fn an_interrupted_exec_reports_no_exit_code() {
    let mut world = pods(&[], START);
    let terminal = world.terminal(Target::Cluster).unwrap();
    world.type_line(terminal, "kubectl exec redis-0 -- sleep 99").unwrap();
    world.run_for(SECOND);
    act(&mut world, Action::Interrupt { terminal });
    assert_eq!(world.shell_result(terminal).map(|it| (it.status, &*it.errors)), Some((130, "")));
}

#[test]
fn a_header_is_printed_as_it_was_written() {
    let text = format!(
        "vitrine 1\nseed 1\n{}",
        header(&[]).replacen("kubernetes", "kubernetes machines 5 ips reused", 1)
    );
    assert_eq!(Scenario::parse(&text).unwrap().to_text(), text);
}

#[test]
fn what_would_stop_a_real_pod_is_a_gap() {
    let image = |more: &str| ("image: redis:7.2", format!("image: redis:7.2\n          {more}"));
    let argument = |more: &str| ("--appendonly yes", more.to_owned());
    for ((old, new), gap) in [
        (("replicas: 2", "selector: {matchLabels: {app: other}}".to_owned()), "selector"),
        (image("env: [{name: PORT, value: 1}]"), "needs quotes"),
        (image("securityContext: {runAsNonRoot: true}"), "runAsUser"),
        (argument("--dir /data/redis"), "`/data/redis`"),
        (argument("--logfile /var/log/redis/log"), "`/var/log/redis`"),
        (argument("--bind 127.0.0.1"), "loopback"),
        (argument("--user app on secret"), "Syntax error"),
        (
            argument("--cluster-announce-hostname $HOSTNAME --cluster-preferred-endpoint-type hostname"),
            "bare name",
        ),
        (
            (
                "---",
                "---\nkind: PodDisruptionBudget\nspec: {minAvailable: 1, maxUnavailable: 1}\n---".to_owned(),
            ),
            "not both",
        ),
        (("exec ", "echo hz 20 > /etc/redis/my.conf; exec ".to_owned()), "`/etc/redis`"),
        (
            ("emptyDir: {}", "persistentVolumeClaim: {claimName: lost}".to_owned()),
            "PersistentVolumeClaim `lost`",
        ),
        (("port: 7000, targetPort: redis", "port: 6379, targetPort: 6380".to_owned()), "`targetPort`"),
        (("port: 7000, targetPort: redis", "port: 6379, targetPort: rediss".to_owned()), "`targetPort`"),
    ] {
        assert!(gaps(&[(old, &new)], "run for 5s\n").iter().any(|it| it.contains(gap)), "{new}");
    }
    let (old, new) = image("securityContext: {readOnlyRootFilesystem: true}");
    assert!(gaps(&[(old, &new), ("exec ", "touch /tmp/x; exec ")], "run for 3s\n")[0].contains("read-only"));
    let (old, new) = image("workingDir: /data/db");
    pods(&[(old, &new), ("exec redis-server", "touch x; exec redis-server --dir /data/db")], START);
    let (old, new) = ("mountPath: /data", "mountPath: /data, subPathExpr: $(POD_NAME)");
    assert!(gaps(&[(old, new)], "run for 3s\n")[0].contains("`POD_NAME`"));
    let vault = [
        ("volumes: [", "volumes: [{name: vault, csi: {driver: a, readOnly: true}}, "),
        ("volumeMounts: [", "volumeMounts: [{name: vault, mountPath: /vault}, "),
    ];
    pods(&vault, START);
    for used in [("exec ", "cd /; cat vault/a; exec "), ("--appendonly yes", "--aclfile /vault/a")] {
        assert!(gaps(&[vault[0], vault[1], used], "run for 3s\n")[0].contains("`/vault`"));
    }
    pods(&[("exec ", "mkdir -p /etc/redis/a; touch /etc/redis/a/b; cp -r /etc/redis /opt/c; exec ")], START);
}

#[test]
fn a_wrong_target_port_refuses_clients() {
    let wrong =
        ("{port: 7000, targetPort: redis}]}", "{port: 6379, targetPort: 6380}]}\n# vitrine: accept gaps");
    let world = plays(&format!("{}{START}workload app rate 20\nrun for 3s\n", header(&[wrong])));
    assert_eq!(world.workload_stats("app").unwrap().run.ok, 0);
}

#[test]
fn what_is_not_simulated_is_a_gap_or_is_refused() {
    assert!(gaps(&[("exec redis-server", "tune-redis; exec redis-server")], START)[0].contains("tune-redis"));
    let both = gaps(&[(EMPTY_DIR, "hostNetwork: true")], "");
    assert!(both[0].contains("`hostNetwork`") && both[1].contains("Not found"), "{both:?}");
    for (line, why) in [
        ("restart redis-0 as valkey-9", "kubectl set image"),
        ("remove-node redis-1", "kubectl scale"),
        (":supervise all restart always", "kubelet"),
        ("kubectl edit sts redis\nexpect error", "refused: Some"),
        ("kubectl edit sts redis\nexpect error within 5s", "refused: Some"),
        (
            "kubectl set env sts/redis A=1\nkubectl get sts redis -o yaml | kubectl apply -f -",
            "`apply` after",
        ),
        (
            "kubectl patch sts redis -p '{spec: {minReadySeconds: 9}}'\nkubectl get sts redis -o yaml | kubectl apply -f -",
            "`apply` after",
        ),
        ("kubectl edit sts redis | cat", "refused: Some"),
        ("kubectl exec redis-0 -- tune-redis\nexpect error", "tune-redis"),
        ("every 1s kubectl edit sts redis\nrun for 2s", "refused: Some"),
        ("kubectl delete pod redis-9", "not found"),
        ("kubectl delete pod redis-9\nexpect reply like *redis-9*", "kubectl failed"),
        ("kubectl delete pod redis-9\nexpect reply like *redis-9* within 1s", "kubectl failed"),
        ("every 1s times 1 kubectl delete pod redis-9\nrun for 2s", "not found"),
        ("every 1s kubectl exec redis-0 -- sh -c 'sleep 9; false'\nrun for 2s", "exit code 1"),
        ("every 1s redis-0> PING\nkubectl exec redis-0 -- sh -c 'sleep 9; false'", "exit code 1"),
        ("every 1s cluster> PING\nkubectl exec redis-0 -- sh -c 'sleep 9; false'", "exit code 1"),
        (
            "every 1s kubectl exec redis-0 -- sh -c 'sleep 2; tune-redis' || true\nafter 1s type 0 PING",
            "refused: Some",
        ),
        ("each> kubectl get pods", "remove `each>`"),
        ("kubectl delete pod redis-1 &", "background job"),
        ("redis-0> kubectl delete pod redis-9", "not found"),
    ] {
        let refusal = refusal(&format!("{}{START}{line}\n", header(&[])));
        assert!(refusal.contains(why), "{refusal}");
    }
    assert!(refusal(&header(&[("replicas: 2", "replicas: 201")])).contains("at most 200 pods"));
    assert!(refusal("nodes A1\nkubectl delete pod redis-0\n").contains("kubectl failed"));
    plays("nodes A1\nA1> kubectl get pods\n");
}

#[test]
fn a_key_that_was_missing_when_a_pod_started_stays_a_gap() {
    let edits = [
        ("---", "---\nkind: ConfigMap\nmetadata: {name: conf}\ndata: {a: b}\n---"),
        ("volumes: [", "volumes: [{name: conf, configMap: {name: conf, items: [{key: a, path: a}]}}, "),
        ("volumeMounts: [", "volumeMounts: [{name: conf, mountPath: /conf}, "),
    ];
    let set = |value: &str| format!("kubectl patch cm conf -p '{{data: {{a: {value}}}}}'\n");
    let lines = format!("{START}{}kubectl delete pod redis-1\n{START}", set("null"));
    for lines in [lines.clone(), lines + &set("b")] {
        assert!(matches!(&gaps(&edits, &lines)[..], [gap] if gap.contains("the key `a`")));
    }
}

#[test]
fn a_deployment_that_surges_onto_its_claim_is_a_gap() {
    let claim =
        ("kind: StatefulSet", "kind: PersistentVolumeClaim\nmetadata: {name: own}\n---\nkind: Deployment");
    let edits = |replicas| {
        [
            claim,
            ("emptyDir: {}", "persistentVolumeClaim: {claimName: own}"),
            ("replicas: 2\n  serviceName: pods", replicas),
        ]
    };
    assert!(gaps(&edits("replicas: 1"), "")[0].contains("Recreate"));
    pods(&edits("strategy: {type: Recreate}"), "");
}

#[test]
fn a_terminating_pod_of_a_statefulset_still_counts_as_ready() {
    let hook = (
        "\n          command:",
        "\n          lifecycle: {preStop: {sleep: {seconds: 20}}}\n          command:",
    );
    let wait = "kubectl wait --for=jsonpath={.status.readyReplicas}=2 sts/redis --timeout=2s\n";
    pods(&[hook], &format!("{START}kubectl delete pod redis-1 --wait=false\n{wait}"));
}

#[test]
fn repeated_lines_continue_while_kubectl_runs() {
    let lines = "every 1s redis-0> INCR other\n\
        every 1s times 3 kubectl exec redis-0 -- sh -c 'sleep 2; redis-cli incr slow'\n\
        kubectl exec redis-0 -- sleep 10 & wait\n\
        redis-0> MGET slow other\nexpect reply like \"*3*11*\"\n";
    replays(&pods(&[], &format!("{START}{lines}")));
}

#[test]
fn a_recorded_command_that_is_not_simulated_replays() {
    let mut world = pods(&[], START);
    let terminal = world.terminal(Target::Cluster).unwrap();
    world.type_line(terminal, "kubectl edit sts redis").unwrap();
    world.run_for(SECOND);
    assert!(world.shell_gap().is_some());
    replays(&world);
}

fn budget(name: &str, unavailable: u32) -> String {
    format!(
        "kind: PodDisruptionBudget\nmetadata: {{name: {name}}}\nspec: {{maxUnavailable: {unavailable}, selector: {{matchLabels: {{app: redis}}}}}}\n---\nkind: Service"
    )
}

const DRAIN: &str = "kubectl drain node-1 --ignore-daemonsets --delete-emptydir-data --timeout=60s\n";

#[test]
fn a_drain_fails_at_once_for_a_pod_with_two_budgets() {
    let edits = [("kind: Service", &*budget("a", 1)), ("kind: Service", &*budget("b", 1))];
    let world =
        pods(&edits, &format!("{START}{DRAIN}expect error like \"*more than one PodDisruptionBudget*\"\n"));
    assert!(world.now_us() < 30 * SECOND);
}

#[test]
fn an_unready_pod_is_evicted_only_while_its_budget_has_a_ready_one() {
    let sick = |pod| format!("kubectl exec {pod} -- touch /tmp/sick\nrun for 5s\n");
    for unavailable in [1, 2] {
        let edits = [("kind: Service", &*budget("a", unavailable))];
        pods(&edits, &format!("{START}{}{DRAIN}expect reply like \"*drained*\"\n", sick("redis-0")));
        pods(
            &edits,
            &format!(
                "{START}{}{}{DRAIN}expect error like \"*disruption budget*\"\n",
                sick("redis-0"),
                sick("redis-1")
            ),
        );
    }
}

#[test]
fn a_stateful_set_replaces_one_pod_at_a_time_despite_max_unavailable() {
    let fields = "replicas: 2\n  podManagementPolicy: Parallel\n  updateStrategy: {rollingUpdate: {maxUnavailable: 2}}";
    let slow = "image: redis:7.2\n          lifecycle: {preStop: {exec: {command: [sleep, '10']}}}";
    let lines = format!(
        "{START}kubectl rollout restart sts/redis\nrun for 2s\nkubectl get pods | grep -c Terminating\nexpect reply 1\n"
    );
    assert!(
        gaps(&[("replicas: 2", fields), ("image: redis:7.2", slow)], &lines)[0].contains("maxUnavailable")
    );
}

#[test]
fn pods_with_one_host_port_need_separate_machines() {
    let edits =
        [("containerPort: 6379", "containerPort: 6379, hostPort: 6379"), ("replicas: 2", "replicas: 4")];
    assert_eq!(pods(&edits, START).pods()[3].machine.as_deref(), Some("node-4"));
    let world = plays(&(header(&edits).replacen("kubernetes", "kubernetes machines 3", 1) + "run for 1m\n"));
    assert_eq!(world.pods()[3].status, "Pending");
    assert!(world.pod_events().any(|it| it.text.contains("3 node(s) didn't have free ports")));
}

#[test]
fn a_kubectl_line_must_do_what_it_says() {
    let failures = |edits: &[(&str, &str)], lines: &str| {
        let ready = "kubectl wait --for=condition=Ready pod/redis-0 --timeout=30s";
        let text = format!("vitrine 2\n{}{ready}\n{lines}\nexpect process redis-0 running", header(edits));
        let (_, outcome) =
            vitrine_core::sim::language::Scenario::parse(&text).unwrap().run(1_000_000).unwrap();
        assert_eq!(outcome.refused, None);
        String::from_iter(outcome.failures.into_iter().map(|failure| failure.why))
    };

    let set = "kubectl exec redis-0 -- redis-cli CONFIG SET appendonly";
    assert!(failures(&[], &format!("{set} true\nexpect ok")).contains("redis-cli printed"));
    assert_eq!(failures(&[], &format!("{set} true\nexpect reply like ERR*\n{set} yes")), "");

    assert!(failures(&[], "kubectl delete pod -l app=other").contains("removed nothing"));
    assert!(failures(&[], "kubectl drain node-3 --ignore-daemonsets").contains("removed nothing"));
    assert_eq!(failures(&[], "kubectl delete pod -l app=redis\nrun for 9s"), "");
    assert_eq!(
        failures(&[], "kubectl drain node-1 --ignore-daemonsets --delete-emptydir-data\nrun for 9s"),
        ""
    );

    let restart = "kubectl rollout restart sts/redis\nrun for 20s";
    let on_delete = ("  template:", "  updateStrategy: {type: OnDelete}\n  template:");
    assert!(failures(&[on_delete], restart).contains("no pod was replaced"));
    assert_eq!(failures(&[], restart), "");
}

#[test]
fn deleting_a_pod_counts_as_a_fault() {
    let check = "expect log redis-0 *Ready*\n";
    let text = format!("vitrine 2\n{}{START}{check}kubectl delete pod redis-1\n{check}", header(&[]));
    let (_, outcome) = vitrine_core::sim::language::Scenario::parse(&text).unwrap().run(1_000_000).unwrap();
    assert!(
        matches!(&outcome.failures[..], [only] if only.why.contains("since the last fault")),
        "{outcome:#?}"
    );
}
