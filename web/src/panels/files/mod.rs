//! Files that were brought to the page.

pub mod restore;
mod running;
pub mod view;
