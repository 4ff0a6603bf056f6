//! A script's state outside the servers: where it is logged in, its files and its connections.
//!
//! The shell owns this state, and lends it to the parts in `tools`.

pub mod connections;
pub mod files;
pub mod hosts;
pub mod kernels;
pub mod kubectl;
pub mod localhost;
pub mod location;
pub mod upgrades;
