//! The runbook check with failure audits before and after (docs/RUNBOOK.md).
//!
//! `review` decides which failures to run, `survey` runs them on one world, `worse` and `figures` compare two
//! audits, and `findings` turns the result into findings and remarks of the runbook's report.

mod figures;
mod findings;
mod review;
mod survey;
mod worse;

use findings::Conclusion;
use std::cell::Cell;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use vitrine_core::sim::World;
use vitrine_files::runbook::{self, AuditProgress, Inputs, Progress, Report};

/// The progress of the audits, shared between a check and its future.
type SharedProgress = Rc<Cell<Option<AuditProgress>>>;

/// The audits that follow the runbook's last run.
struct Auditing {
    report: Report,
    conclusion: Pin<Box<dyn Future<Output = Conclusion>>>,
}

/// A running check of a runbook, including what it does to the servers' ability to survive failures.
pub struct Check {
    runbook: runbook::Check,
    wants_audit: bool,
    auditing: Option<Auditing>,
    progress: SharedProgress,
    is_stopped: Cell<bool>,
}

impl Check {
    /// Starts checking a runbook on a copy of a world.
    ///
    /// # Errors
    /// The text is too long or has no command, or the inputs are invalid for it.
    pub fn new(world: &World, text: &str, inputs: impl Into<Inputs>) -> Result<Check, String> {
        let inputs = inputs.into();
        Ok(Check {
            wants_audit: inputs.audit,
            runbook: runbook::Check::new(world, text, inputs)?,
            auditing: None,
            progress: SharedProgress::default(),
            is_stopped: Cell::new(false),
        })
    }

    /// Advances the check by a few events. Returns the report once, when the check finishes.
    pub fn poll(&mut self) -> Option<Report> {
        let Some(auditing) = &mut self.auditing else { return self.poll_runbook() };
        let polled = match self.is_stopped.get() {
            true => Poll::Ready(Conclusion::stopped()),
            false => auditing.conclusion.as_mut().poll(&mut Context::from_waker(Waker::noop())),
        };
        let Poll::Ready(conclusion) = polled else { return None };
        let mut report = self.auditing.take()?.report;
        conclusion.add_to(&mut report);
        Some(report)
    }

    /// Advances the runbook itself. Returns its report if no audit follows.
    fn poll_runbook(&mut self) -> Option<Report> {
        let mut report = self.runbook.poll()?;
        if let Some(history) = self.runbook.take_history() {
            let conclusion = Box::pin(review::review(history, self.progress.clone()));
            self.auditing = Some(Auditing { report, conclusion });
            return None;
        }
        if report.commands.ran > 0 {
            let why = if self.wants_audit { "the runbook did not finish" } else { "it is turned off" };
            report.remarks.push(format!("The failure audit did not run, because {why}."));
        }
        Some(report)
    }

    /// Stops the check early. The report follows, and covers the lines that have run.
    pub fn stop(&self) {
        self.is_stopped.set(true);
        self.runbook.stop();
    }

    /// Returns the current progress.
    pub fn progress(&self) -> Progress {
        Progress { audit: self.progress.get(), ..self.runbook.progress() }
    }
}
