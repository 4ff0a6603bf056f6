//! Infers what a setup is for, and decides which flaws are only limits for that purpose.
//!
//! A setup is a cache, a durable store or highly available. A *limit* is reported, but does not fail the
//! audit. For example, restarting empty is a limit of a cache, and a flaw of the other two.

use crate::cause::Cause;
use crate::directives::evicts_any_key;
use crate::measurement::Harm;
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_report::NodeId;
use vitrine_report::audit::{Failure, Options, Purpose};

/// Returns the stated purpose, or else the one that the settings show. A missing volume or missing persistence alone may be
/// the very mistake, so neither makes a cache.
pub fn of(world: &World, options: &Options) -> Purpose {
    let mut running = (0..).zip(world.nodes()).filter(|it| it.1.is_some()).peekable();
    match options.purpose {
        Some(stated) => stated,
        None if has_failover(world) => Purpose::HighAvailability,
        None if running.peek().is_some() && running.all(|it| is_cache(world, it.0, options)) => {
            Purpose::Cache
        }
        None => Purpose::Durable,
    }
}

/// Returns whether a setup has Sentinels or cluster nodes.
pub fn has_failover(world: &World) -> bool {
    world.sentinels().next().is_some() || world.nodes().flatten().any(|it| it.config().cluster_enabled)
}

/// Returns whether a node is declared a cache. Without a declaration, it must evict any key and have no
/// persistence.
fn is_cache(world: &World, node: NodeId, options: &Options) -> bool {
    let own = options.node_purposes.iter().find(|it| it.0 == world.name_of_host(node));
    match own.map(|it| it.1).or(options.purpose) {
        Some(stated) => stated == Purpose::Cache,
        None => world
            .node_at(node)
            .map(|it| it.config())
            .is_some_and(|it| evicts_any_key(it) && it.save.is_empty() && !it.appendonly),
    }
}

/// Returns the shards that are caches in an otherwise durable setup.
pub fn caches(world: &World, layout: &Layout, options: &Options) -> Vec<usize> {
    let is_durable = of(world, options) == Purpose::Durable;
    (0..layout.shards.len())
        .filter(|&at| is_durable && layout.shards[at].members().all(|node| is_cache(world, node, options)))
        .collect()
}

/// Returns the purpose of a shard, or that of the setup if the shard is unknown.
pub fn of_shard(world: &World, layout: &Layout, shard: Option<usize>, options: &Options) -> Purpose {
    let is_cache = shard.is_some_and(|it| caches(world, layout, options).contains(&it));
    if is_cache { Purpose::Cache } else { of(world, options) }
}

/// Returns the cache nodes of a durable setup as explicit purposes. An audit of a fix then keeps them,
/// instead of inferring others from the changed settings.
pub fn of_cache_nodes(world: &World, options: &Options) -> Vec<(String, Purpose)> {
    let layout = Layout::of(world);
    let nodes = caches(world, &layout, options).into_iter().flat_map(|at| layout.shards[at].members());
    nodes.map(|node| (world.name_of_host(node).to_owned(), Purpose::Cache)).collect()
}

/// Returns the sentence that describes a limit, if a purpose tolerates this cause in this failure. Returns
/// `None` if the cause keeps its own severity.
pub fn limit(purpose: Purpose, cause: Cause, failure: Failure, harm: Harm) -> Option<&'static str> {
    use Cause as C;
    let is_clean_stop =
        failure.is_planned() || matches!(failure, Failure::FullRestart | Failure::RollingRestart);
    match cause {
        _ if purpose == Purpose::HighAvailability => None,
        C::NoReplica => Some("No replica: a lost host is an outage, and a lost disk loses the data."),
        C::NoPromotion => Some(
            "No automatic failover: a lost master is an outage, and one that returns empty empties its replicas.",
        ),
        C::TooFewMasters
        | C::FailoverForbidden
        | C::PriorityZero
        | C::Quorum
        | C::Majority
        | C::SharedFate
        | C::SlowDetection
        | C::HangingResolver
        | C::LongLoad => Some(
            "Failover is not assured: a lost master can be an outage, and a lost disk can lose the data.",
        ),
        // Even a cache must come back, which a cluster without its nodes.conf does not.
        _ if harm.needs_operator => None,
        C::NoHandover if !harm.is_data_lost => Some("Writes fail while a master's pod is replaced."),
        C::EphemeralData
        | C::NoPersistence
        | C::SnapshotsOnly
        | C::NoFsync
        | C::SkippedTransactions
        | C::SigtermIgnored
        | C::StopTimeout
        | C::Eviction
        | C::SplitBrain
            if purpose == Purpose::Cache =>
        {
            Some("The cache can be empty or outdated after a failure or a redeployment.")
        }
        C::SnapshotsOnly if !is_clean_stop => Some(
            "No AOF: a crash loses all writes since the last snapshot. `appendonly yes` reduces that to about a second. \
             Enable it with CONFIG SET and wait for the rewrite first, or the server restarts empty.",
        ),
        _ => None,
    }
}
