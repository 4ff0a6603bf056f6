//! What the release d44620d stored and shared.

use super::*;
use crate::engine::testing::until_started;
use serde_json::{Value as Json, json};

const STORE: &str = include_str!("../../../../../tests/corpus/browser/d44620d.json");
const ANSWERS: &str = include_str!("../../../../../tests/corpus/browser/d44620d-answers.json");
const RUN: &str = include_str!("../../../../../tests/corpus/browser/d44620d-run.vitrine");

fn as_json(reply: Reply) -> Json {
    match reply {
        Reply::Bytes(bytes) => json!(String::from_utf8_lossy(&bytes)),
        Reply::Integer(n) => json!(n),
        Reply::List(items) => items.into_iter().map(as_json).collect(),
        other => panic!("{other:?}"),
    }
}

fn assert_has_the_data(engine: &mut Engine) {
    let answers: [(&str, &str, Json); 7] = serde_json::from_str(ANSWERS).unwrap();
    for (node, command, reply) in answers {
        let node = Some(node).filter(|node| *node != "cluster");
        assert_eq!(ask(engine, 1, node, command).map(as_json), Ok(reply), "{command}");
    }
    for n in 0..200 {
        assert_eq!(
            ask(engine, 1, None, &format!("GET key:{n}")).map(as_json),
            Ok(json!(format!("value:{n}")))
        );
    }
}

#[test]
fn the_store_of_the_third_release_opens_whole() {
    let mut engine = Engine::open_backup(STORE).unwrap();
    until_started(&mut engine);
    assert_has_the_data(&mut engine);
    assert_eq!((engine.world().zones().len(), engine.world().node_index("C2")), (3, None));
}

#[test]
fn the_run_of_the_third_release_plays_to_its_end_and_takes_commands() {
    let mut engine = Engine::open(RUN, true).unwrap();
    engine.handle(ToEngine::RunUntil { id: 0, until_us: 100_000_000, relative: false });
    while engine.advance(&|| 0.0, 1.0) {}
    let said = shown(&mut engine, 0);
    assert!(said.contains("The scenario is over") && engine.now_us() == 67_530_470, "{said}");
    // The run has the clients `script` and `script-A3` already.
    assert_has_the_data(&mut engine);
}
