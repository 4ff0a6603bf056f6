//! Explains why a shard still refuses writes after the time that a failover needs.
//!
//! A run (a `Trial`) asks this while its failure is still active. The first clue is the error that the
//! shard's probe, the audit's client, last received: `NOREPLICAS` points to `min-replicas-to-write`, for
//! example. Without such a clue, `failover.rs` looks for the reason why no replica was promoted.
//! `trial.hits(node)` means that the failure was injected into that node.

use super::failover::{broken, no_failover};
use crate::cause::Cause;
use crate::measurement::Symptom;
use crate::trial::{Blockage, Trial};
use vitrine_collections::OrderBy;
use vitrine_core::sim::language::show_name;
use vitrine_experiment::health::{is_about_auth, load_failure, write_error};
use vitrine_experiment::layout::{Shard, config_of};
use vitrine_report::NodeId;
use vitrine_report::audit::{Failure, TargetKind};
use vitrine_report::secrets::redacted;

/// Returns what blocks the shards that refuse writes, once for each cause.
pub fn blockages(trial: &Trial) -> Vec<Blockage> {
    let mut blocked: Vec<Blockage> =
        trial.session.unwritable().into_iter().map(|shard| blockage(trial, shard)).collect();
    // In a cluster, one shard without a master stops all others.
    if blocked.iter().any(|it| it.symptom.cause != Cause::UnexplainedOutage) {
        blocked.retain(|it| it.symptom.cause != Cause::UnexplainedOutage);
    }
    let is_hit = |it: &Blockage| {
        it.symptom
            .shard
            .is_some_and(|shard_index| trial.hits(trial.baseline.layout.shards[shard_index].master))
    };
    blocked.order_by_key(|it| (it.symptom.cause, !is_hit(it)));
    blocked.dedup_by_key(|it| (it.symptom.cause, it.is_transient));
    blocked
}

/// Returns a symptom whose proof is the failed writes of the shard's probe.
fn symptom(trial: &Trial, shard: usize, cause: Cause, why: String) -> Symptom {
    let proof = vec![trial.session.probes[shard].proof_until(trial.world(), u64::MAX)];
    Symptom { shard: Some(shard), proof, ..Symptom::new(cause, why, trial.now_us()) }
}

/// Returns the running master of a shard, or else the node that was its master last.
fn current_master(trial: &Trial, shard: usize) -> NodeId {
    let is_serving = |&node: &NodeId| trial.world().node_at(node).is_some_and(|server| !server.is_replica());
    let members = trial.baseline.layout.shards[shard].members();
    members
        .filter(is_serving)
        .min_by_key(|&node| trial.hits(node))
        .unwrap_or(trial.session.probes[shard].master)
}

/// Reports failing writes whose cause is not known.
pub fn unexplained(trial: &Trial, shard: usize) -> Symptom {
    let probe = &trial.session.probes[shard];
    let master = trial.world().name_of_host(probe.master);
    let error = probe.error.as_deref().unwrap_or("timeout");
    let why = format!("Writes to the keys of {master} keep failing with `{error}`.");
    symptom(trial, shard, Cause::UnexplainedOutage, why)
}

/// Returns the replicas of a shard that replicate another replica. Their master does not count them.
fn chained_replicas<'a>(trial: &'a Trial, shard: &'a Shard) -> impl Iterator<Item = NodeId> + 'a {
    let is_chained = |&node: &NodeId| trial.baseline.world().master_followed_by(node) != Some(shard.master);
    shard.replicas.iter().copied().filter(is_chained)
}

fn required_replicas(trial: &Trial, master: NodeId) -> usize {
    config_of(trial.baseline.world(), master).map_or(0, |config| config.min_replicas_to_write as usize)
}

/// Returns whether a shard's master has more direct replicas than its `min-replicas-to-write`.
pub fn has_spare_replica(trial: &Trial, shard_index: usize) -> bool {
    let shard = &trial.baseline.layout.shards[shard_index];
    shard.replicas.len() - chained_replicas(trial, shard).count() > required_replicas(trial, shard.master)
}

/// Explains why a master replies with `NOREPLICAS`.
pub fn too_few_replicas(trial: &Trial, shard_index: usize, master: NodeId) -> (Cause, String) {
    let world = trial.baseline.world();
    let shard = &trial.baseline.layout.shards[shard_index];
    let required = required_replicas(trial, master);
    let survivors: Vec<NodeId> =
        shard.members().filter(|&node| node != master && !trial.hits(node)).collect();
    // The setting is not at fault if a replica that would satisfy it was broken from the start.
    if let Some(problem) = broken(trial, &survivors).filter(|_| survivors.len() >= required) {
        return (Cause::of(problem), format!("{}.", problem.text));
    }
    if let Some(text) = survivors.iter().find_map(|&node| load_failure(trial.world(), node)) {
        return (Cause::SyncFails, format!("{text}."));
    }
    let name = world.name_of_host(master);
    let mut why = format!("{name} has fewer replicas than its `min-replicas-to-write {required}` requires.");
    if let Some(node) = chained_replicas(trial, shard).find(|node| survivors.contains(node)) {
        why += &format!(" {} replicates another replica, and so does not count.", world.name_of_host(node));
    }
    (Cause::MinReplicas, why)
}

/// Explains failing writes by the error that the shard's probe receives.
pub fn by_error(trial: &Trial, shard: usize) -> Symptom {
    let world = trial.baseline.world();
    let probe = &trial.session.probes[shard];
    let master = world.name_of_host(probe.master);
    let current = current_master(trial, shard);
    let name = world.name_of_host(current);
    let (cause, why) = match probe.error.as_deref().unwrap_or_default() {
        "NOREPLICAS" => too_few_replicas(trial, shard, current),
        code @ ("OOM" | "ERR") => {
            let error = write_error(trial.world(), name, &probe.key).filter(|error| error.starts_with(code));
            (
                Cause::MasterRefuses,
                format!(
                    "As a master, {name} replies to `SET` with “{}”.",
                    redacted(error.as_deref().unwrap_or(code))
                ),
            )
        }
        "MISCONF" if trial.case.failure == Failure::FullDisk => (
            Cause::FullDisk,
            format!("{master} refuses writes with `MISCONF` until its disk has space again."),
        ),
        error if is_about_auth(error) => {
            (Cause::ClientAuth, format!("As a master, {name} rejects the client with `{error}`."))
        }
        _ => return unexplained(trial, shard),
    };
    symptom(trial, shard, cause, why)
}

/// Explains why one shard refuses writes.
fn blockage(trial: &Trial, shard_index: usize) -> Blockage {
    let shard = &trial.baseline.layout.shards[shard_index];
    let mut found = Blockage { symptom: by_error(trial, shard_index), is_transient: false };
    if found.symptom.cause == Cause::UnexplainedOutage
        && trial.hits(shard.master)
        && let Some((cause, why, is_transient)) = no_failover(trial, shard)
    {
        found = Blockage { symptom: symptom(trial, shard_index, cause, why), is_transient };
        let survivors = shard.replicas.iter().filter(|&&node| !trial.hits(node)).take(2);
        let roles =
            survivors.map(|&node| format!("role {} replica", show_name(trial.world().name_of_host(node))));
        found.symptom.proof.extend(roles);
    }

    // A setup that survives every single failure need not survive two. The single failures have their own cells.
    let needs_redundancy = matches!(
        found.symptom.cause,
        Cause::SharedFate
            | Cause::TooFewMasters
            | Cause::Quorum
            | Cause::Majority
            | Cause::MinReplicas
            | Cause::PriorityZero
            | Cause::FailoverForbidden
    );
    // A correctly sized group of Sentinels survives losing one of them with the master, so that is no excuse.
    let hits_sentinel = shard.sentinels.iter().any(|&node| trial.hits(node));
    if trial.case.kind == TargetKind::Pair && needs_redundancy && !hits_sentinel {
        let pair: Vec<&str> = trial.case.nodes.iter().map(|&node| trial.world().name_of_host(node)).collect();
        found.symptom.cause = Cause::DoubleFailure;
        found.symptom.why = format!(
            "Two failures can leave too few replicas or votes. One example is {}. {}",
            pair.join(" + "),
            found.symptom.why
        );
    }
    found
}
