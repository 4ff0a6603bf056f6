//! The check of a runbook on a session's world.

use vitrine_core::sim::World;
use vitrine_core::sim::model::Gaps;
use vitrine_import::incoming::Originals;
use vitrine_report::runbook::{Inputs, Progress, Report};
use vitrine_runbook::Check;
use vitrine_session::tools::{RunbookCheck, Started};

struct WorldCheck {
    check: Check,
    /// What the world's import could not reproduce.
    gaps: Gaps,
}

pub fn start(world: &World, originals: Originals, text: &str, inputs: Inputs) -> Started<dyn RunbookCheck> {
    let check = Check::with_originals(world, originals, text, inputs).map_err(|error| error.to_string())?;
    Ok(Box::new(WorldCheck { check, gaps: world.gaps() }))
}

impl RunbookCheck for WorldCheck {
    fn poll(&mut self) -> Option<Report> {
        let mut report = self.check.poll()?;
        vitrine_runbook::qualify(&mut report, &self.gaps.clone().without(&self.check.irrelevant_gaps()));
        Some(report)
    }

    fn stop(&self) {
        self.check.stop();
    }

    fn progress(&self) -> Progress {
        self.check.progress()
    }
}
