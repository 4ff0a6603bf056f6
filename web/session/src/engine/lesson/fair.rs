//! What makes a check true without counting: nothing is lost and no request fails where a server is off, where nobody writes,
//! or where the keys were deleted.

use super::data::{any_master_blocks_writes, deletes_keys};
use vitrine_core::sim::fault::{Action, FaultEntry, Scope};
use vitrine_core::sim::scenario::{Command, Compare, Condition, Expect, line_of, show_name};
use vitrine_core::sim::world::World;
use vitrine_protocol::lesson::obstacles::OwnLines;
use vitrine_protocol::lesson::text::{Lesson, Task};

/// An application counts as served for so long after its last acknowledged operation, in virtual microseconds. It is less than the
/// second after which `appendfsync everysec` has everything on the disk.
const SERVED_US: u64 = 500_000;

/// What the text itself does up to the present step, and what its world began with.
#[derive(Clone, Default)]
pub(super) struct Terms {
    lines: OwnLines,
    /// The lasting faults that the first block has made.
    faults: Vec<FaultEntry>,
    /// The numbers of the nodes that the lesson began with.
    nodes: Vec<u32>,
    /// Whether a loss of all power has to hit a working application: in a challenge that has one.
    needs_load: bool,
    /// How many operations were acknowledged, and when that number changed last, in virtual microseconds.
    served: (u64, u64),
    /// Whether writes were blocked when a master last ran. Even a block shorter than [`SERVED_US`] may last until the next fsync.
    was_blocked: bool,
}

/// Whether a condition says that little or nothing has happened to the applications.
pub(super) fn spares_clients(what: &Condition) -> bool {
    use Condition::{Latency, Load, Writes};
    matches!(
        what,
        Writes { compare: Compare::AtMost, .. }
            | Writes { count: 0, .. }
            | Load { compare: Compare::AtMost, .. }
            | Load { count: 0, .. }
            | Latency { compare: Compare::AtMost, .. }
    )
}

/// Returns the first check of a step that counts only while the lesson's keys are intact. The checks after it need that too.
///
/// It is `expect lost 0`. If the lesson has broken nothing that could lose a key, "no errors" and a limit on latency serve as well.
pub(super) fn first_check_on_data(lesson: &Lesson, step: usize) -> Option<usize> {
    let find = |wanted: fn(&Expect) -> bool| {
        let is_wanted = |task: &Task| matches!(task, Task::Check(check) if wanted(&check.expect));
        lesson.steps[step].tasks.iter().position(is_wanted)
    };
    // The type of a write's status is not exported, so the line tells `lost` from `at-risk`.
    let loses_nothing = |expect: &Expect| {
        matches!(
            expect.what,
            Condition::Writes { count: 0, cause: None, compare: Compare::AtMost | Compare::Exactly, .. }
        ) && Command::Expect(expect.clone()).to_string().starts_with("expect lost ")
    };
    let breaks = || {
        let lines = OwnLines::of(lesson, step);
        let is_fault = |command: &Command| matches!(command, Command::Act(Action::Fault { .. }));
        let in_steps = lesson.steps[..=step].iter().flat_map(|step| &step.tasks).filter_map(Task::line);
        let timed = lesson.world.steps.iter().map(|step| &step.what);
        timed.chain(in_steps.map(|line| &line.command)).any(is_fault)
            || lesson.world.setup.nodes.iter().any(|node| lines.stop(&node.name))
    };
    let first =
        find(loses_nothing).or_else(|| find(|expect| spares_clients(&expect.what)).filter(|_| !breaks()));
    first.filter(|_| !deletes_keys(lesson, step))
}

/// Whether switching a server off can make a condition true.
fn gains_from_silence(what: &Condition) -> bool {
    use Condition::{AllSentinelsSay, Cluster, Error, Known, Link, Replaced, SentinelsAre, SentinelsSay};
    spares_clients(what)
        || matches!(
            what,
            Known { compare: Compare::AtMost | Compare::Exactly, .. }
                | SentinelsAre { compare: Compare::AtMost | Compare::Exactly, .. }
                | SentinelsSay { compare: Compare::AtMost | Compare::Exactly, .. }
                | AllSentinelsSay { .. }
                | Replaced { .. }
                | Cluster { .. }
                | Link { up: false, .. }
                | Error { pattern: None }
        )
}

impl Terms {
    /// The terms of a lesson that begins in this world.
    pub fn of(world: &World) -> Terms {
        let is_distance = |fault: &FaultEntry| fault.until_us.is_none() && !fault.stops;
        Terms {
            faults: world.active_faults().into_iter().filter(is_distance).collect(),
            nodes: world.present_nodes().iter().map(|(number, _)| *number).collect(),
            ..Terms::default()
        }
    }

    pub fn for_step(&self, lesson: &Lesson, step: usize) -> Terms {
        let lines = OwnLines::of(lesson, step);
        let needs_load = lesson.is_challenge() && lines.begin_with("workload");
        Terms { lines, needs_load, ..self.clone() }
    }

    /// Notes what a later [`Terms::allow`] of this condition needs to know.
    pub fn watch(&mut self, what: &Condition, world: &World) {
        if self.needs_load && *what == Condition::Blackout {
            self.was_blocked = any_master_blocks_writes(world).unwrap_or(self.was_blocked);
            let acknowledged = world.workload_totals().run.ok;
            if acknowledged != self.served.0 {
                self.served = (acknowledged, world.now_us());
            }
        }
    }

    /// Whether a condition counts if it is true now. The learner's actions begin with the one of the number `first_action`.
    ///
    /// # Errors
    /// Why it does not.
    pub fn allow(&self, what: &Condition, world: &World, first_action: usize) -> Result<(), String> {
        if let Condition::Keys { node, .. } = what
            && world.node(node).is_some_and(|running| running.status().loading)
        {
            return Err(format!("{node} is still reading its files"));
        }
        if self.needs_load && *what == Condition::Blackout {
            let faults = world.active_faults();
            let off_us = faults.iter().filter(|fault| fault.stops).map(|fault| fault.since_us).max();
            if self.was_blocked || off_us.is_some_and(|off_us| off_us > self.served.1 + SERVED_US) {
                return Err(
                    "this does not count, because the application was not working when the power failed"
                        .into(),
                );
            }
        }
        if gains_from_silence(what) {
            self.no_node_was_silenced(world)?;
        }
        if spares_clients(what) { self.clients_were_left_alone(world, first_action) } else { Ok(()) }
    }

    /// A removed node is not off. But removing one of the lesson's own nodes silences it too, so the lesson has to ask for that.
    fn no_node_was_silenced(&self, world: &World) -> Result<(), String> {
        for (number, node) in (0..).zip(&world.setup().nodes) {
            let name = &node.name;
            if world.node_at(number).is_some() || self.lines.stop(name) {
                continue;
            }
            let is_asked_for = || self.lines.have(&format!("remove-node {}", show_name(name)));
            match world.present_nodes().get(number) {
                Some(entry) if !entry.process.has_process() => {
                    return Err(format!("this does not count while {name} is off"));
                }
                None if self.nodes.contains(&number) && !is_asked_for() => {
                    return Err(format!("this does not count, because {name} was removed"));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn clients_were_left_alone(&self, world: &World, first_action: usize) -> Result<(), String> {
        for record in world.actions().iter().skip(first_action) {
            if let Action::StopWorkload { name } = &record.action
                && self.lines.begin_with(&format!("workload {name}"))
                && !self.lines.have(&line_of(&record.action))
            {
                return Err(format!("this does not count, because the application {name} was stopped"));
            }
        }
        let active = world.active_faults();
        for fault in active.iter().filter(|fault| !self.lines.have(&line_of(&fault.fault.clone().now()))) {
            let cuts_off = |name: &String| {
                matches!(&fault.scope, Scope::Link { a, b } if a == name || b == name)
                    || fault.sides.iter().any(|side| side.contains(name))
            };
            if let Some(name) = world.workloads().into_iter().find(cuts_off) {
                return Err(format!("this does not count while a fault holds the application {name} back"));
            }
        }
        let may_end = self.lines.begin_with("heal") || self.lines.begin_with("end");
        match self
            .faults
            .iter()
            .find(|fault| !may_end && active.iter().all(|other| other.number != fault.number))
        {
            Some(fault) => {
                Err(format!("this does not count, because a part of the task was taken away: {}", fault.text))
            }
            None => Ok(()),
        }
    }
}
