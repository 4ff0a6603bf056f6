//! Converts the scenario that reproduces an audit's finding into the `Story` of an on-call exercise.
//!
//! The audit injects failures into the user's setup, and each finding comes with a *scenario*: a script that
//! replays the failure. `Story::of` splits that script into a *setup*, which builds the healthy system, and a
//! *trigger*, which breaks it.
//!
//! The audit's measuring clients (*probes*) are replaced by workloads that look like an application: `shop`,
//! and also `jobs` if some clients are cut off together with a master.

use crate::SECOND_US;
use vitrine_core::sim::language::{
    Command, Condition, Expect, Scenario, TimeCommand, TimedCommand, When, Whom,
};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_core::sim::workload::{Distribution, Pace};
use vitrine_core::sim::{Scope, Shape, Target, Workload, World};
use vitrine_experiment::layout::{Shard, shards};
use vitrine_experiment::task::yield_now;
use vitrine_failures::client_of;
use vitrine_report::NodeId;
use vitrine_report::audit::Failure;

/// How long the application works before the trigger.
const HEALTHY_US: u64 = 30 * SECOND_US;
/// How long a network fault outlasts the alert. It must end by itself, because the learner cannot end it.
const NETWORK_FAULT_US: u64 = 20 * SECOND_US;
/// How long a latency fault outlasts the alert. The audit uses one to slow down a reconnecting replica, which
/// keeps the simulation fast. The judge's audit waits for a fault that ends this soon.
const LATENCY_FAULT_US: u64 = 110 * SECOND_US;
/// The minimum duration of a cut link. The audit cuts it for milliseconds, which loses writes only in a
/// burst.
const CUT_US_MIN: u64 = SECOND_US / 2;
/// The name prefix of the audit's clients that are on an isolated master's side of a partition.
const CUT_OFF: &str = "cut-off-";

/// The script of an exercise, up to its alert.
pub struct Story {
    /// Ends with the application's healthy period.
    pub setup: Scenario,
    pub trigger: Vec<TimedCommand>,
    /// The world before the application starts.
    pub before: World,
    /// The conditions that showed the finding, apart from those about the audit's clients.
    pub proofs: Vec<Expect>,
    /// A request that takes longer has failed.
    pub timeout_ms: u32,
    /// Whether [`Story::leave_failure_open`] has cut the trigger short.
    pub is_left_open: bool,
}

fn next_step(what: impl Into<Command>) -> TimedCommand {
    TimedCommand { when: When::Next, what: what.into() }
}

fn wait(us: u64) -> TimedCommand {
    next_step(Command::Time(TimeCommand::RunFor { us }))
}

fn run_until_us(step: &TimedCommand) -> Option<u64> {
    if let Command::Time(TimeCommand::RunUntil { us, .. }) = step.what { Some(us) } else { None }
}

fn is_audit_client(name: &str) -> bool {
    ["probe-", "burst-", CUT_OFF].iter().any(|start| name.starts_with(start))
}

/// Removes the audit's clients and the user's JavaScript apps, and gives each endless network fault a
/// duration.
fn remove_audit_clients(steps: &mut Vec<TimedCommand>, end_us: u64) {
    let mut probes = Vec::new();
    let mut apps = Vec::new();
    let start_us = steps.iter().find_map(run_until_us).unwrap_or(0);
    steps.retain_mut(|step| {
        let (When::At { us }, Some(mut op)) = (step.when, step.what.op()) else { return true };
        match &mut op {
            Op::StartWorkload { name, workload, .. }
                if is_audit_client(name) && workload.keys.prefix.ends_with("audit:") =>
            {
                probes.push(name.clone());
                return false;
            }
            Op::StopWorkload { name } => return !probes.contains(name),
            // Keep the app's host as an idle client, because terminals are named by their number among all
            // clients.
            Op::StartApp { name, .. } if !apps.contains(name) => {
                apps.push(name.clone());
                op = Op::AddClient { name: name.clone() };
            }
            Op::StartApp { .. } | Op::StopApp { .. } => return false,
            Op::Fault { fault, for_us: for_us @ None }
                if matches!(fault.scope(), Scope::Network | Scope::Link { .. }) =>
            {
                let more_us = if matches!(fault, FaultKind::Latency { .. }) {
                    LATENCY_FAULT_US
                } else {
                    NETWORK_FAULT_US
                };
                let healthy_us = if us <= start_us { HEALTHY_US } else { 0 };
                *for_us = Some((end_us.saturating_sub(us) + healthy_us + more_us) / SECOND_US * SECOND_US);
            }
            _ => {}
        }
        step.what = op.into();
        true
    });
}

async fn play(scenario: &Scenario) -> Result<World, String> {
    let mut player = scenario.play()?;
    while !player.go_on(256) {
        yield_now().await;
    }
    Ok(player.into_host())
}

/// Returns one workload for a cluster, or else one for each shard.
fn workloads(world: &World) -> Vec<Workload> {
    let mut shards = shards(world);
    if shards.is_empty() {
        // No master runs, but the application still knows the servers.
        let nodes = world.present_nodes();
        let nodes = nodes.iter().map(|it| it.0);
        let (replicas, sentinels): (Vec<NodeId>, _) =
            nodes.partition(|&node| world.program_of(node).is_some_and(|kind| kind.holds_data()));
        let master = replicas.first().copied().unwrap_or(0);
        let group = String::new();
        shards.push(Shard {
            master,
            replicas: replicas.into_iter().skip(1).collect(),
            slot: None,
            group,
            sentinels,
        });
    }

    let mut result: Vec<Workload> = shards.iter().map(|shard| client_of(world, shard, "")).collect();
    if shards[0].slot.is_some() {
        result.truncate(1);
        result[0].seeds.clear();
    }

    // Make each one a light load that always writes new keys.
    for workload in &mut result {
        workload.clients = 2;
        workload.pace = Pace::Open { per_second: 20 };
        workload.keys.count = 100_000_000;
        workload.keys.distribution = Distribution::Sequential;
    }
    result
}

/// Adds workloads under names that no host has, each with its own keys. Returns the names.
fn start(stem: &str, workloads: &[Workload], world: &World, setup: &mut Scenario) -> Vec<String> {
    let hosts = || (0..).map(|host| world.name_of_host(host)).take_while(|name| !name.is_empty());
    let names = (1..).map(|number| if number == 1 { stem.to_owned() } else { format!("{stem}-{number}") });
    let free = names.filter(|name| hosts().all(|host| !host.eq_ignore_ascii_case(name)));
    let add = |(mut workload, name): (Workload, String)| {
        workload.keys.prefix += &format!("{name}:");
        setup.steps.push(next_step(Op::start_workload(&name, workload)));
        name
    };
    workloads.iter().cloned().zip(free).map(add).collect()
}

/// Converts the audit's steps from absolute times to waits. In a partition, the workloads `apps` replace its
/// probes, and `cut_off` replace the clients beside an isolated master.
fn trigger(steps: Vec<TimedCommand>, apps: &[String], cut_off: &[String]) -> Vec<TimedCommand> {
    let mut trigger = Vec::new();
    let mut last_us = None;
    let mut whom = Whom::Cluster;
    for step in steps {
        let at_us = if let When::At { us } = step.when { Some(us) } else { run_until_us(&step) };
        let pause_us = at_us.zip(last_us).map_or(0, |(at_us, last_us)| u64::saturating_sub(at_us, last_us));
        trigger.extend((pause_us > 0).then(|| wait(pause_us.next_multiple_of(1_000))));
        last_us = at_us;

        let Some(mut op) = step.what.op() else { continue };
        match &mut op {
            Op::OpenTerminal { target: Target::Node(node) } => whom = Whom::Node(node.clone()),
            Op::TypeLine { line, .. } => {
                trigger.push(next_step(Command::Say { whom: whom.clone(), line: line.clone() }))
            }
            Op::Fault { fault: FaultKind::Cut { .. }, for_us: Some(us) } if *us < CUT_US_MIN => {
                // All links must stay cut until the crash, which follows at once.
                *us = 2 * CUT_US_MIN;
                trigger.extend([next_step(op), wait(CUT_US_MIN)]);
            }
            Op::Fault { fault: FaultKind::Partition { shape: Shape::Groups { groups } }, .. } => {
                for (group, clients) in groups.iter_mut().zip([cut_off, apps]) {
                    group.retain(|host| !is_audit_client(host));
                    group.extend_from_slice(clients);
                }
                trigger.push(next_step(op));
            }
            _ => trigger.push(next_step(op)),
        }
    }
    trigger
}

impl Story {
    /// Builds the story from the text of a finding's scenario.
    ///
    /// # Errors
    /// The text is not the scenario of a finding.
    pub async fn of(scenario: &str) -> Result<Story, String> {
        let mut setup = Scenario::parse(scenario).map_err(|error| error.to_string())?;
        setup.title.clear();

        // The scenario ends with the `expect` lines that demonstrate the finding.
        let mut proofs = Vec::new();
        while let Some(TimedCommand { what: Command::Expect(proof), .. }) =
            setup.steps.pop_if(|step| matches!(step.what, Command::Expect(_)))
        {
            let is_about_clients = matches!(proof.what, Condition::Load { .. } | Condition::Latency { .. });
            proofs.extend((!is_about_clients && !proof.what.needs_ledger()).then_some(proof));
        }

        let is_cut_off = |step: &TimedCommand| matches!(step.what.op(), Some(Op::StartWorkload { name, .. }) if name.starts_with(CUT_OFF));
        let has_cut_off = setup.steps.iter().any(is_cut_off);
        let end_us = setup.steps.last().and_then(run_until_us).unwrap_or(0);
        remove_audit_clients(&mut setup.steps, end_us);
        // The first `run until` is the start of the audit's clients, or the end if the finding needs no failure.
        let first = setup.steps.iter().position(|step| run_until_us(step).is_some());
        let failure = setup.steps.split_off(first.map_or(setup.steps.len(), |at| at + 1));

        // Play the setup, to learn which shards need a workload.
        let before = play(&setup).await?;
        let workloads = workloads(&before);
        let apps = start("shop", &workloads, &before, &mut setup);
        let cut_off = start("jobs", if has_cut_off { &workloads } else { &[] }, &before, &mut setup);
        setup.steps.push(wait(HEALTHY_US));
        let mut trigger = trigger(failure, &apps, &cut_off);
        trigger.push(wait(2 * SECOND_US));
        Ok(Story { setup, trigger, before, proofs, timeout_ms: workloads[0].timeout_ms, is_left_open: false })
    }

    /// Returns whether the trigger has the fault with which the audit begins a failure.
    pub fn shows(&self, failure: Failure) -> bool {
        self.trigger.iter().any(|step| {
            let Some(Op::Fault { fault, .. }) = step.what.op() else { return false };
            matches!(
                (failure, fault),
                (Failure::PowerLoss, FaultKind::PowerLoss { .. })
                    | (Failure::Pause, FaultKind::Pause { .. })
                    | (Failure::Isolation, FaultKind::Partition { .. })
                    | (Failure::FullDisk, FaultKind::DiskFull { .. })
                    | (Failure::Kill | Failure::QuickRestart, FaultKind::Kill { .. })
            )
        })
    }

    /// Cuts the trigger before its last recovery steps, such as starting the nodes, so that the learner must
    /// perform them. Returns false if there are none.
    pub fn leave_failure_open(&mut self) -> bool {
        let ends_failure = |step: &TimedCommand| {
            matches!(
                step.what.op(),
                Some(Op::Start { .. } | Op::Resume { .. } | Op::Heal { scope: Scope::Disk { .. } })
            )
        };
        let Some(last) = self.trigger.iter().rposition(ends_failure) else { return false };
        let first = self.trigger[..last].iter().rposition(|step| !ends_failure(step)).map_or(0, |at| at + 1);
        self.trigger.truncate(first);
        self.is_left_open = true;
        self.trigger.push(wait(10 * SECOND_US));
        true
    }
}
