//! Finds the nodes that a runbook means by the name of a container or a Compose service, and describes them as
//! containers. Each simulated node is one container.

use crate::tools::parts::{Machines, Network, Software};
use crate::workspace::hosts::{LOCALHOST_HINT, Place, has_process};
use vitrine_machine::docker::{Description, Frontend, Port, Status, id_of, short_id_of};
use vitrine_report::NodeId;
use vitrine_report::runbook::Pace;

impl Machines<'_> {
    /// Returns the container with a name or an ID.
    pub(in crate::tools) fn container(&self, name: &str) -> Result<Place, String> {
        let world = &self.rehearsal.world;
        let has_id = |node_name: &String| {
            name.starts_with(&short_id_of(node_name)) && id_of(node_name).starts_with(name)
        };
        let by_id = world.node_entries().into_iter().map(|entry| entry.name).find(has_id);
        Place::container(self.rehearsal, by_id.as_deref().unwrap_or(name))
    }

    pub(in crate::tools) fn is_removed(&self, node: NodeId) -> bool {
        self.rehearsal.containers.removed.contains(&node) && !has_process(&self.rehearsal.world, node)
    }

    /// Returns whether the runbook creates a container that does not exist yet. Its name may resemble a node's.
    pub(in crate::tools) fn is_new_container(&self, name: &str) -> bool {
        let has_this_name = |node: NodeId| {
            let node_name = self.rehearsal.name(node);
            self.rehearsal.container(node).name.as_deref().unwrap_or(&node_name) == name
                || name.replace('_', "-").ends_with(&format!("-{}-1", node_name.replace('_', "-")))
                || self.rehearsal.stand_ins.given.get(name) == Some(&node_name)
        };
        // Without a Compose file, a container that the runbook stops may be any node.
        (self.rehearsal.knows_containers() || !self.rehearsal.has_asked_for(name))
            && !self.rehearsal.containers_where(|_| true).into_iter().any(has_this_name)
    }

    /// Returns the nodes of the containers or services with these names; without names, all on this machine.
    pub(in crate::tools) fn containers(
        &self,
        frontend: Frontend,
        names: &[String],
    ) -> Result<Vec<NodeId>, String> {
        if names.is_empty() {
            let everywhere = || Place::named(self.rehearsal, "localhost");
            let mut nodes = self.scope.place.clone().map_or_else(everywhere, Ok)?.nodes;
            nodes.retain(|node| {
                frontend == Frontend::Docker || !self.rehearsal.containers.scratch.contains(node)
            });
            return Ok(nodes);
        }
        Ok(names
            .iter()
            .map(|name| match self.rehearsal.containers_where(|it| it.service.as_ref() == Some(name)) {
                // A Compose service can be scaled to several containers.
                scaled if frontend == Frontend::Compose && !scaled.is_empty() => Ok(scaled),
                _ => Ok(self.container(name)?.nodes),
            })
            .collect::<Result<Vec<_>, String>>()?
            .concat())
    }
}

impl Software<'_> {
    /// Describes a node's container. Its name is the `container_name`, or else the name that the user has
    /// mapped to the node, or else the node's name.
    pub(super) fn describe_container(&self, node: NodeId) -> Option<Description> {
        let plain = Description::of_node(&self.rehearsal.world, node)?;
        let container = self.rehearsal.container(node);
        let given = &self.rehearsal.stand_ins.given;
        // The user's `--var` values also name variables, placeholders, hosts and backups.
        let is_container_name = |name: &str| {
            name.contains(char::is_lowercase)
                && name.chars().all(|c| c.is_alphanumeric() || "_-".contains(c))
                && !["$", "${", "<"].iter().any(|sign| self.rehearsal.mentions(&format!("{sign}{name}")))
        };
        let mapped_name =
            || given.iter().find(|it| *it.1 == plain.name && is_container_name(it.0)).map(|it| &it.0[..]);
        let name = container.name.as_deref().or_else(mapped_name).unwrap_or(&plain.name).to_owned();

        let port = |&host: &u16| Some(Port { host, inner: plain.exposed?, is_assigned: false });
        Some(Description {
            name,
            image: self.image_of_container(node).unwrap_or_default(),
            status: if self.machines().is_removed(node) { Status::Removed } else { plain.status },
            is_frozen: plain.is_frozen && self.rehearsal.containers.frozen.contains(&node),
            is_ephemeral: self.rehearsal.containers.ephemeral.contains(&node),
            ports: container.published.iter().filter_map(port).collect(),
            ..plain
        })
    }
}

impl Network<'_> {
    /// Fails if a script on the host connects to a container that publishes no port.
    ///
    /// Only scripts are refused. Notes that a person follows often leave `docker exec` implicit.
    pub(in crate::tools) fn require_published_port(&self, host: &str, node: NodeId) -> Result<(), String> {
        let container = self.rehearsal.container(node);
        let name = self.rehearsal.name(node);
        let is_on_host = self.pace == Pace::Script
            && self.state.scope.place.is_none()
            && ["127.0.0.1", "localhost"].contains(&host);
        let is_unreachable = is_on_host && container.data_dir.is_some() && container.published.is_empty();
        if is_unreachable && self.rehearsal.stand_in("localhost", LOCALHOST_HINT).is_none() {
            Err(self.rehearsal.request_input(format!(
                "{name} publishes no port, so the host cannot reach it at `localhost`. Use `docker exec`. If the script runs in the container, pass `{}`.",
                self.rehearsal.advise_option("localhost", &name)
            )))
        } else {
            Ok(())
        }
    }
}
