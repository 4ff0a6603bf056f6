//! Connects the bash interpreter to the runbook check, by implementing its [`Host`] trait.
//!
//! The interpreter knows only the language, and calls this trait for everything outside it: programs, files,
//! time and limits. The trait documents each method. `program` is the main one. It simulates a command, and
//! otherwise falls back on the user's *declarations*, which say what an unknown command does.
//!
//! `Halt::Unclear` means that one command cannot be simulated, and `Halt::Over` ends the run.

use super::output::Output;
use super::{NAMES_MAX, Shell, TIMED_OUT};
use crate::programs::is_runbook_builtin;
use crate::rehearsal::Exit;
use crate::script::dialect::DIALECT;
use crate::words::{clipped, file_name, time};
use crate::workspace::hosts::Place;
use crate::workspace::location::HOME;
use vitrine_core::sim::language::expand;
use vitrine_report::numbers::thousands;
use vitrine_report::runbook::{LineNumber, Pace, Topic};
use vitrine_report::{Level, SECOND_US};
use vitrine_shell::filters::{FILTERS, filter};
use vitrine_shell::options::Options;
use vitrine_shell::programs::text::TextHost;
use vitrine_shell::streams::{Reader, Sink};
use vitrine_shell::syntax::{Command, Kind, Statement, is_name_char};
use vitrine_shell::{Builtins, Dialect, Halt, Host, Run, Scripts, boxed, within_limit};

/// The maximum number of commands in a run, counting every loop iteration.
const COMMANDS_MAX: u32 = 100_000;
/// The maximum work for one command, in bytes of text. The check cannot yield during that work.
const WORK_MAX: usize = 64 << 20;
/// The maximum nesting depth of commands and function calls.
const DEPTH_MAX: u32 = 32;
/// A loop that changes nothing for this long is assumed to hang, in virtual microseconds.
const WAIT_US_MAX: u64 = 180 * SECOND_US;
/// The maximum duration of a background loop (`&`), in virtual microseconds.
const BACKGROUND_US_MAX: u64 = 30 * SECOND_US;
const NO_BACKGROUND: &str = "Nothing runs in the background here, so the order and timing of these steps were not checked. \
                             Remove the `&`, or put `wait` after it.";

/// Removes terminal colour codes from a text.
fn without_colours(text: &str) -> String {
    let text = text.replace("\x1b(B", "");
    let mut parts = text.split("\x1b[");
    let first = parts.next();
    let rest = parts.map(|part| part.split_once(char::is_alphabetic).map_or(part, |(_, text)| text));
    first.into_iter().chain(rest).collect()
}

impl Host for Shell {
    type Place = Place;
    const DIALECT: Dialect = DIALECT;

    async fn program(&mut self, args: &[String]) -> Run {
        let Some(name) = args.first() else { return Ok(0) };
        self.begin_program(file_name(name));
        self.learn_secrets(args);
        self.upgrades.called.clone_from(name);
        self.descend()?;

        let earlier_copies = self.copy_count();
        let (result, is_declared) = match boxed(|| self.simulate(args)).await {
            Err(Halt::Unclear(why)) => (boxed(|| self.run_declared(args, why)).await, true),
            other => (other, false),
        };
        // A declared command may be a backup tool.
        if self.copy_count() > earlier_copies || (is_declared && result.is_ok()) {
            self.rehearsal.journal.last_copy_us = self.rehearsal.now_us();
        }

        self.depth -= 1;
        result
    }

    async fn foreign_line(&mut self, kind: &Kind) -> Run {
        self.begin_program("");
        match kind {
            Kind::Page(line) => self.scenario_line(&self.with_variables(line)).await,
            Kind::Prompted { address, text } => {
                self.run_prompt_line(address, &self.with_variables(text)).await
            }
            _ => Ok(0),
        }
    }

    fn load(&mut self, path: &str) -> Run<String> {
        if self.streams.is_being_written(path) {
            let path = clipped(path, 1);
            return Err(format!("The content of `{path}` is not known at this point. Use a variable.").into());
        }
        self.paths().read_file(path)
    }

    fn save(&mut self, path: &str, text: &str, append: bool) -> Run<()> {
        // `tee` treats these paths as files.
        match path {
            "/dev/stdout" => self.print(text).map(drop),
            "/dev/stderr" => self.write(2, text),
            "/dev/tty" => {
                self.show(text);
                Ok(())
            }
            _ => self.disks().write_file(path, text, append),
        }
    }

    fn edit(&mut self, options: &Options<'_>, scripts: &[&str], files: &[String]) -> Run {
        self.edit_files(options, scripts, files)
    }

    fn test_file(&mut self, operator: &str, path: &str) -> Run<bool> {
        if operator == "-t" {
            return Ok(self.is_terminal(path.parse().unwrap_or(u16::MAX)));
        }
        self.file_programs().test_path(operator, path)
    }

    async fn can_open(&mut self, path: &str) -> Run<bool> {
        match path.strip_prefix("/dev/tcp/").and_then(|address| address.split_once('/')) {
            Some((host, port)) => self.network().is_listening(host, port).await,
            None => Ok(true),
        }
    }

    fn files_like(
        &mut self,
        pattern: &str,
        word: &str,
        command: Option<&[String]>,
    ) -> Run<Option<Vec<String>>> {
        self.spend(pattern.len().saturating_mul(self.files.created.len() + 1).saturating_mul(64))?;
        // Input at a redis-cli prompt does not pass through a shell.
        if command.is_some_and(|words| !words.is_empty() && self.is_for_redis_cli(words)) {
            return Ok(None);
        }
        self.disks().expand_pattern(pattern, word, command)
    }

    fn take_input(&mut self) -> Option<String> {
        Some(self.input.as_mut().map(std::mem::take).unwrap_or_default())
    }

    fn preset(&self, name: &str) -> Option<String> {
        Some(match name {
            "0" | "BASH_SOURCE" => "runbook".into(),
            "PWD" => self.paths().working_folder(),
            "RANDOM" => (self.random.borrow_mut().next_u64() >> 49).to_string(),
            "SECONDS" => (self.rehearsal.elapsed_us() / SECOND_US).to_string(),
            "HOME" => HOME.into(),
            "USER" => "root".into(),
            "UID" | "EUID" => "0".into(),
            "PATH" => "/usr/bin".into(),
            _ => self.rehearsal.stand_in(&self.container_input(name)?, "its value in the container")?.into(),
        })
    }

    fn named(&self, text: &str) -> Run<String> {
        Ok(expand(&self.rehearsal.world, text).map_err(|why| format!("`{text}`: {why}."))?)
    }

    fn use_unset(&mut self, name: &str) -> Run<()> {
        if self.scope.withheld.contains(name) && !self.scope.settings.nounset {
            let text = format!("`${name}` is empty here, because this shell has not inherited it.");
            let advice = "Export it. `sudo` also needs `-E`, or `NAME=value` after it.";
            self.rehearsal.add_finding(Level::Warning, Topic::Script, text, advice);
            return Ok(());
        }
        self.handle_unset_variable(name)
    }

    fn add_variable(&mut self) -> Run<()> {
        if self.scope.variables.len() < NAMES_MAX {
            return Ok(());
        }
        Err(format!("A runbook can have at most {NAMES_MAX} variables. Use fewer.").into())
    }

    /// Also yields to the caller when that is due.
    async fn count_command(&mut self) -> Run<()> {
        self.commands += 1;
        self.work = 0;
        if self.commands > COMMANDS_MAX {
            let limit = thousands(COMMANDS_MAX.into());
            return Err(Halt::Over(format!(
                "A check runs at most {limit} commands. Make the loops shorter, or put a `sleep` into them."
            )));
        }
        if self.deadline_us.is_some_and(|deadline| self.rehearsal.now_us() >= deadline) {
            return Err(Halt::Exit(TIMED_OUT));
        }
        if self.rehearsal.needs_peak() {
            Box::pin(self.rehearsal.begin_peak()).await?;
        }
        self.rehearsal.yield_if_due().await;
        self.rehearsal.report_progress()
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        self.work = self.work.saturating_add(cost);
        if self.work <= WORK_MAX {
            return Ok(());
        }
        Err(Halt::Over("This command exceeds the work limit. Give it less input.".into()))
    }

    fn descend(&mut self) -> Run<()> {
        if self.depth >= DEPTH_MAX {
            return Err(Halt::Over(format!(
                "Commands call each other more than {DEPTH_MAX} levels deep. Use a loop."
            )));
        }
        self.depth += 1;
        Ok(())
    }

    /// Continues with the next statement, unless something depends on the result of this one.
    fn unclear_statement(&mut self, statement: &Statement, why: String) -> Run {
        if self.conditions > 0 || self.streams.is_capturing() {
            return Err(why.into());
        }
        self.output.clear();
        if !self.skips_unrelated(statement, &why) {
            self.rehearsal.report_unsimulated(&why);
        }
        Ok(0)
    }

    fn line(&self) -> LineNumber {
        self.calls.line
    }

    fn enter(&mut self, line: LineNumber) {
        self.calls.line = line;
        self.rehearsal.enter(self.calls.report_line());
        self.rehearsal.in_function = self.calls.in_function();
        // Mark the line as reached, even if its results go to another line.
        self.rehearsal.line_report(line);
    }

    fn begin_list(&mut self, list: &[Statement]) {
        self.rehearsal.coverage.begin_list(list);
    }

    fn begin_command(&mut self, command: &Command) {
        self.rehearsal.coverage.begin_command(command, self.rehearsal.line);
        if matches!(command.kind, vitrine_shell::syntax::Kind::While { .. }) {
            self.rehearsal.track_wait_loop();
        }
    }

    fn unclear_command(&mut self, command: &Command, why: String) -> Run {
        if let Some(status) = self.declared_status(command, &why) {
            return Ok(status);
        }
        self.skip_assignments(command);
        self.rehearsal.coverage.record_unsupported(command, self.rehearsal.line);
        Err(why.into())
    }

    fn begin_call(&mut self, name: &str, body: &Command) {
        self.calls.begin(name, body.line);
    }

    fn end_call(&mut self, has_returned: bool) {
        let line = self.calls.end();
        if has_returned {
            self.enter(line);
        }
    }

    /// Returns the virtual time, without the time spent on fetching a list of keys or a dump.
    ///
    /// The interpreter runs the commands of a pipeline one after another, and refuses a pipeline in which
    /// they would overlap in time. A command that reads such a list or dump could only have waited for it.
    fn now_us(&self) -> u64 {
        self.rehearsal.now_us() - self.connections.fetching_us
    }

    fn wall_us(&self) -> Option<u64> {
        Some(self.rehearsal.world.deployment().wall_us + self.rehearsal.now_us())
    }

    /// Ends the run if a loop keeps waiting although the servers no longer make progress.
    fn watch_loop(&mut self, line: LineNumber, began_us: u64) -> Run<()> {
        let began_us = began_us + self.connections.fetching_us;
        if self.backgrounds > 0 && self.rehearsal.now_us() - began_us > BACKGROUND_US_MAX {
            return Err(NO_BACKGROUND.into());
        }

        // The loop is idle since the last change to a server, or the last save, load or sync.
        let busy_us = self.rehearsal.last_step().at_us.max(self.rehearsal.judge.waits.last_work_us);
        let idle_us = self.rehearsal.now_us() - began_us.max(busy_us);
        let has_pods = self.rehearsal.world.has_pods();
        if idle_us <= WAIT_US_MAX
            || self.deadline_us.is_some()
            || (has_pods && !self.rehearsal.pods_have_stalled(0))
        {
            return Ok(());
        }

        self.enter(line);
        let text =
            format!("This loop is still waiting after {}, so the script hangs here.", time(WAIT_US_MAX));
        let advice = "Check what the condition compares. Lines of INFO end with `\\r`: remove it with `tr -d '\\r'` before you \
         compare. Give the loop a limit, so that it fails with a message.";
        let (text, advice) = match self.rehearsal.any_sync_loop() {
            Some((why, advice)) => (format!("{text} {why}"), advice),
            None if !self.rehearsal.world.pods_are_settled() => {
                let (why, advice) = self.rehearsal.why_pods_wait("");
                (format!("{text} {why}"), advice)
            }
            None => (text, advice),
        };
        // The loop's own `sleep` is not at fault.
        self.rehearsal.report_short_sleep();
        self.rehearsal.add_finding(Level::Error, Topic::Script, text, advice);
        Err(Halt::Over(String::new()))
    }

    fn show(&mut self, output: &str) {
        self.sessions().pair_pasted_ids(output);
        self.rehearsal.record_output(&without_colours(output), 6);
    }

    fn show_errors(&mut self, errors: &str) {
        self.show(errors);
    }

    fn ran_in_background(&mut self, status: i32) {
        if !self.has_started_server {
            self.background = Some(Exit { line: self.rehearsal.line, status });
        }
    }

    fn compared_carriage_return(&mut self) {
        let text = "This compares a value that ends with a carriage return, as the lines of INFO and the output of `docker exec -t` and `ssh -t` do.";
        self.rehearsal.add_finding(Level::Warning, Topic::Script, text, "Remove it first: `| tr -d '\\r'`.");
    }
}

impl TextHost for Shell {
    fn random_bits(&mut self) -> u64 {
        self.random.borrow_mut().next_u64()
    }

    fn report_invalid_input(&mut self, message: &str) -> Run {
        self.fail(message.into(), "Select one value with `-o jsonpath`, and remove any `\\r` or quotes.", 1)
    }
}

impl Shell {
    /// Resets the state that is kept per program. Also reports a background statement (`&`) that would still
    /// be running alongside this program.
    fn begin_program(&mut self, name: &str) {
        self.rehearsal.stand_ins.unknown.take();
        self.has_started_server = name.ends_with("-server") || name.ends_with("-sentinel");
        if let Some(Exit { line, .. }) = self.background.take_if(|_| name != "wait") {
            self.rehearsal.doubt(line, NO_BACKGROUND);
        }
    }

    /// Returns a number that grows whenever the script copies a server's data.
    fn copy_count(&self) -> usize {
        let journal = &self.rehearsal.journal;
        self.files.copies as usize + journal.reads.len() + journal.transfers.len()
    }

    /// Passes a command to an open redis-cli, to a pod's container, or to a simulated program.
    async fn simulate(&mut self, args: &[String]) -> Run {
        let name = &args[0];
        let rest = &args[1..];
        self.file_programs().refuse_piped_file(args)?;

        let is_typed_into_redis_cli = self.is_for_redis_cli(args);
        let container = match self.machines().pod_shell() {
            Some(shell) if !is_typed_into_redis_cli && !self.pods().runs_own_program(&shell, args)? => {
                Some(shell)
            }
            _ => None,
        };

        if is_typed_into_redis_cli {
            boxed(|| self.typed_into_redis_cli(args)).await
        } else if let Some(shell) = &container {
            boxed(|| self.run_container_program(shell, args)).await
        } else if let Some(unit) = name.strip_prefix("/etc/init.d/") {
            let args = [&[unit.to_owned()], rest].concat();
            boxed(|| self.tool("service", &args)).await
        } else {
            let earlier_reads = self.rehearsal.journal.reads.len();
            let status = boxed(|| self.named_program(file_name(name), rest)).await?;
            self.sessions().diverge_after_reads(earlier_reads).await.map(|()| status)
        }
    }

    /// Runs a builtin, a text filter such as `grep`, or a tool, in that order of precedence.
    async fn named_program(&mut self, name: &str, args: &[String]) -> Run {
        if name == "read" && self.input.is_none() && !args.iter().any(|arg| arg.starts_with("-u")) {
            return boxed(|| self.read_from_keyboard(args)).await;
        }
        if let Some(result) = self.fail_misplaced_return(name) {
            return result;
        }
        let has_escapes = || args.iter().any(|arg| arg == "-e" || arg.contains('\\'));
        if name == "echo" && self.scope.echo_takes_escapes && self.output_matters() && has_escapes() {
            return Err(
                "How `echo` handles `-e` and backslashes in `sh` depends on the system. Use `printf`.".into(),
            );
        }
        if name == "cat"
            && let Some(status) = self.file_programs().cat_dump(args)?
        {
            return Ok(status);
        }
        // A `diff` of files that are not simulated only reads, like `cmp`.
        let is_unknown = |arg: &String| {
            !arg.starts_with('-') && !arg.starts_with("/dev/") && self.paths().read_file(arg).is_err()
        };
        let is_filter = FILTERS.contains(&name) && !(name == "diff" && args.iter().any(is_unknown));

        match boxed(|| self.builtin(name, args)).await {
            Some(result) => result,
            None if is_runbook_builtin(name) => boxed(|| self.runbook_builtin(name, args)).await,
            None if is_filter => filter(self, name, args),
            None => {
                let name = name.to_lowercase();
                boxed(|| self.tool(&name, args)).await
            }
        }
    }

    /// Substitutes the variables that are set into a line that is not shell. `$id(A1)` is left unchanged.
    pub(super) fn with_variables(&self, line: &str) -> String {
        let mut parts = line.split('$');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let plain = part.split_at(part.find(|c| !is_name_char(c)).unwrap_or(part.len()));
            let (name, rest) = part.strip_prefix('{').and_then(|rest| rest.split_once('}')).unwrap_or(plain);
            match self
                .scope
                .variables
                .get(name)
                .filter(|_| !rest.starts_with('(') && within_limit(text.len()).is_ok())
            {
                Some(values) => text += &(values.join(" ") + rest),
                None => text += &format!("${part}"),
            }
        }
        text
    }

    /// Returns whether a stream is a terminal, as `[ -t FD ]` asks. That of an unattended script is not.
    pub fn is_terminal(&self, stream: u16) -> bool {
        let is_open = match self.streams.sink(stream) {
            None => stream == 0 && self.input.is_none(),
            Some(sink) => matches!(sink, Sink::Screen | Sink::ErrorScreen),
        };
        (is_open && self.pace == Pace::Person) || self.streams.reader(stream) == Some(&Reader::Terminal)
    }
}
