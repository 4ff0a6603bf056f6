//! Stops and removes the terminal's containers.
//!
//! A container's server is a node of the simulation, which gets the signals. A container without a server only
//! changes its status.

use super::container::Container;
use crate::shell::Shell;
use vitrine_core::sim::model::Op;
use vitrine_machine::docker::Status;
use vitrine_machine::processes::{self, Grace};
use vitrine_shell::Run;
use vitrine_shell::programs::signal::Signal;

impl Shell {
    /// Applies a signal to a container that runs no server.
    pub(super) fn signal_idle(&self, container: &Container, signal: Signal) {
        let status = match signal {
            _ if !self.status_of(container).is_up() => return,
            Signal::Null | Signal::Hup => return,
            Signal::Stop => Status::Paused,
            Signal::Cont => Status::Running,
            Signal::Kill => Status::Exited(signal.exit_status()),
            Signal::Int | Signal::Term => Status::Exited(0),
        };
        self.record(container, status);
    }

    /// Shuts a container down, and kills it if it has not exited within the grace period.
    pub(super) async fn stop_container(&mut self, container: &Container, grace: Grace) -> Run<()> {
        match self.server_in(container) {
            Some(server) => processes::stop(self, &[server.index], grace).await?,
            None => self.signal_idle(container, Signal::Term),
        }
        Ok(())
    }

    /// Removes a container's node and record. Its files become drafts, for the next container to load.
    pub(super) fn release_container(&self, container: &Container) -> Run<()> {
        if let Some(server) = self.server_in(container) {
            self.keep_files(&server)?;
        }
        self.forget_container(container)
    }

    fn forget_container(&self, container: &Container) -> Run<()> {
        if let Some(server) = self.server_in(container) {
            self.apply(Op::RemoveNode { node: server.name() })?;
        }
        self.workspace.borrow_mut().docker.containers.remove(&container.name);
        Ok(())
    }

    /// Removes a container, and those of its files that are in no mount.
    pub(super) fn remove_container(&self, container: &Container) -> Run<()> {
        if container.mounts.is_empty() {
            self.forget_container(container)?;
        } else {
            self.release_container(container)?;
        }
        self.remove(&container.layer())
    }

    /// Removes the containers with `--rm` that have exited.
    pub(super) fn remove_finished(&self) -> Run<()> {
        let is_finished =
            |it: &&Container| it.is_ephemeral && matches!(self.status_of(it), Status::Exited(_));
        self.containers().iter().filter(is_finished).try_for_each(|it| self.remove_container(it))
    }

    /// Returns the output of a container's command, and then its server's log.
    pub(super) fn container_log(&self, container: &Container) -> String {
        let output =
            self.workspace.borrow().docker.containers.get(&container.name).map(|it| it.output.clone());
        let mut log = output.unwrap_or_default();
        log.extend(self.server_in(container).map(|server| self.log(&server, None)));
        log
    }
}
