//! The Client view's visibility, its selected client, and the toolbar under its lanes.
//!
//! The Client view is a sequence diagram (the *lanes*) of one client's Redis calls. A *caller* is the user's
//! code, a workload or a terminal. The engine returns the visible calls as a `Window`, whose `lit` call is
//! the highlighted one. The diagram calls `use_calls` on every render, and passes the result to `view`.

use super::code::Code;
use super::plan::{Plan, PlanOptions};
use super::{lanes, words};
use crate::browser::events::value_of;
use crate::panels::stage::{Props, fit, large};
use crate::state::act::Act;
use crate::state::asking::{Told, known, use_answer};
use crate::state::overlays::Picked;
use crate::widgets::markup::icon;
use crate::widgets::select::Select;
use std::cmp::Reverse;
use vitrine_collections::OrderBy;
use vitrine_core::sim::calls::{Caller, CallerKind};
use vitrine_protocol::diagram::Diagram;
use vitrine_protocol::questions::calls::{Callers, Lanes, Neighbours, Window};
use yew::prelude::*;

/// The user's selection, which lasts until other code starts.
#[derive(Clone, Copy, Default, PartialEq)]
struct Choice {
    /// The client and start time of the most recently started code when the user chose.
    code: Option<(u32, u64)>,
    client: Option<u32>,
}

/// The Client view's state for one render.
pub struct Calls {
    /// Whether there is a client to show, and room for it.
    pub is_offered: bool,
    /// Whether the lanes would be shown if they had room. The stage's size may depend on this, but not on `plan`.
    pub is_wanted: bool,
    /// Whether one of the clients is code.
    pub has_code: bool,
    /// The layout, if the lanes are shown.
    pub plan: Option<Plan>,
    callers: Vec<Caller>,
    client: u32,
    choose: Callback<u32>,
    response: Told<Window>,
}

impl Calls {
    /// The classes of the diagram.
    pub fn classes(&self) -> Classes {
        let layout = self.plan.map(|plan| match plan.drawing {
            None => "stage--calls stage--lanes-only",
            Some(_) if plan.has_code => "stage--calls stage--code",
            Some(_) => "stage--calls",
        });
        classes!(layout, self.is_wanted.then_some("stage--wants-calls"))
    }

    pub fn window(&self) -> Option<&Window> {
        known(&self.response).filter(|window| self.plan.is_some() && window.client == self.client)
    }
}

/// Queries the clients and the selected client's calls. Running code opens this view, unless the user has
/// `selected` another diagram.
#[hook]
pub fn use_calls(props: &Props, selected: Option<Diagram>) -> Calls {
    let callers = use_answer(Some(Callers), props.beat, &props.act);
    let mut callers = known(&callers).cloned().unwrap_or_default();
    callers.order_by_key(|caller| (caller.kind, Reverse((caller.started_us, caller.client))));
    let code = callers
        .first()
        .filter(|first| first.kind == CallerKind::Code)
        .map(|first| (first.client, first.started_us));

    let chosen = use_state(Choice::default);
    // New code resets the choice. Rewinding to before the code started does not.
    let choice =
        if code.is_none() || chosen.code == code { *chosen } else { Choice { code, ..Choice::default() } };
    let act = props.act.clone();
    let is_new = code.is_some() && chosen.code != code;
    let set_chosen = chosen.setter();
    use_effect_with(code, move |_| {
        if is_new {
            set_chosen.set(choice);
            act.emit(Act::AutomaticDiagram);
        }
    });

    let caller = callers.iter().find(|caller| Some(caller.client) == choice.client).or(callers.first());
    let stage = fit::use_box();
    let large = large::use_setting().large;
    let plan = caller
        .and_then(|caller| Plan::of(stage, PlanOptions { has_code: caller.kind == CallerKind::Code, large }));
    let is_wanted = caller.is_some() && selected.map_or(code.is_some(), |it| it == Diagram::Calls);
    let shown = plan.filter(|_| is_wanted);

    let client = caller.map_or(0, |caller| caller.client);
    let picked = props.call.filter(|picked| picked.client == client).map(|picked| picked.number);
    let ask = |plan: Plan| Lanes {
        client,
        picked,
        width: (plan.ends().1 - plan.ends().0) as u32,
        verdicts: !props.asks,
    };
    let response = use_answer(shown.map(ask), props.beat, &props.act);

    // Deselect a call when its lanes are hidden, another client is shown, or new code starts.
    let act = props.act.clone();
    let is_selection_stale = props.call.is_some() && (shown.is_none() || picked.is_none());
    use_effect_with((is_selection_stale, code), move |&(is_selection_stale, _)| {
        if is_selection_stale || (is_new && picked.is_some()) {
            act.emit(Act::Call(None));
        }
    });

    Calls {
        is_offered: plan.is_some(),
        is_wanted,
        has_code: code.is_some(),
        plan: shown,
        choose: Callback::from(move |client| chosen.set(Choice { client: Some(client), ..choice })),
        callers,
        client,
        response,
    }
}

/// The code and the lanes.
pub fn view(props: &Props, calls: &Calls) -> Html {
    let Some(plan) = &calls.plan else { return Html::default() };
    let window = calls.window();
    let client = calls.client;
    let explain_call = props.act.reform(move |number| Act::Call(Some(Picked { client, number, why: true })));
    let why = props.call.is_some_and(|picked| picked.why);
    let select_call = props.act.reform(move |number| Act::Call(Some(Picked { client, number, why })));
    let height = plan.rows.height;
    let name = window
        .map_or_else(|| "Calls".to_owned(), |window| format!("Calls over time. {}.", words::summary(window)));
    html! { <>
        if let Some((window, drawing)) = window.zip(plan.drawing).filter(|(window, _)| plan.has_code && !window.code.is_empty()) {
            <Code lines={window.code.clone()} lit={window.lit.clone()} height={drawing.1 as u32} pick={explain_call.clone()} />
        }
        <section class="calls" id="calls" aria-label="Calls">
            <div class="calls__lanes" id="call-lanes" tabindex="0" role="group" onkeydown={keys(window, &select_call, &explain_call)}
                aria-label="Lanes. Left and Right select a call; add Shift for calls with problems. Enter opens its explanation.">
                <svg viewBox={format!("0 0 {:.1} {height}", plan.width)} height={format!("{:.0}", height * plan.scale)} role="img" aria-label={name}>
                    if let Some(window) = window { { lanes::view(window, plan, &explain_call) } }</svg>
            </div>
            { bar(props, calls, &select_call, &explain_call) }
        </section>
    </> }
}

/// Returns the lanes' key handler. Arrows move between calls, or with Shift between calls with problems.
/// Enter opens "Why?".
fn keys(
    window: Option<&Window>,
    select_call: &Callback<u64>,
    explain_call: &Callback<u64>,
) -> Callback<KeyboardEvent> {
    let neighbours = window.map(|window| window.neighbours).unwrap_or_default();
    let highlighted = window.and_then(|window| Some(window.lit.as_ref()?.number));
    let select_call = select_call.clone();
    let explain_call = explain_call.clone();
    Callback::from(move |event: KeyboardEvent| {
        let (number, callback) = match (event.key().as_str(), event.shift_key()) {
            ("ArrowLeft", false) => (neighbours.before, &select_call),
            ("ArrowRight", false) => (neighbours.after, &select_call),
            ("ArrowLeft", true) => (neighbours.trouble_before, &select_call),
            ("ArrowRight", true) => (neighbours.trouble_after, &select_call),
            ("Enter", _) => (highlighted.or(neighbours.before), &explain_call),
            _ => return,
        };
        event.prevent_default();
        event.stop_propagation();
        number.into_iter().for_each(|number| callback.emit(number));
    })
}

/// Returns a handler that passes the result of `find`, if any, to `callback`.
fn if_any<E, T: 'static>(callback: &Callback<T>, find: impl Fn(E) -> Option<T> + 'static) -> Callback<E> {
    let callback = callback.clone();
    Callback::from(move |event| find(event).into_iter().for_each(|found| callback.emit(found)))
}

/// The toolbar: the client selector, the selected call's summary, and navigation buttons.
fn bar(props: &Props, calls: &Calls, select_call: &Callback<u64>, explain_call: &Callback<u64>) -> Html {
    let window = calls.window();
    let Neighbours { trouble_before, trouble_after, .. } =
        window.map(|window| window.neighbours).unwrap_or_default();
    let highlighted = window.and_then(|window| window.lit.as_ref());
    let picked = highlighted
        .filter(|highlighted| props.call.is_some_and(|picked| picked.number == highlighted.number));

    // Not `disabled`, which would drop the focus at the last call.
    let button = |class: &'static str,
                  id: &'static str,
                  name: Option<&'static str>,
                  to: Option<u64>,
                  callback: &Callback<u64>,
                  label: Html| {
        html! { <button {class} {id} aria-label={name} title={name} aria-disabled={to.is_none().then_some("true")}
        onclick={if_any(callback, move |_: MouseEvent| to)}>{ label }</button> }
    };
    let follow = props.act.reform(|_: u64| Act::Call(None));
    let mut callers: Vec<&Caller> = calls.callers.iter().collect();
    callers.order_by_key(|caller| (caller.kind, caller.client));

    html! {
        <div class="calls__bar">
            if callers.len() > 1 {
                <Select id="caller" label="Client" value={calls.client.to_string()} onchange={if_any(&calls.choose, |event: Event| value_of(&event).parse().ok())}>
                    { for callers.iter().map(|caller| html! {
                        <option value={caller.client.to_string()}>{ words::of_caller(caller) }</option> }) }
                </Select>
            }
            <p id="call-counts" class={picked.map(|_| "sr")}>{ window.map(words::counts).unwrap_or_default() }</p>
            <p id="call-picked" class={picked.is_none().then_some("sr")} role="status">{ picked.map(words::of_call).unwrap_or_default() }</p>
            { button("btn btn--sm btn--quiet", "call-open", None, highlighted.map(|highlighted| highlighted.number), explain_call, "Why?".into()) }
            <span class="calls__trouble" role="group" aria-label="Calls with problems">
                { button("ib ib--sm", "trouble-before", Some("Previous call with a problem"), trouble_before, select_call, icon("i-back")) }
                <span aria-hidden="true">{ "Problems" }</span>
                { button("ib ib--sm calls__on", "trouble-after", Some("Next call with a problem"), trouble_after, select_call, icon("i-back")) }
            </span>
            { button("btn btn--sm btn--quiet", "call-follow", None, props.call.map(|picked| picked.number), &follow, "Now".into()) }
        </div>
    }
}
