//! Sentinels in the simulator.

use vitrine_core::sim::setup::CONF_PATH;
use vitrine_core::sim::{Scenario, World};

const USUAL: &str = "sentinels S1 S2 S3 of mymaster quorum 2";

/// Plays a scenario in which every expectation has to hold.
fn play(head: &str, lines: &str) -> World {
    let text = format!("vitrine 1\n{head}\nexpect whole within 20s\n{lines}");
    let (world, outcome) = Scenario::parse(&text).unwrap().run(50_000_000).unwrap();
    let log: Vec<&str> = world.log_after("S1", 0).map(|line| line.text.as_str()).collect();
    assert!(outcome.is_ok(), "{outcome:#?}\n{}", log.join("\n"));
    world
}

#[test]
fn three_sentinels_replace_a_master_and_take_it_back_as_a_replica() {
    let world = play(
        &format!("{USUAL}\nconf replica2 add \"replica-priority 10\""),
        "master> SET color blue
         expect value color blue on replica2 within 1s
         crash master
         expect sentinels 3 ok for 4s
         expect sentinels at-least 1 odown within 3s
         expect sentinels say replica2 within 3s
         expect value color blue on replica2
         start master
         expect role master replica within 20s
         expect whole within 30s
         S1> SENTINEL GET-MASTER-ADDR-BY-NAME mymaster
         expect reply like *10.0.0.3*",
    );
    let again = Scenario::parse(&Scenario::of(&world).unwrap().to_text()).unwrap();
    assert!(again.run(50_000_000).unwrap().1.is_ok(), "the run is the same again");
}

#[test]
fn a_quorum_without_a_majority_elects_nobody() {
    play(
        "sentinels S1 S2 S3 S4 S5 of mymaster quorum 2",
        "blackout master S3 S4 S5
         expect sentinels 2 odown within 8s
         expect sentinels say master for 3m
         expect log S1 *-failover-abort-not-elected*
         start S3
         expect sentinels replaced master within 3m",
    );
}

#[test]
fn a_sentinel_remembers_the_new_master_after_a_power_cut() {
    play(
        &format!("{USUAL}\nconf replica1 add \"replica-priority 0\""),
        "kill master
         expect sentinels say replica2 within 10s
         run for 5s
         blackout S1 S2 S3
         start S1
         expect sentinel S1 says replica2",
    );
}

#[test]
fn a_sentinel_that_stood_still_does_not_act_for_half_a_minute() {
    play(
        "sentinels S1 of mymaster quorum 1",
        "pause S1 for 3s
         kill master
         expect sentinel S1 tilt within 4s
         expect sentinel S1 says master for 29s
         expect sentinels replaced master within 5s",
    );
}

#[test]
fn a_master_that_comes_back_with_another_address_is_found_by_its_name() {
    let conf = "sentinel resolve-hostnames yes\nsentinel monitor shop master 6379 1\n\
                sentinel notification-script shop /usr/bin/tell\n";
    play(
        &format!("sentinels S1 of shop quorum 1\nconf S1 <<END\n{conf}END"),
        "kill master
         readdress master 10.9.0.1
         start master
         expect sentinel S1 says master within 5s
         expect sentinel S1 ok for 40s
         expect log S1 \"A real Sentinel would run now: /usr/bin/tell +monitor *\"",
    );
}

#[test]
fn replies_of_a_transaction_keep_their_order_around_a_file() {
    play(
        USUAL,
        "master> MULTI
         master> CONFIG REWRITE
         master> INCR n
         master> EXEC
         expect reply \"1) OK\\n2) (integer) 1\"
         expect value n 1 on replica1 within 1s",
    );
}

#[test]
fn a_sentinel_that_may_not_subscribe_counts_as_disconnected() {
    play(
        USUAL,
        "master> ACL SETUSER default -subscribe
         master> CLIENT KILL TYPE pubsub
         run for 3s
         S1> SENTINEL MASTER mymaster
         expect reply like *master,disconnected*",
    );
}

#[test]
fn a_replica_that_never_follows_holds_a_failover_up_for_ten_seconds() {
    let world = play(
        "sentinels S1 of mymaster quorum 1
         conf S1 add \"sentinel parallel-syncs mymaster 2\"
         conf replica2 add \"replica-priority 0\\nrename-command SLAVEOF NEVER\"",
        "kill master
         expect sentinels say replica1 within 10s
         expect sentinel S1 leader for 9s
         expect log S1 \"+switch-master *\" within 3s",
    );
    let count = |event: &str| world.log_after("S1", 0).filter(|line| line.text.starts_with(event)).count();
    // It is told once more when it is late, and then nobody waits for it.
    assert_eq!((count("-slave-reconf-sent-timeout "), count("+slave-reconf-sent ")), (1, 2));
    assert_eq!((count("+slave-reconf-done "), count("+failover-end-for-timeout ")), (0, 0));
}

#[test]
fn a_sentinel_leaves_the_lines_about_data_in_its_file() {
    for line in ["appendonly yes", "replicaof 10.0.0.1 6379", "cluster-enabled yes"] {
        let head = format!("{USUAL}\nconf S1 add \"{line}\"");
        let world = play(&head, "S1> SENTINEL FLUSHCONFIG\nexpect reply OK");
        let file = String::from_utf8(world.read_file("S1", CONF_PATH).unwrap()).unwrap();
        assert!(file.contains("sentinel current-epoch") && file.contains(line), "{file}");
    }
}

#[test]
fn a_rule_names_only_commands_that_its_kind_of_server_has() {
    play(
        &format!("{USUAL}\nconf master add \"user watcher on +sentinel|masters\""),
        "master> ACL SETUSER ada (+sentinel)
         expect error like \"*Unknown command*\"
         master> ACL SETUSER ada +sentinel|masters
         expect error like \"*Unknown command*\"
         expect log master \"*user watcher*has no effect: Unknown command*\"
         S1> ACL SETUSER ada (+get)
         expect error like \"*Unknown command*\"
         S1> ACL SETUSER ada (+sentinel|masters)
         expect reply OK",
    );
}

#[test]
fn the_terminal_keeps_its_login_and_its_database_at_the_new_master() {
    play(
        "sentinels S1 of mymaster quorum 1
         conf all add \"requirepass pw\\nmasterauth pw\"
         conf S1 add \"sentinel auth-pass mymaster pw\"",
        "cluster> AUTH pw
         cluster> AUTH wrong
         cluster> SELECT 2
         cluster> SET color blue
         run for 1s
         kill master
         expect sentinels replaced master within 10s
         cluster> GET color
         expect reply like *blue*
         cluster> CONFIG SET requirepass other
         cluster> CLIENT KILL TYPE normal SKIPME no
         run for 100ms
         cluster> GET color
         expect error like *NOAUTH*
         cluster> AUTH other
         cluster> quit
         cluster> GET color
         expect error like *NOAUTH*",
    );
}
