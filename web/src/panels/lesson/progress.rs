//! What this browser remembers of lessons: which were done, with how few actions, and where this tab is in one.

use crate::shell::{browser, preferences};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Where what was done is remembered, and in this tab the lesson that is open.
const DONE: &str = "lessons";
const OPEN: &str = "vitrine.lesson";

/// A lesson that was done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishedLesson {
    /// The fewest actions that it took; counted for challenges.
    pub fewest: u32,
}

/// All lessons of the course that were done, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress(pub BTreeMap<String, FinishedLesson>);

impl Progress {
    pub fn remembered() -> Progress {
        preferences::remembered(DONE).and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
    }

    /// A lesson was done with so many actions.
    pub fn note(&mut self, name: &str, actions: u32) {
        let done = self.0.entry(name.to_owned()).or_insert(FinishedLesson { fewest: actions });
        done.fewest = done.fewest.min(actions);
        if let Ok(text) = serde_json::to_string(self) {
            preferences::remember(DONE, &text);
        }
    }
}

/// The lesson that is open in this tab, for when its page is loaded again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InThisTab {
    /// The name or path of its file; none for a text from elsewhere.
    pub name: Option<String>,
    /// The text, if it has no file.
    pub text: Option<String>,
    pub step: usize,
    /// Whether it plays in the visitor's own cluster.
    pub own: bool,
}

impl InThisTab {
    pub fn remembered() -> Option<InThisTab> {
        let storage = browser::window().session_storage().ok().flatten()?;
        serde_json::from_str(&storage.get_item(OPEN).ok().flatten()?).ok()
    }

    /// Remembers it until the tab is closed, or that there is none.
    pub fn remember(open: Option<&InThisTab>) {
        let Ok(Some(storage)) = browser::window().session_storage() else { return };
        let _ = match open.and_then(|open| serde_json::to_string(open).ok()) {
            Some(text) => storage.set_item(OPEN, &text),
            None => storage.remove_item(OPEN),
        };
    }
}
