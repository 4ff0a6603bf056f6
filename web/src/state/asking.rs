//! Queries from panels to the engine. A panel polls on every *beat* (a refresh tick of the page) and shows
//! the latest response.
use super::act::{Act, Done, Make, Once};
use serde::de::DeserializeOwned;
use std::rc::Rc;
use vitrine_protocol::questions::{Question, answer_of};
use vitrine_protocol::{Answer, ToEngine, ToWorker};
use yew::prelude::*;

/// The polling interval, in beats, for queries that cost the engine thousands of commands.
pub const SLOWLY: u64 = 4;

/// The latest response or error; `None` before the first.
pub type Told<A> = Option<Rc<Result<A, String>>>;

/// Decodes the engine's response to a question. The error is the text to show.
pub fn decoded<A: DeserializeOwned>(response: Result<Answer, String>) -> Result<A, String> {
    answer_of(response?).map_err(|error| error.to_string())
}

/// Sends a query once, and passes the response to `done`.
pub fn ask_once<Q: Question>(
    act: &Callback<Act>,
    question: Q,
    done: impl FnOnce(Result<Q::Answer, String>) + 'static,
) {
    let question = question.into();
    let make: Make = Box::new(move |id| ToEngine::Ask { id, question }.into());
    let done: Done = Box::new(move |answer| done(decoded(answer)));
    act.emit(Act::Ask(Once::new(make), Once::new(done)));
}

/// Sends a query on mount, when it changes, and on every beat. Responses to outdated queries are ignored. A
/// beat that arrives during a request triggers another request afterwards, because it may be the last beat
/// before a pause.
#[hook]
pub fn use_answer<Q: Question>(question: Option<Q>, beat: u64, act: &Callback<Act>) -> Told<Q::Answer> {
    let response = use_state(|| None::<Rc<Result<Q::Answer, String>>>);
    // The query in flight.
    let in_flight = use_mut_ref(|| None::<Q>);
    let latest_query = use_mut_ref(|| None::<Q>);
    // The last beat missed during a request. Storing it in `again` repeats the query.
    let missed = use_mut_ref(|| None::<u64>);
    let again = use_state(|| 0);

    let act = act.clone();
    let state = response.clone();
    use_effect_with((question, beat, *again), move |&(ref question, beat, _)| {
        let Some(question) = question.clone() else {
            *latest_query.borrow_mut() = None;
            state.set(None);
            return;
        };
        if in_flight.borrow().as_ref() == Some(&question) {
            *missed.borrow_mut() = Some(beat);
            return;
        }

        *in_flight.borrow_mut() = Some(question.clone());
        *latest_query.borrow_mut() = Some(question.clone());
        ask_once(&act, question.clone(), move |result| {
            if in_flight.borrow().as_ref() == Some(&question) {
                *in_flight.borrow_mut() = None;
                if let Some(beat) = missed.take() {
                    again.set(beat);
                }
            }
            if latest_query.borrow().as_ref() == Some(&question) {
                state.set(Some(Rc::new(result)));
            }
        });
    });
    (*response).clone()
}

/// Returns the response, unless it is pending or an error.
pub fn known<A>(response: &Told<A>) -> Option<&A> {
    response.as_deref()?.as_ref().ok()
}

/// Returns the response, or else a placeholder that shows the error or "Loading".
pub fn shown<A>(response: &Told<A>) -> Result<&A, Html> {
    match response.as_deref() {
        Some(Ok(answer)) => Ok(answer),
        Some(Err(why)) => Err(html! { <p class="empty">{ why.clone() }</p> }),
        None => Err(html! { <p class="empty">{ "Loading …" }</p> }),
    }
}

/// Runs a scenario command and passes the result to `done`. With `quiet`, it is not echoed.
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

/// Sends the request that `make` builds from its ID, and passes the response to `done`.
pub fn ask<M: Into<ToWorker>>(
    act: &Callback<Act>,
    make: impl FnOnce(u32) -> M + 'static,
    done: impl FnOnce(Result<Answer, String>) + 'static,
) {
    let (make, done): (Make, Done) = (Box::new(move |id| make(id).into()), Box::new(done));
    act.emit(Act::Ask(Once::new(make), Once::new(done)));
}
