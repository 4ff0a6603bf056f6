//! What the page and the worker say of files that were brought: dropped on the page, or chosen in a field.

use crate::model::NodeIndex;
use serde::{Deserialize, Serialize};

/// How far the worker is with the files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FilesState {
    /// The files, each with what it is or why it cannot be used.
    pub files: Vec<FileSeen>,
    /// What can be done with them, the most likely thing first.
    pub offers: Vec<OfferSeen>,
    /// What to know of the files.
    pub notes: Vec<String>,
    /// What is being read, if anything is.
    pub reading: Option<Reading>,
    /// The data in them, once it is read.
    pub data: Option<DataSeen>,
    /// Where the data is to go.
    pub plan: Plan,
    /// What the plan means for the data.
    pub outlook: Outlook,
    /// Why the data cannot be read, or no cluster be made of it.
    pub wrong: String,
    /// What the running world could take of them.
    pub usable: Usable,
}

/// What the running world could take of the files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Usable {
    /// The names that their servers would have there.
    pub servers: Vec<String>,
    /// The path of their data, if there is that of one server.
    pub data: Option<String>,
    /// How many keys of that data belong to each master of the cluster, by the master's place. Empty until they are counted.
    pub keys_of: Vec<(NodeIndex, u64)>,
    /// The name of the file, if there is only one.
    pub file: Option<String>,
}

/// What the running world takes of the files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Use {
    /// Their servers are added.
    Add,
    /// The shard of this node gets their data in place of its own.
    Restore { node: String },
    /// The file goes onto this node's disk as it is.
    Upload { node: String, path: String },
}

impl FilesState {
    /// The one thing to do with the files, if that needs no question.
    pub fn only_text(&self) -> Option<&OfferSeen> {
        let clear =
            self.files.iter().all(|file| file.usable) && self.notes.is_empty() && self.wrong.is_empty();
        match &self.offers[..] {
            [offer @ (OfferSeen::Text { .. } | OfferSeen::Lesson { .. })] if clear => Some(offer),
            [offer @ OfferSeen::Runbook { .. }] if clear => Some(offer),
            _ => None,
        }
    }
}

/// A file that was brought, as the dialog lists it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FileSeen {
    /// Its path and what it is, in a sentence.
    pub says: String,
    /// Whether it is of use.
    pub usable: bool,
}

/// Something that can be done with the files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OfferSeen {
    /// Open a scenario, a link or a saved cluster.
    Text {
        /// Where it is from.
        path: String,
    },
    /// Open a lesson.
    Lesson {
        /// Where it is from.
        path: String,
        text: String,
    },
    /// Check a runbook.
    Runbook {
        /// Where it is from.
        path: String,
        text: String,
    },
    /// Start servers as they are described.
    Servers {
        /// Where they are described, with the profile that is chosen.
        from: String,
        /// Who they are.
        says: String,
        /// Files that are named and were not brought.
        missing: Vec<String>,
        /// What is different here.
        notes: Vec<String>,
    },
    /// Put data on one node or on a cluster.
    Keys {
        /// Where it is from.
        paths: Vec<String>,
    },
}

/// Work on the files that takes a while.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reading {
    /// A cluster is being made of them; else they are being looked at.
    pub makes: bool,
    /// Bytes that are read.
    pub done: u64,
    /// Bytes that there are.
    pub total: u64,
}

/// What is in the data.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DataSeen {
    /// All of it in a sentence.
    pub says: String,
    /// Keys by type: the type, how many, and bytes of memory.
    pub types: Vec<(String, u64, u64)>,
    /// Keys by database.
    pub databases: Vec<(u32, u64)>,
    /// The keys that take most memory: name, type, length and bytes of memory.
    pub biggest: Vec<(String, String, u64, u64)>,
    /// What cannot be used, by the module or type that it is of: how many keys.
    pub left_out: Vec<(String, u64)>,
}

/// Where data goes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// Masters of the cluster, and replicas of each; none for one node.
    pub cluster: Option<(u32, u32)>,
    /// In a cluster, keys of databases other than 0 are left out instead of moved there.
    pub leaves_databases_out: bool,
}

/// What a plan means.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Outlook {
    /// How much memory it takes, and what would take less if that is too much.
    pub memory: String,
    /// Whether there is so much.
    pub fits: bool,
    /// Whether it can be opened. On a small device `fits` is only an estimate.
    pub can_be_tried: bool,
    /// What a cluster does not allow, or does otherwise.
    pub obstacles: Vec<String>,
    /// Whether keys of other databases are to be moved or left out.
    pub asks_for_databases: bool,
}
