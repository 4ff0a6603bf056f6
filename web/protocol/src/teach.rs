//! What the page and the worker say to each other about handouts and results (docs/TEACHING.md).

use crate::TermEntry;
use crate::lesson::TaskState;
use crate::model::Cluster;
use crate::questions::AnyQuestion;
use serde::{Deserialize, Serialize};

/// What the page asks. None of it changes the world that is shown. The answers are [`super::Answer::ToQuestion`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Teach {
    /// The [`Heading`] of a result, without playing it.
    Heading { link: String },
    /// Plays a lesson's text in a world of its own. Gives [`Played`].
    Handout { text: String },
    /// A question of a panel, for the world of one of the handout's pictures.
    AskPicture { picture: usize, question: AnyQuestion },
    /// The handout is closed, so its worlds can go.
    CloseHandout,
    /// The link to the result of the open lesson, as a string.
    Result(Heading),
    /// Plays the link of a result. Gives a [`Verdict`].
    Judge { link: String },
}

/// A lesson that was played as its text says.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Played {
    /// The steps that were done.
    pub steps: Vec<PlayedStep>,
    /// In order of time.
    pub pictures: Vec<Picture>,
    /// Why the other steps were not done; empty if all were.
    pub failed: String,
}

/// A step that was done.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlayedStep {
    pub tasks: Vec<TaskState>,
    /// The picture that gives no answer away: at the first question, at the start of a challenge, or else at the end.
    pub picture: usize,
    /// The picture at the end, if something was done since the other one.
    pub outcome: Option<usize>,
}

/// What the stage needs to draw one instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Picture {
    pub step: usize,
    pub now_us: u64,
    pub cluster: Cluster,
    /// What the terminals have printed since the picture before, by tab.
    pub printed: Vec<(u16, Vec<TermEntry>)>,
}

/// What a result says about itself. Playing proves none of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heading {
    /// What the learner typed as a name; may be empty.
    pub learner: String,
    /// The name of the lesson's file on the site, if it has one.
    pub file: Option<String>,
    /// The browser's language, such as `de`. It chooses a translation.
    pub language: String,
    /// The lesson's Markdown.
    pub text: String,
}

/// What the judge found by playing a result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    pub heading: Heading,
    /// One for each step of the lesson.
    pub steps: Vec<StepVerdict>,
    /// Whether it was played in the learner's own cluster, as the welcome is.
    pub own: bool,
    /// Whether the learner went back in time and acted there.
    pub rewound: bool,
    /// Whether another version of the engine recorded it.
    pub other_engine: bool,
    /// Whether playing stopped early, because the world did not do what the link says.
    pub differs: bool,
    /// The link to the run as a shared run; none if it is too long for one.
    pub run: Option<String>,
}

/// What the judge found about one step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepVerdict {
    pub outcome: Outcome,
    pub actions: u32,
    /// How many of its questions the learner answered right at the first try.
    pub right_at_once: usize,
    /// Whether a line of its hint has run.
    pub hinted: bool,
    pub restarts: usize,
}

/// How a step ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Passed,
    /// The page did it, or a part of it: on the way to a later step, or for a clicker.
    ByPage,
    /// It was begun. This is what is missing.
    Open(String),
    /// It was not begun.
    #[default]
    Skipped,
}
