//! Keys per slot over the whole cluster, and slots on their way from one node to another.

use crate::model::NodeIndex;
use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// How full the slots are, and which are on their way.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Slots {
    /// Ranges whose keys are counted.
    pub chosen: Vec<(u16, u16)>,
}

/// The slots of the cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SlotMap {
    /// For each slot, how many bits the number of its keys has: 0 for none, and one more for each doubling.
    pub levels: Vec<u8>,
    /// How many keys are in the chosen ones.
    pub keys: usize,
    /// Slots on their way, as the nodes tell of them.
    pub moving: Vec<Moving>,
    /// The move of the line `move-slots`, if one runs.
    pub progress: Option<Progress>,
}

/// What one node says of a slot that is on its way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moving {
    /// The slot that moves, 0 to 16383.
    pub slot: u16,
    /// Whether the node gives it away or takes it in.
    pub end: MoveSide,
    /// The node that says so.
    pub node: String,
    /// The other one.
    pub other: String,
}

impl Moving {
    /// From whom to whom the slot goes.
    pub fn way(&self) -> (&str, &str) {
        match self.end {
            MoveSide::Migrating => (&self.node, &self.other),
            MoveSide::Importing => (&self.other, &self.node),
        }
    }
}

/// An end of a slot's way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MoveSide {
    /// The node gives the slot away.
    Migrating,
    /// It takes it in.
    Importing,
}

/// How far a move of slots is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Progress {
    /// To which node they go.
    pub to: String,
    /// How many there were to move.
    pub slots: usize,
    /// How many are there.
    pub moved: usize,
    /// How many keys went with them.
    pub keys: u64,
    /// The slot that moves now, and its owner.
    pub now: Option<(u16, String)>,
}

impl Question for Slots {
    type Answer = SlotMap;
}

/// Slots that go the same way, whichever end says so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MovingRange {
    /// Who gives them away.
    pub from: NodeIndex,
    /// Who takes them in.
    pub to: NodeIndex,
    /// The first slot.
    pub first: u16,
    /// The last slot.
    pub last: u16,
}
