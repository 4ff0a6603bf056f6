//! Candidate fixes for Compose services that lose data, because they lack a volume or miss SIGTERM.
//!
//! `candidates` proposes them. `apply` changes only the simulated container, for when the user's files cannot
//! be patched.

use super::advisor::Advisor;
use super::compose_change::Change;
use super::edit::{Edit, Remedy};
use crate::cause::Cause;
use crate::containers::is_persistent;
use crate::lab::Lab;
use vitrine_core::sim::World;
use vitrine_core::sim::machine::Machine;
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_kubernetes::path::is_within;
use vitrine_report::audit::Diff;
use vitrine_report::{NodeId, SECOND_US, node_ids};

/// Returns whether a bind mount may belong to another program: its host path is not generic, and neither path
/// mentions Redis or Valkey. `./pgdata` is an example.
fn may_be_foreign(path: &str, target: &str) -> bool {
    const GENERIC: [&str; 8] = ["", "data", "srv", "mnt", "opt", "volumes", "storage", "cache"];
    !["redis", "valkey"].iter().any(|it| path.contains(it) || target.contains(it))
        && !path.split(|c: char| !c.is_alphabetic()).all(|word| GENERIC.contains(&word))
}

/// Returns the mount that seems meant for a node's data, whatever its target. Returns `None` unless exactly
/// one qualifies.
pub fn misplaced_mount(world: &World, node: NodeId) -> Option<&Mount> {
    /// Parts of paths that suggest another use.
    const OTHER_USES: [&str; 12] =
        [".", "etc", "conf", "log", "run", "tmp", "cert", "tls", "ssl", "script", "module", "backup"];
    let container = &world.spec(node).container;
    let all_mounts = node_ids(world).flat_map(|it| &world.spec(it).container.mounts);
    let mut fitting = container.mounts.iter().filter(|mount| {
        let may_hold_data = match &mount.source {
            MountSource::Host(path) => {
                path != "."
                    && !may_be_foreign(path, &mount.target)
                    && ["data", "/var/lib/"].iter().any(|it| path.contains(it) || mount.target.contains(it))
            }
            _ => is_persistent(mount),
        };
        may_hold_data
            && !mount.is_read_only
            && !OTHER_USES.iter().any(|part| mount.target.contains(part))
            && container.conf.as_ref().is_none_or(|conf| !is_within(&conf.path, &mount.target))
            && all_mounts.clone().filter(|other| other.source == mount.source).count() == 1
    });

    let only = fitting.next()?;
    if fitting.next().is_some() { None } else { Some(only) }
}

/// Returns the candidates for a cause, smallest first.
pub fn candidates(advisor: &Advisor, cause: Cause) -> Vec<Remedy> {
    let container = |node: NodeId| &advisor.world.spec(node).container;
    let remedy_for = |step, change, fits: &dyn Fn(NodeId) -> bool| {
        let servers = advisor.layout.shards.iter().flat_map(|shard| shard.members());
        Remedy::new(step, servers.filter(|&node| fits(node)).map(|node| Edit::Compose { node, change }))
    };
    let aof = advisor.set("enable the append-only file", "appendonly", "yes", |it| !it.appendonly);
    if cause == Cause::SigtermIgnored {
        return vec![
            remedy_for("start the server with `exec`", Change::Exec, &|node| container(node).misses_sigterm),
            aof,
        ];
    }

    // Docker mounts nothing at the root.
    let lacks_volume = |node: NodeId| {
        let folder = container(node).data_dir.as_deref().filter(|&folder| folder != "/");
        folder.is_some_and(|folder| {
            Mount::find(&container(node).mounts, folder).is_none_or(|it| !is_persistent(it.0))
        })
    };
    let is_misplaced = |node: NodeId| lacks_volume(node) && misplaced_mount(advisor.world, node).is_some();

    let volume = |fits: &dyn Fn(NodeId) -> bool| {
        remedy_for("mount a named volume at the data folder", Change::Volume, fits)
    };
    let moved = remedy_for("change the mount's path to the data folder", Change::MountPath, &is_misplaced);
    let moved = (!moved.edits.is_empty())
        .then(|| moved.and(volume(&|node| lacks_volume(node) && !is_misplaced(node))));

    // Try each mount alone first, and then together with an AOF.
    let with_aof = |mount: Remedy| {
        let both = (!mount.edits.is_empty() && !aof.edits.is_empty()).then(|| mount.clone().and(aof.clone()));
        [mount].into_iter().chain(both)
    };
    moved.into_iter().chain([volume(&lacks_volume)]).flat_map(with_aof).collect()
}

/// Changes a node's container, and returns the lines for its service.
pub fn apply(lab: &mut Lab, node: NodeId, change: Change) -> Diff {
    let name = lab.name(node);
    let mut container = lab.container(node).clone();
    let mut diff = Diff { file: format!("Compose service of {name}"), ..Diff::default() };
    match change {
        Change::Volume => {
            let target = container.data_dir.clone().unwrap_or_default();
            let volume = format!("{name}-data");
            let replaced = container.mounts.extract_if(.., |mount| mount.target == target);
            diff.removed.extend(
                replaced.filter(|it| it.source == MountSource::Memory).map(|_| format!("tmpfs: {target}")),
            );
            diff.added.push(format!("volumes: [\"{volume}:{target}\"]"));
            container.mounts.push(Mount { target, source: MountSource::Volume(volume), is_read_only: false });
        }
        Change::MountPath => {
            let wrong = misplaced_mount(&lab.world, node).map(|it| it.target.clone()).unwrap_or_default();
            let target = container.data_dir.clone().unwrap_or_default();
            container.mounts.retain(|mount| mount.target != target);
            for it in container.mounts.iter_mut().filter(|it| it.target == wrong) {
                it.target.clone_from(&target);
            }
            diff.removed = vec![format!("target: {wrong}")];
            diff.added = vec![format!("target: {target}")];
        }
        Change::Exec => {
            let program = container.program.as_deref().unwrap_or("redis-server");
            diff.removed = vec![format!("{program} …")];
            diff.added = vec![format!("exec {program} …")];
            container.misses_sigterm = false;
        }
    }
    lab.changed_containers.insert(node, container);
    diff
}

/// Returns the keys of a service that change its machine from `old` to `new`, or `None` if Compose has none for that.
pub fn machine_keys(old: Machine, new: Machine) -> Option<Vec<String>> {
    let mut keys = Vec::new();
    if let Some(new) = new.supervisor {
        let old = old.supervisor.unwrap_or_default();
        if (old.restart, old.attempts) != (new.restart, new.attempts) {
            keys.push("restart: unless-stopped".into());
        }
        if old.stop_timeout_us != new.stop_timeout_us {
            keys.push(format!("stop_grace_period: {}s", new.stop_timeout_us / SECOND_US));
        }
    }

    if let Some((mut old, new)) = old.host.zip(new.host).filter(|(old, new)| old != new) {
        keys.push(format!("mem_limit: {}M", new.limit_bytes?.div_ceil(1 << 20)));
        // The host's memory and its kernel settings are outside of the service.
        old.limit_bytes = new.limit_bytes;
        if old != new {
            return None;
        }
    }
    (!keys.is_empty()).then_some(keys)
}
