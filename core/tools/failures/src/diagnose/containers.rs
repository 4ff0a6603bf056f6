//! Explains what a Compose project's mounts and start commands have done in a run.

use crate::containers::{grace_us, is_persistent};
use crate::trial::Trial;
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_kubernetes::path::{is_within, join};
use vitrine_report::NodeId;
use vitrine_report::audit::Failure;
use vitrine_report::numbers::names;

/// If the run deleted a server's files, returns a clause that says where they were stored.
pub fn deleted_files(trial: &Trial, node: NodeId) -> Option<String> {
    let lab = &trial.baseline.session.lab;
    let container = lab.container(node);
    let is_recreated = trial.case.failure == Failure::RecreateAll && trial.hits(node);
    let folder = container.data_dir.as_ref().filter(|_| is_recreated)?;
    let file = join(folder, lab.ephemeral_files(node).first()?);
    let place = match Mount::find(&container.mounts, &file).map(|it| &it.0.source) {
        Some(MountSource::Memory) => "on a tmpfs, which is empty at every start",
        Some(_) => "on an anonymous volume, which `docker compose down` abandons",
        None => "on no volume, so it is deleted with the container",
    };

    let is_for_data =
        |it: &Mount| !it.is_read_only && ![".conf", ".acl", ".sh"].iter().any(|end| it.target.ends_with(end));
    let others = container.mounts.iter().filter(|it| is_persistent(it) && is_for_data(it));
    let missed = missed_mounts(others.map(|it| it.target.as_str()));
    let path = if is_within(&file, folder) { folder } else { &file };
    Some(format!("`{path}` in the {} container is {place}{missed}", lab.name(node)))
}

/// Returns a sentence on the persistent mounts that do not hold the data. It starts with the full stop of the
/// previous sentence, and is empty without such mounts.
pub fn missed_mounts<'a>(paths: impl Iterator<Item = &'a str>) -> String {
    let paths = Vec::from_iter(paths.map(|path| format!("`{path}`")));
    match &paths[..] {
        [] => String::new(),
        [path] => format!(". The mount at {path} does not cover it"),
        _ => format!(". The mounts at {} do not cover it", names(&paths)),
    }
}

/// Returns the master of a shard and its grace period, if the run has killed it because SIGTERM does not reach it.
pub fn missed_sigterm(trial: &Trial, shard: usize) -> Option<(NodeId, u64)> {
    let lab = &trial.baseline.session.lab;
    let master = trial.baseline.layout.shards[shard].master;
    let is_stop =
        matches!(trial.case.failure, Failure::RollingRestart | Failure::FullRestart | Failure::RecreateAll);
    (is_stop && trial.hits(master) && lab.container(master).misses_sigterm)
        .then(|| (master, grace_us(&lab.world, master)))
}
