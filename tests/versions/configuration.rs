//! The directives, defaults and INFO of each version.

use crate::common::plays_on;
use vitrine_core::version::Version;

#[test]
fn valkey_has_a_larger_backlog() {
    for (version, bytes) in [(Version::Redis72, 1 << 20), (Version::Valkey9, 10 << 20)] {
        let world = plays_on(version, "nodes A1", "run for 1s");
        assert_eq!(world.node("A1").unwrap().config().repl_backlog_size, bytes);
    }
}
