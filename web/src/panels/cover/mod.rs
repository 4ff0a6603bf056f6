//! The card for what a link leads to: the cover of a shared run, or why there is nothing.

pub mod dead_end;
mod line;
pub mod view;
