//! Names from earlier releases. d44620d has them as `#[doc(hidden)]` aliases, so `api.rs` does not use them.

use crate::has_type;
use vitrine_core::{cluster, command, command_table, sim};

const _: bool = sim::LAB;

fn aliases(node: &cluster::node::ClusterNode, group: &command::table::Group, step: &sim::scenario::Step) {
    has_type::<cluster::peers::ClusterNode>(node);
    has_type::<command_table::Group>(group);
    has_type::<sim::scenario::TimedCommand>(step);
}
