//! What is wrong with a scenario, in a way that the one who wrote it can mend it: where, what, and what was expected there.

use crate::sim::support::text::nearest;
use serde::{Deserialize, Serialize};
use std::fmt;

/// How many characters of what somebody wrote a message repeats.
const SHOWN_LEN_MAX: usize = 60;
/// How many expected words a message names.
const EXPECTED_SHOWN_MAX: usize = 12;

/// Why a line or a scenario was refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScenarioError {
    /// The line, from 1.
    pub line: u32,
    /// The column in characters, from 1.
    pub column: u32,
    /// What is wrong, in a sentence.
    pub message: String,
    /// What could have stood there.
    pub expected: Vec<String>,
    /// The nearest of them to what stands there, if one is near.
    pub suggestion: Option<String>,
}

impl ScenarioError {
    /// An error at byte `at` of a line.
    pub(crate) fn at(source: &str, at: usize, message: impl Into<String>) -> ScenarioError {
        let before = source.char_indices().take_while(|(i, _)| *i < at).count();
        ScenarioError {
            line: 1,
            column: before as u32 + 1,
            message: message.into(),
            expected: Vec::new(),
            suggestion: None,
        }
    }

    /// The same in another line.
    pub(crate) fn in_line(mut self, line: u32) -> ScenarioError {
        self.line = line;
        self
    }

    /// Says what was expected; `found` is what stood there.
    pub(crate) fn expecting(mut self, mut expected: Vec<String>, found: &str) -> ScenarioError {
        // Several rows may want the same.
        let mut seen = Vec::new();
        expected.retain(|label| {
            !seen.contains(label) && {
                seen.push(label.clone());
                true
            }
        });
        self.suggestion = nearest(found, expected.iter().map(String::as_str)).map(str::to_string);
        self.expected = expected;
        self
    }
}

/// With its place; the alternate form (`{:#}`) without, for a line that stands alone.
impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !f.alternate() {
            write!(f, "line {}, column {}: ", self.line, self.column)?;
        }
        f.write_str(&self.message)?;
        if !self.expected.is_empty() {
            let shown = self.expected.iter().take(EXPECTED_SHOWN_MAX).cloned().collect::<Vec<_>>();
            let more = if self.expected.len() > EXPECTED_SHOWN_MAX { ", …" } else { "" };
            write!(f, "; expected {}{more}", shown.join(", "))?;
        }
        if let Some(suggestion) = &self.suggestion {
            write!(f, "; did you mean `{suggestion}`?")?;
        }
        Ok(())
    }
}

impl std::error::Error for ScenarioError {}

/// What somebody wrote, as a message repeats it: its beginning, without what a terminal would obey.
pub(crate) fn shown(text: &str) -> String {
    let mut out: String = text
        .chars()
        .take(SHOWN_LEN_MAX)
        .map(|c| if c.is_control() { char::REPLACEMENT_CHARACTER } else { c })
        .collect();
    if text.chars().nth(SHOWN_LEN_MAX).is_some() {
        out.push('…');
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_characters() {
        let error = ScenarioError::at("žž crsh", 5, "no").expecting(vec!["crash".into()], "crsh").in_line(3);
        assert_eq!(error.to_string(), "line 3, column 4: no; expected crash; did you mean `crash`?");
    }
}
