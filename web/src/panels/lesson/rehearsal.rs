//! Validates a lesson: the worker runs it in a separate simulation, and the page checks that its images
//! exist.

use super::words::Writer;
use crate::browser::fetch;
use crate::state::act::Act;
use crate::state::asking::ask;
use crate::state::lessons::LessonText;
use std::cell::Cell;
use std::rc::Rc;
use vitrine_protocol::lesson::feedback::Feedback;
use vitrine_protocol::lesson::mistakes::{is_elsewhere, pictures};
use vitrine_protocol::{Answer, ToEngine};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

/// The maximum number of a lesson's images whose existence is checked.
const PICTURES_MAX: usize = 50;

/// Returns the messages in the worker's response, or in its error.
fn messages(answer: Result<Answer, String>) -> Vec<Feedback> {
    match answer {
        Ok(Answer::Review(review)) => review.into_messages(),
        Ok(_) => Vec::new(),
        Err(why) => why.lines().map(Feedback::general).collect(),
    }
}

/// Returns an error message for each local image that this site does not have.
#[hook]
fn use_missing_pictures(lesson: &LessonText, act: &Callback<Act>) -> Vec<Feedback> {
    let missing = use_state_eq(Vec::new);
    let writer = Writer::new(lesson.source.name(), act);
    let local_pictures =
        pictures(&lesson.text).into_iter().filter(|(_, from)| !is_elsewhere(from)).take(PICTURES_MAX);
    let wanted: Vec<(u32, String)> =
        local_pictures.map(|(line, from)| (line, writer.path_of(&from))).collect();

    let set_missing = missing.setter();
    use_effect_with(wanted, move |wanted| {
        let wanted = wanted.clone();
        let is_outdated = Rc::new(Cell::new(false));
        let outdated_flag = is_outdated.clone();
        spawn_local(async move {
            let mut found = Vec::new();
            for (line, path) in wanted {
                if fetch::text(&path).await == Ok(None) {
                    let text =
                        format!("this site has no image {path}. Put the file there, or correct its name.");
                    found.push(Feedback::at(line, text));
                }
            }
            if !is_outdated.get() {
                set_missing.set(found);
            }
        });
        move || outdated_flag.set(true)
    });
    (*missing).clone()
}

/// Returns a lesson's errors with their line numbers, or `None` while it runs. Without `may_ask`, the run
/// stops at code that the user has not approved.
#[hook]
pub fn use_rehearsal(lesson: &LessonText, may_ask: bool, act: &Callback<Act>) -> Option<Vec<Feedback>> {
    let findings = use_state(|| None::<(LessonText, Vec<Feedback>)>);
    let missing = use_missing_pictures(lesson, act);

    let act = act.clone();
    let set_findings = findings.setter();
    use_effect_with(lesson.clone(), move |lesson| {
        let (lesson, text) = (lesson.clone(), lesson.text.to_string());
        ask(
            &act,
            move |id| ToEngine::Rehearse { id, text, may_ask },
            move |answer| set_findings.set(Some((lesson, messages(answer)))),
        );
    });

    let (_, found) = findings.as_ref().filter(|(checked, _)| checked == lesson)?;
    Some(found.iter().cloned().chain(missing).collect())
}

/// The state of testing the current text at a learner's pace.
#[derive(Clone, PartialEq)]
pub enum Paces {
    NotTried,
    Trying,
    /// Finished, with these findings.
    Tried(Vec<Feedback>),
}

/// Returns the state of the pace test, and a handler that starts it.
#[hook]
pub fn use_paces(lesson: &LessonText, act: &Callback<Act>) -> (Paces, Callback<MouseEvent>) {
    let tried = use_state(|| None::<(LessonText, Paces)>);
    let paces =
        tried.as_ref().filter(|(text, _)| text == lesson).map_or(Paces::NotTried, |(_, paces)| paces.clone());

    let lesson = lesson.clone();
    let act = act.clone();
    let is_running = paces == Paces::Trying;
    let start = Callback::from(move |_| {
        if is_running {
            return;
        }
        let (lesson, text, result) = (lesson.clone(), lesson.text.to_string(), tried.setter());
        result.set(Some((lesson.clone(), Paces::Trying)));
        let show = move |answer| result.set(Some((lesson, Paces::Tried(messages(answer)))));
        ask(&act, move |id| ToEngine::TryLesson { id, text }, show);
    });
    (paces, start)
}
