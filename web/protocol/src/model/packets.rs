//! Packets on their way, one by one or counted.

use super::NodeIndex;
use serde::{Deserialize, Serialize};

/// The kinds of packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    /// A question about life.
    Ping,
    /// The answer to a ping.
    Pong,
    /// The first packet to a node not met before.
    Meet,
    /// The verdict that a node failed.
    Fail,
    /// A candidate asks for a vote.
    AuthRequest,
    /// A master votes.
    AuthAck,
    /// News of a newer owner of slots.
    Update,
    /// Everything else (PUBLISH, MFSTART, module).
    Other,
    /// What a client asks.
    Request,
    /// What it is answered.
    Reply,
}

/// One packet under way: of the cluster bus, or between a client and a node. The ends of a client's are hosts as the engine numbers
/// them: nodes first.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Message {
    /// Which one; counts up.
    pub id: u64,
    /// What it is.
    pub kind: Kind,
    /// The sender.
    pub from: NodeIndex,
    /// The receiver.
    pub to: NodeIndex,
    /// When it was sent.
    pub sent_us: u64,
    /// When it arrives, or would have.
    pub arrive_us: u64,
    /// Whether a cut, a wall or loss stops it.
    pub dropped: bool,
}

/// How many packets a pair of nodes exchanged since the last frame.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Traffic {
    pub a: NodeIndex,
    pub b: NodeIndex,
    /// Packets both ways.
    pub packets: u32,
}
