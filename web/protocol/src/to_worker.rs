//! What the page says: one enum for each receiver in the worker. A message with an `id` gets a [`super::FromWorker::Answer`] with that id.

use crate::cover::Watch;
use crate::files::{Plan, Use};
use crate::lesson::Learn;
use crate::questions::AnyQuestion;
use crate::teach::Teach;
use serde::{Deserialize, Serialize};

/// Everything that the page sends. Messages for the host and the engine wait until there is a world.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToWorker {
    /// Begin: bring the world back from storage or, if there is none (or `fresh`), make a new one.
    Start {
        /// The seed of a new world; chosen by the worker when there is none.
        seed: Option<String>,
        /// Throw away what is stored.
        fresh: bool,
        /// A link to a scenario: it is opened and waits, and what is stored stays until it is played.
        open: Option<String>,
        /// Whether that link gets a cover, as with [`ToHost::OpenShared`].
        covered: bool,
        /// A random number in hexadecimal that names the page's tab.
        tab: String,
        /// The tab whose page was closed last in this browser.
        left: Option<String>,
        /// What the page runs on.
        device: vitrine_files::incoming::Device,
    },
    /// Are you there?
    Ping(u32),
    Host(ToHost),
    Engine(ToEngine),
}

impl ToWorker {
    /// The same message as a call of `window.vitrine`.
    pub fn of_script(self) -> ToWorker {
        match self {
            ToWorker::Engine(message) => ToHost::FromScript(message).into(),
            other => other,
        }
    }
}

impl From<ToHost> for ToWorker {
    fn from(message: ToHost) -> ToWorker {
        ToWorker::Host(message)
    }
}

impl From<ToEngine> for ToWorker {
    fn from(message: ToEngine) -> ToWorker {
        ToWorker::Engine(message)
    }
}

/// For the host, which has the display, the storage and the files, and decides which world is shown.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToHost {
    /// The last frame is on the display: the next may come.
    Drawn,
    /// Throw the world away and begin a new one.
    Reset {
        id: u32,
        /// Its seed, or chosen by the worker.
        seed: Option<String>,
    },
    /// Put another world in the place of this one.
    Open {
        id: u32,
        /// The text of a scenario, or a link to one.
        text: String,
        /// Nothing happens before time is let go on, and what is stored stays until then.
        wait: bool,
    },
    /// Show a shared run under its cover. The visitor's own cluster stays as it is until the visitor takes over.
    OpenShared { id: u32, link: String },
    /// A call of `window.vitrine` for the engine.
    FromScript(ToEngine),
    /// Back to the visitor's own cluster, from a lesson or a shared run.
    LeaveLesson { id: u32 },
    /// Look at files, which come with this message: answered by [`super::FromWorker::Files`], as often as there is something new.
    Bring {
        /// The path of each in the folder that it was in.
        paths: Vec<String>,
        /// The wall clock, in microseconds since the Unix epoch.
        wall_us: f64,
    },
    /// Where the data in the files is to go.
    PlanFiles(Plan),
    /// Make a world of the files.
    OpenFiles {
        id: u32,
        /// Which of the offers.
        offer: u32,
    },
    /// Take the files into the world that is shown.
    UseFiles { id: u32, how: Use },
    /// The files are not wanted any more, nor what is being made of them.
    PutFilesAway,
    /// What the browser keeps, as the text of a file that can be opened again: answered by [`super::Answer::Said`].
    Backup { id: u32 },
    /// The cluster that was kept before this one, in a few words: answered by [`super::Answer::Said`], empty if there is none.
    Before { id: u32 },
    /// Put the cluster that was kept before this one in its place; this one is kept then as the one before.
    BringBack { id: u32 },
    /// Keep this cluster in the place of what is stored and could not be read.
    TakePlace { id: u32 },
    /// The visitor has seen the code of [`super::FromWorker::CodeWaits`], and lets it run.
    AllowCode { code: String },
    /// The text of a lesson that the page's own site has: its code may run without asking.
    TrustLesson { text: String },
    /// End the engine by a panic: for tests of what the page does then.
    Panic,
}

/// For the engine of the world that is shown.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToEngine {
    /// Time follows the wall clock from now on, or is held.
    Playing {
        id: u32,
        /// Whether time moves.
        playing: bool,
    },
    /// One event happens; time is held then.
    StepOne { id: u32 },
    /// Sets how fast time goes.
    Speed {
        id: u32,
        /// Virtual seconds per wall second, 0.001 to 1000.
        times: f64,
    },
    /// Run to a virtual instant as fast as possible, then pause.
    RunUntil {
        id: u32,
        /// The instant in virtual microseconds.
        until_us: u64,
        /// Counted from now.
        relative: bool,
    },
    /// A line typed in the terminal, or several that were pasted.
    Type {
        /// 0 is `cluster -c`; node n has tab n + 1.
        tab: u16,
        /// The line; [`super::INTERRUPT`] alone is Ctrl-C.
        line: String,
    },
    /// A line of the language for scenarios (docs/SCENARIO.md): what a button does, and what is typed behind `:`. It is shown in the
    /// cluster's terminal, and so is what came of it.
    Line {
        id: u32,
        /// The line, with or without the prefix.
        line: String,
    },
    /// A line that types a command into a node's terminal (`A1> SET a 1`), shown as every line; the answer comes with the reply, and
    /// is an error if that is one. For `move-slots` the answer comes at the end of the move, and says how it ended.
    Edit { id: u32, line: String },
    /// A line about time alone, which is not shown: the head is dragged along the tape, or a key is held down.
    Quiet { id: u32, line: String },
    /// A command of a script, on a connection of its own.
    Command {
        id: u32,
        /// The node's name; without one, the command follows MOVED and ASK.
        node: Option<String>,
        /// The command and its arguments.
        args: Vec<serde_bytes::ByteBuf>,
    },
    /// What could stand at a place of a line that is being typed.
    Complete {
        id: u32,
        /// The tab that it is typed into.
        tab: u16,
        line: String,
        /// The place, in bytes.
        cursor: usize,
    },
    /// How safe the last write of a tab's terminal is: answered by [`super::Answer::Said`], empty if it is safe or the last line was no write.
    Risk { id: u32, tab: u16 },
    /// A question of a panel, which changes nothing.
    Ask { id: u32, question: AnyQuestion },
    /// The running hash of everything that happened.
    TraceHash { id: u32 },
    /// Answer once the cluster is ready: `cluster_state:ok` everywhere and every slot served.
    Ready { id: u32 },
    /// Open a lesson: in a world of its own, beside the visitor's cluster, which stays as it is.
    Lesson {
        id: u32,
        text: String,
        /// The step to begin with, from 0.
        step: u32,
        /// In the visitor's own cluster, if it has the nodes for it.
        own: bool,
    },
    /// Play a lesson's own lines to their end in a world of its own, beside the one on the page: answered by [`super::Answer::Said`], with the first
    /// line that does not hold, or nothing.
    Rehearse {
        id: u32,
        /// The lesson's text.
        text: String,
        /// Whether the visitor is asked to run code that they have not agreed to. Otherwise the playing ends there, with nothing.
        may_ask: bool,
    },
    /// Try a lesson at a reader's pace, typed, and with lines left out: answered by [`super::Answer::Said`], with a line for each finding.
    /// The next `Rehearse` calls it off, and it is answered with nothing.
    TryLesson {
        id: u32,
        /// The lesson's text.
        text: String,
    },
    /// What was done so far as the text of a lesson: answered by [`super::Answer::Said`].
    WriteLesson {
        id: u32,
        /// With generated data and other passwords.
        generated: bool,
    },
    /// The learner does something in the lesson that is open.
    Learn { id: u32, what: Learn },
    /// Something about a handout or a result.
    Teach { id: u32, what: Teach },
    /// The visitor does something with the shared run that is shown.
    Watch(Watch),
    /// The run so far: the text of a scenario, or what stands in the address of a link to it.
    Share {
        id: u32,
        /// Whether a link is wanted.
        link: bool,
        /// With generated data and other passwords.
        generated: bool,
    },
    /// Play a scenario in a world of its own, beside the one on the page, and answer with its trace hash.
    Scenario {
        id: u32,
        /// The text of a scenario, or a link to one.
        text: String,
    },
    /// Check a runbook on a copy of the world: answered by [`super::Answer::Runbook`], with [`super::FromWorker::Runbook`] meanwhile.
    CheckRunbook { id: u32, text: String, inputs: Box<vitrine_files::runbook::Inputs> },
    /// Checks of runbooks end now, and are answered with what they have found so far.
    StopRunbook,
    /// A runbook that fits this world: answered by [`super::Answer::Said`].
    RunbookExample { id: u32 },
    /// The world as it is now, without waiting for the next frame.
    State { id: u32 },
}
