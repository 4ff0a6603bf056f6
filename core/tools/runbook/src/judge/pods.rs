//! Tracks the Kubernetes pods during a runbook: how long to wait for them, why one is not ready, and which
//! line changed it.
//!
//! Kubernetes acts long after kubectl returns. A rollout, for example, replaces one pod at a time. So each
//! change of an object is stored with its line, which is then blamed for the later effects. The state is in
//! `self.judge.pods`.
//!
//! A *workload* here is an object such as a StatefulSet, not client traffic. A *gap* is something in a pod
//! that is not simulated.

use crate::observed::pods::{DataChange, Stage, WorkloadChange};
use crate::rehearsal::Rehearsal;
use crate::words::clipped;
use vitrine_collections::OrdSet;
use vitrine_core::sim::kubernetes::{Kind, PodStatus};
use vitrine_core::sim::model::{Gap, Observation, PodChange};
use vitrine_core::sim::world::World;
use vitrine_import::release::Release;
use vitrine_kubernetes::image::Image;
use vitrine_kubernetes::manifest::Workload;
use vitrine_kubernetes::manifest::fields::kind;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::Run;

/// How long pods may make no progress, besides the delays in their manifest, in virtual microseconds.
const STALL_US: u64 = 120 * SECOND_US;
/// Sentinels learn of a new replica within this time, in virtual microseconds.
const DISCOVERY_US: u64 = 11 * SECOND_US;

fn stage_of(pod: &PodStatus) -> Stage {
    if pod.is_terminating {
        Stage::Terminating
    } else if pod.is_ready {
        Stage::Ready
    } else if pod.phase == "Running" {
        Stage::Running
    } else {
        Stage::Created
    }
}

pub(super) fn is_unready(pod: &PodStatus) -> bool {
    stage_of(pod) != Stage::Ready && pod.phase != "Succeeded"
}

/// The longest time for which a healthy pod of a workload shows no progress, in microseconds.
fn delay_us(workload: &Workload) -> u64 {
    let probes = workload.template.containers.iter().flat_map(|it| it.probes.iter().flatten());
    let probe_us = probes.map(|probe| probe.delay_us.saturating_add(probe.period_us)).max().unwrap_or(0);
    workload.template.grace_us.saturating_add(workload.min_ready_us).saturating_add(probe_us)
}

/// Returns a sentence on why a pod is not ready, and the remedy.
pub(super) fn trouble_of(world: &World, pod: &PodStatus) -> (String, &'static str) {
    let is_crashing =
        ["CrashLoopBackOff", "Error", "OOMKilled", "Completed"].iter().any(|it| pod.status.ends_with(it))
            || pod.restarts() >= 2;
    let (state, advice) = if pod.is_terminating {
        ("is still terminating", "Its machine must confirm the deletion, unless you add `--force`.")
    } else if pod.machine.is_none() {
        (
            "is Pending",
            "Uncordon a machine, or add one: the pod needs a machine that its anti-affinity allows.",
        )
    } else if pod.kind == Kind::Job {
        ("has not succeeded", "`kubectl logs` shows why.")
    } else if is_crashing {
        ("is in CrashLoopBackOff", "`kubectl logs --previous` shows why its container exits.")
    } else {
        ("is not ready", "`kubectl describe pod` shows which probe fails.")
    };

    let mut events = world.pod_events().rev().take_while(|it| it.at_us >= pod.created_us);
    let event = events.find(|it| it.pod == pod.name && it.is_warning);
    let event = event.map_or_else(String::new, |it| format!(" Its last warning: “{}”", clipped(&it.text, 1)));
    (format!("The pod {} {state}.{event}", pod.name), advice)
}

impl Rehearsal {
    /// Returns true if no pod has made progress for so long that waiting is futile.
    pub fn pods_have_stalled(&self, since_us: u64) -> bool {
        let workloads = self.world.manifest().map_or(&[][..], |manifest| &manifest.workloads);
        let patience_us = workloads.iter().map(delay_us).max().unwrap_or(0).min(30 * STALL_US) + STALL_US;
        self.now_us()
            > since_us.max(self.judge.pods.progress_us).max(self.judge.waits.last_work_us) + patience_us
    }

    /// Waits until all pods are ready and up to date, or make no more progress.
    pub async fn wait_for_pods(&mut self) -> Run<()> {
        if !self.world.has_pods() {
            return Ok(());
        }

        // A controller reacts to the last command a moment later.
        self.advance(SECOND_US / 10).await?;

        let began_us = self.last_step().at_us.max(self.start_us);

        // Before the first step, do not wait for pods that were already unready.
        let is_stuck = |run: &Self| {
            let mut unready = run.world.pods().into_iter().filter(is_unready).peekable();
            unready.peek().is_some() && unready.all(|pod| run.judge.pods.unready_before.contains(&pod.uid))
        };
        let has_no_step = self.last_step().line == 0;
        while !(self.world.pods_are_settled()
            || self.pods_have_stalled(began_us)
            || has_no_step && is_stuck(self))
        {
            self.advance(SECOND_US).await?;
        }
        Ok(())
    }

    /// Waits for the pods before the first line, and for the Sentinels to find the youngest one.
    pub async fn wait_for_first_pods(&mut self) -> Run<()> {
        self.wait_for_pods().await?;
        let youngest_us = self
            .world
            .pod_observations()
            .rfind(|it| it.1 == Observation::Pod(PodChange::Ready))
            .map(|it| it.0.at_us);
        match youngest_us.filter(|_| self.world.sentinels().next().is_some()) {
            Some(at_us) => self.advance((at_us + DISCOVERY_US).saturating_sub(self.now_us())).await,
            None => Ok(()),
        }
    }

    /// Records the pods' state before the first line. `gaps` are those that the setup had before the check.
    pub(super) fn begin_pods(&mut self, gaps: OrdSet<String>) {
        self.judge.pods.gaps = gaps;
        self.judge.pods.unready_before =
            self.world.pods().into_iter().filter(is_unready).map(|it| it.uid).collect();
        self.track_objects();
        self.track_pods();
        self.begin_services();

        let unready = self.world.pods().into_iter().filter(is_unready).take(5);
        let remarks =
            unready.map(|pod| format!("Before the first line: {}", trouble_of(&self.world, &pod).0));
        self.remarks.extend(remarks.collect::<Vec<_>>());
    }

    /// Records that a kubectl command is about to change something.
    pub fn begin_kubectl(&mut self) {
        self.begin_step();
        self.judge.pods.is_in_step = true;
    }

    /// Records what that command has changed.
    pub fn end_kubectl(&mut self) {
        self.track_objects();
        self.observe();
        self.track_services();
        self.judge.pods.is_in_step = false;
    }

    /// Attributes the changes of workloads, machines, ConfigMaps and Secrets to the current line.
    fn track_objects(&mut self) {
        let Some(manifest) = self.experiment.world.manifest() else { return };
        let state = &mut self.judge.pods;
        let line = self.line;

        for workload in &manifest.workloads {
            let revision = workload.template.revision.clone();
            let replicas = workload.replicas;
            let known = state.workloads.get(&workload.name);
            if known.is_none_or(|known| known.revision != revision || known.replicas != replicas) {
                state.workloads.insert(workload.name.clone(), WorkloadChange { revision, replicas, line });
            }
        }

        let cordoned = self.experiment.world.pod_machines().into_iter().filter(|it| it.is_cordoned);
        state.cordons =
            cordoned.map(|it| (it.name.clone(), *state.cordons.get(&it.name).unwrap_or(&line))).collect();
        let data = manifest.objects.iter().filter(|it| matches!(kind(it), "ConfigMap" | "Secret"));
        if !data.clone().eq(&state.data.objects) {
            state.data =
                DataChange { objects: data.cloned().collect(), at_us: self.experiment.world.now_us(), line };
        }
    }

    /// Returns true if a pod has had this address during the check.
    pub fn was_pod_address(&self, host: &str) -> bool {
        self.judge.pods.addresses.contains(host)
    }

    /// Records the pods' progress. Call it before comparing the nodes: it decides which line gets the blame.
    pub(super) fn track_pods(&mut self) {
        if !self.world.has_pods() {
            return;
        }

        let pods = self.world.pods();
        let now_us = self.now_us();
        let state = &mut self.judge.pods;
        for pod in &pods {
            if state.stages.insert((pod.uid, stage_of(pod))) {
                state.progress_us = now_us;
            }
            state.addresses.extend(pod.ip.clone());
        }

        let living =
            pods.iter().filter(|pod| !pod.is_terminating).map(|pod| (pod.uid, pod.owner.clone())).collect();
        let before = std::mem::replace(&mut state.living, living);
        let since_us = std::mem::replace(&mut state.observed_us, now_us);
        // A rollout stops its next pod long after its own line, and other steps may lie in between.
        let stopped = before.iter().filter(|&(uid, _)| !state.is_in_step && !state.living.contains_key(uid));
        let rollout_line =
            stopped.filter_map(|(_, owner)| Some(state.workloads.get(owner)?.line)).find(|line| *line > 0);
        if let Some(line) = rollout_line {
            self.resume_step(since_us, line);
        }
        for (_, owner) in before.iter().filter(|(uid, _)| !self.judge.pods.living.contains_key(uid)) {
            self.record_stopped_pod(owner);
        }

        for pod in &pods {
            for container in &pod.containers {
                if let Some(node) = container.node {
                    self.track_image(node, &container.image, &pod.owner);
                }
            }
        }

        // The findings of the warm-up are discarded, so its gaps wait until it is over.
        let is_new = |gap: &&Gap| !self.judge.initial.is_empty() && !self.judge.pods.gaps.contains(&gap.text);
        for gap in self.world.pod_gaps().filter(is_new).cloned().collect::<Vec<_>>() {
            let text = format!("The pods are not fully simulated: {gap}");
            let line = self.last_step().line;
            self.add_finding_at(
                line,
                Level::Unchecked,
                Topic::Unchecked,
                text,
                "Test this on a real cluster.",
            );
            self.judge.pods.gaps.insert(gap.text);
        }
    }

    /// Treats a node's new image as an upgrade or a downgrade.
    fn track_image(&mut self, node: NodeId, image: &str, workload: &str) {
        if self.judge.pods.images.get(&node).is_some_and(|known| known == image) {
            return;
        }

        let new = Release::of_image(image);
        let Some(old) = self.judge.pods.images.insert(node, image.to_owned()) else {
            return self.name_release(node, new);
        };

        let line = self.judge.pods.workloads.get(workload).map_or(self.line, |change| change.line);
        let is_numbered = |image: &str| Image::of(image).release().is_some();
        let why = match (Release::of_image(&old), new) {
            (_, Some(new)) if new.was_skipped() => format!("{new} was never released."),
            (Some(from), Some(to)) if is_numbered(image) => {
                let current = std::mem::replace(&mut self.line, line);
                self.change_release(node, from, to);
                self.line = current;
                return;
            }
            _ => format!(
                "The version in the image `{}` is not known.",
                clipped(if new.is_some() && is_numbered(image) { &old } else { image }, 1)
            ),
        };

        self.name_release(node, new);
        let advice = "Use an image of Redis or Valkey whose tag names a release.";
        self.add_finding_at(line, Level::Unchecked, Topic::Unchecked, why, advice);
    }

    /// Returns why kubectl's wait did not succeed, and the remedy. `errors` is kubectl's stderr.
    pub fn why_pods_wait(&self, errors: &str) -> (String, &'static str) {
        let pods = self.world.pods();
        let trouble = pods.iter().filter(|pod| is_unready(pod)).min_by_key(|pod| pod.is_terminating);
        let is_early = trouble.is_some() && self.now_us() < self.judge.pods.progress_us + STALL_US / 4;
        let trouble = trouble.map(|pod| trouble_of(&self.world, pod));

        let budget = "A disruption budget forbids the eviction.";
        match (errors.contains("disruption budget"), trouble) {
            (true, None) => (budget.into(), "Let the budget allow one unavailable pod, or add a replica."),
            (true, Some((text, advice))) => (format!("{budget} {text}"), advice),
            (false, Some((text, _))) if is_early => (text, "The pods were still changing. Allow more time."),
            (false, Some(trouble)) => trouble,
            (false, None) => (String::new(), "Check what it waits for."),
        }
    }
}
