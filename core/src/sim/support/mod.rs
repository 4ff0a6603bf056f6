//! Support.

pub mod chunks;
pub mod histogram;
pub(crate) mod shared;
pub(crate) mod text;
pub(crate) mod units;
