//! What the stage draws beside the cluster itself: where the keys are, slots on their way, and the clients of the workloads.

pub mod replicas;
pub mod server;

use crate::model::NodeIndex;
use crate::questions::Question;
use crate::questions::slots::MovingRange;
use serde::{Deserialize, Serialize};

/// What is around the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Around;

/// The keys, moving slots and clients at one instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Surroundings {
    /// How many keys each of [`DENSITY_PARTS`] equal parts of the slots has.
    pub keys: Vec<usize>,
    /// Slots on their way.
    pub moving: Vec<MovingRange>,
    /// The clients of each workload.
    pub clients: Vec<Clients>,
    /// Where the key is that a command has named last.
    pub last_key: Option<KeyPlaces>,
}

/// The clients of a workload.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Clients {
    /// The workload's name, which is that of its host.
    pub name: String,
    /// Its host, as the engine numbers messages' ends.
    pub host: NodeIndex,
    /// How many clients it has.
    pub count: u32,
    /// How many operations were acknowledged in the last second.
    pub per_second: u64,
    /// How many operations have failed since it started.
    pub errors: u64,
    /// The nodes that they know at first, in order; empty for all.
    pub seeds: Vec<String>,
    /// The address that a Sentinel gave them last.
    pub given: Option<Given>,
    /// Whether it goes on.
    pub running: bool,
    /// A node on its side of a wall; none if it reaches both sides.
    pub with: Option<NodeIndex>,
    /// The operation that ended last.
    pub newest: Option<Operation>,
    /// The nodes that it had to do with in the last second, and what each did.
    pub talks: Vec<(NodeIndex, Did)>,
}

/// What a Sentinel answered a client that asked for the master.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Given {
    pub sentinel: NodeIndex,
    /// The name of the node at that address, or else the address.
    pub master: String,
}

/// An operation that ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation {
    /// Its command and key.
    pub command: String,
    /// How long it took, in virtual microseconds.
    pub latency_us: u64,
    /// Why it did not succeed, in a word; none if it did.
    pub error: Option<String>,
}

/// What a node did with what clients sent it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Did {
    /// It answered.
    Answer,
    /// It sent clients to another node for good (MOVED).
    Moved,
    /// It sent clients to another node this once (ASK).
    Ask,
    /// It did not answer, or its connection broke.
    Silent,
}

impl Question for Around {
    type Answer = Surroundings;
}

/// Where a key is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyPlaces {
    /// The start of its name.
    pub name: String,
    /// The nodes that have it in memory.
    pub held: Vec<NodeIndex>,
    /// The nodes that are off, and had it when their process ended.
    pub gone: Vec<NodeIndex>,
}
