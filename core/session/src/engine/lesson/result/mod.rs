//! A result that a learner submits. Its link holds the moves and their times, but no verdict.
//!
//! The [`journal`] records the learner's moves during the lesson. A [`record`] combines them with the actions
//! of the final branch. A [`replay`] repeats everything in a new world, with the same judge that evaluated
//! the learner's checks.

pub mod journal;
pub mod record;
pub mod replay;
#[cfg(test)]
mod tests;
