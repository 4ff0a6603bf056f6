//! Models what Docker does to the containers of a Compose project (docs/AUDIT-RULES.md#on-docker-compose): how long
//! it waits for a stop, and which files are lost when a container is recreated.

use crate::cause::Cause;
use crate::lab::{Lab, Step};
use crate::measurement::Symptom;
use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_core::sim::model::{Container, GapKind, Mount, MountSource, Op};
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_experiment::layout::{config_of, is_sentinel};
use vitrine_experiment::scale::machine;
use vitrine_kubernetes::path::join;
use vitrine_report::{NodeId, SECOND_US};

/// The default `stop_grace_period` (<https://docs.docker.com/reference/compose-file/services/#stop_grace_period>).
const GRACE_US: u64 = 10 * SECOND_US;
/// How many reasons for not starting a finding quotes.
const REASONS_MAX: usize = 3;

/// Returns whether a mount outlasts `docker compose down` (<https://docs.docker.com/reference/cli/docker/compose/down/>).
pub fn is_persistent(mount: &Mount) -> bool {
    matches!(mount.source, MountSource::Volume(_) | MountSource::Host(_))
}

/// Returns how long `docker stop` waits before it sends SIGKILL.
pub fn grace_us(world: &World, node: NodeId) -> u64 {
    machine(world, node).supervisor.map_or(GRACE_US, |it| it.stop_timeout_us)
}

/// Reports the containers whose server would not start under real Docker. The simulated servers do run, so no
/// scenario can show this.
pub fn start_failure(world: &World, nodes: &[NodeId]) -> Option<Symptom> {
    let mut seen = OrdSet::new();
    let reasons = nodes.iter().filter_map(|&node| world.spec(node).container.start_failure.as_deref());
    // The import's gap for a reason also names the services that have it.
    let gaps = world.deployment().gaps.open.iter().filter(|gap| gap.kind == GapKind::Rejected);
    let named =
        |why| gaps.clone().map(|gap| gap.text.as_str()).find(|text| text.contains(why)).unwrap_or(why);
    let reasons: Vec<&str> = reasons.filter(|why| seen.insert(*why)).take(REASONS_MAX).map(named).collect();
    (!reasons.is_empty()).then(|| Symptom::new(Cause::DoesNotStart, reasons.join(" "), world.now_us()))
}

impl Lab {
    /// Returns a node's container, with the changes of the fix that is being tested.
    pub fn container(&self, node: NodeId) -> &Container {
        self.changed_containers.get(&node).unwrap_or(&self.world.spec(node).container)
    }

    /// Returns the files and folders that a running server restarts from, and that a new container lacks. They need not exist yet.
    pub fn ephemeral_files(&self, node: NodeId) -> Vec<String> {
        let Container { data_dir: Some(folder), mounts, .. } = self.container(node) else {
            return Vec::new();
        };
        let config = config_of(&self.world, node).filter(|_| !is_sentinel(&self.world, node));
        let Some(config) = config else { return Vec::new() };
        let data = if config.appendonly { &config.appenddirname } else { &config.dbfilename };
        let files = [data].into_iter().chain(config.cluster_enabled.then_some(&config.cluster_config_file));
        let is_kept =
            |file: &str| Mount::find(mounts, &join(folder, file)).is_some_and(|it| is_persistent(it.0));
        files.filter(|file| !is_kept(file)).cloned().collect()
    }

    /// Deletes the files that a stopped server loses with its container. `before` is an earlier state in
    /// which the server still runs, so that its configuration can be read.
    pub fn remove_container(&mut self, node: NodeId, before: &Lab) -> Step {
        let Container { data_dir: Some(folder), mounts, .. } = before.container(node) else { return Ok(()) };
        // The ACL file comes with the image or a mount, although the simulated disk has it beside the data.
        let acl_file = config_of(&before.world, node).map_or("", |config| &config.aclfile);
        let is_kept = |file: &String| {
            file == acl_file || Mount::find(mounts, &join(folder, file)).is_some_and(|it| is_persistent(it.0))
        };
        let files = self.world.node_entry(node).map(|entry| entry.files).unwrap_or_default();
        let files = files.into_iter().map(|file| file.path).filter(|path| path != CONF_PATH);
        let (kept, lost): (Vec<String>, Vec<String>) = files.partition(is_kept);

        let node = self.name(node);
        if kept.is_empty() && !lost.is_empty() {
            return self.act(Op::WipeDisk { node }).map(drop);
        }
        lost.into_iter().try_for_each(|path| self.act(Op::DeleteFile { node: node.clone(), path }).map(drop))
    }
}
