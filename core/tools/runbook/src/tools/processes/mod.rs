//! The servers' processes in a runbook. The programs are those of [`vitrine_machine::processes`].

pub(super) mod machines;
mod signals;
mod systemd;
mod table;
