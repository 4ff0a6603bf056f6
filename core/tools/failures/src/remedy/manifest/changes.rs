//! Candidate fixes that exist only on Kubernetes, such as a preStop hook or a PodDisruptionBudget.
//!
//! `candidates` lists the changes that may cure a cause, and the audit tests them in that order.
//! `Draft::change` makes one in the manifest's parsed objects. Its helpers return `None` if the manifest
//! cannot express the change.

use super::draft::Draft;
use crate::cause::Cause;
use crate::pods::rollout::shares_claim;
use crate::pods::{container_of, data_volume};
use crate::remedy::advisor::Advisor;
use crate::remedy::edit::{Edit, Remedy};
use crate::remedy::fields::{field, list};
use crate::remedy::manifest_change::Change;
use crate::remedy::text::lines::with_exec;
use serde_json::json;
use vitrine_import::pod_user::user_without_group;
use vitrine_kubernetes::manifest::fields::{items, kind, name};
use vitrine_kubernetes::manifest::{Kind, Selector, Source, Value};
use vitrine_report::{NodeId, SECOND_US};

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// Returns the Kubernetes-specific candidates for a cause, smallest first.
pub fn candidates(advisor: &Advisor, cause: Cause) -> Vec<Remedy> {
    use Change as C;
    let remedy = |changes: &[Change]| {
        let remedies = changes.iter().map(|&change| {
            Remedy::new(change.step(), [Edit::Manifest(change, advisor.layout.nodes.clone())])
        });
        remedies.fold(Remedy::default(), Remedy::and)
    };
    let aof = || advisor.set("enable the append-only file", "appendonly", "yes", |it| !it.appendonly);
    let lacks_readiness_probe =
        |node: NodeId| container_of(advisor.world, node).is_some_and(|it| it.1.probes[2].is_none());
    match cause {
        // Without a readiness probe, a rollout leaves the hook no synced replica.
        Cause::NoHandover
            if advisor.layout.shards.iter().flat_map(|shard| shard.members()).any(lacks_readiness_probe) =>
        {
            vec![
                remedy(&[C::HandOver, C::SyncProbe]),
                remedy(&[C::HandOver, C::MinReady]),
                remedy(&[C::HandOver]),
            ]
        }
        Cause::NoHandover => vec![remedy(&[C::HandOver]), remedy(&[C::HandOver, C::MinReady])],
        Cause::HandoverSync => {
            vec![advisor.set("start a full sync without a delay", "repl-diskless-sync-delay", "0", |it| {
                it.repl_diskless_sync_delay > 0
            })]
        }
        Cause::EphemeralData => {
            vec![remedy(&[C::Claim]).and(aof()), remedy(&[C::Claim, C::MeetPeers]).and(aof())]
        }
        Cause::NoPersistence | Cause::SnapshotsOnly => vec![aof(), aof().and(remedy(&[C::Claim]))],
        Cause::EarlyReadiness => vec![remedy(&[C::SyncProbe]), remedy(&[C::MinReady])],
        Cause::SigtermIgnored => vec![remedy(&[C::Exec])],
        Cause::LivenessKill => vec![remedy(&[C::AnyReplyProbe])],
        Cause::StaleAddress => vec![remedy(&[C::MeetPeers]), remedy(&[C::AnnounceIp])],
        Cause::SharedFate | Cause::VotersTogether => vec![remedy(&[C::RequireSpread])],
        Cause::PodPending => vec![remedy(&[C::PreferSpread])],
        Cause::NoBudget => vec![remedy(&[C::Budget]), remedy(&[C::RequireSpread])],
        Cause::DrainBlocked => vec![remedy(&[C::Budget]), remedy(&[C::Budget, C::HandOver])],
        Cause::SharedClaim => vec![remedy(&[C::Recreate])],
        Cause::StopTimeout => vec![remedy(&[C::Grace])],
        _ => Vec::new(),
    }
}

impl Draft<'_> {
    /// Applies a change to the workloads of the nodes in `scope`. Returns `None` if it changes nothing.
    pub(super) fn change(&mut self, change: Change, scope: &[NodeId]) -> Option<()> {
        let before = self.objects.clone();
        let estimate = self.layout.scale.estimate;
        let nodes = match change {
            Change::RequireSpread | Change::PreferSpread | Change::Budget | Change::AnyReplyProbe => {
                self.one_per_container(self.layout.nodes.clone())
            }
            _ => self.servers(),
        };

        for node in nodes.into_iter().filter(|it| scope.contains(it)) {
            let seconds_with_margin =
                |us: u64, old_us: u64| Value::from((2 * us + 30 * SECOND_US).max(old_us) / SECOND_US);
            let workload = self.workload(node)?;
            match change {
                Change::HandOver => self.hand_over(node)?,
                Change::Claim => self.claim(node)?,
                Change::SyncProbe => self.probe_sync(node)?,
                Change::MinReady => {
                    *field(self.owner(node)?, "spec.minReadySeconds") =
                        seconds_with_margin(estimate.sync_us, workload.min_ready_us);
                }
                Change::Exec => _ = self.edit_lines(node, &with_exec),
                Change::AnyReplyProbe => self.accept_any_reply(node)?,
                Change::MeetPeers => self.meet_peers(node)?,
                Change::AnnounceIp => self.announce_ip(node)?,
                Change::RequireSpread => self.require_spread(node)?,
                Change::PreferSpread => self.prefer_spread(node)?,
                Change::Budget => self.allow_one_eviction(node)?,
                Change::Recreate if shares_claim(self.world, node) => {
                    *field(self.owner(node)?, "spec.strategy") = json!({"type": "Recreate"});
                }
                Change::Recreate => {}
                Change::Grace => {
                    *field(self.pod_spec(node)?, "terminationGracePeriodSeconds") =
                        seconds_with_margin(estimate.save_us, workload.template.grace_us);
                }
            }
        }
        (self.objects != before).then_some(())
    }

    /// Sets `fsGroup` for a server that is not root. Anyone can write to an `emptyDir`, but not to a new claim.
    fn grant_volume_access(&mut self, node: NodeId) -> Option<()> {
        let container = self.container(node)?.clone();
        let pod = self.pod_spec(node)?;
        if let Some(user) = user_without_group(pod, &container) {
            *field(pod, "securityContext.fsGroup") = user.into();
        }
        Some(())
    }

    /// Moves a server's data folder to a PersistentVolumeClaim with room for three times its data.
    fn claim(&mut self, node: NodeId) -> Option<()> {
        let workload = self.workload(node)?;
        let (folder, volume) = data_volume(self.world, node)?;
        let is_shared = workload.kind != Kind::StatefulSet && workload.replicas > 1;
        let volume = match volume {
            Some((_, Source::Claim(_) | Source::ClaimTemplate)) => return Some(()),
            // The replicas in a Deployment cannot have a claim each, and get their data from the master.
            _ if is_shared => return Some(()),
            Some((name, _)) => name,
            None => {
                let name =
                    ["data", "redis-data"].into_iter().find(|it| workload.template.volume(it).is_none())?;
                list(self.container(node)?, "volumeMounts").push(json!({"name": name, "mountPath": folder}));
                name
            }
        };

        self.grant_volume_access(node)?;

        let data_bytes = match self.layout.scale.bytes {
            0 => self.world.node_at(node).map_or(0, |it| it.config().maxmemory),
            declared => declared,
        };
        let size = format!("{}Gi", data_bytes.saturating_mul(3).div_ceil(1 << 30).max(1));
        let spec = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}});
        let pod = self.pod_spec(node)?;
        list(pod, "volumes").retain(|it| it["name"] != volume);
        if workload.kind == Kind::StatefulSet {
            pod.as_object_mut()?.retain(|key, value| key != "volumes" || !items(value).is_empty());
            list(self.owner(node)?, "spec.volumeClaimTemplates")
                .push(json!({"metadata": {"name": volume}, "spec": spec}));
            return Some(());
        }

        let claim = format!("{}-{volume}", workload.name);
        list(pod, "volumes").push(json!({"name": volume, "persistentVolumeClaim": {"claimName": claim}}));
        if let Some(owner) = self.owner(node).filter(|it| kind(it) == "Deployment") {
            // A surge would run two servers on the same files.
            *field(owner, "spec.strategy") = json!({"type": "Recreate"});
        }
        let metadata = json!({"name": claim});
        self.add_object(
            node,
            json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}),
        )
    }

    /// Returns a label selector for a node's workload. For a workload of servers, it keeps only the labels
    /// that all server workloads share, so that it matches masters and replicas alike.
    fn selector(&mut self, node: NodeId) -> Option<Value> {
        let mut labels = self.owner(node)?["spec"]["selector"]["matchLabels"].as_object()?.clone();
        let servers: Vec<_> = self.servers().into_iter().filter_map(|it| self.workload(it)).collect();
        if servers.iter().any(|it| Some(&it.name) == self.workload(node).map(|own| &own.name)) {
            labels.retain(|key, value| {
                servers.iter().all(|it| it.template.labels.get(key).is_some_and(|own| value == own))
            });
        }
        (!labels.is_empty()).then(|| json!({"matchLabels": labels}))
    }

    /// Adds a required anti-affinity, unless the existing rules already keep the pods apart.
    fn require_spread(&mut self, node: NodeId) -> Option<()> {
        let selector = self.selector(node)?;
        let avoids = &self.workload(node)?.template.avoids;
        let mut all = self.world.manifest()?.workloads.iter().map(|it| &it.template.labels);
        let is_missed =
            all.any(|it| Selector::of(&selector).matches(it) && !avoids.iter().any(|own| own.matches(it)));
        let term = json!({"labelSelector": selector, "topologyKey": "kubernetes.io/hostname"});
        let terms = list(field(self.pod_spec(node)?, "affinity.podAntiAffinity"), REQUIRED);
        terms.extend((is_missed && !terms.contains(&term)).then_some(term));
        Some(())
    }

    /// Turns each required anti-affinity into a preferred one.
    fn prefer_spread(&mut self, node: NodeId) -> Option<()> {
        let Some(rules) = self.pod_spec(node)?.pointer_mut("/affinity/podAntiAffinity") else {
            return Some(());
        };
        let required = rules.as_object_mut()?.remove(REQUIRED).unwrap_or_default();
        for term in items(&required) {
            list(rules, PREFERRED).push(json!({"weight": 100, "podAffinityTerm": term}));
        }
        Some(())
    }

    /// Sets `maxUnavailable: 1` in the workload's PodDisruptionBudget, which is created if needed.
    fn allow_one_eviction(&mut self, node: NodeId) -> Option<()> {
        let workload = self.workload(node)?;
        let selector = self.selector(node);
        let budgets = &self.world.manifest()?.budgets;
        let own = budgets.iter().find(|budget| budget.selector.matches(&workload.template.labels));
        let is_own = |it: &Value| match own {
            Some(own) => name(it) == own.name,
            None => Some(&it["spec"]["selector"]) == selector.as_ref(),
        };
        if let Some(budget) =
            self.objects.iter_mut().rfind(|it| kind(it) == "PodDisruptionBudget" && is_own(it))
        {
            field(budget, "spec").as_object_mut()?.remove("minAvailable");
            *field(budget, "spec.maxUnavailable") = 1.into();
            return Some(());
        }
        let metadata = json!({"name": workload.name});
        let spec = json!({"maxUnavailable": 1, "selector": selector?});
        self.add_object(node, json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata, "spec": spec}))
    }
}
