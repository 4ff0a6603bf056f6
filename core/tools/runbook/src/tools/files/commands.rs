//! The file programs of a runbook. They are the shell's, on [`RunbookFiles`]; `scp`, `rsync` and the `cp` of
//! Docker and kubectl are its `cp` with paths on other machines.

use super::file_system::{Purpose, RunbookFiles};
use crate::shell::Shell;
use crate::shell::output::Output;
use crate::workspace::files::FileContent;
use crate::workspace::location::HOME;
use vitrine_shell::Run;
use vitrine_shell::options::Options;
use vitrine_shell::programs::files::{self, CopyCall, Entry, FileSystem, cd_operand};

/// Runs `rm`, `mkdir`, `mktemp` or `touch`.
pub fn change(shell: &mut Shell, program: &str, args: &[String]) -> Run {
    if program == "touch" {
        // A file with another time could be old enough for `find -mtime`.
        Options::of(args, "").only(program, "")?;
    }
    run(shell, program, if program == "rm" { Purpose::Remove } else { Purpose::Prepare }, args)
}

fn run(shell: &mut Shell, program: &str, purpose: Purpose, args: &[String]) -> Run {
    let mut files = RunbookFiles::new(shell, program, purpose);
    let status = files::run(&mut files, program, args).unwrap_or(Ok(0))?;
    files.finish(status)
}

pub fn cd(shell: &mut Shell, args: &[String]) -> Run {
    let path = cd_operand(shell, args, HOME)?;
    files::cd(&mut RunbookFiles::new(shell, "cd", Purpose::Prepare), &path)
}

/// Runs `ls`. The listing must be exact only if the script uses the output or the exit status.
pub fn ls(shell: &mut Shell, args: &[String]) -> Run {
    if shell.is_captured() && !shell.output_matters() {
        return Ok(0);
    }

    // Owners and times are not simulated, so any other listing has only names.
    let options = Options::of(args, "");
    let names_only = [&["--".to_owned()], &options.rest[..]].concat();
    if !shell.output_matters() && shell.guards == 0 {
        run(shell, "ls", Purpose::Display, &names_only)
    } else if options.only("ls", "n a A d F p r R").is_ok() {
        run(shell, "ls", Purpose::List, args)
    } else {
        run(shell, "ls", Purpose::Test, &names_only)
    }
}

/// Runs `du` on a copy of a data file. Returns `None` for any other use, whose output is not simulated.
pub fn du(shell: &mut Shell, args: &[String]) -> Option<Run> {
    let options = Options::of(args, "");
    let [path] = &options.rest[..] else { return None };
    let is_copy = matches!(
        shell.files.created.get(&shell.paths().location(path).key()),
        Some(FileContent::Copy { .. })
    );
    (is_copy && options.only("du", "h k s").is_ok()).then(|| run(shell, "du", Purpose::Prepare, args))
}

/// Gives a relative path on another machine a folder, so that the host's name is no part of its file name.
fn with_folder(operand: &str) -> String {
    match operand.split_once(':') {
        Some((host, path)) if !path.starts_with('/') => format!("{host}:./{path}"),
        _ => operand.to_owned(),
    }
}

/// Runs `cp`, `mv`, `scp` or `rsync`, or the `cp` of Docker or kubectl.
pub fn copy(shell: &mut Shell, program: &str, args: &[String]) -> Run {
    let options = Options::of(args, if program == "scp" { "i P o F J" } else { "e" });
    let (target, sources) =
        options.rest.split_last().filter(|it| !it.1.is_empty()).ok_or("Write `cp FROM TO`.")?;
    crate::tools::binaries::refuse_replacement(program, sources, target)?;

    let is_local = matches!(program, "cp" | "mv");
    let operands =
        Vec::from_iter(options.rest.iter().map(|it| if is_local { it.clone() } else { with_folder(it) }));
    for operand in &operands {
        let place = shell.paths().remote_location(program, operand)?.place;
        if place.is_some_and(|place| place.is_container && shell.machines().is_removed(place.nodes[0])) {
            return shell.fail(
                "No such container".into(),
                "It was removed. Only stop it before the copy.",
                1,
            );
        }
    }

    let mut files = RunbookFiles::new(shell, program, Purpose::Copy);
    files.operands = &operands;
    let mut call = CopyCall {
        program,
        operands: operands.clone(),
        is_recursive: matches!(program, "mv" | "docker" | "kubectl")
            || options.has("r R a recursive archive"),
        is_verbose: is_local && options.has("v verbose"),
        ..CopyCall::default()
    };
    if matches!(program, "rsync" | "kubectl") {
        place_folders(&mut files, &mut call)?;
    }
    let status = call.run(&mut files)?;
    files.finish(status)
}

/// Rewrites the operands of rsync or kubectl, which differ from `cp` in where a folder's files end up.
fn place_folders(files: &mut RunbookFiles<'_>, call: &mut CopyCall<'_>) -> Run<()> {
    let Some((target, sources)) = call.operands.split_last_mut() else { return Ok(()) };
    for source in sources {
        if source.ends_with('*') || files.entry(source)? != Entry::Folder {
            continue;
        }
        // rsync copies the contents of `a/`, but the folder `a` itself. kubectl gives a folder the target's name.
        let copies_contents =
            if call.program == "rsync" { source.ends_with('/') } else { !target.ends_with('/') };
        if copies_contents {
            *source = format!("{}/.", source.trim_end_matches('/'));
        } else if !target.ends_with('/') {
            target.push('/');
        }
    }
    Ok(())
}
