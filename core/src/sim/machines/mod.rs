//! Machines.

pub(crate) mod clock;
pub(crate) mod content;
pub mod disk;
pub mod net;
pub(crate) mod page;
pub(crate) mod queue;
pub mod tcp;
pub mod trace;
