//! Finds equivalent nodes, so that only one of them has to fail.
//!
//! Nodes start in the same class if their version, role, settings, configuration file and data files are equal apart
//! from their own names and addresses. Classes are then split until their members also have equivalent
//! neighbors in their shard, host and zone (color refinement). Any doubt puts a node in a class of its own.

use crate::baseline::Baseline;
use crate::cause::Cause;
use crate::pods;
use vitrine_collections::{OrdMap, OrdSet, OrderBy};
use vitrine_core::sim::model::Op;
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::{Scope, World};
use vitrine_experiment::layout::{Layout, config_of};
use vitrine_experiment::task::yield_now;
use vitrine_report::NodeId;

/// Directives whose value only names a node's own port or files.
const PER_NODE_DIRECTIVES: [&str; 9] = [
    "port",
    "dir",
    "dbfilename",
    "appendfilename",
    "appenddirname",
    "cluster-config-file",
    "logfile",
    "pidfile",
    "unixsocket",
];

/// Replaces each value by a number that equal values share: `[a, b, a]` becomes `[0, 1, 0]`.
fn numbered<T: Ord>(values: Vec<T>) -> Vec<usize> {
    let mut numbers = OrdMap::new();
    let number = |value| {
        let next = numbers.len();
        *numbers.entry(value).or_insert(next)
    };
    values.into_iter().map(number).collect()
}

fn sorted<T: Ord>(values: impl Iterator<Item = T>) -> Vec<T> {
    let mut all: Vec<T> = values.collect();
    all.order_by(Ord::cmp);
    all
}

/// Returns the names of the nodes whose disks may hold damage that no setting shows.
fn tampered(world: &World) -> OrdSet<String> {
    let node_of = |op: &Op| match op {
        Op::FlipBits { node, .. } | Op::Upload { node, .. } | Op::DeleteFile { node, .. } => {
            Some(node.clone())
        }
        Op::CopyFile { to, .. } => Some(to.clone()),
        Op::Fault { fault, .. } => fault.node().filter(|_| matches!(fault.scope(), Scope::Disk { .. })),
        _ => None,
    };
    world.ops().filter_map(node_of).collect()
}

/// Returns a directive without the node's own names and addresses, so that equivalent nodes compare equal.
/// For example, `bind 10.0.0.1` becomes `bind $0` on the node with that address.
fn anonymized(baseline: &Baseline, entry: &NodeEntry, node: NodeId, name: &str, value: &str) -> String {
    let world = baseline.world();
    let settings = &baseline.settings[node as usize];
    let anonymous = pods::without_identity(world, node, value);
    if name == "replicaof" || name == "slaveof" {
        let master =
            value.split_once(' ').and_then(|(host, port)| world.node_of_address(host, port.parse().ok()?));
        if master == world.master_followed_by(node) {
            return name.to_owned();
        }
    } else if PER_NODE_DIRECTIVES.contains(&name)
        && settings.iter().any(|it| it.0 == name && it.1 == value.trim_matches('"'))
    {
        return name.to_owned();
    } else if world.is_pod(node) && (name.contains("announce-ip") || value.starts_with("announce-ip")) {
        // The pods of a workload run the same script, which may announce a Service of their own.
        return format!("{name} {}", value.is_empty());
    } else if name == "bind"
        || name == "cluster-port"
        || name.contains("announce")
        || value.starts_with("announce")
    {
        let ports = [0, 10_000].map(|offset| (u32::from(entry.port) + offset).to_string());
        let own = [&entry.ip, &entry.name, &ports[0], &ports[1]];
        let word =
            |word: &str| own.iter().position(|it| *it == word).map_or(word.to_owned(), |at| format!("${at}"));
        return format!("{name} {}", anonymous.split(' ').map(word).collect::<Vec<_>>().join(" "));
    }
    format!("{name} {value}")
}

/// Returns the settings of a running node, without its role and its own names and addresses.
pub fn running_settings(baseline: &Baseline, node: NodeId) -> Option<Vec<String>> {
    let entry = baseline.world().node_entry(node)?;
    let config = config_of(baseline.world(), node)?;
    let settings = baseline.settings[node as usize]
        .iter()
        .map(|(name, value)| anonymized(baseline, &entry, node, name, value));
    let machine = vitrine_experiment::scale::machine(baseline.world(), node);
    let lab = &baseline.session.lab;
    let container = (lab.ephemeral_files(node).len(), lab.container(node).misses_sigterm);
    Some(settings.chain([format!("{:?} {machine:?} {container:?}", config.rename_commands)]).collect())
}

/// Returns everything that may affect how a node fails, as lines without its own names and addresses. Nodes
/// with equal fingerprints start in the same class.
fn fingerprint(baseline: &Baseline, node: NodeId) -> Option<Vec<String>> {
    let world = baseline.world();
    let settings = &baseline.settings[node as usize];
    let entry = world.node_entry(node)?;
    let mut lines = running_settings(baseline, node)?;

    for line in world.conf_on_disk(node).lines().map(str::trim).filter(|line| !line.starts_with('#')) {
        let (name, value) = line.split_once(' ').unwrap_or((line, ""));
        // A Sentinel's view, below, covers what it has learned.
        let is_learned = ["myid ", "known-", "leader-epoch "].iter().any(|start| value.starts_with(start));
        if name != "sentinel" || !is_learned {
            lines.push(anonymized(baseline, &entry, node, name, value));
        }
    }

    // The installed version differs from the running one between an upgrade and the next restart.
    let installed = world.installed_version(node);
    lines.push(format!("{:?} {installed:?}", world.version_of(&entry.name)));

    // Start scripts single out the first pod, and the kubelet treats each container as its template says.
    let is_first = world.pod_of(node).map(|pod| pod.name.ends_with("-0"));
    if let Some((workload, container)) = world.workload_of(node) {
        lines.push(format!("{} {container} {is_first:?}", workload.name));
    }
    lines.extend(world.spec(node).restored.iter().map(|it| it.words().to_owned()));

    for view in world.sentinel_view(node).map(|view| view.masters).unwrap_or_default() {
        let numbers = (view.quorum, view.down_after_ms, view.replicas.len(), view.sentinels.len());
        lines.push(format!("{} {numbers:?}", view.name));
    }

    lines.extend(sorted(entry.files.iter().map(|file| file.path.replace(|c: char| c.is_ascii_digit(), ""))));
    let acl_file =
        settings.iter().find(|it| it.0 == "aclfile").and_then(|it| world.read_file(&entry.name, &it.1));
    lines.extend(acl_file.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()));

    if let Some(at) = baseline.layout.shard_of(node) {
        let shard = &baseline.layout.shards[at];
        let keys = baseline.datasets[at].keys;
        lines.push(format!("{} {} {:?}", shard.group, shard.master == node, keys.checked_ilog10()));
    }
    Some(lines)
}

/// Returns the class of every node, by number. The shards in `caches` are judged differently from the others.
pub async fn classes(baseline: &Baseline, caches: &[usize]) -> Vec<usize> {
    let world = baseline.world();
    let layout = &baseline.layout;
    let all = 0..layout.ips.len() as u32;
    let tampered = tampered(world);
    let is_degraded = baseline.symptoms.iter().any(|symptom| symptom.cause != Cause::IdleTimeout);

    let mut fingerprints = Vec::new();
    for node in all.clone() {
        let is_plain = !is_degraded && !tampered.contains(world.name_of_host(node));
        let is_cache = layout.shard_of(node).is_some_and(|it| caches.contains(&it));
        let description = if is_plain { fingerprint(baseline, node) } else { None };
        // `Err(node)` is unique, so a node without a description gets its own class.
        fingerprints.push((is_cache, description.ok_or(node)));
        yield_now().await;
    }

    // Split the classes by their members' neighbors until nothing changes.
    let mut classes = numbered(fingerprints);
    loop {
        let neighbors = |node: NodeId| {
            let group = |is_in: &dyn Fn(NodeId) -> bool| {
                let nodes: Vec<NodeId> = layout.nodes.iter().copied().filter(|&other| is_in(other)).collect();
                let own = nodes.iter().filter(|&&other| layout.shard_of(other) == layout.shard_of(node));
                (sorted(own.map(|&other| classes[other as usize])), signature(layout, &classes, &nodes))
            };
            (
                classes[node as usize],
                world.master_followed_by(node).map(|master| classes[master as usize]),
                group(&|other| layout.shard_of(other) == layout.shard_of(node)),
                group(&|other| layout.share_host(other, node)),
                group(&|other| world.zone_of(node).is_some() && world.zone_of(other) == world.zone_of(node)),
            )
        };
        let refined = numbered(all.clone().map(neighbors).collect());
        if refined == classes {
            return classes;
        }
        classes = refined;
        yield_now().await;
    }
}

/// Describes a set of nodes by their classes, grouped by shard. Sets with equal signatures are equivalent.
pub fn signature(layout: &Layout, classes: &[usize], nodes: &[NodeId]) -> Vec<Vec<usize>> {
    let mut by_shard: OrdMap<Option<usize>, Vec<usize>> = OrdMap::new();
    for &node in nodes {
        by_shard.entry(layout.shard_of(node)).or_default().push(classes[node as usize]);
    }
    sorted(by_shard.into_values().map(|members| sorted(members.into_iter())))
}
