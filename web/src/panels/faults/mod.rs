//! The Break card, the context menus and the list of active faults. [`crate::state::faults`] defines their entries.

pub mod active;
pub mod card;
#[cfg(test)]
mod login_tests;
pub mod menu;
mod targets;
