//! Which nodes form a cluster together. A file may have several clusters.

use super::command::Create;
use super::nodes::Node;
use super::service::Service;

/// A cluster of a compose file.
pub(super) struct Cluster {
    /// The numbers of its nodes, in the order in which `redis-cli --cluster create` gets them.
    pub members: Vec<usize>,
    /// How many replicas each master gets; `None` if nothing in the file forms the cluster.
    pub replicas: Option<usize>,
}

/// The clusters that the services form, then those that their nodes are meant for.
pub(super) fn clusters(services: &[&Service], nodes: &[Node<'_>]) -> Vec<Cluster> {
    let mut free: Vec<usize> = (0..nodes.len()).filter(|&at| nodes[at].config.cluster_enabled).collect();
    let mut all: Vec<Cluster> = Vec::new();
    let mut incomplete = None;
    for (service, create) in services.iter().flat_map(|it| it.creates.iter().map(move |create| (it, create)))
    {
        let members = take_members(create, service, nodes, &mut free);
        if members.len() < create.addresses.len().max(1) {
            incomplete = incomplete.or(Some(all.len()));
        }
        all.push(Cluster { members, replicas: Some(create.replicas) });
    }
    // Addresses that only Docker knows mean the nodes that are left.
    if let Some(at) = incomplete {
        all[at].members.append(&mut free);
    }
    all.retain(|cluster| !cluster.members.is_empty());
    // A container with many nodes is a cluster. Single nodes beside a cluster wait to be added to it.
    let mut single = Vec::new();
    for members in free.chunk_by(|&a, &b| nodes[a].service.number == nodes[b].service.number) {
        match nodes[members[0]].service.processes.len() {
            ..3 => single.extend(members),
            _ => all.push(Cluster { members: members.to_vec(), replicas: None }),
        }
    }
    if all.is_empty() && !single.is_empty() {
        all.push(Cluster { members: single, replicas: None });
    }
    all
}

/// Takes the nodes that a command names from those that are `free`.
fn take_members(create: &Create, by: &Service, nodes: &[Node<'_>], free: &mut Vec<usize>) -> Vec<usize> {
    let member = |address: &String| {
        let (host, port) =
            address.rsplit_once(':').map_or((address.as_str(), None), |it| (it.0, it.1.parse().ok()));
        let is_named = |node: &Node<'_>| node.aliases.iter().any(|alias| alias.eq_ignore_ascii_case(host));
        let has_port = |node: &Node<'_>| port == Some(node.config.port);
        let ways: [&dyn Fn(&Node<'_>) -> bool; 5] = [
            &|node| is_named(node) && has_port(node),
            &is_named,
            &|node| node.service.number == by.number && has_port(node),
            &|node| port.is_some_and(|port| node.service.published(node.config.port).contains(&port)),
            &has_port,
        ];
        let at = ways.iter().find_map(|fits| free.iter().position(|&at| fits(&nodes[at])))?;
        Some(free.remove(at))
    };
    create.addresses.iter().filter_map(member).collect()
}
