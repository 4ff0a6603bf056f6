//! Configuration drift: settings that a restart changes, because the running values were never saved.
//!
//! For example, `CONFIG SET appendonly yes` without `CONFIG REWRITE` is undone by the next restart. Drift in
//! logins, roles or durability is *vital*, and is reported as a separate finding.

use crate::cause::Cause;
use crate::measurement::{Harm, Symptom};
use crate::pods::without_identity;
use crate::trial::Trial;
use vitrine_collections::{OrdSet, OrderBy};
use vitrine_core::config::{lookup, lookup_in};
use vitrine_core::sim::World;
use vitrine_core::sim::language::{quote, show_name};
use vitrine_experiment::layout::{ACL, state_of};
use vitrine_experiment::task::yield_now;
use vitrine_report::NodeId;
use vitrine_report::numbers::names;

/// The settings that decide who can log in.
pub const LOGINS: [&str; 4] = ["masterauth", "masteruser", "requirepass", ACL];
/// The settings that decide a node's place in the setup.
pub const ROLES: [&str; 3] = ["replicaof", "port", "cluster-enabled"];
/// The settings that decide whether acknowledged writes survive a failure.
const SAFEGUARDS: [&str; 5] =
    ["appendonly", "appendfsync", "min-replicas-to-write", "replica-priority", "cluster-replica-no-failover"];

/// What the restarts of a run have changed.
#[derive(Default)]
pub struct Drift {
    /// At most one for the vital settings, which comes first, and one for the others.
    pub symptoms: Vec<Symptom>,
    pub directives: OrdSet<String>,
}

impl Drift {
    pub fn has_any(&self, directives: &[&str]) -> bool {
        directives.iter().any(|name| self.directives.contains(*name))
    }
}

fn cause_of(directive: &str) -> Cause {
    let is_vital = LOGINS.iter().chain(&ROLES).chain(&SAFEGUARDS).any(|vital| *vital == directive);
    if is_vital { Cause::UnsavedVitalConfig } else { Cause::UnsavedConfig }
}

/// Describes the drift of one node. `changed` has each directive with its value after the restart.
fn symptom(trial: &Trial, node: NodeId, cause: Cause, changed: &[&(String, String)]) -> Symptom {
    let world = trial.world();
    let name = trial.world().name_of_host(node);
    let directives: Vec<String> = changed.iter().map(|it| format!("`{}`", it.0)).collect();
    let why = format!("{name} was running with other values than its files have for {}.", names(&directives));

    let is_public = |name: &str| name != ACL && !name.contains("pass") && !name.contains("auth");
    let proof = match changed.iter().find(|it| is_public(&it.0)).filter(|_| world.node_at(node).is_some()) {
        Some((directive, value)) => {
            format!("config {} {directive} {}", show_name(name), quote(value.as_bytes()))
        }
        None => format!("process {} running", show_name(name)),
    };

    let harm = Harm { needs_operator: true, ..Harm::default() };
    Symptom { harm, proof: vec![proof], ..Symptom::new(cause, why, trial.now_us()) }
}

/// Compares the settings of the restarted nodes with those in the baseline.
pub async fn drift(trial: &Trial<'_>) -> Drift {
    let world = trial.world();
    let layout = &trial.baseline.layout;
    let mut drift = Drift::default();
    for &node in &trial.case.nodes {
        let start_count = |world: &World| world.node_entry(node).map(|entry| entry.starts);
        if start_count(world) == start_count(trial.baseline.world()) {
            continue;
        }
        yield_now().await;

        // A failover changes `replicaof` on purpose.
        let shard = layout.shard_of(node).map(|at| &layout.shards[at]);
        let has_fixed_role = shard.is_some_and(|shard| shard.slot.is_none() && shard.sentinels.is_empty());

        let version = world.version_of(world.name_of_host(node)).unwrap_or_default();
        let is_canonical_name = |name: &str| {
            // A directive that Valkey has renamed goes by its name in Redis.
            let matching = lookup_in(version, name.as_bytes()).map(|(directive, _)| directive);
            let in_redis = lookup(name.as_bytes()).or_else(|| lookup(matching?.alias?.as_bytes()));
            in_redis
                .map(|(directive, _)| directive)
                .or(matching)
                .is_none_or(|directive| directive.name == name)
        };

        // A start script may put the pod's new address, or its master's, into a setting.
        let before = trial.baseline.world();
        let is_same = |name: &str, now: &str, old: &str| {
            let follows = |world: &World| world.master_followed_by(node);
            let is_same_master =
                || name == "replicaof" && follows(world).is_some() && follows(world) == follows(before);
            now == old
                || world.is_pod(node)
                    && (is_same_master()
                        || without_identity(world, node, now) == without_identity(before, node, old))
        };

        let pairs = state_of(world, node).into_iter().zip(&trial.baseline.settings[node as usize]);
        let changed: Vec<(String, String)> = pairs
            .filter(|((name, value), (old_name, old_value))| {
                !(name == old_name && is_same(name, value, old_value))
                    && is_canonical_name(name)
                    && (has_fixed_role || name != "replicaof")
            })
            .map(|(now, _)| now)
            .collect();

        for cause in [Cause::UnsavedVitalConfig, Cause::UnsavedConfig] {
            let matching: Vec<_> = changed.iter().filter(|it| cause_of(&it.0) == cause).collect();
            if !matching.is_empty() && drift.symptoms.iter().all(|it| it.cause != cause) {
                drift.symptoms.push(symptom(trial, node, cause, &matching));
            }
        }
        drift.directives.extend(changed.into_iter().map(|it| it.0));
    }

    drift.symptoms.order_by_key(|symptom| symptom.cause);
    drift
}
