//! `rm` and `rmdir`.

use super::lookup::walk;
use super::{Entry, FileSystem, Question, for_each_operand};
use crate::Run;
use crate::errno::{Errno, IS_DIRECTORY, NOT_DIRECTORY, NOT_EMPTY, NOT_FOUND, READ_ONLY};
use crate::options::Options;

pub fn run(files: &mut dyn FileSystem, program: &str, args: &[String]) -> Run {
    let options = Options::of(args, "");
    options.only(program, "f force r R recursive v verbose")?;
    let is_rmdir = program == "rmdir";
    let is_forced = options.has("f force");
    let is_recursive = options.has("r R recursive");
    if is_forced && options.rest.is_empty() {
        return Ok(0);
    }

    for_each_operand(files, program, &options.rest, &|files, path| {
        let obstacle = match files.entry(path)? {
            Entry::Missing => return Ok((!is_forced).then_some(NOT_FOUND)),
            Entry::Unknown if !is_forced && !files.guess(path, Question::Exists)? => Some(NOT_FOUND),
            _ if files.why_unwritable(path) == Some(READ_ONLY) => Some(READ_ONLY),
            Entry::File(_) if is_rmdir => Some(NOT_DIRECTORY),
            Entry::Folder if is_rmdir => {
                files.names_in(path)?.is_none_or(|names| !names.is_empty()).then_some(NOT_EMPTY)
            }
            Entry::Folder if !is_recursive => Some(IS_DIRECTORY),
            _ => None,
        };
        if obstacle.is_some() {
            return Ok(obstacle);
        }

        let lines = if options.has("v verbose") {
            verbose_lines(files, path, is_rmdir)?
        } else {
            Some(String::new())
        };
        let error = files.remove(path, is_recursive)?;
        match lines {
            _ if error.is_some() => 0,
            Some(lines) => files.print(&lines)?,
            None => files.print_unknown()?,
        };
        Ok(error)
    })
}

/// Removes a path that exists.
pub fn remove_path(files: &mut dyn FileSystem, path: &str, is_recursive: bool) -> Run<Option<Errno>> {
    match files.why_unwritable(path) {
        Some(READ_ONLY) => Ok(Some(READ_ONLY)),
        _ => files.remove(path, is_recursive),
    }
}

/// Returns what `-v` prints for a path, or `None` if its contents are unknown.
fn verbose_lines(files: &mut dyn FileSystem, path: &str, is_rmdir: bool) -> Run<Option<String>> {
    if is_rmdir {
        return Ok(Some(format!("rmdir: removing directory, '{path}'\n")));
    }

    // A folder's contents are removed before the folder.
    let line = |(path, entry): (String, Entry)| match entry {
        Entry::Folder => format!("removed directory '{path}'\n"),
        _ => format!("removed '{path}'\n"),
    };
    Ok(walk(files, path)?.map(|paths| paths.into_iter().rev().map(line).collect()))
}
