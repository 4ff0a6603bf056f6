//! What the servers of a test are made of.

use crate::sim::setup::{NODES_MAX, NodeSetup, Setup};

/// Which servers there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// A cluster with masters A1, B1, … and their replicas A2, B2, …
    Cluster {
        /// How many masters.
        shards: usize,
        /// How many replicas each has.
        replicas: usize,
    },
    /// The servers `master`, `replica1`, `replica2`, …
    Replicated {
        /// How many replicas.
        replicas: usize,
    },
    /// One server called `redis`.
    Single,
}

impl Shape {
    /// How many servers that are.
    pub fn count(self) -> usize {
        match self {
            Shape::Cluster { shards, replicas } => shards.saturating_mul(replicas.saturating_add(1)),
            Shape::Replicated { replicas } => replicas.saturating_add(1),
            Shape::Single => 1,
        }
    }

    /// A cluster, or with 0 shards a master and its replicas. Without replicas that is one server.
    pub fn of(shards: usize, replicas: usize) -> Shape {
        match (shards, replicas) {
            (0, 0) => Shape::Single,
            (0, replicas) => Shape::Replicated { replicas },
            (shards, replicas) => Shape::Cluster { shards, replicas },
        }
    }
}

/// What a testbed is made of.
#[derive(Clone, Debug, PartialEq)]
pub struct Options {
    /// Which servers there are.
    pub shape: Shape,
    /// Everything random follows from it.
    pub seed: u64,
    /// The port of the first server; each further one has the next.
    pub first_port: u16,
    /// Lines of redis.conf for all servers.
    pub conf: String,
    /// What the servers' clocks show at the beginning, in microseconds since the Unix epoch.
    pub wall_us: u64,
}

impl Options {
    /// These servers, with all else as usual.
    pub fn new(shape: Shape) -> Options {
        let usual = Setup::six_nodes(1);
        Options { shape, seed: usual.seed, first_port: 7001, conf: String::new(), wall_us: usual.wall_us }
    }

    pub(super) fn setup(&self) -> Result<Setup, String> {
        let count = self.shape.count();
        if count == 0 || count > NODES_MAX {
            return Err(format!("there can be 1 to {NODES_MAX} servers, not {count}"));
        }
        if self.first_port == 0 || usize::from(self.first_port) + count > 65_536 {
            return Err(format!("{count} servers need {count} ports, beginning with {}", self.first_port));
        }
        let mut setup = match self.shape {
            Shape::Cluster { shards, replicas } => Setup::cluster(self.seed, shards, replicas, 5000).formed(),
            Shape::Replicated { .. } | Shape::Single => {
                let node = |index: usize| {
                    let name = match (self.shape, index) {
                        (Shape::Single, _) => "redis".to_owned(),
                        (_, 0) => "master".to_owned(),
                        _ => format!("replica{index}"),
                    };
                    NodeSetup { name, ip: String::new(), conf: String::new() }
                };
                Setup {
                    nodes: (0..count).map(node).collect(),
                    formation: None,
                    ..Setup::six_nodes(self.seed)
                }
            }
        };
        for (index, node) in setup.nodes.iter_mut().enumerate() {
            let port = usize::from(self.first_port) + index;
            node.ip = "127.0.0.1".to_owned();
            // The bus has the port that the node has anyway, unless there is no such port.
            let rest = node.conf.split_once('\n').map_or("", |(_, rest)| rest);
            let bus = match self.shape {
                Shape::Cluster { .. } if port + 10_000 > 65_535 => {
                    format!("cluster-port {}\n", port - 10_000)
                }
                _ => String::new(),
            };
            let master = match self.shape {
                Shape::Replicated { .. } if index > 0 => format!("replicaof 127.0.0.1 {}\n", self.first_port),
                _ => String::new(),
            };
            // A replica is there at once, and does not wait for others that might come.
            node.conf = format!("port {port}\n{rest}{bus}{master}repl-diskless-sync-delay 0\n{}", self.conf);
            if !node.conf.ends_with('\n') {
                node.conf.push('\n');
            }
        }
        setup.wall_us = self.wall_us;
        // On one machine nothing is far away. A client that waits for each reply would feel it.
        (setup.net.latency_us, setup.net.jitter_us) = (5, 0);
        Ok(setup)
    }
}
