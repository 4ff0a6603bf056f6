//! The clusters and runs that releases stored. The browser tests open each database too. See tests/stored/README.md.

use super::*;
use crate::engine::testing::until_started;
use serde_json::{Value as Json, json};
use std::path::{Path, PathBuf};

const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/stored");

/// Returns the folders of the clusters that have this file.
fn clusters_with(file: &str) -> Vec<PathBuf> {
    let releases = std::fs::read_dir(STORED).unwrap();
    let folders = releases.filter_map(|it| std::fs::read_dir(it.unwrap().path().join("clusters")).ok());
    folders.flatten().map(|it| it.unwrap().path()).filter(|folder| folder.join(file).is_file()).collect()
}

fn read(folder: &Path, file: &str) -> String {
    std::fs::read_to_string(folder.join(file)).unwrap()
}

fn as_json(reply: Reply) -> Json {
    match reply {
        Reply::Bytes(bytes) => json!(String::from_utf8_lossy(&bytes)),
        Reply::Status(text) => json!(text),
        Reply::Integer(n) => json!(n),
        Reply::List(items) => items.into_iter().map(as_json).collect(),
        other => panic!("{other:?}"),
    }
}

fn assert_has_the_data(engine: &mut Engine, folder: &Path) {
    let answers = read(folder, "answers.json");
    let answers: Vec<(&str, &str, Json)> = serde_json::from_str(&answers).unwrap();
    assert!(answers.len() >= 7, "{answers:?}");
    for (node, command, reply) in answers {
        let node = Some(node).filter(|node| *node != "cluster");
        assert_eq!(ask(engine, 1, node, command).map(as_json), Ok(reply), "{}: {command}", folder.display());
    }
    for n in 0..200 {
        assert_eq!(
            ask(engine, 1, None, &format!("GET key:{n}")).map(as_json),
            Ok(json!(format!("value:{n}")))
        );
    }
}

#[test]
fn a_store_with_zones_and_a_removed_node_opens_whole() {
    let folder = Path::new(STORED).join("d44620d/clusters/hosts");
    let mut engine = Engine::open_backup(&read(&folder, "indexeddb.json")).unwrap();
    until_started(&mut engine);
    assert_has_the_data(&mut engine, &folder);
    assert_eq!((engine.world().zones().len(), engine.world().node_index("C2")), (3, None));
}

#[test]
fn the_run_of_each_release_plays_to_its_end_and_takes_commands() {
    let folders = clusters_with("run.vitrine");
    assert!(folders.len() >= 9, "{folders:?}");

    for folder in folders {
        let mut engine = Engine::open_paused(&read(&folder, "run.vitrine")).unwrap();
        engine.handle(ToEngine::RunUntil { id: 0, until_us: 120_000_000, relative: false });
        while engine.advance(&|| 0.0, 1.0) {}
        let said = shown(&mut engine, 0);
        assert!(said.contains("The scenario is over"), "{}: {said}", folder.display());
        if folder.ends_with("d44620d/clusters/hosts") {
            assert_eq!(engine.now_us(), 67_530_470);
        }
        // The run already has the clients that these commands use, such as `script`.
        assert_has_the_data(&mut engine, &folder);
    }
}
