//! The dialog that offers a lesson from a link or a file. It shows the title, the introduction and any errors
//! before the user starts the lesson.

use super::labels::{Label, Labels, language_of};
use super::rehearsal::use_rehearsal;
use super::view::beginning;
use super::words::Writer;
use crate::state::act::Act;
use crate::state::lessons::LessonText;
use crate::state::lessons::act::LessonAct;
use crate::widgets::dialog::Dialog;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub of: LessonText,
    pub act: Callback<Act>,
}

#[component]
pub fn Offer(props: &Props) -> Html {
    let act = &props.act;
    let labels = Labels::of(&props.of.lesson);
    let size = labels.count(props.of.lesson.steps.len(), Label::OneStep, Label::Steps);
    let rehearsal = use_rehearsal(&props.of, false, act);
    let of = props.of.clone();
    let begin = act
        .reform(move |_: MouseEvent| Act::Lesson(LessonAct::Begin { of: of.clone(), step: 0, own: false }));
    let close = act.reform(|()| Act::Lesson(LessonAct::Offer(None)));
    html! {
        <Dialog title={props.of.lesson.title.clone()} class={classes!("offer")} close={close.clone()}>
            <div class="sheet__p" lang={language_of(&props.of.lesson).to_owned()}>{ beginning(&props.of.lesson, &Writer::new(None, act).about(&props.of.lesson.world.deployment)) }</div>
            <p class="dim" lang={labels.language()}>{ labels.fill(Label::Offer, &[&size]) }</p>
            if let Some(found) = rehearsal.filter(|found| !found.is_empty()) {
                <div class="al" id="offer-warning" role="status">{ for found.into_iter().map(|why| html! { <p>{ why.to_string() }</p> }) }</div>
            }
            <div class="row" lang={labels.language()}><button class="btn btn--go" id="lesson-begin" onclick={begin}>{ labels.get(Label::Start) }</button>
                <button class="btn" onclick={close.reform(|_: MouseEvent| ())}>{ labels.get(Label::NotNow) }</button></div>
        </Dialog>
    }
}
