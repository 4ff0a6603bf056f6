//! Finds where each container has its configuration file.

use super::super::servers::Servers;
use super::nodes::Node;
use super::service::{Mount, source_of};
use super::{mounts, paths, restart};
use vitrine_collections::OrdMap;
use vitrine_core::sim::model::{ConfMount, Container, Storage};

/// Returns the storage and the path of a node's file, and the path on the host that it comes from.
fn locate(node: &Node<'_>) -> (Storage, String, Option<String>) {
    let service = node.service;
    let path = node.process.conf.as_ref().map(|path| paths::join(&service.folder, path));
    let Some(path) = path.filter(|_| !restart::is_conf_replaced(service, node.process)) else {
        let template = service.mounts.iter().find_map(|(target, mount)| match mount {
            Mount::Path(host) if mounts::is_mount_point(service, &paths::join("/", target)) => {
                ["conf", "etc"]
                    .iter()
                    .any(|part| target.contains(part) || host.contains(part))
                    .then(|| host.clone())
            }
            _ => None,
        });
        return (
            if template.is_some() { Storage::Template } else { Storage::Nowhere },
            String::new(),
            template,
        );
    };
    let (storage, host) =
        match source_of(&service.mounts, &path).filter(|_| mounts::is_mounted(service, &path)) {
            Some(Mount::Path(host)) if mounts::is_mount_point(service, &path) => (Storage::File, Some(host)),
            Some(Mount::Path(host)) => (Storage::Folder, Some(host)),
            Some(Mount::Volume(_)) => (Storage::Volume, None),
            Some(Mount::Text(_)) => (Storage::Nowhere, None),
            // The images declare this volume.
            None if path.starts_with("/data/") => (Storage::Volume, None),
            None => (Storage::Layer, None),
        };
    (storage, path, host)
}

/// Records the file of each node. `nodes` are those of `servers`, by name.
pub(super) fn record(nodes: &OrdMap<&str, &Node<'_>>, servers: &mut Servers) {
    let found: OrdMap<&str, _> = nodes.iter().map(|(name, node)| (*name, locate(node))).collect();
    let mut readers: OrdMap<String, usize> = OrdMap::new();
    for host in found.values().filter_map(|it| it.2.as_ref()) {
        *readers.entry(paths::join("", host)).or_default() += 1;
    }
    for server in &mut servers.nodes {
        let name = server.name.as_str();
        let Some((node, (storage, path, host))) = nodes.get(name).zip(found.get(name)) else { continue };
        let mount = ConfMount {
            storage: *storage,
            is_read_only: !path.is_empty() && mounts::is_read_only(node.service, path),
            is_shared: host.as_ref().is_some_and(|host| readers[&paths::join("", host)] > 1),
            path: path.clone(),
        };
        Container { conf: Some(mount), ..Container::default() }.write(&mut server.conf);
    }
}
