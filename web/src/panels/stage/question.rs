//! What the stage draws beside the cluster itself: where the keys are, slots on their way, and the clients of the workloads.

use super::key_places::{KeyPlaces, places};
pub use super::replicas::question::Streams;
pub use super::server::question::Servers;
use crate::panels::question::Question;
use crate::panels::slots::question::{MovingRange, density, moving_ranges, views};
use crate::protocol::model::{DENSITY_PARTS, NodeIndex};
use crate::worker::engine::Engine;
use serde::{Deserialize, Serialize};
use vitrine_core::sim::workload::traffic::{Traffic, Way};
use vitrine_core::sim::world::World;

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

    fn answer(self, engine: &Engine) -> Result<Surroundings, String> {
        let world = engine.world();
        let views = views(world);
        Ok(Surroundings {
            keys: density(&views, DENSITY_PARTS),
            last_key: places(world),
            moving: moving_ranges(world, &views),
            clients: world.traffic().into_iter().map(|traffic| clients(world, traffic)).collect(),
        })
    }
}

fn clients(world: &World, traffic: Traffic) -> Clients {
    let index = |name: &String| world.node_index(name).map(|index| index as NodeIndex);
    let entries = world.node_entries();
    let at = |addr: &str| {
        let node = entries.iter().position(|node| format!("{}:{}", node.ip, node.port) == addr);
        node.map(|index| index as NodeIndex)
    };
    let did = |way: Way| match way {
        Way::Asked => Did::Answer,
        Way::Moved => Did::Moved,
        Way::Ask => Did::Ask,
        Way::Silent => Did::Silent,
    };
    let groups = world.groups();
    let side = groups.iter().find(|group| group.contains(&traffic.name));
    Clients {
        host: traffic.host as NodeIndex,
        count: traffic.clients,
        per_second: traffic.per_second,
        errors: world.workload_stats(&traffic.name).map_or(0, |stats| stats.errors.values().sum()),
        seeds: traffic.seeds,
        given: world.workload_master(&traffic.name).map(|given| Given {
            sentinel: given.sentinel as NodeIndex,
            master: world.name_at_place(&given.address),
        }),
        running: traffic.running,
        with: side.and_then(|side| side.iter().find_map(index)),
        newest: traffic.newest.map(|newest| Operation {
            command: newest.command,
            latency_us: newest.latency_us,
            error: Some(newest.error).filter(|error| !error.is_empty()),
        }),
        talks: traffic.talks.iter().filter_map(|talk| Some((at(&talk.addr)?, did(talk.way)))).collect(),
        name: traffic.name,
    }
}
