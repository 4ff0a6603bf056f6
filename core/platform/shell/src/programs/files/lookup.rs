//! What the shell itself asks of a file system: globs, file tests and `cd`.

use super::{Entry, FileError, FileSystem, Problem, Question, child};
use crate::errno::{NOT_DIRECTORY, NOT_FOUND};
use crate::options::Options;
use crate::{Host, Run, matches_glob};

/// What one name counts against the host's limit on work, in bytes of text.
const NAME_COST: usize = 256;

/// Returns the names that one component of a glob matches. Only a leading `.` matches a hidden name.
pub fn matching_names(pattern: &str, mut names: Vec<String>) -> Vec<String> {
    names.retain(|name| name.starts_with('.') == pattern.starts_with('.') && matches_glob(pattern, name));
    names
}

/// Expands a glob, one path component at a time.
pub fn glob(files: &mut dyn FileSystem, pattern: &str) -> Run<Vec<String>> {
    let mut found = vec![if pattern.starts_with('/') { "/".to_owned() } else { String::new() }];
    for part in pattern.split('/').filter(|part| !part.is_empty()) {
        let mut next = Vec::new();
        for folder in found {
            let names = files.names_in(if folder.is_empty() { "." } else { &folder })?.unwrap_or_default();
            files.spend(names.len() * (NAME_COST + part.len()))?;
            let is_pattern = part.contains(['*', '?', '[']);
            let names = if is_pattern { matching_names(part, names) } else { vec![part.replace('\\', "")] };
            next.extend(names.into_iter().map(|name| format!("{folder}{name}/")));
        }
        found = next;
    }

    let wants_folders = pattern.ends_with('/');
    let mut paths = Vec::new();
    for path in found {
        let without_slash = path.trim_end_matches('/');
        match files.entry(without_slash)? {
            Entry::Folder if wants_folders => paths.push(path),
            Entry::Folder | Entry::File(_) if !wants_folders => paths.push(without_slash.to_owned()),
            _ => {}
        }
    }
    Ok(paths)
}

/// Lists a path and everything below it, each folder before its contents. Returns `None` if a part of that is
/// unknown.
pub fn walk(files: &mut dyn FileSystem, root: &str) -> Run<Option<Vec<(String, Entry)>>> {
    let mut found = Vec::new();
    let mut stack = vec![root.to_owned()];
    while let Some(path) = stack.pop() {
        files.spend(NAME_COST)?;
        let entry = files.entry(&path)?;
        let names = match entry {
            Entry::Missing => continue,
            Entry::Unknown => None,
            Entry::File(_) => Some(Vec::new()),
            Entry::Folder => files.names_in(&path)?,
        };
        let Some(names) = names else { return Ok(None) };
        stack.extend(names.iter().rev().map(|name| child(&path, name)));
        found.push((path, entry));
    }
    Ok(Some(found))
}

/// Evaluates a file test such as `[ -f PATH ]` for what is at the path.
pub fn test_entry(operator: &str, entry: Entry) -> Run<bool> {
    match (operator, entry) {
        ("-e" | "-a" | "-f" | "-d" | "-s" | "-r" | "-w" | "-x" | "-L" | "-h", Entry::Missing) => Ok(false),
        ("-e" | "-a" | "-r" | "-w", Entry::File(_) | Entry::Folder) => Ok(true),
        ("-f", Entry::File(_) | Entry::Folder) => Ok(entry != Entry::Folder),
        ("-d", Entry::File(_) | Entry::Folder) => Ok(entry == Entry::Folder),
        ("-s", Entry::File(_) | Entry::Folder) => Ok(entry != Entry::File(0)),
        _ => Err(format!("The test `{operator}` is not supported here. Use `-e`, `-f` or `-d`.").into()),
    }
}

/// Returns the folder that the arguments of `cd` name. For `-`, it prints that folder, as bash does.
pub fn cd_operand(host: &mut impl Host, args: &[String], home: &str) -> Run<String> {
    let options = Options::leading(args, "");
    options.only("cd", "P L")?;
    match &options.rest[..] {
        [] => Ok(home.to_owned()),
        [path] if path == "-" => {
            let previous = host.scope.variables.get("OLDPWD").and_then(|values| values.first()).cloned();
            let previous = previous.ok_or("There is no previous folder. Write its path.")?;
            host.print(&format!("{previous}\n")).map(|_| previous)
        }
        [path] => Ok(path.clone()),
        _ => Err("`cd` takes one folder. Put it in quotes.".into()),
    }
}

/// Changes the working directory. An empty path leaves it as it is.
pub fn cd(files: &mut dyn FileSystem, path: &str) -> Run {
    let folder = if path.is_empty() { "." } else { path };
    files.spend(files.operand_cost())?;
    let why = match files.entry(folder)? {
        Entry::Folder => return files.enter(folder).map(|()| 0),
        Entry::Unknown if files.guess(folder, Question::IsFolder)? => return files.enter(folder).map(|()| 0),
        Entry::File(_) => NOT_DIRECTORY,
        Entry::Missing | Entry::Unknown => NOT_FOUND,
    };
    files.report(&FileError { program: "cd", path, problem: Problem::Operand(why) })
}
