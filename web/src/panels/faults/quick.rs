//! The one-click faults that the Faults tool offers for a node, such as "Cut power".

use crate::state::faults::first::FIRST;
use crate::state::faults::{ToolId, of_node, row_of};
use vitrine_protocol::faults::name_in_line;
use vitrine_protocol::model::{Cluster, LinkState, NodeIndex};

/// A fault's button: its element ID, its texts, and the scenario commands (`lines`) that it runs.
pub struct Quick {
    pub id: &'static str,
    pub title: &'static str,
    pub effect: &'static str,
    pub lines: String,
}

/// Returns the selected node, or else the master of the first shard.
pub fn target(cluster: &Cluster, selected: Option<NodeIndex>) -> Option<NodeIndex> {
    let first = cluster.present().min_by_key(|(_, node)| {
        (node.is_sentinel(), !node.master, node.shard, !node.process.is_up(), node.isolated)
    });
    selected.filter(|&node| usize::from(node) < cluster.nodes.len()).or(first.map(|(at, _)| at as NodeIndex))
}

/// Returns the faults that fit a running node and are not active yet.
pub fn faults(cluster: &Cluster, at: NodeIndex) -> Vec<Quick> {
    let node = &cluster.nodes[usize::from(at)];
    let subject = of_node(cluster, at);
    let with_defaults = |id, tool| {
        let first = FIRST.iter().find(|first| first.tool == tool)?;
        let row = first.row();
        Some(Quick { id, title: row.name, effect: first.effect, lines: row.usual_lines(cluster, &subject) })
    };

    let replicas = cluster.present().filter(|(_, replica)| replica.replica_of == Some(at));
    let delays: Vec<String> = replicas
        .map(|(_, replica)| format!("latency {} {} 40ms", subject.a, name_in_line(&replica.name)))
        .collect();
    let has_synced_replica =
        cluster.present().any(|(_, it)| it.replica_of == Some(at) && it.link == LinkState::Online);

    // The partition heals after 10 s, because the writes are lost only when the old master resyncs.
    let isolate_row = row_of(ToolId::Isolate);
    let isolate = (cluster.present().count() > 1).then(|| Quick {
        id: "fault-isolate",
        title: "Isolate it from the other nodes",
        effect: match node.master && !delays.is_empty() {
            true if has_synced_replica => {
                "For 10 s. Clients still write to it; a failover loses those writes."
            }
            true => "For 10 s. No replica is in sync, so there may be no failover.",
            false => "For 10 s, only clients can reach it.",
        },
        lines: isolate_row.lines(cluster, &subject, &isolate_row.usual(), "10s"),
    });
    let delay = (!delays.is_empty()).then(|| Quick {
        id: "fault-delay",
        title: "Delay replication",
        effect: "Writes reach its replicas 40 ms later.",
        lines: delays.join("\n"),
    });

    let is_active =
        |quick: &Quick| cluster.faults.iter().any(|fault| quick.lines.lines().any(|line| line == fault.line));
    let is_settled = cluster.endpoints.first().is_some_and(|endpoint| endpoint.next.is_empty());
    let failover = (is_settled && has_synced_replica).then(|| Quick {
        id: "fault-failover",
        title: "Managed failover",
        effect: "It becomes a replica. Its connections stay open.",
        lines: format!("managed-failover {} readonly", subject.a),
    });

    let all = [
        failover,
        with_defaults("fault-power", ToolId::CutPower),
        with_defaults("fault-kill", ToolId::Kill),
        isolate.filter(|_| !node.isolated),
        delay,
        with_defaults("fault-disk", ToolId::FullDisk),
    ];
    all.into_iter().flatten().filter(|quick| node.process.is_up() && !is_active(quick)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panels::free_play::setup::TOPOLOGIES;
    use crate::panels::workload::form::Form;
    use vitrine_protocol::shared::new_cluster::scenario_text;
    use vitrine_session::engine::testing::line;
    use vitrine_session::{engine::Engine, testing};

    #[test]
    fn no_loss_is_promised_before_the_first_sync() {
        for (at_ms, promises) in [(3000, false), (9000, true)] {
            let engine = testing::world("cluster shards 3 replicas 1\nformed", at_ms);
            let offered = faults(&testing::cluster(&engine), 0);
            assert_eq!(offered.iter().any(|quick| quick.effect.contains("failover loses")), promises);
        }
    }

    #[test]
    fn isolating_the_master_loses_writes_wherever_failover_is_automatic() {
        let load = Form::preset(0, &Default::default()).line();
        for (topology, seed) in TOPOLOGIES[2..].iter().flat_map(|it| (1..=3).map(move |seed| (it, seed))) {
            let mut engine = Engine::open_paused(&scenario_text(&seed.to_string(), topology.3)).unwrap();
            testing::run_to(&mut engine, 9_000);
            line(&mut engine, &load).unwrap();
            testing::run_to(&mut engine, 10_000);
            let cluster = testing::cluster(&engine);
            let offered = faults(&cluster, target(&cluster, None).unwrap());
            let isolate = offered.iter().find(|quick| quick.id == "fault-isolate").unwrap();
            line(&mut engine, &isolate.lines).unwrap();
            testing::run_to(&mut engine, 37_000);
            assert!(engine.world().ledger_counts().unwrap().lost > 100, "{}, seed {seed}", topology.1);
        }
    }
}
