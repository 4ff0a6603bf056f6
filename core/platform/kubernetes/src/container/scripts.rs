//! Programs that run other programs: shells, script files, `timeout` and wrappers such as `env`.
//!
//! Much of this decides whether a Redis server gets its container's SIGTERM, which goes only to PID 1. For
//! `sh -c 'setup; redis-server'`, bash and BusyBox replace themselves with the last program, so the server
//! can shut down cleanly. dash stays its parent, so it cannot. `last_command_depth` marks the command that
//! replaces its shell, and `gets_signals` carries the result.

use super::process::Process;
use super::programs::is_among;
use crate::image::SHELLS;
use crate::path::file_name;
use std::rc::Rc;
use vitrine_shell::errno::NOT_FOUND;
use vitrine_shell::options::Options;
use vitrine_shell::programs::text::printenv;
use vitrine_shell::programs::time::duration_us;
use vitrine_shell::syntax::{Kind, Statement, is_name};
use vitrine_shell::{Configure, Flow, Halt, Host, Run, ScriptSource, Scripts, ShellCall, parse_script};

pub const WRAPPERS: &str =
    "busybox docker-entrypoint.sh dumb-init env gosu nice nohup setpriv setsid stdbuf su-exec time tini";

/// Returns true if a script sets a trap on TERM, and has a command that could stop its server. It often sets the trap after the start.
fn traps_term(script: &str) -> bool {
    let names_term = |rest: &str| rest.split([' ', ';']).any(|word| is_among("TERM SIGTERM 15", word));
    let lines = script.lines().filter(|line| !line.trim_start().starts_with('#'));
    let can_stop = ["kill", "shutdown"].iter().any(|word| script.to_lowercase().contains(word));
    can_stop && lines.filter_map(|line| line.split_once("trap ")).any(|(_, rest)| names_term(rest))
}

/// Returns true if a statement ends with a single program, which a shell can become instead of starting it.
fn ends_with_program(statement: &Statement, is_busybox: bool) -> bool {
    let last = statement.rest.last().map_or(&statement.first, |(_, pipeline)| pipeline);
    !statement.background
        && !last.negated
        && matches!(&last.commands[..], [it] if matches!(it.kind, Kind::Simple { .. }) && (is_busybox || it.redirects.is_empty()))
}

/// Returns true for an `if` with one program in each branch. BusyBox's ash becomes that too (`evaltree` in shell/ash.c).
fn ends_with_choice(statement: &Statement) -> bool {
    let ([command], []) = (&statement.first.commands[..], &statement.rest[..]) else { return false };
    let Kind::If { branches, otherwise } = &command.kind else { return false };
    let mut bodies = branches.iter().map(|it| &it.1).chain([otherwise]);
    !statement.background
        && bodies.all(|body| {
            body.len() < 2 && body.iter().all(|it| it.rest.is_empty() && ends_with_program(it, true))
        })
}

/// Returns true if a shell knows that a statement is the last one before it runs it. A comment or an empty line after it hides that.
fn is_seen_as_last(script: &str, before: &[Statement], last: &Statement, is_busybox: bool) -> bool {
    let last_line =
        script.strip_suffix('\n').unwrap_or(script).rsplit('\n').next().unwrap_or_default().trim();
    let is_nested =
        !is_busybox && !last.rest.is_empty() && before.last().is_some_and(|it| it.line == last.line);
    !last_line.is_empty() && !last_line.starts_with('#') && !is_nested
}

impl Process {
    /// Runs one of [`SHELLS`].
    pub async fn shell(&mut self, name: &str, args: &[String]) -> Run {
        let Some(call) = ShellCall::of(name, args) else {
            return self.print_error(&format!("{name}: -c: option requires an argument"), 2);
        };
        let text: Rc<str> = match call.source {
            ScriptSource::Inline(text) => text.into(),
            ScriptSource::File(path) => match self.read(path)? {
                Some(text) => text,
                None => return self.print_error(&format!("{name}: {path}: {NOT_FOUND}"), 127),
            },
            ScriptSource::Input => match self.take_input().filter(|text| !text.is_empty()) {
                None if self.is_terminal(0) => {
                    return self
                        .print_error("An interactive shell is not simulated. Write `sh -c 'COMMANDS'`.", 1);
                }
                text => text.unwrap_or_default().into(),
            },
        };

        let mut scope = call.scope(&self.scope);
        scope.is_dash = name == "dash" || (name == "sh" && self.image().is_debian());
        scope.echo_takes_escapes = scope.is_dash;
        self.traps_term |= self.gets_signals && traps_term(&text);

        let is_inline = matches!(call.source, ScriptSource::Inline(_));
        let sinks = self.streams.sinks();
        let result = self
            .in_new_shell(scope, async |process| process.interpret(&call.flags, &text, is_inline).await)
            .await;
        if self.follows_gnu() {
            // The script's `exec > FILE` ends with it.
            self.streams.restore_sinks(sinks);
        }
        result
    }

    /// Runs a script in the current scope. `is_inline` means that it came from `-c`.
    async fn interpret(&mut self, flags: &[String], text: &str, is_inline: bool) -> Run {
        if !flags.is_empty() {
            self.set_options(flags)?;
        }
        self.spend(text.len() * 8)?;
        let list = parse_script(text);
        let is_busybox = self.image().is_busybox();
        match list.split_last() {
            // Debian's dash always starts a process, so the last command of its `-c` does not become PID 1.
            Some((last, before))
                if is_inline
                    && !self.scope.is_dash
                    && ends_with_program(last, is_busybox)
                    && is_seen_as_last(text, before, last, is_busybox) =>
            {
                self.list(before).await?;
                self.last_command_depth = Some(self.depth + 1);
                self.list(std::slice::from_ref(last)).await
            }
            Some((last, before))
                if is_inline
                    && is_busybox
                    && self.is_docker()
                    && ends_with_choice(last)
                    && is_seen_as_last(text, before, last, true) =>
            {
                self.list(before).await?;
                self.last_command_depth = Some(self.depth + 2);
                self.list(std::slice::from_ref(last)).await
            }
            _ => self.list(&list).await,
        }
    }

    /// Runs a file with the interpreter in its first line.
    pub async fn script_file(&mut self, name: &str, path: &str, args: &[String]) -> Run {
        self.note_model(path);
        let text = self.read(path)?.unwrap_or_default();
        let mut words: Vec<String> = match text.lines().next().and_then(|line| line.strip_prefix("#!")) {
            Some(line) => line.split_whitespace().map(str::to_owned).collect(),
            // A shell runs such a file itself, but the container runtime does not.
            None if self.depth == 1 => {
                return self.print_error(&format!("exec {name}: exec format error"), 255);
            }
            None => {
                vec![if self.scope.is_dash || self.image_lacks("bash") { "sh" } else { "bash" }.to_owned()]
            }
        };
        words.push(if name.contains('/') { name } else { path }.to_owned());
        words.extend_from_slice(args);
        match file_name(&words[0]) {
            shell if SHELLS.contains(&shell) && self.has_program(shell) => {
                self.shell(shell, &words[1..]).await
            }
            _ => self.start_program(&words, self.gets_signals).await,
        }
    }

    pub async fn source(&mut self, args: &[String]) -> Run {
        let Some((name, arguments)) = args.split_first() else {
            return self.shell_error(".: filename argument required", 2);
        };
        let path = self.find_script(name).unwrap_or_else(|| self.absolute(name));
        let Some(text) = self.read(&path)? else {
            let status = self.shell_error(&format!("{name}: {NOT_FOUND}"), 1)?;
            return if self.scope.is_dash || self.image_lacks("bash") {
                Err(Halt::Exit(2))
            } else {
                Ok(status)
            };
        };
        self.note_model(&path);
        self.traps_term |= self.gets_signals && traps_term(&text);
        self.spend(text.len() * 8)?;
        self.run_sourced(&parse_script(&text), arguments).await
    }

    pub async fn timeout(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, "s k t signal kill-after");
        options.only("timeout", "s k t v signal kill-after foreground preserve-status verbose")?;
        // Old versions of BusyBox take the duration after `-t`.
        let mut words = &options.rest[..];
        let limit = options.value("t").or_else(|| words.split_off_first().map(String::as_str));
        let Some(limit_us) = limit.and_then(duration_us).filter(|_| !words.is_empty()) else {
            return self.print_error("timeout: invalid time interval or missing command", 125);
        };
        // BusyBox becomes the command, so the status is that of the signal.
        let timeout_status = match options.value("s signal") {
            Some("9" | "KILL" | "SIGKILL") => 137,
            _ if self.image().is_busybox() || options.has("preserve-status") => 143,
            _ => 124,
        };
        let status = self
            .within(limit_us, async |process| process.start_program(words, process.gets_signals).await)
            .await?;
        Ok(status.unwrap_or(timeout_status))
    }

    /// Runs one of [`WRAPPERS`].
    pub async fn wrapper(&mut self, name: &str, args: &[String]) -> Run {
        let options = Options::leading(args, "u n p o e reuid regid groups inh-caps bounding-set rewrite");
        let mut words = match name {
            "docker-entrypoint.sh" => self.official_command(args),
            "gosu" | "su-exec" => args.get(1..).unwrap_or_default().to_vec(),
            _ => options.rest.clone(),
        };

        let outer = self.scope.clone();
        let outer_user = self.user.clone();
        let user = if is_among("gosu su-exec", name) {
            args.first().map(String::as_str)
        } else {
            options.value("reuid")
        };
        self.user = user.map(str::to_owned).or(self.user.take());
        if name == "env" {
            options.only(name, "u")?;
            for variable in options.values("u") {
                self.scope.unset(variable);
            }
            while let Some((variable, value)) =
                words.first().and_then(|it| it.split_once('=')).filter(|it| is_name(it.0))
            {
                self.scope.export(variable, value);
                words.remove(0);
            }
        }

        let result = if words.is_empty() && name == "env" {
            printenv(self, &[])
        } else {
            self.start_program(&words, self.gets_signals).await
        };
        self.scope = outer;
        self.user = outer_user;
        result
    }
}
