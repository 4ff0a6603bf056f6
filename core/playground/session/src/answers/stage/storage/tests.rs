//! The Storage view agrees with what a server does with its memory and files.

use super::rdb::HEAD_LEN;
use super::server;
use crate::cluster_snapshot::Gatherer;
use crate::engine::Engine;
use crate::memory::Memory;
use crate::testing::{formed, hash, run_to, told, typed, world};
use vitrine_core::sim::sweep::RandomTest;
use vitrine_core::sim::world::World;
use vitrine_core::sim::{Action, Fault};
use vitrine_protocol::model::storage::{DataFile, Removal, Startup};
use vitrine_protocol::questions::stage::storage::*;
use vitrine_report::{NodeId, node_ids};

const AOF: &str = "nodes A1\nconf A1 \"port 7001\\nappendonly yes\\nappendfsync no\"";

fn at(engine: &mut Engine, at_ms: u64) -> Server {
    run_to(engine, at_ms);
    let before = hash(engine);
    let server = told(engine, Storage::default()).unwrap().remove(0);
    assert_eq!(hash(engine), before);
    server
}

fn key<'a>(server: &'a Server, name: &str) -> &'a KeyRow {
    server
        .keys
        .iter()
        .find(|key| key.name == name)
        .unwrap_or_else(|| panic!("no {name} in {:?}", server.keys))
}

fn listed(commands: &Commands) -> Vec<(&str, u64)> {
    commands.last.iter().map(|it| (it.text.as_str(), it.times)).collect()
}

#[test]
fn every_type_is_readable_and_typed_keys_come_first() {
    let engine = &mut world("nodes A1\nat 100ms workload app rate 500 reads 0%", 1000);
    typed(
        engine,
        &["HSET h mug 2", "RPUSH l a b", "SADD s x", "ZADD z 1.5 m", "XADD x * k v", "SET t 1 EX 9"],
    );
    let server = at(engine, 2000);
    let rows = server.keys[..6].iter().map(|key| format!("{} {}", key.value.kind, key.value.items.join("|")));
    assert_eq!(
        Vec::from_iter(rows),
        ["string 1", "stream k v", "zset m 1.5", "set x", "list a|b", "hash mug 2"]
    );
    assert!(matches!(server.keys[0].ttl_ms, Some(8000..9000)) && server.keys.len() == ROWS_MAX);
}

#[test]
fn a_removed_key_stays_for_a_while_with_its_cause() {
    let lines = "nodes A1\nconf A1 add \"maxmemory-policy allkeys-lru\"\nat 1s A1> MSET idle 1 deleted 2\n\
        at 1100ms A1> SET brief 3 PX 200\nat 2s A1> DEL deleted\nat 3s A1> CONFIG SET maxmemory 1";
    let engine = &mut world(lines, 0);
    let server = at(engine, 4000);
    assert_eq!(
        ["brief", "deleted", "idle"].map(|name| key(&server, name).removal),
        [Removal::Expired, Removal::Other, Removal::Evicted].map(Some)
    );
    assert_eq!(at(engine, 70_000).keys, []);
}

#[test]
fn a_key_deleted_during_evictions_is_not_called_evicted() {
    let lines = "nodes A1\nconf A1 add \"maxmemory 1500kb\\nmaxmemory-policy allkeys-lru\"\n\
        at 100ms workload app rate 1000 keys 50000 values 1KiB reads 0%\nat 3s A1> SET a 1\nat 3010ms A1> DEL a";
    let server = at(&mut world(lines, 0), 3500);
    assert!(server.usage.as_ref().unwrap().evicted > 1000);
    assert_eq!(key(&server, "a").removal, Some(Removal::Other));
}

#[test]
fn a_power_loss_drops_the_page_cache_and_a_kill_does_not() {
    let lines = format!(
        "{AOF}\nat 1s A1> INCR n\nat 1100ms A1> INCR n\nat 2s disk-sync A1\nat 3s A1> SET color red\n\
         at 4s kill A1\nat 5s crash A1\nat 6s start A1"
    );
    let engine = &mut world(&lines, 0);
    for at_ms in [3500, 4500] {
        let aof = at(engine, at_ms).aof.unwrap();
        assert_eq!(listed(&aof.synced), [("SELECT 0", 1), ("INCR n", 2)]);
        assert_eq!((listed(&aof.cached), aof.dropped.len), (vec![("SET color red", 1)], 0));
    }

    let server = at(engine, 7000);
    assert_eq!(key(&server, "color").removal, Some(Removal::NotLoaded));
    let aof = server.aof.unwrap();
    assert_eq!((listed(&aof.dropped), aof.cached.len), (vec![("SET color red", 1)], 0));
}

#[test]
fn a_lying_disk_is_not_believed() {
    let lines =
        format!("{AOF}\nat 1s A1> SET a 1\nat 2s fsync-lies A1\nat 3s A1> BGREWRITEAOF\nat 4s A1> SET b 2");
    let aof = at(&mut world(&lines, 0), 5000).aof.unwrap();
    assert!(aof.is_base_cached && aof.synced.len == 0, "{aof:?}");
}

#[test]
fn an_aof_without_its_base_is_damaged() {
    let lines = format!("{AOF}\nat 1s kill A1\nat 2s delete-file A1 appendonlydir/appendonly.aof.1.base.rdb");
    let engine = &mut world(&lines, 0);
    assert_eq!([1500, 2500].map(|at_ms| at(engine, at_ms).aof.unwrap().is_damaged), [false, true]);
}

#[test]
fn a_rewrite_folds_the_commands_into_a_snapshot() {
    let lines = format!(
        "{AOF}\nat 100ms workload app rate 5000 keys 1 reads 0% operations 3000\nat 3s A1> BGREWRITEAOF"
    );
    let engine = &mut world(&lines, 0);
    let before = at(engine, 2000).aof.unwrap();
    assert!(before.cached.has_unread && !before.cached.is_torn && before.cached.last.len() == ROWS_MAX);

    let after = at(engine, 4000).aof.unwrap();
    assert_eq!((after.replaced_len, after.base.unwrap().keys, after.cached.len), (before.len, Some(1), 0));
}

#[test]
fn memory_is_compared_with_the_snapshot() {
    use SnapshotDiff::*;
    let engine = &mut world("nodes A1\nconf A1 add \"save 900 1\"", 1000);
    typed(
        engine,
        &["MSET color blue same 1 old 1", "HSET h a 1 b 2", "SAVE", "DEL old", "SET new 1", "SET color red"],
    );
    let rdb = at(engine, 3000).rdb;
    let rows = rdb.file.unwrap().rows;
    assert_eq!(
        Vec::from_iter(rows.iter().map(|row| (row.name.as_str(), row.diff))),
        [("color", Differs), ("new", Unsaved), ("old", OnlySaved), ("h", Same), ("same", Same)]
    );
    assert!(matches!(rdb.next_save, NextSave::Due { in_s: 898..=900, seconds: 900, changes: 1 }));
}

#[test]
fn a_save_rule_without_changes_is_always_due() {
    let server = at(&mut world("nodes A1\nconf A1 \"save 60 0\"", 0), 4000);
    assert!(
        matches!(server.rdb.next_save, NextSave::Due { seconds: 60, changes: 0, .. }),
        "{:?}",
        server.rdb
    );
}

#[test]
fn a_start_follows_redis_conf_and_not_config_set() {
    let server = at(&mut world("nodes A1\nat 1s A1> CONFIG SET appendonly yes masterauth hunter2", 0), 5000);
    assert_eq!(server.next_start.unwrap().file, DataFile::Rdb);
    let changes = server.changed_settings.iter().map(|it| format!("{} {} {}", it.name, it.running, it.next));
    assert_eq!(Vec::from_iter(changes), ["appendonly yes no", "masterauth (hidden) \"\""]);
}

#[test]
fn nothing_is_claimed_of_the_unread_part_of_a_snapshot() {
    let lines = "nodes A1\nconf A1 add \"enable-debug-command yes\"\nat 1s A1> DEBUG POPULATE 40000\n\
        at 2s A1> SET zebra 1\nat 3s A1> SAVE";
    let file = at(&mut world(lines, 0), 5000).rdb.file.unwrap();
    assert!(file.len > 8 * HEAD_LEN && file.keys.is_none(), "{file:?}");
    assert_eq!(Vec::from_iter(file.rows.iter().map(|row| row.diff)), [SnapshotDiff::Same; ROWS_MAX]);
}

#[test]
fn keys_and_values_are_cut_to_one_short_line() {
    let long = "x".repeat(5000);
    let server = at(&mut world(&format!("nodes A1\nat 1s A1> SET \"<b>\\n{long}\" {long}"), 0), 2000);
    let row = &server.keys[0];
    assert!(
        row.name.starts_with("<b>·x") && row.name.ends_with('…') && row.value.items[0].len() < 60,
        "{row:?}"
    );
}

#[test]
fn the_view_follows_a_redirect_and_shows_a_stale_replica() {
    let engine = &mut formed();
    run_to(engine, 15_000);
    typed(engine, &["SET foo blue", ":cut C1 C2", "SET foo red"]);
    let pair = told(engine, Storage { node: None, scope: Scope::Pair }).unwrap();
    let row =
        |server: &Server| (server.node, server.keys[0].value.items.concat(), server.keys[0].differs_in_pair);
    assert_eq!(Vec::from_iter(pair.iter().map(row)), [(2, "red".into(), true), (5, "blue".into(), true)]);
    assert_eq!([&pair[0].changed_settings[..], &pair[1].changed_settings[..]].concat(), []);
}

/// How many restarts were compared with the view, by what they loaded.
#[derive(Debug, Default)]
struct Compared {
    aof: u32,
    rdb: u32,
    nothing: u32,
    not_started: u32,
    values: u32,
}

/// Kills and starts a node in a copy, and compares its log and its keys with what the view said.
fn compare_with_restart(world: &World, index: NodeId, compared: &mut Compared) {
    let name = world.name_of_host(index);
    let context = format!("seed {}, {name} at {} µs", world.setup().seed, world.now_us());
    let view = server(world, index, None).unwrap();
    let Some(next) = view.next_start else { return };

    let mut copy = world.clone();
    let logged = copy.log_after(name, 0).next_back().map_or(0, |line| line.number);
    // The first fails if the node is down already.
    let _ = copy.act(Action::Fault { fault: Fault::Kill { node: name.into() }, for_us: None });
    copy.act(Action::Start { node: name.into() }).expect(&context);
    let start = |copy: &World| Memory::of(copy).storage.nodes[index as usize].start;
    while start(&copy).is_none() && copy.now_us() < world.now_us() + 1_000_000 && copy.step().is_some() {}
    // A damaged file or a faulty disk can prevent the start.
    let Some(Startup { keys, .. }) = start(&copy) else {
        compared.not_started += 1;
        return;
    };
    let after = server(&copy, index, None).unwrap();

    let has_logged = |text: &str| copy.log_after(name, logged).any(|line| line.text.contains(text));
    let expected = [DataFile::Aof, DataFile::Rdb].map(|file| next.exists && next.file == file);
    let is_empty_aof = expected[0] && view.aof.is_some_and(|aof| aof.len == Some(0));
    let loaded =
        [has_logged("DB loaded from append only file") || is_empty_aof, has_logged("DB loaded from disk")];
    assert_eq!(loaded, expected, "{context}");

    if !next.exists {
        assert_eq!(keys, 0, "{context}");
        compared.nothing += 1;
    } else if next.file == DataFile::Aof {
        compared.aof += 1;
    } else {
        let file = view.rdb.file.unwrap();
        assert!(file.keys.is_none_or(|saved| saved == keys), "{context}: {keys} keys, {file:?}");
        for row in after.rdb.file.unwrap().rows {
            assert!(matches!(row.diff, SnapshotDiff::Same | SnapshotDiff::Unknown), "{context}: {row:?}");
            compared.values += 1;
        }
        compared.rdb += 1;
    }
}

#[test]
fn a_restart_loads_what_the_view_says_in_100_sweep_seeds() {
    let mut compared = Compared::default();
    for seed in (0..5).flat_map(|family| (0..20).map(move |seed| family * 10_000_000 + seed)) {
        let mut case = RandomTest::draw(seed, 1);
        case.until_us -= 45_000_000;
        let mut world = World::new(case.setup.clone()).unwrap();
        let gatherer = Gatherer::new(world.deployment());
        Memory::attach(&mut world, gatherer);
        case.play(&mut world, |_| {});

        for index in node_ids(&world).filter(|&index| super::holds_data(&world, index)) {
            compare_with_restart(&world, index, &mut compared);
        }
    }
    println!("{compared:?}");
    assert!(compared.not_started < 40, "{compared:?}");
    assert!(
        compared.aof > 100 && compared.rdb > 20 && compared.nothing > 5 && compared.values > 100,
        "{compared:?}"
    );
}

#[test]
fn a_hole_from_a_failed_fsync_is_found_far_from_the_end() {
    let events = "at 1s workload app rate 50 values 4KiB reads 0%\nat 2500ms disk-errors A1 fsync times 1\n\
                  at 9s workload app stop\nat 13s crash A1";
    let mut engine = world(&format!("nodes A1\nconf A1 \"port 7001\\nappendonly yes\"\n{events}"), 1);
    let aof = at(&mut engine, 12_000).aof.unwrap();
    assert!(aof.cached.len > 2 * aof.synced.len && aof.synced.len > 0, "{aof:?}");
    assert!(aof.has_hole && at(&mut engine, 15_000).aof.unwrap().has_hole);
}

#[test]
fn a_value_of_a_workload_names_its_writer() {
    let events = "at 1s workload app clients 1 keys 1 operations 1 reads 0%\nat 3s A1> APPEND s:0 !";
    let mut engine = world(&format!("{AOF}\n{events}"), 1);
    let server = at(&mut engine, 2_000);
    assert_eq!(key(&server, "s:0").value.items, ["(client 0, request 1)"]);
    assert_eq!(server.aof.unwrap().cached.last.last().unwrap().text, "SET s:0 (client 0, request 1)");
    assert!(key(&at(&mut engine, 4_000), "s:0").value.items[0].ends_with("xx!"));
}

#[test]
fn syncing_a_disk_does_not_select_its_server() {
    let engine = &mut world("nodes A1 B1\nat 1s disk-sync B1\nat 3s pause B1", 0);
    assert_eq!(at(engine, 2000).node, 0);
    assert_eq!(at(engine, 4000).node, 1);
}
