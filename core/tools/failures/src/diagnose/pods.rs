//! Diagnoses symptoms caused by Kubernetes or the manifest.
//!
//! The findings on volumes and SIGTERM also apply to Compose containers.
//!
//! `blame` refines the causes of a finished run (a `Trial`). For example, "the master restarted empty"
//! becomes "its data is on an `emptyDir`". Each helper tests one such explanation, and returns `None` if it
//! does not apply.

use super::blockage::has_spare_replica;
use super::containers;
use super::timeouts::STALL_US_MAX;
use crate::cause::Cause;
use crate::measurement::{Harm, Symptom};
use crate::pods::health::stale_address;
use crate::pods::watch::{Deletion, is_deletion, is_ignored_sigterm};
use crate::pods::{can_fail_over, container_of, data_volume, event_proof, nodes_beside};
use crate::trial::Trial;
use vitrine_core::sim::World;
use vitrine_experiment::layout::is_sentinel;
use vitrine_kubernetes::manifest::Source;
use vitrine_report::audit::Failure;
use vitrine_report::numbers::{names, time};
use vitrine_report::secrets::redacted;
use vitrine_report::{Level, NodeId, SECOND_US};

/// A cause, its sentence, and a condition for `expect`.
type Reason = (Cause, String, Option<String>);

/// Returns the pods that were deleted during the run.
fn deletions<'a>(trial: &'a Trial) -> impl Iterator<Item = &'a Deletion> {
    trial.session.incidents.pods.deletions.iter().filter(|it| it.at_us >= trial.baseline.world().now_us())
}

fn is_loss(harm: Harm) -> bool {
    harm.lost > 0 || harm.is_data_lost
}

/// Replaces the cause of the symptoms that the pods explain better.
pub fn blame(trial: &Trial, symptoms: &mut [Symptom]) {
    use Cause as C;
    let has_pods = trial.world().has_pods();
    for symptom in symptoms {
        let harm = symptom.harm;
        let shard = symptom.shard;
        let reason = match symptom.cause {
            C::NoRecovery | C::UnexplainedOutage if harm.needs_operator && !has_pods => lost_identity(trial),
            C::NoRecovery | C::PodNotReady | C::UnexplainedOutage if harm.needs_operator => {
                lost_identity(trial)
                    .or_else(|| {
                        let why =
                            stale_address(trial.baseline.world(), trial.world(), &trial.baseline.layout)?;
                        Some((C::StaleAddress, why, None))
                    })
                    .or_else(|| demotion(trial))
            }
            C::StalePromotion if is_loss(harm) => {
                early_readiness(trial).or_else(|| lost_volume(trial, shard))
            }
            C::NoPersistence | C::OtherFiles | C::UnexplainedLoss if is_loss(harm) => {
                lost_volume(trial, shard)
            }
            C::SnapshotsOnly => lost_volume(trial, shard).or_else(|| ignored_sigterm(trial, shard)),
            _ if !has_pods => None,
            C::MinReplicas | C::UnexplainedOutage => early_readiness(trial).or_else(|| no_budget(trial)),
            C::Failover | C::SlowDetection if trial.case.failure == Failure::FullDisk => {
                let why = "A master refuses writes until its failing probe makes the kubelet stop it, and a replica takes over.";
                Some((C::FullDisk, why.into(), None))
            }
            C::Restart | C::LongOutage => demotion(trial).or_else(|| planned_outage(trial, symptom)),
            _ => None,
        };

        if let Some((cause, why, proof)) = reason {
            symptom.cause = cause;
            symptom.why = why;
            symptom.proof.extend(proof);
        }
    }
}

/// Returns symptoms for contributing factors, which made a `known` symptom worse without causing it.
pub fn symptoms(trial: &Trial, known: &[Symptom]) -> Vec<Symptom> {
    let is_harmful = |it: &&Symptom| is_loss(it.harm) || it.harm.outage_us > STALL_US_MAX;
    let flaws = known.iter().filter(is_harmful).filter(|it| it.cause.level() == Level::Error);
    let worst = flaws.clone().max_by_key(|it| it.harm);

    // Without any preStop hook, a synced replica would not have helped.
    let has_hook =
        |it: &Deletion| container_of(trial.world(), it.node).is_some_and(|it| it.1.pre_stop.is_some());
    let needs_replica = |it: &&Symptom| it.cause != Cause::NoHandover || deletions(trial).any(has_hook);
    let unsynced = flaws.filter(needs_replica).max_by_key(|it| it.harm);

    let outage = known.iter().filter(|it| !it.harm.is_open).max_by_key(|it| it.harm.outage_us);
    // An ignored SIGTERM matters only if the outage lasted for about the whole grace period.
    let ignored_grace_us =
        deletions(trial).filter(|it| it.ignored_sigterm).map(|it| grace_us(trial, it.node)).min();
    let outlasts = outage
        .filter(|it| ignored_grace_us.is_some_and(|grace_us| it.harm.outage_us + SECOND_US >= grace_us));

    // Pair each factor with the symptom that it made worse.
    let found = [
        unsynced.zip(early_readiness(trial)),
        worst.zip(no_budget(trial)),
        outlasts.zip(ignored_sigterm(trial, None)),
    ];
    let new = found.into_iter().flatten().filter(|(_, reason)| known.iter().all(|it| it.cause != reason.0));
    let symptom = |(effect, (cause, why, proof)): (&Symptom, Reason)| {
        let proof = proof.into_iter().chain(effect.proof.iter().cloned()).collect();
        Symptom { cause, why, proof, ..effect.clone() }
    };
    new.map(symptom).chain(trial.obstacles.iter().cloned()).collect()
}

fn grace_us(trial: &Trial, node: NodeId) -> u64 {
    container_of(trial.baseline.world(), node).map_or(0, |it| it.0.template.grace_us)
}

/// If the run deleted a server's files, returns a clause that says where they were stored.
fn deleted_files(trial: &Trial, node: NodeId) -> Option<String> {
    let before = trial.baseline.world();
    let world = trial.world();
    if !before.is_pod(node) {
        return containers::deleted_files(trial, node);
    }

    let old = before.pod_of(node)?;
    let new = world.pod_of(node);
    let (folder, volume) = data_volume(before, node)?;
    let is_new_pod = new.as_ref().is_none_or(|new| new.uid != old.uid);
    let starts = |world: &World| world.node_entry(node).map(|entry| entry.starts);
    let has_rebooted = trial.hits(node) && trial.case.failure == Failure::PowerLoss;
    let place = match volume {
        _ if trial.case.failure == Failure::LostDisk => return None,
        None if starts(world) != starts(before) => "on no volume, so it is deleted with the container".into(),
        Some((name, Source::EmptyDir | Source::Memory)) if is_new_pod => {
            format!("on the `emptyDir` volume `{name}`, which is deleted with the pod")
        }
        Some((name, Source::Memory)) if has_rebooted => format!("on the volume `{name}`, which is in memory"),
        Some((name, Source::HostPath)) if new.as_ref().is_some_and(|new| new.machine != old.machine) => {
            format!("on the `hostPath` volume `{name}`, which stays on the old machine")
        }
        _ => return None,
    };

    // A claim elsewhere was probably meant for the data.
    let (workload, container) = container_of(before, node)?;
    let claims = container.mounts.iter().filter(|mount| {
        let source = workload.template.volume(&mount.volume).map(|it| &it.source);
        !mount.is_read_only && matches!(source, Some(Source::Claim(_) | Source::ClaimTemplate))
    });
    let missed = containers::missed_mounts(claims.map(|it| it.path.as_str()));
    Some(format!("`{folder}` of {} is {place}{missed}", world.name_of_host(node)))
}

/// Reports a master whose data files were deleted with its pod or container.
fn lost_volume(trial: &Trial, shard: Option<usize>) -> Option<Reason> {
    let mut shards = (0..).zip(&trial.baseline.layout.shards).filter(|it| shard.is_none_or(|at| at == it.0));
    let (shard, place) = shards.find_map(|(_, it)| Some((it, deleted_files(trial, it.master)?)))?;
    let replicas = if shard.replicas.is_empty() { "" } else { ", and its replicas copy that state" };
    Some((Cause::EphemeralData, format!("{place}. The master returns empty{replicas}."), None))
}

/// Reports a cluster node that has lost its nodes.conf.
fn lost_identity(trial: &Trial) -> Option<Reason> {
    let id = |world: &World, node| Some(world.node_at(node)?.cluster()?.myself().name.to_string());
    let is_new = |&&node: &&NodeId| {
        id(trial.world(), node).is_some_and(|it| Some(it) != id(trial.baseline.world(), node))
    };
    let place =
        trial.baseline.layout.nodes.iter().filter(is_new).find_map(|&node| deleted_files(trial, node))?;
    let why =
        format!("{place}. Without its nodes.conf, the node returns with a new ID, outside the cluster.");
    Some((Cause::EphemeralData, why, None))
}

/// Reports a master that its start script has made a replica.
fn demotion(trial: &Trial) -> Option<Reason> {
    let node = *trial.session.incidents.pods.demoted.first().filter(|_| trial.case.is_promoted)?;
    let why = format!(
        "After its promotion, {} restarts as a replica although no other server is a master. Let its start script \
         ask the Sentinels for the master.",
        trial.world().name_of_host(node)
    );
    Some((Cause::RoleReturns, why, None))
}

/// Reports a pod that was stopped because another in its shard was ready before it had synced.
fn early_readiness(trial: &Trial) -> Option<Reason> {
    let world = trial.world();
    let layout = &trial.baseline.layout;
    let (deleted, early) = deletions(trial).find_map(|deletion| {
        let shard = layout.shard_of(deletion.node)?;
        Some((deletion.node, *deletion.unsynced.iter().find(|&&it| layout.shard_of(it) == Some(shard))?))
    })?;

    let readiness_probe = &container_of(world, early)?.1.probes[2];
    let reason = match readiness_probe {
        Some(_) => "its readiness probe does not check replication",
        None => "it has no readiness probe",
    };
    let why = format!(
        "{} counts as ready before it has synced, because {reason}. Kubernetes therefore stops {} too early.",
        world.name_of_host(early),
        world.name_of_host(deleted)
    );
    Some((Cause::EarlyReadiness, why, event_proof(world, deleted, is_deletion)))
}

/// Reports a master that was killed without a final save, because SIGTERM never reached it.
fn ignored_sigterm(trial: &Trial, shard: Option<usize>) -> Option<Reason> {
    let (node, grace_us) = match deletions(trial).find(|it| it.ignored_sigterm && was_master(it)) {
        Some(deletion) => (deletion.node, grace_us(trial, deletion.node)),
        None => containers::missed_sigterm(trial, shard?)?,
    };
    let why = format!(
        "{} runs below a shell that does not pass SIGTERM on. It is killed after the grace period of {}, without a \
         final save.",
        trial.world().name_of_host(node),
        time(grace_us)
    );
    Some((Cause::SigtermIgnored, why, event_proof(trial.world(), node, is_ignored_sigterm)))
}

/// Reports a drain that has evicted a master together with all its replicas, or half of the voters.
fn no_budget(trial: &Trial) -> Option<Reason> {
    let world = trial.baseline.world();
    let layout = &trial.baseline.layout;
    let first_us = deletions(trial).next().filter(|_| trial.case.failure == Failure::Drain)?.at_us;
    let evicted_at_once = |nodes: Vec<NodeId>| -> Vec<NodeId> {
        let pod = |node: NodeId| world.pod_of(node).map(|pod| pod.uid);
        let is_evicted =
            |&node: &NodeId| deletions(trial).any(|it| it.at_us == first_us && pod(it.node) == pod(node));
        nodes.into_iter().filter(is_evicted).collect()
    };

    let masters = layout.shards.iter().filter(|it| it.slot.is_some()).map(|it| it.master).collect();
    let groups = layout.shards.iter().flat_map(|it| [it.members().collect(), it.sentinels.clone()]);
    let together = groups.chain([masters]).find_map(|group: Vec<NodeId>| {
        let size = group.len();
        Some(evicted_at_once(group)).filter(|evicted| evicted.len() > 1 && 2 * evicted.len() >= size)
    })?;

    let why = format!(
        "No PodDisruptionBudget keeps the drain from evicting {} at the same time.",
        names(&together.iter().map(|&node| world.name_of_host(node)).collect::<Vec<_>>())
    );
    Some((Cause::NoBudget, why, event_proof(trial.world(), together[1], is_deletion)))
}

/// Returns whether a deleted pod's server was still a master just before its process ended.
fn was_master(deletion: &Deletion) -> bool {
    deletion.masters.as_ref().is_some_and(|[before, _]| before.contains(&deletion.node))
}

/// Reports a new master that has refused writes until its replicas had finished a full sync.
fn full_sync(trial: &Trial, outage: &Symptom) -> Option<Reason> {
    let shard = outage.shard.filter(|&it| has_spare_replica(trial, it))?;
    let gap = trial.session.probes[shard].longest_outage(trial.world());
    let mut refusals = trial.session.incidents.pods.refusals.iter();
    let (master, _) = refusals.find(|(_, at_us)| (gap.from_us..gap.to_us).contains(at_us))?;
    let name = trial.world().name_of_host(*master);
    let why = format!(
        "After {name} is promoted, the old master still feeds the other replicas for a moment, with writes or with \
         its periodic PING. They then need a full sync, and `min-replicas-to-write` blocks writes until it ends."
    );
    let is_blocked = gap.last_error() == Some("NOREPLICAS") && gap.len_us() > STALL_US_MAX;
    is_blocked.then_some((Cause::HandoverSync, why, None))
}

/// Explains the outage when a master's pod is replaced while a replica could take over.
fn planned_outage(trial: &Trial, outage: &Symptom) -> Option<Reason> {
    let world = trial.world();
    let layout = &trial.baseline.layout;
    if !trial.case.failure.is_planned() || trial.case.failure == Failure::RecreateAll {
        return None;
    }

    let is_replaced = |deletion: &Deletion| {
        let mut after =
            deletion.masters.iter().flat_map(|[_, after]| after).filter(|&&node| node != deletion.node);
        after.any(|&node| layout.shard_of(node) == layout.shard_of(deletion.node))
    };
    let mut relevant = deletions(trial).filter(|it| can_fail_over(layout, it.node)).peekable();
    relevant.peek()?;
    let Some(deletion) = relevant.find(|it| was_master(it) && !is_replaced(it)) else {
        let why =
            "Clients wait or reconnect while a replica takes over from a master whose pod is being deleted.";
        let handover = (outage.cause == Cause::Restart).then(|| (Cause::Handover, why.into(), None));
        return full_sync(trial, outage).or(handover);
    };

    let lacks_hook = |&node: &NodeId| {
        is_sentinel(world, node) && container_of(world, node).is_some_and(|it| it.1.pre_stop.is_none())
    };
    let reason = match (&container_of(world, deletion.node)?.1.pre_stop, &deletion.hook_failure) {
        (None, _) => "no preStop hook hands over to a replica".to_owned(),
        (_, Some(event)) => format!("its preStop hook fails: “{}”", redacted(event)),
        _ if nodes_beside(world, deletion.node).iter().any(lacks_hook) => {
            "its preStop hook completes no failover, and the Sentinel in its pod has no hook that keeps it running".into()
        }
        _ => "its preStop hook ends before a replica has taken over".to_owned(),
    };
    let why =
        format!("{} is still the master when it stops, because {reason}.", world.name_of_host(deletion.node));
    let proof = event_proof(world, deletion.node, is_deletion);
    (outage.harm.outage_us > STALL_US_MAX).then_some((Cause::NoHandover, why, proof))
}
