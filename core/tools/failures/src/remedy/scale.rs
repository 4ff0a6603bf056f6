//! The remedies for flaws that come from data size, memory, supervisors and DNS lookups.
//!
//! A *remedy* is a candidate fix, and `for_scale` lists those for a cause. Their figures come from
//! `layout.scale`: the declared size and write rate, and the estimated time of a fork, a save and a sync. The
//! margins are guesses, which the audit tests before it offers a fix.

use super::advisor::Advisor;
use super::edit::{Edit, Remedy};
use crate::cause::Cause;
use crate::{directives, memory, names, reboot};
use vitrine_collections::OrdSet;
use vitrine_core::sim::machine::{
    BYTES_MAX, Host, Machine, MachineChange, MachinePart, Overcommit, RestartPolicy,
};
use vitrine_experiment::scale;
use vitrine_report::{NodeId, SECOND_US};

/// How many seconds of writes a backlog should hold.
const BACKLOG_S: u64 = 60;
/// The upper bound for the timeouts and delays that a remedy sets.
const DAY_US: u64 = 86_400 * SECOND_US;

/// Rounds up to two significant digits.
fn round_up(number: u64) -> u64 {
    number.next_multiple_of(10u64.pow(number.checked_ilog10().unwrap_or(0).saturating_sub(1)))
}

/// Rounds a duration up to whole seconds with two significant digits, and returns microseconds.
fn whole_seconds(us: u64) -> u64 {
    (round_up(us.div_ceil(SECOND_US)) * SECOND_US).min(DAY_US)
}

/// Returns a change with only the settings that differ, so that two changes to one host do not undo each
/// other.
fn host_change(new: Host, old: Host) -> Option<MachineChange> {
    let amount =
        |word, new: Option<u64>, old| new.filter(|_| new != old).map(|bytes| format!("{word} {bytes}B "));
    let words = [
        amount("memory", new.memory_bytes, old.memory_bytes),
        amount("limit", new.limit_bytes, old.limit_bytes),
        (new.overcommit != old.overcommit).then(|| "overcommit always".into()),
        (new.huge_pages != old.huge_pages).then(|| "huge-pages off".into()),
    ];
    MachineChange::parse(MachinePart::Host, words.into_iter().flatten().collect::<String>().trim_end()).ok()
}

impl Advisor<'_> {
    /// Changes the machine of each server.
    fn machines(&self, step: &'static str, change: impl Fn(&mut Machine)) -> Remedy {
        let edit = |node: NodeId| {
            let mut machine = scale::machine(self.world, node);
            change(&mut machine);
            let old = scale::machine(self.world, node);
            let change = match (machine.host, old.host) {
                (Some(new), Some(old)) if new != old => host_change(new, old)?,
                _ => MachineChange::to(MachinePart::Supervisor, &machine),
            };
            (machine != old).then_some(Edit::Machine { node, change })
        };
        Remedy::new(step, self.layout.shards.iter().flat_map(|shard| shard.members()).filter_map(edit))
    }

    /// Returns room for the writes during two full syncs, in bytes.
    fn buffer_bytes(&self) -> u64 {
        let scale = self.layout.scale;
        scale
            .write_bytes_per_s
            .saturating_mul((2 * scale.estimate.sync_us).div_ceil(SECOND_US))
            .min(BYTES_MAX)
    }

    /// Raises the master's output buffer limit for replicas, if more than 64 MB is needed.
    fn enlarge_buffers(&self) -> Remedy {
        let mb = round_up(self.buffer_bytes().div_ceil(1 << 20));
        let step = "let a replica's output buffer hold the writes of a whole full sync";
        self.set(step, "client-output-buffer-limit", &format!("replica {mb}mb {mb}mb 60"), |_| mb > 64)
    }

    /// Raises the buffer that a replica uses during a full sync, in versions that have one. This takes no
    /// memory on the master, which needs it for copy-on-write at the same time.
    fn buffer_on_replicas(&self) -> Remedy {
        let mb = round_up(self.buffer_bytes().div_ceil(1 << 20));
        let mut replicas = self.layout.shards.iter().flat_map(|shard| &shard.replicas);
        let applies = replicas.all(|&replica| {
            scale::sync_buffer(self.world, replica).is_some_and(|it| {
                it.has_own_directive && it.limit_bytes.is_some_and(|bytes| bytes < mb << 20)
            })
        });
        let step = "let a replica buffer the writes of a whole full sync";
        self.set(step, "replica-full-sync-buffer-limit", &format!("{mb}mb"), |_| applies)
    }

    fn enlarge_backlog(&self) -> Remedy {
        let mb = round_up((self.layout.scale.write_bytes_per_s * BACKLOG_S).div_ceil(1 << 20));
        let step = "let the backlog hold a minute of writes";
        self.set(step, "repl-backlog-size", &format!("{mb}mb"), |it| (it.repl_backlog_size as u64) < mb << 20)
    }

    /// Raises each memory limit to over twice the data. A forked child can copy every page, and a replica may
    /// keep its old data while it loads the new.
    fn add_memory(&self) -> Remedy {
        let scale = self.layout.scale;
        let buffers = self.buffer_bytes() + scale.write_bytes_per_s * BACKLOG_S;

        // Twice the data, a margin of a tenth, and the buffers.
        let wanted = round_up(scale.bytes / 10 * 21 + buffers).min(BYTES_MAX);
        self.machines("leave memory for copy-on-write and the buffers", |machine| {
            let amounts =
                machine.host.iter_mut().flat_map(|host| [&mut host.memory_bytes, &mut host.limit_bytes]);
            for bytes in amounts.flatten() {
                *bytes = wanted.max(*bytes);
            }
        })
    }

    /// Changes the supervisors' stop timeout, restart delay or health check, depending on the cause.
    fn for_supervisors(&self, cause: Cause) -> Remedy {
        let estimate = self.layout.scale.estimate;
        let step = match cause {
            Cause::StopTimeout => "give the servers time to save (`stop_grace_period`)",
            Cause::LongLoad => "delay the restart of a crashed server until a replica has taken over",
            _ => "let the liveness check accept any reply, such as LOADING, and wait out a fork",
        };
        self.machines(step, |machine| {
            let Some(supervisor) = &mut machine.supervisor else { return };
            match (cause, &mut supervisor.check) {
                (Cause::StopTimeout, _) => {
                    let wanted_us = whole_seconds(2 * estimate.save_us + 10 * SECOND_US);
                    supervisor.stop_timeout_us = supervisor.stop_timeout_us.max(wanted_us);
                }
                (Cause::LongLoad, _) if supervisor.restart != RestartPolicy::No => {
                    supervisor.backoff_us =
                        supervisor.backoff_us.max(whole_seconds(self.layout.patience_us()));
                    supervisor.backoff_max_us = supervisor.backoff_max_us.max(supervisor.backoff_us);
                }
                (Cause::LivenessKill, Some(check)) if check.restarts => {
                    check.accepts_errors = true;
                    check.timeout_us = check.timeout_us.max(whole_seconds(2 * estimate.fork_us));
                }
                _ => {}
            }
        })
    }

    /// Sets `maxmemory` to half of each shard's memory limit. The other half is for copy-on-write and the
    /// buffers.
    fn bound_memory(&self) -> Remedy {
        let mut edits = Vec::new();
        for shard in &self.layout.shards {
            let Some((_, limit)) = memory::lowest_limit(self.world, shard) else {
                continue;
            };
            let value = format!("{}mb", ((limit / 2) >> 20).max(1));
            let has_room = memory::can_fill(self.world, shard) && self.layout.scale.bytes < limit / 2;
            if has_room && memory::capacity(self.world, shard) > Some(limit / 2) {
                edits.extend(shard.members().map(|node| Edit::Set {
                    node,
                    directive: "maxmemory",
                    value: value.clone(),
                }));
            }
        }
        Remedy::new("set `maxmemory` to half of the memory limit", edits)
    }

    /// Sets `maxmemory`, and lets the caches evict. A cache that refuses writes instead would have a new flaw.
    pub fn bound_caches(&self, is_cache: impl Fn(usize) -> bool) -> Remedy {
        let mut caches = self.layout.clone();
        caches.shards = (0..).zip(caches.shards).filter(|it| is_cache(it.0)).map(|it| it.1).collect();
        let bound = self.bound_memory();
        let evict = Advisor { world: self.world, layout: &caches }.evict_any_key();
        if bound.edits.is_empty() || evict.edits.is_empty() { Remedy::default() } else { bound.and(evict) }
    }

    fn evict_any_key(&self) -> Remedy {
        let step = "evict the least recently used keys";
        self.set(step, "maxmemory-policy", "allkeys-lru", |it| !directives::evicts_any_key(it))
    }

    /// Makes Docker start each container when its host boots.
    fn start_at_boot(&self) -> Remedy {
        let edit = |&node: &NodeId| {
            reboot::policy(self.world, self.layout, node).filter(|&it| it != RestartPolicy::Always)?;
            let mut machine = scale::machine(self.world, node);
            let supervisor = machine.supervisor.as_mut()?;
            supervisor.restart = RestartPolicy::Always;
            supervisor.attempts = None;
            Some(Edit::Machine { node, change: MachineChange::to(MachinePart::Supervisor, &machine) })
        };
        Remedy::new("set `restart: unless-stopped`", self.layout.nodes.iter().filter_map(edit))
    }

    fn use_addresses(&self) -> Remedy {
        let nodes = self.layout.shards.iter().flat_map(|shard| names::users(self.world, shard));
        let nodes: OrdSet<NodeId> = nodes.collect();
        Remedy::new(
            "use IP addresses instead of host names",
            nodes.into_iter().map(|node| Edit::UseAddresses { node }),
        )
    }

    /// Returns the candidates for a cause. A full sync that now gets further may need more buffer or memory.
    pub fn for_scale(&self, cause: Cause) -> Vec<Remedy> {
        let hosts = |step, change: fn(&mut Host)| {
            self.machines(step, |machine| machine.host.iter_mut().for_each(change))
        };
        let sync_s = round_up((2 * self.layout.scale.estimate.sync_us).div_ceil(SECOND_US));

        let mut remedies = match cause {
            Cause::SyncLoop => vec![
                self.buffer_on_replicas(),
                self.enlarge_buffers(),
                self.set("wait longer for a full sync", "repl-timeout", &sync_s.to_string(), |it| {
                    (it.repl_timeout as u64) < sync_s
                }),
            ],
            Cause::SmallBacklog => vec![self.enlarge_backlog()],
            Cause::NoRestart => {
                // A master that restarts before a failover needs its latest writes.
                let aof = self.set("enable the append-only file", "appendonly", "yes", |it| !it.appendonly);
                let with_aof = (!aof.edits.is_empty()).then(|| self.start_at_boot().and(aof));
                return [self.start_at_boot()].into_iter().chain(with_aof).collect();
            }
            Cause::NoEviction => return vec![self.evict_any_key()],
            Cause::OomKill if self.layout.scale.bytes == 0 => return vec![self.bound_memory()],
            Cause::OomKill => {
                let bound = Some(self.bound_memory()).filter(|it| !it.edits.is_empty());
                let small_pages = hosts("turn off transparent huge pages", |it| it.huge_pages = false);
                bound.into_iter().chain([small_pages, self.add_memory()]).collect()
            }
            Cause::FailedFork => {
                vec![hosts("set `vm.overcommit_memory = 1`", |it| it.overcommit = Overcommit::Always)]
            }
            Cause::ForkPause => {
                vec![
                    self.lengthen_timeouts(
                        (whole_seconds(4 * self.layout.scale.estimate.fork_us) / 1000) as i64,
                    ),
                ]
            }
            Cause::StopTimeout | Cause::LongLoad | Cause::LivenessKill => vec![self.for_supervisors(cause)],
            Cause::HangingResolver => return vec![self.use_addresses()],
            _ => return Vec::new(),
        };

        remedies.retain(|remedy| !remedy.edits.is_empty());

        // Also try the last candidate with larger buffers, and then with more memory too.
        let Some(mut combined) = remedies.last().cloned() else { return remedies };
        for more in [self.enlarge_buffers(), self.add_memory()] {
            if more.steps.iter().any(|step| !combined.steps.contains(step)) {
                combined = combined.and(more);
                remedies.push(combined.clone());
            }
        }
        remedies
    }
}
