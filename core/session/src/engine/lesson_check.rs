//! Checks a lesson without a page or a JavaScript runner, with the two jobs that the lesson editor runs.

use super::Engine;
use crate::code;
use std::cell::Cell;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::scenario::Command;
use vitrine_protocol::lesson::text::Lesson;
use vitrine_protocol::{Answer, FromWorker};

/// The number of event batches in one poll.
const BATCHES_PER_POLL: u32 = 16;

/// The result of a lesson check.
pub enum LessonVerdict {
    /// The problems, each with its line. If there are none, the lesson passed.
    Checked(Vec<String>),
    /// The text has no mistakes, but the lesson runs JavaScript and could not be played.
    NeedsJavaScript,
}

/// A running lesson check: the lesson is played as written, and then by simulated learners.
pub struct LessonCheck {
    engine: Box<Engine>,
    /// The lesson, until the simulated learners start.
    text: Option<String>,
    has_code: bool,
}

fn has_code(lesson: &Lesson) -> bool {
    lesson
        .commands()
        .any(|it| matches!(it.op(), Some(Op::StartApp { .. })) || matches!(it, Command::CodeAgain { .. }))
}

impl LessonCheck {
    /// Starts checking the text of a lesson.
    ///
    /// # Errors
    /// The engine cannot be created.
    pub fn new(text: &str) -> Result<LessonCheck, String> {
        let mut engine = Box::new(Engine::new(1)?);
        engine.rehearse(0, text, true);
        let has_code = Lesson::parse(text).is_ok_and(|lesson| has_code(&lesson));
        Ok(LessonCheck { engine, text: Some(text.to_owned()), has_code })
    }

    /// Runs a few batches of events. Returns the result once the check has finished.
    pub fn poll(&mut self) -> Option<LessonVerdict> {
        let answer = self.engine.take_out().into_iter().find_map(|message| match message {
            FromWorker::Answer { result: Ok(Answer::Text(text)) | Err(text), .. } => Some(text),
            _ => None,
        });
        if let Some(problems) = answer {
            let Some(text) = self.text.take().filter(|_| problems.is_empty()) else {
                return Some(LessonVerdict::Checked(problems.lines().map(str::to_owned).collect()));
            };
            self.engine.try_lesson(0, &text);
        }
        let left = Cell::new(BATCHES_PER_POLL);
        let has_time = || left.replace(left.get().saturating_sub(1)) > 0;
        let needs_runner = self.has_code || code::would_ask(|| _ = self.engine.poll_jobs(&has_time));
        needs_runner.then_some(LessonVerdict::NeedsJavaScript)
    }
}
