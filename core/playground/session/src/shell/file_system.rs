//! The terminal's files, as the shell's file programs use them.
//!
//! The tree of `files.rs` has the host's paths, so those typed in a container are translated. The terminal is
//! more lenient than a real machine, so that a pasted tutorial does not stop at a folder of an installation
//! that was skipped: a missing folder is created, and `mkdir` accepts one that exists.

use super::files::relative;
use super::host::ERROR_COST;
use super::{Shell, file_name};
use vitrine_collections::OrdMap;
use vitrine_shell::errno::{EXISTS, Errno, IS_DIRECTORY, NOT_DIRECTORY, NOT_EMPTY, NOT_FOUND};
use vitrine_shell::options::Options;
use vitrine_shell::path::{inside, is_within, join};
use vitrine_shell::programs::files::{self, Entry, FileError, FileSystem, Problem, Question};
use vitrine_shell::{Flow, Host, Run};

/// What one path counts against the shell's limit on work, in bytes of text. It is high because each change
/// lists all disks.
const PATH_COST: usize = 32 << 10;

/// The terminal's files, for the run of one program.
pub struct TerminalFiles<'a> {
    shell: &'a mut Shell,
    program: &'a str,
    /// Every file and folder by its path on the host. A change discards it.
    tree: Option<OrdMap<String, Entry>>,
    /// Where each relative operand of a copy was found. The paths below it must be in the same place.
    operands: Vec<(String, String)>,
}

impl Shell {
    /// Runs one of the shell's file programs.
    pub(super) fn file_program(&mut self, program: &str, args: &[String]) -> Run {
        if program == "ls" && Options::of(args, "").has("t") {
            self.note("Files have no modification times here, so they are sorted by name.");
        }
        files::run(&mut TerminalFiles::new(self, program), program, args).unwrap_or(Ok(0))
    }
}

fn tree_of(shell: &Shell) -> OrdMap<String, Entry> {
    let mut tree = OrdMap::from_iter(shell.folders().into_iter().map(|path| (path, Entry::Folder)));
    tree.extend(shell.files().into_iter().map(|(path, file)| (path, Entry::File(file.len))));
    let Some(container) = &shell.scope.place else { return tree };

    // A mount appears in the folder around it.
    for mount in &container.mounts {
        let mut entry = tree.get(&mount.source).copied().unwrap_or(Entry::Folder);
        tree.insert(mount.source.clone(), entry);
        let mut inner = mount.target.clone();
        while inner != "/" {
            let parent = join(&inner, "..");
            tree.insert(join(&container.host_path(&parent), file_name(&inner)), entry);
            entry = Entry::Folder;
            inner = parent;
        }
    }
    tree.insert(container.layer(), Entry::Folder);
    tree
}

impl<'a> TerminalFiles<'a> {
    pub fn new(shell: &'a mut Shell, program: &'a str) -> TerminalFiles<'a> {
        TerminalFiles { shell, program, tree: None, operands: Vec::new() }
    }

    fn tree(&mut self) -> &OrdMap<String, Entry> {
        self.tree.get_or_insert_with(|| tree_of(self.shell))
    }

    /// Returns the shell, to change its files.
    fn change(&mut self) -> &mut Shell {
        self.tree = None;
        self.shell
    }

    fn is_copy(&self) -> bool {
        matches!(self.program, "cp" | "mv")
    }

    /// Returns the host's path. The programs that use existing paths also look in the parent folders.
    fn locate(&mut self, path: &str) -> String {
        let in_operand = |(typed, found): &(String, String)| {
            Some(join(found, inside(path, typed)?.trim_start_matches('/')))
        };
        if let Some(found) = self.operands.iter().rev().find_map(in_operand) {
            return found;
        }

        let here = self.shell.absolute(path);
        let looks_above = self.is_copy() || matches!(self.program, "cd" | "du" | "ls");
        if looks_above && !self.tree().contains_key(&here) { self.shell.find(path) } else { here }
    }

    /// The same for the source of a copy. A copy of the default redis.conf must not get a node's port and
    /// cluster settings.
    fn locate_source(&mut self, path: &str) -> String {
        if self.shell.means_stock_conf(path) { path.to_owned() } else { self.locate(path) }
    }

    fn entry_at(&mut self, path: &str) -> Entry {
        let located = self.locate(path);
        let is_new_operand = self.is_copy()
            && self.shell.scope.place.is_none()
            && !path.is_empty()
            && !path.starts_with('/')
            && self.operands.iter().all(|(typed, _)| !is_within(path, typed));
        if is_new_operand {
            self.operands.push((path.to_owned(), located.clone()));
        }
        self.tree().get(&located).copied().filter(|_| !path.is_empty()).unwrap_or(Entry::Missing)
    }

    /// Returns what is below a folder, by relative path.
    fn below(&mut self, folder: &str) -> impl Iterator<Item = (&str, Entry)> {
        let prefix = format!("{}/", self.locate(folder).trim_end_matches('/'));
        let paths = self.tree().range(prefix.clone()..);
        let inner = paths.map_while(move |(path, entry)| Some((relative(path, &prefix)?, *entry)));
        inner.filter(|(path, _)| !path.is_empty())
    }

    /// Returns what to type instead of a command that has failed.
    fn advice(&mut self, error: &FileError<'_>) -> String {
        let FileError { program, path, problem } = *error;
        match problem {
            Problem::NoOperand if self.is_copy() => format!("Type {program} FROM TO"),
            Problem::NoOperand => format!("Type {program} PATH"),
            Problem::Operand(NOT_FOUND) => {
                let located = self.locate(path);
                self.shell.advice_for_missing(&located)
            }
            Problem::Operand(IS_DIRECTORY | NOT_EMPTY) => format!("Type rm -r {path}"),
            Problem::Operand(NOT_DIRECTORY) if program == "cd" => format!("Type cat {path}"),
            Problem::Operand(NOT_DIRECTORY) => format!("Type rm {path}"),
            Problem::NotRecursive => "Add -r".to_owned(),
            _ => "Choose another path.".to_owned(),
        }
    }
}

impl FileSystem for TerminalFiles<'_> {
    fn entry(&mut self, path: &str) -> Run<Entry> {
        Ok(match self.entry_at(path) {
            // `guess` creates the folder, and reading a missing redis.conf gives the default one.
            Entry::Missing if self.program == "cd" => Entry::Unknown,
            Entry::Missing if self.is_copy() && file_name(path) == "redis.conf" => Entry::Unknown,
            entry => entry,
        })
    }

    /// A copy may go into a missing folder.
    fn target_entry(&mut self, path: &str) -> Run<Entry> {
        Ok(Some(self.entry_at(path)).filter(|entry| *entry != Entry::Missing).unwrap_or(Entry::Unknown))
    }

    fn guess(&mut self, path: &str, question: Question) -> Run<bool> {
        if question != Question::IsFolder {
            return Ok(path.ends_with('/'));
        }
        let located = self.locate(path);
        self.change().make_folder(&located)?;
        self.shell.note(format!("{located} did not exist, so it was created."));
        Ok(true)
    }

    fn names_in(&mut self, folder: &str) -> Run<Option<Vec<String>>> {
        let names = self.below(folder).map(|(path, _)| path).filter(|path| !path.contains('/'));
        Ok(Some(names.map(str::to_owned).collect()))
    }

    fn paths_below(&mut self, folder: &str) -> Run<Vec<String>> {
        let path =
            |(path, entry): (&str, Entry)| [path, if entry == Entry::Folder { "/" } else { "" }].concat();
        Ok([String::new()].into_iter().chain(self.below(folder).map(path)).collect())
    }

    fn is_within(&mut self, path: &str, other: &str) -> bool {
        let copy = self.locate(path);
        let source = self.locate_source(other);

        // Two paths can lead to the same file on a node's disk. mv would then delete the only copy.
        let all = self.shell.files();
        let has_alias = all.iter().any(|(path, file)| {
            let twin = inside(path, &source).and_then(|rest| all.get(&format!("{copy}{rest}")));
            twin.is_some_and(|twin| file.is_alias_of(twin))
        });
        has_alias || is_within(&copy, &source)
    }

    fn why_unwritable(&mut self, _path: &str) -> Option<Errno> {
        None
    }

    fn make_folder(&mut self, path: &str) -> Run<()> {
        let located = self.locate(path);
        if self.tree().contains_key(&located) { Ok(()) } else { self.change().make_folder(&located) }
    }

    fn make_file(&mut self, path: &str) -> Run<()> {
        // After `touch x.conf`, a tutorial lists the lines to add. Open the file, so that they go there.
        if self.program == "touch" && path.ends_with(".conf") && self.shell.loops == 0 {
            return self.change().open_editor(path).map(drop);
        }
        let located = self.locate(path);
        self.change().write_file(&located, Vec::new())
    }

    fn copy_file(&mut self, from: &str, to: &str) -> Run {
        let source = self.locate_source(from);
        let copy = self.locate(to);
        self.change().copy_file(&source, &copy).map(|()| 0)
    }

    fn remove(&mut self, path: &str, _is_recursive: bool) -> Run<Option<Errno>> {
        let located = if self.is_copy() { self.locate_source(path) } else { self.locate(path) };
        self.change().remove(&located).map(|()| None)
    }

    fn enter(&mut self, folder: &str) -> Run<()> {
        // In a container, the working directory is the container's path, not the host's.
        let is_in_container = self.shell.scope.place.is_some();
        let path = if is_in_container { join(&self.shell.scope.folder, folder) } else { self.locate(folder) };
        let previous = std::mem::replace(&mut self.shell.scope.folder, path);
        self.shell.scope.export("OLDPWD", &previous);
        Ok(())
    }

    fn unique_letters(&mut self, len: usize) -> String {
        let workspace = &mut self.shell.workspace.borrow_mut();
        (0..len).map(|_| char::from(b'a' + (workspace.next_random() % 26) as u8)).collect()
    }

    fn print(&mut self, text: &str) -> Run {
        self.shell.print(text)
    }

    fn report(&mut self, error: &FileError<'_>) -> Run {
        if error.problem == Problem::Operand(EXISTS) && self.entry_at(error.path) == Entry::Folder {
            return Ok(0);
        }
        let advice = self.advice(error);
        self.shell.flush();
        self.shell.spend(ERROR_COST)?;
        self.shell.print_error(&format!("{error}. {advice}"), error.status())
    }

    fn is_terminal(&self) -> bool {
        !self.shell.is_captured()
    }

    fn now_s(&self) -> u64 {
        self.shell.wall_us().unwrap_or_default() / 1_000_000
    }

    fn operand_cost(&self) -> usize {
        PATH_COST
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        self.shell.spend(cost)
    }
}
