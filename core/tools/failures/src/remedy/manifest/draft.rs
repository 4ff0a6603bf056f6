//! Translates the edits of a remedy into changes of Kubernetes objects.
//!
//! A new replica raises `spec.replicas`, for example. The methods of `Draft` return `None` if the manifest
//! cannot express an edit.

use crate::pods::container_of;
use crate::remedy::edit::Edit;
use crate::remedy::fields::{field, list};
use vitrine_collections::{OrdMap, OrderBy};
use vitrine_core::sim::World;
use vitrine_core::sim::model::Op;
use vitrine_experiment::layout::Layout;
use vitrine_kubernetes::manifest::fields::{kind, name};
use vitrine_kubernetes::manifest::{Value, Workload};
use vitrine_report::NodeId;

/// The objects of a world's manifest, while they are edited.
pub(super) struct Draft<'a> {
    pub world: &'a World,
    pub layout: Layout,
    pub objects: Vec<Value>,
}

impl<'a> Draft<'a> {
    /// Keeps the first of these nodes for each container template. The pods of a workload share their
    /// template, so it must be edited only once.
    pub(super) fn one_per_container(&self, nodes: impl IntoIterator<Item = NodeId>) -> Vec<NodeId> {
        let keyed = nodes.into_iter().filter_map(|it| Some((self.world.workload_of(it)?, it)));
        let mut first = OrdMap::new();
        for ((workload, container), node) in keyed {
            _ = first.entry((&workload.name, container)).or_insert(node)
        }
        first.into_values().collect()
    }

    /// Returns one node for each container template that runs a master or a replica.
    pub(super) fn servers(&self) -> Vec<NodeId> {
        self.one_per_container(self.layout.shards.iter().flat_map(|shard| shard.members()))
    }

    pub(super) fn workload(&self, node: NodeId) -> Option<&'a Workload> {
        Some(self.world.workload_of(node)?.0)
    }

    /// Returns the object that creates a node's pod.
    pub(super) fn owner(&mut self, node: NodeId) -> Option<&mut Value> {
        let wanted = &self.workload(node)?.name;
        let has_pods = |it: &Value| kind(it) == "Pod" || it["spec"]["template"].is_object();
        self.objects.iter_mut().rfind(|it| name(it) == wanted && has_pods(it))
    }

    pub(super) fn pod_spec(&mut self, node: NodeId) -> Option<&mut Value> {
        let owner = self.owner(node)?;
        let path = if kind(owner) == "Pod" { "spec" } else { "spec.template.spec" };
        Some(field(owner, path))
    }

    pub(super) fn container(&mut self, node: NodeId) -> Option<&mut Value> {
        let wanted = &container_of(self.world, node)?.1.name;
        list(self.pod_spec(node)?, "containers").iter_mut().find(|it| it["name"] == *wanted)
    }

    /// Adds an object in the namespace of a node's workload.
    pub(super) fn add_object(&mut self, node: NodeId, mut object: Value) -> Option<()> {
        let namespace = self.owner(node)?["metadata"]["namespace"].clone();
        if !namespace.is_null() {
            object["metadata"]["namespace"] = namespace;
        }
        self.objects.push(object);
        Some(())
    }

    /// Makes one edit in the objects.
    pub(super) fn apply(&mut self, edit: &Edit) -> Option<()> {
        match *edit {
            Edit::Set { node, directive, ref value } => self.set_directive(node, directive, value),
            Edit::SentinelSet { node, option, ref value, .. } => {
                self.set_sentinel_option(node, option, value)
            }
            Edit::PermitReplay { node } => {
                self.edit_lines(node, &crate::remedy::default_user::with_permissions).then_some(())
            }
            Edit::RemoveLine { node, number } => {
                let conf = self.world.conf_on_disk(node);
                let invalid = conf.lines().nth(number.checked_sub(1)? as usize)?.trim();
                self.edit_lines(node, &|_, line| (line.trim() == invalid).then(Vec::new));
                Some(())
            }
            Edit::Machine { node, ref change } => {
                let mut world = self.world.clone();
                world
                    .apply(Op::SetMachine { node: world.name_of_host(node).into(), change: change.clone() })
                    .ok()?;
                let bytes = vitrine_experiment::scale::machine(&world, node).host?.limit_bytes?;
                container_of(self.world, node)?.1.memory_limit_bytes.filter(|&old| old < bytes)?;
                *field(self.container(node)?, "resources.limits.memory") =
                    format!("{}Mi", bytes.div_ceil(1 << 20)).into();
                Some(())
            }
            Edit::Manifest(change, ref nodes) => self.change(change, nodes),
            // `scale` has handled these.
            Edit::AddReplica { .. } | Edit::AddSentinel { .. } => Some(()),
            Edit::Rewrite { .. } | Edit::Move { .. } | Edit::UseAddresses { .. } | Edit::Compose { .. } => {
                None
            }
        }
    }

    /// Raises `replicas` for the added nodes. A pod with a sidecar adds a replica and a Sentinel at once.
    pub(super) fn scale(&mut self, edits: &[Edit]) -> Option<()> {
        let mut added: OrdMap<NodeId, u32> = OrdMap::new();
        for edit in edits {
            let template_node = match *edit {
                // A new pod would not join a cluster, and elsewhere needs an existing replica to copy.
                Edit::AddReplica { master } => {
                    let shard = &self.layout.shards[self.layout.shard_of(master)?];
                    *shard.replicas.first().filter(|_| shard.slot.is_none())?
                }
                Edit::AddSentinel { like, .. } => like?,
                _ => continue,
            };
            *added.entry(template_node).or_default() += 1;
        }
        let mut added: Vec<(NodeId, u32)> = added.into_iter().collect();

        // If two containers share a workload, the larger count is written last and wins.
        added.order_by_key(|it| it.1);
        for (template_node, count) in added {
            let replicas = self.workload(template_node)?.replicas + count;
            *field(self.owner(template_node)?, "spec.replicas") = replicas.into();
        }
        Some(())
    }
}
