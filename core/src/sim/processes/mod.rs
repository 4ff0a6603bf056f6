//! Processes.

pub(crate) mod address;
pub(crate) mod blocked;
pub(crate) mod formed;
pub(crate) mod lookup;
pub mod memory;
pub(crate) mod named_masters;
pub mod nodes;
pub mod process;
pub mod program;
pub mod size;
#[doc(hidden)]
pub mod startup;
pub mod supervisor;
pub mod zones;
