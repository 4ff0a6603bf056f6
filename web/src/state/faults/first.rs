//! The most common faults, which are listed first.

use super::{Row, ToolId, row_of};

/// A common fault, with its button text.
pub struct FirstFault {
    /// The tool of its [`Row`].
    pub tool: ToolId,
    /// The label of the button. `{}` stands for the servers' names.
    pub deed: &'static str,
    /// A description of its effect.
    pub effect: &'static str,
}

const fn first(tool: ToolId, deed: &'static str, effect: &'static str) -> FirstFault {
    FirstFault { tool, deed, effect }
}

/// The common faults, in the order in which the Break card lists them.
#[rustfmt::skip] // one fault a line reads as a table
pub static FIRST: [FirstFault; 6] = [
    first(ToolId::CutPower, "Cut power to {}", "Data that is not on disk is lost."),
    first(ToolId::Kill, "Kill the process on {}", "Its memory is lost. Its files survive."),
    first(ToolId::Pause, "Pause {}", "It keeps its memory but stops responding."),
    first(ToolId::Isolate, "Isolate {}", "No other server can reach it, but clients can."),
    first(ToolId::Partition, "Partition {} from the rest", "The two sides cannot reach each other. Clients reach both."),
    first(ToolId::FullDisk, "Fill the disk on {}", "It runs, but cannot write to its files."),
];

impl FirstFault {
    pub fn row(&self) -> &'static Row {
        row_of(self.tool)
    }
}
