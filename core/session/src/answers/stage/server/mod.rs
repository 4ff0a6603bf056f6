//! What each server has in memory, in the page cache and on disk, and what would survive a kill or a power
//! loss.

pub mod keys;
mod log;

use super::server::keys::{Head, Sources, legible};
use super::server::log::{CARDS_MAX, folded};
use crate::answers::Answerable;
use crate::answers::replies::info;
use crate::engine::Engine;
use crate::memory::Memory;
use crate::memory::notes::conf_on_disk;
use vitrine_core::config::Config;
use vitrine_core::node::Node;
use vitrine_core::sim::Unsynced;
use vitrine_core::sim::ledger::Status;
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::world::World;
use vitrine_protocol::questions::stage::server::{
    Card, DataFile, NextSave, Preview, Server, Servers, Stop, WriteSummary,
};

/// A preview restarts a copy of the server only if it has at most this many bytes to load. It gives up after
/// `RESTART_EVENTS_MAX` events.
const RESTART_LEN_MAX: u64 = 512 << 10;
const RESTART_EVENTS_MAX: usize = 5_000;
/// How long a restart is shown, in virtual microseconds.
const START_SHOWN_US: u64 = 30_000_000;

impl Answerable for Servers {
    fn answer(self, engine: &Engine) -> Result<Vec<Server>, String> {
        let world = engine.world();
        let nodes = 0..Memory::of(world).scenes.nodes.len() as u32;
        Ok(nodes.filter_map(|index| server(world, index, self.preview)).collect())
    }
}

fn server(world: &World, index: u32, stop: Option<Stop>) -> Option<Server> {
    let (entry, node) = (world.node_entry(index)?, world.node_at(index));
    let notes = &Memory::of(world).scenes.nodes[index as usize];
    let on_disk =
        conf_on_disk(world, &entry.name).or_else(|| Some(node?.config().clone())).unwrap_or_default();
    let config = node.map_or(&on_disk, Node::config);
    let (wall_s, reads) = (entry.wall_us / 1_000_000, DataFile::read_with(&on_disk));
    let file = entry.files.iter().find(|file| file.path == config.dbfilename);
    let head = file.map(|file| Head::read(world, &entry.name, &file.path));
    let stop = stop.filter(|_| node.is_some());
    let copy = stop.and_then(|stop| restarted(world, &entry, &on_disk, stop));
    let restarted = copy.as_ref().and_then(|copy| copy.node_at(index));
    let sources =
        Sources { memory: node, head: head.as_ref(), restarted, wall_ms: (entry.wall_us / 1000) as i64 };
    let start = notes.start.filter(|start| world.now_us().saturating_sub(start.at_us) < START_SHOWN_US);
    let (changes, next_save) = saving(world, &entry.name, config, wall_s).unwrap_or((0, NextSave::Unknown));
    let at_risk = || cards(world, &entry.name, |status| matches!(status, Status::AtRisk(_)), (0, u64::MAX));
    let is_modeled = world.machine_of(&entry.name)?.size.is_some();
    Some(Server {
        is_modeled,
        keys: node.map(|node| node.status().keys),
        limit: node.filter(|_| config.maxmemory > 0).map(|node| (node.used_memory(), config.maxmemory)),
        rows: sources.rows(world),
        dump_name: legible(config.dbfilename.as_bytes()),
        dump: file
            .zip(head.as_ref())
            .map(|(file, head)| head.dump(file.len, world.file_ballast(&entry.name, &file.path), wall_s)),
        appendonly: config.appendonly,
        log: log::read(world, &entry, config, node.map_or(&[], Node::aof_buffer)),
        reads,
        unsaved: (!config.appendonly && next_save != NextSave::Unknown).then(|| WriteSummary {
            len: 0,
            writes: Some(changes),
            of_changes: true,
            is_modeled,
            cards: if changes > 0 { at_risk() } else { Vec::new() },
        }),
        next_save,
        start,
        lost: (notes.ran_us.filter(|_| node.is_none() || start.is_some()))
            .map_or_else(WriteSummary::default, |ran_us| lost(world, &entry.name, ran_us)),
        lost_power: notes.lost_power,
        preview: stop.map(|stop| Preview {
            stop,
            keys: restarted.map(|node| node.status().keys),
            fails: copy.is_some() && restarted.is_none(),
        }),
    })
}

/// Returns the number of changes since the last snapshot, and when the next one is due.
fn saving(world: &World, name: &str, config: &Config, wall_s: u64) -> Option<(u64, NextSave)> {
    let info = info(world.peek(name, &[vec!["INFO", "persistence"]]).ok()?.first()?);
    let text = |name: &str| info.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str());
    let changes: u64 = text("rdb_changes_since_last_save")?.parse().ok()?;
    let saved_s: i64 = text("rdb_last_save_time")?.parse().ok()?;
    let met = config.save.iter().filter(|rule| changes >= rule.changes.max(0) as u64);
    let next = match met.min_by_key(|rule| rule.seconds) {
        _ if text("rdb_bgsave_in_progress") == Some("1") => NextSave::Running,
        _ if text("rdb_last_bgsave_status") == Some("err") => NextSave::Failed,
        _ if config.save.is_empty() => NextSave::Never,
        Some(rule) => {
            let in_s = saved_s.saturating_add(rule.seconds).saturating_sub(wall_s as i64).max(0) as u64;
            NextSave::Due { in_s, rule: (rule.seconds, rule.changes) }
        }
        None => NextSave::NotDue,
    };
    Some((changes, next))
}

/// Returns the newest ledger writes with a `wanted` status that a node executed in a time range.
fn cards(world: &World, node: &str, wanted: fn(Status) -> bool, (from_us, to_us): (u64, u64)) -> Vec<Card> {
    let writes = world.ledger_entries(wanted, 4 * CARDS_MAX).into_iter().rev().map(|entry| entry.write);
    let own = writes.filter(|write| write.node == node && (from_us..=to_us).contains(&write.at_us));
    folded(own.map(|write| {
        let key = if write.key.is_empty() { String::new() } else { format!(" {}", legible(&write.key)) };
        write.command.to_uppercase() + &key
    }))
}

/// The lost writes that a node executed between two instants.
fn lost(world: &World, node: &str, ran_us: (u64, u64)) -> WriteSummary {
    let losses = world.ledger_counts().map(|summary| summary.losses).unwrap_or_default();
    let own = losses.iter().filter(|loss| loss.node == node && (ran_us.0..=ran_us.1).contains(&loss.last_us));
    let count: u64 = own.map(|loss| loss.count).sum();
    let written_since =
        || !cards(world, node, |status| status != Status::Lost, (ran_us.1 + 1, u64::MAX)).is_empty();
    let cards = if count > 0 && !written_since() {
        cards(world, node, |status| status == Status::Lost, ran_us)
    } else {
        Vec::new()
    };
    WriteSummary { writes: Some(count), cards, ..WriteSummary::default() }
}

/// Returns a copy of the world in which a server has stopped, restarted, and just loaded or rejected its
/// files.
fn restarted(world: &World, entry: &NodeEntry, config: &Config, stop: Stop) -> Option<World> {
    let is_read = |path: &str| match DataFile::read_with(config) {
        DataFile::Rdb => path == config.dbfilename,
        DataFile::Aof => path.starts_with(&config.appenddirname) || path == config.appendfilename,
    };
    if entry.files.iter().filter(|file| is_read(&file.path)).map(|file| file.len).sum::<u64>()
        > RESTART_LEN_MAX
    {
        return None;
    }
    let node = entry.name.clone();
    let fault = match stop {
        Stop::Kill => FaultKind::Kill { node: node.clone() },
        Stop::PowerCut => FaultKind::PowerLoss { node: node.clone(), unsynced: Unsynced::Lost },
    };
    let mut copy = world.unobserved();
    copy.apply(Op::Fault { fault, for_us: None }).ok()?;
    copy.apply(Op::Start { node }).ok()?;
    for _ in 0..RESTART_EVENTS_MAX {
        if copy.node(&entry.name).is_none_or(|node| !node.status().loading) {
            return Some(copy);
        }
        copy.step()?;
    }
    None
}
