//! A runbook's files, as the shell's file programs use them.
//!
//! The check cannot see the user's machine. A path is one of three things:
//!
//! - A file in a server's *data folder*, such as `/var/lib/redis/dump.rdb`, which is on that node's disk.
//! - A file or folder that the script has created or removed.
//! - Unknown. If that would matter, the program fails with an `Err`, which makes the check incomplete.
//!
//! A glob in an unknown folder reaches a program unexpanded, and `expand` matches it against the known names.

use super::data_folders::DataPath;
use super::disks::Source;
use crate::shell::Shell;
use crate::shell::output::Output;
use crate::words::{clipped, file_name};
use crate::workspace::files::{Entry as Record, FileContent, ServerFolder};
use crate::workspace::location::{HOME, Location, parent};
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::model::Mount;
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;
use vitrine_shell::errno::{Errno, NOT_EMPTY, NOT_FOUND, READ_ONLY};
use vitrine_shell::path::is_within;
use vitrine_shell::programs::files::{Entry, FileError, FileSystem, Problem, Question, matching_names};

/// What a program does with its paths. That decides how much the check must know about them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// It creates or enters them, so a server's files do not matter.
    Prepare,
    Copy,
    Remove,
    /// It lists them for the operator, and nothing depends on that.
    Display,
    /// The script uses the listing.
    List,
    /// The script uses the exit status, but the listing has a form that is not simulated.
    Test,
}

/// A runbook's files, for the run of one program.
pub struct RunbookFiles<'a> {
    shell: &'a mut Shell,
    program: &'a str,
    purpose: Purpose,
    /// The operands of a copy.
    pub operands: &'a [String],
    /// The data files to remove. They are collected, so that each node has one step in the report.
    removed: OrdMap<NodeId, Vec<String>>,
    /// Whether a copied folder may have files that the check does not know.
    is_copy_partial: bool,
    made_folders: Vec<Location>,
}

fn is_pattern(path: &str) -> bool {
    path.contains(['*', '?'])
}

impl<'a> RunbookFiles<'a> {
    pub fn new(shell: &'a mut Shell, program: &'a str, purpose: Purpose) -> RunbookFiles<'a> {
        let (removed, made_folders) = Default::default();
        RunbookFiles { shell, program, purpose, operands: &[], removed, is_copy_partial: false, made_folders }
    }

    /// Applies what the program has left to do, and passes its exit status on.
    pub fn finish(self, status: i32) -> Run {
        for folder in self.made_folders.iter().filter(|_| self.is_copy_partial) {
            self.shell.disks().set_entry(folder, Record::Folder)?;
        }
        for (node, files) in self.removed {
            self.shell.disks().remove_from(node, &files)?;
        }
        Ok(status)
    }

    fn locate(&self, path: &str) -> Result<Location, String> {
        self.shell.paths().remote_location(self.program, path)
    }

    /// Returns what the script's own steps have put at a location.
    fn recorded(&self, location: &Location) -> Entry {
        if let Some(content) = self.shell.files.created.get(&location.key()) {
            return Entry::File(self.shell.paths().len_of(content));
        }
        match self.shell.paths().entry(location) {
            Some(Record::Folder | Record::NewFolder) => Entry::Folder,
            _ if !self.shell.files.paths_below(&location.key()).is_empty() => Entry::Folder,
            Some(_) => Entry::Missing,
            None => Entry::Unknown,
        }
    }

    /// Returns the folder of a server that a path names.
    fn server_folder(&self, data: &DataPath) -> Option<ServerFolder> {
        if data.pattern == "*" {
            return Some(ServerFolder::Data);
        }
        let is_aof =
            data.inner.is_none() && data.pattern == self.shell.paths().config_of(data.node).appenddirname;
        is_aof.then_some(ServerFolder::Aof)
    }

    /// Returns whether a path names a folder of a server that exists, although it may have no files.
    fn is_server_folder(&self, data: &DataPath) -> bool {
        self.server_folder(data).is_some_and(|folder| {
            let recorded = self.shell.files.server_folders.get(&(data.node, folder));
            recorded.copied().unwrap_or(folder == ServerFolder::Data)
        })
    }

    /// Records which of a server's folders are left after a path is removed.
    fn record_removal(&mut self, path: &str, location: &Location, data: &DataPath) {
        // A container's data folder is a mount point, which stays.
        let stays = path.ends_with(['*', '.'])
            || location.is_in_container()
            || self.shell.rehearsal.containers.helper.is_some();
        let changes: &[_] = match self.server_folder(data) {
            Some(ServerFolder::Data) => &[(ServerFolder::Data, stays), (ServerFolder::Aof, false)],
            Some(ServerFolder::Aof) => &[(ServerFolder::Aof, false)],
            None if data.inner.is_some() => &[(ServerFolder::Aof, true)],
            None => &[],
        };
        let changes = changes.iter().map(|&(folder, exists)| ((data.node, folder), exists));
        self.shell.files.server_folders.extend(changes);
    }

    /// Returns what a node has at a path in its data folder.
    fn on_disk(&self, data: &DataPath) -> Entry {
        match &self.shell.paths().files_of(data)[..] {
            [] => Entry::Missing,
            [file] if data.pattern != "*" && (data.inner.is_some() || !file.contains('/')) => {
                Entry::File(self.shell.paths().len_on_disk(data.node, file))
            }
            _ => Entry::Folder,
        }
    }

    /// Returns the relative paths of a node's files in a folder.
    fn data_below(&self, folder: &Location) -> Vec<String> {
        let Ok(Some(data)) = self.shell.paths().data_at(folder) else { return Vec::new() };
        let files = self.shell.paths().files_of(&data);
        if data.pattern == "*" {
            return files;
        }
        let in_aof_folder = files.iter().filter(|_| data.inner.is_none()).filter_map(|it| it.split_once('/'));
        in_aof_folder.map(|(_, name)| name.to_owned()).collect()
    }

    /// Returns the names that the check knows in a folder.
    fn known_names(&self, folder: &Location) -> Vec<String> {
        let paths = [self.shell.files.paths_below(&folder.key()), self.data_below(folder)].concat();
        let names: OrdSet<&str> = paths.iter().filter_map(|path| path.split('/').next()).collect();
        names.into_iter().map(str::to_owned).collect()
    }

    /// Returns whether the script's own steps show that nothing is at a location. Docker creates the
    /// folder of a mount, and a server those of its data.
    fn is_surely_missing(&self, location: &Location) -> bool {
        matches!(self.program, "cp" | "mv" | "mkdir" | "mktemp" | "touch")
            && self.shell.rehearsal.containers.helper.is_none()
            && self.recorded(location) == Entry::Missing
            && self.shell.paths().data_at(location) == Ok(None)
    }

    fn guess_folder(&mut self, path: &str) -> Run<bool> {
        // An unknown folder exists if its name is typical for Redis.
        let location = self.locate(path)?;
        let words = ["redis", "valkey", "data", "backup", "cluster"];
        if matches!(file_name(path), "." | "..")
            || words.iter().any(|word| location.path.contains(word))
            || matches!(self.shell.paths().data_at(&location), Ok(Some(_)))
        {
            return Ok(true);
        }

        let path = clipped(path, 1);
        if self.shell.guards > 0 {
            return Err(
                format!("It is not known whether `{path}` exists. Write `mkdir -p {path}` above.").into()
            );
        }
        self.shell.rehearsal.assume(Topic::Script, format!("The check assumes that `{path}` exists."), "");
        Ok(true)
    }

    /// Reports that the source of a copy does not exist.
    fn fail_missing_source(&mut self, error: &FileError<'_>) -> Run {
        let from = self.locate(error.path)?;
        let (Some(data), Some(target)) = (self.shell.paths().data_at(&from)?, self.operands.last()) else {
            return self.shell.fail(error.to_string(), "Check the line that should create it.", 1);
        };

        // The copy has failed, so later commands must not find it.
        let is_into = match self.target_entry(target)? {
            Entry::Unknown => {
                self.operands.len() > 2
                    || target.ends_with('/')
                    || self.guess(target, Question::IsTargetFolder)?
            }
            entry => entry == Entry::Folder,
        };
        let mut copy = self.locate(target)?;
        if is_into {
            copy = copy.child(file_name(&from.path));
        }
        // Any other name may be that of a folder after all.
        let is_file = is_into || [".rdb", ".aof"].iter().any(|end| file_name(&copy.path).contains(end));
        if is_file
            && self.shell.paths().entry(&copy).is_none()
            && self.shell.paths().data_at(&copy) == Ok(None)
        {
            self.shell.disks().set_entry(&copy, Record::Missing)?;
        }
        Ok(self.shell.file_programs().report_missing_file(data.node, &from.path))
    }
}

impl FileSystem for RunbookFiles<'_> {
    fn entry(&mut self, path: &str) -> Run<Entry> {
        let location = self.locate(path)?;
        match self.purpose {
            _ if path.is_empty() => return Ok(Entry::Missing),
            Purpose::Prepare => return Ok(self.recorded(&location)),
            Purpose::List | Purpose::Test if self.recorded(&location) != Entry::Folder => {
                let entry = self.shell.disks().tested_entry(path)?;
                return Ok(if is_pattern(path) && entry != Entry::Missing { Entry::Unknown } else { entry });
            }
            Purpose::Copy => self.shell.disks().find_backup(&location)?,
            _ => {}
        }

        let recorded = self.recorded(&location);
        let data = match self.shell.paths().data_at(&location) {
            _ if matches!(recorded, Entry::File(_)) => None,
            Err(_) if self.purpose == Purpose::Display => None,
            Err(_) if self.purpose != Purpose::Remove && recorded == Entry::Folder => None,
            data => data?,
        };
        let Some(data) = data else { return Ok(recorded) };

        let entry = self.on_disk(&data);
        if entry == Entry::Missing && self.purpose == Purpose::Remove {
            // The report then says that the node has no such file.
            self.removed.entry(data.node).or_default();
        }
        // An empty folder exists, but a copy of it is no backup.
        let is_data_folder =
            self.is_server_folder(&data) && !path.ends_with('*') && self.purpose != Purpose::Copy;
        let has_own_files = !self.shell.files.paths_below(&location.key()).is_empty();
        Ok(match entry {
            _ if is_data_folder || has_own_files => Entry::Folder,
            // The real server may have saved before, so a mere listing must not fail the script.
            Entry::Missing if self.purpose == Purpose::Display => Entry::Unknown,
            entry => entry,
        })
    }

    fn target_entry(&mut self, path: &str) -> Run<Entry> {
        let location = self.locate(path)?;
        Ok(match (self.recorded(&location), self.shell.paths().data_at(&location).unwrap_or(None)) {
            (recorded @ (Entry::File(_) | Entry::Folder), _) => recorded,
            (_, Some(data)) if self.is_server_folder(&data) => Entry::Folder,
            (_, Some(data)) if self.on_disk(&data) != Entry::Missing => self.on_disk(&data),
            _ if self.is_surely_missing(&location) => Entry::Missing,
            _ => Entry::Unknown,
        })
    }

    fn guess(&mut self, path: &str, question: Question) -> Run<bool> {
        let location = self.locate(path)?;
        let refuse = |instead: &str| {
            Err(format!("It is not known whether `{}` exists. Write `{instead}`.", clipped(path, 1)).into())
        };

        // Under a guard, the script tests the exit status, which depends on the answer.
        let is_tested = self.shell.guards > 0;
        match question {
            Question::Exists if is_tested && self.purpose == Purpose::Remove => refuse("rm -f"),
            Question::Exists => Ok(true),
            // The files in a data folder belong to the node.
            Question::IsFree if self.shell.paths().data_at(&location) != Ok(None) => Ok(true),
            Question::IsFree if is_tested => refuse("mkdir -p"),
            Question::IsFree => self.shell.disks().set_entry(&location, Record::Missing).map(|()| true),
            Question::IsFolder => self.guess_folder(path),
            // `target_entry` has found the folders of servers that exist.
            Question::TargetExists => {
                Ok(path.ends_with(['/', '.'])
                    && !matches!(self.shell.paths().data_at(&location), Ok(Some(_))))
            }
            // A name without an extension is taken to be a folder.
            Question::IsTargetFolder => Ok(path.ends_with('.')
                || !file_name(&location.path).contains('.') && self.recorded(&location) != Entry::Missing),
        }
    }

    fn expand(&mut self, operand: &str) -> Run<Vec<String>> {
        let unexpanded = Ok(vec![operand.to_owned()]);
        let is_remote = self.purpose == Purpose::Copy && operand.contains(':');
        if matches!(self.purpose, Purpose::Copy | Purpose::Remove) && !is_remote {
            self.shell.paths().check_expanded(operand)?;
        }
        let (folder, pattern) = operand.split_at(operand.rfind('/').map_or(0, |at| at + 1));
        if !is_pattern(pattern) || !matches!(self.purpose, Purpose::Copy | Purpose::Remove | Purpose::Display)
        {
            return unexpanded;
        }

        // Outside a data folder, `remove` must also judge the matches that the check does not know.
        let data = self.shell.paths().data_at(&self.locate(operand)?).unwrap_or(None);
        if data.is_none() && self.purpose == Purpose::Remove {
            return unexpanded;
        }

        // The pattern can also match the data folder itself, as `/var/lib/redis/*` does for `7001`.
        let parent = self.locate(folder)?;
        if data.as_ref().is_some_and(|data| !self.shell.paths().files_of(data).is_empty())
            && self.data_below(&parent).is_empty()
        {
            return Ok(vec![format!("{operand}/.")]);
        }

        // In the AOF's folder, `inner` has the node's own name for `appendonly.aof`.
        let pattern = data.as_ref().and_then(|data| data.inner.as_deref()).unwrap_or(pattern);
        let names = matching_names(pattern, self.known_names(&parent));
        if names.is_empty() {
            unexpanded
        } else {
            Ok(names.iter().map(|it| format!("{folder}{it}")).collect())
        }
    }

    fn names_in(&mut self, folder: &str) -> Run<Option<Vec<String>>> {
        let location = self.locate(folder)?;
        let is_complete = self.shell.paths().entry(&location) == Some(Record::NewFolder);
        Ok((is_complete || self.purpose == Purpose::Display).then(|| self.known_names(&location)))
    }

    fn has_contents(&mut self, folder: &str) -> Run<bool> {
        Ok(!self.known_names(&self.locate(folder)?).is_empty())
    }

    fn paths_below(&mut self, folder: &str) -> Run<Vec<String>> {
        let location = self.locate(folder)?;
        let paths = [self.data_below(&location), self.shell.files.paths_below(&location.key())].concat();
        if self.shell.paths().entry(&location) != Some(Record::NewFolder) {
            if paths.iter().all(|path| path.ends_with('/')) {
                return Err(self.shell.paths().why_not_copied(&location).into());
            }
            self.is_copy_partial = true;
        }

        let is_partial =
            |path: &String| self.shell.paths().entry(&location.child(path)) == Some(Record::Folder);
        self.is_copy_partial |= paths.iter().any(is_partial);
        Ok([String::new()].into_iter().chain(paths).collect())
    }

    /// Paths that are spelled differently may depend on a working directory that is not known.
    fn is_within(&mut self, path: &str, other: &str) -> bool {
        is_within(path, other)
    }

    fn why_unwritable(&mut self, path: &str) -> Option<Errno> {
        // A helper is a container without a server, as in `docker run -v data:/data alpine cp …`.
        let mounts = self.shell.rehearsal.containers.helper.as_deref().unwrap_or_default();
        if Mount::find(mounts, &self.shell.paths().full_path(path))
            .is_some_and(|(mount, _)| mount.is_read_only)
        {
            return Some(READ_ONLY);
        }
        let folder = parent(&self.locate(path).ok()?)?;
        self.is_surely_missing(&folder).then_some(NOT_FOUND)
    }

    fn make_folder(&mut self, path: &str) -> Run<()> {
        let location = self.locate(path)?;
        match self.shell.paths().data_at(&location) {
            Ok(None) => {}
            Ok(Some(data)) => {
                let folder = self.server_folder(&data).map(|folder| ((data.node, folder), true));
                self.shell.files.server_folders.extend(folder);
                return Ok(());
            }
            Err(_) => return Ok(()),
        }
        self.made_folders.push(location.clone());
        match self.shell.paths().entry(&location) {
            Some(Record::Missing) => self.shell.disks().record_new_folder(location),
            Some(_) => Ok(()),
            None if self.program == "mktemp" => self.shell.disks().set_entry(&location, Record::NewFolder),
            None => self.shell.disks().set_entry(&location, Record::Folder),
        }
    }

    fn make_file(&mut self, path: &str) -> Run<()> {
        // `touch` leaves a server's configuration or log as it is.
        let location = self.locate(path)?;
        if self.program == "touch" && self.shell.paths().text_at(&location).is_ok() {
            return Ok(());
        }
        self.shell.disks().store(&location, FileContent::Text(String::new()))
    }

    fn copy_file(&mut self, from: &str, to: &str) -> Run {
        let (from, to) = (self.locate(from)?, self.locate(to)?);
        if self.program == "mv" && from.is_conf() && self.shell.paths().entry(&from).is_none() {
            return Err("A node cannot lose its configuration file here. Write `cp` for a copy.".into());
        }

        match self.shell.files.created.get(&from.key()).cloned() {
            Some(FileContent::Text(_)) => {}
            Some(file) => return self.shell.disks().put_file(&to, file).map(|()| 0),
            None => {
                if let Some(data) = self.shell.paths().data_at(&from)?
                    && let Some(path) = self.shell.paths().files_of(&data).pop()
                {
                    return self.shell.disks().place_copy(&Source { node: data.node, path }, &to).map(|()| 0);
                }
            }
        }
        self.shell.file_programs().copy_text(self.program, &from, &to)
    }

    fn remove(&mut self, path: &str, is_recursive: bool) -> Run<Option<Errno>> {
        let location = self.locate(path)?;
        let recorded = self.recorded(&location);
        let is_own_file = matches!(recorded, Entry::File(_));
        match if is_own_file { None } else { self.shell.paths().data_at(&location)? } {
            Some(data) => {
                if data.pattern == "*" {
                    self.shell.disks().remove_created(&location.child("*"))?;
                }
                self.record_removal(path, &location, &data);
                let files = self.shell.paths().files_of(&data);
                self.removed.entry(data.node).or_default().extend(files);
            }
            None if is_own_file => self.shell.disks().remove_created(&location)?,
            // Such a file is derived from its node, like a log.
            None if self.program == "mv" && recorded == Entry::Unknown => {}
            None => self.shell.disks().remove_other(&location, is_recursive)?,
        }
        Ok(None)
    }

    fn enter(&mut self, folder: &str) -> Run<()> {
        let path = self.shell.paths().full_path(folder);
        let is_home = path.is_empty() || path == HOME;
        if !is_home {
            self.shell.disks().assume_project_folder(folder);
        }

        let previous = self.shell.paths().working_folder();
        self.shell.scope.export("OLDPWD", &previous);
        self.shell.scope.folder = if is_home { String::new() } else { path };
        Ok(())
    }

    /// A counter replaces the random part, so that an input can name the path.
    fn unique_letters(&mut self, len: usize) -> String {
        self.shell.files.temporaries += 1;
        format!("{:a>len$}", self.shell.files.temporaries)
    }

    fn print(&mut self, text: &str) -> Run {
        if self.purpose == Purpose::Test { self.print_unknown() } else { self.shell.print(text) }
    }

    fn print_unknown(&mut self) -> Run {
        self.shell.print_unknown(self.program)
    }

    /// A failed copy is a finding. Other errors matter only through what the script does next.
    fn report(&mut self, error: &FileError<'_>) -> Run {
        let advice = match error.problem {
            _ if self.purpose != Purpose::Copy => None,
            Problem::Operand(_) => return self.fail_missing_source(error),
            Problem::NoOperand => return Err("Write `cp FROM TO`.".into()),
            // The real program copies a part of the folder before it fails.
            Problem::IntoItself(_) => {
                return Err("This copies a folder into itself. Choose a target outside of it.".into());
            }
            Problem::NotRecursive if self.program == "rsync" => {
                return self.shell.print(&format!("skipping directory {}\n", error.path));
            }
            Problem::NotRecursive => None,
            Problem::SameFile(_) => Some("Give the copy another name, or check for an empty variable."),
            Problem::Target(READ_ONLY) | Problem::Unremovable(_) => Some("Mount the folder without `ro`."),
            Problem::Target(NOT_EMPTY) => Some("Remove the old folder first."),
            Problem::Target(_) => Some("Create the folder first, or check for an empty variable."),
        };
        match advice {
            Some(advice) => self.shell.fail(error.to_string(), advice, error.status()),
            None => self.shell.print_error(&error.to_string(), error.status()),
        }
    }

    fn now_s(&self) -> u64 {
        0
    }

    fn operand_cost(&self) -> usize {
        64 * (self.shell.files.created.len() + 1)
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        vitrine_shell::Host::spend(self.shell, cost)
    }
}
