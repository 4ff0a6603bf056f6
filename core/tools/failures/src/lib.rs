//! Tries failures on copies of a world, and finds their causes. The audit tries all of them. The runbook check
//! and on call try a few, through [`retest`].
//!
//! A *world* is one simulation of the user's servers. It first settles into a *baseline*, with one writing
//! client per shard. The *plan* lists the *cases* to try, such as killing A1, and each case runs on its own copy
//! of the baseline. A run yields *symptoms*, such as an outage, and the *grid* merges those with the same cause
//! into a *finding*. A *scenario* reproduces a finding, and a *remedy* is a candidate fix for it.
//!
//! ```text
//! runner ──→ baseline (layout, probes, plan) ──→ attempts ──→ injection ──→ diagnose
//!    │   ──→ scenario, remedy
//!    └── measurements ──→ grid ──→ Report
//! ```
//!
//! A runner uses `async` without a runtime, only to yield every few events. Size-dependent failures are runs too
//! (`incidents.rs`): a save, a full sync, a short break and a hanging resolver.

// Only the tools of this workspace use it.
#![allow(missing_docs)]

mod addresses;
mod attempts;
mod baseline;
mod capacity;
pub mod case;
pub mod cause;
pub mod compare;
mod connections;
pub mod containers;
mod diagnose;
pub mod directives;
pub mod gaps;
pub mod grid;
mod handover;
mod idle;
mod incidents;
mod injection;
mod kubectl;
mod lab;
pub mod limits;
pub mod measurement;
pub mod memory;
mod names;
pub mod plan;
pub mod pods;
mod probe;
mod promotion;
pub mod purpose;
mod reboot;
pub mod remedy;
mod renames;
pub mod retest;
pub mod runner;
#[cfg(test)]
mod scale_tests;
mod scenario;
#[cfg(test)]
mod scenario_tests;
mod shard_failures;
mod symmetry;
mod transactions;
mod trial;

pub use grid::WITHOUT_FAILURE;
pub use probe::client_of;
