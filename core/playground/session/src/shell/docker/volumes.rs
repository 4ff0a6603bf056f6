//! The terminal's named volumes, which are folders in its file tree.

use super::container::Container;
use crate::shell::Shell;
use crate::shell::files::relative;
use vitrine_import::path::{is_within, join};
use vitrine_machine::docker::{VOLUMES, volume_path};
use vitrine_shell::Run;

impl Shell {
    pub(super) fn volumes(&self) -> Vec<String> {
        let folders = self.folders();
        let names = folders.iter().filter_map(|path| relative(path, VOLUMES)?.strip_suffix("/_data"));
        names.map(String::from).collect()
    }

    pub(super) fn create_volumes(&self, container: &Container) -> Run<()> {
        let mut volumes = container.mounts.iter().filter(|mount| is_within(&mount.source, VOLUMES));
        volumes.try_for_each(|mount| self.make_folder(&mount.source))
    }

    /// Returns the name of a container that mounts a volume.
    pub(super) fn user_of_volume(&self, name: &str) -> Option<String> {
        let path = volume_path(name);
        let user =
            self.containers().into_iter().find(|it| it.mounts.iter().any(|mount| mount.source == path));
        user.map(|container| container.name)
    }

    /// Returns false if there is no such volume.
    pub(super) fn remove_volume(&self, name: &str) -> Run<bool> {
        if self.volumes().iter().all(|other| other != name) {
            return Ok(false);
        }
        self.remove(&join(VOLUMES, name)).map(|()| true)
    }
}
