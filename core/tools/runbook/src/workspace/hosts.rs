//! Resolves the host names, addresses, containers, systemd units and paths in a runbook to simulated nodes.
//!
//! A runbook uses production names, which rarely equal those of the nodes. So `shop-redis-1-1` matches the
//! node `redis-1`, and `redis@7001` the node on that port. For any other host, the user supplies a
//! *stand-in*: the node that takes its place, as in `--var db.example.org=A1`.
//!
//! A `Place` is a machine or a container, with its nodes. The parameter `here` is the place where a command
//! runs, such as after `ssh`, or `None` on the operator's machine. Errors are messages for the user.

use super::kubectl::PodShell;
use super::localhost::{Listener, listener};
use crate::rehearsal::Rehearsal;
use crate::words::{clipped, names};
use std::rc::Rc;
use vitrine_core::sim::ProgramKind;
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::world::World;
pub use vitrine_machine::processes::has_process;
use vitrine_report::NodeId;
use vitrine_shell::Run;

/// The default port of redis-cli.
pub const DEFAULT_PORT: u16 = 6379;
/// The hint shown in the input field for an unknown host or container.
const HINT: &str = "the node that this is";
pub const LOCALHOST_HINT: &str = "the container that the script runs in";

/// A machine or a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The nodes that run there; never empty. A node that was addressed by name comes first.
    pub nodes: Vec<NodeId>,
    /// The place was addressed by a node's name, so that node is the default target.
    is_named: bool,
    /// It is the inside of a container or a pod, not its host.
    pub is_container: bool,
    /// The container, if it belongs to a pod of the manifest.
    pub pod: Option<Rc<PodShell>>,
}

pub fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost") || host.starts_with("127.") || matches!(host, "::1" | "0.0.0.0")
}

/// Returns whether a text contains a word with no letter or digit next to it.
fn mentions(text: &str, word: &str) -> bool {
    let text = text.to_lowercase();
    let word = word.to_lowercase();
    text.match_indices(&word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

/// Returns whether a port is one of the numbers in a text.
fn has_port(text: &str, port: u16) -> bool {
    text.split(|c: char| !c.is_ascii_digit()).any(|digits| digits.parse() == Ok(port))
}

/// Returns the nodes and their addresses, for an error message.
fn list_nodes(world: &World) -> String {
    let all: Vec<String> = world
        .present_nodes()
        .iter()
        .map(|(_, node)| format!("{} ({}:{})", node.name, node.ip, node.port))
        .collect();
    names(&all)
}

fn unknown_place(rehearsal: &Rehearsal, kind: &str, name: &str) -> String {
    rehearsal.note_unknown(name);
    let remedy = match rehearsal.container_names() {
        Some(known) => format!("Use the name of a container ({known})"),
        None => "Open the files of your servers first".to_owned(),
    };
    format!(
        "There is no {kind} `{}` here. {remedy}, or enter which of these it is: {}.",
        clipped(name, 1),
        list_nodes(&rehearsal.world)
    )
}

/// Returns the node whose name equals a text or is part of it: `redis-1.example.org` and `shop-redis-1-1`
/// both match `redis-1`.
fn by_name(world: &World, text: &str) -> Option<NodeId> {
    let announced = |node: NodeId| world.node_at(node)?.config().cluster_announce_hostname.clone();
    let all = world.present_nodes();
    let exact = all.iter().find(|(node, entry)| {
        entry.name.eq_ignore_ascii_case(text)
            || announced(*node).is_some_and(|name| name.eq_ignore_ascii_case(text))
    });
    // Docker Compose adds the project name as a prefix and 1 as a suffix.
    let label = text.split('.').next().unwrap_or(text).to_lowercase();
    let is_in_label = |name: &str| {
        let name = name.to_lowercase();
        let ends_with_name =
            |label: &str| label.strip_suffix(&name).is_some_and(|before| before.ends_with(['-', '_', '/']));
        label == name
            || ends_with_name(&label)
            || label
                .strip_suffix('1')
                .and_then(|label| label.strip_suffix(['-', '_']))
                .is_some_and(ends_with_name)
    };
    exact
        .or_else(|| {
            all.iter().filter(|(_, entry)| is_in_label(&entry.name)).max_by_key(|(_, entry)| entry.name.len())
        })
        .map(|(node, _)| *node)
}

/// Returns the nodes that are named after a host and their ports, such as `db1-7000` and `db1-7001` for `db1`.
fn by_host(world: &World, host: &str) -> Vec<NodeId> {
    let all = world.present_nodes();
    let label = host.split('.').next().unwrap_or(host);
    let fits = |entry: &NodeEntry| {
        let own = entry.name.strip_suffix(&format!("-{}", entry.port));
        own.is_some_and(|own| own.eq_ignore_ascii_case(host) || own.eq_ignore_ascii_case(label))
    };
    all.iter().filter(|(_, entry)| fits(entry)).map(|(node, _)| *node).collect()
}

impl Place {
    /// Returns the place with these nodes, if there are any. A name that matches only one node addresses that
    /// node.
    fn with(nodes: Vec<NodeId>, has_name: bool) -> Option<Place> {
        let is_named = has_name && nodes.len() == 1;
        (!nodes.is_empty()).then_some(Place { nodes, is_named, is_container: false, pod: None })
    }

    /// Returns the inside of a pod's container. `nodes` are those of the pod, with the container's own first.
    pub fn in_pod(nodes: Vec<NodeId>, shell: Rc<PodShell>) -> Place {
        Place { nodes, is_named: true, is_container: true, pod: Some(shell) }
    }

    /// Finds a machine by a node's name or by an address, with all nodes that share it.
    fn machine(world: &World, host: &str) -> Option<Place> {
        let all = world.present_nodes();
        let nodes_with_ip = |fits: &dyn Fn(&str) -> bool| -> Vec<NodeId> {
            all.iter().filter(|(_, entry)| fits(&entry.ip)).map(|(node, _)| *node).collect()
        };
        let Some(named_node) = by_name(world, host) else {
            let reached =
                || world.node_of_address(host, DEFAULT_PORT).filter(|&node| !world.is_removed(node));
            return Place::with(nodes_with_ip(&|ip| ip == host || is_loopback(host)), false)
                .or_else(|| Place::with(by_host(world, host), true))
                .or_else(|| Place::with(reached().into_iter().collect(), false));
        };
        let ip = all.get(named_node).map_or("", |entry| &entry.ip);
        let neighbors = nodes_with_ip(&|other| other == ip && !is_loopback(ip))
            .into_iter()
            .filter(|&node| node != named_node);
        Some(Place {
            is_named: true,
            ..Place::with(std::iter::once(named_node).chain(neighbors).collect(), true)?
        })
    }

    /// Resolves a host name or an address to a machine. A loopback address includes all nodes.
    pub fn named(rehearsal: &Rehearsal, host: &str) -> Result<Place, String> {
        let world = &rehearsal.world;
        Place::with(container_named(rehearsal, host), true)
            .or_else(|| Place::machine(world, host))
            .or_else(|| Place::machine(world, rehearsal.stand_in(host, HINT)?))
            .ok_or_else(|| unknown_place(rehearsal, "host", host))
    }

    /// Resolves the name of a container or a pod. It has one node, unless its start script runs several.
    pub fn container(rehearsal: &Rehearsal, name: &str) -> Result<Place, String> {
        let world = &rehearsal.world;
        let all = rehearsal.world.present_nodes();
        let place_called = |name: &str| {
            Place::with(by_name(world, name).map_or_else(|| by_host(world, name), |it| vec![it]), true)
        };
        let by_port = || {
            let nodes = all.iter().filter(|(_, entry)| has_port(name, entry.port)).map(|(node, _)| *node);
            Place::with(nodes.collect(), true).filter(|place| place.is_named)
        };
        Place::with(container_named(rehearsal, name), true)
            .or_else(|| place_called(name))
            .or_else(by_port)
            .or_else(|| place_called(rehearsal.stand_in(name, HINT)?))
            .map(|place| Place { is_container: true, ..place })
            .ok_or_else(|| unknown_place(rehearsal, "container", name))
    }
}

/// Returns the container that the script itself runs in, if the user names one with `--var localhost=NAME`.
pub fn script_container(rehearsal: &Rehearsal) -> Result<Option<Place>, String> {
    let is_given = rehearsal.stand_ins.given.contains_key("localhost");
    let name = is_given.then(|| rehearsal.stand_in("localhost", LOCALHOST_HINT)).flatten();
    name.map(|name| Place::container(rehearsal, name)).transpose()
}

/// Returns the node that `server` connects to for an address in a command such as `REPLICAOF`. The server
/// resolves a loopback address in its own container, wherever redis-cli runs.
pub fn peer_at(
    rehearsal: &Rehearsal,
    here: Option<&Place>,
    server: NodeId,
    host: &str,
    port: Option<u16>,
) -> Option<NodeId> {
    let local_port = port.filter(|_| is_loopback(host) && rehearsal.container(server).data_dir.is_some());
    match local_port.map(|port| listener(rehearsal, server, port)) {
        Some(Listener::Node(node)) => Some(node),
        Some(Listener::Nobody) => None,
        Some(Listener::Unknown) | None => node_at(rehearsal, here, Some(host), port).ok(),
    }
}

/// Returns the node that redis-cli connects to from `here` with these `-h` and `-p` options.
pub fn node_at(
    rehearsal: &Rehearsal,
    here: Option<&Place>,
    host: Option<&str>,
    port: Option<u16>,
) -> Result<NodeId, String> {
    let host = host.unwrap_or("127.0.0.1");
    let target_port = port.unwrap_or(DEFAULT_PORT);
    let world = &rehearsal.world;

    let everywhere = Place::named(rehearsal, "localhost")?;

    let script_container =
        if here.is_none() && is_loopback(host) { script_container(rehearsal)? } else { None };
    let here = here.or(script_container.as_ref());
    let place =
        if is_loopback(host) { here.unwrap_or(&everywhere).clone() } else { Place::named(rehearsal, host)? };
    let name_and_port =
        |node: NodeId| world.node_entry(node).map(|entry| (entry.name, entry.port)).unwrap_or_default();
    let listening = |place: &Place| {
        place
            .nodes
            .iter()
            .copied()
            .filter(|&node| name_and_port(node).1 == target_port)
            .collect::<Vec<NodeId>>()
    };

    // The host reaches a container through its published ports (https://docs.docker.com/engine/network/port-publishing/).
    if is_loopback(host) && here.is_none_or(|here| !here.is_container && port.is_some()) {
        if let Some(&node) = rehearsal.containers_where(|it| it.published.contains(&target_port)).first() {
            return Ok(node);
        }
        if let Some(actual_port) =
            listening(&place).iter().find_map(|&node| rehearsal.container(node).published.first())
        {
            return Err(format!(
                "No container publishes port {target_port}. Write `-p {actual_port}`, or use `docker exec`."
            ));
        }
    }

    // Tutorials run all nodes on one machine, whereas each simulated node has its own.
    let mut found = listening(&place);
    if found.is_empty() && is_loopback(host) {
        found = listening(&everywhere);
    }
    match (&found[..], port) {
        (_, None) if place.is_named => Ok(place.nodes[0]),
        (&[node], _) => Ok(node),
        ([], _) if !is_loopback(host) || (here.is_some() && port.is_none()) => {
            let (name, actual_port) = name_and_port(place.nodes[0]);
            Err(format!(
                "Nothing listens on port {target_port} of {host}. {name} listens on {actual_port}: write `-p {actual_port}`."
            ))
        }
        ([], _) => Err(format!(
            "No node listens on port {target_port}. Open the files of your servers first, or use one of these: {}.",
            list_nodes(world)
        )),
        _ => Err(format!("Several nodes listen on port {target_port}. Choose one with `-h HOST`.")),
    }
}

/// Returns the nodes at a place that a unit, a pattern or a path refers to: `redis@7001`, `redis-sentinel`,
/// `/var/lib/redis/7001`.
pub fn resolve_nodes(world: &World, here: Option<&Place>, text: &str) -> Result<Vec<NodeId>, String> {
    let mut all = world.present_nodes();
    all.retain(|node| here.is_none_or(|here| here.nodes.contains(&node)));
    let pick = |fits: &dyn Fn(NodeId, &NodeEntry) -> bool| {
        all.iter().filter(|(node, entry)| fits(*node, entry)).map(|(node, _)| *node).collect::<Vec<NodeId>>()
    };

    // A port or a node name in the text decides, if it is unique.
    let by_port = pick(&|_, entry| has_port(text, entry.port));
    let by_name =
        pick(&|_, entry| mentions(text, &entry.name) && !matches!(entry.name.as_str(), "redis" | "valkey"));
    if let Some(found) = [by_port, by_name].into_iter().find(|found| found.len() == 1) {
        return Ok(found);
    }

    let everywhere = world.present_nodes();
    let other = everywhere.find(|entry| has_port(text, entry.port)).map(|(_, entry)| entry);
    if let Some(other) = other.filter(|other| all.iter().all(|(_, entry)| entry.port != other.port)) {
        return Err(format!(
            "Port {} belongs to {}, which is on another machine. Write `ssh {} …`.",
            other.port, other.name, other.name
        ));
    }

    // Otherwise the text means the servers, or the Sentinels, at this place.
    let kind = if text.contains("sentinel") { ProgramKind::Sentinel } else { ProgramKind::Redis };
    let found = pick(&|node, _| world.program_of(node) == Some(kind));
    let names_port = text
        .split(|c: char| !c.is_ascii_digit())
        .any(|digits| digits.parse::<u16>().is_ok_and(|port| port > 1024));
    match here {
        _ if found.is_empty() => Err(format!(
            "No {} runs on this machine. Check the host.",
            if kind == ProgramKind::Sentinel { "Sentinel" } else { "Redis server" }
        )),
        Some(here) if here.is_named && found.contains(&here.nodes[0]) => Ok(vec![here.nodes[0]]),
        _ if found.len() > 1 && (here.is_none() || names_port) => Err(unknown_machine(world, text)),
        _ => Ok(found),
    }
}

/// Returns the error message for a command whose target machine is ambiguous.
pub fn unknown_machine(world: &World, what: &str) -> String {
    format!(
        "It is not clear which node `{}` means. Put `ssh HOST` before the command, as in `ssh {} …`.",
        clipped(what, 1),
        world.present_nodes().iter().next().map_or("HOST", |(_, entry)| &entry.name)
    )
}

/// Resolves the targets of a command, and returns the error for those that fail. The caller acts on the others first,
/// so that declaring one target unrelated does not skip the rest.
pub fn resolve_each(
    rehearsal: &Rehearsal,
    names: &[String],
    resolve: impl Fn(&str) -> Result<Vec<NodeId>, String>,
) -> (Vec<NodeId>, Run<()>) {
    let mut nodes = Vec::new();
    let mut unknown = Ok(());
    for name in names {
        match resolve(name) {
            Ok(found) => nodes.extend(found),
            Err(why) => {
                rehearsal.note_unknown(name);
                unknown = unknown.and(Err(why.into()));
            }
        }
    }
    (nodes, unknown)
}

/// Returns the node whose container has this name, as a list of at most one. The scenario command `add-node …
/// like` copies the name to the new node, but a real name is unique, so the first node wins.
fn container_named(rehearsal: &Rehearsal, name: &str) -> Vec<NodeId> {
    rehearsal.containers_where(|it| it.name.as_deref() == Some(name)).into_iter().take(1).collect()
}
