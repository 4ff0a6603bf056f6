//! Edits the mounts, restart policy and limits of a service (<https://docs.docker.com/reference/compose-file/services/>).
//!
//! These methods write an audit's fix into the parsed Compose files (`roots`). They return `None` if that is
//! not possible.

use super::extends::{NewVolume, declare};
use super::project::Project;
use serde_json::{Value, json};
use vitrine_core::sim::machine::MachineChange;
use vitrine_core::sim::model::Op;
use vitrine_experiment::scale::machine;
use vitrine_failures::remedy::compose::misplaced_mount;
use vitrine_failures::remedy::fields::list;
use vitrine_kubernetes::manifest::fields::items;
use vitrine_report::{NodeId, SECOND_US};

/// Returns the source and the target of an entry of `volumes` or `tmpfs`.
fn source_and_target(mount: &Value) -> (&str, &str) {
    let (source, target) = match mount.as_str() {
        Some(short) => short.rfind(":/").map_or(("", short), |at| (&short[..at], &short[at + 1..])),
        None => ["source", "target"].map(|key| mount[key].as_str().unwrap_or_default()).into(),
    };
    (source, target.split(':').next().unwrap_or_default())
}

fn is_at(mount: &Value, folder: &str) -> bool {
    source_and_target(mount).1.trim_end_matches('/') == folder
}

impl Project<'_> {
    /// Mounts a new named volume at a node's data folder.
    pub fn add_volume(&mut self, node: NodeId) -> Option<()> {
        let container = &self.world.spec(node).container;
        // The containers of a scaled service would share the volume.
        let folder = container.data_dir.as_deref().filter(|_| container.service.is_none())?;
        let (root, service) = self.owner(node, "volumes")?;
        let mut names =
            (1..).map(|it| if it == 1 { format!("{service}-data") } else { format!("{service}-data-{it}") });
        let name = names.find(|name| self.roots.iter().all(|it| it["volumes"].get(name).is_none()))?;

        // Remove a tmpfs at the same path.
        self.service(node, "tmpfs")?.as_object_mut()?.retain(|key, value| match value {
            _ if key != "tmpfs" => true,
            Value::Array(all) => {
                all.retain(|it| !is_at(it, folder));
                !all.is_empty()
            }
            one => !is_at(one, folder),
        });

        let mounts = list(self.service(node, "volumes")?, "volumes");
        let mount = format!("{name}:{folder}").into();
        match mounts.iter_mut().find(|it| is_at(it, folder)) {
            Some(old) => *old = mount,
            None => mounts.push(mount),
        }

        declare(&mut self.roots[root], &name)?;
        self.new_volumes.push(NewVolume { file: self.sources.definitions[root].clone(), service, name });
        Some(())
    }

    /// Moves a mount that was meant for the data, but has the wrong target, to the data folder.
    pub fn correct_mount(&mut self, node: NodeId) -> Option<()> {
        let wrong = &misplaced_mount(self.world, node)?.target;
        let folder = self.world.spec(node).container.data_dir.as_ref()?;
        let mount = self.get(node, "volumes")?.as_array_mut()?.iter_mut().find(|it| is_at(it, wrong))?;
        let old = mount.clone();
        let (source, target) = source_and_target(&old);
        match mount {
            Value::String(short) => *short = short.replacen(&format!(":{target}"), &format!(":{folder}"), 1),
            long => long["target"] = json!(folder),
        }

        // A mount that another service has too is there for another reason, such as a socket.
        let services =
            self.roots.iter().filter_map(|it| it["services"].as_object()).flat_map(|it| it.values());
        (services.flat_map(|it| items(&it["volumes"])).filter(|it| source_and_target(it).0 == source).count()
            == 1)
            .then_some(())
    }

    /// Writes a machine change into the service. Returns `None` if Compose cannot express all of it.
    pub fn change_machine(&mut self, node: NodeId, change: &MachineChange) -> Option<()> {
        let mut changed = self.world.clone();
        changed
            .apply(Op::SetMachine { node: self.world.name_of_host(node).into(), change: change.clone() })
            .ok()?;
        let mut old = machine(self.world, node);
        let new = machine(&changed, node);

        // Each setting that is written is also copied to `old`, so any remaining difference is unsupported.
        if let Some(new) = new.supervisor {
            let old = old.supervisor.get_or_insert_default();
            if (old.restart, old.attempts) != (new.restart, new.attempts) {
                self.set(node, "restart", "unless-stopped".into())?;
            }
            if old.stop_timeout_us != new.stop_timeout_us {
                self.set(node, "stop_grace_period", format!("{}s", new.stop_timeout_us / SECOND_US).into())?;
            }
            old.restart = new.restart;
            old.attempts = new.attempts;
            old.stop_timeout_us = new.stop_timeout_us;
        }

        if let Some((old, new)) =
            old.host.as_mut().zip(new.host).filter(|(old, new)| old.limit_bytes != new.limit_bytes)
        {
            let limit = Value::from(format!("{}M", new.limit_bytes?.div_ceil(1 << 20)));
            for (key, pointer) in [("mem_limit", ""), ("deploy", "/resources/limits/memory")] {
                if let Some(value) = self.get(node, key).and_then(|it| it.pointer_mut(pointer)) {
                    *value = limit.clone();
                    old.limit_bytes = new.limit_bytes;
                }
            }
        }
        (old == new).then_some(())
    }
}
