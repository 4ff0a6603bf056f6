//! redis-cli in a runbook: the node that it reaches, and what its replies mean for the report.

pub(super) mod cluster_manager;
pub(super) mod logins;
pub(super) mod node_ids;
pub(super) mod payloads;
pub(super) mod product;
mod prompts;
pub(super) mod rdb_download;
pub(super) mod redis_cli;
pub(super) mod session;
