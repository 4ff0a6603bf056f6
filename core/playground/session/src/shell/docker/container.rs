//! A simulated Docker container: its definition, its status, and the mapping of its paths to the host's.
//!
//! A container that runs a server is a node of the simulation. Its definition is stored in that node's
//! configuration (see `Launch`), so it survives reloads and rewinds. Any other container exists only in the
//! shell's `Workspace`, as a `Record`. `Shell::containers` merges the two.

use crate::shell::Shell;
use crate::shell::servers::{LOOPBACK, Server};
use serde::{Deserialize, Serialize};
use vitrine_collections::OrdMap;
use vitrine_core::sim::model::{self, MountSource};
use vitrine_import::path::{is_within, join};
use vitrine_import::release::Release;
use vitrine_machine::docker::{Description, Details, DockerError, Port, Status, host_path, id_of};

const LAYERS: &str = "/var/lib/docker/containers";
/// A shorter prefix of an ID could match by chance, when it comes from a tutorial.
const ID_PREFIX_MIN: usize = 3;

/// A container's definition. Links store this as JSON, so a field must keep its name.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Container {
    pub name: String,
    /// The name of its node, which the simulator's DNS resolves.
    pub node: String,
    pub image: String,
    /// The working directory.
    pub folder: String,
    pub mounts: Vec<Mount>,
    pub ports: Vec<Port>,
    pub networks: Vec<String>,
    pub ip: String,
    pub aliases: Vec<String>,
    /// Each is `NAME` or `NAME:ALIAS`.
    pub links: Vec<String>,
    pub restart: String,
    /// When it was created, in virtual microseconds. Older lines in its node's log belong to a removed
    /// container with the same name.
    pub created_us: u64,
    /// It was started with `--rm`.
    pub is_ephemeral: bool,
    /// Its Compose project and service, or empty texts.
    pub project: String,
    pub service: String,
    /// Not stored, because it may contain a password that redaction would miss. After a reload, the node's
    /// configuration is enough to start it.
    #[serde(skip)]
    pub process: Process,
}

/// What a container runs.
#[derive(Clone, Default, PartialEq)]
pub struct Process {
    pub command: Vec<String>,
    pub variables: OrdMap<String, String>,
    /// The configuration that a custom image generates. It replaces the command.
    pub conf: Option<String>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Mount {
    /// A path of the host.
    pub source: String,
    pub target: String,
}

/// What the workspace knows about a container.
pub struct Record {
    pub container: Container,
    /// `None` once it has a node. If a rewind removes that node, the container is gone too.
    pub status: Option<Status>,
    /// The output of its command, without the server's log.
    pub output: String,
}

fn bind_mount(source: &str, target: &str) -> model::Mount {
    model::Mount { source: MountSource::Host(source.into()), target: target.into(), is_read_only: false }
}

impl Container {
    /// Returns the host's folder for the files that are in no mount.
    pub fn layer(&self) -> String {
        join(LAYERS, &self.name)
    }

    /// Converts an absolute path in the container to one of the host.
    pub fn host_path(&self, path: &str) -> String {
        host_path(&self.bind_mounts(), path)
            .unwrap_or_else(|| join(&self.layer(), path.trim_start_matches('/')))
    }

    fn bind_mounts(&self) -> Vec<model::Mount> {
        self.mounts.iter().map(|mount| bind_mount(&mount.source, &mount.target)).collect()
    }

    /// Returns the mounts that `--volumes-from` takes from it. The image declares /data as a volume.
    pub fn shared_mounts(&self) -> Vec<model::Mount> {
        [vec![bind_mount(&self.host_path("/data"), "/data")], self.bind_mounts()].concat()
    }

    /// The inverse of `host_path`.
    pub fn inner_path(&self, path: &str) -> Option<String> {
        let below = |source: &str, target: &str| {
            Some(join(
                target,
                path.strip_prefix(source).filter(|_| is_within(path, source))?.trim_start_matches('/'),
            ))
        };
        self.mounts
            .iter()
            .find_map(|mount| below(&mount.source, &mount.target))
            .or_else(|| below(&self.layer(), "/"))
    }

    /// Keeps what Docker chose for the container that this one would replace, so that the two can be compared.
    pub fn inherit_assigned(&mut self, old: &Container) {
        self.node.clone_from(&old.node);
        self.created_us = old.created_us;
        if self.ip.is_empty() && self.networks == old.networks {
            self.ip.clone_from(&old.ip);
        }
        for (port, old) in self.ports.iter_mut().zip(&old.ports) {
            if port.is_assigned && old.is_assigned {
                port.host = old.host;
            }
        }
    }

    pub fn uses_host_network(&self) -> bool {
        self.ip == LOOPBACK
    }

    pub fn release(&self) -> Option<Release> {
        Release::of_image(&self.image)
    }

    pub fn has_host_name(&self, host: &str) -> bool {
        [&self.name, &self.service].into_iter().chain(&self.aliases).any(|name| name == host)
    }
}

impl Shell {
    /// Returns all containers. The workspace's copy of a definition wins, because it is more complete.
    pub(in crate::shell) fn containers(&self) -> Vec<Container> {
        let stored = self.servers().into_iter().filter_map(|server| server.launch?.container);
        let mut all: Vec<Container> = stored.collect();
        for Record { container, status, .. } in self.workspace.borrow().docker.containers.values() {
            match all.iter_mut().find(|known| known.name == container.name) {
                Some(stored) if stored.created_us == container.created_us => {
                    stored.clone_from(container);
                }
                None if status.is_some() => all.push(container.clone()),
                _ => {}
            }
        }
        all
    }

    /// Finds a container by its name or ID. Compose 1 had `_` in names where Compose 2 has `-`.
    pub(super) fn container(&self, name: &str) -> Result<Container, DockerError> {
        let all = self.containers();
        let is_meant = |candidate: &&Container| {
            name.len() >= ID_PREFIX_MIN && id_of(&candidate.name).starts_with(name)
                || !candidate.project.is_empty() && candidate.name.replace('_', "-") == name.replace('_', "-")
        };
        let found = all.iter().find(|candidate| candidate.name == name).or_else(|| all.iter().find(is_meant));
        found.cloned().ok_or_else(|| DockerError::NoSuchContainer(name.to_owned()))
    }

    pub(in crate::shell) fn server_in(&self, container: &Container) -> Option<Server> {
        let index = self.world().node_index(&container.node)?;
        self.server(index).filter(|server| server.container().is_some_and(|own| own.name == container.name))
    }

    pub(in crate::shell) fn status_of(&self, container: &Container) -> Status {
        let own =
            self.workspace.borrow().docker.containers.get(&container.name).and_then(|record| record.status);
        self.server_in(container)
            .map_or(own.unwrap_or(Status::Created), |server| Status::of(&server.entry.process))
    }

    pub(super) fn describe(&self, container: &Container) -> Description {
        let status = self.status_of(container);
        let of_server =
            self.server_in(container).and_then(|it| Description::of_node(&self.world(), it.index));
        let age_us = self.world().now_us().saturating_sub(container.created_us);
        let mounts =
            container.mounts.iter().map(|mount| (mount.source.clone(), mount.target.clone())).collect();
        let command = container.process.command.clone();

        Description {
            name: container.name.clone(),
            id: id_of(&container.name),
            service: container.service.clone(),
            image: container.image.clone(),
            status,
            is_frozen: status == Status::Paused,
            is_ephemeral: container.is_ephemeral,
            ip: if container.uses_host_network() { String::new() } else { container.ip.clone() },
            ports: container.ports.clone(),
            details: Some(Details { command, mounts, networks: container.networks.clone() }),
            ..of_server.unwrap_or(Description { age_us, ..Description::default() })
        }
    }

    /// Stores a container in the workspace. The status counts only while it has no node.
    pub(super) fn record(&self, container: &Container, status: Status) {
        let status = self.server_in(container).is_none().then_some(status);
        let records = &mut self.workspace.borrow_mut().docker.containers;
        let output = records.remove(&container.name).map(|old| old.output).unwrap_or_default();
        records.insert(container.name.clone(), Record { container: container.clone(), status, output });
    }
}
