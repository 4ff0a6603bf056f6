//! The failure "full memory": grows a shard's data until it reaches `maxmemory` or the host's memory limit.
//!
//! `fill` is the entry point. It raises the declared size instead of writing real keys, and then checks
//! whether the server evicts, refuses writes or is killed. If the data fits, it also tries a background save,
//! whose copy-on-write can still exceed the limit, and a restart, which can outlast a liveness probe.

use crate::baseline::Baseline;
use crate::case::Case;
use crate::cause::Cause;
use crate::directives::save_command;
use crate::lab::Step;
use crate::measurement::{Harm, Measurement, Symptom};
use crate::pods::container_of;
use crate::probe::Session;
use crate::purpose;
use crate::trial::TICK_US;
use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_core::sim::machine::{BYTES_MAX, MachineChange, MachinePart};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_experiment::layout::{Shard, config_of};
use vitrine_experiment::scale::{machine, size};
use vitrine_report::audit::{Options, Purpose};
use vitrine_report::numbers::{NBSP, bytes, time};
use vitrine_report::{Level, NodeId, SECOND_US};

/// How far the data grows beyond its bound, so that rounding cannot keep it below.
const EXCESS_BYTES: u64 = 256 << 10;
/// The share of a memory limit that the process needs beyond `used_memory`, which is all that the simulator counts.
/// This is a low estimate: Redis 7.0.15 had an RSS of 277 MiB at a `maxmemory` of 256 MiB.
const OVERHEAD_PERCENT: u64 = 5;
/// How long the clients write to the full server.
const FULL_US: u64 = 3 * SECOND_US;

/// How long a killed server without persistence may take to accept writes again, including its readiness probe.
const RETURN_US_MAX: u64 = 120 * SECOND_US;

/// How full a server is during a save, in percent of `maxmemory`. It must still accept writes.
const SAVED_PERCENT: u64 = 95;
/// The write rates that the save must withstand, in bytes per second, highest first. A `maxmemory` of 80% of the limit,
/// which is common advice, withstands them all.
const WRITE_RATES: [u64; 5] = [500_000, 250_000, 100_000, 50_000, 10_000];
/// How long that save is watched.
const SAVE_US_MAX: u64 = 300 * SECOND_US;
/// How long a full server may save before it is killed.
const SAVE_BEFORE_RESTART_US_MAX: u64 = 900 * SECOND_US;
/// How long a killed container may take to start its server. The kubelet's longest back-off is 300 s.
const START_US_MAX: u64 = 600 * SECOND_US;
/// How long it may then take to load its data.
const LOAD_US_MAX: u64 = 3_600 * SECOND_US;
/// How often a restart is checked.
const RESTART_POLL_US: u64 = SECOND_US;

/// Returns the memory at which the OOM killer ends a node.
fn limit_bytes(world: &World, node: NodeId) -> Option<u64> {
    machine(world, node).host?.usable_bytes()
}

/// Returns the member of a shard with the least memory, and its limit.
pub fn lowest_limit(world: &World, shard: &Shard) -> Option<(NodeId, u64)> {
    shard.members().filter_map(|node| Some((node, limit_bytes(world, node)?))).min_by_key(|it| it.1)
}

/// Formats a memory setting in the unit that it was probably written in: `512Mi` and `512mb` are 512 MiB.
pub fn setting_text(size: u64) -> String {
    let units = [(1 << 30, "GiB"), (1 << 20, "MiB")];
    match units.into_iter().find(|&(unit, _)| size >= unit && size.is_multiple_of(unit)) {
        Some((unit, name)) => format!("{}{NBSP}{name}", size / unit),
        None => bytes(size),
    }
}

fn maxmemory(world: &World, node: NodeId) -> Option<u64> {
    config_of(world, node).map(|it| it.maxmemory).filter(|&bytes| bytes > 0)
}

/// Returns the size at which a shard's data stops growing: the master's `maxmemory` or the lowest memory
/// limit, whichever is smaller. Replicas ignore their own `maxmemory`.
pub fn capacity(world: &World, shard: &Shard) -> Option<u64> {
    lowest_limit(world, shard).map(|(_, limit)| limit).into_iter().chain(maxmemory(world, shard.master)).min()
}

/// Returns whether a shard has a `maxmemory` or a memory limit to test. The memory of a plain host counts
/// only if no size is declared. Otherwise the host is tested at the declared size.
pub fn can_fill(world: &World, shard: &Shard) -> bool {
    let has_container_limit = |node: NodeId| {
        (world.is_pod(node) || world.spec(node).container.is_of_compose())
            && machine(world, node).host.is_some_and(|it| it.limit_bytes.is_some())
    };
    maxmemory(world, shard.master).is_some()
        || shard.members().any(has_container_limit)
        || !world.has_declared_size() && capacity(world, shard).is_some()
}

/// Returns a session in which a master has almost `allowed` bytes of data, and gets `write_rate` bytes per second.
async fn nearly_full(baseline: &Baseline, node: NodeId, allowed: u64, write_rate: u64) -> Step<Session> {
    let before = baseline.world();
    let name = before.name_of_host(node);
    let used = before.memory_view(name).map_or(0, |it| it.data_bytes);
    let added = (allowed / 100 * SAVED_PERCENT).saturating_sub(used).clamp(EXCESS_BYTES, BYTES_MAX);
    let change = MachineChange::parse(MachinePart::Size, &format!("{added}B writes {write_rate}B/s"))?;
    let mut session = baseline.session.clone();
    session.lab.act(Op::SetMachine { node: name.into(), change })?;
    session.advance(SECOND_US).await?;
    Ok(session)
}

/// Fills a master almost to its `maxmemory`, and starts a background save at this write rate. Returns the
/// session if copy-on-write causes an OOM kill. Nothing is tried if the user has declared a size.
async fn save_when_full(baseline: &Baseline, shard: &Shard, write_rate: u64) -> Step<Option<Session>> {
    let before = baseline.world();
    let node = shard.master;
    let command = config_of(before, node).and_then(save_command).filter(|_| !before.has_declared_size());
    let (Some(command), Some(allowed), Some(limit)) =
        (command, maxmemory(before, node), limit_bytes(before, node))
    else {
        return Ok(None);
    };
    // With half of the limit free, even a copy of every page fits.
    if allowed <= limit / 2 {
        return Ok(None);
    }

    let mut session = nearly_full(baseline, node, allowed, write_rate).await?;

    // The command fails if the server is saving already.
    session.lab.send(node, command.into()).await.ok();
    let until_us = session.lab.now_us() + SAVE_US_MAX;
    loop {
        session.advance(TICK_US).await?;
        if session.incidents.symptoms().iter().any(|it| it.cause == Cause::OomKill) {
            return Ok(Some(session));
        }
        let is_saving = session.lab.world.node_at(node).is_some_and(|it| it.snapshot_running());
        if !is_saving || session.lab.now_us() >= until_us {
            return Ok(None);
        }
    }
}

/// Returns true if the kubelet restarts a node's container when a probe fails.
fn has_restarting_probe(world: &World, node: NodeId) -> bool {
    container_of(world, node).is_some_and(|(_, container)| {
        let [startup, liveness, _] = &container.probes;
        startup.is_some() || liveness.is_some()
    })
}

/// The result of restarting a full server.
enum Restart {
    /// It has loaded its data.
    Loaded,
    /// A probe has killed it.
    Killed(Box<Session>),
    /// The check says nothing about the probe, for this reason.
    NotTried(&'static str),
}

const OTHER_SYMPTOM: Restart = Restart::NotTried("filling or restarting it causes another problem first");

/// Returns the members of a shard that a probe could kill while they load, one for each container of the
/// manifest. There are none if the user has declared a size, because the other failures test that one.
fn probed_members(world: &World, shard: &Shard) -> Vec<NodeId> {
    // A replica without files loads its master's data instead.
    let loads =
        |node: NodeId| node != shard.master || config_of(world, node).and_then(save_command).is_some();
    let mut seen = OrdSet::new();
    shard
        .members()
        .filter(|&node| !world.has_declared_size() && loads(node) && has_restarting_probe(world, node))
        .filter(|&node| seen.insert(world.workload_of(node).map(|(workload, name)| (&workload.name, name))))
        .collect()
}

fn has_liveness_kill(session: &Session) -> bool {
    session.incidents.symptoms().iter().any(|it| it.cause == Cause::LivenessKill)
}

/// Advances while a condition holds, or until a probe kills a node. Returns false if `us_max` passes first.
async fn wait_while(session: &mut Session, us_max: u64, condition: impl Fn(&World) -> bool) -> Step<bool> {
    let until_us = session.lab.now_us() + us_max;
    while condition(&session.lab.world) && !has_liveness_kill(session) {
        if session.lab.now_us() >= until_us {
            return Ok(false);
        }
        session.advance(RESTART_POLL_US).await?;
    }
    Ok(true)
}

/// Fills a shard almost to `allowed` bytes, kills one of its nodes, and watches that node load its data.
///
/// # Errors
/// The load outlasts [`LOAD_US_MAX`]. A probe could still kill the node, so that must not pass.
async fn restart_when_full(baseline: &Baseline, shard: &Shard, node: NodeId, allowed: u64) -> Step<Restart> {
    let before = baseline.world();
    let name = before.name_of_host(node);
    let Some(command) = config_of(before, node).and_then(save_command) else {
        return Ok(Restart::NotTried("it has no persistence, so it would load in a full sync"));
    };

    // The save may fail or outlast the wait. What counts is whether the data returns, which is checked below.
    let mut session = nearly_full(baseline, shard.master, allowed, 0).await?;
    session.lab.send(node, command.into()).await.ok();
    let is_saving = |world: &World| world.node_at(node).is_some_and(|it| it.snapshot_running());
    wait_while(&mut session, SAVE_BEFORE_RESTART_US_MAX, is_saving).await?;
    if !session.incidents.symptoms().is_empty() {
        return Ok(OTHER_SYMPTOM);
    }

    session.lab.act(FaultKind::Kill { node: name.into() }.now())?;
    if !wait_while(&mut session, START_US_MAX, |world| world.node_at(node).is_none()).await? {
        return Ok(Restart::NotTried("it does not start again"));
    }
    let is_loading = |world: &World| world.node_at(node).is_some_and(|it| it.status().loading);
    if !wait_while(&mut session, LOAD_US_MAX, is_loading).await? {
        return Err(format!(
            "{name} needs over an hour to load what `maxmemory` allows. Pass your real `--size`"
        ));
    }

    let loaded = session.lab.world.memory_view(name).map_or(0, |it| it.data_bytes);
    Ok(if has_liveness_kill(&session) {
        Restart::Killed(Box::new(session))
    } else if !session.incidents.symptoms().is_empty() {
        OTHER_SYMPTOM
    } else if loaded < allowed / 2 {
        Restart::NotTried("it restarts without its data")
    } else {
        Restart::Loaded
    })
}

/// The restarts of a full shard's members.
#[derive(Default)]
struct Restarts {
    /// The first one that a probe has cut short.
    failed: Option<Session>,
    /// A sentence for each member that could not be tested.
    not_tried: Vec<String>,
}

impl Restarts {
    /// Restarts each member that has a probe. `is_healthy` is false if filling the shard has shown a problem.
    async fn run(baseline: &Baseline, shard: &Shard, is_healthy: bool) -> Step<Restarts> {
        let before = baseline.world();
        let mut restarts = Restarts::default();
        let Some(allowed) = maxmemory(before, shard.master) else { return Ok(restarts) };

        for node in probed_members(before, shard) {
            let restart = if is_healthy {
                restart_when_full(baseline, shard, node, allowed).await?
            } else {
                OTHER_SYMPTOM
            };
            match restart {
                Restart::Loaded => {}
                Restart::Killed(session) => return Ok(Restarts { failed: Some(*session), ..restarts }),
                Restart::NotTried(why) => restarts.not_tried.push(format!(
                    "Whether the probes of {} let it load what `maxmemory` allows: {why}.",
                    before.name_of_host(node)
                )),
            }
        }
        Ok(restarts)
    }
}

/// A save that the OOM killer has ended.
struct FailedSave {
    session: Session,
    /// The lowest of [`WRITE_RATES`] at which that happens.
    write_rate: u64,
    /// The next lower one, at which the save succeeded.
    safe_rate: Option<u64>,
}

impl FailedSave {
    /// Finds the lowest write rate at which a full master's save is killed. Several rates are tried, because
    /// the user's files do not state the real one.
    async fn find(baseline: &Baseline, shard: &Shard) -> Step<Option<FailedSave>> {
        let mut lowest = None;
        for write_rate in WRITE_RATES {
            match save_when_full(baseline, shard, write_rate).await? {
                Some(session) => lowest = Some(FailedSave { session, write_rate, safe_rate: None }),
                None => return Ok(lowest.map(|it| FailedSave { safe_rate: Some(write_rate), ..it })),
            }
        }
        Ok(lowest)
    }

    fn describe(&self) -> String {
        let safe = self.safe_rate.map(|rate| format!(", but not at {}/s", bytes(rate)));
        format!(
            "When it is nearly full, copy-on-write exceeds the limit at {}/s of writes{}.",
            bytes(self.write_rate),
            safe.unwrap_or_default()
        )
    }
}

/// Waits for a shard without persistence to recover from an OOM kill. Returns the harm if it comes back empty and
/// accepts writes, and `None` if it stays down or a member still has the data.
async fn restart_empty(baseline: &Baseline, killed: &Session, shard_index: usize) -> Step<Option<Harm>> {
    let before = baseline.world();
    let shard = &baseline.layout.shards[shard_index];
    if shard.members().any(|node| config_of(before, node).and_then(save_command).is_some()) {
        return Ok(None);
    }

    let mut session = killed.clone();
    let until_us = session.lab.now_us() + RETURN_US_MAX;
    while !session.probes[shard_index].is_steady(session.lab.now_us()) {
        if session.lab.now_us() >= until_us {
            return Ok(None);
        }
        session.advance(RESTART_POLL_US).await?;
    }

    let world = &session.lab.world;
    let data_bytes = |node| world.memory_view(before.name_of_host(node)).map(|it| it.data_bytes);
    let is_empty = shard.members().filter_map(data_bytes).max() < capacity(before, shard).map(|it| it / 2);
    let outage_us = session.probes[shard_index].longest_outage(world).len_us();
    Ok(is_empty.then_some(Harm { is_data_lost: true, outage_us, ..Harm::default() }))
}

/// Grows a shard to its capacity. Nothing removes the data again, so only a shard that loses it can recover.
pub async fn fill(baseline: &Baseline, case: &Case, options: &Options) -> Step<Measurement> {
    let before = baseline.world();
    let mut session = baseline.session.clone();
    let shard_index = baseline.layout.shard_of(case.nodes[0]).ok_or("the shard is unknown")?;
    let shard = &baseline.layout.shards[shard_index];
    let name = before.name_of_host(shard.master);
    let config = config_of(before, shard.master).ok_or("no master")?;
    let used = before.memory_view(name).map_or(0, |it| it.data_bytes);
    let room = capacity(before, shard).ok_or("the memory has no bound")?.saturating_sub(used);
    let declared = size(before, shard.master).map_or(0, |it| it.bytes);
    let size = format!("{}B", room.saturating_add(declared + EXCESS_BYTES).min(BYTES_MAX));
    let change = MachineChange::parse(MachinePart::Size, &size).map_err(|why| why.to_string())?;

    // The simulator does not count the process's overhead, so subtract it from a limit where it matters.
    for node in shard.members() {
        let Some(limit) = limit_bytes(before, node) else { continue };
        let usable = limit - limit / 100 * OVERHEAD_PERCENT;
        if config.maxmemory > usable {
            let mut reduced = machine(before, node);
            reduced.host.get_or_insert_default().limit_bytes = Some(usable);
            let change = MachineChange::to(MachinePart::Host, &reduced);
            session.lab.act(Op::SetMachine { node: before.name_of_host(node).into(), change })?;
        }
    }
    session.lab.act(Op::SetMachine { node: name.into(), change })?;
    session.advance(FULL_US).await?;

    let survived = session.incidents.symptoms().is_empty();
    let failed_save = if survived { FailedSave::find(baseline, shard).await? } else { None };
    let can_save = survived && failed_save.is_none();
    let Restarts { failed: failed_restart, not_tried } = Restarts::run(baseline, shard, can_save).await?;
    let session = failed_save.as_ref().map(|it| &it.session).or(failed_restart.as_ref()).unwrap_or(&session);

    let world = &session.lab.world;
    let probe = &session.probes[shard_index];
    let mut symptoms = session.incidents.symptoms();

    if failed_restart.is_some() {
        symptoms.retain(|it| it.cause == Cause::LivenessKill);
        for symptom in &mut symptoms {
            symptom.why +=
                " That is a restart with the data that `maxmemory` allows. If you store less, pass `--size`.";
        }
    }

    // Explain each OOM kill by the setting that allowed it.
    for symptom in symptoms.iter_mut().filter(|it| it.cause == Cause::OomKill) {
        let Some((node, limit)) = lowest_limit(before, shard) else {
            continue;
        };
        let setting = maxmemory(before, shard.master)
            .map_or("no `maxmemory`".into(), |it| format!("a `maxmemory` of {}", setting_text(it)));
        if let Some(save) = &failed_save {
            symptom.why = format!(
                "{name} has {setting}, which leaves too little of its memory limit of {} for a save. {}",
                setting_text(limit_bytes(before, shard.master).unwrap_or(limit)),
                save.describe()
            );
            continue;
        }
        symptom.why = format!(
            "{name} has {setting}, so the data grows until {} is killed at its memory limit of {}.",
            before.name_of_host(node),
            setting_text(limit)
        );
        if (1..=limit).contains(&config.maxmemory) {
            symptom.why += &format!(" The process needs about {OVERHEAD_PERCENT}% more than `maxmemory`.");
        }
    }

    // A server that survives may still refuse writes.
    let is_open = !probe.is_steady(world.now_us());
    if symptoms.is_empty() && is_open {
        let policy = config.maxmemory_policy.name();
        let error = probe.error.as_deref().unwrap_or("timeout");
        let purpose = purpose::of_shard(before, &baseline.layout, Some(shard_index), options);
        let cause = match error {
            // The added keys have no TTL, but those of a cache with a `volatile-*` policy do.
            "OOM" if policy == "noeviction" && purpose == Purpose::Cache => Cause::NoEviction,
            "OOM" => Cause::FullMemory,
            _ => Cause::UnexplainedOutage,
        };
        let why = format!(
            "With `maxmemory-policy {policy}`, writes fail with `{error}` once {name} is full of keys without a TTL."
        );
        let proof = vec![probe.proof_until(world, u64::MAX)];
        symptoms.push(Symptom {
            shard: Some(shard_index),
            proof,
            ..Symptom::new(cause, why, world.now_us())
        });
    }

    let outage_us = probe.longest_outage(world).len_us();
    let is_killed = symptoms.iter().any(|it| it.cause == Cause::OomKill);
    let recovered = if is_killed { restart_empty(baseline, session, shard_index).await? } else { None };
    let harm = recovered.unwrap_or(Harm {
        needs_operator: !symptoms.is_empty(),
        is_open,
        outage_us,
        ..Harm::default()
    });
    for symptom in symptoms.iter_mut() {
        symptom.harm = harm;
    }

    // Nothing is repaired here, so an open outage counts only if a flaw causes it.
    let flaw = symptoms.iter().find(|it| it.cause.level() != Level::Note).cloned();
    let is_exceeded = |limit_us: &u64| if harm.is_open { flaw.is_some() } else { harm.outage_us > *limit_us };
    if let Some(limit_us) = options.max_outage_us.filter(is_exceeded) {
        let worst = flaw.unwrap_or_else(|| Symptom {
            shard: Some(shard_index),
            proof: vec![probe.proof_until(world, u64::MAX)],
            ..Symptom::new(Cause::Stall, format!("Writes stall once {name} is full."), world.now_us())
        });
        let why = format!("The limit is {}. {}", time(limit_us), worst.why);
        symptoms.push(Symptom { cause: Cause::MaxOutage, why, harm, ..worst });
    }

    Ok(Measurement {
        harm,
        symptoms,
        script: world.op_log().iter().skip(before.op_log().len()).cloned().collect(),
        start_us: baseline.start_us,
        gaps: crate::pods::runtime_gaps(world),
        not_tried,
        ..Measurement::default()
    })
}
