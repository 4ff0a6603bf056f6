//! The format of a result's link: the line `result 1`, then a [`Record`] as JSON, packed as every link is.

use serde::{Deserialize, Serialize};
use vitrine_core::sim::scenario::{LinkError, text_from_link, text_to_link};
use vitrine_protocol::teach::Heading;

/// The version of the format. It changes when an older link would be read in another way.
const VERSION: &str = "1";
const FIRST_WORD: &str = "result ";
const DAMAGED: &str =
    "This link is incomplete or was changed, so it proves nothing. Ask for the whole link again.";

/// Something that happened in a lesson. Steps, tasks and answers count from 0.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Move {
    /// An action on the world, as its line.
    Act(String),
    /// A step begins, or begins again.
    Begin(usize),
    /// The page does the rest of the present step, or a part of it.
    ByPage,
    /// The button of a line was pressed.
    Press(usize),
    /// A line was typed that the actions do not show: `blackout`, or a line about time.
    Line(String),
    /// A task, and the answer that was chosen.
    Answer(usize, u32),
    /// A step, a task and an answer in an earlier world of the same lesson.
    Tried(usize, usize, u32),
    /// The learner asked to start this step again.
    Restart(usize),
    /// The learner went back in time, and the run went on in another way.
    Rewound,
    /// The judge saw a change here. Some states last for an instant only, so the replay looks here too.
    Look,
}

/// A move, after so many steps of the world (events and actions) and at this virtual microsecond.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry(pub u64, pub u64, pub Move);

/// All that a link holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub heading: Heading,
    /// The hash of the engine that recorded it.
    pub engine: u64,
    /// The seed of the learner's own cluster, if the lesson played there.
    pub own_seed: Option<u64>,
    pub entries: Vec<Entry>,
}

impl Record {
    /// # Errors
    /// It is too long for a link.
    pub fn to_link(&self) -> Result<String, String> {
        let json = serde_json::to_string(self).map_err(|error| error.to_string())?;
        text_to_link(&format!("{FIRST_WORD}{VERSION}\n{json}"))
            .map_err(|_| "The text of this lesson and your actions are too long for a link.".to_owned())
    }

    /// # Errors
    /// Why the link cannot be read, in sentences.
    pub fn from_link(link: &str) -> Result<Record, String> {
        let other_version = || {
            "Another version of Vitrine made this link, or it was changed. Open it on the site where it was made."
                .to_owned()
        };
        let text = text_from_link(link).map_err(|error| match error {
            LinkError::Version { .. } => other_version(),
            _ => DAMAGED.to_owned(),
        })?;
        match text.strip_prefix(FIRST_WORD).and_then(|rest| rest.split_once('\n')) {
            Some((VERSION, json)) => serde_json::from_str(json).map_err(|_| DAMAGED.to_owned()),
            Some(_) => Err(other_version()),
            None => Err("This link holds no result.".into()),
        }
    }
}
