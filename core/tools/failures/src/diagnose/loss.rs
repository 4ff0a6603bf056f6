//! Explains lost writes and lost datasets. The ledger tracks the audit's writes; key counts cover older data.
//!
//! The *ledger* is the simulator's record of what became of each acknowledged write. It says how a write was
//! lost, such as by a restart from an old snapshot. This module names the setting to blame, such as
//! `appendonly no`. A write is *stranded* if its master lacks it, but another node still has it.

use crate::baseline::Dataset;
use crate::cause::Cause;
use crate::measurement::{Harm, Symptom};
use crate::trial::Trial;
use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::ledger::{CauseKind, Loss, Risk};
use vitrine_core::version::Defect;
use vitrine_experiment::layout::{config_of, settings_of};
use vitrine_report::audit::Failure;
use vitrine_report::{NodeId, SECOND_US};

/// The longest span of writes whose loss counts as normal for asynchronous replication.
const WINDOW_US: u64 = 5 * SECOND_US / 2;

/// Under Sentinel, it is a split brain if an isolated master accepts writes for longer than this.
const MINORITY_US: u64 = 35 * SECOND_US;

/// Returns the losses of a run, one for each cause. `changed` has the directives that a restart has changed,
/// and `trouble` is what did not recover. The shards in `caches` get their own symptoms, so that they hide no other loss.
pub fn losses(
    trial: &Trial,
    caches: &[usize],
    changed: &OrdSet<String>,
    trouble: Option<&Symptom>,
) -> Vec<Symptom> {
    let world = trial.world();
    let layout = &trial.baseline.layout;
    let summary = world.ledger_counts().unwrap_or_default();
    let mut symptoms: Vec<Symptom> = Vec::new();
    let mut cache_symptoms = Vec::new();
    let mut emptied_shards = OrdSet::new();

    // Add up the ledger's losses by cause.
    for loss in summary.losses.iter().filter(|loss| loss.cause.at_us >= trial.baseline.lost_before_us) {
        let Some(shard) = world.node_index(&loss.node).and_then(|node| layout.shard_of(node)) else {
            continue;
        };
        let (cause, why) = match world.ledger().and_then(|ledger| ledger.defect_behind(&loss.cause)) {
            Some(Defect::AofChecksDefaultUser) => {
                (Cause::SkippedTransactions, format!("{}.", loss.cause.text))
            }
            _ => explain(trial, loss, shard, changed),
        };
        let is_partial = matches!(
            cause,
            Cause::FsyncWindow
                | Cause::NoFsync
                | Cause::SkippedTransactions
                | Cause::AsyncReplication
                | Cause::MinorityWindow
                | Cause::SplitBrain
        );
        let lost_oldest = loss.first_us < trial.baseline.start_us + SECOND_US;
        let is_data_lost = !is_partial && has_lost_most_data(trial, shard, lost_oldest);
        emptied_shards.extend(is_data_lost.then_some(shard));

        let proof = vec![format!("lost at-least 1{}", cause_suffix(loss.cause.kind))];
        let harm = Harm { lost: loss.count, is_data_lost, ..Harm::default() };
        let symptoms = if caches.contains(&shard) { &mut cache_symptoms } else { &mut symptoms };
        match symptoms.iter_mut().find(|symptom| symptom.cause == cause) {
            Some(same) => same.harm = Harm { lost: same.harm.lost + harm.lost, ..same.harm.worst(harm) },
            None => symptoms.push(Symptom {
                harm,
                shard: Some(shard),
                proof,
                ..Symptom::new(cause, why, trial.now_us())
            }),
        }
    }

    // Stranded writes need a replica, so they belong to a cache if no other shard has one.
    if (0..).zip(&layout.shards).all(|(at, it)| caches.contains(&at) || it.members().count() == 1) {
        symptoms.append(&mut cache_symptoms);
    }

    // Count stranded writes as lost: no client can read them, and the next sync discards them. They are added
    // to the first symptom, so make sure that there is one.
    let stranded = summary.risks.get(&Risk::Stranded).copied().unwrap_or(0);
    if stranded > 0 {
        let split = trial
            .split
            .iter()
            .find(|&&shard| !layout.shards[shard].sentinels.is_empty() && trial.blockages.is_empty());
        if let Some(&shard) = split.filter(|_| symptoms.is_empty()) {
            let symptom = Symptom::new(Cause::SplitBrain, split_brain(trial, shard), trial.now_us());
            symptoms.push(Symptom {
                shard: Some(shard),
                proof: vec!["at-risk at-least 1".into()],
                ..symptom
            });
        }
        if symptoms.is_empty() && trouble.is_none() {
            symptoms.extend(rejoined_master(trial));
        }
        if symptoms.is_empty() {
            let why =
                "Acknowledged writes are missing on their master, and remain only on another node.".into();
            let unexplained = Symptom::new(Cause::UnexplainedLoss, why, trial.now_us());
            symptoms.push(
                trouble
                    .cloned()
                    .unwrap_or(Symptom { proof: vec!["at-risk at-least 1".into()], ..unexplained }),
            );
        }
        symptoms[0].harm.lost += stranded;
    }
    symptoms.append(&mut cache_symptoms);

    // A shard can also lose its older keys without losing any write that the ledger tracks.
    let untracked = (0..layout.shards.len())
        .find(|&shard| !emptied_shards.contains(&shard) && has_lost_most_data(trial, shard, false));
    symptoms.extend(untracked.map(|shard| {
        let name = world.name_of_host(trial.session.probes[shard].master);
        let keys = trial.baseline.datasets[shard].keys;
        let (cause, why) = match world.node(name).filter(|_| has_evicted(world, name)) {
            Some(server) => (
                Cause::Eviction,
                format!(
                    "As a master, {name} evicts keys to stay below its `maxmemory {}`.",
                    server.config().maxmemory
                ),
            ),
            None => (
                Cause::UnexplainedLoss,
                format!("{name} lacks most of the keys that its shard had before the failure."),
            ),
        };
        Symptom {
            harm: Harm { is_data_lost: true, ..Harm::default() },
            proof: vec![format!("keys {} at-most {}", show_name(name), keys / 2 + 1)],
            ..Symptom::new(cause, why, trial.now_us())
        }
    }));
    symptoms
}

/// Explains the writes of an isolated master that has rejoined as a replica. At a declared size its old files
/// outlast the run, so the ledger does not call the writes lost yet.
fn rejoined_master(trial: &Trial) -> Option<Symptom> {
    let world = trial.world();
    let layout = &trial.baseline.layout;
    let has_rejoined =
        |node: NodeId| trial.hits(node) && world.node_at(node).is_some_and(|it| it.is_replica());
    let shard = layout.shards.iter().position(|it| has_rejoined(it.master));
    let shard = shard.filter(|_| trial.case.failure == Failure::Isolation && layout.scale.bytes > 0)?;
    let topology = &layout.shards[shard];
    let is_long = trial.split.contains(&shard) || layout.lag_us >= MINORITY_US;
    let (cause, why) = if is_long && !topology.sentinels.is_empty() {
        (Cause::SplitBrain, split_brain(trial, shard))
    } else {
        (Cause::MinorityWindow, minority_window(world.name_of_host(topology.master)))
    };
    let proof = vec!["at-risk at-least 1".into()];
    Some(Symptom { shard: Some(shard), proof, ..Symptom::new(cause, why, trial.now_us()) })
}

fn minority_window(name: &str) -> String {
    format!(
        "{name} accepts writes until it notices the partition, and discards them when it rejoins as a replica."
    )
}

/// Returns whether a server has evicted any key since its start.
fn has_evicted(world: &World, name: &str) -> bool {
    let replies = world.peek(name, &[vec!["INFO", "stats"]]).unwrap_or_default();
    let info = replies.first().and_then(|reply| reply.as_bytes());
    info.is_some_and(|info| !String::from_utf8_lossy(info).contains("evicted_keys:0"))
}

/// Returns whether a shard has lost most of its data. `has_lost_oldest` means that even the audit's first
/// write is lost, which decides if the shard had no keys, or only keys that may have expired.
fn has_lost_most_data(trial: &Trial, shard: usize, has_lost_oldest: bool) -> bool {
    let before = trial.baseline.datasets[shard];
    let probe = &trial.session.probes[shard];
    let lacks_data = |node: NodeId| {
        Dataset::of(trial.world(), node).is_some_and(|now| {
            2 * now.persistent < before.persistent || (has_lost_oldest && 2 * now.keys <= before.keys)
        })
    };
    match probe.is_writable(trial.now_us()) {
        _ if before.persistent == 0 && !has_lost_oldest => false,
        true => lacks_data(probe.master),
        false => trial.baseline.layout.shards[shard].members().all(lacks_data),
    }
}

/// Returns the ` by CAUSE` suffix of an `expect lost` line.
fn cause_suffix(kind: CauseKind) -> &'static str {
    match kind {
        CauseKind::AsyncReplication => " by asynchronous",
        CauseKind::MinorityMaster => " by minority",
        CauseKind::UnsyncedTail => " by unsynced",
        CauseKind::OldSnapshot => " by old-snapshot",
        CauseKind::NoFiles => " by no-files",
        CauseKind::WipedDisk => " by wiped",
        _ => "",
    }
}

/// Returns a sentence on why an isolated master kept accepting writes.
fn split_brain(trial: &Trial, shard: usize) -> String {
    let world = trial.baseline.world();
    let master = trial.baseline.layout.shards[shard].master;
    let name = world.name_of_host(master);
    let reason = match config_of(world, master).map(|it| (it.min_replicas_to_write, it.min_replicas_max_lag))
    {
        Some((1.., lag)) if !(1..=30).contains(&lag) => {
            format!("`min-replicas-max-lag {lag}` lets {name} accept writes")
        }
        Some((required @ 1.., _)) => format!("{name} still satisfies `min-replicas-to-write {required}`"),
        _ => format!("No `min-replicas-to-write` stops {name}"),
    };
    format!("{reason} while it is cut off, and it discards those writes when it rejoins as a replica.")
}

/// Translates the ledger's reason for a loss into the audit's cause, with a sentence for the report.
fn explain(trial: &Trial, loss: &Loss, shard: usize, changed: &OrdSet<String>) -> (Cause, String) {
    use CauseKind as K;
    let world = trial.baseline.world();
    let name = &loss.node;
    let node = world.node_index(if loss.owner.is_empty() { name } else { &loss.owner }).unwrap_or_default();
    let ledger_text = format!("{}.", loss.cause.text);
    let is_short = loss.last_us - loss.first_us <= WINDOW_US;
    // A cluster node stops by itself once it has lost the majority.
    let has_sentinels = !trial.baseline.layout.shards[shard].sentinels.is_empty();
    let is_isolation = trial.case.failure == Failure::Isolation;
    let never_fsyncs = || settings_of(world, node).iter().any(|it| it.0 == "appendfsync" && it.1 == "no");

    match loss.cause.kind {
        // The master returned with an empty disk because nothing had replaced it.
        _ if trial.case.failure == Failure::LostDisk && !trial.blockages.is_empty() => {
            (trial.blockages[0].symptom.cause, trial.blockages[0].symptom.why.clone())
        }
        K::MinorityMaster
            if has_sentinels
                && (trial.split.contains(&shard) || loss.last_us - loss.first_us > MINORITY_US) =>
        {
            (Cause::SplitBrain, split_brain(trial, shard))
        }
        K::MinorityMaster | K::Discarded if is_isolation => (Cause::MinorityWindow, minority_window(name)),
        K::AsyncReplication | K::MinorityMaster | K::ReturnedMaster | K::StaleReplica if is_short => (
            Cause::AsyncReplication,
            format!(
                "Replication is asynchronous: {name} acknowledged writes that the promoted replica did not have."
            ),
        ),
        K::AsyncReplication | K::MinorityMaster | K::StaleReplica | K::NeverSynced => {
            (Cause::StalePromotion, ledger_text)
        }
        K::UnsyncedTail | K::TornTail if never_fsyncs() => (
            Cause::NoFsync,
            format!(
                "With `appendfsync no`, writes stay in the page cache of {name} until the kernel flushes it."
            ),
        ),
        K::UnsyncedTail | K::TornTail | K::Unwritten => (
            Cause::FsyncWindow,
            format!(
                "{name} acknowledges writes before its append-only file is synced, and can restart without them."
            ),
        ),
        K::RefusedWrite if trial.case.failure == Failure::FullDisk => (Cause::FullDisk, ledger_text),
        K::NoFiles | K::OldSnapshot | K::IdleAof if changed.contains("appendonly") => {
            (Cause::UnsavedVitalConfig, ledger_text)
        }
        K::NoFiles | K::OldSnapshot => {
            // A replica that has copied the emptied master may be promoted afterwards.
            let master = trial.baseline.layout.shards[shard].master;
            let node = if !trial.hits(node) && trial.hits(master) { master } else { node };
            let name = world.name_of_host(node);
            let has_replicas = !trial.baseline.layout.shards[shard].replicas.is_empty();
            let replicas = if has_replicas { ", and its replicas copy that state" } else { "" };
            let restarted = match trial.case.failure == Failure::Kill && trial.is_restart() && has_replicas {
                true if world.is_pod(node) => " The kubelet restarts it before any failover.",
                true => " Its supervisor restarts it before any failover.",
                false => "",
            };
            // A full sync writes a snapshot even without a save point.
            let rest =
                if loss.cause.kind == K::OldSnapshot { " (an old snapshot is all that it has)" } else { "" };
            if config_of(world, node).is_some_and(|config| config.save.is_empty()) {
                (
                    Cause::NoPersistence,
                    format!(
                        "With `save \"\"` and `appendonly no`, {name} restarts without its data{rest}{replicas}.{restarted}"
                    ),
                )
            } else {
                (
                    Cause::SnapshotsOnly,
                    format!(
                        "With `appendonly no`, {name} restarts from its last snapshot, if it has one{replicas}.{restarted}"
                    ),
                )
            }
        }
        K::IdleAof | K::OtherFiles | K::DamagedFile => (Cause::OtherFiles, ledger_text),
        _ => (Cause::UnexplainedLoss, ledger_text),
    }
}
