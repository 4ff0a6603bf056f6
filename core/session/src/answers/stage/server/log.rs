//! Splits the tail of a server's AOF by where its commands are: on disk, in the page cache, or in the buffer.

use super::keys::Head;
use crate::answers::disk::{BROKEN, NONE_WHOLE, commands};
use vitrine_core::config::Config;
use vitrine_core::persist::aof::manifest::Manifest;
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::world::World;
use vitrine_protocol::questions::stage::server::{Card, Log, WriteSummary};

/// How many bytes are read at the end of each place.
const TAIL_LEN: u64 = 32 << 10;
/// How many cards of each place the page gets.
pub const CARDS_MAX: usize = 8;

/// The append-only file of a node; nothing if its disk has none. `buffer` is what its process has not written yet.
pub fn read(world: &World, entry: &NodeEntry, config: &Config, buffer: &[u8]) -> Option<Log> {
    let path = |name: &str| format!("{}/{name}", config.appenddirname);
    let file = |name: &str| entry.files.iter().find(|file| file.path == path(name));
    let manifest = file(&Manifest::file_name(&config.appendfilename))?;
    let manifest =
        Manifest::parse(&world.read_part(&entry.name, &manifest.path, 0, TAIL_LEN as usize)).ok()?;
    let base = manifest.base.as_ref().and_then(|base| file(&base.name));
    let mut log = Log {
        base: base.map(|base| {
            Head::read(world, &entry.name, &base.path).dump(
                base.len,
                world.file_ballast(&entry.name, &base.path),
                0,
            )
        }),
        buffered: pile(&buffer[buffer.len().saturating_sub(TAIL_LEN as usize)..], buffer.len() as u64, false),
        ..Log::default()
    };
    let files: Vec<_> = manifest.incr.iter().filter_map(|incr| file(&incr.name)).collect();
    // There are several files during a rewrite, and after a failed one. Each place shows the newest file that
    // has data there.
    for file in &files {
        let durable = file.durable_len.min(file.len.saturating_sub(file.dirty));
        for (place, from, to) in [(&mut log.synced, 0, durable), (&mut log.cached, durable, file.len)] {
            if to > from {
                let start = from.max(to.saturating_sub(TAIL_LEN));
                let bytes = world.read_part(&entry.name, &file.path, start, (to - start) as usize);
                *place = pile(&bytes, place.len + to - from, to == file.len && to == durable);
            }
        }
    }
    // The model has one figure for each file. Nearly all of it is on disk.
    if let modeled @ 1.. = files.iter().map(|file| world.file_ballast(&entry.name, &file.path)).sum::<u64>() {
        (log.synced.len, log.synced.writes, log.synced.is_modeled) = (log.synced.len + modeled, None, true);
    }
    Some(log)
}

/// Summarizes the commands in the last bytes of a place that has `len` bytes. With `torn`, a truncated
/// command also gets a card.
fn pile(bytes: &[u8], len: u64, torn: bool) -> WriteSummary {
    let whole = bytes.len() as u64 == len;
    let is_write = |words: &str| {
        let name = words.split(' ').next().unwrap_or_default();
        let frames = ["SELECT", "MULTI", "EXEC"].iter().any(|frame| name.eq_ignore_ascii_case(frame));
        !frames && !name.starts_with('#') && words != NONE_WHOLE && (torn || words != BROKEN)
    };
    let all = commands(bytes, whole && bytes.starts_with(b"*"));
    let writes: Vec<String> =
        all.into_iter().map(|(.., words)| words).filter(|words| is_write(words)).collect();
    let count = writes.iter().filter(|words| *words != BROKEN).count() as u64;
    WriteSummary { len, writes: whole.then_some(count), cards: folded(writes), ..WriteSummary::default() }
}

/// The last cards for some commands, oldest first. Equal commands in a row share a card.
pub fn folded(commands: impl IntoIterator<Item = String>) -> Vec<Card> {
    let mut cards: Vec<Card> = Vec::new();
    for words in commands {
        match cards.last_mut().filter(|last| last.words == words) {
            Some(last) => last.times += 1,
            None => cards.push(Card { words, times: 1 }),
        }
    }
    cards.split_off(cards.len().saturating_sub(CARDS_MAX))
}
