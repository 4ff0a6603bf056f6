//! Model.

pub mod fault;
pub mod files;
pub mod machine;
