//! Simulates `rm`, `ls`, `cp`, `scp`, `rsync`, `mv` and `mkfs` on Redis's data files, so that a runbook can
//! make a backup, restore one or wipe a node.
//!
//! There is no real file system. A path in a runbook, resolved to a `Location`, is one of three things:
//!
//! - A file in a server's *data folder*, such as `/var/lib/redis/dump.rdb`. It is on that node's simulated
//!   disk. `data_at` returns the node and a pattern for the files, and `files_of` lists them.
//! - A file or folder that the script has created or removed. `entry` returns what is there, and
//!   `files.created` has the contents.
//! - Unknown. If the result would matter, the command returns an `Err`, which makes the check incomplete.
//!
//! Only nodes have disks. So `cp /var/lib/redis/dump.rdb /backup/a.rdb` *stashes* the bytes: it copies them
//! to `/copies/1/dump.rdb` on the same node's disk, where Redis does not look. The script's file
//! `/backup/a.rdb` only refers to that path. A later restore copies the stashed bytes into a data folder.
//!
//! The entry points are `remove`, `list_files`, `copy` and `make_file_system`. They also record reads and
//! writes in the journal, from which the runbook's goal is judged at the end.

use super::data_folders::DataPath;
use crate::shell::Shell;
use crate::words::{clipped, file_name, names};
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::hosts::{Place, has_process};
use crate::workspace::location::{FileKey, Location, is_data_name};
use vitrine_collections::{OrdMap, OrdSet, OrderBy};
use vitrine_core::sim::model::Op;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::file_tools::{
    CopyOperands, IS_DIRECTORY, LS_FAILED, NOT_FOUND, READ_ONLY, RemoveFlags, listed_paths, ls_not_found,
    verbose_line,
};
use vitrine_shell::options::Options;
use vitrine_shell::{Run, matches_glob};

/// The folder on a node's disk that holds the script's copies.
const COPIES: &str = "/copies";

/// A file that a command copies.
struct Source {
    /// The node whose disk has the bytes, and their path on that disk.
    node: NodeId,
    path: String,
    /// The file's name in the target folder, such as `dump.rdb` or `appendonlydir/appendonly.aof.manifest`.
    relative_path: String,
}

impl Shell {
    /// Copies a file between disks. The source and the target are each a node and a path on its disk.
    pub(in crate::tools) fn copy_file(
        &mut self,
        (source_node, path): (NodeId, &str),
        (target_node, to_path): (NodeId, &str),
    ) -> Run<()> {
        self.record_read(source_node, path);
        self.remark_on_generated_folders(target_node);
        let bytes = |node, path| self.data_file(node, path, path).map(|it| it.bytes);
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
    fn remove_from(&mut self, node: NodeId, paths: &[String]) -> Run<()> {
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

    /// Runs `rm`. Data files are collected first and removed per node, so that each node has one step in the
    /// report.
    pub(in crate::tools) fn remove(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "");
        let RemoveFlags { is_forced, is_recursive } = RemoveFlags::of(&options);
        let mut removed_by_node = OrdMap::<NodeId, Vec<String>>::new();
        let mut status = 0;
        for path in &options.rest {
            self.check_expanded(path)?;
            let location = self.location(path);
            let entry = self.entry(&location);
            let data = self.data_at(&location)?;
            let mut files = data.as_ref().map(|data| self.files_of(data)).unwrap_or_default();
            let is_missing =
                entry.map_or(data.is_some() && files.is_empty(), |entry| entry == Entry::Missing);

            // Without `-r`, folders and the files inside them stay.
            let mut is_folder = matches!(entry, Some(Entry::Folder | Entry::NewFolder));
            if !is_recursive && data.as_ref().is_some_and(|data| data.pattern == "*") {
                is_folder = !path.ends_with('*') || files.iter().any(|file| file.contains('/'));
                files.retain(|file| path.ends_with('*') && !file.contains('/'));
            } else if !is_recursive && data.as_ref().is_some_and(|data| data.inner.is_none()) {
                is_folder |= files.iter().any(|file| file.contains('/'));
                files.retain(|file| !file.contains('/'));
            }

            if (is_missing && !is_forced) || (is_folder && !is_recursive) {
                let why = if is_folder { IS_DIRECTORY } else { NOT_FOUND };
                status = self.print_error(&format!("rm: cannot remove '{path}': {why}"), 1)?;
            }

            // Data files are queued for their node. Any other path is removed from the script's own files.
            match data {
                Some(data) if entry != Some(Entry::File) => {
                    if is_recursive && data.pattern == "*" {
                        let path = format!("{}/*", location.path.trim_end_matches("/*"));
                        self.remove_created(&Location { path, ..location })?;
                    }
                    removed_by_node.entry(data.node).or_default().extend(files);
                }
                _ if is_folder && !is_recursive => {}

                // The script tests the exit status, which depends on whether the file exists.
                _ if entry.is_none() && !is_forced && self.guards > 0 => {
                    return Err(format!(
                        "It is not known whether `{}` exists. Write `rm -f`.",
                        clipped(path, 1)
                    )
                    .into());
                }
                _ => self.remove_other(&location, is_recursive)?,
            }
        }

        for (node, files) in removed_by_node {
            self.remove_from(node, &files)?;
        }
        if options.has("v verbose") { self.print_unknown("rm -v").map(|_| status) } else { Ok(status) }
    }

    /// Removes a path outside the data folders. Fails if the path is unknown and the servers may depend on
    /// it.
    fn remove_other(&mut self, location: &Location, is_recursive: bool) -> Run<()> {
        if is_recursive {
            self.refuse_around_data(location)?;
        }
        let name = file_name(&location.path);
        let is_unknown = self.entry(location).is_none();
        let may_affect_servers =
            location.is_conf() || location.has_hidden_effect() || location.path.contains("bin/");
        let may_mean_data = is_recursive || is_data_name(name, &self.config_of(0));

        if is_unknown && (may_affect_servers || (may_mean_data && !location.is_backup())) {
            return Err(format!(
                "It is not clear what removing `{}` does to the servers. The data folder is {}.",
                clipped(&location.path, 1),
                self.describe_data_folders(location)
            )
            .into());
        }
        self.remove_created(location)
    }

    /// Removes all data files of a stopped node.
    pub(in crate::tools) fn remove_data(&mut self, node: NodeId) -> Run<()> {
        let files = self.files_of(&DataPath::all(node));
        if files.is_empty() { Ok(()) } else { self.remove_from(node, &files) }
    }

    /// Returns the node whose data folder this is.
    pub(in crate::tools) fn owner_of(&self, folder: &Location) -> Result<Option<NodeId>, String> {
        Ok(self
            .data_at(&Location { path: format!("{}/*", folder.path), ..folder.clone() })?
            .map(|it| it.node))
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
            for file in self.files_of(&DataPath::all(node)) {
                let location = Location { path: format!("{}/{file}", from.path), ..from.clone() };
                let path = self.stash_copy(node, &file)?;
                self.store(&location, FileContent::Copy { node, path })?;
            }
            let text = format!("The old data stays in {}, which the new container does not use.", from.path);
            self.assume(text, "");
        }

        self.remove_data(node)?;
        let Some(to) = to else { return Ok(()) };
        for source in self.sources(&Location { path: format!("{}/*", to.path), ..to.clone() })? {
            self.copy_file((source.node, &source.path), (node, &source.relative_path))?;
            self.record_placement(node, source.node, &source.relative_path);
            if self.rehearsal.containers.scratch.contains(&node) {
                // A server that only tests a backup leaves it in its folder.
                continue;
            }
            let location = Location { path: format!("{}/{}", to.path, source.relative_path), ..to.clone() };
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
        let mut nodes = self.current_machine("mkfs")?.nodes;
        nodes.retain(|&node| self.rehearsal.world.program_of(node).is_some_and(|kind| kind.holds_data()));
        for node in nodes {
            self.remove_data(node)?;
        }
        Ok(0)
    }

    /// Runs `ls`. The listing must be exact only if the script uses the output or the exit status.
    pub(in crate::tools) fn list_files(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "");
        if self.is_captured() && !self.output_matters() {
            return Ok(0);
        }
        if self.output_matters() || self.guards > 0 {
            return self.list_known_files(&options);
        }

        let location = self.location(options.rest.first().map_or("*", String::as_str));
        // The list is only displayed, so it needs no input.
        let files = match self.data_at(&location).unwrap_or(None) {
            Some(data) => self.files_of(&data),
            None => self
                .files
                .created
                .keys()
                .filter(|FileKey { machine, path }| {
                    *machine == location.key().machine
                        && path.starts_with(location.path.trim_end_matches('*'))
                })
                .map(|key| key.path.clone())
                .collect(),
        };

        self.print(&files.iter().fold(String::new(), |text, file| text + file + "\n"))
    }

    /// Runs `ls` for a script that uses its result.
    fn list_known_files(&mut self, options: &Options<'_>) -> Run {
        let mut status = 0;
        let mut paths = listed_paths(options);
        paths.order();
        for path in &paths {
            // The names to print; `None` if the folder's contents are unknown.
            let names = match self.names_in(&self.location(path)) {
                Some(names) if paths.len() == 1 => {
                    Some(names.into_iter().filter(|name| !name.starts_with('.')).collect())
                }
                _ if !self.test_path("-e", path)? => {
                    status = self.print_error(&ls_not_found(path), LS_FAILED)?;
                    continue;
                }
                _ => (!self.test_path("-d", path)? && !path.contains(['*', '?'])).then(|| vec![path.clone()]),
            };
            match names.filter(|_| options.only("ls", "n").is_ok()) {
                Some(names) => {
                    self.print(&names.iter().fold(String::new(), |text, name| text + name + "\n"))?
                }
                None => self.print_unknown("ls")?,
            };
        }
        Ok(status)
    }

    /// Parses a path with an optional `HOST:` or `CONTAINER:` prefix.
    fn remote_location(&self, program: &str, text: &str) -> Result<Location, String> {
        if let Some(location) = self.location_in_idle_helper(text).filter(|_| program == "docker") {
            return Ok(location);
        }
        let place = match (program, text.split_once(':')) {
            ("scp" | "rsync", Some((host, _))) => {
                Place::named(&self.rehearsal, host.rsplit('@').next().unwrap_or(host))?
            }
            ("docker" | "kubectl", Some((container, _))) => self.container(container)?,
            _ => return Ok(self.location(text)),
        };
        let path = text.split_once(':').map_or(text, |(_, path)| path).trim_end_matches(['/', '.']);
        // `docker cp` starts at the container's root (https://docs.docker.com/reference/cli/docker/container/cp/).
        let path =
            if program == "docker" { vitrine_kubernetes::path::join("/", path) } else { path.to_owned() };
        Ok(Location { place: Some(place), path })
    }

    /// Returns the Redis files at a location: files in a data folder, or copies of them.
    fn sources(&self, from: &Location) -> Result<Vec<Source>, String> {
        let FileKey { machine, path } = from.key();
        let (folder, name) = path.split_at(path.len() - file_name(&path).len());
        // Look among the script's own copies first.
        let mut copies = Vec::new();
        for (key, file) in self.files.created.iter() {
            if key.machine == machine
                && let FileContent::Copy { node, path } = file
                && let Some(relative_path) = key.path.strip_prefix(folder)
                && relative_path.split('/').next().is_some_and(|first| matches_glob(name, first))
            {
                copies.push(Source {
                    node: *node,
                    path: path.clone(),
                    relative_path: relative_path.to_owned(),
                });
            }
        }
        if !copies.is_empty() {
            return Ok(copies);
        }

        let Some(data) = self.data_at(from)? else { return Ok(Vec::new()) };

        let is_whole_folder = data.pattern == "*" && name != "*";
        let source = |path: String| {
            let relative_path = match path.split_once('/') {
                // `cp -r /data …` keeps the folder's name.
                _ if is_whole_folder => format!("{name}/{path}"),
                // `cp /data/appendonlydir/* …` drops the name of the AOF folder.
                Some((_, file)) if data.inner.is_some() => file.to_owned(),
                // A single file keeps the name that the runbook uses for it.
                None if !name.contains(['*', '?']) => name.to_owned(),
                _ => path.clone(),
            };
            Source { node: data.node, path, relative_path }
        };
        Ok(self.files_of(&data).into_iter().map(source).collect())
    }

    /// Runs `cp`, `mv`, `scp` or `rsync`, or the `cp` of Docker or kubectl.
    pub(in crate::tools) fn copy(&mut self, program: &str, args: &[String]) -> Run {
        let options = Options::of(args, if program == "scp" { "i P o F J" } else { "e" });
        let operands = CopyOperands::of(&options).ok_or("Write `cp FROM TO`.")?;
        let CopyOperands { sources: paths, target } = operands;
        crate::tools::binaries::refuse_replacement(program, paths, target)?;

        // A helper is a container without a server, as in `docker run -v data:/data alpine cp …`.
        let mounts = self.rehearsal.containers.helper.as_deref().unwrap_or_default();
        if vitrine_core::sim::model::Mount::find(mounts, &self.full_path(target))
            .is_some_and(|it| it.0.is_read_only)
        {
            return self.fail(format!("{program}: {READ_ONLY}"), "Mount the target without `ro`.", 1);
        }

        let is_local = matches!(program, "cp" | "mv");
        let to = self.remote_location(program, target)?;

        // If the target is unknown, a name without an extension is taken to be a folder.
        let is_target_folder = match self.entry(&to) {
            // `.`, `..` and scp's `HOST:` are folders too.
            _ if operands.needs_folder() || target.ends_with(['.', ':']) => true,
            Some(entry) => matches!(entry, Entry::Folder | Entry::NewFolder),
            None => !file_name(&to.path).contains('.'),
        };

        let mut status = 0;
        for path in paths {
            if !path.contains(':') {
                self.check_expanded(path)?;
            }
            let from = self.remote_location(program, path)?;
            if [&from, &to]
                .iter()
                .flat_map(|at| &at.place)
                .any(|it| it.is_container && self.is_removed(it.nodes[0]))
            {
                return self.fail(
                    "No such container".into(),
                    "It was removed. Only stop it before the copy.",
                    1,
                );
            }
            // Paths that are spelled differently may depend on a working directory that is not known.
            if is_local && !is_target_folder && path == target {
                let text = format!("{program}: '{path}' and '{target}' are the same file");
                return self.fail(text, "Give the copy another name, or check for an empty variable.", 1);
            }
            if program == "mv" && from.is_conf() && self.entry(&from).is_none() {
                return Err("A node cannot lose its configuration file here. Write `cp` for a copy.".into());
            }

            // A source without data files is a text file or a compressed file, or is missing.
            self.find_backup(&from)?;
            let sources = self.sources(&from)?;
            if sources.is_empty() {
                let text_status = self.copy_text(program, &from, &to, is_target_folder)?;
                status = status.max(text_status);
                if program == "mv" && text_status == 0 && self.entry(&from) == Some(Entry::File) {
                    self.remove_created(&from)?;
                }
            }

            let is_one_file = matches!(&sources[..], [one] if !one.relative_path.contains('/'));
            let copies_only_contents = path.ends_with("/.") || program == "rsync" && path.ends_with('/');
            // If the target is the source's new name, it replaces the first component of each relative path.
            let is_renamed = !path.contains('*')
                && if is_one_file {
                    !is_target_folder
                } else {
                    !target.ends_with('/') || copies_only_contents
                };
            for source in &sources {
                let relative_path = if is_renamed {
                    source.relative_path.split_once('/').map_or("", |(_, rest)| rest)
                } else {
                    &source.relative_path
                };
                let path = [to.path.as_str(), relative_path]
                    .into_iter()
                    .filter(|part| !part.is_empty())
                    .collect::<Vec<_>>()
                    .join("/");
                self.place_copy(source, &Location { path, ..to.clone() })?;
            }
            if program == "mv" && !sources.is_empty() {
                self.remove(&["-rf".to_owned(), path.clone()])?;
            }
            if is_local && options.has("v verbose") && status == 0 {
                let inside = format!("{}/{}", target.trim_end_matches('/'), file_name(path));
                self.print(&verbose_line(program, path, if is_target_folder { &inside } else { target }))?;
            }
        }
        Ok(status)
    }

    /// Copies a text file or a compressed file, or fails because the source does not exist.
    fn copy_text(&mut self, program: &str, from: &Location, to: &Location, is_folder: bool) -> Run {
        let path = if is_folder { format!("{}/{}", to.path, file_name(&from.path)) } else { to.path.clone() };
        let to = Location { path, ..to.clone() };
        if let Some(file @ FileContent::Gzipped(_)) = self.files.created.get(&from.key()).cloned() {
            return self.put_file(&to, file).map(|()| 0);
        }

        if let Some(data) = self.data_at(from)? {
            return self.fail_missing_file(&data, &from.path, &to);
        }
        if self.entry(from) == Some(Entry::Missing) {
            let text = format!("cannot stat '{}': {NOT_FOUND}", clipped(&from.path, 1));
            return self.fail(text, "Check the line that should create it.", 1);
        }

        if self.text_at(from).is_err() {
            self.refuse_around_data(from)?;
        }
        let text = self.text_at(from).map_err(|_| {
            format!(
                "The file `{}` is not available. Copy it from a node earlier in the runbook.",
                clipped(&from.path, 1)
            )
        })?;

        // The other programs replace the target with a new file, which matters if a container mounts it.
        let writes_in_place = matches!(program, "cp" | "scp");
        match if writes_in_place { None } else { self.replace_conf(program, &to, 1)? } {
            Some(status) => Ok(status),
            None => self.store(&to, FileContent::Text(text)).map(|()| 0),
        }
    }

    /// Fails a copy to `to` because the node does not have the source file.
    fn fail_missing_file(&mut self, data: &DataPath, path: &str, to: &Location) -> Run {
        let text =
            format!("{} has no file {} at this point.", self.rehearsal.name(data.node), file_name(path));
        let is_aof = file_name(path).contains("appendonly") || path.ends_with(".aof");
        // Scripts for several versions of Redis try both layouts of the append-only file.
        let is_expected = is_aof && self.conditions + self.or_true_depth + self.guards > 0;
        let advice = if is_aof {
            "With `appendonly yes`, Redis 7 stores these files in the folder `appendonlydir`. Copy that folder."
        } else {
            "Send `BGSAVE` first, and wait until `INFO persistence` says `rdb_bgsave_in_progress:0`."
        };

        self.rehearsal.add_finding(
            if is_expected { Level::Warning } else { Level::Error },
            Topic::Reply,
            text,
            advice,
        );

        // The copy failed, so later commands must not find the target.
        if self.entry(to).is_none() && self.data_at(to) == Ok(None) {
            self.set_entry(to, Entry::Missing)?;
        }
        Ok(1)
    }

    /// Writes a file that the script has created to any location, including a data folder.
    pub(in crate::tools) fn put_file(&mut self, to: &Location, file: FileContent) -> Run<()> {
        match file {
            FileContent::Copy { node, path } => {
                self.place_copy(&Source { node, path, relative_path: String::new() }, to)
            }
            FileContent::Gzipped(_) if self.data_at(to)?.is_some() => {
                Err("This puts a compressed file into a data folder. Run `gunzip` on it first.".into())
            }
            file => self.store(to, file),
        }
    }

    /// Writes one data file: into a data folder, as a restore does, or elsewhere, as a backup does.
    fn place_copy(&mut self, source: &Source, to: &Location) -> Run<()> {
        let Some(data) = self.data_at(to)? else {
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
        let config = self.config_of(data.node);
        let name = self.rehearsal.name(data.node);
        let path = if data.inner.is_some() || data.pattern == config.appenddirname {
            format!("{}/{}", data.pattern, file_name(&to.path))
        } else {
            data.pattern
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
}
