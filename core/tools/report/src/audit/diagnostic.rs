//! `Diagnostic`, the common form of everything that an audit reports, whether a run showed it or the input
//! did.

use super::{Fix, Location};
use crate::Verdict;
use serde::{Deserialize, Serialize};

/// The ID of the note that a simulation lacks later fixes.
pub const OLD_MODEL: &str = "old-model";
/// The detail that tells how to state the purpose on the command line. The page replaces it.
#[doc(hidden)]
pub const CACHE_HINT: &str = "If it is only a cache, pass `--purpose cache`.";

/// How bad a finding is, worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// Something is known to be broken.
    Error,
    /// Information is missing that could change the verdict.
    Unknown,
    /// A risk that does not change the verdict.
    Warning,
    /// Information only.
    Note,
}

impl Severity {
    /// Returns its name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Severity::Error => "error",
            Severity::Unknown => "unknown",
            Severity::Warning => "warning",
            Severity::Note => "note",
        }
    }
}

/// What the user knows as a finding. [`super::Finding`] is the released type, and has only the evidence of runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Diagnostic {
    /// Its heading in docs/FINDINGS.md.
    pub id: String,
    /// How bad it is.
    pub severity: Severity,
    /// `None` only for a simulation that has no files.
    pub location: Option<Location>,
    /// What is wrong, in one sentence.
    pub message: String,
    /// Paragraphs on its cause and its remedy.
    pub details: Vec<String>,
    /// A tested change.
    pub fix: Option<Fix>,
    /// The user's reason for accepting it.
    pub accepted: Option<String>,
    /// The runs that showed it, as an index in [`super::Report::findings`].
    pub evidence: Option<u32>,
    /// It needs no attention, so a short report leaves it out.
    pub is_routine: bool,
}

/// Splits a text after its first sentence or line. A period in a code span ends no sentence.
fn split_first_sentence(text: &str) -> (&str, &str) {
    let mut is_code = false;
    for (at, c) in text.char_indices() {
        is_code ^= c == '`';
        if c == '\n' || c == ' ' && !is_code && text[..at].ends_with('.') {
            return (&text[..at], &text[at + 1..]);
        }
    }
    (text, "")
}

impl Diagnostic {
    /// Returns one whose message is the first sentence of `text`.
    pub fn new(id: &str, severity: Severity, text: &str) -> Diagnostic {
        let (message, rest) = split_first_sentence(text);
        Diagnostic {
            id: id.into(),
            severity,
            location: None,
            message: message.into(),
            details: rest.lines().map(|line| line.trim().to_owned()).collect(),
            fix: None,
            accepted: None,
            evidence: None,
            is_routine: false,
        }
    }

    /// Returns a note that a short report leaves out.
    pub fn routine(id: &str, text: &str) -> Diagnostic {
        Diagnostic { is_routine: true, ..Diagnostic::new(id, Severity::Note, text) }
    }

    /// Returns the best verdict that it allows.
    pub fn verdict(&self) -> Verdict {
        match self.severity {
            _ if self.accepted.is_some() => Verdict::Passed,
            Severity::Error => Verdict::Failed,
            Severity::Unknown => Verdict::Incomplete,
            Severity::Warning | Severity::Note => Verdict::Passed,
        }
    }

    /// Returns whether it is an error that the input shows without any simulation.
    pub fn is_input_error(&self) -> bool {
        self.verdict() == Verdict::Failed && self.evidence.is_none()
    }

    /// Returns its severity and its ID: `error[no-restart]`.
    pub fn label(&self) -> String {
        format!("{}[{}]", if self.accepted.is_some() { "accepted" } else { self.severity.name() }, self.id)
    }

    /// Returns its first line in a report.
    pub fn heading(&self) -> String {
        let place = self.location.as_ref().map(|it| format!("{it}: ")).unwrap_or_default();
        format!("{place}{} {}", self.label(), self.message)
    }

    /// Applies `change` to every text that may quote the input, for example to hide a password.
    pub fn rewrite(&mut self, change: &dyn Fn(&str) -> String) {
        if self.evidence.is_none() {
            // What looked like the end of the first sentence may be inside a password.
            let separator = if self.message.ends_with('.') { ' ' } else { '\n' };
            let text = format!("{}{separator}{}", self.message, self.details.join("\n"));
            let new = Diagnostic::new(&self.id, self.severity, &change(text.trim_end()));
            self.message = new.message;
            self.details = new.details;
        } else {
            self.details.iter_mut().for_each(|text| *text = change(text));
        }

        self.accepted = self.accepted.as_deref().map(change);
        if let Some(Fix { title, diffs, gains, costs }) = &mut self.fix {
            let lines = diffs
                .iter_mut()
                .flat_map(|it| it.removed.iter_mut().chain(&mut it.added).chain([&mut it.patch]));
            lines.chain(gains).chain(costs).chain([title]).for_each(|text| *text = change(text));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_that_spans_two_sentences_is_still_hidden() {
        let mut diagnostic = Diagnostic::routine("assumption", "`a. b` prints Dr. No7. Remove it.");
        diagnostic.rewrite(&|text| text.replace("Dr. No7", "…"));
        assert_eq!(diagnostic.message, "`a. b` prints ….");
        assert_eq!(diagnostic.details, ["Remove it."]);
    }
}
