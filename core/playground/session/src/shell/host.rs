//! Implements the bash interpreter's `Host` trait for the terminal's shell.
//!
//! The interpreter handles the syntax, and calls its `Host` for everything else: programs, files, output
//! and limits. `program` is the table of all simulated programs. Runbook checks and containers use the
//! same interpreter, so some callbacks have nothing to do here.

use super::file_system::TerminalFiles;
use super::{Effect, HOME, Place, Shell, file_name, hints};
use std::ops::{Deref, DerefMut};
use vitrine_core::sim::language::expand;
use vitrine_protocol::{TermEntry, TermKind};
use vitrine_shell::filters::{FILTERS, filter};
use vitrine_shell::options::Options;
use vitrine_shell::programs::files::{FileSystem, cd, cd_operand, glob, test_entry};
use vitrine_shell::programs::text::{self, TEXT_PROGRAMS, TextHost};
use vitrine_shell::programs::time::sleep_us;
use vitrine_shell::syntax::Command;
use vitrine_shell::{
    Builtins, Dialect, Flow, Halt, Host, Run, ScriptSource, Scripts, ShellCall, State, backup_path, boxed,
    parse, sed,
};

/// The most work that a job may do between two waits, because the worker is unresponsive meanwhile. Work is
/// counted in bytes of text.
const WORK_MAX: usize = 32 << 20;
/// The work that one command counts as.
const COMMAND_COST: usize = 1 << 10;
/// Errors cost more, so that a failing loop stops before it floods the terminal.
pub const ERROR_COST: usize = 100 * COMMAND_COST;
/// The maximum nesting of commands, which keeps recursion from overflowing the stack.
const DEPTH_MAX: u32 = 30;
const SLEEP_US_MAX: u64 = 1_000_000 * 1_000_000;
const VARIABLES_MAX: usize = 1000;
/// How many characters of a command's output are shown.
const SHOWN_MAX: usize = 32 << 10;

impl Deref for Shell {
    type Target = State<Place>;

    fn deref(&self) -> &State<Place> {
        &self.state
    }
}

impl DerefMut for Shell {
    fn deref_mut(&mut self) -> &mut State<Place> {
        &mut self.state
    }
}

impl Shell {
    /// Prints up to `SHOWN_MAX` characters, with dots for unprintable ones.
    fn show_as(&self, kind: TermKind, text: &str) {
        if text.is_empty() {
            return;
        }
        let text = text.replace("\r\n", "\n");
        let visible =
            |c: char| if c.is_control() && !"\n\t".contains(c) || c == '\u{fffd}' { '.' } else { c };
        let mut chars = text.trim_end_matches('\n').chars().map(visible);
        self.emit(Effect::Print(TermEntry::own(kind, chars.by_ref().take(SHOWN_MAX).collect())));
        if chars.next().is_some() {
            self.note("The rest is not shown. Select a part with head, tail or grep.");
        }
    }

    /// Prints the complete lines of the output so far, and keeps the rest.
    fn show_lines(&mut self, output: &str) {
        let complete_len = output.rfind('\n').map_or(0, |at| at + 1);
        let (complete, rest) = output.split_at(complete_len);
        if !complete.is_empty() {
            self.partial_line += complete;
            self.end_line();
        }

        self.partial_line += rest;
        if self.partial_line.len() > SHOWN_MAX {
            self.end_line();
        }
    }

    /// Prints the output that waits for a line break.
    pub(super) fn end_line(&mut self) {
        let text = std::mem::take(&mut self.partial_line);
        self.show_as(TermKind::Reply, &text);
    }

    /// Runs a command on behalf of another, such as sudo.
    pub(super) async fn nested(&mut self, args: &[String]) -> Run {
        self.descend()?;
        let result = self.call(args).await;
        self.depth -= 1;
        result
    }

    /// Runs `bash -c TEXT` or `bash FILE`. Without arguments, it runs its input.
    async fn bash(&mut self, name: &str, args: &[String]) -> Run {
        let is_unsimulated = |arg: &&String| ["--help", "--version"].contains(&arg.as_str());
        if let Some(option) = args.first().filter(is_unsimulated) {
            return Err(format!("{name} {option} is not simulated. Skip this step.").into());
        }

        let call = ShellCall::of(name, args).ok_or("Type the commands after -c, in quotes.")?;
        let text = match call.source {
            ScriptSource::Inline(text) => text.to_owned(),
            ScriptSource::File(path) => self.load(path)?,
            ScriptSource::Input => self.take_input().unwrap_or_default(),
        };

        self.spend(text.len())?;
        let list = parse(&text, Self::DIALECT, None).0;
        self.run_in_new_shell(call.scope(&self.scope), &call.flags, &list).await
    }

    pub(super) async fn sleep(&mut self, time: &str) -> Run {
        self.sleep_for(&[time.to_owned()]).await
    }

    async fn sleep_for(&mut self, args: &[String]) -> Run {
        let duration_us = sleep_us(args).filter(|us| *us < SLEEP_US_MAX);
        self.wait(Effect::Sleep(duration_us.ok_or("Type a number of seconds, such as sleep 5")?)).await;
        Ok(0)
    }
}

impl Host for Shell {
    type Place = Place;
    const DIALECT: Dialect = Dialect::Runbook(|_, _| None);

    async fn program(&mut self, words: &[String]) -> Run {
        let Some((path, args)) = words.split_first() else { return Ok(0) };
        let name = file_name(path).trim_end_matches(".exe");
        let first = args.first().map_or("", String::as_str);
        if let Some(result) = self.fail_misplaced_return(name) {
            return result;
        }
        if let Some(result) = boxed(|| self.builtin(name, args)).await {
            return result;
        }

        match name {
            "redis-cli" | "valkey-cli" => boxed(|| self.redis_cli(name, args)).await,
            "redis-server" | "valkey-server" | "redis-sentinel" => {
                boxed(|| self.redis_server(name, args)).await
            }
            "docker" | "podman" | "docker-compose" | "podman-compose" if self.scope.place.is_none() => {
                boxed(|| self.docker(name, args)).await
            }
            "hostname" | "getent" | "ping" => self.look_up(name, args),
            "yes" if self.is_captured() => self.print(&vitrine_shell::yes_output(args)),
            "yes" => Err("yes would never end here. Pipe it into a command, as in yes | head -3".into()),
            "systemctl" | "service" if self.scope.place.is_none() => boxed(|| self.manage(name, args)).await,
            "kill" | "pkill" | "killall" => boxed(|| self.kill(name, args)).await,
            "pgrep" | "pidof" => vitrine_machine::processes::find(self, name, args),
            "ps" | "netstat" | "ss" => self.list_processes(name, args),
            "sudo" | "nohup" | "exec" | "winpty" | "docker-entrypoint.sh" => {
                self.nested(&Options::leading(args, "u").rest).await
            }
            "bash" | "sh" => boxed(|| self.bash(name, args)).await,
            "source" | "." => {
                let text = self.load(first)?;
                let list = self.parsed(&text)?;
                boxed(|| self.run_sourced(&list, args.get(1..).unwrap_or_default())).await
            }
            "exit" => Err(Halt::Exit(self.status_of_exit(args))),
            "sleep" => self.sleep_for(args).await,
            "vi" | "vim" | "nano" | "emacs" | "gedit" => self.open_editor(first),
            "ll" => self.file_program("ls", &[&["-l".to_owned()], args].concat()),
            "tree" => self.file_program("ls", &[&["-R".to_owned()], args].concat()),
            "cp" | "du" | "find" | "ls" | "mkdir" | "mktemp" | "mv" | "rm" | "rmdir" | "touch" => {
                self.file_program(name, args)
            }
            "redis-check-rdb" => self.check_rdb(args),
            "cd" => {
                let path = cd_operand(self, args, HOME)?;
                cd(&mut TerminalFiles::new(self, name), &path)
            }
            "pwd" => {
                let line = format!("{}\n", self.scope.folder);
                self.print(&line)
            }
            "tail" if first == "-f" => {
                self.note("tail -f prints once here. Repeat it to see new lines.");
                filter(self, name, &args[1..])
            }
            _ if FILTERS.contains(&name) => filter(self, name, args),
            _ if TEXT_PROGRAMS.contains(&name) => text::run(self, name, args),
            _ if path.starts_with('/') && self.is_folder(path) => {
                Err(format!("This is a directory. Type ls {path}, or dir {path} to store data there.").into())
            }
            _ if path.contains('/') && self.test_file("-f", path)? => {
                boxed(|| self.bash("bash", words)).await
            }
            _ => {
                // A program that is not needed here succeeds with a note. Any other fails with a hint.
                self.note(hints::why_unneeded(name).ok_or_else(|| hints::alternative(name))?);
                Ok(0)
            }
        }
    }

    fn load(&mut self, path: &str) -> Run<String> {
        Ok(String::from_utf8_lossy(&self.read(&self.find(path))?).into_owned())
    }

    fn save(&mut self, path: &str, text: &str, append: bool) -> Run<()> {
        match path {
            "/dev/null" => return Ok(()),
            "/dev/stderr" => return self.write(2, text),
            _ => {}
        }

        let path = self.absolute(path);
        let mut bytes =
            if append && self.files().contains_key(&path) { self.read(&path)? } else { Vec::new() };
        bytes.extend(text.bytes());
        self.write_file(&path, bytes)
    }

    async fn can_open(&mut self, _path: &str) -> Run<bool> {
        // There are no permissions, and `load` reports a missing file.
        Ok(true)
    }

    fn files_like(
        &mut self,
        pattern: &str,
        _word: &str,
        _command: Option<&[String]>,
    ) -> Run<Option<Vec<String>>> {
        glob(&mut TerminalFiles::new(self, "bash"), pattern).map(Some)
    }

    fn edit(&mut self, options: &Options<'_>, scripts: &[&str], files: &[String]) -> Run {
        for file in files {
            let path = self.find(file);
            let before =
                String::from_utf8(self.read(&path)?).map_err(|_| "sed edits only text files here.")?;
            let edited = sed(self, options, scripts, &before)?;
            if let Some(backup) = backup_path(options, &path) {
                self.write_file(&backup, before.into_bytes())?;
            }
            if edited.has_missed {
                self.note(format!("A pattern matched no line. To add a directive, type vim {file}"));
            }
            self.write_file(&path, edited.text.into_bytes())?;
        }
        Ok(0)
    }

    fn test_file(&mut self, operator: &str, path: &str) -> Run<bool> {
        test_entry(operator, TerminalFiles::new(self, "test").entry(path)?)
    }

    fn preset(&self, name: &str) -> Option<String> {
        match name {
            "HOME" => Some(HOME.into()),
            "PWD" => Some(self.scope.folder.clone()),
            "PATH" => Some("/usr/bin".into()),
            "RANDOM" => Some((self.workspace.borrow_mut().next_random() >> 49).to_string()),
            _ => None,
        }
    }

    fn named(&self, text: &str) -> Run<String> {
        Ok(expand(&self.world(), text)?)
    }

    fn use_unset(&mut self, _name: &str) -> Run<()> {
        Ok(())
    }

    async fn count_command(&mut self) -> Run<()> {
        self.spend(COMMAND_COST)
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        self.work = self.work.saturating_add(cost);
        if self.work > WORK_MAX {
            return Err(Halt::Over(
                "Stopped: this line does too much at once. Add a sleep to its loop.".into(),
            ));
        }
        Ok(())
    }

    fn add_variable(&mut self) -> Run<()> {
        if self.scope.variables.len() >= VARIABLES_MAX {
            return Err(Halt::Over(format!("At most {VARIABLES_MAX} variables can be set. Use unset.")));
        }
        Ok(())
    }

    fn descend(&mut self) -> Run<()> {
        if self.depth >= DEPTH_MAX {
            return Err(Halt::Over("Stopped: this line is nested too deeply. Split it up.".into()));
        }
        self.depth += 1;
        Ok(())
    }

    fn unclear_command(&mut self, _command: &Command, why: String) -> Run {
        self.flush();
        self.show_errors(&why);
        self.spend(ERROR_COST).map(|()| 1)
    }

    fn line(&self) -> u32 {
        self.line
    }

    fn enter(&mut self, line: u32) {
        self.line = line;
    }

    fn wall_us(&self) -> Option<u64> {
        Some(self.world().deployment().wall_us + self.world().now_us())
    }

    fn show(&mut self, output: &str) {
        self.work += output.len();
        match &mut self.detached_output {
            Some(log) if log.len() < SHOWN_MAX => log.push_str(output),
            Some(_) => {}
            None => self.show_lines(output),
        }
    }

    fn show_errors(&mut self, errors: &str) {
        if !errors.is_empty() {
            self.end_line();
            self.show_as(TermKind::Error, errors);
        }
    }
}

impl TextHost for Shell {
    fn read_text(&mut self, path: &str) -> Run<Option<String>> {
        let text = String::from_utf8(self.read(&self.find(path))?);
        Ok(Some(text.map_err(|_| "This program reads only text files here.")?))
    }

    fn random_bits(&mut self) -> u64 {
        self.workspace.borrow_mut().next_random()
    }
}
