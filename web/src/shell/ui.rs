//! The components. Each draws one thing from what it is given; what the visitor does goes up as an [`Act`].

pub use crate::shell::state::armed::Armed;

pub use crate::panels::Pane;

use crate::panels::cover::dead_end::DeadEnd;
use crate::panels::free_play::guide::Move;
use crate::panels::ledger::view as ledger;
use crate::panels::why::view as why;
use crate::shell::file_drop::PageFile;
use crate::shell::lessons::LessonAct;
use std::cell::RefCell;
use std::rc::Rc;
use vitrine_protocol::model::NodeIndex;
use vitrine_protocol::{Answer, ToEngine, ToWorker};
use wasm_bindgen::JsCast;
use yew::prelude::*;

/// Makes the question once it has an id.
pub type Make = Box<dyn FnOnce(u32) -> ToWorker>;
/// Takes the answer.
pub type Done = Box<dyn FnOnce(Result<Answer, String>)>;

/// Something that can be taken out once, in a value that has to be `Clone`.
pub struct Once<T>(Rc<RefCell<Option<T>>>);

impl<T> Once<T> {
    pub fn new(value: T) -> Once<T> {
        Once(Rc::new(RefCell::new(Some(value))))
    }
    pub fn take(&self) -> Option<T> {
        self.0.borrow_mut().take()
    }
}

/// What the visitor did.
pub enum Act {
    Send(ToWorker),
    /// The slider chose so many virtual seconds per wall second.
    Speed(f64),
    /// Lines of the language for scenarios are run in order; the cluster's terminal shows them.
    Line(String),
    /// A line about time alone is run, and not shown.
    Quiet(String),
    /// Why something is so is asked, or the answer is closed.
    Why(Option<why::About>),
    /// A call is selected in the lanes, or none is.
    Call(Option<crate::panels::calls::Picked>),
    /// The comparison of runs opens or closes.
    Compare(bool),
    Ask(Once<Make>, Once<Done>),
    Select(Option<NodeIndex>),
    /// A node was pressed on the stage.
    Node(NodeIndex),
    /// The inspector opens for a node.
    Details(NodeIndex),
    ClosePlate,
    Pane(Pane),
    Panel(Panel),
    /// A tool beside a lesson opens or closes.
    Tool(super::tools::Tool, bool),
    Menu(MenuTarget, i32, i32),
    CloseMenu,
    /// The card Break opens.
    Break,
    /// The card Break shows this choice, or closes.
    Arm(Option<Armed>),
    Theme,
    /// Larger text, or the usual size.
    TextSize,
    /// Opens or closes the slot map.
    Slots(bool),
    /// The heat map or the ring.
    Heat(bool),
    Fold(bool),
    Shortcuts(bool),
    TermTab(u16),
    Type(u16, String),
    ClearTerm(u16),
    CopySeed,
    Notice(Option<String>),
    /// Shows why a link or a lesson cannot be opened, or closes that card.
    DeadEnd(Option<DeadEnd>),
    /// Files were dropped or chosen. Those that come while the sheet about files is open belong to the ones before.
    Bring(Vec<PageFile>),
    /// Something with the runbook that is checked.
    Runbook(crate::panels::runbook::state::RunbookAct),
    Draft(super::drafts::DraftAct),
    /// A sheet over the page.
    Dialog(Option<Sheet>),
    /// What the tray above the ledger shows; the same again closes it.
    Tray(Option<ledger::Tab>),
    /// Nodes are lit on the stage, by name.
    Lit(Vec<String>),
    /// The run is saved as a file.
    Export,
    Restart {
        fresh: bool,
    },
    /// A move that the guide of free play offered was made.
    Guided(Move),
    /// Something with a lesson.
    Lesson(LessonAct),
}

/// The sheets that can lie over the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sheet {
    /// Another world.
    Topology,
    /// Files that were brought, and what can be done with them.
    Files,
    /// The link to this run, and what can be saved.
    Share,
    /// The cluster as real servers.
    RealServers,
    /// A runbook, and its check.
    Runbook,
    /// More nodes for the world that runs, like the one at this place.
    AddNodes(Option<NodeIndex>),
    /// Which node is in which zone.
    Zones,
    /// The keys, and what the stage means.
    Help,
    /// The list of drafts.
    Drafts,
    /// All lessons.
    Lessons,
    Teach(super::teaching::TeachSheet),
}

/// What a context menu is about.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum MenuTarget {
    Node(NodeIndex),
    Link(NodeIndex, NodeIndex),
    /// The clients of a workload, by their host.
    Client(NodeIndex),
    /// A zone, by its place among the cluster's.
    Zone(u16),
    /// A message under way, by its number.
    Message(u64),
    /// All messages under way, as a list.
    UnderWay,
    /// What a phone's bars have no room for.
    More,
}

/// The panels of a phone, of which one shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Panel {
    Lesson,
    Term,
    Insp,
    Tape,
    Code,
}

impl Panel {
    pub const ALL: [Panel; 5] = [Panel::Lesson, Panel::Term, Panel::Insp, Panel::Tape, Panel::Code];

    pub fn name(self) -> &'static str {
        match self {
            Panel::Lesson => "Guide",
            Panel::Term => "Terminal",
            Panel::Insp => "Inspect",
            Panel::Tape => "Tape",
            Panel::Code => "Code",
        }
    }

    pub fn class(self) -> &'static str {
        match self {
            Panel::Lesson => "m-lesson",
            Panel::Term => "m-term",
            Panel::Insp => "m-insp",
            Panel::Tape => "m-tape",
            Panel::Code => "m-code",
        }
    }
}

/// One of the symbols in index.html, 16 px, unseen by assistive technology.
pub fn icon(id: &str) -> Html {
    html! { <svg class="i" aria-hidden="true"><use href={format!("#{id}")} /></svg> }
}

/// The class that carries a shard's hue.
pub fn shard_class(shard: u16) -> String {
    if shard == vitrine_protocol::model::GREY { "sh-grey".into() } else { format!("sh{}", shard % 7) }
}

/// What a field or a list has as its value when it says that it changed.
pub fn value_of(event: &web_sys::Event) -> String {
    let value = event.target().and_then(|t| js_sys::Reflect::get(&t, &"value".into()).ok());
    value.and_then(|v| v.as_string()).unwrap_or_default()
}

/// Runs a line of the language for scenarios; `done` learns how it ended. A `quiet` one, about time alone, is not shown.
pub fn run_line(
    act: &Callback<Act>,
    line: String,
    quiet: bool,
    done: impl FnOnce(Result<(), String>) + 'static,
) {
    let make: Make = Box::new(move |id| match quiet {
        true => ToEngine::Quiet { id, line }.into(),
        false => ToEngine::Line { id, line }.into(),
    });
    let done: Done = Box::new(move |answer| done(answer.map(|_| ())));
    act.emit(Act::Ask(Once::new(make), Once::new(done)));
}

/// Puts the focus on an element.
pub fn focus(id: &str) {
    if let Some(element) = crate::shell::browser::document().get_element_by_id(id) {
        focus_on(&element);
    }
}

/// `focus()` of any element; web-sys knows it for those of HTML alone.
pub fn focus_on(element: &web_sys::Element) {
    if let Ok(focus) = js_sys::Reflect::get(element, &"focus".into())
        && let Ok(focus) = focus.dyn_into::<js_sys::Function>()
    {
        let _ = focus.call0(element);
    }
}

/// Enter or the space bar on something that is drawn and acts as a button, which is handed on.
pub fn pressed(then: Callback<Option<web_sys::EventTarget>>) -> Callback<KeyboardEvent> {
    Callback::from(move |e: KeyboardEvent| {
        if e.key() == "Enter" || e.key() == " " {
            e.prevent_default();
            then.emit(e.target());
        }
    })
}

/// Moves the focus along a row of tabs as the ARIA pattern wants: arrows, Home and End. Gives the tab to choose.
pub fn tab_key(event: &web_sys::KeyboardEvent, at: usize, of: usize) -> Option<usize> {
    if of == 0 {
        return None;
    }
    let to = match event.key().as_str() {
        "ArrowRight" | "ArrowDown" => (at + 1) % of,
        "ArrowLeft" | "ArrowUp" => (at + of - 1) % of,
        "Home" => 0,
        "End" => of - 1,
        _ => return None,
    };
    event.prevent_default();
    Some(to)
}

/// A text in which what stands between backticks is set as code.
pub fn with_code(text: &str) -> Html {
    let part = |(at, part): (usize, &str)| {
        if at % 2 == 1 {
            html! { <code>{ part }</code> }
        } else {
            Html::from(part)
        }
    };
    text.split('`').enumerate().map(part).collect()
}

/// A click that is not the second half of a double click, which would land on whatever the first half has brought up.
pub fn single_click(then: Callback<()>) -> Callback<MouseEvent> {
    Callback::from(move |event: MouseEvent| {
        if event.detail() <= 1 {
            then.emit(());
        }
    })
}
