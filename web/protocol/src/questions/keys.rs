//! The keys of a node, as SCAN finds them, with what they are; and one value ([`value`]).
//!
//! A node can hold millions: so a question goes no further than [`SCANNED_MAX`] keys, asks about [`ASKED_MAX`] of those and gives
//! [`ROWS_MAX`], and says so.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// How many rows are given.
pub const ROWS_MAX: usize = 200;

/// The keys of a node that fit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Keys {
    /// The node's name.
    pub node: String,
    /// What their names match, as KEYS reads it; empty for all.
    pub pattern: String,
    /// Their type; none for any.
    pub kind: Option<KeyType>,
    /// Those that expire, and no others.
    pub expires: bool,
    /// Their slot; none for any.
    pub slot: Option<u16>,
    /// What they are sorted by.
    pub order: Order,
}

/// What keys are sorted by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Order {
    /// By the bytes of the name.
    #[default]
    Key,
    /// The next to expire first.
    Ttl,
    /// The biggest first.
    Size,
    /// By hash slot.
    Slot,
}

/// The type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum KeyType {
    String,
    List,
    Hash,
    Set,
    Zset,
    Stream,
}

impl KeyType {
    /// All of them.
    pub const ALL: [KeyType; 6] =
        [KeyType::String, KeyType::List, KeyType::Hash, KeyType::Set, KeyType::Zset, KeyType::Stream];

    /// Its name in Redis.
    pub fn name(self) -> &'static str {
        match self {
            KeyType::String => "string",
            KeyType::List => "list",
            KeyType::Hash => "hash",
            KeyType::Set => "set",
            KeyType::Zset => "zset",
            KeyType::Stream => "stream",
        }
    }

    /// The type of this name.
    pub fn named(name: &str) -> Option<KeyType> {
        KeyType::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// Keys, and how many are left out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FoundKeys {
    /// In the order that was asked for.
    pub keys: Vec<Key>,
    /// How many more were found.
    pub left: usize,
    /// Whether SCAN was stopped before its end, so that there may be others.
    pub stopped: bool,
}

/// A key with what it is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Key {
    /// Any bytes, not only UTF-8.
    pub name: ByteBuf,
    /// As TYPE gives it.
    pub kind: KeyType,
    /// How the value is kept in memory.
    pub encoding: String,
    /// In how many milliseconds it expires; none if it never does.
    pub ttl_ms: Option<u64>,
    /// How much memory it takes.
    pub bytes: u64,
    /// Its hash slot, 0 to 16383.
    pub slot: u16,
}

impl Question for Keys {
    type Answer = FoundKeys;
}

/// A page of the value of a key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Value {
    /// The node's name.
    pub node: String,
    /// The key's name: any bytes.
    pub key: ByteBuf,
    /// Where the page begins, as the one before said; none for the first.
    pub from: Option<ValueCursor>,
}

/// A place in a value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ValueCursor {
    /// A byte of a string, or the place of an element in a list or a sorted set.
    Index(u64),
    /// The cursor of HSCAN or SSCAN.
    Cursor(String),
    /// Behind this entry of a stream.
    After(String),
}

/// A page of a value, and what the value is as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ValuePage {
    /// About all of it.
    pub facts: ValueSummary,
    /// This part of it.
    pub elements: Elements,
    /// Where the next page begins, if there is more.
    pub next: Option<ValueCursor>,
    /// The groups that read a stream.
    pub groups: Vec<ConsumerGroup>,
}

/// What a value is as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ValueSummary {
    /// As TYPE gives it.
    pub kind: KeyType,
    /// How it is kept in memory.
    pub encoding: String,
    /// How many bytes a string has, or how many elements anything else.
    pub len: u64,
    /// How much memory it takes.
    pub bytes: u64,
    /// In how many milliseconds it expires; none if it never does.
    pub ttl_ms: Option<u64>,
    /// The key's slot.
    pub slot: u16,
    /// For how many seconds nobody has asked for it.
    pub idle_s: u64,
    /// What OBJECT REFCOUNT says.
    pub references: i64,
}

/// Parts of a value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Elements {
    /// A whole string that is text.
    Text(ByteBuf),
    /// Bytes of a string, from this one on.
    Bytes(u64, ByteBuf),
    /// Elements, each with its place.
    List(Vec<(u64, Cell)>),
    /// Fields and their values.
    Hash(Vec<(Cell, Cell)>),
    /// The members of a set.
    Set(Vec<Cell>),
    /// Members and their scores.
    Zset(Vec<(Cell, String)>),
    /// Entries: the id, then fields and values in turn.
    Stream(Vec<(String, Vec<Cell>)>),
}

/// The beginning of a string, and how long all of it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cell {
    /// Up to 200 bytes of it.
    pub start: ByteBuf,
    /// How many bytes it has.
    pub len: u64,
}

impl Cell {
    /// How many bytes are told.
    const START_LEN: usize = 200;

    pub fn of(all: &[u8]) -> Cell {
        Cell { start: all[..all.len().min(Cell::START_LEN)].to_vec().into(), len: all.len() as u64 }
    }

    /// Whether nothing was cut off.
    pub fn is_whole(&self) -> bool {
        self.start.len() as u64 == self.len
    }
}

/// A group that reads a stream.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConsumerGroup {
    /// As XINFO GROUPS names it.
    pub name: Cell,
    /// How many consumers it has.
    pub consumers: u64,
    /// How many entries were delivered and not acknowledged.
    pub pending: u64,
    /// How many entries it has not read yet, if that is known.
    pub lag: Option<u64>,
    /// The last entry that it was given.
    pub last_id: String,
}

impl Question for Value {
    type Answer = ValuePage;
}
