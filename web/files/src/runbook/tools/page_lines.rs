//! Scenario commands in a runbook: `:crash A1`, `:expect whole within 60s`.

use crate::runbook::shell::Shell;
use crate::runbook::{Level, Run, Topic};
use vitrine_core::sim::Action;
use vitrine_core::sim::scenario::{Command, Expect, TimeCommand, Whom, parse_line, with_exact_names};

impl Shell {
    pub async fn page_line(&mut self, line: &str) -> Run {
        let line = with_exact_names(&self.rehearsal.world, line);
        let command =
            parse_line(&line).map_err(|why| format!("The page does not know this line: {why:#}"))?;
        match command {
            Command::Say { whom: Whom::Node(name), line } => self.prompted(&name, &line).await,
            Command::Say { whom, line } => {
                self.prompted(if whom == Whom::Each { "each" } else { "cluster" }, &line).await
            }
            Command::Expect(expect) => self.expect(&expect).await,
            Command::Time(TimeCommand::RunFor { us }) => self.rehearsal.pass(us).await.map(|()| 0),
            Command::Act(Action::StartApp { .. }) => {
                Err("JavaScript does not run in a check. Use a workload.".into())
            }
            Command::Act(action) => {
                self.rehearsal.pass(super::START_US).await?;
                self.rehearsal.step();
                self.rehearsal.act(action)?;
                self.rehearsal.look();
                Ok(0)
            }
            _ => Err("This line does not work in a runbook. To wait, write `sleep 5`.".into()),
        }
    }

    async fn expect(&mut self, expect: &Expect) -> Run {
        let what = &expect.what;
        let found = if what.is_about_answer() {
            what.judge(&self.connections.answer)
        } else {
            if self.rehearsal.wait(expect.within_us.unwrap_or(0), |world| what.holds(world).is_ok()).await? {
                self.rehearsal.wait(expect.for_us.unwrap_or(0), |world| what.holds(world).is_err()).await?;
            }
            what.holds(&self.rehearsal.world)
        };
        match &found {
            Ok(()) => self.rehearsal.say("It holds.", 1),
            Err(_) if self.conditions > 0 => {}
            Err(why) => self.rehearsal.find(
                Level::Error,
                Topic::Expectation,
                format!("This does not hold: {why}."),
                "",
            ),
        }
        Ok(i32::from(found.is_err()))
    }
}
