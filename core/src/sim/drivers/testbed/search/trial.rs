//! One run of a test under one schedule.

use super::Counterexample;
use crate::sim::drivers::testbed::schedules::{RequestSpan, Schedule, TimedFault, Topology, masters};
use crate::sim::drivers::testbed::{Options, Servers, Testbed};
use crate::sim::model::Op;
use crate::sim::world::World;
use std::error::Error;
use std::panic::{AssertUnwindSafe, Location, catch_unwind};

const SECOND_US: u64 = 1_000_000;
/// How long the servers get to recover, in seconds.
const RECOVERY_S_MAX: u32 = 120;
/// They must look healthy for this many seconds, because a failover may start just after a fault ends.
const STABLE_S: u32 = 3;
/// After its last fault, a workload may take this many times its usual duration, plus `GRACE_US`.
const SLOWDOWN_MAX: u64 = 10;
const GRACE_US: u64 = 600 * SECOND_US;
/// How long a workload may take without faults.
const BASELINE_US_MAX: u64 = 6 * 3600 * SECOND_US;

type UserResult<T> = Result<T, Box<dyn Error>>;

/// The user's test.
pub(super) struct Test<'a, T> {
    pub options: &'a Options,
    pub place: &'static Location<'static>,
    pub workload: &'a mut dyn FnMut(&Servers) -> UserResult<T>,
    pub invariant: &'a mut dyn FnMut(&Servers, T) -> UserResult<()>,
    /// How long the workload may run after its last fault.
    pub limit_us: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Workload,
    Invariant,
}

/// A finished run.
pub(super) struct Trial {
    pub servers: Servers,
    pub place: &'static Location<'static>,
    pub topology: Topology,
    /// The schedule without the faults that were refused or came too late.
    pub injected: Schedule,
    /// A sentence for each of those.
    pub dropped: Vec<String>,
    pub requests: Vec<RequestSpan>,
    /// The last error, if every command of the workload has failed.
    pub only_error: Option<String>,
    pub duration_us: u64,
    /// False if the invariant ran on servers that had not recovered.
    pub has_recovered: bool,
    pub error: Option<(Phase, String)>,
}

impl<T> Test<'_, T> {
    /// Limits later runs, so that a workload that retries forever fails instead of hanging.
    pub fn limit_by(&mut self, baseline: &Trial) {
        self.limit_us = Some(baseline.duration_us.saturating_mul(SLOWDOWN_MAX).saturating_add(GRACE_US));
    }

    /// Returns an error only if the servers do not start.
    pub fn run(&mut self, schedule: &Schedule) -> Result<Trial, Counterexample> {
        let mut servers = Servers::new(&Options { seed: schedule.seed, ..self.options.clone() })
            .map_err(Counterexample::untested)?;
        servers.is_quiet = true;
        let limit_us =
            self.limit_us.map(|us| us.saturating_add(end_of(&schedule.faults))).or(Some(BASELINE_US_MAX));
        let faults = schedule.faults.clone();
        let topology = servers.with(move |testbed| {
            testbed.start_injecting(faults, limit_us);
            Topology::of(testbed.world())
        });
        let state = catching(Phase::Workload, || (self.workload)(&servers));
        let injector = servers.with(Testbed::stop_injecting);
        let mut has_recovered = true;
        let result = state.and_then(|state| {
            let shards = topology.masters.len();
            let remaining_us = end_of(&injector.injected).saturating_sub(injector.duration_us);
            has_recovered = servers.with(move |testbed| recover(testbed, shards, remaining_us));
            catching(Phase::Invariant, || (self.invariant)(&servers, state))
        });
        Ok(Trial {
            servers,
            place: self.place,
            topology,
            injected: Schedule { seed: schedule.seed, faults: injector.injected },
            dropped: injector.dropped,
            requests: injector.requests,
            only_error: injector.last_error.filter(|_| !injector.has_answer),
            duration_us: injector.duration_us,
            has_recovered,
            error: result.err(),
        })
    }
}

/// Returns when the last fault ends.
fn end_of(faults: &[TimedFault]) -> u64 {
    let ends = faults.iter().map(|fault| match fault.action() {
        Ok(Op::Fault { for_us: Some(us), .. } | Op::Blackout { for_us: Some(us), .. }) => {
            fault.at_us.saturating_add(us)
        }
        _ => fault.at_us,
    });
    ends.max().unwrap_or(0)
}

fn catching<T>(phase: Phase, function: impl FnOnce() -> UserResult<T>) -> Result<T, (Phase, String)> {
    match catch_unwind(AssertUnwindSafe(function)) {
        Ok(result) => result.map_err(|error| (phase, error.to_string())),
        Err(panic) => {
            let text =
                panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
            Err((phase, text.unwrap_or("it panicked").to_owned()))
        }
    }
}

/// Heals all faults, and waits until the servers are healthy. Returns false if they do not recover.
fn recover(testbed: &mut Testbed, shards: usize, remaining_us: u64) -> bool {
    // A fault that is cut short may not cause its failover.
    testbed.run_for(remaining_us);
    // `heal` cannot be refused.
    let _ = testbed.line("heal");
    let mut healthy_s = 0;
    for _ in 0..RECOVERY_S_MAX {
        testbed.run_for(SECOND_US);
        let is_healthy = testbed.line("expect whole").is_ok() && has_settled_roles(testbed.world(), shards);
        healthy_s = if is_healthy { healthy_s + 1 } else { 0 };
        if healthy_s == STABLE_S {
            return true;
        }
    }
    false
}

/// `whole` also holds while a replaced master has not been demoted, and so still has writes that it will lose.
fn has_settled_roles(world: &World, shards: usize) -> bool {
    let masters = masters(world);
    let agrees = |sentinel| {
        let named = world.sentinel_belief(sentinel, None).and_then(|view| world.node_at_place(&view.address));
        named.is_some_and(|node| masters.contains(&node))
    };
    masters.len() == shards && world.sentinels().all(agrees)
}
