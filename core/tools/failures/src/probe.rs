//! The audit's clients. Each shard has a probe: one client that overwrites one key at a steady pace. Its
//! outages, as the simulator records them, are the shard's.
//!
//! A probe usually finds a new master as a real client does. Where it cannot ask the Sentinels, it is
//! *guided*: the audit restarts it with the master's address. A `Session` combines a simulation with its
//! probes.

use crate::cause::Cause;
use crate::incidents::Incidents;
use crate::lab::{Lab, Step};
use std::rc::Rc;
use vitrine_core::resp::Value;
use vitrine_core::sim::episodes::{Outage, RequestGroup};
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::workload::history::{OpOutcome, OpRecord};
use vitrine_core::sim::workload::{Distribution, Keys, Pace, Sizes};
use vitrine_core::sim::{Workload, World};
use vitrine_experiment::layout::{Layout, Shard, config_of, node_with_address};
use vitrine_import::login::logins_of;
use vitrine_report::login::Login;
use vitrine_report::secrets::redacted;
use vitrine_report::{NodeId, SECOND_US};

/// The number of writes in the burst around a failure.
const BURST_WRITES: u64 = 100;

/// The probe of one shard.
#[derive(Clone, Debug)]
pub struct Probe {
    pub name: String,
    pub workload: Workload,
    /// The audit passes it the master's address. That is needed where a workload cannot find the shard
    /// through Sentinel, for example because it is not the first master that the Sentinels monitor.
    is_guided: bool,
    /// The number of its workload in the world.
    client: u32,
    /// The pause between two writes.
    think_us: u64,
    /// The node that acknowledged its last write.
    pub master: NodeId,
    /// The key of that write.
    pub key: Rc<str>,
    /// It could read that key back before any failure.
    pub could_read: bool,
    /// When its last write was acknowledged, or when it started.
    acknowledged_us: u64,
    /// The last error since then.
    pub error: Option<Rc<str>>,
    /// A write that takes longer is slow.
    slow_us: u64,
    /// When a write was acknowledged after failed or slow ones, oldest first.
    recoveries_us: Vec<u64>,
    /// Earlier outages do not count.
    measured_from_us: u64,
    failures: Vec<FailedWrite>,
}

#[derive(Clone, Debug)]
struct FailedWrite {
    ended_us: u64,
    /// The client cannot tell whether the server executed it.
    is_unknown: bool,
}

/// Returns the name of a workload for a shard, such as `probe-A1`.
pub fn workload_name(world: &World, purpose: &str, shard: &Shard) -> String {
    let master = world.name_of_host(shard.master);
    let name = format!("{purpose}-{master}");
    if master.len() > 48 || world.node_index(&name).is_some() {
        format!("{purpose}-{}", shard.master)
    } else {
        name
    }
}

/// Returns the login for a master: from its files, or else from the user's last workload.
fn login_for(world: &World, master: NodeId) -> Login {
    let logins = logins_of(world, master);
    let mut workload_logins = world.ops().filter_map(|op| match op {
        Op::StartWorkload { workload, .. } if !workload.password.is_empty() => {
            Some(Login { user: workload.user.clone(), password: workload.password.clone() })
        }
        _ => None,
    });
    if logins.is_needed && logins.client.is_empty() {
        workload_logins.next_back().unwrap_or_default()
    } else {
        logins.client
    }
}

/// Returns the key prefixes that a login's ACL rules let it write, such as `app:` for `~app:*`.
pub fn prefixes_for(world: &World, master: NodeId, login: &Login) -> Vec<String> {
    let users = world.users(world.name_of_host(master)).unwrap_or_default();
    let rules = users.iter().filter(|user| user.name == login.name()).flat_map(|user| &user.allows);
    let patterns = Vec::from_iter(rules.flat_map(|allowed| allowed.keys.split(' ')));
    // Keys that can be read back come first.
    let of_kind = |kind| patterns.iter().filter_map(move |it| it.strip_prefix(kind)?.strip_suffix('*'));
    let prefixes = of_kind("~").chain(of_kind("%W~"));
    prefixes.filter(|it| !it.contains(['*', '?', '[', '{', '}', '\\'])).map(String::from).collect()
}

/// Returns whether a workload finds this shard through its Sentinels. It takes the master's name and the
/// Sentinels' passwords from their first configuration.
fn is_discoverable(world: &World, shard: &Shard) -> bool {
    let is_usable = |&sentinel: &NodeId| {
        let spec = world.spec(sentinel);
        let lines = spec.conf.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
        let mut monitored = lines.filter(|words| words.len() > 2 && words[..2] == ["sentinel", "monitor"]);
        let password = spec.config().ok().and_then(|config| config.requirepass.clone());
        monitored.next().is_some_and(|words| words[2] == shard.group)
            && config_of(world, sentinel).is_some_and(|config| config.requirepass == password)
            && password.is_some() == logins_of(world, sentinel).is_needed
    };
    !shard.sentinels.is_empty() && shard.sentinels.iter().all(is_usable)
}

/// Returns a workload that finds a shard's master and may write there, with keys that begin with `prefix`.
pub fn client_of(world: &World, shard: &Shard, prefix: &str) -> Workload {
    let seeds =
        if is_discoverable(world, shard) { shard.sentinels.clone() } else { shard.members().collect() };
    let setup = world.deployment();
    let slack_us = 10 * (setup.net.latency_us + setup.net.jitter_us) + 2 * setup.disk.fsync_us;
    let login = login_for(world, shard.master);
    Workload {
        clients: 1,
        seeds: seeds.into_iter().map(|node| world.name_of_host(node).to_owned()).collect(),
        keys: Keys {
            count: 1,
            prefix: prefixes_for(world, shard.master, &login).into_iter().next().unwrap_or_default() + prefix,
            distribution: Distribution::default(),
        },
        values: Sizes::Fixed { bytes: 64 },
        read_percent: 0,
        // Half a second, plus the slack for a slow network or disk in steps of 100 ms.
        timeout_ms: (500 + slack_us / 100_000 * 100).min(10_000) as u32,
        retries_max: 2,
        user: login.user,
        password: login.password,
        ..Workload::default()
    }
}

impl Probe {
    /// Starts the probe of a shard.
    pub fn start(lab: &mut Lab, layout: &Layout, shard: &Shard) -> Step<Probe> {
        let world = &lab.world;
        let is_guided =
            !is_discoverable(world, shard) && shard.slot.is_none() && world.sentinels().next().is_some();
        // Long timeouts and many shards make long runs, which a slower pace keeps cheap.
        let think_ms = (layout.wait_us().max(layout.work_us() / 10) / 50_000)
            .max(10 * layout.shards.len() as u64)
            .clamp(100, 500);
        let mut workload = client_of(world, shard, "audit:");
        workload.pace = Pace::Closed { think_us: think_ms as u32 * 1000 };
        if is_guided {
            workload.seeds = vec![lab.name(shard.master)];
        }
        if let Some(slot) = shard.slot {
            workload.keys.distribution = Distribution::HotSlot { slot, percent: 100 };
        }
        let name = workload_name(world, "probe", shard);
        let client = lab.start_workload(&name, workload.clone())?;
        // A write is slow after half of its timeout, which is the same for all probes.
        let slow_us = u64::from(workload.timeout_ms) * 500;
        lab.world.set_slow_request_us(slow_us);
        Ok(Probe {
            slow_us,
            recoveries_us: Vec::new(),
            measured_from_us: lab.now_us(),
            name,
            workload,
            is_guided,
            client,
            think_us: think_ms * 1000,
            master: shard.master,
            key: "".into(),
            could_read: false,
            acknowledged_us: lab.now_us(),
            error: None,
            failures: Vec::new(),
        })
    }

    /// Returns a copy of the probe's workload that connects directly to the current master.
    pub fn direct(&self, world: &World) -> Workload {
        Workload { seeds: vec![world.name_of_host(self.master).to_owned()], ..self.workload.clone() }
    }

    /// Returns a burst of writes to the shard's master, and its duration.
    pub fn burst(&self, world: &World) -> (Workload, u64) {
        let for_us = (20_000 + 10 * world.deployment().net.latency_us).min(SECOND_US) / 10_000 * 10_000;
        let pace = Pace::Open { per_second: (BURST_WRITES * SECOND_US / for_us) as u32 };
        (Workload { pace, pipeline: 16, ..self.direct(world) }, for_us)
    }

    /// Records a finished write, unless another client sent it.
    pub fn record(&mut self, world: &World, operation: &OpRecord) {
        match &operation.outcome {
            _ if operation.id.workload != self.client => {}
            outcome @ (OpOutcome::Error(kind) | OpOutcome::Unknown(kind)) => {
                self.error = Some(kind.clone());
                self.failures.push(FailedWrite {
                    ended_us: operation.completed_us,
                    is_unknown: matches!(outcome, OpOutcome::Unknown(_)),
                });
            }
            OpOutcome::Ok(_) => {
                if self.error.is_some() || operation.completed_us - operation.invoked_us > self.slow_us {
                    self.recoveries_us.push(operation.completed_us);
                }
                self.acknowledged_us = operation.completed_us;
                self.error = None;
                self.key = operation.key.clone();
                let node = operation.node.as_deref().and_then(|address| node_with_address(world, address));
                self.master = node.unwrap_or(self.master);
            }
        }
    }

    /// Points a guided probe at the master that the Sentinels name now.
    pub fn follow_sentinels(&mut self, lab: &mut Lab) -> Step {
        let named = self.is_guided.then(|| lab.world.named_master(self.master)).flatten();
        if let Some(master) = named.map(|node| lab.name(node)).filter(|name| *name != self.workload.seeds[0])
        {
            self.workload.seeds = vec![master];
            lab.stop_workload(&self.name)?;
            lab.start_workload(&self.name, self.workload.clone())?;
        }
        Ok(())
    }

    /// Returns whether the shard is not in an outage at this moment.
    pub fn is_writable(&self, now_us: u64) -> bool {
        self.error.is_none() && now_us <= self.acknowledged_us + self.think_us + self.slow_us
    }

    /// Returns whether writes have worked for a second.
    pub fn is_steady(&self, now_us: u64) -> bool {
        let recovered_us = self.recoveries_us.last().copied().unwrap_or(0);
        self.is_writable(now_us) && self.acknowledged_us >= recovered_us + SECOND_US
    }

    /// Returns the longest outage, including one that has not ended. Without one, it is the slowest write.
    pub fn longest_outage(&self, world: &World) -> Outage {
        let episodes = world.episodes();
        let is_own =
            |group: &RequestGroup| group.client == self.client && group.to_us > self.measured_from_us;

        let mut outages = episodes.outages(&is_own);
        for outage in &mut outages {
            // The probe pauses after a failed write, so only its next success shows that the shard is back.
            let recovered_us = self.recoveries_us.iter().find(|&&at_us| at_us >= outage.to_us);
            outage.to_us = recovered_us.copied().unwrap_or(world.now_us());
        }
        let slow = episodes.bad_requests().filter(|group| is_own(group) && !group.is_outage());
        outages.extend(slow.map(|group| Outage::slowdown(group.to_us - group.longest_wait_us, group.to_us)));

        // Of several that are equally long, this takes the first.
        outages.into_iter().rev().max_by_key(Outage::len_us).unwrap_or_default()
    }

    /// Logs in at the master, and reads the last acknowledged key. Returns a cause and a clause if that fails.
    /// A workload continues after a failed `AUTH`, which most client libraries do not.
    pub fn read_back(&self, world: &World) -> Option<(Cause, String)> {
        let Workload { user, password, .. } = &self.workload;
        let auth = match (user.as_str(), password.as_str()) {
            // A new connection is logged in as this user, which then takes any password.
            ("", "") => vec!["AUTH", "default", "any"],
            ("", password) => vec!["AUTH", password],
            (user, password) => vec!["AUTH", user, password],
        };
        let name = world.name_of_host(self.master);
        let replies = world.peek(name, &[auth, vec!["GET", &self.key]]).ok()?;
        let clause = |command: &str, error: &[u8]| {
            let error = redacted(&String::from_utf8_lossy(error));
            format!("{name} replies to the client's `{command}` with “{error}”")
        };
        match (replies.first()?.as_error().filter(|_| !password.is_empty()), replies.get(1)?) {
            (Some(error), _) => Some((Cause::ClientAuth, clause("AUTH", error))),
            (_, Value::Error(error)) => Some((Cause::Unreadable, clause("GET", error))),
            (_, Value::Null) => {
                Some((Cause::Unreadable, format!("{name} lacks a key that it has just acknowledged")))
            }
            _ => None,
        }
    }

    /// Returns a condition for `expect` that shows the probe's failed or slow writes up to `end_us`. It asks for
    /// half of them, because other passwords or data can change a scenario's timing.
    pub fn proof_until(&self, world: &World, end_us: u64) -> String {
        let count = |is_unknown| {
            self.failures
                .iter()
                .filter(|write| write.ended_us <= end_us && write.is_unknown == is_unknown)
                .count() as u64
        };
        // The workload of a guided probe may have been replaced.
        let run = world.workload_stats(&self.name).unwrap_or_default().run;
        let name = show_name(&self.name);
        match (run.errors.min(count(false)), "errors").max((run.unknown.min(count(true)), "unknown")) {
            (0, _) => format!("latency {name} max at-least {}us", self.slow_us),
            (count, outcome) => format!("workload {name} {outcome} at-least {}", count.div_ceil(2)),
        }
    }
}

/// A world under the audit's load.
#[derive(Clone)]
pub struct Session {
    pub lab: Lab,
    /// One for each shard.
    pub probes: Vec<Probe>,
    pub incidents: Incidents,
}

impl Session {
    /// Advances virtual time, and updates the probes.
    pub async fn advance(&mut self, us: u64) -> Step {
        self.lab.advance(us).await?;
        self.incidents.observe(&self.lab.world);
        for operation in self.lab.world.take_history().operations {
            for probe in self.probes.iter_mut() {
                probe.record(&self.lab.world, &operation);
            }
        }
        self.probes.iter_mut().try_for_each(|probe| probe.follow_sentinels(&mut self.lab))
    }

    /// Leaves the outages that have ended out of all measurements. One that still lasts keeps counting.
    pub fn forget_outages(&mut self) {
        self.lab.world.end_episode();
        for probe in &mut self.probes {
            probe.measured_from_us = probe.acknowledged_us;
        }
    }

    /// Returns whether every shard has accepted writes for a second.
    pub fn is_steady(&self) -> bool {
        self.probes.iter().all(|probe| probe.is_steady(self.lab.now_us()))
    }

    /// Returns the shards that do not accept writes.
    pub fn unwritable(&self) -> Vec<usize> {
        (0..self.probes.len()).filter(|&at| !self.probes[at].is_writable(self.lab.now_us())).collect()
    }

    /// Returns the node that last acknowledged a write, for each shard.
    pub fn masters(&self) -> Vec<NodeId> {
        self.probes.iter().map(|probe| probe.master).collect()
    }
}
