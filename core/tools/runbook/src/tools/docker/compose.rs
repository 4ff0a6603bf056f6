//! Runs a runbook's `docker compose up`, and detects when it might create other containers than the simulated
//! ones.
//!
//! The servers were imported from one Compose file, the *opened* file, and `environment` follows its variables.
//! Another `-f`, an unknown `.env` or variable, or an incompatible image could change the real result, so
//! each makes the check incomplete.

use super::volumes::{AnonymousVolumes, data_mount};
use crate::shell::Shell;
use crate::tools::parts::{Installer, Machines, Project, Servers};
use crate::tools::processes::machines::Until;
use crate::words::{clipped, file_name};
use crate::workspace::hosts::resolve_each;
use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_core::sim::model::{MountSource, Platform};
use vitrine_core::sim::supervisor::Health;
use vitrine_import::release::Release;
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::image::{Family, Image};
use vitrine_machine::docker::{Frontend, grace_of};
use vitrine_machine::processes::{Grace, stop};
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The files that Compose reads without `-f`.
const USUAL_FILES: &str = "compose.yaml compose.yml docker-compose.yaml docker-compose.yml";
const REMEDY: &str =
    "To change a version, edit the image with `sed -i`, or write `:restart NODE as VERSION`.";

/// Returns whether a file name is that of a Compose file.
pub(in crate::tools) fn is_compose_file(name: &str) -> bool {
    name.contains("compose") && (name.ends_with(".yml") || name.ends_with(".yaml"))
}

impl Machines<'_> {
    /// Refuses the containers that no Compose project has.
    pub(super) fn require_managed(&self, nodes: &[NodeId]) -> Run<()> {
        if nodes.iter().any(|node| self.rehearsal.containers.created.contains_key(node)) {
            return Err("Compose does not manage a container from `docker run`. Use `docker` for it.".into());
        }
        Ok(())
    }

    /// Returns the nodes of the services that these nodes depend on.
    pub(in crate::tools) fn dependencies(&self, nodes: &[NodeId]) -> Result<Vec<NodeId>, String> {
        let named = nodes.iter().flat_map(|&node| &self.rehearsal.world.spec(node).container.dependencies);
        let services: OrdSet<&str> = named.map(String::as_str).collect();
        let mut found = OrdSet::new();
        for service in services {
            found.extend(self.containers(Frontend::Compose, &[service.to_owned()])?);
        }
        Ok(found.into_iter().filter(|node| !nodes.contains(node)).collect())
    }
}

impl Project<'_> {
    /// Returns whether a path names the Compose file that the nodes came from. If they came from none, any usual
    /// name does.
    fn is_opened_file(&self, path: &str) -> bool {
        let world = &self.rehearsal.world;
        let name = file_name(path);
        match world.spec(0).container.file.as_deref() {
            Some(opened) => opened == name,
            None => world.deployment().platform != Platform::Compose && is_in(USUAL_FILES, name),
        }
    }

    /// Returns the first option of `docker compose` that selects other definitions, as it is written.
    pub(in crate::tools) fn other_definitions(&self, options: &Options<'_>) -> Option<String> {
        let file = options.values("f file").find(|path| !self.is_opened_file(path));
        let env = || options.value("env-file").map(|path| format!("--env-file {path}"));
        let opened_project = self.rehearsal.world.spec(0).container.project.as_deref();
        let project = options
            .value("p project-name")
            .filter(|name| opened_project.is_some_and(|opened_project| opened_project != *name));
        file.map(|path| format!("-f {path}")).or_else(env).or(project.map(|name| format!("-p {name}")))
    }
}

impl Installer<'_> {
    /// Makes the check incomplete if a service's definition may not work with its new image.
    pub(in crate::tools) fn compare_images(&mut self, node: NodeId, image: &str) {
        let world = &self.rehearsal.world;
        let Some(old) = world.spec(node).container.image.as_deref() else { return };
        let is_anonymous =
            data_mount(&world.spec(node).container).is_some_and(|it| it.source == MountSource::Anonymous);
        // Bitnami's variables start with the product's name.
        let kind = |name| {
            Some(Image::of(name))
                .filter(|it| it.family() != Family::Official)
                .map(|it| (it.family(), it.name))
        };
        let why = match world.spec(node).container.program.as_deref() {
            Some(program) if !Image::of(image).is_valkey() => {
                format!("has no `{program}`, which the service starts")
            }
            _ if kind(old) != kind(image) => {
                format!("reads other variables and paths than `{}`", clipped(old, 1))
            }
            _ if is_anonymous && Image::of(old).volume().is_some() && Image::of(image).volume().is_none() => {
                "declares no volume, so the data in the old anonymous one may be left behind".into()
            }
            _ => return,
        };
        self.rehearsal.mark_unchecked(&format!(
            "The image `{}` {why}. Open the changed Compose file to check it, and write `:restart NODE as VERSION` for this step.",
            clipped(image, 1)
        ));
    }
}

impl Servers<'_> {
    /// Waits for the first result of each health check. The status is 1 if a container is unhealthy.
    async fn wait_until_healthy(&mut self, nodes: &[NodeId]) -> Run {
        let has = |world: &World, health| {
            let mut views = nodes.iter().filter_map(|&node| world.supervisor_view(world.name_of_host(node)));
            views.any(|view| view.health == Some(health))
        };
        self.rehearsal.wait_until(u64::MAX, |world| !has(world, Health::Starting)).await?;
        Ok(i32::from(has(&self.rehearsal.world, Health::Unhealthy)))
    }

    /// Makes the check incomplete if `docker compose up` may read something that the check cannot follow. `option`
    /// is the result of [`Project::other_definitions`].
    pub(in crate::tools) fn report_other_definitions(&mut self, option: Option<String>) {
        let mut names = self.files.created.keys().map(|key| file_name(&key.path));
        let written = names
            .find(|name| is_compose_file(name))
            .map(str::to_owned)
            .or_else(|| self.project().unknown_env_file());
        let (what, advice) = match (option, written, self.project().unknown_compose_variable()) {
            (Some(option), ..) => {
                (format!("`{}`", clipped(&option, 1)), "If it changes no server, remove it")
            }
            (_, Some(name), _) => {
                (format!("the new `{}`", clipped(&name, 1)), "If it changes no server, do not write it")
            }
            (.., Some(name)) => (
                format!("the variable `{}`", clipped(&name, 1)),
                "If the Compose file does not use it, do not export it",
            ),
            _ => return,
        };
        let why = format!("The effect of {what} on `docker compose` is not simulated. {advice}. {REMEDY}");
        self.rehearsal.doubt(self.rehearsal.line, &why);
    }
}

impl Shell {
    pub(super) async fn compose_up(&mut self, options: &Options<'_>) -> Run {
        if !options.has("d detach wait no-start") && self.backgrounds == 0 {
            return Err("Without `-d`, `docker compose up` does not return. Add `-d`.".into());
        }
        let (named, unknown) = resolve_each(&self.rehearsal, &options.rest, |name| {
            self.machines().containers(Frontend::Compose, &[name.to_owned()])
        });
        let nodes =
            if options.rest.is_empty() { self.machines().containers(Frontend::Compose, &[])? } else { named };
        self.machines().require_managed(&nodes)?;

        let status = if nodes.is_empty() { 0 } else { self.start_services(&nodes, options).await? };
        unknown.map(|()| status)
    }

    /// Starts these nodes and their dependencies, and first recreates those whose definitions have changed.
    async fn start_services(&mut self, nodes: &[NodeId], options: &Options<'_>) -> Run {
        let grace = grace_of(options)?;
        let mut all =
            if options.has("no-deps") { Vec::new() } else { self.machines().dependencies(nodes)? };
        all.extend(nodes);

        // A removed container is created from the current definition in any case.
        let mut created = all.clone();
        created.retain(|&node| !options.has("no-recreate") || self.machines().is_removed(node));
        self.use_changed_variables(&created, grace).await?;
        self.use_edited_image(&created, grace).await?;
        if options.has("force-recreate") {
            stop(self, nodes, grace).await?;
            self.disks().discard_containers(nodes, AnonymousVolumes::Kept)?;
        }

        if options.has("no-start") {
            self.rehearsal.containers.removed.retain(|node| !all.contains(node));
            return Ok(0);
        }
        // Without `--wait`, Compose succeeds even if a server exits immediately.
        match self.servers().start(&all, Until::Started).await? {
            _ if !options.has("wait") => Ok(0),
            0 => self.servers().wait_until_healthy(nodes).await,
            status => Ok(status),
        }
    }

    /// Stops and reconfigures the containers that `docker compose up` recreates because a variable has changed.
    async fn use_changed_variables(&mut self, nodes: &[NodeId], grace: Grace) -> Run<()> {
        let originals = self.rehearsal.originals();
        let Some(project) = &originals.project else { return Ok(()) };
        let wanted = self.project().known_environment(project);

        let changed = self.project().changed_definitions(project, nodes, &wanted)?;
        for (node, old, new) in &changed {
            self.project().require_simulated_change(*node, old, new)?;
        }
        self.upgrades.environments.extend(nodes.iter().map(|&node| (node, wanted.clone())));
        if changed.is_empty() {
            return Ok(());
        }

        let recreated = Vec::from_iter(changed.iter().map(|it| it.0));
        stop(self, &recreated, grace).await?;
        self.disks().discard_containers(&recreated, AnonymousVolumes::Kept)?;
        changed.iter().try_for_each(|(node, old, new)| self.servers().redefine(*node, old, new))
    }

    /// Stops the containers that `docker compose up` recreates because their image has changed.
    async fn use_edited_image(&mut self, nodes: &[NodeId], grace: Grace) -> Run<()> {
        let outdated: Vec<(NodeId, Release)> = nodes
            .iter()
            .filter_map(|node| Some((*node, self.upgrades.outdated.remove(node)?.release)))
            .collect();
        if !outdated.is_empty() {
            let nodes: Vec<NodeId> = outdated.iter().map(|it| it.0).collect();
            stop(self, &nodes, grace).await?;
            self.disks().discard_containers(&nodes, AnonymousVolumes::Kept)?;
        }
        for (node, _) in &outdated {
            if let Some(image) = self.upgrades.images.get(node).cloned() {
                self.installer().compare_images(*node, &image);
                self.upgrades.applied.insert(*node, image);
            }
        }
        outdated
            .into_iter()
            .try_for_each(|(node, release)| self.installer().install_release(&[node], release))
    }
}
