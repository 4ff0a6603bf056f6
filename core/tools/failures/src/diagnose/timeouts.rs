//! How long an outage may last before it is a symptom, and which directive decides that.

use crate::trial::Trial;
use vitrine_collections::OrderBy;
use vitrine_experiment::layout::Shard;
use vitrine_report::numbers::names;
use vitrine_report::{NodeId, SECOND_US};

/// A failure detection that takes longer than Sentinel's default is a flaw.
pub(super) const DETECTION_US_MAX: u64 = 30 * SECOND_US;
/// The delay between two elections with Sentinel's default `failover-timeout`.
pub(super) const RETRY_US_MAX: u64 = 360 * SECOND_US;
/// The longest delay of writes that a failure without a master may cause.
pub(super) const STALL_US_MAX: u64 = 2 * SECOND_US;

/// Returns the directive that decides when a shard's master counts as down, with its value.
pub(super) fn timeout_of(trial: &Trial, shard: &Shard) -> String {
    let world = trial.baseline.world();
    let view_of = |node: NodeId| world.sentinel_belief(node, Some(&shard.group));
    let of_sentinel = |&node: &NodeId| Some((view_of(node)?.down_after_ms, node));
    let of_master = |it: &Shard| Some((world.node_at(it.master)?.config().cluster_node_timeout, it.master));
    let shards = &trial.baseline.layout.shards;
    let (directive, mut timeouts, quorum_size): (_, Vec<(i64, NodeId)>, _) = match shard.sentinels.first() {
        Some(&first) => {
            let quorum = view_of(first).map_or(1, |view| view.quorum as usize);
            ("down-after-milliseconds", shard.sentinels.iter().filter_map(of_sentinel).collect(), quorum)
        }
        None => ("cluster-node-timeout", shards.iter().filter_map(of_master).collect(), shards.len() / 2 + 1),
    };
    if timeouts.iter().any(|&(_, node)| !trial.hits(node)) {
        timeouts.retain(|&(_, node)| !trial.hits(node));
    }
    // The last voter that the quorum needs decides, not the slowest.
    timeouts.order_by(Ord::cmp);
    let ms = timeouts.iter().take(quorum_size).next_back().map_or(0, |it| it.0);
    let deciding_nodes: Vec<&str> =
        timeouts.iter().filter(|it| it.0 == ms).map(|it| world.name_of_host(it.1)).collect();
    let place = if deciding_nodes.len() < timeouts.len() {
        format!(" (on {})", names(&deciding_nodes))
    } else {
        String::new()
    };
    format!("`{directive} {ms}`{place}")
}
