//! A step must take effect, and its error reply must be expected.

use super::{
    CLUSTER, LOADED, NEUTRAL, PAIR, SENTINEL, WITH_AOF, assert_fails, assert_sound, assert_unfounded, play,
};
use vitrine_core::sim::language::Scenario;
use vitrine_core::sim::testbed::{Options, Shape, Testbed};

#[test]
fn a_declined_write_is_not_ok_and_creates_no_key() {
    let setup = format!("{WITH_AOF}A1> SET color blue\n");
    for write in ["SET color red NX", "SET size 1 XX EX 60", "SETNX color red", "EXPIRE size 60"] {
        assert_unfounded(&setup, &format!("A1> {write}\nexpect ok"), "declined");
    }
    for write in ["SET color red XX", "SET size 1 NX GET", "SETNX size 1", "EXPIRE color 60"] {
        assert_sound(&setup, &format!("A1> {write}\nexpect ok"));
    }

    assert_fails(&setup, "A1> SET size 1 XX\nexpect key size missing", "no step creates");
    assert_sound(&setup, "A1> SET size 1 XX\nexpect reply \"(nil)\"\nexpect key size missing");
}

#[test]
fn a_read_that_expects_a_missing_key_needs_a_step_that_creates_it() {
    let setup = format!("{WITH_AOF}A1> SET color blue\nA1> DEL color\n");
    let replies = [("EXISTS", "is \"(integer) 0\""), ("TYPE", "is none"), ("GET", "like \"*nil*\"")];
    for (command, reply) in replies {
        assert_fails(&setup, &format!("expect read \"{command} colour\" {reply}"), "no step creates");
        assert_sound(&setup, &format!("expect read \"{command} color\" {reply}"));
    }
    assert_sound(&setup, "expect read DBSIZE is \"(integer) 0\" on A1");
}

#[test]
fn an_error_reply_fails_unless_it_is_expected() {
    assert_unfounded(
        CLUSTER,
        "each> CONFIG SET min-replica-to-write 1\nA1> SET color blue\nexpect ok",
        "Unknown option",
    );
    assert_unfounded(CLUSTER, "every 100ms cluster> INCRR hits\nrun for 1s", "unknown command");
    assert_sound(CLUSTER, "A1> NOPE\nrun for 1s\nexpect error like *unknown*\nA1> PING");
    assert_sound(CLUSTER, "every 100ms A1> PING\nafter 50ms kill A1\nrun for 1s");
    assert!(!play(2, "nodes A1\nA1> NOPE").outcome().is_ok(), "the last line is not judged");
}

#[test]
fn a_step_waits_for_earlier_ones_unless_it_has_a_time() {
    let single =
        "nodes A1\nconf A1 \"port 6379\\nsave \\\"\\\"\\n\"\nrun for 1s\nA1> SET color blue\nexpect ok\n";
    assert_unfounded(single, "shutdown A1\nexpect keys A1 1", "not running");
    assert_sound(single, "A1> SET color red\nexpect value color red\nrestart A1\nexpect process A1 running");
    assert_sound(single, "shutdown A1\nafter 0s expect process A1 running");
    assert_sound(single, "A1> BLPOP jobs 0\ncluster> LPUSH jobs one\nexpect key jobs missing");
}

#[test]
fn an_error_inside_a_transaction_fails_unless_it_is_expected() {
    let lines = ["SET color blue", "MULTI", "INCR color", "EXEC"].map(|line| format!("redis> {line}\n"));
    let setup = format!("nodes redis\nrun for 1s\n{}", lines.concat());
    assert_unfounded(&setup, "run for 1s", "not an integer");
    assert_unfounded(&setup, "expect ok", "not an integer");
    assert_sound(&setup, "expect reply like \"*not an integer*\"\nredis> PING\nexpect ok");

    let mut testbed = Testbed::new(&Options::new(Shape::Single)).unwrap();
    assert_eq!(lines.map(|line| testbed.line(line.trim()).is_ok()), [true, true, true, false]);
}

#[test]
fn a_command_that_never_ran_fails_the_scenario() {
    for (steps, reason) in
        [("A1> BLPOP jobs 0\nA1> PING", "never sent"), ("A1> MULTI\nA1> PING\nexpect ok", "still open")]
    {
        let outcome = play(2, &format!("{LOADED}{steps}")).outcome();
        assert!(outcome.failures.iter().any(|it| it.why.contains(reason)), "{outcome:#?}");
    }
    assert_sound(LOADED, "A1> MULTI\nA1> PING\nA1> DISCARD");
    assert_sound(LOADED, "A1> MULTI\nA1> PING\ncrash A1");
}

#[test]
fn a_fault_in_a_transaction_begins_at_exec() {
    let queued =
        format!("{LOADED}workload app rate 30\nrun for 1s\nA1> MULTI\nexpect ok\nA1> CLIENT PAUSE 9000\n");
    assert_unfounded(&queued, "run for 1s\nA1> EXEC\nexpect workload app errors 0", "since the last fault");
    assert_sound(&queued, "A1> DISCARD\nexpect workload app errors 0");
}

#[test]
fn a_step_without_effect_fails() {
    for (steps, reason) in [
        ("reset one two bus", "no connection"),
        ("cut one two\nheal", "before any time"),
        ("partition one | two\nafter 1s heal node one", "ends none"),
        ("every 1s times 0 kill two", "before it ran"),
        ("one> CLIENT KILL TYPE pubsub", "no client"),
        ("one> WAIT 2 10\nexpect ok", "too few replicas"),
        ("one> WATCH k\none> SET k 1\none> MULTI\none> EXEC", "aborted"),
        ("one> MIGRATE $ip(two) $port(two) k 0 100", "no key"),
        ("every 100ms two> INCR hits", "never succeeded"),
        ("blackout\neach> PING\nheal", "no server"),
        ("disk-readonly one\nshutdown one", "gave up its shutdown"),
        ("restart two conf nonsense", "does not start"),
        ("one> CONFIG SET requirepass x\nexpect ok\nworkload app seeds one rate 5", "none of its operations"),
    ] {
        assert_unfounded(PAIR, &format!("{steps}\nrun for 1s\nexpect keys one at-most 9"), reason);
    }

    assert_unfounded(
        CLUSTER,
        "cut A1 A2\nA2> CLUSTER FAILOVER\nrun for 6s\nexpect cluster ok",
        "not become a master",
    );
    let reshard = "A1> redis-cli --cluster reshard $addr(A1) --cluster-from $id(A1) --cluster-to $id(B1) --cluster-slots 1";
    assert_fails(CLUSTER, reshard, "waits for an answer");
    assert_sound(CLUSTER, &format!("{reshard}\nA1> yes\nA2> CLUSTER FAILOVER\nexpect whole within 9s"));
}

#[test]
fn a_command_must_change_something() {
    for (setup, command, reason) in [
        (PAIR, "one> REPLICAOF NO ONE", "a master already"),
        (PAIR, "two> REPLICAOF $ip(one) $port(one)", "that master already"),
        (PAIR, "one> CLIENT PAUSE 0", "changes nothing"),
        (CLUSTER, "A2> CLUSTER REPLICATE $id(A1)", "that master already"),
    ] {
        assert_unfounded(setup, &format!("{command}\nexpect ok"), reason);
        assert_sound(setup, &format!("{command}\nexpect reply like OK*"));
    }
    assert_sound(PAIR, "each> REPLICAOF NO ONE");
    assert_sound(PAIR, "one> MULTI\none> REPLICAOF $ip(two) $port(two)\none> REPLICAOF NO ONE\none> EXEC");
}

#[test]
fn an_error_in_a_cluster_call_fails_unless_it_is_expected() {
    let call = "cluster> redis-cli --cluster call $addr(A1)";
    let rejected = format!("{call} CONFIG SET max-memory 1gb");
    assert_unfounded(CLUSTER, &format!("{rejected}\nexpect ok"), "Unknown option");
    assert_fails(CLUSTER, &rejected, "Unknown option");
    assert_sound(CLUSTER, &format!("{rejected}\nexpect reply like \"*Unknown option*\""));
    assert_sound(CLUSTER, &format!("{call} FLUSHALL\n{call} GET color\nexpect ok"));
}

#[test]
fn a_simulated_sentinel_failure_must_trigger() {
    let armed = format!("{SENTINEL}S1> SENTINEL SIMULATE-FAILURE crash-after-promotion\n");
    assert_unfounded(&armed, &format!("run for 1s\n{NEUTRAL}"), "no Sentinel has crashed");
    assert_sound(&armed, "S1> SENTINEL FAILOVER mymaster\nrun for 3s\nexpect process master running");
}

#[test]
fn a_new_configuration_or_version_needs_a_start() {
    for step in ["write-conf A1 \"port 6379\\nhz 20\\n\"", "install A1 valkey-9"] {
        assert_unfounded(LOADED, &format!("{step}\nexpect whole"), "next start");
        assert_sound(LOADED, &format!("{step}\nrestart A1\nexpect whole within 1s"));
    }
    assert_sound(LOADED, "install A1 valkey-9\nexpect version A1 redis-7.0");
}

#[test]
fn an_upgrade_must_change_the_version() {
    let setup = "version redis-8\nnodes A1\nrun for 1s\n";
    let check = "expect version A1 redis-8 within 1s";
    for steps in ["restart A1 as redis-8", "kill A1\nrestart A1 as redis-8", "install A1 redis-8\nrestart A1"]
    {
        assert_unfounded(setup, &format!("{steps}\n{check}"), "that version already");
    }

    assert_sound(setup, &format!("install A1 valkey-9\ninstall A1 redis-8\nrestart A1\n{check}"));
    for steps in ["restart A1 as redis-8", "kill A1\ninstall A1 redis-8\nrestart A1 as redis-8"] {
        assert_sound(LOADED, &format!("{steps}\n{check}"));
    }

    let rollback = "kill A1\nrestart A1 as valkey-9\nkill A1\ninstall A1 redis-8\nrestart A1 as redis-8";
    assert_sound(setup, &format!("{rollback}\n{check}"));
}

#[test]
fn an_installed_version_must_run_before_another_replaces_it() {
    let setup = "version redis-7.2\nnodes A1\nrun for 1s\ninstall A1 valkey-9\n";
    let check = "expect process A1 running within 5s";
    assert_unfounded(setup, &format!("restart A1 as redis-8\n{check}"), "never ran");
    assert_unfounded(setup, &format!("install A1 redis-8\nrestart A1\n{check}"), "never ran");
    assert_sound(setup, &format!("restart A1 as valkey-9\n{check}"));
    assert_sound(setup, &format!("restart A1\nkill A1\nwipe A1\nrestart A1 as redis-7.2\n{check}"));
}

#[test]
fn a_new_address_must_differ() {
    let steps = |ip| format!("kill two\nreaddress two {ip}\nstart two\nexpect whole within 30s");
    assert_unfounded(PAIR, &steps("10.0.0.2"), "that address already");
    assert_sound(PAIR, &steps("10.0.0.9"));

    let unused = "kill two\nreaddress two 10.0.0.9\nrun for 1s\n";
    assert_unfounded(PAIR, &format!("{unused}expect role one master"), "next start");
    assert_sound(PAIR, &format!("{unused}expect process two killed"));
}

#[test]
fn a_setting_for_a_cluster_must_say_which_nodes_get_it() {
    let steps = |whom| format!("{whom}> CONFIG SET min-replicas-to-write 1\nexpect whole");
    assert_unfounded(CLUSTER, &steps("cluster"), "only one node");
    assert_unfounded(CLUSTER, "cluster> ACL SETUSER shop off\nexpect ok", "only one node");
    assert_sound(CLUSTER, &steps("each"));
    assert_sound(CLUSTER, &steps("A1"));
    assert_sound(WITH_AOF, "cluster> CONFIG SET appendfsync always\nexpect whole");
}

#[test]
fn sent_bytes_need_a_reply_that_is_no_error() {
    let setup = format!("{WITH_AOF}A1> SET color blue\nclient raw\nconnect 1 A1\nrun for 10ms\n");
    let send = |line: &str| format!("send 1 \"{line}\\r\\n\"\n");
    let (mistyped, valid) = (send("SETT color red"), send("SET color red"));

    assert_fails(&setup, &format!("{mistyped}{valid}{NEUTRAL}"), "unknown command");
    assert_fails(&setup, &format!("send 1 \"SET color red\"\n{NEUTRAL}"), "no reply");
    assert_fails(&setup, &format!("restart A1\nrun for 1s\n{valid}{NEUTRAL}"), "no connection");

    assert_sound(&setup, &format!("{valid}expect value color red"));
    assert_sound(&setup, &format!("send 1 \"SET co\"\n{}expect value color red", send("lor red")));
    assert_sound(
        &setup,
        &format!("{mistyped}expect read \"INFO errorstats\" like *ERR* on A1\n{valid}{NEUTRAL}"),
    );
}

#[test]
fn a_node_that_refuses_to_start_must_be_expected() {
    let typo = "nodes one two\nconf two add \"masterauht x\"\nrun for 1s\n";
    assert_fails(typo, "expect role one master", "two does not start");
    assert_sound(typo, "expect process two refused\nexpect role one master");

    let steps = "write-conf two \"appendonyl yes\"\nkill two for 1s\nrun for 2s\nexpect role one master";
    assert_fails(PAIR, steps, "two does not start");
}

#[test]
fn a_heal_must_end_a_fault_in_its_scope() {
    for (fault, wrong, right) in [
        ("disk-slow one 10x", "disk two", "disk one"),
        ("pause one", "process two", "process one"),
        ("clock-rate one 2x", "clock two", "clock one"),
        ("disk-slow one 10x", "network", "node one"),
    ] {
        assert_unfounded(PAIR, &format!("{fault}\nafter 1s heal {wrong}"), "ends none");
        assert_sound(PAIR, &format!("{fault}\nafter 1s heal {right}"));
    }
}

#[test]
fn a_limited_repetition_must_finish() {
    for (limit, reason) in [("times 3", "1 of its 3"), ("for 4s", "before its repetition")] {
        let steps = format!("every 2s {limit} pause A1 for 100ms");
        assert_fails(LOADED, &format!("{steps}\nafter 1s expect whole"), reason);
        assert_sound(LOADED, &format!("{steps}\nafter 5s expect whole"));
    }
    assert_sound(LOADED, "every 1s for 1m A1> PING\nafter 2s expect whole");
}

#[test]
fn a_step_may_lack_effect_if_it_is_checked_repeated_or_recorded() {
    for steps in [
        "disk-readonly one\nshutdown one\nexpect process one running",
        "restart two conf nonsense\nexpect process two refused",
        "one> WAIT 2 10\nexpect reply \"(integer) 1\"",
        "each> CLIENT KILL TYPE replica",
        "every 100ms reset one two\nkill two\nafter 1s start two\nrun for 2s",
    ] {
        assert_sound(PAIR, steps);
    }

    assert_sound("nodes A1\n", "at 1s reset A1 *\nat 1s terminal A1\nat 1s type 0 NOPE\nrun until 2s");
    let run = play(1, &format!("{PAIR}reset one two bus\none> MULTI\ncut one two\nheal\nrun for 1s"));
    let saved = Scenario::of(run.world()).unwrap().to_text();
    let saved = saved.strip_prefix("vitrine 2\n").unwrap();
    assert_sound(saved, "");
    assert_fails(saved, "expect log one *Ready*", "since the last fault");
}

#[test]
fn a_repeated_fault_must_not_outlast_the_checks() {
    let setup = format!("{WITH_AOF}every 10s times 3 crash A1 for 2s\n");
    assert_fails(&setup, "expect whole within 60s\nrun for 40s", "comes after the last check");
    assert_sound(&setup, "run for 30s\nexpect whole\nrun for 10s");
}

#[test]
fn a_message_without_subscribers_is_not_ok() {
    assert_fails(WITH_AOF, "A1> PUBLISH news hello\nexpect ok", "no subscriber");
    assert_sound(CLUSTER, "B1> SUBSCRIBE news\nA1> PUBLISH news hello\nexpect ok");
    assert_sound(
        CLUSTER,
        "B1> CLIENT PAUSE 5000 WRITE\nB1> SUBSCRIBE news\nA1> PUBLISH news hello\nexpect ok",
    );
    assert_sound(CLUSTER, "B1> PSUBSCRIBE new*\nA1> PUBLISH news hello\nexpect ok");
    assert_fails(CLUSTER, "B1> PSUBSCRIBE orders.*\nA1> PUBLISH news hello\nexpect ok", "no subscriber");
    assert_fails(CLUSTER, "B1> SUBSCRIBE news\ncluster> SPUBLISH news hello\nexpect ok", "no subscriber");
    assert_sound(WITH_AOF, "A1> PUBLISH news hello\nexpect reply \"(integer) 0\"");
}
