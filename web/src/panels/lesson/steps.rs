//! Where the learner is among the steps, and the list that "Step 2 of 4" opens.

use super::view::Props;
use crate::state::act::Act;
use crate::state::lessons::act::LessonAct;
use crate::state::teaching::TeachSheet;
use crate::state::tools::Tool;
use crate::widgets::markup::icon;
use vitrine_protocol::lesson::Learn;
use yew::prelude::*;

/// A mark for each of so many steps, of which `done` are done.
pub fn pegs(steps: usize, done: usize) -> Html {
    let peg = |step: usize| html! { <i class={classes!((step < done).then_some("done"), (step == done).then_some("now"))}></i> };
    html! { <div class="pegs" aria-hidden="true">{ for (0..steps).map(peg) }</div> }
}

/// A row of a list to choose from.
pub fn option(id: &'static str, symbol: &str, name: &str, onclick: Callback<MouseEvent>) -> Html {
    html! { <button {id} {onclick}>{ icon(symbol) }{ name }</button> }
}

/// The steps that may be read, and what else can be done with the lesson. `act` also closes the list.
pub fn list(props: &Props, act: &Callback<Act>) -> Html {
    let at = props.state.as_ref().map_or(0, |state| state.step as usize);
    let (talk, edits, shown) = (props.talk, props.edits, props.shown);
    let lesson = act.reform(Act::Lesson);
    let restart =
        |step: usize| lesson.reform(move |_| LessonAct::Learn(Learn::Restart { step: step as u32 }));
    let steps = props.of.lesson.steps.iter().enumerate().map(|(number, step)| {
        let is_closed = number > at && props.fewest.is_none();
        let note = if is_closed { "comes later" } else if number == at { "you are here" } else if number < at { "done" } else { "" };
        html! {
            <button disabled={is_closed} aria-current={(number == shown).then_some("step")} onclick={lesson.reform(move |_| LessonAct::Show(number))}>
                <span class="num">{ number + 1 }</span>{ &step.title }<small>{ note }</small></button>
        }
    });
    html! {
        <div class="opts">
            { for steps }
            { option("lesson-again", "i-restart", "Start this step again", restart(shown)) }
            { option("lesson-over", "i-prev", "Start over", restart(0)) }
            { option("lesson-tools", "i-grid", "Show all controls", act.reform(|_| Act::Tool(Tool::Everything, true))) }
            { option("lesson-talk", "i-text", if talk { "Leave the projector view" } else { "Show on a projector" }, lesson.reform(move |_| LessonAct::Talk(!talk))) }
            { option("lesson-speaker", "i-eye", "Open the speaker's window", lesson.reform(|_| LessonAct::Speaker(true))) }
            { option("lesson-invite", "i-share", "Link for students", act.reform(|_| TeachSheet::Invite.open())) }
            { option("lesson-handout", "i-export", "Print a handout", act.reform(|_| TeachSheet::Handout.open())) }
            { option("lesson-edit", "i-conf", if edits { "Close the editor" } else { "Edit this lesson" }, lesson.reform(move |_| LessonAct::Edit(!edits))) }
            { option("lesson-quit", "i-bolt", "Free play", lesson.reform(|_| LessonAct::Leave)) }
        </div>
    }
}
