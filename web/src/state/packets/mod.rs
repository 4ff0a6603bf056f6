//! Packets that are drawn on the stage, one by one or as the weight of lines.

pub mod marks;

use crate::shared::snapshot::Shared;
use marks::{Mark, Marks};
use vitrine_protocol::model::{Frame, Traffic};

#[derive(Default)]
pub struct Packets {
    marks: Marks,
    /// The marks as they are drawn.
    pub drawn: Shared<Vec<Mark>>,
    pub traffic: Shared<Vec<Traffic>>,
}

impl Packets {
    /// Another world begins.
    pub fn begin(&mut self) {
        self.marks.clear();
        self.drawn = Shared::default();
    }

    /// Takes in a frame; `moved` says whether virtual time moved, and `dt_ms` of wall time passed since the last one.
    pub fn apply(&mut self, frame: &mut Frame, moved: bool, dt_ms: f64) {
        if frame.tape_reset {
            self.marks.clear();
        }
        self.marks.advance(frame, moved, dt_ms);
        let marks = self.marks.list();
        // An empty list stays the same one, so that nothing is drawn anew for it.
        if !marks.is_empty() || !self.drawn.is_empty() {
            self.drawn = Shared::new(marks);
        }
        if !frame.traffic.is_empty() || !self.traffic.is_empty() {
            self.traffic = Shared::new(std::mem::take(&mut frame.traffic));
        }
    }
}
