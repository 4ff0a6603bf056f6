//! Diagnoses a promoted replica that restarts as a replica.
//!
//! For example, a container with `--replicaof A 6379` in its command gets that option at every start. After a
//! failover, A replicates this node, so a restart leaves each as the replica of the other.

use crate::cause::Cause;
use crate::measurement::Symptom;
use crate::trial::Trial;
use vitrine_report::audit::Failure;
use vitrine_report::{Level, SECOND_US};

/// A Sentinel waits 20 s longer for a master that reports itself as a replica than for a silent one. An
/// outage that exceeds the detection time by this much is taken to include that wait.
const ROLE_WAIT_US: u64 = 15 * SECOND_US;

/// Replaces the cause of the outages or failed recoveries that such a restart explains.
pub fn blame(trial: &Trial, symptoms: &mut [Symptom]) {
    let Some(&node) = trial.case.nodes.first().filter(|_| trial.case.is_promoted) else { return };
    let name = trial.world().name_of_host(node);
    // A promotion that has left problems has its own cause.
    let is_restarted = trial.case.failure != Failure::Isolation && trial.end_us > 0;
    if !is_restarted || !trial.baseline.problems.is_empty() || !trial.world().returns_as_replica(node) {
        return;
    }
    let is_explained = |symptom: &&mut Symptom| match symptom.cause {
        Cause::DoesNotStart | Cause::MasterAuth | Cause::SentinelAuth => false,
        Cause::Restart => symptom.harm.outage_us > trial.baseline.layout.detection_us + ROLE_WAIT_US,
        cause => cause == Cause::NoRecovery || trial.is_restart() && cause.level() == Level::Error,
    };
    for symptom in symptoms.iter_mut().filter(is_explained) {
        symptom.cause = Cause::RoleReturns;
        symptom.why = format!(
            "{name} gets its `replicaof` back at every start, so after its promotion it restarts as a replica of \
             its own replica. Keep `replicaof` only in a file that the server can rewrite, and create that once. With \
             the official image: `sh -c '[ -f /data/redis.conf ] || echo replicaof HOST PORT > /data/redis.conf; \
             exec redis-server /data/redis.conf OPTIONS'`."
        );
    }
}
