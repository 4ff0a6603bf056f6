//! Proposes changes for a cause. They are only candidates: the audit offers one after testing it.
//!
//! For example, a master without a replica has two candidates: add a replica, or add Sentinels too.
//! `candidates` lists them as `Remedy` values, which the `Advisor` builds, and `apply` makes one take effect
//! in a simulation.

mod advisor;
pub mod apply;
mod commands;
pub mod compose;
pub mod compose_change;
pub mod default_user;
pub mod edit;
pub mod fields;
pub mod manifest;
mod manifest_change;
mod scale;
pub mod text;

pub use apply::apply;
pub use edit::Remedy;

use crate::cause::Cause;
use crate::purpose;
use advisor::Advisor;
use edit::Edit;
use vitrine_collections::OrderBy;
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_report::audit::{Options, Purpose};

/// Narrows a layout to the shards that a fix for this cause should change. In a setup with both kinds,
/// persistence fixes skip the caches, and the eviction fix applies only to them.
fn scope(layout: &Layout, caches: &[usize], cause: Cause) -> Layout {
    use Cause as C;
    let is_for_caches = match cause {
        C::NoEviction if !caches.is_empty() => true,
        C::EphemeralData
        | C::DurableEviction
        | C::NoPersistence
        | C::SnapshotsOnly
        | C::NoFsync
        | C::SkippedTransactions
        | C::SigtermIgnored
        | C::StopTimeout => false,
        _ => return layout.clone(),
    };
    let mut scope = layout.clone();
    for at in (0..layout.shards.len()).rev().filter(|at| caches.contains(at) != is_for_caches) {
        let shard = scope.shards.remove(at);
        scope.nodes.retain(|&node| shard.members().all(|it| it != node));
    }
    scope
}

/// Returns the candidates for a cause, smallest first.
pub fn candidates(world: &World, layout: &Layout, cause: Cause, options: &Options) -> Vec<Remedy> {
    let advisor = Advisor { world, layout: &scope(layout, &purpose::caches(world, layout, options), cause) };
    let mut remedies = match cause {
        Cause::NoReplica => vec![advisor.add_replicas(|_| 1), advisor.add_failover()],
        Cause::NoPromotion => vec![advisor.add_failover()],
        Cause::Quorum | Cause::Majority => vec![advisor.repair_sentinels(0)],
        Cause::VotersTogether => vec![advisor.spread(), advisor.repair_sentinels(2)],
        Cause::SharedFate => {
            vec![advisor.spread(), advisor.add_replicas(|shard| advisor.replicas_to_leave_host(shard))]
        }
        Cause::PriorityZero => {
            vec![advisor.set("allow the replicas to be promoted", "replica-priority", "100", |config| {
                config.replica_priority == 0
            })]
        }
        Cause::FailoverForbidden => {
            vec![advisor.set("allow automatic failover", "cluster-replica-no-failover", "no", |config| {
                config.cluster_replica_no_failover
            })]
        }
        Cause::MasterAuth => vec![advisor.trim_masterauth(), advisor.set_masterauth()],
        Cause::SentinelAuth => vec![advisor.set_auth_pass()],
        Cause::NoPersistence | Cause::SnapshotsOnly => {
            let step = "enable the append-only file with `CONFIG SET`, and only then in the configuration";
            vec![advisor.set(step, "appendonly", "yes", |config| !config.appendonly)]
        }
        Cause::DurableEviction => vec![advisor.set(
            "refuse writes instead of evicting keys",
            "maxmemory-policy",
            "noeviction",
            crate::directives::evicts_any_key,
        )],
        Cause::SkippedTransactions => vec![advisor.permit_replay()],
        Cause::NoFsync => {
            vec![advisor.set("sync the append-only file every second", "appendfsync", "everysec", |config| {
                config.appendfsync.name() == "no"
            })]
        }
        Cause::MaxLost => {
            vec![advisor.set(
                "sync the append-only file before each reply",
                "appendfsync",
                "always",
                |config| config.appendfsync.name() != "always",
            )]
        }
        Cause::MinReplicas => {
            vec![advisor.require_fewer_replicas(), advisor.add_replicas(|shard| advisor.required(shard) + 1)]
        }
        Cause::SplitBrain => vec![advisor.guard_split_brain()],
        Cause::SlowDetection => vec![advisor.set_timeouts(15_000)],
        Cause::MaxOutage => {
            vec![
                advisor.set_timeouts(
                    (options.max_outage_us.unwrap_or(0) / 3_000_000).clamp(1, 15) as i64 * 1000,
                ),
            ]
        }
        Cause::DoesNotStart => vec![
            advisor.remove_invalid_lines(),
            advisor.set(
                "load an append-only file whose last command is incomplete",
                "aof-load-truncated",
                "yes",
                |config| !config.aof_load_truncated,
            ),
        ],
        Cause::UnsavedConfig | Cause::UnsavedVitalConfig => vec![advisor.rewrite()],
        Cause::IdleTimeout => vec![advisor.keep_links_alive()],
        Cause::MaxClients => {
            vec![
                advisor.set("allow more connections", "maxclients", "10000", |config| {
                    config.maxclients < 10_000
                }),
            ]
        }
        Cause::EphemeralData | Cause::SigtermIgnored => compose::candidates(&advisor, cause),
        Cause::OomKill => {
            let is_cache = |shard| purpose::of_shard(world, layout, Some(shard), options) == Purpose::Cache;
            [advisor.for_scale(cause), vec![advisor.bound_caches(is_cache)]].concat()
        }
        _ => advisor.for_scale(cause),
    };

    if world.has_pods() {
        let for_pods = manifest::candidates(&advisor, cause);
        // The general remedies for these causes change a supervisor or enable the AOF at runtime,
        // which does not suit pods.
        let is_replaced = matches!(
            cause,
            Cause::NoPersistence | Cause::SnapshotsOnly | Cause::LivenessKill | Cause::StopTimeout
        );
        remedies = if is_replaced { for_pods } else { [for_pods, remedies].concat() };
    }

    remedies.retain(|remedy| !remedy.edits.is_empty());
    if matches!(cause, Cause::NoPersistence | Cause::SnapshotsOnly | Cause::EphemeralData) {
        // Otherwise the new AOF would lose its transactions.
        remedies = remedies.into_iter().map(|remedy| remedy.and(advisor.permit_replay())).collect();
    }

    // Once Sentinels can fail over, a split brain becomes possible, and that would be a new flaw.
    let enables_failover = matches!(
        cause,
        Cause::Quorum
            | Cause::Majority
            | Cause::VotersTogether
            | Cause::SharedFate
            | Cause::PriorityZero
            | Cause::SentinelAuth
            | Cause::MasterAuth
            | Cause::SlowDetection
    );
    let guard = advisor.guard_split_brain();
    if enables_failover && !guard.edits.is_empty() {
        remedies.extend(remedies.clone().into_iter().map(|remedy| remedy.and(guard.clone())));
    }

    for remedy in &mut remedies {
        // New nodes copy the configuration of existing ones, so that changes first.
        remedy.edits.order_by_key(|edit| matches!(edit, Edit::AddReplica { .. } | Edit::AddSentinel { .. }));
    }
    remedies
}
