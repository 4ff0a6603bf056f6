//! A write that hangs blocks a server. A slow fsync does not.

use crate::common::*;
use vitrine_core::sim::scenario::Condition;
use vitrine_core::sim::{Action, Fault, World};

/// One server with an append-only file, and a client that is connected to it.
fn server(policy: &str) -> (World, u32) {
    let mut world = alone(&format!("appendonly yes\nappendfsync {policy}"));
    let client = world.client("app").unwrap();
    world.connect(client, "A1").unwrap();
    world.run_for(SECOND);
    (world, client)
}

/// Sends a command, and returns how many replies arrive within `us`.
fn replies(world: &mut World, client: u32, command: &str, us: u64) -> usize {
    world.send(client, format!("{command}\r\n").as_bytes()).unwrap();
    world.run_for(us);
    world.take_replies(client).len()
}

fn stall(for_us: u64) -> Action {
    Fault::DiskStall { node: "A1".into() }.lasting(for_us)
}

#[test]
fn a_master_with_a_stalled_disk_is_replaced() {
    let world = plays(
        "sentinels S1 S2 S3 of mymaster quorum 2\nconf all add \"appendonly yes\"\nrun for 12s\n\
         workload app clients 1 rate 20 reads 0%\nafter 2s disk-stall master\nexpect sentinels replaced master within 20s\n\
         heal\nexpect whole within 60s\n",
    );
    replays(&world);
    plays(
        "cluster timeout 2s\nformed\nexpect whole within 30s\nworkload app rate 50 reads 0%\nafter 1s disk-stall A1\n\
         expect role A2 master within 15s\nheal\nexpect role A1 replica within 10s\n",
    );
}

#[test]
fn a_blocked_node_is_no_evidence_that_the_cluster_serves() {
    let mut world = plays("cluster timeout 2s\nformed\nexpect whole within 30s\n");
    let is_ok = |world: &World| Condition::Cluster { ok: true, node: Some("A1".into()) }.holds(world);
    let client = world.client("app").unwrap();
    world.connect(client, "A1").unwrap();
    world.run_for(SECOND);
    act(&mut world, stall(SECOND));
    assert_eq!(is_ok(&world), Ok(()), "A1 serves until it writes");
    // A1 has slot 3300, that of the key `b`.
    assert_eq!(replies(&mut world, client, "SET b 1", SECOND / 2), 0);
    assert!(is_ok(&world).unwrap_err().contains("blocked by a stalled disk"));
    world.run_for(SECOND);
    assert_eq!(is_ok(&world), Ok(()));
}

#[test]
fn a_stalled_disk_blocks_the_first_write_and_everything_after_it() {
    for policy in ["everysec", "no", "always"] {
        let (mut world, client) = server(policy);
        act(&mut world, stall(5 * SECOND));
        assert_eq!(replies(&mut world, client, "GET a", SECOND), 1, "{policy}: a read needs no disk");
        assert_eq!(replies(&mut world, client, "SET a 1", SECOND), 0, "{policy}");
        let events = world.events();
        assert_eq!(replies(&mut world, client, "PING", 2 * SECOND), 0, "{policy}");
        assert!(world.events() < events + 20, "{policy}: no timer runs");
        assert_eq!(replies(&mut world, client, "GET a", 2 * SECOND), 3, "{policy}");
        assert_eq!(replies(&mut world, client, "SET a 2", SECOND), 1, "{policy}");
    }
}

#[test]
fn a_stall_blocks_at_whichever_event_of_a_write_it_begins() {
    let (mut before, client) = server("no");
    before.send(client, b"SET a 1\r\n").unwrap();
    for _ in 0..8 {
        let mut world = before.clone();
        act(&mut world, stall(3 * SECOND));
        world.run_for(SECOND);
        let first = world.take_replies(client).len();
        assert_eq!(replies(&mut world, client, "SET b 1", SECOND), 0);
        assert_eq!(first + replies(&mut world, client, "PING", 2 * SECOND), 3);
        before.step();
    }
}

#[test]
fn a_blocked_server_can_be_paused_and_killed() {
    let (mut world, client) = server("everysec");
    act(&mut world, stall(2 * SECOND));
    assert_eq!(replies(&mut world, client, "SET a 1", SECOND), 0);
    let mut killed = world.clone();
    act(&mut world, Fault::Pause { node: "A1".into() }.lasting(3 * SECOND));
    assert_eq!(replies(&mut world, client, "PING", 2 * SECOND), 0);
    assert_eq!(replies(&mut world, client, "PING", 2 * SECOND), 3);

    act(&mut killed, Fault::Kill { node: "A1".into() }.lasting(SECOND / 2));
    killed.run_for(3 * SECOND);
    let terminal = node_terminal(&mut killed);
    assert_eq!(say_one(&mut killed, terminal, "SET b 1"), "OK");
}

#[test]
fn a_cluster_node_blocks_when_it_writes_nodes_conf() {
    let head = "cluster timeout 2s\nconf all add \"appendonly no\"\nformed\nexpect whole within 30s\n";
    plays(&format!(
        "{head}disk-stall B2\nexpect sees A1 B2 ok for 5s\nkill C2\nexpect sees A1 B2 fail within 15s\n\
         heal\nexpect whole within 30s\n"
    ));
}

#[test]
fn a_slow_write_delays_its_reply() {
    let (mut world, client) = server("no");
    act(&mut world, Fault::DiskSlow { node: "A1".into(), factor: 10_000 }.now());
    assert_eq!(replies(&mut world, client, "SET a 1", 140_000), 0);
    assert_eq!(replies(&mut world, client, "PING", 20_000), 2);
}

#[test]
fn writes_that_only_a_blocked_master_has_are_unreadable() {
    let why = refusal(
        "cluster timeout 5s\nformed\nexpect whole within 30s\ncut A1 A2\nA1> SET color blue\nexpect ok\n\
         disk-stall A1\nworkload app rate 200 reads 0%\nrun for 3500ms\nexpect lost 0\n",
    );
    assert!(why.contains("no master serves"), "{why}");
}

/// Redis postpones the write for two seconds, and then writes without waiting for the fsync.
#[test]
fn a_slow_fsync_costs_durability_and_the_server_keeps_serving() {
    for (end, lost) in [("kill", "at-most 60"), ("crash", "at-least 250")] {
        plays(&format!(
            "disk write 0us\nnodes A1\nconf A1 add \"appendonly yes\"\nrun for 1s\nworkload app clients 1 rate 20 reads 0%\n\
             disk-slow A1 30000x\nrun for 15s\nexpect log A1 \"*Asynchronous AOF fsync is taking too long*\"\n\
             expect latency app max at-most 100ms\nexpect workload app acknowledged at-least 250\n\
             {end} A1\nexpect lost {lost}\n"
        ));
    }
}

/// The first fsync takes 10 s. A power loss soon after it takes what was written meanwhile.
#[test]
fn a_slow_fsync_covers_only_what_was_written_before_it_began() {
    let world = plays(
        "disk write 0us fsync 10s\nnodes A1\nconf A1 add \"appendonly yes\"\nrun for 100s\n\
         workload app clients 1 rate 20 reads 0%\nrun for 14s\ncrash A1\nexpect lost at-least 230\nexpect at-risk at-least 1\n",
    );
    replays(&world);
}

#[test]
fn a_replica_blocks_when_it_receives_a_full_sync_on_a_stalled_disk() {
    // The slow link keeps the transfer going. At its end a replica waits for its disk in any case.
    plays(
        "nodes M R\nconf all \"port 6379\\nappendonly no\\nrepl-diskless-sync-delay 0\"\n\
         file M dump.rdb keys \"20000 string value 100B\"\nrun for 1s\nM> SET a 1\nbandwidth M R 200KiB\n\
         disk-stall R\nR> REPLICAOF 10.0.0.1 6379\nrun for 2s\nworkload app seeds R reads 100% timeout 1s\nrun for 3s\n\
         expect workload app acknowledged 0\nheal\nexpect value a 1 on R within 60s\n",
    );
}
