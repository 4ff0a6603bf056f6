//! Operations.

use crate::sim::model::fault::{Fault, Link, Scope};
use crate::sim::model::files::FileBody;
use crate::sim::model::workload::Workload;
use serde::{Deserialize, Serialize};

/// A node to be added. What is left out follows the nodes that are there.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NewNode {
    /// A name that no host has, or that of a removed node.
    pub name: String,
    /// The node whose configuration it copies. Without this and without `conf`, it is the first Redis server.
    pub like: Option<String>,
    /// Its address; otherwise the next free one.
    pub ip: Option<String>,
    /// Its port; otherwise that of its own `conf`, or the one that all others have, or the next after theirs.
    pub port: Option<u16>,
    /// Its zone.
    pub zone: Option<String>,
    /// Its redis.conf; with `like`, lines for the end of the copy.
    pub conf: Option<String>,
    /// Whether its process waits for `start`, so that files can be put on its disk first.
    pub unstarted: bool,
}

/// What a move logs in with on every node, in place of the node's `requirepass`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    /// The ACL user.
    pub user: String,
    /// One of that user's passwords.
    pub password: String,
}

/// The longest line that a terminal takes, in bytes.
pub const LINE_LEN_MAX: usize = 1 << 20;
/// How many clients a world can have.
pub const CLIENTS_MAX: usize = 10_000;

/// Where a terminal leads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Target {
    /// One node, by name, as `redis-cli -h` does.
    Node(String),
    /// The cluster, as `redis-cli -c` does: redirections are followed.
    Cluster,
}

/// Something done to a world. Hosts (nodes and clients) are named.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
#[allow(missing_docs)] // the fields are named for what they are; each variant has its sentence
#[cfg_attr(feature = "unstable", non_exhaustive)]
pub enum Action {
    /// A fault begins; [`World::act`](crate::sim::world::World::act) gives its number. With `for_us` it ends by itself after so many
    /// virtual microseconds.
    Fault {
        fault: Fault,
        #[serde(default)]
        for_us: Option<u64>,
    },
    /// One active fault ends.
    EndFault { fault: u32 },
    /// All active faults within a part of the world end.
    Heal { scope: Scope },

    /// Gives the host power and starts the process, if it is not there; faults that took it down are over.
    Start { node: String },
    /// SIGCONT: the node's pauses are over.
    Resume { node: String },
    /// SIGTERM, and once the process has ended (after 90 s by SIGKILL, systemd's `TimeoutStopSec`) it is started again, with another
    /// redis.conf or on an empty disk if wanted. A process that is not there is started.
    Restart {
        node: String,
        /// The text of the redis.conf from then on. If it is only a [mark](crate::version::Version::mark), the file stays and the version changes.
        #[serde(default)]
        conf: Option<String>,
        /// Everything but the redis.conf is gone from the disk when it starts.
        #[serde(default)]
        empty_disk: bool,
    },
    /// Takes everything but the redis.conf off the disk of a node that is not running.
    WipeDisk { node: String },
    /// Writes another redis.conf to the node's disk; it counts at the next start. This also carries [`Action::set_machine`], so read
    /// `conf` with [`Action::written_conf`].
    WriteConf { node: String, conf: String },
    /// Copies a file from one node's disk to another's, as scp does.
    CopyFile {
        node: String,
        path: String,
        to: String,
        /// Under another name.
        #[serde(default)]
        to_path: Option<String>,
    },
    /// `sync` on the host: the kernel writes back at once what it would write back in a while.
    SyncDisk { node: String },
    /// Bits of a file at rest flip on the device: the bit `bit` (0 to 7) of the byte at `offset`, or `count` bits at random places (of all
    /// files, without a path). Pages that were not changed since are not in the page cache any more, so the next read shows it; a
    /// dirty page is written over it.
    FlipBits {
        node: String,
        #[serde(default)]
        path: Option<String>,
        #[serde(default)]
        offset: Option<u64>,
        #[serde(default)]
        bit: u8,
        /// How many, where no offset is given; 0 counts as 1.
        #[serde(default)]
        count: u32,
    },

    /// Something between the hosts resets their connections: both ends read ECONNRESET.
    ResetConnections {
        link: Link,
        /// Only those that carry this.
        #[serde(default)]
        channel: Option<Channel>,
    },
    /// A message in flight, by its number in the view, is lost. TCP sends it again after some 200 ms, and holds back what comes
    /// behind it. With `reset` its connection dies with it, and it never arrives.
    DropMessage {
        message: u64,
        #[serde(default)]
        reset: bool,
    },
    /// A message in flight, and what comes behind it in its connection, arrives later by this.
    DelayMessage { message: u64, by_us: u64 },
    /// A message in flight arrives twice. TCP discards the copy, so that a process sees nothing but the time that it took on the wire.
    DuplicateMessage { message: u64 },

    /// A visitor opens a terminal; terminals are numbered in order from 0 with the other clients.
    OpenTerminal { target: Target },
    /// A visitor types a line into a terminal and presses Enter.
    TypeLine { terminal: u32, line: String },
    /// A visitor presses Ctrl-C in a terminal.
    Interrupt { terminal: u32 },
    /// A plain client appears, with a host of its own.
    AddClient { name: String },
    /// A plain client connects to a node.
    Connect { client: u32, node: String },
    /// A plain client sends bytes.
    Send { client: u32, bytes: Vec<u8> },
    /// A plain client closes its connection.
    Disconnect { client: u32 },
    /// A workload begins, on a host with its name. One that has ended can be started again under the same name.
    StartWorkload { name: String, workload: Box<Workload> },
    /// A workload begins no more operations; it ends when those under way have.
    StopWorkload { name: String },
    /// The host of a node that is not running gets another address, as a pod does that is scheduled anew.
    Readdress { node: String, ip: String },
    /// Slots begin to move to a master, with their keys. Each range has its first and its last slot.
    MoveSlots { slots: Vec<(u16, u16)>, to: String, login: Option<Login> },
    /// The move of slots ends after the command that runs now.
    StopMovingSlots,
    /// These hosts, or all nodes' if none is named, lose their power in the same instant. A run records a [`Fault::PowerLoss`] for each.
    Blackout {
        nodes: Vec<String>,
        #[serde(default)]
        for_us: Option<u64>,
    },
    /// JavaScript begins on a host with this name, in place of the code that runs there. `sent` is what it answered in a recorded run, or empty.
    StartApp {
        name: String,
        code: String,
        #[serde(default)]
        sent: String,
    },
    /// The code on a host is ended.
    StopApp { name: String },
    /// One more node starts, on a host of its own.
    AddNode { node: Box<NewNode> },
    /// A node's machine is taken away, with its disk.
    RemoveNode { node: String },
    /// These nodes are in this zone from now on. Where other actions take a node, [`in_zone`](crate::sim::processes::zones::in_zone) stands for all
    /// of them. A run records an action for each node.
    Zone { zone: String, nodes: Vec<String> },
    /// Puts a file on a node's disk.
    Upload { node: String, path: String, body: FileBody },
    /// Deletes a file from a node's disk, or all files of a folder.
    DeleteFile { node: String, path: String },
}

impl From<Fault> for Action {
    fn from(fault: Fault) -> Action {
        fault.now()
    }
}

impl Action {
    /// The same without the bytes of a file that it uploads, for those who only tell of it.
    pub fn without_bytes(&self) -> Action {
        match self {
            Action::Upload { node, path, body: FileBody::Bytes(_) } => {
                Action::Upload { node: node.clone(), path: path.clone(), body: FileBody::default() }
            }
            other => other.clone(),
        }
    }

    /// The bytes that it holds besides itself.
    pub(crate) fn heap_len(&self) -> usize {
        match self {
            Action::Send { bytes, .. } => bytes.len(),
            Action::TypeLine { line, .. } => line.len(),
            Action::WriteConf { conf, .. } => conf.len(),
            Action::StartApp { code, sent, .. } => code.len() + sent.len(),
            Action::AddNode { node } => size_of::<NewNode>() + node.conf.as_ref().map_or(0, String::len),
            Action::Upload { body, .. } => body.lens().0 as usize + 64,
            Action::StartWorkload { .. } => size_of::<Workload>() + 64,
            Action::MoveSlots { slots, .. } => size_of_val(slots.as_slice()) + 64,
            _ => 64,
        }
    }
}

/// An action with its place in the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionRecord {
    /// The virtual instant in microseconds.
    pub at_us: u64,
    /// How many events had happened.
    pub after_events: u64,
    /// What was done.
    #[serde(flatten)]
    pub action: Action,
}

/// What a connection carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    /// RESP: clients, and a replica's link to its master.
    Resp,
    /// The cluster bus.
    Bus,
}
