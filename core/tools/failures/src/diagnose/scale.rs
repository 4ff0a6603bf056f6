//! Diagnoses symptoms caused by the dataset's size, memory, supervisors and DNS lookups.
//!
//! The user declares a size, from which `layout.scale.estimate` predicts how long a fork, a load and a sync
//! take. `layout.patience_us()` is the time allowed for a failover, and `layout.work_us()` the extra time for
//! that size. *Incidents* are events that were recorded during the run, such as an OOM kill.

use super::timeouts::timeout_of;
use crate::cause::Cause;
use crate::incidents::{FullSync, logged};
use crate::measurement::{Harm, Symptom};
use crate::trial::{BREAK_US, Trial};
use vitrine_experiment::layout::{Shard, config_of};
use vitrine_experiment::scale::restarts_after_kill;
use vitrine_report::audit::Failure;
use vitrine_report::numbers::{bytes, time};
use vitrine_report::{NodeId, SECOND_US};

/// A small backlog is reported only if the resulting full sync takes at least this long.
const SYNC_US_MIN: u64 = 10 * SECOND_US;

/// Returns the symptoms of a run's incidents, of fork pauses, and of a backlog that is too small.
pub fn symptoms(trial: &Trial) -> Vec<Symptom> {
    let harm = Harm { needs_operator: !trial.problems.is_empty(), ..Harm::default() };
    let mut found: Vec<Symptom> = trial.session.incidents.symptoms();
    for symptom in &mut found {
        symptom.harm = harm;
    }

    if let Some(pause) = fork_pause(trial)
        && found.iter().all(|it| it.cause == Cause::SyncLoop)
    {
        // Each failover starts a full sync, whose fork causes the next failover.
        found = vec![Symptom { harm, ..pause }];
    }
    found.extend(small_backlog(trial).filter(|_| trial.case.failure == Failure::ShortBreak));
    found
}

/// Reports a healthy master that was failed over because a fork paused it.
fn fork_pause(trial: &Trial) -> Option<Symptom> {
    let world = trial.world();
    let layout = &trial.baseline.layout;
    let fork_us = layout.scale.estimate.fork_us;
    let promotion = |shard: &Shard| {
        let text = if shard.slot.is_some() { "Failover election won" } else { "MASTER MODE enabled" };
        let was_promoted = |node: &&NodeId| {
            let mut log = world.log_after(world.name_of_host(**node), 0);
            log.any(|line| line.at_us > trial.baseline.world().now_us() && line.text.starts_with(text))
        };
        shard.replicas.iter().find(was_promoted).map(|&node| logged(world, node, text))
    };
    let mut shards =
        layout.shards.iter().filter(|it| 2 * fork_us > layout.detection_us && !trial.hits(it.master));
    let (shard, proof) = shards.find_map(|shard| Some((shard, promotion(shard)?)))?;

    let why = format!(
        "A fork stops {} for {}, which is too long for {}, so it is replaced.",
        world.name_of_host(shard.master),
        time(fork_us),
        timeout_of(trial, shard)
    );
    Some(Symptom { proof: vec![proof], ..Symptom::new(Cause::ForkPause, why, trial.now_us()) })
}

/// Reports a long full sync that a larger replication backlog would have avoided.
fn small_backlog(trial: &Trial) -> Option<Symptom> {
    let world = trial.baseline.world();
    let scale = trial.baseline.layout.scale;
    let FullSync { replica, at_us, phrase } = trial.session.incidents.first_full_sync?;
    let backlog = config_of(world, world.master_followed_by(replica)?)?.repl_backlog_size as u64;
    let backlog_us =
        (u128::from(backlog) * u128::from(SECOND_US)).checked_div(scale.write_bytes_per_s.into())?;

    let why = format!(
        "At {}/s, `repl-backlog-size {backlog}` holds the writes of {}. After a break of {}, {} needs a full sync \
         of {}.",
        bytes(scale.write_bytes_per_s),
        time(backlog_us as u64),
        time(BREAK_US),
        world.name_of_host(replica),
        time(scale.estimate.sync_us)
    );
    let proof = vec![logged(world, replica, phrase)];
    (scale.estimate.sync_us >= SYNC_US_MIN)
        .then(|| Symptom { proof, ..Symptom::new(Cause::SmallBacklog, why, at_us) })
}

/// Explains an outage that was longer than a failover because of the size.
pub fn long_outage(trial: &Trial, shard: usize, outage_us: u64) -> Option<(Cause, String)> {
    let world = trial.baseline.world();
    let layout = &trial.baseline.layout;
    if outage_us <= layout.patience_us() || outage_us > layout.patience_us() + layout.work_us() {
        return None;
    }

    let shard = layout.shards.iter().find(|it| trial.hits(it.master)).unwrap_or(&layout.shards[shard]);
    let name = world.name_of_host(shard.master);
    let estimate = layout.scale.estimate;
    let load = time(estimate.load_us);
    let sync = time(estimate.sync_us);
    let can_fail_over = !shard.replicas.is_empty() && (shard.slot.is_some() || !shard.sentinels.is_empty());
    let is_supervised = trial.case.failure == Failure::Kill
        && (world.is_pod(shard.master) || restarts_after_kill(world, shard.master));
    let needs_replica = config_of(world, shard.master).is_some_and(|it| it.min_replicas_to_write > 0);
    let waits_for_sync = needs_replica && trial.session.incidents.first_full_sync.is_some();

    Some(if trial.hits(shard.master) && is_supervised && can_fail_over {
        (
            Cause::LongLoad,
            format!(
                "{name}'s supervisor restarts it before a failover. It answers pings while it loads for {load} or \
                 more, so no replica takes over."
            ),
        )
    } else if trial.hits(shard.master) && trial.is_restart() {
        let rest =
            if waits_for_sync { format!(", and a replica has synced for {sync}") } else { String::new() };
        let why =
            format!("A restarted master accepts no writes until it has loaded its data for {load} or more");
        (Cause::Restart, format!("{why}{rest}. Fail over before a planned restart."))
    } else if waits_for_sync {
        (
            Cause::SmallBacklog,
            format!(
                "The replicas need a full sync of {sync}, and `min-replicas-to-write` blocks writes meanwhile."
            ),
        )
    } else {
        return None;
    })
}

/// Explains why `min-replicas-to-write` has blocked writes around a short break of all replicas' links.
pub fn blocked_by_break(trial: &Trial, master: &str, outage_us: u64) -> Option<(Cause, String)> {
    let blocks = format!("`min-replicas-to-write` blocks writes to {master} until a replica has");
    match trial.session.incidents.first_full_sync {
        _ if trial.case.failure != Failure::ShortBreak => None,
        Some(_) => Some((Cause::SmallBacklog, format!("{blocks} finished a full sync."))),
        // A replica retries every second, and TCP's retransmissions back off.
        None => {
            (outage_us <= 2 * BREAK_US + SECOND_US).then(|| (Cause::Stall, format!("{blocks} reconnected.")))
        }
    }
}

/// Assigns an incident's cause to the symptoms that it explains.
pub fn blame(trial: &Trial, incidents: &[Symptom], symptoms: &mut [Symptom]) {
    use Cause as C;
    let lookup = trial.session.incidents.lookup.as_ref().filter(|_| trial.case.failure == Failure::DnsHang);
    for symptom in symptoms {
        let explains = |incident: &&Symptom| match (incident.cause, symptom.cause) {
            (C::StopTimeout, cause) => cause == C::SnapshotsOnly,
            (C::SmallBacklog, _) => false,
            (C::ForkPause, C::SplitBrain) => true,
            (_, C::NoRecovery | C::UnexplainedOutage | C::LongOutage) => true,
            (C::OomKill | C::FailedFork, C::DoesNotStart) => true,
            (_, C::MinReplicas) => !trial.problems.is_empty(),
            _ => false,
        };
        let is_failover_late = matches!(
            symptom.cause,
            C::FailoverFails
                | C::Quorum
                | C::Majority
                | C::NoEligibleReplica
                | C::SlowDetection
                | C::UnexplainedOutage
                | C::LongOutage
        );

        if is_failover_late && let Some((node, name)) = lookup {
            symptom.cause = C::HangingResolver;
            symptom.why = format!(
                "While the resolver hangs, each lookup of {name} blocks {} for 10 s, so no replica is promoted in time.",
                trial.world().name_of_host(*node)
            );
        } else if let Some(incident) = incidents.iter().find(explains) {
            *symptom = Symptom { harm: symptom.harm, ..incident.clone() };
        }
    }
}
