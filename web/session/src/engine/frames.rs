//! What the page is told with each frame: only what changed since the last one.

use super::Engine;
use crate::memory::Memory;
use vitrine_core::sim::fault::{Action, ActionRecord};
use vitrine_protocol::FromWorker;
use vitrine_protocol::model::crowd;
use vitrine_protocol::model::{Cluster, Frame, Phase, TapeItem, Time};

/// While time goes on, the nodes are looked at again after this, in milliseconds: under load numbers change with every event, and
/// nobody reads them sixty times a second.
const REFRESH_MS: f64 = 100.0;
/// The same of a crowd of nodes: it takes some milliseconds to look at.
const CROWD_REFRESH_MS: f64 = 300.0;

/// What every frame says of time.
#[derive(PartialEq)]
struct FrameClock {
    now_us: u64,
    playing: bool,
    going: bool,
    speed: f64,
    phase: Phase,
    /// How many actions and events there were, if there is code. It can stop or print while nothing else changes.
    code: Option<(usize, u64)>,
}

/// The state of the world when the nodes were looked at last.
#[derive(Clone, Copy)]
struct Refresh {
    wall_ms: f64,
    events: u64,
    now_us: u64,
    /// What was done until then: actions, travels, and the end of the start.
    done: (usize, u64, bool),
}

/// What the page knows.
#[derive(Default)]
pub(super) struct Sent {
    cluster: Option<Cluster>,
    /// How many actions the run had at that cluster.
    actions: usize,
    /// Whether it was last told of other nodes than the world began with.
    has_other_nodes: bool,
    clock: Option<FrameClock>,
    time: Option<Time>,
    refresh: Option<Refresh>,
    /// The last record of the trace whose packet the page was told of.
    pub(super) last_record: u64,
    /// Whether the page's tape begins anew with the next frame.
    pub(super) tape_reset: bool,
    /// How many items of the tape the page has.
    tape_len: usize,
}

impl Sent {
    /// The world is at another instant: the tape begins anew, and the nodes are told of again.
    pub fn travelled(&mut self, last_record: u64) {
        (self.tape_reset, self.tape_len, self.cluster) = (true, 0, None);
        self.last_record = last_record;
    }
}

impl Engine {
    /// Nothing is known any more of what the page was told: it showed another world meanwhile.
    pub fn show_all(&mut self) {
        let last_record = self.sent.last_record;
        self.sent = Sent { last_record, tape_reset: true, ..Sent::default() };
    }

    /// What changed since the last frame, if anything did.
    pub fn frame(&mut self) -> Option<Frame> {
        // Where time is held, what was done may have changed what a lesson waits for.
        self.look_at_lesson();
        let time = self.time_view();
        let cluster = self.refresh_due(time.travels).then(|| Memory::cluster(self.time.world()));
        let tape = self.new_on_tape();
        let (messages, dropped, traffic) = self.packets();
        let world = self.time.world();
        let clock = FrameClock {
            now_us: self.now_us(),
            playing: self.pace.playing,
            going: self.fast_forward.is_some(),
            speed: self.pace.speed,
            phase: self.phase(),
            code: (!world.apps().is_empty()).then(|| (world.actions().len(), world.events())),
        };
        let cluster = cluster.filter(|cluster| self.sent.cluster.as_ref() != Some(cluster));
        let same_time = self.sent.time.as_ref() == Some(&time);
        let same_clock = self.sent.clock.as_ref() == Some(&clock);
        if same_time && same_clock && cluster.is_none() && tape.is_empty() && messages.is_empty() {
            return None;
        }
        if let Some(cluster) = &cluster {
            self.tell_of_nodes();
            self.sent.cluster = Some(cluster.clone());
        }
        let frame = Frame {
            now_us: clock.now_us,
            playing: clock.playing,
            going: clock.going,
            speed: clock.speed,
            phase: clock.phase.clone(),
            cluster,
            messages,
            dropped,
            traffic,
            tape_reset: std::mem::take(&mut self.sent.tape_reset),
            tape,
            time: (!same_time).then(|| time.clone()),
            steps: self.time.world().events(),
        };
        (self.sent.clock, self.sent.time) = (Some(clock), Some(time));
        Some(frame)
    }

    /// Sends the nodes' configurations again if there are other nodes than the page was told of.
    fn tell_of_nodes(&mut self) {
        let world = self.time.world();
        let seen = std::mem::replace(&mut self.sent.actions, world.actions().len());
        let changes_nodes = |record: &ActionRecord| {
            matches!(record.action, Action::AddNode { .. } | Action::RemoveNode { .. })
        };
        let are_other = match self.sent.cluster {
            Some(_) => world.actions().iter_from(seen).any(changes_nodes),
            None => world.has_other_nodes() || self.sent.has_other_nodes,
        };
        if are_other {
            self.sent.has_other_nodes = world.has_other_nodes();
            self.out.push(FromWorker::Nodes(self.boot_nodes()));
        }
    }

    /// What happened since the last frame, as the tape shows it.
    fn new_on_tape(&mut self) -> Vec<TapeItem> {
        let memory = Memory::of(self.time.world());
        let known = std::mem::replace(&mut self.sent.tape_len, memory.tape_len());
        memory.tape_after(known).cloned().collect()
    }

    /// Whether the nodes are to be looked at for this frame: now and then while time goes on, always while it is held, and at once when
    /// something was done. A crowd, which takes longest, waits for its turn while time goes on.
    fn refresh_due(&mut self, travels: u64) -> bool {
        let world = self.time.world();
        let many = crowd(world.setup().nodes.len());
        let now = Refresh {
            wall_ms: self.pace.last_wall_ms.unwrap_or(0.0),
            events: world.events(),
            now_us: world.now_us(),
            done: (world.actions().len(), travels, self.starting()),
        };
        let due = self.sent.cluster.is_none()
            || self.sent.refresh.is_none_or(|last| {
                let waited = now.wall_ms - last.wall_ms >= if many { CROWD_REFRESH_MS } else { REFRESH_MS };
                let changed = (last.events, last.now_us, last.done) != (now.events, now.now_us, now.done);
                changed && (waited || !self.pace.playing || (!many && last.done != now.done))
            });
        if due {
            self.sent.refresh = Some(now);
        }
        due
    }
}
