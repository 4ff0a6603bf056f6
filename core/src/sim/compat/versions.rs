//! The server version of each node.
//!
//! A configuration names its version in a [mark](crate::sim::compat::marks), which its host remembers.

use crate::node::Node;
use crate::sim::compat::marks::Mark;
use crate::sim::compat::setup::{CONF_PATH, NodeSetup, Setup};
use crate::sim::machines::disk::Disk;
use crate::sim::model::fault::Action;
use crate::sim::observers::ledger::End;
use crate::sim::processes::nodes::NewNode;
use crate::sim::processes::process::Process;
use crate::sim::processes::program::Running;
use crate::sim::world::World;
use crate::version::{Behavior, Version};

/// Returns a configuration without the marks of versions.
pub fn without_marks(conf: &str) -> String {
    Mark::Version.strip(conf)
}

/// Returns a configuration whose only version mark is this one.
pub fn marked(conf: &str, version: Version) -> String {
    Mark::Version.write(conf, Some(&version.mark()))
}

/// Packs the options `conf` and `as` of a command into the one field that its released action has.
pub(crate) fn join(conf: Option<String>, version: Option<Version>) -> Option<String> {
    match (conf, version) {
        (conf, None) => conf,
        (None, Some(version)) => Some(version.mark()),
        (Some(conf), Some(version)) => Some(format!("{conf}\n{}", version.mark())),
    }
}

/// The inverse of [`join`].
pub(crate) fn split(packed: Option<&str>) -> (Option<&str>, Option<Version>) {
    let Some(packed) = packed else { return (None, None) };
    let (conf, last) = packed.rsplit_once('\n').map_or((None, packed), |(conf, last)| (Some(conf), last));
    match Version::marked_in(last).filter(|version| version.mark() == last) {
        Some(version) => (conf, Some(version)),
        None => (Some(packed), None),
    }
}

/// Returns each version once, in the order of [`Version::ALL`].
fn distinct(versions: impl Iterator<Item = Version>) -> Vec<Version> {
    let found: Vec<Version> = versions.collect();
    Version::ALL.iter().copied().filter(|version| found.contains(version)).collect()
}

/// Names versions in a sentence: `Valkey 9.1`, or `Redis 7.0 and Valkey 9.1`.
pub fn phrase(versions: &[Version]) -> String {
    let mut names: Vec<String> = distinct(versions.iter().copied()).iter().map(Version::to_string).collect();
    let last = names.pop().unwrap_or_default();
    if names.is_empty() { last } else { format!("{} and {last}", names.join(", ")) }
}

impl NodeSetup {
    /// The version that it starts as.
    pub fn version(&self) -> Version {
        Version::marked_in(&self.conf).unwrap_or_default()
    }

    /// Makes it start as this version. The default version leaves no mark in its configuration.
    pub fn set_version(&mut self, version: Version) {
        let is_default = version == Version::default();
        self.conf = if is_default { without_marks(&self.conf) } else { marked(&self.conf, version) };
    }
}

impl Setup {
    /// This setup with all servers and Sentinels on one version.
    pub fn with_version(mut self, version: Version) -> Setup {
        self.nodes.iter_mut().for_each(|node| node.set_version(version));
        self
    }

    /// The versions that its nodes start as, each once.
    pub fn versions(&self) -> Vec<Version> {
        distinct(self.nodes.iter().map(NodeSetup::version))
    }
}

impl NewNode {
    /// The same node on this version, as in `add-node D1 as valkey-9`.
    pub fn with_version(self, version: Version) -> NewNode {
        let conf = split(self.conf.as_deref()).0.map(str::to_owned);
        NewNode { conf: join(conf, Some(version)), ..self }
    }
}

impl Action {
    /// `restart NODE as VERSION`: the node keeps its files and its configuration.
    pub fn restart_as(node: &str, version: Version) -> Action {
        Action::Restart { node: node.to_owned(), conf: join(None, Some(version)), empty_disk: false }
    }

    /// The version that it names for its node. The node may have that version already.
    pub fn version(&self) -> Option<Version> {
        match self {
            Action::Restart { conf, .. } => Version::marked_in(conf.as_deref()?),
            Action::WriteConf { conf, .. } => Version::marked_in(conf),
            Action::AddNode { node } => Version::marked_in(node.conf.as_deref()?),
            _ => None,
        }
    }
}

/// Writes a mark into the configuration file on a disk.
fn write_mark(disk: &mut Disk, version: Version) {
    let conf = disk.read_file(CONF_PATH).unwrap_or_default();
    disk.preload(CONF_PATH, marked(&String::from_utf8_lossy(&conf), version).as_bytes());
}

impl Process {
    /// The version of its program: the one that runs, or else the one that would start.
    pub fn version(&self) -> Version {
        match &self.program {
            Some(Running::Redis(node) | Running::Sentinel(node)) => node.version(),
            _ => self.image.or(self.installed).unwrap_or_default(),
        }
    }
}

impl World {
    /// The version of a server or a Sentinel. For one that is down, it is the version of its next start.
    pub fn version_of(&self, node: &str) -> Option<Version> {
        Some(self.procs[self.node_index(node)? as usize].version())
    }

    /// The versions of its nodes at this instant, each once.
    pub fn versions(&self) -> Vec<Version> {
        distinct(self.present().map(|(_, process)| process.version()))
    }

    /// The versions that its nodes have had since the run began, each once.
    pub fn versions_so_far(&self) -> Vec<Version> {
        distinct(
            self.procs.iter().flat_map(|process| process.started_as.iter().copied()).chain(self.versions()),
        )
    }

    /// Names [`World::versions_so_far`] for a verdict about the run: `Valkey 9.1`, or `Redis 7.0 and Valkey 9.1`.
    pub fn version_phrase(&self) -> String {
        phrase(&self.versions_so_far())
    }

    /// Once a newer version has run, the Redis 7.0 nodes reject newer payloads and commands as the real server does (docs/FORMATS.md).
    pub(crate) fn announce_newer_peers(&mut self) {
        let mut started = self.procs.iter().flat_map(|process| &process.started_as);
        if started.any(|version| version.has(Behavior::ReadsRdb11)) {
            let older = self.procs.iter_mut().filter(|process| !process.version().has(Behavior::ReadsRdb11));
            older.filter_map(Process::node_mut).for_each(Node::expect_newer_peers);
        }
    }

    /// Installs another version on a host. A process that is running continues as the old one.
    pub(crate) fn install(&mut self, index: u32, version: Version) {
        if self.procs[index as usize].installed != Some(version) {
            self.change_disk(index, End::Installed(version), |disk, _| write_mark(disk, version));
        }
    }
}
