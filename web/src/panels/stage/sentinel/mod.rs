//! The scene "sentinel": a Sentinel is an eye, and its pupil is the master that it believes in. The eyes stand above the servers. A cluster
//! in the same world stands beside them, shard by shard.

pub mod eye;
pub mod layout;
#[cfg(test)]
mod tests;
pub mod view;
pub mod words;
