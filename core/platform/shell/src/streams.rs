//! File descriptors, captured output and standard input.
//!
//! A *stream* is a file descriptor's number: 1 is standard output, and 2 standard error. Pipes, `$( … )`
//! and `> file` are all simulated by a *capture*, a buffer that collects a command's output until it ends.
//! Captures nest, so they form a stack.

use super::{Run, State, within_limit};
use vitrine_collections::{OrdMap, OrdSet};

pub(super) const NO_KEYBOARD: &str = "Interactive input is not supported. Read from a file or a pipe.";

/// Where a file descriptor writes to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Sink {
    /// The standard output of the whole script.
    Screen,
    /// Its standard error.
    ErrorScreen,
    Nowhere,
    /// The capture with this id.
    Capture(u32),
}

/// The file descriptors that are open for writing.
pub type Sinks = OrdMap<u16, Sink>;

/// The consumer of captured output.
#[derive(PartialEq, Eq)]
pub enum Reader {
    /// A pipe or a command substitution.
    Pipe,
    /// A pipe into filters whose result is only shown, as in `df | grep data`.
    Viewer,
    /// The pseudo-terminal of `ssh -t` or `docker exec -t`.
    Terminal,
    /// A file, which is written when the command ends.
    File(String),
}

struct Capture {
    id: u32,
    reader: Reader,
    printed: String,
}

/// What the standard input is connected to.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum InputKind {
    /// A pipe, a text or the keyboard.
    #[default]
    Stream,
    /// A tool that stops early leaves the rest of a file for the next command.
    File,
    /// A file that such a tool has read up to an unknown offset.
    PartlyRead,
}

/// A standard input that is saved during a redirection.
pub struct Input {
    pub(super) text: Option<String>,
    is_read_by_lines: bool,
    kind: InputKind,
}

/// The open files of a script, other than its standard input.
#[derive(Default)]
pub struct Streams {
    pub(super) sinks: Sinks,
    /// The unread input of file descriptors 3 and above. `None` is the keyboard.
    pub(super) sources: OrdMap<u16, Option<String>>,
    captures: Vec<Capture>,
    last_id: u32,
    /// The pipe into a command whose result does not depend on the order of its lines.
    pub(super) unordered: Option<Sink>,
    /// Files whose content is not tracked, such as the log of `exec > FILE`.
    pub untracked: OrdSet<String>,
    /// Standard error that the host has not shown yet.
    pub(super) errors: String,
}

impl Streams {
    pub(super) fn new() -> Streams {
        Streams { sinks: [(1, Sink::Screen), (2, Sink::ErrorScreen)].into(), ..Streams::default() }
    }

    /// Starts a capture, and returns its sink.
    pub(super) fn push(&mut self, reader: Reader) -> Sink {
        if let Reader::File(path) = &reader
            && self.captures.iter().any(|outer| outer.reader == reader)
        {
            // Each capture is written as a whole, so the order of the lines is lost.
            self.untracked.insert(path.clone());
        }
        self.last_id += 1;
        self.captures.push(Capture { id: self.last_id, reader, printed: String::new() });
        Sink::Capture(self.last_id)
    }

    /// Ends the innermost capture.
    pub(super) fn pop(&mut self) -> String {
        self.captures.pop().map(|last| last.printed).unwrap_or_default()
    }

    fn position(&self, stream: u16) -> Option<usize> {
        let sink = *self.sinks.get(&stream)?;
        self.captures.iter().rposition(|capture| Sink::Capture(capture.id) == sink)
    }

    /// Returns the consumer of a file descriptor's output, if it is captured.
    pub fn reader(&self, stream: u16) -> Option<&Reader> {
        self.position(stream).map(|at| &self.captures[at].reader)
    }

    fn printed(&mut self, stream: u16) -> Option<&mut String> {
        self.position(stream).map(|at| &mut self.captures[at].printed)
    }

    /// Returns where a file descriptor writes to, if it is open.
    pub fn sink(&self, stream: u16) -> Option<Sink> {
        self.sinks.get(&stream).copied()
    }

    /// Returns where all streams go now.
    pub fn sinks(&self) -> Sinks {
        self.sinks.clone()
    }

    /// Undoes the redirections since [`Streams::sinks`].
    pub fn restore_sinks(&mut self, sinks: Sinks) {
        self.sinks = sinks;
    }

    /// Returns true while a pipe, a file or a substitution waits for the result of a command.
    pub fn is_capturing(&self) -> bool {
        !self.captures.is_empty()
    }

    /// Returns true if a file has output that the host has not received.
    pub fn is_being_written(&self, path: &str) -> bool {
        let is_pending = |capture: &Capture| {
            matches!(&capture.reader, Reader::File(own) if own == path) && !capture.printed.is_empty()
        };
        self.untracked.contains(path) || self.captures.iter().any(is_pending)
    }
}

impl<P> State<P> {
    /// Writes to a file descriptor.
    pub fn write(&mut self, stream: u16, text: &str) -> Run<()> {
        let buffer = match self.streams.sink(stream) {
            Some(Sink::Screen) => &mut self.output,
            Some(Sink::ErrorScreen) => &mut self.streams.errors,
            Some(Sink::Nowhere) => return Ok(()),
            None if stream == 2 => return Ok(()),
            _ => match self.streams.printed(stream) {
                Some(printed) => printed,
                None => return Err("This writes to a closed file. Redirect the output to /dev/null.".into()),
            },
        };
        within_limit(buffer.len() + text.len())?;
        buffer.push_str(text);
        Ok(())
    }

    /// Writes to the standard output. Returns status 0.
    pub fn print(&mut self, text: &str) -> Run {
        self.write(1, text).map(|()| 0)
    }

    /// Writes a line to the standard error, and returns `status`.
    pub fn print_error(&mut self, line: &str, status: i32) -> Run {
        self.write(2, &format!("{line}\n")).map(|()| status)
    }

    /// Returns true if the standard output goes to a pipe, a file or a variable.
    pub fn is_captured(&self) -> bool {
        self.streams.reader(1).is_some()
    }

    /// Captures the standard output; a terminal also takes the standard error. Returns what
    /// [`State::end_capture`] needs.
    pub fn begin_capture(&mut self, reader: Reader) -> Sinks {
        let before = self.streams.sinks.clone();
        let last = if reader == Reader::Terminal { 2 } else { 1 };
        let sink = self.streams.push(reader);
        self.streams.sinks.extend((1..=last).map(|stream| (stream, sink)));
        before
    }

    /// Returns what was printed since [`State::begin_capture`].
    pub fn end_capture(&mut self, before: Sinks) -> String {
        self.streams.sinks = before;
        self.streams.pop()
    }

    /// Sets the standard input. Returns what [`State::restore_input`] needs.
    pub fn replace_input(&mut self, text: Option<String>) -> Input {
        let text = std::mem::replace(&mut self.input, text);
        let kind = std::mem::take(&mut self.input_kind);
        Input { text, kind, is_read_by_lines: std::mem::take(&mut self.is_read_by_lines) }
    }

    /// Restores a saved standard input. Returns the unread part of the one that replaced it.
    pub fn restore_input(&mut self, input: Input) -> Option<String> {
        self.is_read_by_lines = input.is_read_by_lines;
        self.input_kind = input.kind;
        std::mem::replace(&mut self.input, input.text)
    }

    /// Fails if the offset in the standard input is unknown.
    pub(super) fn check_input(&self) -> Run<()> {
        if self.input_kind != InputKind::PartlyRead {
            return Ok(());
        }
        Err("An earlier command has read an unknown part of this input. Pass the file to each command."
            .into())
    }

    /// Returns true if the script does not depend on the order of the lines in the standard output.
    pub(super) fn ignores_order(&self) -> bool {
        !self.is_captured() || self.streams.sink(1) == self.streams.unordered
    }
}
