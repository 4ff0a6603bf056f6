//! Paths in a runbook, and what their names suggest about them.
//!
//! The check cannot see the user's file system. So it guesses from a path's words whether it is a server's
//! configuration (`/etc/redis/redis.conf`), a backup (`/backup/redis.conf`) or a system file. A `Location` is
//! a path with the machine or container that it is on.

use super::hosts::Place;
use crate::words::file_name;
use vitrine_core::config::Config;
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::path::join;
use vitrine_report::NodeId;
use vitrine_shell::matches_glob;

/// The operator's home directory, in which a script starts.
pub const HOME: &str = "/root";
/// The host folder that represents the unmounted files of a container without a server.
pub const HELPER_ROOT: &str = "/var/lib/docker/tmp";

/// Identifies a file or a folder.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileKey {
    /// The lowest node number of its machine; `None` for the operator's.
    pub machine: Option<NodeId>,
    pub path: String,
}

/// A path on a machine. Without a place, it is on the operator's machine.
#[derive(Clone)]
pub struct Location {
    pub place: Option<Place>,
    pub path: String,
}

pub fn is_nodes_conf(name: &str) -> bool {
    name.ends_with(".conf") && (name.starts_with("nodes") || name.starts_with("cluster-node"))
}

impl Location {
    pub fn key(&self) -> FileKey {
        let path = self.path.strip_prefix(HOME).and_then(|rest| rest.strip_prefix('/')).unwrap_or(&self.path);
        let machine = self.place.as_ref().and_then(|place| place.nodes.iter().min().copied());
        FileKey { machine, path: path.to_owned() }
    }

    /// Returns the location of a relative path in this folder.
    pub fn child(&self, inner: &str) -> Location {
        let path = if self.path.is_empty() { inner.to_owned() } else { format!("{}/{inner}", self.path) };
        Location { path: normalized(&path), place: self.place.clone() }
    }

    pub fn is_in_container(&self) -> bool {
        self.place.as_ref().is_some_and(|place| place.is_container)
    }

    /// Returns whether this is probably the configuration file of a server or a Sentinel.
    pub fn is_conf(&self) -> bool {
        let name = file_name(&self.path);
        let is_foreign = self.is_system()
            && (!self.has_part("redis valkey sentinel")
                || self.has_part("systemd sysctl supervisor logrotate limits"));
        name.ends_with(".conf")
            && !name.contains('*')
            && !is_nodes_conf(name)
            && !self.is_auxiliary()
            && !is_foreign
    }

    /// Returns whether a word of the path starts with one of these.
    fn has_part(&self, starts: &str) -> bool {
        let path = self.path.to_lowercase();
        path.split(['/', '.', '-', '_']).any(|part| starts.split(' ').any(|start| part.starts_with(start)))
    }

    fn has_word(&self, words: &str) -> bool {
        self.path.to_lowercase().split(['/', '.', '-', '_']).any(|part| is_in(words, part))
    }

    /// Returns whether it is in a folder from which the operating system takes settings or commands.
    fn is_system(&self) -> bool {
        "/etc/ /proc/ /sys/ /lib/ /usr/lib/ /var/spool/".split(' ').any(|start| self.path.starts_with(start))
    }

    /// Returns whether it sets a parameter of the kernel's memory management, as `sysctl` does.
    pub fn is_tuning(&self) -> bool {
        "/etc/sysctl /proc/sys/vm/ /sys/kernel/mm/".split(' ').any(|start| self.path.starts_with(start))
    }

    /// Returns whether the system or a server may act on this file, in a way that is not simulated.
    pub fn has_hidden_effect(&self) -> bool {
        let name = file_name(&self.path);
        let is_copy = (name.contains(".conf") && !name.ends_with(".conf")) || name.ends_with(".bak");
        (self.is_system() && !self.is_tuning() && !is_copy && !name.ends_with(".txt"))
            || (name.ends_with(".acl") && !self.is_auxiliary())
    }

    /// Returns whether it is in a folder for backups or logs.
    pub fn is_backup(&self) -> bool {
        self.has_word("bak old log logs save saved archive") || self.has_part("backup")
    }

    /// Returns whether it is in a backup, log, temporary or home folder.
    pub fn is_auxiliary(&self) -> bool {
        self.is_backup() || self.has_word("tmp run home root ~")
    }
}

pub fn parent(at: &Location) -> Option<Location> {
    let (folder, _) = at.path.rsplit_once('/').filter(|(folder, _)| !folder.is_empty())?;
    Some(Location { path: folder.to_owned(), place: at.place.clone() })
}

/// Removes the `.` and `..` of a path. A relative one stays relative, because its folder may be unknown.
pub fn normalized(path: &str) -> String {
    let mut parts = Vec::new();
    for part in path.split('/').filter(|part| !matches!(*part, "" | ".")) {
        if part != ".." || parts.pop().is_none() {
            parts.push(part);
        }
    }
    format!("{}{}", if path.starts_with('/') { "/" } else { "" }, parts.join("/"))
}

/// Resolves a path against a working directory, which is empty for the home directory, and normalises it.
pub fn full_path(folder: &str, path: &str) -> String {
    let is_relative = !path.starts_with(['/', '~']) && !folder.is_empty();
    normalized(&if is_relative { format!("{folder}/{path}") } else { path.to_owned() })
}

/// Resolves a path on a host. A script starts in its home directory, which is also a Compose project's folder.
pub fn absolute(path: &str) -> String {
    join(HOME, path.strip_prefix("~/").unwrap_or(path))
}

/// Returns whether a name or a pattern may mean a server's files, as opposed to a log or a subfolder beside them.
pub fn is_data_name(name: &str, config: &Config) -> bool {
    [&config.dbfilename, &config.appenddirname, &config.appendfilename, &config.cluster_config_file]
        .iter()
        .any(|data_name| matches_glob(name, data_name) || name.starts_with(data_name.as_str()))
        || [".rdb", ".aof"].iter().any(|end| name.contains(end))
        || is_nodes_conf(name)
}
