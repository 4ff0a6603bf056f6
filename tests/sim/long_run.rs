//! A run can go on all day: what remembers its past stays small, and the totals stay right.

use crate::common::SECOND;
use std::collections::BTreeMap;
use vitrine_core::sim::ledger::{CauseKind, Status, UNFOLDED_US};
use vitrine_core::sim::scenario::{Console, Host, parse_line};
use vitrine_core::sim::timeline::{Limits, Timeline};
use vitrine_core::sim::{Setup, World};

fn run(host: &mut impl Host, line: &str) {
    Console::default()
        .carry_out(host, &parse_line(line).unwrap())
        .unwrap_or_else(|why| panic!("{line}: {why}"));
}

/// The counts of the ledger, and the lost writes by their cause.
fn totals(world: &World) -> ([u64; 3], BTreeMap<CauseKind, u64>) {
    let summary = world.ledger_counts().unwrap();
    let mut causes = BTreeMap::new();
    summary.losses.iter().for_each(|loss| *causes.entry(loss.cause.kind).or_default() += loss.count);
    ([summary.safe, summary.at_risk, summary.lost], causes)
}

/// How a write is, and why.
type Fate = (Status, Option<CauseKind>);

/// What the ledger says of the calls of the workload: how many are lost, and for each that is kept, how it is and why.
fn fates(world: &World) -> (u64, Vec<Option<Fate>>) {
    let report = world.calls(world.callers()[0].client).unwrap();
    let fates =
        report.calls().map(|call| report.fate(call).map(|(status, why)| (status, why.map(|why| why.kind))));
    (report.tally().lost, fates.collect())
}

#[test]
fn a_folded_ledger_says_what_one_says_that_keeps_everything() {
    let mut folded = World::new(Setup::cluster(3, 3, 1, 1000)).unwrap();
    let mut whole = folded.clone();
    folded.keep_ledger(true);
    // This one is never folded.
    whole.keep_searchable_ledger();
    let mut worlds = [folded, whole];
    let both = |worlds: &mut [World; 2], line: &str, seconds: u64| {
        for world in worlds {
            let is_replica = world.node("B1").is_none_or(|node| node.status().master.is_some());
            run(world, &line.replace("MASTER", if is_replica { "B2" } else { "B1" }));
            world.run_for(seconds * SECOND);
        }
    };
    both(&mut worlds, "heal", 10);
    both(&mut worlds, "workload app clients 2 rate 5 keys 40 reads 0%", 20);
    for round in 0..200 {
        let node = ["A1", "B1", "C1", "A2", "B2", "C2"][round % 6];
        let fault = match round % 5 {
            _ if round == 10 => "move-slots 0-300 to MASTER".to_owned(),
            _ if round == 190 => "move-slots 1000-1500 to MASTER".to_owned(),
            0 | 1 => format!("crash {node} for 300ms"),
            2 => format!("kill {node} for 3s"),
            3 => format!("cut {node} * for 3s"),
            _ => format!("crash {node} for 3s"),
        };
        both(&mut worlds, &fault, 6);
        if round % 20 == 19 {
            assert_eq!(totals(&worlds[0]), totals(&worlds[1]), "after round {round}");
        }
    }
    let [folded, whole] = &worlds;
    assert_eq!(folded.hash(), whole.hash());
    assert_eq!(fates(folded), fates(whole));
    let first_loss_us = folded.ledger_counts().unwrap().losses[0].first_us;
    assert!(first_loss_us < folded.now_us() - UNFOLDED_US, "no loss is old enough to be folded");
    let lost = |world: &World| world.ledger_entries(|status| status == Status::Lost, 10_000).len();
    assert_eq!(lost(folded), lost(whole));
    let listed = worlds.each_ref().map(|world| world.ledger_writes().len());
    assert!(3 * listed[0] < 2 * listed[1], "{listed:?} writes are kept one by one");

    // Folded writes can still be lost.
    let before = totals(folded).0[2];
    for world in &mut worlds {
        ["kill A1", "kill A2", "wipe A1", "wipe A2"].into_iter().for_each(|line| run(world, line));
    }
    let [folded, whole] = worlds.each_ref().map(totals);
    assert_eq!(folded, whole);
    assert!(folded.0[2] > before + 500, "{folded:?}");
}

#[test]
fn append_only_files_take_a_part_of_their_length() {
    let mut timeline = Timeline::new(World::new(Setup::six_nodes(1)).unwrap());
    timeline.run_for(15 * SECOND);
    run(&mut timeline, "workload app rate 400 keys 50 values 4KiB reads 0%");
    // The last second may not be fsynced yet.
    timeline.run_for(21 * SECOND);
    let files: usize = timeline.world().durable_images().values().flatten().map(|(_, file)| file.len()).sum();
    let view = timeline.view();
    assert!(files > 60 << 20 && view.world_len < files / 2, "{files} bytes of files: {view:?}");
    // A node that starts from such a file finds everything in it.
    run(&mut timeline, "workload app stop");
    timeline.run_for(2 * SECOND);
    let digest = timeline.world().node("A1").unwrap().digest();
    run(&mut timeline, "crash A1 for 100ms");
    timeline.run_for(3 * SECOND);
    assert_eq!(timeline.world().node("A1").unwrap().digest(), digest);
}

#[test]
fn when_memory_is_short_the_far_past_pays_and_the_near_past_stays_near() {
    let limits = Limits { replay_steps: 500, checkpoints_len_max: 3 << 20 };
    let mut timeline = Timeline::with_limits(World::new(Setup::six_nodes(2)).unwrap(), limits);
    timeline.listen(100);
    timeline.keep_ledger(true);
    timeline.run_until(100 * SECOND);
    let hash = timeline.world().hash();
    timeline.run_until(900 * SECOND);
    let view = timeline.view();
    assert!(view.checkpoints_len <= limits.checkpoints_len_max, "{view:?}");
    let kept = &view.branches[0].checkpoints_us;
    for back_s in [10, 30, 100, 300] {
        let at_us = (900 - back_s) * SECOND;
        let from_us = kept.iter().rfind(|&&kept_us| kept_us <= at_us).unwrap();
        assert!(at_us - from_us < 4 * back_s * SECOND, "{back_s} s back: {kept:?}");
    }
    timeline.go_to(100 * SECOND);
    assert_eq!(timeline.world().hash(), hash);
}

/// Six nodes under load, with memory for three checkpoints beside the first.
fn with_room_for_three(replay_steps: u64) -> Timeline {
    let limits = Limits { replay_steps, ..Limits::default() };
    let mut timeline = Timeline::with_limits(World::new(Setup::six_nodes(2)).unwrap(), limits);
    timeline.run_until(8 * SECOND);
    run(&mut timeline, "workload app rate 500 keys 1000 reads 0%");
    timeline.run_for(8 * SECOND);
    let before = timeline.view();
    timeline.run_for(8 * SECOND);
    let after = timeline.view();
    let made = after.branches[0].checkpoints_us.len() - before.branches[0].checkpoints_us.len();
    timeline.limit_checkpoints((after.checkpoints_len - before.checkpoints_len) / made * 7 / 2);
    timeline
}

#[test]
fn the_last_moments_keep_their_checkpoint_when_only_a_few_fit() {
    // With the second limit the keys say how far apart checkpoints are made: about two seconds, and less than the limit allows.
    for (replay_steps, way_us_max) in [(4000, 2 * SECOND), (16_000, 5 * SECOND)] {
        let mut timeline = with_room_for_three(replay_steps);
        for _ in 0..100 {
            timeline.run_for(SECOND / 3);
            let (kept, now_us) = (&timeline.view().branches[0].checkpoints_us, timeline.world().now_us());
            let from_us = kept.iter().rfind(|&&kept_us| kept_us < now_us - SECOND / 2).unwrap();
            assert!(now_us - from_us < way_us_max, "half a second before {now_us}: {kept:?}");
        }
    }
}
