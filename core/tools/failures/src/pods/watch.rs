//! Records how pods end during a run. Their successors have replaced that evidence by the time the run is judged.
//!
//! Whenever a run has advanced, `incidents.rs` passes the new log lines to `read`, and then calls `observe`
//! to sample the nodes' state. The diagnosis uses the result to tell, for example, whether a master had
//! handed over before its pod stopped.

use vitrine_core::decision::{Decision, ResyncRefusal};
use vitrine_core::sim::World;
use vitrine_core::sim::history::DecisionRecord;
use vitrine_core::sim::model::ContainerEvent::{PreStopFailed, PreStopTimedOut, SigtermNotForwarded};
use vitrine_core::sim::model::{Observation, PodChange};
use vitrine_core::sim::process::LogLine;
use vitrine_experiment::health::pods::is_in_service;
use vitrine_report::NodeId;

/// The deletion of a pod.
#[derive(Clone, Default)]
pub struct Deletion {
    /// The pod's first node.
    pub node: NodeId,
    pub at_us: u64,
    /// The servers that counted as ready at that time, but had not loaded or synced since their start.
    pub unsynced: Vec<NodeId>,
    /// What the kubelet said about a preStop hook that failed.
    pub hook_failure: Option<String>,
    /// SIGTERM did not reach the server.
    pub ignored_sigterm: bool,
    /// The masters in the last sample before its process ended, and in the first one afterwards. `None` while
    /// it still runs.
    pub masters: Option<[Vec<NodeId>; 2]>,
}

#[derive(Clone, Default)]
struct NodeState {
    starts: u32,
    has_synced: bool,
}

/// The deletions of a run.
#[derive(Clone, Default)]
pub struct Watch {
    pub deletions: Vec<Deletion>,
    /// When a pod was last deleted, scheduled or ready.
    pub progress_us: u64,
    /// The masters that restarted as replicas although no other server had been promoted.
    pub demoted: Vec<NodeId>,
    /// Each server that was told to be a master, and when.
    pub promotions: Vec<(NodeId, u64)>,
    /// Each server that was told to replicate another, and when.
    pub redirections: Vec<(NodeId, u64)>,
    /// Each master that refused a partial resync, and when.
    pub refusals: Vec<(NodeId, u64)>,
    nodes: Vec<NodeState>,
    /// The masters in the previous sample.
    masters: Vec<NodeId>,
    /// The masters in the last sample that had any.
    last_masters: Vec<NodeId>,
}

pub fn is_deletion(observation: &Observation) -> bool {
    *observation == Observation::Pod(PodChange::Deleting)
}

pub fn is_ignored_sigterm(observation: &Observation) -> bool {
    matches!(observation, Observation::Container { event: SigtermNotForwarded, .. })
}

impl Watch {
    /// Records a node's new decision, if that is a change of its role or the refusal of a partial resync.
    pub fn follow(&mut self, node: NodeId, decision: &DecisionRecord) {
        let events = match decision.what {
            Decision::ChangedMaster { is_promotion: true, .. } | Decision::TookOverFromMaster => {
                &mut self.promotions
            }
            Decision::ChangedMaster { is_promotion: false, .. } => &mut self.redirections,
            Decision::RefusedPartialResync(ResyncRefusal::OtherHistory) => &mut self.refusals,
            _ => return,
        };
        events.push((node, decision.at_us));
    }

    /// Records the pod event in a new line of a node's log.
    pub fn read(&mut self, world: &World, node: NodeId, line: &LogLine) {
        let at_us = line.at_us;
        let Some(observation) = world.observation(node, line) else { return };

        if matches!(
            observation,
            Observation::Pod(PodChange::Deleting | PodChange::Scheduled { .. } | PodChange::Ready)
        ) {
            self.progress_us = at_us;
        }

        if is_deletion(observation) {
            let is_early = |&other: &NodeId| {
                let is_ready = || world.pod_of(other).is_some_and(|pod| is_in_service(&pod));
                !self.nodes[other as usize].has_synced && !is_synced(world, other) && is_ready()
            };
            let unsynced = (0..self.nodes.len() as NodeId).filter(is_early).collect();
            self.deletions.push(Deletion { node, at_us, unsynced, ..Deletion::default() });
        } else if let Some(deletion) =
            self.deletions.iter_mut().rfind(|it| it.node == node && it.masters.is_none())
        {
            deletion.ignored_sigterm |= is_ignored_sigterm(observation);
            if let Observation::Container { event: PreStopFailed | PreStopTimedOut, .. } = observation {
                deletion.hook_failure = Some(observation.to_string());
            }
        }
    }

    /// Samples the state of every node, after their new log lines have been read.
    pub fn observe(&mut self, world: &World) {
        self.nodes.resize(world.deployment().nodes.len(), NodeState::default());
        let is_master = |&node: &NodeId| world.node_at(node).is_some_and(|server| !server.is_replica());
        let masters: Vec<NodeId> = (0..self.nodes.len() as NodeId).filter(is_master).collect();

        for (node, state) in (0..).zip(&mut self.nodes) {
            let starts = world.node_entry(node).map_or(0, |entry| entry.starts);
            let has_restarted = std::mem::replace(&mut state.starts, starts) != starts;
            let has_ended = has_restarted || world.trouble_of(node).is_some();
            state.has_synced = state.has_synced && !has_ended || is_synced(world, node);
            for deletion in self.deletions.iter_mut().filter(|it| has_ended && it.node == node) {
                deletion.masters.get_or_insert_with(|| [self.masters.clone(), masters.clone()]);
            }
            let is_replica = world.node_at(node).is_some_and(|it| it.is_replica() && it.cluster().is_none());
            if has_restarted && is_replica && masters.is_empty() && self.last_masters == [node] {
                self.demoted.push(node);
            }
        }

        if !masters.is_empty() {
            self.last_masters.clone_from(&masters);
        }
        self.masters = masters;
    }
}

/// Returns whether a server has its data: it is not loading, and is a master or a connected replica.
fn is_synced(world: &World, node: NodeId) -> bool {
    world.node_at(node).is_some_and(|it| !it.loading() && (!it.is_replica() || it.replication().link_up()))
}
