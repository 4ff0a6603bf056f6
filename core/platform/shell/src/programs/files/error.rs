//! Why a file program fails, and its message for that.

use crate::errno::Errno;
use std::fmt;

/// The failure of a program for one path. It displays as the real program's message.
#[derive(Clone, Copy)]
pub struct FileError<'a> {
    pub program: &'a str,
    pub path: &'a str,
    pub problem: Problem<'a>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem<'a> {
    /// The command line has too few paths.
    NoOperand,
    /// The program cannot use the path. For a copy, that is its source.
    Operand(Errno),
    /// A copy cannot be written to the path.
    Target(Errno),
    /// `mv` has copied the path, but cannot remove it.
    Unremovable(Errno),
    /// The source of a copy is a folder, and `-r` is missing.
    NotRecursive,
    /// A file would be copied onto itself, under this path.
    SameFile(&'a str),
    /// A folder would be copied into itself, at this path.
    IntoItself(&'a str),
}

impl FileError<'_> {
    /// Returns the exit status of the real program.
    pub fn status(&self) -> i32 {
        if self.program == "ls" { 2 } else { 1 }
    }
}

impl fmt::Display for FileError<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FileError { program, path, problem } = self;
        write!(f, "{program}: ")?;
        match problem {
            Problem::NoOperand => write!(f, "missing operand"),
            Problem::Operand(why) => match *program {
                "cd" => write!(f, "{path}: {why}"),
                "find" => write!(f, "'{path}': {why}"),
                "ls" | "du" => write!(f, "cannot access '{path}': {why}"),
                "mkdir" => write!(f, "cannot create directory '{path}': {why}"),
                "mktemp" => write!(f, "failed to create file via template '{path}': {why}"),
                "rm" => write!(f, "cannot remove '{path}': {why}"),
                "rmdir" => write!(f, "failed to remove '{path}': {why}"),
                "touch" => write!(f, "cannot touch '{path}': {why}"),
                _ => write!(f, "cannot stat '{path}': {why}"),
            },
            Problem::Target(why) if *program == "mv" => write!(f, "cannot move to '{path}': {why}"),
            Problem::Target(why) => write!(f, "cannot create regular file '{path}': {why}"),
            Problem::Unremovable(why) => write!(f, "cannot remove '{path}': {why}"),
            Problem::NotRecursive => write!(f, "-r not specified; omitting directory '{path}'"),
            Problem::SameFile(copy) => write!(f, "'{path}' and '{copy}' are the same file"),
            Problem::IntoItself(copy) => {
                write!(f, "cannot copy a directory, '{path}', into itself, '{copy}'")
            }
        }
    }
}
