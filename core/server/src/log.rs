//! Redis's log: the format that tools read (`serverLogRaw`, server.c 7.0.15), to standard output or to the log file.

use chrono::{DateTime, Local};
use std::cell::Cell;
use std::fs::OpenOptions;
use std::io::Write;
use std::path::PathBuf;
use std::rc::Rc;
use vitrine_node::config::{Verbosity, VersionedConfig};
use vitrine_node::host::LogLevel;

fn least(verbosity: Verbosity) -> LogLevel {
    match verbosity {
        Verbosity::Debug => LogLevel::Debug,
        Verbosity::Verbose => LogLevel::Verbose,
        Verbosity::Notice => LogLevel::Notice,
        Verbosity::Warning => LogLevel::Warning,
    }
}

/// Writes log lines.
#[derive(Clone, Debug)]
pub struct Log {
    /// The log file; `None` for standard output.
    file: Option<PathBuf>,
    /// Lines less serious than this are left out; all are if it is `None`. This and `role` are the same for all clones.
    least: Rc<Cell<Option<LogLevel>>>,
    /// The letter beside the process id: `M`aster, `S`lave (replica), `C`hild, which start-up lines have, or `X` for a Sentinel.
    role: Rc<Cell<char>>,
}

impl Log {
    pub fn new(file: Option<PathBuf>, verbosity: Verbosity) -> Log {
        Log { file, least: Rc::new(Cell::new(Some(least(verbosity)))), role: Rc::new(Cell::new('C')) }
    }

    /// Takes over `loglevel`.
    pub fn follow(&self, config: &VersionedConfig) {
        self.least.set((!config.logs_nothing()).then(|| least(config.loglevel)));
    }

    /// The node became a master or a replica.
    pub fn set_role(&self, replica: bool) {
        if self.role.get() != 'X' {
            self.role.set(if replica { 'S' } else { 'M' });
        }
    }

    /// The process is a Sentinel, and stays one.
    pub fn set_sentinel(&self) {
        self.role.set('X');
    }

    /// A line, if it is serious enough.
    pub fn line(&self, level: LogLevel, text: &str) {
        if self.least.get().is_none_or(|least| level < least) {
            return;
        }
        let time: DateTime<Local> = Local::now();
        let stamp = time.format("%d %b %Y %H:%M:%S%.3f");
        let pid = std::process::id();
        self.write(&format!("{pid}:{} {stamp} {} {text}\n", self.role.get(), level.mark()));
    }

    /// Text as it is.
    pub fn write(&self, text: &str) {
        // A log that cannot be written stops nothing, as in Redis. The file is opened anew for each line so that it can
        // be moved away.
        let _ = match &self.file {
            Some(path) => OpenOptions::new()
                .append(true)
                .create(true)
                .open(path)
                .and_then(|mut f| f.write_all(text.as_bytes())),
            None => {
                let mut out = std::io::stdout().lock();
                out.write_all(text.as_bytes()).and_then(|()| out.flush())
            }
        };
    }
}
