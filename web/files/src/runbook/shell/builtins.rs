//! The small programs of a runbook that touch no server: they wait, or run other commands.

use super::Shell;
use crate::runbook::read::parse_within;
use crate::runbook::words::time;
use crate::runbook::{Halt, Level, Run, SECOND_US, Topic};
use crate::shell::options::Options;
use crate::shell::{Flow, Host};

/// The status of a command that `timeout` has ended.
pub(super) const TIMED_OUT: i32 = 124;

/// Their names, with blanks between them.
const NAMES: &str =
    "alias bash cd command date env exit logout nohup sh sleep sudo time timeout trap wait watch yes";

/// Whether a name is one of them, or a command of the shell. `let` is left out, because sentences begin with it too.
pub fn is_builtin(name: &str) -> bool {
    NAMES.split(' ').any(|known| known == name) || (name != "let" && crate::shell::is_builtin(name))
}

/// A time as `sleep` takes it, in microseconds.
fn duration_us(text: &str) -> Result<u64, String> {
    let units = [("s", 1.0), ("m", 60.0), ("h", 3600.0), ("", 1.0)];
    let seconds =
        units.iter().find_map(|(unit, factor)| Some(text.strip_suffix(unit)?.parse::<f64>().ok()? * factor));
    let seconds = seconds
        .filter(|seconds| *seconds >= 0.0)
        .ok_or_else(|| format!("`{text}` is no time. Write seconds, such as `5` or `0.5`."))?;
    Ok((seconds * 1e6) as u64)
}

impl Shell {
    /// Runs one of [`NAMES`].
    pub(super) async fn own_builtin(&mut self, name: &str, args: &[String]) -> Run {
        let first = args.first().map_or("", String::as_str);
        match name {
            "yes" => self.print(&format!("{}\n", if args.is_empty() { "y" } else { first }).repeat(20)),
            "date" => {
                let seconds = (self.rehearsal.world.setup().wall_us + self.rehearsal.now_us()) / SECOND_US;
                self.print(&format!("{seconds}\n"))
            }
            "sleep" => self.sleep(duration_us(first)?).await,
            "exit" | "logout" => self.exit(first.parse().map_or(self.status, |status: i32| status & 255)),
            "sh" | "bash" => self.another_shell(args).await,
            "command" if first == "-v" => self.print(&format!("/usr/bin/{}\n", args[1..].concat())),
            "sudo" | "env" | "nohup" | "time" | "command" | "watch" | "timeout" => {
                self.wrapped(name, args).await
            }
            _ => self.change_shell(name, args).map(|()| 0),
        }
    }

    /// The commands that only change the shell.
    fn change_shell(&mut self, name: &str, args: &[String]) -> Run<()> {
        let first = args.first().map_or("", String::as_str);
        match name {
            "cd" => self.scope.folder = self.full_path(first),
            "trap" if args.iter().skip(1).any(|signal| signal == "EXIT" || signal == "0") => {
                self.at_exit = (first != "-").then(|| (self.line(), first.to_owned()));
            }
            "trap" => self.rehearsal.say("Only a trap on EXIT runs here.", 1),
            "alias" => {
                let (name, text) = first.split_once('=').ok_or("Write `alias NAME='COMMAND'`.")?;
                let command = if text.starts_with(&format!("{name} ")) { "command " } else { "" };
                let mut list = parse_within(&format!("{{ {command}{text} \"$@\"; }}"), self.line());
                let body = list.pop().and_then(|mut statement| statement.first.commands.pop());
                self.scope.functions.extend(body.map(|body| (name.to_owned(), body.into())));
            }
            _ => {}
        }
        Ok(())
    }

    async fn sleep(&mut self, us: u64) -> Run {
        let left_us =
            self.deadline_us.map_or(u64::MAX, |deadline| deadline.saturating_sub(self.rehearsal.now_us()));
        self.rehearsal.pass(us.min(left_us)).await.map(|()| 0)
    }

    /// Leaves the machine that `ssh` has logged in to, or else the script.
    fn exit(&mut self, status: i32) -> Run {
        // The command and the program are one level each.
        let is_typed = self.depth <= 2;
        match is_typed.then(|| self.logins.pop()).flatten() {
            Some(scope) => self.scope = scope,
            None => return Err(Halt::Exit(status)),
        }
        Ok(0)
    }

    async fn another_shell(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, "o");
        let script = match options.rest.first() {
            Some(script) if options.has("c") => script.clone(),
            Some(file) => self.read_file(file)?,
            None => self.input.take().unwrap_or_default(),
        };
        let mut scope = self.scope.clone();
        scope.arguments = options.rest.iter().skip(if options.has("c") { 2 } else { 1 }).cloned().collect();
        scope.exits_on_error = options.has("e");
        self.subshell(scope, &parse_within(&script, self.line())).await
    }

    /// A program that runs another one.
    async fn wrapped(&mut self, name: &str, args: &[String]) -> Run {
        let options =
            Options::leading(args, if name == "sudo" { "u g user" } else { "n s k u interval signal" });
        let settings = options
            .rest
            .iter()
            .map_while(|arg| arg.split_once('=').filter(|_| name == "env" || name == "sudo"));
        let settings: Vec<(&str, &str)> = settings.collect();
        let command = &options.rest[settings.len()..];
        match (name, command) {
            ("timeout", [time, command @ ..]) => self.with_timeout(duration_us(time)?, command).await,
            ("watch", _) => {
                self.rehearsal.say("`watch` looks only once here.", 1);
                self.script(&command.join(" ")).await
            }
            _ if settings.is_empty() => self.program(command).await,
            _ => {
                let own = self.scope.clone();
                settings.iter().for_each(|(name, value)| self.scope.export(name, value));
                let result = self.program(command).await;
                self.scope = own;
                result
            }
        }
    }

    /// `timeout`: the status is 124 if the time is over before the command.
    async fn with_timeout(&mut self, us: u64, args: &[String]) -> Run {
        let deadline_us = self.rehearsal.now_us().saturating_add(us);
        let outer = self.deadline_us;
        self.deadline_us = Some(outer.map_or(deadline_us, |outer| outer.min(deadline_us)));
        let result = self.program(args).await;
        self.deadline_us = outer;
        if result == Ok(TIMED_OUT) && self.conditions + self.excuses == 0 {
            let text = format!("This did not end within {}.", time(us));
            self.rehearsal.find(
                Level::Error,
                Topic::Script,
                text,
                "Look at the last reply, or allow more time.",
            );
        }
        result
    }
}
