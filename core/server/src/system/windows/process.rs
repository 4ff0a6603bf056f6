//! The process on Windows.

use super::service;
use crate::conf::Settings;
use crate::log::Log;
use crate::system::Program;
use std::path::PathBuf;

/// What the log calls the monotonic clock.
pub const CLOCK: &str = "QueryPerformanceCounter";

/// What `--help` says after Redis's text.
pub const MORE_USAGE: &str = r"As a service of Windows, in the command line that sc.exe create gets:
       vitrine-server.exe --service-run C:\path\to\redis.conf [options]

";

/// The stack that the main thread has on Linux and macOS. On Windows it has 1 MiB.
const STACK_LEN: usize = 8 << 20;

/// Runs the program, as a service if the first argument asks for that; gives the exit code.
pub fn run_program(mut args: Vec<String>, program: Program) -> i32 {
    match args.get(1).map(String::as_str) {
        Some(service::OPTION) => {
            args.remove(1);
            service::run(args, program)
        }
        // Older ports of Redis have options that install, start and stop a service.
        _ if args.iter().any(|arg| service::is_option_of_services(arg)) => {
            eprintln!("Services are managed with sc.exe. {}", service::how_to_install());
            1
        }
        _ => run_with_stack(args, None, program),
    }
}

/// Runs the program on a thread with a stack of the usual size, and waits for it.
pub(super) fn run_with_stack(args: Vec<String>, output: Option<PathBuf>, program: Program) -> i32 {
    let builder = std::thread::Builder::new().name("server".into()).stack_size(STACK_LEN);
    match builder.spawn(move || program(&args, output)) {
        // A panic has printed its message; 101 is the code with which Rust ends after one.
        Ok(thread) => thread.join().unwrap_or(101),
        Err(error) => {
            eprintln!("Can't start a thread: {error}");
            1
        }
    }
}

/// The system, its version and the processor (`os` in INFO).
pub fn description() -> String {
    let version = windows_version::OsVersion::current();
    format!("Windows {}.{}.{} {}", version.major, version.minor, version.build, std::env::consts::ARCH)
}

/// Does nothing: a configuration with `daemonize yes` is refused before it comes to this.
pub fn daemonize(_args: &[String], _stdin_text: Option<&str>) -> Option<i32> {
    None
}

/// Whether enough files can be opened. Windows has no limit that `maxclients` could reach.
pub fn raise_file_limit(_settings: &mut Settings, _log: &Log) -> bool {
    true
}

/// Whether there is a program at this path. Windows has no permission for running one.
pub fn can_run(path: &std::path::Path) -> bool {
    path.is_file()
}

/// Windows has no signals. A process that was killed has the exit code 1, on which a Sentinel tries again as after a signal.
pub fn signal_of(_status: std::process::ExitStatus) -> i32 {
    0
}
