//! A copy of a world whose time advances in slices, so that the caller stays responsive.

use crate::SECOND_US;
use crate::health::is_looping;
use vitrine_core::sim::scenario::Host;
use vitrine_core::sim::{Action, Delay, Fault, Link, Target, Workload, World};
use vitrine_files::login::logins_of;
use vitrine_files::scale::restarts_after_kill;
use vitrine_files::yielding::yield_now;

/// The number of events after which a job yields to its caller.
pub const EVENTS_PER_POLL: u64 = 192;
/// The number of events after which a run is abandoned.
const EVENTS_MAX: u64 = 100_000_000;
/// More events than any one instant has.
const INSTANT_EVENTS_MAX: u64 = 100_000;
/// The number of events between two searches for replicas that reconnect in a loop.
const EVENTS_PER_SEARCH: u64 = 2_048;
/// The latency that slows such a loop down, in microseconds.
const THROTTLE_US: u64 = 20_000;
/// How long a command may take.
const REPLY_US: u64 = 60 * SECOND_US;
/// Longer than any run.
const DOWN_US: u64 = 86_400 * SECOND_US;

/// The result of a step. The error says why the run cannot measure anything.
pub type Step<T = ()> = Result<T, String>;

/// A world, and the work that was spent on it.
#[derive(Clone)]
pub struct Lab {
    pub world: World,
    /// The events since the last yield.
    work: u64,
    events: u64,
    /// The faults that [`Lab::throttle`] has added.
    throttles: Vec<Fault>,
}

impl Lab {
    pub fn new(world: World) -> Lab {
        Lab { world, work: 0, events: 0, throttles: Vec::new() }
    }

    pub fn now_us(&self) -> u64 {
        self.world.now_us()
    }

    pub fn name(&self, node: u32) -> String {
        self.world.name_of_host(node).to_owned()
    }

    /// Runs the events that are due now. A scenario's `at` does so before each command, so a run replays exactly only
    /// if none is due when it acts.
    pub fn finish_instant(&mut self) {
        let now_us = self.now_us();
        self.work += self.world.run_until_or_events(now_us, INSTANT_EVENTS_MAX).events;
    }

    /// Executes an action, and the events that follow from it in the same instant.
    pub fn act(&mut self, action: impl Into<Action>) -> Step<Option<u32>> {
        self.work += 16;
        let made = self.world.act(action.into());
        self.finish_instant();
        made
    }

    /// Returns the number of the workload's client.
    pub fn start_workload(&mut self, name: &str, workload: Workload) -> Step<u32> {
        let client = self.world.start_workload(name, workload);
        self.finish_instant();
        client
    }

    pub fn stop_workload(&mut self, name: &str) -> Step {
        self.act(Action::StopWorkload { name: name.into() }).map(drop)
    }

    /// Kills a node so that it stays down until it is started. A supervisor leaves a timed fault alone.
    pub fn keep_down(&mut self, node: u32) -> Step {
        let is_supervised = self.world.is_pod(node) || restarts_after_kill(&self.world, node);
        let kill = Fault::Kill { node: self.name(node) };
        self.act(if is_supervised { kill.lasting(DOWN_US) } else { kill.now() }).map(drop)
    }

    /// Runs a command on a node, and waits for its reply.
    pub async fn send(&mut self, node: u32, command: String) -> Step {
        let terminal =
            self.act(Action::OpenTerminal { target: Target::Node(self.name(node)) })?.ok_or("no terminal")?;
        for line in logins_of(&self.world, node).operator.auth().into_iter().chain([command]) {
            self.act(Action::TypeLine { terminal, line })?;
            let until_us = self.now_us() + REPLY_US;
            while self.world.terminal_busy(terminal) && self.now_us() < until_us {
                self.advance(2_000).await?;
            }
        }
        let answer = self.world.terminal_answer(terminal);
        answer.filter(|answer| !answer.error).map(drop).ok_or_else(|| "a command failed".into())
    }

    /// Adds latency between each looping replica and its master. Redis 7.0 reconnects at once after `NOAUTH`,
    /// hundreds of times per second, and simulating that would take minutes.
    fn throttle(&mut self) -> Step {
        for replica in 0..self.world.setup().nodes.len() as u32 {
            let master = self.world.master_followed_by(replica).filter(|_| is_looping(&self.world, replica));
            let Some(master) = master else { continue };
            let link = Link::both(&self.name(replica), &self.name(master));
            let fault = Fault::Latency { link, delay: Delay::Fixed { us: THROTTLE_US } };
            if self.world.active_faults().iter().all(|active| active.fault != fault) {
                self.throttles.push(fault.clone());
                self.finish_instant();
                self.act(fault)?;
            }
        }
        Ok(())
    }

    /// Removes that latency. It returns if a replica still loops.
    pub fn end_throttles(&mut self) -> Step {
        let (faults, throttles) = (self.world.active_faults(), std::mem::take(&mut self.throttles));
        let mut own = faults.iter().filter(|active| throttles.contains(&active.fault));
        own.try_for_each(|active| self.act(Action::EndFault { fault: active.number }).map(drop))
    }

    /// Advances virtual time.
    pub async fn advance(&mut self, us: u64) -> Step {
        let until_us = self.now_us() + us;
        // The caller inspects every node between two calls.
        self.work += self.world.setup().nodes.len() as u64;
        loop {
            if self.work >= EVENTS_PER_POLL {
                self.work = 0;
                yield_now().await;
            }
            let progress = Host::run_until_or_events(&mut self.world, until_us, EVENTS_PER_POLL - self.work);
            self.work += progress.events.max(1);
            self.events += progress.events.max(1);
            if self.events % EVENTS_PER_SEARCH < progress.events {
                self.throttle()?;
            }
            if self.events > EVENTS_MAX {
                return Err("the simulation is too busy".into());
            }
            if progress.reached {
                return Ok(());
            }
        }
    }
}
