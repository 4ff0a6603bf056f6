//! Turns the options of `docker run` and `docker create` into a container's definition
//! (<https://docs.docker.com/reference/cli/docker/container/run/>).

use super::daemon::Containers;
use super::error::{DockerError, Failure, Outcome};
use super::exec::variables_of;
use serde::{Deserialize, Serialize};
use vitrine_collections::OrdMap;
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_import::path::{is_within, join};
use vitrine_shell::options::Options;

/// The first port of the host that Docker assigns by itself.
pub const EPHEMERAL_PORT: u16 = 32768;
/// The port that `-P` publishes, because the images expose it.
const EXPOSED_PORT: &str = "6379";
/// The home directory of the user, who is root on every host.
const HOME: &str = "/root";

/// What a new container is to be. A text is empty if its option is absent.
#[derive(Clone, Default)]
pub struct Definition {
    /// Its name.
    pub name: String,
    /// Its image.
    pub image: String,
    /// The program that replaces the image's entry point. An empty text only removes that.
    pub entrypoint: Option<String>,
    /// The words after the image.
    pub args: Vec<String>,
    /// Its environment.
    pub variables: OrdMap<String, String>,
    /// Its working directory.
    pub folder: String,
    /// The user that it runs as.
    pub user: String,
    /// Its volumes and bind mounts.
    pub mounts: Vec<Mount>,
    /// Its published ports, each `[[IP:]HOST:]INNER`.
    pub ports: Vec<String>,
    /// Its network.
    pub network: String,
    /// Its fixed address.
    pub ip: String,
    /// Its host name and network aliases.
    pub aliases: Vec<String>,
    /// Each is `NAME` or `NAME:ALIAS`.
    pub links: Vec<String>,
    /// Its restart policy.
    pub restart: String,
    /// Its memory limit, such as `512m`.
    pub memory: String,
    /// It is removed when it exits.
    pub is_ephemeral: bool,
    /// It runs in the background.
    pub is_detached: bool,
}

/// A published port. Links store this as JSON, so a field must keep its name.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Port {
    /// The host's port.
    pub host: u16,
    /// The container's port.
    pub inner: u16,
    /// Docker chose the host's port.
    pub is_assigned: bool,
}

impl Port {
    /// Parses `[[IP:]HOST:]INNER`. Without a host's port, it takes the next of `free`.
    pub fn parse(mapping: &str, free: &mut dyn Iterator<Item = u16>) -> Option<Port> {
        let mut parts = mapping.trim_end_matches("/tcp").rsplit(':');
        let inner = parts.next()?.parse().ok()?;
        Some(match parts.next() {
            None | Some("") => Port { host: free.next()?, inner, is_assigned: true },
            Some(port) => Port { host: port.parse().ok()?, inner, is_assigned: false },
        })
    }
}

/// Applies Docker's rule for names, which also keeps a name from leaving its folder.
pub fn check_name(name: &str) -> Result<(), DockerError> {
    let is_valid = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
    if is_valid { Ok(()) } else { Err(DockerError::InvalidName(name.to_owned())) }
}

impl Definition {
    pub(super) fn parse(host: &dyn Containers, options: &Options<'_>) -> Outcome<Definition> {
        let text = |names| options.value(names).unwrap_or_default().to_owned();
        let list = |names| Vec::from_iter(options.values(names).map(String::from));

        // `docker inspect` prints a name with a leading slash, which Docker accepts again.
        let name = options.value("name").map(|name| name.strip_prefix('/').unwrap_or(name));
        name.filter(|name| !name.is_empty()).map_or(Ok(()), check_name)?;
        let (image, args) = options.rest.split_first().ok_or("Add an image.")?;
        let mut ports = list("p publish");
        ports.extend(options.has("P publish-all").then(|| EXPOSED_PORT.to_owned()));

        Ok(Definition {
            name: name.unwrap_or_default().to_owned(),
            image: image.clone(),
            entrypoint: options.value("entrypoint").map(String::from),
            args: args.to_vec(),
            variables: variables_of(host, options),
            folder: text("w workdir"),
            user: text("u user"),
            mounts: mounts_of(host, options)?,
            ports,
            network: text("net network"),
            ip: text("ip"),
            aliases: list("network-alias net-alias h hostname"),
            links: list("link"),
            restart: text("restart"),
            memory: text("m memory"),
            is_ephemeral: options.has("rm"),
            is_detached: options.has("d detach"),
        })
    }

    /// Returns the command line as it was typed, without what the image adds.
    pub fn words(&self) -> Vec<String> {
        self.entrypoint.iter().filter(|program| !program.is_empty()).chain(&self.args).cloned().collect()
    }
}

/// Parses `--volumes-from`, `-v` and `--mount`.
fn mounts_of(host: &dyn Containers, options: &Options<'_>) -> Outcome<Vec<Mount>> {
    let mut mounts = Vec::new();
    for name in options.values("volumes-from") {
        mounts.extend(host.mounts_of(name)?);
    }

    for volume in options.values("v volume") {
        let (source, rest) = volume.split_once(':').unwrap_or(("", volume));
        let (target, mode) = rest.split_once(':').unwrap_or((rest, ""));
        // A path in the place of the mode means that the source began with a Windows drive, as in `C:/data:/data`.
        if mode.contains('/') {
            return Err(unsupported_path(volume));
        }
        let is_read_only = mode.split(',').any(|word| matches!(word, "ro" | "readonly"));
        mounts.push(mount(host, source, target, is_read_only)?);
    }

    for fields in options.values("mount") {
        let mut source = "";
        let mut target = "";
        let mut is_read_only = false;
        for field in fields.split(',') {
            match field.split_once('=').unwrap_or((field, "true")) {
                ("src" | "source", value) => source = value,
                ("dst" | "destination" | "target", value) => target = value,
                ("ro" | "readonly", value) => is_read_only = matches!(value, "true" | "1"),
                ("type", "bind" | "volume") | ("consistency", _) => {}
                _ => return Err("This `--mount` is not simulated. Use a writable data volume.".into()),
            }
        }
        mounts.push(mount(host, source, target, is_read_only)?);
    }
    Ok(mounts)
}

/// Returns the mount of a path of the host, or of a volume if `source` is not a path.
fn mount(host: &dyn Containers, source: &str, target: &str, is_read_only: bool) -> Outcome<Mount> {
    if !target.starts_with('/') {
        return Err(unsupported_path(&format!("{source}:{target}")));
    }
    let source = match source {
        "" => MountSource::Anonymous,
        path if path.starts_with(['/', '.']) => MountSource::Host(host.full_path(path)),
        // bash expands `~:/backup` too, and a user's input may have a `~`.
        path if is_within(path, "~") => MountSource::Host(host.full_path(&path.replacen('~', HOME, 1))),
        name => {
            check_name(name)?;
            MountSource::Volume(host.volume_named(name)?)
        }
    };
    Ok(Mount { target: join("/", target), source, is_read_only })
}

fn unsupported_path(mount: &str) -> Failure {
    format!("Cannot mount {mount}. Use Linux paths, such as `-v ./data:/data`.").into()
}
