//! What is deployed.

use crate::store::slot::SLOTS;
use serde::{Deserialize, Serialize};

/// How many nodes a world can have.
pub const NODES_MAX: usize = 4096;

/// The longest name of a node, in bytes.
pub const NAME_LEN_MAX: usize = 64;

/// Where the configuration file of a node lies on its disk.
pub const CONF_PATH: &str = "/etc/redis.conf";

/// Whether several nodes can have this address, each with another port: the loopback addresses, as when all servers run on one machine.
/// Their hosts are apart even so, and fail one by one. Some worlds can share every address in this way: see [`Setup::may_share`].
pub(crate) fn is_shared(ip: &str) -> bool {
    ip.starts_with("127.") || ip == "::1"
}

/// Whether a host is `localhost` or a loopback address.
pub(crate) fn is_loopback(host: &str) -> bool {
    host == "localhost" || is_shared(host)
}

/// How many bytes the redis.conf files of a world have together, at the most.
pub const CONF_LEN_MAX: usize = 16 << 20;

/// How many slots a cluster has.
pub(crate) const SLOT_COUNT: u32 = SLOTS as u32;

/// One shard to be: a master and its replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shard {
    /// The names of its nodes, the master first.
    pub nodes: Vec<String>,
    /// Its slots, first and last.
    pub slots: (u16, u16),
}

/// The cluster that is to be formed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Formation {
    /// Its shards.
    pub shards: Vec<Shard>,
    /// Whether it was formed before the world begins, so that each node finds all others in its nodes.conf.
    #[serde(default)]
    pub formed: bool,
}

impl Formation {
    /// Shards with equal shares of the slots, cut as redis-cli cuts them.
    pub fn even(shards: Vec<Vec<String>>) -> Formation {
        let count = shards.len().max(1) as u32;
        let mut first = 0;
        let mut made = Vec::new();
        for (i, nodes) in (0u32..).zip(shards) {
            // lround(cursor + share - 1), in whole numbers: rounds half away from zero.
            let last = ((i + 1) * SLOT_COUNT * 2 + count) / (count * 2) - 1;
            let last = if i + 1 == count { SLOT_COUNT - 1 } else { last.max(first) };
            made.push(Shard { nodes, slots: (first as u16, last.min(SLOT_COUNT - 1) as u16) });
            first = last + 1;
        }
        Formation { shards: made, formed: false }
    }
}

/// Which address a recreated pod gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Addresses {
    /// Sometimes one that another pod had, and otherwise a new one.
    #[default]
    Mixed,
    /// Always a new one.
    Fresh,
    /// One that another pod had, if any is free.
    Reused,
}

impl Addresses {
    /// Its word in a scenario; `None` for the default.
    pub fn word(self) -> Option<&'static str> {
        [None, Some("fresh"), Some("reused")][self as usize]
    }

    /// The inverse of [`Addresses::word`].
    pub fn of_word(word: Option<&str>) -> Addresses {
        [Addresses::Fresh, Addresses::Reused].into_iter().find(|it| it.word() == word).unwrap_or_default()
    }
}

/// What a manifest does not say about its cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// The number of machines. By default there are 3, or one more than anti-affinity needs.
    pub machines: Option<u8>,
    /// Which address a recreated pod gets.
    pub addresses: Addresses,
}
