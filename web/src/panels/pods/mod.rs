//! The Pods view of the inspector, and the kubectl commands in menus. Only a world with pods loads this code.

pub mod commands;
pub mod view;
pub mod words;
