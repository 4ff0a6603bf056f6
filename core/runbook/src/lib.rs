//! "Check my runbook": runs an operator's commands on a copy of a world, under load, and reports the result
//! of each line (docs/RUNBOOK.md).
//!
//! ```text
//! text ── read ──→ statements ── shell ──→ tools: redis-cli, systemctl, rm … ──→ rehearsal ──→ judge ──→ Report
//!                                                                             (world, time)
//! ```
//!
//! `coverage` counts the commands that ran and lists those that did not. `runs` repeats the check with
//! different timing and keeps the worst report.
//!
//! Nothing is really executed: every command is translated into simulator actions, so a run is also a
//! scenario.
//!
//! The shell uses `async` because a script waits inside loops and functions while the page must stay
//! responsive. There is no runtime: [`Check::poll`] polls a single future, which yields every few events.

mod coverage;
mod example;
mod inputs;
mod judge;
mod read;
mod rehearsal;
mod report;
mod runs;
mod secrets;
mod shell;
mod snapshots;
mod stand_ins;
#[cfg(test)]
mod tests;
mod tools;
mod verdict;
mod words;

pub use example::example;
pub use inputs::{Inputs, split_arguments};
pub use read::uses_redis_cli;
pub use report::{
    Clients, Commands, Finding, Level, Line, LineState, Need, NeedKind, Report, Section, Topic, Verdict,
};
pub use snapshots::{History, Snapshot};

use crate::shell::{Halt, Run};
use rehearsal::Control;
use serde::{Deserialize, Serialize};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use vitrine_core::sim::scenario::{Command, Scenario, TimeCommand};
use vitrine_core::sim::world::World;

/// The maximum length of a runbook, in bytes.
pub const TEXT_LEN_MAX: usize = 256 << 10;
/// The maximum number of lines in a runbook.
pub const LINES_MAX: usize = 2_000;
/// The title of the scenario that a check produces.
const TITLE: &str = "The runbook";
/// A second, in microseconds.
const SECOND_US: u64 = 1_000_000;

/// How quickly the lines are entered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Pace {
    /// An operator pastes the lines one by one and reads each reply.
    #[default]
    Person,
    /// Each line runs immediately after the previous one.
    Script,
}

/// The progress of a check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The current line, from 1; 0 before the first line and after the last.
    pub line: u32,
    /// The furthest line reached.
    pub reached: u32,
    /// Virtual seconds since the first line.
    pub seconds: u32,
    /// The number of the run, from 0.
    pub run: u32,
    /// The progress of the failure audit, which follows the last run.
    pub audit: Option<AuditProgress>,
}

/// The progress of the failure audits of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditProgress {
    /// What is being audited.
    pub phase: AuditPhase,
    /// The finished runs of the current audit.
    pub done: u32,
    /// All runs of the current audit.
    pub total: u32,
}

/// The phases of a check's failure audit, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AuditPhase {
    /// The servers as the runbook left them.
    After,
    /// The servers before the runbook.
    Before,
    /// Confirming what got worse, and finding the line that caused it.
    Cause,
}

impl AuditPhase {
    /// Returns the text for a progress bar.
    pub fn label(self) -> &'static str {
        match self {
            AuditPhase::After => "Trying failures after the runbook",
            AuditPhase::Before => "Trying failures before the runbook",
            AuditPhase::Cause => "Confirming what got worse",
        }
    }
}

/// A running check, without the failure audit. `vitrine_audit::runbook::Check` adds that.
pub struct Check {
    run: Option<Pin<Box<dyn Future<Output = Report>>>>,
    control: Rc<Control>,
}

impl Check {
    /// Starts checking a runbook on a copy of a world.
    ///
    /// # Errors
    /// The text is too long or has no command, or the inputs are invalid for it.
    pub fn new(world: &World, text: &str, inputs: impl Into<Inputs>) -> Result<Check, String> {
        Check::start(world, text, inputs.into())
    }

    /// Not generic, so that the futures of the check are not compiled in each caller's crate.
    fn start(world: &World, text: &str, inputs: Inputs) -> Result<Check, String> {
        inputs.validate()?;
        let runbook = read::read(text, &inputs)?;
        let control = Rc::new(Control::default());
        let run = runs::check(world.clone(), Rc::new(runbook), Rc::new(inputs), control.clone());
        Ok(Check { run: Some(Box::pin(run)), control })
    }

    /// Advances the check by a few events. Returns the report once, when the check finishes.
    pub fn poll(&mut self) -> Option<Report> {
        let polled = self.run.as_mut()?.as_mut().poll(&mut Context::from_waker(Waker::noop()));
        let Poll::Ready(report) = polled else { return None };
        self.run = None;
        Some(report)
    }

    /// Stops the check early. The report follows, and covers the lines that have run.
    pub fn stop(&self) {
        self.control.stop.set(true);
    }

    /// Returns the current progress.
    pub fn progress(&self) -> Progress {
        self.control.progress.get()
    }

    /// Returns the history of the first run, once. There is none if [`Inputs::audit`] is off, the runbook
    /// changed nothing, or the check ended before the runbook did.
    pub fn take_history(&mut self) -> Option<History> {
        self.control.history.take()
    }
}

/// If a check produced this scenario, returns the virtual time of the runbook's first line, in microseconds.
pub fn start_time_us(scenario: &Scenario) -> Option<u64> {
    let mut steps = scenario.steps.iter().filter(|_| scenario.title == TITLE);
    steps.find_map(|step| match step.what {
        Command::Time(TimeCommand::RunUntil { us, event: None }) => Some(us),
        _ => None,
    })
}
