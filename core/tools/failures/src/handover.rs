//! Finds the worst instant for a *handover*: the failover to a replica while the master's pod is being
//! deleted.
//!
//! A master sends its replicas a PING every `repl-ping-replica-period`, even while its clients are paused. If that
//! falls between a replica's promotion and the redirection of the others, those are ahead of their new master and
//! need a full sync. By default, this affects fewer than one in ten handovers, so the audit times a run to hit it.

use crate::baseline::Baseline;
use crate::lab::Step;
use crate::trial::Trial;
use vitrine_core::sim::machine::{MachineChange, MachinePart};
use vitrine_core::sim::model::Op;
use vitrine_experiment::layout::config_of;
use vitrine_experiment::scale::machine;
use vitrine_report::{NodeId, SECOND_US};

/// The bytes of a PING in the replication stream.
const PING_LEN: i64 = 14;
/// The longest `repl-ping-replica-period` that is waited for.
const PERIOD_US_MAX: u64 = 60 * SECOND_US;
/// The precision with which a PING is timed.
const STEP_US: u64 = 10_000;

/// The interval in which a deleted master still fed replicas after one of them had been promoted.
pub struct Overlap {
    master: NodeId,
    from_us: u64,
    to_us: u64,
}

impl Overlap {
    /// Returns the first overlap of a run. Only the baseline's masters count: delaying the run would also
    /// delay the PINGs of a pod that it starts.
    pub fn of(trial: &Trial) -> Option<Overlap> {
        let watch = &trial.session.incidents.pods;
        let layout = &trial.baseline.layout;
        let deletions = watch.deletions.iter().filter(|it| it.at_us >= trial.baseline.world().now_us());
        deletions.filter(|it| layout.is_master(it.node)).find_map(|deletion| {
            let shard = &layout.shards[layout.shard_of(deletion.node)?];
            let [masters, _] = deletion.masters.as_ref()?;
            let first = |events: &[(NodeId, u64)], from_us: u64| {
                let own = events.iter().filter(|it| it.1 >= from_us && shard.replicas.contains(&it.0));
                own.min_by_key(|it| it.1).copied()
            };
            let (promoted, from_us) = first(&watch.promotions, deletion.at_us)?;
            let (_, to_us) = first(&watch.redirections, from_us)?;
            masters.contains(&promoted).then_some(Overlap { master: deletion.node, from_us, to_us })
        })
    }
}

/// When a master sends its PINGs.
pub struct Pings {
    first_us: u64,
    period_us: u64,
}

impl Pings {
    /// Watches the master of an overlap in a copy of the baseline. Returns `None` if no PING shows.
    pub async fn of(baseline: &Baseline, overlap: &Overlap) -> Step<Option<Pings>> {
        let mut lab = baseline.session.lab.clone();
        let period_s = config_of(&lab.world, overlap.master).map_or(0, |it| it.repl_ping_replica_period);
        let period_us = u64::from(period_s.unsigned_abs()) * SECOND_US;
        if !(1..=PERIOD_US_MAX).contains(&period_us) {
            return Ok(None);
        }

        // Without writes, a PING shows as a step of `PING_LEN` in the replication offset.
        baseline.session.probes.iter().try_for_each(|probe| lab.stop_workload(&probe.name))?;
        let mut quiet = machine(&lab.world, overlap.master);
        if let Some(size) = quiet.size.as_mut().filter(|it| it.write_bytes_per_s > 0) {
            size.write_bytes_per_s = 0;
            let change = MachineChange::to(MachinePart::Size, &quiet);
            lab.act(Op::SetMachine { node: lab.name(overlap.master), change })?;
        }

        let mut last = None;
        // A Sentinel's hello message may hide one PING.
        for _ in 0..=2 * period_us / STEP_US {
            let offset = lab.world.node_at(overlap.master).map(|it| it.status().offset);
            if offset.zip(last).is_some_and(|(new, old)| new - old == PING_LEN) {
                return Ok(Some(Pings { first_us: lab.now_us(), period_us }));
            }
            last = offset;
            lab.advance(STEP_US).await?;
        }
        Ok(None)
    }

    /// Given the overlap of a run delayed by `delay_us`, returns a new delay that should put a PING in its
    /// middle. Returns `None` if the overlap already contained one.
    pub fn aim(&self, overlap: &Overlap, delay_us: u64) -> Option<u64> {
        let period_us = self.period_us;
        let wait_us = (self.first_us % period_us + period_us - overlap.from_us % period_us) % period_us;
        let len_us = overlap.to_us - overlap.from_us;
        if (STEP_US..len_us).contains(&wait_us) {
            return None;
        }

        let shift_us = wait_us + period_us - len_us.min(period_us) / 2;
        Some((delay_us + shift_us) % period_us / STEP_US * STEP_US)
    }
}
