//! On-call mode (docs/ON-CALL.md): the learner diagnoses and repairs a broken setup, and is judged by the outcome.
//!
//! ```text
//! text + seed ──→ Incident ──→ Run (world, application, monitoring) ←── moves ── Shift ──→ Screen
//!                                 └─ copies ──→ judge ──→ Judgment ──→ Debrief
//! ```
//!
//! Time passes only through moves, so an attempt is just the text, a seed and a list of lines.
//! Like the audit, this crate uses `async` without a runtime, only to yield every few events.

#![allow(missing_docs)]
#![warn(clippy::too_many_lines)]

pub mod check;
pub mod class;
mod debrief;
pub mod desk;
pub mod finding;
mod judge;
mod moves;
mod run;
mod screen;
pub mod shift;

use vitrine_data::SECOND_US;
