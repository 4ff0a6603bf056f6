//! What is drawn over time: operations a second, latencies, memory, replication.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// The lines of all charts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charts {
    /// Of the whole run; otherwise of its last minutes.
    pub whole: bool,
}

/// Lines over the same instants.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Lines {
    /// Whether they begin where the run does.
    pub is_all: bool,
    /// The instants, in virtual seconds.
    pub at_s: Vec<u64>,
    /// The lines, with a value for each instant.
    pub lines: Vec<ChartLine>,
}

/// One quantity over time, of the workloads or of a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChartLine {
    /// What it counts.
    pub what: Quantity,
    /// Which of the lines of that chart it is: `p99`, a node's name.
    pub name: String,
    /// One value for each instant, oldest first.
    pub values: Vec<f64>,
}

/// What a chart shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Quantity {
    /// Operations of the workloads, a second.
    Operations,
    /// How long their clients waited, in microseconds.
    Latency,
    /// The memory of nodes, in bytes.
    Memory,
    /// Their replication offsets, in bytes.
    Offset,
    /// How far they are behind their masters, in bytes.
    Lag,
}

impl Question for Charts {
    type Answer = Lines;
}
