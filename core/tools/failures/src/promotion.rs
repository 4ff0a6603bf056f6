//! Makes a replica the master, so that its own settings are tried in that role. Roles swap at every failover.
//!
//! For example, a replica without an AOF does no harm until it is promoted. A *baseline* is the settled
//! simulation from which runs start. `with_master` derives a second one by a real failover, and caches it.

use crate::baseline::{Baseline, Dataset};
use crate::lab::Step;
use crate::symmetry::running_settings;
use std::rc::Rc;
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_experiment::health::pods::problems;
use vitrine_experiment::layout::config_of;
use vitrine_report::{NodeId, SECOND_US};

/// Returns the replicas that a failover may promote, and whose settings differ from their master's or
/// make them replicas again at every start.
pub fn differing_replicas(baseline: &Baseline) -> Vec<NodeId> {
    let mut found = Vec::new();
    for shard in baseline.layout.shards.iter().filter(|it| it.slot.is_some() || !it.sentinels.is_empty()) {
        let may_be_promoted = |node: NodeId| {
            config_of(baseline.world(), node).is_some_and(|config| match shard.slot {
                Some(_) => !config.cluster_replica_no_failover,
                None => config.replica_priority > 0,
            })
        };
        let of_master = running_settings(baseline, shard.master);
        let replicas = shard.replicas.iter().copied().filter(|&node| may_be_promoted(node));
        // A start script decides a pod's role under Sentinel, and may assume that the first pod is the master.
        let first = replicas.clone().next().filter(|_| shard.slot.is_none());
        let is_scripted = |node: NodeId| first == Some(node) && baseline.world().is_pod(node);
        let returns = |node: NodeId| is_scripted(node) || baseline.world().returns_as_replica(node);
        found.extend(replicas.filter(|&node| returns(node) || running_settings(baseline, node) != of_master));
    }
    found.retain(|&node| baseline.problems.iter().all(|problem| problem.node != node));
    found
}

/// Returns the baseline in which a replica has replaced its master.
pub async fn with_master(baseline: &Baseline, replica: NodeId) -> Step<Rc<Baseline>> {
    if let Some(known) = baseline.promoted.borrow().get(&replica) {
        return known.clone();
    }
    let promoted = promote(baseline, replica).await.map(Rc::new);
    baseline.promoted.borrow_mut().insert(replica, promoted.clone());
    promoted
}

/// Returns a baseline in which a replica has replaced its master. Its siblings are paused or down meanwhile, so that it
/// is the only candidate.
async fn promote(baseline: &Baseline, replica: NodeId) -> Step<Baseline> {
    let mut session = baseline.session.clone();
    let mut layout = baseline.layout.clone();
    let shard_index = layout.shard_of(replica).ok_or("the replica has no shard")?;
    let shard = &mut layout.shards[shard_index];
    let old_master = session.lab.name(baseline.layout.shards[shard_index].master);
    shard.replicas.retain(|&node| node != replica);
    let siblings: Vec<String> = shard.replicas.iter().map(|&node| session.lab.name(node)).collect();
    shard.replicas.push(std::mem::replace(&mut shard.master, replica));

    for node in siblings.iter().cloned() {
        // The kubelet would restart a paused container.
        match session.lab.world.node_index(&node).filter(|&it| session.lab.world.is_pod(it)) {
            Some(pod) => session.lab.keep_down(pod)?,
            None => drop(session.lab.act(FaultKind::Pause { node }.now())?),
        }
    }
    session.advance(if siblings.is_empty() { 0 } else { 2 * SECOND_US }).await?;

    // Kill the master, and wait for the failover.
    session.lab.keep_down(baseline.layout.shards[shard_index].master)?;
    let until_us = session.lab.now_us() + layout.patience_us() + layout.retry_us;
    while session.lab.world.node_at(replica).is_none_or(|server| server.is_replica()) {
        if session.lab.now_us() >= until_us {
            return Err(format!("{} was not promoted", session.lab.name(replica)));
        }
        session.advance(SECOND_US).await?;
    }
    session.advance(2 * SECOND_US).await?;

    // Bring back the siblings and the old master, and wait for the shard to recover.
    for node in siblings {
        // A liveness check may have restarted it.
        if session.lab.world.can_apply(&Op::Resume { node: node.clone() }).is_ok() {
            session.lab.act(Op::Resume { node })?;
        } else if session.lab.world.has_pods() {
            session.lab.act(Op::Start { node })?;
        }
    }
    session.lab.act(Op::Start { node: old_master })?;
    session.probes[shard_index].master = replica;

    let until_us =
        session.lab.now_us() + layout.patience_us() + layout.work_us() + layout.pod_us + 30 * SECOND_US;
    let mut remaining = Vec::new();
    for second in 0.. {
        session.advance(SECOND_US).await?;
        remaining = problems(&session.lab.world, &layout, &session.masters());
        if session.lab.now_us() >= until_us
            || session.incidents.is_hopeless()
            || (second >= 2 && remaining.is_empty() && session.is_steady())
        {
            break;
        }
    }

    crate::baseline::sync_disks(&mut session.lab)?;
    session.forget_outages();
    let world = &session.lab.world;
    Ok(Baseline {
        datasets: layout.shards.iter().map(|it| Dataset::of(world, it.master).unwrap_or_default()).collect(),
        lost_before_us: world.now_us(),
        problems: remaining,
        symptoms: crate::idle::symptom(&session, &layout).await?.into_iter().collect(),
        obstacle: None,
        settings: baseline.settings.clone(),
        start_us: baseline.start_us,
        promoted: Default::default(),
        session,
        layout,
    })
}
