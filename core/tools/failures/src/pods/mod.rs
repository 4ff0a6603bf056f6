//! What the audit needs to know about pods (docs/AUDIT-RULES.md#on-kubernetes).

pub mod health;
pub mod rollout;
pub mod root_user;
pub mod watch;

use vitrine_collections::OrderBy;
use vitrine_core::config::text::split_args;
use vitrine_core::sim::World;
use vitrine_core::sim::kubernetes::LOG_PREFIX;
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::model::{Gap, GapKind, Observation};
use vitrine_experiment::layout::Layout;
use vitrine_kubernetes::manifest::{Container, Service, Source, Workload};
use vitrine_report::NodeId;

/// Returns the workload and the container of a node.
pub fn container_of(world: &World, node: NodeId) -> Option<(&Workload, &Container)> {
    let (workload, name) = world.workload_of(node)?;
    Some((workload, workload.template.containers.iter().find(|it| it.name == name)?))
}

/// Returns the nodes in a node's pod, servers first.
pub fn nodes_beside(world: &World, node: NodeId) -> Vec<NodeId> {
    let containers = world.pod_of(node).map(|pod| pod.containers).unwrap_or_default();
    let mut nodes: Vec<NodeId> = containers.iter().filter_map(|it| it.node).collect();
    nodes.order();
    if nodes.is_empty() { vec![node] } else { nodes }
}

/// Returns the folder of a server's data files, and the volume that holds it, if any.
pub fn data_volume(world: &World, node: NodeId) -> Option<(String, Option<(&str, &Source)>)> {
    let (workload, container) = container_of(world, node)?;
    let mut lines =
        world.deployment().nodes[node as usize].conf.lines().rev().filter_map(|it| split_args(it.as_bytes()));
    let words = lines.find(|words| words.len() == 2 && words[0].eq_ignore_ascii_case(b"dir"))?;
    let folder = String::from_utf8_lossy(&words[1]).into_owned();
    let mounts =
        container.mounts.iter().filter(|it| format!("{folder}/").starts_with(&format!("{}/", it.path)));
    let volume = mounts.max_by_key(|it| it.path.len()).and_then(|it| workload.template.volume(&it.volume));
    Some((folder, volume.map(|it| (it.name.as_str(), &it.source))))
}

/// Returns a value without the name and the address of a node's pod, which differ between equivalent pods.
pub fn without_identity(world: &World, node: NodeId, value: &str) -> String {
    match world.pod_of(node).filter(|_| value.contains(['.', '-'])) {
        Some(pod) => value.replace(pod.ip.as_deref().unwrap_or(&pod.name), "$ip").replace(&pod.name, "$pod"),
        None => value.to_owned(),
    }
}

/// Returns whether a replica can replace the master of a server's shard.
pub fn can_fail_over(layout: &Layout, node: NodeId) -> bool {
    let shard = layout.shard_of(node).map(|at| &layout.shards[at]);
    shard.is_some_and(|it| !it.replicas.is_empty() && (it.slot.is_some() || !it.sentinels.is_empty()))
}

/// Returns a condition for `expect` that Kubernetes has logged something about a node. Returns `None` if a long run, such
/// as a rollout at a declared size, has pushed that line out of the log.
pub fn event_proof(world: &World, node: NodeId, is_wanted: fn(&Observation) -> bool) -> Option<String> {
    let name = world.name_of_host(node);
    let mut observed = world.log_after(name, 0).filter_map(|line| world.observation(node, line));
    let text = observed.find(|observation| is_wanted(observation))?.key_phrase()?;
    Some(format!("log {} \"{LOG_PREFIX}*{text}*\"", show_name(name)))
}

/// Returns what the pods have done that is not simulated.
pub fn runtime_gaps(world: &World) -> Vec<Gap> {
    world
        .pod_gaps()
        .filter(|gap| matches!(gap.kind, GapKind::Runtime | GapKind::Peripheral))
        .cloned()
        .collect()
}

/// Returns the nodes that a connection to a Service's name can reach.
pub fn nodes_behind(world: &World, layout: &Layout, service: &Service) -> Vec<NodeId> {
    let mut ports: Vec<u16> = service.ports.iter().map(|it| it.port).collect();
    if service.is_headless {
        // Its name resolves to the pods, so all their ports are reachable.
        ports = layout.nodes.iter().filter_map(|&node| Some(world.node_entry(node)?.port)).collect();
        ports.order_by(Ord::cmp);
        ports.dedup();
    }
    let endpoints =
        ports.into_iter().filter_map(|port| world.pod_endpoints(None, &service.name, port)).flatten();
    endpoints.filter_map(|(ip, port)| world.node_of_address(&ip, port)).collect()
}
