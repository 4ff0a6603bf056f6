//! The servers' processes in a runbook: starting, signalling and listing them.

pub(super) mod machines;
pub(super) mod supervisors;
pub(super) mod systemd;
