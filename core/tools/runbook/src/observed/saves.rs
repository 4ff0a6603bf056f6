//! What the judge remembers about the saves and AOF rewrites that the runbook has asked for: which are still
//! running, and whether the runbook has polled their status. `judge::saves` updates it.
//!
//! A server runs one such child process at a time. A request that arrives meanwhile is *scheduled*, and
//! starts later.

use crate::coverage::Site;
use crate::journal::Acknowledged;
use std::rc::Rc;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::World;
use vitrine_core::sim::size::SizeTask;
use vitrine_report::runbook::LineNumber;
use vitrine_report::{NodeId, SECOND_US};

/// A scheduled save starts within this time after the previous child has exited, in virtual microseconds.
const SCHEDULED_US: u64 = 2 * SECOND_US;

/// Whether the runbook has looked at the status of a save or rewrite.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Attention {
    None,
    /// The status was read outside of a loop. A `while` that follows may test it, and never run its body.
    Read,
    /// The runbook has tested the status, or read it before a loop.
    Polled,
}

/// An accepted `BGSAVE` or `BGREWRITEAOF`.
pub struct Request {
    pub node: NodeId,
    pub task: SizeTask,
    pub attention: Attention,
}

/// A save or a rewrite that has not finished.
pub struct Save {
    pub node: NodeId,
    pub line: LineNumber,
    pub task: SizeTask,
    /// While it is only scheduled: when the node was last seen with another child process, in virtual
    /// microseconds.
    pub scheduled_us: Option<u64>,
    /// The `sleep` commands that the slow run has skipped during it.
    pub skipped: OrdSet<Site>,
}

/// The unfinished saves and rewrites.
#[derive(Default)]
pub struct Saves {
    pub unfinished: Vec<Save>,
    /// The latest request for each node and task, oldest first.
    pub requests: Vec<Request>,
    /// How many more sleeps the slow run may skip before the first poll, including repeated ones.
    pub early_skips_left: u32,
    /// For each replica, what its master had when the replica was last seen without a running save.
    pub before_save: OrdMap<NodeId, Rc<Acknowledged>>,
    /// The number of the last change on the tape that was searched for the end of a save.
    pub last_change: u64,
}

/// Returns false if a node is certainly not writing a dump, in the foreground or in the background.
pub fn may_be_saving(world: &World, node: NodeId) -> bool {
    let Some(server) = world.node_at(node) else { return false };
    let task = || server.size_view().and_then(|view| view.progress).map(|progress| progress.task);
    server.waits_for_disk() || (server.snapshot_running() && task() != Some(SizeTask::Rewrite))
}

impl Save {
    /// Updates the state, and returns whether it is still unfinished.
    pub fn poll(&mut self, world: &World) -> bool {
        let Some(server) = world.node_at(self.node) else { return false };
        let progress = server.size_view().and_then(|view| view.progress);
        let is_own_child = progress.is_none_or(|it| it.task == self.task) && !server.has_export_child();
        match (server.snapshot_running(), is_own_child) {
            (true, true) => self.scheduled_us = None,
            (true, false) if self.scheduled_us.is_some() => self.scheduled_us = Some(world.now_us()),
            _ => return self.scheduled_us.is_some_and(|us| world.now_us() < us + SCHEDULED_US),
        }
        true
    }
}

impl Saves {
    /// Returns whether a node has an unfinished save or rewrite.
    pub fn has(&self, node: NodeId) -> bool {
        self.unfinished.iter().any(|save| save.node == node)
    }

    /// Forgets those that have ended.
    pub fn poll(&mut self, world: &World) {
        self.unfinished.retain_mut(|save| save.poll(world));
    }
}
