//! Simulates a runbook's edits of a container's redis.conf, whose effect depends on how the file is mounted.
//!
//! `Storage` says where the file is: mounted alone (`File`), in a mounted `Folder` or `Volume`, generated at
//! each start (`Template`), or in the container's writable `Layer`. An edit in the layer is lost when the
//! container is recreated.
//!
//! `sed -i` replaces a file with a new inode. If only that file is mounted, this fails inside the container.
//! On the host it succeeds, but the running container keeps the old file.

use crate::shell::output;
use crate::tools::parts::{Disks, FilePrograms, Paths};
use crate::words::clipped;
use crate::workspace::files::{FileContent, Process};
use crate::workspace::location::{FileKey, HOME, Location, absolute};
use vitrine_core::sim::marks;
use vitrine_core::sim::model::{ConfMount, Op, Restored, Storage};
use vitrine_machine::docker::host_path;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::Run;
use vitrine_shell::errno::{BUSY, READ_ONLY};

const MOUNT_IT: &str = "Mount the file's folder from the host, and edit the file there.";

/// Returns whether a path in a container may be that of its server's file.
fn is_own_path(mount: &ConfMount, path: &str) -> bool {
    mount.path.is_empty() || mount.path == path || mount.path.ends_with(&format!("/{path}"))
}

impl Paths<'_> {
    /// Refuses a container's view of a mounted file that was replaced on the host. Docker mounts it again at a start.
    pub(in crate::tools) fn refuse_old_inode(&self, location: &Location, node: NodeId) -> Result<(), String> {
        let pid = self.rehearsal.world.node_entry(node).map(|entry| entry.pid);
        if location.is_in_container()
            && pid.is_some_and(|pid| self.files.old_inodes.contains(&Process { node, pid }))
        {
            Err(format!(
                "The container still sees the old `{}`, because the mounted file was replaced on the host. Restart the container first.",
                clipped(&location.path, 1)
            ))
        } else {
            Ok(())
        }
    }

    /// Returns the known text files at or below a path of the host, each with the rest of its path.
    pub(in crate::tools) fn host_texts(&self, path: &str) -> Vec<(String, String)> {
        let world = &self.rehearsal.world;
        let confs = (0..).zip(&world.deployment().nodes).filter_map(|(node, spec)| {
            let conf_mount = spec
                .container
                .conf
                .as_ref()
                .filter(|it| matches!(it.storage, Storage::File | Storage::Folder))?;
            let conf = world.source_conf(node);
            let mut lines: Vec<&str> = conf.lines().filter(|line| !line.starts_with('#')).collect();
            // The simulated file ends with the container's arguments.
            for name in spec.restored.iter().filter_map(Restored::directive) {
                lines.remove(lines.iter().rposition(|line| line.split(' ').next() == Some(name))?);
            }
            Some((host_path(&spec.container.mounts, &conf_mount.path)?, lines.join("\n") + "\n"))
        });

        let written = self.files.created.iter().filter_map(|(FileKey { path, .. }, file)| match file {
            FileContent::Text(text) => Some((absolute(path), text.clone())),
            _ => None,
        });

        let below = confs.chain(written).filter_map(|(file_path, text)| {
            Some((file_path.strip_prefix(&absolute(path))?.to_owned(), text))
        });
        below.filter(|it| it.0.is_empty() || it.0.starts_with('/')).collect()
    }
}

impl Disks<'_> {
    /// Refuses a write that does not reach a container's server, and reports one that may not last.
    pub(in crate::tools) fn check_conf_write(&mut self, location: &Location, node: NodeId) -> Run<()> {
        self.paths().refuse_old_inode(location, node)?;
        let name = self.rehearsal.name(node);
        let is_inside = location.is_in_container();
        let Some(mount) = self.rehearsal.container(node).conf.clone() else {
            if is_inside {
                self.rehearsal.mark_unchecked(
                    "Whether a container can change its configuration file, and keeps the change, depends on its mounts. Open your Compose file first, or edit the file on the host.",
                );
            }
            return Ok(());
        };

        // The folder of the project is unknown, so only the end of the path must match.
        let source = host_path(&self.rehearsal.container(node).mounts, &mount.path).unwrap_or_default();
        let why = match (mount.storage, is_inside) {
            (Storage::File | Storage::Folder, false)
                if !absolute(&location.path).ends_with(source.trim_start_matches(HOME)) =>
            {
                format!("mounts {}", source.replacen(HOME, ".", 1))
            }
            (Storage::Nowhere, _) => "reads no configuration file that an edit can change".into(),
            (Storage::Template, true) => "generates its configuration file at every start".into(),
            (Storage::Volume | Storage::Layer, false) => {
                "does not read its configuration from the host".into()
            }
            (_, true) if !is_own_path(&mount, &location.path) => format!("reads {}", mount.path),
            (_, true) if mount.is_read_only => "cannot write its configuration file".into(),
            (Storage::Layer, true) => {
                let text = format!(
                    "{name} loses this edit when its container is recreated, because the file is not mounted."
                );
                self.rehearsal.add_finding(Level::Warning, Topic::Config, text, MOUNT_IT);
                return Ok(());
            }
            _ => {
                if mount.is_shared {
                    self.rehearsal.mark_unchecked(&format!(
                        "Other containers mount the same file, but the edit is simulated only for {name}. Mount a separate file in each container."
                    ));
                }
                return Ok(());
            }
        };
        Err(format!("This edit does not reach {name}, which {why}. {MOUNT_IT}").into())
    }

    /// Discards what containers have written to a configuration file in their own layer, as recreating them does.
    pub(in crate::tools) fn discard_conf_edits(&mut self, nodes: &[NodeId]) -> Run<()> {
        for &node in nodes {
            let world = &self.rehearsal.world;
            if world.spec(node).container.conf.as_ref().is_none_or(|mount| mount.storage != Storage::Layer) {
                continue;
            }
            let conf = marks::strip(&world.first_conf(node));
            if marks::strip(&world.source_conf(node)).trim_end() == conf.trim_end() {
                continue;
            }

            let level = self.rehearsal.judge.edits.remove(&node).map_or(Level::Warning, |_| Level::Error);
            let name = self.rehearsal.name(node);
            let text = format!(
                "The new container of {name} has the image's configuration file, without the changes to it."
            );
            self.rehearsal.add_finding(level, Topic::Config, text, MOUNT_IT);
            self.rehearsal.act(Op::WriteConf { node: name, conf })?;
        }
        Ok(())
    }
}

impl FilePrograms<'_> {
    /// Handles a program that replaces a file instead of writing into it. Returns its status if that fails.
    pub(in crate::tools) fn replace_conf(
        &mut self,
        program: &str,
        location: &Location,
        status: i32,
    ) -> Run<Option<i32>> {
        let Some(node) = location.is_conf().then(|| self.paths().node_of(location)).transpose()? else {
            return Ok(None);
        };
        let Some(mount) = self.rehearsal.container(node).conf.clone() else { return Ok(None) };

        if !location.is_in_container() {
            let entry = self.rehearsal.world.node_entry(node).filter(|it| it.process.has_process());
            self.files.old_inodes.extend(
                entry.filter(|_| mount.storage == Storage::File).map(|it| Process { node, pid: it.pid }),
            );
            return Ok(None);
        }

        let why = match mount.storage {
            _ if !is_own_path(&mount, &location.path) => return Ok(None),
            _ if mount.is_read_only => READ_ONLY,
            Storage::File => BUSY,
            _ => return Ok(None),
        };
        let text = format!("{program}: cannot replace {}: {why}", clipped(&location.path, 1));
        let advice =
            "A container cannot replace a file that is read-only or mounted by itself. Edit it on the host.";
        output::fail(self.state, self.rehearsal, text, advice, status).map(Some)
    }
}
