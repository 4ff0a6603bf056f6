//! The state from which every run starts: a settled copy of the world, under load and without a failure.
//!
//! The runner calls `stop_clients`, `settle` and `Baseline::measure`, in that order. The load comes from
//! *probes*: one writing client per shard. A *problem* is a failed health check of a node, a *symptom* is
//! what the report says about it, and an *obstacle* makes every run pointless, as when writes already fail.

use crate::cause::Cause;
use crate::incidents::{Incidents, memory_symptom};
use crate::lab::{Lab, Step};
use crate::measurement::Symptom;
use crate::pods::health::explain;
use crate::probe::{Probe, Session};
use crate::{connections, containers, idle};
use std::cell::RefCell;
use std::rc::Rc;
use vitrine_collections::{OrdMap, OrderBy};
use vitrine_core::node::Node;
use vitrine_core::persist::aof::AofState;
use vitrine_core::sim::app::AppState;
use vitrine_core::sim::kubernetes::Kind;
use vitrine_core::sim::language::Condition;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::{Life, World};
use vitrine_experiment::health::pods::{problems, unready};
use vitrine_experiment::health::{self, Aspect, Problem, is_about_auth};
use vitrine_experiment::layout::{Layout, START_US_MAX, TIMEOUT_US_MAX, state_of};
use vitrine_experiment::scale::{has_lost_its_data, is_catching_up, last_memory_event};
use vitrine_experiment::task::yield_now;
use vitrine_report::numbers::time;
use vitrine_report::{NodeId, SECOND_US};

/// How long the nodes may take to connect, unless they are loading or syncing.
const SETTLE_US: u64 = 30 * SECOND_US;
/// The same for pods, whose start scripts may form a cluster after they are ready.
const SETTLE_PODS_US: u64 = 120 * SECOND_US;
/// How long the probes write before a failure. An AOF has the first of these writes on disk by then.
const WARM_UP_US: u64 = 3 * SECOND_US;

/// The number of keys on a server, without the probe's.
#[derive(Clone, Copy, Debug, Default)]
pub struct Dataset {
    pub keys: u64,
    /// The keys without a TTL.
    pub persistent: u64,
}

impl Dataset {
    /// Counts a server's keys. Returns `None` if it is down or loading.
    pub fn of(world: &World, node: NodeId) -> Option<Dataset> {
        let keys = world.node_at(node).filter(|server| !server.loading())?.status().keys.saturating_sub(1);
        if keys == 0 {
            return Some(Dataset::default());
        }
        let replies = world.peek(world.name_of_host(node), &[vec!["INFO", "keyspace"]]).unwrap_or_default();
        let info = replies.first().and_then(|reply| reply.as_bytes()).map(String::from_utf8_lossy);
        let expiring = info.map_or(keys, |info| {
            info.split(',').filter_map(|field| field.strip_prefix("expires=")?.parse::<u64>().ok()).sum()
        });
        Some(Dataset { keys, persistent: keys.saturating_sub(expiring) })
    }
}

/// A world that is ready for failures.
pub struct Baseline {
    pub session: Session,
    pub layout: Layout,
    /// When the probes started.
    pub start_us: u64,
    /// What was wrong without any failure.
    pub problems: Vec<Problem>,
    pub symptoms: Vec<Symptom>,
    /// Why no failure can be measured.
    pub obstacle: Option<String>,
    /// The running settings and ACL users of every node, by number (see [`state_of`]).
    pub settings: Vec<Vec<(String, String)>>,
    /// The key counts of each shard's master.
    pub datasets: Vec<Dataset>,
    /// Writes that were lost before this time are not due to a run's failure.
    pub lost_before_us: u64,
    /// The baselines in which a replica has replaced its master, by replica.
    pub promoted: RefCell<OrdMap<NodeId, Step<Rc<Baseline>>>>,
}

/// Stops the user's workloads and code, whose writes would blur the measurements. Returns their names.
pub fn stop_clients(lab: &mut Lab) -> Step<Vec<String>> {
    let mut stopped = lab.world.workloads();
    stopped.retain(|name| lab.stop_workload(name).is_ok());
    for app in lab.world.apps().into_iter().filter(|app| app.state == AppState::Running) {
        lab.act(Op::StopApp { name: app.name.clone() })?;
        stopped.push(app.name);
    }
    Ok(stopped)
}

/// Waits until timed faults have ended and the nodes have found each other, or until that is hopeless.
pub async fn settle(lab: &mut Lab) -> Step {
    let fault_ends = lab.world.faults().into_iter().filter_map(|fault| fault.until_us);
    let remaining_us =
        fault_ends.map(|until_us| until_us.saturating_sub(lab.now_us())).filter(|&us| us <= TIMEOUT_US_MAX);
    lab.advance(remaining_us.max().unwrap_or(0)).await?;

    // Wait for the pods to become ready.
    let nodes = Layout::of(&lab.world).nodes;
    let until_us = lab.now_us() + START_US_MAX;
    let is_starting =
        |world: &World| world.pods_are_starting() || nodes.iter().any(|&it| unready(world, it).is_some());
    while is_starting(&lab.world) && lab.now_us() < until_us {
        lab.advance(SECOND_US - lab.now_us() % SECOND_US).await?;
    }

    // Wait until the nodes are healthy and idle. Giving up is no error: `measure` reports what is still
    // wrong.
    let settle_us = if lab.world.has_pods() && lab.now_us() < until_us { SETTLE_PODS_US } else { SETTLE_US };
    let began_us = lab.now_us();
    let mut incidents = Incidents::new(&lab.world);
    loop {
        let world = &lab.world;
        let formation = world.formation().filter(|it| it.done_at_us.is_none() && it.error.is_none());
        // For a cluster that starts as `formed`, the simulated operator only inspects it, and may be unable
        // to log in. So do not wait for that.
        let formation =
            formation.filter(|_| !world.deployment().formation.as_ref().is_some_and(|it| it.formed));
        let layout = Layout::of(world);
        // At a declared size, some server may be saving at any time. But one that writes its first AOF refuses to stop.
        let is_saving = |node: &Node| {
            let must_finish = layout.scale.bytes == 0 || node.aof_state() == AofState::WaitRewrite;
            node.is_settling() || (node.snapshot_running() && must_finish)
        };
        let is_changing =
            formation.is_some() || world.moves_slots() || world.nodes().flatten().any(is_saving);

        incidents.observe(world);
        let masters: Vec<NodeId> = layout.shards.iter().map(|shard| shard.master).collect();
        let problems = problems(world, &layout, &masters);
        if !is_changing && problems.is_empty() && Condition::Whole.holds(world).is_ok() {
            return Ok(());
        }

        // A setup that is still making progress gets much more time.
        let is_stuck = formation.is_some_and(|it| it.obstacle.is_some());
        let is_busy = (is_changing && !is_stuck) || problems.iter().any(Problem::is_transient);
        let is_busy = is_busy && !incidents.is_hopeless();
        let limit_us = if is_busy { 5 * TIMEOUT_US_MAX + layout.work_us() } else { settle_us };
        if lab.now_us() - began_us >= limit_us {
            return Ok(());
        }
        // Whole seconds keep the times in scenarios readable.
        lab.advance(SECOND_US - lab.now_us() % SECOND_US).await?;
    }
}

/// Flushes the page caches. A real setup is older than the kernel's writeback delay, and Redis does not fsync
/// every nodes.conf.
pub fn sync_disks(lab: &mut Lab) -> Step {
    for entry in lab.world.node_entries() {
        if entry.process == Life::Running && entry.files.iter().any(|file| file.dirty > 0) {
            lab.act(Op::SyncDisk { node: entry.name })?;
        }
    }
    Ok(())
}

/// Returns the name or address of a master that has slots, and that a cluster node considers down.
fn failed_master(world: &World, observer: &str) -> Option<String> {
    let replies = world.peek(observer, &[vec!["CLUSTER", "NODES"]]).ok()?;
    String::from_utf8_lossy(replies.first()?.as_bytes()?).lines().find_map(|line| {
        let [id, address, flags, _, _, _, _, _, _slots, ..] = line.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let name = world.node_of_id(id).map(|node| world.name_of_host(node)).or(address.split('@').next());
        name.filter(|_| flags.contains("fail")).map(str::to_owned)
    })
}

impl Baseline {
    /// Puts a settled world under load, and checks that it works.
    pub async fn measure(mut lab: Lab) -> Step<Baseline> {
        sync_disks(&mut lab)?;
        lab.world.keep_ledger(true);
        lab.world.record_history(true);

        // Start the probes, and let them write until they are steady. Outages during this warm-up do not
        // count.
        let layout = Layout::of(&lab.world);
        let start_us = lab.now_us();
        let probes =
            layout.shards.iter().map(|shard| Probe::start(&mut lab, &layout, shard)).collect::<Step<_>>()?;
        let mut session = Session { incidents: Incidents::new(&lab.world), lab, probes };
        session.advance(WARM_UP_US).await?;
        while !session.is_steady() && session.lab.now_us() < start_us + 4 * WARM_UP_US {
            session.advance(SECOND_US).await?;
        }
        session.forget_outages();
        for probe in &mut session.probes {
            probe.could_read = probe.read_back(&session.lab.world).is_none();
        }

        // Record the state that each run is compared with afterwards.
        let world = &session.lab.world;
        let mut settings = Vec::new();
        for node in 0..layout.ips.len() as NodeId {
            settings.push(state_of(world, node));
            yield_now().await;
        }
        let mut baseline = Baseline {
            problems: problems(world, &layout, &session.masters()),
            datasets: layout
                .shards
                .iter()
                .map(|it| Dataset::of(world, it.master).unwrap_or_default())
                .collect(),
            symptoms: Vec::new(),
            obstacle: None,
            lost_before_us: 0,
            promoted: RefCell::default(),
            settings,
            session,
            layout,
            start_us,
        };

        // Find what is already wrong. Later checks may replace the symptoms of earlier ones.
        baseline.judge_nodes();
        baseline.judge_writes();
        baseline.judge_data();
        baseline.judge_pods();
        if let Some(full) = connections::symptom(baseline.world(), baseline.world(), &baseline.layout) {
            connections::blame(&mut baseline.symptoms, full);
        }
        // The real container would not start, so the other symptoms are meaningless.
        if let Some(symptom) = containers::start_failure(baseline.world(), &baseline.layout.nodes) {
            baseline.symptoms = vec![symptom];
            baseline.obstacle = Some("a container does not start".into());
        }

        if baseline.obstacle.is_none() {
            baseline.symptoms.extend(idle::symptom(&baseline.session, &baseline.layout).await?);
        }
        Ok(baseline)
    }

    pub fn world(&self) -> &World {
        &self.session.lab.world
    }

    /// Turns the nodes' problems and any active fault into symptoms.
    fn judge_nodes(&mut self) {
        let now_us = self.world().now_us();
        // A finding quotes its first symptom. Put the nodes that are down first, because they explain the
        // problems of the others.
        self.problems.order_by_key(|problem| {
            (problem.aspect() != Aspect::Process, problem.aspect() == Aspect::Cluster)
        });

        for problem in &self.problems {
            let world = &self.session.lab.world;
            let node = problem.node;
            // Under a supervisor, a server that runs out of memory in every load is loading most of the time.
            let while_loading = || last_memory_event(world, node).filter(|_| is_catching_up(world, node));
            if let Some(event) = world.memory_trouble(node).cloned().or_else(while_loading) {
                self.symptoms.push(memory_symptom(world, node, &event));
                continue;
            }
            let is_degraded =
                Cause::of(problem) == Cause::NoRecovery || problem.kind == health::Kind::ExitedWithError;
            let cause = if is_degraded { Cause::Degraded } else { Cause::of(problem) };
            let symptom = Symptom::new(cause, format!("{}.", problem.text), now_us);
            self.symptoms.push(Symptom {
                node: Some(problem.node),
                proof: vec![problem.proof.clone()],
                ..symptom
            });
        }

        self.symptoms.extend(self.session.incidents.symptoms());
        let faults: Vec<String> = self.world().faults().into_iter().map(|fault| fault.text).collect();
        if self.symptoms.is_empty() && !faults.is_empty() {
            self.symptoms.push(Symptom::new(
                Cause::Degraded,
                format!("A fault is active: {}.", faults[0]),
                now_us,
            ));
        }
    }

    /// Sets an obstacle if a pod is not ready, and removes the symptoms that usually follow from that.
    fn judge_pods(&mut self) {
        // A Job that keeps failing, such as one that creates a cluster, may be why the servers do not work.
        let failed_job = self.world().pods().into_iter().find(|pod| {
            pod.kind == Kind::Job && (pod.restarts() > 0 || pod.phase == "Failed") && pod.phase != "Succeeded"
        });
        if let Some((job, symptom)) =
            failed_job.zip(self.symptoms.iter_mut().find(|it| it.cause == Cause::WritesFail))
        {
            symptom.why += &format!(" The Job `{}` has failed; see `kubectl logs {}`.", job.owner, job.name);
        }

        let pods = self.problems.iter().filter(|problem| problem.aspect() == Aspect::Pod);
        let Some(problem) = pods.min_by_key(|it| self.world().pod_of(it.node).is_none()) else { return };
        let symptom = Symptom::new(Cause::PodNotReady, explain(self.world(), problem), self.world().now_us());
        let symptom = Symptom { proof: vec![problem.proof.clone()], ..symptom };
        self.symptoms
            .retain(|it| !matches!(it.cause, Cause::Degraded | Cause::WritesFail | Cause::PodNotReady));
        self.symptoms.push(symptom);
        self.obstacle = Some(format!("the pods are not ready after {}", time(START_US_MAX)));
    }

    /// Sets an obstacle if a server has lost its declared data. Its saves and syncs would then take no time,
    /// and hide the flaws that depend on size.
    fn judge_data(&mut self) {
        let world = &self.session.lab.world;
        let Some(&node) = self.layout.nodes.iter().find(|&&node| has_lost_its_data(world, node)) else {
            return;
        };
        let event = self.layout.nodes.iter().find_map(|&node| Some((node, last_memory_event(world, node)?)));
        self.symptoms.extend(event.map(|(node, event)| memory_symptom(world, node, &event)));
        self.obstacle =
            Some(format!("{} has lost its declared data even without a failure", world.name_of_host(node)));
    }

    /// Sets an obstacle if a probe cannot write, or if no master serves any keys.
    fn judge_writes(&mut self) {
        let world = self.world();
        let now_us = self.world().now_us();
        let failing = self.session.probes.iter().position(|probe| !probe.is_steady(now_us));
        let symptom = match failing.map(|shard| (shard, &self.session.probes[shard])) {
            None if !self.layout.shards.is_empty() => return,
            None => Symptom::new(Cause::WritesFail, "No running master serves any keys.".into(), now_us),
            Some((shard, probe)) => {
                let master = world.name_of_host(probe.master);
                let error = probe.error.as_deref().unwrap_or("timeout");
                if is_about_auth(error) {
                    self.obstacle = Some(format!(
                        "the audit's clients cannot write to {master} ({error}). Start a workload with a `user` and \
                         `password` that may write, and audit again"
                    ));
                    return;
                }
                let why = match failed_master(world, master).filter(|_| error == "CLUSTERDOWN") {
                    Some(failed) => {
                        format!("The cluster is down, because no running node serves the slots of {failed}.")
                    }
                    None => format!(
                        "Writes to {master} still fail with `{error}` after {}.",
                        time(now_us - self.start_us)
                    ),
                };
                Symptom {
                    shard: Some(shard),
                    proof: vec![probe.proof_until(world, u64::MAX)],
                    ..Symptom::new(Cause::WritesFail, why, now_us)
                }
            }
        };

        self.symptoms.push(symptom);
        self.obstacle = Some("writes do not work even without a failure".into());
    }
}
