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
