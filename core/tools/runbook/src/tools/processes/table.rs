//! Finds the nodes that a runbook's `pkill` or `pgrep` means, and reports their failures.
//!
//! The check does not know the real names and titles of the processes. So it does not match a pattern, but looks
//! for a port, a node's name or a kind of server in it, as it does for a unit.

use crate::shell::Shell;
use crate::shell::output::Output;
use crate::tools::parts::Machines;
use crate::words::clipped;
use crate::workspace::hosts::resolve_nodes;
use vitrine_machine::processes::{Event, ProcessError, ProcessTable, Processes, Selector};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::Run;

/// Substrings of the names of units and programs that are named after Redis but are not servers.
const NOT_SERVERS: &str =
    "exporter .timer .socket backup commander insight proxy tunnel redis-cli valkey-cli benchmark";

impl ProcessTable for Shell {
    fn select(&mut self, selector: &Selector<'_>) -> Run<Vec<NodeId>> {
        // The other options depend on the real titles, or on the order in which the real servers started.
        selector.options.only(selector.program, "c f i x s signal")?;
        Ok(self.machines().nodes_for_unit(selector.text)?)
    }

    fn fail_with(&mut self, error: &ProcessError<'_>) -> Run {
        match *error {
            // The real machine has other processes too.
            ProcessError::NoSuchProcess { pid, node: None } => {
                let advice = "Write `ssh HOST pkill redis-server`.";
                return Err(format!("No server has the process ID `{pid}` here. {advice}").into());
            }
            ProcessError::NoSuchProcess { node: Some(node), .. } => self.report(Event::NotRunning(node)),
            ProcessError::NoProcessFound { .. } => {}
            ProcessError::NoOperand { .. } if self.expects_failure() => {}
            ProcessError::NoOperand { program } => self.rehearsal.add_finding(
                Level::Error,
                Topic::Reply,
                format!("`{program}` has no process argument."),
                "The server is not running at this point.",
            ),
            ProcessError::NoPattern { .. } | ProcessError::SeveralPatterns { .. } => {
                return self.fail(error.to_string(), "Pass one pattern, in quotes.", error.status());
            }
        }
        self.print_diagnostic(&error.to_string()).map(|()| error.status())
    }
}

impl Machines<'_> {
    /// Returns the nodes that a systemd unit or a pkill pattern refers to.
    pub(in crate::tools) fn nodes_for_unit(&self, text: &str) -> Result<Vec<NodeId>, String> {
        let is_redis = ["redis", "valkey", "sentinel", ":"].iter().any(|word| text.contains(word))
            || text.parse::<u16>().is_ok();
        if !is_redis || NOT_SERVERS.split(' ').any(|part| text.contains(part)) {
            self.rehearsal.note_unknown(text);
            return Err(format!("`{}` is not a Redis server.", clipped(text, 1)));
        }
        resolve_nodes(&self.rehearsal.world, self.scope.place.as_ref(), text)
    }
}
