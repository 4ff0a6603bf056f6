//! Runs the child processes of xtask with logging, timeouts and a clean environment.
//!
//! - **Silent but alive.** An installer prints thousands of lines that nobody reads. [`Step::quietly`] sends them to a
//!   log, shows a heartbeat with the elapsed seconds, and prints the log's end only if the program fails.
//! - **Bounded.** Every program has a time limit; past it, it is ended and the message says so. Nothing hangs.
//! - **A clean environment.** `cargo run` and rustup's proxy leave their marks in the environment (`CARGO`,
//!   `CARGO_MANIFEST_DIR`, a library path into the running toolchain …). Another cargo, above all one of another version,
//!   must not see them: they break it or make it rebuild everything. [`command`] takes them away.

use crate::{compiler, os, paths, progress};
use anyhow::{Context, Result, bail};
use std::ffi::OsStr;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// A command whose environment is the developer's own, without what cargo and rustup added for this program.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for (key, _) in std::env::vars_os() {
        let name = key.to_string_lossy();
        let added_by_cargo =
            matches!(&*name, "CARGO" | "CARGO_MANIFEST_DIR" | "CARGO_MANIFEST_PATH" | "OUT_DIR")
                || name.starts_with("CARGO_PKG_")
                || name.starts_with("CARGO_BIN_")
                || name.starts_with("CARGO_CRATE_");
        if added_by_cargo {
            command.env_remove(&key);
        }
    }

    // `cargo run` puts the build folder and the toolchain's own libraries in front of the loader's path.
    for key in ["LD_LIBRARY_PATH", "DYLD_FALLBACK_LIBRARY_PATH"] {
        if let Some(value) = std::env::var_os(key) {
            let kept: Vec<PathBuf> = std::env::split_paths(&value)
                .filter(|dir| {
                    !dir.starts_with(paths::target_dir())
                        && !dir
                            .components()
                            .any(|c| c.as_os_str() == "rustlib" || c.as_os_str() == "toolchains")
                })
                .collect();
            match std::env::join_paths(&kept) {
                Ok(joined) if !kept.is_empty() => command.env(key, joined),
                _ => command.env_remove(key),
            };
        }
    }
    compiler::configure(&mut command);
    // No program started from here may wait for an answer on the keyboard.
    command.stdin(Stdio::null());
    command
}

/// What a program prints on standard output, or `None` if it is not there or fails.
pub fn output_of(mut command: Command) -> Option<String> {
    let output = command.stderr(Stdio::null()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// The path of a program on `PATH`.
pub fn find_on_path(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).find_map(|dir| program_in(&dir, program))
}

/// The path of a program in a folder. `program` is its name without `.exe` or the like.
pub fn program_in(folder: &Path, program: &str) -> Option<PathBuf> {
    let mut files = os::PROGRAM_ENDINGS.iter().map(|ending| folder.join(format!("{program}{ending}")));
    files.find(|file| is_executable(file))
}

/// The program whose path is in a variable of the environment.
pub fn named_by(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).map(PathBuf::from).filter(|path| is_executable(path))
}

/// Whether there is a file here that may be executed.
pub fn is_executable(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.is_file() && os::may_execute(&file))
}

/// One program run as one step: its name for the developer, its limit, and what to do by hand if it fails.
pub struct Step<'a> {
    pub name: &'a str,
    pub limit: Duration,
    /// A whole sentence: what to do by hand when this step fails.
    pub by_hand: &'a str,
}

impl Step<'_> {
    /// Runs with the output in a log and a heartbeat on the screen; on failure the log's end is printed.
    pub fn quietly(&self, mut command: Command) -> Result<()> {
        let log_path = paths::log_file(self.name)?;
        let log = File::create(&log_path).with_context(|| format!("cannot write {}", log_path.display()))?;
        command.stdout(log.try_clone()?).stderr(log);
        let shown = show(&command);
        let start = Instant::now();
        let mut child = spawn(&mut command, &shown)?;

        let mut next_beat = progress::heartbeat_interval();
        let status = loop {
            if let Some(status) = child.try_wait()? {
                break Some(status);
            }
            if start.elapsed() > self.limit {
                end(&mut child);
                break None;
            }
            if start.elapsed() >= next_beat {
                progress::heartbeat(self.name, start.elapsed(), &last_line(&log_path));
                next_beat = start.elapsed() + progress::heartbeat_interval();
            }
            std::thread::sleep(
                Duration::from_millis(20).min(start.elapsed() / 10 + Duration::from_millis(2)),
            );
        };
        if status.is_some_and(|status| status.success()) {
            return Ok(());
        }
        progress::say(&format!("--- the end of {} ---", log_path.display()));
        progress::say(&tail(&log_path, 40));
        progress::say("---");
        bail!("{}: {}. {}", self.name, describe_failure(status, self.limit, &shown), self.by_hand)
    }

    /// Runs without progress messages. Returns the exit status, or `None` after a timeout.
    pub fn silently(&self, mut command: Command) -> Result<Option<ExitStatus>> {
        let shown = show(&command);
        let start = Instant::now();
        let mut child = spawn(&mut command, &shown)?;
        loop {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(status));
            }
            if start.elapsed() > self.limit {
                end(&mut child);
                return Ok(None);
            }
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Runs with the program's own output on the screen.
    pub fn openly(&self, mut command: Command) -> Result<()> {
        if let Some(log) = progress::diverted_to() {
            command.stdout(log.try_clone()?).stderr(log);
        }
        os::restore_blocking_output();
        self.to_success(command)
    }

    /// Runs with the program's standard error on the screen, and returns its standard output.
    pub fn for_output(&self, mut command: Command) -> Result<String> {
        let path = paths::log_file(self.name)?;
        command.stdout(File::create(&path).with_context(|| format!("cannot write {}", path.display()))?);
        if let Some(log) = progress::diverted_to() {
            command.stderr(log);
        }
        os::restore_blocking_output();
        self.to_success(command)?;
        Ok(std::fs::read_to_string(path)?)
    }

    /// Runs a command whose output has its destination already, and fails unless it succeeds.
    pub fn to_success(&self, command: Command) -> Result<()> {
        let shown = show(&command);
        let status = self.silently(command)?;
        if status.is_some_and(|status| status.success()) {
            return Ok(());
        }
        bail!("{}: {}. {}", self.name, describe_failure(status, self.limit, &shown), self.by_hand)
    }
}

fn describe_failure(status: Option<ExitStatus>, limit: Duration, shown: &str) -> String {
    match status {
        Some(status) => format!("`{shown}` failed with {status}"),
        None => format!("`{shown}` timed out after {} s and was killed", limit.as_secs()),
    }
}

/// The command as a developer would type it.
fn show(command: &Command) -> String {
    let mut words = vec![command.get_program().to_string_lossy().into_owned()];
    words.extend(command.get_args().map(|arg| {
        let arg = arg.to_string_lossy();
        if arg.contains('\n') {
            "'…'".to_owned() // a whole script: its step's name says more
        } else if arg.is_empty() || arg.contains([' ', '"']) {
            format!("{0}{arg}{0}", os::QUOTE)
        } else {
            arg.into_owned()
        }
    }));
    words.join(" ")
}

/// Starts a program so that [`end`] reaches its children too.
pub fn spawn(command: &mut Command, shown: &str) -> Result<Child> {
    os::prepare(command);
    command.spawn().with_context(|| format!("cannot start `{shown}`"))
}

/// Ends a program, and what it has started.
pub fn end(child: &mut Child) {
    os::end_descendants(child);
    let _ = child.kill();
    let _ = child.wait();
}

/// The last `lines` lines of a file.
fn tail(path: &Path, lines: usize) -> String {
    let text = read_last_bytes(path, 32 * 1024);
    let all: Vec<&str> = text.lines().collect();
    all[all.len().saturating_sub(lines)..].join("\n")
}

fn last_line(path: &Path) -> String {
    let text = read_last_bytes(path, 2 * 1024);
    text.lines().rev().find(|line| !line.trim().is_empty()).unwrap_or("").to_owned()
}

fn read_last_bytes(path: &Path, bytes_max: u64) -> String {
    let read = || -> std::io::Result<String> {
        let mut file = File::open(path)?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(bytes_max)))?;
        let mut bytes = Vec::new();
        file.take(bytes_max).read_to_end(&mut bytes)?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    };
    read().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A line for sh, or on Windows the same for cmd.
    fn shell(for_sh: &str, for_cmd: &str) -> Command {
        let words = if cfg!(windows) { ["cmd", "/C", for_cmd] } else { ["sh", "-c", for_sh] };
        let mut shell = command(words[0]);
        shell.args(&words[1..]);
        shell
    }

    #[test]
    fn a_program_is_found_by_its_name_without_an_ending() {
        let this = std::env::current_exe().unwrap();
        let folder = this.parent().unwrap();
        let name = this.file_stem().unwrap().to_str().unwrap();
        assert_eq!(program_in(folder, name), Some(this.clone()));
        assert_eq!(program_in(&paths::root(), "LICENSE"), None);
    }

    #[test]
    fn a_step_past_its_limit_is_ended_and_says_so() {
        let step = Step { name: "sleeper", limit: Duration::from_millis(200), by_hand: "Wake it up." };
        let start = Instant::now();
        let error = step.quietly(shell("sleep 30", "ping -n 30 127.0.0.1")).unwrap_err().to_string();
        assert!(start.elapsed() < Duration::from_secs(10));
        assert!(error.contains("was killed") && error.ends_with("Wake it up."), "{error}");
    }

    #[test]
    fn a_failing_step_names_its_command_and_the_way_out() {
        let step = Step { name: "failing", limit: Duration::from_secs(10), by_hand: "Do it by hand." };
        let error = step.quietly(shell("echo no >&2; exit 3", "exit 3")).unwrap_err().to_string();
        assert!(
            error.contains(if cfg!(windows) { "exit code: 3" } else { "exit status: 3" })
                && error.contains("Do it by hand."),
            "{error}"
        );
    }

    #[test]
    fn a_thread_that_is_diverted_has_all_its_lines_in_order_and_still_fails() {
        let path = paths::log_file("diverted").unwrap();
        let log = File::create(&path).unwrap();
        let ended = std::thread::spawn(|| {
            progress::divert_to(log);
            progress::say("one");
            Step { name: "aside", limit: Duration::from_secs(60), by_hand: "" }
                .openly(shell("echo two; echo three >&2; exit 3", "echo two& >&2 echo three& exit 3"))
        });
        assert!(ended.join().unwrap().is_err());
        progress::say("another thread's");
        assert_eq!(std::fs::read_to_string(path).unwrap().replace("\r\n", "\n"), "one\ntwo\nthree\n");
    }

    #[test]
    fn what_cargo_added_to_the_environment_is_taken_away() {
        // `cargo test` sets it for this very process.
        assert!(std::env::var_os("CARGO_MANIFEST_DIR").is_some());
        let seen = output_of(shell(
            "echo ${CARGO_MANIFEST_DIR:-gone}",
            "if not defined CARGO_MANIFEST_DIR echo gone",
        ))
        .unwrap();
        assert_eq!(seen, "gone");
    }
}
