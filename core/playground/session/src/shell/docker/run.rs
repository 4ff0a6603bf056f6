//! Creates and starts the terminal's containers.
//!
//! `container_of` turns a definition into a `Container`, `create` registers it and assigns its address, and
//! `start_container` runs its command. For `docker run -d redis`, that command is `redis-server`, which adds a
//! simulated node. If the image has scripts of its own, as Bitnami's do, the container model runs those beforehand,
//! and the server starts from the configuration that they produce.

use super::container::{Container, Mount, Process};
use super::exec::is_shell;
use crate::shell::Shell;
use crate::shell::files::Source;
use vitrine_core::sim::model::MountSource;
use vitrine_core::sim::{ProgramKind, stored};
use vitrine_import::path::{is_within, join};
use vitrine_kubernetes::image::Image;
use vitrine_machine::docker::{
    BRIDGE, Definition, DockerError, EPHEMERAL_PORT, EntryPoint, Outcome, Port, Status, Surroundings,
    check_name, source_path,
};
use vitrine_shell::options::Options;
use vitrine_shell::{Flow, Host, Run, boxed};

/// The options that are accepted, but have no effect here.
const IGNORED: &str = "m memory memory-swap cpus sysctl ulimit cap-add add-host health-cmd health-interval \
                       health-retries health-timeout";
/// What an import counts against the shell's limit on work, in bytes of text.
pub const IMPORT_COST: usize = 1 << 20;
const CONTAINERS_MAX: usize = 64;

/// Whether a container's output goes to the terminal or to its log.
#[derive(Clone, Copy, PartialEq)]
pub enum Mode {
    Attached,
    Detached,
}

/// The server that an image's scripts start.
pub struct Generated {
    pub conf: String,
    /// Its `dir`.
    pub folder: String,
}

/// Returns true for a command that only keeps its container running.
fn is_idle(command: &[String]) -> bool {
    is_shell(command)
        || matches!(command, [program, _] if program == "sleep")
        || command == ["tail", "-f", "/dev/null"]
}

impl Shell {
    /// Creates the container of `docker run` or `docker create`.
    pub(super) fn create_from(
        &mut self,
        definition: &Definition,
        options: &Options<'_>,
    ) -> Outcome<Container> {
        if options.has(IGNORED) {
            self.note(
                "Limits, health checks and host settings are ignored. Type :help host or :help supervise",
            );
        }
        for link in &definition.links {
            self.container(link.split(':').next().unwrap_or(link))?;
        }

        let mut definition = definition.clone();
        if definition.name.is_empty() {
            let taken = self.containers();
            let mut names = (1..=taken.len() + 1).map(|number| format!("container-{number}"));
            definition.name = names.find(|name| taken.iter().all(|it| it.name != *name)).unwrap_or_default();
        }
        let container = self.container_of(&definition, None)?;
        self.create(container)
    }

    /// Returns the container for a definition. `generated` is the result of its image's scripts, if they have run.
    pub(super) fn container_of(
        &mut self,
        definition: &Definition,
        generated: Option<Generated>,
    ) -> Run<Container> {
        let image = &definition.image;
        let (command, generated) = match definition.entry_point() {
            _ if generated.is_some() => (Vec::new(), generated),
            EntryPoint::Command(command) => (command, None),
            EntryPoint::Scripts => (Vec::new(), Some(self.run_scripts(definition)?)),
            EntryPoint::Unknown => {
                let why =
                    format!("The image {image} is not simulated. Skip it, and use redis-cli as the client.");
                return Err(why.into());
            }
        };
        if definition.mounts.iter().any(|mount| mount.source == MountSource::Memory) {
            return Err("tmpfs is not simulated in the terminal. Remove it.".into());
        }

        // An anonymous volume has no source, and needs no mount.
        let mounts = definition.mounts.iter();
        let mounts = mounts
            .filter_map(|it| Some(Mount { source: source_path(&it.source)?, target: it.target.clone() }));
        let network = if definition.network.is_empty() { BRIDGE } else { &definition.network };
        let (conf, folder) = generated.map(|it| (it.conf, it.folder)).unzip();
        Ok(Container {
            name: definition.name.clone(),
            node: definition.name.clone(),
            image: image.clone(),
            folder: join(Image::of(image).folder(), folder.as_ref().unwrap_or(&definition.folder)),
            mounts: mounts.collect(),
            ports: self.ports_of(&definition.ports)?,
            networks: vec![network.to_owned()],
            ip: definition.ip.clone(),
            aliases: definition.aliases.clone(),
            links: definition.links.clone(),
            restart: definition.restart.clone(),
            is_ephemeral: definition.is_ephemeral,
            process: Process { command, variables: definition.variables.clone(), conf },
            ..Container::default()
        })
    }

    /// Runs the scripts of a container's image in the container model.
    fn run_scripts(&mut self, definition: &Definition) -> Run<Generated> {
        self.spend(IMPORT_COST)?;
        let files = self.files();
        let texts_at = |folder: &str| {
            let texts = files.iter().filter(|(path, file)| {
                matches!(file.source, Source::Draft | Source::Text(_)) && is_within(path, folder)
            });
            let text_of = |path: &String| String::from_utf8(self.read(path).ok()?).ok();
            texts
                .filter_map(|(path, _)| Some((path.strip_prefix(folder)?.to_owned(), text_of(path)?)))
                .collect()
        };

        let containers =
            self.containers().into_iter().flat_map(|it| [vec![it.name, it.service], it.aliases].concat());
        let links = definition.links.iter().flat_map(|link| link.split(':')).map(String::from);
        let nodes = self.servers().into_iter().map(|server| server.entry.name);
        let host_names = containers.chain(links).chain(nodes).filter(|name| !name.is_empty()).collect();

        let spec = definition.server(&Surroundings { texts_at: &texts_at, host_names }).map_err(|why| {
            format!("{why}\nOr use the image redis, with the settings after it: redis --appendonly yes")
        })?;
        if let Some(why) = spec.container.start_failure {
            return Err(why.into());
        }
        let is_sentinel = spec.program == ProgramKind::Sentinel;
        let conf = if is_sentinel { stored::for_sentinel(&spec.conf) } else { spec.conf.to_string() };
        Ok(Generated { conf, folder: spec.container.data_dir.unwrap_or_default() })
    }

    /// Parses published ports, and assigns the host's where they name none.
    fn ports_of(&self, mappings: &[String]) -> Run<Vec<Port>> {
        let taken: Vec<Port> = self.containers().into_iter().flat_map(|container| container.ports).collect();
        let mut free = (EPHEMERAL_PORT..u16::MAX).filter(|port| taken.iter().all(|used| used.host != *port));
        let invalid =
            |mapping| format!("Cannot publish `{mapping}`. Write single ports, such as 6380:6379").into();
        mappings
            .iter()
            .map(|mapping| Port::parse(mapping, &mut free).ok_or_else(|| invalid(mapping)))
            .collect()
    }

    /// Registers a container, and returns it with its address.
    pub(super) fn create(&self, mut container: Container) -> Outcome<Container> {
        let name = &container.name;
        check_name(name)?;
        let others = self.containers();
        if others.iter().any(|other| other.name == *name) {
            return Err(DockerError::NameInUse(name.clone()).into());
        }
        if others.len() >= CONTAINERS_MAX {
            return Err(format!(
                "At most {CONTAINERS_MAX} containers can exist. Type docker container prune"
            )
            .into());
        }

        container.created_us = self.world().now_us();
        container.ip = self.assign_address(&container, &others)?;
        self.make_folder(&container.host_path(&container.folder))?;
        self.create_volumes(&container)?;
        self.record(&container, Status::Created);
        Ok(container)
    }

    /// Runs a container's command until it has ended or has started its server.
    pub(super) async fn start_container(&mut self, container: &Container, mode: Mode) -> Outcome {
        for port in container.ports.iter().filter(|_| !container.uses_host_network()) {
            self.require_free_port(port.host).map_err(|_| DockerError::PortAllocated(port.host))?;
        }
        self.record(container, Status::Running);
        if is_idle(&container.process.command) {
            if mode == Mode::Attached {
                self.enter_container(container);
                self.workspace.borrow_mut().docker.main_shells.insert(self.origin.tab);
            }
            return Ok(0);
        }

        // A detached container's output is collected for `docker logs` instead of being printed.
        self.flush();
        let outer = std::mem::replace(&mut self.detached_output, (mode == Mode::Detached).then(String::new));
        let result = boxed(|| self.run_main_process(container)).await;
        self.flush();
        let output = std::mem::replace(&mut self.detached_output, outer);

        // The command has returned. A server that it started keeps running, under the container's restart
        // policy.
        self.record(container, Status::Exited(*result.as_ref().unwrap_or(&1)));
        if let Some(record) = self.workspace.borrow_mut().docker.containers.get_mut(&container.name) {
            record.output = output.unwrap_or_default();
        }
        if let Some(server) = self.server_in(container).filter(|server| server.is_up()) {
            self.explain_image(container);
            match container.restart.split(':').next() {
                Some("always" | "unless-stopped") => self.act("supervise", &server, "restart always")?,
                Some("on-failure") => self.act("supervise", &server, "restart on-failure")?,
                _ => {}
            }
        }
        Ok(result?)
    }

    async fn run_main_process(&mut self, container: &Container) -> Run {
        let Process { command, conf, .. } = &container.process;
        match (self.server_in(container), conf) {
            (Some(server), _) if command.is_empty() => self.start_again(&server).await,
            (None, Some(conf)) => self.launch_generated(container, conf).await,
            _ => self.run_inside(container, command).await,
        }
    }

    /// Tells the user, once per image, which simulated version replaces the image's own.
    fn explain_image(&self, container: &Container) {
        let images = &mut self.workspace.borrow_mut().docker.images;
        let release = container
            .release()
            .filter(|release| !release.is_simulated() && !images.contains(&container.image));
        if let Some(release) = release {
            images.push(container.image.clone());
            self.note(format!("The image {} runs as {} here.", container.image, release.version()));
        }
    }
}
