//! What the tests of membership and failover share.

use vitrine_core::sim::{Scenario, World};
use vitrine_core::version::Version;

/// Six nodes with a node timeout of 1 s.
pub const SIX: &str = "cluster shards 3 replicas 1 timeout 1s";
/// The same with the timeout of the lessons, for rules that need a node not to be pinged for a while.
pub const SLOW_SIX: &str = "cluster shards 3 replicas 1 timeout 5s";

/// The lines that bring a cluster up, and write the key `color`. With three shards, A1 has it.
pub fn settled(version: Version, head: &str) -> String {
    format!(
        "version {}\n{head}\nformed\nconf all add \"repl-diskless-sync-delay 0\"\nexpect whole within 10s\n\
         cluster> SET color blue\nexpect ok\nrun for 3s",
        version.name()
    )
}

/// Asserts that all expectations hold on one version, and all but the one in the last line on another. Returns the first run.
#[track_caller]
pub fn ends_differently(holds_on: Version, fails_on: Version, head: &str, steps: &str) -> World {
    let text = format!("vitrine 1\n{}\n{steps}", settled(fails_on, head));
    let scenario = Scenario::parse(&text).unwrap_or_else(|why| panic!("{why}"));
    let (_, outcome) = scenario.run(20_000_000).unwrap();
    let failed: Vec<usize> = outcome.failures.iter().map(|failure| failure.step).collect();
    assert!(outcome.refused.is_none() && failed == [scenario.steps.len() - 1], "{text}\n{outcome:#?}");
    plays_settled(holds_on, head, steps)
}

/// Plays steps on a settled cluster, and asserts that all expectations hold and no checker objects.
#[track_caller]
pub fn plays_settled(version: Version, head: &str, steps: &str) -> World {
    let world = crate::common::plays(&format!("{}\n{steps}", settled(version, head)));
    assert_eq!(world.violations(), []);
    world
}
