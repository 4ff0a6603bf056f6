//! The ledger is right about data that takes an unusual way: it agrees with a search at every line of the scenarios in corpus/ledger, and in
//! worlds of the sweep.

use crate::common::{found_in_model_2, run_regression};
use vitrine_core::sim::sweep::draw::draw;
use vitrine_core::sim::{Action, Scenario};

/// Plays a scenario, and gives the causes of what is lost at its end.
fn causes(text: &str) -> Vec<String> {
    let searchable = |mut world: vitrine_core::sim::World| {
        world.keep_searchable_ledger();
        world
    };
    let mut player = Scenario::parse(text).unwrap().play_in(searchable).unwrap();
    while !player.is_over() {
        let step = player.step();
        while !player.go_on(1) && player.step() == step {}
        assert_eq!(player.world().search_ledger().unwrap().differences, [""; 0], "after step {step}");
    }
    assert!(player.outcome().is_ok(), "{:#?}", player.outcome());
    assert!(player.world().search_ledger().unwrap().writes > 0);
    player.world().ledger_counts().unwrap().losses.into_iter().map(|loss| loss.cause.text).collect()
}

macro_rules! scenarios {
    ($($test:ident: $file:literal => $causes:expr;)*) => {$(
        #[test]
        fn $test() {
            let expected: &[&str] = &$causes;
            assert_eq!(causes(include_str!(concat!("../corpus/ledger/", $file, ".vitrine"))), expected);
        }
    )*};
}

scenarios! {
    a_dump_that_is_copied_back_loses_nothing: "restore" => [];
    append_only_files_that_are_copied_back_lose_nothing: "copied-aof" => [];
    an_old_dump_loses_what_came_after_it: "old-dump" =>
        ["A1 was killed and came back without the write: it had its dump.rdb replaced by monday.rdb of A1"];
    a_master_that_follows_an_empty_one_loses_all: "promoted-empty" =>
        ["m had the write and discarded it in a full sync from r"];
    the_conf_on_the_disk_says_what_comes_back: "conf-on-disk" =>
        ["A1 was killed and came back without the write: its append-only file was disabled, or was waiting for a rewrite"];
    a_reload_without_a_save_loses_the_latest: "reload" =>
        ["A1 had the write and replaced its data with its files (DEBUG RELOAD)"];
    a_write_to_a_replica_is_only_there: "writable-replica" =>
        ["r had the write and discarded it in a full sync from x"];
    a_flipped_bit_loses_one_write: "flipped-bit" =>
        ["A1 was shut down and came back without the write: bits flipped on its disk"];
    a_slow_script_is_in_the_file_at_its_end: "slow-script" =>
        ["A1 lost its power and came back without the write: the end of its append-only file was not synced"];
    a_master_without_its_cluster_owns_what_nobody_claims: "left-cluster" => [];
    a_pop_that_waited_is_a_write: "blpop" => [];
    a_restart_that_a_write_survived_is_no_cause: "stranger" =>
        ["A1 had the write and discarded it in a full sync from B1"];
    a_moved_key_takes_its_writes_along: "moved-key" => [
        "B1 was killed, and no other node has the write: its disk was wiped",
        "A1 was killed, and no other node has the write: its disk was wiped",
    ];
    a_key_that_was_not_moved_is_lost_with_its_slot: "forgotten-key" =>
        ["A1 had the write and deleted the key when another master took its slot, before the key was moved"];
}

/// These scenarios say by themselves what is right. The search knows neither FLUSHALL, RENAME nor functions.
#[test]
fn flushes_new_names_functions_and_shards_without_a_master_are_judged_right() {
    for text in [
        include_str!("../corpus/ledger/flushall.vitrine"),
        include_str!("../corpus/ledger/renamed.vitrine"),
        include_str!("../corpus/ledger/function.vitrine"),
        include_str!("../corpus/ledger/no-owner.vitrine"),
    ] {
        let (_, outcome) = Scenario::parse(text).unwrap().run(u64::MAX).unwrap();
        assert!(outcome.is_ok(), "{text}{outcome:#?}");
    }
}

#[test]
fn a_replica_lacks_the_writes_after_a_failed_select() {
    let causes = causes(include_str!("../corpus/ledger/replica-databases.vitrine"));
    assert!(causes[0].starts_with("r rejected the write"), "{causes:?}");
}

#[test]
fn a_replica_resumes_in_database_0_if_it_lacks_that_of_the_stream() {
    let causes = causes(include_str!("../corpus/ledger/stream-database.vitrine"));
    assert!(causes[0].starts_with("r rejected the write"), "{causes:?}");
}

#[test]
fn a_replica_lacks_the_writes_that_failed_on_it() {
    let causes = causes(include_str!("../corpus/ledger/replica-errors.vitrine"));
    assert!(causes[0].starts_with("r rejected the write"), "{causes:?}");
}

#[test]
fn a_start_lacks_the_writes_that_its_aof_has_for_a_missing_database() {
    assert_eq!(causes(include_str!("../corpus/ledger/aof-databases.vitrine")), [""; 0]);
    for (version, setting, commands) in [
        ("redis-7.0", "cluster-enabled yes", "SELECT 1\nA1> SET b 1"),
        ("redis-8", "cluster-enabled yes", "SELECT 1\nA1> SET b 1"),
        ("valkey-9", "cluster-enabled yes", "SELECT 1\nA1> SET b 1"),
        ("redis-7.0", "databases 4", "MOVE a 4"),
        ("redis-7.0", "databases 4", "COPY a b REPLACE DB 4"),
        ("redis-7.0", "databases 4", "SWAPDB 4 0"),
    ] {
        let conf = r#"conf A1 "port 6379\nappendonly yes""#;
        let text = format!(
            "vitrine 1\nversion {version}\nnodes A1\n{conf}\nA1> SET a 1\nA1> COPY a db DB 0\nA1> {commands}\nrun for 2s\n\
             restart A1 conf \"port 6379\\nappendonly yes\\n{setting}\"\nrun for 5s\nexpect lost 1 by discarded"
        );
        let (world, outcome) = Scenario::parse(&text).unwrap().run(u64::MAX).unwrap();
        assert!(outcome.is_ok(), "{text}{outcome:#?}");
        let cause = &world.ledger_counts().unwrap().losses[0].cause.text;
        assert!(cause.ends_with("its AOF has the write for a database that it lacks"), "{cause}");
    }
}

#[test]
fn a_failed_select_in_the_aof_spares_flushall_and_does_not_stop_the_start() {
    for (commands, check) in [("FLUSHALL", "lost 0"), ("SET b 1\nA1> MOVE b 0", "keys A1 2")] {
        let conf = r#"conf A1 "port 6379\nappendonly yes""#;
        let restart = r#"restart A1 conf "port 6379\nappendonly yes\ndatabases 4""#;
        let text = format!(
            "vitrine 1\nnodes A1\n{conf}\nA1> SET a 1\nA1> SELECT 9\nA1> {commands}\nrun for 2s\n{restart}\nrun for 2s\nexpect {check}"
        );
        let (_, outcome) = Scenario::parse(&text).unwrap().run(u64::MAX).unwrap();
        assert!(outcome.is_ok(), "{text}{outcome:#?}");
    }
}

#[test]
fn the_sweep_moves_nodes_copies_files_and_makes_replicas_by_hand() {
    let typed =
        |action: &Action, word| matches!(action, Action::TypeLine { line, .. } if line.starts_with(word));
    let kinds: [&dyn Fn(&Action) -> bool; 5] = [
        &|action| matches!(action, Action::Readdress { .. }),
        &|action| matches!(action, Action::WriteConf { .. }),
        &|action| matches!(action, Action::CopyFile { .. }),
        &|action| typed(action, "REPLICAOF"),
        &|action| typed(action, "MIGRATE"),
    ];
    let mut cases = (10_000_000..10_000_500).map(|seed| draw(seed, 1));
    for is_of_kind in kinds.iter().cycle().take(10) {
        let case = cases.find(|case| case.deeds.iter().any(|deed| is_of_kind(&deed.action))).unwrap();
        let verdict = case.run().unwrap().1;
        assert!(
            verdict.findings.is_empty() && verdict.searched.0 > 0,
            "seed {}: {verdict:?}",
            case.setup.seed
        );
    }
}

/// A short write was synced and then cut off. A loss of power would undo the cut, and bring the write back.
#[test]
fn seed_10001117() {
    assert_eq!(run_regression(found_in_model_2(10_001_117)).1.findings, []);
}
