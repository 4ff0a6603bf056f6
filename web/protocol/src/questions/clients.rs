//! Who is connected to a node, by its CLIENT LIST.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// The clients of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clients {
    /// The node's name.
    pub node: String,
}

/// A connection to a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectedClient {
    /// The address that it comes from.
    pub addr: String,
    /// What CLIENT SETNAME called it; empty for most.
    pub name: String,
    /// What it is.
    pub kind: ClientKind,
    /// For how many seconds it has been there.
    pub age_s: u64,
    /// For how many seconds it has sent nothing.
    pub idle_s: u64,
    /// The command that it ran last, in small letters; none before the first.
    pub command: Option<String>,
    /// How many channels and patterns it hears.
    pub subscriptions: u64,
    /// How many bytes of replies wait for it.
    pub output: u64,
}

/// What a client is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientKind {
    /// An application, or somebody with redis-cli.
    Normal,
    /// A replica, which is sent every write.
    Replica,
    /// The master that the node follows.
    Master,
}

impl Question for Clients {
    type Answer = Vec<ConnectedClient>;
}
