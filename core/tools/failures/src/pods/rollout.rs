//! Finds Deployments whose old and new pod need the same volume. A real rollout starts the new pod before it
//! stops the old one (`maxSurge`). Simulated rollouts do not, so no run shows this
//! (<https://kubernetes.io/docs/tasks/run-application/run-single-instance-stateful-application/#updating>).

use super::data_volume;
use crate::cause::Cause;
use crate::measurement::Symptom;
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_kubernetes::manifest::fields::{amount, kind, name};
use vitrine_kubernetes::manifest::{Kind, Source, Update};
use vitrine_report::NodeId;

/// Returns whether a rollout starts a server's successor while the server still has the claim with its data.
pub fn shares_claim(world: &World, node: NodeId) -> bool {
    let Some((workload, _)) = world.workload_of(node) else { return false };
    workload.kind == Kind::Deployment
        && matches!(workload.update, Update::Rolling { .. })
        && data_volume(world, node).and_then(|it| it.1).is_some_and(|it| matches!(it.1, Source::Claim(_)))
        && world.manifest().iter().flat_map(|it| &it.objects).any(|it| {
            (kind(it), name(it)) == ("Deployment", &workload.name)
                && amount(&it["spec"]["strategy"]["rollingUpdate"]["maxSurge"], 1, true) != Some(0)
        })
}

/// Reports the first server whose rollout would share its claim.
pub fn symptom(world: &World, layout: &Layout) -> Option<Symptom> {
    let node = layout.shards.iter().flat_map(|it| it.members()).find(|&it| shares_claim(world, it))?;
    let why = format!(
        "The new pod of `{}` loads the data while the old one still accepts writes, and so misses them. On another \
         machine, it cannot mount a ReadWriteOnce volume, and the rollout hangs.",
        world.workload_of(node)?.0.name
    );
    Some(Symptom { node: Some(node), ..Symptom::new(Cause::SharedClaim, why, world.now_us()) })
}
