//! Containers that a kubelet refuses to run as root. The simulated ones do start, so no run shows this.

use crate::cause::Cause;
use crate::measurement::Symptom;
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_kubernetes::image::{Family, Image};
use vitrine_kubernetes::manifest::Value;
use vitrine_kubernetes::manifest::fields::{items, kind, name};

/// Returns whether a workload sets `runAsNonRoot` without `runAsUser` for an official image, which runs as
/// root.
fn is_refused(object: &Value) -> bool {
    let pod = if kind(object) == "Pod" { &object["spec"] } else { &object["spec"]["template"]["spec"] };
    items(&pod["containers"]).iter().chain(items(&pod["initContainers"])).any(|container| {
        let setting = |key: &str| {
            [container, pod].into_iter().map(|it| &it["securityContext"][key]).find(|it| !it.is_null())
        };
        Image::of(container["image"].as_str().unwrap_or_default()).family() == Family::Official
            && setting("runAsNonRoot").is_some_and(|it| *it == true)
            && setting("runAsUser").is_none()
    })
}

/// Reports the first node whose pod a real kubelet would refuse to start.
pub fn symptom(world: &World, layout: &Layout) -> Option<Symptom> {
    let manifest = world.manifest()?;
    let node = manifest.objects.iter().filter(|it| is_refused(it)).find_map(|object| {
        layout
            .nodes
            .iter()
            .copied()
            .find(|&it| world.workload_of(it).is_some_and(|it| it.0.name == name(object)))
    })?;
    let why = format!(
        "The pod of {} cannot start: it has `runAsNonRoot`, but its image runs as root. Set `runAsUser`, unless your \
         platform assigns one, as OpenShift does. The rest of this report assumes that it starts.",
        world.name_of_host(node)
    );
    Some(Symptom { node: Some(node), ..Symptom::new(Cause::PodNotReady, why, world.now_us()) })
}
