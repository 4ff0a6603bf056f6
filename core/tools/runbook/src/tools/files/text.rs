//! Resolves the paths in a runbook, and reads and writes text files, as in `cat` and `>>`.
//!
//! A `Location` is a path on a machine or in a container. There is no real file system. The script's own
//! files exist only in `files.created`. A server's redis.conf, log and PID file are derived from its node,
//! and a write to redis.conf takes effect at that node's next start. A Compose project's `.env` has the text
//! that was opened. Any other file is unknown, and reading it returns an `Err`, which makes the check incomplete.

use super::data_folders::DataPath;
use crate::shell::NAMES_MAX;
use crate::tools::docker::helpers::path_on_host;
use crate::tools::parts::{Disks, Paths};
use crate::words::{clipped, file_name};
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::hosts::resolve_nodes;
use crate::workspace::kubectl::NO_HOST_FILES;
use crate::workspace::location::{Location, full_path, is_nodes_conf, parent};
use vitrine_core::config::Config;
use vitrine_core::sim::model::Op;
use vitrine_kubernetes::container::File;
use vitrine_report::NodeId;
use vitrine_shell::{Run, matches_glob};

/// The maximum size of a file that a script writes, in bytes.
const FILE_LEN_MAX: usize = 1 << 20;
impl Paths<'_> {
    /// Resolves a path against the working directory, and normalises it.
    pub fn full_path(&self, path: &str) -> String {
        full_path(&self.scope.folder, path)
    }

    /// Resolves a path on the current machine. In a helper container of `docker run`, mounts lead to the
    /// host.
    pub(in crate::tools) fn location(&self, path: &str) -> Location {
        let mut path = self.full_path(path);
        if let Some(mounts) = self.rehearsal.containers.helper.as_ref().filter(|_| !path.starts_with("/dev/"))
        {
            path = path_on_host(mounts, &path);
        }
        Location { place: self.scope.place.clone(), path }
    }

    /// Returns the configuration that a node would start with now.
    pub(in crate::tools) fn config_of(&self, node: NodeId) -> Config {
        Config::parse(&self.rehearsal.world.conf_with_version(node)).unwrap_or_default()
    }

    /// Returns the one node that a path belongs to.
    pub(in crate::tools) fn node_of(&self, location: &Location) -> Result<NodeId, String> {
        if self.rehearsal.world.has_pods() && location.place.is_none() {
            return Err(NO_HOST_FILES.into());
        }
        match resolve_nodes(&self.rehearsal.world, location.place.as_ref(), &location.path)?[..] {
            [node] => Ok(node),
            _ => Err(format!(
                "Several servers run on this machine. Put the port into the path `{}`.",
                clipped(&location.path, 1)
            )),
        }
    }

    /// Refuses to write a configuration file into a home or temporary folder that the script has not created,
    /// because a server may read it there.
    fn refuse_in_unknown_folder(&self, location: &Location) -> Run<()> {
        match parent(location).filter(|folder| self.entry(folder).is_none() && location.is_auxiliary()) {
            Some(folder) if !location.is_backup() => Err(format!(
                "It is not clear whether a server uses `{}`. If so, write `/etc/redis` in its place; if not, create it above.",
                clipped(&folder.path, 1)
            )
            .into()),
            _ => Ok(()),
        }
    }

    /// Returns a node's files that match a pattern. Its redis.conf and its ACL file are not in the data
    /// folder.
    pub(in crate::tools) fn files_of(&self, data: &DataPath) -> Vec<String> {
        let acl_file = self.config_of(data.node).aclfile;
        let files = self.rehearsal.world.node_entry(data.node).map(|entry| entry.files).unwrap_or_default();
        let is_meant = |path: &String| {
            !path.starts_with('/')
                && *path != acl_file
                && matches_glob(&data.pattern, path.split('/').next().unwrap_or(path))
                && data.inner.as_ref().is_none_or(|inner| {
                    path.split_once('/').is_some_and(|(_, name)| matches_glob(inner, name))
                })
        };
        files.into_iter().map(|file| file.path).filter(is_meant).collect()
    }

    /// Returns the text of a file.
    pub fn read_file(&self, path: &str) -> Run<String> {
        let Some(shell) = self.machines().pod_shell() else { return Ok(self.text_at(&self.location(path))?) };
        match self.file_in_pod(&shell, path)? {
            Some(File::Text(text)) => Ok(text.to_string()),
            Some(File::Opaque(_)) => {
                Err("A dump or an AOF cannot be read as text here. Use `kubectl cp`.".into())
            }
            None => {
                Err(format!("`{}` does not exist in {}. Check the path.", clipped(path, 1), shell.pod).into())
            }
        }
    }

    /// Returns the text of a file outside of pods, or why it is unknown.
    pub(in crate::tools) fn text_at(&self, location: &Location) -> Result<String, String> {
        let world = &self.rehearsal.world;
        let on_disk = |node: NodeId, path: &str| {
            world
                .read_file(world.name_of_host(node), path)
                .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
        };

        let found = match self.files.created.get(&location.key()) {
            Some(FileContent::Text(text)) => Some(text.clone()),
            Some(FileContent::Copy { node, path }) => on_disk(*node, path),
            Some(FileContent::Gzipped(_)) => None,
            None if location.path == "/dev/null" || location.path.starts_with("/dev/tcp/") => {
                Some(String::new())
            }
            None if self.entry(location) == Some(Entry::Missing) => None,
            None if location.path.ends_with(".pid") => {
                world.node_entry(self.node_of(location)?).map(|entry| format!("{}\n", entry.pid))
            }
            None if location.is_conf() => {
                let node = self.node_of(location)?;
                self.refuse_old_inode(location, node)?;
                Some(world.source_conf(node))
            }
            None if location.path.ends_with(".log") && location.path.contains("redis") => Some(
                world
                    .log_after(world.name_of_host(self.node_of(location)?), 0)
                    .fold(String::new(), |log, line| log + &line.text + "\n"),
            ),
            None if is_nodes_conf(file_name(&location.path)) => {
                self.data_at(location)?.and_then(|data| on_disk(data.node, &data.pattern))
            }
            None => self.original_env_file(location),
        };
        found.ok_or_else(|| {
            if crate::tools::docker::compose::is_compose_file(file_name(&location.path)) {
                return "Only the images of a Compose file are simulated in a runbook. Write `sed -i 's|redis:7.2|redis:8.8|' FILE`, with no address and with the name and tag of a Redis or Valkey image, or `:restart NODE as VERSION`.".into();
            }
            format!("The file `{}` is not available. Put its content into the runbook.", clipped(&location.path, 1))
        })
    }

    pub(super) fn refuse_write_in_pod(&self, location: &Location) -> Run<()> {
        match self.machines().pod_shell() {
            None => Ok(()),
            Some(_) if location.path.ends_with(".conf") && !is_nodes_conf(file_name(&location.path)) => Err(NO_HOST_FILES.into()),
            Some(_) => Err("A runbook cannot write or edit files inside a pod here. Redirect the output outside of `kubectl exec`.".into()),
        }
    }
}

impl Disks<'_> {
    /// Writes a text to a file.
    pub fn write_file(&mut self, path: &str, text: &str, append: bool) -> Run<()> {
        if path.starts_with("/dev/") {
            let is_lost = path != "/dev/null" && !text.trim().is_empty();
            return if is_lost {
                Err("Writing to devices is not supported. Use redis-cli or a file.".into())
            } else {
                Ok(())
            };
        }

        let location = self.paths().location(path);
        self.paths().refuse_write_in_pod(&location)?;
        let folder = self.paths().location(path.rsplit_once('/').map_or(".", |(folder, _)| folder));
        if path.is_empty() || self.paths().entry(&folder) == Some(Entry::Missing) {
            return Err(format!(
                "`{}` cannot be written. Create its folder, or check for an empty variable.",
                clipped(path, 1)
            )
            .into());
        }

        match self.paths().piped_file(text)? {
            // The shell truncates the target before the program reads it, as in `gzip -c FILE > FILE`.
            Some(_) if !append && self.files.piped_source == Some(location.key()) => {
                return self.store(&location, FileContent::Text(String::new()));
            }
            Some(file) if !append => return self.put_file(&location, file),
            Some(_) => {
                return Err("This mixes a dump with other data. Write it to its own file with `>`.".into());
            }
            None => {}
        }

        let before = match append.then(|| self.paths().text_at(&location)) {
            // It may be the configuration of a server that runs in a home directory.
            Some(Err(why))
                if path.ends_with(".conf")
                    && location.is_auxiliary()
                    && self.paths().entry(&location).is_none() =>
            {
                return Err(why.into());
            }
            text => text.and_then(Result::ok).unwrap_or_default(),
        };

        let line_end =
            if before.is_empty() || before.ends_with('\n') || !location.is_conf() { "" } else { "\n" };
        self.store(&location, FileContent::Text(format!("{before}{line_end}{text}")))
    }

    /// Writes a file outside the data folders, and applies its effect if it configures a server or the
    /// kernel.
    pub(in crate::tools) fn store(&mut self, location: &Location, file: FileContent) -> Run<()> {
        let is_too_long = matches!(&file, FileContent::Text(text) if text.len() > FILE_LEN_MAX);
        if is_too_long
            || (self.files.created.len() >= NAMES_MAX && !self.files.created.contains_key(&location.key()))
        {
            return Err(format!(
                "A runbook can write at most {NAMES_MAX} files of {} MiB. Write less.",
                FILE_LEN_MAX >> 20
            )
            .into());
        }

        if let (FileContent::Text(text), Some(_)) = (&file, self.paths().original_env_file(location)) {
            crate::secrets::learn_from_env_file(&mut self.rehearsal.secrets, text);
        }

        match file {
            FileContent::Text(conf) if location.is_conf() => {
                let node = self.paths().node_of(location)?;
                self.check_conf_write(location, node)?;
                self.rehearsal.judge.edits.insert(node, self.rehearsal.line);
                let node = self.rehearsal.name(node);
                self.rehearsal.begin_step();
                self.rehearsal.record_change(
                    self.rehearsal.line,
                    format!("{node} uses a changed configuration file at its next start."),
                );
                // A restored copy of the file must not bring its old version or machine back.
                let conf = vitrine_core::sim::marks::strip(&conf);
                self.rehearsal.act(Op::WriteConf { node, conf }).map(drop)
            }
            FileContent::Text(_) if self.paths().data_at(location)?.is_some() => {
                Err("Redis data files cannot be edited here. Use `rm` or `cp`.".into())
            }
            _ if location.has_hidden_effect() => Err(format!(
                "The effect of `{}` on the servers is not simulated. Write what it does to them.",
                clipped(&location.path, 1)
            )
            .into()),
            FileContent::Text(text) if location.is_tuning() => {
                let text = self.kernel().tune_kernel(location, text)?;
                self.files.created.insert(location.key(), FileContent::Text(text));
                Ok(())
            }
            file => {
                if location.path.ends_with(".conf") {
                    self.paths().refuse_in_unknown_folder(location)?;
                }
                if !matches!(file, FileContent::Text(_)) {
                    self.files.storages.insert(location.key(), self.paths().storage_at(location));
                }
                self.files.created.insert(location.key(), file);
                Ok(())
            }
        }
    }
}
