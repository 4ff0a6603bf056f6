//! The files of a runbook: the servers' data and configurations, and the copies that the script makes.

pub(super) mod backups;
pub mod commands;
pub(super) mod copies;
pub(super) mod data_folders;
pub(super) mod disks;
mod edits;
pub(super) mod exports;
mod file_system;
pub(super) mod folders;
pub(super) mod piped_files;
pub(super) mod text;
