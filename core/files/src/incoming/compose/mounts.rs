//! The options of a service's mounts.

use super::paths;
use super::service::{Service, split_mount};
use super::yaml::Yaml;

/// Options in the short syntax that are modeled, or that only concern labels, caches and propagation.
const SHORT_OPTIONS: &str =
    "ro rw z Z cached delegated consistent nocopy shared slave private rshared rslave rprivate";
/// The same for the long syntax.
const LONG_OPTIONS: &str = "type source target read_only consistency bind volume tmpfs";

fn short_options(short: &str) -> Vec<&str> {
    let (source, target) = split_mount(short);
    let rest = short.get(source.len() + usize::from(!source.is_empty()) + target.len()..).unwrap_or_default();
    rest.split([':', ',']).filter(|option| !option.is_empty()).collect()
}

/// Returns the target of each mount, and whether it is read-only.
fn targets(service: &Service) -> Vec<(String, bool)> {
    let yaml = &service.yaml;
    let volume = |volume: &Yaml| match volume {
        Yaml::Text(short) => (split_mount(short).1, short_options(short).contains(&"ro")),
        long => (long.get("target").text().to_owned(), long.get("read_only").text() == "true"),
    };
    let mut all: Vec<_> = yaml.get("volumes").items().into_iter().map(volume).collect();
    all.extend(yaml.get("tmpfs").names().iter().map(|it| (it.split(':').next().unwrap_or(it).into(), false)));
    for (section, folder) in [("configs", "/"), ("secrets", "/run/secrets")] {
        for used in yaml.get(section).items() {
            let names = [used.get("target").text(), used.get("source").text(), used.text()];
            let name = names.into_iter().find(|name| !name.is_empty()).unwrap_or_default();
            all.push((paths::join(folder, name), used.get("mode") == &Yaml::Null));
        }
    }
    all.into_iter().map(|(target, is_read_only)| (paths::join("/", &target), is_read_only)).collect()
}

/// Returns whether a container cannot write to an absolute path.
pub(super) fn is_read_only(service: &Service, path: &str) -> bool {
    // The images declare this volume.
    let all = [("/data".to_owned(), false)].into_iter().chain(targets(service));
    let around = all.filter(|(target, _)| format!("{path}/").starts_with(&format!("{target}/")));
    around.max_by_key(|it| it.0.len()).map_or(service.yaml.get("read_only").text() == "true", |it| it.1)
}

/// Returns whether a path is mounted itself, rather than as part of a folder.
pub(super) fn is_mount_point(service: &Service, path: &str) -> bool {
    targets(service).iter().any(|it| it.0 == path)
}

/// Returns whether a path is mounted, by itself or as part of a folder.
pub(super) fn is_mounted(service: &Service, path: &str) -> bool {
    targets(service).iter().any(|it| format!("{path}/").starts_with(&format!("{}/", it.0)))
}

/// Returns the mount options and volume drivers whose effect is unknown. `root` is the Compose file.
pub(super) fn unknown_options(service: &Service, root: &Yaml) -> Vec<String> {
    let mut unknown = Vec::new();
    for volume in service.yaml.get("volumes").items() {
        let (source, mut options, known) = match volume {
            Yaml::Text(short) => (split_mount(short).0, short_options(short), SHORT_OPTIONS),
            long => (long.get("source").text().to_owned(), long.names(), LONG_OPTIONS),
        };
        options.retain(|option| !known.split(' ').any(|it| it == *option));
        let declared = root.get("volumes").get(&source);
        let others = [
            ("type", volume.get("type").text(), &["", "bind", "volume", "tmpfs"][..]),
            ("driver", declared.get("driver").text(), &["", "local"][..]),
            (
                "driver_opts",
                declared.get("driver_opts").get("type").text(),
                &["", "none", "bind", "tmpfs"][..],
            ),
        ];
        options.extend(others.iter().filter(|(_, value, known)| !known.contains(value)).map(|it| it.0));
        unknown.extend(options.into_iter().map(|option| format!("volumes: {option}")));
    }
    unknown
}
