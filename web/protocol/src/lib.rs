//! What the page and the worker say to each other.
//!
//! Messages are plain serde types that cross as bytes ([`crate::wire`]). Every question that wants an answer carries an id which
//! [`FromWorker::Answer`] repeats. The worker speaks first ([`FromWorker::Hello`]): a message posted to a worker that
//! has no listener yet would be lost.

#![allow(missing_docs)]
#![warn(clippy::too_many_lines)]

pub mod beliefs;
pub mod cover;
pub mod faults;
pub mod files;
pub mod join;
pub mod lesson;
pub mod model;
pub mod questions;
pub mod shared;
pub mod teach;
mod to_worker;
pub mod wire;

pub use to_worker::{ToEngine, ToHost, ToWorker};

use crate::cover::Cover;
use crate::files::FilesState;
use crate::lesson::LessonState;
use crate::model::{Boot, BootNode, Cluster, Frame};
use serde::{Deserialize, Serialize};
use vitrine_files::runbook;

/// What a terminal sends for Ctrl-C: the end of text, as a tty does.
pub const INTERRUPT: &str = "\u{3}";

/// From the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromWorker {
    /// The worker listens.
    Hello,
    /// What is being waited for before there is a world, in words.
    Waiting(String),
    /// A world begins; everything the page knew of another is void.
    Boot(Box<Boot>),
    /// Nodes were added, or the world is at an instant with other nodes: all of them, in place of those of [`Boot`].
    Nodes(Vec<BootNode>),
    /// What changed since the last frame.
    Frame(Box<Frame>),
    /// New lines of the terminal.
    Terminal {
        /// 0 is `cluster -c`; node n has tab n + 1.
        tab: u16,
        entries: Vec<TermEntry>,
        /// The prompt now: `10.0.0.1:7001>`.
        prompt: String,
        /// Whether a command is still waiting for its reply.
        busy: bool,
    },
    /// The answer to a message that has an id.
    Answer {
        /// The question's id.
        id: u32,
        /// What it gives.
        result: Result<Answer, String>,
    },
    /// How far the lesson is; none if none is open any more.
    Lesson(Option<LessonState>),
    /// The cover of the shared run has changed; none once the visitor has taken over.
    Cover(Option<Box<Cover>>),
    /// Time ran to the next event, and none came: a sentence that says so.
    NothingCame(String),
    /// Time stands still for code that the visitor has not started, until [`ToHost::AllowCode`]; none once it does no more.
    CodeWaits(Option<WaitingCode>),
    /// How far the files are that were brought.
    Files(Box<FilesState>),
    /// How far the check of a runbook is.
    Runbook(runbook::Progress),
    /// How the browser's storage fares.
    Storage(Storage),
    /// The cluster that was stored gave way to this one and is kept beside; which one, in a few words.
    KeptBefore(String),
    /// The engine cannot go on.
    Fatal { cause: String },
    /// I am here.
    Pong(u32),
}

/// Code that came with a link or a file, and would run now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingCode {
    /// The name of its host.
    pub name: String,
    /// The JavaScript.
    pub code: String,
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
    /// The answer to [`ToEngine::Ask`], as the bytes of its own type ([`crate::questions::Question::Answer`]).
    ToQuestion(serde_bytes::ByteBuf),
    /// What the check of a runbook has found.
    Runbook(Box<runbook::Report>),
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
    /// The argument at the cursor.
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
    Integer(i64),
    /// A floating point number.
    Double(f64),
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
    /// A node's reply that is no error.
    Reply,
    /// An error reply, or why a line failed.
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
