//! Decides whether a simulated server can be trusted to have the real one's settings.
//!
//! A check that blames a setting asks here first, because a gap in the import could be the real cause.

use crate::classes;
use vitrine_core::sim::World;
use vitrine_core::sim::model::{Gap, GapKind};
use vitrine_data::NodeId;

/// Returns whether a gap can make the start of a real server differ from the simulated one.
pub(super) fn may_change_servers(gap: &Gap) -> bool {
    // The manifest's gaps have a class, and their subject is a missing object.
    let lacks_object = gap.class.is_some() && gap.subject.is_some() && !classes::is_harmless(gap);
    matches!(gap.kind, GapKind::Guessed | GapKind::Runtime) || lacks_object
}

/// Returns whether a node runs a server with the real one's settings.
pub(super) fn is_faithful(world: &World, node: NodeId) -> bool {
    world.node_at(node).is_some() && !world.pod_gaps().any(may_change_servers)
}
