//! The failures that an operator causes with kubectl.
//!
//! These are a pod's deletion, a rolling update and a machine's drain. `replace_pods` types the commands into
//! a simulated terminal, and waits until they finish or the pods *stall*: none has been deleted, scheduled or
//! become ready for too long.

use crate::cause::Cause;
use crate::lab::Step;
use crate::measurement::{Harm, Symptom};
use crate::pods::event_proof;
use crate::trial::{TICK_US, Trial};
use vitrine_core::sim::Target;
use vitrine_core::sim::kubernetes::{Kind, PodStatus, ShellResult, UNSUPPORTED};
use vitrine_core::sim::model::{Observation, Op, PodChange};
use vitrine_experiment::health::pods::unready;
use vitrine_kubernetes::manifest::Update;
use vitrine_report::audit::Failure;
use vitrine_report::numbers::{names, time};
use vitrine_report::{NodeId, SECOND_US};

/// The minimum time without progress after which the pods count as stalled. It exceeds the kubelet's longest
/// back-off.
const STALL_US_MIN: u64 = 330 * SECOND_US;
const DRAIN_OPTIONS: &str = "--ignore-daemonsets --delete-emptydir-data";

impl Trial<'_> {
    /// Returns how long all pods may take to be replaced, one after the other.
    pub fn rollout_us(&self) -> u64 {
        let layout = &self.baseline.layout;
        (layout.pod_us + layout.work_us()) * layout.nodes.len() as u64
    }

    /// Returns whether to stop waiting for the pods: they have made no progress for too long, or the whole
    /// wait since `began_us` has taken too long.
    pub fn have_pods_stalled(&self, began_us: u64) -> bool {
        let layout = &self.baseline.layout;
        let stall_us = (layout.pod_us + layout.patience_us() + layout.work_us()).max(STALL_US_MIN);
        let progress_us = self.session.incidents.pods.progress_us.max(began_us);
        self.now_us() > (progress_us + stall_us).min(began_us + 2 * stall_us + self.rollout_us())
    }

    /// Advances time until a condition holds. Returns false if the pods stall first.
    async fn wait_until(&mut self, holds: impl Fn(&Trial) -> bool) -> Step<bool> {
        let began_us = self.now_us();
        loop {
            self.session.advance(TICK_US).await?;
            if holds(self) || self.have_pods_stalled(began_us) {
                return Ok(holds(self));
            }
        }
    }

    /// Runs kubectl. Returns `None` if it still waits when the pods have stalled.
    async fn kubectl(&mut self, args: String) -> Step<Option<ShellResult>> {
        let lab = &mut self.session.lab;
        let terminal = lab.act(Op::OpenTerminal { target: Target::Cluster })?.ok_or("no terminal")?;
        lab.act(Op::TypeLine { terminal, line: format!("kubectl {args}") })?;
        let has_ended = self.wait_until(|trial| !trial.world().terminal_busy(terminal)).await?;
        match self.world().shell_result(terminal).filter(|_| has_ended) {
            Some(result) if result.status == UNSUPPORTED => Err(format!("`kubectl {args}` is not simulated")),
            result => Ok(result.cloned()),
        }
    }

    /// Runs a kubectl command that waits for nothing, and must succeed.
    async fn kubectl_or_fail(&mut self, args: String) -> Step {
        let result = self.kubectl(args.clone()).await?;
        result.filter(|it| it.status == 0).map(drop).ok_or_else(|| format!("`kubectl {args}` failed"))
    }

    async fn delete(&mut self, pods: &[PodStatus]) -> Step {
        let names: Vec<&str> = pods.iter().map(|pod| pod.name.as_str()).collect();
        self.kubectl_or_fail(format!("delete pod {} --wait=false", names.join(" "))).await
    }

    /// Returns the pods of the failing nodes.
    fn hit_pods(&self) -> Vec<PodStatus> {
        let mut pods: Vec<_> = self.case.nodes.iter().filter_map(|&node| self.world().pod_of(node)).collect();
        pods.dedup_by_key(|pod| pod.uid);
        pods
    }

    /// Runs one of the failures for which [`Failure::is_planned`] holds.
    pub async fn replace_pods(&mut self) -> Step {
        match self.case.failure {
            Failure::RollingUpdate => self.roll_out().await,
            Failure::Drain => self.drain().await,
            _ => self.delete(&self.hit_pods()).await,
        }
    }

    /// Restarts one workload after the other, and stops at the first that does not finish.
    async fn roll_out(&mut self) -> Step {
        let workloads = self.baseline.world().manifest().into_iter().flat_map(|it| &it.workloads);
        for workload in workloads.filter(|it| it.has_nodes() && it.replicas > 0) {
            let kind = if workload.kind == Kind::StatefulSet { "statefulset" } else { "deployment" };
            let name = format!("{kind}/{}", workload.name);
            if workload.update == Update::OnDelete {
                // Nothing rolls these pods, so the operator deletes them in the controller's order.
                for pod in self.hit_pods().into_iter().rev().filter(|pod| pod.owner == workload.name) {
                    self.delete(&[pod]).await?;
                    if !self.wait_until(Trial::are_pods_ready).await? {
                        return Ok(());
                    }
                }
                continue;
            }
            self.kubectl_or_fail(format!("rollout restart {name}")).await?;
            if self.kubectl(format!("rollout status {name}")).await?.is_none_or(|it| it.status != 0) {
                // An unready pod is diagnosed later. Without one, the run has failed for an unknown reason.
                let is_explained = !Trial::are_pods_ready(self);
                return is_explained
                    .then_some(())
                    .ok_or_else(|| format!("the rollout of {name} did not finish"));
            }
        }
        Ok(())
    }

    fn are_pods_ready(trial: &Trial) -> bool {
        trial.baseline.layout.nodes.iter().all(|&node| unready(trial.world(), node).is_none())
    }

    /// Drains the failing nodes' machine, records what blocks that, and uncordons it.
    async fn drain(&mut self) -> Step {
        let pods = self.hit_pods();
        let machine = pods.first().and_then(|pod| pod.machine.clone()).ok_or("the machine has no pod")?;
        let layout = &self.baseline.layout;
        // Under a budget, each eviction waits until the previous pod has been replaced.
        let timeout_s = (layout.pod_us + layout.work_us()) * (pods.len() as u64 + 1) / SECOND_US;
        let force = if self.world().pods().iter().any(|pod| pod.kind == Kind::Pod) { " --force" } else { "" };
        let options = format!("{DRAIN_OPTIONS} --timeout={timeout_s}s{force}");
        let began_us = self.now_us();
        let is_drained =
            self.kubectl(format!("drain {machine} {options}")).await?.is_some_and(|it| it.status == 0);

        let mut unevicted = self.hit_pods();
        unevicted.retain(|pod| !pod.is_terminating && pods.iter().any(|old| old.uid == pod.uid));
        if is_drained {
            self.wait_until(|trial| Trial::are_pods_ready(trial) || trial.pending().is_some()).await?;
        } else if unevicted.is_empty() {
            return Err(format!("the drain of {machine} did not finish"));
        }

        let found = self.pending().or_else(|| self.blocked(&machine, &unevicted, began_us));
        let harm = Harm { needs_operator: true, ..Harm::default() };
        self.obstacles.extend(found.map(|symptom| Symptom { harm, ..symptom }));
        self.kubectl_or_fail(format!("uncordon {machine}")).await
    }

    /// Reports a pod that fits on no machine.
    fn pending(&self) -> Option<Symptom> {
        let world = self.world();
        let unscheduled =
            |&node: &NodeId| Some((node, world.pod_of(node).filter(|pod| pod.machine.is_none())?));
        let (node, pod) = self.case.nodes.iter().find_map(unscheduled)?;
        let is_unschedulable =
            |it: &Observation| matches!(it, Observation::Pod(PodChange::Unschedulable { .. }));
        let (event, _) =
            world.pod_observations().rfind(|it| it.0.pod == pod.name).filter(|it| is_unschedulable(&it.1))?;
        let why = format!("{} stays Pending until its machine is uncordoned: “{}”.", pod.name, event.text);
        let proof = event_proof(world, node, is_unschedulable).into_iter().collect();
        Some(Symptom { proof, ..Symptom::new(Cause::PodPending, why, self.now_us()) })
    }

    /// Reports the pods that a drain could not evict.
    fn blocked(&self, machine: &str, unevicted: &[PodStatus], began_us: u64) -> Option<Symptom> {
        let pod = unevicted.first()?;
        let manifest = self.world().manifest()?;
        let budgets = manifest.budgets.iter().filter(|budget| budget.selector.matches(&pod.labels));
        let budgets: Vec<String> = budgets.map(|budget| format!("`{}`", budget.name)).collect();
        let reason = match budgets.len() {
            1 if Trial::are_pods_ready(self) => "allows no disruption even though all pods are ready",
            1 => "waits for a pod that does not become ready",
            _ => "overlap, and Kubernetes evicts no pod that has several budgets",
        };
        let why = format!(
            "After {}, the drain of {machine} has not evicted {}: the PodDisruptionBudget {} {reason}.",
            time(self.now_us() - began_us),
            pod.name,
            names(&budgets)
        );
        let error = if budgets.len() > 1 { "more than one PodDisruptionBudget" } else { "disruption budget" };
        let proof = vec![format!(
            "kubectl drain {machine} {DRAIN_OPTIONS} --force --timeout=10s\nerror like \"*{error}*\""
        )];
        Some(Symptom { proof, ..Symptom::new(Cause::DrainBlocked, why, self.now_us()) })
    }
}
