//! One service of a docker-compose.yml: which program it is, its variables, and where its files are from.

use super::super::words;
use super::command::Command;
use super::yaml::Yaml;
use std::collections::BTreeMap;

/// The program of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Image {
    /// `redis`, `valkey` and what is built on them: variables mean nothing to them.
    Plain,
    /// Bitnami's, which are configured by variables.
    Bitnami,
    /// Redis Stack, which has options in `REDIS_ARGS`.
    Stack,
    /// Six nodes and the cluster of them in one container (`grokzen/redis-cluster`).
    WholeCluster,
    /// Bitnami's Sentinel, which is configured by variables.
    Sentinel,
    /// Something else.
    Other,
}

impl Image {
    /// What `registry.example.com:5000/bitnami/redis:7.2@sha256:…` is.
    pub fn of(image: &str) -> Image {
        let image = image.split('@').next().unwrap_or_default().to_ascii_lowercase();
        let (folder, name) = image.rsplit_once('/').unwrap_or(("", &image));
        let name = name.split(':').next().unwrap_or_default();
        let bitnami = folder.ends_with("bitnami")
            || folder.ends_with("bitnamilegacy")
            || folder.ends_with("bitnamisecure");
        match name {
            "redis-sentinel" | "valkey-sentinel" => Image::Sentinel,
            "redis" | "valkey" | "redis-cluster" | "valkey-cluster" if bitnami => Image::Bitnami,
            "redis-cluster" => Image::WholeCluster,
            "redis" | "valkey" | "keydb" | "redis-server" | "valkey-bundle" | "redis-alpine" => Image::Plain,
            "redis-stack" | "redis-stack-server" => Image::Stack,
            _ => Image::Other,
        }
    }
}

/// An entry under `services` in a docker-compose.yml.
pub(super) struct Service {
    pub name: String,
    pub yaml: Yaml,
    pub image: Image,
    pub command: Command,
    /// Its variables, those of its env_file included.
    pub variables: BTreeMap<String, String>,
    /// The files that its command writes, by path.
    pub written: BTreeMap<String, String>,
    /// The brought files that its command reads.
    pub read: Vec<String>,
    /// Whether its command looks up the address of a host.
    pub has_looked_up: bool,
}

/// Where a file or folder of a container is from.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Mount {
    /// A path beside the docker-compose.yml, or anywhere on its machine.
    Path(String),
    /// A volume that Docker keeps.
    Volume(String),
    /// The text stands in the docker-compose.yml.
    Text(String),
}

impl Service {
    /// Whether it runs a Sentinel. Of an image that is built, only the name may tell.
    pub fn is_sentinel(&self) -> bool {
        let is_named = |name: &str| name.to_ascii_lowercase().contains("sentinel");
        let is_built = self.command == Command::default()
            && self.build_context().is_some_and(|context| is_named(context) || is_named(&self.name));
        self.command.sentinel || is_built || self.image == Image::Sentinel && !self.command.other
    }

    /// The folder that its image is built from.
    pub fn build_context(&self) -> Option<&str> {
        let build = self.yaml.get("build");
        (build != &Yaml::Null)
            .then(|| if build.text().is_empty() { build.get("context").text() } else { build.text() })
    }

    /// The value of an option of its command, as a line of a redis.conf has it.
    pub fn option(&self, names: &[&str]) -> Option<&str> {
        let mut options = self.command.options.lines().filter_map(|line| line.split_once(' '));
        options.find(|(name, _)| names.contains(name)).map(|(_, value)| value)
    }

    /// The machine whose address it has, if it has none of its own.
    pub fn machine(&self) -> Option<&str> {
        let mode = self.yaml.get("network_mode").text();
        if mode == "host" { Some("/host") } else { mode.strip_prefix("service:") }
    }

    /// The ports of Docker's machine that lead to a port of the container.
    pub fn published(&self, port: u16) -> Vec<u16> {
        let outer = |mapping: &Yaml| {
            let mut short = mapping.text().trim_end_matches("/tcp").rsplit(':');
            let (inner, outer) = match mapping {
                Yaml::Text(_) => (short.next()?, short.next()?),
                long => (long.get("target").text(), long.get("published").text()),
            };
            outer.parse().ok().filter(|_| inner.parse() == Ok(port))
        };
        self.yaml.get("ports").items().into_iter().filter_map(outer).collect()
    }

    /// Whether it runs a server or a Sentinel.
    pub fn is_server(&self) -> bool {
        let built = self.yaml.get("build") != &Yaml::Null && self.yaml.get("image").text().is_empty();
        match self.image {
            _ if self.is_sentinel() => true,
            Image::Other => {
                !self.command.other
                    && (self.command.conf.is_some() || !self.command.options.is_empty())
                    && (built || self.names_server())
            }
            Image::Sentinel => false,
            _ => !self.command.other,
        }
    }

    fn names_server(&self) -> bool {
        let has = |part: &Yaml| {
            part.items()
                .iter()
                .any(|item| item.text().contains("redis-server") || item.text().contains("valkey-server"))
        };
        has(self.yaml.get("command")) || has(self.yaml.get("entrypoint"))
    }

    /// A variable under any of its names: Bitnami's images for Valkey call theirs otherwise.
    pub fn variable(&self, names: &[&str]) -> Option<&str> {
        let of = |name: &&str| self.variables.get(*name).filter(|value| !value.is_empty());
        names.iter().find_map(of).map(String::as_str)
    }

    /// The password that its variables give.
    pub fn password(&self) -> Option<&str> {
        self.variable(&[
            "REDIS_PASSWORD",
            "VALKEY_PASSWORD",
            "REDIS_MASTER_PASSWORD",
            "VALKEY_PRIMARY_PASSWORD",
            "REDISCLI_AUTH",
        ])
    }

    /// All mounts, by the path in the container.
    pub fn mounts(&self, root: &Yaml) -> Vec<(String, Mount)> {
        let mut mounts = Vec::new();
        for volume in self.yaml.get("volumes").items() {
            let (source, target) = match volume {
                Yaml::Text(short) => split_mount(short),
                long => {
                    let source =
                        [long.get("source"), long.get("src")].into_iter().find(|s| !s.text().is_empty());
                    let target = ["target", "destination", "dst"]
                        .into_iter()
                        .find(|name| !long.get(name).text().is_empty());
                    (
                        source.map_or("", Yaml::text).to_owned(),
                        target.map_or("", |name| long.get(name).text()).to_owned(),
                    )
                }
            };
            let is_path =
                source.contains('/') || source.starts_with(['.', '~']) || volume.get("type").text() == "bind";
            let mount = if is_path { Mount::Path(source) } else { Mount::Volume(source) };
            mounts.push((target, mount));
        }
        for (section, folder) in [("configs", "/"), ("secrets", "/run/secrets/")] {
            for used in self.yaml.get(section).items() {
                let source = if used.text().is_empty() { used.get("source").text() } else { used.text() };
                let target = match used.get("target").text() {
                    "" => format!("{folder}{source}"),
                    target => target.to_owned(),
                };
                let declared = root.get(section).get(source);
                mounts.push(match declared.get("content").text() {
                    "" => (target, Mount::Path(declared.get("file").text().to_owned())),
                    content => (target, Mount::Text(content.to_owned())),
                });
            }
        }
        mounts
    }

    /// Other names under which the services of its networks find it.
    pub fn aliases(&self) -> Vec<String> {
        let mut names = vec![self.name.clone()];
        names.extend(["container_name", "hostname"].iter().map(|name| self.yaml.get(name).text().to_owned()));
        for (_, network) in self.yaml.get("networks").entries() {
            names.extend(network.get("aliases").names().iter().map(|&name| name.to_owned()));
            names.extend(
                ["ipv4_address", "ipv6_address"].iter().map(|name| network.get(name).text().to_owned()),
            );
        }
        names.retain(|name| !name.is_empty());
        names
    }

    /// How many containers of it there are.
    pub fn scale(&self) -> usize {
        let scale = [self.yaml.get("scale"), self.yaml.get("deploy").get("replicas")];
        let scale = scale.iter().find_map(|scale| scale.text().parse().ok()).unwrap_or(1);
        scale.clamp(1, 100)
    }
}

/// `./redis.conf:/etc/redis.conf:ro`, also with a drive before the first path (`C:\data:/data`).
fn split_mount(short: &str) -> (String, String) {
    let drive = short.len() > 2 && short.as_bytes()[1] == b':' && short.as_bytes()[0].is_ascii_alphabetic();
    let from = if drive { 2 } else { 0 };
    match short[from..].split_once(':') {
        Some((source, rest)) => {
            (format!("{}{source}", &short[..from]), rest.split(':').next().unwrap_or_default().to_owned())
        }
        // A volume without a name.
        None => (String::new(), short.to_owned()),
    }
}

/// What a container's path is from: the mount of the file itself, or of a folder around it, with the rest of the path.
pub(super) fn source_of(mounts: &[(String, Mount)], path: &str) -> Option<Mount> {
    let path = path.trim_end_matches('/');
    let around = |(target, _): &&(String, Mount)| {
        let target = target.trim_end_matches('/');
        path == target || (path.starts_with(target) && path[target.len()..].starts_with('/'))
    };
    let (target, mount) = mounts.iter().filter(around).max_by_key(|(target, _)| target.len())?;
    let rest = &path[target.trim_end_matches('/').len()..];
    Some(match mount {
        Mount::Path(source) => Mount::Path(format!("{}{rest}", source.trim_end_matches('/'))),
        other => other.clone(),
    })
}

/// Whether a name says that it is a replica's.
pub(super) fn sounds_like_replica(name: &str) -> bool {
    let name = words::file_name(name).to_ascii_lowercase();
    ["slave", "replica", "secondary", "follower", "standby", "readonly"]
        .iter()
        .any(|word| name.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn images_are_known_with_registry_and_tag() {
        for (image, expected) in [
            ("redis:alpine", Image::Plain),
            ("docker.io/library/redis@sha256:00", Image::Plain),
            ("localhost:5000/valkey/valkey:8", Image::Plain),
            ("redis/redis-stack", Image::Stack),
            ("bitnami/redis-cluster:7.0", Image::Bitnami),
            ("public.ecr.aws/bitnami/redis:7.2", Image::Bitnami),
            ("bitnami/redis-sentinel", Image::Sentinel),
            ("grokzen/redis-cluster:7.0.7", Image::WholeCluster),
            ("oliver006/redis_exporter", Image::Other),
            ("rediscommander/redis-commander:latest", Image::Other),
            ("postgres:16", Image::Other),
        ] {
            assert_eq!(Image::of(image), expected, "{image}");
        }
    }

    #[test]
    fn a_file_in_a_mounted_folder_is_found() {
        let mounts = [
            ("/data".into(), Mount::Volume("redis-data".into())),
            mount("./conf:/usr/local/etc/redis:ro"),
            mount("C:\\x\\redis.conf:/etc/redis.conf"),
        ];
        let path = |path: &str| Some(Mount::Path(path.into()));
        assert_eq!(source_of(&mounts, "/usr/local/etc/redis/redis.conf"), path("./conf/redis.conf"));
        assert_eq!(source_of(&mounts, "/etc/redis.conf"), path("C:\\x\\redis.conf"));
        assert_eq!(source_of(&mounts, "/data"), Some(Mount::Volume("redis-data".into())));
        assert_eq!(source_of(&mounts, "/database"), None);
    }

    fn mount(short: &str) -> (String, Mount) {
        let (source, target) = split_mount(short);
        (target, Mount::Path(source))
    }
}
