//! `find`, as scripts use it to list or remove files, or to change the owner of a volume.
//!
//! Its arguments are *tests* (`-name`, `-type`) and one *action*, which it applies to the paths that pass
//! every test.

use super::{Entry, FileError, FileSystem, Problem, remove};
use crate::errno::NOT_FOUND;
use crate::path::file_name;
use crate::{Run, matches_glob};
use std::ops::RangeInclusive;

const UNSUPPORTED: &str =
    "`find` takes only -mindepth, -maxdepth, -name, -type, -not, -delete and `-exec chown` here.";
/// What each test of a path counts against the host's limit on work, in bytes of text.
const TEST_COST: usize = 1024;

enum Test<'a> {
    Name(&'a str),
    IsFolder(bool),
}

#[derive(PartialEq)]
enum Action {
    Print,
    Delete,
    /// Owners and modes are not simulated.
    ChangeOwner,
}

struct Search<'a> {
    roots: &'a [&'a str],
    depths: RangeInclusive<usize>,
    /// Each test, with the result that it must have.
    tests: Vec<(Test<'a>, bool)>,
    action: Action,
}

impl<'a> Search<'a> {
    fn of(words: &'a [&'a str]) -> Run<Search<'a>> {
        let (roots, mut rest) =
            words.split_at(words.iter().position(|it| it.starts_with(['-', '!'])).unwrap_or(words.len()));
        let mut tests = Vec::new();
        let mut depths = 0..=usize::MAX;

        let action = loop {
            let is_negated = matches!(rest.first(), Some(&("!" | "-not")));
            rest = match &rest[usize::from(is_negated)..] {
                [option @ ("-mindepth" | "-maxdepth"), depth, after @ ..] => {
                    let depth = depth.parse().map_err(|_| UNSUPPORTED)?;
                    depths =
                        if *option == "-mindepth" { depth..=*depths.end() } else { *depths.start()..=depth };
                    after
                }
                ["-name", pattern, after @ ..] => {
                    tests.push((Test::Name(pattern), !is_negated));
                    after
                }
                ["-type", kind @ ("f" | "d"), after @ ..] => {
                    tests.push((Test::IsFolder(*kind == "d"), !is_negated));
                    after
                }
                ["-user" | "-group", _, after @ ..] if after.contains(&"-exec") => after,
                [] | ["-print"] => break Action::Print,
                ["-delete"] => break Action::Delete,
                ["-exec", "chown" | "chmod" | "chgrp", operands @ .., ";" | "+"]
                    if !operands.contains(&"-exec") =>
                {
                    break Action::ChangeOwner;
                }
                _ => return Err(UNSUPPORTED.into()),
            };
        };
        Ok(Search { roots: if roots.is_empty() { &["."] } else { roots }, depths, tests, action })
    }

    fn selects(&self, path: &str, is_folder: bool, depth: usize) -> bool {
        let passes = |(test, expected): &(Test, bool)| match test {
            Test::Name(pattern) => matches_glob(pattern, file_name(path)) == *expected,
            Test::IsFolder(wanted) => (is_folder == *wanted) == *expected,
        };
        self.depths.contains(&depth) && self.tests.iter().all(passes)
    }
}

pub fn run(files: &mut dyn FileSystem, args: &[String]) -> Run {
    let words = Vec::from_iter(args.iter().map(String::as_str));
    let search = Search::of(&words)?;
    if search.action == Action::ChangeOwner {
        return Ok(0);
    }

    // Walk depth-first. Names are pushed in reverse, so that they are popped in order.
    let mut status = 0;
    let mut found = Vec::new();
    let mut stack = Vec::from_iter(search.roots.iter().rev().map(|root| (root.to_string(), 0)));
    while let Some((path, depth)) = stack.pop() {
        files.spend(TEST_COST * (search.tests.len() + 1))?;
        let entry = files.entry(&path)?;
        let names = match entry {
            Entry::Missing => {
                let problem = Problem::Operand(NOT_FOUND);
                status = files.report(&FileError { program: "find", path: &path, problem })?;
                continue;
            }
            Entry::Unknown => None,
            Entry::File(_) => Some(Vec::new()),
            Entry::Folder => files.names_in(&path)?,
        };

        let names = names.ok_or("`find` would read a folder whose files are not simulated.")?;
        let names = names.into_iter().rev().filter(|_| depth < *search.depths.end());
        stack.extend(names.map(|name| (format!("{}/{name}", path.trim_end_matches('/')), depth + 1)));
        if search.selects(&path, entry == Entry::Folder, depth) {
            found.push((path, entry));
        }
    }

    if search.action == Action::Print {
        return files
            .print(&found.iter().flat_map(|(path, _)| [path, "\n"]).collect::<String>())
            .map(|_| status);
    }

    // In reverse order, a folder's files are deleted before the folder.
    for (path, entry) in found.into_iter().rev() {
        let program = if entry == Entry::Folder { "rmdir" } else { "rm" };
        status |= remove::run(files, program, &["--".to_owned(), path])?;
    }
    Ok(status)
}
