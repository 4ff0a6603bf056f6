//! How long the learner has to wait: a copy of the world runs ahead until the awaited checks hold.

use super::step::StepRun;
use crate::engine::pace::EVENTS_PER_LOOK;
use vitrine_core::sim::timeline::Timeline;
use vitrine_core::sim::world::World;
use vitrine_protocol::lesson::Waiting;

/// How often the copy's checks are looked at, in virtual microseconds.
const LOOK_US: u64 = 100_000;
/// The copy gives up after so many events, or so many virtual microseconds.
const EVENTS_MAX: u64 = 200_000;
const AHEAD_US_MAX: u64 = 600_000_000;

/// A look ahead from the instant at which a wait began.
pub(super) struct Forecast {
    /// See [`basis`].
    basis: (usize, usize, u64),
    since_us: u64,
    events_before: u64,
    /// The world and the step that run ahead, until they have arrived or given up.
    copy: Option<Box<(World, StepRun)>>,
    /// When the last check was ticked in the copy, in virtual microseconds.
    held_us: Option<u64>,
}

/// What makes a forecast void when it changes: the step, the number of actions, and the number of travels in time.
fn basis(step: &StepRun, time: &Timeline) -> (usize, usize, u64) {
    (step.number, time.world().actions().len(), time.travels())
}

impl Forecast {
    pub fn new(step: &StepRun, time: &Timeline) -> Forecast {
        let world = time.world();
        Forecast {
            basis: basis(step, time),
            since_us: world.now_us(),
            events_before: world.events(),
            copy: Some(Box::new((world.clone(), step.clone()))),
            held_us: None,
        }
    }

    pub fn is_valid(&self, step: &StepRun, time: &Timeline) -> bool {
        self.basis == basis(step, time)
    }

    /// Runs ahead for as long as there is time. Gives whether there is more to do.
    pub fn go_on(&mut self, has_time: &dyn Fn() -> bool) -> bool {
        while let Some((world, step)) = self.copy.as_deref_mut().filter(|_| has_time()) {
            let awaited = step.waits_for();
            let until_us = (world.now_us() / LOOK_US + 1) * LOOK_US;
            if world.run_until_or_events(until_us, EVENTS_PER_LOOK).reached {
                step.look(world);
            }
            if step.waits_for() != awaited {
                self.held_us = Some(world.now_us());
            }
            let too_far =
                world.events() > self.events_before + EVENTS_MAX || until_us > self.since_us + AHEAD_US_MAX;
            if too_far || !step.needs_only_time() {
                self.copy = None;
            }
        }
        self.goes_on()
    }

    /// Whether the copy still runs ahead.
    pub fn goes_on(&self) -> bool {
        self.copy.is_some()
    }

    /// The wait as it was foreseen, if it was and its end is still ahead.
    pub fn waiting(&self, now_us: u64) -> Option<Waiting> {
        let until_us = self.held_us.filter(|held_us| self.copy.is_none() && now_us <= *held_us)?;
        Some(Waiting { since_us: self.since_us, until_us, foreseen: true })
    }
}
