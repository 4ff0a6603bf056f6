//! What a process runs.
//!
//! Hosts, clocks, disks, the network and all faults are the same for every program: they act on the calls of the trait `Program`. Whatever is about
//! keys, slots or roles asks [`ProgramKind::holds_data`], or asks for the [`Node`], which other programs do not have.

#[cfg(feature = "ping-program")]
mod ping;
mod redis;
mod sentinel;

use crate::cluster::standing::Standing;
use crate::cost::{CpuCosts, CpuSpeed};
use crate::host::{Input, Now, Output};
use crate::node::Node;
use crate::sim::support::shared::own;
use serde::{Deserialize, Serialize};
use std::ops::{Deref, DerefMut};
use std::rc::Rc;

/// The kinds of programs. A node keeps its kind for the whole run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ProgramKind {
    /// redis-server.
    #[default]
    Redis,
    /// redis-sentinel.
    Sentinel,
    /// Answers PING. Only tests have it.
    #[cfg(feature = "ping-program")]
    Ping,
}

impl ProgramKind {
    const ALL: &[ProgramKind] = &[
        ProgramKind::Redis,
        ProgramKind::Sentinel,
        #[cfg(feature = "ping-program")]
        ProgramKind::Ping,
    ];

    fn executable(self) -> &'static Executable {
        match self {
            ProgramKind::Redis => &redis::EXECUTABLE,
            ProgramKind::Sentinel => &sentinel::EXECUTABLE,
            #[cfg(feature = "ping-program")]
            ProgramKind::Ping => &ping::EXECUTABLE,
        }
    }

    /// Returns where it listens with this configuration, or `None` if it refuses the text.
    pub(crate) fn ports(self, conf: &str) -> Option<Ports> {
        match self {
            ProgramKind::Redis => redis::ports(conf),
            ProgramKind::Sentinel => sentinel::ports(conf),
            #[cfg(feature = "ping-program")]
            ProgramKind::Ping => ping::ports(conf),
        }
    }

    /// Starts it. The error is what the process prints before it exits.
    pub(crate) fn start(self, launch: Launch<'_>) -> Result<Running, String> {
        match self {
            ProgramKind::Redis => redis::start(launch),
            ProgramKind::Sentinel => sentinel::start(launch),
            #[cfg(feature = "ping-program")]
            ProgramKind::Ping => ping::start(launch),
        }
    }

    /// The program that a configuration file is for: the one that its first line names, as `#!NAME`, or else redis-server.
    ///
    /// The kind is part of the text, so scenarios, links and stored worlds carry it in the formats that they have. To Redis the line is a comment.
    pub fn of_conf(conf: &str) -> ProgramKind {
        let named = conf.strip_prefix("#!").and_then(|rest| rest.lines().next()).map(str::trim);
        ProgramKind::ALL.iter().copied().find(|kind| Some(kind.name()) == named).unwrap_or_default()
    }

    /// The name of its executable.
    pub fn name(self) -> &'static str {
        self.executable().name
    }

    /// Whether it has keys, and so can be a master, a replica or a member of a cluster.
    pub fn holds_data(self) -> bool {
        self.executable().holds_data
    }

    /// Refuses what is about keys, slots or roles, if the node of this name runs a program without them.
    pub(crate) fn must_hold_data(self, node: &str) -> Result<(), String> {
        if self.holds_data() {
            return Ok(());
        }
        Err(format!("{node} runs {}, which has no keys; name a Redis server", self.name()))
    }
}

/// What is known of a kind of program before it runs. It has no function pointers: they would link the whole engine into the page, which only
/// asks for names.
struct Executable {
    name: &'static str,
    holds_data: bool,
}

/// Where a program listens; 0 is nowhere.
#[derive(Clone, Copy, Default)]
pub(crate) struct Ports {
    pub client: u16,
    pub bus: u16,
}

/// What a process is started with.
pub(crate) struct Launch<'a> {
    pub now: Now,
    pub conf_text: String,
    /// False for a server whose settings are all arguments.
    pub has_conf_file: bool,
    pub seed: u64,
    pub pid: u32,
    pub costs: &'a CpuCosts,
    /// Its bus connections, if its cluster was running before the world began.
    pub standing: Option<Standing>,
    /// The hosts of the world, for a program that resolves names itself.
    pub net: &'a crate::sim::machines::net::Net,
    /// The number of its own host.
    pub host: u32,
}

/// A state machine behind the boundary of [`crate::host`]. The defaults are those of a program that never blocks and whose work takes no time.
pub(crate) trait Program {
    /// Takes in one input. Several may share a turn.
    fn handle(&mut self, now: Now, input: Input);

    /// The next thing that it wants done; `None` ends the turn.
    fn poll_output(&mut self, now: Now) -> Option<Output>;

    /// How many outputs are ready without ending the turn.
    fn outputs_waiting(&self) -> usize;

    /// The monotonic instant in microseconds at which it wants [`Input::Wake`].
    fn poll_timeout(&self) -> Option<u64>;

    /// Bytes of memory, about, that it keeps alive and an earlier or later state of its process does not.
    fn unshared(&self, other: Option<&Running>) -> usize;

    /// Says how fast its processor and its clock are.
    fn set_cpu_speed(&mut self, _speed: CpuSpeed) {}

    /// How long the work since the last call took, in microseconds.
    fn take_cpu_us(&mut self) -> u64 {
        0
    }

    /// Whether it waits for its disk, or for another server, and does nothing else.
    fn is_stalled(&self) -> bool {
        false
    }

    /// Whether it takes in this input even while it is stalled.
    fn waits_for(&self, _input: &Input) -> bool {
        false
    }

    /// Whether it is in the middle of long work, and asks for one turn after the other.
    fn works_on(&self) -> bool {
        false
    }
}

/// A program that runs. Checkpoints of the world share its state until its next turn.
#[derive(Clone)]
pub(crate) enum Running {
    Redis(Rc<Node>),
    /// A node without keys, which nothing but the page and the checkers of Sentinel looks into.
    Sentinel(Rc<Node>),
    #[cfg(feature = "ping-program")]
    Ping(Rc<ping::Ping>),
}

impl Running {
    /// The Redis server, if it is one.
    pub fn node(&self) -> Option<&Rc<Node>> {
        match self {
            Running::Redis(node) => Some(node),
            Running::Sentinel(_) => None,
            #[cfg(feature = "ping-program")]
            Running::Ping(_) => None,
        }
    }

    /// The Redis server, to be changed. It is copied first if a checkpoint shares it.
    pub fn node_mut(&mut self) -> Option<&mut Node> {
        match self {
            Running::Redis(node) => Some(own(node)),
            Running::Sentinel(_) => None,
            #[cfg(feature = "ping-program")]
            Running::Ping(_) => None,
        }
    }
}

impl Deref for Running {
    type Target = dyn Program;

    fn deref(&self) -> &Self::Target {
        match self {
            Running::Redis(node) | Running::Sentinel(node) => &**node,
            #[cfg(feature = "ping-program")]
            Running::Ping(ping) => &**ping,
        }
    }
}

impl DerefMut for Running {
    fn deref_mut(&mut self) -> &mut Self::Target {
        match self {
            Running::Redis(node) | Running::Sentinel(node) => own::<Node>(node),
            #[cfg(feature = "ping-program")]
            Running::Ping(ping) => Rc::<ping::Ping>::make_mut(ping),
        }
    }
}
