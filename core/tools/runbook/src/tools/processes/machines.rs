//! Simulates the commands that start and stop servers and machines: `kill`, `ps`, `reboot`
//! and `sync`. systemctl and Docker use its `start` and `send_signal` too.
//!
//! Each command finds its nodes, applies simulator actions to them, and returns an exit status. A
//! *supervisor* is what restarts a server, such as systemd or Docker. `begin_step` makes the current line
//! responsible for what follows.

use super::supervisors::{Grace, Sender};
use crate::shell::Shell;
use crate::tools::docker::volumes::data_mount;
use crate::words::{clipped, time};
use crate::workspace::hosts::{has_process, resolve_nodes};
use vitrine_core::sim::Life;
use vitrine_core::sim::machine::RestartPolicy;
use vitrine_core::sim::model::{FaultKind, MountSource, Op};
use vitrine_core::sim::world::World;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// How long systemd waits for a start, and for a stop before SIGKILL, in microseconds.
pub const SYSTEMD_US: u64 = 90 * SECOND_US;
/// How long a machine is off when it reboots, in microseconds.
const REBOOT_US: u64 = 30 * SECOND_US;

/// Substrings of the names of units and programs that are named after Redis but are not servers.
const NOT_SERVERS: &str =
    "exporter .timer .socket backup commander insight proxy tunnel redis-cli valkey-cli benchmark";

/// How long a command that starts a server blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Until {
    Started,
    Loaded,
}

impl Shell {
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

    /// Starts the nodes that are not running. With [`Until::Loaded`], blocks until they have loaded their data, as
    /// systemd does.
    pub(in crate::tools) async fn start(&mut self, nodes: &[NodeId], until: Until) -> Run {
        self.rehearsal.begin_step();
        for &node in nodes {
            let name = self.rehearsal.name(node);
            if has_process(&self.rehearsal.world, node) {
                self.rehearsal.record_output(&format!("{name} is already running."), 1);
            } else {
                // A tmpfs mount is empty at each start (https://docs.docker.com/engine/storage/tmpfs/).
                if data_mount(self.rehearsal.container(node))
                    .is_some_and(|it| it.source == MountSource::Memory)
                {
                    self.remove_data(node)?;
                }
                self.rehearsal.containers.removed.remove(&node);
                self.check_dir_change(node);
                self.record_start(node);
                self.rehearsal.check_directives(node);
                self.release_huge_pages(node)?;
                self.rehearsal.act(Op::Start { node: name })?;
            }
        }

        self.rehearsal.advance(crate::tools::START_US).await?;
        let is_loaded = |world: &World| {
            nodes.iter().filter_map(|&node| world.node_at(node)).all(|server| !server.status().loading)
        };
        let waits = until == Until::Loaded;
        if !self.rehearsal.wait_until(if waits { SYSTEMD_US } else { 0 }, is_loaded).await? && waits {
            let text = format!(
                "The server needs more than {} to load, which is systemd's default limit.",
                time(SYSTEMD_US)
            );
            let advice = "The check assumes `TimeoutStartSec=infinity` in the unit. Without it, systemd kills the server.";
            self.rehearsal.add_finding(Level::Warning, Topic::Process, text, advice);
            self.rehearsal.wait_until(self.rehearsal.work_us(), is_loaded).await?;
        }

        self.rehearsal.observe();
        Ok(i32::from(!nodes.iter().all(|&node| has_process(&self.rehearsal.world, node))))
    }

    /// Sends a signal to the nodes that have a process. The status is 1 if none has.
    pub(in crate::tools) fn signal(&mut self, nodes: &[NodeId], signal: &str) -> Run {
        self.send_signal(nodes, signal, Sender::Operator)
    }

    /// Like [`Shell::signal`]. If the sender is the nodes' supervisor, it does not restart them.
    pub(in crate::tools) fn send_signal(&mut self, nodes: &[NodeId], signal: &str, sender: Sender) -> Run {
        let mut status = 1;
        for &number in nodes {
            let Some(entry) = self.rehearsal.world.node_entry(number) else { continue };
            let node = entry.name;
            if !entry.process.has_process() {
                self.rehearsal.record_output(&format!("{node} is not running."), 1);
                continue;
            }
            status = 0;
            let action = match signal.to_uppercase().trim_start_matches("SIG") {
                "TERM" | "15" | "INT" | "2" => {
                    // Docker signals only PID 1 (https://docs.docker.com/reference/cli/docker/container/stop/).
                    if sender == Sender::Supervisor && self.rehearsal.container(number).misses_sigterm {
                        self.rehearsal.begin_step();
                    } else {
                        self.terminate(number, sender)?;
                    }
                    continue;
                }
                "KILL" | "9" => {
                    self.kill_process(number, sender)?;
                    continue;
                }
                "STOP" | "19" => FaultKind::Pause { node }.now(),
                "CONT" | "18" if entry.process == Life::Paused => Op::Resume { node },
                "CONT" | "18" | "0" | "HUP" | "1" => continue,
                _ => {
                    return Err(format!(
                        "The signal `{signal}` is not supported here. Use TERM, KILL, STOP or CONT."
                    )
                    .into());
                }
            };
            self.rehearsal.begin_step();
            self.rehearsal.act(action)?;
        }
        self.rehearsal.observe();
        Ok(status)
    }

    /// Runs `kill`, `pkill` or `killall`.
    pub(in crate::tools) fn kill(&mut self, name: &str, args: &[String]) -> Run {
        let mut signal = "TERM";
        let mut nodes = Vec::new();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            match arg.strip_prefix('-') {
                Some("s" | "-signal") => signal = args.next().map_or(signal, String::as_str),
                Some("f" | "x") => {}
                Some(named) => signal = named,
                None if name == "kill" => {
                    let node = self
                        .rehearsal
                        .world
                        .present_nodes()
                        .find(|entry| entry.pid.to_string() == arg.trim())
                        .map(|(node, _)| node);
                    nodes.push(node.ok_or_else(|| {
                        format!(
                            "No server has the process ID `{arg}` here. Write `ssh HOST pkill redis-server`."
                        )
                    })?);
                }
                None => nodes.extend(self.nodes_for_unit(arg)?),
            }
        }

        if nodes.is_empty() && !self.expects_failure() {
            self.rehearsal.add_finding(
                Level::Error,
                Topic::Reply,
                format!("`{name}` has no process argument."),
                "The server is not running at this point.",
            );
        }
        self.signal(&nodes, signal)
    }

    /// Runs `ps`, `pgrep` or `pidof`, which see only the servers.
    pub(in crate::tools) fn list_processes(&mut self, name: &str, args: &[String]) -> Run {
        let world = &self.rehearsal.world;
        let nodes = match (name, &self.scope.place) {
            ("ps", Some(place)) => place.nodes.clone(),
            ("ps", None) => (0..world.node_entries().len() as u32).collect(),
            _ => self.nodes_for_unit(args.last().map_or("", String::as_str))?,
        };

        let running = nodes
            .iter()
            .filter_map(|&node| world.node_entry(node))
            .filter(|entry| entry.process.has_process());
        let lines = running.map(|entry| match name {
            "ps" => {
                format!("redis {} 0.1 0.1 0 0 ? Ssl 00:00 0:00 redis-server *:{}\n", entry.pid, entry.port)
            }
            _ => format!("{}\n", entry.pid),
        });
        let text: String = lines.collect();
        let shown = match name {
            "pgrep" if Options::of(args, "").has("c") => format!("{}\n", text.lines().count()),
            "pidof" if !text.is_empty() => text.lines().rev().collect::<Vec<_>>().join(" ") + "\n",
            _ => text.clone(),
        };
        self.print(&shown).map(|_| i32::from(text.is_empty() && name != "ps"))
    }

    /// Shuts down a machine's servers cleanly, and then powers it off. After a reboot they start
    /// automatically, unless their supervisors leave them down.
    pub(in crate::tools) async fn power_off_or_reboot(&mut self, name: &str, args: &[String]) -> Run {
        let nodes = self.current_machine(name)?.nodes;
        let is_reboot = name == "reboot" || Options::of(args, "").has("r");
        if is_reboot && nodes.iter().any(|&node| self.lacks_package(node, "")) {
            return Err("A reboot after the server's package was removed is not simulated. Install and start the new server first.".into());
        }

        self.stop(&nodes, Grace::Usual(SYSTEMD_US)).await?;
        let supervisor =
            |&node: &NodeId| vitrine_experiment::scale::machine(&self.rehearsal.world, node).supervisor;
        let after_boot = if nodes.iter().filter_map(supervisor).all(|it| it.restart == RestartPolicy::Always)
        {
            "starts its servers"
        } else {
            "starts no container that lacks `restart: always` or `unless-stopped`"
        };

        for node in nodes {
            let node = self.rehearsal.name(node);
            self.rehearsal.act(Op::SyncDisk { node: node.clone() })?;
            let power_loss = FaultKind::PowerLoss { node: node.clone(), unsynced: Default::default() };
            self.rehearsal.act(if is_reboot { power_loss.lasting(REBOOT_US) } else { power_loss.now() })?;
            // An active stop fault would keep the server down when the power returns.
            for stop in self.rehearsal.world.faults() {
                if matches!(&stop.fault, FaultKind::Shutdown { node: stopped } | FaultKind::Kill { node: stopped } if *stopped == node)
                {
                    self.rehearsal.act(Op::EndFault { fault: stop.number })?;
                }
            }
        }

        self.reset_kernels()?;
        self.rehearsal.observe();
        if is_reboot {
            self.rehearsal.record_output(
                &format!("The machine is down for {}, and then {after_boot}.", time(REBOOT_US)),
                1,
            );
        }
        // The shutdown closes the ssh session.
        if let Some(scope) = self.login_scopes.pop() {
            self.scope = scope;
        }
        Ok(0)
    }

    /// Runs `sync`, which flushes the disks of the current machine.
    pub(in crate::tools) fn sync(&mut self) -> Run {
        for node in self.scope.place.clone().map(|place| place.nodes).unwrap_or_default() {
            self.rehearsal.act(Op::SyncDisk { node: self.rehearsal.name(node) })?;
        }
        Ok(0)
    }
}
