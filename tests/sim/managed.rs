//! A managed service: its names, failovers and restricted commands.

use redis::Commands;
use std::time::Duration;
use vitrine_core::sim::testbed::redis_rs::Connection;
use vitrine_core::sim::testbed::{Managed, Options, Servers, Shape};
use vitrine_core::sim::{Scenario, World};

fn start(shards: usize, replicas: usize) -> Servers {
    Servers::start(&Options::new(Shape::of(shards, replicas)).managed(Managed::default())).unwrap()
}

#[track_caller]
fn run(servers: &Servers, lines: &str) {
    for line in lines.split("; ") {
        servers.quiet_line(line).unwrap();
    }
}

/// Returns the code of the error, or "OK".
fn write(redis: &mut Connection) -> String {
    match redis.incr::<_, _, i64>("n", 1) {
        Ok(_) => "OK".into(),
        Err(error) if error.is_timeout() => "timeout".into(),
        Err(error) => error.code().unwrap_or("closed").into(),
    }
}

/// Plays a scenario, and then its recording through a link.
fn play(lines: &str) {
    let mut scenario = Scenario::parse(&format!("vitrine 1\n{}\n", lines.replace("; ", "\n"))).unwrap();
    for _ in 0..2 {
        assert!(scenario.to_text().contains("\nmanaged ttl "));
        assert_eq!(Scenario::parse(&scenario.to_text()).unwrap(), scenario);
        let mut player = scenario.play().unwrap();
        assert!(player.go_on(20_000_000));
        let outcome = player.outcome();
        assert_eq!((outcome.refused, outcome.failures), (None, Vec::new()), "{lines}");
        scenario = Scenario::from_link(&Scenario::of(player.host_mut()).unwrap().to_link().unwrap())
            .unwrap()
            .scenario;
    }
}

#[test]
fn connections_from_before_the_ttl_expired_stay_read_only() {
    let servers = start(0, 1);
    let [mut before, mut during, mut after] = [(); 3].map(|()| servers.connect());
    assert_eq!(write(&mut before), "OK");
    run(&servers, "managed-failover; run for 3s");
    assert!(servers.line("managed-failover").unwrap_err().contains("in progress"));
    assert_eq!(write(&mut during), "READONLY");
    run(&servers, "until whole; run for 20s");
    assert_eq!([&mut before, &mut during, &mut after].map(write), ["READONLY", "READONLY", "OK"]);
    run(&servers, "expect lost 0; managed-failover; until whole; expect owner n master");
}

#[test]
fn names_keep_their_targets_for_the_whole_ttl() {
    let servers = start(0, 1);
    let writes =
        || ["primary.redis.test", "reader.redis.test"].map(|name| write(&mut servers.connect_to(name)));
    assert_eq!(writes(), ["OK", "READONLY"]);
    run(&servers, "managed-failover; expect role replica1 master within 1500ms; run for 4900ms");
    assert_eq!(writes(), ["READONLY", "OK"]);
    run(&servers, "run for 200ms");
    assert_eq!(writes(), ["OK", "READONLY"]);
}

#[test]
fn the_old_primary_can_close_its_connections_or_vanish() {
    for (how, error) in [("disconnect", "closed"), ("vanish", "timeout")] {
        let servers = start(0, 1);
        let mut redis = servers.connect().with_response_timeout(Duration::from_secs(1));
        assert_eq!(write(&mut redis), "OK");
        run(&servers, &format!("run for 2s; managed-failover {how}; run for 7s"));
        assert_eq!([write(&mut redis), write(&mut redis)], [error, "OK"]);
        assert_eq!(servers.line("expect whole").is_ok(), how == "disconnect");
        run(&servers, "heal; until whole; expect role master replica; expect lost 0");
    }
}

#[test]
fn a_failed_primary_is_replaced_and_returns_as_a_replica() {
    for fault in ["kill master", "crash master", "pause master", "partition master"] {
        let servers = start(0, 2);
        assert_eq!(write(&mut servers.connect()), "OK");
        run(&servers, &format!("run for 2s; {fault}; expect role replica1 replica for 9s; run for 7s"));
        assert_eq!(write(&mut servers.connect()), "OK", "{fault}");
        run(&servers, "heal; until whole; expect role master replica; expect lost 0");
    }
}

#[test]
fn a_killed_primary_does_not_erase_its_replicas() {
    play(
        "managed; expect whole within 5s; cluster> SET k v; run for 2s; kill master for 1s; expect whole within 20s; \
          expect owner k replica1; cluster> SET j v; expect lost 0",
    );
}

#[test]
fn a_reboot_erases_the_data_but_an_upgrade_fails_over() {
    for (header, restart, owner, lost) in [
        ("managed", "restart master", "master", 1),
        ("managed detect 0s", "restart master", "master", 1),
        ("managed; conf all add \"appendonly yes\"", "restart master", "master", 0),
        ("managed", "restart replica1", "master", 0),
        ("managed", "restart master as redis-7.2", "replica1", 0),
        ("managed", "kill master; restart master", "replica1", 0),
        ("model 3; managed", "restart master", "replica1", 0),
    ] {
        play(&format!(
            "{header}; expect whole within 5s; master> SET k v; run for 2s; {restart}; run for 15s; \
             expect whole within 1s; expect owner k {owner}; expect lost {lost}"
        ));
    }
}

#[test]
fn close_on_replica_write_moves_a_writer_to_the_new_primary() {
    let writes: [&[&str]; 3] =
        [&["INCR", "n"], &["EVAL", "return redis.call('incr', 'n')", "0"], &["EVAL", "#!lua\nreturn 1", "0"]];
    for words in writes {
        let mut options = Options::new(Shape::of(0, 1));
        options.conf = "close-on-replica-write yes".into();
        let servers = Servers::start(&options.managed(Managed::default())).unwrap();
        let mut redis = servers.connect();
        assert_eq!(write(&mut redis), "OK");
        run(&servers, "managed-failover; until whole");

        assert_eq!(redis.get("n"), Ok(1));
        let error = redis::cmd(words[0]).arg(&words[1..]).exec(&mut redis).unwrap_err();
        assert_eq!(error.code(), Some("READONLY"));

        // The client may need one call to notice that its connection is closed.
        assert_ne!(write(&mut redis), "READONLY", "{words:?}");
        assert_eq!(write(&mut redis), "OK");
    }
}

#[test]
fn reserved_memory_lowers_maxmemory_once() {
    for (parameters, megabytes) in [
        ("reserved-memory-percent 25", 75),
        ("reserved-memory 10485760", 90),
        ("maxmemory-reserved 10\\nmaxfragmentationmemory-reserved 20", 70),
        ("maxmemory-gb 0.5", 512),
    ] {
        let check = format!("INFO memory; expect reply like \"*maxmemory:{}*\"", megabytes << 20);
        play(&format!(
            "managed; conf all add \"{parameters}\\nmaxmemory 100mb\"; expect whole within 5s; master> {check}; \
             restart replica1; add-node r3; run for 2s; replica1> {check}; r3> {check}"
        ));
    }
}

#[test]
fn parameters_rename_commands_and_limit_buffers() {
    for header in ["nodes A1 A2", "cluster", "cluster; formed"] {
        play(&format!(
            "{header}; managed; conf all add \"rename-commands ECHO say\\nclient-output-buffer-limit-normal-hard-limit 100000\"; \
             expect whole within 15s; A1> say $port(A1); expect reply like \"*7001*\"; \
             A1> EVAL \"return string.rep('x', 200000)\" 0; expect log A1 \"*output buffer limits*\" within 1s"
        ));
    }
}

#[test]
fn renaming_commands_to_blocked_disables_them() {
    let unknown = "expect error like \"*unknown command*\"";
    play(&format!(
        "managed; conf all add \"rename-commands FLUSHALL blocked FLUSHDB blocked\"; expect whole within 5s; \
         master> FLUSHALL; {unknown}; master> FLUSHDB; {unknown}; master> blocked; {unknown}"
    ));
}

#[test]
fn a_parameter_needs_a_valid_value_and_a_provider() {
    for (header, parameter) in [
        ("managed", "close-on-replica-write maybe"),
        ("managed", "reserved-memory-percent 101"),
        ("managed", "rename-commands GET"),
        ("model 3\nmanaged", "close-on-replica-write yes"),
        ("nodes master", "close-on-replica-write yes"),
    ] {
        let world = crate::common::plays(&format!("{header}\nconf all add \"{parameter}\"\nrun for 1s"));
        assert!(world.log_after("master", 0).any(|line| line.text.contains(parameter)), "{parameter}");
    }
}

#[test]
fn an_unreachable_replica_is_not_promoted_and_leaves_the_reader_name() {
    let servers = start(0, 1);
    run(&servers, "partition replica1; run for 16s; expect role master master");
    assert_eq!(write(&mut servers.connect_to("reader.redis.test")), "OK");
    assert!(servers.line("managed-failover").unwrap_err().contains("no replica"));
}

#[test]
fn the_ledger_reports_writes_to_a_replaced_primary() {
    let servers = start(0, 1);
    run(&servers, "partition master | replica1 provider; run for 11s");
    assert_eq!(write(&mut servers.connect()), "OK");
    assert!(servers.line("expect lost 0").is_err());
    run(&servers, "heal; until whole; expect lost 1");
}

#[test]
fn dns_faults_apply_to_the_names() {
    let servers = start(0, 1);
    run(&servers, "dns stale primary.redis.test on app; managed-failover; run for 10s");
    assert_eq!(write(&mut servers.connect()), "READONLY");
    run(&servers, "dns fail");
    assert_eq!(write(&mut servers.connect()), "closed");
    run(&servers, "heal dns");
    assert_eq!(write(&mut servers.connect()), "OK");
}

#[test]
fn administrative_commands_are_unknown() {
    let servers = start(1, 1);
    for command in
        ["CONFIG GET maxmemory", "config", "SAVE", "PSYNC ? -1", "REPLICAOF NO ONE", "cluster Failover"]
    {
        assert!(
            servers.line(&format!("try A2> {command}")).unwrap().contains("ERR unknown command"),
            "{command}"
        );
    }
    assert!(servers.line("A2> CLUSTER INFO").unwrap().contains("cluster_state:ok"));
}

#[test]
fn a_cluster_fails_over_even_without_a_majority() {
    let servers = start(1, 2);
    assert_eq!(write(&mut servers.connect()), "OK");
    run(&servers, "run for 2s; managed-failover; until whole; expect owner n A2; crash A2; run for 20s");
    assert_eq!(write(&mut servers.connect()), "OK");
    run(&servers, "heal; until whole; expect role A2 replica; expect lost 0");
}

#[test]
fn workloads_follow_a_requested_failover_and_lose_nothing() {
    for header in ["nodes A1 A2; managed ttl 200ms; version valkey-9", "cluster; managed; version redis-8"] {
        play(&format!(
            "{header}; conf all add \"requirepass secret\"; run for 12s; expect whole; workload load rate 20 password secret; run for 1s; \
             managed-failover A2; expect whole within 5s; expect role A2 master; run for 2s; expect lost 0; expect calls load failed 0"
        ));
    }
}

#[test]
fn it_recovers_from_a_fault_at_any_stage_of_a_failover() {
    for (shards, nodes) in [(0, ["master", "replica1"]), (1, ["A1", "A2"])] {
        for (node, fault) in
            nodes.into_iter().flat_map(|it| ["kill", "crash", "pause", "partition"].map(|fault| (it, fault)))
        {
            for (delay, lasts) in [("1us", "1s"), ("1us", "12s"), ("150us", "7s"), ("2s", "12s")] {
                let servers = start(shards, 2);
                assert_eq!(write(&mut servers.connect()), "OK");
                let lines = format!(
                    "run for 2s; managed-failover; run for {delay}; {fault} {node}; run for {lasts}; heal; run for 3s"
                );
                run(&servers, &lines);
                assert_eq!(servers.until("whole"), Ok(()), "{lines}");
                assert_eq!(servers.connect().incr("n", 1), Ok(2), "{lines}");
            }
        }
    }
}

#[test]
fn nodes_can_be_added_and_removed() {
    play(
        "managed; run for 2s; add-node r3; expect link r3 up within 9s; expect whole within 9s; \
         remove-node master; expect whole within 30s; expect role replica1 master",
    );
}

#[test]
fn a_stored_service_keeps_its_new_primary() {
    let servers = start(0, 1);
    run(&servers, "managed-failover; until whole");
    let (setup, files) = servers.with(|it| (it.world().setup_now(), it.world().durable_images()));
    let mut world = World::restore(setup, &files, 1_800_000_000_000_000).unwrap();
    world.run_for(1_000_000);
    assert_eq!(world.managed_names()[0].nodes, [1]);
    assert_eq!(world.master_followed_by(0), Some(1));
}

#[test]
fn the_example_of_the_manual_passes() {
    let text = include_str!("../../docs/MANAGED.md").split("```").nth(1).unwrap();
    play(text.strip_prefix("vitrine\nvitrine 2\n").unwrap());
}

#[test]
fn what_cannot_work_is_refused() {
    for (header, why) in [
        ("managed ttl 100000s", "24 hours"),
        ("managed\nsentinels S1 of m quorum 1", "no Sentinels"),
        ("nodes provider\nmanaged", "another name"),
    ] {
        assert!(Scenario::parse(&format!("vitrine 1\n{header}\n")).unwrap_err().to_string().contains(why));
    }
    let plain = Servers::new(&Options::new(Shape::of(0, 1))).unwrap();
    assert!(plain.line("managed-failover").unwrap_err().contains("not a managed service"));
    assert!(start(0, 1).line("managed-failover for 5s").unwrap_err().contains("omit the duration"));
}

#[test]
fn new_connections_to_an_endpoints_port_follow_its_name() {
    let servers =
        Servers::start(&Options::new(Shape::of(0, 1)).managed(Managed::default().with_ttl(Duration::ZERO)))
            .unwrap();
    let urls = servers.listen().unwrap();
    let connect = |at: usize| redis::Client::open(&*urls[at]).unwrap().get_connection().unwrap();
    let is_writable = |mut redis: redis::Connection| redis.set::<_, _, ()>("k", 1).is_ok();
    let old = connect(0);
    run(&servers, "managed-failover; wait until whole");
    assert_eq!([old, connect(0), connect(1)].map(is_writable), [false, true, false]);
}
