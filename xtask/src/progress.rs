//! What the developer sees: one line when a step starts or moves on, with the seconds since the command began.
//!
//! Everything goes to standard error, so that `cargo xtask env` can be evaluated by a shell and test output stays clean.
//! No colours and no cursor tricks but one: on a terminal the heartbeat of a long step overwrites its own line.

use crate::os;
use std::cell::RefCell;
use std::fs::File;
use std::io::{ErrorKind, IsTerminal, Write};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// How many characters a heartbeat has on a terminal, at most.
pub const HEARTBEAT_LEN_MAX: usize = 110;

/// Seconds since the command began.
pub fn elapsed() -> Duration {
    static START: OnceLock<Instant> = OnceLock::new();
    START.get_or_init(Instant::now).elapsed()
}

thread_local! {
    static DIVERTED_TO: RefCell<Option<File>> = const { RefCell::new(None) };
}

/// From now on this thread and the programs that it runs write into a file, so that their lines do not mix with another thread's.
pub fn divert_to(log: File) {
    DIVERTED_TO.set(Some(log));
}

/// The file that this thread writes to in place of the screen.
pub fn diverted_to() -> Option<File> {
    DIVERTED_TO.with_borrow(|log| log.as_ref()?.try_clone().ok())
}

/// A plain line, without a time.
pub fn say(line: &str) {
    if diverted_to().is_none_or(|mut log| writeln!(log, "{line}").is_err()) {
        clear_heartbeat();
        print_line(line);
    }
}

fn print_line(line: &str) {
    write_patiently(&mut std::io::stderr().lock(), format!("{line}\n").as_bytes());
}

/// Writes all bytes, and waits while a pipe is full. Node.js makes a pipe non-blocking for every process that shares it, and `eprintln!` would
/// then panic. Other errors are ignored: nobody is reading.
fn write_patiently(to: &mut impl Write, mut bytes: &[u8]) {
    while !bytes.is_empty() {
        match to.write(bytes) {
            Ok(written @ 1..) => bytes = &bytes[written..],
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                std::thread::sleep(Duration::from_millis(5));
            }
            _ => return,
        }
    }
}

/// A line with the time since the command began: `[  12.3 s] line`.
pub fn note(line: &str) {
    say(&format!("[{:6.1} s] {line}", elapsed().as_secs_f64()));
}

/// How often a long step shows that it lives: every second where it can overwrite its line, rarely where it cannot.
pub fn heartbeat_interval() -> Duration {
    Duration::from_secs(if std::io::stderr().is_terminal() { 1 } else { 20 })
}

/// One sign of life of a step that has run for `step` so far; `last_line` is what it printed last.
pub fn heartbeat(name: &str, step: Duration, last_line: &str) {
    let mut line = format!("[{:6.1} s]   … {name}: {} s", elapsed().as_secs_f64(), step.as_secs());
    let last_line: String = last_line.trim().chars().filter(|c| !c.is_control()).take(70).collect();
    if !last_line.is_empty() {
        line.push_str(" · ");
        line.push_str(&last_line);
    }
    let mut stderr = std::io::stderr();
    if stderr.is_terminal() {
        let line: String = line.chars().take(HEARTBEAT_LEN_MAX).collect();
        let _ = write!(stderr, "{}{line}", os::clear_line());
        let _ = stderr.flush();
    } else {
        print_line(&line);
    }
}

fn clear_heartbeat() {
    let mut stderr = std::io::stderr();
    if stderr.is_terminal() {
        let _ = write!(stderr, "{}", os::clear_line());
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::io::Read;
    use std::os::unix::net::UnixStream;

    #[test]
    fn a_long_log_arrives_whole_through_a_full_non_blocking_pipe() {
        let (mut writer, mut reader) = UnixStream::pair().unwrap();
        writer.set_nonblocking(true).unwrap();
        let mut sent = 0;
        while let Ok(written) = writer.write(&[b'-'; 4096]) {
            sent += written;
        }
        let writing = std::thread::spawn(move || write_patiently(&mut writer, &vec![b'x'; 2_000_000]));
        let mut received = Vec::new();
        reader.read_to_end(&mut received).unwrap();
        writing.join().unwrap();
        assert_eq!(received.len(), sent + 2_000_000);
    }
}
