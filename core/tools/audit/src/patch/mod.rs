//! Writes a remedy as a patch to the user's files (docs/AUDIT-RULES.md#patches).
//!
//! A setting can be made in several places that override each other, so an edit may have no effect. The
//! patched files are therefore imported again, and the fix is tested on the resulting world.
//!
//! A *remedy* is a candidate fix, as a list of edits. A *place* is where a setting can go, such as a
//! variable, a configuration file or the command (see `place.rs`).

mod command;
mod effect;
mod extends;
mod locate;
mod place;
mod project;
mod services;
mod settings;
mod sources;
mod spelling;
mod variables;

pub use sources::{Origin, Sources, Texts};

use project::Project;
use vitrine_core::sim::World;
use vitrine_failures::remedy::apply::UserFiles;
use vitrine_failures::remedy::edit::Edit;
use vitrine_failures::remedy::manifest;
use vitrine_failures::remedy::text::{diff, yaml};
use vitrine_import::outgoing::Secrets;
use vitrine_kubernetes::manifest::read_objects;
use vitrine_report::audit::Diff;
use vitrine_report::numbers::names;

/// The files that a remedy changes, and the world that they start.
pub struct Patched {
    pub texts: Texts,
    pub world: World,
}

impl Sources {
    /// Imports the edited texts. Returns `None` if nothing has changed or the import fails.
    fn start(&self, mut texts: Texts) -> Option<Patched> {
        for (path, text) in texts.iter_mut() {
            *text = diff::with_line_ends(&self.texts[path], text);
        }
        texts.retain(|path, text| self.texts[path] != *text);
        if texts.is_empty() {
            return None;
        }
        let mut world = (self.import)(&texts)?.unobserved();
        world.check(None);
        Some(Patched { texts, world })
    }

    /// Writes each changed object to its own file, and the new ones to the first file with a workload.
    fn patch_manifests(&self, world: &World, edits: &[Edit]) -> Option<Patched> {
        let (old, mut new) = manifest::edited(world, edits).ok()?;
        let mut added = new.split_off(old.len());
        let mut changed: Vec<_> = old.iter().zip(&new).filter(|(old, new)| old != new).collect();
        let mut texts = Texts::new();
        for path in &self.definitions {
            let text = self.text(path);
            let before = read_objects(&text).unwrap_or_default();
            let mut after = before.clone();
            for object in &mut after {
                if let Some(at) = changed.iter().position(|it| it.0 == object) {
                    object.clone_from(changed.remove(at).1);
                }
            }
            if before
                .iter()
                .any(|it| old.contains(it) && (it["spec"]["template"].is_object() || it["kind"] == "Pod"))
            {
                after.append(&mut added);
            }
            if after != before {
                texts.insert(path.clone(), yaml::with_objects(&text, &after)?);
            }
        }
        // Fail if an object is in no file, as when a Kubernetes operator generates it.
        (changed.is_empty() && added.is_empty()).then(|| self.start(texts))?
    }

    /// Returns the files with these edits, if their import has every edit and loses no other setting.
    pub(crate) fn patch(&self, world: &World, edits: &[Edit]) -> Option<Patched> {
        if world.has_pods() {
            return self.patch_manifests(world, edits);
        }
        // `places` has each edit's index in `place::PLACES`. An edit that has no effect moves on to its
        // next place, until it has none left.
        let mut places = vec![0; edits.len()];
        loop {
            let mut project = Project::new(self, world);
            for (edit, place) in edits.iter().zip(&mut places) {
                *place = project.apply(edit, *place)?;
            }
            let patched = self.start(project.finish()?)?;
            if !effect::keeps_the_rest(world, &patched.world, edits) {
                return None;
            }
            let ineffective: Vec<usize> =
                (0..edits.len()).filter(|&at| !effect::has(&patched.world, &edits[at])).collect();
            if ineffective.is_empty() {
                return Some(patched);
            }
            ineffective.into_iter().for_each(|at| places[at] += 1);
        }
    }
}

impl UserFiles for Sources {
    fn patched(&self, world: &World, edits: &[Edit]) -> Option<(World, Vec<Diff>)> {
        let patched = self.patch(world, edits)?;
        let secrets = Secrets::for_report(world);
        let diffs =
            patched.texts.iter().map(|(path, text)| diff::of(path, &self.texts[path], text, &secrets));
        Some((patched.world, diffs.collect()))
    }

    fn has_definitions(&self) -> bool {
        !self.definitions.is_empty()
    }

    fn is_service(&self, node: &str) -> bool {
        self.origin(node).is_some_and(|it| it.service.is_some())
    }

    fn describe(&self, nodes: &[String]) -> String {
        let place = |node: &String| match self.origin(node)? {
            origin @ Origin { service: Some(service), .. } => {
                Some(format!("service {service} in {}", self.definitions_of(origin).first()?.0))
            }
            origin => origin.files.first().cloned(),
        };
        match nodes.iter().map(place).collect::<Option<Vec<String>>>() {
            Some(mut places) => {
                places.dedup();
                names(&places)
            }
            None => format!("configuration of {}", names(nodes)),
        }
    }

    fn fallback(&self) -> Option<&str> {
        self.fallback.as_deref()
    }
}
