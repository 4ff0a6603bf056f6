//! What these suites share.

use vitrine_core::sim::{Scenario, World};
use vitrine_core::version::Version;

/// Plays a scenario in which every node has this version, and asserts that all that it expects holds.
#[track_caller]
pub fn plays_on(version: Version, head: &str, steps: &str) -> World {
    plays(&format!("version {}\n{head}\n{steps}", version.name()))
}

/// Plays the lines of a scenario, and asserts that all that they expect holds.
#[track_caller]
pub fn plays(lines: &str) -> World {
    let scenario = Scenario::parse(&format!("vitrine 1\n{lines}")).unwrap_or_else(|why| panic!("{why}"));
    let (world, outcome) = scenario.run(20_000_000).unwrap();
    assert!(outcome.is_ok(), "{lines}\n{outcome:#?}");
    world
}
