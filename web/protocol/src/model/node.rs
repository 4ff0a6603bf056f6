//! One node: its process, its role, and how it fares.

use super::{NodeIndex, Watch};
use serde::{Deserialize, Serialize};
use vitrine_core::sim::ProgramKind;

/// The [`Node::hue`] of what belongs to no shard.
pub const GREY: u16 = u16::MAX;

/// A command that the whole node waited for, as SAVE is one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Hold {
    /// The command, as one types it.
    pub command: String,
    /// When it began, in virtual microseconds.
    pub seen_us: u64,
    /// How long nobody was served, in microseconds; nothing while it lasts.
    pub took_us: Option<u64>,
}

/// One node at one instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Node {
    /// The short name: `A1`.
    pub name: String,
    /// What it runs. A program without keys is neither master nor replica.
    pub program: ProgramKind,
    /// The 40-character cluster id, empty while it has none.
    pub id: String,
    /// The address as clients see it.
    pub addr: String,
    /// The shard whose colour it wears, counted from 0.
    pub shard: u16,
    /// Whether its process runs.
    pub process: Process,
    /// Since when that is so.
    pub process_since_us: u64,
    /// Whether it is a master in its own view (the last one it had, when it is down).
    pub master: bool,
    /// Whom it replicates.
    pub replica_of: Option<NodeIndex>,
    /// Its own `cluster_state`.
    pub cluster_ok: bool,
    /// The current epoch it knows.
    pub epoch_current: u64,
    /// Its config epoch (for a replica, its master's).
    pub epoch_config: u64,
    /// How many keys it holds.
    pub keys: u64,
    /// How long the clients of workloads wait for 99 of 100 of its answers, in microseconds; 0 if it has lately answered none.
    pub p99_us: u64,
    /// The last command that kept it from serving anybody else.
    pub hold: Option<Hold>,
    /// Its replication offset.
    pub offset: i64,
    /// By how many bytes that grew in the last whole second.
    pub written_per_second: u64,
    /// How many bytes it is behind its master, for a replica whose master is known.
    pub lag_bytes: Option<u64>,
    /// The link to its master, for a replica.
    pub link: LinkState,
    /// While it reads its files or receives a snapshot: how far it is, in percent, if the length is known.
    pub progress_percent: Option<u8>,
    /// The last 256 KiB of its append-only file (or all since the last rewrite, if less), by how safe it is.
    pub disk: Disk,
    /// The election it stands in.
    pub candidate: Option<Candidate>,
    /// The epoch that it voted in last; 0 before its first vote.
    pub epoch_voted: u64,
    /// Whom it voted for then; none if its process began after that.
    pub voted_for: Option<NodeIndex>,
    /// Whether no other node can reach it.
    pub isolated: bool,
    /// What it believes, if it is a Sentinel whose process is there and has a master.
    pub watch: Option<Box<Watch>>,
    /// Whether it was removed and no node that runs lists it any more. It keeps its place in the lists, and the ring has no seat for it.
    pub gone: bool,
}

impl Node {
    pub fn is_sentinel(&self) -> bool {
        self.program == ProgramKind::Sentinel
    }

    /// The shard whose colour it is drawn in.
    pub fn hue(&self) -> u16 {
        if self.is_sentinel() { GREY } else { self.shard }
    }

    /// Whether it is a replica in its own view (the last one it had, when it is down).
    pub fn is_replica(&self) -> bool {
        self.program.holds_data() && !self.master
    }

    /// `master`, `replica`, or the name of a program that is neither.
    pub fn role(&self) -> &'static str {
        match (self.master, self.is_replica()) {
            (true, _) => "master",
            (_, true) => "replica",
            _ if self.is_sentinel() => "Sentinel",
            _ => self.program.name(),
        }
    }
}

#[cfg(any(test, feature = "testing"))]
impl Node {
    /// A node that is up, for tests.
    pub fn sample(name: &str, shard: u16, replica_of: Option<NodeIndex>) -> Node {
        Node {
            name: name.into(),
            program: ProgramKind::Redis,
            id: String::new(),
            addr: String::new(),
            shard,
            process: Process::Up,
            process_since_us: 0,
            master: replica_of.is_none(),
            replica_of,
            cluster_ok: true,
            epoch_current: 1,
            epoch_config: 1,
            keys: 0,
            p99_us: 0,
            hold: None,
            offset: 0,
            written_per_second: 0,
            lag_bytes: None,
            progress_percent: None,
            link: LinkState::None,
            disk: Disk::default(),
            candidate: None,
            epoch_voted: 0,
            voted_for: None,
            isolated: false,
            watch: None,
            gone: false,
        }
    }
}

/// The life of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Process {
    /// It runs.
    Up,
    /// It runs and reads its files.
    Loading,
    /// It is stopped (SIGSTOP): memory and connections are there, nothing moves.
    Paused,
    /// It lost power: memory and everything not fsynced are gone.
    Crashed,
    /// Its process was killed: memory is gone, what was written is in the page cache.
    Killed,
    /// It ended in order.
    Stopped,
    /// Its machine was taken away.
    Removed,
}

impl Process {
    /// Whether it answers.
    pub fn is_up(self) -> bool {
        matches!(self, Process::Up | Process::Loading)
    }
}

/// The replication link of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum LinkState {
    /// It is a master, or follows nobody.
    None,
    Online,
    /// A full synchronisation is under way.
    Syncing,
    Down,
}

/// Bytes of an append-only file by how safe they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Disk {
    /// Survive a loss of power.
    pub synced: u64,
    /// In the page cache: survive a killed process.
    pub written: u64,
    /// In the process alone.
    pub buffered: u64,
}

/// An election that a replica stands in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Candidate {
    /// The election's epoch.
    pub epoch: u64,
    /// The rank among its siblings; 0 is the freshest.
    pub rank: u32,
    /// Votes it has.
    pub votes: u32,
    /// Votes it needs.
    pub needed: u32,
}

/// What a node thinks of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Belief {
    /// It is itself.
    Own,
    /// It does not know it.
    Unknown,
    /// It answers.
    Ok,
    /// Suspected (PFAIL).
    Pfail,
    /// The majority agrees (FAIL).
    Fail,
}
