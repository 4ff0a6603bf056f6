//! What a node's memory is used for, and its biggest keys.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// What a node's memory is used for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Memory {
    /// The node's name.
    pub node: String,
}

/// A node's memory.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Usage {
    /// What MEMORY DOCTOR says.
    pub doctor: String,
    /// The biggest of the keys that were looked at, with their bytes.
    pub biggest: Vec<(ByteBuf, u64)>,
    /// What MEMORY STATS has, as names and values.
    pub stats: Vec<(String, String)>,
    /// What INFO has.
    pub info: Vec<(String, String)>,
}

impl Question for Memory {
    type Answer = Usage;
}
