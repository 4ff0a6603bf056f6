//! Virtual time as the page shows it, and the beat by which panels ask again.

use vitrine_protocol::model::Frame;

/// How often panels ask again, in milliseconds.
const BEAT_MS: f64 = 200.0;
/// The same during a fast-forward, which every answer delays.
const BEAT_GOING_MS: f64 = 500.0;
/// By how many beats the count goes on with a frame of held time: no panel passes over as many, and there may be no next frame that
/// would show what was done.
const HELD_BEATS: u64 = 8;

pub struct Clock {
    pub now_us: u64,
    pub playing: bool,
    /// Whether time is on its way to something, as fast as it can.
    pub going: bool,
    /// In times of real time.
    pub speed: f64,
    /// Counts a few times a second while frames come; panels ask again when it changes.
    pub beat: u64,
    beat_at_ms: f64,
}

impl Default for Clock {
    fn default() -> Clock {
        Clock { now_us: 0, playing: true, going: false, speed: 1.0, beat: 0, beat_at_ms: 0.0 }
    }
}

impl Clock {
    /// Another world begins at this instant.
    pub fn begin(&mut self, start_us: u64) {
        self.now_us = start_us;
        self.beat += 1;
    }

    /// Takes in a frame and says whether time moved since the last one.
    pub fn apply(&mut self, frame: &Frame, wall_ms: f64) -> bool {
        let moved = frame.now_us != self.now_us;
        (self.now_us, self.playing, self.going) = (frame.now_us, frame.playing, frame.going);
        self.speed = frame.speed;
        let held = frame.tape_reset || !self.runs();
        if held || wall_ms - self.beat_at_ms >= if frame.going { BEAT_GOING_MS } else { BEAT_MS } {
            self.beat += if held { HELD_BEATS } else { 1 };
            self.beat_at_ms = wall_ms;
        }
        moved
    }

    /// Whether time goes on, at its speed or as fast as it can.
    pub fn runs(&self) -> bool {
        self.playing || self.going
    }

    /// The engine is gone, and time with it.
    pub fn stop(&mut self) {
        (self.playing, self.going) = (false, false);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_session::engine::Engine;

    #[test]
    fn panels_do_not_ask_with_every_frame_of_a_fast_forward_but_do_at_its_end() {
        let mut frame = Engine::new(1).unwrap().frame().unwrap();
        (frame.playing, frame.going, frame.tape_reset) = (false, true, false);
        let mut clock = Clock::default();
        for n in 1..=60 {
            clock.apply(&frame, f64::from(n) * 20.0);
        }
        assert_eq!(clock.beat, 2);
        frame.going = false;
        clock.apply(&frame, 1201.0);
        assert_eq!(clock.beat, 2 + HELD_BEATS);
    }
}
