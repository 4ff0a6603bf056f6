//! Drivers.

pub mod scenario;
pub mod sweep;
pub mod testbed;
pub mod timeline;
