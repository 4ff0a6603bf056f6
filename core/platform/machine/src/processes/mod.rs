//! The servers' processes: signals, the process table and systemd.
//!
//! A machine runs nothing but the nodes of a simulation, so these programs see only those. A host implements
//! [`Processes`], which is enough for [`send_signal`] and [`stop`]. Each program asks for a little more:
//!
//! | programs | function | the host supplies |
//! | --- | --- | --- |
//! | `kill`, `pkill`, `killall` | [`kill`] | [`ProcessTable`] |
//! | `pgrep`, `pidof` | [`find`] | [`ProcessTable`] |
//! | `ps`, `netstat`, `ss` | [`ps`], [`sockets`] | the nodes of the machine |
//! | `systemctl`, `service` | [`UnitCommand`] | the nodes of the units, and [`Units`] |

mod listing;
mod signals;
mod systemd;
mod table;

pub use listing::{PsFormat, ps, sockets};
pub use signals::{Grace, Sender, send_signal, stop};
pub use systemd::{Query, SYSTEMD_TIMEOUT_US, UnitCommand, Units, Verb};
pub use table::{ProcessError, ProcessTable, Selector, find, kill};

use std::ops::Deref;
use vitrine_core::sim::World;
use vitrine_core::sim::model::Op;
use vitrine_report::NodeId;
use vitrine_shell::{Host, Run};

/// What a host may want to tell its user about a process.
pub enum Event<'a> {
    /// A signal was not sent, because the node has no process.
    NotRunning(NodeId),
    /// A signal was sent as this operation.
    Signaled {
        /// The receiver.
        node: NodeId,
        /// What the signal does to it.
        op: &'a Op,
        /// Who sent it.
        sender: Sender,
    },
    /// A stop is about to send SIGKILL.
    GraceExpired {
        /// The node that has not exited.
        node: NodeId,
        /// How long the stop has waited, in microseconds.
        grace_us: u64,
    },
    /// All signals of a command were sent, or a stop has ended.
    Finished,
}

/// A shell whose programs act on the processes of a simulation.
pub trait Processes: Host {
    /// Whether a person works at this shell, as in the page's terminal. Its operations become the steps of that
    /// person's script, so a signal uses as few as it can. It also sees the nodes of all machines together, so
    /// listings show each node's address and name.
    const IS_INTERACTIVE: bool;

    /// Returns the simulation.
    fn simulation(&self) -> impl Deref<Target = World>;

    /// Applies the operations of one signal. There are none if the signal does not reach the server.
    fn apply_step(&mut self, ops: &[Op]) -> Run<()>;

    /// Advances time until a node has no process, for at most `limit_us`. Returns whether it has exited.
    async fn wait_for_exit(&mut self, node: NodeId, limit_us: u64) -> Run<bool>;

    /// Returns true if a server is not PID 1 of its container, which is all that Docker signals
    /// (<https://docs.docker.com/reference/cli/docker/container/stop/>).
    fn misses_sigterm(&self, node: NodeId) -> bool;

    /// Returns the program that runs a Sentinel. `redis-server --sentinel` keeps its own name.
    fn sentinel_program(&self) -> &'static str {
        "redis-sentinel"
    }

    /// Reports an event.
    fn report(&mut self, event: Event<'_>);
}

/// Returns true if a node's process exists, even if it is paused.
pub fn has_process(world: &World, node: NodeId) -> bool {
    world.node_entry(node).is_some_and(|entry| entry.process.has_process())
}
