//! The teacher's table: pasted result links, verified one after the other.
//!
//! Each link has a student's attempt at an incident. It is first compared with the trusted text of that
//! incident, from this site or the teacher's class link. Only then does the worker replay it.

use super::{desk, page, problem, route};
use crate::browser::events::value_of;
use crate::browser::focus::focus;
use crate::browser::{address, download};
use crate::state::act::Act;
use std::collections::VecDeque;
use vitrine_protocol::on_call::Request;
use vitrine_protocol::on_call::attempt::Attempt;
use vitrine_protocol::on_call::table::{
    COLUMNS, RESULT, Rejection, Row, UnreadableLink, admit, attempts_in, incident_in, to_csv,
};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub act: Callback<Act>,
}

pub enum Msg {
    Typed(String),
    TypedClassLink(String),
    Verify,
    /// A verification's number and its next row, or the error that stops it.
    Row(u32, Result<Box<Row>, String>),
    Save,
}

#[derive(Default)]
pub struct Results {
    text: String,
    error: String,
    /// Counts the verifications, so that late rows of an earlier one are dropped.
    number: u32,
    rows: Vec<Row>,
    /// The attempts still to verify.
    waiting: VecDeque<Result<Attempt, UnreadableLink>>,
    total: usize,
    /// The source of a custom incident's trusted text. It has its own field, because a student could put a
    /// forged class link among the results.
    class_link: String,
}

impl Results {
    /// Verifies the next waiting attempt. Its row arrives as `Msg::Row`, whose handler calls this again.
    fn verify_next(&mut self, ctx: &Context<Self>) {
        let number = self.number;
        let link = ctx.link().clone();
        let act = ctx.props().act.clone();
        let done = move |row| link.send_message(Msg::Row(number, row));
        let row = |attempt, replayed| Ok(Box::new(Row { attempt, replayed }));
        let custom_text = incident_in(&self.class_link);

        match self.waiting.pop_front() {
            None => {}
            Some(Err(error)) => done(row(Attempt::default(), Err(Rejection::Invalid(error.to_string())))),
            Some(Ok(attempt)) => spawn_local(async move {
                let trusted = match &attempt.file {
                    Some(file) => route::find_incident(file).await,
                    None => Ok(custom_text),
                };
                match trusted.map(|text| admit(&attempt, text.as_deref())) {
                    Err(why) => done(Err(why)),
                    Ok(Err(rejection)) => done(row(attempt, Err(rejection))),
                    // The outer error is the engine's, and says nothing about the result.
                    Ok(Ok(())) => desk::request(
                        &act,
                        &Request::Replay(attempt.clone()),
                        move |answer: Result<Result<_, String>, _>| {
                            done(
                                answer
                                    .and_then(|replayed| row(attempt, replayed.map_err(Rejection::Invalid))),
                            );
                        },
                    ),
                }
            }),
        }
    }

    fn table(&self, act: &Callback<Act>) -> Html {
        let row = |row: &Row| {
            let (attempt, [name, cells @ ..]) = (row.attempt.clone(), row.cells());
            html! {
                <tr><th scope="row">{ name }</th>{ for cells.map(|cell| html! { <td>{ cell }</td> }) }
                    <td>if row.replayed.is_ok() { <button class="link" onclick={act.reform(move |_| route::review(&attempt))}>{ "Open" }</button> }</td></tr>
            }
        };
        html! {
            <div class="oc__scroll" tabindex="0" role="group" aria-label="Results"><table class="oc__results" id="oc-table">
                <thead><tr>{ for COLUMNS.map(|name| html! { <th scope="col">{ name }</th> }) }<th scope="col">{ "Replay" }</th></tr></thead>
                <tbody>{ for self.rows.iter().map(row) }</tbody>
            </table></div>
        }
    }
}

impl Component for Results {
    type Message = Msg;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Results {
        // Use the input saved in this history entry (see `Msg::Verify`), or else the URL if it is a result
        // link.
        let url = address::current();
        let linked = url.fragment().starts_with(RESULT).then(|| url.to_string());
        let stored = address::state()
            .and_then(|state| state.split_once('\n').map(|it| (it.0.to_owned(), it.1.to_owned())));
        let (class_link, text) = stored.unwrap_or((String::new(), linked.unwrap_or_default()));
        if !text.is_empty() {
            ctx.link().send_message(Msg::Verify);
        }
        Results { text, class_link, ..Results::default() }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Typed(text) => self.text = text,
            Msg::TypedClassLink(link) => self.class_link = link,
            Msg::Verify => {
                // Reload and Back return to the same links.
                address::write(
                    &address::current(),
                    Some(&format!("{}\n{}", self.class_link, self.text)),
                    false,
                );
                desk::close(&ctx.props().act);
                let found = attempts_in(&self.text);
                self.error = found.as_ref().err().map(ToString::to_string).unwrap_or_default();
                self.waiting = found.unwrap_or_default().into();
                (self.number, self.total, self.rows) = (self.number + 1, self.waiting.len(), Vec::new());
                self.verify_next(ctx);
            }
            Msg::Row(number, Err(why)) if number == self.number => {
                self.error = format!("{why} Reload the page to try again.")
            }
            Msg::Row(number, Ok(row)) if number == self.number => {
                self.rows.push(*row);
                self.verify_next(ctx);
            }
            Msg::Row(..) => return false,
            Msg::Save => {
                self.error =
                    download::text("on-call-results.csv", &to_csv(&self.rows)).err().unwrap_or_default()
            }
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, is_first: bool) {
        if is_first {
            focus("oc-heading");
        }
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let link = ctx.link();
        let act = &ctx.props().act;
        let is_done = self.total > 0 && self.rows.len() == self.total;
        let content = html! {
            <div class="oc__debrief">
                <h1 id="oc-heading" tabindex="-1">{ "Verify results" }</h1>
                <p class="oc__lead">{ "Paste all result links at once. Other text between them does not matter. Each result is replayed here." }</p>
                <textarea class="conf" id="oc-links" rows="5" aria-label="Result links" spellcheck="false" value={self.text.clone()}
                    oninput={link.callback(|event: InputEvent| Msg::Typed(value_of(&event)))} />
                <div class="oc__row"><label class="field"><span>{ "Class link" }</span>
                    <input id="oc-own-link" placeholder="only for an incident of your own" spellcheck="false" autocomplete="off" value={self.class_link.clone()}
                        oninput={link.callback(|event: InputEvent| Msg::TypedClassLink(value_of(&event)))} /></label></div>
                <div class="oc__row">
                    <button class="btn btn--go" id="oc-verify" onclick={link.callback(|_| Msg::Verify)}>{ "Verify" }</button>
                    <button class="btn" id="oc-csv" disabled={!is_done} onclick={link.callback(|_| Msg::Save)}>{ "Save as CSV" }</button>
                    <span class="dim" id="oc-progress" role="status">if self.total > 0 { { format!("{} of {} replayed", self.rows.len(), self.total) } }</span>
                </div>
                if !self.error.is_empty() { { problem(&self.error) } }
                if !self.rows.is_empty() { { self.table(act) } }
            </div>
        };
        page(content)
    }

    fn destroy(&mut self, ctx: &Context<Self>) {
        desk::close(&ctx.props().act);
    }
}
