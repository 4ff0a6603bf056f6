//! A paginated view of a key's value, with its editor. An edit runs as a terminal command, so it is part of
//! the run.

use super::edits::Edit;
use super::view::key_name;
use crate::browser::events::value_of;
use crate::state::act::Act;
use crate::state::asking::{shown, use_answer};
use crate::widgets::run_line::RunLine;
use crate::widgets::table::table;
use serde_bytes::ByteBuf;
use vitrine_core::config::text::quote;
use vitrine_protocol::faults::command_to;
use vitrine_protocol::questions::keys::{
    Cell, ConsumerGroup, Elements, ValueCursor, ValuePage, ValueSummary,
};
use vitrine_protocol::shared::hex::{hex, printable};
use vitrine_protocol::shared::words;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub name: ByteBuf,
    pub node: String,
    /// The node whose terminal runs the edits.
    pub master: String,
    pub playing: bool,
    pub beat: u64,
    pub act: Callback<Act>,
}

/// The selected edit's index and its two fields. The first field defaults to the current value.
#[derive(Clone, Default, PartialEq)]
struct Draft {
    edit: usize,
    a: Option<String>,
    b: String,
}

#[component]
pub fn Value(props: &Props) -> Html {
    // The start cursor of each visited page, ending with the current one.
    let pages = use_state(|| vec![None::<ValueCursor>]);
    let from = pages.last().cloned().flatten();
    let question =
        vitrine_protocol::questions::keys::Value { node: props.node.clone(), key: props.name.clone(), from };
    let answer = use_answer(Some(question), props.beat / 2, &props.act);
    let draft = use_state(Draft::default);

    // Opening a key shrinks the list, so scroll both the key and its value into view.
    use_effect_with(matches!(answer.as_deref(), Some(Ok(_))), move |_| {
        scroll_to("#keys [aria-selected=true]");
        scroll_to(".keys--value");
    });
    let page = match shown(&answer) {
        Ok(page) => page,
        Err(placeholder) => return placeholder,
    };

    let go_to_page = |to: Vec<Option<ValueCursor>>| {
        let pages = pages.clone();
        Callback::from(move |_: MouseEvent| pages.set(to.clone()))
    };
    let back = pages[..pages.len().saturating_sub(1).max(1)].to_vec();
    let next = page.next.clone().map(|next| [pages.to_vec(), vec![Some(next)]].concat());

    html! {
        <div class="val">
            <div class="h3"><b class="mono">{ key_name(&props.name) }</b><span>{ page.facts.kind.name() }</span></div>
            { facts(&page.facts) }
            { cells(&page.elements, &draft) }
            <div class="row">
                if pages.len() > 1 { <button class="btn btn--sm" onclick={go_to_page(back)}>{ "Back" }</button> }
                if let Some(next) = next { <button class="btn btn--sm" onclick={go_to_page(next)}>{ "More" }</button> }
            </div>
            if !page.groups.is_empty() { { groups(&page.groups) } }
            <div class="h3">{ "Edit" }<span>{ format!("a command on {}", props.master) }</span></div>
            { edit_form(props, page, &draft) }
        </div>
    }
}

/// Scrolls as little as it takes to see an element.
fn scroll_to(css: &str) {
    if let Ok(Some(element)) = crate::browser::document().query_selector(css) {
        let nearest = web_sys::ScrollIntoViewOptions::new();
        nearest.set_block(web_sys::ScrollLogicalPosition::Nearest);
        element.scroll_into_view_with_scroll_into_view_options(&nearest);
    }
}

fn facts(facts: &ValueSummary) -> Html {
    let rows = [
        ("type", facts.kind.name().to_owned()),
        ("encoding", facts.encoding.clone()),
        ("length", words::thousands(facts.len)),
        ("memory", words::bytes(facts.bytes)),
        ("expires in", facts.ttl_ms.map_or_else(|| "never".to_owned(), |ms| words::duration(ms * 1000))),
        ("slot", facts.slot.to_string()),
        ("idle", words::duration(facts.idle_s * 1_000_000)),
        ("references", facts.references.to_string()),
    ];
    html! { <div class="rows rows--two">{ for rows.into_iter().map(|(name, value)| html! { <><span>{ name }</span><span>{ value }</span></> }) }</div> }
}

fn groups(groups: &[ConsumerGroup]) -> Html {
    let row = |group: &ConsumerGroup| {
        let lag = group.lag.map_or_else(String::new, |lag| lag.to_string());
        let consumers = group.consumers.to_string();
        let pending = group.pending.to_string();
        [quoted(&group.name), consumers, pending, lag, group.last_id.clone()]
    };
    let head = ["Group", "Consumers", "Pending", "Lag", "Last delivered"];
    table("groups", "", head, groups.iter().map(row).collect())
}

/// Quotes a string as redis-cli does. A long one is truncated and followed by an ellipsis and its length.
fn quoted(cell: &Cell) -> String {
    let start = quote(&cell.start);
    if cell.is_whole() { start } else { format!("{start}… {}", words::bytes(cell.len)) }
}

/// A row of a value's table. Clicking it copies `prefill` into the editor's two fields.
struct ValueRow {
    cells: Vec<String>,
    prefill: Option<(String, String)>,
}

impl ValueRow {
    /// Builds a row of one or two cells. Each is a text, and whether that text is complete.
    fn new(a: (String, bool), b: Option<(String, bool)>) -> ValueRow {
        // A truncated value must not prefill the editor.
        let field_text = |(text, whole): &(String, bool)| if *whole { text.clone() } else { String::new() };
        let prefill = Some((field_text(&a), b.as_ref().map(field_text).unwrap_or_default()));
        ValueRow { cells: [Some(a.0), b.map(|b| b.0)].into_iter().flatten().collect(), prefill }
    }
}

/// The names of the columns, and the rows.
fn rows(elements: &Elements) -> (&'static [&'static str], Vec<ValueRow>) {
    let cell = |cell: &Cell| (quoted(cell), cell.is_whole());
    let whole = |text: &dyn ToString| (text.to_string(), true);
    match elements {
        Elements::Text(text) => (&["Value"], vec![ValueRow::new((quote(text), true), None)]),
        Elements::Bytes(from, items) => {
            let row = |(at, part): (u64, &[u8])| ValueRow {
                cells: vec![at.to_string(), hex(part), printable(part)],
                prefill: None,
            };
            let rows = (*from..).step_by(8).zip(items.chunks(8)).map(row);
            (&["Byte", "Hexadecimal", "Text"], rows.collect())
        }
        Elements::List(items) => (
            &["Index", "Value"],
            items.iter().map(|(at, element)| ValueRow::new(whole(at), Some(cell(element)))).collect(),
        ),
        Elements::Hash(items) => {
            (&["Field", "Value"], items.iter().map(|(a, b)| ValueRow::new(cell(a), Some(cell(b)))).collect())
        }
        Elements::Set(items) => {
            (&["Member"], items.iter().map(|member| ValueRow::new(cell(member), None)).collect())
        }
        Elements::Zset(items) => (
            &["Member", "Score"],
            items.iter().map(|(element, score)| ValueRow::new(cell(element), Some(whole(score)))).collect(),
        ),
        Elements::Stream(items) => {
            let row = |(id, words): &(String, Vec<Cell>)| {
                let text = words.iter().map(quoted).collect::<Vec<_>>().join(" ");
                ValueRow::new(whole(id), Some((text, words.iter().all(Cell::is_whole))))
            };
            (&["ID", "Fields and values"], items.iter().map(row).collect())
        }
    }
}

/// Renders one page of a value as a table. Clicking an element's row prefills the editor.
fn cells(elements: &Elements, draft: &UseStateHandle<Draft>) -> Html {
    let (head, rows) = rows(elements);
    html! {
        <table class="keys keys--value" aria-label="Value"><thead><tr>{ for head.iter().map(|h| html! { <th scope="col">{ *h }</th> }) }</tr></thead>
        <tbody>{ for rows.into_iter().map(|ValueRow { cells, prefill }| {
            let prefill = prefill.map(|(a, b)| {
                let draft = draft.clone();
                Callback::from(move |_: MouseEvent| draft.set(Draft { a: Some(a.clone()), b: b.clone(), ..(*draft).clone() }))
            });
            html! { <tr onclick={prefill}>{ for cells.into_iter().map(|cell| html! { <td>{ cell }</td> }) }</tr> }
        }) }</tbody></table>
    }
}

/// Returns true if the displayed page uses backslash escapes. Typed arguments then use the same notation.
fn has_escapes(elements: &Elements) -> bool {
    let cell = |cell: &Cell| quote(&cell.start).contains('\\');
    match elements {
        Elements::Bytes(..) => true,
        Elements::Text(text) => quote(text).contains('\\'),
        Elements::List(items) => items.iter().any(|(_, element)| cell(element)),
        Elements::Hash(items) => items.iter().any(|(a, b)| cell(a) || cell(b)),
        Elements::Set(items) => items.iter().any(cell),
        Elements::Zset(items) => items.iter().any(|(element, _)| cell(element)),
        Elements::Stream(items) => items.iter().flat_map(|(_, words)| words).any(cell),
    }
}

/// Draws the choice of an edit, its arguments `a` and `b`, and the resulting command.
fn edit_form(props: &Props, page: &ValuePage, draft: &UseStateHandle<Draft>) -> Html {
    let choices = Edit::for_kind(page.facts.kind);
    let Some(edit) = choices.get(draft.edit).or(choices.first()) else { return Html::default() };

    let escapes = has_escapes(&page.elements);
    let a = match (&draft.a, &page.elements) {
        (Some(typed), _) => typed.clone(),
        (None, Elements::Text(text)) if edit.replaces_string() => {
            let quoted = quote(text);
            quoted[1..quoted.len() - 1].to_owned()
        }
        _ => String::new(),
    };
    let b = draft.b.clone();
    let missing = (!edit.a.is_empty() && a.is_empty()) || (!edit.b.is_empty() && b.is_empty());
    let hint = if edit.a.is_empty() || edit.of.is_none() {
        ""
    } else if escapes {
        "Same notation as the values above: \\x00 and \\n are escapes, \\\\ is a backslash."
    } else if a.contains('\\') || b.contains('\\') {
        "Used as typed, including backslashes. In \"double quotes\", \\x00 and \\n are escapes."
    } else if missing {
        "Type \"\" for an empty string."
    } else {
        ""
    };

    let word = |text: &str| words::cli_word(text, escapes);
    let line = command_to(&props.master, &edit.line(&props.name, &word(&a), &word(&b)));

    let typed = |put: fn(&mut Draft, String)| {
        let draft = draft.clone();
        Callback::from(move |e: InputEvent| {
            let mut next = (*draft).clone();
            put(&mut next, value_of(&e));
            draft.set(next);
        })
    };
    let pick = {
        let draft = draft.clone();
        Callback::from(move |e: Event| {
            draft.set(Draft { edit: value_of(&e).parse().unwrap_or(0), ..(*draft).clone() })
        })
    };

    html! {
        <>
        <div class="keys__f"><select class="btn" aria-label="Command" onchange={pick}>{ for choices.iter().enumerate().map(|(i, choice)| html! {
            <option value={i.to_string()} selected={i == draft.edit}>{ choice.name }</option> }) }</select>
            if !edit.a.is_empty() { <label class="field"><span class="sr">{ edit.a }</span><input id="edit-a" placeholder={edit.a} value={a} oninput={typed(|d, text| d.a = Some(text))} /></label> }
            if !edit.b.is_empty() { <label class="field"><span class="sr">{ edit.b }</span><input id="edit-b" placeholder={edit.b} value={b} oninput={typed(|d, text| d.b = text)} /></label> }
        </div>
        if !hint.is_empty() { <p class="empty" id="edit-hint">{ hint }</p> }
        <RunLine {line} label="Run" disabled={missing} held={!props.playing} act={props.act.clone()} />
        </>
    }
}
