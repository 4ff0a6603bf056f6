//! Applies the signals of a runbook to its rehearsal, and reports a server that had to be killed.

use crate::rehearsal::Rehearsal;
use crate::shell::Shell;
use crate::words::time;
use std::ops::Deref;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::{Life, World};
use vitrine_experiment::scale::size;
use vitrine_machine::processes::{Event, Processes, has_process};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::Run;

impl Processes for Shell {
    const IS_INTERACTIVE: bool = false;

    fn simulation(&self) -> impl Deref<Target = World> {
        &self.rehearsal.world
    }

    fn apply_step(&mut self, ops: &[Op]) -> Run<()> {
        self.rehearsal.begin_step();
        ops.iter().try_for_each(|op| self.rehearsal.act(op.clone()).map(drop))
    }

    async fn wait_for_exit(&mut self, node: NodeId, limit_us: u64) -> Run<bool> {
        self.rehearsal.wait_until(limit_us, |world| !has_process(world, node)).await
    }

    fn misses_sigterm(&self, node: NodeId) -> bool {
        self.rehearsal.container(node).misses_sigterm
    }

    /// The setup does not tell, so the check trusts the name that the script uses.
    fn sentinel_program(&self) -> &'static str {
        if self.rehearsal.mentions("redis-sentinel") { "redis-sentinel" } else { "redis-server" }
    }

    fn report(&mut self, event: Event<'_>) {
        match event {
            Event::NotRunning(node) => {
                self.rehearsal.record_output(&format!("{} is not running.", self.rehearsal.name(node)), 1);
            }
            // The line's changes show what the signal has done.
            Event::Signaled { .. } => {}
            Event::GraceExpired { node, grace_us } => report_killed(&mut self.rehearsal, node, grace_us),
            Event::Finished => self.rehearsal.observe(),
        }
    }
}

fn report_killed(rehearsal: &mut Rehearsal, node: NodeId, grace_us: u64) {
    let world = &rehearsal.world;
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
    let advice = if rehearsal.container(node).misses_sigterm {
        "It is not PID 1 of its container, so it gets no SIGTERM. Start it with `exec`, or send it `SHUTDOWN`."
    } else {
        advice
    };
    rehearsal.add_finding(Level::Warning, Topic::Process, text, advice);
}
