//! The durability lens: how much of each file is where, and where the records of one of them begin.
//!
//! Boundaries come from the file's own format: commands of an append-only file, sections of an RDB file, lines of anything else. Of a
//! long file the end is read (of an RDB file the beginning); the first boundary in it is the first place from which whole commands follow to the end.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// The files of a node, and what is in one of them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Disk {
    /// The node's name.
    pub node: String,
    /// The file that is opened; without one, that which writes go to.
    pub path: Option<String>,
    /// The byte whose record is read; without one, the last record's.
    pub at: Option<u64>,
}

/// A whole file of a node as its processes see it, to be saved.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SavedFile {
    /// The node's name.
    pub node: String,
    /// The file's path in the node's folder.
    pub path: String,
}

/// What a node has on its disk.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DiskContents {
    /// The node's `appendfsync`; none while its process does not run.
    pub appendfsync: Option<String>,
    /// How many bytes of the append-only file the process has not written yet.
    pub buffered: u64,
    /// Its files; the one that writes go to comes first.
    pub files: Vec<File>,
    /// The file that was asked for; none if there are no files.
    pub opened: Option<OpenedFile>,
}

/// A file, in bytes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct File {
    /// Its path in the node's folder.
    pub path: String,
    /// How much of it survives a loss of power.
    pub durable: u64,
    /// How much is written.
    pub written: u64,
    /// How much is on its way to the disk.
    pub pending: u64,
}

/// What is in a file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OpenedFile {
    /// Its path, and how much of it is durable.
    pub file: File,
    /// Its records, or the last of them.
    pub records: Vec<Record>,
    /// Whether these are all.
    pub whole: bool,
    /// The bytes of one record; none if there are no records.
    pub bytes: Option<RecordBytes>,
}

/// A record of a file: a command, a section or a line.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Where it begins, in bytes from the beginning of the file.
    pub from: u64,
    /// Where it ends.
    pub to: u64,
    /// What it is.
    pub label: String,
}

/// A record, byte by byte.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecordBytes {
    /// What it is.
    pub label: String,
    /// Its bytes, cut into pieces that each have a meaning.
    pub parts: Vec<RecordPart>,
}

/// A part of a record.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecordPart {
    /// Where it begins, in bytes from the beginning of the file.
    pub at: u64,
    /// Its first bytes.
    pub bytes: ByteBuf,
    /// What it is there for.
    pub meaning: Meaning,
}

/// What a part of a record is there for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Meaning {
    /// Nothing that is known.
    Plain,
    /// So many words of a command follow.
    Words(usize),
    /// So many bytes of a word follow.
    Bytes(usize),
    /// A word of a command; word 0 is its name.
    Word(usize),
    /// A command that breaks off.
    Broken,
}

impl Question for Disk {
    type Answer = DiskContents;
}

impl Question for SavedFile {
    type Answer = ByteBuf;
}
