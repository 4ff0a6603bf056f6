//! How a shell starts and ends a script: `bash`, `source`, `exit`, and `return` outside a function.
//!
//! The host finds the script's text, because it decides what a missing file means.

use super::syntax::Statement;
use super::{Configure, Flow, Halt, Host, Run, Scope, boxed};
use std::rc::Rc;

/// The status of a builtin that is used wrongly.
const MISUSE: i32 = 2;

/// Where a new shell gets its script.
pub enum ScriptSource<'a> {
    /// The argument of `-c`.
    Inline(&'a str),
    File(&'a str),
    Input,
}

/// The command line of `bash` or `sh`.
pub struct ShellCall<'a> {
    pub source: ScriptSource<'a>,
    /// The options that `set` has too, as its arguments.
    pub flags: Vec<String>,
    is_posix: bool,
    /// `$0`.
    name: &'a str,
    arguments: &'a [String],
}

impl<'a> ShellCall<'a> {
    /// Returns `None` if `-c` has no script.
    pub fn of(program: &'a str, args: &'a [String]) -> Option<ShellCall<'a>> {
        let mut rest = args;
        let mut flags = Vec::new();
        let mut letters = String::new();
        while let [first, after @ ..] = rest
            && first.starts_with(['-', '+'])
        {
            rest = after;
            if first == "--" || first == "-" {
                break;
            } else if !first.starts_with("--") {
                letters += first;
                flags.push(first.replace(['c', 'l', 'i', 's'], ""));
                if first.ends_with('o') {
                    flags.extend(rest.split_off_first().cloned());
                }
            }
        }
        flags.retain(|flag| flag.len() > 1);

        let is_inline = letters.contains('c');
        let (source, name, arguments) = match rest {
            [] if is_inline => return None,
            [text] if is_inline => (ScriptSource::Inline(text), program, &[][..]),
            [text, name, arguments @ ..] if is_inline => {
                (ScriptSource::Inline(text), name.as_str(), arguments)
            }
            [path, arguments @ ..] if !letters.contains('s') => {
                (ScriptSource::File(path), path.as_str(), arguments)
            }
            _ => (ScriptSource::Input, program, rest),
        };
        Some(ShellCall { source, flags, is_posix: program != "bash", name, arguments })
    }

    /// Returns the scope that the new shell starts with.
    pub fn scope<P: Clone>(&self, parent: &Scope<P>) -> Scope<P> {
        let mut scope = parent.inherited();
        scope.is_posix = self.is_posix;
        scope.arguments = self.arguments.to_vec();
        scope.variables.insert("0".to_owned(), Rc::new(vec![self.name.to_owned()]));
        scope
    }
}

/// Starts and ends scripts.
pub trait Scripts: Host {
    /// Runs `body` as a new shell. Its `set -e` applies even if the old one runs it as a condition.
    async fn in_new_shell(
        &mut self,
        scope: Scope<Self::Place>,
        body: impl AsyncFnOnce(&mut Self) -> Run,
    ) -> Run {
        let guards = std::mem::take(&mut self.guards);
        let status = std::mem::take(&mut self.status);
        let outer = std::mem::replace(&mut self.scope, scope);

        let result = boxed(|| body(self)).await;
        let result = self.leave_shell(outer, result).await;
        self.guards = guards;
        self.status = status;
        result
    }

    /// Runs a script as a new shell, with these arguments of `set`.
    async fn run_in_new_shell(
        &mut self,
        scope: Scope<Self::Place>,
        flags: &[String],
        list: &[Statement],
    ) -> Run {
        let sinks = self.streams.sinks();
        let body = async |host: &mut Self| {
            if !flags.is_empty() {
                host.set_options(flags)?;
            }
            host.list(list).await
        };
        let result = self.in_new_shell(scope, body).await;
        self.streams.restore_sinks(sinks);
        result
    }

    /// Runs a file's statements in the current shell, as `source` does.
    async fn run_sourced(&mut self, list: &[Statement], arguments: &[String]) -> Run {
        let outer_arguments =
            (!arguments.is_empty()).then(|| std::mem::replace(&mut self.scope.arguments, arguments.to_vec()));
        let was_sourced = std::mem::replace(&mut self.scope.is_sourced, true);

        let result = self.list(list).await;
        self.scope.is_sourced = was_sourced;
        if let Some(outer_arguments) = outer_arguments {
            self.scope.arguments = outer_arguments;
        }
        if let Err(Halt::Return(status)) = result { Ok(status) } else { result }
    }

    /// Returns the status with which `exit` ends the shell.
    fn status_of_exit(&self, args: &[String]) -> i32 {
        match args.first() {
            None => self.scope.exit_status.unwrap_or(self.status),
            Some(status) => status.parse().map_or(MISUSE, |status: i32| status & 255),
        }
    }

    /// Fails a `return` that has nothing to return from, as bash does. Returns `None` for any other command.
    fn fail_misplaced_return(&mut self, command: &str) -> Option<Run> {
        let can_return = self.is_in_function() || self.scope.is_sourced || self.scope.is_posix;
        let is_misplaced = command == "return" && !can_return;
        is_misplaced
            .then(|| self.print_error("return: can only `return' from a function or sourced script", MISUSE))
    }
}

impl<H: Host> Scripts for H {}
