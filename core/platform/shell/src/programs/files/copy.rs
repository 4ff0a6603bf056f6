//! `cp`, `mv` and `install`. Hosts build `scp`, `rsync` and `docker cp` on the same [`CopyCall`].

use super::lookup::walk;
use super::remove::remove_path;
use super::{Entry, FileError, FileSystem, Problem, Question, child, expand_all};
use crate::Run;
use crate::errno::{BUSY, IS_DIRECTORY, NOT_DIRECTORY, NOT_EMPTY, NOT_FOUND, READ_ONLY};
use crate::options::Options;
use crate::path::file_name;

const OPTIONS: &str =
    "a archive f force L dereference n no-clobber p preserve no-preserve r R recursive v verbose";
/// The options of `install` that take a value.
pub(super) const INSTALL_VALUED: &str = "m mode o owner g group";

/// One command that copies files.
#[derive(Default)]
pub struct CopyCall<'a> {
    /// The name in its messages. `mv` also removes the sources.
    pub program: &'a str,
    /// The sources, and then the target.
    pub operands: Vec<String>,
    /// `-r`.
    pub is_recursive: bool,
    /// `-n`.
    pub keeps_old_files: bool,
    /// `install -D`.
    pub makes_parents: bool,
    /// `-v`.
    pub is_verbose: bool,
}

/// The last operand.
struct Target<'a> {
    path: &'a str,
    has_several_sources: bool,
}

impl Target<'_> {
    /// Returns whether it cannot be a file's name, as in `cp a b dir` and `cp a dir/`.
    fn needs_folder(&self) -> bool {
        self.has_several_sources || self.path.ends_with('/')
    }

    /// Returns whether a source goes into it. Otherwise it is the name of the copy.
    fn takes(&self, files: &mut dyn FileSystem, is_folder: bool) -> Run<bool> {
        Ok(match files.target_entry(self.path)? {
            Entry::Folder => true,
            Entry::Missing | Entry::File(_) => false,
            Entry::Unknown if self.has_several_sources => true,
            Entry::Unknown if is_folder => files.guess(self.path, Question::TargetExists)?,
            Entry::Unknown => self.needs_folder() || files.guess(self.path, Question::IsTargetFolder)?,
        })
    }
}

/// Returns the folder part of a path, if it has one.
fn folder_of(path: &str) -> Option<&str> {
    path.rsplit_once('/').map(|(folder, _)| if folder.is_empty() { "/" } else { folder })
}

impl<'a> CopyCall<'a> {
    /// Parses the command line of `cp`, `mv` or `install`.
    pub fn of(program: &'a str, args: &[String]) -> Run<CopyCall<'a>> {
        let is_install = program == "install";
        let options = Options::of(args, if is_install { INSTALL_VALUED } else { "" });
        if is_install {
            options.only(program, &format!("{OPTIONS} {INSTALL_VALUED} D s"))?;
        } else {
            options.only(program, OPTIONS)?;
        }

        Ok(CopyCall {
            program,
            is_recursive: program == "mv" || options.has("r R recursive a archive"),
            keeps_old_files: options.has("n no-clobber"),
            makes_parents: options.has("D"),
            is_verbose: options.has("v verbose"),
            operands: options.rest,
        })
    }

    /// Copies each source, and returns the exit status.
    pub fn run(&self, files: &mut dyn FileSystem) -> Run {
        let Some((path, sources)) = self.operands.split_last().filter(|it| !it.1.is_empty()) else {
            return self.report(files, "", Problem::NoOperand);
        };
        if let Some(folder) = folder_of(path.trim_end_matches('/')).filter(|_| self.makes_parents)
            && files.entry(folder)? == Entry::Missing
        {
            files.make_folder(folder)?;
        }

        let sources = expand_all(files, sources)?;
        let target = Target { path, has_several_sources: sources.len() > 1 };
        let mut status = 0;
        for source in &sources {
            files.spend(files.operand_cost())?;
            status = status.max(self.copy_source(files, source, &target)?);
        }
        Ok(status)
    }

    fn report(&self, files: &mut dyn FileSystem, path: &str, problem: Problem<'_>) -> Run {
        files.report(&FileError { program: self.program, path, problem })
    }

    fn copy_source(&self, files: &mut dyn FileSystem, source: &str, target: &Target<'_>) -> Run {
        let entry = files.entry(source)?;
        let is_folder = entry == Entry::Folder;
        if entry == Entry::Missing {
            return self.report(files, source, Problem::Operand(NOT_FOUND));
        } else if is_folder && !self.is_recursive {
            return self.report(files, source, Problem::NotRecursive);
        }

        let is_into = target.takes(files, is_folder)?;
        let copy = if is_into { child(target.path, file_name(source)) } else { target.path.to_owned() };

        if files.is_within(&copy, source) {
            let problem = if is_folder { Problem::IntoItself(&copy) } else { Problem::SameFile(&copy) };
            return self.report(files, source, problem);
        }
        let obstacle = match files.why_unwritable(&copy) {
            _ if target.path.is_empty() => Some(NOT_FOUND),
            why @ Some(BUSY | READ_ONLY) => why,
            _ if target.needs_folder() && !is_into && !is_folder => Some(NOT_DIRECTORY),
            // A folder may be copied onto another one.
            Some(IS_DIRECTORY) if is_folder => None,
            why => why,
        };
        if let Some(why) = obstacle {
            return self.report(files, target.path, Problem::Target(why));
        }
        if self.keeps(files, &copy)? {
            return Ok(0);
        }
        // Unlike `cp`, `mv` does not merge two folders.
        if self.program == "mv" && is_folder && files.has_contents(&copy)? {
            return if self.keeps_old_files {
                Ok(0)
            } else {
                self.report(files, &copy, Problem::Target(NOT_EMPTY))
            };
        }

        let lines =
            if self.is_verbose { self.verbose_lines(files, source, &copy)? } else { Some(String::new()) };
        let status = if is_folder {
            self.copy_folder(files, source, &copy)?
        } else {
            files.copy_file(source, &copy)?
        };
        if status != 0 {
            return Ok(status);
        }
        if self.program == "mv"
            && let Some(why) = remove_path(files, source, true)?
        {
            return self.report(files, source, Problem::Unremovable(why));
        }
        match lines {
            Some(lines) => files.print(&lines),
            None => files.print_unknown(),
        }
    }

    /// Returns whether `-n` protects a path.
    fn keeps(&self, files: &mut dyn FileSystem, path: &str) -> Run<bool> {
        Ok(self.keeps_old_files && matches!(files.entry(path)?, Entry::File(_)))
    }

    fn copy_folder(&self, files: &mut dyn FileSystem, source: &str, copy: &str) -> Run {
        let mut status = 0;
        for inner in files.paths_below(source)? {
            files.spend(files.operand_cost())?;
            let inner_copy = child(copy, &inner);
            if self.keeps(files, &inner_copy)? {
                continue;
            }

            files.make_folder(folder_of(&inner_copy).unwrap_or(copy))?;
            if !inner_copy.ends_with('/') {
                status = status.max(files.copy_file(&child(source, &inner), &inner_copy)?);
            }
        }
        Ok(status)
    }

    /// Returns what `-v` prints for a source, or `None` if its contents are unknown. `cp` has a line for each
    /// file that it writes, and for each folder that it creates.
    fn verbose_lines(&self, files: &mut dyn FileSystem, source: &str, copy: &str) -> Run<Option<String>> {
        if self.program == "mv" {
            return Ok(Some(format!("renamed '{source}' -> '{copy}'\n")));
        } else if files.entry(source)? != Entry::Folder {
            return Ok(Some(format!("'{source}' -> '{copy}'\n")));
        }

        let Some(paths) = walk(files, source)? else { return Ok(None) };
        let mut lines = String::new();
        for (path, entry) in paths {
            let inner = path[source.len()..].trim_start_matches('/');
            let inner_copy = if inner.is_empty() { copy.to_owned() } else { child(copy, inner) };
            let is_skipped = match entry {
                Entry::Folder => files.target_entry(&inner_copy)? == Entry::Folder,
                _ => self.keeps(files, &inner_copy)?,
            };
            if !is_skipped {
                lines += &format!("'{path}' -> '{inner_copy}'\n");
            }
        }
        Ok(Some(lines))
    }
}
