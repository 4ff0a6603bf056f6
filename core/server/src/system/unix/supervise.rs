//! Tells systemd how far the server is (`supervised`): a unit of `Type=notify` waits for it.

use crate::log::Log;
use sd_notify::NotifyState;
use vitrine_node::config::{Config, Supervised};
use vitrine_node::host::LogLevel;

/// Whether systemd started this process and is to be told.
fn is_wanted(config: &Config) -> bool {
    match config.supervised {
        Supervised::Systemd => true,
        Supervised::Auto => std::env::var_os("NOTIFY_SOCKET").is_some(),
        Supervised::No | Supervised::Upstart => false,
    }
}

fn tell(config: &Config, log: &Log, state: &[NotifyState<'_>]) {
    if !is_wanted(config) {
        return;
    }
    if std::env::var_os("NOTIFY_SOCKET").is_none() {
        log.line(LogLevel::Warning, "systemd supervision error: NOTIFY_SOCKET not found!");
    } else if let Err(error) = sd_notify::notify(state) {
        log.line(LogLevel::Warning, &format!("systemd supervision error: sd_notify: {error}"));
    }
}

/// The server has its data and answers clients.
pub fn ready(config: &Config, log: &Log) {
    let status = if config.replicaof.is_some() {
        "Ready to accept connections in read-only mode. Waiting for MASTER <-> REPLICA sync"
    } else {
        "Ready to accept connections"
    };
    tell(config, log, &[NotifyState::Status(status), NotifyState::Ready]);
}

/// The server has begun to shut down.
pub fn stopping(config: &Config, log: &Log) {
    tell(config, log, &[NotifyState::Stopping]);
}
