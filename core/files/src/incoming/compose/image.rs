//! The images that run Redis or Valkey, and what they make of their variables.

use super::super::servers::directive;
use super::super::version::Chosen;
use super::super::words;
use super::command::{self, Create, Process};
use super::service::Service;
use crate::release::Release;

/// The maximum number of nodes in one container.
const NODES_MAX: usize = 100;

/// The program of an image.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Image {
    /// `redis`, `valkey` and what is built on them: variables mean nothing to them.
    Plain,
    /// Bitnami's, which are configured by variables.
    Bitnami,
    /// The same for a node of a cluster.
    BitnamiCluster,
    /// Redis Stack, which has options in `REDIS_ARGS`.
    Stack,
    /// Six nodes and the cluster of them in one container (`grokzen/redis-cluster`).
    WholeCluster,
    /// `redislabs/client-libs-test`, with which client libraries are tested: `NODES` servers from `PORT` on.
    ClientTests,
    /// Bitnami's Sentinel, which is configured by variables.
    Sentinel,
    /// Something else.
    #[default]
    Other,
}

impl Image {
    /// Whether it is one of Bitnami's.
    pub fn is_bitnami(self) -> bool {
        matches!(self, Image::Bitnami | Image::BitnamiCluster | Image::Sentinel)
    }

    /// What `registry.example.com:5000/bitnami/redis:7.2@sha256:…` is.
    pub fn of(image: &str) -> Image {
        let image = image.split('@').next().unwrap_or_default().to_ascii_lowercase();
        let (folder, name) = image.rsplit_once('/').unwrap_or(("", &image));
        let name = name.split(':').next().unwrap_or_default();
        let bitnami = ["bitnami", "bitnamilegacy", "bitnamisecure"].iter().any(|it| folder.ends_with(it));
        match name {
            "redis-sentinel" | "valkey-sentinel" => Image::Sentinel,
            "redis" | "valkey" if bitnami => Image::Bitnami,
            "redis-cluster" | "valkey-cluster" if bitnami => Image::BitnamiCluster,
            "redis-cluster" | "valkey-cluster" => Image::WholeCluster,
            "redis-stack" | "redis-stack-server" => Image::Stack,
            "client-libs-test" => Image::ClientTests,
            "keydb" | "redisearch" | "rejson" | "rebloom" | "redistimeseries" | "redismod" => Image::Plain,
            name if sounds_like_server(name) => Image::Plain,
            _ => Image::Other,
        }
    }
}

/// Chooses the version that an image's name and tag stand for.
pub(super) fn chosen_by(image: &str) -> Option<Chosen> {
    let source = format!("The image `{}`", words::key(image.split('@').next()?.as_bytes()));
    Some(Chosen { is_image: true, ..Chosen::of(Release::of_image(image)?, &source) })
}

/// Returns a value that is equal for images that read the same variables and paths.
pub fn family(image: &str) -> (u8, bool) {
    let kind = Image::of(image);
    (kind as u8, kind.is_bitnami() && image.contains("valkey"))
}

/// Returns true for an image such as `redis:6.0-alpine` or `redis:5`. The tag `6` means 6.2.
pub(super) fn is_before_6_2(image: &str) -> bool {
    matches!(version(image), (Some(..=5), _) | (Some(6), Some(0)))
}

/// Returns true for an image such as `redis:6.2`.
pub(super) fn is_before_7(image: &str) -> bool {
    matches!(version(image), (Some(..=6), _))
}

/// Returns true for an image such as `debian:12`.
pub(super) fn is_distribution(image: &str) -> bool {
    let name = image.rsplit('/').next().and_then(|name| name.split([':', '@']).next());
    "alpine debian ubuntu centos fedora rockylinux almalinux amazonlinux"
        .split(' ')
        .any(|it| Some(it) == name)
}

/// Returns the major and minor version in the tag of a Redis image.
fn version(image: &str) -> (Option<u32>, Option<u32>) {
    let tag = image.rsplit('/').next().and_then(|name| name.strip_prefix("redis:")).unwrap_or_default();
    let mut numbers = tag.split(['.', '-', '@']).map(|number| number.parse::<u32>().ok());
    (numbers.next().flatten(), numbers.next().flatten())
}

/// Whether a text has the name of Redis or Valkey in it.
pub(super) fn mentions_redis(text: &str) -> bool {
    ["redis", "valkey"].iter().any(|name| text.to_ascii_lowercase().contains(name))
}

/// Whether a name is that of a server: `shop-redis`, `redis-cache-2`, but not `redis-exporter`.
pub(super) fn sounds_like_server(name: &str) -> bool {
    const AFTER: [&str; 16] = [
        "",
        "server",
        "master",
        "primary",
        "slave",
        "replica",
        "sentinel",
        "node",
        "cluster",
        "standalone",
        "cache",
        "queue",
        "db",
        "alpine",
        "photon",
        "bundle",
    ];
    let name = name.to_ascii_lowercase();
    let parts = name.split(['-', '_', '.']).map(|part| part.trim_end_matches(|c: char| c.is_ascii_digit()));
    let mut parts = parts.skip_while(|part| !["redis", "valkey"].contains(part));
    parts.next().is_some() && parts.all(|part| AFTER.contains(&part))
}

/// The lines of a redis.conf that an image makes of variables. `master` is the host that a replica follows if no variable names one.
pub(super) fn variable_lines(service: &Service, master: Option<&str>) -> String {
    let flags =
        |names: &[&str]| command::options(&command::split(service.variable(names).unwrap_or_default()));
    match service.image {
        Image::Bitnami | Image::BitnamiCluster => {
            bitnami(service, master) + &flags(&["REDIS_EXTRA_FLAGS", "VALKEY_EXTRA_FLAGS"])
        }
        Image::Stack => flags(&["REDIS_ARGS"]),
        Image::ClientTests => service.password().map(|it| password_lines(it, it)).unwrap_or_default(),
        _ => flags(&["VALKEY_EXTRA_FLAGS"]),
    }
}

/// A server's own password, and that of its master.
pub(super) fn password_lines(own: &str, master: &str) -> String {
    directive("requirepass", own) + &directive("masterauth", master)
}

/// A variable of Bitnami's images, by its name without `REDIS_`. The images for Valkey say `PRIMARY` for `MASTER`.
fn bitnami_variable<'a>(service: &'a Service, name: &str) -> Option<&'a str> {
    service.variable(&[&format!("REDIS_{name}"), &format!("VALKEY_{}", name.replace("MASTER", "PRIMARY"))])
}

fn bitnami(service: &Service, master: Option<&str>) -> String {
    let variable = |name: &str| bitnami_variable(service, name);
    let mut conf = String::new();
    conf.extend(
        variable("PORT_NUMBER").or(service.variable(&["REDIS_PORT"])).map(|port| directive("port", port)),
    );
    conf += &directive("appendonly", if variable("AOF_ENABLED") == Some("no") { "no" } else { "yes" });
    if let Some(password) = service.password() {
        conf += &password_lines(password, variable("MASTER_PASSWORD").unwrap_or(password));
    }
    conf.extend(variable("ACLFILE").map(|path| directive("aclfile", path)));
    for command in variable("DISABLE_COMMANDS").unwrap_or_default().split(',').filter(|it| !it.is_empty()) {
        conf += &format!("rename-command {} \"\"\n", command.trim());
    }
    if service.image == Image::BitnamiCluster {
        conf += "cluster-enabled yes\ncluster-node-timeout 5000\n";
    }
    if matches!(variable("REPLICATION_MODE"), Some("slave" | "replica")) {
        let host = variable("MASTER_HOST").or(master).unwrap_or("redis");
        conf += &format!("replicaof {host} {}\n", variable("MASTER_PORT_NUMBER").unwrap_or("6379"));
    }
    conf
}

/// The cluster that a node of Bitnami's image forms.
pub(super) fn bitnami_create(service: &Service) -> Option<Create> {
    let variable = |name: &str| bitnami_variable(service, name);
    let is_creator = matches!(variable("CLUSTER_CREATOR"), Some("yes" | "true" | "1"));
    let replicas = variable("CLUSTER_REPLICAS").or(is_creator.then_some("1"))?.parse::<u8>().ok()?;
    let nodes = variable("NODES").unwrap_or_default().split([' ', ',', ';']).filter(|node| !node.is_empty());
    Some(Create { addresses: nodes.map(Into::into).collect(), replicas: replicas.into() })
}

/// The servers of an image that starts several, each like `process`, and the cluster of them. `confs` are the files of single nodes.
pub(super) fn several(
    service: &Service,
    process: &Process,
    confs: Vec<String>,
) -> (Vec<Process>, Option<Create>) {
    let number =
        |name: &str, usual: u16| service.variable(&[name]).and_then(|n| n.parse().ok()).unwrap_or(usual);
    let (is_cluster, first_port, nodes, replicas, usual) = match service.image {
        Image::WholeCluster => {
            let replicas = number("SLAVES_PER_MASTER", 1);
            let nodes = number("MASTERS", 3).saturating_mul(replicas.saturating_add(1));
            (
                true,
                number("INITIAL_PORT", 7000),
                nodes,
                replicas,
                "cluster-node-timeout 5000\nappendonly yes\n",
            )
        }
        _ => {
            let is_cluster = service.variable(&["REDIS_CLUSTER"]) == Some("yes");
            (
                is_cluster,
                number("PORT", 3000),
                number("NODES", if is_cluster { 3 } else { 1 }),
                number("REPLICAS", 0),
                "",
            )
        }
    };
    let options =
        format!("{usual}{}{}", if is_cluster { "cluster-enabled yes\n" } else { "" }, process.options);
    let at_port = |port: u16| Process { options: format!("port {port}\n{options}"), ..process.clone() };
    let of_file = |text: String| {
        let is_sentinel = text.lines().any(|line| line.starts_with("sentinel "));
        Process { is_sentinel, text: Some(text), options: options.clone(), ..process.clone() }
    };
    let processes: Vec<Process> = match confs.is_empty() {
        true => (0..nodes).take(NODES_MAX).map(|n| at_port(first_port.saturating_add(n))).collect(),
        false => confs.into_iter().take(NODES_MAX).map(of_file).collect(),
    };
    let addresses = vec![service.name.clone(); processes.len()];
    (processes, is_cluster.then_some(Create { addresses, replicas: replicas.into() }))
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
            ("registry.example.com/shop-redis-cache:3", Image::Plain),
            ("redis/redis-stack", Image::Stack),
            ("bitnami/redis-cluster:7.0", Image::BitnamiCluster),
            ("public.ecr.aws/bitnami/redis:7.2", Image::Bitnami),
            ("bitnami/redis-sentinel", Image::Sentinel),
            ("grokzen/redis-cluster:7.0.7", Image::WholeCluster),
            ("oliver006/redis_exporter", Image::Other),
            ("rediscommander/redis-commander:latest", Image::Other),
            ("redis/redisinsight", Image::Other),
            ("postgres:16", Image::Other),
        ] {
            assert_eq!(Image::of(image), expected, "{image}");
        }
    }
}
