//! `mkdir`, `touch` and `mktemp`.

use super::copy::INSTALL_VALUED;
use super::{Entry, FileError, FileSystem, Problem, Question, child, for_each_operand};
use crate::Run;
use crate::errno::{EXISTS, Errno, NOT_FOUND};
use crate::options::Options;

/// Returns whether the command line of `install` has `-d`, with which it acts as `mkdir -p`.
pub fn installs_folders(args: &[String]) -> bool {
    Options::of(args, INSTALL_VALUED).has("d directory")
}

/// Runs `mkdir` or `install -d`.
pub fn mkdir(files: &mut dyn FileSystem, program: &str, args: &[String]) -> Run {
    let is_install = program == "install";
    let valued = if is_install { INSTALL_VALUED } else { "m mode" };
    let options = Options::of(args, valued);
    options.only(
        program,
        &format!("{valued} p parents v verbose{}", if is_install { " d directory D" } else { "" }),
    )?;
    let makes_parents = is_install || options.has("p parents");

    for_each_operand(files, program, &options.rest, &|files, path| {
        let entry = match files.entry(path)? {
            Entry::Unknown if !makes_parents && files.guess(path, Question::IsFree)? => Entry::Missing,
            entry => entry,
        };
        match (entry, files.why_unwritable(path)) {
            _ if path.is_empty() => return Ok(Some(NOT_FOUND)),
            (Entry::Folder, _) if makes_parents => return Ok(None),
            (Entry::Folder | Entry::File(_), _) => return Ok(Some(EXISTS)),
            (_, Some(NOT_FOUND)) if makes_parents => {}
            (_, Some(why)) => return Ok(Some(why)),
            (_, None) => {}
        }

        if options.has("v verbose") {
            print_new_folders(files, program, path, makes_parents)?;
        }
        files.make_folder(path).map(|()| None)
    })
}

/// Prints the lines of `mkdir -v` for a folder that is about to be created.
fn print_new_folders(files: &mut dyn FileSystem, program: &str, path: &str, makes_parents: bool) -> Run {
    let verb = if program == "install" { "creating" } else { "created" };
    let parents = path.trim_end_matches('/').match_indices('/').map(|(at, _)| &path[..at]);
    let parents = parents.filter(|parent| makes_parents && !parent.is_empty());
    for folder in parents.chain([path]) {
        match files.entry(folder)? {
            Entry::Missing => files.print(&format!("{program}: {verb} directory '{folder}'\n"))?,
            Entry::Unknown => files.print_unknown()?,
            Entry::Folder | Entry::File(_) => 0,
        };
    }
    Ok(0)
}

pub fn touch(files: &mut dyn FileSystem, args: &[String]) -> Run {
    const TIMES: &str = "d date r reference t";
    let options = Options::of(args, TIMES);
    options.only("touch", &format!("{TIMES} a m c no-create"))?;

    let touch = |files: &mut dyn FileSystem, path: &str| -> Run<Option<Errno>> {
        match (files.entry(path)?, files.why_unwritable(path)) {
            (Entry::Folder, _) => Ok(None),
            (Entry::File(_), why) => Ok(why),
            _ if options.has("c no-create") => Ok(None),
            _ if path.is_empty() => Ok(Some(NOT_FOUND)),
            (_, None) => files.make_file(path).map(|()| None),
            (_, why) => Ok(why),
        }
    };
    for_each_operand(files, "touch", &options.rest, &touch)
}

pub fn mktemp(files: &mut dyn FileSystem, args: &[String]) -> Run {
    let options = Options::of(args, "p suffix");
    options.only("mktemp", "d directory p q t suffix")?;
    let template = options.rest.first().map_or("tmp.XXXXXXXXXX", String::as_str);

    // The last run of three or more X's is replaced.
    let start = template.rfind("XXX").ok_or("The `mktemp` template needs `XXX`. Add it.")?;
    let before = template[..start].trim_end_matches('X');
    let after = &template[start + 3..];
    let letters = files.unique_letters(template.len() - before.len() - after.len());
    let name = [before, &letters, after, options.value("suffix").unwrap_or("")].concat();
    let is_in_tmp = options.rest.is_empty() || options.has("t") && !template.contains('/');
    let path = child(options.value("p").unwrap_or(if is_in_tmp { "/tmp" } else { "" }), &name);

    if let Some(why) = files.why_unwritable(&path) {
        return files.report(&FileError {
            program: "mktemp",
            path: template,
            problem: Problem::Operand(why),
        });
    }
    if options.has("d directory") {
        files.make_folder(&path)?;
    } else {
        files.make_file(&path)?;
    }
    files.print(&(path + "\n"))
}
