//! Applies a runbook's `docker run` and `docker create` to the simulation, and reports what a new container lacks.
//!
//! `docker run -d --name NAME redis:7.2` starts a server (`create_server`). With the name of a removed container,
//! the server takes over that node. Otherwise a node is added.
//!
//! A new standalone server is a *scratch* server, which clients do not use, as in the test of a backup. The
//! module `helpers` has the containers without a server.

use super::volumes::UNKNOWN_MOUNTS;
use crate::shell::output::{self, Output};
use crate::tools::parts::Servers;
use crate::workspace::hosts::has_process;
use crate::workspace::localhost::join_network;
use vitrine_core::sim::machine::{MachineChange, MachinePart};
use vitrine_core::sim::model::{Container, NodeSpec, Op, Storage};
use vitrine_core::sim::nodes::NewNode;
use vitrine_core::sim::{ProgramKind, stored};
use vitrine_import::release::Release;
use vitrine_machine::docker::{Definition, DockerError, Outcome, Surroundings, host_path, id_of};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::Run;

/// Returns the release of the server that a container is taken to run. One without a name is a helper.
pub(super) fn release_of(definition: &Definition) -> Option<Release> {
    Release::of_image(&definition.image).filter(|_| !definition.name.is_empty())
}

impl Servers<'_> {
    pub(super) fn docker_create(&mut self, definition: &Definition) -> Outcome {
        let Some(release) = release_of(definition) else { return self.create_idle_helper(definition) };
        let Some(node) = self.create_server(definition, release)? else { return Ok(0) };
        Ok(self.print_id(&self.rehearsal.name(node))?)
    }

    /// Prints the ID of the container with this name.
    pub(super) fn print_id(&mut self, name: &str) -> Run {
        self.state.print_reply(&(id_of(name) + "\n"))
    }

    /// Returns the server that a new container starts.
    fn server_of(&self, definition: &Definition) -> Run<NodeSpec> {
        let names = |node| [Some(self.rehearsal.name(node)), self.rehearsal.container(node).name.clone()];
        let host_names =
            self.rehearsal.containers_where(|_| true).into_iter().flat_map(names).flatten().collect();
        let surroundings = Surroundings { texts_at: &|path| self.paths().host_texts(path), host_names };
        Ok(definition.server(&surroundings).map_err(|why| why.to_string())?)
    }

    /// Creates a server's container, and returns its node. If the container would exit at once, reports that and
    /// returns `None`.
    pub(super) fn create_server(
        &mut self,
        definition: &Definition,
        release: Release,
    ) -> Outcome<Option<NodeId>> {
        let name = &definition.name;
        let old_node = if self.machines().is_new_container(name) {
            None
        } else {
            Some(self.machines().container(name)?.nodes[0])
        };
        let old_container = old_node.map(|node| self.rehearsal.container(node).clone()).unwrap_or_default();
        if old_node.is_some() && old_container.data_dir.is_none() {
            return Err(UNKNOWN_MOUNTS.into());
        } else if old_node.is_some_and(|node| !self.machines().is_removed(node)) {
            return Err(DockerError::NameInUse(name.clone()).into());
        }

        self.installer().check_image(
            old_container.image.as_deref().unwrap_or_default(),
            &definition.image,
            release,
        );
        let spec = self.server_of(definition)?;
        let new = &spec.container;
        if let Some(why) = &new.start_failure {
            if old_container.conf.is_some_and(|it| it.storage == Storage::Volume) {
                return Err(
                    "A configuration file in a volume is not simulated here. Mount it from the host.".into(),
                );
            }
            output::fail(self.state, self.rehearsal, why.clone(), "", 0)?;
            return Ok(None);
        }

        // The new container must not take another container's port or data.
        let port_users = self
            .rehearsal
            .containers_where(|it| it.published.iter().any(|port| new.published.contains(port)));
        let running = port_users.iter().filter(|&&node| has_process(&self.rehearsal.world, node));
        let mut taken = running.flat_map(|&node| &self.rehearsal.container(node).published);
        if let Some(&port) = taken.find(|port| new.published.contains(port)) {
            return Err(DockerError::PortAllocated(port).into());
        }
        let folder = new
            .data_dir
            .as_ref()
            .and_then(|dir| host_path(&new.mounts, dir))
            .map(|it| self.paths().location(&it));
        let folder_owner = folder.as_ref().map(|it| self.paths().owner_of(it)).transpose()?.flatten();
        if port_users.into_iter().chain(folder_owner).any(|node| Some(node) != old_node)
            || self.paths().mounts_data_file(old_node.unwrap_or(0), new)
        {
            return Err("A container that takes over another one's port or data, or mounts a single data file, is not simulated. Keep the old name, and mount the folder.".into());
        }

        self.rehearsal.begin_step();
        let node = self.configure(old_node, name, &spec)?;
        if folder_owner.is_none() {
            let from = old_container
                .data_dir
                .as_ref()
                .and_then(|dir| host_path(&old_container.mounts, dir))
                .map(|it| self.paths().location(&it));
            self.disks().switch_data_folder(node, from, folder)?;
        }

        self.check_network(node, definition, &old_container, new);

        self.rehearsal.containers.ephemeral.remove(&node);
        self.rehearsal.containers.ephemeral.extend(definition.is_ephemeral.then_some(node));
        self.rehearsal.containers.created.insert(node, spec.container);
        join_network(self.rehearsal, node, Some(&definition.network));
        self.rehearsal.containers.removed.remove(&node);
        self.installer().install_release(&[node], release)?;
        Ok(Some(node))
    }

    /// Reports the ports and the network that a node's new container lacks.
    fn check_network(&mut self, node: NodeId, definition: &Definition, old: &Container, new: &Container) {
        if let Some(port) =
            old.published.iter().find(|port| !new.published.contains(port) && definition.network != "host")
        {
            let text = format!(
                "The new container does not publish port {port}, so the host's clients cannot connect."
            );
            self.rehearsal.add_finding(Level::Error, Topic::Config, text, "Repeat the old container's `-p`.");
        }

        // https://docs.docker.com/engine/network/drivers/bridge/
        let others = self.rehearsal.containers_where(|it| it.file.is_some());
        if definition.network.is_empty()
            && !self.rehearsal.containers.scratch.contains(&node)
            && others.iter().any(|it| *it != node)
        {
            self.rehearsal.doubt(self.rehearsal.line, "On Docker's default network, this container cannot reach the other servers. Add `--network`.");
        }
    }

    /// Applies the settings of an imported server to the old container's node, or to a new one.
    pub(in crate::tools) fn configure(
        &mut self,
        old: Option<NodeId>,
        name: &str,
        spec: &NodeSpec,
    ) -> Run<NodeId> {
        let is_sentinel = spec.program == ProgramKind::Sentinel;
        let mut conf = if is_sentinel { stored::for_sentinel(&spec.conf) } else { spec.conf.to_string() };
        let Some(node) = old else {
            let is_scratch =
                !is_sentinel && spec.config().is_ok_and(|it| it.replicaof.is_none() && !it.cluster_enabled);
            stored::write_restored(&mut conf, &spec.restored);
            let conf = Some(stored::with_machine(&conf, &spec.machine));
            let node = Box::new(NewNode { name: name.into(), conf, unstarted: true, ..NewNode::default() });
            self.rehearsal.act(Op::AddNode { node, version: Some(spec.version.unwrap_or_default()) })?;
            let node = self.machines().container(name)?.nodes[0];
            self.rehearsal.containers.scratch.extend(is_scratch.then_some(node));
            self.rehearsal.assume(
                Topic::Script,
                format!("`{name}` is a new server, which the clients do not use."),
                "",
            );
            return Ok(node);
        };

        self.rehearsal.assume(
            Topic::Script,
            "The check assumes that the new container has the network and the address of the old one.",
            "",
        );
        // A simulated node cannot change which of its settings are restored at every start.
        if spec.restored != self.rehearsal.world.spec(node).restored
            && (self.rehearsal.mentions("rewrite") || self.rehearsal.mentions("REWRITE"))
        {
            self.rehearsal.doubt(
                self.rehearsal.line,
                "What `CONFIG REWRITE` saves in the new container is not simulated.",
            );
        }

        stored::adopt(&mut conf);
        self.set_container_limits(node, spec)?;
        self.rehearsal.act(Op::WriteConf { node: self.rehearsal.name(node), conf }).map(|_| node)
    }

    /// Applies the memory limit and the restart policy of a node's new container, which runs on the same host.
    pub(in crate::tools) fn set_container_limits(&mut self, node: NodeId, spec: &NodeSpec) -> Run<()> {
        let name = self.rehearsal.name(node);
        let mut machine = spec.machine;
        if let Some(mut host) = vitrine_experiment::scale::machine(&self.rehearsal.world, node).host {
            host.limit_bytes = machine.host.and_then(|it| it.limit_bytes);
            machine.host = Some(host);
        }
        for part in [MachinePart::Host, MachinePart::Supervisor] {
            self.rehearsal
                .act(Op::SetMachine { node: name.clone(), change: MachineChange::to(part, &machine) })?;
        }
        Ok(())
    }
}
