//! Why something is so, or became so: what led to it, as the trace has it. Where nobody listened, that part of the run is played
//! again beside the one that is shown.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// Why something is so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Why {
    /// What is asked about the node.
    pub fact: Fact,
    /// The node's name.
    pub node: String,
    /// When it came to be so, in virtual microseconds; without one, why it is so now.
    pub at_us: Option<u64>,
}

/// What can be asked about a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// That it is a master or a replica.
    Role,
    /// That others suspect it.
    Failing,
    /// What it says of the cluster's state.
    State,
    /// Its replication link.
    Link,
    /// That its process runs or not.
    Process,
    /// That it voted or asked for votes; only with an instant.
    Vote,
    /// That a Sentinel fails over or does not.
    Failover,
}

/// Something that led to something else.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// How far in it stands under what it caused.
    pub depth: usize,
    /// When it happened, in virtual microseconds.
    pub at_us: u64,
    /// What it was, in the trace's words.
    pub text: String,
}

/// The answer, and how it came about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Because {
    /// The instant that it is about, in virtual microseconds.
    pub at_us: u64,
    /// The rule, what made it apply, and what will end it. Directives and commands stand between backticks.
    pub answer: String,
    /// The event and what led to it; empty if nothing in this run did.
    pub causes: Vec<Cause>,
}

impl Question for Why {
    type Answer = Because;
}
