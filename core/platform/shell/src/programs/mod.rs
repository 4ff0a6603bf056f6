//! The programs that every host has, and that need no simulation.

pub mod redis;
pub mod signal;
