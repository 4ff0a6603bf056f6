//! Explains what a run has shown. A setting is blamed only for something that actually happened in the run.
//!
//! `judge` reads a `Trial`, a finished run of one failure, and lists its *symptoms*: nodes that did not
//! recover, outages and lost writes. Each gets a general cause first. The `blame` functions of the submodules
//! then replace that with a more specific one, such as an OOM kill behind an outage.
//!
//! Outages are the gaps between the writes of the *probes*, the audit's clients. One is *closed* if it ended
//! by itself, and *open* if it needed a repair. A symptom's *proof* is a condition that its replay must
//! satisfy.

mod access;
mod blockage;
mod containers;
mod drift;
mod failover;
mod loss;
mod outvoted;
mod pods;
mod role;
mod scale;
mod timeouts;

pub use blockage::blockages;

use crate::cause::Cause;
use crate::measurement::{Harm, Measurement, Symptom};
use crate::pods::health::explain;
use crate::trial::Trial;
use crate::{connections, purpose};
use drift::{Drift, LOGINS, ROLES};
use timeouts::{DETECTION_US_MAX, RETRY_US_MAX, STALL_US_MAX, timeout_of};
use vitrine_core::sim::language::show_name;
use vitrine_experiment::health::{Aspect, is_about_auth};
use vitrine_report::audit::{Failure, Options, TargetKind};
use vitrine_report::numbers::{count, time};
use vitrine_report::{Level, SECOND_US};

/// Turns a finished trial into a measurement.
pub async fn judge(trial: &Trial<'_>, options: &Options) -> Measurement {
    // Find the failed recoveries first, because they may explain the outages and the losses.
    let drift = drift::drift(trial).await;
    let mut recovery = recovery(trial, &drift);
    let incidents = scale::symptoms(trial);
    scale::blame(trial, &incidents, &mut recovery);
    role::blame(trial, &mut recovery);
    pods::blame(trial, &mut recovery);

    // Any setting counts as vital if losing it in a restart stops the writes.
    let unsaved = drift.symptoms.first().map(|it| Symptom { cause: Cause::UnsavedVitalConfig, ..it.clone() });
    let mut outages = outages(trial, recovery.first().or(unsaved.as_ref()));
    scale::blame(trial, &incidents, &mut outages);
    role::blame(trial, &mut outages);
    pods::blame(trial, &mut outages);

    let caches = purpose::caches(trial.baseline.world(), &trial.baseline.layout, options);
    let mut losses = loss::losses(trial, &caches, &drift.directives, recovery.first());
    scale::blame(trial, &incidents, &mut losses);
    pods::blame(trial, &mut losses);

    let lost = losses.iter().map(|symptom| symptom.harm.lost).sum();
    // Without failover, a lost disk would exceed any loss limit. So it is exempt if the purpose tolerates it.
    let is_exempt =
        trial.case.failure == Failure::LostDisk && losses.iter().all(|it| is_tolerated(trial, it, options));
    let limits =
        [outage_limit(trial, &outages, options), loss_limit(&losses, lost, options).filter(|_| !is_exempt)];

    let failed_read = access::failed_read(trial).filter(|_| !drift.has_any(&LOGINS));
    let mut symptoms = [outages, losses, recovery, drift.symptoms, incidents].concat();
    symptoms.extend(pods::symptoms(trial, &symptoms));
    let others = [failed_read, access::lost_user(trial), outvoted::symptom(trial), disk_aftermath(trial)];
    symptoms.extend(others.into_iter().chain(limits).flatten());
    if trial.case.is_promoted && trial.case.failure == Failure::Kill {
        symptoms.extend(trial.baseline.symptoms.iter().cloned());
    }
    if let Some(full) = connections::symptom(trial.baseline.world(), trial.world(), &trial.baseline.layout) {
        connections::blame(&mut symptoms, full);
    }

    let harm = symptoms.iter().fold(Harm { lost, ..Harm::default() }, |all, symptom| all.worst(symptom.harm));
    let gaps = crate::pods::runtime_gaps(trial.world());
    Measurement { harm, symptoms, start_us: trial.baseline.start_us, gaps, ..Measurement::default() }
}

/// Reports the nodes that did not recover.
fn recovery(trial: &Trial, drift: &Drift) -> Vec<Symptom> {
    // With an empty disk, a shard that did not fail over stays down, and its blockage is the cause.
    if trial.case.failure == Failure::LostDisk && !trial.blockages.is_empty() && !trial.session.is_steady() {
        return Vec::new();
    }
    // Problems with a known cause come first. The others are usually their consequences.
    let is_any_explained = trial.problems.iter().any(|problem| Cause::of(problem) != Cause::NoRecovery);
    let problems = trial.problems.iter().filter(|it| !is_any_explained || Cause::of(it) != Cause::NoRecovery);
    let symptoms = problems.filter_map(|problem| {
        let is_drift = match Cause::of(problem) {
            Cause::MasterAuth | Cause::SentinelAuth => drift.has_any(&LOGINS),
            _ => problem.aspect() != Aspect::Process && drift.has_any(&ROLES),
        };
        let harm = Harm { needs_operator: true, ..Harm::default() };
        let symptom = Symptom::new(Cause::of(problem), explain(trial.world(), problem), trial.now_us());
        (!is_drift).then(|| Symptom { harm, proof: vec![problem.proof.clone()], ..symptom })
    });
    symptoms.collect()
}

/// Reports what an operator or a supervisor has to do after any disk failure.
fn disk_aftermath(trial: &Trial) -> Option<Symptom> {
    let world = trial.world();
    if let Some(&node) = trial.exited.first() {
        let name = world.name_of_host(node);
        let why =
            format!("{name} exits when it cannot write, and must be started again once the disk has space.");
        let shard = trial.baseline.layout.shard_of(node);
        let proof = vec![format!("process {} ended", show_name(name))];
        return Some(Symptom { shard, proof, ..Symptom::new(Cause::FullDisk, why, trial.end_us) });
    }
    let name = world.name_of_host(*trial.case.nodes.iter().find(|&&node| trial.has_new_id(node))?);
    let why = format!(
        "Without its nodes.conf, {name} has a new ID, and needs `CLUSTER MEET` and `CLUSTER REPLICATE`. The others \
         need `CLUSTER FORGET` for its old ID."
    );
    Some(Symptom {
        harm: Harm { needs_operator: true, ..Harm::default() },
        proof: vec![format!("role {} master", show_name(name)), format!("slots {} 0", show_name(name))],
        ..Symptom::new(Cause::NewId, why, trial.now_us())
    })
}

/// Reports the longest outage, and each blockage. `trouble` is the first failed recovery or changed setting,
/// which gets the blame if writes still fail.
fn outages(trial: &Trial, trouble: Option<&Symptom>) -> Vec<Symptom> {
    let session = &trial.session;
    let now_us = trial.now_us();
    let gaps = session.probes.iter().map(|probe| probe.longest_outage(trial.world())).enumerate();
    let Some((shard, gap)) = gaps.max_by_key(|(_, gap)| gap.len_us()).filter(|(_, gap)| gap.len_us() > 0)
    else {
        return Vec::new();
    };

    let open_harm = Harm { needs_operator: true, is_open: true, outage_us: gap.len_us(), ..Harm::default() };
    let mut symptoms: Vec<Symptom> =
        trial.blockages.iter().map(|it| Symptom { harm: open_harm, ..it.symptom.clone() }).collect();

    // A shard that still fails has an open outage. Prefer the one whose own master failed.
    let failing = (0..session.probes.len()).filter(|&at| !session.probes[at].is_steady(now_us));
    let failing = failing.min_by_key(|&at| !trial.hits(trial.baseline.layout.shards[at].master));
    let is_already_explained = trial.case.failure == Failure::LostDisk && !symptoms.is_empty();
    if let Some(shard) = failing.filter(|_| !is_already_explained) {
        let mut symptom = trouble.cloned().unwrap_or_else(|| blockage::by_error(trial, shard));
        if symptom.cause.level() == Level::Note {
            symptom = blockage::unexplained(trial, shard);
        }
        symptoms.push(Symptom { harm: open_harm, ..symptom });
    } else if symptoms.is_empty() {
        let (cause, why) = closed_outage(trial, shard, gap.len_us(), gap.last_error());
        let probe = &session.probes[shard];
        let (at_us, proof) =
            if trial.case.failure == Failure::RollingRestart || trial.case.failure.is_planned() {
                (now_us, probe.proof_until(trial.world(), u64::MAX))
            } else {
                (gap.to_us + SECOND_US, probe.proof_until(trial.world(), gap.to_us))
            };
        symptoms.push(Symptom {
            harm: Harm { outage_us: gap.len_us(), ..Harm::default() },
            shard: Some(shard),
            proof: vec![proof],
            ..Symptom::new(cause, why, at_us)
        });
    }
    symptoms
}

/// Explains an outage that ended without help.
fn closed_outage(trial: &Trial, shard: usize, outage_us: u64, error: Option<&str>) -> (Cause, String) {
    if let Some(symptom) = outvoted::symptom(trial).filter(|it| it.shard == Some(shard)) {
        return (symptom.cause, symptom.why);
    }

    let world = trial.baseline.world();
    let layout = &trial.baseline.layout;
    let failed_shard = layout.shards.iter().find(|shard| trial.hits(shard.master));
    let master = world.name_of_host(failed_shard.unwrap_or(&layout.shards[shard]).master);
    let timeout = timeout_of(trial, failed_shard.unwrap_or(&layout.shards[shard]));
    let replica_shortage = blockage::too_few_replicas(trial, shard, layout.shards[shard].master);
    let retry_us = if trial.was_election_repeated { layout.retry_us.min(RETRY_US_MAX) } else { 0 };
    // A StatefulSet may start its pods one after the other.
    let pods = if trial.case.kind == TargetKind::All { trial.world().pods().len() as u64 } else { 1 };
    let start_us = if trial.is_restart() { pods * layout.pod_us } else { 0 };
    let by_size = scale::long_outage(trial, shard, outage_us);
    let by_break = scale::blocked_by_break(trial, master, outage_us).filter(|_| error == Some("NOREPLICAS"));

    // The first explanation that fits wins. An ordinary failover is what remains.
    match error {
        Some("NOREPLICAS") if failed_shard.is_none() && !blockage::has_spare_replica(trial, shard) => {
            replica_shortage
        }
        Some(error) if is_about_auth(error) => {
            (Cause::ClientAuth, format!("A server rejected the login that {master} accepts, with `{error}`."))
        }
        _ if failed_shard.is_none() && outage_us <= STALL_US_MAX + 2 * layout.scale.estimate.fork_us => {
            (Cause::Stall, format!("{master} delayed writes while another node failed or recovered."))
        }
        _ if by_size.is_some() || by_break.is_some() => by_size.or(by_break).unwrap_or(replica_shortage),
        _ if failed_shard.is_none() => {
            let error = error.unwrap_or("timeout");
            (
                Cause::UnexplainedOutage,
                format!("Writes to {master} failed with `{error}`, although it was running."),
            )
        }
        _ if outage_us > layout.patience_us() + DETECTION_US_MAX + retry_us + start_us => {
            let reason = match trial.was_election_repeated {
                true if layout.shards[shard].slot.is_some() => {
                    "a failed election is repeated only after four times `cluster-node-timeout`".to_owned()
                }
                true => "the next election after a tie waits for twice `failover-timeout`".to_owned(),
                false => format!("the last error was `{}`", error.unwrap_or("timeout")),
            };
            (
                Cause::LongOutage,
                format!("Writes fail for much longer than a failover or a restart needs; {reason}."),
            )
        }
        _ if trial.is_restart() => (
            Cause::Restart,
            "A master accepts no writes until it has restarted, loaded its data and reconnected.".into(),
        ),
        _ if layout.detection_us > DETECTION_US_MAX && outage_us > DETECTION_US_MAX => {
            (Cause::SlowDetection, format!("{master} counts as down only after {timeout}."))
        }
        _ if trial.was_election_repeated => (
            Cause::ElectionRetry,
            "The first election had no winner, and the next may start only after a delay.".into(),
        ),
        _ => (
            Cause::Failover,
            format!("A replica is promoted only after {master} has been down for {timeout}."),
        ),
    }
}

/// Returns whether the shard's purpose excuses a symptom, as when a cache restarts empty.
fn is_tolerated(trial: &Trial, symptom: &Symptom, options: &Options) -> bool {
    let purpose = purpose::of_shard(trial.baseline.world(), &trial.baseline.layout, symptom.shard, options);
    purpose::limit(purpose, symptom.cause, trial.case.failure, symptom.harm).is_some()
}

/// Checks the outage against the user's limit. An inherent outage that lasts as long as the failure does, such
/// as that of a full disk, counts from the end of the failure, because the audit chose its duration.
fn outage_limit(trial: &Trial, outages: &[Symptom], options: &Options) -> Option<Symptom> {
    let limit_us = options.max_outage_us?;
    let ends = trial.session.probes.iter().map(|probe| probe.longest_outage(trial.world()).to_us);
    let recovery_us = ends.max().unwrap_or(0).saturating_sub(trial.end_us);
    let counted_us = |symptom: &&Symptom| match symptom.harm.is_open {
        true if (symptom.cause.level() == Level::Note || is_tolerated(trial, symptom, options))
            && trial.session.is_steady() =>
        {
            recovery_us
        }
        true => u64::MAX,
        false => symptom.harm.outage_us,
    };
    // The run starts such containers itself, so its probes saw only a short outage.
    let left_down = trial.obstacles.iter().find(|it| it.cause == Cause::NoRestart && it.shard.is_some());
    let worst = left_down.or_else(|| outages.iter().find(|symptom| counted_us(symptom) > limit_us))?;
    let why = format!("The limit is {}. {}", time(limit_us), worst.why);
    Some(Symptom { cause: Cause::MaxOutage, why, ..worst.clone() })
}

/// Checks the lost writes against the user's limit. Losing a whole dataset exceeds any limit.
fn loss_limit(losses: &[Symptom], lost: u64, options: &Options) -> Option<Symptom> {
    let limit = options.max_lost?;
    let worst = losses.iter().max_by_key(|it| it.harm).filter(|it| lost > limit || it.harm.is_data_lost)?;
    let why = format!("The limit is {}. {}", count(limit, "write", "writes"), worst.why);
    Some(Symptom { cause: Cause::MaxLost, why, harm: Harm { lost, ..worst.harm }, ..worst.clone() })
}
