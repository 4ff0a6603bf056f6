//! The header line `cost-model`, and the model of a scenario without it.
//!
//! Recordings from before that line existed need model 1 to keep their hashes. So a recording without the line has model 1, every recording
//! is written with it, and other scenarios have the newest model.

use crate::cost::CostModel;
use crate::sim::drivers::scenario::{Command, Condition, Head, Scenario, TimeCommand, TimedCommand, When};

/// [`Head`] cannot grow, so the line is a [`Head::Cpu`] of this kind of work.
pub(crate) const WORK: &str = "cost-model";

/// Returns the model with a number.
pub(crate) fn numbered(number: u64) -> Result<CostModel, String> {
    u32::try_from(number).ok().and_then(CostModel::numbered).ok_or_else(|| {
        format!("there is no cost model {number}: use 1 or 2, or open the scenario where it was recorded")
    })
}

impl Scenario {
    /// Whether it depends on the exact order of events. A link has no `engine` line, and users may delete `expect hash`.
    fn is_recording(&self) -> bool {
        let is_exact = |step: &TimedCommand| match &step.what {
            _ if matches!(step.when, When::Exact { .. }) => true,
            Command::Time(TimeCommand::RunUntil { event, .. }) => event.is_some(),
            Command::Expect(expect) => matches!(expect.what, Condition::Hash { .. }),
            _ => false,
        };
        self.engine.is_some() || self.steps.iter().any(is_exact)
    }

    /// Returns the model that it has if its text names none.
    pub(crate) fn implied_cost_model(&self) -> CostModel {
        // No recording from before model 2 declares a machine.
        let is_old =
            self.is_recording() && self.setup.nodes.iter().all(|node| node.machine() == Default::default());
        if is_old { CostModel::Original } else { CostModel::default() }
    }

    /// Returns the line `cost-model`, unless the text can do without it.
    pub(crate) fn cost_model_line(&self) -> Option<Head> {
        let model = self.setup.cpu.model();
        let is_needed = self.is_recording() || model != CostModel::default();
        is_needed.then(|| Head::Cpu { work: WORK.to_owned(), ns: model.number().into() })
    }
}
