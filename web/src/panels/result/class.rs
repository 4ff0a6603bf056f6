//! The teacher's table of a class's lesson results. It verifies pasted result links one after the other.
//!
//! Each link takes three stages: its heading is read, its text is compared with the *original* lesson, and
//! its run is replayed. The original is the site's file, or else the lesson in the teacher's own link.

use super::row::{COLUMNS, Row, is_admitted, to_csv};
use super::verdict::{consent, standing, trust_site};
use crate::browser::events::value_of;
use crate::browser::{address, download};
use crate::shared::page_url::{PageUrl, RESULT, TEXT};
use crate::shared::snapshot::Shared;
use crate::state::act::Act;
use crate::state::teaching::ask;
use crate::widgets::dialog::Dialog;
use crate::widgets::markup::with_code;
use vitrine_core::sim::language::text_from_link;
use vitrine_protocol::WaitingCode;
use vitrine_protocol::lesson::standing::Standing;
use vitrine_protocol::on_call::table::links_in;
use vitrine_protocol::teach::{Heading, Teach, Verdict};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// Code that runs only when the user allows it.
    pub waits: Option<Shared<WaitingCode>>,
    pub act: Callback<Act>,
}

/// The result of a stage.
pub enum Progress {
    Read(Heading),
    Compared(Standing),
    Done(Row),
}

pub enum Msg {
    Typed(String),
    TypedLessonLink(String),
    Verify,
    Progress { job: u32, progress: Progress },
    SkipCode,
    Save,
}

#[derive(Default)]
pub struct ClassTable {
    text: String,
    /// The source of a custom lesson's original text. It has its own field, because a student could put a
    /// forged lesson link among the results.
    lesson_link: String,
    own_lesson: Option<String>,
    links: Vec<String>,
    /// One for each link that is done.
    rows: Vec<Row>,
    /// The heading of the link that is being verified.
    heading: Heading,
    /// Identifies the link being verified, so that late responses about an earlier one are dropped.
    job: u32,
    error: String,
}

impl ClassTable {
    fn read_fields(&mut self) -> Result<(), String> {
        self.rows.clear();
        self.links.clear();

        let url = PageUrl::parse(self.lesson_link.trim());
        self.own_lesson = url.fragment().strip_prefix(TEXT).and_then(|packed| text_from_link(packed).ok());
        if self.own_lesson.is_none() && !self.lesson_link.trim().is_empty() {
            return Err(format!(
                "Enter the whole lesson link, which contains `{TEXT}`. A lesson on this site needs none."
            ));
        }

        let links = links_in(&self.text, RESULT).map_err(|error| error.to_string())?;
        self.links = links.into_iter().map(str::to_owned).collect();
        Ok(())
    }

    /// Returns a callback that reports a stage's result, tagged with the current job.
    fn reporter(&self, ctx: &Context<Self>) -> Callback<Progress> {
        let job = self.job;
        ctx.link().callback(move |progress| Msg::Progress { job, progress })
    }

    /// First stage: asks the worker for the next link's heading, with the learner's name and the lesson.
    fn read_next(&mut self, ctx: &Context<Self>) {
        self.job += 1;
        self.heading = Heading::default();
        let Some(link) = self.links.get(self.rows.len()).cloned() else { return };

        let report = self.reporter(ctx);
        let end = link[link.len().saturating_sub(12)..].to_owned();
        ask(&ctx.props().act, Teach::Heading { link }, move |heading| {
            report.emit(match heading {
                Ok(heading) => Progress::Read(heading),
                Err(why) => {
                    Progress::Done(Row::invalid(&Heading::default(), &format!("{why} It ends in “{end}”.")))
                }
            });
        });
    }

    /// Second stage: compares the lesson in the result with the original.
    fn compare(&self, ctx: &Context<Self>) {
        let report = self.reporter(ctx);
        let heading = self.heading.clone();
        if heading.file.is_some() {
            spawn_local(async move { report.emit(Progress::Compared(standing(&heading).await)) });
        } else {
            report.emit(Progress::Compared(Standing::of(&heading.text, &[Ok(self.own_lesson.clone())])));
        }
    }

    /// Third stage: has the worker replay the run.
    fn replay(&self, ctx: &Context<Self>, standing: Standing) {
        let report = self.reporter(ctx);
        let heading = self.heading.clone();
        let link = self.links[self.rows.len()].clone();

        trust_site(&link, &ctx.props().act);
        ask(&ctx.props().act, Teach::Judge { link }, move |verdict: Result<Verdict, String>| {
            report.emit(Progress::Done(match verdict {
                Ok(verdict) => Row::replayed(&verdict, standing),
                Err(why) => Row::unverified(&heading, &why),
            }));
        });
    }

    /// Records the current link's row, and starts on the next link.
    fn add(&mut self, ctx: &Context<Self>, row: Row) {
        if self.rows.len() < self.links.len() {
            self.rows.push(row);
            self.read_next(ctx);
        }
    }

    fn table(&self) -> Html {
        let row = |(row, link): (&Row, &String)| {
            let [name, cells @ ..] = row.cells();
            html! {
                <tr><th scope="row"><bdi>{ name }</bdi></th>{ for cells.map(|cell| html! { <td>{ with_code(&cell) }</td> }) }
                    <td><a class="link" href={address::of_result(link)} target="_blank" rel="noopener">{ "Open" }</a></td></tr>
            }
        };
        html! {
            <div class="oc__scroll" tabindex="0" role="group" aria-label="Results"><table class="oc__results" id="class-table">
                <thead><tr>{ for COLUMNS.map(|name| html! { <th scope="col">{ name }</th> }) }<th scope="col">{ "Details" }</th></tr></thead>
                <tbody>{ for self.rows.iter().zip(&self.links).map(row) }</tbody>
            </table></div>
        }
    }
}

impl Component for ClassTable {
    type Message = Msg;
    type Properties = Props;

    fn create(_: &Context<Self>) -> ClassTable {
        ClassTable::default()
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Typed(text) => self.text = text,
            Msg::TypedLessonLink(link) => self.lesson_link = link,
            Msg::Verify => {
                self.error = self.read_fields().err().unwrap_or_default();
                self.read_next(ctx);
            }
            Msg::Progress { job, .. } if job != self.job => return false,
            Msg::Progress { progress, .. } => match progress {
                Progress::Read(heading) => {
                    self.heading = heading;
                    self.compare(ctx);
                }
                Progress::Compared(standing) if is_admitted(standing) => self.replay(ctx, standing),
                Progress::Compared(standing) => self.add(ctx, Row::not_admitted(&self.heading, standing)),
                Progress::Done(row) => self.add(ctx, row),
            },
            Msg::SkipCode => self.add(ctx, Row::unverified(&self.heading, "You did not run its code.")),
            Msg::Save => {
                self.error =
                    download::text("lesson-results.csv", &to_csv(&self.rows)).err().unwrap_or_default()
            }
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { waits, act } = ctx.props();
        let link = ctx.link();
        let is_running = self.rows.len() < self.links.len();
        html! {
            <Dialog title="Results of a class" class="result result--class" close={act.reform(|()| Act::Dialog(None))}>
                <p class="sheet__p">{ "Paste all result links at once. Other text between them does not matter. Each result is replayed here." }</p>
                <textarea class="conf" id="class-links" rows="4" aria-label="Result links" spellcheck="false" value={self.text.clone()}
                    oninput={link.callback(|event: InputEvent| Msg::Typed(value_of(&event)))} />
                <label class="field field--stacked"><span>{ "Lesson link, only for a lesson of your own" }</span>
                    <input id="class-lesson" spellcheck="false" autocomplete="off" value={self.lesson_link.clone()}
                        oninput={link.callback(|event: InputEvent| Msg::TypedLessonLink(value_of(&event)))} /></label>
                <div class="row">
                    <button class="btn btn--go" id="class-verify" onclick={link.callback(|_| Msg::Verify)}>{ "Verify" }</button>
                    <button class="btn" id="class-csv" disabled={is_running || self.rows.is_empty()} onclick={link.callback(|_| Msg::Save)}>{ "Save as CSV" }</button>
                    <span class="dim" id="class-progress" role="status">if !self.links.is_empty() { { format!("{} of {} checked", self.rows.len(), self.links.len()) } }</span>
                </div>
                if !self.error.is_empty() { <p class="note note--alert" role="alert">{ with_code(&self.error) }</p> }
                if let Some(waits) = waits.as_ref().filter(|_| is_running) {
                    { consent(waits, act) }
                    <div class="row"><button class="btn" id="class-skip" onclick={link.callback(|_| Msg::SkipCode)}>{ "Skip this result" }</button></div>
                }
                if !self.rows.is_empty() { { self.table() } }
            </Dialog>
        }
    }
}
