//! Sends signals to servers, and stops them as their supervisor would.
//!
//! A *supervisor*, such as systemd or Docker, restarts a server that exits, and kills one that stops too
//! slowly. The simulator applies these policies by itself. A command such as `kill` bypasses some of them, so
//! `with_supervisor` suspends those for that one operation.

use super::{Event, Processes};
use vitrine_collections::OrderBy;
use vitrine_core::sim::machine::{Machine, MachineChange, MachinePart, RestartPolicy, Supervisor};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_core::sim::{Life, World};
use vitrine_report::{NodeId, SECOND_US};
use vitrine_shell::Run;
use vitrine_shell::programs::signal::Signal;

/// The longest stop timeout that a supervisor can have, in microseconds.
const NEVER_US: u64 = 86_400 * SECOND_US;

/// How long a stop waits before SIGKILL, in microseconds.
#[derive(Clone, Copy)]
pub enum Grace {
    /// What the command says.
    Given(u64),
    /// The stop timeout of the node's supervisor, or else this default of the program.
    Usual(u64),
}

impl Grace {
    /// Returns the grace period of an option such as `-t`, which is in seconds.
    pub fn of(seconds: Option<usize>, usual_us: u64) -> Grace {
        seconds.map_or(Grace::Usual(usual_us), |it| Grace::Given((it as u64).saturating_mul(SECOND_US)))
    }

    fn us(self, world: &World, node: NodeId) -> u64 {
        match self {
            Grace::Given(us) => us.min(NEVER_US),
            Grace::Usual(us) => machine(world, node).supervisor.map_or(us, |it| it.stop_timeout_us),
        }
    }
}

/// Who sends a signal. A supervisor does not restart a server that it has stopped itself.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Sender {
    /// systemd or Docker, as in `docker kill`.
    Supervisor,
    /// A user, as in `kill`.
    Operator,
}

fn machine(world: &World, node: NodeId) -> Machine {
    world.machine_of(world.name_of_host(node)).unwrap_or_default()
}

/// Returns the operations that change a node's supervisor, apply `op`, and restore the supervisor.
fn with_supervisor(world: &World, node: NodeId, op: Option<Op>, change: &dyn Fn(&mut Supervisor)) -> Vec<Op> {
    let original = machine(world, node);
    let mut temporary = original;
    temporary.supervisor.iter_mut().for_each(change);

    let set = |machine: &Machine| {
        let change = MachineChange::to(MachinePart::Supervisor, machine);
        (temporary != original).then(|| Op::SetMachine { node: world.name_of_host(node).to_owned(), change })
    };
    [set(&temporary), op, set(&original)].into_iter().flatten().collect()
}

/// A signal on its way to the servers.
#[derive(Clone, Copy)]
struct Delivery {
    signal: Signal,
    sender: Sender,
    /// The time after SIGTERM in which the supervisor must not send SIGKILL by itself, in microseconds.
    undisturbed_us: u64,
}

impl Delivery {
    /// Returns what the signal does to a node that has a process.
    fn op(self, world: &World, node: NodeId) -> Option<Op> {
        let entry = world.node_entry(node)?;
        let restarts = self.sender == Sender::Operator
            && machine(world, node).supervisor.is_some_and(|it| it.restart == RestartPolicy::Always);

        let node = entry.name;
        match self.signal {
            // The simulator's supervisor never undoes a `Shutdown`.
            Signal::Term | Signal::Int if restarts => Some(Op::restart(node, None)),
            Signal::Term | Signal::Int => Some(FaultKind::Shutdown { node }.now()),
            Signal::Kill => Some(FaultKind::Kill { node }.now()),
            Signal::Stop => Some(FaultKind::Pause { node }.now()),
            Signal::Cont if entry.process == Life::Paused => Some(Op::Resume { node }),
            // Redis ignores SIGHUP.
            Signal::Cont | Signal::Hup | Signal::Null => None,
        }
    }

    fn is_termination(self) -> bool {
        matches!(self.signal, Signal::Term | Signal::Int)
    }

    /// Suspends the policies of a supervisor that do not apply to this signal.
    fn suspend(self, supervisor: &mut Supervisor) {
        if self.is_termination() {
            supervisor.stop_timeout_us = supervisor.stop_timeout_us.max(self.undisturbed_us);
        } else if self.signal == Signal::Kill && self.sender == Sender::Supervisor {
            supervisor.restart = RestartPolicy::No;
        }
    }

    fn deliver(self, host: &mut impl Processes, nodes: &[NodeId]) -> Run {
        let mut status = 1;
        for &node in nodes {
            if !super::has_process(&host.simulation(), node) {
                host.report(Event::NotRunning(node));
                continue;
            }

            status = 0;
            let Some(op) = self.op(&host.simulation(), node) else { continue };
            if self.is_termination() && self.sender == Sender::Supervisor && host.misses_sigterm(node) {
                host.apply_step(&[])?;
                continue;
            }
            let ops = with_supervisor(&host.simulation(), node, Some(op.clone()), &|it| self.suspend(it));
            host.apply_step(&ops)?;
            host.report(Event::Signaled { node, op: &op, sender: self.sender });
        }

        host.report(Event::Finished);
        Ok(status)
    }
}

/// Sends a signal to the nodes that have a process. The status is 1 if none has.
///
/// No SIGKILL follows a SIGTERM. An interactive host is the exception: lifting a supervisor's stop timeout
/// would add two steps to its script, and only matters for a server that does not exit in time.
pub fn send_signal<H: Processes>(host: &mut H, nodes: &[NodeId], signal: Signal, sender: Sender) -> Run {
    let undisturbed_us = if H::IS_INTERACTIVE { 0 } else { NEVER_US };
    Delivery { signal, sender, undisturbed_us }.deliver(host, nodes)
}

/// Returns the operations that cancel the restart which a supervisor has planned for a node that is down.
fn cancel_restart(world: &World, node: NodeId) -> Option<Vec<Op>> {
    world.supervisor_view(world.name_of_host(node))?.next_start_us?;
    Some(with_supervisor(world, node, None, &|supervisor| {
        supervisor.restart = RestartPolicy::No;
        supervisor.check = None;
    }))
}

/// Returns each node's grace period in microseconds, shortest first.
fn grace_periods(world: &World, nodes: &[NodeId], grace: Grace) -> Vec<(u64, NodeId)> {
    let mut periods: Vec<(u64, NodeId)> = nodes.iter().map(|&node| (grace.us(world, node), node)).collect();
    periods.order_by(Ord::cmp);
    periods
}

/// Sends SIGTERM, and SIGKILL to each process that is still running after its grace period.
pub async fn stop<H: Processes>(host: &mut H, nodes: &[NodeId], grace: Grace) -> Run<()> {
    for &node in nodes {
        let ops = cancel_restart(&host.simulation(), node);
        if let Some(ops) = ops {
            host.apply_step(&ops)?;
        }
    }

    let undisturbed_us = match grace {
        _ if !H::IS_INTERACTIVE => NEVER_US,
        Grace::Given(us) => us.min(NEVER_US),
        Grace::Usual(_) => 0,
    };
    Delivery { signal: Signal::Term, sender: Sender::Supervisor, undisturbed_us }.deliver(host, nodes)?;

    let began_us = host.simulation().now_us();
    let periods = grace_periods(&host.simulation(), nodes, grace);
    for (grace_us, node) in periods {
        let left_us = (began_us + grace_us).saturating_sub(host.simulation().now_us());
        if !host.wait_for_exit(node, left_us).await? {
            host.report(Event::GraceExpired { node, grace_us });
            send_signal(host, &[node], Signal::Kill, Sender::Supervisor)?;
        }
    }

    host.report(Event::Finished);
    Ok(())
}
