//! How fast virtual time goes on: in slices of real time, at the speed that the visitor chose.

use super::Engine;
use super::lesson::LOOK_US as LESSON_LOOK_US;
use crate::code::until_stalled;
use crate::device;

/// How many events happen between two looks at the clock, if nothing waits for each of them.
pub(super) const EVENTS_PER_LOOK: u64 = 64;
/// Wall time that is made up for at the most, in milliseconds: after a longer gap (a sleeping laptop) time just goes on.
const CATCH_UP_MS: f64 = 100.0;
/// How often the memory for the past is set anew, in virtual microseconds.
const LIMIT_PERIOD_US: u64 = 10_000_000;

pub(super) struct Pace {
    pub playing: bool,
    /// In times of real time.
    pub speed: f64,
    /// Where virtual time should be, with fractions.
    pub target_us: f64,
    /// When the last slice began, on the worker's clock.
    pub last_wall_ms: Option<f64>,
    /// When the memory for the past was last set, in virtual microseconds.
    limited_us: u64,
}

impl Pace {
    pub fn new(now_us: u64) -> Pace {
        Pace { playing: true, speed: 1.0, target_us: now_us as f64, last_wall_ms: None, limited_us: now_us }
    }

    /// Wall time has passed: virtual time should have gone on by `dt_ms` at the speed.
    fn pass(&mut self, dt_ms: f64, now_us: u64) {
        // A machine that cannot keep up falls behind for good, instead of more and more.
        let lead_max_us = CATCH_UP_MS * 1000.0 * self.speed;
        self.target_us = (self.target_us + dt_ms * 1000.0 * self.speed).min(now_us as f64 + lead_max_us);
    }
}

impl Engine {
    pub fn play(&mut self, playing: bool) {
        let instead = if playing { "Interrupted by play." } else { "Interrupted by pause." };
        self.end_fast_forward(Err(instead.into()));
        if playing {
            self.begin.waiting = false;
        }
        (self.pace.playing, self.pending.paused_by_page) = (playing, false);
        self.pace.target_us = self.now_us() as f64;
    }

    pub(super) fn step(&mut self) {
        self.play(false);
        self.begin.waiting = false;
        if self.plays() {
            self.pass(u64::MAX, 1);
        } else {
            self.time.step();
        }
        self.after_events();
    }

    pub(super) fn set_speed(&mut self, times: f64) {
        if times.is_finite() {
            self.pace.speed = times.clamp(0.001, 1000.0);
            self.pace.target_us = self.now_us() as f64;
            self.choose_records();
        }
    }

    /// How many events happen between two looks at the clock and at what came in. A script waits for every single
    /// reply: one that came in the middle of a slice must not be seen at its end, where time may be held.
    pub(super) fn events_per_look(&self) -> u64 {
        if self.scripts.busy() { 1 } else { EVENTS_PER_LOOK }
    }

    /// What the past may take depends on the files and the nodes, which grow.
    fn limit_past(&mut self) {
        if self.now_us().abs_diff(self.pace.limited_us) >= LIMIT_PERIOD_US {
            self.pace.limited_us = self.now_us();
            let limits = if self.travels() > 0 { device::limits_after_travel } else { device::limits };
            self.time.limit_checkpoints(limits(self.world()).checkpoints_len_max);
        }
    }

    /// Lets time go on for up to `budget_ms` of wall time. Gives whether there is more to do at once.
    pub fn advance(&mut self, clock_ms: &dyn Fn() -> f64, budget_ms: f64) -> bool {
        self.follow_cover();
        self.limit_past();
        self.choose_records();
        let start_ms = clock_ms();
        let last_ms = self.pace.last_wall_ms.replace(start_ms);
        if self.pace.playing && !self.starting() && self.fast_forward.is_none() {
            let dt_ms = last_ms.map_or(0.0, |last| (start_ms - last).clamp(0.0, CATCH_UP_MS));
            self.pace.pass(dt_ms, self.now_us());
        }
        let more = loop {
            let Some(reached) = self.go_on() else { break false };
            self.after_events();
            if reached {
                // No event is left: every process has ended, so nothing more can come of the start.
                if self.starting() && !self.begin.waiting && self.fast_forward.is_none() {
                    self.started();
                }
                break false;
            }
            if clock_ms() - start_ms >= budget_ms {
                break true;
            }
        };
        self.note_lesson_start();
        self.resume_for_scripts(start_ms);
        let has_time = || clock_ms() - start_ms < 2.0 * budget_ms;
        let covers =
            until_stalled(&|| clock_ms() - start_ms < budget_ms, |has_time| self.work_on_cover(has_time));
        let foresees = self.foresee_lesson(&has_time);
        let plays = until_stalled(&has_time, |has_time| self.play_jobs(has_time));
        let teaches = until_stalled(&has_time, |has_time| self.play_for_teacher(has_time));
        covers || foresees || plays || teaches || more
    }

    /// Some events, as far as time may go now. Gives whether it has gone as far; nothing while time is held.
    fn go_on(&mut self) -> Option<bool> {
        // Also while time is held, so that the answer is there for a single step.
        if self.world().waits_for_app() {
            return None;
        }
        if self.fast_forward.is_some() {
            return Some(self.go_on_fast());
        }
        if self.lesson_walks() {
            // A lesson on its way looks at its checks as often as one that a learner does.
            self.pass(self.now_us() + LESSON_LOOK_US, self.events_per_look());
            return Some(false);
        }
        let until_us = match () {
            () if self.begin.waiting => return None,
            () if self.starting() || self.prepares_lesson() => u64::MAX,
            () if self.pace.playing => self.pace.target_us as u64,
            () => return None,
        };
        Some(self.pass(until_us, self.events_per_look()).reached)
    }
}
