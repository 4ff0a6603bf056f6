//! Who looks over a world's shoulder: the [`Ledger`], the [`Checker`] and the observer of [`Calls`].
//!
//! The world tells both what passes the boundary of a node. They never change a run: what a node tells an observer alone is no
//! part of the trace, and the hash is the same whether they are there or not.

use crate::event::Event;
use crate::host::{ConnId, DiskRequest, Input, OpId, Output};
use crate::node::Node;
use crate::note::Note;
use crate::rng::Rng;
use crate::sim::compat::setup::CONF_PATH;
use crate::sim::machines::disk::{Completion, Disk, same_file};
use crate::sim::machines::queue::ConnRef;
use crate::sim::observers::calls::Calls;
use crate::sim::observers::check::{Checker, Checks, Violation};
use crate::sim::observers::ledger::{End, Ledger};
use crate::sim::processes::process::Process;
use crate::sim::processes::program::{ProgramKind, Running};
use crate::sim::support::shared::own;
use crate::sim::world::World;

/// What watches a world.
#[derive(Clone, Default)]
pub(crate) struct Watch {
    pub ledger: Option<Box<Ledger>>,
    pub checker: Option<Box<Checker>>,
    /// Empty without a ledger.
    pub calls: Calls,
    /// The bug that all nodes have.
    pub planted: crate::planted::Planted,
}

impl Watch {
    /// Tells a node what those who watch want to hear.
    fn ask(&self, node: &mut Node) {
        node.observe(self.on());
        node.tell_only_notes(self.checker.is_none());
        node.make_notes(self.ledger.is_some(), self.ledger.as_deref().is_some_and(Ledger::wants_values));
    }

    fn plant_in(&self, process: &mut Process) {
        if let Some(Running::Redis(node) | Running::Sentinel(node)) = &mut process.program {
            own(node).plant(self.planted);
        }
    }

    /// The world has one more node.
    pub fn add_node(&mut self, process: &Process) {
        self.ledger.iter_mut().for_each(|ledger| ledger.add_node(process));
        self.checker.iter_mut().for_each(|checker| checker.add_node());
    }

    /// Whether anybody watches.
    #[inline]
    pub fn on(&self) -> bool {
        self.ledger.is_some() || self.checker.is_some()
    }
}

impl World {
    /// Keeps a ledger of the writes from now on, or drops it. Never changes the run.
    pub fn keep_ledger(&mut self, on: bool) {
        if !on {
            self.watch.ledger = None;
            self.watch.calls = Calls::default();
        } else if self.watch.ledger.is_none() {
            let mut ledger = Ledger::new(&self.procs);
            ledger.at(self.s.now_us, self.s.trace.last_id());
            for (index, process) in self.procs.iter().enumerate() {
                if let Some(node) = process.node() {
                    ledger.started(index as u32, node, self.master_of(node));
                }
            }
            self.watch.ledger = Some(Box::new(ledger));
        }
        self.tell_nodes();
    }

    /// The ledger, if one is kept.
    pub fn ledger(&self) -> Option<&Ledger> {
        self.watch.ledger.as_deref()
    }

    /// Checks invariants from now on, or no longer. Never changes the run.
    pub fn check(&mut self, checks: Option<Checks>) {
        self.watch.checker = checks.map(|checks| Box::new(Checker::new(checks, self.procs.len())));
        self.tell_nodes();
    }

    /// What was found broken, oldest first; the first of them.
    pub fn violations(&self) -> &[Violation] {
        self.watch.checker.as_ref().map_or(&[], |checker| checker.violations())
    }

    /// Checks at once what is only sampled otherwise: replicas at their master's offset have its data, and files that are
    /// complete bring back what is in memory.
    pub fn check_now(&mut self) {
        let masters: Vec<Option<u32>> = self.procs.iter().map(|p| self.master_of(p.node()?)).collect();
        if let Some(checker) = &mut self.watch.checker {
            checker.at(self.s.now_us, self.s.trace.last_id());
            checker.now(&self.procs, &masters);
        }
    }

    /// Gives all nodes a bug, for a test of the checkers.
    #[cfg(feature = "planted")]
    pub fn plant(&mut self, bug: crate::planted::Bug) {
        self.watch.planted = crate::planted::Planted::with(bug);
        self.procs.iter_mut().for_each(|process| self.watch.plant_in(process));
    }

    pub(crate) fn tell_nodes(&mut self) {
        for node in self.procs.iter_mut().filter_map(Process::node_mut) {
            self.watch.ask(node);
        }
    }

    /// The number of the node that a replica follows.
    pub(crate) fn master_of(&self, node: &Node) -> Option<u32> {
        let master = node.replication().master.as_ref()?;
        self.node_of_address(&master.host, master.port)
    }

    fn ledger_now(&mut self) -> Option<&mut Ledger> {
        let now = (self.s.now_us, self.s.trace.last_id());
        let ledger = self.watch.ledger.as_deref_mut()?;
        ledger.at(now.0, now.1);
        Some(ledger)
    }

    /// A Redis server has given an output.
    pub(crate) fn watch_output(&mut self, index: u32, node: &mut Node, output: &Output) {
        self.watch_notes(index, node, false);
        match output {
            Output::Event(event) if event.is_observation() => self.watch_change(index, node, event),
            Output::Event(event) => self.watch_event(index, node, event),
            Output::Disk { op, request } => self.watch_disk(index, *op, request),
            Output::Send { conn, bytes } => self.watch_answer(index, *conn, bytes.len()),
            _ => {}
        }
    }

    /// A Sentinel takes an input when its wall clock shows `now_ms`.
    pub(crate) fn watch_sentinel_input(&mut self, index: u32, now_ms: i64, input: &Input) {
        let Some(checker) = &mut self.watch.checker else { return };
        let peer = |conn: ConnId| {
            let (reference, side) = self.net.lookup(index, conn).filter(|_| conn.is_outgoing())?;
            let process = self.procs.get(self.net.host_at(reference, 1 - side)? as usize)?;
            Some((process.ip.clone(), process.port))
        };
        checker.sentinel_input(index, now_ms, input, peer);
    }

    /// A Sentinel has given an output when its wall clock showed `now_ms`.
    pub(crate) fn watch_sentinel(&mut self, index: u32, now_ms: i64, node: &Node, output: &Output) {
        if let Output::Event(Event::Sentinel(event)) = output {
            self.know_sentinel(index, node, event);
        }
        if let Some(checker) = &mut self.watch.checker {
            checker.at(self.s.now_us, self.s.trace.last_id());
            checker.sentinel_output(&self.procs, index, now_ms, node, output);
        }
    }

    /// A node has told of a change of data.
    fn watch_change(&mut self, index: u32, node: &Node, event: &Event) {
        if let (Some(checker), Event::Executed(executed)) = (&mut self.watch.checker, event) {
            checker.executed(index, node, &self.procs[index as usize].disk, executed);
        }
    }

    /// Gives the ledger what a node has noted before its last output; with `all`, up to now.
    fn watch_notes(&mut self, index: u32, node: &mut Node, all: bool) {
        let Some(ledger) = &mut self.watch.ledger else { return };
        while let Some(note) = node.poll_note(all) {
            let origin = match &note {
                Note::Changed(change) => Some((ConnId(change.conn), change.request)),
                _ => None,
            };
            let end = origin.and_then(|(id, _)| self.net.lookup(index, id));
            let client = end.and_then(|(conn, side)| {
                Some((conn, self.clients[self.net.client_at(conn, 1 - side)? as usize].link.caller))
            });
            ledger.at(self.s.now_us, self.s.trace.last_id());
            ledger.note(&self.procs, index, node, note, client);
            if let (Some(write), Some((id, request))) = (ledger.take_newest(), origin)
                && let Some(conn) = end.map(|(conn, _)| conn).or_else(|| self.net.lookup_ended(index, id))
            {
                self.watch.calls.carried_out(conn, request, write);
            }
        }
    }

    fn watch_event(&mut self, index: u32, node: &Node, event: &Event) {
        let now = (self.s.now_us, self.s.trace.last_id());
        if let Some(checker) = &mut self.watch.checker {
            checker.at(now.0, now.1);
            checker.event(&self.procs, index, node, event);
        }
    }

    /// Bytes leave a node.
    pub(crate) fn watch_send(&mut self, index: u32, reference: ConnRef, side: usize, bytes: &[u8]) {
        let now = (self.s.now_us, self.s.trace.last_id());
        if let Some(checker) = &mut self.watch.checker
            && self.procs[index as usize].kind.holds_data()
        {
            checker.at(now.0, now.1);
            let to = self.net.host_at(reference, 1 - side).unwrap_or(u32::MAX);
            checker.sent(&self.procs, index, to, bytes);
        }
    }

    /// A node gives out bytes for a connection. They leave at the end of the turn, but which writes they answer is told by what the node
    /// has executed by now: later in the turn it may go on with the same client's next write.
    fn watch_answer(&mut self, index: u32, conn: ConnId, len: usize) {
        let now = (self.s.now_us, self.s.trace.last_id());
        if let Some(checker) = &mut self.watch.checker {
            checker.at(now.0, now.1);
            checker.answered(&self.procs, index, conn);
        }
        if let Some((reference, side)) = self.net.lookup(index, conn)
            && self.net.client_at(reference, 1 - side).is_some()
            && let Some(ledger) = &mut self.watch.ledger
        {
            ledger.at(now.0, now.1);
            ledger.sent(reference, len);
            self.watch.calls.answers(ledger, index, reference);
        }
    }

    /// Bytes have reached a client, by one of its connections.
    pub(crate) fn watch_reply(&mut self, conn: Option<ConnRef>, len: usize) {
        if let (Some(conn), Some(ledger)) = (conn, self.ledger_now()) {
            ledger.received(conn, len);
        }
    }

    fn watch_disk(&mut self, index: u32, op: OpId, request: &DiskRequest) {
        let process = self.procs[index as usize].starts;
        if let Some(ledger) = self.ledger_now() {
            ledger.asked(index, (process, op), request);
        }
    }

    pub(crate) fn watch_disk_done(&mut self, index: u32, done: &Completion) {
        let now = (self.s.now_us, self.s.trace.last_id());
        let process = &self.procs[index as usize];
        if let Some(checker) = &mut self.watch.checker
            && done.process == process.starts
        {
            checker.disk_done(index, &process.disk, done);
        }
        if let Some(ledger) = &mut self.watch.ledger {
            ledger.at(now.0, now.1);
            ledger.done(index, &process.disk, done);
        }
    }

    /// A node's turn is over.
    pub(crate) fn watch_turn(&mut self, index: u32, node: &mut Node) {
        self.watch_notes(index, node, true);
        let follows = self.master_of(node);
        let now = (self.s.now_us, self.s.trace.last_id());
        if let Some(checker) = &mut self.watch.checker {
            checker.at(now.0, now.1);
            checker.turn(&self.procs, index, node, follows, self.faults.len() == 0);
        }
        if let Some(ledger) = &mut self.watch.ledger {
            ledger.at(now.0, now.1);
            ledger.look(index, node, follows);
            if ledger.trim_due() {
                let net = &self.net;
                ledger.trim(&self.procs, |conn| {
                    net.client_at(conn, 0).is_some() || net.client_at(conn, 1).is_some()
                });
            }
        }
    }

    /// A process begins.
    pub(crate) fn watch_start(&mut self, index: u32) {
        self.watch.plant_in(&mut self.procs[index as usize]);
        if let Some(node) = self.procs[index as usize].node_mut() {
            self.watch.ask(node);
            if let Some(ledger) = &mut self.watch.ledger {
                ledger.started(index, node, None);
            }
        }
        if let Some(checker) = &mut self.watch.checker {
            checker.started(index);
            if self.procs[index as usize].kind == ProgramKind::Sentinel {
                checker.sentinel_started(index);
            }
        }
    }

    /// A process is over.
    pub(crate) fn watch_end(&mut self, index: u32) {
        let now = (self.s.now_us, self.s.trace.last_id());
        let process = &self.procs[index as usize];
        if let Some(ledger) = &mut self.watch.ledger {
            ledger.at(now.0, now.1);
            ledger.process_ended(index, process);
        }
    }

    /// Changes a node's disk from outside of its process, and tells all who must know.
    pub(crate) fn change_disk(&mut self, index: u32, how: End, change: impl FnOnce(&mut Disk, &mut Rng)) {
        // A wiped disk keeps its configuration file.
        if let Some(checker) =
            self.watch.checker.as_mut().filter(|_| !matches!(how, End::Power(_) | End::Wiped))
        {
            checker.disk_changed(index);
        }
        let disk = &mut self.procs[index as usize].disk;
        let watched = self.watch.ledger.as_mut().map(|ledger| (ledger, disk.clone()));
        change(disk, &mut self.s.rng);
        let machine = self.procs[index as usize].machine;
        self.procs[index as usize].keep_marks(crate::sim::compat::marks::MarkChange::of(&how));
        if matches!(&how, End::Conf) || matches!(&how, End::Uploaded { path } if same_file(path, CONF_PATH)) {
            self.procs[index as usize].keep_source();
        }
        if let Some((ledger, before)) = watched {
            ledger.at(self.s.now_us, self.s.trace.last_id());
            ledger.disk_changed(&self.procs, index, &before, how);
        }
        self.collect_changes(index);
        self.machine_changed(index, &machine);
    }
}
