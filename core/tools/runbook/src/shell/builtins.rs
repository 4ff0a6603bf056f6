//! The shell builtins and small utilities of a runbook that do not touch a server, such as `sleep`, `cd`,
//! `exit` and `source`.
//!
//! They are here because they need the runbook's clock, files or logins. `vitrine_shell` has the other
//! builtins. `runbook_builtin` is the entry point, and returns the exit status. An error with a text means
//! that the command cannot be simulated.

use super::Shell;
use crate::programs::{is_program, is_runbook_builtin};
use crate::script::dialect::parse_nested;
use crate::words::{clipped, file_name};
use vitrine_import::word_list::is_in;
use vitrine_report::runbook::Topic;
use vitrine_shell::options::Options;
use vitrine_shell::programs::text::printenv;
use vitrine_shell::programs::time;
use vitrine_shell::streams::Reader;
use vitrine_shell::syntax::{Command, Kind, Statement};
use vitrine_shell::{Flow, Halt, Host, Run, Scripts, boxed};

/// The known commands that are bash builtins. The others are programs with a path.
const BASH_BUILTINS: &str = ". : [ alias break cd command continue declare echo eval exec exit export false getopts hash let local \
                       mapfile printf pwd read readonly return set shift shopt source test trap true type unset wait";
/// The exit status of a program killed by SIGPIPE.
const BROKEN_PIPE: i32 = 141;

/// Parses a duration in the syntax of `sleep`. Returns microseconds.
pub(super) fn duration_us(text: &str) -> Result<u64, String> {
    time::duration_us(text)
        .ok_or_else(|| format!("`{text}` is not a valid duration. Write seconds, such as `5` or `0.5`."))
}

/// Returns what `tput` prints for an xterm of 80 columns.
fn tput(args: &[&str]) -> Option<String> {
    let code = match args {
        ["setaf", colour] => format!("3{}", colour.parse::<u8>().ok().filter(|colour| *colour < 8)?),
        ["setab", colour] => format!("4{}", colour.parse::<u8>().ok().filter(|colour| *colour < 8)?),
        ["bold"] => "1".into(),
        ["dim"] => "2".into(),
        ["smul"] => "4".into(),
        ["rev"] => "7".into(),
        ["rmul"] => "24".into(),
        ["sgr0"] => return Some("\x1b(B\x1b[m".into()),
        ["cols"] => return Some("80\n".into()),
        ["colors"] => return Some("8\n".into()),
        _ => return None,
    };
    Some(format!("\x1b[{code}m"))
}

fn only_assigns(statement: &Statement) -> bool {
    let assigns = |command: &Command| matches!(&command.kind, Kind::Simple { words, .. } if words.is_empty() || command.name() == "export");
    statement.rest.is_empty() && statement.first.commands.iter().all(assigns)
}

impl Shell {
    /// Runs a command that [`is_runbook_builtin`] accepts.
    pub(super) async fn runbook_builtin(&mut self, name: &str, args: &[String]) -> Run {
        let first = args.first().map_or("", String::as_str);
        match name {
            "sleep" if !args.is_empty() => {
                let us = args
                    .iter()
                    .try_fold(0u64, |sum, arg| duration_us(arg).map(|us| sum.saturating_add(us)))?;
                if self.rehearsal.skip_sleep() {
                    return Ok(0);
                }
                let us = us.min(self.time_left_us());
                self.rehearsal.advance(us).await?;
                self.rehearsal.record_sleep(us);
                Ok(0)
            }
            "source" | "." if !args.is_empty() => boxed(|| self.source_file(first, &args[1..])).await,
            "command" if first == "-v" => self.look_up("command", &args[1..]),
            "sh" | "bash" | "sudo" | "su" | "env" | "nohup" | "nice" | "time" | "command" | "exec"
            | "watch" | "timeout" => boxed(|| self.run_wrapper(name, args)).await,
            _ => self.instant_builtin(name, args),
        }
    }

    /// Runs a command that takes no virtual time.
    fn instant_builtin(&mut self, name: &str, args: &[String]) -> Run {
        let words: Vec<&str> = args.iter().map(String::as_str).collect();
        let unsupported = || {
            let command = clipped(&format!("{name} {}", args.join(" ")), 1);
            Halt::Unclear(format!("`{command}` is not supported in this form. Simplify it."))
        };

        match (name, &words[..]) {
            ("exit" | "logout", [] | [_]) => self.exit(self.status_of_exit(args)),
            ("yes", _) if matches!(self.streams.reader(1), Some(Reader::Pipe | Reader::Viewer)) => {
                self.print(&vitrine_shell::yes_output(args)).map(|_| BROKEN_PIPE)
            }
            ("wait", [] | [_]) => {
                Ok(self.background.take().filter(|_| !args.is_empty()).map_or(0, |job| job.status))
            }
            ("which" | "type" | "hash", [_, ..]) => self.look_up(name, args),
            ("tput", _) => self.print(&tput(&words).ok_or_else(unsupported)?),
            ("whoami", []) | ("id", ["-un" | "-nu"]) => self.print_as_root("root\n"),
            ("id", ["-u" | "-g"]) => self.print_as_root("0\n"),
            ("printenv", _) => {
                // The real machine may have a variable that the script has not set.
                for name in args {
                    if !self.scope.variables.contains_key(name) && !self.scope.withheld.contains(name) {
                        self.use_unset(name)?;
                    }
                }
                printenv(self, args)
            }
            // Permissions are not simulated.
            ("umask", [_]) => Ok(0),
            ("pwd", [] | ["-P"]) => {
                let line = self.paths().working_folder() + "\n";
                self.print(&line)
            }
            // Symbolic links are not simulated.
            ("realpath", [path]) | ("readlink", ["-f" | "-e", path]) => {
                let folder =
                    if path.starts_with('/') { String::new() } else { self.paths().working_folder() };
                let line = self.paths().full_path(&format!("{folder}/{path}")) + "\n";
                self.print(&line)
            }
            ("cd" | "mktemp" | "touch", _) => self.instant_tool(name, args),
            ("alias", [definition]) => self.alias(definition),
            _ => Err(unsupported()),
        }
    }

    fn print_as_root(&mut self, answer: &str) -> Run {
        self.rehearsal.assume(Topic::Script, "The check assumes that the script runs as root.", "");
        self.print(answer)
    }

    /// Defines an alias as a function that passes its arguments on.
    fn alias(&mut self, definition: &str) -> Run {
        let (name, text) = definition.split_once('=').ok_or("Write `alias NAME='COMMAND'`.")?;
        let is_script = self.runbook.source.first().is_some_and(|line| line.code.starts_with("#!"));
        if is_script && !self.rehearsal.mentions("expand_aliases") {
            return Err("bash does not expand aliases in a script. Write a function.".into());
        }

        let command = if text.starts_with(&format!("{name} ")) { "command " } else { "" };
        let mut list = parse_nested(&format!("{{ {command}{text} \"$@\"; }}"), self.line());
        let body = list.pop().and_then(|mut statement| statement.first.commands.pop());
        self.scope.functions.extend(body.map(|body| (name.to_owned(), body.into())));
        Ok(0)
    }

    /// `command -v`, `which`, `type` and `hash`. The programs that the check knows count as installed.
    fn look_up(&mut self, program: &str, args: &[String]) -> Run {
        let options = Options::leading(args, "");
        options.only(program, if program == "type" { "p P" } else { "" })?;
        for name in &options.rest {
            let base = name.rsplit('/').next().unwrap_or(name);
            let is_internal = self.scope.functions.contains_key(name) || is_in(BASH_BUILTINS, name);
            let path = if name.contains('/') { name.clone() } else { format!("/usr/bin/{name}") };
            let line = match (program, is_internal) {
                ("command", true) => name.clone(),
                _ if base == "bash" && self.lacks_bash() => return Ok(1),
                _ if is_internal || !(is_program(base) || is_runbook_builtin(base)) => {
                    let name = clipped(name, 1);
                    return Err(
                        format!("It is not known whether `{name}` is installed. Remove this test.").into()
                    );
                }
                ("hash", _) => continue,
                ("type", _) if !options.has("p P") => format!("{name} is {path}"),
                _ => path,
            };
            self.print(&(line + "\n"))?;
        }
        Ok(i32::from(options.rest.is_empty()))
    }

    /// Runs, in the current shell, the project's `.env` or a file that the runbook has written.
    async fn source_file(&mut self, path: &str, args: &[String]) -> Run {
        let script = self.paths().read_file(path).map_err(|_| {
            format!(
                "`source` cannot find `{}` here. Put the content of the file into the runbook.",
                clipped(path, 1)
            )
        })?;

        let list = self.parsed(&script)?;
        // A message about such a command would quote a part of a secret.
        if self.is_env_file(path) && !list.iter().all(only_assigns) {
            return Err(format!(
                "`source` would run a part of `{}` as a command. Quote its values, and remove any spaces around `=`.",
                clipped(path, 1)
            )
            .into());
        }
        self.run_sourced(&list, args).await
    }

    /// Returns true if a path has the name of a file with the variables of the Compose project.
    fn is_env_file(&self, path: &str) -> bool {
        let originals = self.rehearsal.originals();
        let mut names = originals.project.iter().flat_map(|project| project.environment.files.keys());
        names.any(|name| file_name(name) == file_name(path))
    }

    /// Closes the current interactive login, such as `ssh HOST`, or else exits the script.
    fn exit(&mut self, status: i32) -> Run {
        // At the top level the depth is 2: one for the command and one for the program.
        let is_top_level = self.depth <= 2;
        match is_top_level.then(|| self.login_scopes.pop()).flatten() {
            Some(scope) => self.scope = scope,
            None => return Err(Halt::Exit(status)),
        }
        Ok(0)
    }
}
