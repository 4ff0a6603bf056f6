//! On-call mode (docs/ON-CALL.md): the learner diagnoses and repairs a broken setup, and is judged by the outcome.
//!
//! ```text
//! text + seed ──→ Incident ──→ Run (world, application, monitoring) ←── moves ── Shift ──→ Screen
//!                                 └─ copies ──→ judge ──→ Verdict ──→ Debrief
//! ```
//!
//! Time passes only through moves, so an [`attempt::Attempt`] is just the text, a seed and a list of lines.
//! Like the audit, this crate uses `async` without a runtime, only to yield every few events.

#![allow(missing_docs)]
#![warn(clippy::too_many_lines)]

pub mod attempt;
pub mod check;
pub mod class;
pub mod debrief;
pub mod desk;
pub mod finding;
pub mod incident;
pub mod judge;
mod moves;
mod run;
pub mod screen;
pub mod shift;
pub mod task;

/// A second, in microseconds.
pub const SECOND_US: u64 = 1_000_000;
