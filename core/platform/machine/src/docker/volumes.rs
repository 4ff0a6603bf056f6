//! `docker volume`, and where the host has a container's files (<https://docs.docker.com/engine/storage/volumes/>).
//!
//! A named volume is the host's folder `/var/lib/docker/volumes/NAME/_data`.

use super::daemon::Containers;
use super::definition::check_name;
use super::error::{DockerError, Outcome};
use super::queries::print_objects;
use serde_json::{Value, json};
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_import::path::join;
use vitrine_shell::options::Options;

/// The host's folder with all volumes.
pub const VOLUMES: &str = "/var/lib/docker/volumes";
/// The user's home directory, which is also taken to be the folder of an imported Compose project.
const HOME: &str = "/root";

/// Returns the host's folder for a named volume.
pub fn volume_path(name: &str) -> String {
    format!("{VOLUMES}/{name}/_data")
}

/// Returns the host's path for a mount's source; `None` if no other container can mount it.
pub fn source_path(source: &MountSource) -> Option<String> {
    match source {
        MountSource::Volume(name) => Some(volume_path(name)),
        MountSource::Host(path) => Some(join(HOME, path.strip_prefix("~/").unwrap_or(path))),
        MountSource::Anonymous | MountSource::Memory => None,
    }
}

/// Returns the host's path for an absolute path in a container; `None` if only that container has the file.
pub fn host_path(mounts: &[Mount], path: &str) -> Option<String> {
    let (mount, rest) = Mount::find(mounts, path)?;
    Some(source_path(&mount.source)?.trim_end_matches('/').to_owned() + rest)
}

/// Splits an operand of `docker cp` into a container's name and an absolute path in it. Returns `None` for a path
/// of the host (<https://docs.docker.com/reference/cli/docker/container/cp/>).
pub fn container_operand(operand: &str) -> Option<(&str, String)> {
    let (name, path) = operand.split_once(':').filter(|_| !operand.starts_with(['/', '.']))?;
    Some((name, join("/", path)))
}

fn describe(name: &str) -> Value {
    json!({"Driver": "local", "Mountpoint": volume_path(name), "Name": name, "Scope": "local"})
}

/// Runs `docker volume`.
pub(super) fn run(host: &mut dyn Containers, options: &Options<'_>) -> Outcome {
    let words = Vec::from_iter(options.rest.iter().map(String::as_str).chain(options.value("name")));
    match words.as_slice() {
        ["ls" | "list"] => {
            let rows = host.volumes()?.iter().map(|name| describe(name)).collect();
            let format = if options.has("q quiet") { "{{.Name}}" } else { "table {{.Driver}}\t{{.Name}}" };
            Ok(print_objects(host, rows, options.value("format").or(Some(format)))?)
        }
        ["create", name] => {
            check_name(name)?;
            host.create_volume(name)?;
            Ok(host.print(&format!("{name}\n"))?)
        }
        ["inspect", names @ ..] if !names.is_empty() => {
            let known = host.volumes()?;
            if let Some(name) = names.iter().find(|name| known.iter().all(|other| other != *name)) {
                return Err(DockerError::NoSuchVolume(name.to_string()).into());
            }
            Ok(print_objects(
                host,
                names.iter().map(|name| describe(name)).collect(),
                options.value("format"),
            )?)
        }
        ["rm" | "remove", names @ ..] if !names.is_empty() => remove(host, names, options.has("f force")),
        _ => Err("Use `docker volume ls`, or `docker volume create`, `inspect` or `rm` with a name.".into()),
    }
}

/// Removes volumes. An error does not keep the others from being removed.
fn remove(host: &mut dyn Containers, names: &[&str], is_forced: bool) -> Outcome {
    let mut status = 0;
    let mut unresolved = None;
    for &name in names {
        let error = match host.user_of_volume(name)? {
            Some(user) => DockerError::VolumeInUse { volume: name.to_owned(), user },
            None => match host.remove_volume(name) {
                Ok(false) if !is_forced => DockerError::NoSuchVolume(name.to_owned()),
                Ok(_) => {
                    host.confirm(name)?;
                    continue;
                }
                Err(why) => {
                    unresolved.get_or_insert(why);
                    continue;
                }
            },
        };
        host.report(&error)?;
        status = error.status();
    }
    unresolved.map_or(Ok(status), |why| Err(why.into()))
}
