//! Which containers Docker starts when their host boots
//! (<https://docs.docker.com/engine/containers/start-containers-automatically/>).

use crate::cause::Cause;
use crate::measurement::{Harm, Symptom};
use crate::trial::Trial;
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::machine::RestartPolicy;
use vitrine_experiment::layout::{Layout, config_of};
use vitrine_experiment::scale::machine;
use vitrine_report::NodeId;
use vitrine_report::audit::{Failure, TargetKind};
use vitrine_report::numbers::names;

/// Returns the restart policy of a node's container, if it is known.
///
/// The simulator records the supervisor of the server process. That matches the container's policy only if
/// the server is the container's main process, or if the container is known to stay down at boot.
pub fn policy(world: &World, layout: &Layout, node: NodeId) -> Option<RestartPolicy> {
    let container = &world.spec(node).container;
    let is_alone = layout.nodes.iter().all(|&it| it == node || !layout.share_host(it, node));
    let is_known =
        container.stays_down_at_boot || container.is_of_compose() && !container.misses_sigterm && is_alone;
    machine(world, node).supervisor.filter(|_| is_known).map(|it| it.restart)
}

impl Trial<'_> {
    /// Returns the nodes that Docker, and not the audit, must start after a power loss of all nodes.
    pub fn rebooted(&self) -> Vec<NodeId> {
        let is_reboot = (self.case.kind, self.case.failure) == (TargetKind::All, Failure::PowerLoss);
        let has_policy = |node| policy(self.baseline.world(), &self.baseline.layout, node).is_some();
        self.case.nodes.iter().copied().filter(|&node| is_reboot && has_policy(node)).collect()
    }

    /// Reports the rebooted nodes that Docker has not started. The symptom names a shard if that shard cannot
    /// accept writes without them.
    pub fn left_down(&self) -> Option<Symptom> {
        let starts = |world: &World, node| world.node_entry(node).map(|entry| entry.starts);
        let mut down = self.rebooted();
        down.retain(|&node| starts(self.world(), node) == starts(self.baseline.world(), node));
        let list: Vec<&str> = down.iter().map(|&node| self.world().name_of_host(node)).collect();
        let proof = vec![format!("process {} ended", show_name(list.first()?))];
        let why = format!(
            "Without `restart: unless-stopped` or `always`, Docker does not start {} when the host boots.",
            names(&list)
        );
        let harm = Harm { needs_operator: true, ..Harm::default() };
        let shard = self.baseline.layout.shards.iter().position(|shard| {
            let replicas = shard.replicas.iter().filter(|it| !down.contains(it)).count();
            down.contains(&shard.master)
                || config_of(self.baseline.world(), shard.master)
                    .is_some_and(|it| replicas < it.min_replicas_to_write as usize)
        });
        Some(Symptom {
            shard,
            harm,
            proof,
            node: Some(down[0]),
            ..Symptom::new(Cause::NoRestart, why, self.now_us())
        })
    }
}
