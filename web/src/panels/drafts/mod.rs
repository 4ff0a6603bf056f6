//! The list of drafts. [`crate::state::drafts`] stores them.

pub mod view;
