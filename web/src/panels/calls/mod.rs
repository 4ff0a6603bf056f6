//! What each call of a client went through: lanes of writes and reads under the stage's drawing, the code beside it, and "Why?" of a call.
#[cfg(test)]
mod cause_tests;
pub mod code;
pub mod labels;
pub mod lanes;
pub mod plan;
pub mod story;
#[cfg(test)]
mod tests;
pub mod view;
pub mod why;
pub mod words;

/// The call that the visitor has selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Picked {
    /// The number of its client in the world.
    pub client: u32,
    /// Its number among that client's calls.
    pub number: u64,
    /// Whether its "Why?" is open.
    pub why: bool,
}
