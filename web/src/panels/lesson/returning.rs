//! The card for somebody who closed the tab in a lesson and has come back.

use super::following::use_following;
use super::foot::{next_lesson, onward};
use super::steps::{option, pegs};
use super::view::ticked;
use crate::state::act::Act;
use crate::state::lessons::Returning;
use crate::state::lessons::act::LessonAct;
use crate::state::overlays::Sheet;
use crate::widgets::card::Card;
use yew::prelude::*;

/// How many of the steps that were done are named.
const DONE_SHOWN: usize = 2;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub to: Returning,
    pub act: Callback<Act>,
}

#[component]
pub fn ReturnCard(props: &Props) -> Html {
    let Props { to: Returning { of, step }, act } = props;
    let steps = &of.lesson.steps;
    let done = steps.len().min(*step);
    let following = use_following(of, done == steps.len());
    let (verb, button) = match steps.get(done) {
        Some(next) => {
            let resume = act.reform(|_| Act::Lesson(LessonAct::Resume));
            ("You were in", onward(&format!("Continue with step {}", done + 1), &next.title, resume))
        }
        None => ("You have finished", next_lesson(following, act)),
    };
    let again = of.clone();
    let again = act.reform(move |_| Act::Lesson(LessonAct::Begin { of: again.clone(), step: 0, own: false }));
    let head = html! { <>{ pegs(steps.len(), done) }<div class="card__h">{ "Welcome back" }</div></> };
    html! {
        <Card label="Lesson" class="card--lesson" {head} foot={html! { <div class="foot__r">{ button }</div> }} meaning="Return">
            <h2 class="big">{ format!("{verb} “{}”", of.lesson.title) }</h2>
            { for steps[done.saturating_sub(DONE_SHOWN)..done].iter().map(|step| html! { <div class="check ok">{ ticked(true, &step.title) }</div> }) }
            <p>{ "The servers lost their power with the tab, and have started again." }</p>
            <div class="opts">
                if done > 0 { { option("lesson-over", "i-restart", "Start over", again) } }
                { option("lesson-more", "i-play", "Another lesson", act.reform(|_| Act::Dialog(Some(Sheet::Lessons)))) }
                { option("lesson-free", "i-bolt", "Free play", act.reform(|_| Act::Lesson(LessonAct::Leave))) }
            </div>
        </Card>
    }
}
