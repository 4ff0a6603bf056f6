//! The Docker containers of a run: those of the setup, as the runbook has changed them.

use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::model::{Container, Mount};
use vitrine_import::incoming::NetworkNamespace;
use vitrine_report::NodeId;

#[derive(Default)]
pub struct Containers {
    /// What `docker run` has created, by node.
    pub created: OrdMap<NodeId, Container>,
    /// The networks of those containers; `None` for one that shares an unknown network.
    pub networks: OrdMap<NodeId, Option<NetworkNamespace>>,
    pub removed: OrdSet<NodeId>,
    /// The containers that `docker pause` has paused.
    pub frozen: OrdSet<NodeId>,
    /// The containers that were created with `--rm`.
    pub ephemeral: OrdSet<NodeId>,
    /// New standalone servers, such as one that tests a backup. Their keys are not the application's.
    pub scratch: OrdSet<NodeId>,
    /// The mounts of a temporary container without a server, while it runs a command.
    pub helper: Option<Vec<Mount>>,
    pub helper_is_on_host_network: bool,
    /// The mounts of the containers without a server that `docker create` has made, by name.
    pub idle_helpers: OrdMap<String, Vec<Mount>>,
}
