//! The scenarios, saved runs, links, directives and fault search replays of every release still work. See tests/stored/README.md.

use redis::TypedCommands;
use std::path::Path;
use std::time::Duration;
use vitrine::{Invariant, Search, Servers};
use vitrine_core::sim::World;
use vitrine_core::sim::language::Scenario;
use vitrine_core::sim::testbed::{Options, Shape, Testbed};

fn read(file: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stored").join(file))
        .expect(file)
}

#[track_caller]
fn run(scenario: &Scenario) -> World {
    let (world, outcome) = scenario.run(1_000_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:#?}");
    world
}

#[track_caller]
fn hash_of(text: &str) -> u64 {
    run(&Scenario::parse(text).unwrap()).hash()
}

/// Checks a written scenario against the hash that its release's `vitrine run --format json` printed.
fn assert_keeps_its_hash(name: &str, text: &str, hash: u64) {
    let scenario = Scenario::parse(text).unwrap();
    let world = run(&scenario);
    assert_eq!(world.hash(), hash, "{name}");
    assert_eq!(hash_of(&scenario.to_text()), hash, "{name}, as printed now");
    assert_eq!(hash_of(&Scenario::of(&world).unwrap().to_text()), hash, "{name}, as saved now");
}

#[test]
fn the_runs_of_21f5954_keep_their_hashes() {
    for (name, hash) in [
        ("comments", 0x31657a720608f550),
        ("cost-model-1", 0x12b0c1612542f41d),
        ("cost-model-2", 0x4a7b6cff2ad516e7),
        ("dns", 0xea7ef5171f3034f0),
        ("every-start", 0x3122e3aed66adbb3),
        ("gaps-and-labels", 0x22c4597ed75ae991),
        ("kubernetes", 0x8502733055506faf),
        ("machines", 0x9d156c7c95cde523),
        ("sentinel", 0x6821671e88425f60),
        ("versions", 0x37c1f45671e2785a),
    ] {
        // These are no recordings, so they need the release's default model. A later `cost-model` line overrides it.
        let text = read(&format!("21f5954/runs/{name}.vitrine"));
        assert_keeps_its_hash(name, &text.replacen("vitrine 1\n", "vitrine 1\ncost-model 2\n", 1), hash);
        assert_eq!(
            hash_of(&read(&format!("21f5954/runs/{name}.saved.vitrine"))),
            hash,
            "{name}, as saved then"
        );
    }
}

#[test]
fn the_runs_of_4e898c8_keep_their_hashes() {
    for (name, hash) in [
        ("full-syncs", 0x48214a4d45fd0e5b),
        ("killed-master-delivers", 0xf50848f9add1b32b),
        ("kubernetes", 0x733255550b9d8a78),
        ("managed", 0xf1222f10a03a9114),
        ("sentinel", 0xc12da2b306b1459a),
    ] {
        assert_keeps_its_hash(name, &read(&format!("4e898c8/runs/{name}.vitrine")), hash);
    }
}

#[test]
fn the_runs_of_b17a129_keep_their_hashes() {
    for (name, hash) in [
        ("atomic-migration", 0xce5b21e381e33130),
        ("containers", 0x31e592592139238a),
        ("install", 0x23fa03f39c503ec8),
        ("loss", 0xf397d2679ac43d95),
        ("managed", 0x01984a473a5f41ae),
        ("managed-parameters", 0x6397992e3ac06dfd),
        ("pods", 0xf73e29ec189fb381),
        ("suspend", 0x0daf84e3ba4faed8),
    ] {
        assert_keeps_its_hash(name, &read(&format!("b17a129/runs/{name}.vitrine")), hash);
        assert_eq!(
            hash_of(&read(&format!("b17a129/runs/{name}.saved.vitrine"))),
            hash,
            "{name}, as saved then"
        );
    }
}

#[test]
fn the_saved_runs_of_c3b4b3b_pass_their_checks() {
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stored/c3b4b3b/runs")).unwrap();
    let files = Vec::from_iter(files.map(|file| file.unwrap().path()));
    assert!(files.len() >= 11, "{files:?}");

    for file in files {
        // A recording ends with `expect hash`.
        let scenario = Scenario::parse(&std::fs::read_to_string(&file).unwrap()).unwrap();
        let (_, outcome) = scenario.run(1_000_000).unwrap();
        assert!(outcome.is_ok() && outcome.held > 0, "{}: {outcome:#?}", file.display());
    }
}

#[test]
fn a_link_keeps_the_model_of_its_release() {
    for (release, hash) in
        [("21f5954", 0x439503bde6de1b95), ("4e898c8", 0xf1222f10a03a9114), ("b17a129", 0xd8640957a28c98e4)]
    {
        let opened = Scenario::from_link(read(&format!("{release}/shared.link")).trim()).unwrap();
        assert_eq!(opened.warning, None, "{release}");
        assert_eq!(run(&opened.scenario).hash(), hash, "{release}");
    }
}

#[test]
fn the_first_link_opens_its_scenario() {
    let opened = Scenario::from_link(read("d44620d/shared.link").trim()).unwrap();
    // The link keeps its model, and the text is a new run.
    let text = read("d44620d/shared.vitrine").replacen("vitrine 1\n", "vitrine 1\ncost-model 2\n", 1);
    assert_eq!(
        Scenario { engine: None, ..opened.scenario }.to_text(),
        Scenario::parse(&text).unwrap().to_text()
    );
}

#[test]
fn every_directive_is_still_known() {
    let assert_known = |options: Options, names: &str| {
        let mut server = Testbed::new(&options).unwrap();
        for name in names.lines() {
            let reply = server.command(None, &["CONFIG", "GET", name]).unwrap().to_string();
            assert!(reply.starts_with(&format!("1) \"{name}\"")), "{name}: {reply}");
        }
    };

    assert_known(Options::new(Shape::Single), &read("d44620d/directives.txt"));
    // A line such as `# valkey-9` selects the version for the names below it.
    for section in read("21f5954/directives.txt").split("# ").skip(1) {
        let (version, names) = section.split_once('\n').unwrap();
        assert_known(Options::new(Shape::Single).with_version(version.parse().unwrap()), names);
    }
}

/// Users copy a `replay` call and the IDs of accepted failures from a fault search's report into their tests.
#[test]
fn a_stored_replay_repeats_its_failure_and_the_stored_ids_accept_it() -> vitrine::Result<()> {
    let order = |search: &Search| {
        let workload = |servers: &Servers| {
            let mut redis = servers.connect().with_timeout(Duration::from_millis(500));
            for order in 0..5 {
                while redis.sadd("orders", order).is_err() {
                    servers.sleep(Duration::from_secs(1));
                }
                servers.sleep(Duration::from_millis(100));
            }
            Ok(())
        };
        search.run(workload, |servers, ()| match servers.connect().scard("orders")? {
            5 => Ok(()),
            count => Err(vitrine::Error::new(format!("only {count} orders are left"))),
        })
    };

    let search = Servers::single().search().invariants([Invariant::NoLostWrites]);
    let replay = search.replay(7, ["at 250ms crash redis for 2s"]);
    let report = order(&replay).unwrap_err().to_string();
    assert!(report.contains("orders are left"), "{report}");
    order(&replay.expected(["invariant-caac5e: lost(no-files)", "no-lost-writes: lost(no-files)"]))
}
