//! Clients.

pub mod app;
pub mod client;
pub(crate) mod cluster_cli;
pub mod form;
pub mod slot_move;
pub mod terminal;
pub mod workload;
