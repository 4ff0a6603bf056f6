//! What the page and the worker say to each other.
//!
//! Messages are plain serde types that cross as bytes ([`crate::protocol::wire`]). Every question that wants an answer carries an id which
//! [`FromWorker::Answer`] repeats. The worker speaks first ([`FromWorker::Hello`]): a message posted to a worker that
//! has no listener yet would be lost.

pub mod beliefs;
pub mod files;
pub mod lesson;
pub mod model;
pub mod wire;

use crate::panels::AnyQuestion;
use crate::protocol::files::{FilesState, Plan};
use crate::protocol::lesson::{Learn, LessonState};
use crate::protocol::model::{Boot, Cluster, Frame, NodeIndex};
use serde::{Deserialize, Serialize};

/// What a terminal sends for Ctrl-C: the end of text, as a tty does.
pub const INTERRUPT: &str = "\u{3}";

/// From the page to the worker.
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
        /// A random number in hexadecimal that names the page's tab.
        tab: String,
        /// The tab whose page was closed last in this browser.
        left: Option<String>,
    },
    /// The last frame is on the display: the next may come.
    Drawn,
    /// Virtual seconds per wall second, 0.001 to 1000.
    Speed(f64),
    /// A line typed in the terminal, or several that were pasted.
    Type {
        /// 0 is `cluster -c`; node n has tab n + 1.
        tab: u16,
        /// The line; [`INTERRUPT`] alone is Ctrl-C.
        line: String,
    },
    /// A line of the language for scenarios (docs/SCENARIO.md): what a button does, and what is typed behind `:`. It is shown in the
    /// cluster's terminal, and so is what came of it.
    Line {
        /// The answer's id.
        id: u32,
        /// The line, with or without the prefix.
        line: String,
    },
    /// A line that types a command into a node's terminal (`A1> SET a 1`), shown as every line; the answer comes with the reply, and
    /// is an error if that is one. For `move-slots` the answer comes at the end of the move, and says how it ended.
    Edit {
        /// The answer's id.
        id: u32,
        /// The line.
        line: String,
    },
    /// A line about time alone, which is not shown: the head is dragged along the tape, or a key is held down.
    Quiet {
        /// The answer's id.
        id: u32,
        /// The line.
        line: String,
    },
    /// What could stand at a place of a line that is being typed.
    Complete {
        /// The answer's id.
        id: u32,
        /// The tab that it is typed into.
        tab: u16,
        /// The line.
        line: String,
        /// The place, in bytes.
        cursor: usize,
    },
    /// How safe the last write of a tab's terminal is: answered by [`Answer::Said`], empty if it is safe or the last line was no write.
    Risk {
        /// The answer's id.
        id: u32,
        /// The tab.
        tab: u16,
    },
    /// A question of a panel, which changes nothing.
    Ask {
        /// The answer's id.
        id: u32,
        /// The question.
        question: AnyQuestion,
    },
    /// A command on a connection of its own, for scripts and for the inspector's explicit questions.
    Command {
        /// The answer's id.
        id: u32,
        /// On which node; without one, cluster-wide (follows MOVED and ASK).
        node: Option<NodeIndex>,
        /// The command and its arguments.
        args: Vec<serde_bytes::ByteBuf>,
    },
    /// The same for scripts, which know nodes by name.
    Run {
        /// The answer's id.
        id: u32,
        /// On which node; without one, cluster-wide.
        node: Option<String>,
        /// The command and its arguments.
        args: Vec<serde_bytes::ByteBuf>,
    },
    /// Time follows the wall clock from now on, or is held.
    Playing {
        /// The answer's id.
        id: u32,
        /// Whether time moves.
        playing: bool,
    },
    /// One event happens; time is held then.
    StepOne {
        /// The answer's id.
        id: u32,
    },
    /// [`ToWorker::Speed`] with an answer.
    SetSpeed {
        /// The answer's id.
        id: u32,
        /// Virtual seconds per wall second.
        times: f64,
    },
    /// Run to a virtual instant as fast as possible, then pause.
    RunUntil {
        /// The answer's id.
        id: u32,
        /// The instant in virtual microseconds.
        until_us: u64,
        /// Counted from now.
        relative: bool,
    },
    /// The running hash of everything that happened.
    TraceHash {
        /// The answer's id.
        id: u32,
    },
    /// Answer once the cluster is ready: `cluster_state:ok` everywhere and every slot served.
    Ready {
        /// The answer's id.
        id: u32,
    },
    /// Throw the world away and begin a new one.
    Reset {
        /// The answer's id.
        id: u32,
        /// Its seed, or chosen by the worker.
        seed: Option<String>,
    },
    /// Put another world in the place of this one.
    Open {
        /// The answer's id.
        id: u32,
        /// The text of a scenario, or a link to one.
        text: String,
        /// Nothing happens before time is let go on, and what is stored stays until then.
        wait: bool,
    },
    /// Look at files, which come with this message: answered by [`FromWorker::Files`], as often as there is something new.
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
        /// The answer's id.
        id: u32,
        /// Which of the offers.
        offer: u32,
    },
    /// The files are not wanted any more, nor what is being made of them.
    PutFilesAway,
    /// Open a lesson: in a world of its own, beside the visitor's cluster, which stays as it is.
    Lesson {
        /// The answer's id.
        id: u32,
        /// Its text.
        text: String,
        /// The step to begin with, from 0.
        step: u32,
        /// In the visitor's own cluster, if it has the nodes for it.
        own: bool,
    },
    /// Play a lesson's own lines to their end in a world of its own, beside the one on the page: answered by [`Answer::Said`], with the first
    /// line that does not hold, or nothing.
    Rehearse {
        /// The answer's id.
        id: u32,
        /// The lesson's text.
        text: String,
    },
    /// What was done so far as the text of a lesson: answered by [`Answer::Said`].
    WriteLesson {
        /// The answer's id.
        id: u32,
    },
    /// The learner does something in the lesson that is open.
    Learn {
        /// The answer's id.
        id: u32,
        /// What.
        what: Learn,
    },
    /// Back to the visitor's own cluster.
    LeaveLesson {
        /// The answer's id.
        id: u32,
    },
    /// What the browser keeps, as the text of a file that can be opened again: answered by [`Answer::Said`].
    Backup {
        /// The answer's id.
        id: u32,
    },
    /// The cluster that was kept before this one, in a few words: answered by [`Answer::Said`], empty if there is none.
    Before {
        /// The answer's id.
        id: u32,
    },
    /// Put the cluster that was kept before this one in its place; this one is kept then as the one before.
    BringBack {
        /// The answer's id.
        id: u32,
    },
    /// Keep this cluster in the place of what is stored and could not be read.
    TakePlace {
        /// The answer's id.
        id: u32,
    },
    /// The run so far: the text of a scenario, or what stands in the address of a link to it.
    Share {
        /// The answer's id.
        id: u32,
        /// A link.
        link: bool,
    },
    /// Play a scenario in a world of its own, beside the one on the page, and answer with its trace hash.
    Scenario {
        /// The answer's id.
        id: u32,
        /// The text of a scenario, or a link to one.
        text: String,
    },
    /// The world as it is now, without waiting for the next frame.
    State {
        /// The answer's id.
        id: u32,
    },
    /// End the engine by a panic: for tests of what the page does then.
    Panic,
    /// Are you there?
    Ping(u32),
}

/// From the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromWorker {
    /// The worker listens.
    Hello,
    /// What is being waited for before there is a world, in words.
    Waiting(String),
    /// A world begins; everything the page knew of another is void.
    Boot(Box<Boot>),
    /// What changed.
    Frame(Box<Frame>),
    /// New lines of the terminal.
    Terminal {
        /// Which tab.
        tab: u16,
        /// The lines.
        entries: Vec<TermEntry>,
        /// The prompt now: `10.0.0.1:7001>`.
        prompt: String,
        /// Whether a command is still waiting for its reply.
        busy: bool,
    },
    /// An answer.
    Answer {
        /// The question's id.
        id: u32,
        /// What it gives.
        result: Result<Answer, String>,
    },
    /// How far the lesson is; none if none is open any more.
    Lesson(Option<LessonState>),
    /// How far the files are that were brought.
    Files(Box<FilesState>),
    /// How the browser's storage fares.
    Storage(Storage),
    /// The cluster that was stored gave way to this one and is kept beside; which one, in a few words.
    KeptBefore(String),
    /// The engine cannot go on.
    Fatal {
        /// Why.
        cause: String,
    },
    /// I am here.
    Pong(u32),
}

/// What a question gives.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// It is done.
    Done,
    /// A hash in hexadecimal.
    Hash(String),
    /// A command's reply.
    Reply(Reply),
    /// A virtual instant in microseconds.
    Time(u64),
    /// The world as it is.
    State(Box<State>),
    /// What came of a line, in words; may be empty.
    Said(String),
    /// Ways to go on with a line.
    Completion(Completion),
    /// The answer to [`ToWorker::Ask`], as the bytes of its own type ([`crate::panels::question::Question::Answer`]).
    ToQuestion(serde_bytes::ByteBuf),
}

/// Ways to go on with a line.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Completion {
    /// Where the word begins that a candidate takes the place of, in bytes of the line.
    pub start: usize,
    /// What could stand there.
    pub candidates: Vec<Candidate>,
    /// What redis-cli shows in grey behind the line.
    pub hint: String,
    /// How the line's command is written; none without a command.
    pub syntax: Option<Syntax>,
}

/// Something that could stand in a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidate {
    /// What would stand there; empty for what has to be typed.
    pub text: String,
    /// The syntax of what follows it.
    pub syntax: String,
    /// What it means, or what has to be typed.
    pub help: String,
}

/// How a command is written, around the argument at the cursor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Syntax {
    /// What comes before the argument.
    pub before: String,
    /// The argument.
    pub here: String,
    /// What comes after it.
    pub after: String,
    /// What the command does.
    pub summary: String,
}

/// The world at one instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct State {
    /// Virtual time in microseconds.
    pub now_us: u64,
    /// Whether virtual time moves with the wall clock.
    pub playing: bool,
    /// Virtual seconds per wall second.
    pub speed: f64,
    /// The seed in hexadecimal.
    pub seed: String,
    /// How many events the world has processed.
    pub steps: u64,
    /// The cluster.
    pub cluster: Cluster,
}

/// A reply of a node, as data.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Reply {
    /// No value.
    Null,
    /// A status such as `OK`.
    Status(String),
    /// An error, with its code.
    Error(String),
    /// A number.
    Integer(i64),
    /// A floating point number.
    Double(f64),
    /// A boolean.
    Bool(bool),
    /// A string of bytes.
    Bytes(serde_bytes::ByteBuf),
    /// A list, set or push.
    List(Vec<Reply>),
    /// A map, as pairs.
    Map(Vec<(Reply, Reply)>),
}

/// A line of the terminal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TermEntry {
    /// What it is.
    pub kind: TermKind,
    /// The prompt before what was typed; empty for anything else.
    pub prompt: String,
    /// Its text; may have several lines.
    pub text: String,
    /// Whether it is a status such as `OK`, and no value.
    pub status: bool,
    /// For what a node said, its address.
    pub from: Option<String>,
}

impl TermEntry {
    /// What the terminal itself says.
    pub fn own(kind: TermKind, text: String) -> TermEntry {
        TermEntry { kind, prompt: String::new(), text, status: false, from: None }
    }

    /// A line that was typed.
    pub fn typed(prompt: impl Into<String>, line: String) -> TermEntry {
        TermEntry { prompt: prompt.into(), ..TermEntry::own(TermKind::Typed, line) }
    }
}

/// What a line of the terminal is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TermKind {
    /// What was typed.
    Typed,
    /// A reply.
    Reply,
    /// An error.
    Error,
    /// `-> Redirected to slot …`.
    Redirect,
    /// A remark of the page itself.
    Note,
}

/// How the browser's storage fares.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Storage {
    /// Fsynced bytes are kept.
    Kept {
        /// Virtual time of the newest committed cut.
        cut_us: u64,
        /// Bytes of all files in it.
        bytes: u64,
        /// Commits since the page opened.
        commits: u64,
    },
    /// Another tab has the storage; this one runs in memory.
    OtherTab,
    /// Another tab took the storage over while this one slept; this one goes on in memory.
    TakenOver,
    /// What is stored stays as it is, until the visitor decides; the cluster runs in memory.
    Spared {
        /// Why, in words.
        why: String,
    },
    /// It failed; the cluster goes on in memory.
    Failed {
        /// Why, in words.
        why: String,
    },
}
