//! Servers of Redis's kind as processes: redis-server and vitrine-server.

use crate::Port;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::time::{Duration, Instant};

/// How often a log is looked at.
const LOOK_EVERY: Duration = Duration::from_millis(5);
/// How many ports are tried. That somebody takes even the second one in that very moment is unlikely.
const PORTS_MAX: usize = 20;

/// A server process on a port of its own. Dropped, it is killed.
#[derive(Debug)]
pub struct Server {
    /// The process.
    pub child: Child,
    /// Its port, which stays reserved while the server is down.
    pub port: Port,
}

/// Why a server does not serve.
#[derive(Debug)]
pub enum NotReady {
    /// Another program listens on its port, or on the port of its cluster bus.
    PortTaken,
    /// It ended for another reason, which its log tells.
    Ended(ExitStatus),
    /// It is not ready in time.
    Late,
}

impl Server {
    /// Starts a server and waits until it serves. `command` makes it for a port; if another program took that port in the meantime, it
    /// is asked for the same server on another one. What the server prints is appended to `log`.
    ///
    /// # Errors
    /// When the server ends or is not ready within `patience`: a sentence with the end of its log.
    pub fn start(
        log: &Path,
        patience: Duration,
        mut command: impl FnMut(u16) -> Command,
    ) -> Result<Server, String> {
        for _ in 0..PORTS_MAX {
            let port = Port::free();
            let mut command = command(port.number());
            let from = log.metadata().map_or(0, |log| log.len());
            let child = spawn(&mut command, log)?;
            let mut server = Server { child, port };
            match wait_until_ready(&mut server.child, log, from, patience) {
                Ok(()) => return Ok(server),
                Err(NotReady::PortTaken) => {}
                Err(NotReady::Ended(status)) => {
                    return Err(format!("{command:?} ended with {status}:\n{}", text_from(log, from)));
                }
                Err(NotReady::Late) => {
                    return Err(format!(
                        "{command:?} is not ready after {} s:\n{}",
                        patience.as_secs(),
                        text_from(log, from)
                    ));
                }
            }
        }
        Err(format!("each of {PORTS_MAX} free ports was taken before a server could have it"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Starts a process whose output is appended to `log`.
///
/// # Errors
/// When there is no such program, or no such folder.
pub fn spawn(command: &mut Command, log: &Path) -> Result<Child, String> {
    let open = || File::options().create(true).append(true).open(log);
    let file = open().and_then(|file| Ok((file.try_clone()?, file)));
    let (out, err) = file.map_err(|error| format!("cannot write {}: {error}", log.display()))?;
    command.stdout(out).stderr(err);
    command.spawn().map_err(|error| format!("{command:?} does not start: {error}"))
}

/// Waits until a server says in its log, behind the first `from` bytes, that it is ready. A connection would not tell: it may be
/// another program that answers on that port.
///
/// # Errors
/// Why it is not.
pub fn wait_until_ready(
    child: &mut Child,
    log: &Path,
    from: u64,
    patience: Duration,
) -> Result<(), NotReady> {
    let begun = Instant::now();
    loop {
        // Asked first: what a process that has ended wrote is all there then.
        let ended = child.try_wait().ok().flatten();
        let said = text_from(log, from);
        match ended {
            Some(_) if said.contains("Address already in use") => return Err(NotReady::PortTaken),
            Some(status) => return Err(NotReady::Ended(status)),
            None if said.contains("Ready to accept connections") || said.contains("Sentinel ID is") => {
                return Ok(());
            }
            None if begun.elapsed() > patience => return Err(NotReady::Late),
            None => std::thread::sleep(LOOK_EVERY),
        }
    }
}

/// The text of a file behind its first `from` bytes; nothing where there is no file.
fn text_from(path: &Path, from: u64) -> String {
    let read = || -> std::io::Result<Vec<u8>> {
        let mut file = File::open(path)?;
        file.seek(SeekFrom::Start(from))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    String::from_utf8_lossy(&read().unwrap_or_default()).into_owned()
}
