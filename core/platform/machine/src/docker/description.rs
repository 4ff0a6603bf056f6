//! A container as `docker ps` and `docker inspect` describe it: as JSON with Docker's field names, to which
//! templates are applied.
//!
//! A field is absent if the host does not know its value. A template that uses it is then refused.

use super::definition::Port;
use super::template::ANY_KEY;
use serde_json::{Map, Value, json};
use vitrine_core::sim::supervisor::Health;
use vitrine_core::sim::{Life, World};
use vitrine_import::login::hash_of;
use vitrine_report::{NodeId, SECOND_US};
use vitrine_shell::programs::signal::Signal;

/// The network of a container that names none.
pub const BRIDGE: &str = "bridge";
const SHORT_ID_LEN: usize = 12;

/// Returns the ID of the container or network with this name.
pub fn id_of(name: &str) -> String {
    hash_of(name.as_bytes())
}

/// Returns the prefix of [`id_of`] that `docker ps` shows.
pub fn short_id_of(name: &str) -> String {
    id_of(name).chars().take(SHORT_ID_LEN).collect()
}

/// A container's state.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Status {
    /// It has never been started.
    #[default]
    Created,
    /// Its process runs.
    Running,
    /// Its process is stopped.
    Paused,
    /// Its process has ended with this code.
    Exited(i32),
    /// It no longer exists, but its host keeps its node for the next container.
    Removed,
}

impl Status {
    /// Returns the status of a container whose server is in this state.
    pub fn of(process: &Life) -> Status {
        match process {
            Life::Running => Status::Running,
            Life::Paused => Status::Paused,
            Life::Exited { code } => Status::Exited(*code),
            Life::Refused { .. } => Status::Exited(1),
            Life::Killed | Life::PowerLost => Status::Exited(Signal::Kill.exit_status()),
        }
    }

    /// Returns whether the container has a process.
    pub fn is_up(self) -> bool {
        matches!(self, Status::Running | Status::Paused)
    }

    pub(super) fn word(self) -> &'static str {
        match self {
            Status::Created => "created",
            Status::Running => "running",
            Status::Paused => "paused",
            Status::Exited(_) | Status::Removed => "exited",
        }
    }
}

/// A container at one moment.
#[derive(Clone, Default)]
pub struct Description {
    /// Its name.
    pub name: String,
    /// Its full ID.
    pub id: String,
    /// Its Compose service.
    pub service: String,
    /// Its image.
    pub image: String,
    /// Its server, if it has one.
    pub node: Option<NodeId>,
    /// Its state.
    pub status: Status,
    /// How long it has been in that state, in microseconds.
    pub age_us: u64,
    /// Docker has paused it. Docker does not know about a process that SIGSTOP has stopped.
    pub is_frozen: bool,
    /// It is removed when it exits.
    pub is_ephemeral: bool,
    /// Its server's process ID, or 0.
    pub pid: u32,
    /// Its address while it runs.
    pub ip: String,
    /// Its server's port.
    pub exposed: Option<u16>,
    /// Its published ports.
    pub ports: Vec<Port>,
    /// `None` without a health check.
    pub health: Option<Health>,
    /// How often its restart policy has started it.
    pub restarts: u32,
    /// `None` if the host does not know its whole definition.
    pub details: Option<Details>,
}

/// What only a host that has created a container knows about it.
#[derive(Clone)]
pub struct Details {
    /// Its command line.
    pub command: Vec<String>,
    /// Each mount's path on the host and in the container.
    pub mounts: Vec<(String, String)>,
    /// The networks that it has joined.
    pub networks: Vec<String>,
}

impl Description {
    /// Describes a node as a container with the same name. The host adds what it knows beyond that.
    pub fn of_node(world: &World, node: NodeId) -> Option<Description> {
        let entry = world.node_entry(node)?;
        let status = Status::of(&entry.process);
        let supervisor = world.supervisor_view(&entry.name);
        // Docker calls a stopped container unhealthy.
        let checked = supervisor.as_ref().filter(|view| view.settings.check.is_some());

        Some(Description {
            id: id_of(&entry.name),
            service: entry.name.clone(),
            node: Some(node),
            status,
            age_us: world.now_us().saturating_sub(entry.since_us),
            is_frozen: status == Status::Paused,
            pid: if status.is_up() { entry.pid } else { 0 },
            exposed: Some(entry.port),
            health: checked.map(|view| view.health.unwrap_or(Health::Unhealthy)),
            restarts: supervisor.as_ref().map_or(0, |view| view.restarts),
            ip: entry.ip,
            name: entry.name,
            ..Description::default()
        })
    }

    /// Returns false if it has been removed.
    pub fn exists(&self) -> bool {
        self.status != Status::Removed
    }

    /// Returns the column STATUS of `docker ps`.
    fn status_text(&self) -> String {
        let seconds = self.age_us / SECOND_US;
        match (self.status, self.health) {
            (Status::Created | Status::Removed, _) => "Created".into(),
            (Status::Exited(code), _) => format!("Exited ({code}) {seconds} seconds ago"),
            (Status::Paused, _) => format!("Up {seconds} seconds (Paused)"),
            (Status::Running, None) => format!("Up {seconds} seconds"),
            (Status::Running, Some(Health::Starting)) => format!("Up {seconds} seconds (health: starting)"),
            (Status::Running, Some(health)) => format!("Up {seconds} seconds ({})", health.word()),
        }
    }

    /// Returns the column PORTS of `docker ps`.
    fn ports_text(&self) -> String {
        let unpublished = self.exposed.filter(|inner| self.ports.iter().all(|port| port.inner != *inner));
        let published = self.ports.iter().map(|port| format!("0.0.0.0:{}->{}/tcp", port.host, port.inner));
        let all = unpublished.map(|inner| format!("{inner}/tcp")).into_iter().chain(published);
        Vec::from_iter(all.filter(|_| self.status.is_up())).join(", ")
    }

    /// Returns its fields for `docker ps`.
    pub(super) fn summary(&self, has_full_id: bool) -> Value {
        let id = self.id.get(..SHORT_ID_LEN).filter(|_| !has_full_id).unwrap_or(&self.id);
        let mut fields = json!({
            "ID": id, "Image": self.image, "Names": self.name, "Name": self.name, "Service": self.service,
            "State": self.status.word(), "Status": self.status_text(), "Ports": self.ports_text(),
        });
        if let Some(health) = self.health {
            fields["Health"] = health.word().into();
        }
        fields
    }

    /// Returns its fields for `docker inspect`.
    pub(super) fn inspection(&self) -> Value {
        let code = if let Status::Exited(code) = self.status { code } else { 0 };
        let ip = if self.status.is_up() { self.ip.as_str() } else { "" };
        let mut fields = json!({
            "Id": self.id,
            "Name": format!("/{}", self.name),
            "Image": self.image,
            "RestartCount": self.restarts,
            "State": {
                "Status": self.status.word(), "Running": self.status.is_up(),
                "Paused": self.status == Status::Paused, "ExitCode": code, "Pid": self.pid,
            },
            "Config": {"Image": self.image},
            "NetworkSettings": {"IPAddress": ip, "Networks": {ANY_KEY: {"IPAddress": ip}}},
        });
        if let Some(health) = self.health {
            fields["State"]["Health"] = json!({"Status": health.word()});
        }
        let Some(Details { command, mounts, networks }) = &self.details else { return fields };

        let mounts = mounts.iter().map(|(source, target)| json!({"Source": source, "Destination": target}));
        let networks = Map::from_iter(networks.iter().map(|name| (name.clone(), json!({"IPAddress": ip}))));
        let binding =
            |port: &Port| (format!("{}/tcp", port.inner), json!([{"HostPort": port.host.to_string()}]));
        fields["Config"]["Cmd"] = json!(command);
        fields["Mounts"] = mounts.collect();
        fields["NetworkSettings"] = json!({
            "IPAddress": if networks.contains_key(BRIDGE) { ip } else { "" },
            "Networks": networks,
            "Ports": Map::from_iter(self.ports.iter().map(binding)),
        });
        fields
    }
}
