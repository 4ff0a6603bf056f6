//! What a [`Supervisor`] does: it restarts a process that has exited, checks its health, and kills one that does not stop in time.
//!
//! The rules are Docker's. A supervisor has one timer, for whatever is due first. It writes each decision to its node's log, so the trace
//! has a record of it, and that record is the cause of what follows.

mod health;
mod view;

pub(crate) use health::is_failed_check;
pub use view::{Health, SupervisorView};

use crate::host::{Input, LogLevel};
use crate::sim::drivers::scenario::units::show_time;
use crate::sim::machines::queue::Ev;
use crate::sim::machines::trace::Life;
use crate::sim::model::fault::Fault;
use crate::sim::model::machine::{RestartPolicy, Supervisor};
use crate::sim::world::World;
use health::Checks;

/// What a supervisor's lines in a node's log begin with.
pub const LOG_PREFIX: &str = "supervisor: ";
/// A process that has run for so long resets the restart delay, in microseconds.
const STABLE_US: u64 = 10_000_000;
/// The exit code that a supervisor reports after SIGKILL.
const KILLED_CODE: i32 = 137;
/// Why a process is down although its host has power again, in words that follow the node's name.
const NOT_STARTED_AT_BOOT: &str = "was not started again after its host booted";

/// A stop that has begun with SIGTERM.
#[derive(Clone, Copy, Debug)]
struct Stop {
    kill_at_us: u64,
    /// The health check asked for it, so the process is restarted whatever its exit code.
    is_unhealthy: bool,
}

/// The state of a node's supervisor.
#[derive(Clone, Default)]
pub(crate) struct Supervision {
    /// When the timer in the queue goes off.
    pub timer_us: Option<u64>,
    started_us: u64,
    /// Restarts since something else started the process.
    restarts: u32,
    /// The delay before the last restart; 0 if the next one is the first.
    delay_us: u64,
    start_at_us: Option<u64>,
    /// The start that is in progress is the supervisor's own.
    is_restarting: bool,
    has_given_up: bool,
    stop: Option<Stop>,
    checks: Option<Box<Checks>>,
    /// The trace record that the next start or SIGKILL follows from.
    cause: u64,
}

impl Supervision {
    /// If the supervisor is why its process ends now, returns that in words that follow the node's name.
    pub fn ending(&self, life: &Life, now_us: u64) -> Option<&'static str> {
        let stop = self.stop?;
        match life {
            Life::Killed if stop.kill_at_us > now_us => None,
            Life::Killed if stop.is_unhealthy => {
                Some("was killed by its supervisor after failed health checks and the stop timeout")
            }
            Life::Killed => Some("was killed by its supervisor after the stop timeout"),
            Life::Exited { code: 0 } if stop.is_unhealthy => {
                Some("was stopped by its supervisor after failed health checks")
            }
            _ => None,
        }
    }

    /// Returns true between SIGTERM and the end of the process.
    pub fn is_stopping(&self) -> bool {
        self.stop.is_some()
    }

    fn due_us(&self) -> Option<u64> {
        let check_us = self.checks.as_ref().map(|checks| checks.due_us);
        [self.start_at_us, self.stop.map(|stop| stop.kill_at_us), check_us].into_iter().flatten().min()
    }
}

/// Returns the exit code of a process that has ended on a host with power.
fn exit_code(life: &Life) -> Option<i32> {
    match life {
        Life::Exited { code } => Some(*code),
        Life::Killed => Some(KILLED_CODE),
        Life::Refused { .. } => Some(1),
        Life::Running | Life::Paused | Life::PowerLost => None,
    }
}

fn restarts_after(policy: RestartPolicy, code: i32) -> bool {
    policy == RestartPolicy::Always || (policy == RestartPolicy::OnFailure && code != 0)
}

impl World {
    pub(crate) fn supervisor_of(&self, index: u32) -> Option<Supervisor> {
        self.procs[index as usize].machine.supervisor
    }

    fn supervision(&mut self, index: u32) -> &mut Supervision {
        &mut self.procs[index as usize].supervision
    }

    /// Logs a line of a node's supervisor, and makes it the cause of what follows.
    fn supervisor_says(&mut self, index: u32, level: LogLevel, text: &str) -> u64 {
        self.log(index, level, format!("{LOG_PREFIX}{text}"));
        self.s.trace.cause = self.s.trace.last_id();
        self.s.trace.cause
    }

    fn set_supervisor_timer(&mut self, index: u32) {
        let state = self.supervision(index);
        let due_us = state.due_us();
        if let Some(at_us) = due_us.filter(|_| state.timer_us != due_us) {
            self.s.at(at_us, Ev::Supervisor { node: index });
        }
        self.supervision(index).timer_us = due_us;
    }

    /// A supervisor's timer goes off. Returns false if it was moved.
    pub(crate) fn wake_supervisor(&mut self, index: u32) -> bool {
        let now_us = self.s.now_us;
        let state = self.supervision(index);
        if state.timer_us.take_if(|at_us| *at_us == now_us).is_none() {
            return false;
        }
        if state.start_at_us.take_if(|at_us| *at_us <= now_us).is_some() {
            self.restart_by_policy(index);
        } else if state.stop.is_some_and(|stop| stop.kill_at_us <= now_us) {
            self.kill_after_stop_timeout(index);
        } else {
            self.advance_check(index);
        }
        self.set_supervisor_timer(index);
        true
    }

    fn restart_by_policy(&mut self, index: u32) {
        let state = self.supervision(index);
        (state.restarts, state.is_restarting) = (state.restarts.saturating_add(1), true);
        let text = format!("starting the process (restart {})", state.restarts);
        self.s.trace.cause = self.supervision(index).cause;
        self.supervisor_says(index, LogLevel::Notice, &text);
        self.start_by_hand(index);
    }

    /// A process has started, or has refused to. `record` is the trace record of that.
    pub(crate) fn supervise_start(&mut self, index: u32, record: u64) {
        let started_us = self.s.now_us;
        let old = std::mem::take(self.supervision(index));
        let (restarts, delay_us) = if old.is_restarting { (old.restarts, old.delay_us) } else { (0, 0) };
        *self.supervision(index) = Supervision { started_us, restarts, delay_us, ..Supervision::default() };
        if self.procs[index as usize].life.has_process() {
            self.begin_checks(index);
            self.set_supervisor_timer(index);
        } else {
            self.supervise_end(index, record);
        }
    }

    /// A process has ended, or its host has lost power. `record` is the trace record of that.
    pub(crate) fn supervise_end(&mut self, index: u32, record: u64) {
        let state = self.supervision(index);
        (state.checks, state.start_at_us) = (None, None);
        let is_unhealthy = state.stop.take().is_some_and(|stop| stop.is_unhealthy);
        let code = exit_code(&self.procs[index as usize].life);
        if let (Some(supervisor), Some(code)) = (self.supervisor_of(index), code)
            && (is_unhealthy || restarts_after(supervisor.restart, code))
            && !self.is_stopped_by_hand(index)
        {
            let cause = std::mem::replace(&mut self.s.trace.cause, record);
            self.plan_restart(index, &supervisor, code);
            self.s.trace.cause = cause;
        }
        self.set_supervisor_timer(index);
    }

    /// Returns true if the user decides when a node starts again: after `shutdown`, in a `restart`, or by a fault with a duration.
    pub(crate) fn is_stopped_by_hand(&self, index: u32) -> bool {
        let process = &self.procs[index as usize];
        let mut faults = self.faults.iter().filter(|active| active.takes_down(&process.name));
        process.restart.is_some()
            || faults
                .any(|active| active.until_us.is_some() || matches!(active.fault, Fault::Shutdown { .. }))
    }

    fn plan_restart(&mut self, index: u32, supervisor: &Supervisor, code: i32) {
        let now_us = self.s.now_us;
        let state = self.supervision(index);
        let next = if supervisor.attempts.is_some_and(|attempts| state.restarts >= attempts) {
            state.has_given_up = true;
            format!("giving up after restart {}", state.restarts)
        } else {
            let doubled_us = if now_us - state.started_us >= STABLE_US { 0 } else { 2 * state.delay_us };
            state.delay_us = doubled_us.max(supervisor.backoff_us).min(supervisor.backoff_max_us);
            state.start_at_us = Some(now_us + state.delay_us);
            format!("restarting in {}", show_time(state.delay_us))
        };
        // No warning: the process's own last warning says why it has exited.
        let record = self.supervisor_says(index, LogLevel::Notice, &format!("exit code {code}, {next}"));
        self.supervision(index).cause = record;
    }

    /// Returns true if a node's host has no power, and its supervisor will not start it when the host boots.
    pub(crate) fn stays_down_after_boot(&self, index: u32) -> bool {
        self.procs[index as usize].life == Life::PowerLost
            && self.supervisor_of(index).is_some_and(|it| it.restart != RestartPolicy::Always)
    }

    /// The host of such a node gets power.
    pub(crate) fn boot_without_start(&mut self, index: u32) {
        if self.stays_down_after_boot(index) {
            self.net.set_power(&mut self.s, index, true);
            let text = "the host has booted; of the restart policies, only `always` starts the process then";
            self.supervisor_says(index, LogLevel::Warning, text);
            self.procs[index as usize].ended_by = Some(NOT_STARTED_AT_BOOT);
            // Any other code would blame the server's configuration or files.
            self.set_life(index, Life::Exited { code: 0 });
        }
    }

    /// Sends SIGTERM to a process. If it has a supervisor, SIGKILL follows after the stop timeout.
    pub(crate) fn terminate(&mut self, index: u32, is_unhealthy: bool) {
        if let Some(supervisor) = self.supervisor_of(index) {
            let (kill_at_us, cause) = (self.s.now_us + supervisor.stop_timeout_us, self.s.trace.cause);
            let state = self.supervision(index);
            if state.stop.is_none() {
                (state.stop, state.cause) = (Some(Stop { kill_at_us, is_unhealthy }), cause);
            }
            self.set_supervisor_timer(index);
        }
        self.feed(index, Input::Terminate { signal: "SIGTERM" });
        self.run_turn(index);
    }

    fn kill_after_stop_timeout(&mut self, index: u32) {
        self.s.trace.cause = self.supervision(index).cause;
        self.supervisor_says(index, LogLevel::Warning, "the stop timeout is over, sending SIGKILL");
        self.end_process(index, Life::Killed);
    }

    /// A node may have another supervisor now. As with `docker update`, a new policy does not start a process that is down.
    pub(crate) fn supervisor_changed(&mut self, index: u32, before: Option<Supervisor>) {
        let now = self.supervisor_of(index);
        if now == before {
            return;
        }
        let code = exit_code(&self.procs[index as usize].life).unwrap_or_default();
        let restarts =
            |it: Supervisor| restarts_after(it.restart, code) || it.check.is_some_and(|it| it.restarts);
        if !now.is_some_and(restarts) {
            let state = self.supervision(index);
            state.start_at_us = None;
            state.stop.iter_mut().for_each(|stop| stop.is_unhealthy = false);
        }
        if now.and_then(|it| it.check) != before.and_then(|it| it.check) {
            self.begin_checks(index);
        }
        self.set_supervisor_timer(index);
    }
}
