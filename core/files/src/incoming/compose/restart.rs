//! What the second start of a container does to the files that its servers have written.

use super::super::newer;
use super::super::sentinels::lines;
use super::command::Process;
use super::image::{self, Image};
use super::nodes::Node;
use super::service::Service;
use super::shell::{Disk, Shell};
use super::{mounts, paths};
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::model::Restored;
use vitrine_core::sim::stored;

/// Stands for what a server has written to a file.
const WRITTEN: &str = "# written by the server\n";
const STATE: [&str; 3] = ["nodes.conf", "dump.rdb", "appendonly.aof"];
/// Directives that add to the earlier ones, or that `CONFIG REWRITE` leaves alone.
const CUMULATIVE: [&str; 4] = ["rename-command", "user", "include", "loadmodule"];

/// The effects of a container's second start.
#[derive(Default)]
pub(super) struct Restart {
    /// By the path of a configuration: the lines that are appended to it, or `None` if it is replaced.
    confs: OrdMap<String, Option<String>>,
    /// The paths that are deleted or overwritten.
    pub destroyed: OrdSet<String>,
}

impl Restart {
    /// Runs `start` in a `second` shell, on the files that the `first` one and its servers have left.
    pub fn of(first: &Shell<'_>, mut second: Shell<'_>, start: impl Fn(&mut Shell<'_>)) -> Restart {
        second.disk = Disk { removed: OrdSet::new(), ..first.disk.clone() };
        let folders = ["/data", first.scope.folder.as_str()];
        let state: Vec<String> =
            folders.iter().flat_map(|it| STATE.map(|name| paths::join(it, name))).collect();
        second.disk.files.extend(state.iter().map(|path| (path.clone(), WRITTEN.to_owned())));
        for process in &first.processes {
            let (Some(path), Some(text)) = (&process.conf, &process.text) else { continue };
            second.disk.files.insert(paths::join(&first.scope.folder, path), format!("{text}\n{WRITTEN}"));
        }
        start(&mut second);
        let appended = |process: &Process| {
            let rest = process.text.as_ref()?.split_once(WRITTEN).map(|it| it.1.to_owned());
            Some((process.conf.clone()?, rest))
        };
        let is_lost = |path: &String| second.disk.files.get(path).is_none_or(|text| !text.contains(WRITTEN));
        let destroyed =
            state.into_iter().filter(is_lost).chain(second.disk.removed.iter().cloned()).collect();
        Restart { confs: second.processes.iter().filter_map(appended).collect(), destroyed }
    }
}

/// Returns whether every start writes the configuration file of a process from scratch.
pub(super) fn is_conf_replaced(service: &Service, process: &Process) -> bool {
    process.conf.as_ref().and_then(|path| service.restart.confs.get(path)).is_some_and(Option::is_none)
}

/// Returns whether a start discards what the process has written to its configuration, or it cannot write that.
fn is_conf_restored(service: &Service, process: &Process) -> bool {
    let Some(path) = &process.conf else {
        return !process.is_sentinel && matches!(service.image, Image::Plain | Image::Stack | Image::Other);
    };
    let whole = paths::join(&service.folder, path);
    // A rewrite renames a temporary file, which cannot replace a mount point.
    is_conf_replaced(service, process)
        || mounts::is_read_only(service, &whole)
        || mounts::is_mount_point(service, &whole)
}

/// Marks the settings of a node that return at every start.
pub(super) fn mark(node: &Node<'_>, conf: &mut String) {
    let (service, process) = (node.service, node.process);
    let appended = process.conf.as_ref().and_then(|path| service.restart.confs.get(path)?.clone());
    let mut all = appended.unwrap_or_default() + "\n" + &process.options;
    if !process.is_sentinel {
        // With this variable, Bitnami's image asks the Sentinels for the master.
        let asks = service.variable(&["REDIS_SENTINEL_HOST", "VALKEY_SENTINEL_HOST"]).is_some();
        let own = image::variable_lines(service, None);
        all.extend(
            own.lines().filter(|line| !(asks && line.starts_with("replicaof"))).flat_map(|it| ["\n", it]),
        );
    }
    let directive = |line: &str| match &lines::words(&line.to_ascii_lowercase())[..] {
        [first, option, ..] if first == "sentinel" => Some(format!("sentinel {option}")),
        [first, ..] if !CUMULATIVE.contains(&first.as_str()) => Some(first.clone()),
        _ => None,
    };
    let mut marks: OrdSet<String> = all.lines().filter_map(directive).collect();
    // A word that is no directive may be a stray password.
    marks.retain(|name| {
        name.starts_with("sentinel ")
            || vitrine_core::config::lookup(name.as_bytes()).is_some()
            || newer::is_simulated(name)
    });
    marks.retain(|name| name.chars().all(|c| c.is_ascii_alphanumeric() || "- ".contains(c)));
    let file = is_conf_restored(service, process).then_some(Restored::WholeFile);
    stored::write_restored(conf, &Vec::from_iter(marks.into_iter().map(Restored::Directive).chain(file)));
}

/// Returns whether a start deletes or overwrites a file that a server with the data directory `dir` needs.
pub(super) fn destroys_state(node: &Node<'_>, dir: &str) -> bool {
    let name =
        |directive: &str, usual: &str| lines::value(&node.conf.text, &[directive]).unwrap_or(usual.into());
    let config = &node.config;
    let files = [
        config.cluster_enabled.then(|| config.cluster_config_file.clone()),
        (config.appendonly || !config.save.is_empty()).then(|| config.dbfilename.clone()),
        config.appendonly.then(|| name("appenddirname", "appendonlydir")),
        config.appendonly.then(|| name("appendfilename", "appendonly.aof")),
    ];
    let hits = |file: &str, path: &str| match path.split_once('*') {
        Some((start, end)) => {
            file.starts_with(start) && file.ends_with(end.rsplit('*').next().unwrap_or_default())
                || start.starts_with(&format!("{file}/"))
        }
        None => format!("{file}/").starts_with(&format!("{path}/")) || path.starts_with(&format!("{file}/")),
    };
    let mut files = files.into_iter().flatten().map(|file| paths::join(dir, &file));
    files.any(|file| node.service.restart.destroyed.iter().any(|path| hits(&file, path)))
}
