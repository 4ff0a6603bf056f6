//! Lets a test over all lessons or many seeds run only some of them, except in the release check.

/// If this variable is set, [`sample`] returns every case.
pub const EXHAUSTIVE: &str = "VITRINE_EXHAUSTIVE";

/// Returns the first case and every `step`th after it. The choice is fixed, so a test gives the same result each time.
pub fn sample<T>(cases: impl IntoIterator<Item = T>, step: usize) -> Vec<T> {
    let is_exhaustive = std::env::var_os(EXHAUSTIVE).is_some();
    cases.into_iter().step_by(if is_exhaustive { 1 } else { step }).collect()
}

#[test]
fn a_sample_is_whole_only_on_request() {
    let expected = if std::env::var_os(EXHAUSTIVE).is_some() { vec![0, 1, 2, 3] } else { vec![0, 3] };
    assert_eq!(sample(0..4, 3), expected);
}
