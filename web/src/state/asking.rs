//! How a panel keeps asking the engine something: again on every beat of the page, never twice at once, with the last answer shown.
use super::act::{Act, Done, Make, Once};
use std::rc::Rc;
use vitrine_protocol::questions::{Question, answer_of};
use vitrine_protocol::{Answer, ToEngine, ToWorker};
use yew::prelude::*;

/// The beats of the page between two questions that cost the engine thousands of commands.
pub const SLOWLY: u64 = 4;

/// What was answered last, or why there is no answer; nothing before the first.
pub type Told<A> = Option<Rc<Result<A, String>>>;

/// Asks once; the answer goes to `done`.
pub fn ask_once<Q: Question>(
    act: &Callback<Act>,
    question: Q,
    done: impl FnOnce(Result<Q::Answer, String>) + 'static,
) {
    let question = question.into();
    let make: Make = Box::new(move |id| ToEngine::Ask { id, question }.into());
    let done: Done = Box::new(move |answer| done(answer.and_then(answer_of::<Q::Answer>)));
    act.emit(Act::Ask(Once::new(make), Once::new(done)));
}

/// Asks as long as the component is there: at once, when the question changes, and on every beat. A question whose answer is on its way
/// is asked again when that has come, for the beat may be the last one before time is held; an answer to an older question is not shown.
#[hook]
pub fn use_answer<Q: Question>(question: Option<Q>, beat: u64, act: &Callback<Act>) -> Told<Q::Answer> {
    let told = use_state(|| None::<Rc<Result<Q::Answer, String>>>);
    // The question that waits for its answer.
    let waiting = use_mut_ref(|| None::<Q>);
    let asked = use_mut_ref(|| None::<Q>);
    // The last beat that came while it waited, and the one that was made up for.
    let missed = use_mut_ref(|| None::<u64>);
    let again = use_state(|| 0);
    let act = act.clone();
    let state = told.clone();
    use_effect_with((question, beat, *again), move |&(ref question, beat, _)| {
        let Some(question) = question.clone() else {
            *asked.borrow_mut() = None;
            state.set(None);
            return;
        };
        if waiting.borrow().as_ref() == Some(&question) {
            *missed.borrow_mut() = Some(beat);
            return;
        }
        *waiting.borrow_mut() = Some(question.clone());
        *asked.borrow_mut() = Some(question.clone());
        ask_once(&act, question.clone(), move |result| {
            if waiting.borrow().as_ref() == Some(&question) {
                *waiting.borrow_mut() = None;
                if let Some(beat) = missed.take() {
                    again.set(beat);
                }
            }
            if asked.borrow().as_ref() == Some(&question) {
                state.set(Some(Rc::new(result)));
            }
        });
    });
    (*told).clone()
}

/// The answer, if there is one.
pub fn known<A>(told: &Told<A>) -> Option<&A> {
    told.as_deref()?.as_ref().ok()
}

/// The answer, or what to show in its place.
pub fn shown<A>(told: &Told<A>) -> Result<&A, Html> {
    match told.as_deref() {
        Some(Ok(answer)) => Ok(answer),
        Some(Err(why)) => Err(html! { <p class="empty">{ why.clone() }</p> }),
        None => Err(html! { <p class="empty">{ "Loading …" }</p> }),
    }
}

/// Runs a line of the language for scenarios; `done` learns how it ended. A `quiet` one, about time alone, is not shown.
pub fn run_line(
    act: &Callback<Act>,
    line: String,
    quiet: bool,
    done: impl FnOnce(Result<(), String>) + 'static,
) {
    let make: Make = Box::new(move |id| match quiet {
        true => ToEngine::SilentLine { id, line }.into(),
        false => ToEngine::Line { id, line }.into(),
    });
    let done: Done = Box::new(move |answer| done(answer.map(|_| ())));
    act.emit(Act::Ask(Once::new(make), Once::new(done)));
}

/// Asks the worker; the answer goes to `done`.
pub fn ask<M: Into<ToWorker>>(
    act: &Callback<Act>,
    make: impl FnOnce(u32) -> M + 'static,
    done: impl FnOnce(Result<Answer, String>) + 'static,
) {
    let (make, done): (Make, Done) = (Box::new(move |id| make(id).into()), Box::new(done));
    act.emit(Act::Ask(Once::new(make), Once::new(done)));
}
