//! Checks that a Kubernetes Service or a scaled Compose service leads to one dataset.
//!
//! For example, a Service in front of two unrelated masters sends a `SET` to one and the next `GET` to the
//! other. The audit's own clients find their master directly and would never notice, so the plan runs this
//! check once, without a failure.

use crate::cause::Cause;
use crate::lab::Lab;
use crate::measurement::Symptom;
use crate::pods::nodes_behind;
use crate::probe::client_of;
use vitrine_collections::OrdMap;
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_experiment::layout::Layout;
use vitrine_kubernetes::manifest::ServicePort;
use vitrine_report::NodeId;

const REDIS_PORT: u16 = 6379;

const VALUE: &str = "read-back";

/// Returns the nodes that each service name and port can route a connection to.
fn addresses<'a>(world: &'a World, layout: &Layout) -> OrdMap<(&'a str, u16), Vec<NodeId>> {
    let mut nodes_by_address = OrdMap::<_, Vec<NodeId>>::new();
    // A headless Service gives each pod its own name, so clients can shard over it.
    for service in world.manifest().into_iter().flat_map(|it| &it.services).filter(|it| !it.is_headless) {
        for port in service.ports.iter().map(|it| it.port) {
            let endpoints = world.pod_endpoints(None, &service.name, port).unwrap_or_default();
            nodes_by_address.insert(
                (service.name.as_str(), port),
                endpoints.iter().filter_map(|it| world.node_of_address(&it.0, it.1)).collect(),
            );
        }
    }
    for &node in &layout.nodes {
        if let Some((service, entry)) =
            world.spec(node).container.service.as_deref().zip(world.node_entry(node))
        {
            nodes_by_address.entry((service, entry.port)).or_default().push(node);
        }
    }
    nodes_by_address
}

/// Reports the addresses through which a client cannot read back what it wrote.
pub async fn symptoms(lab: &Lab, layout: &Layout) -> Vec<Symptom> {
    let world = &lab.world;
    let mut found = Vec::new();
    for ((name, _), endpoints) in addresses(world, layout) {
        found.extend(read_back(lab, layout, name, &endpoints).await);
    }

    // Also report a Service on a Redis port that reaches no server at all.
    let services = || world.manifest().into_iter().flat_map(|it| &it.services);
    let ports = layout.nodes.iter().filter_map(|&node| Some(world.node_entry(node)?.port));
    let ports = Vec::from_iter(ports.chain([REDIS_PORT]));
    let is_for_redis =
        |it: &ServicePort| ports.contains(&it.port) || it.target.parse().is_ok_and(|it| ports.contains(&it));
    // Beside a Service that works, one that reaches no server may belong to a proxy.
    if services().all(|it| nodes_behind(world, layout, it).is_empty())
        && let Some(service) = services().find(|it| it.ports.iter().any(is_for_redis))
    {
        let why = format!(
            "The Service `{}` leads to no server. Check its `selector` and `targetPort`.",
            service.name
        );
        let proof = vec![format!("kubectl get endpoints {}", service.name)];
        found.push(Symptom { proof, ..Symptom::new(Cause::DeadService, why, world.now_us()) });
    }
    found
}

/// Writes a key to one master behind an address, and reads it from the other shards behind that address.
///
/// Cluster shards are skipped, because a cluster redirects its clients. The baseline has already checked the
/// master's own shard.
async fn read_back(lab: &Lab, layout: &Layout, name: &str, endpoints: &[NodeId]) -> Option<Symptom> {
    let world = &lab.world;
    let shards = || layout.shards.iter().filter(|it| it.slot.is_none());
    let shard = shards().find(|it| endpoints.contains(&it.master))?;
    let key = client_of(world, shard, "read-back").keys.prefix;
    let other_nodes = shards().filter(|it| it.master != shard.master).flat_map(|it| it.members());
    for reader in Vec::from_iter(other_nodes.filter(|it| endpoints.contains(it))) {
        let mut copy = lab.clone();
        let written = copy.send(shard.master, format!("SET {key} {VALUE}")).await;
        let result = match written.and(copy.ask(reader, format!("GET {key}")).await) {
            Ok(reply) if reply.contains(VALUE) => continue,
            Ok(_) => "was missing on",
            Err(_) => "could not be read from",
        };
        let [writer, other] = [shard.master, reader].map(|it| world.name_of_host(it));
        let why = format!(
            "`{name}` spreads connections over unrelated servers: a key sent to {writer} {result} {other}. Run one \
             server, or give each its own address."
        );
        let masters = [shard.master, layout.shards[layout.shard_of(reader)?].master];
        let proof = masters.map(|it| format!("role {} master", show_name(world.name_of_host(it)))).into();
        return Some(Symptom { proof, ..Symptom::new(Cause::SplitService, why, world.now_us()) });
    }
    None
}
