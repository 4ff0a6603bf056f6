//! Which engine a scenario was made with.
//!
//! The engine is named by what it does: [`engine_hash`] is the hash of the golden run (tests/sim/golden.rs), a drill that forms a
//! cluster, writes, loses power, fails over, is parted and healed. It changes when the engine behaves in another way, and not
//! when a comment is mended. A link of another engine opens, with a warning: its run may differ. A scenario that
//! was made of a run ends in `expect hash`, so a run that does differ is found out in any case.

use serde::Serialize;
use std::fmt;

/// The hash of the golden run, as the test of it writes it down.
const GOLDEN: &str = include_str!("engine_hash.txt");

/// What this engine does, as a number: engines with the same number run a scenario alike, as far as the golden run tells.
pub fn engine_hash() -> u64 {
    u64::from_str_radix(GOLDEN.trim(), 16).unwrap_or_default()
}

/// The four bytes of an engine's hash that a link has.
pub(super) fn mark(hash: u64) -> u32 {
    (hash >> 32) as u32 ^ hash as u32
}

/// The warning, if a mark is not this engine's.
pub(super) fn other(made_with: u32) -> Option<OtherEngine> {
    let here = mark(engine_hash());
    (made_with != here).then_some(OtherEngine { made_with, here })
}

/// A scenario was made with an engine that behaves in another way: the run may differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct OtherEngine {
    /// The mark of the engine that it was made with.
    pub made_with: u32,
    /// The mark of this engine.
    pub here: u32,
}

impl fmt::Display for OtherEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this scenario was created with another version of the engine ({:08x}, here {:08x}): it may run differently",
            self.made_with, self.here
        )
    }
}
