//! Looks things up in the text of the runbook that a `Rehearsal` runs.

use super::Rehearsal;

impl Rehearsal {
    /// Returns whether the runbook's commands contain a word.
    pub fn mentions(&self, word: &str) -> bool {
        self.coverage.runbook.source.iter().any(|line| line.code.contains(word))
    }

    /// Returns the output that was pasted below the current line.
    pub fn pasted_output(&self) -> &str {
        let line = self.coverage.runbook.source.get((self.line as usize).wrapping_sub(1));
        line.map_or("", |line| &line.output)
    }
}
