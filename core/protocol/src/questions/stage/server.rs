//! What each server has in memory, in the page cache and on disk, and what would survive a kill or a power
//! loss.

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

/// The files that a server can load at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataFile {
    Rdb,
    Aof,
}

impl DataFile {
    pub fn read_with(config: &Config) -> DataFile {
        if config.appendonly { DataFile::Aof } else { DataFile::Rdb }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Server {
    /// Whether its figures include those of a declared size.
    pub is_modeled: bool,
    /// The number of keys in memory; `None` without a process.
    pub keys: Option<u64>,
    /// `used_memory` and `maxmemory`, if there is such a limit.
    pub limit: Option<(u64, u64)>,
    /// Some of the keys, the most relevant first.
    pub rows: Vec<Row>,
    /// `dbfilename`. `dump` is the file, if it exists.
    pub dump_name: String,
    pub dump: Option<Dump>,
    /// The current value of `appendonly`. `log` is the file, if it exists.
    pub appendonly: bool,
    pub log: Option<Log>,
    /// The file that the next start loads, according to redis.conf.
    pub reads: DataFile,
    /// The writes since the last snapshot, for a server that runs without an append-only file.
    pub unsaved: Option<WriteSummary>,
    pub next_save: NextSave,
    /// Its last start, if that was recent.
    pub start: Option<Start>,
    /// The acknowledged writes lost with its last process, while it is down or has just started. Their cards
    /// disappear with the next write.
    pub lost: WriteSummary,
    pub lost_power: bool,
    pub preview: Option<Preview>,
}

/// A key, with the first bytes of its values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Row {
    pub db: usize,
    pub name: String,
    pub now: Option<String>,
    pub expires_in_s: Option<u64>,
    pub saved: Option<String>,
    pub diff: SnapshotDiff,
    /// Its state after the previewed stop.
    pub after: After,
}

/// How a key in memory compares with the snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SnapshotDiff {
    Same,
    Differs,
    Unsaved,
    OnlySaved,
    /// The file or the value is too long to read completely.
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
    /// `None` if the file was not read to its end.
    pub keys: Option<u64>,
    pub age_s: Option<u64>,
    /// Whether `len` includes what the sample of a declared size stands for.
    pub is_modeled: bool,
}

/// An append-only file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Log {
    /// The base file from the last rewrite.
    pub base: Option<Dump>,
    pub synced: WriteSummary,
    pub cached: WriteSummary,
    pub buffered: WriteSummary,
}

/// A summary of the writes in one place, such as the page cache.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WriteSummary {
    /// Their bytes, in an append-only file.
    pub len: u64,
    /// `None` if there are too many to count.
    pub writes: Option<u64>,
    /// Whether `writes` counts changes as the save points do: one for each key or element that a command touches.
    pub of_changes: bool,
    /// Whether `len` and `writes` include the writes of a declared size.
    pub is_modeled: bool,
    /// The newest, oldest first.
    pub cards: Vec<Card>,
}

impl WriteSummary {
    /// How many writes it has, if that is known.
    pub fn count(&self) -> Option<u64> {
        self.writes.or((self.len == 0).then_some(0))
    }
}

/// A command, and how often it ran in a row.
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
    /// Due under the `save` rule with these seconds and changes.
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
    /// The number of keys after the restart; `None` if the files are too large to try, or the server does not
    /// start.
    pub keys: Option<u64>,
    /// Whether it would exit while loading its files.
    pub fails: bool,
}

impl Question for Servers {
    type Answer = Vec<Server>;
}
/// The maximum number of rows sent to the page.
pub const ROWS_MAX: usize = 10;
