//! Flaws of containers that simulated nodes do not have: each of those starts, and has a disk of its own.

use super::super::hidden_flaws::{IN_MEMORY, add_gap, persists};
use super::super::note::Note;
use super::super::sentinels::lines;
use super::super::servers::Missing;
use super::image::Image;
use super::nodes::Node;
use super::paths;
use super::project::Project;
use super::service::{Mount, source_of};
use vitrine_collections::{OrdMap, OrdSet};

const SHARED: &str = "these servers overwrite each other's files in one volume, which is not simulated. \
                      Give each its own volume.";
const NOT_STARTED: &str = "the startup script fails or is not supported, so the real server may not run like \
                           the simulated one. Fix the script, or open the redis.conf instead.";

/// Records a gap for each kind of flaw that these nodes have.
pub(super) fn record(nodes: &[&Node<'_>], project: &Project, missing: &mut Vec<Missing>) {
    let (mut in_memory, mut not_started) = (OrdSet::new(), OrdSet::new());
    let mut writers: OrdMap<_, OrdSet<&str>> = OrdMap::new();
    for node in nodes {
        let name = node.service.name.as_str();
        not_started.extend(node.service.is_start_assumed.then_some(name));
        // A missing file is a gap already, and may name another directory.
        let is_guessed = node.conf.notes.iter().any(|note| matches!(note, Note::FileMissing { .. }));
        if is_guessed || node.conf.is_sentinel() || !persists(&node.conf.text) {
            continue;
        }
        let dir = data_dir(node);
        let mounts = node.service.declared_mounts(&project.root, &project.variables);
        if is_on_tmpfs(node, &dir, &mounts, project) {
            in_memory.insert(name);
            continue;
        }
        let place = match source_of(&mounts, &dir) {
            Some(Mount::Path(path)) => path,
            Some(Mount::Volume(volume)) if !volume.is_empty() => format!("{volume}:{dir}"),
            _ => continue,
        };
        for file in loaded_files(node) {
            writers.entry((place.clone(), file)).or_default().insert(name);
        }
    }
    let shared: OrdSet<&str> = writers.into_values().filter(|names| names.len() > 1).flatten().collect();
    for (names, text) in [(in_memory, IN_MEMORY), (shared, SHARED), (not_started, NOT_STARTED)] {
        add_gap(missing, &names.into_iter().collect::<Vec<_>>(), text);
    }
}

pub(super) fn data_dir(node: &Node<'_>) -> String {
    let is_valkey = node.service.yaml.get("image").text().contains("valkey");
    let usual = match node.service.image {
        Image::Bitnami | Image::BitnamiCluster if is_valkey => "/bitnami/valkey/data",
        Image::Bitnami | Image::BitnamiCluster => "/bitnami/redis/data",
        _ => node.service.folder.as_str(),
    };
    paths::join(usual, &lines::value(&node.conf.text, &["dir"]).unwrap_or_default())
}

/// Returns the names of the files that a server reads when it restarts.
fn loaded_files(node: &Node<'_>) -> Vec<String> {
    let name = |directive: &str| lines::value(&node.conf.text, &[directive]).unwrap_or_default();
    let data = match node.config.appendonly {
        true => format!("{}/{}", name("appenddirname"), name("appendfilename")),
        false => node.config.dbfilename.clone(),
    };
    let view = node.config.cluster_enabled.then(|| node.config.cluster_config_file.clone());
    [data].into_iter().chain(view).collect()
}

/// Whether the innermost mount around a directory is a tmpfs.
fn is_on_tmpfs(node: &Node<'_>, dir: &str, mounts: &[(String, Mount)], project: &Project) -> bool {
    let yaml = &node.service.yaml;
    let short = yaml.get("tmpfs").names().into_iter().filter_map(|it| it.split(':').next());
    let long = yaml.get("volumes").items().into_iter().filter(|it| it.get("type").text() == "tmpfs");
    let is_tmpfs = |mount: &Mount| {
        let Mount::Volume(name) = mount else { return false };
        project.root.get("volumes").get(name).get("driver_opts").get("type").text() == "tmpfs"
    };
    let declared = mounts.iter().map(|(target, mount)| (target.as_str(), is_tmpfs(mount)));
    let all =
        declared.chain(short.chain(long.map(|it| it.get("target").text())).map(|target| (target, true)));
    let all = all.map(|(target, is_tmpfs)| (target.trim_end_matches('/'), is_tmpfs));
    let around = all.filter(|(target, _)| format!("{dir}/").starts_with(&format!("{target}/")));
    around.map(|(target, is_tmpfs)| (target.len(), is_tmpfs)).max().is_some_and(|innermost| innermost.1)
}
