//! The terminal's Compose projects, so that a tutorial's Compose file starts simulated servers.
//!
//! `load_project` loads the *project* (the Compose files with their overrides and variables) through the
//! importer, `vitrine_import`. `compose_up` then turns each service into containers, as `docker run` would.
//!
//! Option names are passed as one string, so `"d detach"` means `-d` or `--detach`.

use super::container::Container;
use super::run::{Generated, IMPORT_COST, Mode};
use crate::shell::files::Source;
use crate::shell::{HOME, Shell};
use vitrine_collections::OrderBy;
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_import::incoming::{ComposeService, InputFile, resolve_compose};
use vitrine_import::path::join;
use vitrine_machine::docker::{Definition, DockerError, Frontend, Outcome, grace_of};
use vitrine_shell::options::Options;
use vitrine_shell::{Host, Run, boxed};

const FILE_NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];

/// The resolved Compose files of one project.
pub struct Project {
    name: String,
    folder: String,
    services: Vec<ComposeService>,
    /// The active profiles.
    profiles: Vec<String>,
}

impl Project {
    fn service(&self, name: &str) -> Run<&ComposeService> {
        self.services.iter().find(|service| service.name == name).ok_or_else(|| {
            let names: Vec<&str> = self.services.iter().map(|service| service.name.as_str()).collect();
            format!("No such service: {name}. Use one of these names: {}", names.join(" ")).into()
        })
    }

    /// Returns the named services, or else all active ones, each after those that it depends on.
    fn start_order(&self, names: &[String]) -> Run<Vec<&ComposeService>> {
        let is_wanted = |service: &&ComposeService| match names {
            [] => {
                service.profiles.is_empty()
                    || service.profiles.iter().any(|profile| self.profiles.contains(profile))
            }
            _ => names.contains(&service.name),
        };
        let has = |list: &[&ComposeService], name: &str| list.iter().any(|service| service.name == name);
        let mut waiting: Vec<&ComposeService> = self.services.iter().filter(is_wanted).collect();

        // Add their dependencies, transitively.
        let mut next = 0;
        while let Some(&service) = waiting.get(next) {
            for name in &service.dependencies {
                if !has(&waiting, name) {
                    waiting.push(self.service(name)?);
                }
            }
            next += 1;
        }

        // Containers start one by one here, so those that may wait for a server come last.
        waiting.order_by_key(|service| {
            ["-cli", ".sh", "sentinel"].map(|part| service.command.concat().contains(part))
        });

        // Repeatedly take the first service whose dependencies have all been taken.
        let mut ordered = Vec::new();
        while !waiting.is_empty() {
            let ready = waiting
                .iter()
                .position(|service| service.dependencies.iter().all(|name| has(&ordered, name)));
            ordered.push(
                waiting.remove(ready.ok_or("The services depend on each other. Fix their depends_on.")?),
            );
        }
        Ok(ordered)
    }

    /// Returns the definition of a service's container. `number` counts from 1.
    fn definition(&self, service: &ComposeService, number: usize) -> Definition {
        let from_folder = |mount: &Mount| match &mount.source {
            MountSource::Host(path) if !path.starts_with("~/") => {
                Mount { source: MountSource::Host(join(&self.folder, path)), ..mount.clone() }
            }
            _ => mount.clone(),
        };
        Definition {
            name: match service.container_name.as_str() {
                "" => format!("{}-{}-{number}", self.name, service.name),
                name => name.to_owned(),
            },
            image: service.image.clone(),
            args: service.command.clone(),
            variables: service.variables.clone(),
            folder: service.folder.clone(),
            mounts: service.mounts.iter().map(from_folder).collect(),
            ports: service.ports.clone(),
            ip: service.networks.first().map(|network| network.ip.clone()).unwrap_or_default(),
            aliases: service.aliases.clone(),
            links: service.links.clone(),
            restart: service.restart.clone(),
            ..Definition::default()
        }
    }
}

impl Shell {
    /// Finds the Compose files, and resolves them with their overrides and variables.
    pub(super) fn load_project(&mut self, options: &Options<'_>) -> Run<Project> {
        self.spend(IMPORT_COST)?;
        let files = self.files();
        let mut paths: Vec<String> = options.values("f file").map(|path| self.absolute(path)).collect();
        if paths.is_empty() {
            let existing = |name: &str| Some(self.absolute(name)).filter(|path| files.contains_key(path));
            paths.extend(FILE_NAMES.into_iter().find_map(existing));
            paths.extend(FILE_NAMES.iter().find_map(|name| existing(&name.replace('.', ".override."))));
        }
        let (base, overrides) = paths
            .split_first()
            .ok_or("There is no Compose file here. Type vim compose.yaml, and paste it.")?;
        let folder = join(base, "..");

        // The importer reads variables only from .env, so the shell's are appended to that.
        let env_path = join(&folder, ".env");
        let mut env = match options.value("env-file") {
            Some(path) => self.read(&self.absolute(path))?,
            None => self.read(&env_path).unwrap_or_default(),
        };
        let mut scope = self.scope.inherited();
        scope.export("PWD", &self.scope.folder);
        scope.export("HOME", HOME);
        options.values("p project-name").for_each(|name| scope.export("COMPOSE_PROJECT_NAME", name));
        for (name, values) in scope.variables.iter() {
            env.extend(format!("\n{name}='{}'", values.concat().replace('\'', "\\'")).bytes());
        }

        // The importer takes relative paths. It also gets the shell's other text files, which the project
        // may refer to.
        let open = |path: &String| self.read(path).map(|bytes| InputFile::new(&path[1..], bytes));
        let texts = files.iter().filter(|(path, file)| {
            matches!(file.source, Source::Draft | Source::Text(_)) && **path != env_path
        });
        let mut others = texts.map(|(path, _)| open(path)).collect::<Run<Vec<_>>>()?;
        others.push(InputFile::new(&env_path[1..], env));
        let resolved =
            resolve_compose(&open(base)?, &overrides.iter().map(open).collect::<Run<Vec<_>>>()?, others)?;
        if resolved.name.is_empty() || resolved.services.is_empty() {
            return Err(
                "The project needs a name and services. Add `name:` and `services:` to its file.".into()
            );
        }
        let profiles = options.values("profile").map(String::from).collect();
        Ok(Project { name: resolved.name, folder, services: resolved.services, profiles })
    }

    /// Returns the containers of the named services, or of all.
    pub(super) fn containers_of(&self, project: &Project, services: &[String]) -> Run<Vec<Container>> {
        services.iter().try_for_each(|name| project.service(name).map(drop))?;
        let mut containers = self.containers();
        containers.retain(|container| {
            container.project == project.name
                && (services.is_empty() || services.contains(&container.service))
        });
        Ok(containers)
    }

    pub(super) async fn compose_up(&mut self, project: &Project, options: &Options<'_>) -> Run {
        options.only(
            "docker compose up",
            "t timeout d detach build wait scale force-recreate remove-orphans no-deps",
        )?;
        let mut services = project.start_order(&options.rest)?;
        services.retain(|service| {
            !options.has("no-deps") || options.rest.is_empty() || options.rest.contains(&service.name)
        });

        // All are created first, so that their names resolve. Fixed addresses are taken before the others.
        let mut status = 0;
        let mut by_address = services.clone();
        by_address.order_by_key(|service| service.networks.iter().all(|network| network.ip.is_empty()));
        for service in by_address {
            let result = boxed(|| self.create_service(project, service, options)).await;
            status |= self.report_failure(&service.name, result)?;
        }

        let mode = if options.has("d detach wait") { Mode::Detached } else { Mode::Attached };
        for service in services {
            for container in self.containers_of(project, std::slice::from_ref(&service.name))? {
                if self.status_of(&container).is_up() {
                    self.print(&format!("Container {} Running\n", container.name))?;
                    continue;
                }
                match boxed(|| self.start_container(&container, mode)).await {
                    Ok(0) => drop(self.print(&format!("Container {} Started\n", container.name))?),
                    result => status |= self.report_failure(&container.name, result)?,
                }
            }
        }
        Ok(status)
    }

    /// Creates a service's missing containers, and replaces those whose definition has changed.
    async fn create_service(
        &mut self,
        project: &Project,
        service: &ComposeService,
        options: &Options<'_>,
    ) -> Outcome {
        let grace = grace_of(options)?;
        let scaled =
            options.values("scale").find_map(|value| value.strip_prefix(&service.name)?.strip_prefix('='));
        let scale =
            scaled.map_or(Ok(service.scale), str::parse).map_err(|_| "Type --scale SERVICE=NUMBER")?;
        if scale > 1 && !service.container_name.is_empty() {
            return Err("Several containers cannot have one name. Remove container_name.".into());
        }
        for name in &service.unset {
            self.note(format!("The variable {name} is not set. To set it, type export {name}=VALUE"));
        }
        for network in service.networks.iter().filter(|network| self.subnet(&network.name).is_err()) {
            self.create_network(&network.name, &network.subnet)?;
        }

        // Keep the containers that are unchanged. Any left in `existing` afterwards exceed the scale.
        let mut existing = self.containers_of(project, std::slice::from_ref(&service.name))?;
        for number in 1..=scale {
            let mut new = self.define_service(project, service, number)?;
            if let Some(at) = existing.iter().position(|old| old.name == new.name) {
                let old = existing.remove(at);
                new.inherit_assigned(&old);
                if new == old && !options.has("force-recreate") {
                    continue;
                }
                // Compose passes the anonymous volume on, so the files stay.
                self.stop_container(&old, grace).await?;
                self.release_container(&old)?;
            }
            self.create(new)?;
        }

        for surplus in &existing {
            self.stop_container(surplus, grace).await?;
            self.remove_container(surplus)?;
        }
        Ok(0)
    }

    /// Returns a service's container. `number` counts from 1.
    fn define_service(
        &mut self,
        project: &Project,
        service: &ComposeService,
        number: usize,
    ) -> Run<Container> {
        if service.is_custom && service.conf.is_none() {
            return Err("Its image starts no server here. Write its Dockerfile with cat, use the image redis, or skip it.".into());
        }
        let generated = service.conf.clone().map(|conf| Generated { conf, folder: service.folder.clone() });
        let mut container = self.container_of(&project.definition(service, number), generated)?;

        if number == 1 && self.server_named(&service.name).is_none() {
            container.node.clone_from(&service.name);
        }
        container.networks = service.networks.iter().map(|network| network.name.clone()).collect();
        container.project.clone_from(&project.name);
        container.service.clone_from(&service.name);
        Ok(container)
    }

    /// Removes the unused networks of the named services or of all, and their volumes if requested.
    pub(super) fn remove_project(&self, project: &Project, names: &[String], with_volumes: bool) -> Run<()> {
        // A name without the project's prefix may be external.
        let prefix = format!("{}_", project.name);
        for service in
            project.services.iter().filter(|service| names.is_empty() || names.contains(&service.name))
        {
            for network in &service.networks {
                if network.name.starts_with(&prefix) && self.members(&network.name).is_empty() {
                    self.workspace.borrow_mut().docker.networks.remove(&network.name);
                }
            }
            for mount in service.mounts.iter().filter(|_| with_volumes) {
                let MountSource::Volume(name) = &mount.source else { continue };
                if !name.starts_with(&prefix) {
                    self.note(format!("{name} stays. To delete it, type docker volume rm {name}"));
                } else if let Some(user) = self.user_of_volume(name) {
                    let error = DockerError::VolumeInUse { volume: name.clone(), user };
                    return Err(self.advise(Frontend::Compose, &error).into());
                } else {
                    self.remove_volume(name)?;
                }
            }
        }
        Ok(())
    }
}
