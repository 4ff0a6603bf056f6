//! Simulates glob patterns, file tests such as `[ -f PATH ]`, `cd`, `mkdir`, `mktemp` and `touch` in a
//! runbook.
//!
//! The check cannot see the user's file system. It knows only the paths that the script has created or
//! removed, and a node's data and configuration. If the script depends on any other path, the command either
//! returns an `Err`, which makes the check incomplete, or reports an assumption.
//!
//! A `Location` is a path on a machine, and an `Entry` is what is known to be there. An `Entry::NewFolder`
//! was created by the script, so all of its content is known. An `Entry::Folder` exists, but may have other
//! files.

use crate::shell::{NAMES_MAX, Shell};
use crate::words::{clipped, file_name};
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::location::{FileKey, HOME, Location, parent};
use vitrine_collections::OrdSet;
use vitrine_kubernetes::container::File;
use vitrine_report::runbook::Pace;
use vitrine_shell::file_tools::{EXISTS, NOT_DIRECTORY, NOT_FOUND};
use vitrine_shell::options::Options;
use vitrine_shell::streams::{Reader, Sink};
use vitrine_shell::{Run, matches_glob};

/// The maximum number of parent folders examined for a path.
const ANCESTORS_MAX: usize = 16;
/// Folders that every machine has.
const STANDARD_FOLDERS: &str =
    "/ /etc /home /mnt /opt /root /srv /tmp /usr /usr/bin /usr/local /usr/local/bin /var /var/lib /var/log";
/// Programs that match a glob against a node's files themselves, or whose effect on files is not simulated.
const GLOB_AWARE_PROGRAMS: [&str; 9] = ["rm", "cp", "mv", "scp", "rsync", "ls", "chown", "chmod", "du"];

impl Shell {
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

    /// Returns the sorted names in a folder that the script has created.
    pub(in crate::tools) fn names_in(&self, folder: &Location) -> Option<Vec<String>> {
        self.entry(folder).filter(|entry| *entry == Entry::NewFolder)?;
        let machine = folder.key().machine;
        let prefix = format!("{}/", folder.key().path);
        let folders =
            self.files.entries.iter().filter(|(_, entry)| **entry != Entry::Missing).map(|(key, _)| key);
        let paths = self.files.created.keys().chain(folders).filter(|key| key.machine == machine);
        let names = paths.filter_map(|key| key.path.strip_prefix(&prefix)?.split('/').next());
        let names: OrdSet<&str> = names.collect();
        Some(names.into_iter().map(str::to_owned).collect())
    }

    /// Expands a pattern. See [`vitrine_shell::Host::files_like`].
    pub fn expand_pattern(
        &mut self,
        pattern: &str,
        word: &str,
        command: Option<&[String]>,
    ) -> Run<Option<Vec<String>>> {
        // Input at a redis-cli prompt does not pass through a shell.
        if command.is_some_and(|words| !words.is_empty() && self.is_for_redis_cli(words)) {
            return Ok(None);
        }
        if let Some(shell) = self.pod_shell().filter(|_| word.contains(['/', '.']) || word == "*") {
            let why = || {
                format!("`{}` matches files outside of the pod's volumes. Write the names.", clipped(word, 1))
            };
            return Ok(Some(self.expand_in_pod(&shell, pattern).ok_or_else(why)?));
        }

        // In a folder that the script has created, all names are known.
        let folder = &word[..word.rfind('/').map_or(0, |at| at + 1)];
        let name = file_name(pattern);
        if let Some(mut names) = self.names_in(&self.location(folder)).filter(|_| !word.ends_with('/')) {
            names.retain(|entry_name| {
                matches_glob(name, entry_name) && (!entry_name.starts_with('.') || name.starts_with('.'))
            });
            return Ok(Some(names.into_iter().map(|entry_name| format!("{folder}{entry_name}")).collect()));
        }

        // These programs get the pattern itself. Remember that a shell would have expanded it.
        if command
            .is_some_and(|words| words.iter().any(|word| GLOB_AWARE_PROGRAMS.contains(&file_name(word))))
        {
            let key = self.location(word).key();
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
        let pattern_key = self.location(word).key();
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

        self.assume(
            "A word with `*`, `?` or `[…]` is unquoted. The check assumes that no file matches it.",
            "Put it in quotes.",
        );
        Ok(None)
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

    /// Evaluates a file test such as `[ -f path ]`.
    pub fn test_path(&mut self, operator: &str, path: &str) -> Run<bool> {
        if operator == "-t" {
            // `-t FD` asks whether a stream is a terminal. That of an unattended script is not.
            let stream = path.parse().unwrap_or(u16::MAX);
            let is_open = match self.streams.sink(stream) {
                None => stream == 0 && self.input.is_none(),
                Some(sink) => matches!(sink, Sink::Screen | Sink::ErrorScreen),
            };
            return Ok((is_open && self.pace == Pace::Person)
                || self.streams.reader(stream) == Some(&Reader::Terminal));
        }

        if let Some(shell) = self.pod_shell() {
            return match (operator, self.file_in_pod(&shell, path)?) {
                (_, None) | ("-d", _) => Ok(false),
                ("-e" | "-f" | "-r", _) => Ok(true),
                ("-s", Some(file)) => Ok(file != File::Opaque(0) && file != File::Text("".into())),
                _ => Err(format!("The test `{operator}` is not supported in a pod. Use `-e`, `-f` or `-s`.")
                    .into()),
            };
        }

        let location = self.location(path);
        self.find_backup(&location)?;
        let is_installed = location.path.contains("/bin/") && crate::programs::is_program(file_name(path));
        let entry = match self.entry(&location) {
            _ if path.is_empty() => Entry::Missing,
            _ if path == "/dev/null" => return Ok(matches!(operator, "-e" | "-r" | "-w" | "-c")),
            Some(entry) => entry,
            None if is_installed => return Ok(matches!(operator, "-e" | "-f" | "-r" | "-s" | "-x")),
            None => match self.data_at(&location)? {
                Some(data) if data.pattern == "*" && operator != "-f" => Entry::Folder,
                Some(data) if data.pattern != "*" && self.files_of(&data).is_empty() => Entry::Missing,
                Some(data) if data.pattern != "*" && file_name(path).contains('.') => Entry::File,
                Some(data) if data.pattern != "*" => Entry::Folder,
                _ => self.text_at(&location).map(|_| Entry::File).map_err(|_| {
                    format!(
                        "It is not known whether `{}` exists. Remove this test, or create it above.",
                        clipped(path, 1)
                    )
                })?,
            },
        };

        let is_empty = matches!(self.files.created.get(&location.key()), Some(FileContent::Text(text)) if text.is_empty());
        Ok(match (operator, entry) {
            ("-e" | "-r" | "-w" | "-f" | "-d" | "-s" | "-x" | "-L", Entry::Missing) => false,
            ("-e" | "-r" | "-w", _) => true,
            ("-s", _) if !self.streams.is_being_written(path) => !is_empty,
            ("-f", _) => entry == Entry::File,
            ("-d", _) => entry != Entry::File,
            _ => {
                return Err(
                    format!("The test `{operator}` is not supported here. Use `-e`, `-f` or `-d`.").into()
                );
            }
        })
    }

    /// Returns `$PWD`.
    pub fn working_folder(&self) -> String {
        match &self.scope.folder {
            folder if folder.starts_with('/') => folder.clone(),
            folder => format!("{HOME}/{folder}").trim_end_matches('/').to_owned(),
        }
    }

    /// Runs `cd`.
    pub fn change_folder(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, "");
        options.only("cd", "P L")?;
        let path = match &options.rest[..] {
            [] => HOME.to_owned(),
            [path] if path == "-" => {
                let before = self.scope.variables.get("OLDPWD").and_then(|all| all.first()).cloned();
                let before = before.ok_or("There is no previous folder. Write its path.")?;
                self.print(&format!("{before}\n")).map(|_| before)?
            }
            [path] => path.clone(),
            _ => return Err("`cd` takes one folder. Put it in quotes.".into()),
        };

        let location = self.location(&path);

        // An unknown folder exists if the script has put files into it, or if its name is typical for Redis.
        let probably_exists =
            ["redis", "valkey", "data", "backup", "cluster"].iter().any(|word| location.path.contains(word))
                || matches!(self.data_at(&location), Ok(Some(_)));
        let machine = location.key().machine;
        let folder = location.key().path + "/";
        let has_files =
            self.files.created.keys().any(|it| it.machine == machine && it.path.starts_with(&folder));
        match self.entry(&location) {
            None if has_files || matches!(file_name(&path), "." | "..") => {}
            Some(Entry::Missing) => {
                return self.print_error(&format!("cd: {path}: {NOT_FOUND}"), 1);
            }
            Some(Entry::File) => return self.print_error(&format!("cd: {path}: {NOT_DIRECTORY}"), 1),
            None if !probably_exists && self.guards > 0 => {
                let path = clipped(&path, 1);
                return Err(format!(
                    "It is not known whether `{path}` exists. Write `mkdir -p {path}` above."
                )
                .into());
            }
            None if !probably_exists => {
                self.assume(format!("The check assumes that `{}` exists.", clipped(&path, 1)), "")
            }
            _ => {}
        }

        if !location.path.is_empty() && location.path != HOME {
            self.assume_project_folder(&path);
        }

        let before = self.working_folder();
        self.scope.export("OLDPWD", &before);
        self.scope.folder = if location.path == HOME { String::new() } else { location.path };
        Ok(0)
    }

    /// Runs `mkdir`.
    pub(in crate::tools) fn make_folders(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "m");
        options.only("mkdir", "m p parents v")?;
        let makes_parents = options.has("p parents");
        let mut status = 0;
        for path in &options.rest {
            let location = self.location(path);
            let lacks_parent =
                parent(&location).is_some_and(|folder| self.entry(&folder) == Some(Entry::Missing));
            match self.entry(&location) {
                Some(Entry::Folder | Entry::NewFolder) if makes_parents => {}
                Some(Entry::Missing) if lacks_parent && !makes_parents => {
                    status = self
                        .print_error(&format!("mkdir: cannot create directory '{path}': {NOT_FOUND}"), 1)?;
                }
                Some(Entry::Missing) => {
                    let folders: Vec<Location> =
                        std::iter::successors(Some(location), parent).take(ANCESTORS_MAX).collect();
                    let missing = folders.iter().filter(|folder| self.entry(folder) == Some(Entry::Missing));
                    for folder in missing.collect::<Vec<_>>() {
                        self.set_entry(folder, Entry::NewFolder)?;
                    }
                }
                Some(_) => {
                    status =
                        self.print_error(&format!("mkdir: cannot create directory '{path}': {EXISTS}"), 1)?
                }
                // The files in a data folder belong to the node.
                None if self.data_at(&location) != Ok(None) => {}
                None if makes_parents => self.set_entry(&location, Entry::Folder)?,
                None if self.guards > 0 => {
                    return Err(format!(
                        "It is not known whether `{}` exists. Write `mkdir -p`.",
                        clipped(path, 1)
                    )
                    .into());
                }
                None => self.set_entry(&location, Entry::NewFolder)?,
            }
        }
        if options.has("v") { self.print_unknown("mkdir -v").map(|_| status) } else { Ok(status) }
    }

    /// Runs `mktemp`. A counter replaces the random part, so that runs are repeatable.
    pub fn make_temporary(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "p suffix");
        options.only("mktemp", "d directory p q t suffix")?;
        let template = options.rest.first().map_or("tmp.XXXXXXXXXX", String::as_str);
        let start = template.rfind("XXX").ok_or("The `mktemp` template needs `XXX`. Add it.")?;
        let before = template[..start].trim_end_matches('X');
        let after = &template[start + 3..];
        let folder = options.value("p").or((options.has("t") || options.rest.is_empty()).then_some("/tmp"));

        self.files.temporaries += 1;
        let unique = format!("{:a>1$}", self.files.temporaries, template.len() - before.len() - after.len());
        let folder = folder.map_or(String::new(), |folder| format!("{}/", folder.trim_end_matches('/')));
        let path = [&folder, before, &unique, after, options.value("suffix").unwrap_or("")].concat();

        let location = self.location(&path);
        if options.has("d directory") {
            self.set_entry(&location, Entry::NewFolder)?
        } else {
            self.store(&location, FileContent::Text(String::new()))?
        }
        self.print(&(path + "\n"))
    }

    pub fn touch(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "");
        options.only("touch", "")?;
        for path in &options.rest {
            let location = self.location(path);
            if self.text_at(&location).is_err()
                && self.entry(&location).is_none_or(|entry| entry == Entry::Missing)
            {
                self.store(&location, FileContent::Text(String::new()))?;
            }
        }
        Ok(0)
    }
}
