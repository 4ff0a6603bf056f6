//! Where each server stands in the replication stream.

use crate::model::{Cluster, NodeIndex};
use crate::questions::Question;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;

/// The streams of all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Streams;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Line {
    /// The server whose stream is drawn.
    pub main: NodeIndex,
    /// One for each server.
    pub streams: Vec<Stream>,
}

/// The stream of a server. For a server that is off, it is the stream at the end of its process.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stream {
    pub offset: u64,
    pub backlog: Option<Backlog>,
    /// Up to which offset it is the same as the stream that is drawn; nothing if they have no common history.
    pub common: Option<u64>,
    /// How many bytes it has after that; nothing if a restart has begun another count.
    pub own: Option<u64>,
    /// What its master would answer to PSYNC now; nothing unless both run.
    pub needs: Option<Needs>,
    /// Whether its last resynchronisation was a full one.
    pub copied_fully: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backlog {
    /// How many bytes it holds, and how many fit.
    pub len: u64,
    pub size: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Needs {
    /// A partial copy: so many bytes from the backlog.
    Rest(u64),
    /// A full copy, because the backlog has dropped what it misses.
    AllTooOld,
    /// A full copy, because its data has another history.
    AllForeign,
}

/// The server whose stream is drawn: of those that follow nobody, one that has a backlog, with most replicas.
pub fn main(cluster: &Cluster, has_backlog: impl Fn(usize) -> bool) -> NodeIndex {
    let followers =
        |at: usize| cluster.nodes.iter().filter(|n| n.replica_of == Some(at as NodeIndex)).count();
    let roots = (0..cluster.nodes.len()).filter(|&at| cluster.nodes[at].replica_of.is_none());
    let rank = |&at: &usize| (cluster.nodes[at].master, has_backlog(at), followers(at), Reverse(at));
    roots.max_by_key(rank).unwrap_or(0) as NodeIndex
}

impl Question for Streams {
    type Answer = Line;
}
