//! A lesson that came from outside, by a link or as a file: its title and first words, before anything of it runs.

use super::text::Lesson;
use super::view::beginning;
use super::words::Writer;
use crate::panels::share::view::ask;
use crate::protocol::{Answer, ToEngine};
use crate::shared::words::count;
use crate::shell::dialog::Dialog;
use crate::shell::lessons::LessonAct;
use crate::shell::state::lessons::LessonText;
use crate::shell::ui::Act;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub of: LessonText,
    pub act: Callback<Act>,
}

/// Plays a lesson's own lines beside the page's cluster, to find what cannot hold. Nothing if all is well.
#[hook]
pub fn use_rehearsal(of: &LessonText, act: &Callback<Act>) -> UseStateHandle<Option<Result<(), String>>> {
    let said = use_state(|| None);
    let (act, result) = (act.clone(), said.clone());
    use_effect_with(of.clone(), move |of| {
        let text = of.text.to_string();
        result.set(None);
        ask(
            &act,
            move |id| ToEngine::Rehearse { id, text },
            move |answer| match answer {
                Ok(Answer::Said(why)) if !why.is_empty() => result.set(Some(Err(why))),
                _ => result.set(Some(Ok(()))),
            },
        );
    });
    said
}

/// How long it is, in words.
fn size(lesson: &Lesson) -> String {
    count(lesson.steps.len(), "step", "steps")
}

#[component]
pub fn Offer(props: &Props) -> Html {
    let act = &props.act;
    let rehearsal = use_rehearsal(&props.of, act);
    let of = props.of.clone();
    let begin = act
        .reform(move |_: MouseEvent| Act::Lesson(LessonAct::Begin { of: of.clone(), step: 0, own: false }));
    let close = act.reform(|()| Act::Lesson(LessonAct::Offer(None)));
    html! {
        <Dialog title={props.of.lesson.title.clone()} class={classes!("offer")} close={close.clone()}>
            <div class="sheet__p">{ beginning(&props.of.lesson, &Writer::new(None, act)) }</div>
            <p class="dim">{ format!("A lesson of {}. It has a cluster of its own; yours stays as it is.", size(&props.of.lesson)) }</p>
            if let Some(Err(why)) = &*rehearsal { <p class="al" id="offer-warning" role="status">{ why }</p> }
            <div class="row"><button class="btn btn--go" id="lesson-begin" onclick={begin}>{ "Start" }</button>
                <button class="btn" onclick={close.reform(|_: MouseEvent| ())}>{ "Not now" }</button></div>
        </Dialog>
    }
}
