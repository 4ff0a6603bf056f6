//! The programs that every host has, and that need no simulation.

pub mod files;
pub mod redis;
pub mod signal;
pub mod text;
pub mod time;
