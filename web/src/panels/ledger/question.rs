//! What became of every acknowledged write: counts, the ribbon and what matters most ([`Ledger`]), and the writes of one class ([`Writes`]).
//!
//! The ledger is asked for on every beat, so it asks the engine for what is bounded ([`World::ledger_counts`], [`World::ledger_ribbon`]);
//! only an open list looks at single writes, and at no more than [`LIST_MAX`] of them.

use crate::panels::question::Question;
use crate::worker::engine::Engine;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use vitrine_core::sim::ledger::{Entry, Holds, Risk, Status, Summary};
use vitrine_core::sim::workload::stats::Measured;
use vitrine_core::sim::world::World;

/// How many ticks the ribbon has.
pub const TICKS: usize = 132;
/// How much of the time before the newest write the ribbon shows, in virtual microseconds.
const WINDOW_US: u64 = 10_000_000;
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
    fn of(status: Status) -> Class {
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
    fn of(risk: Risk) -> Danger {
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

    fn answer(self, engine: &Engine) -> Result<Counts, String> {
        let world = engine.world();
        let none = || "The engine keeps no ledger of this run.".to_owned();
        let counts = world.ledger_counts().ok_or_else(none)?;
        let ribbon = world.ledger_ribbon(TICKS, WINDOW_US).ok_or_else(none)?;
        let has_workload = !world.workloads().is_empty();
        let load = |of: Measured| {
            has_workload.then_some(Throughput { per_second: of.per_second, p99_us: of.latency.p99_us })
        };
        Ok(Counts {
            warning: warning(world, &counts),
            pending: counts.pending,
            safe: counts.safe,
            at_risk: counts.at_risk,
            lost: counts.lost,
            each: ribbon.each,
            ribbon: ribbon.ticks.into_iter().map(Class::of).collect(),
            last_second: load(world.workload_second((world.now_us() / 1_000_000).saturating_sub(1))),
            load: load(world.workload_totals().window),
            recent: engine.samples().sparks(),
        })
    }
}

fn warning(world: &World, counts: &Summary) -> Option<Warning> {
    if let Some(loss) = counts.losses.iter().max_by_key(|loss| loss.count) {
        return Some(Warning::Lost(loss.count, loss.cause.text.clone()));
    }
    let (&risk, &count) = counts.risks.iter().max_by_key(|(_, count)| **count)?;
    let holders = world.ledger_holders(Status::AtRisk(risk));
    Some(Warning::AtRisk(count, Danger::of(risk), holders))
}

impl Question for Writes {
    type Answer = Vec<Write>;

    fn answer(self, engine: &Engine) -> Result<Vec<Write>, String> {
        let wanted: fn(Status) -> bool = match self.0 {
            Class::Safe => |status| status == Status::Safe,
            Class::AtRisk => |status| matches!(status, Status::AtRisk(_)),
            Class::Lost => |status| status == Status::Lost,
        };
        Ok(engine.world().ledger_entries(wanted, LIST_MAX).into_iter().map(write).collect())
    }
}

fn write(entry: Entry) -> Write {
    let held = held(&entry);
    let Entry { write, status, cause, .. } = entry;
    Write {
        client: write.client,
        command: write.command,
        more: write.commands.saturating_sub(1),
        key: write.key.into(),
        at_us: write.at_us,
        node: write.node,
        held,
        why: match (status, cause) {
            (_, Some(cause)) => Some(Reason::Lost(cause.text)),
            (Status::AtRisk(risk), None) => Some(Reason::AtRisk(Danger::of(risk))),
            _ => None,
        },
    }
}

/// The nodes that hold a write, by name.
fn held(entry: &Entry) -> Vec<Holder> {
    let mut nodes: Vec<&String> = entry.held.iter().map(|(node, _)| node).collect();
    nodes.sort_unstable();
    nodes.dedup();
    let held = |node: &String| {
        let has = |kind: Holds| entry.held.iter().any(|(name, how)| name == node && *how == kind);
        Holder {
            node: node.clone(),
            memory: has(Holds::Memory),
            files: match (has(Holds::Durable), has(Holds::Cache)) {
                (true, _) => InFiles::Fsynced,
                (false, true) => InFiles::Written,
                (false, false) => InFiles::Nothing,
            },
        }
    };
    nodes.into_iter().map(held).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panels::stage::question::Around;
    use crate::panels::tests::{formed, told};
    use crate::protocol::ToEngine;

    #[test]
    fn the_bar_shows_the_sum_of_the_rates_on_the_cards() {
        let mut engine = formed();
        for line in ["workload few clients 2 rate 20", "workload many clients 5 rate 300"] {
            engine.handle(ToEngine::Line { id: 1, line: line.into() });
            engine.handle(ToEngine::RunUntil { id: 0, until_us: 2_500_000, relative: true });
            while engine.advance(&|| 0.0, 1.0) {}
        }
        // The rate drops, so that an average over more seconds would differ.
        engine.handle(ToEngine::Line { id: 1, line: "workload many stop".into() });
        engine.handle(ToEngine::RunUntil { id: 0, until_us: 2_500_000, relative: true });
        while engine.advance(&|| 0.0, 1.0) {}
        let cards: u64 = told(&mut engine, Around).unwrap().clients.iter().map(|card| card.per_second).sum();
        assert!(cards > 0);
        assert_eq!(told(&mut engine, Ledger).unwrap().last_second.unwrap().per_second, cards as f64);
    }
}
