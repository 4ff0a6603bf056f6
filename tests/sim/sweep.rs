//! Many seeds, many faults: whatever happened to six nodes, once the faults are over they are one whole cluster again within a bound,
//! replicas equal their masters, and nothing panicked. `VITRINE_SEEDS=100..5000` sweeps more than the few of a test run.

use crate::common::*;
use std::collections::BTreeSet;
use vitrine_core::rng::Rng;
use vitrine_core::sim::check::Checks;
use vitrine_core::sim::ledger::CauseKind;
use vitrine_core::sim::sweep::draw::draw;
use vitrine_core::sim::sweep::shrink::shrink_by;
use vitrine_core::sim::sweep::{Case, Complaint, Deed, Help};
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::workload::{Keys, Pace, Workload};
use vitrine_core::sim::{
    Action, Delay, Direction, EioOn, Fault, Life, Link, Scenario, Scope, Setup, Shape, Target, Unsynced,
    World,
};

/// The cluster is whole again after this at the latest. The sum of what may follow each other: a connection's last
/// retransmission, a validity check, an election that is tried again, a resynchronisation.
const WHOLE_AFTER: u64 = 120 * SECOND;

const NAMES: [&str; 6] = ["A1", "B1", "C1", "A2", "B2", "C2"];

/// The append-only file that a node writes to.
fn aof(world: &World, name: &str) -> Option<String> {
    let view = world.view();
    let files = &view.nodes.iter().find(|n| n.name == name)?.files;
    files.iter().map(|f| &f.path).filter(|path| path.ends_with(".incr.aof")).max().cloned()
}

fn random_fault(rng: &mut Rng, world: &World, always: bool) -> Action {
    let mut pick = |n: u64| rng.below(n);
    let node = NAMES[pick(6) as usize].to_string();
    let other = NAMES[pick(6) as usize].to_string();
    let dir = [Direction::Both, Direction::Forward, Direction::Backward][pick(3) as usize];
    let all = pick(10) == 0;
    let link = Link { a: node.clone(), b: if all { "*".into() } else { other.clone() }, dir };
    let lasting = (pick(2) == 0).then(|| 1 + pick(10 * SECOND));
    let fault = match pick(43) {
        0 => Fault::Kill { node },
        1 => Fault::PowerLoss { node, unsynced: Unsynced::Lost },
        2 => Fault::PowerLoss { node, unsynced: Unsynced::Prefix },
        3 => Fault::Shutdown { node },
        4 | 5 => return Action::Start { node },
        6 => Fault::Pause { node },
        7 => return Action::Resume { node },
        8 => Fault::Cut { link },
        9 => return Action::Heal { scope: Scope::Link { a: node, b: other } },
        10 => {
            let mut groups = vec![Vec::new(), Vec::new()];
            for name in NAMES {
                groups[pick(2) as usize].push(name.to_string());
            }
            Fault::Partition { shape: Shape::Groups { groups } }
        }
        11 | 12 => return Action::Heal { scope: Scope::Network },
        13 => {
            let min_us = pick(200_000);
            Fault::Latency { link, delay: Delay::Uniform { min_us, max_us: min_us + pick(50_000) } }
        }
        14 => Fault::Loss { link, ppm: pick(300_000) as u32 },
        15 => Fault::DiskSlow { node, factor: pick(200) as u32 },
        16 => Fault::DiskStall { node },
        17 | 18 => return Action::Heal { scope: Scope::Disk { node } },
        19 => Fault::DiskFull { node, free_bytes: pick(20_000) },
        20 => Fault::DiskReadOnly { node },
        // Under everysec a failed fsync denies writes until one succeeds, and without writes there is none: Redis 7.0.15
        // stands still there, and so do we.
        // A nodes.conf that the device did not take is corrupt after a loss of power: fsyncs fail for the append-only file alone.
        21 => {
            let fsync = always && pick(2) == 0;
            let path = aof(world, &node).filter(|_| fsync);
            let count = [None, Some(1 + pick(3) as u32)][pick(2) as usize];
            let on = EioOn {
                write: pick(2) == 0 || path.is_none(),
                fsync: path.is_some(),
                path,
                count,
                read: false,
            };
            Fault::DiskEio { node, on }
        }
        22 => Fault::ClockDrift { node, rate_ppm: 300_000 + pick(2_000_000) },
        // Holes and torn pages make an append-only file that Redis refuses to load: somebody has to cut it by hand, so they are not
        // for a run that is to be whole by itself.
        23 => Fault::PowerLoss { node, unsynced: Unsynced::Lost },
        24 => Fault::PowerLoss { node, unsynced: Unsynced::Kept },
        25 => return Action::Restart { node, conf: None, empty_disk: false },
        26 => Fault::SlowCpu { node, factor: 1 + pick(50) as u32 },
        27 => Fault::Hold { link },
        28 => Fault::Bandwidth { link, bytes_per_s: 10_000 + pick(1_000_000) },
        29 => Fault::Duplicate { link, ppm: 1 + pick(500_000) as u32 },
        30 => Fault::Reorder { link, ppm: 1 + pick(500_000) as u32, by_us: 1 + pick(500_000) },
        31 => Fault::Latency { link, delay: Delay::Pareto { least_us: pick(10_000), alpha_milli: 1_100 } },
        32 => Fault::Latency { link, delay: Delay::Normal { mean_us: pick(100_000), sd_us: pick(100_000) } },
        33 => Fault::Partition { shape: Shape::Minority },
        34 => Fault::Partition { shape: Shape::Majority },
        35 => Fault::Partition {
            shape: [Shape::Halves, Shape::Bridge { node: Some(node) }][pick(2) as usize].clone(),
        },
        36 => Fault::ClockFreeze { node, wall_only: pick(2) == 0 },
        // A device that lies takes a node's nodes.conf back to a time when it was something else: nothing heals that by itself.
        37 => Fault::DiskEio { node, on: EioOn { write: true, count: Some(1), ..EioOn::default() } },
        38 => return Action::ResetConnections { link, channel: None },
        39..42 => {
            let in_flight = world.view().in_flight;
            let Some(message) = in_flight.first().map(|m| m.id) else { return Action::Start { node } };
            return match pick(4) {
                0 => Action::DropMessage { message, reset: false },
                1 => Action::DropMessage { message, reset: true },
                2 => Action::DuplicateMessage { message },
                _ => Action::DelayMessage { message, by_us: pick(5 * SECOND) },
            };
        }
        _ => Fault::ClockJump { node, delta_us: pick(4_000_000) as i64 - 2_000_000 },
    };
    Action::Fault { fault, for_us: lasting }
}

/// What keeps the cluster from being whole; `None` if nothing does.
fn trouble(world: &World) -> Option<String> {
    for entry in &world.view().nodes {
        let name = &entry.name;
        let Some(node) = world.node(name) else { return Some(format!("{name}: {:?}", entry.process)) };
        let (status, cluster) = (node.status(), node.cluster_view()?);
        if status.loading || !cluster.ok || cluster.slots_assigned != 16384 || cluster.nodes.len() != 6 {
            return Some(format!(
                "{name}: loading {}, ok {}, {} slots, knows {}",
                status.loading,
                cluster.ok,
                cluster.slots_assigned,
                cluster.nodes.len()
            ));
        }
        if let Some(master) = &status.master {
            let at = world.view().nodes.iter().find(|n| n.ip == master.host).map(|n| n.name.clone())?;
            let theirs = world.node(&at)?.status();
            if !master.up || theirs.keys != status.keys {
                return Some(format!(
                    "{name} follows {at}: up {}, {} keys of {}",
                    master.up, status.keys, theirs.keys
                ));
            }
        }
    }
    None
}

fn sweep(seed: u64) {
    let mut rng = Rng::new(seed ^ 0x5eed);
    let mut setup = Setup::six_nodes(seed);
    let always = rng.below(2) == 0;
    if always {
        setup.nodes.iter_mut().for_each(|n| n.conf.push_str("appendfsync always\n"));
    }
    let mut world = World::new(setup).unwrap();
    world.run_until(15 * SECOND);
    assert!(world.formation().unwrap().done_at_us.is_some(), "seed {seed}: {:?}", world.formation());
    // A replica that loses its CLUSTER REPLICATE with the power needs an operator: see the test below.
    for name in NAMES {
        act(&mut world, Action::SyncDisk { node: name.to_string() });
    }
    let terminal = world.terminal(Target::Cluster).unwrap();
    for i in 0..40 {
        for _ in 0..rng.below(3) {
            let _ = world.act(random_fault(&mut rng, &world, always));
        }
        for k in 0..5 {
            world.type_line(terminal, &format!("SET key:{}:{k} {i}", rng.below(50))).unwrap();
            world.type_line(terminal, &format!("RPUSH list:{k} {i}")).unwrap();
        }
        world.run_for(rng.below(3 * SECOND));
        if rng.below(10) == 0 {
            heal(&mut world);
        }
    }
    act(&mut world, Action::Interrupt { terminal });
    heal(&mut world);
    let end = world.now_us();
    while let Some(what) = trouble(&world) {
        // A shutdown waits for replicas and a process may find out late that its disk failed: they end after the faults did.
        for name in NAMES {
            if world.view().nodes.iter().any(|n| n.name == name && matches!(n.process, Life::Exited { .. })) {
                act(&mut world, Action::Start { node: name.to_string() });
            }
        }
        if world.now_us() > end + WHOLE_AFTER {
            let mut text =
                format!("seed {seed}: not whole {} s after the last fault: {what}\n", WHOLE_AFTER / SECOND);
            for a in world.actions().iter().filter(|a| !matches!(a.action, Action::TypeLine { .. })) {
                text += &format!("{:>12} {:?}\n", a.at_us, a.action);
            }
            for name in NAMES {
                let lines: Vec<_> = world.log_after(name, 0).collect();
                for line in lines.iter().rev().take(40).rev() {
                    text += &format!("{name} {:>12} {}\n", line.at_us, line.text);
                }
            }
            panic!("{text}");
        }
        world.run_for(SECOND);
    }
}

fn heal(world: &mut World) {
    act(world, Action::Heal { scope: Scope::Everything });
    assert!(world.active_faults().is_empty());
    for name in NAMES {
        // What ended by itself, because its disk failed, is nobody's fault to end.
        let gone = |n: &NodeEntry| n.name == name && !n.process.has_process();
        if world.view().nodes.iter().any(gone) {
            act(world, Action::Start { node: name.to_string() });
        }
    }
}

#[test]
fn after_the_faults_the_cluster_is_whole() {
    let range = std::env::var("VITRINE_SEEDS").unwrap_or_else(|_| "0..20".to_string());
    let (from, to) = range.split_once("..").unwrap();
    for seed in from.parse().unwrap()..to.parse().unwrap() {
        sweep(seed);
    }
}

/// What `cargo xtask sweep` runs by the thousand.
#[test]
fn a_seed_of_the_sweep_is_one_run_and_holds() {
    let run = || draw(2, 1).run().unwrap().1;
    let verdict = run();
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(verdict.operations > 100);
    assert_eq!(verdict, run());
}

/// CLUSTER REPLICATE is not synced to nodes.conf. Who loses it with the power is a master without slots again; redis-server 7.0.15 was seen to
/// do the same, given an old nodes.conf: it imports the slots of the keys in its files, and these get no new owner by themselves.
#[test]
fn a_replica_that_forgot_that_it_is_one_never_follows_a_failover() {
    for synced in [false, true] {
        let mut setup = Setup::cluster(7, 3, 2, 2000);
        setup.nodes.iter_mut().for_each(|n| n.conf.push_str("appendfsync always\n"));
        let mut world = World::new(setup).unwrap();
        world.run_until(15 * SECOND);
        if synced {
            act(&mut world, Action::SyncDisk { node: "B2".into() });
        }
        let terminal = world.terminal(Target::Cluster).unwrap();
        for i in 0..40 {
            world.type_line(terminal, &format!("SET key:{i} 1")).unwrap();
            world.run_for(50_000);
        }
        act(&mut world, Fault::PowerLoss { node: "B2".into(), unsynced: Unsynced::Lost }.lasting(SECOND));
        world.run_for(10 * SECOND);
        let log = |line: &str| world.log_after("B2", 0).any(|l| l.text.contains(line));
        assert_eq!(log("Setting it to importing state"), !synced);
        act(&mut world, Fault::Kill { node: "B1".into() }.lasting(10 * SECOND));
        world.run_for(120 * SECOND);
        let down: Vec<&str> = world
            .setup()
            .nodes
            .iter()
            .map(|n| n.name.as_str())
            .filter(|name| !world.node(name).unwrap().cluster_view().unwrap().ok)
            .collect();
        assert_eq!(down, if synced { &[][..] } else { &["B2"] });
    }
}

/// A master without replicas that is to have one refuses every write, and such a run shows nothing. (Seed 7003383.)
#[test]
fn only_masters_with_replicas_are_asked_for_them() {
    let mut asked = 0;
    for case in (0..2000).map(|seed| draw(seed, 1)) {
        if case.setup.nodes.iter().any(|node| node.conf.contains("min-replicas-to-write")) {
            asked += 1;
            assert!(case.setup.nodes.iter().any(|node| node.name.ends_with('2')), "{:?}", case.setup);
        }
    }
    assert!(asked > 100);
}

/// The smallest seed whose case has one server that syncs everything before it answers, with honest disks.
fn one_server_that_promises() -> Case {
    (0..).map(|seed| draw(seed, 1)).find(|case| case.ordered && case.deeds.len() > 10).unwrap()
}

/// A disk that lies, planted among the faults of a case that knows nothing of it: both who reads and who counts see it, and what is left
/// of the case is what it takes.
#[test]
fn what_a_lying_disk_loses_is_found_and_made_small() {
    let mut case = one_server_that_promises();
    assert!(case.run().unwrap().1.findings.is_empty());
    let node = || "A1".to_string();
    case.deeds.retain(|deed| !(20 * SECOND..40 * SECOND).contains(&deed.at_us));
    for (at_us, action) in [
        (20 * SECOND, Action::Heal { scope: Scope::Everything }),
        (20 * SECOND, Action::Start { node: node() }),
        (25 * SECOND, Fault::FsyncLies { node: node() }.lasting(10 * SECOND)),
        (30 * SECOND, Fault::PowerLoss { node: node(), unsynced: Unsynced::Lost }.lasting(SECOND)),
    ] {
        case.deeds.push(Deed { at_us, action });
    }
    case.deeds.sort_by_key(|deed| deed.at_us);
    let (_, verdict) = case.run().unwrap();
    let found: BTreeSet<Complaint> = verdict.findings.iter().map(|finding| finding.what).collect();
    assert_eq!(found, BTreeSet::from([Complaint::BrokenPromise, Complaint::NoOrder]), "{verdict:#?}");
    assert!(verdict.lost[&CauseKind::LyingDisk] > 0);

    for what in [Complaint::BrokenPromise, Complaint::NoOrder] {
        let shrunk = shrink_by(&case, what, 200).unwrap();
        assert!(shrunk.verdict.findings.iter().any(|finding| finding.what == what));
        let left: Vec<&Action> = shrunk.case.deeds.iter().map(|deed| &deed.action).collect();
        let lies = |a: &&Action| matches!(a, Action::Fault { fault: Fault::FsyncLies { .. }, .. });
        let power = |a: &&Action| matches!(a, Action::Fault { fault: Fault::PowerLoss { .. }, .. });
        let load = |a: &&Action| matches!(a, Action::StartWorkload { .. });
        let count = |want: &dyn Fn(&&Action) -> bool| left.iter().filter(|a| want(a)).count();
        assert_eq!([count(&lies), count(&power), count(&load), left.len()], [1, 1, 1, 3], "{left:#?}");
        assert!(shrunk.case.until_us < case.until_us);
    }
}

fn complaints(case: &Case) -> BTreeSet<Complaint> {
    case.run().unwrap().1.findings.iter().map(|finding| finding.what).collect()
}

#[test]
fn a_run_in_which_nothing_was_acknowledged_fails() {
    let mut case = one_server_that_promises();
    case.deeds.retain(|deed| matches!(deed.action, Action::StartWorkload { .. }));
    case.setup.nodes[0].conf.push_str("\nuser default on nopass -@all\n");
    assert!(complaints(&case).contains(&Complaint::Idle));
}

#[test]
fn a_run_whose_cluster_never_forms_fails() {
    let mut case = Case {
        setup: Setup::six_nodes(1),
        deeds: Vec::new(),
        until_us: SECOND,
        ..one_server_that_promises()
    };
    case.setup.nodes[0].conf.push_str("\nrename-command CLUSTER \"\"\n");
    assert!(complaints(&case).contains(&Complaint::NotFormed));
}

/// Plays what the sweep printed, with everybody watching. Its last line, the hash, was another engine's.
fn judge(text: &str) {
    let mut player = Scenario::parse(text)
        .unwrap()
        .play_in(|mut world| {
            world.keep_ledger(true);
            world.check(Some(Checks {
                reload_period_us: SECOND,
                digest_period_us: SECOND,
                ..Checks::default()
            }));
            world
        })
        .unwrap();
    assert!(player.go_on(20_000_000));
    let mut world = player.into_host();
    world.check_now();
    assert!(world.violations().is_empty(), "{:#?}", world.violations());
    let losses = world.ledger_summary().unwrap().losses;
    assert!(losses.iter().all(|loss| loss.cause.kind != CauseKind::Unknown), "{losses:#?}");
}

/// Found by the check of reloads: what came in the turn in which a rewrite began was in no file.
#[test]
fn seed_77() {
    judge(include_str!("../corpus/scenarios/sweep-77.vitrine"));
}

/// Found by the ledger, which had no cause for a loss: the writes of a deposed master were kept one by one no more when its data
/// went for another's snapshot.
#[test]
fn seed_158() {
    judge(include_str!("../corpus/scenarios/sweep-158.vitrine"));
}

/// Found by the ledger, which had no cause for a loss: a small snapshot was loaded within one turn, and nobody saw the old data go.
#[test]
fn seed_139() {
    judge(include_str!("../corpus/scenarios/sweep-139.vitrine"));
}

/// A replica that was never synchronised takes over with another shard's data, and is started again with it: it holds that shard's slots for
/// being imported, notes no new owner of them, and says for ever that the cluster is down, until an operator frees them. (Seed 334 of
/// ten minutes.)
#[test]
fn slots_that_a_master_imports_for_ever_are_freed_by_an_operator() {
    let mut case = draw(2, 1);
    case.setup = Setup::six_nodes(2);
    case.node_timeout_ms = 5000;
    case.honest = true;
    let mut formed = World::new(case.setup.clone()).unwrap();
    formed.run_until(15 * SECOND);
    let id = |node: &str| formed.node(node).unwrap().cluster().unwrap().myself().name;
    let replicate = |terminal: u32, node: &str| {
        let line = format!("CLUSTER REPLICATE {}", id(node));
        Action::TypeLine { terminal, line }
    };
    let workload =
        Workload { clients: 4, pace: Pace::Open { per_second: 200 }, read_percent: 0, ..Workload::default() };
    let start = Action::StartWorkload { name: "load".into(), workload: Box::new(workload) };
    let kill = |node: &str| Fault::Kill { node: node.into() }.now();
    let restart = Action::Restart { node: "C2".into(), conf: None, empty_disk: false };
    let start_node = |node: &str| Action::Start { node: node.into() };
    let deeds = [
        (15_000, start),
        (20_000, Action::StopWorkload { name: "load".into() }),
        (20_000, kill("A2")),
        (20_000, Fault::Cut { link: Link::both("C2", "A1") }.now()),
        (20_000, replicate(5, "A1")),
        (20_300, kill("A1")),
        (40_000, Action::Heal { scope: Scope::Everything }),
        (40_000, start_node("A1")),
        (40_000, start_node("A2")),
        // The master that it left has a replica again, to fail over to.
        (50_000, replicate(3, "C1")),
        (70_000, restart),
        (80_000, kill("C1")),
        (100_000, start_node("C1")),
    ];
    case.deeds = deeds.map(|(at_ms, action)| Deed { at_us: at_ms * 1000, action }).into();
    case.until_us = 100 * SECOND;
    let (world, verdict) = case.run().unwrap();
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert_eq!(verdict.helped.keys().collect::<Vec<_>>(), [&Help::ImportingStays]);
    let causes = world.ledger_summary().unwrap().losses;
    assert!(causes.iter().any(|loss| loss.cause.kind == CauseKind::NeverSynced), "{causes:?}");
}

/// A master whose BGSAVE failed refuses even PING until one succeeds, and its replica never comes back by itself. (Seed 8010284.)
#[test]
fn a_master_that_could_not_save_is_told_to_by_an_operator() {
    let mut case = draw(2, 1);
    case.setup = Setup::six_nodes(2);
    case.node_timeout_ms = 5000;
    case.honest = true;
    let on = EioOn { write: true, ..EioOn::default() };
    let deeds = [
        (15, Fault::DiskEio { node: "C1".into(), on }.lasting(5 * SECOND)),
        (16, Action::TypeLine { terminal: 2, line: "BGSAVE".into() }),
        (25, Fault::Kill { node: "C2".into() }.lasting(SECOND)),
    ];
    case.deeds = deeds.map(|(at_s, action)| Deed { at_us: at_s * SECOND, action }).into();
    case.until_us = 30 * SECOND;
    assert_eq!(case.setup.nodes[2].name, "C1");
    let verdict = case.run().unwrap().1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert_eq!(verdict.helped, [(Help::SaveErrorStays, 1)].into());
}

/// Where clients read from replicas, the sweep counts how stale that was: who reads from a master of which none was lost, never.
#[test]
fn stale_reads_from_replicas_are_counted() {
    let deed = |at_s: u64, action: Action| Deed { at_us: at_s * SECOND, action };
    let mut case = draw(2, 1);
    case.setup = Setup::six_nodes(2);
    for read_from_replicas in [false, true] {
        let workload = Workload {
            clients: 4,
            pace: Pace::Open { per_second: 200 },
            keys: Keys { count: 20, prefix: "w0:".into(), ..Keys::default() },
            read_from_replicas,
            ..Workload::default()
        };
        let start = Action::StartWorkload { name: "load".into(), workload: Box::new(workload) };
        // What a master says reaches its replica late.
        let delay = Delay::Uniform { min_us: 50_000, max_us: 100_000 };
        let late = Fault::Latency { link: Link::one_way("A1", "A2"), delay }.now();
        case.deeds = vec![deed(15, start), deed(15, late)];
        case.until_us = 30 * SECOND;
        let verdict = case.run().unwrap().1;
        assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
        let reads = verdict.replica_reads;
        if read_from_replicas {
            assert!(
                reads.stale > 10 && reads.stale < reads.reads / 2 && reads.worst_us < SECOND,
                "{reads:?}"
            );
        } else {
            assert_eq!(reads.reads, 0);
        }
    }
}

/// Found by the ledger, which had no cause for a loss that was none: a replica was given the rest of its master's stream and TAKEOVER in
/// one turn, and the ledger counted that rest to the stream that it began.
#[test]
fn seed_8535() {
    let verdict = run_regression(draw(8535, 1)).1;
    assert!(verdict.findings.is_empty() && verdict.lost.is_empty(), "{verdict:?}");
}

/// A replica began 4,000 full resynchronisations, and the ledger forgot over them how a minority master's writes were lost.
#[test]
fn seed_139_of_ten_minutes() {
    let verdict = run_regression(draw(139, 10)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// A replica forked on a processor 22,000 times as slow: that takes two minutes, and the cluster is not whole before.
#[test]
fn seed_7662() {
    let verdict = run_regression(draw(7662, 1)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// Two votes of one turn leave in the order of their connections. The epochs do not fall; each is voted in once.
#[test]
fn seed_2679() {
    let verdict = run_regression(draw(2679, 1)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// A slow disk answers, and in the same turn a pipeline goes on behind its WAIT: the ledger took the reply to the first write for one to the
/// second, which a loss of power took before it was synced.
#[test]
fn seed_8013667() {
    let verdict = run_regression(draw(8_013_667, 1)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// A master restarts with a full disk: an automatic rewrite began before its append-only file was open, and left a manifest without the data.
#[test]
fn seed_8017539() {
    let verdict = run_regression(draw(8_017_539, 1)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// An fsync fails, the process ends and starts again, and the power goes later: the file has a hole where Linux forgot the pages. That is for
/// an operator to repair, so the world is not judged for it.
#[test]
fn seed_8110716() {
    let (world, verdict) = run_regression(draw(8_110_716, 1));
    let text = world.log_after("A1", 0).last().unwrap().text.clone();
    assert!(text.contains("redis-check-aof --fix"), "{text}");
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// A replica flushed its data for its master's snapshot and could not read that. It then went on from its old offset, without the data, at a
/// master that had the same history.
#[test]
fn seed_8119346() {
    let verdict = run_regression(draw(8_119_346, 1)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// A promoted replica loses a slot to its old master, which has a lower epoch: a bug of Redis 7.0.15 that the engine shares.
#[test]
fn seed_12004279() {
    let verdict = run_regression(found_in_model_2(12_004_279)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert_eq!(verdict.helped, [(Help::OwnSlotForgotten, 1)].into());
}

/// A node gets another address while the cluster is still being formed.
#[test]
fn seed_12014475() {
    let verdict = run_regression(found_in_model_2(12_014_475)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}

/// Of that seed only a manual failover, which also comes before the cluster is formed.
#[test]
fn a_cluster_is_formed_although_a_replica_takes_over_meanwhile() {
    let mut case = found_in_model_2(12_014_475);
    case.deeds
        .retain(|deed| matches!(&deed.action, Action::TypeLine { line, .. } if line == "CLUSTER FAILOVER"));
    case.deeds.truncate(1);
    let (world, verdict) = run_regression(case.clone());
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(world.formation().unwrap().done_at_us > Some(case.deeds[0].at_us));
    assert!(world.log_after("D2", 0).any(|line| line.text.contains("Failover election won")));
}

/// A loss of power tears a nodes.conf of more than one page, which Redis 7.0.15 overwrites in place.
#[test]
fn seed_12011885() {
    let (world, verdict) = run_regression(found_in_model_2(12_011_885));
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(world.node("A3").is_none());
    assert!(world.read_file("A3", "cluster-node-7.conf").unwrap().len() > 4096);
}

/// A deposed master loses its slots in two steps, and deletes keys at the first without telling its replica.
#[test]
fn seed_12015701() {
    let (world, verdict) = run_regression(found_in_model_2(12_015_701));
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    let differing: BTreeSet<&str> = world.violations().iter().map(|violation| &*violation.node).collect();
    assert_eq!(differing, ["C1"].into());
}

/// The only node moves before it has answered anybody.
#[test]
fn seed_12013925() {
    let verdict = run_regression(found_in_model_2(12_013_925)).1;
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(verdict.searched.0 > 0);
}

/// A master deletes the keys of a slot that was taken from it, and finds them in its append-only file after a restart. A loss of
/// power after that is not why they are lost.
#[test]
fn seed_13006333() {
    let (_, verdict) = run_regression(found_in_model_2(13_006_333));
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(verdict.lost.contains_key(&CauseKind::Discarded));
}

/// A master whose BGSAVE has failed becomes a replica, and goes on refusing the PING of its own replicas.
#[test]
fn seed_13008092() {
    let (_, verdict) = run_regression(found_in_model_2(13_008_092));
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
    assert!(verdict.helped.contains_key(&Help::SaveErrorStays));
}

/// A rewrite empties the temporary file that a dead process has left, and renames it. Its old commands must not come back.
#[test]
fn seed_13010958() {
    let (_, verdict) = run_regression(found_in_model_2(13_010_958));
    assert!(verdict.findings.is_empty(), "{:?}", verdict.findings);
}
