//! Follows the variables of a Compose project: a runbook reads and edits `.env`, and `docker compose up`
//! recreates the containers whose definitions that has changed.
//!
//! The importer decides what the variables mean. It reads the opened project twice, in the environment that a
//! container was created in and in the current one, and the two *definitions* are compared.

use crate::tools::parts::{Disks, Paths, Project, Servers};
use crate::words::{clipped, file_name};
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::location::Location;
use crate::workspace::upgrades::ImageEdit;
use vitrine_collections::OrdMap;
use vitrine_core::sim::model::{Container, NodeSpec};
use vitrine_import::incoming::{Definition, Environment, OpenedProject, RedefinitionError};
use vitrine_import::release::Release;
use vitrine_import::word_list::is_in;
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;

/// Variables that are meant for other programs, or that only select a daemon or a project.
const OTHER_VARIABLES: &str = "PATH HOME PWD OLDPWD LANG LC_ALL TERM TZ DEBIAN_FRONTEND REDISCLI_AUTH \
                               VALKEYCLI_AUTH DOCKER_HOST DOCKER_CONTEXT COMPOSE_PROJECT_NAME";

/// Returns whether the project's `.env` sets a variable. Only then is its earlier value known.
fn is_in_env_file(project: &OpenedProject, name: &str) -> bool {
    let mut lines = project.environment.files.get(".env").into_iter().flat_map(|text| text.lines());
    lines.any(|line| line.trim().trim_start_matches("export ").split('=').next().map(str::trim) == Some(name))
}

fn definitions(project: &OpenedProject, environment: &Environment) -> Run<OrdMap<String, Definition>> {
    project.definitions(environment).map_err(|why| why.to_string().into())
}

fn directives(conf: &str) -> Vec<&str> {
    conf.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).collect()
}

impl Paths<'_> {
    /// Returns the project's files with variables, and the text that each had before the first line. The
    /// project's real folder is unknown, so it is taken to be the working directory.
    fn env_files<'a>(&'a self, project: &'a OpenedProject) -> impl Iterator<Item = (Location, &'a String)> {
        project.environment.files.iter().map(|(path, text)| (self.location(path), text))
    }

    /// Returns the text that one of those files had before the first line.
    pub(in crate::tools) fn original_env_file(&self, location: &Location) -> Option<String> {
        let originals = self.rehearsal.originals();
        let is_on_host = !location.is_in_container() && self.rehearsal.containers.helper.is_none();
        let project = originals.project.as_ref().filter(|_| is_on_host)?;
        self.env_files(project).find(|it| it.0.key() == location.key()).map(|it| it.1.clone())
    }
}

impl Disks<'_> {
    /// Reports that a folder which the script enters is taken for the project's, if it uses those files.
    pub(in crate::tools) fn assume_project_folder(&mut self, path: &str) {
        let originals = self.rehearsal.originals();
        if originals
            .project
            .iter()
            .flat_map(|it| it.environment.files.keys())
            .any(|name| self.rehearsal.mentions(name))
        {
            let text = format!(
                "If the script uses the Compose project's variables in `{}`, the check assumes that the project is there.",
                clipped(path, 1)
            );
            self.rehearsal.assume(Topic::Script, text, "");
        }
    }
}

impl Project<'_> {
    /// Returns the name of a written file that Compose may take variables from, and that the check cannot follow.
    pub(in crate::tools) fn unknown_env_file(&self) -> Option<String> {
        let originals = self.rehearsal.originals();
        let paths = self.paths();
        let known =
            Vec::from_iter(originals.project.iter().flat_map(|it| paths.env_files(it)).map(|it| it.0.key()));
        let is_env_file =
            |name: &&str| *name == ".env" || known.iter().any(|it| file_name(&it.path) == *name);

        // A file is untracked if it has received output that is not simulated.
        let elsewhere = self.files.created.keys().filter(|key| !known.contains(key)).map(|key| &key.path);
        elsewhere
            .chain(&self.state.streams.untracked)
            .map(|path| file_name(path))
            .find(is_env_file)
            .map(str::to_owned)
    }

    /// Returns the exported variables that a Compose file may use.
    fn exported_to_compose(&self) -> OrdMap<String, String> {
        // Inputs are exported too, but most are only for the script.
        let is_for_script = |name: &str| {
            self.rehearsal.coverage.supplied.contains(name)
                && !self.rehearsal.mentions(&format!("export {name}"))
                && !["TAG", "VERSION", "IMAGE"].iter().any(|part| name.contains(part))
        };
        let originals = self.rehearsal.originals();
        let may_be_used = |name: &str| {
            !is_in(OTHER_VARIABLES, name)
                || originals.project.as_ref().is_some_and(|it| is_in_env_file(it, name))
        };
        let names =
            self.state.scope.variables.keys().filter(|name| may_be_used(name) && !is_for_script(name));
        names.filter_map(|name| Some((name.clone(), self.state.scope.environment(name)?))).collect()
    }

    /// Returns the current environment, without the exported variables whose earlier values are unknown.
    pub(super) fn known_environment(&self, project: &OpenedProject) -> Environment {
        let mut environment = project.environment.clone();
        for (path, text) in environment.files.iter_mut() {
            let location = self.paths().location(path);
            match self.files.created.get(&location.key()) {
                Some(FileContent::Text(new)) => text.clone_from(new),
                _ if self.paths().entry(&location) == Some(Entry::Missing) => text.clear(),
                _ => {}
            }
        }
        environment.exported = self.exported_to_compose();
        environment.exported.retain(|name, _| is_in_env_file(project, name));
        environment
    }

    /// Returns an exported variable whose effect on `docker compose up` is unknown.
    pub(in crate::tools) fn unknown_compose_variable(&self) -> Option<String> {
        let exported = self.exported_to_compose();
        let originals = self.rehearsal.originals();
        let Some(project) = &originals.project else { return exported.keys().next().cloned() };
        let unknown = exported.keys().find(|name| !is_in_env_file(project, name))?.clone();

        // The containers may have been created with the same value, so a difference proves nothing.
        let known = self.known_environment(project);
        let with_all = project.definitions(&Environment { exported, files: known.files.clone() }).ok();
        (with_all.is_none() || with_all != project.definitions(&known).ok()).then_some(unknown)
    }

    /// Returns the nodes that `wanted` defines differently, each with its old and its new definition.
    pub(super) fn changed_definitions(
        &self,
        project: &OpenedProject,
        nodes: &[NodeId],
        wanted: &Environment,
    ) -> Run<Vec<(NodeId, NodeSpec, NodeSpec)>> {
        let applied = |node: &NodeId| self.upgrades.environments.get(node).unwrap_or(&project.environment);
        let mut changed = Vec::new();
        for group in nodes.chunk_by(|a, b| applied(a) == applied(b)).filter(|it| applied(&it[0]) != wanted) {
            let mut before = definitions(project, applied(&group[0]))?;
            let mut after = definitions(project, wanted)?;
            if !before.keys().eq(after.keys()) {
                return Err(RedefinitionError::OtherServers.to_string().into());
            }

            for &node in group {
                let name = self.rehearsal.name(node);
                let pair = before.remove(&name).zip(after.remove(&name)).filter(|(old, new)| old != new);
                changed.extend(pair.map(|(old, new)| (node, old.spec, new.spec)));
            }
        }
        Ok(changed)
    }

    /// Refuses a new definition that a simulated node cannot take on.
    pub(super) fn require_simulated_change(&self, node: NodeId, old: &NodeSpec, new: &NodeSpec) -> Run<()> {
        let name = self.rehearsal.name(node);
        let without_image = |spec: &NodeSpec| Container { image: None, ..spec.container.clone() };
        if without_image(old) != without_image(new) {
            return Err(format!(
                "The new variables change the mounts, ports or name of {name}, which is not simulated. Open the changed project to check it."
            )
            .into());
        }

        // The import does not know what the runbook has done to the mounted file.
        let is_edited = directives(&self.rehearsal.world.source_conf(node)) != directives(&old.conf);
        if is_edited && directives(&old.conf) != directives(&new.conf) {
            return Err(format!(
                "Both the variables and the configuration file of {name} have changed, which is not simulated. Check the two changes separately."
            )
            .into());
        }
        Ok(())
    }
}

impl Servers<'_> {
    /// Gives a stopped node its new settings, and marks a new image for `use_edited_image`.
    pub(super) fn redefine(&mut self, node: NodeId, old: &NodeSpec, new: &NodeSpec) -> Run<()> {
        let line = self.rehearsal.line;
        if directives(&old.conf) != directives(&new.conf) {
            self.configure(Some(node), &new.name, new)?;
            self.rehearsal.journal.login_line = line;
        } else if old.machine != new.machine {
            self.set_container_limits(node, new)?;
        }

        let Some(image) = new.container.image.as_ref().filter(|_| old.container.image != new.container.image)
        else {
            return Ok(());
        };
        let release = Release::of_image(image).ok_or(
            "The version of the new image is unknown. Write `:restart NODE as VERSION` for this step.",
        )?;
        self.installer().check_image(old.container.image.as_deref().unwrap_or_default(), image, release);
        self.upgrades.outdated.insert(node, ImageEdit { release, line });
        self.upgrades.images.insert(node, image.clone());
        Ok(())
    }
}
