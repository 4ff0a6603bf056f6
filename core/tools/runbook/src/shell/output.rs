//! Prints the output and the failures of a simulated program, depending on how the script uses them.

use crate::rehearsal::Rehearsal;
use crate::workspace::hosts::Place;
use vitrine_report::Level;
use vitrine_report::runbook::Topic;
use vitrine_shell::streams::Reader;
use vitrine_shell::{Run, State};

/// The standard output and the standard error of the current command.
pub trait Output {
    /// Returns whether the script consumes the current command's output, rather than only displaying it.
    fn output_matters(&self) -> bool;

    /// Returns whether another command reads that output directly, rather than from a file.
    fn output_is_read(&self) -> bool;

    /// Handles output that is not simulated. Fails if the script could depend on it.
    fn print_unknown(&mut self, program: &str) -> Run;

    /// Writes output that is already in the report. It goes only to a pipe or a file, so that it is not shown
    /// twice.
    fn print_reply(&mut self, text: &str) -> Run;

    /// Like [`Output::print_reply`], for a line of standard error.
    fn print_diagnostic(&mut self, line: &str) -> Run<()>;
}

impl Output for State<Place> {
    fn output_matters(&self) -> bool {
        self.streams.reader(1).is_some_and(|reader| *reader != Reader::Viewer)
    }

    fn output_is_read(&self) -> bool {
        self.output_matters() && !matches!(self.streams.reader(1), Some(Reader::File(_)))
    }

    fn print_unknown(&mut self, program: &str) -> Run {
        if let Some(Reader::File(path)) = self.streams.reader(1) {
            let path = path.clone();
            self.streams.untracked.insert(path);
        } else if self.output_matters() {
            return Err(
                format!("The output of `{program}` is not simulated. Write the value instead.").into()
            );
        }
        Ok(0)
    }

    fn print_reply(&mut self, text: &str) -> Run {
        if self.is_captured() { self.print(text) } else { Ok(0) }
    }

    fn print_diagnostic(&mut self, line: &str) -> Run<()> {
        if self.streams.reader(2).is_some() { self.print_error(line, 0).map(drop) } else { Ok(()) }
    }
}

/// Fails a program with a message. This is reported as an error, unless the script tests or ignores the
/// status.
pub fn fail(
    state: &mut State<Place>,
    rehearsal: &mut Rehearsal,
    text: String,
    advice: &str,
    status: i32,
) -> Run {
    rehearsal.record_output(&text, 1);
    state.print_diagnostic(&text)?;
    if !state.expects_failure() {
        rehearsal.add_finding(Level::Error, Topic::Reply, text, advice);
    }
    Ok(status)
}

/// Runs a program that changes nothing, and whose output and status are not simulated.
pub fn run_read_only(state: &mut State<Place>, rehearsal: &mut Rehearsal, name: &str) -> Run {
    // `diff` and `cmp` fail in ordinary use, so under `set -e` their status decides whether the script
    // continues.
    let ends_script = state.scope.exits_on_error && matches!(name, "diff" | "cmp");
    if state.conditions > 0
        || (state.or_true_depth == 0 && (state.guards > 0 || ends_script))
        || rehearsal.mentions("$?")
    {
        return Err(format!("The result of `{name}` is not simulated. Remove this condition.").into());
    }
    rehearsal.record_output(&format!("`{name}` only reads. Its output is not simulated."), 1);
    state.print_unknown(name)
}
