//! Runs the commands of a container in [`crate::shell`], to find the configuration that they write and the servers that they start.
//!
//! Nothing is executed. `echo`, `cat`, `sed` and a few others work on texts in memory, a server that is started is noted, and all other programs do
//! nothing. What such a program prints is not known: it stays as it is written, `$(…)`.

mod files;
mod host;
mod programs;
#[cfg(test)]
mod tests;

use super::command::{Create, Process};
use crate::shell::{Expand, Host, Scope, State, parse_document};
pub(super) use files::{Disk, Lookup};
use std::ops::{Deref, DerefMut};
use std::task::{Context, Poll, Waker};
use vitrine_collections::{OrdMap, OrdSet};

/// How long a file may get, in bytes.
pub(super) const LEN_MAX: usize = 1 << 20;
/// The maximum number of iterations of a loop.
pub(super) const ROUNDS_MAX: usize = 100;
/// How deep commands, scripts and expansions may stand in one another.
const DEPTH_MAX: u32 = 48;
/// The work that a container may cause, in bytes of text; a command counts as [`COMMAND_COST`] bytes.
pub(super) const FUEL: usize = 16 << 20;
const COMMAND_COST: usize = 1000;

/// The variables and files of a container, and what its commands have done.
pub(super) struct Shell<'a> {
    state: State<()>,
    pub disk: Disk,
    /// The servers and Sentinels that were started.
    pub processes: Vec<Process>,
    pub creates: Vec<Create>,
    /// Mounted files that were read or run, and were not brought.
    pub missing_files: Vec<String>,
    pub missing_scripts: Vec<String>,
    /// Variables that were used and are not set.
    pub unset: OrdSet<String>,
    /// Whether a command looked up the address of a host. Its name stands in the place of the address.
    pub has_looked_up: bool,
    /// The first command that is not understood, as it is written.
    pub unclear: Option<String>,
    /// A server's configuration of which a part is not known.
    pub partial_conf: Option<String>,
    /// Whether the script gave up before it started a server. It is read on, because the cause is often a file that was not brought.
    pub has_failed: bool,
    /// Whether a script file has the name of a server's program in it.
    pub names_server: bool,
    /// Whether it has started a program of Valkey.
    pub runs_valkey: bool,
    /// The programs that do not run here and may change a server.
    pub unknown_programs: OrdSet<String>,
    /// Whether a command of a script has run, rather than only a program with its arguments.
    pub has_run_script: bool,
    /// What is left of [`FUEL`].
    pub fuel: usize,
    mounted: &'a dyn Fn(&str) -> Lookup,
    /// Whether a `return` or an `exit` was passed over, because its condition is not known.
    may_have_left: bool,
}

/// Whether a text has the output of a command in it that does not run here.
pub(super) fn is_unknown(text: &str) -> bool {
    text.contains("$(")
}

/// The result of commands. Those of a container never wait.
fn finished<T>(commands: impl Future<Output = T>) -> Option<T> {
    match Box::pin(commands).as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => Some(result),
        Poll::Pending => None,
    }
}

impl Deref for Shell<'_> {
    type Target = State<()>;

    fn deref(&self) -> &State<()> {
        &self.state
    }
}

impl DerefMut for Shell<'_> {
    fn deref_mut(&mut self) -> &mut State<()> {
        &mut self.state
    }
}

impl<'a> Shell<'a> {
    /// A shell in `/data`. `mounted` is asked with absolute paths.
    pub fn new(variables: OrdMap<String, String>, mounted: &'a dyn Fn(&str) -> Lookup) -> Shell<'a> {
        let mut scope = Scope::new();
        (scope.folder, scope.echo_takes_escapes) = ("/data".into(), true);
        variables.iter().for_each(|(name, value)| scope.export(name, value));
        Shell {
            state: State::new(scope),
            disk: Disk::default(),
            processes: Vec::new(),
            creates: Vec::new(),
            missing_files: Vec::new(),
            missing_scripts: Vec::new(),
            unset: OrdSet::new(),
            has_looked_up: false,
            unclear: None,
            partial_conf: None,
            has_failed: false,
            names_server: false,
            runs_valkey: false,
            unknown_programs: OrdSet::new(),
            has_run_script: false,
            fuel: FUEL,
            mounted,
            may_have_left: false,
        }
    }

    /// Goes through a script.
    #[cfg(test)]
    pub fn run(&mut self, script: &str) {
        finished(crate::shell::Flow::script(self, script));
    }

    /// Runs a program with its arguments.
    pub fn start(&mut self, words: &[String]) {
        finished(self.program(words));
    }

    /// Passes a command to the entry point of the image.
    pub fn entry_point(&mut self, args: &[String]) {
        finished(self.image_script(args));
    }

    /// A document with the variables and the output of commands in it.
    pub fn fill(&mut self, document: &str) -> String {
        let filled = parse_document(document).ok().and_then(|word| finished(self.text(&word))?.ok());
        filled.unwrap_or_else(|| document.to_owned())
    }
}
