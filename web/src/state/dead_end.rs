//! A link or lesson that cannot be opened.

use crate::shared::sentence::sentence;

/// What cannot be opened, with the reason.
#[derive(Clone, Debug, PartialEq)]
pub enum DeadEnd {
    Link(String),
    Lesson(String),
}

impl DeadEnd {
    pub fn heading(&self) -> &'static str {
        match self {
            DeadEnd::Link(_) => "This link cannot be opened",
            DeadEnd::Lesson(_) => "This lesson cannot be opened",
        }
    }

    /// The reason as a sentence.
    pub fn reason(&self) -> String {
        match self {
            DeadEnd::Lesson(why) => why.clone(),
            DeadEnd::Link(why) => sentence(why),
        }
    }
}
