//! The active faults, the prompt, and the buttons that add a fault, a wait, load or a client.

use super::actions::focus_first_choice;
use super::data::Worker;
use super::view::{self, INPUT, default_client};
use crate::browser::events::value_of;
use crate::browser::focus::focus;
use crate::panels::faults::view::{active, default_load, use_is_idle};
use crate::panels::terminal::prompt::Prompt;
use crate::state::act::Act;
use crate::state::overlays::Sheet;
use std::cell::RefCell;
use vitrine_core::sim::language::show_name;
use vitrine_protocol::model::Cluster;
use vitrine_protocol::script::{ClientChoice, Request};
use yew::prelude::*;

const KEYS: &str = "Tab completes. Shift+Enter continues a quoted string. Esc, then Tab leaves.";
/// For how many replicas the Wait menu offers to wait.
const REPLICAS_MAX: usize = 6;

#[derive(Clone, Copy, PartialEq)]
enum Menu {
    Wait,
    Client,
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub clients: Vec<ClientChoice>,
    pub worker: Worker,
    pub panel: view::Props,
}

#[component]
pub fn Foot(Props { clients, worker, panel }: &Props) -> Html {
    let field = use_node_ref();
    let menu = use_state_eq(|| None::<Menu>);
    use_effect_with(*menu == Some(Menu::Wait), |&is_open| is_open.then(focus_first_choice).unwrap_or(()));
    let (chosen, choose) = use_client(clients, &panel.lesson_client);
    let client = clients.get(chosen);
    let tab = client.map_or(0, |client| client.tab);

    // Adds what a menu has chosen.
    let add = {
        let (worker, menu) = (worker.clone(), menu.setter());
        Callback::from(move |line: String| {
            menu.set(None);
            focus(INPUT);
            worker.run(&Request::Type { tab, line });
        })
    };
    let toggle = |which: Menu, id: &'static str, label: &str| {
        let (menu, is_open) = (menu.setter(), *menu == Some(which));
        html! { <button class="btn btn--sm" {id} aria-expanded={is_open.to_string()} onclick={move |_| menu.set((!is_open).then_some(which))}>{ label }</button> }
    };
    let open_faults = {
        let menu = menu.setter();
        at_end(panel).reform(move |_: MouseEvent| {
            menu.set(None);
            Act::Break
        })
    };
    let onkeydown = {
        let menu = menu.clone();
        move |event: KeyboardEvent| {
            if event.key() == "Escape" && menu.is_some() {
                focus(INPUT);
                menu.set(None);
            }
        }
    };
    let option = |(index, choice): (usize, &ClientChoice)| {
        let label = if index == 0 { default_client(&panel.cluster) } else { &choice.name };
        // A browser obeys `selected` on a new option, even after the user has chosen another. So the key makes a new one, and the list
        // changes together with the prompt. `Select` would follow in an effect, which Yew can postpone.
        let selected = index == chosen;
        html! { <option key={format!("{index} {selected}")} value={choice.name.clone()} {selected}>{ label }</option> }
    };

    let lists_faults = panel.is_shown && panel.past_us.is_none() && !panel.cluster.faults.is_empty();

    let (question, prompt) = split_prompt(panel.prompts.get(&tab).map_or("", String::as_str));

    html! {
        <footer class="script__foot" {onkeydown}>
            <>if lists_faults {
                <div class="side script__faults">{ active(&panel.cluster, panel.tenths, &panel.act) }</div>
            }</>
            <p class="script__question" id="script-question" role="status">{ question }</p>
            <div class="script__prompt">
                <select id="script-client" aria-label="Client" onchange={choose.reform(|event: Event| value_of(&event))}>
                    { for clients.iter().enumerate().map(option) }
                </select>
                <Prompt name="script" {tab} prompt={prompt.to_owned()} busy={client.is_some_and(|it| it.is_busy)} enabled={panel.boot.is_some() && panel.is_enabled}
                    history={panel.history.clone()} {field} act={prompt_actions(worker, panel)} />
            </div>
            <p class="term__k" id="script-keys" tabindex="-1">{ KEYS }</p>
            <div class="script__menus">
                <button class="btn btn--sm" id="script-break" aria-haspopup="dialog" onclick={open_faults}>{ "Break …" }</button>
                if !panel.is_led { { toggle(Menu::Wait, "script-wait", "Wait …") } }
                if panel.is_shown { <LoadButton ..panel.clone() /> }
                if !panel.is_led { { toggle(Menu::Client, "script-add-client", "Add a client …") } }
            </div>
            { match menu.filter(|_| panel.is_shown) {
                Some(Menu::Wait) => waits(&panel.cluster, &add),
                Some(Menu::Client) => html! { <NewClient {add} {choose} /> },
                None => Html::default(),
            } }
        </footer>
    }
}

/// Returns the index of the prompt's client, and a callback that chooses another by name. The user's choice lasts until the lesson turns to
/// another client.
#[hook]
fn use_client(clients: &[ClientChoice], lesson_client: &str) -> (usize, Callback<String>) {
    let index_of = |name: &str| clients.iter().position(|client| client.name == name);
    let of_lesson = index_of(lesson_client).map(|_| lesson_client.to_owned());
    // A rerun can give a client another tab, but not another name.
    let chosen = use_memo(of_lesson, |name| RefCell::new(name.clone().unwrap_or_default()));
    let index = index_of(&chosen.borrow()).unwrap_or(0);

    let render = use_force_update();
    let choose = move |name: String| {
        chosen.replace(name);
        render.force_update();
    };
    (index, choose.into())
}

/// Returns what to show above the field and before it. The list of clients replaces an address, so only the state
/// after it is kept, as in `[2](TX)>`.
fn split_prompt(prompt: &str) -> (&str, &str) {
    match prompt {
        "" => ("", ">"),
        "$" => ("", prompt),
        _ if prompt.ends_with('>') => ("", &prompt[prompt.find(['[', '(']).unwrap_or(prompt.len() - 1)..]),
        question => (question, ">"),
    }
}

/// Sends typed lines to the script, which adds them at its end. A lesson takes them at the instant that it shows.
fn prompt_actions(worker: &Worker, panel: &view::Props) -> Callback<Act> {
    let (worker, act, is_led) = (worker.clone(), panel.act.clone(), panel.is_led);
    Callback::from(move |what| match what {
        Act::Type(tab, line) if !is_led => {
            act.emit(Act::Typed(line.clone()));
            worker.run(&Request::Type { tab, line });
        }
        Act::ClearTerm => worker.run(&Request::Clear),
        other => act.emit(other),
    })
}

/// Returns a callback that runs lines at the end of the script. In the past, they would start another run, without
/// the later steps.
fn at_end(panel: &view::Props) -> Callback<Act> {
    let (page, is_in_past) = (panel.act.clone(), panel.past_us.is_some());
    Callback::from(move |what| {
        if is_in_past && matches!(what, Act::Line(_) | Act::Break) {
            view::go_to_end(&page);
        }
        page.emit(what);
    })
}

/// Starts the default load, or opens the dialog if one is running or a lesson is open. It is one button, so that it keeps the focus.
#[component]
fn LoadButton(panel: &view::Props) -> Html {
    let is_idle = use_is_idle(panel.beat, &panel.act);
    let (id, label, onclick) = match panel.boot.clone().filter(|_| is_idle && !panel.is_led) {
        Some(boot) => {
            ("start-load", "Start load", at_end(panel).reform(move |_| Act::Line(default_load(&boot))))
        }
        None => ("script-load", "Load …", panel.act.reform(|_| Act::Dialog(Some(Sheet::Load)))),
    };
    html! { <button class="btn btn--sm" {id} {onclick}>{ label }</button> }
}

fn waits(cluster: &Cluster, add: &Callback<String>) -> Html {
    let times = [("1 second", "1s"), ("10 seconds", "10s"), ("1 minute", "60s")];
    let mut choices =
        Vec::from_iter(times.map(|(label, time)| (label.to_owned(), format!(":run for {time}"))));
    choices.push(("Until all nodes have recovered".into(), ":expect whole within 2m".into()));

    let replicas = cluster.present().filter(|(_, node)| node.is_replica() && node.process.is_up());
    choices.extend(replicas.take(REPLICAS_MAX).map(|(_, node)| {
        (
            format!("Until {} is a master", node.name),
            format!(":expect role {} master within 2m", show_name(&node.name)),
        )
    }));

    let button = |(label, line): (String, String)| html! { <button class="choice" onclick={add.reform(move |_| line.clone())}>{ label }</button> };
    html! { <div class="side script__menu" id="script-waits"><div class="side__grid">{ for choices.into_iter().map(button) }</div></div> }
}

#[derive(PartialEq, Properties)]
struct NewClientProps {
    add: Callback<String>,
    choose: Callback<String>,
}

#[component]
fn NewClient(NewClientProps { add, choose }: &NewClientProps) -> Html {
    let name = use_state(String::new);
    use_effect_with((), |()| focus("script-client-name"));

    let oninput = {
        let name = name.setter();
        move |event: InputEvent| name.set(value_of(&event))
    };
    let onsubmit = {
        let (name, add, choose) = (name.trim().to_owned(), add.clone(), choose.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            choose.emit(name.clone());
            add.emit(format!(":terminal cluster as {}", show_name(&name)));
        }
    };
    html! {
        <form class="script__form" {onsubmit}>
            <input id="script-client-name" aria-label="The client's name" placeholder="A name, such as worker" required=true spellcheck="false"
                autocomplete="off" autocapitalize="off" value={(*name).clone()} {oninput} />
            <button class="btn btn--sm btn--go">{ "Add" }</button>
        </form>
    }
}

#[test]
fn a_prompt_keeps_its_state_and_a_question_gets_a_line() {
    assert_eq!(split_prompt("10.0.0.1:7001>"), ("", ">"));
    assert_eq!(split_prompt("10.0.0.1:6379[2](TX)>"), ("", "[2](TX)>"));
    assert_eq!(split_prompt("What is the receiving node ID?"), ("What is the receiving node ID?", ">"));
}
