//! The lesson editor, with a live preview.
//!
//! The text is checked in three ways. It is parsed on each edit. A valid lesson is run in a separate
//! simulation (the *rehearsal*). On request, it is also tested at several learners' speeds (`Paces`).

use super::rehearsal::{Paces, use_paces, use_rehearsal};
use crate::browser::events::value_of;
use crate::browser::{address, clipboard, document, download};
use crate::panels::drafts::view::DraftNote;
use crate::state::act::Act;
use crate::state::lessons::act::LessonAct;
use crate::state::lessons::{LessonText, Source, read};
use std::rc::Rc;
use vitrine_protocol::lesson::feedback::Feedback;
use vitrine_protocol::lesson::text::{Lesson, Task};
use wasm_bindgen::JsCast;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// The last version of the lesson that parsed.
    pub of: LessonText,
    /// The text as it was typed.
    pub text: Rc<str>,
    /// Counts lesson starts.
    pub begun: u32,
    /// The displayed step, which a restart returns to.
    pub shown: usize,
    /// Whether code waits for the author to run it.
    pub code_waits: bool,
    pub act: Callback<Act>,
}

/// Returns a note for each question that says when it is graded. Authors expect that to happen at the click,
/// but a prediction is graded only after a later check.
fn when_judged(lesson: &Lesson) -> impl Iterator<Item = Feedback> {
    lesson.steps.iter().flat_map(|step| {
        step.tasks.iter().enumerate().filter_map(|(at, task)| {
            let Task::Question(question) = task else { return None };
            let when = step.judged_after(at).map_or_else(
                || "immediately, and the learner can try again".to_owned(),
                |check| format!("once the check on line {} passes", check.line),
            );
            Some(Feedback::at(question.line, format!("this question is graded {when}.")))
        })
    })
}

/// Returns whether the lesson has errors, and the messages to show below the editor.
fn findings(
    parse_error: Option<&Feedback>,
    rehearsal: Option<Vec<Feedback>>,
    paces: &Paces,
    props: &Props,
) -> (bool, Vec<Feedback>) {
    if let Some(error) = parse_error {
        return (true, vec![error.clone()]);
    }

    let status = match (rehearsal, paces) {
        (Some(found), _) if !found.is_empty() => return (true, found),
        (_, Paces::Tried(found)) if !found.is_empty() => return (true, found.clone()),
        (_, Paces::Tried(_)) => {
            "The lesson passes at every pace, and when typed in lowercase. It fails if a command is left out, or if all servers are down."
        }
        (_, Paces::Trying) => {
            "Testing with 0, 8, 30 and 120 seconds before each command, and with common mistakes …"
        }
        (Some(_), Paces::NotTried) => "The lesson runs to its end.",
        (None, Paces::NotTried) if props.code_waits => {
            "The lesson is waiting for its code. Click Run in the Code panel."
        }
        (None, Paces::NotTried) => "Running the lesson …",
    };
    (false, std::iter::once(Feedback::general(status)).chain(when_judged(&props.of.lesson)).collect())
}

/// Selects a line of the editor's text and scrolls to it. Line numbers start at 1.
fn select_line(number: usize) -> Option<()> {
    let area: HtmlTextAreaElement = document().get_element_by_id("lesson-text")?.dyn_into().ok()?;
    let text = area.value();
    // The browser counts UTF-16 units.
    let lens: Vec<u32> =
        text.split('\n').take(number).map(|line| line.encode_utf16().count() as u32).collect();
    let (last, above) = lens.split_last()?;
    let start = above.iter().map(|len| len + 1).sum();

    // Browsers scroll to the cursor when the field gets the focus, but not to a selection.
    area.set_selection_range(start, start).ok()?;
    area.focus().ok()?;
    area.set_selection_range(start, start + last).ok()
}

/// Renders a message. Its line number becomes a button that selects that line.
fn with_line_button(message: &Feedback) -> Html {
    let text = message.text.as_str();
    match message.line {
        Some(line) => {
            let onclick = move |_| select_line(line as usize).unwrap_or_default();
            html! { <p><button class="link" {onclick}>{ format!("Line {line}") }</button>{ ": " }{ text }</p> }
        }
        None => html! { <p>{ text }</p> },
    }
}

#[component]
pub fn Editor(props: &Props) -> Html {
    let Props { act, text, .. } = props;
    let parse_error = use_memo((text.clone(), *text == props.of.text), |(text, is_open)| {
        if *is_open { None } else { Lesson::parse(text).err().map(Feedback::from) }
    });
    let rehearsal = use_rehearsal(&props.of, true, act);
    let (paces, try_paces) = use_paces(&props.of, act);
    let (has_errors, mut feedback) = findings(Option::as_ref(&parse_error), rehearsal, &paces, props);

    // The simulation restarts only when the author asks.
    let running = use_memo(props.begun, |_| props.of.lesson.clone());
    if (&running.world.deployment, &running.world.steps)
        != (&props.of.lesson.world.deployment, &props.of.lesson.world.steps)
    {
        feedback.insert(
            0,
            Feedback::general("You changed the setup, but the old one is still running. Click Restart."),
        );
    }

    let change = act.reform(|event: InputEvent| Act::Lesson(LessonAct::Type(value_of(&event))));
    let restart = {
        let of = props.of.clone();
        let text = text.clone();
        let step = props.shown;
        act.reform(move |_: MouseEvent| {
            let typed = (text != of.text).then(|| read(Source::Text, &text).ok()).flatten();
            Act::Lesson(LessonAct::Begin { of: typed.unwrap_or_else(|| of.clone()), step, own: false })
        })
    };
    let save = {
        let text = text.clone();
        let act = act.clone();
        Callback::from(move |_: MouseEvent| {
            if let Err(why) = download::text("lesson.md", &text) {
                act.emit(Act::Notice(Some(why)));
            }
        })
    };
    let link = {
        let text = text.clone();
        let act = act.clone();
        Callback::from(move |_: MouseEvent| match address::of_lesson(None, &text) {
            Ok(link) => {
                let act = act.clone();
                clipboard::copy(&link, move |copied| {
                    let feedback = if copied { "Link copied." } else { "The browser blocked copying." };
                    act.emit(Act::Notice(Some(feedback.into())));
                });
            }
            Err(why) => act.emit(Act::Notice(Some(why))),
        })
    };

    html! {
        <aside class="insp editor" id="inspector" tabindex="-1" aria-label="Lesson editor">
            <div class="insp__h"><h2>{ "Lesson editor" }</h2>
                <button class="btn btn--sm btn--quiet" onclick={act.reform(|_| Act::Lesson(LessonAct::Edit(false)))}>{ "Close" }</button></div>
            <textarea id="lesson-text" spellcheck="false" aria-label="Markdown" value={AttrValue::from(text.clone())} oninput={change} />
            <div id="lesson-wrong" role="status" tabindex="0" class={classes!("editor__said", has_errors.then_some("al"))}>
                { for feedback.iter().map(with_line_button) }</div>
            <div class="row">
                <button class="btn btn--sm" id="lesson-restart" title="Restart the lesson with its current setup" onclick={restart}>{ "Restart" }</button>
                <button class="btn btn--sm" id="lesson-paces" onclick={try_paces}>{ "Test the lesson" }</button>
                <button class="btn btn--sm" onclick={save}>{ "Save as a file" }</button>
                <button class="btn btn--sm" onclick={link}>{ "Copy a link" }</button>
            </div>
            <DraftNote />
            { crate::panels::invite::view::reach_note() }
        </aside>
    }
}
