//! What is wrong with the pods at one instant.

use crate::cause::Cause;
use crate::health::{Aspect, Problem};
use crate::layout::Layout;
use vitrine_core::sim::World;
use vitrine_core::sim::kubernetes::Kind;
use vitrine_core::sim::scenario::show_name;
use vitrine_files::pod_start::last_message;

/// Returns a clause on why a node's pod is not ready, and a condition for `expect`.
pub fn unready(world: &World, node: u32) -> Option<(String, String)> {
    let (name, (workload, _)) = (world.name_of_host(node), world.workload_of(node)?);
    let Some(pod) = world.pod_of(node) else {
        let why = if [Kind::Pod, Kind::Job].contains(&workload.kind) {
            "no controller recreates it"
        } else {
            "it waits for its turn"
        };
        return Some((
            format!("The pod of {name} does not exist: {why}"),
            format!("kubectl get pod {name}\nerror"),
        ));
    };
    if pod.is_ready && !pod.is_terminating {
        return None;
    }
    let text = format!("The pod {} is not ready ({}, {})", pod.name, pod.ready_column(), pod.status);
    let proof = format!("kubectl wait --for=condition=Ready pod/{} --timeout=1s\nerror", pod.name);
    Some((text, proof))
}

/// Returns a problem as sentences. A pod that is not ready is quoted, which is too slow for every look at the world.
pub fn explain(world: &World, problem: &Problem) -> String {
    let pod = world.pod_of(problem.node).filter(|_| problem.aspect == Aspect::Pod);
    format!("{}.{}", problem.text, pod.map(|pod| last_message(world, &pod)).unwrap_or_default())
}

/// Returns the problems of all nodes and of their pods. `masters` has the node that serves each shard.
pub fn problems(world: &World, layout: &Layout, masters: &[u32]) -> Vec<Problem> {
    let mut all = crate::health::problems(world, layout, masters);
    for &node in layout.nodes.iter().filter(|&&node| world.is_pod(node)) {
        let own = all.iter().find(|problem| problem.node == node).map(|problem| problem.aspect);
        if let Some((text, proof)) = unready(world, node) {
            let is_recreated =
                world.workload_of(node).is_some_and(|it| ![Kind::Pod, Kind::Job].contains(&it.0.kind));
            let is_waiting = is_recreated && world.pod_of(node).is_none();
            // A probe that fails because of the server's own problem is only a consequence.
            let is_consequence = own.is_some_and(|it| it != Aspect::Process) || is_waiting;
            let cause = if is_consequence { Cause::NoRecovery } else { Cause::PodNotReady };
            all.push(Problem { cause, ..Problem::new(node, Aspect::Pod, text, proof) });
        } else if own.is_none() {
            all.extend(former_sentinels(world, node));
        }
    }
    all
}

/// Reports the former Sentinels that a Sentinel still counts. They look healthy until `down-after-milliseconds`.
fn former_sentinels(world: &World, node: u32) -> Option<Problem> {
    let (name, running) = (world.name_of_host(node), world.sentinels().count());
    let view = world.sentinel_view(node)?.masters.into_iter().find(|it| it.sentinels.len() >= running)?;
    let text = format!(
        "{name} counts {} Sentinels, although only {running} exist. Recreated pods came back with new IDs and IP \
         addresses, and the old ones still count toward the majority that a failover needs",
        view.sentinels.len() + 1
    );
    let proof = format!("log {} \"+sentinel *\"", show_name(name));
    Some(Problem::new(node, Aspect::Monitoring, text, proof))
}

/// Returns a sentence on a node that uses an address which a pod had in `before`, or that nothing has.
pub fn stale_address(before: &World, world: &World, layout: &Layout) -> Option<String> {
    let ip_of = |node: u32| world.node_entry(node).map(|entry| entry.ip).unwrap_or_default();
    let is_stale = |host: &str, port: u16| {
        let (old, new) = (before.node_of_address(host, port), world.node_of_address(host, port));
        host.parse::<std::net::IpAddr>().is_ok() && (new.is_none() || old.is_some() && old != new)
    };
    let of_member = |node: u32| {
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
    let of_sentinel = |node: u32| {
        let view = world
            .sentinel_view(node)?
            .masters
            .into_iter()
            .find(|it| is_stale(&it.address.0, it.address.1))?;
        let name = world.name_of_host(node);
        Some(format!("{name} still monitors {}, the former IP address of a recreated pod.", view.address.0))
    };
    let of_replica = |node: u32| {
        let link = world.node_at(node)?.status().master.filter(|it| !it.up && is_stale(&it.host, it.port))?;
        let name = world.name_of_host(node);
        Some(format!("{name} still replicates {}, the former IP address of a recreated pod.", link.host))
    };
    let find = |check: &dyn Fn(u32) -> Option<String>| layout.nodes.iter().find_map(|&node| check(node));
    let former = |node: u32| former_sentinels(world, node).map(|problem| problem.text + ".");
    find(&of_member).or_else(|| find(&of_sentinel)).or_else(|| find(&of_replica)).or_else(|| find(&former))
}
