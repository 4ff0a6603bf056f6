//! Connects the shell interpreter to a simulated container, by implementing its `Host` trait.
//!
//! The interpreter handles syntax, and calls these methods to run programs, use files and print. They also
//! limit its work: computing takes no virtual time, so a busy script is made to sleep, and one that exceeds a
//! hard limit ends with `Halt::Over`.

use super::file_programs::len_of;
use super::process::Process;
use super::{Effect, Request};
use crate::SECOND_US;
use crate::path::file_name;
use vitrine_shell::errno::{BUSY, NOT_FOUND};
use vitrine_shell::options::Options;
use vitrine_shell::programs::files::{Entry, test_entry};
use vitrine_shell::programs::text::TextHost;
use vitrine_shell::syntax::{Command, Kind, Statement};
use vitrine_shell::{Dialect, Halt, Host, Run, backup_path, sed};

/// How deep commands, programs and expansions can be nested. It must fit the stack of a browser's worker.
const DEPTH_MAX: u32 = 44;
/// The work between two requests, in bytes of text. A process that needs more pauses, so that time passes.
const WORK_MAX: usize = 2 << 20;
/// The work that each command counts as, in bytes of text.
const COMMAND_COST: usize = 512;
const VARIABLES_MAX: usize = 2000;

impl Host for Process {
    type Place = ();
    const DIALECT: Dialect = Dialect::Script;
    const IS_EXACT: bool = true;

    async fn program(&mut self, args: &[String]) -> Run {
        let is_last = self.last_command_depth == Some(self.depth) && !self.scope.has_traps();
        self.start_program(args, is_last && self.gets_signals).await
    }

    /// Reads a file for a text tool. A missing one is empty here, and is reported after the tool has run.
    fn load(&mut self, path: &str) -> Run<String> {
        let text = self.read(path)?;
        self.missing.extend(text.is_none().then(|| path.to_owned()));
        Ok(text.as_deref().unwrap_or_default().to_owned())
    }

    fn save(&mut self, path: &str, text: &str, append: bool) -> Run<()> {
        match self.why_unwritable(path) {
            // Redirections were checked when they were opened, so this is `tee`.
            Some(_) => self.missing.push(path.to_owned()),
            None => self.write_file(path, text, append)?,
        }
        Ok(())
    }

    async fn can_open(&mut self, path: &str) -> Run<bool> {
        if let Some(address) = path.strip_prefix("/dev/tcp/") {
            return self.open_socket(address).await;
        }
        if path == "/dev/stdin" || self.read(path)?.is_some() {
            return Ok(true);
        }
        self.shell_error(&format!("{path}: {NOT_FOUND}"), 1).map(|_| false)
    }

    async fn can_write(&mut self, path: &str) -> Run<bool> {
        if let Some(address) = path.strip_prefix("/dev/tcp/") {
            return self.open_socket(address).await;
        }
        let Some(why) = self.why_unwritable(path) else { return Ok(true) };
        self.shell_error(&format!("{path}: {why}"), 1).map(|_| false)
    }

    fn files_like(&mut self, pattern: &str, _: &str, _: Option<&[String]>) -> Run<Option<Vec<String>>> {
        self.matching(pattern).map(Some)
    }

    /// Runs `sed -i`.
    fn edit(&mut self, options: &Options<'_>, scripts: &[&str], files: &[String]) -> Run {
        let mut status = 0;
        for path in files {
            status = match (self.read(path)?, self.why_unwritable(path)) {
                (None, _) => self.print_error(&format!("sed: can't read {path}: {NOT_FOUND}"), 2)?,
                (_, Some(why)) => self.print_error(&format!("sed: couldn't edit {path}: {why}"), 4)?,
                // It renames a temporary file, and rename(2) cannot replace a mount point.
                _ if self.is_docker() && self.is_mount_point(path) => {
                    self.print_error(&format!("sed: cannot rename {path}: {BUSY}"), 4)?
                }
                (Some(text), None) => {
                    let edited = sed(self, options, scripts, &text)?;
                    if let Some(backup) = backup_path(options, path) {
                        self.write_file(&backup, &text, false)?;
                    }
                    self.write_file(path, &edited.text, false).map(|()| status)?
                }
            };
        }
        Ok(status)
    }

    fn test_file(&mut self, operator: &str, path: &str) -> Run<bool> {
        if operator == "-t" {
            return Ok(path.parse().is_ok_and(|stream| self.is_terminal(stream)));
        }
        let absolute = self.absolute(path);
        let entry = match self.file(&absolute) {
            _ if !path.is_empty() && self.is_folder(&absolute) => Entry::Folder,
            Some(file) => Entry::File(len_of(&file)),
            // The image's programs are not empty.
            None if path.contains("bin/") && self.has_program(file_name(path)) => Entry::File(1),
            None => Entry::Missing,
        };
        if entry == Entry::Missing && !path.is_empty() {
            self.doubt_absence(&absolute);
        }
        match operator {
            // Every file belongs to the container's user and is executable. None is a link or a device.
            "-x" | "-O" | "-G" => test_entry("-e", entry),
            "-L" | "-h" | "-p" | "-b" => Ok(false),
            "-w" if self.is_read_only(&absolute) => Ok(false),
            _ => test_entry(operator, entry),
        }
    }

    /// Returns a variable that the shell itself provides.
    fn preset(&self, name: &str) -> Option<String> {
        Some(match name {
            "PWD" => self.scope.folder.clone(),
            "RANDOM" if !self.scope.is_dash => (self.random() >> 49).to_string(),
            "SECONDS" if !self.scope.is_dash => {
                (self.now_us.saturating_sub(self.began_us) / SECOND_US).to_string()
            }
            "EPOCHSECONDS" => (self.wall_us / SECOND_US).to_string(),
            "UID" | "EUID" => self.user_id().to_string(),
            "BASH_SOURCE" => self.scope.variables.get("0")?.first()?.clone(),
            _ => return None,
        })
    }

    fn use_unset(&mut self, name: &str) -> Run<()> {
        if !self.scope.settings.nounset {
            return Ok(());
        }
        Err(Halt::Exit(self.shell_error(&format!("{name}: unbound variable"), 1)?))
    }

    async fn count_command(&mut self) -> Run<()> {
        self.load.work += COMMAND_COST;
        if self.load.work > WORK_MAX {
            // The pauses grow, so that an endless loop costs little in a long simulation.
            self.request(Request::Sleep(10_000 << self.load.pauses.min(12))).await?;
            self.load.pauses = self.load.pauses.saturating_add(1);
            self.load.has_requested = false;
        }
        Ok(())
    }

    /// Starting a program takes time. This matters only in a loop, which may otherwise never let time pass.
    async fn count_round(&mut self) -> Run<()> {
        if self.load.has_requested {
            self.request(Request::Sleep(1000 << (self.load.rounds / 500).min(8))).await?;
            self.load.rounds = self.load.rounds.saturating_add(1);
            self.load.has_requested = false;
        }
        self.count_command().await
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        self.load.work = self.load.work.saturating_add(cost);
        self.backlog = self.backlog.saturating_add(cost);
        if self.load.work.max(self.backlog) <= 32 * WORK_MAX {
            return Ok(());
        }
        Err(Halt::Over("This command exceeds the work limit. Give it less input.".into()))
    }

    fn add_variable(&mut self) -> Run<()> {
        if self.scope.variables.len() < VARIABLES_MAX {
            return Ok(());
        }
        Err(Halt::Over(format!("A script can have at most {VARIABLES_MAX} variables here.")))
    }

    fn descend(&mut self) -> Run<()> {
        if self.depth >= DEPTH_MAX {
            return Err(Halt::Over(format!("Commands can be nested at most {DEPTH_MAX} levels deep here.")));
        }
        self.depth += 1;
        Ok(())
    }

    /// `why` may quote a secret, so it goes to the output and not into the gap.
    fn unclear_command(&mut self, command: &Command, why: String) -> Run {
        let what = match command.name() {
            "" => "a command".to_owned(),
            name => self.quoted_name(name),
        };
        let script = self.preset("BASH_SOURCE").unwrap_or_default();
        let script = self.quoted_name(&script);
        self.gap(&format!(
            "The simulated shell cannot run {what} in line {} of {script}. Simplify that line.",
            command.line
        ));
        self.show_errors(&format!("vitrine: line {}: {why}\n", command.line));
        match command.kind {
            Kind::Wrong(_) if self.start.is_strict => Err(Halt::Exit(2)),
            _ => Ok(if self.start.is_strict { 2 } else { 0 }),
        }
    }

    fn line(&self) -> u32 {
        self.line
    }

    fn enter(&mut self, line: u32) {
        self.line = line;
    }

    fn wall_us(&self) -> Option<u64> {
        Some(self.wall_us)
    }

    fn show(&mut self, output: &str) {
        if !output.is_empty() {
            self.emit(Effect::Print(output.to_owned()));
        }
    }

    fn show_errors(&mut self, errors: &str) {
        if !errors.is_empty() {
            self.emit(Effect::PrintError(errors.to_owned()));
        }
    }

    fn fork(&mut self, statement: &Statement) -> Run<bool> {
        self.fork_statement(statement).map(|()| true)
    }
}

impl TextHost for Process {
    fn read_text(&mut self, path: &str) -> Run<Option<String>> {
        Ok(self.read(path)?.map(|text| text.to_string()))
    }

    fn random_bits(&mut self) -> u64 {
        self.random()
    }
}
