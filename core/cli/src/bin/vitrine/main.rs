//! The native `vitrine` command (docs/CLI.md). `web/package/src/commands.ts` is the same front end for Node.js.

mod arguments;
mod computer;
mod network;
mod parallel;

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;
use vitrine_cli::{EXIT_INCOMPLETE, Live, Output, Request, UsageError, printable};

fn main() -> ExitCode {
    let words: Vec<OsString> = std::env::args_os().skip(1).collect();
    if words.first().is_some_and(|command| command == "servers") {
        return vitrine_servers::main("vitrine servers", words[1..].to_vec());
    }
    deliver(execute(words).unwrap_or_else(|output| output))
}

/// Runs a command. The error is the output of one that simulates nothing.
fn execute(words: Vec<OsString>) -> Result<Output, Output> {
    let arguments = arguments::parse(words)?;
    if let Some(output) = vitrine_cli::explain(&arguments, &computer::Computer) {
        return Err(output);
    }

    let usage = |why: UsageError| Output::usage_error(&why.to_string());
    let Some(mut live) = Live::new(&arguments, &|name| std::env::var(name).ok()).map_err(usage)? else {
        return Ok(parallel::run(Request::new(arguments).map_err(usage)?, &computer::Computer));
    };
    network::collect(&mut live.collector).map_err(|why| Output::usage_error(&why))?;
    let (request, host) = live.finish(&computer::Computer)?;
    Ok(parallel::run(request, &host))
}

fn write_file(path: &str, text: &str) -> io::Result<()> {
    Path::new(path).parent().map_or(Ok(()), std::fs::create_dir_all)?;
    std::fs::write(path, text)
}

/// Writes and prints the output. A report that could not be delivered is not a pass.
fn deliver(Output { exit_code, stdout, mut stderr, files }: Output) -> ExitCode {
    let mut errors = Vec::new();
    for (path, text) in &files {
        errors.extend(write_file(path, text).err().map(|error| (path.as_str(), error)));
    }
    let printed = io::stdout().write_all(stdout.as_bytes()).and_then(|()| io::stdout().flush());
    // A reader such as `head` may close the pipe early.
    errors.extend(
        printed.err().filter(|it| it.kind() != io::ErrorKind::BrokenPipe).map(|it| ("the report", it)),
    );
    for (path, error) in &errors {
        stderr += &printable(&format!("vitrine: Cannot write {path}: {}.\n", computer::host_error(error)));
    }
    let _ = io::stderr().write_all(stderr.as_bytes());
    ExitCode::from(if errors.is_empty() { exit_code } else { EXIT_INCOMPLETE })
}
