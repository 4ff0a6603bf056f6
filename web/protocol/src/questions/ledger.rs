//! What became of every acknowledged write: counts, the ribbon and what matters most ([`Ledger`]), and the writes of one class ([`Writes`]).
//!
//! The ledger is asked for on every beat, so it asks the engine for what is bounded ([`World::ledger_counts`], [`World::ledger_ribbon`]);
//! only an open list looks at single writes, and at no more than [`LIST_MAX`] of them.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use vitrine_core::sim::ledger::{Risk, Status};

/// How many ticks the ribbon has.
pub const TICKS: usize = 132;
/// How many writes a list shows.
pub const LIST_MAX: usize = 100;

/// How all acknowledged writes are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ledger;

/// The newest writes of a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writes(pub Class);

/// How safe an acknowledged write is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Class {
    /// No single failure takes it.
    Safe,
    /// One failure would be enough.
    AtRisk,
    /// It is gone.
    Lost,
}

impl Class {
    pub fn of(status: Status) -> Class {
        match status {
            Status::Safe => Class::Safe,
            Status::AtRisk(_) => Class::AtRisk,
            Status::Lost => Class::Lost,
        }
    }
}

/// The ledger at one instant. Counts are totals of the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Counts {
    /// Executed, and the reply has not reached the client.
    pub pending: u64,
    /// Acknowledged, and no single failure takes them.
    pub safe: u64,
    /// Acknowledged, and one failure would be enough.
    pub at_risk: u64,
    /// Acknowledged and gone.
    pub lost: u64,
    /// What is to be said first; nothing if all is well.
    pub warning: Option<Warning>,
    /// How many writes a tick of the ribbon stands for.
    pub each: u64,
    /// The ribbon, oldest first.
    pub ribbon: Vec<Class>,
    /// What all workloads together did in the last whole second, as the clients' cards count; none without a workload.
    pub last_second: Option<Throughput>,
    /// The same over the last ten seconds, for `vitrine.ledger()`.
    pub load: Option<Throughput>,
    /// Their last acknowledged operations a second, oldest first, and the last 99th percentiles of their latency in microseconds.
    pub recent: (Vec<f64>, Vec<f64>),
}

/// What all workloads do together.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Throughput {
    /// Acknowledged operations a second.
    pub per_second: f64,
    /// The 99th percentile of their latency, in microseconds.
    pub p99_us: u64,
}

/// The greatest loss or, without one, what most of the writes at risk wait for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Warning {
    /// So many were lost together, and why.
    Lost(u64, String),
    /// So many are at this risk, on these nodes.
    AtRisk(u64, Danger, Vec<String>),
}

/// What would lose a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Danger {
    /// A failover: no majority of the shard has it.
    Failover,
    /// A loss of power of its master.
    PowerLoss,
    /// A failover, or a loss of power of its master.
    FailoverOrPowerLoss,
    /// Nothing more: the owner's data will replace it.
    Stranded,
    /// Nobody serves its key.
    NoOwner,
}

impl Danger {
    pub fn of(risk: Risk) -> Danger {
        match risk {
            Risk::Failover => Danger::Failover,
            Risk::PowerLoss => Danger::PowerLoss,
            Risk::FailoverOrPowerLoss => Danger::FailoverOrPowerLoss,
            Risk::Stranded => Danger::Stranded,
            Risk::NoOwner => Danger::NoOwner,
        }
    }
}

/// An acknowledged write, and where it is now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Write {
    /// Who sent it.
    pub client: String,
    /// The command, or the first of a transaction.
    pub command: String,
    /// How many more there were in the transaction.
    pub more: u32,
    /// Its first key.
    pub key: ByteBuf,
    /// When it was executed, in virtual microseconds.
    pub at_us: u64,
    /// The node that executed it.
    pub node: String,
    /// The nodes that have it.
    pub held: Vec<Holder>,
    /// Why it is not safe; nothing for one that is.
    pub why: Option<Reason>,
}

/// How a node has a write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// The node's name.
    pub node: String,
    /// Whether it is in its memory.
    pub memory: bool,
    /// Whether it is in its files.
    pub files: InFiles,
}

/// How the files of a node have a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum InFiles {
    /// Not at all.
    Nothing,
    /// Written, and a loss of power takes it.
    Written,
    /// Fsynced, so it survives a loss of power.
    Fsynced,
}

/// Why a write is not safe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    /// What would lose it.
    AtRisk(Danger),
    /// What lost it, in the engine's words.
    Lost(String),
}

impl Question for Ledger {
    type Answer = Counts;
}

impl Question for Writes {
    type Answer = Vec<Write>;
}

impl Class {
    /// What it means that a write is of this class.
    pub fn meaning(self) -> &'static str {
        match self {
            Class::Safe => {
                "No single failure can lose these writes: their master fsynced them, and most of its shard has them"
            }
            Class::AtRisk => "Acknowledged, but a single failure could lose them",
            Class::Lost => "Acknowledged, but no node can serve them any more",
        }
    }

    /// The class of a name that a script gives.
    ///
    /// # Errors
    /// There is none of that name.
    pub fn named(name: &str) -> Result<Class, String> {
        match name {
            "safe" => Ok(Class::Safe),
            "at-risk" => Ok(Class::AtRisk),
            "lost" => Ok(Class::Lost),
            _ => Err(format!("There are no `{name}` writes. Use safe, at-risk or lost.")),
        }
    }
}
