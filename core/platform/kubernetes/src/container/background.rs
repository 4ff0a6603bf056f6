//! Background processes: `&`, `wait` and `kill`.
//!
//! Jobs share nothing but files, so each background process has a status file below /proc. The file is empty
//! while the process runs, and then holds its exit status. `kill` writes that status, and the process exits
//! when it is next resumed.

use super::process::{Process, Start, Work};
use super::{Effect, File, Job, Request};
use crate::SECOND_US;
use std::rc::Rc;
use vitrine_shell::programs::signal::{Signal, kill_operands};
use vitrine_shell::streams::Reader;
use vitrine_shell::syntax::Statement;
use vitrine_shell::{Flow, Halt, Run, Scope};

const PROCESSES_MAX: usize = 64;
const GENERATIONS_MAX: u32 = 4;
/// What the file of a process holds while it runs a server.
const SERVING: &str = "serving";

fn status_path(pid: u32) -> String {
    format!("/proc/{pid}/exit")
}

impl Process {
    fn state_of(&self, pid: u32) -> Option<&str> {
        match self.files().files.get(&status_path(pid))? {
            File::Text(text) => Some(text),
            File::Opaque(_) => None,
        }
    }

    pub fn is_alive(&self, pid: u32) -> bool {
        matches!(self.state_of(pid), Some("" | SERVING))
    }

    fn set_state(&mut self, pid: u32, state: &str) -> Run<()> {
        self.write_file(&status_path(pid), state, false)
    }

    pub fn record_exit(&mut self, status: i32) {
        if let Some(pid) = self.start.pid.filter(|pid| self.is_alive(*pid)) {
            drop(self.set_state(pid, &status.to_string()));
        }
    }

    /// Notes whether this process runs a server, which `kill` cannot reach.
    pub fn record_serving(&mut self, is_serving: bool) -> Run<()> {
        self.start.pid.map_or(Ok(()), |pid| self.set_state(pid, if is_serving { SERVING } else { "" }))
    }

    /// Starts a job.
    pub fn spawn(&mut self, work: Work, pid: Option<u32>) {
        let Start { environment, generation, is_strict, .. } = &*self.start;
        let environment = environment.clone();
        let generation = generation + 1;
        let seed = self.random();
        let gets_signals = self.traps_term;
        let start = Start { work, environment, seed, pid, generation, gets_signals, is_strict: *is_strict };
        self.flush();
        self.emit(Effect::Fork(Job::of(start)));
    }

    /// Starts a statement that ends with `&`, and sets `$!` to its process ID.
    pub fn fork_statement(&mut self, statement: &Statement) -> Run<()> {
        if self.children.len() >= PROCESSES_MAX / 2
            && let Some(at) = self.children.iter().position(|child| !self.is_alive(*child))
        {
            self.collect(at);
        }
        let running =
            self.entries("/proc").iter().filter(|it| it.parse().is_ok_and(|pid| self.is_alive(pid))).count();
        if running >= PROCESSES_MAX || self.start.generation >= GENERATIONS_MAX {
            return Err(Halt::Over(format!(
                "A container can have {PROCESSES_MAX} background processes here, nested {GENERATIONS_MAX} levels deep."
            )));
        }
        if matches!(self.streams.reader(1), Some(Reader::Pipe | Reader::Viewer)) {
            self.gap("The output of a background command does not reach a pipe or `$( … )` here.");
        }

        // Pick an unused process ID above 1.
        let first = 2 + (self.random() % 30_000) as u32;
        let pid = (first..).find(|pid| self.state_of(*pid).is_none()).unwrap_or(first);
        self.set_state(pid, "")?;
        let mut scope = Box::new(self.copy_scope()?);
        scope.is_subshell = false;
        self.spawn(Work::Statement(scope, Statement { background: false, ..statement.clone() }), Some(pid));
        self.children.push(pid);
        self.scope.variables.insert("!".to_owned(), Rc::new(vec![pid.to_string()]));
        self.load.has_requested = true;
        Ok(())
    }

    /// Runs the statement of a background process.
    pub async fn forked(&mut self, scope: &Scope<()>, statement: &Statement) -> Run {
        // The parent continues first, as it does while a real process starts.
        self.request(Request::Sleep(1000)).await?;
        self.gets_signals = self.start.gets_signals;
        self.last_command_depth = Some(1);
        self.subshell(scope.clone(), std::slice::from_ref(statement)).await
    }

    /// Forgets a child that has ended, and returns its status.
    fn collect(&mut self, at: usize) -> i32 {
        let pid = self.children.remove(at);
        let status = self.state_of(pid).and_then(|state| state.parse().ok()).unwrap_or(0);
        self.remove(&status_path(pid));
        status
    }

    /// `fg`.
    pub async fn wait_for_last(&mut self) -> Run {
        let last = self.children.last().map(|child| child.to_string());
        self.wait(&[last.unwrap_or_default()]).await
    }

    pub async fn wait(&mut self, args: &[String]) -> Run {
        let wants_any = args.first().is_some_and(|first| first == "-n");
        let args = &args[usize::from(wants_any)..];
        if args.iter().any(|arg| arg.starts_with(['%', '-'])) {
            return Err("`wait` takes only process IDs and `-n` here.".into());
        }
        let pids: Vec<u32> = match args {
            [] => self.children.clone(),
            _ => args.iter().map(|arg| arg.parse().unwrap_or(0)).collect(),
        };

        let mut pause_us = 10_000;
        let mut status = 0;
        loop {
            let is_running = |pid: &&u32| self.children.contains(pid) && self.is_alive(**pid);
            let running = pids.iter().filter(is_running).count();
            if running == 0 || (wants_any && running < pids.len()) {
                break;
            }
            // The kubelet waits for all jobs, also for those that were killed in their sleep and for daemons.
            let live_children = self.children.iter().filter(|child| self.is_alive(**child)).count();
            let waits_for_all = live_children == if wants_any { 1 } else { running } && !self.has_strays;
            self.request(if waits_for_all { Request::Wait } else { Request::Sleep(pause_us) }).await?;
            self.has_strays |= waits_for_all && pids.iter().any(|pid| self.is_alive(*pid));
            pause_us = SECOND_US.min(pause_us * 2);
        }

        for pid in pids {
            match self.children.iter().position(|child| *child == pid) {
                Some(_) if self.is_alive(pid) => {}
                Some(at) if wants_any => return Ok(self.collect(at)),
                Some(at) => status = self.collect(at),
                None => status = 127,
            }
        }
        Ok(if args.is_empty() { 0 } else { status })
    }

    pub fn kill(&mut self, args: &[String]) -> Run {
        let (name, pids) = kill_operands(args);
        // Older models know only names in uppercase.
        let signal = name.parse().ok().filter(|_| self.follows_gnu() || !name.contains(char::is_lowercase));

        let mut status = i32::from(pids.is_empty());
        for text in pids {
            let pid = text.parse().unwrap_or(0);
            match signal {
                Some(Signal::Null) if pid == 1 || self.is_alive(pid) => {}
                _ if pid == 1 || text.starts_with(['%', '-']) || self.state_of(pid) == Some(SERVING) => {
                    return self.skip(
                        "`kill` cannot signal a server, a job or PID 1 here. Use `redis-cli shutdown`.",
                    );
                }
                _ if !self.is_alive(pid) => {
                    status = self.shell_error(&format!("kill: ({text}) - No such process"), 1)?
                }
                Some(signal @ (Signal::Kill | Signal::Term)) => {
                    self.set_state(pid, &signal.exit_status().to_string())?;
                    self.has_strays = true;
                }
                _ => return Err("`kill` sends only TERM, KILL and 0 here.".into()),
            }
        }
        Ok(status)
    }
}
