//! The messages that are on their way from host to host.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// What is under way now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnderWay;

/// A message under way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// Its number, by which lines name it.
    pub number: u64,
    /// What it carries.
    pub what: Content,
    /// From which host.
    pub from: String,
    /// To which host.
    pub to: String,
    /// When it arrives, in virtual microseconds.
    pub arrives_us: u64,
    /// In how many microseconds that is.
    pub left_us: u64,
    /// It is lost, and comes by retransmission.
    pub lost: bool,
    /// A copy of it arrives as well.
    pub twice: bool,
}

/// What a message carries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// A packet of the cluster bus, by the name of its type if it has one.
    Bus(Option<String>),
    /// So many bytes of commands or replies.
    Bytes(usize),
}

impl Question for UnderWay {
    type Answer = Vec<Message>;
}
