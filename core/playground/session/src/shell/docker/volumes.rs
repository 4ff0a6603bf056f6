//! Mounts, docker volume and docker cp.
//!
//! The page's terminal simulates these on its own file tree. A named volume is a folder under `VOLUMES`, and
//! a `Mount` maps a path in a container (`target`) to one on the host (`source`). Options are given as lists
//! of names: `"v volume"` means `-v` or `--volume`.

use super::container::{Container, Mount, VOLUMES, check_name, volume_path};
use crate::shell::Shell;
use crate::shell::files::relative;
use serde_json::json;
use vitrine_import::path::{is_within, join};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

impl Shell {
    /// Parses `--volumes-from`, `-v` and `--mount` of docker run.
    pub(super) fn mounts_of(&self, options: &Options<'_>) -> Run<Vec<Mount>> {
        let mut mounts = Vec::new();
        for name in options.values("volumes-from") {
            let other = self.container(name)?;
            // The image declares /data as a volume.
            mounts.push(Mount { source: other.host_path("/data"), target: "/data".into() });
            mounts.extend(other.mounts);
        }

        // An anonymous volume has no source, and needs no mount.
        for (source, rest) in options.values("v volume").filter_map(|volume| volume.split_once(':')) {
            mounts.push(self.mount(source, rest.split(':').next().unwrap_or(rest))?);
        }
        for fields in options.values("mount") {
            let field = |keys: &[&str]| {
                let found = fields.split(',').find_map(|it| keys.iter().find_map(|key| it.strip_prefix(key)));
                found.ok_or("This mount is not simulated. Use -v SOURCE:TARGET")
            };
            mounts.push(
                self.mount(field(&["source=", "src="])?, field(&["target=", "dst=", "destination="])?)?,
            );
        }
        Ok(mounts)
    }

    /// Returns the mount of a host path, or of a named volume if `source` is not a path.
    fn mount(&self, source: &str, target: &str) -> Run<Mount> {
        // A single letter is a Windows drive.
        if !target.starts_with('/') || source.len() == 1 && source.starts_with(char::is_alphabetic) {
            return Err(
                format!("Cannot mount {source}:{target}. Use Linux paths, such as -v ./data:/data").into()
            );
        }
        let source = match source.starts_with(['/', '.']) {
            true => self.absolute(source),
            false => check_name(source).map(|()| volume_path(source))?,
        };
        Ok(Mount { source, target: join("/", target) })
    }

    pub(super) fn create_volumes(&self, container: &Container) -> Run<()> {
        let mut volumes = container.mounts.iter().filter(|mount| is_within(&mount.source, VOLUMES));
        volumes.try_for_each(|mount| self.make_folder(&mount.source))
    }

    pub(super) fn docker_volume(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "name d driver format");
        options.only("docker volume", "name d driver format f force q quiet")?;
        let mut words = options.rest.iter().map(String::as_str).chain(options.value("name"));
        let verb = words.next().unwrap_or_default();
        let names: Vec<&str> = words.collect();
        if matches!(verb, "ls" | "list") {
            return self.list_volumes(&options);
        }
        if names.is_empty() || !matches!(verb, "create" | "inspect" | "rm" | "remove") {
            return Err("Type docker volume ls, or docker volume create, inspect or rm with a name.".into());
        }

        for name in names {
            check_name(name)?;
            let path = volume_path(name);
            match verb {
                "create" => self.make_folder(&path)?,
                _ if !self.is_folder(&path) => {
                    return Err(format!("No such volume: {name}. Type docker volume ls").into());
                }
                "inspect" => {
                    let volume =
                        json!({"Driver": "local", "Mountpoint": path, "Name": name, "Scope": "local"});
                    self.print_objects(vec![volume], options.value("format"))?;
                    continue;
                }
                _ => self.remove_volume(name)?,
            }
            self.print(&format!("{name}\n"))?;
        }
        Ok(0)
    }

    fn list_volumes(&mut self, options: &Options<'_>) -> Run {
        let folders = self.folders();
        let names = folders.iter().filter_map(|path| relative(path, VOLUMES)?.strip_suffix("/_data"));
        let rows = names.map(|name| json!({"Driver": "local", "Name": name})).collect();
        let template = if options.has("q quiet") { "{{.Name}}" } else { "table {{.Driver}}\t{{.Name}}" };
        self.print_objects(rows, options.value("format").or(Some(template)))
    }

    pub(super) fn remove_volume(&self, name: &str) -> Run<()> {
        check_name(name)?;
        let path = volume_path(name);
        match self.containers().iter().find(|it| it.mounts.iter().any(|mount| mount.source == path)) {
            Some(user) => Err(format!("The volume {name} is in use. Type docker rm -f {}", user.name).into()),
            None => self.remove(&join(VOLUMES, name)),
        }
    }

    pub(super) fn docker_cp(&mut self, args: &[String]) -> Run {
        let mut paths = Options::of(args, "").rest;
        for path in &mut paths {
            if let Some((name, inner)) = path.split_once(':') {
                // These endings decide whether a folder or its content is meant.
                let ending = ["/.", "/"].into_iter().find(|it| inner.ends_with(it)).unwrap_or_default();
                *path = self.container(name)?.host_path(&join("/", inner)) + ending;
            }
        }
        self.file_program("cp", &paths)
    }
}
