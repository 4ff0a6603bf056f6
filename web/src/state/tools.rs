//! Beside a lesson the page starts with less. A control appears when a step speaks of it, and the visitor opens it.

use crate::browser::preferences;
use crate::state::view_options::Panel;
use serde::{Deserialize, Serialize};
use vitrine_collections::OrdSet;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::scenario::Command;
use vitrine_protocol::lesson::next::Next;
use vitrine_protocol::lesson::text::{Lesson, PanelName, Task};
use vitrine_protocol::lesson::{LessonState, TaskState};

/// Where the browser remembers which tools the visitor knows.
const KNOWN: &str = "tools";

/// A part of the page that a first visit does not show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Tool {
    Terminal,
    Inspector,
    Tape,
    Ledger,
    /// Its tab lasts for one lesson, because most lessons have no code.
    Code,
    /// Pause and the clock.
    Clock,
    Share,
    /// All of the above except the code, and the whole top bar. It lasts for one lesson.
    Everything,
}

impl Tool {
    /// The panels, each with its name and the class that hides it.
    pub const PANELS: [(Tool, &str, &str); 5] = [
        (Tool::Terminal, "Terminal", "app--no-terminal"),
        (Tool::Inspector, "Inspect", "app--no-inspector"),
        (Tool::Tape, "Timeline", "app--no-tape"),
        (Tool::Ledger, "Ledger", "app--no-ledger"),
        (Tool::Code, "Code", "app--no-code"),
    ];

    /// Its name in element IDs, which does not change with the label.
    pub fn id(self) -> String {
        if self == Tool::Inspector { "inspect".to_owned() } else { format!("{self:?}").to_lowercase() }
    }

    /// Whether it is in the dock, which shows one panel at a time.
    pub fn is_docked(self) -> bool {
        matches!(self, Tool::Terminal | Tool::Tape | Tool::Code)
    }

    /// The panel of a compact window that shows it.
    pub fn panel(self) -> Option<Panel> {
        match self {
            Tool::Terminal => Some(Panel::Term),
            Tool::Inspector => Some(Panel::Insp),
            Tool::Tape => Some(Panel::Tape),
            Tool::Code => Some(Panel::Code),
            _ => None,
        }
    }

    /// The tools that a lesson has spoken of, or needs, by now.
    pub fn of_lesson(lesson: &Lesson, state: &LessonState) -> OrdSet<Tool> {
        let at = state.step as usize;
        let needs_time = |task: &Task| match task {
            Task::Check(check) => check.takes_time(),
            Task::Line(line) => matches!(line.command, Command::Time(_)),
            Task::Question(_) => false,
        };
        let mut tools = OrdSet::new();
        for (number, step) in lesson.steps.iter().enumerate().take(at + 1) {
            tools.extend(step.panels(number < at || state.done).into_iter().map(Tool::from));
            tools.extend(step.tasks.iter().any(needs_time).then_some(Tool::Clock));
        }
        tools.extend(has_run_code(lesson, state).then_some(Tool::Code));
        let next = Next::of(lesson, Some(state), at, false);
        tools.extend((state.actions > 0 || matches!(next, Next::Solve(_))).then_some(Tool::Terminal));
        tools.extend((next == Next::End).then_some(Tool::Share));
        tools.extend(lesson.is_challenge().then_some(Tool::Everything));
        tools
    }
}

/// Whether a `code` line of the lesson has been run by now.
fn has_run_code(lesson: &Lesson, state: &LessonState) -> bool {
    let is_code = |command: &Command| matches!(command.op(), Some(Op::StartApp { .. }));
    let runs_code = |task: &Task| matches!(task, Task::Line(line) if is_code(&line.command));
    let (before, rest) = lesson.steps.split_at(lesson.steps.len().min(state.step as usize));
    let mut present = rest.iter().take(1).flat_map(|step| step.tasks.iter().zip(&state.tasks));
    lesson.world.steps.iter().any(|step| is_code(&step.what))
        || before.iter().flat_map(|step| &step.tasks).any(runs_code)
        || present.any(|(task, state)| runs_code(task) && matches!(state, TaskState::Line { run: true, .. }))
}

impl From<PanelName> for Tool {
    fn from(panel: PanelName) -> Tool {
        match panel {
            PanelName::Ledger => Tool::Ledger,
            PanelName::Tape => Tool::Tape,
            PanelName::Inspector => Tool::Inspector,
            PanelName::Code => Tool::Code,
        }
    }
}

/// Which tools have a tab or a button, and which are open.
#[derive(Default)]
pub struct Tools {
    known: OrdSet<Tool>,
    open: OrdSet<Tool>,
    /// Whether the dock was open in this lesson. The terminal opens by itself only before that.
    dock_was_open: bool,
    /// Whether this lesson or shared run has a tab for the code.
    knows_code: bool,
    /// Whether the code was open in this lesson. It opens by itself only before that.
    code_was_open: bool,
    /// Whether the code was ever open. Nothing of its panel is loaded before that.
    pub needs_editor: bool,
}

impl Tools {
    pub fn remembered() -> Tools {
        let known = preferences::remembered(KNOWN).and_then(|text| serde_json::from_str(&text).ok());
        Tools { known: known.unwrap_or_default(), ..Tools::default() }
    }

    /// Gives a tool its tab or its button.
    pub fn know(&mut self, tool: Tool) {
        if tool == Tool::Everything {
            self.open.insert(tool);
        } else if tool == Tool::Code {
            self.knows_code = true;
        } else if self.known.insert(tool)
            && let Ok(text) = serde_json::to_string(&self.known)
        {
            preferences::remember(KNOWN, &text);
        }
    }

    pub fn knows(&self, tool: Tool) -> bool {
        match tool {
            Tool::Code => self.knows_code,
            _ => self.known.contains(&tool) || self.open.contains(&Tool::Everything),
        }
    }

    /// Closes everything, for another lesson.
    pub fn close_all(&mut self) {
        self.open.clear();
        (self.dock_was_open, self.knows_code, self.code_was_open) = (false, false, false);
    }

    /// Takes in how far a lesson is.
    pub fn follow(&mut self, lesson: &Lesson, state: &LessonState) {
        for tool in Tool::of_lesson(lesson, state) {
            self.know(tool);
            if tool == Tool::Terminal && !self.dock_was_open {
                self.show(tool);
            }
        }
        if !self.code_was_open && has_run_code(lesson, state) {
            self.show(Tool::Code);
        }
    }

    /// Opens a tool. The dock has room for the terminal, the tape or the code.
    pub fn show(&mut self, tool: Tool) {
        if tool.is_docked() {
            self.open.retain(|other| !other.is_docked());
            self.dock_was_open = true;
        }
        if tool == Tool::Code {
            (self.code_was_open, self.needs_editor) = (true, true);
        }
        self.know(tool);
        self.open.insert(tool);
    }

    pub fn close(&mut self, tool: Tool) {
        self.open.remove(&tool);
    }

    pub fn is_open(&self, tool: Tool) -> bool {
        self.open.contains(&tool)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_has_a_tab_once_a_lesson_has_run_some_or_links_to_it() {
        let has_tab = |step: &str, run: bool| {
            let lesson =
                Lesson::parse(&format!("# A lesson\n\n```vitrine\nvitrine 1\n```\n\n## A step\n\n{step}"))
                    .unwrap();
            let line = TaskState::Line { run, said: String::new(), error: false, expanded: String::new() };
            let state = LessonState { tasks: vec![line], ..LessonState::default() };
            Tool::of_lesson(&lesson, &state).contains(&Tool::Code)
        };
        let code = "Run it.\n\n```vitrine\ncode shop \"console.log(1)\"\n```\n";
        assert!(!has_tab(code, false) && has_tab(code, true));
        assert!(!has_tab("Break it.\n\n```vitrine\nkill A1\n```\n", true));
        assert!(has_tab("Read the [code](#code).\n\n```vitrine\nkill A1\n```\n", false));
    }
}
