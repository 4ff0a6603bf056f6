//! Checks that the NetworkPolicies allow the connections between servers and Sentinels.
//!
//! The simulated pods can all reach each other. So the trial shows which connections the setup needs, and
//! this module compares them with the policies.

use super::draft::Draft;
use super::routes::{Block, Peer, TargetPort, find_blocks, has_plugin_policies, missing_rules, namespace};
use super::workloads::{runs_servers, template};
use crate::classes;
use crate::incoming::remark::Remark;
use crate::incoming::servers::{Role, Server};
use std::net::IpAddr;
use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_core::sim::model::Gap;
use vitrine_kubernetes::manifest::Value;
use vitrine_kubernetes::manifest::fields::{kind, name};
use vitrine_report::{NodeId, node_ids};

/// A cluster bus listens this far above the clients' port, unless `cluster-port` is set.
const BUS_PORT_OFFSET: u16 = 10_000;

/// A connection that one node opens to another.
struct Link {
    from: NodeId,
    to: NodeId,
    port: u16,
    /// Whether `from` looks up a host name for it.
    needs_dns: bool,
}

/// Returns a lint for each policy that blocks a connection between two pods. `servers` has each node's role.
pub(super) fn check(draft: &Draft, world: &World, servers: &[Server]) -> Vec<Gap> {
    let all = &draft.provided;
    if !all.iter().any(|it| kind(&it.object) == "NetworkPolicy") {
        return Vec::new();
    }

    let classified = |remark: Remark| {
        if has_plugin_policies(all) {
            // A network plugin's own policies can allow more, and often exist to do so.
            Remark { class: &classes::UNCERTAIN_START, ..remark }
        } else if draft.is_kustomized {
            // A kustomization could add a label that the policy admits, but few do.
            remark.unless_kustomized(&classes::UNCERTAIN_POLICY)
        } else {
            remark
        }
    };

    let mut reported = OrdSet::new();
    let mut lints = Vec::new();
    for link in [replication_links(world, servers), bus_links(world), sentinel_links(world)].iter().flatten()
    {
        let Some((block, text)) = obstacle(draft, world, link) else { continue };
        let Block { policy, rules, undecided_field, .. } = block;
        if reported.insert((block.policy_name(), undecided_field)) {
            let own = all.iter().filter(|it| it.object == *policy);
            let sections = Vec::from_iter(own.map(|it| it.section.clone()));
            let remark = match undecided_field {
                Some(field) => Remark::new(&classes::UNCERTAIN_POLICY, field, text),
                None => {
                    let clues = format!("{rules} policyTypes podSelector");
                    classified(Remark::new(&classes::UNREACHABLE_PEER, &clues, text))
                }
            };
            lints.push(remark.at(&sections));
        }
    }
    lints
}

/// Returns the connections that replicas need, now or after a failover.
fn replication_links(world: &World, servers: &[Server]) -> Vec<Link> {
    // A large cluster is only planned, so its replicas follow no master in the trial. A pod that a Job has
    // added during the trial is not among `servers`.
    let master_of = |node: NodeId| match servers.get(node as usize).map(|server| &server.role) {
        Some(Role::ClusterReplicaOf(master)) => world.node_index(master).unwrap_or(node),
        _ => world.master_followed_by(node).unwrap_or(node),
    };

    let mut links = Vec::new();
    for from in node_ids(world) {
        let Some(server) = world.node_at(from) else { continue };
        if let (Some(to), Some(master)) = (world.master_followed_by(from), server.status().master) {
            links.push(Link { from, to, port: master.port, needs_dns: is_name(&master.host) });
        }

        // Any member of a shard can become its master.
        let can_fail_over = server.cluster().is_some() || world.sentinels().next().is_some();
        for to in node_ids(world).filter(|&to| can_fail_over && master_of(to) == master_of(from)) {
            let Some(config) = world.node_at(to).map(|it| it.config()) else { continue };
            let can_be_master = if config.cluster_enabled {
                !config.cluster_replica_no_failover || to == master_of(from)
            } else {
                config.replica_priority > 0
            };
            if can_be_master {
                links.push(Link { from, to, port: config.port, needs_dns: false });
            }
        }
    }
    links
}

/// Returns the connections of the cluster bus, which links every node to every other.
fn bus_links(world: &World) -> Vec<Link> {
    let mut members = Vec::new();
    for node in node_ids(world) {
        let Some(config) = world.node_at(node).map(|it| it.config()).filter(|it| it.cluster_enabled) else {
            continue;
        };
        let port = match config.cluster_port {
            0 => config.port.saturating_add(BUS_PORT_OFFSET),
            port => port,
        };
        members.push((node, port));
    }

    let mut links = Vec::new();
    for &(from, _) in &members {
        links.extend(members.iter().map(|&(to, port)| Link { from, to, port, needs_dns: false }));
    }
    links
}

/// Returns the connections from each Sentinel to the servers and Sentinels that it knows.
fn sentinel_links(world: &World) -> Vec<Link> {
    let mut links = Vec::new();
    for from in world.sentinels() {
        // A Sentinel's view has only resolved addresses.
        let conf = world.spec(from).conf.to_string();
        let monitors_name = conf.lines().any(|line| {
            matches!(Vec::from_iter(line.split_whitespace())[..], ["sentinel", "monitor", _, host, ..] if is_name(host))
        });

        for master in world.sentinel_view(from).into_iter().flat_map(|view| view.masters) {
            let replicas = master.replicas.iter().map(|it| &it.address);
            let sentinels = master.sentinels.iter().map(|it| &it.address);
            for address in [&master.address].into_iter().chain(replicas).chain(sentinels) {
                let Some(to) = world.node_at_place(address) else { continue };
                links.push(Link { from, to, port: address.1, needs_dns: monitors_name });
            }
        }
    }
    links
}

/// Returns true for a host name, and false for an IP address.
fn is_name(host: &str) -> bool {
    host.trim_matches('"').parse::<IpAddr>().is_err()
}

/// Returns the policy that blocks a connection, and the finding's message.
fn obstacle<'a>(draft: &'a Draft, world: &World, link: &Link) -> Option<(Block<'a>, String)> {
    let from_pod = world.pod_of(link.from)?;
    let to_pod = world.pod_of(link.to)?;
    let from_workload = workload_of(draft, world, link.from)?;
    let to_workload = workload_of(draft, world, link.to)?;

    // Policies do not apply within a pod, and most plugins do not apply them to the host's network.
    let uses_host_network = |workload: &Value| template(workload)["spec"]["hostNetwork"] == true;
    if from_pod.name == to_pod.name || uses_host_network(from_workload) || uses_host_network(to_workload) {
        return None;
    }

    let source = Peer { namespace: namespace(from_workload), labels: &from_pod.labels };
    let target = Peer { namespace: namespace(to_workload), labels: &to_pod.labels };
    let port = TargetPort { number: link.port, pod: &world.workload_of(link.to)?.0.template };
    let blocks = find_blocks(&draft.provided, &source, &target, &port, link.needs_dns);
    let advice = missing_rules(&blocks);
    let block = blocks.into_iter().next()?;

    let (policy, from, to) = (block.policy_name(), &from_pod.name, &to_pod.name);
    let text = if let Some(doubt) = block.doubt() {
        format!("{from} must reach port {} of {to}, but {doubt}", link.port)
    } else if block.is_dns {
        format!("The NetworkPolicy {policy} blocks DNS, so {from} cannot find {to}. {advice}")
    } else {
        format!("The NetworkPolicy {policy} keeps {from} from reaching port {} of {to}. {advice}", link.port)
    };
    Some((block, text))
}

fn workload_of<'a>(draft: &'a Draft, world: &World, node: NodeId) -> Option<&'a Value> {
    let (workload, _) = world.workload_of(node)?;
    // Of several definitions, the last is simulated.
    draft.provided.iter().map(|it| &it.object).rfind(|it| runs_servers(it) && name(it) == workload.name)
}
