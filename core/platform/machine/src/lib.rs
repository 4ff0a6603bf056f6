//! The programs of a simulated Unix machine that act on a simulation.

// Only the crates of this workspace use it, and no host is `Send`.
#![allow(async_fn_in_trait)]

pub mod docker;
pub mod processes;
