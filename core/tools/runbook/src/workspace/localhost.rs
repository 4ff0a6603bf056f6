//! Where a loopback address leads inside a Docker container.
//!
//! A container has its own `localhost`, unless it shares the network of the host or of another container
//! (<https://docs.docker.com/engine/network/#container-networks>). Simulated nodes all have separate
//! addresses, so only the user's files and the options of `docker run` tell which containers share one.

use super::hosts::Place;
use crate::rehearsal::Rehearsal;
use vitrine_import::incoming::NetworkNamespace;
use vitrine_report::NodeId;

/// What is behind a port of a container's `localhost`.
pub enum Listener {
    Node(NodeId),
    Nobody,
    /// The container's network is not known, and its own server has another port.
    Unknown,
}

fn network_of(rehearsal: &Rehearsal, node: NodeId) -> Option<NetworkNamespace> {
    let created = rehearsal.containers.networks.get(&node).cloned();
    created.unwrap_or_else(|| rehearsal.originals().network(&rehearsal.name(node)).cloned())
}

/// Records the network of a container that `docker run` has created with this `--network`.
pub fn join_network(rehearsal: &mut Rehearsal, node: NodeId, option: Option<&str>) {
    let network = match option.and_then(|it| it.strip_prefix("container:")) {
        Some(name) => {
            Place::container(rehearsal, name).ok().and_then(|it| network_of(rehearsal, it.nodes[0]))
        }
        None if option == Some("host") => Some(NetworkNamespace::Host),
        None => Some(NetworkNamespace::Container(rehearsal.name(node))),
    };
    rehearsal.containers.networks.insert(node, network);
}

/// Returns what a process in the container of `node` reaches at `localhost:port`.
pub fn listener(rehearsal: &Rehearsal, node: NodeId, port: u16) -> Listener {
    let has_port = |node: NodeId| rehearsal.world.node_entry(node).is_some_and(|entry| entry.port == port);
    if has_port(node) {
        return Listener::Node(node);
    }
    let Some(network) = network_of(rehearsal, node) else { return Listener::Unknown };

    let is_reached = |&other: &NodeId| {
        let is_neighbor = has_port(other) && network_of(rehearsal, other).as_ref() == Some(&network);
        let is_published = rehearsal.container(other).published.contains(&port);
        is_neighbor || (network == NetworkNamespace::Host && is_published)
    };
    let nodes = rehearsal.world.present_nodes();
    nodes.iter().map(|(node, _)| *node).find(is_reached).map_or(Listener::Nobody, Listener::Node)
}
