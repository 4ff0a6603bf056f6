//! What the tests of membership and failover share.

use vitrine_core::sim::{Scenario, World};
use vitrine_core::version::Version;

/// Six nodes with a node timeout of 1 s.
pub const SIX: &str = "cluster shards 3 replicas 1 timeout 1s";
/// The same with the timeout of the lessons, for rules that need a node not to be pinged for a while.
pub const SLOW_SIX: &str = "cluster shards 3 replicas 1 timeout 5s";

/// The lines that bring a cluster up, with the key `color` on A1 and its replicas.
pub fn settled(version: Version, head: &str) -> String {
    format!(
        "version {}\n{head}\nformed\nconf all add \"repl-diskless-sync-delay 0\"\nexpect whole within 10s\n\
         A1> SET color blue\nexpect ok\nrun for 3s",
        version.name()
    )
}

/// Asserts that all expectations hold on one version, and all but the one in the last line on another. Returns the first run.
#[track_caller]
pub fn ends_differently(holds_on: Version, fails_on: Version, head: &str, steps: &str) -> World {
    let text = format!("vitrine 1\n{}\n{steps}", settled(fails_on, head));
    let (_, outcome) = Scenario::parse(&text).unwrap_or_else(|why| panic!("{why}")).run(20_000_000).unwrap();
    let failed: Vec<usize> = outcome.failures.iter().map(|failure| failure.line as usize).collect();
    assert!(outcome.refused.is_none() && failed == [text.lines().count()], "{text}\n{outcome:#?}");
    plays_settled(holds_on, head, steps)
}

/// Plays steps on a settled cluster, and asserts that all expectations hold and no checker objects.
#[track_caller]
pub fn plays_settled(version: Version, head: &str, steps: &str) -> World {
    let world = crate::common::plays(&format!("{}\n{steps}", settled(version, head)));
    assert_eq!(world.checker().violations(), []);
    world
}
