//! The prompt: a line editor with completion, modeled on linenoise (redis-cli's editor) and shells.
//!
//! It is a native input, so selection and input methods work as usual. This file adds history,
//! Ctrl-A/E/K/U/W, Ctrl-R, Ctrl-C, and an ARIA combobox of completions. The worker computes the completions,
//! and stale responses are discarded.

use super::paste;
use crate::browser::focus::focus;
use crate::browser::{Listener, document};
use crate::state::act::{Act, Done, Make, Once};
use std::cell::RefCell;
use std::rc::Rc;
use vitrine_protocol::{Answer, Candidate, Completion, INTERRUPT, LINE_BREAK, Syntax, ToEngine};
use wasm_bindgen::JsCast;
use yew::prelude::*;

/// The maximum number of visible completions.
const ROWS: usize = 7;
/// The height in pixels that the replies keep above the completions. A lower panel makes no room for those.
const REPLIES_HEIGHT_MIN: f64 = 48.0;
/// Help for the keys that the prompt overrides, and how to leave it.
pub const KEYS: &str = "Tab completes. Esc, then Tab leaves. Ctrl+R searches, Ctrl+L clears.";

#[derive(PartialEq, Properties)]
pub struct Props {
    /// How the IDs of its elements begin. The caller draws the help, with the ID `NAME-keys`.
    #[prop_or("term")]
    pub name: &'static str,
    pub tab: u16,
    pub prompt: String,
    pub busy: bool,
    pub enabled: bool,
    pub history: Rc<Vec<String>>,
    pub field: NodeRef,
    pub act: Callback<Act>,
}

/// The line being edited, with the state of its completion, history and search.
#[derive(Default)]
struct TypedLine {
    text: String,
    /// The caret's position, as a byte offset.
    caret: usize,
    /// The worker's completions for the word at the caret.
    found: Completion,
    /// Whether the list of completions is shown.
    open: bool,
    /// The index of the highlighted completion in `found.candidates`.
    chosen: usize,
    /// The history position, counting back from 1. At 0 it is the new line, which `draft` saves meanwhile.
    back: usize,
    draft: String,
    /// The index of the current Ctrl-R match, counting from the newest.
    search: Option<usize>,
    /// Whether the last key was Escape, in which case Tab moves the focus instead of completing.
    escaped: bool,
    /// Counts requests, to detect stale responses.
    latest_request: u32,
}

impl TypedLine {
    /// Returns the selectable completions. The others are only hints.
    fn options(&self) -> impl Iterator<Item = (usize, &Candidate)> {
        self.found.candidates.iter().enumerate().filter(|(_, candidate)| !candidate.text.is_empty())
    }

    /// Returns the part of the current word before the caret.
    fn word(&self) -> &str {
        self.text.get(self.found.start..self.caret).unwrap_or_default()
    }

    /// Returns the gray text after the line: the rest of the highlighted completion, or redis-cli's hint.
    fn ghost(&self) -> String {
        if self.caret != self.text.len() || self.text.is_empty() {
            return String::new();
        }
        let word = self.word();
        let chosen = self.found.candidates.get(self.chosen).filter(|_| self.open);
        if let Some(Candidate { text, syntax, .. }) = chosen
            && !word.is_empty()
            && text.len() > word.len()
            && text.get(..word.len()).is_some_and(|t| t.eq_ignore_ascii_case(word))
        {
            return format!("{} {syntax}", &text[word.len()..]);
        }
        self.found.hint.clone()
    }
}

/// Splits the history into nonempty lines, because a paste is one entry of several lines.
fn lines_of(history: &[String]) -> Vec<&str> {
    history.iter().flat_map(|entry| entry.lines()).filter(|line| !line.trim().is_empty()).collect()
}

/// Returns the `nth` newest history line that contains `text`, counting from 0.
fn search<'a>(history: &[&'a str], text: &str, nth: usize) -> Option<&'a str> {
    history.iter().rev().filter(|line| line.contains(text)).nth(nth).copied()
}

/// Converts the browser's UTF-16 offset to a byte offset.
fn byte_offset(text: &str, units: u32) -> usize {
    let mut left = units as usize;
    for (at, c) in text.char_indices() {
        if left == 0 {
            return at;
        }
        left = left.saturating_sub(c.len_utf16());
    }
    text.len()
}

/// The editing operations on the input field. Each event handler owns a clone, and all share one line.
#[derive(Clone)]
struct Editor {
    line: Rc<RefCell<TypedLine>>,
    field: NodeRef,
    redraw: UseForceUpdateHandle,
    act: Callback<Act>,
    tab: u16,
    name: &'static str,
}

impl Editor {
    fn input(&self) -> Option<web_sys::HtmlInputElement> {
        self.field.cast()
    }

    /// Sets the field's text, and moves the caret to a byte offset.
    fn set_text(&self, text: &str, caret: usize) {
        let Some(input) = self.input() else { return };
        input.set_value(text);
        let at = text.get(..caret).unwrap_or(text).encode_utf16().count() as u32;
        let _ = input.set_selection_range(at, at);
    }

    /// Stores the edited line and requests completions. `show` opens the list even if no word has been
    /// started.
    fn changed(&self, show: bool) {
        let Some(input) = self.input() else { return };
        let text = input.value();
        let caret = byte_offset(&text, input.selection_end().ok().flatten().unwrap_or(u32::MAX));
        let request = {
            let mut line = self.line.borrow_mut();
            line.latest_request += 1;
            line.text.clone_from(&text);
            line.caret = caret;
            line.found = Completion { start: caret, ..Completion::default() };
            line.open = false;
            line.latest_request
        };
        self.redraw.force_update();
        if text.trim().is_empty() && !show || self.line.borrow().search.is_some() {
            return;
        }

        let tab = self.tab;
        let editor = self.clone();
        let make: Make = Box::new(move |id| ToEngine::Complete { id, tab, line: text, cursor: caret }.into());
        let done: Done = Box::new(move |answer| {
            let Ok(Answer::Completion(found)) = answer else { return };
            let mut line = editor.line.borrow_mut();
            if line.latest_request != request {
                return;
            }
            line.found = found;
            let first = line.options().next().map_or(0, |(i, _)| i);
            line.chosen = first;
            // Always list scenario commands, which the user may not know.
            let is_scenario_command = line.text.trim_start().starts_with(':');
            line.open = show || is_scenario_command || !line.word().is_empty() || line.found.syntax.is_some();
            drop(line);
            editor.redraw.force_update();
        });
        self.act.emit(Act::Ask(Once::new(make), Once::new(done)));
    }

    /// Replaces the current word with a completion.
    fn accept(&self, which: usize) {
        let (text, caret) = {
            let line = self.line.borrow();
            let Some(Candidate { text: word, .. }) = line.found.candidates.get(which) else { return };
            let Some(before) = line.text.get(..line.found.start) else { return };
            let after = line.text.get(line.caret..).unwrap_or_default();
            let space = if after.starts_with(' ') || word == ":" { "" } else { " " };
            let head = format!("{before}{word}{space}");
            (format!("{head}{after}"), head.len())
        };
        self.set_text(&text, caret);
        self.changed(false);
    }

    fn close(&self) {
        self.line.borrow_mut().open = false;
        self.redraw.force_update();
    }

    /// Sends a line and resets the editor. `clear` goes to the panel, not to a server.
    fn submit(&self, text: String) {
        let latest_request = self.line.borrow().latest_request + 1;
        self.line.replace(TypedLine { latest_request, ..TypedLine::default() });
        self.set_text("", 0);
        self.redraw.force_update();
        if text.trim().eq_ignore_ascii_case("clear") {
            self.act.emit(Act::ClearTerm);
        } else {
            self.act.emit(Act::Type(self.tab, text));
        }
    }

    /// Inserts a line break at the caret. The field has one line, so it shows the same mark as for pasted text.
    fn break_line(&self) {
        let Some(input) = self.input() else { return };
        let text = input.value();
        let caret = byte_offset(&text, input.selection_end().ok().flatten().unwrap_or(u32::MAX));
        let (before, after) = text.split_at(caret);
        self.set_text(&format!("{before}{LINE_BREAK}{after}"), caret + LINE_BREAK.len());
        self.changed(false);
    }

    /// Shows the previous line of the history if `up` is set, or else the next one.
    fn recall(&self, history: &[&str], up: bool) {
        let text = {
            let mut line = self.line.borrow_mut();
            if line.back == 0 {
                line.draft = self.input().map(|i| i.value()).unwrap_or_default();
            }
            line.back = if up { (line.back + 1).min(history.len()) } else { line.back.saturating_sub(1) };
            match line.back {
                0 => line.draft.clone(),
                back => history[history.len() - back].to_owned(),
            }
        };
        self.set_text(&text, text.len());
        let mut line = self.line.borrow_mut();
        line.latest_request += 1;
        line.found = Completion { start: text.len(), ..Completion::default() };
        line.caret = text.len();
        line.text = text;
        line.open = false;
        drop(line);
        self.redraw.force_update();
    }

    /// Handles Ctrl with `key`, as a shell does. Returns false if the key is left to the page or the browser.
    fn edit(&self, key: &str, history: &[&str]) -> bool {
        let Some(input) = self.input() else { return false };
        let text = input.value();
        let caret = byte_offset(&text, input.selection_end().ok().flatten().unwrap_or(u32::MAX));
        let (before, after) = text.split_at(caret);

        match key {
            "a" => self.set_text(&text, 0),
            "e" => self.set_text(&text, text.len()),
            // With nothing to delete, Ctrl-K is left to the page's search.
            "k" if !after.is_empty() => self.set_text(before, before.len()),
            "u" => self.set_text(after, 0),
            "w" => {
                let remaining = before.trim_end().rfind(' ').map_or("", |at| &before[..=at]);
                self.set_text(&format!("{remaining}{after}"), remaining.len());
            }
            "l" => self.act.emit(Act::ClearTerm),
            "r" => {
                let mut line = self.line.borrow_mut();
                line.search = match line.search {
                    // A repeated Ctrl-R moves to the next older match, if there is one.
                    Some(nth) if search(history, &text, nth + 1).is_some() => Some(nth + 1),
                    Some(nth) => Some(nth),
                    None => Some(0),
                };
            }
            "g" => self.line.borrow_mut().search = None,
            "c" => {
                // With a selection, Ctrl-C copies it instead of interrupting.
                let range = (input.selection_start().ok().flatten(), input.selection_end().ok().flatten());
                if range.0 != range.1 {
                    return false;
                }
                self.set_text("", 0);
                self.line.borrow_mut().search = None;
                self.act.emit(Act::Send(ToEngine::Type { tab: self.tab, line: INTERRUPT.into() }.into()));
            }
            _ => return false,
        }

        self.changed(false);
        true
    }

    /// Handles a key press. A branch that returns without `prevent_default` leaves the key to the browser.
    fn key(&self, event: &KeyboardEvent, history: &[&str]) {
        let key = event.key();
        let (open, chosen, options, matched) = {
            let line = self.line.borrow();
            let options: Vec<usize> = line.options().map(|(i, _)| i).collect();
            let matched = line.search.and_then(|nth| search(history, &line.text, nth)).map(str::to_owned);
            (line.open && !options.is_empty(), line.chosen, options, matched)
        };

        if event.is_composing() {
            return;
        }
        let escaped = std::mem::replace(&mut self.line.borrow_mut().escaped, key == "Escape");
        if event.ctrl_key() && !event.alt_key() && !event.meta_key() {
            // Leave Ctrl+Shift shortcuts to the browser.
            if !event.shift_key() && self.edit(&key.to_ascii_lowercase(), history) {
                event.prevent_default();
            }
            return;
        }

        let searching = self.line.borrow().search.is_some();
        match key.as_str() {
            "Enter" if event.shift_key() && !searching => self.break_line(),
            "Enter" => {
                let typed = self.input().map(|i| i.value()).unwrap_or_default();
                self.submit(if searching { matched.unwrap_or_default() } else { typed });
            }
            "Tab" | "ArrowRight" | "Escape" if searching => {
                self.line.borrow_mut().search = None;
                let text = matched.filter(|_| key != "Escape").unwrap_or_default();
                self.set_text(&text, text.len());
                self.changed(false);
            }
            "Tab" if event.shift_key() || escaped => return,
            "Tab" if open => self.accept(chosen),
            "Tab" => {
                // Without Escape, Tab leaves only an empty line. Otherwise the rest of a command could be
                // typed elsewhere.
                if self.line.borrow().text.is_empty() {
                    return;
                }
                self.changed(true);
            }
            "ArrowUp" | "ArrowDown" if open => {
                let at = options.iter().position(|&i| i == chosen).unwrap_or(0);
                let by = if key == "ArrowUp" { options.len() - 1 } else { 1 };
                self.line.borrow_mut().chosen = options[(at + by) % options.len()];
                self.redraw.force_update();
            }
            "ArrowUp" | "ArrowDown" => self.recall(history, key == "ArrowUp"),
            "Escape" if self.line.borrow().open => self.close(),
            // Move the focus just outside the field, where the page's shortcuts work.
            "Escape" => focus(&format!("{}-keys", self.name)),
            "ArrowLeft" | "ArrowRight" | "Home" | "End" => {
                // The completions were for the old caret position.
                self.close();
                return;
            }
            _ => return,
        }
        event.prevent_default();
    }
}

fn scroll_to(element: &web_sys::Element) {
    let options = web_sys::ScrollIntoViewOptions::new();
    options.set_block(web_sys::ScrollLogicalPosition::Nearest);
    element.scroll_into_view_with_scroll_into_view_options(&options);
}

/// Keeps the highlighted completion and the field in view in a short window, such as above a phone's
/// keyboard.
#[hook]
fn use_in_view(name: &'static str, chosen: usize) {
    use_effect_with(chosen, move |chosen| {
        document().get_element_by_id(&format!("{name}-ac-{chosen}")).inspect(scroll_to);
    });
    use_effect_with((), move |()| {
        let input = format!("{name}-input");
        let listener = Listener::new(&["resize", "focusin", "input"], move |_| {
            document().active_element().filter(|active| active.id() == input).inspect(scroll_to);
        });
        move || drop(listener)
    });
}

/// Pads the replies above the prompt, so that the completions do not cover the last ones. The padding only
/// grows while they are open, because the replies would otherwise jump with every key.
#[hook]
fn use_room_for_list(field: &NodeRef, is_open: bool) {
    let padding = use_mut_ref(|| 0.0);
    let field = field.clone();
    use_effect(move || {
        let before = *padding.borrow();
        if !is_open && before == 0.0 {
            return;
        }
        let find = |css: &str| {
            field.cast::<web_sys::Element>()?.closest("section").ok()??.query_selector(css).ok()?
        };
        let Some(replies) = find(".term__o, .script__steps") else { return };

        let area = replies.get_bounding_client_rect();
        let covered = find(".ac").map(|list| area.bottom() - list.get_bounding_client_rect().top());
        let fits = |covered: &f64| covered + REPLIES_HEIGHT_MIN <= area.height();
        let now = if is_open { covered.filter(fits).map_or(before, |it| it.max(before)) } else { 0.0 };
        padding.replace(now);
        let style = replies.unchecked_ref::<web_sys::HtmlElement>().style();
        let _ = style.set_property("padding-bottom", &format!("{now:.0}px"));
    });
}

/// Draws the completions around the highlighted one, with its help text.
fn list(editor: &Editor) -> Html {
    let name = editor.name;
    let line = editor.line.borrow();
    let options: Vec<usize> = line.options().map(|(i, _)| i).collect();
    let at = options.iter().position(|&i| i == line.chosen).unwrap_or(0);
    let first = at.saturating_sub(ROWS / 2).min(options.len().saturating_sub(ROWS));

    let row = |&i: &usize| {
        let Candidate { text, syntax, .. } = &line.found.candidates[i];
        let editor = editor.clone();
        let onmousedown = Callback::from(move |event: MouseEvent| {
            // The focus stays in the field.
            event.prevent_default();
            editor.accept(i);
        });
        html! { <div role="option" id={format!("{name}-ac-{i}")} aria-selected={(i == line.chosen).to_string()} {onmousedown}>
        <span><b>{ text }</b>{ format!(" {syntax}") }</span></div> }
    };
    let chosen = line.found.candidates.get(line.chosen);
    // Hints describe arguments that the user must type, and cannot be selected.
    let hints = line.found.candidates.iter().filter(|candidate| candidate.text.is_empty());

    html! {
        <div class="ac" tabindex="-1" onmousedown={|event: MouseEvent| event.prevent_default()}>
            <div role="listbox" id={format!("{name}-ac")} aria-label="Completions">
                { for options.iter().skip(first).take(ROWS).map(row) }
            </div>
            { for hints.map(|candidate| html! { <p>{ &candidate.help }</p> }) }
            if let Some(chosen) = chosen.filter(|_| !options.is_empty()) {
                <p>{ &chosen.help }</p>
            } else if let Some(Syntax { before, here, after, summary }) = &line.found.syntax {
                <p class="ac__s">{ before }{ " " }<b>{ here }</b>{ " " }{ after }</p>
                <p>{ summary }</p>
            }
        </div>
    }
}

/// Returns the handler that submits a paste of several lines as commands. The text after the last complete command
/// stays in the field.
fn on_paste(editor: &Editor) -> Callback<Event> {
    let editor = editor.clone();
    Callback::from(move |event: Event| {
        let Some(field) = editor.input() else { return };
        let Ok(event) = event.dyn_into::<web_sys::ClipboardEvent>() else { return };
        let Some(text) = event.clipboard_data().and_then(|d| d.get_data("text").ok()) else { return };
        if !text.contains('\n') {
            return;
        }
        event.prevent_default();
        let text = format!("{}{}", field.value(), text.replace('\r', ""));
        let mut lines = paste::commands(&text);
        let rest = lines.pop().unwrap_or_default();
        if !lines.is_empty() {
            // The trailing newline tells the worker that this is a paste.
            editor.submit(format!("{}\n", lines.join("\n")));
        }
        editor.set_text(&rest, rest.len());
        editor.changed(false);
    })
}

#[component]
pub fn Prompt(props: &Props) -> Html {
    let line = use_mut_ref(TypedLine::default);
    let redraw = use_force_update();
    let editor = Editor {
        line: line.clone(),
        field: props.field.clone(),
        redraw,
        act: props.act.clone(),
        tab: props.tab,
        name: props.name,
    };

    // Discard the line when the user switches tabs. Yew can postpone an effect, which would then discard what was typed since.
    let shown_tab = use_mut_ref(|| props.tab);
    if shown_tab.replace(props.tab) != props.tab {
        let latest_request = line.borrow().latest_request + 1;
        line.replace(TypedLine { latest_request, ..TypedLine::default() });
        editor.set_text("", 0);
    }
    let name = props.name;
    use_in_view(name, line.borrow().chosen);

    let oninput = {
        let editor = editor.clone();
        Callback::from(move |_: InputEvent| {
            editor.line.borrow_mut().back = 0;
            editor.changed(false);
        })
    };
    let onkeydown = {
        let editor = editor.clone();
        let history = props.history.clone();
        Callback::from(move |event: KeyboardEvent| editor.key(&event, &lines_of(&history)))
    };
    let onblur = {
        let editor = editor.clone();
        Callback::from(move |_: FocusEvent| editor.close())
    };

    let onpaste = on_paste(&editor);

    let shown = line.borrow();
    let has_options = shown.options().next().is_some();
    let open =
        shown.open && (has_options || !shown.found.candidates.is_empty() || shown.found.syntax.is_some());
    use_room_for_list(&props.field, open);
    let found =
        shown.search.map(|nth| search(&lines_of(&props.history), &shown.text, nth).unwrap_or("no match"));
    let ghost = found.map_or_else(|| shown.ghost(), |found| format!("   {found}"));
    let expanded = open && has_options;
    let prompt = if found.is_some() { "(reverse-i-search)" } else { &props.prompt };
    let placeholder = match props.enabled {
        true => props.busy.then_some("waiting for the reply"),
        false => Some("the servers are not running"),
    };

    html! {
        <div class="term__i"><label class="pr" for={format!("{name}-input")}>{ prompt }</label>
            <span class="term__f">
                <input ref={props.field.clone()} id={format!("{name}-input")} spellcheck="false" autocomplete="off" autocapitalize="off" aria-label="Command"
                    role="combobox" aria-autocomplete="list" aria-expanded={expanded.to_string()} aria-controls={format!("{name}-ac")}
                    aria-activedescendant={expanded.then(|| format!("{name}-ac-{}", shown.chosen))}
                    aria-describedby={format!("{name}-hint {name}-keys")} enterkeyhint="send" disabled={!props.enabled}
                    {oninput} {onkeydown} {onblur} {onpaste} {placeholder} />
                if !ghost.is_empty() {
                    <span class="ghost" id={format!("{name}-hint")}><i aria-hidden="true">{ &shown.text }</i>{ ghost }</span>
                }
            </span>
            if open { { list(&editor) } }
        </div>
    }
}
