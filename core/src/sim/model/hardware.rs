//! The speed of the network and the disks.

use serde::{Deserialize, Serialize};

/// The network of a world.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NetSetup {
    /// The least time that a segment takes from host to host, in microseconds.
    pub latency_us: u64,
    /// A segment takes up to this much longer, evenly spread, in microseconds.
    pub jitter_us: u64,
    /// What a host can send in a second, in bytes; 0 for no limit.
    pub bandwidth_bytes_per_s: u64,
    /// After how long without an answer a connection whose other end is out of reach is given up although nothing is
    /// sent over it: `tcp-keepalive 300` makes it 300 s and three probes 100 s apart (anet.c 7.0.15).
    pub keepalive_us: u64,
}

impl Default for NetSetup {
    fn default() -> Self {
        NetSetup {
            latency_us: 200,
            jitter_us: 100,
            bandwidth_bytes_per_s: 125_000_000,
            keepalive_us: 600_000_000,
        }
    }
}

/// The disks of a world.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskSetup {
    /// A read or a look at a name, in microseconds.
    pub read_us: u64,
    /// A write to the page cache or a change of a name, in microseconds.
    pub write_us: u64,
    /// The least time of an fsync, in microseconds.
    pub fsync_us: u64,
    /// An fsync takes up to this much longer, evenly spread, in microseconds.
    pub fsync_jitter_us: u64,
    /// How many bytes the device reads or writes in a second; 0 for no limit.
    pub bandwidth_bytes_per_s: u64,
    /// How much fits on it, in bytes; 0 for no limit.
    pub capacity_bytes: u64,
    /// After how long the kernel writes dirty pages back by itself, in microseconds; 0 for never.
    pub writeback_us: u64,
}

impl Default for DiskSetup {
    fn default() -> Self {
        DiskSetup {
            read_us: 60,
            write_us: 15,
            fsync_us: 800,
            fsync_jitter_us: 400,
            bandwidth_bytes_per_s: 400_000_000,
            capacity_bytes: 0,
            writeback_us: 30_000_000,
        }
    }
}
