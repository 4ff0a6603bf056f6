//! The engine of Vitrine: a Redis-compatible server as a deterministic state machine, and a simulator that runs clusters of it.
//!
//! # In a test
//!
//! A [`sim::Testbed`] is a cluster, a master with replicas or a single server in the test's own process, without a port and without Docker:
//!
//! ```
//! use vitrine_core::sim::testbed::{Options, Shape, Testbed};
//!
//! let mut cluster = Testbed::new(&Options::new(Shape::Cluster { shards: 3, replicas: 1 }))?;
//! cluster.command(None, &["SET", "color", "blue"])?;
//! cluster.line("crash B1")?; // any line of docs/SCENARIO.md
//! cluster.until("role B2 master")?; // some seconds for the cluster, and milliseconds for the test
//! assert_eq!(cluster.command(None, &["GET", "color"])?.as_bytes(), Some(&b"blue"[..]));
//! # Ok::<(), String>(())
//! ```
//!
//! With the feature `redis`, the crate of that name talks to it: `sim::testbed::redis_rs`. A [`sim::Scenario`] is a whole test as a text.
//!
//! # Inside
//!
//! [`node::Node`] is one server. It has no clock, thread, socket, file or entropy of its own: a host feeds it
//! [`host::Input`]s and carries out its [`host::Output`]s. The invariants that hold everywhere stand in ARCHITECTURE.md.

#![warn(clippy::self_named_module_files)]

pub mod sim;

pub use vitrine_node::{
    cluster, command, command_table, config, cost, event, exec, host, node, persist, planted, pubsub,
    replication, resp, rng, sentinel, store,
};
use vitrine_node::{conns, note};

/// Has `cargo test` run the Rust example of that page.
#[cfg(doctest)]
#[doc = include_str!("../../docs/SCENARIO.md")]
struct Scenarios;
