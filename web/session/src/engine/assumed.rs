//! What the import of a world had to assume. An audit judges the world, so its report has to say how far that is
//! from the user's servers.

use vitrine_audit::{Report, Verdict};
use vitrine_files::gaps::Gaps;

/// The assumptions behind a world; empty if it was not imported.
#[derive(Default)]
pub struct Assumed {
    pub gaps: Gaps,
    /// The notes of the import. Unlike gaps, they last only until a reload.
    pub notes: Vec<String>,
}

impl Assumed {
    /// Adds the assumptions to a report.
    pub fn qualify(&self, mut report: Report) -> Report {
        report.gaps.clone_from(&self.gaps.open);
        report.remarks.extend(self.gaps.remarks().chain(self.notes.iter().cloned()));
        match self.gaps.doubt(report.verdict == Verdict::Failed) {
            Some(doubt) if report.verdict != Verdict::Incomplete => {
                let headline = format!("Incomplete. {}", doubt.text());
                Report { ok: false, verdict: Verdict::Incomplete, headline, ..report }
            }
            _ => report,
        }
    }
}
