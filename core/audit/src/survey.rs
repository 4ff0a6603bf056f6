//! The audit's view of a world at one instant, for other judges.

use crate::health::{Aspect, problems};
use crate::layout::Layout;
use vitrine_core::sim::World;

pub use crate::baseline::{ACL, state_of};
pub use crate::layout::Shard;
pub use crate::probe::client_of;

/// A node that is not doing its job.
#[derive(Clone, Debug)]
pub struct Trouble {
    /// The node that has the problem.
    pub node: u32,
    /// The node that is out of service: `node`, or the server that rejects it.
    pub about: u32,
    /// A clause with the symptom. It does not name the cause.
    pub symptom: String,
}

/// The shards of a world, and what is wrong with its nodes.
pub struct Survey {
    /// Each running master with its running replicas.
    pub shards: Vec<Shard>,
    /// At most one for each node.
    pub troubles: Vec<Trouble>,
    /// How long the loads and full syncs that are in progress may take, in microseconds; 0 if there are none.
    pub work_us: u64,
}

/// Returns each running master with its running replicas.
pub fn shards(world: &World) -> Vec<Shard> {
    Layout::of(world).shards
}

impl Survey {
    /// Inspects a world.
    pub fn of(world: &World) -> Survey {
        let layout = Layout::of(world);
        let masters: Vec<u32> = layout.shards.iter().map(|shard| shard.master).collect();
        // A Sentinel that is down has a problem of its own.
        let found = problems(world, &layout, &masters).into_iter().filter(|problem| !problem.is_about_peer);
        let troubles = found.map(|problem| {
            let name = world.name_of_host(problem.node);
            let symptom = match problem.aspect {
                Aspect::Process if problem.is_transient => format!("{name} is loading"),
                Aspect::Process | Aspect::Pod => format!("{name} is not running"),
                Aspect::Cluster => format!("{name} does not report a healthy cluster"),
                Aspect::Link => format!("{name} is not in sync with a master"),
                Aspect::Role => format!("{name} has the wrong role"),
                Aspect::Monitoring => format!("{name} does not monitor a healthy master and its replicas"),
            };
            Trouble { node: problem.node, about: problem.about, symptom }
        });
        Survey {
            troubles: troubles.collect(),
            work_us: if layout.is_catching_up(world) { layout.work_us() } else { 0 },
            shards: layout.shards,
        }
    }
}
