//! What the workloads of this world do.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Asks for the state and the figures of every workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Workloads;

/// What came of a workload.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Workload {
    /// As in `workload NAME`.
    pub name: String,
    /// Whether it goes on.
    pub state: State,
    /// Operations a second over the last ten seconds.
    pub per_second: f64,
    /// Half of the answers came within this over the same time, in microseconds.
    pub p50_us: u64,
    /// 99 of 100 did.
    pub p99_us: u64,
    /// 999 of 1,000 did.
    pub p999_us: u64,
    /// Operations acknowledged since it was started.
    pub acknowledged: u64,
    /// Errors by kind.
    pub errors: BTreeMap<String, u64>,
    /// What was tried again, by kind.
    pub retried: BTreeMap<String, u64>,
    /// The line that started it last.
    pub line: String,
}

/// Whether a workload goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// Its clients begin new operations.
    Running,
    /// It begins nothing more, and waits for answers.
    Stopping,
    /// It has ended.
    Stopped,
}

impl Question for Workloads {
    type Answer = Vec<Workload>;
}
