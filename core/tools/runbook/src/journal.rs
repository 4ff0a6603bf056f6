//! The journal: what a run of a runbook does to data, files and logins.
//!
//! A runbook has a *goal*, such as a backup, a restore, a copy to another server or a password rotation. The
//! tools only record facts here while the lines run. At the end, `goals` uses them to infer the goal, and to
//! explain why it was missed. This file has only the types.
//!
//! A *marker* is a key that the check writes before the first line, to tell old data from new. Nodes are
//! identified by number, and times are in virtual microseconds.

use crate::dataset::load::DataFile;
use crate::dataset::writes::ClientWrites;
use crate::dataset::{Dataset, Difference, Key};
use std::rc::Rc;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::World;
use vitrine_core::sim::size::SizeTask;
use vitrine_import::release::Release;
use vitrine_report::NodeId;
use vitrine_report::runbook::LineNumber;

/// A time, and the line that is responsible for what happens then.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    pub at_us: u64,
    pub line: LineNumber,
}

/// A reason why a goal is not reached, with the line at fault.
#[derive(Clone)]
pub struct Miss {
    pub line: LineNumber,
    pub text: String,
    pub advice: String,
}

impl Miss {
    pub fn new(line: LineNumber, text: impl Into<String>, advice: impl Into<String>) -> Miss {
        Miss { line, text: text.into(), advice: advice.into() }
    }
}

/// A user with one of its passwords.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Credential {
    pub user: String,
    /// The password's hash; `None` if any password works.
    pub hash: Option<String>,
}

impl Credential {
    /// Returns those that a node accepts; `None` if it is not running.
    pub fn all_of(world: &World, node: NodeId) -> Option<OrdSet<Credential>> {
        let mut all = OrdSet::new();
        for user in world.users(world.name_of_host(node))?.into_iter().filter(|it| it.is_on) {
            // The line has the format of `ACL LIST`.
            let hashes =
                user.line.split(' ').filter_map(|rule| rule.strip_prefix('#')).map(|it| Some(it.to_owned()));
            let hashes = hashes.chain(user.needs_no_password.then_some(None));
            all.extend(hashes.map(|hash| Credential { user: user.name.clone(), hash }));
        }
        Some(all)
    }
}

/// The ACL rules that grant something, such as `~cache:*` or `+@read`, by the name of the user.
pub type Grants = OrdMap<String, Vec<String>>;

/// Returns the grants of a node's users.
pub fn grants_of(world: &World, node: NodeId) -> Grants {
    let mut grants = Grants::new();
    for user in world.users(world.name_of_host(node)).unwrap_or_default() {
        let lists = user.allows.iter().flat_map(|it| [&it.keys, &it.channels, &it.commands]);
        let rules = lists.flat_map(|list| list.split_whitespace()).filter(|rule| !rule.starts_with('-'));
        grants.insert(user.name.clone(), rules.map(str::to_owned).collect());
    }
    grants
}

/// A login that the runbook has tried, as with `redis-cli -a PASSWORD PING`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct LoginTest {
    pub line: LineNumber,
    pub login: Credential,
    /// The script tests the status or captures the reply, so it may expect a refusal.
    pub is_evaluated: bool,
}

/// The servers just before the first line.
#[derive(Default)]
pub struct Baseline {
    pub at_us: u64,
    /// The data of the masters.
    pub data: Dataset,
    pub credentials: OrdMap<NodeId, OrdSet<Credential>>,
    pub grants: OrdMap<NodeId, Grants>,
    pub releases: OrdMap<NodeId, Release>,
    /// The nodes that were already evicting keys.
    pub full_caches: OrdSet<NodeId>,
}

/// A read of a server's dump or AOF, as by `cp`.
#[derive(Clone)]
pub struct FileRead {
    pub node: NodeId,
    pub line: LineNumber,
    /// The task that writes this file.
    pub task: SizeTask,
    /// The runbook had asked this node to save.
    pub follows_save: bool,
    /// The runbook had polled this node since it started the task.
    pub follows_poll: bool,
    pub has_save_failed: bool,
    /// The line that started the task, if it was still running.
    pub unfinished_line: Option<LineNumber>,
}

/// What a shard's master had when one of its other nodes saved.
pub struct Acknowledged {
    /// The start of the save.
    pub began: Moment,
    pub data: Dataset,
}

/// A dump that `redis-cli --rdb` has received.
pub struct DownloadedDump {
    pub node: NodeId,
    /// It has all of the node's writes up to this time.
    pub requested_us: u64,
    pub bytes: Rc<[u8]>,
}

/// Where a copy is stored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Storage {
    Outside,
    Container,
    DataFolder,
}

/// A copy that is left after the last line, or that an unsimulated program has read.
pub struct StoredCopy {
    pub file: DataFile,
    pub storage: Storage,
}

/// The files that the runbook has put into a node's data folder.
#[derive(Default)]
pub struct Placement {
    pub line: LineNumber,
    pub at_us: u64,
    /// In order, with their paths in that folder.
    pub files: Vec<DataFile>,
    /// When the node next loaded its files.
    pub loaded_us: Option<u64>,
    /// Why it did not read these.
    pub obstacle: Option<Miss>,
}

/// A movement of data between two servers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Transfer {
    pub source: NodeId,
    pub target: NodeId,
}

/// The data of both sides of a copy when the application moved to the target.
pub struct Cutover {
    pub line: LineNumber,
    pub at_us: u64,
    pub source: Dataset,
    pub target: Dataset,
    pub is_replicating: bool,
}

/// How a command has chosen or treated the keys that it changed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Manner {
    /// The runbook spells out the key's name, and the elements that it removes.
    Named,
    /// The value has moved to another name or database.
    Renamed,
    Flushed,
    Evicted,
    /// By a pattern, a range, a script, or as a side effect.
    Other,
}

/// What one of the runbook's commands has done to a key.
#[derive(Clone, Copy)]
pub struct KeyChange {
    pub node: NodeId,
    pub line: LineNumber,
    pub at_us: u64,
    pub difference: Difference,
    pub manner: Manner,
}

/// The recorded facts, grouped by the goals that need them.
#[derive(Default)]
pub struct Journal {
    /// `None` if the run ended before its first line.
    pub baseline: Option<Rc<Baseline>>,
    /// What the simulated clients have written.
    pub writes: ClientWrites,
    /// The most destructive change that the runbook's commands have made to each key.
    pub changes: OrdMap<Key, KeyChange>,
    /// The deletions of keys that a later command has created again, possibly with another value.
    pub recreated: OrdMap<Key, KeyChange>,
    /// The keys that a command such as `EXPIRE` has changed.
    pub with_new_ttl: OrdSet<Key>,
    /// The nodes that have evicted keys.
    pub evicting: OrdSet<NodeId>,
    /// The masters whose marker the check has overwritten after a backup was made.
    pub diverged: OrdSet<NodeId>,

    /// The nodes that have accepted `SAVE` or `BGSAVE`.
    pub saved: OrdSet<NodeId>,
    pub has_background_save: bool,
    /// For each node whose last save was not as its shard's master, what that dump should contain.
    pub replica_saves: OrdMap<NodeId, Rc<Acknowledged>>,
    /// The same for each such dump that the runbook has read, by the hash of its bytes.
    pub replica_dumps: OrdMap<String, Rc<Acknowledged>>,
    pub reads: Vec<FileRead>,
    pub downloads: Vec<DownloadedDump>,
    pub copies: Vec<StoredCopy>,
    /// When a command last copied a server's data, or may have.
    pub last_copy_us: u64,
    /// The runbook has written something else under the name of a dump.
    pub has_false_dump: bool,

    /// The dumps that the check has created in place of the user's earlier backups.
    pub supplied: Vec<DataFile>,
    /// By node.
    pub placements: OrdMap<NodeId, Placement>,
    /// The nodes that have received a file that they did not already have.
    pub with_new_files: OrdSet<NodeId>,
    /// A backup that was copied to where no server reads it.
    pub stray: Option<Miss>,

    pub transfers: Vec<Transfer>,
    /// The node on which a command last created keys.
    pub last_filled: Option<NodeId>,
    /// The source of a copy, when it was last seen as a master with keys.
    pub source_data: Dataset,
    /// The source's data at the last step that found the target to be its replica, if the source still had
    /// clients then.
    pub last_replicated: Option<Dataset>,
    /// The workloads that the runbook has pointed at the target.
    pub moved_clients: OrdSet<String>,
    pub cutover: Option<Cutover>,
    /// Whether the runbook has started a workload.
    pub has_started_clients: bool,
    /// The nodes that those workloads first connect to.
    pub new_seeds: OrdSet<NodeId>,
    /// For each workload that the runbook has started, the port that each node had then.
    pub client_ports: OrdMap<String, OrdMap<NodeId, u16>>,

    /// The line that last changed a user or a password with a command.
    pub login_line: LineNumber,
    /// The logins that a node accepted after any such command.
    pub interim_logins: OrdSet<Credential>,
    /// The passwords that `ACL SETUSER` has added.
    pub sent_passwords: OrdSet<String>,
    pub login_tests: OrdSet<LoginTest>,
    /// The user's variables, arguments and answers.
    pub supplied_values: OrdSet<String>,
    /// The user's variables, overridden by those that the script has after its last line.
    pub variables: OrdMap<String, String>,

    pub has_expectations: bool,
    /// The runbook has displayed a server's status since the operator's last pause.
    pub has_shown_status: bool,
    /// What keeps the setup from serving as before, once it has settled.
    pub degradations: Vec<Miss>,
    /// The nodes whose systemd unit is left disabled, with the line that disabled it.
    pub disabled_units: OrdMap<NodeId, LineNumber>,
}

impl Journal {
    /// Returns whether a server has loaded a downloaded dump with a node's writes up to a time.
    pub fn has_loaded_download(&self, node: NodeId, written_us: u64) -> bool {
        let loaded = self.placements.values().filter(|it| it.loaded_us.is_some() && it.obstacle.is_none());
        loaded.flat_map(|it| &it.files).any(|file| {
            self.downloads
                .iter()
                .any(|it| it.node == node && it.requested_us >= written_us && it.bytes == file.bytes)
        })
    }
}
