//! The faults that people use first, in everyday words.

use super::{ROWS, Row};

/// One of them.
pub struct FirstFault {
    /// The name of its [`Row`].
    row: &'static str,
    pub name: &'static str,
    /// What the button says before the name of the server.
    pub deed: &'static str,
    /// What comes of it.
    pub effect: &'static str,
}

const fn first(
    row: &'static str,
    name: &'static str,
    deed: &'static str,
    effect: &'static str,
) -> FirstFault {
    FirstFault { row, name, deed, effect }
}

/// In the order of the card.
#[rustfmt::skip] // one fault a line reads as a table
pub static FIRST: [FirstFault; 6] = [
    first("Crash (power loss)", "Cut the power", "Cut the power of", "It stops at once. What is not on its disk is gone."),
    first("Kill process", "Kill the process", "Kill the process of", "Its memory is gone. What it wrote to its files stays."),
    first("Pause", "Pause it", "Pause", "It keeps its memory, but answers nobody."),
    first("Isolate", "Isolate it", "Isolate", "No other server can reach it, but clients can."),
    first("Partition wall", "Split the network", "Split off", "The chosen servers and the others cannot reach each other."),
    first("Full disk", "Fill its disk", "Fill the disk of", "It runs on, but cannot write to its files."),
];

impl FirstFault {
    pub fn row(&self) -> &'static Row {
        ROWS.iter().find(|row| row.name == self.row).expect("each of the first faults is a row")
    }
}
