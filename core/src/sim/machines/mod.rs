//! Machines.

pub(crate) mod clock;
pub(crate) mod content;
pub mod disk;
pub(crate) mod lanes;
pub mod net;
pub(crate) mod page;
pub(crate) mod queue;
pub mod tcp;
pub mod trace;
