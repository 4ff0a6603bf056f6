//! Docker and Compose in a runbook.

pub(super) mod commands;
pub(super) mod compose;
pub(super) mod container_conf;
pub(super) mod environment;
pub(super) mod helpers;
pub(super) mod run;
pub(super) mod volumes;
