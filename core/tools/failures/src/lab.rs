//! A simulated world, with the operations that the audit performs on it: advancing time, injecting faults and
//! sending commands.
//!
//! A `Lab` acts only after all events of the current instant have run, so that a scenario can replay it
//! exactly. Its functions are `async` only to yield to the caller after a certain amount of `work`, counted
//! in events.

use vitrine_collections::OrdMap;
use vitrine_core::sim::model::{Container, FaultKind, Op};
use vitrine_core::sim::{Delay, Link, Target, Workload, World};
use vitrine_experiment::experiment::{Budget, Experiment, Tool, advance};
use vitrine_experiment::health::is_looping;
use vitrine_experiment::scale::restarts_after_kill;
use vitrine_import::login::logins_of;
use vitrine_report::login::Login;
use vitrine_report::{NodeId, SECOND_US, node_ids};

/// The number of events after which a job yields to its caller.
pub const EVENTS_PER_POLL: u64 = 192;
/// How often a run yields, and when it is abandoned.
const BUDGET: Budget = Budget {
    events_per_poll: EVENTS_PER_POLL,
    events_max: 100_000_000,
    us_max: u64::MAX,
    exceeded: "the simulation is too busy",
};
/// More events than any one instant has.
const INSTANT_EVENTS_MAX: u64 = 100_000;
/// The number of events between two searches for replicas that reconnect in a loop.
const EVENTS_PER_SEARCH: u64 = 2_048;
/// The latency that is added to slow such a loop down, in microseconds.
const THROTTLE_US: u64 = 20_000;
/// How long a command may take.
const REPLY_US: u64 = 60 * SECOND_US;
/// The duration of a fault that must outlast the run.
const DOWN_US: u64 = 86_400 * SECOND_US;

/// The result of a step. The error says why the run cannot measure anything.
pub type Step<T = ()> = Result<T, String>;

/// A world that the audit experiments on. It dereferences to its `Experiment`, which has the `world`.
#[derive(Clone)]
pub struct Lab {
    pub experiment: Experiment,
    /// The faults that [`Lab::throttle`] has added.
    throttles: Vec<FaultKind>,
    /// The containers that a fix has changed, by node. A world only records its containers, and no operation changes them.
    pub changed_containers: OrdMap<NodeId, Container>,
}

vitrine_experiment::deref_to_experiment!(Lab);

impl Tool for Lab {
    type Error = String;

    fn next_observation_us(&self) -> u64 {
        u64::MAX
    }

    fn after_slice(&mut self, events: u64, _: bool) -> Step {
        if self.events % EVENTS_PER_SEARCH < events { self.throttle() } else { Ok(()) }
    }
}

impl Lab {
    pub fn new(world: World) -> Lab {
        Lab {
            experiment: Experiment::new(world, &BUDGET),
            throttles: Vec::new(),
            changed_containers: OrdMap::new(),
        }
    }

    /// Advances virtual time.
    pub async fn advance(&mut self, us: u64) -> Step {
        // The caller inspects every node between two calls.
        self.work += self.world.deployment().nodes.len() as u64;
        advance(self, us).await
    }

    /// Runs the events that are due now. A scenario's `at` does so before each command, so a run replays exactly only
    /// if none is due when it acts.
    pub fn finish_instant(&mut self) {
        let now_us = self.now_us();
        self.work += self.world.run_until_or_events(now_us, INSTANT_EVENTS_MAX).events;
    }

    /// Executes an action, and the events that follow from it in the same instant. Returns the ID of the
    /// fault or client that it creates.
    pub fn act(&mut self, op: Op) -> Step<Option<u32>> {
        self.work += 16;
        let created_id = self.world.apply(op);
        self.finish_instant();
        created_id
    }

    /// Starts a workload. Returns the number of its client.
    pub fn start_workload(&mut self, name: &str, workload: Workload) -> Step<u32> {
        let client = self.world.start_workload(name, workload);
        self.finish_instant();
        client
    }

    pub fn stop_workload(&mut self, name: &str) -> Step {
        self.act(Op::StopWorkload { name: name.into() }).map(drop)
    }

    /// Kills a node, and keeps it down until it is started explicitly. A supervisor would restart it after a
    /// plain kill, but not during a timed fault.
    pub fn keep_down(&mut self, node: NodeId) -> Step {
        let is_supervised = self.world.is_pod(node) || restarts_after_kill(&self.world, node);
        let kill = FaultKind::Kill { node: self.name(node) };
        self.act(if is_supervised { kill.lasting(DOWN_US) } else { kill.now() }).map(drop)
    }

    /// Runs a command on a node, and waits for its reply.
    pub async fn send(&mut self, node: NodeId, command: String) -> Step {
        self.ask(node, command).await.map(drop)
    }

    /// Runs a command on a new connection to a node. Returns the reply as redis-cli prints it.
    pub async fn ask(&mut self, node: NodeId, command: String) -> Step<String> {
        let login = logins_of(&self.world, node).operator;
        self.ask_as(node, &login, vec![command]).await
    }

    /// Like [`Lab::ask`], for several commands of one user. Returns the last reply.
    pub async fn ask_as(&mut self, node: NodeId, login: &Login, commands: Vec<String>) -> Step<String> {
        let terminal =
            self.act(Op::OpenTerminal { target: Target::Node(self.name(node)) })?.ok_or("no terminal")?;
        for line in login.auth().into_iter().chain(commands) {
            self.act(Op::TypeLine { terminal, line })?;
            let until_us = self.now_us() + REPLY_US;
            while self.world.terminal_busy(terminal) && self.now_us() < until_us {
                self.advance(2_000).await?;
            }
        }
        let answer = self.world.terminal_answer(terminal);
        answer
            .filter(|answer| !answer.error)
            .map(|answer| answer.text)
            .ok_or_else(|| "a command failed".into())
    }

    /// Adds latency between each looping replica and its master. Redis 7.0 reconnects at once after `NOAUTH`,
    /// hundreds of times per second, and simulating that would take minutes.
    fn throttle(&mut self) -> Step {
        for replica in node_ids(&self.world) {
            let master = self.world.master_followed_by(replica).filter(|_| is_looping(&self.world, replica));
            let Some(master) = master else { continue };
            let link = Link::both(&self.name(replica), &self.name(master));
            let fault = FaultKind::Latency { link, delay: Delay::Fixed { us: THROTTLE_US } };
            if self.world.faults().iter().all(|active| active.fault != fault) {
                self.throttles.push(fault.clone());
                self.finish_instant();
                self.act(fault.now())?;
            }
        }
        Ok(())
    }

    /// Removes the latency that `throttle` has added. It is added again if a replica still loops.
    pub fn end_throttles(&mut self) -> Step {
        let faults = self.world.faults();
        let throttles = std::mem::take(&mut self.throttles);
        let mut added = faults.iter().filter(|active| throttles.contains(&active.fault));
        added.try_for_each(|active| self.act(Op::EndFault { fault: active.number }).map(drop))
    }
}
