//! Plays the lessons in static/lessons and tests/stored. `VITRINE_LESSON=slots` selects one of the former.
//!
//! These tests take longer than all of the session's own, so they are a crate of their own.

mod lessons;
mod paces;
mod stored;
