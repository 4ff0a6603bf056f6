//! "Check my runbook": runs an operator's commands on a copy of a world, under load, and reports the result
//! of each line (docs/RUNBOOK.md).
//!
//! ```text
//! text ── read ──→ statements ── shell ──→ tools: redis-cli, systemctl, rm … ──→ rehearsal ──→ judge ──→ Report
//!                                                                             (world, time)
//! ```
//!
//! The `judge` looks for harm while the lines run. `goals` then checks what the runbook has achieved, from the
//! settled servers and the `journal`.
//!
//! `coverage` counts the commands that ran and lists those that did not. `runs` repeats the check with
//! different timing and keeps the worst report. `audit` then compares failure audits before and after.
//!
//! A module imports only from those below it, in the order of `tests/layers.rs`. So the state of `judge` is in
//! `observed`, and that of `tools` in `workspace`. Their code adds methods to `Rehearsal`, and to the parts of
//! `Shell` in `tools::parts`.
//!
//! Nothing is really executed: every command is translated into simulator actions, so a run is also a
//! scenario.
//!
//! The shell uses `async` because a script waits inside loops and functions while the page must stay
//! responsive. There is no runtime: [`Check::poll`] polls a single future, which yields every few events.

mod audit;
mod containers;
mod coverage;
mod dataset;
mod declarations;
mod error;
mod example;
mod findings;
mod goals;
mod inputs;
mod journal;
mod judge;
mod observed;
mod plan;
mod programs;
mod read;
mod rehearsal;
#[cfg(test)]
#[path = "tests/mod.rs"]
mod runbook_tests;
mod runs;
mod script;
mod secrets;
mod shell;
mod snapshots;
mod stand_ins;
mod tools;
mod variation;
mod verdict;
mod words;
mod workspace;

pub use error::CheckError;
pub use example::example;
pub use read::LINES_MAX;
pub use verdict::qualify;

use audit::Conclusion;
use rehearsal::Control;
use std::rc::Rc;
use vitrine_core::sim::model::Gaps;
use vitrine_core::sim::world::World;
use vitrine_experiment::task::Task;
use vitrine_import::incoming::Originals;
use vitrine_report::runbook::{Inputs, Pace, Progress, Report};

/// A running check.
pub struct Check {
    run: Option<Task<'static, Report>>,
    auditing: Option<Auditing>,
    control: Rc<Control>,
}

/// The failure audits that follow the runs.
struct Auditing {
    /// The report of the runs.
    report: Report,
    audits: Task<'static, Conclusion>,
}

impl Check {
    /// Starts checking a runbook on a copy of a world.
    ///
    /// # Errors
    /// The text is too long or has no command, or the inputs are invalid for it.
    pub fn new(world: &World, text: &str, inputs: Inputs) -> Result<Check, CheckError> {
        Check::with_originals(world, Originals::default(), text, inputs)
    }

    /// Like [`Check::new`], for a world that was imported from these files.
    ///
    /// # Errors
    /// The same as for [`Check::new`].
    pub fn with_originals(
        world: &World,
        originals: Originals,
        text: &str,
        inputs: Inputs,
    ) -> Result<Check, CheckError> {
        inputs::validate(&inputs)?;
        if let Some(goal) = &inputs.goal {
            goals::validate(goal, world)?;
        }
        let runbook = read::read(text, &inputs)?;
        let inputs = Inputs { pace: inputs.pace.or(Some(Pace::of(text))), ..inputs };
        let gaps = world.manifest().into_iter().flat_map(|it| it.gap_sites.iter().zip(&it.gaps));
        let dormant =
            gaps.filter(|(site, _)| site.needs_new_pod).map(|(site, gap)| (site.name.clone(), gap.clone()));
        let control = Rc::new(Control {
            originals: Rc::new(originals),
            dormant_gaps: Vec::from_iter(dormant).into(),
            ..Control::default()
        });
        let run = runs::check(world.clone(), Rc::new(runbook), Rc::new(inputs), control.clone());
        Ok(Check { run: Some(Task::new(run)), auditing: None, control })
    }

    /// Advances the check by a few events. Returns the report once, when the check finishes.
    pub fn poll(&mut self) -> Option<Report> {
        // Secrets are hidden last, so that no verdict depends on them.
        let mut report = self.advance()?;
        secrets::hide(&mut report, &self.control.secrets.take());
        Some(report)
    }

    /// Polls the runs, and then the failure audits if the runs have left a history to review.
    fn advance(&mut self) -> Option<Report> {
        if let Some(Auditing { report, audits }) = &mut self.auditing {
            let conclusion = if self.control.stop.get() { Conclusion::stopped() } else { audits.poll()? };
            conclusion.add_to(report);
            return self.auditing.take().map(|auditing| auditing.report);
        }

        let report = self.run.as_mut()?.poll()?;
        self.run = None;
        let Some(history) = self.control.history.take() else { return Some(report) };
        let audits = Task::new(audit::review(history, self.control.clone()));
        self.auditing = Some(Auditing { report, audits });
        None
    }

    /// Returns the setup's gaps that cannot have affected the finished check, because no run did what they are
    /// about.
    #[doc(hidden)]
    pub fn irrelevant_gaps(&self) -> Gaps {
        self.control.dormant_gaps.borrow().iter().map(|(_, gap)| gap.clone()).collect()
    }

    /// Stops the check early. The report follows, and covers the lines that have run.
    pub fn stop(&self) {
        self.control.stop.set(true);
    }

    /// Returns the current progress.
    pub fn progress(&self) -> Progress {
        self.control.progress.get()
    }
}
