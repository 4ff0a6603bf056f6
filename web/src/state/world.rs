//! The cluster as the worker told it last.

use crate::shared::snapshot::Shared;
use vitrine_protocol::model::{Boot, Cluster, Frame, Phase, SLOTS};

pub struct WorldState {
    pub phase: Phase,
    /// How the world began; none until it has.
    pub boot: Option<Shared<Boot>>,
    /// The same with the nodes that were added since.
    pub boot_now: Option<Shared<Boot>>,
    pub cluster: Shared<Cluster>,
    /// The cluster as it was when its nodes, roles, zones or faults changed last: for what needs no more, so that it is not drawn anew with
    /// every frame. Its numbers, slots and beliefs can be old.
    pub roster: Shared<Cluster>,
    /// Whether the cluster served all slots once since the page was opened.
    was_ready: bool,
}

impl Default for WorldState {
    fn default() -> WorldState {
        WorldState {
            phase: Phase::Starting { what: "Loading the engine".into() },
            boot: None,
            boot_now: None,
            cluster: Shared::default(),
            roster: Shared::default(),
            was_ready: false,
        }
    }
}

impl WorldState {
    pub fn apply(&mut self, frame: &mut Frame) {
        self.phase = frame.phase.clone();
        let Some(cluster) = frame.cluster.take() else { return };
        self.cluster = Shared::new(cluster);
        if self.roster.differs_structurally(&self.cluster) {
            self.roster = self.cluster.clone();
        }
    }

    /// Whether the cluster serves all slots for the first time since the page was opened.
    pub fn just_ready(&mut self) -> bool {
        let ready = self.phase == Phase::Live && self.cluster.ok && self.cluster.slots_ok == SLOTS;
        ready && !std::mem::replace(&mut self.was_ready, true)
    }
}
