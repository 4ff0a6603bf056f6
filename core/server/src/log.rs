//! Redis's log: the format that tools read (`serverLogRaw`, server.c 7.0.15), to standard output or to the log file.

use chrono::{DateTime, Local};
use std::cell::Cell;
use std::fs::OpenOptions;
use std::io::Write;
use std::path::PathBuf;
use std::rc::Rc;
use vitrine_node::config::{Verbosity, VersionedConfig};
use vitrine_node::host::LogLevel;

/// Values of `log-format`.
const LOGFMT: i32 = 1;
const JSON: i32 = 2;
/// By the value of `log-timestamp-format`: legacy, iso8601, milliseconds.
const TIME_FORMATS: [&str; 3] = ["%d %b %Y %H:%M:%S%.3f", "%Y-%m-%dT%H:%M:%S%.3f%:z", "%s%3f"];

fn role_name(letter: char) -> &'static str {
    match letter {
        'X' => "sentinel",
        'C' => "RDB/AOF",
        'S' => "replica",
        _ => "primary",
    }
}

fn level_name(level: LogLevel) -> &'static str {
    match level {
        LogLevel::Debug => "debug",
        LogLevel::Verbose => "info",
        LogLevel::Notice => "notice",
        LogLevel::Warning => "warning",
    }
}

fn json_escaped(letter: char) -> String {
    match letter {
        '"' | '\\' => format!("\\{letter}"),
        ..' ' => format!("\\u{:04x}", u32::from(letter)),
        _ => letter.into(),
    }
}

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
    /// `log-format` and `log-timestamp-format`, also shared.
    formats: Rc<Cell<(i32, usize)>>,
}

impl Log {
    pub fn new(file: Option<PathBuf>, verbosity: Verbosity) -> Log {
        Log {
            file,
            least: Rc::new(Cell::new(Some(least(verbosity)))),
            role: Rc::new(Cell::new('C')),
            formats: Rc::default(),
        }
    }

    /// Takes over `loglevel` and the formats.
    pub fn follow(&self, config: &VersionedConfig) {
        self.least.set((!config.logs_nothing()).then(|| least(config.loglevel)));
        self.formats.set((config.newer.log_format.0, config.newer.log_timestamp_format.0 as usize));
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
        let (pid, role) = (std::process::id(), self.role.get());
        let (format, time_format) = self.formats.get();
        let time: DateTime<Local> = Local::now();
        let stamp = time.format(TIME_FORMATS[time_format]);
        let (role_name, level_name) = (role_name(role), level_name(level));
        self.write(&match format {
            LOGFMT => {
                let text = text.replace('"', "'").replace(['\n', '\r'], " ");
                format!("pid={pid} role={role_name} timestamp=\"{stamp}\" level={level_name} message=\"{text}\"\n")
            }
            JSON => format!(
                "{{\"pid\":{pid},\"role\":\"{role_name}\",\"timestamp\":\"{stamp}\",\"level\":\"{level_name}\",\"message\":\"{}\"}}\n",
                text.chars().map(json_escaped).collect::<String>()
            ),
            _ => format!("{pid}:{role} {stamp} {} {text}\n", level.mark()),
        });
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
