//! Support.

pub mod chunks;
pub mod histogram;
pub(crate) mod shared;
