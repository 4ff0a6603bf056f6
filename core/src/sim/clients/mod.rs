//! Clients.

pub mod app;
pub mod client;
pub(crate) mod cluster_cli;
pub(crate) mod command;
pub mod form;
pub(crate) mod signs;
pub mod slot_move;
pub mod terminal;
pub mod workload;
