//! The unit of an audit: a failure and the nodes that it hits.

use vitrine_report::NodeId;
use vitrine_report::audit::{Failure, TargetKind};

/// One failure of one target.
#[derive(Clone, Debug)]
pub struct Case {
    /// An index in the plan's targets.
    pub target: usize,
    pub kind: TargetKind,
    pub failure: Failure,
    /// The nodes that fail. A rolling restart takes them in this order.
    pub nodes: Vec<NodeId>,
    /// The equivalent case that runs instead, as an index in the plan's cases.
    pub same_as: Option<usize>,
    /// The case's only node is a replica, which is promoted to master before the failure.
    pub is_promoted: bool,
    /// The case cannot be measured, for example because its nodes are already down.
    pub is_skipped: bool,
}

impl Case {
    pub fn new(target: usize, kind: TargetKind, failure: Failure, nodes: Vec<NodeId>) -> Case {
        Case { target, kind, failure, nodes, same_as: None, is_promoted: false, is_skipped: false }
    }
}
