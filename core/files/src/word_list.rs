//! Lists of names that are written as one string.

/// Returns whether a word is in a space-separated list.
pub fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known == word)
}
