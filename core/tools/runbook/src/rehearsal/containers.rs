//! Looks up and removes the Docker containers of a `Rehearsal`, which is one run of a runbook.

use super::Rehearsal;
use crate::words::names;
use vitrine_core::sim::model::{Container, Op};
use vitrine_report::NodeId;
use vitrine_shell::Run;

impl Rehearsal {
    /// Returns a node's container: the one that `docker run` created, or else that of the setup.
    pub fn container(&self, node: NodeId) -> &Container {
        self.containers.created.get(&node).unwrap_or(&self.world.spec(node).container)
    }

    /// Returns the nodes that have not been removed, and whose containers satisfy `fits`.
    pub fn containers_where(&self, fits: impl Fn(&Container) -> bool) -> Vec<NodeId> {
        self.world.present_nodes().iter().map(|it| it.0).filter(|&node| fits(self.container(node))).collect()
    }

    /// Returns true if the data directory of every node's container is known.
    pub fn knows_containers(&self) -> bool {
        self.containers_where(|it| it.data_dir.is_none()).is_empty()
    }

    /// Lists the names of the containers for a message, if the user's files describe them all.
    pub fn container_names(&self) -> Option<String> {
        let name_of = |node| self.container(node).name.clone().unwrap_or_else(|| self.name(node));
        let all = Vec::from_iter(self.containers_where(|_| true).into_iter().map(name_of));
        (self.knows_containers() && !all.is_empty()).then(|| names(&all))
    }

    /// Removes the scratch servers (those that the runbook started, for example to test a backup), so that
    /// the final state and the audit cover only the setup. One that has replicas stays.
    pub fn remove_scratch_servers(&mut self) -> Run<()> {
        for node in self.containers.scratch.clone() {
            let has_replicas =
                self.world.present_nodes().iter().any(|it| self.world.master_followed_by(it.0) == Some(node));
            if !has_replicas && !self.world.is_removed(node) {
                self.act(Op::RemoveNode { node: self.name(node) })?;
            }
        }
        Ok(())
    }
}
