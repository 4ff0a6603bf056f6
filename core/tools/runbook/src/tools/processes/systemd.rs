//! Runs a runbook's `systemctl` and `service`.
//!
//! A unit name such as `redis-server` or `redis@7001` is resolved to nodes on the current machine. Disabled
//! units are recorded in the journal.

use super::machines::Until;
use crate::shell::Shell;
use crate::shell::output::Output;
use crate::workspace::hosts::resolve_each;
use vitrine_machine::processes::{UnitCommand, Units, Verb};
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::{Halt, Run};

/// The status of `start` for a unit that does not exist.
const NOT_INSTALLED: i32 = 5;

impl Units for Shell {
    async fn start_units(&mut self, command: &UnitCommand<'_>, nodes: &[NodeId]) -> Run {
        self.installer().choose_program(nodes, &command.units.join(" "))?;
        self.servers().start(nodes, Until::Loaded).await
    }

    fn run_unmodeled(&mut self, command: &UnitCommand<'_>, nodes: &[NodeId]) -> Run {
        match command.word.as_str() {
            "disable" if !nodes.is_empty() => {
                let text = "After `systemctl disable`, the server does not start at the next boot. The check does not simulate that.";
                self.rehearsal.assume(Topic::Script, text, "");
                Ok(0)
            }
            _ if command.verb == Verb::Configure => {
                self.rehearsal.record_output("This starts and stops nothing.", 1);
                Ok(0)
            }
            word @ ("cat" | "list-units" | "list-unit-files" | "show") => {
                self.print_unknown(&format!("systemctl {word}"))
            }
            "is-enabled" if !nodes.is_empty() && !self.rehearsal.mentions("disable") => {
                self.rehearsal.assume(Topic::Script, "The check assumes that the unit is enabled.", "");
                self.print(if command.is_quiet() { "" } else { "enabled\n" })
            }
            _ => Err(command.refusal().into()),
        }
    }
}

impl Shell {
    pub(in crate::tools) async fn systemctl(&mut self, name: &str, args: &[String]) -> Run {
        let command = UnitCommand::parse(name, args)?;
        let word = command.word.as_str();
        if matches!(word, "reboot" | "poweroff") {
            return self.power_off_or_reboot(word, &[]).await;
        }

        let (nodes, unknown) =
            resolve_each(&self.rehearsal, &command.units, |it| self.machines().nodes_for_unit(it));
        for &node in &nodes {
            match word {
                "disable" => self.rehearsal.journal.disabled_units.insert(node, self.rehearsal.line),
                "enable" => self.rehearsal.journal.disabled_units.remove(&node),
                _ => None,
            };
        }
        if matches!(command.verb, Verb::Start | Verb::Restart)
            && let Some(failure) =
                self.servers().fail_if_removed(&nodes, &command.units.join(" "), NOT_INSTALLED)
        {
            return failure;
        }

        // These verbs neither change nor report a process, so their units need not be servers.
        let takes_any_unit =
            command.verb == Verb::Configure || matches!(word, "cat" | "list-units" | "list-unit-files");
        let status = command.run(self, &nodes).await;
        if takes_any_unit || matches!(status, Err(Halt::Over(_))) { status } else { unknown.and(status) }
    }
}
