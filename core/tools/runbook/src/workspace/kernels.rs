//! The kernel settings that a runbook has changed, such as transparent huge pages.

use super::location::FileKey;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::machine::Host;
use vitrine_report::NodeId;

/// The changes to the kernels of all hosts.
#[derive(Default)]
pub struct Kernels {
    /// Each node's host before the first change. Its settings return at a reboot.
    pub initial: OrdMap<NodeId, Host>,
    /// For each file with a setting, the nodes on its host.
    pub files: OrdMap<FileKey, Vec<NodeId>>,
    /// The servers that keep their huge pages until they restart.
    pub keep_huge_pages: OrdSet<NodeId>,
}
