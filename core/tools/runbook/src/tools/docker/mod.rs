//! Docker and Compose in a runbook.

pub(super) mod compose;
pub(super) mod container_conf;
mod daemon;
pub(super) mod environment;
pub(super) mod helpers;
mod names;
pub(super) mod run;
pub(super) mod volumes;
