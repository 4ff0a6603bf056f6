//! The scene "server": memory, the cache of the system, and the disk, from left to right. A command travels right, and a fault takes
//! what stands left of its line. Up to three servers that do not follow each other stand one below the other.
//!
//! In the worker, `vitrine_session::answers::stage::server` reads the keys and the log; each reads a bounded part, however large memory and files are.

pub mod buttons;
pub mod layout;
pub mod places;
pub mod tables;
#[cfg(test)]
mod tests;
pub mod view;
pub mod words;
