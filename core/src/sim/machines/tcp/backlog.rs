//! The accept queue of a listening socket, which `tcp-backlog` limits.
//!
//! The kernel completes handshakes for a process that is busy or stopped. Once the queue is full, Linux drops further SYNs, and the peer
//! retries them as if they were lost. A connection keeps its place even if the peer closes it.

use super::{Phase, SYN_RETRY_COUNT_MAX};
use crate::host::Input;
use crate::sim::machines::queue::ConnRef;
use crate::sim::world::World;

/// Linux caps every backlog at `net.core.somaxconn`.
const SOMAXCONN: usize = 4096;

impl World {
    /// A SYN reaches its host.
    pub(crate) fn take_syn(&mut self, conn: ConnRef) {
        if self.is_queue_full(conn) == Some(true) {
            self.net.syn_lost(&mut self.s, conn);
        } else {
            self.net.syn(&mut self.s, conn);
        }
    }

    fn is_queue_full(&mut self, conn: ConnRef) -> Option<bool> {
        let syn = self.net.get(conn)?;
        let is_alive = matches!(syn.phase, Phase::Connecting { tries } if tries <= SYN_RETRY_COUNT_MAX);
        let (host, port) = (syn.ends[1].host, syn.ends[1].port);
        let process =
            self.procs.get(host as usize).filter(|process| is_alive && !process.pending.is_empty())?;
        let backlog = self.backlog_of(host)?.min(SOMAXCONN);
        let &(_, own) = self.net.hosts[host as usize].ports.iter().find(|(open, _)| *open == port)?;
        let inputs = process.pending.iter().map(|(input, _)| input);
        let mut waiting =
            inputs.filter(|input| matches!(input, Input::Accepted { listener, .. } if *listener == own));
        // The queue holds one more than the backlog.
        Some(waiting.nth(backlog).is_some() && !self.is_as_first_recorded())
    }

    /// Returns the backlog of a node. The default applies only on a declared machine, so that a simulation that sets nothing is unchanged.
    fn backlog_of(&self, host: u32) -> Option<usize> {
        const DEFAULT: i32 = 511;
        let process = &self.procs[host as usize];
        let backlog = process.node().or_else(|| self.sentinel_node(host))?.config().tcp_backlog;
        let applies = backlog != DEFAULT || process.machine != Default::default();
        usize::try_from(backlog).ok().filter(|_| applies)
    }
}
