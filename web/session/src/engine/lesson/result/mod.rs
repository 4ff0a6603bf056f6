//! A result that a learner hands in. Its link holds what was done and when, but no verdict.
//!
//! The [`journal`] notes the learner's moves while the lesson runs. A [`record`] joins them with the actions of the run that led to the end.
//! A [`replay`] does all of it again in a new world, and asks the same judge that ticked the learner's checks.

pub mod journal;
pub mod record;
pub mod replay;
#[cfg(test)]
mod tests;
