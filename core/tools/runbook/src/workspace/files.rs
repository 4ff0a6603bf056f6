//! The state of the script's simulated file system: the files that it has created, removed or uploaded.
//!
//! The check has no real disks. It knows the servers' own files, and records here what the script does
//! elsewhere.

use super::location::{FileKey, HOME};
use crate::journal::{Storage, StoredCopy};
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_report::NodeId;

/// What is at a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Entry {
    Missing,
    File,
    /// A folder that may have files that the check does not know.
    Folder,
    /// A folder that the script has created, so all its files are known.
    NewFolder,
}

/// A folder in which a server stores files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ServerFolder {
    /// Its `dir`.
    Data,
    /// Its `appenddirname`.
    Aof,
}

/// The content of a file that the script has created.
#[derive(Clone)]
pub enum FileContent {
    Text(String),
    /// A copy of a node's file. It is stored on a node's disk, under a path that Redis does not read.
    Copy {
        node: NodeId,
        path: String,
    },
    /// A file compressed with gzip.
    Gzipped(Box<FileContent>),
}

/// A process of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process {
    pub node: NodeId,
    pub pid: u32,
}

/// The files that the script has created.
#[derive(Default)]
pub struct Files {
    pub created: OrdMap<FileKey, FileContent>,
    /// The folders that it has created, and the paths that it has removed.
    pub entries: OrdMap<FileKey, Entry>,
    /// The folders of servers that it has removed or emptied, and whether each exists. A node's disk has only
    /// files.
    pub server_folders: OrdMap<(NodeId, ServerFolder), bool>,
    /// The most recent glob patterns that the shell passed unexpanded to a program.
    pub patterns: Vec<FileKey>,
    /// A counter that makes the paths of copies unique.
    pub copies: u32,
    /// The same for `mktemp`. An input may name its paths, so they must not depend on the backups.
    pub temporaries: u32,
    /// For each backup from before the runbook, the dump that the check uses as its content.
    pub backups: OrdMap<String, FileContent>,
    /// Where each created copy is stored.
    pub storages: OrdMap<FileKey, Storage>,
    /// The replies to `CONFIG GET dir`, by node.
    pub reported_dirs: OrdMap<NodeId, String>,
    /// The processes whose mounted configuration file was replaced on the host.
    pub old_inodes: OrdSet<Process>,
    /// The files that programs have printed, by the index in their handles.
    pub piped: Vec<FileContent>,
    /// The file that the last of those was read from.
    pub piped_source: Option<FileKey>,
    /// The data files in each archive that a declared `tar` has written.
    pub archives: OrdMap<FileKey, Vec<StoredCopy>>,
    /// The data files at each URL that a declared program has copied a file to.
    pub uploads: OrdMap<String, Vec<StoredCopy>>,
}

impl Files {
    /// Returns the relative paths of the files and folders that the script has created in a folder. Those of
    /// folders end with `/`.
    pub fn paths_below(&self, folder: &FileKey) -> Vec<String> {
        let inner = |key: &FileKey| {
            // The paths in the home directory are relative.
            let path = match &folder.path[..] {
                "" | HOME => Some(&key.path[..])
                    .filter(|path| !path.starts_with(['/', '~']) && !path.starts_with("../")),
                prefix => key.path.strip_prefix(prefix.trim_end_matches('/'))?.strip_prefix('/'),
            };
            path.filter(|path| key.machine == folder.machine && !path.is_empty()).map(str::to_owned)
        };
        let folders = self.entries.iter().filter(|(_, entry)| **entry != Entry::Missing);
        let folders = folders.filter_map(|(key, _)| Some(inner(key)? + "/"));
        folders.chain(self.created.keys().filter_map(inner)).collect()
    }
}
