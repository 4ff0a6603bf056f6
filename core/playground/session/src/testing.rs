//! Helpers for tests that ask an engine questions, here and in other crates.

pub use crate::engine::lesson::cheat::Cheat;
pub use crate::engine::lesson::spoil::Spoil;
pub use crate::engine::lesson::trial::{Strategy, Trial};

use crate::engine::Engine;
use crate::memory::Memory;
use std::path::{Path, PathBuf};
use vitrine_protocol::model::Cluster;
use vitrine_protocol::questions::{Question, answer_of};
use vitrine_protocol::{Answer, FromWorker, ToEngine};

/// Asks the engine as the page does.
pub fn told<Q: Question>(engine: &mut Engine, question: Q) -> Result<Q::Answer, String> {
    engine.handle(ToEngine::Ask { id: 77, question: question.into() });
    answer_of(answers(engine, 77)?).map_err(|error| error.to_string())
}

pub fn formed() -> Engine {
    let mut engine = Engine::new(11).unwrap();
    while engine.starting() {
        engine.advance(&|| 0.0, 1.0);
    }
    engine
}

/// A StatefulSet of three pods with Sentinel sidecars, on three machines.
pub const PODS: &str = include_str!("pods/sidecars.vitrine");

/// The world of [`PODS`], once they are ready.
pub fn pods() -> Engine {
    let mut engine = Engine::open(PODS).unwrap();
    crate::engine::testing::until_started(&mut engine);
    engine
}

/// Types lines into the cluster's terminal and lets a second pass.
pub fn typed(engine: &mut Engine, lines: &[&str]) {
    for line in lines {
        engine.handle(ToEngine::Type { tab: 0, line: (*line).to_owned() });
        engine.handle(ToEngine::RunUntil { id: 0, until_us: 50_000, relative: true });
        while engine.advance(&|| 0.0, 1.0) {}
    }
}

fn answers(engine: &mut Engine, wanted: u32) -> Result<Answer, String> {
    let found = engine.take_out().into_iter().find_map(|message| match message {
        FromWorker::Answer { id, result } if id == wanted => Some(result),
        _ => None,
    });
    found.expect("an answer")
}

pub fn hash(engine: &mut Engine) -> String {
    engine.handle(ToEngine::TraceHash { id: 78 });
    match answers(engine, 78) {
        Ok(Answer::Hash(hash)) => hash,
        other => panic!("{other:?}"),
    }
}

pub fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../static/lessons")
}

/// All lessons with their names, or those that `VITRINE_LESSON` names.
pub fn lessons() -> Vec<(String, String)> {
    let wanted = std::env::var("VITRINE_LESSON").unwrap_or_default();
    let entries = std::fs::read_dir(folder()).unwrap().flatten();
    let names =
        entries.filter_map(|entry| entry.file_name().to_str()?.strip_suffix(".md").map(str::to_owned));
    let mut names: Vec<String> =
        names.filter(|name| !name.starts_with("README") && name.contains(&wanted)).collect();
    names.sort();
    assert!(!names.is_empty());
    names.into_iter().map(|name| (text_of(&name), name)).map(|(text, name)| (name, text)).collect()
}

/// Some of the [`lessons`], for a test that takes long on each. It has all of them if `VITRINE_LESSON` is set, and in the release check.
pub fn sample_of_lessons() -> Vec<(String, String)> {
    let is_chosen = std::env::var_os("VITRINE_LESSON").is_some();
    vitrine_launch::sample(lessons(), if is_chosen { 1 } else { 13 })
}

pub fn text_of(name: &str) -> String {
    std::fs::read_to_string(folder().join(format!("{name}.md")))
        .unwrap_or_else(|why| panic!("{name}.md: {why}"))
}

/// The world of some lines of a scenario, at an instant.
pub fn world(lines: &str, at_ms: u64) -> Engine {
    let mut engine = Engine::open_paused(&format!("vitrine 1\n{lines}\n")).unwrap();
    run_to(&mut engine, at_ms);
    engine
}

pub fn run_to(engine: &mut Engine, at_ms: u64) {
    engine.handle(ToEngine::RunUntil { id: 0, until_us: at_ms * 1000, relative: false });
    while engine.advance(&|| 0.0, 1.0) {}
}

pub fn cluster(engine: &Engine) -> Cluster {
    Memory::cluster(engine.world())
}
