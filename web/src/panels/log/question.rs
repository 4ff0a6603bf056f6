//! What a node logged.

use crate::panels::question::Question;
use crate::worker::engine::Engine;
use serde::{Deserialize, Serialize};

/// How many lines are told.
const LINES_MAX: usize = 200;

/// The newest lines of a node's log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Log {
    /// The node's name.
    pub node: String,
}

/// A line of a log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoggedLine {
    /// When it was written, in virtual microseconds.
    pub at_us: u64,
    /// Redis's mark for its level: `.`, `-`, `*` or `#`.
    pub mark: char,
    /// The message, without time and level.
    pub text: String,
}

impl Question for Log {
    type Answer = Vec<LoggedLine>;

    /// Oldest first.
    fn answer(self, engine: &Engine) -> Result<Vec<LoggedLine>, String> {
        let mut lines: Vec<_> = engine.world().log_after(&self.node, 0).collect();
        lines.drain(..lines.len().saturating_sub(LINES_MAX));
        let lines = lines.into_iter();
        let lines = lines.map(|l| LoggedLine { at_us: l.at_us, mark: l.level.mark(), text: l.text.clone() });
        Ok(lines.collect())
    }
}
