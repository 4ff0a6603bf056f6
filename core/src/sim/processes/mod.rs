//! Processes.

pub(crate) mod backlog;
pub(crate) mod blocked;
pub(crate) mod conf;
pub mod faults;
pub(crate) mod formed;
pub(crate) mod hosts;
pub(crate) mod lookup;
pub mod memory;
pub(crate) mod named_masters;
pub mod nodes;
pub(crate) mod origin;
pub mod process;
pub mod program;
pub mod size;
#[doc(hidden)]
pub mod startup;
pub mod supervisor;
pub(crate) mod tape;
pub mod zones;
