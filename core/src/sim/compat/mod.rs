//! Compat.

pub(crate) mod manifest;
pub mod marks;
pub mod sentinels;
pub mod setup;
pub mod versions;
