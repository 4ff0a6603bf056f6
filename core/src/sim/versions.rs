//! The server version of each node.
//!
//! A configuration names its version in a comment, the [mark](Version::mark). But a version is a property of the installed program, so
//! a host remembers it, and puts the mark back whenever its file loses it. Only a configuration that is written with another mark changes it.

use crate::node::Node;
use crate::sim::disk::Disk;
use crate::sim::fault::Action;
use crate::sim::ledger::End;
use crate::sim::nodes::NewNode;
use crate::sim::process::Process;
use crate::sim::program::Running;
use crate::sim::setup::{CONF_PATH, NodeSetup, Setup};
use crate::sim::world::World;
use crate::version::{Behavior, Version};

/// Returns a configuration without its marks.
pub(crate) fn without_marks(conf: &str) -> String {
    conf.split_inclusive('\n').filter(|line| Version::name_in_mark(line).is_none()).collect()
}

/// Returns a configuration whose only mark is this one. It is the last line, so that errors name the lines that the user wrote.
pub(crate) fn marked(conf: &str, version: Version) -> String {
    let conf = without_marks(conf);
    let line_end = if conf.is_empty() || conf.ends_with('\n') { "" } else { "\n" };
    format!("{conf}{line_end}{}\n", version.mark())
}

/// Returns the last mark of a configuration: its version, or why it names none.
pub(crate) fn last_mark(conf: &str) -> Option<Result<Version, String>> {
    conf.lines().rev().find_map(Version::name_in_mark).map(str::parse)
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

/// Returns the text of a restart's or a new node's `conf`, unless it is only a mark.
pub(crate) fn own_conf(packed: Option<&str>) -> Option<&str> {
    let is_mark = |conf: &str| !conf.trim_end().contains('\n') && Version::name_in_mark(conf).is_some();
    packed.filter(|conf| conf.starts_with('\n') || !is_mark(conf))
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

    /// The configuration that it writes. `None` for `restart NODE as VERSION`, whose field `conf` holds only the version.
    pub fn written_conf(&self) -> Option<&str> {
        match self {
            Action::Restart { conf, .. } => own_conf(conf.as_deref()),
            Action::WriteConf { conf, .. } => Some(conf),
            Action::AddNode { node } => own_conf(node.conf.as_deref()),
            _ => None,
        }
    }
}

/// What a configuration file that has changed can do to the version of its host.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MarkChange {
    /// The user wrote the file, so its mark selects the version.
    Chosen,
    /// The installed version stays. A misspelled mark stays too, and stops the next start.
    Incidental,
    /// The installed version stays, whatever has become of the mark.
    Damaged,
}

impl MarkChange {
    pub fn of(how: &End) -> MarkChange {
        match how {
            End::Conf | End::Installed(_) => MarkChange::Chosen,
            End::Uploaded { path } if crate::sim::disk::same_file(path, CONF_PATH) => MarkChange::Chosen,
            End::Flipped | End::Power(_) => MarkChange::Damaged,
            _ => MarkChange::Incidental,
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
            _ => self.installed.unwrap_or_default(),
        }
    }

    /// Makes its configuration file and the installed version agree.
    pub fn keep_version(&mut self, change: MarkChange) {
        let Some(conf) = self.disk.read_file(CONF_PATH) else { return };
        let conf = String::from_utf8_lossy(&conf);
        match (last_mark(&conf), self.installed) {
            (None, None) => {}
            (Some(Ok(named)), _) if change == MarkChange::Chosen => self.installed = Some(named),
            (Some(Ok(named)), Some(installed)) if named == installed => {}
            (Some(Err(_)), installed) if change != MarkChange::Damaged || installed.is_none() => {}
            (_, Some(installed)) => write_mark(&mut self.disk, installed),
            (_, None) => self.disk.preload(CONF_PATH, without_marks(&conf).as_bytes()),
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

    /// Once a newer version has run, the Redis 7.0 nodes stop accepting its payloads and commands (docs/FORMATS.md).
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
