//! Works out from the arguments of `tar`, `aws` and similar programs which files they store, and where.
//!
//! These programs are not simulated. But a backup often leaves the machine through one, so the check must
//! tell `aws s3 cp dump.rdb s3://bucket/`, which stores the dump, from a download or a dry run.

use crate::words::file_name;
use vitrine_import::word_list::is_in;
use vitrine_shell::matches_glob;

/// What a command does to the archive or the remote storage that it names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Export {
    /// It replaces an archive.
    Creates,
    /// It adds files to an archive, or uploads them.
    Adds,
    /// It extracts, lists, downloads, or is a dry run.
    Nothing,
}

impl Export {
    pub fn of(program: &str, args: &[String]) -> Export {
        let has = |words: &str| args.iter().any(|arg| is_in(words, arg));
        if program == "tar" {
            // The first group of options needs no dash.
            let groups = args.iter().take(1).chain(args.iter().filter(|arg| arg.starts_with('-')));
            let groups = groups.filter(|it| !it.starts_with("--"));
            let letters: String = groups.filter_map(|it| it.split(['/', '.']).next()).collect();
            return if letters.contains('c') || has("--create") {
                Export::Creates
            } else if letters.contains(['r', 'u']) || has("--append --update") {
                Export::Adds
            } else {
                Export::Nothing
            };
        }

        let operands = args.iter().skip_while(|arg| !is_in("cp mv sync rsync copy", arg)).skip(1);
        // An HTTP address may be the value of an option such as `--endpoint-url`.
        let mut operands = operands.filter(|arg| !arg.starts_with("--") && !arg.starts_with("http"));
        let is_download = operands.next().is_some_and(|source| source.contains("://"));
        if is_download || has("--dryrun --dry-run") { Export::Nothing } else { Export::Adds }
    }
}

/// Returns the archive in the arguments of `tar`, unless that is standard output.
pub fn archive_of(args: &[String]) -> Option<&str> {
    // The first group of options needs no dash.
    let names_file = |at: usize| {
        let is_group = !args[at].starts_with("--") && (at == 0 || args[at].starts_with('-'));
        args[at] == "--file" || is_group && args[at].contains('f') && !args[at].contains(['/', '.'])
    };
    let joined = args.iter().find_map(|arg| {
        arg.strip_prefix("--file=").or_else(|| arg.strip_prefix("-f")).filter(|it| !it.is_empty())
    });
    let separate = || Some(&args.get((0..args.len()).find(|&at| names_file(at))? + 1)?[..]);
    joined.or_else(separate).filter(|path| *path != "-")
}

/// Returns the URL of the one object that a command such as `aws s3 cp FILE URL` writes.
pub fn uploaded_url(args: &[String]) -> Option<String> {
    let args = &args[args.iter().position(|arg| arg == "cp")?..];
    let is_option = |arg: &str| arg.starts_with('-') && arg != "-";
    // A word after an option may be its value, like the URL of `--endpoint-url`.
    let is_operand = |at: &usize| !is_option(&args[*at]) && !is_option(&args[at - 1]);
    let target_at = (2..args.len()).filter(is_operand).find(|&at| args[at].contains("://"))?;
    let [source, target] = [&args[target_at - 1], &args[target_at]];

    let has_other_sources = (1..target_at - 1).any(|at| is_operand(&at));
    let is_recursive = args.iter().any(|arg| is_in("-r -R --recursive", arg));
    if has_other_sources || is_recursive || source.contains(['*', '?']) {
        return None;
    }

    // An object store has no folders. Only a bucket or a final slash makes the command append the file's name.
    let (_, path) = target.split_once("://")?;
    let is_object = path.contains('/') && !path.ends_with('/');
    Some(if is_object {
        target.clone()
    } else {
        format!("{}/{}", target.trim_end_matches('/'), file_name(source))
    })
}

/// Returns whether `--exclude` leaves a file out, and no `--include` brings it back.
pub fn is_excluded(args: &[String], path: &str) -> bool {
    let is_matched_by = |option: &str| {
        let separate = args.windows(2).filter(|pair| pair[0] == option).map(|pair| pair[1].as_str());
        let joined = args.iter().filter_map(|arg| arg.strip_prefix(option)?.strip_prefix('='));
        separate.chain(joined).any(|pattern| {
            let name = file_name(pattern.trim_end_matches("/*"));
            path.split('/').any(|part| matches_glob(name, part))
        })
    };
    is_matched_by("--exclude") && !is_matched_by("--include")
}
