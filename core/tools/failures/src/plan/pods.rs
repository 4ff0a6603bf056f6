//! The parts of an audit's plan that are specific to Kubernetes.
//!
//! The plan has a row for each target, such as a container, and a *case* for each failure of that target.

use crate::plan::Plan;
use crate::pods::nodes_beside;
use vitrine_collections::{OrdSet, OrderBy};
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_kubernetes::manifest::Update;
use vitrine_report::NodeId;
use vitrine_report::audit::{Failure as F, Target};
use vitrine_report::numbers::{count, names};

/// Returns a "Not tried" entry for the workloads whose pods Kubernetes may place on one machine, because no
/// required anti-affinity keeps them apart.
fn other_placements(world: &World, layout: &Layout) -> Option<String> {
    let with_rules =
        |&node: &NodeId| Some((world.pod_of(node)?, &world.workload_of(node)?.0.template.avoids));
    let pods: Vec<_> = layout.nodes.iter().filter_map(with_rules).collect();
    let mut unconstrained = OrdSet::new();
    for (pod, own_rules) in &pods {
        let may_share = pods.iter().filter(|it| it.0.uid != pod.uid).any(|(other, other_rules)| {
            !own_rules.iter().any(|it| it.matches(&other.labels))
                && !other_rules.iter().any(|it| it.matches(&pod.labels))
        });
        if may_share {
            unconstrained.insert(format!("`{}`", pod.owner));
        }
    }

    let has_unmatched_rule =
        pods.iter().flat_map(|it| it.1).any(|rule| !pods.iter().any(|it| rule.matches(&it.0.labels)));
    (!unconstrained.is_empty()).then(|| {
        format!(
            "Other placements. The pods were spread evenly, but no required anti-affinity keeps all those of {} apart.{}",
            names(&Vec::from_iter(unconstrained)),
            if has_unmatched_rule { " The selector of one rule matches none of them." } else { "" }
        )
    })
}

impl Plan {
    /// Adds the row of a container. Failures of power, network and volumes affect the whole pod, so only the
    /// pod's first container gets them.
    pub fn add_container(&mut self, world: &World, layout: &Layout, target: Target, node: NodeId) {
        let pod = nodes_beside(world, node);
        let first = self.cases.len();
        let mut failures = vec![F::Kill, F::Pause];
        if pod[0] == node {
            failures.extend([F::PowerLoss, F::Isolation, F::FullDisk, F::LostDisk]);
            failures.extend(layout.is_master(node).then_some(F::PodDeletion));
        }
        failures.order_by(Ord::cmp);
        self.add(target, &[node], &failures);
        self.widen_to_pod(world, first);
    }

    /// Makes the cases from `first` on hit all containers of their node's pod, unless they are about one process.
    pub fn widen_to_pod(&mut self, world: &World, first: usize) {
        for case in &mut self.cases[first..] {
            if !matches!(case.failure, F::Kill | F::Pause | F::FullDisk) {
                let node = case.nodes[0];
                case.nodes.extend(nodes_beside(world, node).into_iter().filter(|&it| it != node));
            }
        }
    }

    /// Adds the assumptions about Kubernetes, and the failures that are not tried.
    pub fn describe_pods(&mut self, world: &World, layout: &Layout) {
        let Some(manifest) = world.manifest().filter(|_| self.obstacle.is_none()) else { return };
        self.remarks.push(format!(
            "The pods ran on {}. A recreated pod got another IP address: a new one, or one that another pod had.",
            count(world.pod_machines().len() as u64, "machine", "machines")
        ));
        self.remarks.extend(world.pod_assumptions().cloned());

        let workloads = || manifest.workloads.iter().filter(|it| it.has_nodes());
        self.not_tried.extend(other_placements(world, layout));
        let partial = workloads().filter(|it| matches!(it.update, Update::Rolling { partition: 1.., .. }));
        self.not_tried.extend(
            partial.map(|it| format!("An update of the pods of `{}` below its `partition`.", it.name)),
        );
        self.not_tried.push(
            "An outage of the cluster's DNS, slow image pulls and volume attachments, and the eviction of pods from a \
             machine that stays down."
                .into(),
        );
    }
}
