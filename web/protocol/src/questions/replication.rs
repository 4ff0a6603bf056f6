//! What a node says of its replication, read from INFO.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// How a node's replication is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Replication {
    /// The node's name.
    pub node: String,
}

/// A node's replication.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReplicationState {
    /// Up to where its stream goes.
    pub offset: u64,
    /// Whom it follows, and whether that link is up; none for a master.
    pub master: Option<(Peer, bool)>,
    /// What can be replayed to a replica that comes back; none before the first one came.
    pub backlog: Option<Backlog>,
    /// Who follows it.
    pub replicas: Vec<Replica>,
    /// All lines of the section, as names and values.
    pub info: Vec<(String, String)>,
}

/// The other end of a link.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Peer {
    /// Its address, as `ip:port`.
    pub addr: String,
    /// Its name, if a node of this world has the address.
    pub name: Option<String>,
}

/// A window of the stream, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backlog {
    /// The offset of its first byte.
    pub first: u64,
    /// How much is in it.
    pub len: u64,
    /// How much fits.
    pub size: u64,
}

/// A replica in the view of its master.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Replica {
    /// Who it is.
    pub peer: Peer,
    /// The last offset that it confirmed.
    pub offset: u64,
    /// For how many seconds nothing has come from it.
    pub silent_s: u64,
    /// The state of the link, in the master's word: `online` or `wait_bgsave`.
    pub state: String,
}

impl Question for Replication {
    type Answer = ReplicationState;
}
