//! Files that come from outside: those that a world begins with, and those that are put on a disk later.

mod generated;

pub use generated::{GENERATED_LEN_MAX, Generated, KeyClass, KeyKind};

use crate::sim::compat::setup::{CONF_PATH, Setup};
use crate::sim::machines::disk::Disk;
use crate::sim::observers::ledger::End;
use crate::sim::world::{IMAGE_LEN_MAX, World};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::rc::Rc;
use std::sync::Arc;

/// The longest path of a file, in bytes.
const PATH_LEN_MAX: usize = 4096;

/// The bytes of a file. A clone shares them.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<u8>", into = "Vec<u8>")]
pub struct FileBytes(Arc<Vec<u8>>);

impl From<Vec<u8>> for FileBytes {
    fn from(bytes: Vec<u8>) -> FileBytes {
        FileBytes(Arc::new(bytes))
    }
}

impl From<FileBytes> for Vec<u8> {
    fn from(bytes: FileBytes) -> Vec<u8> {
        Arc::unwrap_or_clone(bytes.0)
    }
}

impl std::ops::Deref for FileBytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl std::fmt::Debug for FileBytes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "FileBytes({} bytes)", self.len())
    }
}

/// What is in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FileBody {
    /// These bytes.
    Bytes(FileBytes),
    /// A dump of generated keys.
    Generated(Generated),
}

impl Default for FileBody {
    fn default() -> FileBody {
        FileBody::Bytes(FileBytes::default())
    }
}

impl From<Vec<u8>> for FileBody {
    fn from(bytes: Vec<u8>) -> FileBody {
        FileBody::Bytes(bytes.into())
    }
}

impl FileBody {
    /// The file. Generated keys count their time to live from `wall_us`, in microseconds since the Unix epoch.
    pub fn bytes(&self, wall_us: u64) -> Cow<'_, [u8]> {
        match self {
            FileBody::Bytes(bytes) => Cow::Borrowed(bytes),
            FileBody::Generated(keys) => Cow::Owned(keys.dump(wall_us)),
        }
    }

    /// How many bytes it has in it, and about how many it generates.
    pub fn lens(&self) -> (u64, u64) {
        match self {
            FileBody::Bytes(bytes) => (bytes.len() as u64, 0),
            FileBody::Generated(keys) => (0, keys.memory_len()),
        }
    }

    /// Whether a disk can have it.
    pub(crate) fn check(&self) -> Result<(), String> {
        match self.lens() {
            (len, _) if len > IMAGE_LEN_MAX as u64 => {
                Err(format!("a file can have at most {IMAGE_LEN_MAX} bytes"))
            }
            (_, len) if len > GENERATED_LEN_MAX => Err(format!(
                "at most {} MB of keys can be generated; use fewer",
                GENERATED_LEN_MAX / 1_000_000
            )),
            _ => Ok(()),
        }
    }
}

/// Whether a disk can have a file of this path.
pub(crate) fn check_path(path: &str) -> Result<(), String> {
    let is_odd =
        path.len() > PATH_LEN_MAX || path.contains(['\n', '\0']) || path.split('/').any(|part| part == "..");
    if is_odd || matches!(path.rsplit('/').next(), Some("" | ".")) {
        return Err("invalid file path; use one such as dump.rdb or appendonlydir/base.rdb".into());
    }
    Ok(())
}

/// What a world began with.
pub(crate) struct Origin {
    pub setup: Rc<Setup>,
    /// The disks of the nodes that began with files, by the nodes' numbers. They share their pages with the disks in use.
    pub disks: Vec<(usize, Disk)>,
}

/// A file that a world began with.
pub struct FirstFile<'a> {
    /// The name of its node.
    pub node: &'a str,
    /// Its path on that node's disk.
    pub path: String,
    /// Its length in bytes.
    pub len: u64,
    disk: &'a Disk,
}

impl FirstFile<'_> {
    /// Its bytes.
    pub fn read(&self) -> Vec<u8> {
        self.disk.read_file(&self.path).unwrap_or_default()
    }
}

impl World {
    /// The setup that the world began with: without the nodes that were added since, and with those that were removed.
    pub fn first_setup(&self) -> &Setup {
        &self.origin.setup
    }

    /// The files that the world began with and that its first setup does not give.
    pub fn first_files(&self) -> Vec<FirstFile<'_>> {
        let setup = self.first_setup();
        let mut all = Vec::new();
        for (index, disk) in &self.origin.disks {
            let node = &setup.nodes[*index];
            let is_of_setup = |path: &str| {
                path == CONF_PATH && disk.read_file(path).is_some_and(|it| it == node.conf.as_bytes())
            };
            let files = disk.shares().into_iter().filter(|file| !is_of_setup(&file.path));
            all.extend(files.map(|file| FirstFile {
                node: &node.name,
                path: file.path,
                len: file.len,
                disk,
            }));
        }
        all
    }

    /// Puts a file on a node's disk, durable at once.
    pub(crate) fn upload(&mut self, index: u32, path: &str, body: &FileBody) {
        let bytes = body.bytes(self.clocks_of(index).wall_us);
        self.change_disk(index, End::Uploaded { path: path.to_owned() }, |disk, _| {
            disk.preload(path, &bytes)
        });
    }

    /// Whether a node has a file or a folder that can be deleted.
    pub(crate) fn check_deletion(&self, name: &str, path: &str) -> Result<u32, String> {
        let index = self.node_named(name)?;
        let paths = self.procs[index as usize].disk.paths_at(path);
        if paths.is_empty() {
            return Err(format!("{name} has no file {path}"));
        }
        if paths.iter().any(|path| **path == *CONF_PATH) {
            return Err(format!("{name} needs its redis.conf; use `write-conf` to change it"));
        }
        Ok(index)
    }

    /// Deletes a file, or the files of a folder, for good.
    pub(crate) fn delete_file(&mut self, index: u32, path: &str) {
        // No unfinished rename brings it back.
        self.sync_disk(index);
        self.change_disk(index, End::Deleted { path: path.to_owned() }, |disk, _| disk.delete(path));
    }
}
