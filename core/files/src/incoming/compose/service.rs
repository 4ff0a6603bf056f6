//! One service of a docker-compose.yml: which program it is, its variables, and where its files are from.

use super::super::note::Note;
use super::super::version::Chosen;
use super::super::words;
use super::command::{Create, Process};
use super::image::Image;
use super::rejection::Rejections;
use super::shell::is_unknown;
use super::variables::Variables;
use super::yaml::Yaml;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_data::secrets::is_sensitive;

/// An entry under `services` in a docker-compose.yml, and what its container does.
#[derive(Default)]
pub(super) struct Service {
    /// Its place in the file.
    pub number: usize,
    pub name: String,
    pub yaml: Yaml,
    pub image: Image,
    /// The version that its image names.
    pub chosen: Option<Chosen>,
    /// Its image is older than Redis 6.2, which added `sentinel resolve-hostnames`.
    pub is_before_6_2: bool,
    /// Its image is older than Redis 7.0.
    pub is_before_7: bool,
    /// Its image is a Linux distribution, so its Redis is a package or built from source.
    pub is_distribution: bool,
    /// Its script fails or is not understood, and its server starts anyway.
    pub is_start_assumed: bool,
    /// Part of its script, or of the configuration that the script writes, is not understood.
    pub is_start_unclear: bool,
    /// The programs in its script that are not simulated and may change its server.
    pub unknown_programs: OrdSet<String>,
    /// It starts a program that only Valkey has.
    pub runs_valkey: bool,
    /// What its second start does.
    pub restart: super::restart::Restart,
    /// The `HEALTHCHECK` of its Dockerfile.
    pub built_healthcheck: Yaml,
    /// The working directory of its command.
    pub folder: String,
    /// Its variables, those of its env_file and its Dockerfile included.
    pub variables: OrdMap<String, String>,
    /// Where its files are from, by the path in the container.
    pub mounts: Vec<(String, Mount)>,
    /// The servers and Sentinels that it starts.
    pub processes: Vec<Process>,
    /// The clusters that it forms.
    pub creates: Vec<Create>,
    /// The files that its command writes, by path.
    pub written: OrdMap<String, String>,
    /// The script or Dockerfile that says what it runs, if that was not brought.
    pub missing_start: Option<String>,
    /// The files that its command reads and that were not brought.
    pub missing_files: Vec<String>,
    /// The same for its env_file.
    pub missing_env: Vec<String>,
    /// The variables that its command uses and that its container does not have.
    pub unset: OrdSet<String>,
    /// Whether its command looks up the address of a host.
    pub has_looked_up: bool,
    /// Whether a shell runs when it is built or started.
    pub runs_script: bool,
    /// The mistakes in its env_file.
    pub rejections: Rejections,
    pub notes: Vec<Note>,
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
    /// Whether it runs a server or a Sentinel.
    pub fn is_server(&self) -> bool {
        !self.processes.is_empty()
    }

    /// Whether it runs only Sentinels.
    pub fn is_sentinel(&self) -> bool {
        self.is_server() && self.processes.iter().all(|process| process.is_sentinel)
    }

    /// Whether it has to do with the servers, or may have.
    pub fn is_relevant(&self) -> bool {
        self.is_server() || !self.creates.is_empty() || self.missing_start.is_some()
    }

    /// The folder that its image is built from.
    pub fn build_context(&self) -> Option<&str> {
        let build = self.yaml.get("build");
        (build != &Yaml::Null).then(|| build.get("context").text())
    }

    /// The value of an option of its first server.
    pub fn option(&self, names: &[&str]) -> Option<&str> {
        self.processes.iter().find(|process| !process.is_sentinel)?.option(names)
    }

    /// The profiles that it belongs to.
    pub fn profiles(&self) -> Vec<&str> {
        self.yaml.get("profiles").names()
    }

    /// Whether a setting has the output of a command that is not simulated. Only a script expands `$(…)`, and not
    /// inside the value of a variable that it passes as a password.
    pub fn is_unknown(&self, text: &str) -> bool {
        let literals = self.variables.values().filter(|value| is_unknown(value) && is_sensitive(text));
        self.runs_script
            && is_unknown(text)
            && is_unknown(&literals.fold(text.to_owned(), |text, it| text.replace(it, "")))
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

    /// Its volumes, configs and secrets, by the path in the container.
    pub fn declared_mounts(&self, root: &Yaml, variables: &Variables) -> Vec<(String, Mount)> {
        let mut mounts = Vec::new();
        for volume in self.yaml.get("volumes").items() {
            let (source, target) = match volume {
                Yaml::Text(short) => split_mount(short),
                long => (long.get("source").text().to_owned(), long.get("target").text().to_owned()),
            };
            let is_path = source.contains(['/', '\\'])
                || source.starts_with(['.', '~'])
                || volume.get("type").text() == "bind";
            let mount = if is_path { Mount::Path(source) } else { Mount::Volume(source) };
            mounts.push((target, mount));
        }
        for (section, folder) in [("configs", "/"), ("secrets", "/run/secrets/")] {
            for used in self.yaml.get(section).items() {
                let source = if used.text().is_empty() { used.get("source").text() } else { used.text() };
                let target = match used.get("target").text() {
                    "" => format!("{folder}{source}"),
                    target => super::paths::join(folder, target),
                };
                let declared = root.get(section).get(source);
                let variable = variables.get(declared.get("environment").text());
                mounts.push(
                    match (variable.unwrap_or(declared.get("content").text()), declared.get("file").text()) {
                        ("", "") => (target, Mount::Path(source.to_owned())),
                        ("", file) => (target, Mount::Path(file.to_owned())),
                        (content, _) => (target, Mount::Text(content.to_owned())),
                    },
                );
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
        scale.min(100)
    }
}

/// `./redis.conf:/etc/redis.conf:ro`, also with a drive before the first path (`C:\data:/data`).
pub(super) fn split_mount(short: &str) -> (String, String) {
    match super::formats::mount_parts(short)[..] {
        [source, target, ..] => (source.into(), target.into()),
        // A volume without a name.
        _ => (String::new(), short.into()),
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
