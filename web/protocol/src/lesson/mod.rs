//! What the page and the worker say to each other about a lesson. Both have its text, and mean the same step and task by a number.

pub mod course;
pub mod markdown;
pub mod mistakes;
pub mod next;
pub mod obstacles;
pub mod sentences;
pub mod text;

use serde::{Deserialize, Serialize};

/// How much of an answer stands under its line, in characters.
pub const SAID_LEN_MAX: usize = 300;

/// What the learner does in the lesson that is open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Learn {
    /// Runs a line of the present step.
    Run {
        /// Which of its tasks.
        task: u32,
    },
    /// Chooses an answer.
    Answer {
        /// Which of the step's tasks the question is.
        task: u32,
        /// The answer's number, from 0.
        answer: u32,
    },
    /// The next step begins, in the world as it is.
    Next,
    /// Time passes as fast as it can until the wait is over.
    Skip,
    /// A clicker does the next thing, so the present step is not the learner's work.
    Clicker,
    /// The text was changed; the world and the present step stay.
    Rewrite {
        /// The new text.
        text: String,
    },
    /// Back to the beginning of a step that was reached, or on to another as if all before it had been done.
    Restart {
        /// The step's number, from 0.
        step: u32,
    },
}

/// How far a lesson is. It is judged by the world alone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LessonState {
    /// The present step, from 0.
    pub step: u32,
    /// The world is being prepared: what happens before the step is played as fast as possible.
    pub preparing: bool,
    /// Why the world could not be prepared; empty if it could.
    pub failed: String,
    /// What became of each task of the step.
    pub tasks: Vec<TaskState>,
    /// The question that is open: time stands still until it is answered.
    pub question: Option<u32>,
    /// The answers to that question that were tried and are wrong.
    pub struck: Vec<u32>,
    /// Whether a line is under way: its reply has not come, or it lets time pass.
    pub busy: bool,
    /// Whether it is still being worked out if time alone makes the awaited check hold.
    pub foresees: bool,
    /// How long the awaited check takes, if a check is awaited.
    pub waiting: Option<Waiting>,
    /// Whether everything of the step is done.
    pub done: bool,
    /// Whether time stands still until the next line is run.
    pub held: bool,
    /// Why the last thing that was typed did not count; empty if there is nothing to say.
    pub remark: String,
    /// Why the check that is waited for does not hold, if its time has passed or the reply is wrong.
    pub late: String,
    /// How many things the learner did since the lesson began.
    pub actions: u32,
    /// Whether it plays in the visitor's own cluster.
    pub own: bool,
}

/// A wait, in virtual microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waiting {
    pub since_us: u64,
    pub until_us: u64,
    /// Whether a copy of the world has shown that it ends then. Otherwise the check is late from then on.
    pub foreseen: bool,
}

/// What became of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskState {
    /// A line, with what was answered to it last; empty if nothing was.
    Line {
        /// Whether it was run in this step.
        run: bool,
        /// The answer, as the terminal prints it.
        said: String,
        /// Whether that is an error.
        error: bool,
        /// The line with the addresses and ids that it names; empty if it names none.
        expanded: String,
    },
    /// A check, and whether it has held.
    Check(bool),
    Question {
        /// The answer that was chosen.
        chosen: Option<u32>,
        /// The right one, once it can be told.
        right: Option<u32>,
    },
}

impl TaskState {
    /// Whether it is a check that has not held, or a question without an answer.
    pub fn is_open(&self) -> bool {
        matches!(self, TaskState::Check(false) | TaskState::Question { chosen: None, .. })
    }
}
