//! Starts servers, and simulates the commands that act on a whole machine, such as `reboot`, `ps` and `apt`.
//!
//! Each command finds its nodes, applies simulator actions to them, and returns an exit status. A
//! *supervisor* is what restarts a server, such as systemd or Docker. `begin_step` makes the current line
//! responsible for what follows.

use crate::script::packages::PackageChange;
use crate::shell::Shell;
use crate::tools::docker::volumes::data_mount;
use crate::tools::parts::Servers;
use crate::words::time;
use crate::workspace::hosts::has_process;
use vitrine_core::sim::machine::RestartPolicy;
use vitrine_core::sim::model::{FaultKind, MountSource, Op};
use vitrine_core::sim::world::World;
use vitrine_machine::processes::{self, Grace, PsFormat, SYSTEMD_TIMEOUT_US, stop};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US, node_ids};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// How long a machine is off when it reboots, in microseconds.
const REBOOT_US: u64 = 30 * SECOND_US;
/// How long systemd waits for a stop before SIGKILL, in microseconds.
const PACKAGE_STOP_US: u64 = 90 * SECOND_US;

/// How long a command that starts a server blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Until {
    Started,
    Loaded,
}

impl Servers<'_> {
    /// Starts the nodes that are not running. With [`Until::Loaded`], blocks until they have loaded their data, as
    /// systemd does.
    pub(in crate::tools) async fn start(&mut self, nodes: &[NodeId], until: Until) -> Run {
        self.rehearsal.begin_step();
        for &node in nodes {
            let name = self.rehearsal.name(node);
            if has_process(&self.rehearsal.world, node) {
                self.rehearsal.record_output(&format!("{name} is already running."), 1);
            } else {
                // A tmpfs mount is empty at each start (https://docs.docker.com/engine/storage/tmpfs/).
                if data_mount(self.rehearsal.container(node))
                    .is_some_and(|it| it.source == MountSource::Memory)
                {
                    self.disks().remove_data(node)?;
                }
                self.rehearsal.containers.removed.remove(&node);
                self.disks().check_dir_change(node);
                self.disks().record_start(node);
                self.rehearsal.check_directives(node);
                self.kernel().release_huge_pages(node)?;
                self.rehearsal.act(Op::Start { node: name })?;
            }
        }

        self.rehearsal.advance(crate::tools::START_US).await?;
        let is_loaded = |world: &World| {
            nodes.iter().filter_map(|&node| world.node_at(node)).all(|server| !server.status().loading)
        };
        let waits = until == Until::Loaded;
        if !self.rehearsal.wait_until(if waits { SYSTEMD_TIMEOUT_US } else { 0 }, is_loaded).await? && waits {
            let text = format!(
                "The server needs more than {} to load, which is systemd's default limit.",
                time(SYSTEMD_TIMEOUT_US)
            );
            let advice = "The check assumes `TimeoutStartSec=infinity` in the unit. Without it, systemd kills the server.";
            self.rehearsal.add_finding(Level::Warning, Topic::Process, text, advice);
            self.rehearsal.wait_until(self.rehearsal.work_us(), is_loaded).await?;
        }

        self.rehearsal.observe();
        Ok(i32::from(!nodes.iter().all(|&node| has_process(&self.rehearsal.world, node))))
    }
}

impl Shell {
    /// Shuts down a machine's servers cleanly, and then powers it off. After a reboot they start
    /// automatically, unless their supervisors leave them down.
    pub(in crate::tools) async fn power_off_or_reboot(&mut self, name: &str, args: &[String]) -> Run {
        let nodes = self.machines().current_machine(name)?.nodes;
        let is_reboot = name == "reboot" || Options::of(args, "").has("r");
        if is_reboot && nodes.iter().any(|&node| self.software().lacks_package(node, "")) {
            return Err("A reboot after the server's package was removed is not simulated. Install and start the new server first.".into());
        }

        stop(self, &nodes, Grace::Usual(SYSTEMD_TIMEOUT_US)).await?;
        let supervisor =
            |&node: &NodeId| vitrine_experiment::scale::machine(&self.rehearsal.world, node).supervisor;
        let after_boot = if nodes.iter().filter_map(supervisor).all(|it| it.restart == RestartPolicy::Always)
        {
            "starts its servers"
        } else {
            "starts no container that lacks `restart: always` or `unless-stopped`"
        };

        for node in nodes {
            let node = self.rehearsal.name(node);
            self.rehearsal.act(Op::SyncDisk { node: node.clone() })?;
            let power_loss = FaultKind::PowerLoss { node: node.clone(), unsynced: Default::default() };
            self.rehearsal.act(if is_reboot { power_loss.lasting(REBOOT_US) } else { power_loss.now() })?;
            // An active stop fault would keep the server down when the power returns.
            for stop in self.rehearsal.world.faults() {
                if matches!(&stop.fault, FaultKind::Shutdown { node: stopped } | FaultKind::Kill { node: stopped } if *stopped == node)
                {
                    self.rehearsal.act(Op::EndFault { fault: stop.number })?;
                }
            }
        }

        self.kernel().reset_kernels()?;
        self.rehearsal.observe();
        if is_reboot {
            self.rehearsal.record_output(
                &format!("The machine is down for {}, and then {after_boot}.", time(REBOOT_US)),
                1,
            );
        }
        // The shutdown closes the ssh session.
        if let Some(scope) = self.login_scopes.pop() {
            self.scope = scope;
        }
        Ok(0)
    }

    /// Runs `ps` on the current machine. Outside any, it lists all servers.
    pub(in crate::tools) fn ps(&mut self, args: &[String]) -> Run {
        let format = PsFormat::parse(args)?;
        if !format.has_daemons {
            return Err(
                "This form of `ps` is not supported here. Write a simpler one, such as `ps aux`.".into()
            );
        }
        let nodes = match &self.scope.place {
            Some(place) => place.nodes.clone(),
            None => node_ids(&self.rehearsal.world).collect(),
        };
        processes::ps(self, &format, &nodes)
    }

    /// Installs, upgrades or removes the package of a server. Its scripts restart or stop the server.
    pub(in crate::tools) async fn change_package(
        &mut self,
        name: &str,
        args: &[String],
        change: PackageChange,
    ) -> Run {
        let mut nodes = self.installer().begin_package_change(name, args, &change)?;
        let installed = nodes.clone();
        let world = &self.rehearsal.world;
        // An RPM restarts only running servers. Debian's package also starts stopped ones.
        nodes.retain(|&node| name.starts_with("apt") || has_process(world, node));
        stop(self, &nodes, Grace::Usual(PACKAGE_STOP_US)).await?;
        if change.removes {
            return Ok(0);
        }

        let names_version = self.installer().install_package(&installed, change.release)?;
        if nodes.is_empty() || change.swaps {
            return Ok(0);
        }
        let mut text = format!("`{name}` restarts the server when it upgrades the package.");
        let mut advice = "";
        if !names_version {
            text += " The check assumes an upgrade, and keeps the version.";
            advice = "To check the new version too, name it, as in `redis-server=6:8.8.0` or `redis-8.8.0`.";
        }
        self.rehearsal.assume(Topic::Process, text, advice);
        self.servers().start(&nodes, Until::Loaded).await
    }
}
