//! The scene "pods": a box for each machine, with a card for each pod on it.

pub mod layout;
#[cfg(test)]
mod tests;
pub mod view;
