//! A host's memory: what its kernel lets a server allocate and fork, and whom the OOM killer ends (docs/SIZE.md).
//!
//! The engine reports its [`Footprint`] and reacts as Redis does. The kernel's decisions are made here.

mod view;

pub use view::{MemoryEvent, MemoryEventKind, MemoryView};

use crate::host::LogLevel;
use crate::node::{ChildKind, Footprint, Kernel};
use crate::sim::machines::trace::Life;
use crate::sim::model::machine::{Host, Machine, Overcommit};
use crate::sim::processes::program::Running;
use crate::sim::world::World;

/// The exit code of a process that the OOM killer has ended: 128 + SIGKILL.
pub const OOM_EXIT_CODE: i32 = 137;
/// The exit code of a server whose allocation has failed: 128 + SIGABRT.
pub const ABORT_EXIT_CODE: i32 = 134;
/// The shortest time between two comparisons of a server's memory with its limit, in microseconds.
const CHECK_PERIOD_US: u64 = 10_000;

/// What a host remembers about its memory, across restarts.
#[derive(Clone, Default)]
pub(crate) struct MemoryRecord {
    next_check_us: u64,
    peak_bytes: u64,
    last: Option<MemoryEvent>,
}

impl Life {
    /// Returns true if the OOM killer has ended the process.
    pub fn is_oom_kill(&self) -> bool {
        *self == Life::Exited { code: OOM_EXIT_CODE }
    }

    /// Returns how a lack of memory has ended the process, as words that follow its name.
    pub fn memory_words(&self) -> Option<&'static str> {
        match self {
            Life::Exited { code: OOM_EXIT_CODE } => Some("was killed by the OOM killer"),
            Life::Exited { code: ABORT_EXIT_CODE } => Some("aborted because an allocation failed"),
            _ => None,
        }
    }
}

impl Host {
    /// The memory at which the OOM killer acts: the RAM or the container's limit, whichever is lower.
    pub fn usable_bytes(&self) -> Option<u64> {
        self.memory_bytes.into_iter().chain(self.limit_bytes).min()
    }

    /// The size of the largest process that can fork; `None` if any can.
    pub fn fork_max_bytes(&self) -> Option<u64> {
        match self.overcommit {
            // The child's address space must fit into the RAM that the server leaves free.
            Overcommit::OldHeuristic => self.memory_bytes.map(|ram| ram / 2),
            Overcommit::Never => self.commit_max_bytes().map(|most| most / 2),
            // The heuristic refuses only what exceeds all RAM, which a running process does not.
            Overcommit::Heuristic | Overcommit::Always => None,
        }
    }

    /// `CommitLimit`, where the kernel enforces it: `vm.overcommit_ratio` is 50, and there is no swap.
    fn commit_max_bytes(&self) -> Option<u64> {
        self.memory_bytes.filter(|_| self.overcommit == Overcommit::Never).map(|ram| ram / 2)
    }
}

fn kernel_of(machine: &Machine) -> Option<Kernel> {
    machine.host.map(|host| Kernel {
        ram_bytes: host.memory_bytes.unwrap_or(0),
        has_limit: host.usable_bytes().is_some(),
        fork_max_bytes: host.fork_max_bytes(),
        limits_overcommit: host.overcommit != Overcommit::Always,
        huge_pages: host.huge_pages,
    })
}

/// A process's claim to be killed: its resident bytes, and a thousandth of the limit for each point of `oom_score_adj` (`oom_badness`).
fn badness(resident: u64, score_adj: i32, limit: u64) -> i128 {
    if score_adj == -1000 {
        return i128::MIN;
    }
    i128::from(resident) + i128::from(score_adj) * i128::from(limit / 1000)
}

impl World {
    /// Tells a running server about its kernel. One that `has_started` just now logs its warnings.
    pub(crate) fn tell_of_kernel(&mut self, index: u32, has_started: bool) {
        let process = &mut self.procs[index as usize];
        let kernel = kernel_of(&process.machine);
        if matches!(process.program, Some(Running::Redis(_)))
            && let Some(node) = process.node_mut()
        {
            node.set_kernel(kernel);
            if has_started {
                node.warn_of_kernel();
            }
        }
    }

    /// After a turn of a server on a host with settings: records a failed fork, and enforces the limits.
    pub(crate) fn check_memory(&mut self, index: u32, host: Host) {
        let process = &mut self.procs[index as usize];
        if let Some(fork) = process.node_mut().and_then(|node| node.take_failed_fork()) {
            let event = view::Cause { host, child: Some(fork.kind), needed_bytes: fork.used_bytes };
            self.record_memory_event(index, MemoryEventKind::ForkFailed, &event);
        }
        let process = &mut self.procs[index as usize];
        if self.s.now_us < process.memory.next_check_us {
            return;
        }
        process.memory.next_check_us = self.s.now_us + CHECK_PERIOD_US;
        // Declared data was in the files before the run began. A kill in the middle of putting it there would drop it.
        let Some(node) = process.node_mut().filter(|node| !node.is_seeding()) else { return };
        if host.usable_bytes().is_some() {
            node.count_data_if_limited();
        }
        let footprint = node.footprint();
        let own = footprint.data + footprint.buffers;
        let committed = own + footprint.child.map_or(0, |child| child.mapped);
        process.memory.peak_bytes = process.memory.peak_bytes.max(own + footprint.copied);
        let child = footprint.child.map(|child| child.kind);
        if let Some(most) = host.commit_max_bytes().filter(|&most| committed > most) {
            self.fail_allocation(index, host, child, (committed, most));
        } else if let Some(limit) = host.usable_bytes().filter(|&limit| own + footprint.copied > limit) {
            self.run_oom_killer(index, host, limit, &footprint);
        }
    }

    /// `redisOutOfMemoryHandler`
    fn fail_allocation(
        &mut self,
        index: u32,
        host: Host,
        child: Option<ChildKind>,
        (needed_bytes, most): (u64, u64),
    ) {
        self.record_memory_event(
            index,
            MemoryEventKind::AllocationFailed,
            &view::Cause { host, child, needed_bytes },
        );
        self.log_cause(index, format!("Out Of Memory allocating {} bytes!", needed_bytes - most));
        self.end_process(index, Life::Exited { code: ABORT_EXIT_CODE });
    }

    fn run_oom_killer(&mut self, index: u32, host: Host, limit: u64, footprint: &Footprint) {
        let own = footprint.data + footprint.buffers;
        let own_badness = badness(own, footprint.score_adj, limit);
        let victim =
            footprint.child.filter(|child| badness(child.resident, child.score_adj, limit) > own_badness);
        let (kind, pid, resident, score_adj) = match victim {
            Some(child) => (MemoryEventKind::ChildKilled, child.pid, child.resident, child.score_adj),
            None => (MemoryEventKind::ServerKilled, self.procs[index as usize].pid, own, footprint.score_adj),
        };
        let (child, needed_bytes) = (footprint.child.map(|child| child.kind), own + footprint.copied);
        self.record_memory_event(index, kind, &view::Cause { host, child, needed_bytes });
        let scope = if host.limit_bytes == Some(limit) { "Memory cgroup out" } else { "Out" };
        let text = format!(
            "kernel: {scope} of memory: Killed process {pid} (redis-server) anon-rss:{}kB, oom_score_adj:{score_adj}",
            resident / 1024
        );
        self.log_cause(index, text);
        match self.procs[index as usize].node_mut().filter(|_| victim.is_some()) {
            Some(node) => {
                node.kill_child();
                self.run_turn(index);
            }
            None => self.end_process(index, Life::Exited { code: OOM_EXIT_CODE }),
        }
    }

    /// Logs a line, and makes it the cause of what follows in the trace.
    fn log_cause(&mut self, index: u32, text: String) {
        self.s.trace.cause = 0;
        self.log(index, LogLevel::Warning, text);
        self.s.trace.cause = self.s.trace.last_id();
    }
}
