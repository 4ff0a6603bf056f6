//! Simulates the programs that start other programs or shells: `sudo`, `su`, `env`, `sh`, `timeout` and
//! others. It decides what the child inherits, and how long it may run.
//!
//! `run_wrapper` is the entry point. A `Scope` holds a shell's variables, functions and machine, and each
//! child gets its own. Inheritance matters because, for example, `sudo redis-cli` does not see an exported
//! `REDISCLI_AUTH`.
//!
//! After an interactive login such as `sudo -i`, the following lines run in the child's scope. The caller's
//! scope waits in `login_scopes` until `exit`.

use super::builtins::duration_us;
use super::{Scope, Shell, TIMED_OUT};
use crate::script::dialect::parse_nested;
use crate::words::time;
use vitrine_kubernetes::image::Image;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, SECOND_US};
use vitrine_shell::options::Options;
use vitrine_shell::{
    Configure, Flow, Halt, Host, Run, ScriptSource, Scripts, ShellCall, boxed, refuse_builtin,
};

/// A sentinel value for the unread rest of a script that a shell reads from standard input.
const REST_OF_SCRIPT: &str = "\n \n\t\n";

/// Exports the leading `NAME=value` arguments, and returns the command after them.
fn export_assignments<'a>(scope: &mut Scope, args: &'a [String]) -> &'a [String] {
    let settings: Vec<(&str, &str)> = args.iter().map_while(|arg| arg.split_once('=')).collect();
    for (name, value) in settings.iter() {
        scope.export(name, value);
    }
    &args[settings.len()..]
}

impl Shell {
    /// Runs a program in another scope: with different variables, or on another machine.
    pub async fn program_in(&mut self, scope: Scope, args: &[String]) -> Run {
        let caller_scope = std::mem::replace(&mut self.scope, scope);
        let logins = self.login_scopes.len();
        let result = self.program(args).await;
        if let Some(suspended) = self.login_scopes.get_mut(logins) {
            // The program opened an interactive login, which stays open for the following lines.
            *suspended = caller_scope;
        } else if self.login_scopes.len() == logins {
            self.scope = caller_scope;
        }
        if let Err(Halt::Exit(status)) = result { Ok(status) } else { result }
    }

    /// Runs a script in a new shell. Conditions around it do not suspend its `set -e`.
    pub async fn child_shell(&mut self, scope: Scope, script: &str) -> Run {
        self.shell_with_flags(scope, &[], script).await
    }

    async fn shell_with_flags(&mut self, scope: Scope, flags: &[String], script: &str) -> Run {
        let logins = self.login_scopes.len();
        let list = self.parsed(script)?;
        let result = boxed(|| self.run_in_new_shell(scope, flags, &list)).await;
        if self.login_scopes.len() > logins {
            self.login_scopes.truncate(logins);
            return Err(
                "This opens a shell inside a command. Log in first, and open it in the next line.".into()
            );
        }
        result
    }

    /// Starts a shell without a command. It reads its standard input, or else the lines that follow, up to `exit`.
    pub async fn login_shell(&mut self, scope: Scope) -> Run {
        let outer = std::mem::replace(&mut self.scope, scope);
        let Some(script) = self.input.clone() else {
            self.login_scopes.push(outer);
            return Ok(0);
        };
        if script == REST_OF_SCRIPT {
            return Ok(0);
        }

        // The script is the shell's standard input, so a command that reads its input would consume the rest.
        // Detect that by giving each statement a marker as its input.
        let list = parse_nested(&script, self.line());
        let guards = std::mem::take(&mut self.guards);
        let mut result = Ok(0);
        for (at, statement) in list.iter().enumerate() {
            let rest = if at + 1 < list.len() { REST_OF_SCRIPT } else { "" };
            self.input = Some(rest.to_owned());
            result = self.list(std::slice::from_ref(statement)).await;
            if result.is_ok() && self.input.as_deref() != Some(rest) {
                result = Err(
                    "A command reads the rest of this script from standard input, so the rest does not run. \
                 Add `< /dev/null` to it, or use `ssh -n`."
                        .into(),
                );
            }
            if result.is_err() {
                break;
            }
        }

        self.input = Some(String::new());
        let result = self.leave_shell(outer, result).await;
        self.guards = guards;
        result
    }

    /// Runs a program that runs another one.
    pub(super) async fn run_wrapper(&mut self, name: &str, args: &[String]) -> Run {
        match name {
            "sh" | "bash" => return boxed(|| self.run_shell(name, args)).await,
            "sudo" => return boxed(|| self.sudo(args)).await,
            "su" => return self.su(self.scope.inherited(), args).await,
            "timeout" => return boxed(|| self.with_timeout(args)).await,
            _ => {}
        }

        let (valued, known) = match name {
            "env" => ("u", "u i"),
            "nice" => ("n", "n"),
            "watch" => ("n interval", "n interval d t"),
            _ => ("", ""),
        };
        let options = Options::leading(args, valued);
        options.only(name, known)?;

        match name {
            "command" => self.program(&options.rest).await,
            "exec" if !args.is_empty() => Err(Halt::Exit(self.program(args).await?)),
            "time" if self.streams.reader(2).is_some() => {
                Err("`time` prints no times here. Remove it.".into())
            }
            "time" => self.call(args).await,
            "watch" => {
                self.rehearsal.assume(Topic::Script, "`watch` runs its command only once here.", "");
                self.child_shell(self.scope.inherited(), &options.rest.join(" ")).await
            }
            _ => {
                let mut scope = if options.has("i") { self.clean_scope() } else { self.scope.inherited() };
                for name in options.values("u") {
                    scope.unset(name);
                    scope.variables.insert(name.to_owned(), Default::default());
                }
                let command =
                    if name == "env" { export_assignments(&mut scope, &options.rest) } else { &options.rest };
                match command {
                    [] if name == "env" => self.program_in(scope, &["printenv".to_owned()]).await,
                    [] => Err(format!("`{name}` needs a command after it. Add one.").into()),
                    _ => boxed(|| self.program_in(scope, command)).await,
                }
            }
        }
    }

    /// Returns a scope on this machine with no variables or functions.
    fn clean_scope(&self) -> Scope {
        let mut scope = self.scope.inherited();
        scope.functions.clear();
        for name in scope.variables.keys().cloned().collect::<Vec<_>>() {
            scope.unset(&name);
            // Remember that the parent had this variable, but did not pass it on.
            scope.withheld.insert(name);
        }
        scope
    }

    /// sudo resets the environment, unless it is told to keep it. Users and permissions are not simulated.
    async fn sudo(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, "u g user");
        options.only("sudo", "u g user n non-interactive H E preserve-env i s v k")?;
        let keeps_all = options.has("E") || options.value("preserve-env") == Some("");
        let mut scope = if keeps_all { self.scope.inherited() } else { self.clean_scope() };
        for name in options.values("preserve-env").flat_map(|names| names.split(',')) {
            self.scope.environment(name).into_iter().for_each(|value| scope.export(name, &value));
        }
        if options.has("i") {
            scope.folder.clear();
        }

        match export_assignments(&mut scope, &options.rest) {
            [] if options.has("i s") => boxed(|| self.login_shell(scope)).await,
            [] if options.has("v k") => Ok(0),
            [] => Err("`sudo` needs a command after it. Add one, or check for an empty variable.".into()),
            [name, args @ ..] if name == "su" => boxed(|| self.su(scope, args)).await,
            [name, ..] if name == "cd" => {
                Err("`sudo cd` fails, because `cd` is a shell builtin. Write `cd`.".into())
            }
            command => boxed(|| self.program_in(scope, command)).await,
        }
    }

    async fn su(&mut self, mut scope: Scope, args: &[String]) -> Run {
        let options = Options::of(args, "c s");
        options.only("su", "c s l")?;
        if options.has("l") || options.rest.iter().any(|arg| arg == "-") {
            scope = self.clean_scope();
            scope.folder.clear();
        }
        match options.value("c") {
            Some(script) => boxed(|| self.child_shell(scope, script)).await,
            None => boxed(|| self.login_shell(scope)).await,
        }
    }

    /// Returns the current container's image, if its shells are known.
    fn published_image(&self) -> Option<Image<'_>> {
        self.software().current_image().map(Image::of).filter(Image::is_published)
    }

    pub(super) fn lacks_bash(&self) -> bool {
        self.published_image().is_some_and(|it| it.is_busybox())
    }

    /// Runs `sh` or `bash` with a script from `-c`, from a file, or from standard input.
    async fn run_shell(&mut self, name: &str, args: &[String]) -> Run {
        if name == "bash" && self.lacks_bash() {
            // `bash … || sh …` expects this.
            return if self.rehearsal.coverage.has_fallback {
                self.print_error("bash: not found", 127)
            } else {
                self.fail("bash: not found".into(), "Alpine images have no bash. Write `sh`.", 127)
            };
        }

        Options::leading(args, "o").only(name, "c s e u x o l login norc noprofile")?;
        let call = ShellCall::of(name, args).ok_or("Write the commands after `-c`, in quotes.")?;
        let mut scope = call.scope(&self.scope);
        scope.echo_takes_escapes = name == "sh";
        scope.is_dash = name == "sh" && self.published_image().is_some_and(|it| it.is_debian());

        let script = match call.source {
            ScriptSource::Inline(script) => script.to_owned(),
            ScriptSource::File(path) => self.paths().read_file(path)?,
            ScriptSource::Input => {
                // `set_options` acts on the current scope.
                let parent = std::mem::replace(&mut self.scope, scope);
                let result = if call.flags.is_empty() { Ok(0) } else { self.set_options(&call.flags) };
                let scope = std::mem::replace(&mut self.scope, parent);
                result?;
                return boxed(|| self.login_shell(scope)).await;
            }
        };
        boxed(|| self.shell_with_flags(scope, &call.flags, &script)).await
    }

    /// Runs `timeout`. The status is 124 (137 with SIGKILL) if the time limit expires first.
    async fn with_timeout(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, "s signal k kill-after");
        options.only("timeout", "s signal k kill-after foreground")?;
        let ([limit], command @ [_, ..]) = options.rest.split_at(options.rest.len().min(1)) else {
            return Err("Write `timeout SECONDS COMMAND`.".into());
        };
        refuse_builtin("timeout", &command[0])?;

        let status = match options.value("s signal").unwrap_or("TERM").trim_start_matches("SIG") {
            "KILL" | "9" => 137,
            "TERM" | "15" | "INT" | "2" => TIMED_OUT,
            _ => return Err("This `timeout` signal is not supported here. Use TERM, INT or KILL.".into()),
        };

        let us = Some(duration_us(limit)?).filter(|&us| us > 0);
        let own_deadline_us = us.map(|us| self.rehearsal.now_us().saturating_add(us));
        let outer_deadline_us = self.deadline_us;
        self.deadline_us = own_deadline_us.into_iter().chain(outer_deadline_us).min();
        let result = self.program_in(self.scope.inherited(), command).await;
        self.deadline_us = outer_deadline_us;

        // The command has returned. If that was after this deadline, it has timed out.
        let late_us = own_deadline_us.and_then(|deadline| self.rehearsal.now_us().checked_sub(deadline));
        let Some(late_us) = late_us.filter(|_| result.is_ok()) else { return result };
        if late_us > SECOND_US {
            return Err("`timeout` cannot interrupt this command here. Allow more time.".into());
        }
        // Inside a condition or before `|| true`, the script expects that the command may time out.
        if !self.expects_failure() {
            let text = format!("This did not finish within {}.", time(us.unwrap_or(0)));
            self.rehearsal.add_finding(
                Level::Error,
                Topic::Script,
                text,
                "Check the last reply, or allow more time.",
            );
        }
        Ok(status)
    }
}
