//! The speaker's window: what the audience must not see (docs/TEACHING.md).
//!
//! The page draws into it as into a part of itself, so the window has no program and no state of its own.

mod cue;
pub mod view;
