//! The simulator: a deterministic world that runs many [`Node`](crate::node::Node)s in virtual time.
//!
//! # For tests
//!
//! - [`testbed`] has servers for the tests of other programs. Start with [`testbed::Servers`] or [`Testbed`].
//! - [`Scenario`] is a whole test as text: [`Scenario::parse`] reads it, and [`Scenario::run`] returns its [`scenario::Outcome`].
//!
//! # Internals
//!
//! All other modules and re-exports on this page are for tools that drive or display a simulation. A test does not need them.
//!
//! [`world::World`] is the whole of it: a queue of events (`queue`), processes with their [`program`]s and clocks ([`process`], `clock`), disks with a page
//! cache ([`disk`]), a network with TCP ([`net`], [`tcp`]), clients ([`client`]: plain ones, [`terminal`]s, the operator that
//! [`form`]s a cluster), what can be done to it ([`fault`]), what happened ([`trace`]), how it looks ([`view`]), where every
//! acknowledged write is ([`ledger`]) and whether what must hold does ([`check`]). A [`timeline::Timeline`] owns a world and can
//! take it back to any instant; a [`testbed::Testbed`] serves the tests of other programs. [`World::peek`] asks a node something without touching the run, and
//! [`World::hand_over`] gives its state to a real server.
//!
//! Faults act on the boundary of a node alone ([`crate::host`]): on messages, disk operations, time and process life.

// A released name. Every build has workloads, ledger and checkers.
#[doc(hidden)]
pub const LAB: bool = true;

mod clients;
mod compat;
mod drivers;
mod machines;
mod model;
mod observers;
mod platforms;
mod processes;
mod support;
pub mod world;

pub use clients::terminal::{TermKind, TermLine};
pub use clients::workload::Workload;
pub use clients::{app, client, form, slot_move, terminal, workload};
pub use compat::setup::{NodeSetup, Setup};
pub use compat::{marks, sentinels, setup, versions};
pub use drivers::scenario::Scenario;
pub use drivers::testbed::Testbed;
pub use drivers::timeline::Timeline;
pub use drivers::{scenario, sweep, testbed, timeline};
pub use machines::disk::{ChangeKind, DurableChange, Unsynced};
pub use machines::trace::{Life, TraceKind, TraceRecord};
pub use machines::{disk, net, tcp, trace};
pub use model::fault::{
    Action, ActionRecord, Delay, Direction, EioOn, Fault, FaultEntry, Link, Scope, Shape, Target,
};
pub use model::{fault, files, machine};
pub use observers::view::WorldView;
pub use observers::{calls, check, ledger, obstacle, users, view};
#[cfg(feature = "kubernetes")]
#[doc(hidden)]
pub use platforms::kubernetes;
pub use processes::program::ProgramKind;
pub use processes::{memory, nodes, process, program, size, startup, supervisor, zones};
pub use support::{chunks, histogram};
pub use world::{Progress, Step, StepKind, World};
pub use world::{handover, recorder};
