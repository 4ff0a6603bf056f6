//! Applies a remedy to a manifest, and starts a new world from the result.
//!
//! A *remedy* is a candidate fix, as a list of edits to nodes. A `Draft` translates each into a change of the
//! Kubernetes objects.

mod changes;
mod directives;
mod draft;
mod hooks;

pub use changes::candidates;

use super::edit::Edit;
use super::text::{diff, yaml};
use crate::lab::{Lab, Step};
use draft::Draft;
use vitrine_core::sim::World;
use vitrine_core::sim::form::Formation;
use vitrine_core::sim::model::Op;
use vitrine_experiment::layout::Layout;
use vitrine_import::outgoing::Secrets;
use vitrine_kubernetes::manifest::{Value, read_objects, write_objects};
use vitrine_report::audit::Diff;

const INEXPRESSIBLE: &str = "the manifest cannot express this change";

/// Returns a new world like `world`, with another manifest. If the original's cluster was created by a typed
/// `--cluster create`, the new one is formed with the same shards.
fn world_with(world: &World, layout: &Layout, manifest: &str) -> Step<World> {
    let mut deployment = world.deployment_now().with_manifest(manifest, None)?;
    let creates = |op: &Op| matches!(op, Op::TypeLine { line, .. } if line.contains("--cluster create"));
    if deployment.formation.is_none() && world.op_log().iter().any(|record| creates(&record.op)) {
        let names = |shard: &vitrine_experiment::layout::Shard| {
            shard.members().map(|it| world.name_of_host(it).to_owned()).collect()
        };
        deployment.formation = Some(Formation::even(layout.shards.iter().map(names).collect()));
    }
    let mut world = World::deploy(deployment, &Default::default())?.unobserved();
    world.check(None);
    Ok(world)
}

/// Returns the objects of a world's manifest without and with these edits. Added objects come last.
pub fn edited(world: &World, edits: &[Edit]) -> Step<(Vec<Value>, Vec<Value>)> {
    let objects =
        read_objects(&world.manifest_text().ok_or(INEXPRESSIBLE)?).map_err(|why| why.to_string())?;
    let mut draft = Draft { world, layout: Layout::of(world), objects: objects.clone() };
    draft.scale(edits).ok_or(INEXPRESSIBLE)?;
    edits.iter().try_for_each(|edit| draft.apply(edit)).ok_or(INEXPRESSIBLE)?;
    if draft.objects == objects {
        return Err(INEXPRESSIBLE.into());
    }
    Ok((objects, draft.objects))
}

/// Replaces the lab with one whose manifest has these edits. Returns the diff.
pub fn apply(lab: &mut Lab, edits: &[Edit]) -> Step<Diff> {
    let world = &lab.world;
    let text = world.manifest_text().ok_or(INEXPRESSIBLE)?;
    let (old, new) = edited(world, edits)?;
    let (before, after) = match yaml::with_objects(&text, &new) {
        Some(edited) => (text, edited),
        None => (write_objects(&old), write_objects(&new)),
    };
    let diff = diff::of("manifest", &before, &after, &Secrets::of(world));
    *lab = Lab::new(world_with(world, &Layout::of(world), &after)?);
    Ok(diff)
}

/// Returns whether Helm has rendered a manifest.
pub fn is_rendered(text: &str) -> bool {
    text.lines().any(|it| {
        it.starts_with("# Source: ") || it.contains("helm.sh/chart:") || it.contains("managed-by: Helm")
    })
}
