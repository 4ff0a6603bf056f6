//! Simulates what happens to a server's data when a runbook removes a container or a volume
//! (<https://docs.docker.com/engine/storage/volumes/>).
//!
//! Data in a named volume or a host folder survives its container, and data in the container's writable layer
//! does not. Compose prefixes volume names with the project's name, which scripts often overlook.

use crate::tools::parts::{Disks, Machines, Paths};
use crate::words::clipped;
use crate::workspace::location::{FileKey, is_data_name};
use vitrine_core::sim::model::{Container, Mount, MountSource};
use vitrine_machine::docker::volume_path;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::Run;

pub const UNKNOWN_MOUNTS: &str = "Whether the data survives depends on volumes that the check does not know. Open your Compose file first.";

pub fn data_mount(container: &Container) -> Option<&Mount> {
    Some(Mount::find(&container.mounts, container.data_dir.as_ref()?)?.0)
}

/// What happens to the anonymous volumes of a discarded container.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum AnonymousVolumes {
    Kept,
    Lost,
}

impl Machines<'_> {
    /// Translates a volume name in the runbook to the setup's name for it. If the project's name is unknown,
    /// the setup's name lacks Compose's prefix, so the user is asked for the real one.
    pub(in crate::tools) fn volume_named(&self, name: &str) -> Run<String> {
        let containers = self.rehearsal.world.deployment().nodes.iter().map(|it| &it.container);
        for mount in containers.filter(|it| it.project.is_none()).flat_map(|it| &it.mounts) {
            let MountSource::Volume(declared_name) = &mount.source else { continue };
            if name.ends_with(declared_name.as_str()) {
                let input = format!("volume {declared_name}");
                let real =
                    self.rehearsal.stand_in(&input, "its name in docker volume ls").ok_or_else(|| {
                        self.rehearsal.request_input(format!(
                            "The project's name is unknown, and so is the real name of `{input}`. Pass `{}`.",
                            self.rehearsal.advise_option(&input, "NAME")
                        ))
                    })?;
                return Ok(if real == name { declared_name.clone() } else { format!("{name} (new)") });
            }
        }
        Ok(name.to_owned())
    }

    /// Returns the nodes whose containers mount a volume, or did until they were removed.
    pub(super) fn nodes_with_volume(&self, name: &str) -> Run<Vec<NodeId>> {
        if !self.rehearsal.knows_containers() {
            return Err(UNKNOWN_MOUNTS.into());
        }
        let source = MountSource::Volume(self.volume_named(name)?);
        Ok(self.rehearsal.containers_where(|it| it.mounts.iter().any(|it| it.source == source)))
    }
}

impl Paths<'_> {
    /// Returns whether a dump or an AOF is mounted apart from the rest of the data folder.
    pub(in crate::tools) fn mounts_data_file(&self, node: NodeId, container: &Container) -> bool {
        let folder = format!("{}/", container.data_dir.as_deref().unwrap_or_default());
        let mut names = container.mounts.iter().filter_map(|it| it.target.strip_prefix(&folder));
        names.any(|name| is_data_name(name, &self.config_of(node)))
    }
}

impl Disks<'_> {
    /// Reports a mount whose name lacks the project's prefix. Docker creates an empty volume for it.
    pub(in crate::tools) fn check_volume_names(&mut self, mounts: &[Mount]) {
        for mount in mounts {
            let MountSource::Volume(name) = &mount.source else { continue };
            let meant = self.rehearsal.world.deployment().nodes.iter().find_map(|node| {
                let full = format!("{}_{name}", node.container.project.as_ref()?);
                (data_mount(&node.container)?.source == MountSource::Volume(full.clone())).then_some(full)
            });
            if let Some(full) = meant {
                let text =
                    format!("`{name}` is a new, empty volume. Compose has named the server's `{full}`.");
                self.rehearsal.add_finding(
                    Level::Error,
                    Topic::Script,
                    text,
                    "Use the name in `docker volume ls`.",
                );
            }
        }
    }

    /// Discards the writable layers of stopped containers. Only `compose up` keeps their anonymous volumes
    /// (<https://docs.docker.com/reference/cli/docker/compose/up/>).
    pub(in crate::tools) fn discard_containers(
        &mut self,
        nodes: &[NodeId],
        anonymous: AnonymousVolumes,
    ) -> Run<()> {
        let keeps_anonymous = anonymous == AnonymousVolumes::Kept;
        for &node in nodes {
            let container = self.rehearsal.container(node).clone();
            let survives = |mount: &Mount| keeps_anonymous || mount.source != MountSource::Anonymous;
            if container.data_dir.is_none() && keeps_anonymous {
                self.rehearsal.assume(
                    Topic::Script,
                    "The check assumes that a volume keeps the files of a recreated container.",
                    "",
                );
                continue;
            } else if container.data_dir.is_none() || self.paths().mounts_data_file(node, &container) {
                return Err(UNKNOWN_MOUNTS.into());
            } else if !data_mount(&container).is_some_and(survives) {
                self.remove_data(node)?;
            }

            self.files.created.retain(|FileKey { machine, path }, _| {
                *machine != Some(node)
                    || Mount::find(&container.mounts, path).is_some_and(|it| survives(it.0))
            });
        }
        self.rehearsal.containers.removed.extend(nodes.iter().copied());
        self.discard_conf_edits(nodes)
    }

    /// Removes the data volumes for `compose down -v`, which spares external ones
    /// (<https://docs.docker.com/reference/cli/docker/compose/down/>).
    pub(in crate::tools) fn remove_project_volumes(&mut self, nodes: &[NodeId]) -> Run<()> {
        for &node in nodes {
            let container = self.rehearsal.container(node);
            let Some(MountSource::Volume(name)) = data_mount(container).map(|it| &it.source) else {
                continue;
            };
            if !container.project.as_ref().is_some_and(|project| name.starts_with(&format!("{project}_"))) {
                return Err(format!("It is not known whether the volume `{name}` is external. If not, this line means `:wipe NODE`.").into());
            }
            self.remove_data(node)?;
        }
        Ok(())
    }

    /// Removes a volume. If it has a server's data, that server loses its files.
    pub(super) fn remove_volume(&mut self, name: &str) -> Run<()> {
        let nodes = self.machines().nodes_with_volume(name)?;
        let source = MountSource::Volume(self.machines().volume_named(name)?);
        for &node in &nodes {
            if data_mount(self.rehearsal.container(node)).is_some_and(|it| it.source == source) {
                self.remove_data(node)?;
            }
        }
        self.remove_created(&self.paths().location(&volume_path(name)))?;

        if nodes.is_empty() {
            self.rehearsal.note_unknown(name);
            return Err(format!("No server uses the volume `{}`. Check its name.", clipped(name, 1)).into());
        }
        Ok(())
    }
}
