//! Records in the journal where the runbook takes data files from, and where it puts them.
//!
//! The journal is the evidence from which the goals `backup`, `restore` and `copy` are judged after the last
//! line. The file tools call the `record_…` methods here. They record four kinds of facts:
//!
//! - A *read* of a node's RDB or AOF file, and whether a save was still running.
//! - A *placement*: files put into a node's data folder, as in a restore.
//! - A *stray*: a backup copied to where no server reads it.
//! - An *export*: a read by a program that is not simulated, and that the user has declared unrelated to the
//!   servers, such as `tar` or `aws`. It counts as storing the file elsewhere.
//!
//! A `Miss` is a reason why the goal was not reached, with a line and advice.

use super::data_folders::{DATA_DIR, DataPath};
use super::exports::{Export, archive_of, is_excluded, uploaded_url};
use crate::dataset::load::DataFile;
use crate::journal::{FileRead, Miss, Placement, Storage, StoredCopy};
use crate::shell::output::Output;
use crate::tools::parts::{Disks, FilePrograms, Paths, Sessions};
use crate::words::{clipped, file_name};
use crate::workspace::files::FileContent;
use crate::workspace::hosts::node_at;
use crate::workspace::location::{FileKey, HELPER_ROOT, Location};
use vitrine_core::sim::size::SizeTask;
use vitrine_machine::docker::host_path;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::matches_glob;

impl Paths<'_> {
    /// Reads the file `on_disk` from a node's disk. `path` is the name by which the runbook knows it.
    pub(in crate::tools) fn data_file(&self, node: NodeId, on_disk: &str, path: &str) -> Option<DataFile> {
        let bytes = self.rehearsal.world.read_file(&self.rehearsal.name(node), on_disk)?;
        Some(DataFile { node, path: path.to_owned(), bytes: bytes.into() })
    }

    /// Returns the data file behind a copy, even a compressed one; `None` for a text file.
    fn data_file_behind(&self, content: &FileContent, path: &str) -> Option<DataFile> {
        match content {
            FileContent::Copy { node, path: on_disk } => self.data_file(*node, on_disk, path),
            FileContent::Gzipped(inner) => self.data_file_behind(inner, path.trim_end_matches(".gz")),
            FileContent::Text(_) => None,
        }
    }

    /// Returns why a node that starts now would not load the files that it has received.
    fn obstacle(&self, node: NodeId, Placement { line, files, .. }: &Placement) -> Option<Miss> {
        let config = self.config_of(node);
        let on_disk = |path: &str| self.data_file(node, path, path).map(|it| it.bytes);
        // Redis 7 reads the single file of older versions only if it has no manifest.
        let has_manifest =
            on_disk(&format!("{}/{}.manifest", config.appenddirname, config.appendfilename)).is_some();
        let has_aof = files
            .iter()
            .any(|it| it.path.contains('/') || (it.path == config.appendfilename && !has_manifest));
        let dump = files.iter().find(|it| it.path == config.dbfilename).or(files.last())?;

        let (why, advice) = match on_disk(&dump.path) {
            _ if config.appendonly && has_aof => return None,
            _ if config.appendonly => (
                "has `appendonly yes` and does not read this dump when it starts".to_owned(),
                "Set `appendonly no` in redis.conf first. After the start, send `CONFIG SET appendonly yes` and `CONFIG REWRITE`.",
            ),
            _ if dump.path != config.dbfilename => {
                (format!("reads {}, not {}", config.dbfilename, dump.path), "Copy the backup to that name.")
            }
            None => (
                "lost this dump before it restarted".to_owned(),
                "Copy it after the step that removes the files.",
            ),
            Some(bytes) if bytes != dump.bytes => (
                "overwrote this dump before it restarted".to_owned(),
                "Stop the server before you copy the dump: it saves its own data when it shuts down.",
            ),
            Some(_) => return None,
        };
        Some(Miss::new(
            *line,
            format!("{} {why}, so nothing was restored.", self.rehearsal.name(node)),
            advice,
        ))
    }

    /// Classifies where a file is stored. One in a data folder or in a container would be lost along with it.
    pub(in crate::tools) fn storage_at(&self, location: &Location) -> Storage {
        let is_mounted =
            |node: &NodeId| host_path(&self.rehearsal.container(*node).mounts, &location.path).is_some();
        let is_inside =
            location.place.as_ref().is_some_and(|it| it.is_container && !it.nodes.iter().any(is_mounted));
        if self.is_below_data_folder(location) {
            Storage::DataFolder
        } else if is_inside || location.path.starts_with(HELPER_ROOT) {
            Storage::Container
        } else {
            Storage::Outside
        }
    }
}

impl Disks<'_> {
    /// Records that the current line reads a file in a node's data folder.
    pub(in crate::tools) fn record_read(&mut self, node: NodeId, path: &str) {
        let server = self.rehearsal.world.node_at(node);
        let config = server.map_or_else(|| self.paths().config_of(node), |it| it.config().clone());
        let task = match path.split_once('/') {
            _ if self.rehearsal.line == 0 => return,
            None if path == config.dbfilename => SizeTask::Save,
            Some((folder, _)) if folder == config.appenddirname => SizeTask::Rewrite,
            _ => return,
        };

        let info = self.rehearsal.world.peek(&self.rehearsal.name(node), &[vec!["INFO", "persistence"]]);
        let read = FileRead {
            node,
            line: self.rehearsal.line,
            task,
            follows_save: self.rehearsal.journal.saved.contains(&node),
            has_save_failed: info
                .iter()
                .flatten()
                .any(|it| it.to_string().contains("rdb_last_bgsave_status:err")),
            follows_poll: self.rehearsal.is_polled(node, task),
            unfinished_line: self.rehearsal.unfinished_line(node, task),
        };
        if read.unfinished_line.is_some() {
            self.rehearsal.follow_short_sleep(Level::Warning);
        } else if task == SizeTask::Save
            && self.rehearsal.has_saved_as_replica(node)
            && let Some(file) = self.paths().data_file(node, path, path)
        {
            self.rehearsal.record_dump(node, &file.bytes);
        }
        self.rehearsal.journal.reads.push(read);
    }

    /// Records that a file of `source` is now at `path` in a node's data folder.
    pub(in crate::tools) fn record_placement(&mut self, node: NodeId, source: u32, path: &str) {
        let Some(file) = self.paths().data_file(node, path, path) else { return };
        let config = self.paths().config_of(node);
        let is_loaded_at_start =
            [&config.dbfilename, &config.appendfilename].iter().any(|name| *name == path)
                || path.starts_with(&format!("{}/", config.appenddirname));
        let is_supplied_backup = self.rehearsal.journal.supplied.iter().any(|it| it.bytes == file.bytes);
        if !is_loaded_at_start && !is_supplied_backup && (source == node || !file.is_rdb()) {
            // A copy such as `dump.rdb.bak` restores nothing, but may be meant as a backup.
            return self.rehearsal.journal.copies.push(StoredCopy { file, storage: Storage::DataFolder });
        }

        self.rehearsal.record_transfer(source, node);
        let earlier = self.rehearsal.journal.placements.remove(&node).filter(|it| it.loaded_us.is_none());
        let mut files = earlier.map(|it| it.files).unwrap_or_default();
        files.retain(|it| it.path != path);
        files.push(DataFile { node: source, ..file });
        let placement = Placement {
            line: self.rehearsal.line,
            at_us: self.rehearsal.now_us(),
            files,
            ..Placement::default()
        };
        self.rehearsal.journal.placements.insert(node, placement);
    }

    /// Records that a node is about to load the files that it has received, or why it will not.
    pub(in crate::tools) fn record_start(&mut self, node: NodeId) {
        let Some(mut placement) = self.rehearsal.journal.placements.remove(&node) else { return };
        if placement.loaded_us.is_none() {
            placement.obstacle = self.paths().obstacle(node, &placement);
            // After `:restart`, the old process still has to exit.
            placement.loaded_us =
                self.rehearsal.world.node_at(node).is_none().then(|| self.rehearsal.now_us());
        }
        self.rehearsal.journal.placements.insert(node, placement);
    }

    /// Records a copy of a backup outside the data folders, which would explain a failed restore.
    pub(in crate::tools) fn record_stray(&mut self, location: &Location) {
        let text = format!(
            "No server reads `{}`, so nothing was restored. The data folder is {}.",
            clipped(&location.path, 1),
            self.paths().describe_data_folders(location)
        );
        let advice =
            format!("Copy the dump there. If this path is a link to it, pass `--var {DATA_DIR}=PATH`.");
        self.rehearsal.journal.stray = Some(Miss::new(self.rehearsal.line, text, advice));
    }

    /// Reports a copy onto an earlier backup that nothing has read, as when the arguments of a restore are reversed.
    pub(in crate::tools) fn check_backup_kept(&mut self, to: &Location) {
        if self.files.backups.contains_key(&to.path) && !self.files.created.contains_key(&to.key()) {
            let advice = "To restore it, swap the arguments. To make a new backup, use another name.";
            self.rehearsal.add_finding(
                Level::Error,
                Topic::Script,
                "This overwrites your existing backup.",
                advice,
            );
        }
    }

    /// Reads the data files and the copies at or below a path.
    fn exported_files(&mut self, path: &str) -> Vec<DataFile> {
        let location = self.paths().location(path);
        let FileKey { machine, path: pattern } = location.key();
        let is_meant = |own: &str| matches_glob(&pattern, own) || own.starts_with(&format!("{pattern}/"));
        let copies =
            self.files.created.iter().filter(|(key, _)| key.machine == machine && is_meant(&key.path));
        let mut files = Vec::from_iter(
            copies.filter_map(|(key, content)| self.paths().data_file_behind(content, &key.path)),
        );

        let may_be_path = path.contains(['/', '.']) || !self.scope.folder.is_empty();
        if may_be_path && let Ok(Some(data)) = self.paths().data_at(&location) {
            let DataPath { node, pattern, .. } = &data;
            let names = self.paths().files_of(&data);
            // A dump that does not exist yet still shows what the script is for.
            if names.is_empty() {
                self.record_read(*node, pattern);
            }
            for name in names {
                self.record_read(*node, &name);
                files.extend(self.paths().data_file(*node, &name, &name));
            }
        }
        files
    }

    /// Records the copies that are left after the last line.
    pub fn record_remaining_copies(&mut self) {
        let archives = std::mem::take(&mut self.files.archives).into_values();
        let uploads = std::mem::take(&mut self.files.uploads).into_values();
        self.rehearsal.journal.copies.extend(archives.chain(uploads).flatten());

        for (key, content) in
            self.files.created.iter().filter(|(FileKey { path, .. }, _)| !path.starts_with("/dev/null"))
        {
            let storage = self.files.storages.get(key).copied().unwrap_or(Storage::Outside);
            match self.paths().data_file_behind(content, &key.path) {
                Some(file) => self.rehearsal.journal.copies.push(StoredCopy { file, storage }),
                None => self.rehearsal.journal.has_false_dump |= file_name(&key.path).ends_with(".rdb"),
            }
        }
    }
}

impl FilePrograms<'_> {
    /// Treats the data files in the arguments of an unrelated program as stored elsewhere, as by an upload.
    pub fn record_export(&mut self, program: &str, args: &[String]) {
        let earlier = self.rehearsal.journal.copies.len();
        self.record_exported_copies(program, args);

        // A later upload to the same URL replaces these copies.
        let copies = &mut self.rehearsal.journal.copies;
        if let Some(url) = uploaded_url(args).filter(|_| copies.len() > earlier) {
            self.files.uploads.insert(url, copies.split_off(earlier));
        }
    }

    fn record_exported_copies(&mut self, program: &str, args: &[String]) {
        let export = Export::of(program, args);

        // Archives are not simulated, so any declared step that names one may take it elsewhere.
        for (FileKey { path, .. }, copies) in
            self.files.archives.iter().filter(|_| program != "tar" && export != Export::Nothing)
        {
            if args
                .iter()
                .any(|arg| file_name(arg) == file_name(path) || path.starts_with(&format!("{arg}/")))
            {
                let moved =
                    copies.iter().map(|it| StoredCopy { file: it.file.clone(), storage: Storage::Outside });
                self.rehearsal.journal.copies.extend(moved);
            }
        }
        if crate::programs::is_program(program) || program.contains("-check-") {
            return;
        }

        // Collect the data files on the program's standard input and in its arguments.
        let archive = archive_of(args).filter(|_| program == "tar").map(|path| self.paths().location(path));
        let storage = archive.as_ref().map_or(Storage::Outside, |at| self.paths().storage_at(at));
        let piped = self.paths().piped_file(self.state.input.as_deref().unwrap_or_default()).ok().flatten();
        let mut exported =
            Vec::from_iter(piped.and_then(|content| self.paths().data_file_behind(&content, "-")));

        let mut folder = String::new();
        let mut words = args.iter().filter(|arg| !arg.is_empty());
        while let Some(arg) = words.next() {
            if program == "tar" && arg == "-C" {
                folder = words.next().map(|it| format!("{it}/")).unwrap_or_default();
                continue;
            }
            // As in `--file=PATH` and `@PATH`.
            let path = arg.rsplit(['=', '@']).next().unwrap_or(arg);
            let path = if path.starts_with('/') { path.to_owned() } else { format!("{folder}{path}") };
            let files = self.disks().exported_files(&path);
            if !files.is_empty() {
                let text = format!(
                    "The check assumes that this only reads the data in `{}`, and stores it elsewhere.",
                    clipped(&path, 1)
                );
                self.rehearsal.assume(
                    Topic::Script,
                    text,
                    "If it writes there, declare `means cp BACKUP.rdb FILE` instead.",
                );
            }
            exported.extend(files);
        }

        exported.retain(|file| export != Export::Nothing && !is_excluded(args, &file.path));
        let copies = exported.into_iter().map(|file| StoredCopy { file, storage });
        match archive {
            Some(at) if export == Export::Creates => {
                drop(self.files.archives.insert(at.key(), copies.collect()))
            }
            Some(at) => self.files.archives.entry(at.key()).or_default().extend(copies),
            None => self.rehearsal.journal.copies.extend(copies),
        }
    }
}

impl Sessions<'_> {
    /// Records what an accepted command shows about the runbook's purpose. `words` must be lowercase.
    pub(in crate::tools) fn record_command(&mut self, node: NodeId, args: &[String], words: &[&str]) {
        let now_us = self.rehearsal.now_us();
        let is_displayed = self.state.loops + self.state.conditions == 0 && !self.state.output_matters();
        let is_tested = self.state.loops + self.state.conditions > 0;
        self.rehearsal.track_poll(node, words, is_tested);

        let journal = &mut self.rehearsal.journal;
        match words {
            ["info" | "lastsave" | "role", ..] => journal.has_shown_status |= is_displayed,
            ["acl", "setuser" | "deluser" | "load", ..] | ["config", "set", "requirepass", ..] => {
                self.record_login_change(node, args);
            }
            ["debug", "reload", ..] if words.contains(&"nosave") => {
                if let Some(placement) = journal.placements.get_mut(&node) {
                    placement.loaded_us = Some(now_us);
                }
            }
            ["config", "get", names @ ..] if names.contains(&"dir") => {
                let dir = self.rehearsal.world.node_at(node).map(|it| (node, it.config().dir.clone()));
                self.reported_dirs.extend(dir);
            }
            ["replicaof" | "slaveof", ..] => {
                self.rehearsal.containers.scratch.remove(&node);
                let source = self.rehearsal.world.master_followed_by(node).unwrap_or(node);
                self.rehearsal.record_transfer(source, node);
            }
            ["migrate", _, port, ..] if !self.rehearsal.is_in_cluster(node) => {
                if let Ok(target) = node_at(self.rehearsal, None, Some(&args[1]), port.parse().ok()) {
                    self.rehearsal.containers.scratch.remove(&target);
                    self.rehearsal.record_transfer(node, target);
                }
            }
            _ => {}
        }
    }
}
