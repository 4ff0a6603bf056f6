//! The card of a lesson: the present step with its buttons, questions and checks.

use super::obstacles::{Obstacle, obstacles};
use super::text::{Lesson, LessonPart, LessonStep, LineButton, Question, Task};
use super::words::Writer;
use crate::protocol::lesson::{Learn, LessonState, TaskState};
use crate::protocol::model::Cluster;
use crate::shared::snapshot::Shared;
use crate::shell::lessons::{LessonAct, Shown, learning};
use crate::shell::state::lessons::LessonText;
use crate::shell::ui::{Act, Sheet, icon};
use std::rc::Rc;
use vitrine_core::sim::scenario::{Command, Whom};
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub of: LessonText,
    pub state: Option<Shown>,
    /// The step that is read.
    pub shown: usize,
    /// The fewest actions that this lesson took before, if it was done.
    pub fewest: Option<u32>,
    pub talk: bool,
    pub notes: bool,
    pub edits: bool,
    pub cluster: Shared<Cluster>,
    pub act: Callback<Act>,
}

/// What a step is drawn from.
struct StepContext<'a> {
    props: &'a Props,
    writer: Writer<'a>,
    step: &'a LessonStep,
    /// How far the step is; nothing of another than the present one.
    state: Option<&'a LessonState>,
    /// Whether everything of it is done.
    done: bool,
}

#[component]
pub fn LessonCard(props: &Props) -> Html {
    let act = &props.act;
    let lesson = &props.of.lesson;
    let state = props.state.as_deref();
    let at = state.map_or(0, |state| state.step as usize);
    let shown = props.shown.min(lesson.steps.len() - 1);
    let present = state.filter(|state| state.step as usize == shown && !state.preparing);
    let drawn = StepContext {
        props,
        writer: Writer::new(props.of.source.name(), act),
        step: &lesson.steps[shown],
        state: present,
        // What was done once stays open to be read.
        done: shown < at || present.is_some_and(|state| state.done) || (shown > at && props.fewest.is_some()),
    };
    let over = drawn.done && shown + 1 == lesson.steps.len();
    html! {
        <aside class="lesson lesson--open" aria-label="Lesson">
            <div class="lesson__in">
                { head(props, shown) }
                <ol class="pegs" aria-hidden="true">{ for (0..lesson.steps.len()).map(|step| {
                    let class = if step < at || (step == at && over) { "done" } else if step == at { "now" } else { "" };
                    html! { <li {class}></li> }
                }) }</ol>
                if shown == 0 { <div class="lesson__intro">{ for lesson.intro.iter().map(|part| drawn.part(part)) }</div> }
                <h2 id="lesson-step" tabindex="-1">{ &drawn.step.title }</h2>
                { match state {
                    Some(state) if !state.failed.is_empty() => html! {
                        <p class="note note--alert" role="alert">{ format!("This step could not be prepared. {}", state.failed) }</p>
                    },
                    Some(state) if !state.preparing => Html::default(),
                    _ => html! { <p class="dim" role="status">{ "Preparing the cluster …" }</p> },
                } }
                { drawn.parts() }
                if over { { ending(props) } }
                if let Some(state) = present { { in_the_way(props, state, shown) } }
            </div>
            { foot(props, state, shown) }
        </aside>
    }
}

fn head(props: &Props, shown: usize) -> Html {
    let act = &props.act;
    let lesson = &props.of.lesson;
    let (talk, edits) = (props.talk, props.edits);
    let again = learning(act, Learn::Restart { step: shown as u32 });
    let button = |id: &'static str,
                  label: &'static str,
                  symbol: &str,
                  pressed: Option<bool>,
                  onclick: Callback<MouseEvent>| {
        html! { <button class="ib ib--sm" {id} aria-label={label} title={label} aria-pressed={pressed.map(|on| on.to_string())} {onclick}>{ icon(symbol) }</button> }
    };
    html! {
        <div class="lesson__h"><span>{ format!("Step {} of {}", shown + 1, lesson.steps.len()) }</span><span class="lesson__b">
            { button("lesson-again", "Back to the beginning of this step", "i-restart", None, again) }
            { button("lesson-talk", "Show on a projector: large text, the step and the stage only", "i-text", Some(talk),
                act.reform(move |_| Act::Lesson(LessonAct::Talk(!talk)))) }
            { button("lesson-edit", "Edit this lesson", "i-conf", Some(edits), act.reform(move |_| Act::Lesson(LessonAct::Edit(!edits)))) }
            { button("lesson-leave", "Free play: leave the lesson", "i-x", None, act.reform(|_| Act::Lesson(LessonAct::Leave))) }
        </span></div>
    }
}

/// Where a lesson ends.
fn ending(props: &Props) -> Html {
    let act = &props.act;
    let actions = props.state.as_ref().map_or(0, |state| state.actions);
    let taken = crate::shared::words::amount(actions.into(), "action", "actions");
    html! {
        <div class="lesson__end">
            if props.of.lesson.is_challenge() {
                <p role="status">{ match props.fewest.filter(|fewest| *fewest < actions) {
                    Some(fewest) => format!("Done with {taken}. Your best is {fewest}."),
                    None => format!("Done with {taken}: your best so far."),
                } }</p>
            }
            <div class="row">
                <button class="btn btn--go" id="lesson-more" onclick={act.reform(|_| Act::Dialog(Some(Sheet::Lessons)))}>{ "More lessons" }</button>
                <button class="btn" id="lesson-free" onclick={act.reform(|_| Act::Lesson(LessonAct::Leave))}>{ "Free play" }</button>
            </div>
        </div>
    }
}

/// Why a check does not hold: its time is over, or something else is broken.
fn in_the_way(props: &Props, state: &LessonState, shown: usize) -> Html {
    if state.done || state.question.is_some() {
        return Html::default();
    }
    let act = &props.act;
    let found = obstacles(&props.of.lesson, shown, &props.cluster);
    html! { <>
        if !found.is_empty() {
            <div class="note note--alert" id="in-the-way" role="status">{ "Something else is broken, and may be in the way:" }
                { for found.into_iter().map(|Obstacle { text, undo }| {
                    let line = undo.clone();
                    html! { <div class="row"><span>{ text }</span><button class="btn btn--sm" onclick={act.reform(move |_| Act::Line(line.clone()))}>{ undo }</button></div> }
                }) }
            </div>
        }
        if !state.late.is_empty() {
            <div class="note" id="late" role="status">{ format!("Not yet: {}.", state.late) }
                <div class="row"><button class="btn btn--sm" onclick={learning(act, Learn::Restart { step: shown as u32 })}>
                    { "Back to the beginning of this step" }</button></div></div>
        }
    </> }
}

fn foot(props: &Props, state: Option<&LessonState>, shown: usize) -> Html {
    let act = &props.act;
    let steps = props.of.lesson.steps.len();
    let at = state.map_or(0, |state| state.step as usize);
    let done = state.is_some_and(|state| state.done);
    let show = |step: usize| act.reform(move |_: MouseEvent| Act::Lesson(LessonAct::Show(step)));
    let next = if shown == at && done { learning(act, Learn::Next) } else { show(shown + 1) };
    let reads = shown < at || props.fewest.is_some();
    let ready = (reads || done) && shown + 1 < steps;
    let waits = match state {
        Some(state) if shown != at => format!("you are at step {}", state.step + 1),
        Some(state) if state.question.is_some() => "your answer, please".to_owned(),
        Some(state) if !state.done => "waits for the check".to_owned(),
        _ => String::new(),
    };
    html! {
        <div class="lesson__f">
            <button class="btn btn--sm btn--quiet" id="lesson-back" disabled={shown == 0} onclick={show(shown.saturating_sub(1))}>{ "Back" }</button>
            <span>{ waits }</span>
            <button class={classes!("btn", "btn--sm", ready.then_some("btn--go"))} id="lesson-next" disabled={!ready} onclick={next}>{ "Next" }</button>
        </div>
    }
}

/// Whose terminal a line goes to, or what its comment says.
fn caption(line: &LineButton) -> String {
    match &line.command {
        _ if !line.words.is_empty() => line.words.clone(),
        Command::Say { whom: Whom::Cluster, .. } => "to the cluster".into(),
        Command::Say { whom: Whom::Node(name), .. } => format!("to {name}"),
        Command::Say { whom: Whom::Each, .. } => "to each node".into(),
        Command::Time(_) => "let time pass".into(),
        _ => String::new(),
    }
}

impl StepContext<'_> {
    /// The whole step. What stands behind its tasks is shown once they are done.
    fn parts(&self) -> Html {
        let last = self.step.parts.iter().rposition(|part| matches!(part, LessonPart::Tasks(_)));
        let hidden = |at: usize| !self.done && last.is_some_and(|last| at > last);
        let shown = self
            .step
            .parts
            .iter()
            .enumerate()
            .filter(|(at, part)| !(hidden(*at) && matches!(part, LessonPart::Text(_))));
        shown.map(|(_, part)| self.part(part)).collect()
    }

    fn part(&self, part: &LessonPart) -> Html {
        match part {
            LessonPart::Text(block) => self.writer.block(block),
            LessonPart::Tasks(tasks) => tasks.clone().map(|at| self.task(at)).collect(),
            LessonPart::Hint(word, parts) => html! {
                <details class="hint"><summary>{ word }</summary>{ for parts.iter().map(|part| self.part(part)) }</details>
            },
            LessonPart::Note(note) if self.props.talk && self.props.notes => {
                html! { <p class="speaker">{ note }</p> }
            }
            LessonPart::Note(_) => Html::default(),
        }
    }

    fn task(&self, at: usize) -> Html {
        let state = self.state.and_then(|state| state.tasks.get(at));
        match &self.step.tasks[at] {
            Task::Line(line) => self.line(at, line, state),
            Task::Check(check) => {
                let ok = self.done || state == Some(&TaskState::Check(true));
                html! { <div class={classes!("check", ok.then_some("ok"))}>{ ticked(ok, &check.words) }</div> }
            }
            Task::Question(question) => self.question(at, question, state),
        }
    }

    fn line(&self, at: usize, line: &LineButton, state: Option<&TaskState>) -> Html {
        let Some(TaskState::Line { run, said, error }) = state else {
            return html! { <div class="run run--still"><code><small>{ caption(line) }</small>{ shown_line(line) }</code></div> };
        };
        let tasks = self.state.map_or(&[][..], |state| &state.tasks);
        // What comes first is waited for: an answer, or that something is so.
        let is_open = |task: &TaskState| {
            matches!(task, TaskState::Check(false) | TaskState::Question { chosen: None, .. })
        };
        let early = !line.hinted && tasks[..at].iter().any(is_open);
        // An answer that is not the expected one: the line can be tried again.
        let about = |task: &Task| match (task, &line.command) {
            (Task::Check(check), Command::Say { line, .. }) => check.about.as_ref() == Some(line),
            _ => false,
        };
        let mut behind = self.step.tasks.iter().zip(tasks).skip(at + 1);
        let wrong =
            !said.is_empty() && behind.any(|(task, state)| about(task) && *state == TaskState::Check(false));
        let done = *run && !wrong;
        let onclick = learning(&self.props.act, Learn::Run { task: at as u32 });
        html! { <>
            <button class={classes!("run", done.then_some("run--done"))} disabled={early} {onclick}>
                <code><small>{ caption(line) }</small>{ shown_line(line) }</code>
                <span class="go">{ icon(if done { "i-check" } else { "i-play" }) }</span></button>
            if !said.is_empty() { <output class={classes!("said", error.then_some("al"))}>{ said }</output> }
        </> }
    }

    fn question(&self, at: usize, question: &Question, state: Option<&TaskState>) -> Html {
        let (chosen, right) = match state {
            Some(TaskState::Question { chosen, right }) => (*chosen, *right),
            _ => (
                None,
                question
                    .answers
                    .iter()
                    .position(|answer| answer.right)
                    .filter(|_| self.done)
                    .map(|place| place as u32),
            ),
        };
        let open = self.state.is_some_and(|state| state.question == Some(at as u32));
        let verdict = match (chosen, right) {
            (Some(_), None) => "You will see.",
            (Some(chosen), Some(right)) if chosen == right => "You were right.",
            (Some(_), Some(_)) => "It came differently.",
            _ => "",
        };
        html! {
            <div class="quiz" role="group" aria-label="Question">
                { for question.answers.iter().enumerate().map(|(n, answer)| {
                    let n = n as u32;
                    let is_right = right == Some(n);
                    let is_wrong = chosen == Some(n) && right.is_some() && !is_right;
                    let class = classes!("quiz__a", (chosen == Some(n)).then_some("chosen"), is_right.then_some("right"), is_wrong.then_some("wrong"));
                    let said = if is_right { ": right" } else if is_wrong { ": your answer, wrong" } else if chosen == Some(n) { ": your answer" } else { "" };
                    html! { <button {class} disabled={!open} onclick={learning(&self.props.act, Learn::Answer { task: at as u32, answer: n })}>
                        <span class="box">{ if is_right { icon("i-check") } else if is_wrong { icon("i-x") } else { Html::default() } }</span>
                        <span>{ self.writer.words(&answer.words) }<span class="sr">{ said }</span></span></button> }
                }) }
                if !verdict.is_empty() { <p class="quiz__v" role="status">{ verdict }</p> }
            </div>
        }
    }
}

/// A box that is ticked once something is so, and what that is.
pub fn ticked(ok: bool, text: &str) -> Html {
    html! { <>
        <span class="box">if ok { <svg aria-hidden="true"><use href="#i-check" /></svg> }</span>
        <span>{ text }<span class="sr">{ if ok { ": yes" } else { ": not yet" } }</span></span>
    </> }
}

/// The line as the learner could type it.
fn shown_line(line: &LineButton) -> String {
    match &line.command {
        Command::Say { line, .. } => line.clone(),
        command => command.to_string(),
    }
}

/// A lesson's beginning, for those who have not begun it.
pub fn beginning(lesson: &Rc<Lesson>, writer: &Writer<'_>) -> Html {
    let texts = lesson.intro.iter().filter_map(|part| match part {
        LessonPart::Text(block) => Some(writer.block(block)),
        _ => None,
    });
    texts.collect()
}
