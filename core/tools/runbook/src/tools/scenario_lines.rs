//! Runs the simulator's own commands in a runbook. They start with a colon, as in `:crash A1` or `:expect
//! whole within 60s`, and are written in the scenario language.

use crate::shell::Shell;
use vitrine_core::sim::language::{
    Command, Condition, Console, Expect, Expectation, TimeCommand, Whom, parse_line, with_exact_names,
};
use vitrine_core::sim::model::Op;
use vitrine_report::Level;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;

impl Shell {
    /// Runs one such command, and returns its exit status.
    pub async fn scenario_line(&mut self, line: &str) -> Run {
        let line = with_exact_names(&self.rehearsal.world, line);
        let command = parse_line(&line).map_err(|why| format!("Invalid simulator command: {why:#}"))?;
        match command {
            Command::Say { whom: Whom::Node(name), line } => self.run_prompt_line(&name, &line).await,
            Command::Say { whom, line } => {
                self.run_prompt_line(if whom == Whom::Each { "each" } else { "cluster" }, &line).await
            }
            Command::Expect(expect) => self.expect(&expect).await,
            Command::Time(TimeCommand::RunFor { us }) => self.rehearsal.advance(us).await.map(|()| 0),
            Command::Act(op) => {
                if matches!(op, Op::StartApp { .. }) {
                    return Err("JavaScript does not run in a check. Use a workload.".into());
                }
                self.rehearsal.advance(super::START_US).await?;
                self.rehearsal.begin_step();
                if let Op::Restart { node, .. } | Op::Start { node } = &op
                    && let Some(node) = self.rehearsal.world.node_index(node)
                {
                    self.kernel().release_huge_pages(node)?;
                    self.disks().record_start(node);
                }
                if let Op::StartWorkload { name, workload, .. } = &op {
                    self.rehearsal.track_clients(name, &workload.seeds);
                }
                self.rehearsal.act(op)?;
                self.kernel().reset_kernels()?;
                self.rehearsal.observe();
                Ok(0)
            }
            _ => Err("This line does not work in a runbook. To wait, write `sleep 5`.".into()),
        }
    }

    /// Runs `:expect`. A failure is a finding, unless it is the condition of an `if` or a loop.
    async fn expect(&mut self, expect: &Expect) -> Run {
        self.rehearsal.journal.has_expectations |= self.conditions == 0;
        let what = &expect.what;
        // The slow run adds data and reduces the load, so it cannot have the figures that the user expects.
        let is_figure =
            matches!(what, Condition::Keys { .. } | Condition::Files { .. } | Condition::Load { .. })
                || (what.is_about_answer() && self.connections.has_counted_keys);
        let is_excused = is_figure && self.rehearsal.variation.is_slow() && self.conditions == 0;

        let result = if what.is_about_answer() {
            what.judge(&self.connections.answer)
        } else {
            let mut expectation = Expectation::new(expect.clone(), self.rehearsal.now_us());
            loop {
                if let Some(result) = expectation.poll(&self.rehearsal.world, &Console::new()) {
                    break result;
                }
                let us = expectation.due_us().saturating_sub(self.rehearsal.now_us());
                self.rehearsal.advance(us).await?;
            }
        };
        let result = if is_excused { Ok(()) } else { result };

        match &result {
            Ok(()) => self.rehearsal.record_output("The condition holds.", 1),
            Err(_) if self.conditions > 0 => {}
            Err(why) => self.rehearsal.add_finding(
                Level::Error,
                Topic::Expectation,
                format!("The condition does not hold: {why}."),
                "",
            ),
        }
        Ok(i32::from(result.is_err()))
    }
}
