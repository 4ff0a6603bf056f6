//! The state of one run. `injection` advances it, and `diagnose` reads it.
//!
//! A run injects one failure (its `Case`) into a copy (its `Session`) of the settled simulation (the
//! `Baseline`).

use crate::baseline::Baseline;
use crate::case::Case;
use crate::measurement::Symptom;
use crate::probe::Session;
use vitrine_core::sim::World;
use vitrine_experiment::health::Problem;
use vitrine_experiment::scale::{machine, restarts_after_kill};
use vitrine_report::audit::{Failure, TargetKind};
use vitrine_report::{NodeId, SECOND_US};

/// The virtual time between two checks of the world's state.
pub const TICK_US: u64 = SECOND_US / 2;
/// How long replicas are disconnected in a short break.
pub const BREAK_US: u64 = 5 * SECOND_US;

/// What blocks the writes of a shard.
pub struct Blockage {
    pub symptom: Symptom,
    /// The blockage may end by itself, because another election can still succeed.
    pub is_transient: bool,
}

/// A run in progress, with what it has observed.
pub struct Trial<'a> {
    pub baseline: &'a Baseline,
    pub case: &'a Case,
    pub session: Session,
    /// When the failure ended.
    pub end_us: u64,
    /// What still blocked writes at that time.
    pub blockages: Vec<Blockage>,
    /// An election had to be repeated.
    pub was_election_repeated: bool,
    /// The shards whose isolated master still accepted writes at the end of the partition.
    pub split: Vec<usize>,
    /// The nodes that exited because their disk was full.
    pub exited: Vec<NodeId>,
    /// What did not recover.
    pub problems: Vec<Problem>,
    /// What kept a drain or a reboot from finishing.
    pub obstacles: Vec<Symptom>,
}

impl Trial<'_> {
    pub fn world(&self) -> &World {
        &self.session.lab.world
    }

    pub fn now_us(&self) -> u64 {
        self.session.lab.now_us()
    }

    /// Returns whether a node is one of those that fail.
    pub fn hits(&self, node: NodeId) -> bool {
        self.case.failure != Failure::Save && self.case.nodes.contains(&node)
    }

    /// Returns whether the nodes come back at once, so that no failover is expected.
    pub fn is_restart(&self) -> bool {
        // A promoted replica's files matter only if it returns as the master.
        let is_brief = self.case.is_promoted && self.case.failure == Failure::PowerLoss;
        let is_quick = self.case.failure == Failure::QuickRestart || self.is_supervised_kill();
        is_quick || self.case.kind == TargetKind::All || is_brief || self.case.failure.is_planned()
    }

    /// Returns whether a supervisor starts the killed node before the others can notice.
    pub fn is_supervised_kill(&self) -> bool {
        let world = self.baseline.world();
        let is_quick = |&node: &NodeId| {
            let delay_us = machine(world, node).supervisor.map_or(0, |it| it.backoff_us);
            let is_soon = delay_us <= self.baseline.layout.wait_us().max(SECOND_US);
            world.is_pod(node) || restarts_after_kill(world, node) && is_soon
        };
        self.case.failure == Failure::Kill && self.case.nodes.iter().all(is_quick)
    }

    /// Returns whether a cluster node has lost its nodes.conf with its disk.
    pub fn has_new_id(&self, node: NodeId) -> bool {
        let is_member = self.baseline.world().node_at(node).is_some_and(|server| server.cluster().is_some());
        self.case.failure == Failure::LostDisk && self.hits(node) && is_member
    }
}
