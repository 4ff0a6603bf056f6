//! Which failures an audit tries.
//!
//! The report is a grid. Each row is a *target*, such as a node, a zone or all nodes, and each column is a
//! kind of failure. A *case* is one cell, such as killing A1.
//!
//! `Plan::outline` lists the cases that follow from the layout alone, so the grid can be shown at once.
//! `Plan::of` completes them from the *baseline*, the settled simulation before any failure. It also marks
//! equivalent cases, and writes the report's notes on what is not tried.

mod pods;
mod services;

use crate::baseline::Baseline;
use crate::case::Case;
use crate::directives::{evicts_any_key, save_command};
use crate::gaps::has_guessed_folder;
use crate::measurement::Symptom;
use crate::promotion::differing_replicas;
use crate::symmetry::{classes, signature};
use crate::{addresses, memory, purpose, reboot};
use vitrine_collections::{OrdMap, OrdSet, OrderBy};
use vitrine_core::sim::World;
use vitrine_core::sim::machine::{Machine, RestartPolicy};
use vitrine_core::sim::model::{Gap, OldModel};
use vitrine_core::sim::versions::phrase;
use vitrine_core::sim::workload::Pace;
use vitrine_experiment::layout::{Layout, Shard, config_of, is_sentinel};
use vitrine_experiment::scale;
use vitrine_import::classes::UNSET_VARIABLE;
use vitrine_import::gaps::has_unknown_settings;
use vitrine_import::outgoing::Secrets;
use vitrine_report::NodeId;
use vitrine_report::audit::{Failure, Options, Purpose, Role, Target, TargetKind};
use vitrine_report::numbers::{bytes, count, names, time};

/// In a larger setup, the rolling restart covers one node of each *class* of equivalent nodes (`symmetry.rs`).
const ROLLING_NODES_MAX: usize = 16;

/// The rows and cells of an audit, and what its baseline showed.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// A short description of the topology.
    pub setup: String,
    pub version: String,
    pub old_model: Option<OldModel>,
    pub targets: Vec<Target>,
    pub cases: Vec<Case>,
    /// What is wrong without any failure.
    pub symptoms: Vec<Symptom>,
    /// Why no failure can be measured.
    pub obstacle: Option<String>,
    pub purpose: Purpose,
    /// The shards that are caches in an otherwise durable setup, with the names of their masters.
    pub caches: OrdMap<usize, String>,
    /// Weaknesses that follow from the settings alone, and do not fail the audit.
    pub limits: Vec<&'static str>,
    /// The commands that applications need and cannot call. The report lists them before the limits.
    pub missing_commands: Vec<String>,
    /// All nodes are on one host. The runs treat them as separate hosts.
    pub is_one_machine: bool,
    /// Sentences that are appended to the headline of a pass, to say what it does not cover.
    pub caveat: String,
    /// The entries of the report's "Not tried" section.
    pub not_tried: Vec<String>,
    /// The entries of the report's "Method" section.
    pub remarks: Vec<String>,
    /// What the manifest lacks. It prevents a pass.
    pub manifest_gaps: Vec<Gap>,
    /// What the pods did in the baseline that is not simulated.
    pub script_gaps: Vec<Gap>,
    /// The user accepts all unknowns, as with `--allow-missing`.
    pub accepts_gaps: bool,
    /// The IDs that the user accepts, each with a reason.
    pub accepted: Vec<(String, String)>,
    /// The shards whose data directory is a guess.
    pub guessed_folders: OrdSet<usize>,
    /// A setting depends on a variable that no file sets.
    pub has_unknown_settings: bool,
    /// The passwords and other values that the report must mask.
    pub secrets: Secrets,
}

/// Returns the row for a single node, labeled with its current role.
fn target_of(world: &World, layout: &Layout, node: NodeId) -> Target {
    let (role, detail) = match world.node_at(node) {
        _ if world.trouble_of(node).is_some() => (Role::Down, "not running".into()),
        _ if is_sentinel(world, node) => (Role::Sentinel, "Sentinel".into()),
        Some(it) if it.is_replica() => (Role::Replica, format!("replica of {}", world.master_name(node))),
        _ if layout.is_master(node) => (Role::Master, "master".into()),
        _ => (Role::WithoutKeys, "serves no keys".into()),
    };
    let name = world.name_of_host(node);
    Target { node: Some((name.into(), role)), ..Target::new(name.into(), TargetKind::Node, detail) }
}

impl Plan {
    /// Returns the rows and cells for a world. The baseline may add more.
    pub fn outline(world: &World, layout: &Layout, options: &Options) -> Plan {
        use Failure as F;
        let mut plan =
            Plan { setup: layout.describe(world), version: phrase(&world.versions()), ..Plan::default() };
        plan.old_model = OldModel::of(world.deployment().cost_model);
        plan.purpose = purpose::of(world, options);
        let name = |node: NodeId| world.name_of_host(node);
        let caches = purpose::caches(world, layout, options).into_iter();
        plan.caches = caches.map(|at| (at, name(layout.shards[at].master).to_owned())).collect();
        let list = |nodes: &[NodeId]| names(&nodes.iter().map(|&node| name(node)).collect::<Vec<_>>());

        for &node in &layout.nodes {
            // Each node gets a row of its own.
            let target = target_of(world, layout, node);
            if world.is_pod(node) {
                plan.add_container(world, layout, target, node);
                continue;
            }
            let failures =
                [F::Kill, F::PowerLoss, F::QuickRestart, F::Pause, F::Isolation, F::FullDisk, F::LostDisk];
            plan.add(target, &[node], &failures);
        }

        for &node in &layout.nodes {
            // A host with several nodes gets a row, which is added at its first node.
            let nodes: Vec<NodeId> =
                layout.nodes.iter().copied().filter(|&it| layout.share_host(it, node)).collect();
            // A host with all the nodes gets no row: the "all nodes" row already reboots it.
            if (2..layout.nodes.len()).contains(&nodes.len()) && nodes[0] == node && !world.is_pod(node) {
                let name = format!("host {}", layout.ips[node as usize]);
                plan.add(
                    Target::new(name, TargetKind::Host, list(&nodes)),
                    &nodes,
                    &[F::PowerLoss, F::Isolation],
                );
            }
        }

        // Each zone gets a row. Kubernetes machines are zones too, and can also be drained. `zone.is_machine` means
        // something else: a world that names no zones lists its hosts instead, and those are covered above.
        for zone in world.zones().into_iter().filter(|zone| !zone.is_machine) {
            let is_machine = world.pod_machines().iter().any(|machine| machine.name == zone.name);
            let name = format!("{} {}", if is_machine { "machine" } else { "zone" }, zone.name);
            let target = Target::new(name, TargetKind::Zone, list(&zone.nodes));
            let mut failures = vec![F::PowerLoss, F::Isolation];
            if is_machine {
                failures.push(F::Drain);
            }
            plan.add(target, &zone.nodes, &failures);
        }

        // One row fails all nodes, by a power loss, a restart or an update.
        let all = Target::new("all nodes".into(), TargetKind::All, String::new());
        let failures: &[Failure] = match (world.has_pods(), layout.nodes.len() > 1) {
            (true, true) => &[F::PowerLoss, F::RollingUpdate, F::RecreateAll],
            (true, false) => &[F::RollingUpdate],
            (false, true) => &[F::PowerLoss, F::RollingRestart, F::FullRestart],
            (false, false) if layout.nodes.iter().any(|&it| reboot::policy(world, layout, it).is_some()) => {
                &[F::PowerLoss, F::FullRestart]
            }
            (false, false) => &[F::FullRestart],
        };
        let has_mounts = layout.nodes.iter().any(|&node| world.spec(node).container.data_dir.is_some());
        let recreation = (has_mounts && !world.has_pods()).then_some(F::RecreateAll);
        plan.add(all, &layout.nodes, &[failures, recreation.as_slice()].concat());

        // Arbitrary pairs are optional, because their number grows quadratically.
        for (at, &a) in layout.nodes.iter().enumerate().filter(|_| options.pairs) {
            for &b in &layout.nodes[at + 1..] {
                plan.add_pair(world, layout, a, b);
            }
        }
        plan
    }

    /// Adds a row in which two nodes lose power together.
    fn add_pair(&mut self, world: &World, layout: &Layout, a: NodeId, b: NodeId) {
        let name = format!("{} + {}", world.name_of_host(a), world.name_of_host(b));
        let detail = [a, b].map(|node| target_of(world, layout, node).detail).join(", ");
        self.add(Target::new(name, TargetKind::Pair, detail), &[a, b], &[Failure::PowerLoss]);
    }

    /// Adds a row for each other host or zone that has several of the shard's Sentinels. In that row, those
    /// Sentinels lose power together with the master.
    fn add_shared_sentinels(&mut self, world: &World, shard: &Shard) {
        let places = self.cases.iter().filter(|case| {
            matches!(case.kind, TargetKind::Host | TargetKind::Zone)
                && case.failure == Failure::PowerLoss
                && !case.nodes.contains(&shard.master)
        });
        let places: Vec<Case> = places.cloned().collect();
        for Case { target, mut nodes, .. } in places {
            nodes.retain(|node| shard.sentinels.contains(node));
            if nodes.len() > 1 {
                let master = world.name_of_host(shard.master);
                let name = format!("{master} + Sentinels of {}", self.targets[target].name);
                let detail = names(&nodes.iter().map(|&node| world.name_of_host(node)).collect::<Vec<_>>());
                nodes.push(shard.master);
                self.add(Target::new(name, TargetKind::Pair, detail), &nodes, &[Failure::PowerLoss]);
            }
        }
    }

    /// Adds a row for a shard that has a declared size or bounded memory, or whose failover depends on host names.
    fn add_shard_cases(&mut self, world: &World, shard: &Shard) {
        let size = scale::size(world, shard.master).and(scale::machine(world, shard.master).size);
        let saves =
            |&node: &NodeId| size.is_some() && config_of(world, node).and_then(save_command).is_some();
        let has_writes = size.is_some_and(|size| size.write_bytes_per_s > 0);
        let has_names = !crate::names::users(world, shard).is_empty();
        let can_fill = memory::can_fill(world, shard);
        let cases: [(Failure, Vec<NodeId>); 4] = [
            (Failure::Save, shard.members().filter(saves).collect()),
            (Failure::ShortBreak, shard.replicas.iter().copied().filter(|_| has_writes).collect()),
            (Failure::DnsHang, has_names.then_some(shard.master).into_iter().collect()),
            (Failure::FullMemory, shard.members().filter(|_| can_fill).collect()),
        ];

        let target = self.targets.len();
        let kind = TargetKind::Shard;
        for (failure, nodes) in cases.into_iter().filter(|(_, nodes)| !nodes.is_empty()) {
            self.cases.push(Case::new(target, kind, failure, nodes));
        }
        // The shard gets a row only if it has a case.
        if self.cases.last().is_some_and(|case| case.target == target) {
            let name = format!("shard of {}", world.name_of_host(shard.master));
            let detail = size.map(|size| bytes(size.bytes)).unwrap_or_default();
            self.targets.push(Target::new(name, kind, detail));
        }
    }

    /// Adds the rows that depend on the roles in the baseline.
    fn add_role_cases(&mut self, baseline: &Baseline, options: &Options) {
        let world = baseline.world();
        let layout = &baseline.layout;
        // A replica whose settings differ from its master's is also tested after a promotion.
        for replica in differing_replicas(baseline) {
            let name = world.name_of_host(replica);
            let mut target =
                Target::new(format!("{name} as master"), TargetKind::Node, "promoted replica".into());
            target.node = Some((name.into(), Role::PromotedReplica));
            let first = self.cases.len();
            let restart = if world.is_pod(replica) { Failure::PodDeletion } else { Failure::QuickRestart };
            let mut failures = vec![Failure::Kill, Failure::PowerLoss, restart, Failure::Isolation];
            if !baseline.session.lab.ephemeral_files(replica).is_empty() {
                failures.push(Failure::RecreateAll);
            }
            self.add(target, &[replica], &failures);
            for case in self.cases[first..].iter_mut() {
                case.is_promoted = true;
            }
            self.widen_to_pod(world, first);
        }

        for shard in &layout.shards {
            self.add_shard_cases(world, shard);
        }
        // The loss of a Sentinel does harm only if the master fails meanwhile.
        for shard in layout.shards.iter().filter(|_| !options.pairs) {
            // A sidecar fails together with its master in the master's own row.
            let others = shard
                .sentinels
                .iter()
                .filter(|&&it| !world.is_pod(it) || !layout.share_host(it, shard.master));
            for &sentinel in others {
                self.add_pair(world, layout, shard.master, sentinel);
            }
        }
        for shard in &layout.shards {
            self.add_shared_sentinels(world, shard);
        }

        // Sort the rows by kind, and update each case's index to match.
        let mut order: Vec<usize> = (0..self.targets.len()).collect();
        order.order_by_key(|&at| self.targets[at].kind);
        self.targets = order.iter().map(|&at| self.targets[at].clone()).collect();
        for case in &mut self.cases {
            case.target = order.iter().position(|&at| at == case.target).unwrap_or_default();
        }
        self.cases.order_by_key(|case| case.target);
    }

    /// Adds a row, with a case for each of the failures of these nodes.
    pub fn add(&mut self, target: Target, nodes: &[NodeId], failures: &[Failure]) {
        let at = self.targets.len();
        self.cases
            .extend(failures.iter().map(|&failure| Case::new(at, target.kind, failure, nodes.to_vec())));
        self.targets.push(target);
    }

    /// Returns the failures that have a case in a world, whether or not they can be measured now.
    pub fn failures_of(world: &World) -> OrdSet<Failure> {
        let layout = Layout::of(world);
        let mut plan = Plan::outline(world, &layout, &Options::default());
        for shard in &layout.shards {
            plan.add_shard_cases(world, shard);
        }
        plan.cases.iter().map(|case| case.failure).collect()
    }

    /// Returns the complete plan for a baseline: its cases, the flaws that need no run, and the report's
    /// notes.
    pub async fn of(baseline: &Baseline, options: &Options) -> Plan {
        let world = baseline.world();
        let layout = &baseline.layout;
        let mut plan = Plan::outline(world, layout, options);
        plan.symptoms = baseline.symptoms.clone();
        plan.obstacle = baseline.obstacle.clone();
        if plan.obstacle.is_none() {
            plan.add_role_cases(baseline, options);
            plan.symptoms.extend(addresses::symptoms(&baseline.session.lab, layout).await);
            plan.symptoms.extend(crate::capacity::symptoms(world, layout, options));
        }

        // Equivalent cases run only once. The later ones refer to the first through `same_as`.
        let classes = classes(baseline, &Vec::from_iter(plan.caches.keys().copied())).await;
        let mut first_of = OrdMap::new();
        for (at, case) in plan.cases.iter_mut().enumerate() {
            case.nodes.retain(|&node| world.trouble_of(node).is_none());
            case.is_skipped = case.nodes.is_empty() || plan.obstacle.is_some();
            // The loss of a machine with one pod is the loss of that pod.
            let is_one_pod = |&first: &NodeId| {
                world.is_pod(first) && case.nodes.iter().all(|&it| layout.share_host(it, first))
            };
            let is_like_node = case.kind == TargetKind::Zone && case.nodes.first().is_some_and(is_one_pod);
            let kind = if is_like_node { TargetKind::Node } else { case.kind };
            let first = *first_of
                .entry((kind, case.failure, case.is_promoted, signature(layout, &classes, &case.nodes)))
                .or_insert(at);
            case.same_as = Some(first).filter(|&first| first != at && !case.is_skipped);

            // Restart the replicas first, then the Sentinels, and the masters last.
            if case.failure == Failure::RollingRestart {
                case.nodes.order_by_key(|&node| (layout.is_master(node), is_sentinel(world, node)));
                let mut seen = OrdSet::new();
                case.nodes.retain(|&node| {
                    seen.insert(classes[node as usize]) || layout.nodes.len() <= ROLLING_NODES_MAX
                });
            }
        }

        // Write the report's notes on the limits and the method.
        plan.is_one_machine = layout.is_on_one_host(world);
        plan.list_limits(world, layout);
        plan.caveat = match (layout.scale.bytes, layout.scale.write_bytes_per_s) {
            (0, _) => " Data size was not considered.",
            (_, 0) => " No write rate was declared.",
            _ => "",
        }
        .into();
        plan.list_omissions(baseline, options);
        plan.describe_method(baseline, options);
        plan.judge_services(world, layout);
        plan.describe_pods(world, layout);

        // Record what is unknown or not simulated, and which of that the user accepts.
        plan.manifest_gaps = world.manifest().map(|it| it.gaps.clone()).unwrap_or_default();
        plan.script_gaps = crate::pods::runtime_gaps(world);
        plan.guessed_folders = (0..layout.shards.len())
            .filter(|&at| has_guessed_folder(world, layout.shards[at].master))
            .collect();
        plan.accepts_gaps = options.accepts_gaps || world.deployment().accepts_gaps;
        plan.symptoms.extend(crate::pods::root_user::symptom(world, layout));
        plan.symptoms.extend(crate::pods::rollout::symptom(world, layout));
        plan.accepted.clone_from(&options.accepted);
        let accepts_unset = plan.accepted.iter().any(|(id, _)| id == UNSET_VARIABLE.id);
        plan.has_unknown_settings =
            !plan.accepts_gaps && !accepts_unset && has_unknown_settings(&world.gaps());
        plan.secrets = Secrets::for_report(world);
        plan
    }

    /// Lists the weaknesses that the settings show without any run.
    fn list_limits(&mut self, world: &World, layout: &Layout) {
        self.missing_commands = crate::renames::warnings(world, layout);
        if self.is_one_machine {
            self.limits.push("One host: losing it takes all nodes down.");
        }
        let non_caches = layout.shards.iter().enumerate().filter(|it| !self.caches.contains_key(&it.0));
        let mut configs = non_caches.filter_map(|it| config_of(world, it.1.master));
        if self.purpose != Purpose::Cache && configs.any(|it| it.maxmemory > 0 && evicts_any_key(it)) {
            self.limits.push("At `maxmemory`, any key can be evicted.");
        }
    }

    /// Fills the report's "Not tried" section.
    fn list_omissions(&mut self, baseline: &Baseline, options: &Options) {
        let world = baseline.world();
        let layout = &baseline.layout;
        if let Some(obstacle) = &self.obstacle {
            return self.not_tried.push(format!("All failures: {obstacle}."));
        }

        let has = |kind| self.targets.iter().any(|target| target.kind == kind);
        let mut configs = layout.shards.iter().filter_map(|shard| config_of(world, shard.master));
        let any_lacks = |has: fn(Machine) -> bool| {
            layout.shards.iter().flat_map(Shard::members).any(|node| !has(scale::machine(world, node)))
        };
        let containers = || layout.nodes.iter().map(|&node| &world.spec(node).container);
        // Each sentence is paired with the condition under which it applies.
        let omissions = [
            (
                containers().any(|it| it.is_of_compose() && it.data_dir.is_none()),
                "The loss of data with a container whose mounts are unknown.",
            ),
            (
                containers().any(|it| it.data_dir.is_some()) && layout.nodes.len() > 1,
                "Recreated containers that get other IP addresses, or lose a rewritten configuration file.",
            ),
            (
                self.is_one_machine,
                "The loss of the machine that the nodes share, which takes all of them down. The runs treat \
                 them as separate hosts.",
            ),
            (self.cases.iter().any(|case| case.is_skipped), "Failures of nodes that are not running."),
            (
                !options.pairs && layout.nodes.len() > 1,
                "Arbitrary pairs of failures, which are tried on request.",
            ),
            (
                !has(TargetKind::Zone) && layout.nodes.len() > 1,
                "The loss of a zone: none is declared, as in `zone a A1 B2`.",
            ),
            (
                configs.any(|config| !config.save.is_empty() && !config.appendonly),
                "A disk that is still full at the next snapshot, after which Redis refuses writes by default.",
            ),
            (
                layout.nodes.len() > 1,
                "A master that returns with an empty disk before any failover, which empties its replicas too.",
            ),
            (
                layout.scale.bytes == 0
                    || any_lacks(|it| it.host.is_some_and(|host| host.usable_bytes().is_some())),
                "Running out of memory during a save or a sync, which takes a declared size and a limit on each host.",
            ),
            (
                layout.scale.bytes > 0 && !world.has_pods() && any_lacks(|it| it.supervisor.is_some()),
                "A stop timeout where no supervisor is declared. Those servers got all the time that they needed.",
            ),
            (
                true,
                "Reads during a failure or from replicas, slow disks and networks, corrupt files, and clock jumps.",
            ),
        ];
        self.not_tried =
            omissions.iter().filter(|(applies, _)| *applies).map(|&(_, text)| text.to_owned()).collect();

        let unread = baseline
            .session
            .probes
            .iter()
            .filter(|probe| !probe.could_read)
            .find_map(|it| it.read_back(world));
        self.not_tried
            .extend(unread.map(|(_, why)| format!("Reading back the writes: {why} even without a failure.")));
        let timeout = world.nodes().flatten().map(|node| node.config().timeout).find(|&seconds| seconds > 0);
        self.not_tried.extend(timeout.map(|seconds| {
            format!("Whether your clients reconnect when `timeout {seconds}` closes their idle connections.")
        }));
    }

    /// Fills the report's "Method" section.
    fn describe_method(&mut self, baseline: &Baseline, options: &Options) {
        let Some(probe) = baseline.session.probes.first().filter(|_| self.obstacle.is_none()) else { return };
        if let Pace::Closed { think_us } = probe.workload.pace {
            self.remarks.push(format!(
                "Each figure is the worst of {}. One client per master wrote every {}, with a burst of about 100 \
                 writes before a crash. Replicas were 5 ms behind at a power loss. Lost writes grow with your write rate.",
                count(options.seeds.into(), "run", "runs"),
                time(think_us.into())
            ));
        }
        self.remarks.push(baseline.layout.scale.describe());
        self.remarks.extend(manual_starts(baseline));
        if self.cases.iter().any(|case| case.same_as.is_some()) {
            self.remarks
                .push("Of targets with the same role, configuration and placement, one was tried.".into());
        }
        let rolling = self.cases.iter().find(|case| case.failure == Failure::RollingRestart);
        if let Some(case) = rolling.filter(|_| baseline.layout.nodes.len() > ROLLING_NODES_MAX) {
            self.remarks
                .push(format!("The rolling restart covered {} nodes, one of each kind.", case.nodes.len()));
        }
    }
}

/// Returns a remark on the nodes that their supervisors leave down after a reboot, where no run judges that.
fn manual_starts(baseline: &Baseline) -> Option<String> {
    let world = baseline.world();
    let stays_down = |node: &&NodeId| {
        reboot::policy(world, &baseline.layout, **node).is_none()
            && scale::machine(world, **node).supervisor.is_some_and(|it| it.restart != RestartPolicy::Always)
    };
    let down: Vec<&str> =
        baseline.layout.nodes.iter().filter(stays_down).map(|&node| world.name_of_host(node)).collect();
    (!down.is_empty()).then(|| {
        format!(
            "The results assume that you start {} by hand after a power loss or a reboot. Docker does that only with \
             `restart: always` or `unless-stopped`, so set one of them, or expect a longer outage.",
            names(&down)
        )
    })
}
