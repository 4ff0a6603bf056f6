//! The device that the worker runs on, and what the past of a run may take there.

use std::cell::Cell;
use vitrine_core::sim::timeline::Limits;
use vitrine_core::sim::world::World;
use vitrine_files::incoming::Device;

/// What checkpoints may take where memory is no concern, in bytes. A tab with six nodes under load is to stay below 400 MB
/// (`cargo xtask bench day`).
const PAST_LEN_MAX: u64 = 32 << 20;
/// What they keep of it in a long run: room for two of six nodes under load. With one, going back a second may play the whole run.
const PAST_LEN_MIN: u64 = 14 << 20;
/// In this time a run fills its logs and its ledger, and checkpoints give the rest of their memory for that. They must not give it later:
/// WebAssembly's memory stays as large as it has ever been. In virtual microseconds.
const FILLING_US: u64 = 1_500_000_000;
/// They take no more than this part of a tab's memory.
const PAST_PART: u64 = 24;
/// What they get on top for each pair of nodes, in bytes: room for two checkpoints of what these know of each other.
const PAIR_LEN: u64 = 8 << 10;
/// An append-only file takes about this part of its length in memory, with the ledger's marks for it.
const LOG_PART: u64 = 6;

thread_local! {
    static DEVICE: Cell<Device> = Cell::default();
}

/// The page has said what it runs on.
pub fn set(device: Device) {
    DEVICE.set(device);
}

/// What the page runs on; a computer until it has said so.
pub fn get() -> Device {
    DEVICE.get()
}

/// What time travel may cost in a world where nobody has gone back. A long run and long append-only files take their memory from the past.
pub fn limits(world: &World) -> Limits {
    let logs = world.durable_paths().filter(|(_, path)| path.ends_with(".incr.aof"));
    let logs_len: u64 = logs.filter_map(|(node, path)| world.durable_len(node, path)).sum();
    let age_us = world.now_us().saturating_sub(world.setup().start_us).min(FILLING_US);
    let taken = logs_len / LOG_PART + (PAST_LEN_MAX - PAST_LEN_MIN) * age_us / FILLING_US;
    limits_for(world, PAST_LEN_MAX.saturating_sub(taken).max(PAST_LEN_MIN))
}

/// What it may cost once somebody goes back: the past has all its memory again.
pub fn limits_after_travel(world: &World) -> Limits {
    limits_for(world, PAST_LEN_MAX)
}

/// The limits for a past of so many bytes, with more for many nodes and less on a small device.
fn limits_for(world: &World, past_len: u64) -> Limits {
    let nodes = world.setup().nodes.len() as u64;
    let wanted = past_len + nodes.pow(2) * PAIR_LEN;
    let usual = Limits::default();
    let len_max = wanted.min(get().tab_bytes / PAST_PART).min(usual.checkpoints_len_max as u64);
    Limits { checkpoints_len_max: len_max as usize, ..usual }
}
