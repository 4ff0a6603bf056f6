//! What clients see in a world with Sentinels: workloads, terminals, the ledger and the answers to "Why?".

use crate::common::*;
use vitrine_core::sim::ledger::{CauseKind, Risk};
use vitrine_core::sim::trace::Question;
use vitrine_core::sim::workload::{Pace, Workload};
use vitrine_core::sim::{Action, Fault, Link, Scenario, Setup, Target, World};

/// `master`, two replicas of which `replica2` is preferred, and three Sentinels.
fn world_with(servers: &str, sentinels: &str) -> World {
    let mut setup = Setup::with_sentinels(1, 2, 3);
    setup.nodes[2].conf.push_str("replica-priority 10\n");
    for (index, node) in setup.nodes.iter_mut().enumerate() {
        node.conf.push_str(if index < 3 { servers } else { sentinels });
    }
    let mut world = World::new(setup).unwrap();
    world.keep_ledger(true);
    world.run_until(12 * SECOND);
    world
}

fn app(seeds: &[&str]) -> Workload {
    let seeds = seeds.iter().map(|seed| seed.to_string()).collect();
    Workload {
        clients: 3,
        seeds,
        pace: Pace::Open { per_second: 50 },
        read_percent: 0,
        ..Workload::default()
    }
}

fn start(world: &mut World, workload: Workload) {
    world.start_workload("app", workload).unwrap();
    world.run_for(SECOND);
}

fn cut(world: &mut World, a: &str, others: &[&str]) {
    others.iter().for_each(|b| act(world, Fault::Cut { link: Link::both(a, b) }.now()));
}

/// The Sentinel that answered last, and the server that it named.
fn given(world: &World) -> (&str, &str) {
    let given = world.workload_master("app").unwrap();
    (world.name_of_host(given.sentinel), world.name_of_host(world.node_at_place(&given.address).unwrap()))
}

fn keys(world: &World, node: &str) -> u64 {
    world.node(node).unwrap().status().keys
}

/// Whether a server gets new keys in the next second.
fn is_written_to(world: &mut World, node: &str) -> bool {
    let before = keys(world, node);
    world.run_for(SECOND);
    keys(world, node) > before
}

#[test]
fn clients_ask_the_next_sentinel_and_find_the_new_master() {
    let mut world = world_with("", "");
    act(&mut world, Fault::Pause { node: "S1".into() }.now());
    start(&mut world, app(&[]));
    world.run_for(SECOND);
    assert_eq!(given(&world), ("S2", "master"));
    assert_eq!(world.workload_seeds("app").unwrap(), ["S1", "S2", "S3"]);
    assert!(is_written_to(&mut world, "master"));
    act(&mut world, Fault::Kill { node: "master".into() }.now());
    world.run_for(10 * SECOND);
    assert_eq!(given(&world).1, "replica2");
    assert!(is_written_to(&mut world, "replica2"));
}

/// Nothing but the announcement tells them: their connections stand, and the old master takes their writes.
#[test]
fn clients_leave_a_master_that_still_answers_on_switch_master() {
    let mut world = world_with("", "");
    start(&mut world, app(&["S3", "S1"]));
    assert_eq!(given(&world), ("S3", "master"));
    cut(&mut world, "master", &["replica1", "replica2", "S1", "S2", "S3"]);
    assert!(is_written_to(&mut world, "master"));
    world.run_for(10 * SECOND);
    assert!(is_written_to(&mut world, "replica2") && !is_written_to(&mut world, "master"));
}

#[test]
fn clients_do_not_trust_a_sentinel_that_names_a_replica() {
    let mut world = world_with("", "");
    cut(&mut world, "S1", &["master", "replica1", "replica2", "S2", "S3"]);
    act(&mut world, Fault::Kill { node: "master".into() }.now());
    world.run_for(10 * SECOND);
    act(&mut world, Action::Start { node: "master".into() });
    world.run_for(25 * SECOND);
    start(&mut world, app(&[]));
    assert_eq!(given(&world), ("S2", "replica2"));
    assert_eq!(world.workload_stats("app").unwrap().run.errors, 0);
}

#[test]
fn clients_that_were_given_a_server_keep_its_address() {
    let mut world = world_with("", "");
    start(&mut world, app(&["master"]));
    assert!(is_written_to(&mut world, "master"));
    act(&mut world, Fault::Pause { node: "master".into() }.lasting(10 * SECOND));
    world.run_for(35 * SECOND);
    assert!(!is_written_to(&mut world, "replica2"));
    assert!(format!("{:?}", world.workload_stats("app").unwrap()).contains("READONLY"));
    assert_eq!(world.workload_master("app"), None);
}

#[test]
fn servers_and_sentinels_may_have_different_passwords() {
    let mut world =
        world_with("requirepass a\nmasterauth a\n", "requirepass b\nsentinel auth-pass mymaster a\n");
    start(&mut world, Workload { password: "a".into(), ..app(&[]) });
    assert!(is_written_to(&mut world, "master"));
}

fn type_at(world: &mut World, node: &str, line: &str) -> String {
    let terminal = world.terminal(Target::Node(node.into())).unwrap();
    say_one(world, terminal, line)
}

/// The kind and the sentence of the only loss.
fn only_loss(world: &World) -> (CauseKind, String) {
    let losses = world.ledger_summary().unwrap().losses;
    assert_eq!(losses.len(), 1, "{losses:#?}");
    (losses[0].cause.kind, losses[0].cause.text.clone())
}

#[test]
fn what_a_replaced_master_takes_is_stranded_and_then_lost() {
    let mut world = world_with("", "");
    // A restart before the failover is not the cause.
    act(&mut world, Fault::Kill { node: "master".into() }.lasting(SECOND));
    world.run_for(20 * SECOND);
    cut(&mut world, "master", &["replica1", "replica2", "S2", "S3"]);
    cut(&mut world, "S1", &["replica1", "replica2", "S2", "S3"]);
    world.run_for(10 * SECOND);
    assert_eq!(type_at(&mut world, "master", "SET color red"), "OK");
    let summary = world.ledger_summary().unwrap();
    assert_eq!(summary.risks.get(&Risk::Stranded), Some(&1), "{summary:#?}");
    act(&mut world, Action::Heal { scope: vitrine_core::sim::Scope::Everything });
    world.run_for(40 * SECOND);
    let (kind, text) = only_loss(&world);
    assert_eq!(kind, CauseKind::MinorityMaster);
    assert!(text.starts_with("master had the write, replica2 took over without it"), "{text}");
}

#[test]
fn what_an_old_master_takes_after_its_restart_has_a_cause_of_its_own() {
    let mut world = world_with("", "");
    act(&mut world, Fault::Kill { node: "master".into() }.lasting(10 * SECOND));
    world.run_for(11 * SECOND);
    assert_eq!(type_at(&mut world, "master", "SET color red"), "OK");
    world.run_for(40 * SECOND);
    let (kind, text) = only_loss(&world);
    assert!(
        text.starts_with("master restarted as a master and accepted the write, although replica2"),
        "{text}"
    );
    assert_eq!(format!("{kind:?}"), "ReturnedMaster");
}

#[test]
fn a_write_that_no_replica_got_is_lost_to_asynchronous_replication() {
    let mut world = world_with("", "");
    cut(&mut world, "master", &["replica1", "replica2"]);
    type_at(&mut world, "master", "SET color red");
    act(&mut world, Fault::Kill { node: "master".into() }.now());
    world.run_for(10 * SECOND);
    let (kind, text) = only_loss(&world);
    assert_eq!(kind, CauseKind::AsyncReplication);
    assert!(text.starts_with("master was killed before replica2 had received"), "{text}");
}

#[test]
fn a_master_that_is_back_empty_before_it_is_found_down_empties_its_replicas() {
    let mut world = world_with("save \"\"\n", "");
    type_at(&mut world, "master", "SET color red");
    world.run_for(SECOND);
    act(&mut world, Fault::Kill { node: "master".into() }.lasting(SECOND));
    world.run_for(20 * SECOND);
    let (kind, text) = only_loss(&world);
    assert_eq!(kind, CauseKind::NoFiles);
    assert!(text.contains("It was back before the Sentinels replaced it, so replica"), "{text}");
}

#[test]
fn conditions_and_the_terminal_follow_the_highest_epoch() {
    let text = "vitrine 1
        sentinels S1 S2 S3 of mymaster quorum 2
        conf replica2 add \"replica-priority 10\"
        expect whole within 20s
        cluster> SET color blue
        expect reply OK
        expect owner color master
        partition master S1 | replica1 replica2 S2 S3
        expect sentinel S2 says replica2 within 10s
        expect sentinel S1 says master
        expect role master master
        expect owner color replica2
        cluster> SET color green
        expect reply OK
        expect value color green
        expect value color blue on master";
    let (_, outcome) = Scenario::parse(text).unwrap().run(50_000_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:#?}");
}

#[test]
fn a_terminal_has_help_for_the_commands_of_its_server() {
    let mut world = world_with("", "");
    assert!(type_at(&mut world, "S1", "help sentinel").contains("SENTINEL CKQUORUM master-name"));
    assert_eq!(type_at(&mut world, "S1", "help hset"), "");
    assert_eq!(type_at(&mut world, "master", "help sentinel"), "");
}

/// The sentences of the chain of main causes, from the answer back.
fn chain(world: &World, question: &Question) -> Vec<String> {
    let record = world.record_of(question).unwrap_or_else(|| panic!("{question:?} has no answer"));
    world.trace().causes(record).into_iter().map(|record| world.sentence(record)).collect()
}

fn assert_in_order(chain: &[String], parts: &[&str]) {
    let mut rest = chain.iter();
    assert!(parts.iter().all(|part| rest.any(|line| line.contains(part))), "{parts:?} in {chain:#?}");
}

#[test]
fn a_switch_walks_back_over_the_election_to_the_fault() {
    let mut world = world_with("", "");
    world.listen(200_000);
    act(&mut world, Fault::Kill { node: "master".into() }.lasting(10 * SECOND));
    world.run_for(30 * SECOND);
    let election = [
        "chose replica2",
        "+elected-leader",
        "voted for",
        "+try-failover",
        "+odown",
        "marked master as down",
        "killed",
    ];
    for (node, first) in [
        ("S1", "announced replica2 as the new master"),
        ("S2", "+switch-master"),
        ("S3", "+switch-master"),
        ("replica2", "became a master"),
        ("replica1", "told replica1 which master to replicate"),
        ("master", "+convert-to-slave"),
    ] {
        let chain = chain(&world, &Question::Role { node: node.into() });
        assert_in_order(&chain, &[&[first][..], &election].concat());
    }
}

#[test]
fn a_failover_that_was_given_up_names_the_sentinels_that_are_missing() {
    let mut world = world_with("", "");
    type_at(&mut world, "S1", "SENTINEL SET mymaster quorum 1");
    world.listen(200_000);
    for node in ["S2", "S3", "master"] {
        act(&mut world, Fault::Kill { node: node.into() }.now());
    }
    world.run_for(20 * SECOND);
    let lines = world.explain(world.record_of(&Question::State { node: "S1".into() }).unwrap()).join("\n");
    for part in
        ["got too few votes", "S1 marked S2 as down", "S3's process was killed", "marked master as down"]
    {
        assert!(lines.contains(part), "{part} in {lines}");
    }
}
