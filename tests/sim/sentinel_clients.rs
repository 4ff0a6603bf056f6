//! What clients see in a world with Sentinels: workloads, terminals, the ledger and the answers to "Why?".

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::common::*;
use vitrine_core::sim::workload::{Pace, Workload};
use vitrine_core::sim::{Action, Fault, Link, Setup, World};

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
    world.node(node).unwrap().status().keys as u64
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
