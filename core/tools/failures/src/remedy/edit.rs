//! A remedy, which is a candidate fix, and the edits that it consists of.
//!
//! These are plain data. The `Advisor` builds them, `apply` makes them in a simulation, and the audit's
//! `patch` writes them to the user's files.

use super::{compose_change, manifest_change};
use vitrine_core::sim::machine::MachineChange;
use vitrine_report::NodeId;
use vitrine_report::numbers::names;

/// One change to a running setup.
#[derive(Clone, Debug, PartialEq)]
pub enum Edit {
    /// Sets a directive at runtime and in redis.conf.
    Set { node: NodeId, directive: &'static str, value: String },
    /// `SENTINEL SET`, which also saves the option.
    SentinelSet { node: NodeId, group: String, option: &'static str, value: String },
    /// Saves the running configuration with `CONFIG REWRITE`.
    Rewrite { node: NodeId },
    /// Gives the disabled default user all permissions.
    PermitReplay { node: NodeId },
    /// Removes a line of the configuration file, counted from 1.
    RemoveLine { node: NodeId, number: u32 },
    /// Moves a node to another zone.
    Move { node: NodeId, zone: String },
    /// Changes a node's host or supervisor.
    Machine { node: NodeId, change: MachineChange },
    /// Replaces the host names in a node's configuration, and restarts it.
    UseAddresses { node: NodeId },
    /// Starts a new replica of a master.
    AddReplica { master: NodeId },
    /// Adds a Sentinel like an existing one, or else with a new configuration.
    AddSentinel { master: NodeId, like: Option<NodeId> },
    /// Changes a node's Compose service.
    Compose { node: NodeId, change: compose_change::Change },
    /// A change that only a manifest has, for the workloads of these nodes.
    Manifest(manifest_change::Change, Vec<NodeId>),
}

/// A candidate fix.
#[derive(Clone, Debug, Default)]
pub struct Remedy {
    /// The steps, as clauses of an instruction.
    pub(crate) steps: Vec<&'static str>,
    pub edits: Vec<Edit>,
}

impl Remedy {
    /// Returns a remedy with one step. Without edits, it has no step either.
    pub(super) fn new(step: &'static str, edits: impl IntoIterator<Item = Edit>) -> Remedy {
        let edits: Vec<Edit> = edits.into_iter().collect();
        Remedy { steps: if edits.is_empty() { Vec::new() } else { vec![step] }, edits }
    }

    /// Appends the steps and edits of another remedy.
    pub(super) fn and(mut self, other: Remedy) -> Remedy {
        self.steps.extend(other.steps);
        self.edits.extend(other.edits);
        self
    }

    /// Returns the change as an instruction.
    pub fn title(&self) -> String {
        let steps = names(&self.steps);
        format!("{}{}.", steps[..1].to_uppercase(), &steps[1..])
    }
}
