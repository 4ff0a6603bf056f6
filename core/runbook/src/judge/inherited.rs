//! Determines which complaints of `redis-cli --cluster check` predate the runbook.

use super::node_state::NodeState;
use crate::rehearsal::Rehearsal;
use vitrine_collections::OrdSet;

/// Returns the number of slots that have a running master.
pub(super) fn served_slots(nodes: &[NodeState]) -> u64 {
    nodes
        .iter()
        .filter(|state| state.is_ready && state.is_running() && !state.is_replica)
        .map(|state| state.slots)
        .sum()
}

impl Rehearsal {
    /// Returns the slots that any node is migrating or importing.
    pub(super) fn open_slots(&self) -> OrdSet<u32> {
        let open = (0..).zip(&self.judge.nodes).filter(|(_, state)| state.is_ready && state.open_slots > 0);
        let views = open.filter_map(|(node, _)| self.world.node_at(node)?.cluster_glance());
        views
            .flat_map(|view| [view.migrating, view.importing].concat())
            .map(|(slot, _)| slot.into())
            .collect()
    }

    /// Returns whether a complaint predates the runbook. `asked` is the node that the check was sent to.
    pub fn is_inherited(&self, complaint: &str, asked: u32) -> bool {
        let judge = &self.judge;
        if complaint.contains("has slots in") || complaint.contains("slots are open") {
            let slots = complaint.trim_end().trim_end_matches('.').rsplit(' ').next().unwrap_or_default();
            return slots
                .split(',')
                .all(|slot| slot.parse::<u32>().is_ok_and(|slot| judge.initial_open_slots.contains(&slot)));
        }
        if complaint.contains("slots are covered") {
            let before = served_slots(&judge.initial);
            return before < super::final_state::SLOTS && served_slots(&judge.nodes) >= before;
        }
        if complaint.contains("don't agree") {
            return self.last_step().1 == 0;
        }
        let is_still_off = |node: u32, first: &NodeState, now: &NodeState| {
            node != asked && !first.is_running() && !now.is_running() && first.starts == now.starts
        };
        (0..).zip(judge.initial.iter().zip(&judge.nodes)).any(|(node, (first, now))| {
            is_still_off(node, first, now)
                && self.world.node_entry(node).is_some_and(|entry| {
                    let address = format!("{}:{}", entry.ip, entry.port);
                    complaint.split_whitespace().any(|word| word.trim_end_matches(':') == address)
                })
        })
    }
}
