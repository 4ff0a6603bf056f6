//! The checkers of Sentinel, and the sweep of worlds with Sentinels. `VITRINE_SEEDS=20000000..20001000` sweeps more than a test run does.

use crate::common::{found_in_model_2, run_regression};
use std::collections::BTreeMap;
use vitrine_core::sim::sweep::draw::draw;
use vitrine_core::sim::sweep::{FIRST_SENTINEL_SEED, Help};

#[test]
fn worlds_with_sentinels_break_no_rule() {
    let asked = std::env::var("VITRINE_SEEDS").ok().and_then(|range| {
        let (first, end) = range.split_once("..")?;
        Some(first.parse().ok()?..end.parse().ok()?)
    });
    let seeds = asked
        .filter(|seeds| seeds.start >= FIRST_SENTINEL_SEED)
        .unwrap_or(FIRST_SENTINEL_SEED..FIRST_SENTINEL_SEED + 12);
    let (mut failed, mut replaced, mut searched) = (Vec::new(), 0, 0);
    let (mut lost, mut helped) = (BTreeMap::new(), BTreeMap::new());
    for seed in seeds.clone() {
        let (world, verdict) = draw(seed, 1).run().unwrap();
        let mut beliefs = world.sentinels().filter_map(|index| world.sentinel_belief(index, None));
        replaced += u64::from(beliefs.any(|belief| belief.config_epoch > 0));
        searched += verdict.searched.0;
        verdict.lost.keys().for_each(|kind| *lost.entry(*kind).or_insert(0) += 1);
        verdict.helped.keys().for_each(|help| *helped.entry(*help).or_insert(0) += 1);
        if let Some(finding) = verdict.findings.first() {
            println!("seed {seed}: {finding}");
            failed.push(seed);
        }
        if seed % 100 == 99 || seed + 1 == seeds.end {
            println!("up to {seed}: {replaced} with a failover, lost {lost:?}, helped {helped:?}");
        }
    }
    assert!(failed.is_empty(), "{failed:?}");
    assert!(replaced > 0 && searched > 0, "such a sweep shows nothing");
}

/// A leader gets SENTINEL RESET after the promotion. It knows no replica then, so the operator has to turn to another Sentinel.
#[test]
fn seed_20002228() {
    let verdict = run_regression(found_in_model_2(20_002_228)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(verdict.helped.contains_key(&Help::SameConfigEpoch), "{:?}", verdict.helped);
}

/// Two Sentinels name different masters under one config epoch, and one of them refuses SENTINEL FAILOVER because its replicas' INFO is too old.
#[test]
fn a_failover_is_requested_from_a_sentinel_that_can_promote() {
    let verdict = run_regression(found_in_model_2(40_001_723)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert_eq!(verdict.helped.get(&Help::SameConfigEpoch), Some(&1), "{:?}", verdict.helped);
}

/// The same without the last faults. Each Sentinel makes the other's master a replica, so both refuse SENTINEL FAILOVER.
#[test]
fn a_sentinel_monitors_again_if_none_can_promote() {
    let mut case = found_in_model_2(40_001_723);
    case.deeds.retain(|deed| deed.at_us < 55_000_000);
    let (world, verdict) = run_regression(case);
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(world.log_after("S2", 0).any(|line| line.text.starts_with("-monitor")), "{:?}", verdict.helped);
}

/// A Redis 7.0 node is empty after it fails to load a Redis 8 snapshot. Its own replica is behind a partition, and still has the data.
#[test]
fn a_replica_is_not_compared_with_a_master_that_failed_to_sync() {
    let (world, verdict) = run_regression(found_in_model_2(40_000_375));
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(world.log_after("master", 0).any(|line| line.text.starts_with("Can't handle RDB format")));
}

mod planted {
    use crate::common::*;
    use vitrine_core::planted::Bug;
    use vitrine_core::sim::check::{Checks, Rule};
    use vitrine_core::sim::{Delay, Fault, Link, Setup, Target, World};

    /// Three Sentinels with the quorum 1 and a short `down-after-milliseconds`, and a replica with these lines.
    fn world(bug: Option<Bug>, replica: &str) -> World {
        let mut setup = Setup::with_sentinels(1, 1, 3);
        setup.nodes[1].conf.push_str(replica);
        for node in &mut setup.nodes[2..] {
            node.conf = node.conf.replace("6379 2", "6379 1").replace("mymaster 5000", "mymaster 1000");
        }
        let mut world = World::new(setup).unwrap();
        world.check(Some(Checks { whole_within_us: 40 * SECOND, ..Checks::default() }));
        bug.into_iter().for_each(|bug| world.plant(bug));
        world.run_until(12 * SECOND);
        world
    }

    fn kill(world: &mut World, node: &str, for_us: u64) {
        act(world, Fault::Kill { node: node.into() }.lasting(for_us));
    }

    fn cut(world: &mut World, a: &str, b: &str) {
        act(world, Fault::Cut { link: Link::both(a, b) }.now());
    }

    fn leaders(world: &World) -> usize {
        let has_led =
            |name: &&str| world.log_after(name, 0).any(|line| line.text.starts_with("+elected-leader"));
        ["S1", "S2", "S3"].into_iter().filter(has_led).count()
    }

    /// The story breaks no rule, and with the bug these.
    fn finds(bug: Bug, rules: &[Rule], replica: &str, story: impl Fn(&mut World)) {
        for bug in [None, Some(bug)] {
            let mut world = world(bug, replica);
            story(&mut world);
            let violations = world.violations();
            match bug {
                None => assert!(violations.is_empty(), "{violations:#?}"),
                Some(_) => assert!(
                    rules.iter().all(|rule| violations.iter().any(|v| v.rule == *rule)),
                    "{violations:#?}"
                ),
            }
        }
    }

    /// S1 and S2 ask for the vote of S3 in one epoch, because neither hears of the other in time.
    fn rivals(world: &mut World) {
        cut(world, "S1", "S2");
        cut(world, "S3", "master");
        cut(world, "S1", "replica1");
        for rival in ["S1", "S2"] {
            act(
                world,
                Fault::Latency { link: Link::both(rival, "S3"), delay: Delay::Fixed { us: 900_000 } }.now(),
            );
        }
    }

    #[test]
    fn a_second_vote_and_a_second_leader_are_found() {
        finds(Bug::SentinelVotesTwice, &[Rule::Votes, Rule::OneLeader], "", |world| {
            let terminal = world.terminal(Target::Node("S3".into())).unwrap();
            say(world, terminal, "SENTINEL SET mymaster down-after-milliseconds 60000");
            rivals(world);
            kill(world, "master", 60 * SECOND);
            world.run_for(10 * SECOND);
        });
    }

    #[test]
    fn a_leader_without_a_majority_is_found() {
        finds(Bug::SentinelNeedsNoMajority, &[Rule::Election], "", |world| {
            ["S2", "S3", "master"].into_iter().for_each(|node| kill(world, node, 60 * SECOND));
            world.run_for(10 * SECOND);
        });
    }

    #[test]
    fn a_replica_that_may_not_be_promoted_is_found() {
        type Story = fn(&mut World);
        let stories: [(&str, Story); 3] = [
            ("replica-priority 0\n", |_| {}),
            ("", |world| act(world, Fault::Pause { node: "replica1".into() }.now())),
            // Its data is older than ten times `down-after-milliseconds`.
            ("repl-timeout 12\n", |world| cut(world, "master", "replica1")),
        ];
        for (replica, before) in stories {
            finds(Bug::SentinelPromotesAny, &[Rule::Promotion], replica, |world| {
                before(world);
                world.run_for(30 * SECOND);
                ["S2", "S3"].into_iter().for_each(|other| {
                    let terminal = world.terminal(Target::Node(other.into())).unwrap();
                    say(world, terminal, "SENTINEL SET mymaster quorum 3");
                });
                kill(world, "master", 60 * SECOND);
                world.run_for(10 * SECOND);
                assert!(leaders(world) > 0);
            });
        }
    }

    #[test]
    fn sentinels_that_never_agree_are_found() {
        finds(Bug::SentinelIgnoresNews, &[Rule::Whole], "", |world| {
            let terminal = world.terminal(Target::Node("S1".into())).unwrap();
            assert_eq!(say_one(world, terminal, "SENTINEL FAILOVER mymaster"), "OK");
            world.run_for(45 * SECOND);
        });
    }

    #[test]
    fn two_forced_failovers_in_one_epoch_are_no_violation() {
        let mut world = world(None, "");
        let terminals = ["S1", "S2"].map(|name| world.terminal(Target::Node(name.into())).unwrap());
        terminals
            .iter()
            .for_each(|&terminal| world.type_line(terminal, "SENTINEL FAILOVER mymaster").unwrap());
        world.run_for(5 * SECOND);
        assert_eq!((leaders(&world), world.violations()), (2, &[][..]));
    }

    /// A Sentinel votes, is killed, and is asked by another candidate of that epoch.
    #[test]
    fn only_a_vote_that_could_not_be_written_is_given_again() {
        for is_read_only in [false, true] {
            let mut world = world(None, "");
            if is_read_only {
                act(&mut world, Fault::DiskReadOnly { node: "S1".into() }.lasting(SECOND));
            }
            let terminal = world.terminal(Target::Node("S1".into())).unwrap();
            let ask = |world: &mut World, id: &str| {
                say_one(world, terminal, &format!("SENTINEL is-master-down-by-addr 10.0.0.1 6379 7 {id}"))
                    .contains(id)
            };
            assert!(ask(&mut world, "first"));
            kill(&mut world, "S1", 2 * SECOND);
            world.run_for(3 * SECOND);
            assert_eq!((ask(&mut world, "second"), world.violations()), (is_read_only, &[][..]));
        }
    }
}
