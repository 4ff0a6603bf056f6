//! Linux and macOS.

use std::fs::Metadata;
use std::io::{self, IsTerminal};
use std::os::fd::AsFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

/// What may follow a program's name in the name of its file.
pub const PROGRAM_ENDINGS: &[&str] = &[""];
/// What a shell takes around a word with blanks.
pub const QUOTE: char = '\'';
/// The variable that names the user's folder.
pub const HOME: &str = "HOME";
/// The line that gives a shell the variables of `cargo xtask env`.
pub const USE_ENV: &str = "eval \"$(cargo xtask env)\"";
/// How to get curl and tar, as the end of a sentence.
pub const GET_CURL_AND_TAR: &str = "install the packages curl, tar and gzip";

/// The line that sets a variable in a shell, or removes it.
pub fn export(key: &str, value: Option<&str>) -> String {
    match value {
        Some(value) => format!("export {key}='{}'", value.replace('\'', r"'\''")),
        None => format!("unset {key}"),
    }
}

/// What empties the current line of a terminal.
pub fn clear_line() -> String {
    "\r\x1b[K".to_owned()
}

/// Whether a file may be executed.
pub fn may_execute(file: &Metadata) -> bool {
    file.permissions().mode() & 0o111 != 0
}

/// The program that unpacks archives.
pub fn tar() -> Option<PathBuf> {
    crate::process::find_on_path("tar")
}

/// Prepares a command for [`end_descendants`]. With nobody at the keyboard it gets a process group of its own; at a terminal it stays in
/// ours, so that Ctrl-C reaches it.
pub fn prepare(command: &mut Command) {
    if !io::stdin().is_terminal() {
        command.process_group(0);
    }
}

/// Makes standard output and standard error blocking again. Node.js can leave a pipe non-blocking, and the next program to fill it would fail.
pub fn restore_blocking_output() {
    for output in [io::stdout().as_fd(), io::stderr().as_fd()] {
        // The standard library has this call only for sockets, but it works on any descriptor.
        let _ =
            output.try_clone_to_owned().and_then(|output| UnixStream::from(output).set_nonblocking(false));
    }
}

/// Ends what a child has started, where it has a process group of its own.
pub fn end_descendants(child: &Child) {
    if !io::stdin().is_terminal() {
        let group = format!("-{}", child.id());
        let _ = Command::new("kill").args(["-KILL", "--", &group]).stderr(Stdio::null()).status();
    }
}

/// Nothing to do here: a child that has to end with this process watches [`parent_id`].
pub fn end_children_with_this_process() -> io::Result<()> {
    Ok(())
}

/// Changes when the parent process has ended.
pub fn parent_id() -> u32 {
    std::os::unix::process::parent_id()
}

/// Replaces this process by another program; returns only if that fails.
pub fn become_program(command: &mut Command) -> io::Error {
    command.exec()
}
