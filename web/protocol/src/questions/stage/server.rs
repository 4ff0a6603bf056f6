//! What each server has in memory, in the cache of its system and on its disk, and what it would have after a kill or a power cut.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use vitrine_core::config::Config;

/// The servers of the scene.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Servers {
    pub preview: Option<Stop>,
}

/// How a server stops without warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stop {
    Kill,
    PowerCut,
}

/// The files that a start can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataFile {
    Dump,
    Log,
}

impl DataFile {
    pub fn read_with(config: &Config) -> DataFile {
        if config.appendonly { DataFile::Log } else { DataFile::Dump }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Server {
    /// How many keys are in memory; nothing without a process.
    pub keys: Option<u64>,
    /// `used_memory` and `maxmemory`, if there is such a limit.
    pub limit: Option<(u64, u64)>,
    /// Some of the keys, the most telling first.
    pub rows: Vec<Row>,
    /// `dbfilename`, and the file if it is there.
    pub dump_name: String,
    pub dump: Option<Dump>,
    /// `appendonly` as it is in force, and the file if it is there.
    pub appendonly: bool,
    pub log: Option<Log>,
    /// What the next start reads, by redis.conf.
    pub reads: DataFile,
    /// The writes since the last snapshot, for a server that runs without an append-only file.
    pub unsaved: Option<Pile>,
    pub next_save: NextSave,
    /// Its start, if that was a moment ago.
    pub start: Option<Start>,
    /// The acknowledged writes that went with its last process, while it is off or has just started.
    /// The next write takes the place of their cards.
    pub lost: Pile,
    pub lost_power: bool,
    pub preview: Option<Preview>,
}

/// A key, with the starts of its values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Row {
    pub db: usize,
    pub name: String,
    pub now: Option<String>,
    pub expires_in_s: Option<u64>,
    pub saved: Option<String>,
    pub likeness: Likeness,
    /// What the previewed stop makes of it.
    pub after: After,
}

/// How a key in memory compares with the snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Likeness {
    Same,
    Differs,
    Unsaved,
    OnlySaved,
    /// The file or the value is too long to be read whole.
    Unknown,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum After {
    Same,
    Gone,
    Other(String),
}

/// An RDB file.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Dump {
    pub len: u64,
    /// Nothing if it was not read to its end.
    pub keys: Option<u64>,
    pub age_s: Option<u64>,
}

/// An append-only file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Log {
    /// What the last rewrite made.
    pub base: Option<Dump>,
    pub synced: Pile,
    pub cached: Pile,
    pub buffered: Pile,
}

/// The writes in one place.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Pile {
    /// Their bytes, in an append-only file.
    pub len: u64,
    /// Nothing if they are too many to be counted.
    pub writes: Option<u64>,
    /// Whether `writes` counts changes as the save points do: one for each key or element that a command touches.
    pub of_changes: bool,
    /// The newest, oldest first.
    pub cards: Vec<Card>,
}

impl Pile {
    /// How many writes it has, if that is known.
    pub fn count(&self) -> Option<u64> {
        self.writes.or((self.len == 0).then_some(0))
    }
}

/// A command that came so many times in a row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Card {
    pub words: String,
    pub times: u64,
}

/// When the server writes a snapshot by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NextSave {
    /// It has no `save` rule.
    Never,
    /// No rule has enough changes yet.
    NotDue,
    /// By the rule with these seconds and changes.
    Due {
        in_s: u64,
        rule: (i64, i32),
    },
    Running,
    Failed,
    /// The server is off or does not answer.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Start {
    pub at_us: u64,
    pub keys: u64,
    pub from: DataFile,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Preview {
    pub stop: Stop,
    /// How many keys the server would start with; nothing if its files are too long to try that, or it does not start.
    pub keys: Option<u64>,
    /// Whether it would end while it reads its files.
    pub fails: bool,
}

impl Question for Servers {
    type Answer = Vec<Server>;
}
/// How many rows the page gets, and among how many keys of each source they are chosen.
pub const ROWS_MAX: usize = 10;
