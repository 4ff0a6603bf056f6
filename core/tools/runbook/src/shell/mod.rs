//! Runs a runbook in [`vitrine_shell`], with the programs of `tools` in place of real ones.
//!
//! `run` is the entry point. A `Shell` joins the interpreter's state, to which it dereferences, with a
//! `Rehearsal`: the simulated servers and the findings. At `Pace::Person` it pauses between lines, as an
//! operator would.
//!
//! A run prepares test data, records the servers' state, executes the statements, and waits for the servers
//! to settle. It also records what it could not simulate, so that a partial run cannot pass:
//!
//! - `Halt::Unclear` means that one command is not understood. `Halt::Over` stops the whole run.
//! - An *unread step* is a state-changing command in text that is not run, such as a manual's prose.
//! - A *gap* starts at the first step that was not simulated. Errors after it become warnings, because that
//!   step might have prevented them.

mod builtins;
mod calls;
mod declarations;
#[cfg(all(test, not(target_family = "wasm")))]
mod differential;
mod host;
mod inputs;
pub mod output;
mod wrappers;

use crate::declarations::Declarations;
use crate::read::Runbook;
use crate::rehearsal::{Exit, Rehearsal};
use crate::secrets::before_run;
use crate::workspace::connections::Connections;
use crate::workspace::files::Files;
use crate::workspace::hosts::Place;
use crate::workspace::kernels::Kernels;
use crate::workspace::kubectl::Kubectl;
use crate::workspace::upgrades::Upgrades;
use calls::Calls;
use std::cell::RefCell;
use std::ops::{Deref, DerefMut};
use std::rc::Rc;
use vitrine_collections::OrdMap;
use vitrine_core::rng::Rng;
use vitrine_report::runbook::{Inputs, LineNumber, Pace};
use vitrine_report::{Level, SECOND_US};
use vitrine_shell::syntax::Statement;
use vitrine_shell::{Configure, Flow, Halt, Host, Run, State};

/// An operator's pause between two lines, in virtual microseconds.
const PAUSE_US: u64 = 3 * SECOND_US;
/// The maximum number of variables in a script, and of files that it writes.
pub const NAMES_MAX: usize = 200;

/// The variables of a shell, and the machine that it runs on.
pub type Scope = vitrine_shell::Scope<Place>;

/// A running script.
pub struct Shell {
    pub rehearsal: Rehearsal,
    pub pace: Pace,
    runbook: Rc<Runbook>,
    inputs: Rc<Inputs>,
    /// The variables whose assignments were not simulated, each with the first such line.
    skipped_assignments: OrdMap<String, LineNumber>,
    pub state: State<Place>,
    /// The scopes suspended by interactive logins, such as `ssh HOST` without a command. `exit` restores the
    /// last one.
    pub login_scopes: Vec<Scope>,
    pub connections: Connections,
    pub files: Files,
    pub kernels: Kernels,
    pub upgrades: Upgrades,
    pub kubectl: Kubectl,
    /// The virtual time at which `timeout` interrupts the running command.
    pub deadline_us: Option<u64>,
    /// The line and the status of a statement with `&` that `wait` has not waited for.
    background: Option<Exit>,
    /// Whether the last program started a server, which keeps running in the background anyway.
    pub has_started_server: bool,
    calls: Calls,
    /// The line of the last `redis-cli --cluster …`, if it failed only because of problems that predate the
    /// runbook.
    pub inherited_failure: Option<LineNumber>,
    /// The number of commands that have run.
    commands: u32,
    /// The source of `$RANDOM`.
    random: RefCell<Rng>,
    /// The work that the current command has done so far, in bytes of text.
    work: usize,
}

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

/// Runs a runbook to its end, and lets the servers settle.
///
/// The rehearsal is boxed because it is large, and nested scripts need the stack.
pub async fn run(runbook: &Rc<Runbook>, inputs: &Rc<Inputs>, mut rehearsal: Box<Rehearsal>) -> Box<Shell> {
    rehearsal.secrets = before_run(&rehearsal.world, &rehearsal.originals(), runbook, inputs);
    rehearsal.declarations = Declarations::of(runbook, inputs);
    let mut shell = Box::new(Shell::new(*rehearsal, runbook.clone(), inputs.clone()));
    if let Err(Halt::Over(why) | Halt::Unclear(why)) = shell.run_all(&runbook.statements).await {
        shell.rehearsal.coverage.is_cut_short = true;
        shell.rehearsal.report_abort(&why);
    }

    shell.pass_unread_steps(u32::MAX);
    if let Err(Halt::Over(why)) = shell.rehearsal.settle().await {
        shell.rehearsal.report_abort(&why);
    }

    // An edited image only counts as unused if no skipped line could have applied it.
    let is_whole = !shell.rehearsal.coverage.is_cut_short
        && !shell.rehearsal.has_finding(|finding| finding.level == Level::Unchecked);
    if is_whole {
        shell.installer().report_unused_images();
    }

    // A backup is judged by the copies of data files that are left, and a password rotation by the variables.
    shell.disks().record_remaining_copies();
    shell.record_variables();
    shell
}

impl Shell {
    fn new(rehearsal: Rehearsal, runbook: Rc<Runbook>, inputs: Rc<Inputs>) -> Shell {
        Shell {
            rehearsal,
            pace: inputs.pace.unwrap_or(Pace::Person),
            runbook,
            inputs,
            skipped_assignments: OrdMap::new(),
            state: State::new(Scope::new()),
            login_scopes: Vec::new(),
            connections: Connections::default(),
            files: Files::default(),
            kernels: Kernels::default(),
            upgrades: Upgrades::default(),
            kubectl: Kubectl::default(),
            deadline_us: None,
            background: None,
            has_started_server: false,
            calls: Calls::default(),
            inherited_failure: None,
            commands: 0,
            random: RefCell::new(Rng::new(1)),
            work: 0,
        }
    }

    /// Prepares the servers and the inputs, and runs the top-level statements and the exit trap.
    async fn run_all(&mut self, statements: &[Statement]) -> Run<()> {
        self.calls = Calls::of(statements);
        self.rehearsal.warm_up().await?;
        self.read_shebang();
        self.apply_inputs()?;
        // A `--var` can say which simulated node takes the place of a host, or which node a backup came from.
        self.rehearsal.stand_ins.given.clone_from(&self.inputs.variables);
        // Marker keys tell old data from new when a backup or a restore is judged.
        Box::pin(self.sessions().write_markers()).await?;
        // Create the dumps that the runbook expects to exist, as with `--var /backup/monday.rdb=db1`.
        Box::pin(self.make_backups()).await?;
        // The final data, credentials and versions are compared with those of this moment.
        self.rehearsal.take_baseline();

        for (index, statement) in statements.iter().enumerate() {
            let next = statements.get(index + 1);
            let began_us = self.rehearsal.now_us();
            self.pass_unread_steps(statement.line);
            match self.run_statement(statement).await {
                Err(Halt::Exit(status) | Halt::Return(status)) => {
                    self.judge_early_exit(status, &statements[index + 1..]);
                    self.status = status;
                    break;
                }
                Err(over @ Halt::Over(_)) => return Err(over),
                _ => {}
            }
            let did_something = self.rehearsal.now_us() > began_us;
            if self.pace == Pace::Person
                && did_something
                && next.is_some_and(|next| next.line > statement.line)
            {
                self.pause().await?;
            }
        }

        self.rehearsal.error_exit =
            (self.status != 0).then_some(Exit { line: self.rehearsal.line, status: self.status });
        self.run_exit_trap().await?;
        self.judge_final_status();
        Ok(())
    }

    /// Waits as an operator does between two lines.
    ///
    /// The *slow* variation repeats the runbook with a large dataset, to test its waits. A node is *at work*
    /// while it saves, loads or syncs, and `work_us` is the extra time that one such operation may take.
    async fn pause(&mut self) -> Run<()> {
        let run = &mut self.rehearsal;
        let has_shown_status = std::mem::take(&mut run.journal.has_shown_status);
        if run.variation.is_slow() {
            // A manual says in prose to repeat a command until its output changes.
            let until_us = run.now_us() + 2 * run.work_us();
            while has_shown_status && run.first_at_work().is_some() && run.now_us() < until_us {
                run.variation.has_operator_waited = true;
                run.advance(SECOND_US).await?;
            }
            // Nothing in the runbook asks for the pause, so a backup must not depend on it.
            if run.first_at_work().is_some_and(|node| run.is_saving(node)) {
                return Ok(());
            }
        }
        run.advance(PAUSE_US).await
    }

    async fn run_exit_trap(&mut self) -> Run<()> {
        let Some(trap) = self.login_scopes.first_mut().unwrap_or(&mut self.state.scope).exit_trap.take()
        else {
            return Ok(());
        };
        let line = trap.line;
        let script = trap.script;
        self.enter(line);
        let at_us = self.rehearsal.elapsed_us();
        self.rehearsal.line_report(line).at_us = at_us;
        match self.script(&script).await {
            Err(over @ Halt::Over(_)) => Err(over),
            Err(Halt::Exit(status)) => {
                self.rehearsal.error_exit = (status != 0).then_some(Exit { line, status });
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Starts a gap at the first unread step above the line `before`, unless the user declared it optional.
    /// An operator would have performed that step, so the simulation may differ from there on.
    fn pass_unread_steps(&mut self, before: LineNumber) {
        let mut lines = self.runbook.unread.iter().map(|it| it.line);
        if let Some(line) = lines.find(|line| *line < before && !self.inputs.optional.contains(line)) {
            self.rehearsal.begin_gap(line);
        }
    }

    /// Applies the options in `#!/bin/bash -e`.
    fn read_shebang(&mut self) {
        let Some(line) = self.runbook.source.first().and_then(|line| line.code.strip_prefix("#!")) else {
            return;
        };
        let mut words = line.split_whitespace().skip_while(|word| !word.ends_with("sh"));
        let shell = words.next();
        let options: Vec<String> = words.map(str::to_owned).collect();
        self.state.scope.echo_takes_escapes = shell.is_some_and(|path| path == "sh" || path.ends_with("/sh"));
        if !options.is_empty()
            && let Err(Halt::Unclear(why)) = self.set_options(&options)
        {
            self.enter(1);
            self.rehearsal.mark_unchecked(&why);
        }
    }

    /// Runs a statement on the machine that its prompt names.
    async fn run_statement(&mut self, statement: &Statement) -> Run {
        let host = self.runbook.source.get(statement.line as usize - 1).and_then(|line| line.host.as_ref());
        match host.cloned() {
            Some(host) if self.rehearsal.world.has_pods() => self.follow_prompt(&host),
            Some(host) => self.state.scope.place = Place::named(&self.rehearsal, &host).ok(),
            None => {}
        }
        self.list(std::slice::from_ref(statement)).await
    }

    /// Fails a program with a message. See [`output::fail`].
    pub fn fail(&mut self, text: String, advice: &str, status: i32) -> Run {
        output::fail(&mut self.state, &mut self.rehearsal, text, advice, status)
    }

    /// Runs a program that only reads. See [`output::run_read_only`].
    pub fn run_read_only(&mut self, name: &str) -> Run {
        output::run_read_only(&mut self.state, &mut self.rehearsal, name)
    }

    /// Returns the time that `timeout` leaves the running command. See [`time_left_us`].
    pub fn time_left_us(&self) -> u64 {
        time_left_us(self.deadline_us, &self.rehearsal)
    }
}

/// The exit status of a command that `timeout` has interrupted.
pub const TIMED_OUT: i32 = 124;

/// Returns the time until `timeout` interrupts the running command, in virtual microseconds.
pub fn time_left_us(deadline_us: Option<u64>, rehearsal: &Rehearsal) -> u64 {
    deadline_us.map_or(u64::MAX, |deadline| deadline.saturating_sub(rehearsal.now_us()))
}
