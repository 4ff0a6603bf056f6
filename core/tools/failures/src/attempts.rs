//! Measures one failure with one seed. A handover gets several attempts, of which the worst counts.
//!
//! Each attempt injects the failure into a fresh copy of the baseline, the simulation before any failure. In
//! a *handover*, a master's pod is deleted and a replica takes over. Its *overlap* is the moment in which
//! both are masters. A replication PING in that moment forces a full sync, so the later attempts shift their
//! start to hit one (see `handover.rs`).

use crate::baseline::Baseline;
use crate::case::Case;
use crate::diagnose;
use crate::handover::{Overlap, Pings};
use crate::lab::Step;
use crate::measurement::Measurement;
use crate::promotion::with_master;
use crate::trial::Trial;
use vitrine_collections::OrdSet;
use vitrine_core::sim::kubernetes::Addresses;
use vitrine_report::audit::{Failure, Options, TargetKind};

/// The maximum number of retries that try to hit a PING. One may not be enough, because a later start also
/// changes the timing before the handover.
const AIMS_MAX: u32 = 3;
/// How much later each seed injects its failure than the previous one.
const DELAY_PER_SEED_US: u64 = 370_000;
/// How recreated pods get their IP addresses, indexed by the seed modulo 3. A reused address can reconnect
/// nodes by luck, so a failure of all pods is tried with both fresh and reused ones.
pub const ADDRESSES: [Option<Addresses>; 3] = [Some(Addresses::Fresh), Some(Addresses::Reused), None];

/// Runs one failure with one seed.
pub async fn run(baseline: &Baseline, case: &Case, seed: u32, options: &Options) -> Step<Measurement> {
    if case.failure == Failure::FullMemory {
        return crate::memory::fill(baseline, case, options).await;
    }

    let first_action = baseline.world().op_log().len();
    let promoted = if case.is_promoted { Some(with_master(baseline, case.nodes[0]).await?) } else { None };
    let baseline = promoted.as_deref().unwrap_or(baseline);
    let attempt = |delay_us| attempt(baseline, case, seed, options, first_action, delay_us);

    // Delay each seed differently, so that the failure falls at another point of the nodes' periodic timers.
    let mut delay_us = u64::from(seed) * DELAY_PER_SEED_US;
    let (mut worst, overlap) = attempt(delay_us).await?;

    // Only the first seed searches for the worst timing.
    let Some(mut overlap) = overlap.filter(|_| seed == 0) else { return Ok(worst) };
    let Some(pings) = Pings::of(baseline, &overlap).await? else { return Ok(worst) };
    let severity = |run: &Measurement| {
        let flaws = run.symptoms.iter().map(|it| it.cause).filter(|it| it.level().fails());
        (run.gaps.len(), flaws.collect::<OrdSet<_>>().len(), run.harm)
    };
    for _ in 0..AIMS_MAX {
        let Some(aimed_us) = pings.aim(&overlap, delay_us) else { break };
        let (run, next) = attempt(aimed_us).await?;
        worst = std::cmp::max_by_key(run, worst, severity);
        let Some(next) = next else { break };
        overlap = next;
        delay_us = aimed_us;
    }
    Ok(worst)
}

/// Runs one failure after a delay. The measurement's script has the world's actions from index `first_action`
/// on.
async fn attempt(
    baseline: &Baseline,
    case: &Case,
    seed: u32,
    options: &Options,
    first_action: usize,
    delay_us: u64,
) -> Step<(Measurement, Option<Overlap>)> {
    let mut trial = Trial {
        baseline,
        case,
        session: baseline.session.clone(),
        end_us: 0,
        blockages: Vec::new(),
        was_election_repeated: false,
        split: Vec::new(),
        exited: Vec::new(),
        problems: Vec::new(),
        obstacles: Vec::new(),
    };

    if case.is_promoted && case.failure == Failure::Kill {
        // This run also reports the idle period, whose scenario must end before the failure.
        let idle_until_us = baseline.symptoms.first().map_or(0, |symptom| symptom.at_us);
        trial.session.advance(idle_until_us.saturating_sub(trial.now_us())).await?;
    }
    let addresses = ADDRESSES[seed as usize % ADDRESSES.len()]
        .filter(|&it| case.kind == TargetKind::All && trial.session.lab.world.choose_pod_addresses(it));
    trial.write_transactions().await?;
    trial.session.advance(delay_us).await?;

    match case.failure {
        // The promoted replica refuses writes without any failure.
        _ if case.is_promoted && !trial.session.is_steady() => {}
        Failure::RollingRestart => trial.restart_in_turn().await?,
        _ => {
            trial.fail().await?;
            trial.end_us = trial.now_us();
            trial.recover().await?;
        }
    }

    let mut measurement = diagnose::judge(&trial, options).await;
    measurement.script = trial.world().op_log().iter().skip(first_action).cloned().collect();
    Ok((Measurement { addresses, origin: Some((case.clone(), seed)), ..measurement }, Overlap::of(&trial)))
}
