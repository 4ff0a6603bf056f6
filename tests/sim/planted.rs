//! The checkers are not blind: each finds the bug that is planted for it (core/engine/src/planted.rs), in the first seed or, where two
//! elections must meet, within 19. Nor is the sweep: from what it draws by itself it finds each within a stated number of seeds.
//! It needs the feature `planted`, which native tests have (core/support/features/Cargo.toml).

use crate::common::*;
use vitrine_core::planted::Bug;
use vitrine_core::sim::check::{Checks, Rule, whole_within_us};
use vitrine_core::sim::sweep::draw::draw;
use vitrine_core::sim::sweep::{Complaint, Deed};
use vitrine_core::sim::{Action, Delay, Fault, Link, Scope, Setup, Shape, Target, World};

fn strict() -> Checks {
    let whole_within_us = whole_within_us(5000);
    Checks { digest_period_us: SECOND, reload_period_us: SECOND, whole_within_us, ..Checks::default() }
}

fn cluster(bug: Option<Bug>, conf: &str) -> World {
    let mut setup = Setup::six_nodes(1);
    setup.nodes.iter_mut().for_each(|node| node.conf.push_str(conf));
    let mut world = World::new(setup).unwrap();
    world.run_until(20 * SECOND);
    world.check(Some(strict()));
    if let Some(bug) = bug {
        world.plant(bug);
    }
    world
}

fn load(world: &mut World, count: u32) {
    let terminal = world.terminal(Target::Cluster).unwrap();
    for i in 0..count {
        world.type_line(terminal, &format!("SET key:{} {i}", i % 40)).unwrap();
        world.run_for(20_000);
    }
}

fn kill(world: &mut World, node: &str) {
    act(world, Fault::Kill { node: node.into() }.now());
}

/// What happens to a world of six: load, links that break, a master that dies and comes back.
fn story(world: &mut World) {
    load(world, 40);
    for (a, b) in [("A1", "A2"), ("B1", "B2"), ("C1", "C2")] {
        act(world, Action::ResetConnections { link: Link::both(a, b), channel: None });
    }
    world.run_for(5 * SECOND);
    load(world, 40);
    kill(world, "A1");
    world.run_for(20 * SECOND);
    act(world, Action::Heal { scope: Scope::Everything });
    world.run_for(20 * SECOND);
}

fn found(world: &World, rule: Rule, bug: Bug) {
    let violations = world.violations();
    assert!(violations.iter().any(|v| v.rule == rule), "{bug:?} breaks {rule:?}: {violations:#?}");
}

#[test]
fn the_story_breaks_no_rule() {
    for conf in ["", "appendfsync always\n"] {
        let mut world = cluster(None, conf);
        story(&mut world);
        world.run_for(100 * SECOND);
        world.check_now();
        assert!(world.violations().is_empty(), "{:#?}", world.violations());
    }
}

#[test]
fn each_bug_is_found() {
    let bugs = [
        (Bug::NoEpochBump, Rule::Election),
        (Bug::RepliesBeforeFsync, Rule::Durable),
        (Bug::AofDropsCommands, Rule::Reload),
        (Bug::BacklogOffByOne, Rule::Acks),
        (Bug::SkipsStream, Rule::ReplicaData),
        (Bug::AcksAhead, Rule::Acks),
        (Bug::OffsetFalls, Rule::Offsets),
        (Bug::InheritsEpoch, Rule::SlotOwner),
    ];
    for (bug, rule) in bugs {
        let mut world = cluster(Some(bug), "appendfsync always\n");
        story(&mut world);
        found(&world, rule, bug);
    }
}

/// A replica starts anew; then a whole shard is gone for a while, so that nobody takes its slots over.
#[test]
fn what_only_a_restart_shows_is_found() {
    for (bug, rule) in [
        (None, None),
        (Some(Bug::TakesMastersId), Some(Rule::Ids)),
        (Some(Bug::NeverClearsFail), Some(Rule::Whole)),
    ] {
        let mut world = cluster(bug, "");
        kill(&mut world, "A2");
        world.run_for(SECOND);
        act(&mut world, Action::Heal { scope: Scope::Everything });
        world.run_for(5 * SECOND);
        kill(&mut world, "B1");
        kill(&mut world, "B2");
        world.run_for(20 * SECOND);
        act(&mut world, Action::Heal { scope: Scope::Everything });
        world.run_for(whole_within_us(5000) + 5 * SECOND);
        match bug.zip(rule) {
            Some((bug, rule)) => found(&world, rule, bug),
            None => assert!(world.violations().is_empty(), "{:#?}", world.violations()),
        }
    }
}

#[test]
fn a_takeover_without_votes_is_found() {
    for bug in [None, Some(Bug::TakesOverUnelected)] {
        let mut world = cluster(bug, "");
        kill(&mut world, "A1");
        let stands = |world: &World| world.node("A2").unwrap().cluster_view().unwrap().election.is_some();
        while !stands(&world) {
            world.run_for(10_000);
        }
        // What it asks reaches nobody.
        act(&mut world, Fault::Cut { link: Link::both("A2", "*") }.now());
        world.run_for(5 * SECOND);
        let election = world.violations().iter().any(|v| v.rule == Rule::Election);
        assert_eq!(election, bug.is_some(), "{:#?}", world.violations());
    }
}

#[test]
fn a_second_vote_is_found() {
    // Two replicas of different masters ask in one epoch, each without having heard of the other; three masters of five vote.
    for seed in 1..20 {
        let mut world = World::new(Setup::cluster(seed, 5, 1, 5000)).unwrap();
        world.run_until(25 * SECOND);
        world.check(Some(strict()));
        world.plant(Bug::VotesTwice);
        act(&mut world, Fault::Cut { link: Link::both("A2", "B2") }.now());
        kill(&mut world, "A1");
        kill(&mut world, "B1");
        world.run_for(20 * SECOND);
        if world.violations().iter().any(|v| v.rule == Rule::Votes) {
            println!("found with seed {seed}");
            return;
        }
    }
    panic!("no second vote in 19 seeds");
}

#[test]
fn an_epoch_that_falls_is_found() {
    let mut world = cluster(Some(Bug::EpochFalls), "");
    // A1 is replaced while what it has sent is on its way: it arrives with the epoch from before the election.
    let delay = Delay::Fixed { us: 15 * SECOND };
    act(&mut world, Fault::Latency { link: Link::one_way("A1", "*"), delay }.now());
    world.run_for(30 * SECOND);
    found(&world, Rule::Epochs, Bug::EpochFalls);
}

#[test]
fn two_claims_under_one_epoch_are_found() {
    // No bug: CLUSTER FAILOVER TAKEOVER asks nobody, and on both sides of a partition it takes the same epoch.
    let mut world = World::new(Setup::cluster(3, 3, 2, 5000)).unwrap();
    world.run_until(30 * SECOND);
    assert!(world.formation().unwrap().done_at_us.is_some());
    world.check(Some(strict()));
    let group = |list: &[&str]| list.iter().map(ToString::to_string).collect::<Vec<_>>();
    let groups = vec![group(&["A2"]), group(&["A3"])];
    act(&mut world, Fault::Partition { shape: Shape::Groups { groups } }.now());
    for node in ["A2", "A3"] {
        let terminal = world.terminal(Target::Node(node.into())).unwrap();
        world.type_line(terminal, "CLUSTER FAILOVER TAKEOVER").unwrap();
    }
    world.run_for(SECOND);
    let rules: Vec<Rule> = world.violations().iter().map(|v| v.rule).collect();
    assert!(rules.contains(&Rule::SlotOwner), "{:#?}", world.violations());
}

#[test]
fn a_cluster_that_is_not_whole_in_time_is_found() {
    let mut world = cluster(None, "");
    world.check(Some(Checks { whole_within_us: 100_000, ..strict() }));
    kill(&mut world, "A1");
    act(&mut world, Action::Heal { scope: Scope::Everything });
    world.run_for(2 * SECOND);
    let violations = world.violations();
    assert!(violations.iter().any(|v| v.rule == Rule::Whole), "{violations:#?}");
}

/// What the sweep complains of in the minute that it draws from a seed, if every node has this bug.
fn swept(seed: u64, bug: Option<Bug>, also: &[Deed]) -> Vec<Complaint> {
    let mut case = draw(seed, 1);
    case.deeds.splice(0..0, also.iter().cloned());
    let plant = |world: &mut World| bug.into_iter().for_each(|bug| world.plant(bug));
    case.run_in(plant).unwrap().1.findings.iter().map(|finding| finding.what).collect()
}

/// The first of so many seeds in which the sweep finds the bug, in the expected way. Without the bug it finds nothing there.
fn first_seed(within: u64, bug: Bug, what: Complaint, also: &[Deed]) -> u64 {
    let first = (0..within).find(|seed| swept(*seed, Some(bug), also).contains(&what));
    let first = first.unwrap_or_else(|| panic!("{bug:?}: no {what:?} in {within} seeds"));
    println!("{bug:?}: {what:?} within {within} seeds, first in seed {first}");
    assert_eq!(swept(first, None, also), [], "seed {first} without {bug:?}");
    first
}

#[test]
fn the_sweep_finds_each_bug() {
    // Beside each the first seed when this was written; a change of what nodes send or log moves it.
    for (within, bug, rule) in [
        (5, Bug::NoEpochBump, Rule::Election),         // 0
        (40, Bug::TakesOverUnelected, Rule::Election), // 15
        (5, Bug::EpochFalls, Rule::Epochs),            // 0
        (5, Bug::RepliesBeforeFsync, Rule::Durable),   // 0
        (5, Bug::AofDropsCommands, Rule::Reload),      // 0
        (40, Bug::BacklogOffByOne, Rule::Acks),        // 16
        (5, Bug::SkipsStream, Rule::ReplicaData),      // 0
        (5, Bug::AcksAhead, Rule::Acks),               // 0
        (5, Bug::OffsetFalls, Rule::Offsets),          // 0
        (5, Bug::InheritsEpoch, Rule::SlotOwner),      // 0
        (5, Bug::TakesMastersId, Rule::Ids),           // 0
        (20, Bug::NeverClearsFail, Rule::Whole),       // 2
    ] {
        first_seed(within, bug, Complaint::Rule(rule), &[]);
    }
}

/// Who looks from outside finds them too: the ledger, which knows what disks promised, and the search for an order of what clients saw.
#[test]
fn the_sweep_finds_lost_promises_from_outside() {
    first_seed(20, Bug::RepliesBeforeFsync, Complaint::BrokenPromise, &[]); // 7
    first_seed(20, Bug::AofDropsCommands, Complaint::NoOrder, &[]); // 3
}

/// Two replicas of different masters must ask in one epoch, and who hears the other first takes a later one. What is drawn seldom makes
/// them meet: a fault of the network has one link, so the word is out in a millisecond. Where every link is slow they meet more often.
#[test]
fn the_sweep_finds_a_second_vote_where_links_are_slow() {
    let delay = Delay::Uniform { min_us: 100_000, max_us: 300_000 };
    let slow = Fault::Latency { link: Link::both("*", "*"), delay }.lasting(100 * SECOND);
    let slow = Deed { at_us: 14 * SECOND, action: slow };
    first_seed(40, Bug::VotesTwice, Complaint::Rule(Rule::Votes), &[slow]); // 10
}

/// In what is drawn alone, only one of some hundred seeds shows it. If a change of the engine takes it from this one, `first_seed` finds the next.
#[test]
fn the_sweep_finds_a_second_vote() {
    assert!(swept(197, Some(Bug::VotesTwice), &[]).contains(&Complaint::Rule(Rule::Votes)));
    assert_eq!(swept(197, None, &[]), []);
}
