use super::*;
use crate::cluster_snapshot::Gatherer;
use crate::testing::{hash, run_to, world};
use vitrine_core::sim::ledger::{Entry, Holds, Risk, Status};
use vitrine_core::sim::sweep::RandomTest;
use vitrine_protocol::ToEngine;
use vitrine_protocol::questions::fault_summary::Replay;
use vitrine_protocol::questions::stage::writes::{Column, Transit};

const PAIR: &str =
    "nodes A1 A2\nconf A1 add \"repl-diskless-sync-delay 0\"\nconf A2 add \"replicaof 10.0.0.1 7001\"";
const CLUSTER: &str = "seed 7\ncluster shards 3 replicas 1 timeout 2s";

fn question() -> ShardWrites {
    ShardWrites { width: 40, window_us: 100_000, follows: Some(false), ..ShardWrites::default() }
}

fn shown(engine: &Engine) -> Grid {
    question().answer(engine).unwrap()
}

fn sum(columns: &[Column], count: impl Fn(&Column) -> u64) -> u64 {
    columns.iter().map(count).sum()
}

fn band(grid: &Grid) -> (&[Column], String) {
    let band = grid.band.as_ref().expect("a band");
    (&grid.columns[band.columns.clone()], band.titles[0].replace('\u{a0}', " "))
}

fn events(grid: &Grid) -> Vec<&str> {
    grid.events.iter().map(|event| &*event.text).collect()
}

fn notes(grid: &Grid, row: usize) -> [&str; 3] {
    let row = &grid.rows[row];
    [&row.network_note, &row.memory_note, &row.disk_note].map(|note| note.as_deref().unwrap_or_default())
}

/// Compares all shards with the ledger's totals, and single writes with its list. Returns the numbers of losses and of writes compared.
fn compare_with_ledger(world: &World, asked: &ShardWrites, context: &str) -> [usize; 2] {
    let follows = asked.follows == Some(true);
    let counts = world.ledger_counts().unwrap();
    let entries = world.ledger_entries(|_| true, usize::MAX);
    let mut all = Vec::new();
    let mut compared = [0, 0];
    for (shard, _) in grid(world, &question(), None).unwrap().shards {
        let grid =
            grid(world, &ShardWrites { shard: Some(shard), selected: Some(0..9), ..asked.clone() }, None)
                .unwrap();
        assert!(grid.columns.len() <= 40, "{context}");
        assert!(grid.columns.windows(2).all(|pair| pair[0].writes.end == pair[1].writes.start), "{context}");
        if grid.band.as_ref().is_some_and(|band| band.is_loss) {
            assert!(band(&grid).0.iter().all(|it| it.lost + it.stranded == it.count()), "{context}");
            compared[0] += 1;
        } else {
            assert!(follows || sum(&grid.columns, |it| it.lost + it.stranded) == 0, "{context}");
        }
        for column in grid.columns.iter().filter(|column| column.key.is_some() && column.acknowledged == 1) {
            let agrees = |entry: &Entry| {
                let has = |node: u16, place| {
                    entry.held.contains(&(world.name_of_host(node.into()).to_owned(), place))
                };
                let places = |node| {
                    [Holds::Memory, Holds::Cache, Holds::Durable].map(|place| u64::from(has(node, place)))
                };
                (entry.status == Status::Lost) == (column.lost == 1)
                    && grid
                        .rows
                        .iter()
                        .zip(&column.cells)
                        .all(|(row, it)| places(row.node) == [it.memory, it.written, it.fsynced])
            };
            let same_instant = &entries[entries.partition_point(|entry| entry.write.at_us > column.at_us)..];
            assert!(
                same_instant.iter().take_while(|it| it.write.at_us == column.at_us).any(agrees),
                "{context}: {column:?}"
            );
            compared[1] += 1;
        }
        all.extend(grid.columns);
    }
    let stranded = counts.risks.get(&Risk::Stranded).copied().unwrap_or(0);
    let acknowledged = counts.safe + counts.at_risk + counts.lost;
    assert_eq!(
        [
            sum(&all, Column::count),
            sum(&all, |it| it.acknowledged),
            sum(&all, |it| it.lost),
            sum(&all, |it| it.stranded)
        ],
        [acknowledged + counts.pending, acknowledged, counts.lost, stranded],
        "{context}"
    );
    compared
}

#[test]
fn the_view_agrees_with_the_ledger_in_sweep_seeds() {
    let [mut losses, mut writes] = [0, 0];
    let seeds = vitrine_launch::sample(
        (0..5).flat_map(|family| (0..20).map(move |seed| family * 10_000_000 + seed)),
        7,
    );
    for &seed in &seeds {
        let mut case = RandomTest::draw(seed, 1);
        case.until_us -= 35_000_000;
        case.deeds.retain(|deed| deed.at_us <= case.until_us);
        let mut world = World::new(case.setup.clone()).unwrap();
        world.keep_ledger(true);
        let gatherer = Gatherer::new(world.deployment());
        Memory::attach(&mut world, gatherer);
        let mut compare = |world: &World, follows, window_us| {
            let asked = ShardWrites { follows: Some(follows), window_us, ..question() };
            let compared =
                compare_with_ledger(world, &asked, &format!("seed {seed} at {} µs", world.now_us()));
            [losses, writes] = [losses + compared[0], writes + compared[1]];
        };
        case.play(&mut world, |world| compare(world, false, 100_000));
        compare(&world, false, 100_000);
        compare(&world, true, 100_000);
        compare(&world, true, 2_100_000);
    }
    assert!(
        losses >= seeds.len() / 5 && writes >= 50 * seeds.len(),
        "only {losses} losses and {writes} writes were compared"
    );
}

#[test]
fn writes_travel_die_with_their_master_and_stay_in_view() {
    let lines = format!(
        "{CLUSTER}\nat 9s latency B1 B2 40ms\nat 9s workload shop rate 750 reads 0%\nat 11500ms crash B1"
    );
    let mut engine = world(&lines, 11_499);
    let before = hash(&mut engine);
    let grid = shown(&engine);
    assert_eq!((hash(&mut engine), grid.shard, grid.each), (before, 1, 1));
    let (columns, title) = band(&grid);
    assert!(title.ends_with("acknowledged writes only on B1"), "{title}");
    let progress = |column: &Column| match column.cells[1].transit {
        Some(Transit::Moving(part)) => part,
        other => panic!("{other:?}"),
    };
    assert!(columns.windows(2).all(|pair| progress(&pair[0]) >= progress(&pair[1])));
    run_to(&mut engine, 25_000);
    let grid = shown(&engine);
    let lost = engine.world().ledger_counts().unwrap().lost;
    assert_eq!(band(&grid).1, format!("{lost} acknowledged writes lost"));
    assert_eq!(events(&grid)[1..], ["B1 lost power", "B2 became master"]);
    assert_eq!(notes(&grid, 0), ["", "erased by the power loss", "not fsynced in time"]);
    assert_eq!(notes(&grid, 1), ["not replicated to B2", "", ""]);
    let newest = ShardWrites { follows: None, ..question() }.answer(&engine).unwrap();
    assert!(grid.has_earlier_loss && !newest.band.unwrap().is_loss);
}

#[test]
fn a_harmless_power_loss_replaces_an_earlier_loss_and_stays_marked() {
    let lines = "nodes A1\nconf A1 add \"appendonly yes\"\nat 1s workload shop rate 200 reads 0%\n\
        at 3700ms crash A1\nat 4s start A1\nat 7s A1> CONFIG SET appendfsync always\nat 9s crash A1\nat 10s start A1";
    let automatic = ShardWrites { follows: None, window_us: 2_100_000, ..question() };
    let shows_loss = |grid: &Grid| grid.band.as_ref().is_some_and(|band| band.is_loss);
    let mut engine = world(lines, 8_000);
    assert!(shows_loss(&automatic.clone().answer(&engine).unwrap()));

    for at_ms in [10_500, 30_000] {
        run_to(&mut engine, at_ms);
        let grid = automatic.clone().answer(&engine).unwrap();
        assert!(!shows_loss(&grid) && grid.has_earlier_loss);
        assert_eq!(events(&grid), ["A1 lost power", "A1 restarted"]);
        assert_eq!(grid.events[0].at_us, 9_000_000);
        let last_before = grid.columns.iter().rfind(|column| column.at_us <= 9_000_000).unwrap();
        assert!(!last_before.is_summary && last_before.lost == 0);
    }
    assert!(shows_loss(&shown(&engine)), "the loss can still be selected");
}

#[test]
fn a_harmless_crash_is_listed_without_the_events_of_an_earlier_loss() {
    let lost = "at 1s A1> SET a 1\nat 2s kill A1\nat 3s start A1\nat 4s A1> PING";
    let saved = "at 5s A1> SET a 2\nat 6s A1> SAVE\nat 7s kill A1\nat 8s start A1";
    let engine = world(&format!("nodes A1\n{lost}\n{saved}"), 9000);
    let grid = ShardWrites { follows: None, window_us: 2_100_000, ..question() }.answer(&engine).unwrap();
    assert_eq!(grid.events.iter().map(|event| event.at_us).collect::<Vec<_>>(), [7_000_000, 8_000_000]);
    assert_eq!(grid.columns.iter().map(|column| column.lost).collect::<Vec<_>>(), [1, 0]);
}

#[test]
fn a_split_brain_strands_writes_and_the_full_sync_discards_them() {
    let lines = "at 10s partition A1\nat 10100ms A1> SET order:2 paid\nat 11s latency A2 B1 5ms\nat 11s disk-slow A1 2x\nat 18s heal\nat 31s B1> SET order:3 paid";
    let mut engine = world(&format!("{CLUSTER}\n{lines}"), 17_000);
    assert_eq!(band(&shown(&engine)).1, "1 acknowledged write missing on A2");
    run_to(&mut engine, 30_000);
    let grid = shown(&engine);
    assert_eq!(
        events(&grid),
        ["a partition cut A1 off from A2", "A2 became master", "A1 did a full sync from A2"]
    );
    assert_eq!(notes(&grid, 0), ["", "discarded in the full sync", ""]);
    run_to(&mut engine, 32_000);
    assert_eq!(shown(&engine).shard, 1, "the view follows a typed write");
}

#[test]
fn a_master_without_files_restarts_empty_and_empties_its_replica() {
    let grid = shown(&world(&format!("{PAIR}\nat 3s A1> SET a 1\nat 4s kill A1\nat 5s start A1"), 9000));
    assert_eq!(events(&grid), ["A1 was killed", "A1 restarted", "A2 did a full sync from A1"]);
    assert_eq!(notes(&grid, 0), ["", "erased with the process", "no AOF, no snapshot"]);
    assert_eq!(notes(&grid, 1), ["", "discarded in the full sync", ""]);
}

#[test]
fn a_write_reaches_the_page_cache_before_the_disk() {
    let lines = "nodes A1\nconf A1 add \"appendonly yes\"\nat 1s A1> INCR n\nat 4s A1> CONFIG SET appendfsync no\nat 4100ms A1> SET n 9";
    let grid = ShardWrites { selected: Some(1..2), ..question() }.answer(&world(lines, 4500)).unwrap();
    let places: Vec<_> = grid.columns.iter().map(|it| (it.cells[0].written, it.cells[0].fsynced)).collect();
    assert_eq!((places, &*band(&grid).1), (vec![(1, 1), (1, 0)], "1 acknowledged write not fsynced"));
    assert_eq!(
        grid.story.unwrap(),
        "SET n on A1 at 00:04.100: acknowledged. A1: in memory, written but not fsynced. Status: at risk in a power loss."
    );
}

#[test]
fn files_that_a_restart_would_ignore_or_refuse_hold_no_write() {
    for lines in [
        "at 1s A1> CONFIG SET appendonly yes\nat 2s A1> SET a 1",
        "at 1s A1> SET a 1\nat 2s A1> SAVE\nat 3s flip-bits A1 file dump.rdb at 2 bit 3",
    ] {
        assert_eq!(
            band(&shown(&world(&format!("nodes A1\n{lines}"), 5000))).1,
            "1 acknowledged write only in memory"
        );
    }
}

#[test]
fn wait_confirms_only_writes_that_a_replica_has() {
    let typed = "at 3s A1> SET a 1\nat 3100ms A1> WAIT 1 100\nat 4s cut A1 A2\nat 5s A1> SET b 1\nat 5100ms A1> WAIT 1 100\nat 6s A1> SET c 1";
    let grid = shown(&world(&format!("{PAIR}\n{typed}"), 7000));
    assert_eq!(
        grid.columns.iter().map(|it| (it.waited, it.confirmed)).collect::<Vec<_>>(),
        [(1, 1), (1, 0), (0, 0)]
    );
    let load = "at 3s latency A1 A2 40ms\nat 3s workload app pipeline 4 rate 400 reads 0% wait 1 within 200ms\nat 6s cut A1 A2";
    let grid = shown(&world(&format!("{PAIR}\n{load}"), 7000));
    assert!(grid.columns.iter().all(|it| it.confirmed <= it.cells[1].memory));
    assert!(
        sum(&grid.columns, |it| it.confirmed) > 100 && sum(&grid.columns, |it| it.waited - it.confirmed) > 10
    );
}

#[test]
fn compacted_writes_are_counted_in_a_bounded_number_of_batches() {
    let mut engine =
        world("nodes A1\nat 1s workload app rate 5000 reads 0% keys 100\nat 50s kill A1", 49_000);
    assert!(engine.world().ledger_reader().unwrap().batches().len() < 850);
    run_to(&mut engine, 51_000);
    let grid = shown(&engine);
    let lost = engine.world().ledger_counts().unwrap().lost;
    assert!(lost > 240_000 && grid.columns.len() <= 40);
    assert_eq!(sum(band(&grid).0, |it| it.lost), lost);
}

#[test]
fn slow_motion_shows_the_affected_shard_before_its_fault() {
    let mut engine = world(&format!("{CLUSTER}\nat 7s workload app rate 50\nat 9s crash C1"), 15_000);
    engine.handle(ToEngine::Replay { id: 1, how: Replay::SlowMotion });
    engine.advance(&|| 0.0, 1.0);

    assert!(engine.world().node("C1").is_some(), "the replay begins before the fault");
    assert_eq!(shown(&engine).shard, 2);
}

#[test]
fn a_replica_that_migrated_and_took_over_stays_in_the_shard_of_its_data() {
    let steps = "formed\nat 10s B2> CLUSTER REPLICATE $id(A1)\nat 24s kill A2\nat 25s crash A1";
    let engine = world(&format!("{CLUSTER}\n{steps}"), 40_000);
    assert!(Memory::cluster(engine.world()).nodes[4].master);
    let shards = Vec::from_iter(shown(&engine).shards.into_iter().map(|(_, names)| names));
    assert_eq!(shards, ["A1, A2 and B2", "B1", "C1 and C2"]);
}
