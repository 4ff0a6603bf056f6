//! Simulates package managers such as `apt` and `dnf` in a runbook, and catches system programs that affect a
//! server in a way that is not simulated.
//!
//! `begin_package_change` applies what `script::packages` has parsed, before `Shell::change_package` restarts the
//! servers. `refuse_hidden_effect` catches commands such as `umount` on a data folder, which must not
//! pass as harmless. A *product* is Redis or Valkey. The *tools* package has redis-cli.

use crate::script::packages::{PackageChange, package_change, purges, removes_unnamed};
use crate::shell::output;
use crate::tools::parts::{Installer, Servers, Software};
use crate::words::clipped;
use crate::workspace::hosts::Place;
use crate::workspace::upgrades::Package;
use vitrine_import::word_list::is_in;
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

const PURGE_NOT_SIMULATED: &str = "A purge deletes the server's configuration, and with the tools package its data, which is not simulated. Use `remove` without `--purge`, or purge after the other product has started.";
const NEW_CONF_NOT_SIMULATED: &str = "This replaces the server's configuration with the package's default, which is not simulated. Use `--force-confold`.";

impl Software<'_> {
    fn starts_of(&self, node: NodeId) -> u32 {
        self.rehearsal.world.node_entry(node).map_or(0, |entry| entry.starts)
    }

    /// Returns whether a node's package was removed: that of the product in `name`, or else of its own.
    pub(super) fn lacks_package(&self, node: NodeId, name: &str) -> bool {
        let upgrades = self.upgrades;
        let runs_valkey = self.installed_release(node).is_valkey;
        let is_valkey = name.contains("valkey") || (runs_valkey && !name.contains("redis"));
        // If the node has started since the removal, as by `:restart`, assume that its server was installed
        // in another way.
        upgrades.absent.get(&Package { node, is_valkey }).is_some_and(|&starts| {
            starts == self.starts_of(node)
                || runs_valkey != is_valkey
                || upgrades.packaged.contains_key(&node)
        })
    }
}

impl Installer<'_> {
    /// Returns the nodes whose package a command changes, and records what it removes or installs beside them.
    pub(super) fn begin_package_change(
        &mut self,
        name: &str,
        args: &[String],
        change: &PackageChange,
    ) -> Run<Vec<NodeId>> {
        if change.is_unknown {
            return Err(format!(
                "It is not known which version this `{name}` installs. Name it, as in `apt install redis-server=6:8.8.0` or `dnf install redis-7.2.4`, or write `:restart NODE as VERSION`."
            ).into());
        }
        if let Some(release) = change.release.filter(|_| change.removes && !change.is_tools) {
            self.upgrades.uninstalled.insert(release.product().to_ascii_lowercase());
        }

        // Narrow the machine's nodes down to those that this package affects.
        let mut nodes = self.machines().current_machine(name)?.nodes;
        let world = &self.rehearsal.world;
        nodes.retain(|&node| world.program_of(node).is_some_and(|kind| change.programs.contains(&kind)));
        if change.is_tools {
            // The tools may be installed only as a client for a container, or for the other product.
            nodes.retain(|&node| {
                world.spec(node).container.image.is_none()
                    && change
                        .release
                        .is_none_or(|it| it.is_valkey == self.software().installed_release(node).is_valkey)
            });
        }
        self.track_removals(&mut nodes, change);
        if let Some(release) = change.release.filter(|_| !change.migrates) {
            self.leave_other_product(&mut nodes, release, change.removes);
        }

        let forces = |what: &str| {
            args.iter().any(|arg| arg.contains(what))
                || self.scope.environment("DPKG_FORCE").is_some_and(|it| it.contains(what))
        };
        // With `confdef`, dpkg keeps a modified file.
        let replaces_conf =
            !change.removes && (forces("force-all") || (forces("confnew") && !forces("confdef")));
        if !nodes.is_empty() && (change.purges || replaces_conf) {
            self.rehearsal.mark_unchecked(if change.purges {
                PURGE_NOT_SIMULATED
            } else {
                NEW_CONF_NOT_SIMULATED
            });
        }
        Ok(nodes)
    }

    /// Records which nodes lose or regain their package. An upgrade skips those that remain without it.
    fn track_removals(&mut self, nodes: &mut Vec<NodeId>, change: &PackageChange) {
        nodes.retain(|&node| {
            let is_added = self.rehearsal.world.program_of(node).is_some_and(|it| change.adds.contains(&it));
            let named = change.release.filter(|_| !change.migrates).map(|it| it.is_valkey);
            let starts = self.software().starts_of(node);
            for is_valkey in [false, true].into_iter().filter(|&it| named.is_none_or(|named| named == it)) {
                if change.removes {
                    self.upgrades.absent.insert(Package { node, is_valkey }, starts);
                } else if is_added {
                    self.upgrades.absent.remove(&Package { node, is_valkey });
                }
            }
            change.removes || is_added || !self.software().lacks_package(node, "")
        });
    }
}

impl Servers<'_> {
    /// Fails the start of a unit or a program whose package was removed.
    pub(super) fn fail_if_removed(&mut self, nodes: &[NodeId], name: &str, status: i32) -> Option<Run> {
        let node = *nodes.iter().find(|&&node| self.software().lacks_package(node, name))?;
        let text = format!(
            "`{}` cannot start on {}, because its package was removed.",
            clipped(name, 1),
            self.rehearsal.name(node)
        );
        let advice = "Install the package first. For a server that is installed another way, write `:restart NODE as VERSION`.";
        Some(output::fail(self.state, self.rehearsal, text, advice, status))
    }

    /// Refuses a program that usually leaves the servers alone, if these arguments affect one in a way that is not simulated.
    pub(super) fn refuse_hidden_effect(&self, name: &str, args: &[String]) -> Run<()> {
        let rest = Options::of(args, "t o").rest;
        let (first, others) =
            rest.split_first().map_or(("", &[][..]), |(first, others)| (first.as_str(), others));
        let is_server = |text: &String| {
            is_in(
                "redis valkey",
                text.trim_start_matches("/var/lib/")
                    .split(['-', '_', '@', '.', '/'])
                    .next()
                    .unwrap_or_default(),
            )
        };
        let is_data = |path: &String| {
            let at = self.paths().location(path);
            self.paths().data_at(&at) != Ok(None)
                || (!at.is_conf() && self.paths().refuse_around_data(&at).is_err())
        };

        // Once the server's package is gone, `autopurge` also purges the tools.
        let lacks_package =
            |place: Place| place.nodes.iter().any(|&node| self.software().lacks_package(node, ""));
        if name.starts_with("apt")
            && purges(args)
            && removes_unnamed(args)
            && package_change(name, args).is_none()
            && self.machines().current_machine(name).is_ok_and(lacks_package)
        {
            return Err(PURGE_NOT_SIMULATED.into());
        }

        let instead = match name {
            "apk" if first != "update" && others.iter().any(is_server) => {
                "Write what happens to the server, such as `:restart NODE`"
            }
            "apt" | "apt-get" | "yum" | "dnf" if others.iter().any(|package| is_runtime(package)) => {
                "Write what happens to the server, such as `:restart NODE`"
            }
            "chmod"
                if others.iter().any(|path| self.paths().location(path).is_conf())
                    && removes_read_access(first, args) =>
            {
                return Err("A configuration that the server cannot read is not simulated. Keep it readable for the server.".into());
            }
            "mount" | "umount" if rest.iter().any(is_data) || (name == "umount" && rest.is_empty()) => {
                "If the directory is empty afterwards, write `:wipe NODE`"
            }
            "chown" if others.iter().any(is_data) && !is_server_user(first) => {
                "If the server can no longer write there, write `:disk-readonly NODE`"
            }
            "chmod" if others.iter().any(is_data) && removes_write_access(first, args) => {
                "If the server can no longer write there, write `:disk-readonly NODE`"
            }
            "systemctl" if first == "mask" && others.iter().any(is_server) => {
                "Stop and start the unit where that matters"
            }
            "systemctl"
                if first == "disable"
                    && others.iter().any(is_server)
                    && self.rehearsal.mentions("reboot") =>
            {
                "Stop the unit after the reboot"
            }
            _ => return Ok(()),
        };
        let command = clipped(&format!("{name} {}", args.join(" ")), 1);
        Err(format!("The effect of `{command}` on the server is not simulated. {instead}.").into())
    }
}

/// Returns whether a package is a container runtime, so that changing it can restart containers.
fn is_runtime(package: &str) -> bool {
    is_in("docker docker.io docker-ce containerd containerd.io", package)
}

/// Returns whether a mode of `chmod` keeps the owner from reading.
fn removes_read_access(mode: &str, args: &[String]) -> bool {
    let symbolic = |arg: &String| ["-r", "a-r", "u-r", "ugo-r"].iter().any(|start| arg.starts_with(start));
    u32::from_str_radix(mode, 8).is_ok_and(|mode| mode & 0o400 == 0) || args.iter().any(symbolic)
}

/// Returns whether the owner in `chown` is one that the packages or images of Redis run as.
fn is_server_user(owner: &str) -> bool {
    is_in("redis valkey 999 1001", owner.split([':', '.']).next().unwrap_or(owner))
}

/// Returns whether a mode of `chmod` keeps the owner from writing.
fn removes_write_access(mode: &str, args: &[String]) -> bool {
    let symbolic = |arg: &String| ["-w", "a-w", "u-w", "ugo-w"].iter().any(|start| arg.starts_with(start));
    u32::from_str_radix(mode, 8).is_ok_and(|mode| mode & 0o600 != 0o600) || args.iter().any(symbolic)
}
