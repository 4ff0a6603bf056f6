//! What a run of a runbook has observed about the servers so far. This module has only the state, which is
//! collected in `Judge`. The modules of `judge` update it, and derive findings from it.
//!
//! Nodes are identified by number, and a `line` is a line of the runbook, with 0 for none.

pub mod commands;
mod containers;
pub mod evictions;
pub mod lockouts;
pub mod node_state;
pub mod pods;
pub mod problems;
pub mod recovery;
pub mod releases;
pub mod saves;
pub mod waits;

use crate::journal::Moment;
use commands::{Handover, Migration, PendingWrite, SlowCommand};
use containers::Containers;
use evictions::Evictions;
use lockouts::Lockouts;
use node_state::NodeState;
use pods::Pods;
use problems::Problem;
use recovery::Recovery;
use releases::Releases;
use saves::Saves;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::ledger::CauseKind;
use vitrine_core::sim::model::Gap;
use vitrine_core::sim::world::World;
use vitrine_core::version::Version;
use vitrine_report::NodeId;
use vitrine_report::runbook::{Finding, LineNumber};
use waits::Waits;

/// A property of a node whose changes are attributed to a line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Aspect {
    Process,
    Role,
    Slots,
    OpenSlots,
    KnownNodes,
    Keys,
}

/// A node whose ID has changed.
pub struct NewId {
    pub node: NodeId,
    pub line: LineNumber,
    pub old: String,
    /// It started without its nodes.conf. Otherwise it was reset.
    pub is_restarted: bool,
}

/// The `CLUSTER FORGET` commands for one ID.
pub struct Forget {
    pub line: LineNumber,
    /// The nodes that accepted one, each with the virtual time.
    pub accepted_at: OrdMap<NodeId, u64>,
}

/// A failover that a replica has accepted.
pub struct Failover {
    pub node: NodeId,
    pub line: LineNumber,
    pub at_us: u64,
    /// The last known reason why the failover cannot complete.
    pub obstacle: Option<String>,
}

/// A count of a node, such as that of its slots, during one line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Counter {
    pub line: LineNumber,
    pub aspect: Aspect,
    pub node: NodeId,
}

/// The first and the last value of a [`Counter`].
pub struct CountChange {
    pub from: u64,
    pub to: u64,
}

/// A replica has become a master.
pub struct Promotion {
    pub at_us: u64,
    pub name: String,
}

/// A directive or an ACL user of a node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Setting {
    pub node: NodeId,
    pub name: String,
}

/// The value that a line has given to a [`Setting`].
pub struct Assignment {
    pub line: LineNumber,
    pub value: String,
}

/// The observations collected during a run.
#[derive(Default)]
pub struct Judge {
    /// The time of the next observation, in virtual microseconds.
    pub next_observation_us: u64,
    /// The nodes at the last observation.
    pub nodes: Vec<NodeState>,
    /// The nodes before the first line.
    pub initial: Vec<NodeState>,
    /// The problems that existed before the first line.
    pub initial_problems: Vec<Problem>,
    /// The slots that were open before the first line.
    pub initial_open_slots: OrdMap<u16, Vec<NodeId>>,
    pub containers: Containers,
    pub pods: Pods,
    pub pending_write: Option<PendingWrite>,
    pub lockouts: Lockouts,
    pub waits: Waits,
    pub saves: Saves,
    pub evictions: Evictions,
    pub slow_commands: Vec<SlowCommand>,
    /// The line that last changed each aspect of each node.
    pub causes: OrdMap<(NodeId, Aspect), LineNumber>,
    pub counts: OrdMap<Counter, CountChange>,
    pub new_ids: Vec<NewId>,
    /// By the ID that was forgotten.
    pub forgotten: OrdMap<String, Forget>,
    pub failovers: Vec<Failover>,
    pub handovers: Vec<Handover>,
    /// The atomic slot migrations whose slots have not moved yet.
    pub migrations: Vec<Migration>,
    pub releases: Releases,
    /// The versions that nodes have run since the first line.
    pub versions: Vec<Version>,
    /// Failovers that did not happen, by node. They are downgraded to warnings if a later attempt succeeds.
    pub failed_failovers: Vec<(NodeId, Finding)>,
    pub promotions: Vec<Promotion>,
    /// The previous master of each promoted replica.
    pub former_masters: OrdMap<NodeId, NodeId>,
    /// When the last `CLIENT PAUSE` began and ends, in virtual microseconds.
    pub pause: std::ops::Range<u64>,
    /// For each node, when its longest `CLIENT PAUSE` ends, in virtual microseconds, and the line that sent it.
    pub pause_ends: OrdMap<NodeId, Moment>,
    /// The pauses during which the runbook asked for a failover.
    pub failover_pauses: Vec<std::ops::Range<u64>>,
    /// One of them began a second or more before its failover.
    pub has_early_pause: bool,
    /// Directives changed at runtime.
    pub settings: OrdMap<Setting, Assignment>,
    /// The line that last wrote the redis.conf of each node.
    pub edits: OrdMap<NodeId, LineNumber>,
    /// Up to when a restore is meant to discard the writes of each node, in virtual microseconds.
    pub restores: OrdMap<NodeId, u64>,
    /// The name of a workload that ran before the first line.
    pub load: String,
    /// When judging began, in virtual microseconds.
    pub since_us: u64,
    pub recovery: Recovery,
    pub lasting_harm: LastingHarm,
}

/// What the clients had suffered before the first unsimulated line, and no later step can undo.
#[derive(Default)]
pub struct LastingHarm {
    /// The lines that had caused an outage.
    pub outages: OrdSet<LineNumber>,
    /// The kinds and the times of the events that had lost writes.
    pub losses: OrdSet<(CauseKind, u64)>,
}

impl Judge {
    /// Returns the nodes of the last observation.
    pub fn node_ids(&self) -> std::ops::Range<NodeId> {
        0..self.nodes.len() as NodeId
    }

    /// Returns the judge of a run. The caller reports the gaps that the world already has.
    pub fn of(world: &World) -> Judge {
        let mut judge = Judge { since_us: world.now_us(), ..Judge::default() };
        judge.pods.gaps = world.pod_gaps().map(Gap::to_string).collect();
        judge
    }

    pub fn node(&self, node: NodeId) -> Option<&NodeState> {
        self.nodes.get(node as usize)
    }

    /// Returns the line that last changed an aspect of a node; 0 if none has.
    pub fn cause(&self, node: NodeId, aspect: Aspect) -> LineNumber {
        self.causes.get(&(node, aspect)).copied().unwrap_or(0)
    }

    /// Returns whether a node is a replica, or was one when it last ran.
    pub fn is_replica(&self, node: NodeId) -> bool {
        self.node(node).is_some_and(|state| state.is_replica)
    }
}
