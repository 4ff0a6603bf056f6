//! Simulates glob patterns and file tests such as `[ -f PATH ]` in a runbook.
//!
//! The check cannot see the user's file system. It knows only the paths that the script has created or
//! removed, and a node's data and configuration. If the script depends on any other path, the command either
//! returns an `Err`, which makes the check incomplete, or reports an assumption.
//!
//! A `Location` is a path on a machine, and an `Entry` is what is known to be there. An `Entry::NewFolder`
//! was created by the script, so all of its content is known. An `Entry::Folder` exists, but may have other
//! files.

use crate::shell::NAMES_MAX;
use crate::tools::parts::{Disks, FilePrograms, Paths};
use crate::words::{clipped, file_name};
use crate::workspace::files::Entry;
use crate::workspace::location::{FileKey, HOME, Location, parent};
use vitrine_collections::OrdSet;
use vitrine_kubernetes::container::File;
use vitrine_report::runbook::Topic;
use vitrine_shell::programs::files::{self, matching_names, test_entry};
use vitrine_shell::{Run, matches_glob};

/// The maximum number of parent folders examined for a path.
const ANCESTORS_MAX: usize = 16;
/// Folders that every machine has.
const STANDARD_FOLDERS: &str =
    "/ /etc /home /mnt /opt /root /srv /tmp /usr /usr/bin /usr/local /usr/local/bin /var /var/lib /var/log";
/// Programs that match a glob against a node's files themselves, or whose effect on files is not simulated.
const GLOB_AWARE_PROGRAMS: [&str; 9] = ["rm", "cp", "mv", "scp", "rsync", "ls", "chown", "chmod", "du"];

impl Paths<'_> {
    /// Returns what is at a path, if that is known without looking at a node.
    pub(in crate::tools) fn entry(&self, location: &Location) -> Option<Entry> {
        if self.files.created.contains_key(&location.key()) {
            return Some(Entry::File);
        }
        let recorded = |location: &Location| self.files.entries.get(&location.key()).copied();
        if let Some(entry) = recorded(location) {
            return Some(entry);
        }
        if location.path.is_empty() || STANDARD_FOLDERS.split(' ').any(|path| path == location.path) {
            return Some(Entry::Folder);
        }

        // The nearest known ancestor decides. Only an `Entry::Folder` can contain unknown files.
        let ancestor = std::iter::successors(parent(location), parent)
            .take(ANCESTORS_MAX)
            .find_map(|folder| recorded(&folder))?;
        if ancestor == Entry::Folder { None } else { Some(Entry::Missing) }
    }

    /// Returns the sorted names in a folder that the script has created.
    pub(in crate::tools) fn names_in(&self, folder: &Location) -> Option<Vec<String>> {
        self.entry(folder).filter(|entry| *entry == Entry::NewFolder)?;
        let paths = self.files.paths_below(&folder.key());
        let names: OrdSet<&str> = paths.iter().filter_map(|path| path.split('/').next()).collect();
        Some(names.into_iter().map(str::to_owned).collect())
    }

    /// Refuses a path with a wildcard that no shell has expanded.
    pub(in crate::tools) fn check_expanded(&self, path: &str) -> Run<()> {
        if !path.contains(['*', '?']) || self.files.patterns.contains(&self.location(path).key()) {
            return Ok(());
        }
        let path = clipped(path, 1);
        Err(format!(
            "No shell expands `{path}`, so it names no file. Remove the quotes; after `docker exec`, use `sh -c '…'`."
        )
        .into())
    }

    /// Returns whether a file of the opened Compose project is at a location. The project's real folder is
    /// unknown, so it is taken to be the working directory.
    fn is_project_file(&self, location: &Location) -> bool {
        let originals = self.rehearsal.originals();
        let is_on_host = !location.is_in_container() && self.rehearsal.containers.helper.is_none();
        let mut paths = originals.project.iter().flat_map(|project| project.paths());
        is_on_host && paths.any(|path| self.location(path).key() == location.key())
    }

    /// Returns `$PWD`.
    pub fn working_folder(&self) -> String {
        match &self.scope.folder {
            folder if folder.starts_with('/') => folder.clone(),
            folder => format!("{HOME}/{folder}").trim_end_matches('/').to_owned(),
        }
    }
}

impl Disks<'_> {
    pub(in crate::tools) fn set_entry(&mut self, location: &Location, entry: Entry) -> Run<()> {
        if self.files.entries.len() >= 10 * NAMES_MAX && !self.files.entries.contains_key(&location.key()) {
            return Err("This runbook creates or removes too many files. Check it in parts.".into());
        }
        self.files.entries.insert(location.key(), entry);
        Ok(())
    }

    /// Forgets which files do not exist, because a command that is not simulated may have created them.
    pub fn forget_missing_files(&mut self) {
        self.files.entries.retain(|_, entry| *entry != Entry::Missing);
        for entry in self.files.entries.values_mut() {
            *entry = Entry::Folder;
        }
    }

    /// Records that the script has created a folder, with those of its parents that were missing.
    pub(super) fn record_new_folder(&mut self, folder: Location) -> Run<()> {
        let folders = std::iter::successors(Some(folder), parent).take(ANCESTORS_MAX);
        let missing =
            Vec::from_iter(folders.filter(|folder| self.paths().entry(folder) == Some(Entry::Missing)));
        missing.iter().try_for_each(|folder| self.set_entry(folder, Entry::NewFolder))
    }

    /// Expands a pattern. See [`vitrine_shell::Host::files_like`].
    pub fn expand_pattern(
        &mut self,
        pattern: &str,
        word: &str,
        command: Option<&[String]>,
    ) -> Run<Option<Vec<String>>> {
        if let Some(shell) = self.machines().pod_shell().filter(|_| word.contains(['/', '.']) || word == "*")
        {
            let why = || {
                format!("`{}` matches files outside of the pod's volumes. Write the names.", clipped(word, 1))
            };
            return Ok(Some(self.paths().expand_in_pod(&shell, pattern).ok_or_else(why)?));
        }

        // In a folder that the script has created, all names are known.
        let folder = &word[..word.rfind('/').map_or(0, |at| at + 1)];
        let name = file_name(pattern);
        if let Some(names) =
            self.paths().names_in(&self.paths().location(folder)).filter(|_| !word.ends_with('/'))
        {
            return Ok(Some(
                matching_names(name, names).iter().map(|name| format!("{folder}{name}")).collect(),
            ));
        }

        // These programs get the pattern itself. Remember that a shell would have expanded it.
        if command
            .is_some_and(|words| words.iter().any(|word| GLOB_AWARE_PROGRAMS.contains(&file_name(word))))
        {
            let key = self.paths().location(word).key();
            self.files.patterns.truncate(NAMES_MAX);
            self.files.patterns.insert(0, key);
            return Ok(None);
        }

        // The folder's files are unknown. Continue only if the word does not look like a file pattern.
        let is_package = (word.starts_with("redis") || word.starts_with("valkey"))
            && !word.contains('/')
            && word.ends_with('*')
            && command.is_some_and(|words| {
                words.iter().any(|it| matches!(&it[..], "install" | "downgrade" | "upgrade"))
            });
        let is_path = word.contains(['/', '.']) && !word.contains(':') && !is_package;
        let means_files = word.chars().all(|c| c == '*' || c == '?')
            || (word.contains('*') && (is_path || command.is_none()));
        let pattern_key = self.paths().location(word).key();
        let shown_word = clipped(word, 1);
        let matches_created = self.files.created.keys().any(|FileKey { machine, path }| {
            *machine == pattern_key.machine && matches_glob(&pattern_key.path, path)
        });
        if means_files || matches_created || self.scope.settings.nullglob {
            return Err(format!(
                "The shell replaces `{shown_word}` with file names, which the check does not know. Put it in quotes, or write the names."
            )
            .into());
        }

        self.rehearsal.assume(
            Topic::Script,
            "A word with `*`, `?` or `[…]` is unquoted. The check assumes that no file matches it.",
            "Put it in quotes.",
        );
        Ok(None)
    }

    /// Returns what is at a path that the script tests. Fails if that is unknown.
    pub(super) fn tested_entry(&mut self, path: &str) -> Run<files::Entry> {
        // The length of such a file is unknown, but it is not empty.
        const SOME_FILE: files::Entry = files::Entry::File(1);
        let location = self.paths().location(path);
        self.find_backup(&location)?;
        if let Some(content) = self.files.created.get(&location.key()) {
            return Ok(files::Entry::File(self.paths().len_of(content)));
        }

        match self.paths().entry(&location) {
            _ if path.is_empty() => return Ok(files::Entry::Missing),
            Some(Entry::Folder | Entry::NewFolder) => return Ok(files::Entry::Folder),
            _ if !self.files.paths_below(&location.key()).is_empty() => return Ok(files::Entry::Folder),
            Some(_) => return Ok(files::Entry::Missing),
            None => {}
        }
        match self.paths().data_at(&location)? {
            Some(data) if data.pattern == "*" => Ok(files::Entry::Folder),
            Some(data) if self.paths().files_of(&data).is_empty() => Ok(files::Entry::Missing),
            Some(_) if file_name(path).contains('.') => Ok(SOME_FILE),
            Some(_) => Ok(files::Entry::Folder),
            None if self.paths().text_at(&location).is_ok() || self.paths().is_project_file(&location) => {
                Ok(SOME_FILE)
            }
            None => Err(format!(
                "It is not known whether `{}` exists. Remove this test, or create it above.",
                clipped(path, 1)
            )
            .into()),
        }
    }
}

impl FilePrograms<'_> {
    /// Evaluates a file test such as `[ -f path ]`.
    pub fn test_path(&mut self, operator: &str, path: &str) -> Run<bool> {
        if let Some(shell) = self.machines().pod_shell() {
            return match (operator, self.paths().file_in_pod(&shell, path)?) {
                (_, None) | ("-d", _) => Ok(false),
                ("-e" | "-f" | "-r", _) => Ok(true),
                ("-s", Some(file)) => Ok(file != File::Opaque(0) && file != File::Text("".into())),
                _ => Err(format!("The test `{operator}` is not supported in a pod. Use `-e`, `-f` or `-s`.")
                    .into()),
            };
        }

        let is_installed = |location: &Location| {
            location.path.contains("/bin/") && crate::programs::is_program(file_name(path))
        };
        let location = self.paths().location(path);
        if path == "/dev/null" {
            return Ok(matches!(operator, "-e" | "-r" | "-w" | "-c"));
        } else if self.paths().entry(&location).is_none() && is_installed(&location) {
            return Ok(matches!(operator, "-e" | "-f" | "-r" | "-s" | "-x"));
        } else if operator == "-s" && self.state.streams.is_being_written(path) {
            return Err(
                "This file is still open for writing. Test it after the redirection has ended.".into()
            );
        }
        test_entry(operator, self.disks().tested_entry(path)?)
    }
}
