//! Diagnoses a needless failover. If a partition isolates most Sentinels together with a replica, they
//! promote that replica although the master is healthy.

use crate::cause::Cause;
use crate::measurement::Symptom;
use crate::trial::Trial;
use vitrine_core::sim::language::show_name;
use vitrine_report::audit::Failure;

/// Finds a master that was replaced although the partition cut off only other nodes, among them most Sentinels.
pub fn symptom(trial: &Trial) -> Option<Symptom> {
    if trial.case.failure != Failure::Isolation {
        return None;
    }

    let shards = trial.baseline.layout.shards.iter().zip(&trial.session.probes);
    for (at, (shard, probe)) in shards.enumerate() {
        let all = shard.sentinels.len();
        let cut_off = shard.sentinels.iter().filter(|&&it| trial.hits(it)).count();
        if 2 * cut_off <= all || trial.hits(shard.master) || probe.master == shard.master {
            continue;
        }

        let old = trial.world().name_of_host(shard.master);
        let new = trial.world().name_of_host(probe.master);
        let why = format!(
            "The partition cuts off {cut_off} of the {all} Sentinels, and they replace {old} while it is running."
        );
        return Some(Symptom {
            shard: Some(at),
            proof: vec![format!("role {} master", show_name(new))],
            ..Symptom::new(Cause::VotersTogether, why, trial.now_us())
        });
    }
    None
}
