//! Records operational failures during an audit run: OOM kills, failed forks, kills by a supervisor or the
//! kubelet, repeated full syncs and hanging DNS lookups.
//!
//! The final state would not show them, since a killed node may be running again by then. So `observe` reads
//! the nodes' logs and state throughout the run.
//!
//! An *incident* is one such event. It is recorded as a `Symptom`, which has its cause, a sentence for the
//! report, and a *proof*: an `expect` condition with which a saved scenario shows it again.
//!
//! Some incidents matter only if they *recur*, that is, happen twice on one node. For example, one overflow of a
//! replica's output buffer is harmless if the next full sync succeeds, but two are a sync loop.

use crate::cause::Cause;
use crate::measurement::Symptom;
use crate::pods::container_of;
use crate::pods::watch::Watch;
use vitrine_collections::OrdMap;
use vitrine_core::host::LogLevel;
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::memory::{MemoryEvent, MemoryEventKind};
use vitrine_core::sim::model::ContainerEvent::{GracePeriodOver, ProbeFailed};
use vitrine_core::sim::model::SupervisorEvent::{CheckFailed, StopTimeoutOver, Unhealthy};
use vitrine_core::sim::model::{Observation, ProbeKind};
use vitrine_core::sim::process::LogLine;
use vitrine_core::sim::size::SizeTask;
use vitrine_core::sim::{Life, World};
use vitrine_experiment::layout::config_of;
use vitrine_experiment::scale::{self, Scale};
use vitrine_report::numbers::time;
use vitrine_report::secrets::redacted;
use vitrine_report::{NodeId, node_ids};

/// What a replica logs when a full sync begins: over one connection, over Redis's two, or over Valkey's.
const FULL_SYNC: [&str; 3] =
    ["Full resync from master", "Starting to receive RDB", "resynchronization using main channel"];
/// What Valkey logs before it exits because its master has dropped it during a load.
const ABORTED_LOAD: &str = "Short read or OOM loading DB";
/// The longest usual time between two runs of a probe.
const PROBE_US: u64 = 30 * vitrine_report::SECOND_US;
/// A replica that begins this many full syncs after a failure has ended will not finish one.
const SYNCS_MAX: u32 = 4;
/// An incident recurs once it has happened this often on one node.
const RECURRING: u32 = 2;

/// A save or a load that a node has in progress.
#[derive(Clone, Copy)]
struct RunningTask {
    task: SizeTask,
    /// Its whole duration, if that is known.
    total_us: Option<u64>,
}

/// The incidents with one cause.
#[derive(Clone)]
struct Occurrences {
    first: Symptom,
    /// How many have happened on the node of the first.
    count: u32,
}

/// The start of a replica's full sync.
#[derive(Clone, Copy)]
pub struct FullSync {
    pub replica: NodeId,
    /// When it was observed.
    pub at_us: u64,
    /// A phrase of the log line that shows it.
    pub phrase: &'static str,
}

/// A node's state at the last call of `observe`.
#[derive(Clone, Default)]
struct NodeState {
    /// The number of its last log line.
    last_line: u64,
    /// The same for its decisions.
    last_decision: u64,
    /// When it last ran out of memory.
    memory_event_us: Option<u64>,
    /// How often its full syncs have overflowed their output buffer.
    overflows: u64,
    /// The full syncs that it has begun, counted again from 0 when a failure ends.
    full_syncs: u32,
    /// Whether it was paused, or may still be failing probes because it was.
    was_paused: bool,
    /// Whether its process was running.
    was_running: bool,
    task: Option<RunningTask>,
    /// The output of its last failed health check or probe.
    failed_check: String,
}

/// The incidents of a run.
#[derive(Clone, Default)]
pub struct Incidents {
    /// Indexed by node. It is empty if no node has a pod or machine settings, such as a memory limit or a supervisor.
    nodes: Vec<NodeState>,
    scale: Scale,
    found: OrdMap<Cause, Occurrences>,
    /// It is recorded only if the user has declared a data size.
    pub first_full_sync: Option<FullSync>,
    /// The first node that was blocked in a DNS lookup, and the host name.
    pub lookup: Option<(NodeId, String)>,
    /// The deletions and role changes of pods.
    pub pods: Watch,
}

/// Returns an `expect` condition that holds if a node's log contains `text`.
pub fn logged(world: &World, node: NodeId, text: &str) -> String {
    format!("log {} \"*{text}*\"", show_name(world.name_of_host(node)))
}

/// Returns the symptom of an OOM kill, or of a failed fork or allocation.
pub fn memory_symptom(world: &World, node: NodeId, event: &MemoryEvent) -> Symptom {
    let name = show_name(world.name_of_host(node));
    let (cause, proof) = match event.kind {
        MemoryEventKind::ForkFailed => (Cause::FailedFork, logged(world, node, "Cannot allocate memory")),
        MemoryEventKind::AllocationFailed => (Cause::FailedFork, format!("process {name} ended")),
        _ => (Cause::OomKill, logged(world, node, "of memory: Killed process")),
    };
    let text = event.text.strip_prefix("the ").map_or(event.text.clone(), |rest| format!("The {rest}"));
    Symptom { node: Some(node), proof: vec![proof], ..Symptom::new(cause, text + ".", world.now_us()) }
}

impl Incidents {
    /// Starts watching a world. Earlier incidents are ignored.
    pub fn new(world: &World) -> Incidents {
        let all = node_ids(world);
        let has_machine =
            world.has_pods() || all.clone().any(|node| scale::machine(world, node) != Default::default());
        let current_state = |node: NodeId| NodeState {
            last_decision: last_decision_of(world, node),
            last_line: world.log_after(world.name_of_host(node), 0).last().map_or(0, |line| line.number),
            memory_event_us: world
                .memory_view(world.name_of_host(node))
                .and_then(|it| it.last)
                .map(|it| it.at_us),
            overflows: scale::overflow(world, node).map_or(0, |it| it.1),
            ..NodeState::default()
        };
        let nodes = all.filter(|_| has_machine).map(current_state).collect();
        Incidents { nodes, scale: Scale::of(world), ..Incidents::default() }
    }

    /// Records the incidents since the last call.
    pub fn observe(&mut self, world: &World) {
        for node in 0..self.nodes.len() as NodeId {
            self.read_log(world, node);
            self.read_state(world, node);
        }
        self.judge_aborted_load(world);

        if world.has_pods() {
            self.pods.observe(world);
        }
        if self.lookup.is_none() {
            let mut all = node_ids(world);
            self.lookup = all.find_map(|node| Some((node, world.hanging_lookup(node)?.to_owned())));
        }
    }

    /// Resets the counts of full syncs when the injected failure ends. Syncs that it interrupted are no sign
    /// of a loop.
    pub fn end_failure(&mut self) {
        for state in self.nodes.iter_mut() {
            state.full_syncs = 0;
        }
    }

    /// Keeps the first symptom of a cause, and counts the occurrences on that symptom's node.
    fn add(&mut self, symptom: Symptom) {
        let node = symptom.node;
        let found = self.found.entry(symptom.cause).or_insert(Occurrences { first: symptom, count: 0 });
        found.count += u32::from(found.first.node == node);
    }

    /// Records an incident whose proof is that the node has logged `line`.
    fn add_logged(&mut self, world: &World, node: NodeId, cause: Cause, why: String, line: &str) {
        let proof = vec![logged(world, node, line)];
        self.add(Symptom { node: Some(node), proof, ..Symptom::new(cause, why, world.now_us()) });
    }

    /// Reads a node's new log lines for failed health checks, stop timeouts and full syncs.
    fn read_log(&mut self, world: &World, node: NodeId) {
        let last_decision = &mut self.nodes[node as usize].last_decision;
        let seen = std::mem::replace(last_decision, last_decision_of(world, node));
        let new = Vec::from_iter(world.decisions(node).rev().take_while(|decision| decision.number > seen));
        new.into_iter().rev().for_each(|decision| self.pods.follow(node, decision));

        for line in world.log_after(world.name_of_host(node), self.nodes[node as usize].last_line) {
            let state = &mut self.nodes[node as usize];
            state.last_line = line.number;
            self.pods.read(world, node, line);

            let observation = world.observation(node, line);
            let phrase = observation.and_then(Observation::key_phrase).unwrap_or_default();
            match observation {
                Some(Observation::Container {
                    event: ProbeFailed { kind, failures, limit, output }, ..
                }) if *kind != ProbeKind::Readiness && failures == limit && state.was_running => {
                    state.failed_check = output.trim().to_owned();
                    self.judge_unhealthy(world, node, phrase);
                }
                Some(Observation::Supervisor(CheckFailed { output, .. })) => {
                    state.failed_check.clone_from(output)
                }
                Some(Observation::Supervisor(Unhealthy { is_stopped: true })) => {
                    self.judge_unhealthy(world, node, phrase)
                }
                Some(
                    Observation::Supervisor(StopTimeoutOver)
                    | Observation::Container { event: GracePeriodOver, .. },
                ) => self.judge_stop_timeout(world, node, phrase),
                None if self.scale.bytes > 0 => {
                    let Some(phrase) = FULL_SYNC.into_iter().find(|it| line.text.contains(it)) else {
                        continue;
                    };
                    state.full_syncs += 1;
                    self.first_full_sync.get_or_insert(FullSync {
                        replica: node,
                        at_us: world.now_us(),
                        phrase,
                    });
                    self.judge_full_syncs(world, node, phrase);
                }
                _ => {}
            }
        }
    }

    /// Updates a node's state, and records new memory events and buffer overflows.
    fn read_state(&mut self, world: &World, node: NodeId) {
        let name = world.name_of_host(node);
        let state = &mut self.nodes[node as usize];
        let view = world.size_view(name);
        let progress = view.as_ref().and_then(|view| view.progress);
        state.task = progress.map(|it| RunningTask {
            task: it.task,
            total_us: it.left_us().map(|left_us| left_us + it.elapsed_us),
        });

        let life = world.node_entry(node).map(|entry| entry.process);
        // A probe that began during a pause can fail just after it.
        let is_recent_probe_failure = |line: &LogLine| {
            line.at_us + PROBE_US > world.now_us()
                && matches!(
                    world.observation(node, line),
                    Some(Observation::Container { event: ProbeFailed { .. }, .. })
                )
        };
        let is_recovering_from_pause =
            state.was_paused && world.is_pod(node) && world.log_after(name, 0).any(is_recent_probe_failure);
        state.was_paused = life == Some(Life::Paused) || is_recovering_from_pause;
        state.was_running = life == Some(Life::Running);

        let count = view.and_then(|view| view.overflow).map_or(0, |overflow| overflow.count);
        let has_overflowed = std::mem::replace(&mut state.overflows, count) < count;
        let event = world.memory_view(name).and_then(|view| view.last);
        if let Some(event) =
            event.filter(|event| state.memory_event_us.replace(event.at_us) != Some(event.at_us))
        {
            self.add(memory_symptom(world, node, &event));
        }
        if let Some((why, _)) = has_overflowed.then(|| scale::overflow(world, node)).flatten() {
            self.add_logged(world, node, Cause::SyncLoop, why, "output buffer limits");
        }
    }

    /// Records that a health check has restarted a working server. `line` is a phrase of the log that proves
    /// it.
    fn judge_unhealthy(&mut self, world: &World, node: NodeId, line: &str) {
        let name = world.name_of_host(node);
        let state = &self.nodes[node as usize];
        // A check is meant to find a frozen process, and a full disk has its own finding.
        if state.was_paused || state.failed_check.contains("MISCONF") {
            return;
        }

        let (check, supervisor) = if world.is_pod(node) {
            ("liveness or startup probe", "the kubelet")
        } else {
            ("health check", "its supervisor")
        };
        let why = match state.task {
            Some(RunningTask { task: SizeTask::Load, total_us }) => format!(
                "{name} needs {} to load its data. Its {check} fails meanwhile, so {supervisor} restarts \
                 it before it has finished.",
                time(total_us.unwrap_or(self.scale.estimate.load_us))
            ),
            _ if world.is_pod(node) => {
                format!(
                    "The kubelet restarts {name}, because its {check} fails: “{}”.",
                    redacted(&state.failed_check)
                )
            }
            _ => format!(
                "{name}'s supervisor restarts it, because its health check fails: “{}”.",
                redacted(&state.failed_check)
            ),
        };
        self.add_logged(world, node, Cause::LivenessKill, why, line);
    }

    /// Records that a server was killed during its final save.
    fn judge_stop_timeout(&mut self, world: &World, node: NodeId, line: &str) {
        let Some(RunningTask { task: SizeTask::Save, total_us }) = self.nodes[node as usize].task else {
            return;
        };
        let name = world.name_of_host(node);
        // A server syncs its append-only file before it saves, and restarts from that file.
        if vitrine_core::config::VersionedConfig::parse(&world.conf_with_version(node))
            .is_ok_and(|it| it.appendonly)
        {
            return;
        }

        let (supervisor, timeout_us) = match container_of(world, node) {
            Some((workload, _)) => ("the kubelet", workload.template.grace_us),
            None => {
                ("its supervisor", scale::machine(world, node).supervisor.map_or(0, |it| it.stop_timeout_us))
            }
        };
        let why = format!(
            "{name} needs {} to save at shutdown, and {supervisor} kills it after {}. It restarts from its \
             previous snapshot.",
            time(total_us.unwrap_or(self.scale.estimate.save_us)),
            time(timeout_us)
        );
        self.add_logged(world, node, Cause::StopTimeout, why, line);
    }

    /// Records full syncs that keep failing, unless a recurring incident such as an OOM kill explains them.
    fn judge_full_syncs(&mut self, world: &World, node: NodeId, phrase: &str) {
        if self.nodes[node as usize].full_syncs < SYNCS_MAX || self.is_hopeless() {
            return;
        }
        let name = world.name_of_host(node);
        let mut warnings = world.log_after(name, 0).filter(|line| line.level == LogLevel::Warning);
        let warning = warnings.rfind(|line| !line.text.starts_with("CONFIG REWRITE"));
        let why = format!(
            "A full sync of {name} takes {}, and starts over again and again with `repl-timeout {}`: “{}”",
            time(self.scale.estimate.sync_us),
            config_of(world, node).map_or(0, |config| config.repl_timeout),
            redacted(warning.map_or("", |line| &line.text))
        );

        // `SYNCS_MAX` attempts already show a loop. Count it as recurring.
        for _ in 0..RECURRING {
            self.add_logged(world, node, Cause::SyncLoop, why.clone(), phrase);
        }
    }

    /// Counts a single buffer overflow as a sync loop if it made the replica exit, because no second attempt
    /// may follow.
    fn judge_aborted_load(&mut self, world: &World) {
        let Some(Occurrences { first: symptom, count: count @ 1 }) = self.found.get_mut(&Cause::SyncLoop)
        else {
            return;
        };
        let stopped = (0..self.nodes.len() as NodeId).filter(|&node| world.node_at(node).is_none());
        let has_aborted =
            |name: &&str| world.log_after(name, 0).any(|line| line.text.starts_with(ABORTED_LOAD));
        if let Some(name) = stopped.map(|node| world.name_of_host(node)).find(has_aborted) {
            symptom.why +=
                &format!(" {name} then exits, which is a known defect of dual-channel replication.");
            *count += 1;
        }
    }

    /// Returns whether an incident recurs that keeps a node from recovering.
    pub fn is_hopeless(&self) -> bool {
        self.found.iter().any(|(cause, found)| found.count >= RECURRING && *cause != Cause::StopTimeout)
    }

    /// Returns one symptom for each cause. A single buffer overflow is left out, because the next full sync
    /// may succeed.
    pub fn symptoms(&self) -> Vec<Symptom> {
        let shown =
            self.found.values().filter(|it| it.first.cause != Cause::SyncLoop || it.count >= RECURRING);
        shown.map(|it| Symptom { node: None, ..it.first.clone() }).collect()
    }
}

fn last_decision_of(world: &World, node: NodeId) -> u64 {
    world.decisions(node).next_back().map_or(0, |decision| decision.number)
}
