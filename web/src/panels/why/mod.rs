//! "Why?": the answer in a sentence, and the events that led there.
#[cfg(test)]
pub mod evidence_tests;
#[cfg(test)]
mod tests;
pub mod view;
