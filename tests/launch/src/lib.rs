//! What tests and benchmarks start beside themselves: servers on ports that are theirs ([`port`], [`server`]), and Redis's own
//! programs in the version that the engine is compared with ([`redis`]). [`sample`] chooses how many cases a long test runs.

pub mod port;
pub mod redis;
mod sample;
pub mod server;

pub use port::{Port, TO_BUS};
pub use sample::{EXHAUSTIVE, sample};
pub use server::{NotReady, Server, wait_until_ready};
