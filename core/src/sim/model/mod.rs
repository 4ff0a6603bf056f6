//! Model.

pub(crate) mod deployment;
pub mod fault;
pub mod files;
pub(crate) mod hardware;
pub mod machine;
pub(crate) mod observation;
pub(crate) mod op;
pub(crate) mod program;
pub(crate) mod workload;

pub use fault::FaultKind;
pub use op::Op;
