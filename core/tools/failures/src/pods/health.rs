//! Explains the problems of pods.

use vitrine_core::sim::World;
use vitrine_experiment::health::pods::former_sentinels;
use vitrine_experiment::health::{Aspect, Problem};
use vitrine_experiment::layout::Layout;
use vitrine_import::pod_start::last_message;
use vitrine_report::NodeId;

/// Describes a problem. For a pod, this adds its last message, which is too slow to fetch in every health
/// check.
pub fn explain(world: &World, problem: &Problem) -> String {
    let pod = world.pod_of(problem.node).filter(|_| problem.aspect() == Aspect::Pod);
    format!("{}.{}", problem.text, pod.map(|pod| last_message(world, &pod)).unwrap_or_default())
}

/// Describes a node that uses a stale IP address: one that has changed owner since `before`, or has none.
pub fn stale_address(before: &World, world: &World, layout: &Layout) -> Option<String> {
    let ip_of = |node: NodeId| world.node_entry(node).map(|entry| entry.ip).unwrap_or_default();
    let is_stale = |host: &str, port: u16| {
        let old = before.node_of_address(host, port);
        let new = world.node_of_address(host, port);
        host.parse::<std::net::IpAddr>().is_ok() && (new.is_none() || old.is_some() && old != new)
    };

    let of_member = |node: NodeId| {
        world.node_at(node)?.cluster_view()?.nodes.iter().filter(|it| !it.myself).find_map(|peer| {
            let other = world.node_of_id(&peer.name).filter(|&it| world.node_at(it).is_some())?;
            let known = if peer.ip.is_empty() { "no address" } else { &peer.ip };
            (peer.ip != ip_of(other)).then(|| {
                format!(
                    "The nodes.conf of {} has {known} for {}, whose pod now has {}. A node learns a new address only \
                     from a peer that still reaches it.",
                    world.name_of_host(node),
                    world.name_of_host(other),
                    ip_of(other)
                )
            })
        })
    };

    let of_sentinel = |node: NodeId| {
        let view = world
            .sentinel_view(node)?
            .masters
            .into_iter()
            .find(|it| is_stale(&it.address.0, it.address.1))?;
        let name = world.name_of_host(node);
        Some(format!("{name} still monitors {}, the former IP address of a recreated pod.", view.address.0))
    };

    let of_replica = |node: NodeId| {
        let link = world.node_at(node)?.status().master.filter(|it| !it.up && is_stale(&it.host, it.port))?;
        let name = world.name_of_host(node);
        Some(format!("{name} still replicates {}, the former IP address of a recreated pod.", link.host))
    };

    let find = |check: &dyn Fn(NodeId) -> Option<String>| layout.nodes.iter().find_map(|&node| check(node));
    let former = |node: NodeId| former_sentinels(world, node).map(|problem| problem.text + ".");
    find(&of_member).or_else(|| find(&of_sentinel)).or_else(|| find(&of_replica)).or_else(|| find(&former))
}
