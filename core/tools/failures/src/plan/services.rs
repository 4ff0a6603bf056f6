//! Finds Kubernetes Services that select both a master and its replicas, and so send some writes to a
//! replica.
//!
//! That is a flaw if clients have no other way to the master, and otherwise only a note. The audit's own
//! clients find the master directly, so no run would show it.

use crate::cause::Cause;
use crate::measurement::Symptom;
use crate::plan::Plan;
use crate::pods::nodes_behind;
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_experiment::layout::{Layout, Shard, config_of};
use vitrine_kubernetes::manifest::Service;
use vitrine_report::NodeId;

/// Describes how clients can find a shard's master, in a clause. `None` if they cannot.
fn way_to_master(world: &World, shard: &Shard, services: &[(&Service, Vec<NodeId>)]) -> Option<String> {
    let find_service = |fits: &dyn Fn(&[NodeId]) -> bool| {
        services
            .iter()
            .filter(|(_, nodes)| fits(nodes))
            .min_by_key(|(service, _)| service.is_headless)
            .map(|(service, _)| &service.name)
    };
    if !shard.sentinels.is_empty() {
        // A fixed name leads to a replica after the first failover.
        let name = find_service(&|nodes| nodes.iter().any(|node| shard.sentinels.contains(node)))?;
        return Some(format!("ask the Sentinels behind `{name}` for the master"));
    }

    let pod_dns_name = || {
        let pod = world.pod_of(shard.master)?;
        let workload = world.workload_of(shard.master)?.0;
        let name = format!("{}.{}", pod.name, workload.service);
        world.pod_endpoints(None, &name, 0).map(|_| name)
    };
    let is_direct = |nodes: &[NodeId]| {
        nodes.contains(&shard.master) && !nodes.iter().any(|it| shard.replicas.contains(it))
    };
    find_service(&is_direct).cloned().or_else(pod_dns_name).map(|name| format!("connect to `{name}`"))
}

impl Plan {
    /// Reports each Service with an address that leads to a master and to its replicas. A cluster redirects its clients.
    pub fn judge_services(&mut self, world: &World, layout: &Layout) {
        let Some(manifest) = world.manifest().filter(|_| self.obstacle.is_none()) else { return };
        let services: Vec<_> =
            manifest.services.iter().map(|it| (it, nodes_behind(world, layout, it))).collect();
        for shard in layout.shards.iter().filter(|it| it.slot.is_none()) {
            for (service, nodes) in
                services.iter().filter(|it| !it.0.is_headless && it.1.contains(&shard.master))
            {
                let Some(&replica) = shard.replicas.iter().find(|it| nodes.contains(it)) else { continue };

                let name = &service.name;
                let result = if config_of(world, replica).is_none_or(|it| it.replica_read_only) {
                    "fail with `READONLY`"
                } else {
                    "never reach the master"
                };
                let fact = format!(
                    "It selects the master and its replicas, so the writes on some connections {result}"
                );
                let Some(way) = way_to_master(world, shard, &services) else {
                    let advice = if shard.sentinels.is_empty() {
                        "Add a Service that selects only the master"
                    } else {
                        "Add a Service for the Sentinels, and let clients ask them"
                    };
                    let why = format!(
                        "Clients reach the master only through a Service such as `{name}`. {fact}. {advice}."
                    );
                    let proof = vec![
                        format!("role {} replica", show_name(world.name_of_host(replica))),
                        format!(
                            "kubectl get endpoints {name} -o yaml\nreply like \"*{}*\"",
                            layout.ips[replica as usize]
                        ),
                    ];
                    self.symptoms
                        .push(Symptom { proof, ..Symptom::new(Cause::MixedService, why, world.now_us()) });
                    continue;
                };

                self.not_tried
                    .push(format!("Writes through the Service `{name}`. {fact}. Writers must {way}."));
                // A Service that also has the Sentinels' port is meant for clients that ask them.
                if !nodes.iter().any(|node| shard.sentinels.contains(node)) {
                    self.caveat += &format!(" Writes through the Service `{name}` can reach a replica.");
                }
            }
        }
    }
}
