//! What the page draws: plain data, filled by the worker from the engine's view of itself.
//!
//! It is kept apart from the simulator's own types so that a change of the engine's insides stops at the worker, and
//! because what travels to the page sixty times a second has to be small: what never changes ([`Boot`]) travels once, and
//! a [`Frame`] leaves out the cluster when nothing about it changed.
//! All times are virtual microseconds since the start of the world unless a name says otherwise.

pub mod cluster;
pub mod node;
pub mod packets;
pub mod tape;
pub mod watch;

pub use cluster::{ActiveFault, Claim, Cluster, Scene, by_shard};
pub use node::{Belief, Candidate, Disk, GREY, Hold, LinkState, Node, Process};
pub use packets::{Kind, Message, Traffic};
pub use tape::{LaneState, TapeItem, TapeMark};
pub use vitrine_core::store::slot::SLOTS;
pub use vitrine_files::login::{Login, Logins};
pub use watch::{Attempt, Contender, Decider, Step, Verdict, Watch, Watchers};

use crate::cover::Cover;
use serde::{Deserialize, Serialize};

/// Where a node stands in [`Cluster::nodes`] and in every list that is parallel to it.
pub type NodeIndex = u16;

/// Into how many parts the slots are divided to show where the keys are.
pub const DENSITY_PARTS: usize = 128;

/// What holds for a world as long as it lives; sent once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Boot {
    /// The seed of the world in hexadecimal, as the page shows it.
    pub seed: String,
    /// Whether the world came back from the browser's storage (as opposed to a new one).
    pub restored: bool,
    /// What was opened, in a sentence; empty for a world that was not.
    pub opened: String,
    /// Why something was not opened that should have been; empty if nothing was refused.
    pub refused: String,
    /// The first line of the title, if this is the run of a failed test.
    pub failed_test: String,
    /// The cover, if this is a shared run.
    pub cover: Option<Cover>,
    /// The virtual instant at which this run began: that of the stored cut, if it was restored.
    pub start_us: u64,
    /// One entry per node.
    pub nodes: Vec<BootNode>,
}

impl Boot {
    /// The logins of the first node that needs or has one.
    pub fn logins(&self) -> Logins {
        Logins::first(self.nodes.iter().map(|node| &node.logins))
    }
}

/// What holds for a node as long as the world lives.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BootNode {
    /// The short name: `A1`.
    pub name: String,
    /// The address as clients see it: `10.0.0.1:7001`.
    pub addr: String,
    /// The text of redis.conf that the node was started with.
    pub conf: String,
    /// How to log in there, as far as its files tell.
    pub logins: Logins,
}

/// What changed since the last one. At most one per display frame.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Frame {
    /// Virtual time in microseconds.
    pub now_us: u64,
    /// Whether virtual time moves with the wall clock.
    pub playing: bool,
    /// Whether it goes on as fast as it can, up to something that was asked for.
    pub going: bool,
    /// Virtual seconds per wall second.
    pub speed: f64,
    /// What the world is doing as a whole.
    pub phase: Phase,
    /// The cluster, if anything about it changed.
    pub cluster: Option<Cluster>,
    /// Cluster-bus packets that were sent since the last frame.
    pub messages: Vec<Message>,
    /// Packets of earlier frames that turned out to be lost, by id.
    pub dropped: Vec<u64>,
    /// How busy each pair of nodes was since the last frame, when packets are too many to be drawn one by one.
    pub traffic: Vec<Traffic>,
    /// Whether the tape begins anew: the world is at another place of a run.
    pub tape_reset: bool,
    /// What to add to the tape.
    pub tape: Vec<TapeItem>,
    /// The runs and where the world is in them, if that changed otherwise than by time passing.
    pub time: Option<Time>,
    /// How many events the world has processed.
    pub steps: u64,
}

/// The runs of this world, and where it is in them: who acts in the past begins another run.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
pub struct Time {
    /// The run that it is in.
    pub run: u32,
    /// Where that run ends, if the world is not there but in its past.
    pub end_us: Option<u64>,
    /// All runs, oldest first.
    pub runs: Vec<Run>,
    /// How often the world was put into another place of a run than the one that followed.
    pub travels: u64,
}

/// A run: a beginning and what was done since.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Run {
    /// Its number; the first is 0.
    pub number: u32,
    /// The run that it left, and when; none for the first.
    pub from: Option<(u32, u64)>,
    /// How far it was played; of the present run only while the world is in its past.
    pub end_us: u64,
}

/// What the world is doing as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Phase {
    /// The cluster is being formed, or nodes load their files, as fast as the machine can.
    Starting {
        /// What is being waited for, in words.
        what: String,
    },
    /// It runs or is paused.
    Live,
}

/// How many slots a claim covers.
pub fn claim_len(c: &Claim) -> u32 {
    u32::from(c.end).saturating_sub(u32::from(c.start)) + 1
}

/// Whether this many nodes are so many that they are not looked at, and not drawn, one by one.
pub fn crowd(nodes: usize) -> bool {
    nodes > 60
}
