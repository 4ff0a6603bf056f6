//! How the file programs differ from GNU's in a run up to model 4. A pod's output is part of such a
//! recording, so the programs keep their options and their messages there.

use super::file_programs::ContainerFiles;
use super::process::Process;
use super::programs::is_among;
use vitrine_shell::Run;
use vitrine_shell::errno::{NOT_DIRECTORY, NOT_FOUND};
use vitrine_shell::options::Options;
use vitrine_shell::programs::files::{self, Entry, FileError, FileSystem, Problem};

const COPY_OPTIONS: &str =
    "r R a f p L v n s D m o g mode recursive force preserve no-preserve dereference no-clobber";

/// Runs a file program with only those of its options that had an effect.
pub fn run(files: &mut ContainerFiles<'_>, args: &[String]) -> Run {
    let program = files.program;
    let options = Options::of(args, if is_among("install mkdir", program) { "m o g mode" } else { "" });
    let mut operands = options.rest.clone();

    // Each pair has the names of an option, and its usual form.
    let effective: &[(&str, &str)] = match program {
        "install" if options.has("d") => &[("d", "-d")],
        "cp" | "mv" | "install" => {
            options.only(program, COPY_OPTIONS)?;
            &[("r R a recursive", "-r"), ("n no-clobber", "-n"), ("D", "-D")]
        }
        "mkdir" => &[("p parents", "-p")],
        "rm" | "rmdir" => {
            options.only(program, "r R f v recursive force")?;
            &[("r R recursive", "-r"), ("f force", "-f")]
        }
        "mktemp" => {
            options.only(program, "d t q")?;
            if operands.is_empty() {
                operands.push("/tmp/tmp.XXXXXX".to_owned());
            }
            for template in operands.iter_mut().filter(|template| !template.ends_with("XXX")) {
                *template = format!("{}XXX", template.trim_end_matches('X'));
            }
            &[("d", "-d"), ("t", "-t")]
        }
        "ls" => return ls(files, &options),
        "find" => return files::run(files, program, args).unwrap_or(Ok(0)),
        _ => &[],
    };

    let flags = effective.iter().filter(|(names, _)| options.has(names)).map(|(_, flag)| *flag);
    let args = Vec::from_iter(flags.chain(["--"]).map(String::from).chain(operands));
    files::run(files, program, &args).unwrap_or(Ok(0))
}

/// Lists only names, in the order of the operands.
fn ls(files: &mut ContainerFiles<'_>, options: &Options<'_>) -> Run {
    options.only("ls", if files.process.is_captured() { "n A d" } else { "n A d a l h t r" })?;
    let flags = [("a A", "-A"), ("d", "-d")].into_iter().filter(|(names, _)| options.has(names));
    let flags = Vec::from_iter(flags.map(|(_, flag)| flag).chain(["--"]).map(String::from));
    let paths = if options.rest.is_empty() { &[".".to_owned()] } else { &options.rest[..] };

    let mut status = 0;
    for path in paths {
        if paths.len() > 1 && !options.has("d") && files.entry(path)? == Entry::Folder {
            files.print(&format!("{path}:\n"))?;
        }
        let args = [&flags[..], std::slice::from_ref(path)].concat();
        status = status.max(files::run(files, "ls", &args).unwrap_or(Ok(0))?);
    }
    Ok(status)
}

/// Enters the last argument, whatever the others are.
pub fn cd(process: &mut Process, args: &[String], home: &str) -> Run {
    let folder = process.absolute(args.last().map_or(home, String::as_str));
    if !process.is_folder(&folder) {
        process.doubt_absence(&folder);
        return process
            .shell_error(&format!("cd: {}: {NOT_FOUND}", args.first().map_or("", String::as_str)), 1);
    }
    process.scope.folder = folder;
    Ok(0)
}

/// Returns whether an empty path means the working directory.
pub fn takes_empty_path(files: &ContainerFiles<'_>) -> bool {
    !files.process.follows_gnu() && is_among("find ls", files.program)
}

/// Prints an error, and returns its status.
pub fn report(files: &mut ContainerFiles<'_>, error: &FileError<'_>) -> Run {
    let FileError { program, path, problem } = *error;
    let why = match (program, problem) {
        ("ls", _) => return files.process.print_error(&error.to_string(), error.status()),
        ("rm", _) if path.is_empty() => return Ok(0),
        ("cp" | "mv" | "install", Problem::NoOperand) => {
            return files.process.print_error(&format!("{program}: missing file operand"), 1);
        }
        (_, Problem::NoOperand) => return Ok(0),
        ("rmdir", Problem::Operand(NOT_DIRECTORY)) => match files.remove(path, false)? {
            Some(why) => why.to_string(),
            None => return Ok(0),
        },
        ("mktemp", Problem::Operand(why)) => {
            return files.process.print_error(&format!("mktemp: {path}: {why}"), 1);
        }
        (_, Problem::Operand(why) | Problem::Target(why) | Problem::Unremovable(why)) => why.to_string(),
        (_, Problem::NotRecursive) => "-r not specified; omitting directory".to_owned(),
        (_, Problem::SameFile(_) | Problem::IntoItself(_)) => "cannot be copied onto itself".to_owned(),
    };
    files.process.print_error(&format!("{program}: '{path}': {why}"), 1)
}
