//! The programs that work on files, such as `cp`, `rm` and `ls`, as GNU's behave. Owners, modes, times and
//! links are not simulated.
//!
//! The programs decide what a command line means, and a host's [`FileSystem`] stores the files. A pod and
//! the terminal know all of theirs. A runbook runs on a machine that nobody has seen, so most of its paths
//! are [`Entry::Unknown`]. A program that depends on such a path asks the host a [`Question`], which the host
//! may answer by an assumption, or refuse.

mod copy;
mod create;
mod error;
mod find;
mod list;
mod lookup;
mod remove;

pub use copy::CopyCall;
pub use error::{FileError, Problem};
pub use lookup::{cd, cd_operand, glob, matching_names, test_entry};

use crate::Run;
use crate::errno::Errno;

/// What is at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    Missing,
    /// A file with this length in bytes.
    File(u64),
    Folder,
    /// The host cannot tell.
    Unknown,
}

/// What a program needs to know about a path that is [`Entry::Unknown`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Does it exist? `rm` and `ls` fail otherwise.
    Exists,
    /// Is it free? `mkdir` fails otherwise.
    IsFree,
    /// Is it a folder? `cd` fails otherwise.
    IsFolder,
    /// Is it a folder to copy a file into? Otherwise it is the name of the copy.
    IsTargetFolder,
    /// Does the target of a folder's copy exist? Then the copy goes into it.
    TargetExists,
}

/// A host's files, for the run of one program. Paths are as the user has written them.
pub trait FileSystem {
    fn entry(&mut self, path: &str) -> Run<Entry>;

    /// The same for the last operand of `cp` or `mv`.
    fn target_entry(&mut self, path: &str) -> Run<Entry> {
        self.entry(path)
    }

    /// Answers a question about a path that is [`Entry::Unknown`].
    fn guess(&mut self, _path: &str, _question: Question) -> Run<bool> {
        Ok(false)
    }

    /// Returns the paths that an operand stands for, if the host has put off expanding a glob.
    fn expand(&mut self, operand: &str) -> Run<Vec<String>> {
        Ok(vec![operand.to_owned()])
    }

    /// Returns the sorted names in a folder, or `None` if it may have others.
    fn names_in(&mut self, folder: &str) -> Run<Option<Vec<String>>>;

    /// Returns whether a folder is known to contain something, so that `mv` cannot replace it.
    fn has_contents(&mut self, folder: &str) -> Run<bool> {
        Ok(self.names_in(folder)?.is_some_and(|names| !names.is_empty()))
    }

    /// Returns the relative paths of the files to copy with a folder. One that is empty or ends with `/` is a
    /// folder.
    fn paths_below(&mut self, folder: &str) -> Run<Vec<String>>;

    /// Returns whether `path` is `other` or lies below it.
    fn is_within(&mut self, path: &str, other: &str) -> bool;

    /// Returns the error that writing a file at a path would cause.
    fn why_unwritable(&mut self, path: &str) -> Option<Errno>;

    /// Creates a folder with its parents, unless it exists.
    fn make_folder(&mut self, path: &str) -> Run<()>;

    /// Creates an empty file.
    fn make_file(&mut self, path: &str) -> Run<()>;

    /// Copies one file. Returns a status, which is not 0 if the host has reported a failure.
    fn copy_file(&mut self, from: &str, to: &str) -> Run;

    /// Removes a file, or a folder with its contents. Returns the error if that fails.
    fn remove(&mut self, path: &str, is_recursive: bool) -> Run<Option<Errno>>;

    /// Changes the working directory.
    fn enter(&mut self, folder: &str) -> Run<()>;

    /// Returns about `len` characters that make a temporary file's name unique.
    fn unique_letters(&mut self, len: usize) -> String;

    /// Writes to the standard output.
    fn print(&mut self, text: &str) -> Run;

    /// Stands for output that depends on unknown files. Fails if the script could depend on it.
    fn print_unknown(&mut self) -> Run {
        Err("This output depends on files that are not simulated.".into())
    }

    /// Reports an error, and returns the exit status that it causes.
    fn report(&mut self, error: &FileError<'_>) -> Run;

    /// Returns whether a person reads the standard output, so that `ls` prints several names in a line.
    fn is_terminal(&self) -> bool {
        false
    }

    /// Returns the wall clock, in seconds since the Unix epoch.
    fn now_s(&self) -> u64;

    /// Returns what each operand counts against the host's limit on work, in bytes of text.
    fn operand_cost(&self) -> usize;

    /// Counts work, in bytes of text.
    fn spend(&mut self, cost: usize) -> Run<()>;
}

/// Runs a program, or returns `None` if it is not one of these.
pub fn run(files: &mut dyn FileSystem, program: &str, args: &[String]) -> Option<Run> {
    Some(match program {
        "install" if create::installs_folders(args) => create::mkdir(files, program, args),
        "cp" | "mv" | "install" => CopyCall::of(program, args).and_then(|call| call.run(files)),
        "mkdir" => create::mkdir(files, program, args),
        "touch" => create::touch(files, args),
        "mktemp" => create::mktemp(files, args),
        "rm" | "rmdir" => remove::run(files, program, args),
        "ls" => list::ls(files, args),
        "du" => list::du(files, args),
        "find" => find::run(files, args),
        _ => return None,
    })
}

/// Returns the path of a name in a folder.
fn child(folder: &str, name: &str) -> String {
    if folder.is_empty() || folder.ends_with('/') {
        format!("{folder}{name}")
    } else {
        format!("{folder}/{name}")
    }
}

/// Returns the paths that the operands stand for.
fn expand_all(files: &mut dyn FileSystem, operands: &[String]) -> Run<Vec<String>> {
    let mut paths = Vec::new();
    for operand in operands {
        paths.extend(files.expand(operand)?);
    }
    Ok(paths)
}

/// What a program does with one path. It returns the error if that fails.
type Action<'a> = dyn Fn(&mut dyn FileSystem, &str) -> Run<Option<Errno>> + 'a;

/// Applies `action` to each operand, and reports the errors that it returns. Like the real programs, it
/// continues after one.
fn for_each_operand(
    files: &mut dyn FileSystem,
    program: &str,
    operands: &[String],
    action: &Action<'_>,
) -> Run {
    if operands.is_empty() {
        return files.report(&FileError { program, path: "", problem: Problem::NoOperand });
    }

    let mut status = 0;
    for path in &expand_all(files, operands)? {
        files.spend(files.operand_cost())?;
        if let Some(why) = action(files, path)? {
            status =
                status.max(files.report(&FileError { program, path, problem: Problem::Operand(why) })?);
        }
    }
    Ok(status)
}
