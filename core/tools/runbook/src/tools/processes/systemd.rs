//! Simulates `systemctl` and `service` in a runbook.
//!
//! A unit name such as `redis-server` or `redis@7001` is resolved to nodes on the current machine. `stop`,
//! `start`, `restart` and `kill` act on their processes, and `status`, `is-active` and `show` describe them.
//! Disabled units are recorded in the journal.

use super::machines::{SYSTEMD_US, Until};
use super::supervisors::Grace;
use crate::shell::Shell;
use crate::workspace::hosts::resolve_each;
use vitrine_core::sim::Life;
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The status of `is-active` and `status` for a unit that does not run.
const NOT_RUNNING: i32 = 3;
/// The status of `start` for a unit that does not exist.
const NOT_INSTALLED: i32 = 5;

/// Returns the `ActiveState` and the `SubState` of a unit.
fn unit_state(life: Option<Life>) -> (&'static str, &'static str) {
    match life {
        Some(Life::Running | Life::Paused) => ("active", "running"),
        Some(Life::Exited { code: 0 } | Life::PowerLost) | None => ("inactive", "dead"),
        Some(_) => ("failed", "failed"),
    }
}

impl Shell {
    pub(in crate::tools) async fn systemctl(&mut self, name: &str, args: &[String]) -> Run {
        let options = Options::of(args, "s signal n lines p property");
        options
            .only(name, "s signal n lines p property value q quiet now l full no-pager no-ask-password")?;
        let (verb, units) = match (name, &options.rest[..]) {
            ("service", [unit, verb]) => (verb.as_str(), std::slice::from_ref(unit)),
            ("systemctl", [verb, units @ ..]) => (verb.as_str(), units),
            _ => return Err("Write `systemctl stop UNIT` or `service UNIT stop`.".into()),
        };

        let (nodes, unknown) = resolve_each(&self.rehearsal, units, |unit| self.nodes_for_unit(unit));
        for &node in &nodes {
            match verb {
                "disable" => self.rehearsal.journal.disabled_units.insert(node, self.rehearsal.line),
                "enable" => self.rehearsal.journal.disabled_units.remove(&node),
                _ => None,
            };
        }

        // Translate the verbs that mean another one, and finish those that affect no process.
        let verb = match verb {
            "reboot" | "poweroff" => return self.power_off_or_reboot(verb, &[]).await,
            "enable" if options.has("now") => "start",
            "disable" | "mask" if options.has("now") => "stop",
            "disable" if !nodes.is_empty() => {
                let text = "After `systemctl disable`, the server does not start at the next boot. The check does not simulate that.";
                self.assume(text, "");
                return Ok(0);
            }
            "enable" | "disable" | "mask" | "unmask" | "daemon-reload" | "reset-failed" => {
                self.rehearsal.record_output("This starts and stops nothing.", 1);
                return Ok(0);
            }
            "cat" | "list-units" | "list-unit-files" => {
                return self.print_unknown(&format!("systemctl {verb}"));
            }
            verb => verb,
        };

        let status = match verb {
            _ if nodes.is_empty() => Err("The unit is missing. Write `systemctl stop redis-server`.".into()),
            "stop" => self.stop(&nodes, Grace::Usual(SYSTEMD_US)).await.map(|()| 0),
            "start" | "restart" => {
                if let Some(failure) = self.fail_if_removed(&nodes, &units.join(" "), NOT_INSTALLED) {
                    return failure;
                }
                if verb == "restart" {
                    self.stop(&nodes, Grace::Usual(SYSTEMD_US)).await?;
                }
                self.choose_program(&nodes, &units.join(" "))?;
                self.start(&nodes, Until::Loaded).await
            }
            "kill" => self.signal(&nodes, options.value("s signal").unwrap_or("TERM")),
            "is-enabled" if !self.mentions("disable") => {
                self.assume("The check assumes that the unit is enabled.", "");
                self.print(if options.has("q quiet") { "" } else { "enabled\n" })
            }
            "status" | "is-active" | "is-failed" | "show" => self.describe_units(verb, &options, &nodes),
            _ => Err(format!(
                "`{name} {verb}` is not supported here. Use stop, start, restart, kill or status."
            )
            .into()),
        };
        unknown.and(status)
    }

    fn describe_units(&mut self, verb: &str, options: &Options<'_>, nodes: &[NodeId]) -> Run {
        let mut text = String::new();
        let mut has_asked_state = Vec::new();
        for &node in nodes {
            let (state, detail) = unit_state(self.process_state(node));
            let pid = self
                .rehearsal
                .world
                .node_entry(node)
                .filter(|_| state == "active")
                .map_or(0, |entry| entry.pid);
            has_asked_state
                .push(verb == "show" || state == if verb == "is-failed" { "failed" } else { "active" });
            let properties: Vec<&str> = options.values("p property").collect();
            let line = match (verb, &properties[..]) {
                ("status", _) if pid > 0 => {
                    format!("     Active: active (running)\n   Main PID: {pid} (redis-server)")
                }
                ("status", _) => format!("     Active: {state} ({detail})"),
                ("show", ["MainPID"]) => pid.to_string(),
                ("show", ["SubState"]) => detail.to_owned(),
                ("show", other) if other != ["ActiveState"] => return self.print_unknown("systemctl show"),
                _ => state.to_owned(),
            };
            let is_named = verb == "show" && !options.has("value");
            text += &if is_named { format!("{}={line}\n", properties[0]) } else { line + "\n" };
        }

        self.print(if options.has("q quiet") && verb.starts_with("is-") { "" } else { &text })?;
        // `status` succeeds if all units match; the other verbs succeed if any does.
        let holds = if verb == "status" {
            !has_asked_state.contains(&false)
        } else {
            has_asked_state.contains(&true)
        };
        Ok(match verb {
            _ if holds => 0,
            "status" | "is-active" => NOT_RUNNING,
            _ => 1,
        })
    }
}
