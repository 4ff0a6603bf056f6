//! The parts of Kubernetes that need no simulator. `vitrine_core::sim::kubernetes` has the kubelet and the controllers, which drive them.
//!
//! - [`manifest`] reads YAML and JSON into the objects that matter to Redis.
//! - [`container`] runs the commands of a container: scripts, redis-cli, and models of the scripts inside common images.
//! - [`kubectl`] is the command, against a [`kubectl::Api`].
//! - [`status`] is what the cluster reports about its pods.
//!
//! Everything here is deterministic and can be cloned at any point, because a world can.

pub mod classes;
pub mod container;
pub mod image;
pub mod kubectl;
pub mod manifest;
pub mod status;

pub use vitrine_shell::path;

/// A second, in microseconds.
pub const SECOND_US: u64 = 1_000_000;
