//! What is saved of the present world: its nodes as real servers, and the trace of its last minute.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// All nodes as the files of real servers, at a place as it was typed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RealServers {
    /// The address of the machine.
    pub address: String,
    /// The port of the first one.
    pub first_port: String,
    /// The password of all of them; empty leaves each its own.
    pub password: String,
    /// The present, in microseconds since the Unix epoch.
    pub wall_us: u64,
}

/// An archive of all files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Archive {
    /// The zip file, ready to be saved.
    pub zip: ByteBuf,
    /// The oldest servers that read it, in words.
    pub versions: String,
    /// What is not as here, a sentence each.
    pub remarks: Vec<String>,
}

impl Question for RealServers {
    type Answer = Archive;
}

/// How many bytes of files from outside the run has: those that it began with, and uploads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Carried;

impl Question for Carried {
    type Answer = u64;
}

/// What happened last, as JSON Lines.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TraceLines {
    /// How far back, in virtual microseconds.
    pub last_us: u64,
}

impl Question for TraceLines {
    type Answer = String;
}
