//! What the workloads of this world do.

use crate::panels::question::Question;
use crate::worker::engine::Engine;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use vitrine_core::sim::fault::Action;
use vitrine_core::sim::scenario::line_of;
use vitrine_core::sim::workload::stats::WorkloadStats;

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

    /// In the order in which they were first started.
    fn answer(self, engine: &Engine) -> Result<Vec<Workload>, String> {
        let world = engine.world();
        // The newest line of each name.
        let mut lines: BTreeMap<String, String> = BTreeMap::new();
        for record in world.actions().iter() {
            if let Action::StartWorkload { name, .. } = &record.action {
                lines.insert(name.clone(), line_of(&record.action));
            }
        }
        let workload = |name: String| {
            let stats = world.workload_stats(&name)?;
            let line = lines.remove(&name).unwrap_or_default();
            Some(workload(stats, name, line))
        };
        Ok(world.workloads().into_iter().filter_map(workload).collect())
    }
}

fn workload(stats: WorkloadStats, name: String, line: String) -> Workload {
    let WorkloadStats { running, pending, run, window, errors, retried, .. } = stats;
    Workload {
        name,
        state: match (running, pending) {
            (true, _) => State::Running,
            (false, 0) => State::Stopped,
            (false, _) => State::Stopping,
        },
        per_second: window.per_second,
        p50_us: window.latency.p50_us,
        p99_us: window.latency.p99_us,
        p999_us: window.latency.p999_us,
        acknowledged: run.ok,
        errors,
        retried,
        line,
    }
}
