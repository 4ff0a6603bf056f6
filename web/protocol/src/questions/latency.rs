//! How long a node takes: what its clients waited, its slow log, and what LATENCY says.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// How long a node takes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    /// The node's name.
    pub node: String,
}

/// A node's latencies. All times are virtual.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Latencies {
    /// How long the clients of workloads waited, in the last ten seconds.
    pub waits: Waits,
    /// From how many microseconds on a command comes into the slow log; none if it is off.
    pub slow_from_us: Option<u64>,
    /// The slow log, newest first.
    pub slow: Vec<SlowCommand>,
    /// What LATENCY LATEST has.
    pub events: Vec<LatencyEvent>,
    /// What LATENCY HISTOGRAM has.
    pub commands: Vec<CommandLatency>,
    /// What LATENCY DOCTOR says.
    pub doctor: String,
}

/// Answers by how long clients waited for them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Waits {
    /// Half of the answers came within this, in microseconds.
    pub p50_us: u64,
    /// 99 of 100 did.
    pub p99_us: u64,
    /// Up to how many microseconds, and how many answers; the shortest waits first.
    pub bars: Vec<(u64, u64)>,
}

/// An entry of the slow log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SlowCommand {
    /// How long it took.
    pub took_us: u64,
    /// The command with its arguments.
    pub line: String,
    /// Who asked for it, by address.
    pub client: String,
}

/// A kind of event that takes time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LatencyEvent {
    /// As LATENCY LATEST names it.
    pub name: String,
    /// How long the latest took, in milliseconds.
    pub latest_ms: u64,
    /// How long the worst took.
    pub worst_ms: u64,
}

/// How long the calls of a command took.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CommandLatency {
    /// As INFO names it, in lower case.
    pub name: String,
    /// How often it was called.
    pub calls: u64,
    /// Half of the calls took no longer, in microseconds.
    pub p50_us: Option<u64>,
    /// 99 of 100 took no longer.
    pub p99_us: Option<u64>,
}

impl Question for Latency {
    type Answer = Latencies;
}
