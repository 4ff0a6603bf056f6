//! Stops and signals a server for a runbook, as its supervisor would.
//!
//! A *supervisor*, such as systemd or Docker, restarts a server that exits, and kills one that stops too
//! slowly. The simulator applies these policies by itself. A command such as `kill` bypasses some of them, so
//! `act_supervised` suspends those for that one action.

use crate::shell::Shell;
use crate::words::time;
use crate::workspace::hosts::has_process;
use vitrine_collections::OrderBy;
use vitrine_core::sim::machine::{Machine, MachineChange, MachinePart, RestartPolicy, Supervisor};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_core::sim::{Life, World};
use vitrine_experiment::scale::{machine, size};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::Run;

/// The longest stop timeout that a supervisor can have, in microseconds.
const NEVER_US: u64 = 86_400 * SECOND_US;

/// How long a stop waits before SIGKILL, in microseconds.
#[derive(Clone, Copy)]
pub enum Grace {
    /// What the command says.
    Given(u64),
    /// The stop timeout of the node's supervisor, or else this default of the program.
    Usual(u64),
}

impl Grace {
    /// Returns the grace period of an option such as `-t`, which is in seconds.
    pub fn of(seconds: Option<usize>, usual_us: u64) -> Grace {
        seconds.map_or(Grace::Usual(usual_us), |it| Grace::Given((it as u64).saturating_mul(SECOND_US)))
    }

    fn us(self, world: &World, node: NodeId) -> u64 {
        match self {
            Grace::Given(us) => us.min(NEVER_US),
            Grace::Usual(us) => machine(world, node).supervisor.map_or(us, |it| it.stop_timeout_us),
        }
    }
}

/// Who sends a signal. A supervisor does not restart a server that it has stopped itself.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Sender {
    Supervisor,
    Operator,
}

impl Shell {
    /// Changes a node's supervisor, applies an action, and restores the supervisor.
    fn act_supervised(
        &mut self,
        node: NodeId,
        action: Option<Op>,
        change: impl Fn(&mut Supervisor),
    ) -> Run<()> {
        let name = self.rehearsal.name(node);
        let original = machine(&self.rehearsal.world, node);
        let mut temporary = original;
        temporary.supervisor.iter_mut().for_each(change);
        let set = |machine: &Machine| {
            let change = MachineChange::to(MachinePart::Supervisor, machine);
            (temporary != original).then(|| Op::SetMachine { node: name.clone(), change })
        };

        self.rehearsal.begin_step();
        for op in [set(&temporary), action, set(&original)].into_iter().flatten() {
            self.rehearsal.act(op)?;
        }
        Ok(())
    }

    /// Sends SIGTERM, with no SIGKILL to follow. If the operator sends it, `restart: always` starts the
    /// server again.
    pub(in crate::tools) fn terminate(&mut self, node: NodeId, sender: Sender) -> Run<()> {
        let supervisor = machine(&self.rehearsal.world, node).supervisor;
        let name = self.rehearsal.name(node);
        let action = if supervisor.is_some_and(|it| it.restart == RestartPolicy::Always)
            && sender == Sender::Operator
        {
            Op::restart(name, None)
        } else {
            FaultKind::Shutdown { node: name }.now()
        };
        self.act_supervised(node, Some(action), |it| it.stop_timeout_us = NEVER_US)
    }

    /// Sends SIGKILL. Docker does not restart a container that it has killed itself.
    pub(in crate::tools) fn kill_process(&mut self, node: NodeId, sender: Sender) -> Run<()> {
        let action = FaultKind::Kill { node: self.rehearsal.name(node) }.now();
        self.act_supervised(node, Some(action), |it| {
            it.restart = if sender == Sender::Supervisor { RestartPolicy::No } else { it.restart }
        })
    }

    /// Cancels the restart that a supervisor has planned for a node that is down.
    fn cancel_restart(&mut self, node: NodeId) -> Run<()> {
        let name = self.rehearsal.name(node);
        if self.rehearsal.world.supervisor_view(&name).is_some_and(|view| view.next_start_us.is_some()) {
            self.act_supervised(node, None, |supervisor| {
                supervisor.restart = RestartPolicy::No;
                supervisor.check = None;
            })?;
        }
        Ok(())
    }

    /// Sends SIGTERM, and SIGKILL to each process that is still running after its grace period.
    pub(in crate::tools) async fn stop(&mut self, nodes: &[NodeId], grace: Grace) -> Run<()> {
        nodes.iter().try_for_each(|&node| self.cancel_restart(node))?;
        self.send_signal(nodes, "TERM", Sender::Supervisor)?;

        let began_us = self.rehearsal.now_us();
        let mut waits: Vec<(u64, NodeId)> =
            nodes.iter().map(|&node| (grace.us(&self.rehearsal.world, node), node)).collect();
        waits.order_by(Ord::cmp);
        for (grace_us, node) in waits {
            let left_us = (began_us + grace_us).saturating_sub(self.rehearsal.now_us());
            if !self.rehearsal.wait_until(left_us, |world| !has_process(world, node)).await? {
                self.report_killed(node, grace_us);
                self.send_signal(&[node], "KILL", Sender::Supervisor)?;
            }
        }

        self.rehearsal.observe();
        Ok(())
    }

    fn report_killed(&mut self, node: NodeId, grace_us: u64) {
        let world = &self.rehearsal.world;
        let is_running = world.node_entry(node).is_some_and(|entry| entry.process == Life::Running);
        let saves = is_running && world.node_at(node).is_some_and(|it| !it.config().save.is_empty());
        let save_time = size(world, node)
            .filter(|_| saves)
            .map(|view| format!(" Its final save takes about {}.", time(view.estimate.save_us)));
        let text = format!(
            "The server did not exit within {}, and was killed.{}",
            time(grace_us),
            save_time.unwrap_or_default()
        );
        let advice = "Allow more time, with `docker stop -t`, `stop_grace_period` or `TimeoutStopSec`: a server \
                      saves its data and waits for its replicas before it exits.";
        let advice = if self.rehearsal.container(node).misses_sigterm {
            "It is not PID 1 of its container, so it gets no SIGTERM. Start it with `exec`, or send it `SHUTDOWN`."
        } else {
            advice
        };
        self.rehearsal.add_finding(Level::Warning, Topic::Process, text, advice);
    }
}
