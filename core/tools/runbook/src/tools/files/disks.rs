//! Copies and removes Redis's data files for a runbook, so that it can make a backup, restore one or wipe a
//! node.
//!
//! Only nodes have disks. So `cp /var/lib/redis/dump.rdb /backup/a.rdb` *stashes* the bytes: it copies them
//! to `/copies/1/dump.rdb` on the same node's disk, where Redis does not look. The script's file
//! `/backup/a.rdb` only refers to that path. A later restore copies the stashed bytes into a data folder.
//!
//! Reads and writes are recorded in the journal, from which the runbook's goal is judged at the end.

use super::data_folders::DataPath;
use crate::tools::parts::{Disks, FilePrograms, Paths};
use crate::words::{clipped, file_name, names};
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::hosts::{Place, has_process};
use crate::workspace::location::{FileKey, Location, is_data_name, normalized};
use vitrine_collections::OrdSet;
use vitrine_core::sim::model::Op;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::{Run, matches_glob};

/// The folder on a node's disk that holds the script's copies.
const COPIES: &str = "/copies";

/// A file on a node's disk.
pub struct Source {
    pub node: NodeId,
    pub path: String,
}

impl Paths<'_> {
    /// Returns the node whose data folder this is.
    pub(in crate::tools) fn owner_of(&self, folder: &Location) -> Result<Option<NodeId>, String> {
        Ok(self
            .data_at(&Location { path: format!("{}/*", folder.path), ..folder.clone() })?
            .map(|it| it.node))
    }

    /// Parses a path with an optional `HOST:` or `CONTAINER:` prefix.
    pub(super) fn remote_location(&self, program: &str, text: &str) -> Result<Location, String> {
        let place = match (program, text.split_once(':')) {
            ("scp" | "rsync", Some((host, _))) => {
                Place::named(self.rehearsal, host.rsplit('@').next().unwrap_or(host))?
            }
            ("docker", _) => return self.docker_location(text),
            ("kubectl", Some((container, _))) => self.machines().container(container)?,
            _ => return Ok(self.location(text)),
        };
        let path = text.split_once(':').map_or(text, |(_, path)| path);
        Ok(Location { place: Some(place), path: normalized(path) })
    }

    /// Returns the length of a file on a node's disk, in bytes.
    pub(super) fn len_on_disk(&self, node: NodeId, path: &str) -> u64 {
        let files = self.rehearsal.world.node_entry(node).map(|entry| entry.files).unwrap_or_default();
        files.iter().find(|file| file.path == path).map_or(0, |file| file.len)
    }

    /// Returns the length of a file that the script has created. Compression is not simulated.
    pub(super) fn len_of(&self, content: &FileContent) -> u64 {
        match content {
            FileContent::Text(text) => text.len() as u64,
            FileContent::Copy { node, path } => self.len_on_disk(*node, path),
            FileContent::Gzipped(inner) => self.len_of(inner).max(1),
        }
    }

    /// Explains why a path that the check does not know cannot be copied.
    pub(super) fn why_not_copied(&self, from: &Location) -> String {
        self.refuse_around_data(from).err().unwrap_or_else(|| {
            format!(
                "The file `{}` is not available. Copy it from a node earlier in the runbook.",
                clipped(&from.path, 1)
            )
        })
    }
}

impl Disks<'_> {
    /// Copies a file between disks. The source and the target are each a node and a path on its disk.
    pub(in crate::tools) fn copy_file(
        &mut self,
        (source_node, path): (NodeId, &str),
        (target_node, to_path): (NodeId, &str),
    ) -> Run<()> {
        self.record_read(source_node, path);
        self.remark_on_generated_folders(target_node);
        let bytes = |node, path| self.paths().data_file(node, path, path).map(|it| it.bytes);
        if !to_path.starts_with(COPIES) && bytes(source_node, path) != bytes(target_node, to_path) {
            self.rehearsal.journal.with_new_files.insert(target_node);
        }

        let op = Op::CopyFile {
            node: self.rehearsal.name(source_node),
            path: path.to_owned(),
            to: self.rehearsal.name(target_node),
            to_path: Some(to_path.to_owned()),
        };
        self.rehearsal.act(op).map(drop)
    }

    /// Returns an unused path under [`COPIES`].
    pub(in crate::tools) fn new_copy_path(&mut self, name: &str) -> String {
        self.files.copies += 1;
        format!("{COPIES}/{}/{name}", self.files.copies)
    }

    /// Copies a file to a unique path under [`COPIES`] on the same disk. Returns that path.
    pub(in crate::tools) fn stash_copy(&mut self, node: NodeId, path: &str) -> Run<String> {
        let stashed_path = self.new_copy_path(file_name(path));
        self.copy_file((node, path), (node, &stashed_path)).map(|()| stashed_path)
    }

    /// Removes files from a node's disk.
    pub(super) fn remove_from(&mut self, node: NodeId, paths: &[String]) -> Run<()> {
        let name = self.rehearsal.name(node);
        self.remark_on_generated_folders(node);
        if paths.is_empty() {
            self.rehearsal.record_output(&format!("{name} has no such file."), 1);
            return Ok(());
        }
        if has_process(&self.rehearsal.world, node) {
            return Err(format!("{name} is still running, and files cannot be removed under a running server here. Stop it first: it would write them again.").into());
        }

        self.rehearsal.begin_step();
        for path in paths.iter().collect::<OrdSet<_>>() {
            self.rehearsal.act(Op::DeleteFile { node: name.clone(), path: path.clone() })?;
        }

        // The report names only top-level entries: `appendonlydir`, not each file in it.
        let mut shown: Vec<&str> = paths.iter().filter_map(|path| path.split('/').next()).collect();
        shown.dedup();
        self.rehearsal.record_change(self.rehearsal.line, format!("{name} lost {}.", names(&shown)));
        Ok(())
    }

    /// Removes a path outside the data folders. Fails if the path is unknown and the servers may depend on
    /// it.
    pub(super) fn remove_other(&mut self, location: &Location, is_recursive: bool) -> Run<()> {
        if is_recursive {
            self.paths().refuse_around_data(location)?;
        }
        let name = file_name(&location.path);
        let is_unknown = self.paths().entry(location).is_none();
        let may_affect_servers =
            location.is_conf() || location.has_hidden_effect() || location.path.contains("bin/");
        let may_mean_data = is_recursive || is_data_name(name, &self.paths().config_of(0));

        if is_unknown && (may_affect_servers || (may_mean_data && !location.is_backup())) {
            return Err(format!(
                "It is not clear what removing `{}` does to the servers. The data folder is {}.",
                clipped(&location.path, 1),
                self.paths().describe_data_folders(location)
            )
            .into());
        }
        self.remove_created(location)
    }

    /// Removes all data files of a stopped node.
    pub(in crate::tools) fn remove_data(&mut self, node: NodeId) -> Run<()> {
        let files = self.paths().files_of(&DataPath::all(node));
        if files.is_empty() { Ok(()) } else { self.remove_from(node, &files) }
    }

    /// Simulates a container that is recreated with a different mount for its data. The stopped node's files
    /// stay behind in the host folder `from`, and it receives the files in the host folder `to`.
    pub(in crate::tools) fn switch_data_folder(
        &mut self,
        node: NodeId,
        from: Option<Location>,
        to: Option<Location>,
    ) -> Run<()> {
        if let Some(from) = from {
            for file in self.paths().files_of(&DataPath::all(node)) {
                let location = Location { path: format!("{}/{file}", from.path), ..from.clone() };
                let path = self.stash_copy(node, &file)?;
                self.store(&location, FileContent::Copy { node, path })?;
            }
            let text = format!("The old data stays in {}, which the new container does not use.", from.path);
            self.rehearsal.assume(Topic::Script, text, "");
        }

        self.remove_data(node)?;
        let Some(to) = to else { return Ok(()) };
        for inner in self.files.paths_below(&to.key()) {
            let location = to.child(&inner);
            let Some(FileContent::Copy { node: source, path }) =
                self.files.created.get(&location.key()).cloned()
            else {
                continue;
            };
            self.copy_file((source, &path), (node, &inner))?;
            self.record_placement(node, source, &inner);
            if self.rehearsal.containers.scratch.contains(&node) {
                // A server that only tests a backup leaves it in its folder.
                continue;
            }
            self.files.created.remove(&location.key());
        }
        self.files.entries.remove(&to.key());
        Ok(())
    }

    /// Removes the files and folders that the script has created at or below a path or pattern.
    pub(in crate::tools) fn remove_created(&mut self, location: &Location) -> Run<()> {
        let FileKey { machine, path: pattern } = location.key();
        let folder = format!("{pattern}/");
        let is_pattern = pattern.contains(['*', '?']);
        let is_removed = |key: &FileKey| {
            key.machine == machine
                && (key.path == pattern
                    || key.path.starts_with(&folder)
                    || (is_pattern && matches_glob(&pattern, &key.path)))
        };

        self.files.created.retain(|key, _| !is_removed(key));
        self.files.archives.retain(|key, _| !is_removed(key));
        self.files.entries.retain(|key, _| !is_removed(key));
        if is_pattern { Ok(()) } else { self.set_entry(location, Entry::Missing) }
    }

    /// Runs `mkfs`, which deletes the data files of all servers on this machine.
    pub(in crate::tools) fn make_file_system(&mut self) -> Run {
        let mut nodes = self.machines().current_machine("mkfs")?.nodes;
        nodes.retain(|&node| self.rehearsal.world.program_of(node).is_some_and(|kind| kind.holds_data()));
        for node in nodes {
            self.remove_data(node)?;
        }
        Ok(0)
    }

    /// Writes a file that the script has created to any location, including a data folder.
    pub(in crate::tools) fn put_file(&mut self, to: &Location, file: FileContent) -> Run<()> {
        match file {
            FileContent::Copy { node, path } => self.place_copy(&Source { node, path }, to),
            FileContent::Gzipped(_) if self.paths().data_at(to)?.is_some() => {
                Err("This puts a compressed file into a data folder. Run `gunzip` on it first.".into())
            }
            file => self.store(to, file),
        }
    }

    /// Writes one data file: into a data folder, as a restore does, or elsewhere, as a backup does.
    pub(super) fn place_copy(&mut self, source: &Source, to: &Location) -> Run<()> {
        let Some(data) = self.paths().data_at(to)? else {
            // The target is outside the data folders. Stash the bytes, unless they already are stashed.
            let path = if source.path.starts_with(COPIES) {
                source.path.clone()
            } else {
                self.stash_copy(source.node, &source.path)?
            };
            if source.path.starts_with(COPIES) {
                self.record_stray(to);
            } else {
                self.check_backup_kept(to);
            }
            self.rehearsal.record_output(&format!("Copied to {}.", to.path), 1);
            return self.store(to, FileContent::Copy { node: source.node, path });
        };

        // The target is in a data folder, so the node may load this file at its next start.
        let config = self.paths().config_of(data.node);
        let name = self.rehearsal.name(data.node);
        let path = match data.inner {
            Some(inner) => format!("{}/{inner}", data.pattern),
            None if data.pattern == config.appenddirname => {
                format!("{}/{}", data.pattern, file_name(&to.path))
            }
            None => data.pattern,
        };
        if (source.node, &source.path) == (data.node, &path) {
            return Err("Both paths refer to the same file here. Write the full path of the backup.".into());
        }

        self.rehearsal.begin_step();
        self.copy_file((source.node, &source.path), (data.node, &path))?;
        self.record_placement(data.node, source.node, &path);
        self.rehearsal.record_change(self.rehearsal.line, format!("{name} has a different {path}."));
        Ok(())
    }

    /// Runs `sync`, which flushes the disks of the current machine.
    pub(in crate::tools) fn sync(&mut self) -> Run {
        for node in self.scope.place.clone().map(|place| place.nodes).unwrap_or_default() {
            self.rehearsal.act(Op::SyncDisk { node: self.rehearsal.name(node) })?;
        }
        Ok(0)
    }
}

impl FilePrograms<'_> {
    /// Copies a text file.
    pub(super) fn copy_text(&mut self, program: &str, from: &Location, to: &Location) -> Run {
        let text = self.paths().text_at(from).map_err(|_| self.paths().why_not_copied(from))?;

        // The other programs replace the target with a new file, which matters if a container mounts it.
        let writes_in_place = matches!(program, "cp" | "scp");
        match if writes_in_place { None } else { self.replace_conf(program, to, 1)? } {
            Some(status) => Ok(status),
            None => self.disks().store(to, FileContent::Text(text)).map(|()| 0),
        }
    }

    /// Reports that a node does not have the source of a copy. Returns the copy's exit status.
    pub(super) fn report_missing_file(&mut self, node: NodeId, path: &str) -> i32 {
        let text = format!("{} has no file {} at this point.", self.rehearsal.name(node), file_name(path));
        let is_aof = file_name(path).contains("appendonly") || path.ends_with(".aof");
        // Scripts for several versions of Redis try both layouts of the append-only file.
        let is_expected = is_aof && self.state.conditions + self.state.or_true_depth + self.state.guards > 0;
        let advice = if is_aof {
            "With `appendonly yes`, Redis 7 stores these files in the folder `appendonlydir`. Copy that folder."
        } else {
            "Send `BGSAVE` first, and wait until `INFO persistence` says `rdb_bgsave_in_progress:0`."
        };

        let level = if is_expected { Level::Warning } else { Level::Error };
        self.rehearsal.add_finding(level, Topic::Reply, text, advice);
        1
    }
}
