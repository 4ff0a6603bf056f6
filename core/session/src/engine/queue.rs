//! Runs commands in sequence, so that a rolling restart can wait for the cluster to recover between nodes.
//!
//! A batch of commands arrives as one text, and runs immediately until a command has to wait. An expectation
//! with a timeout (`expect whole within 2m`) or a time command (`run for 10s`) delays the rest of its own
//! batch, and nothing else. So does a redis-cli line in pasted text, until its reply arrives.

use super::Engine;
use std::collections::VecDeque;
use vitrine_core::sim::scenario::{Command, PREFIX, parse_line};
use vitrine_protocol::{TermEntry, TermKind};

/// The interval at which an expectation is evaluated, in virtual microseconds.
const POLL_US: u64 = 10_000;
/// The maximum number of waiting batches.
const QUEUES_MAX: usize = 100;

/// What a batch is waiting for.
enum Wait {
    /// An expectation, with its deadline.
    For(Command, u64),
    /// The end of a time command.
    FastForward,
    /// The reply to a line that the batch typed into the tab's redis-cli.
    Reply,
}

struct Queue {
    tab: u16,
    lines: VecDeque<String>,
    wait: Option<Wait>,
    /// Whether it was typed or pasted. Then only lines with [`PREFIX`] are scenario commands, and an error
    /// does not stop the batch.
    is_typed: bool,
    /// Whether any of its lines went to redis-cli.
    to_cli: bool,
}

impl Queue {
    /// Returns true if this line of the batch goes to redis-cli.
    fn is_for_cli(&self, line: &str) -> bool {
        self.is_typed && !line.trim_start().starts_with(PREFIX)
    }
}

/// The batches that have not finished.
#[derive(Default)]
pub struct Queues {
    all: Vec<Queue>,
    /// What the command that just ran is waiting for.
    new: Option<Wait>,
    looked_us: u64,
    /// How often the queues were cancelled.
    cancel_count: u64,
    /// The number of fast-forwards started.
    fast_forward_count: u64,
}

impl Queues {
    /// Makes the current command wait until the expectation passes, or fail at `until_us`.
    pub fn wait(&mut self, command: Command, until_us: u64) {
        self.new = Some(Wait::For(command, until_us));
    }

    /// Makes the current command wait for the fast-forward that it started.
    pub fn note_fast_forward(&mut self) {
        self.fast_forward_count += 1;
    }

    /// Cancels all waiting batches.
    pub fn cancel_all(&mut self) {
        self.all.clear();
        self.cancel_count += 1;
    }
}

impl Engine {
    /// Runs commands in order, and shows them with their results in a tab. `is_typed` means that they were
    /// typed or pasted there, possibly mixed with redis-cli lines.
    ///
    /// # Errors
    /// A command that ran immediately failed, and the rest were skipped. With `is_typed`, a failure skips
    /// nothing.
    pub(super) fn lines(&mut self, tab: u16, text: &str, is_typed: bool) -> Result<String, String> {
        let lines = text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect();
        let mut queue = Queue { tab, lines, wait: None, is_typed, to_cli: false };
        let said = self.run_queue(&mut queue)?;
        if queue.wait.is_some() || !queue.lines.is_empty() {
            if self.queues.all.len() >= QUEUES_MAX {
                return Err(format!(
                    "At most {QUEUES_MAX} lines can wait at a time. Use `:heal` to cancel them."
                ));
            }
            self.queues.all.push(queue);
        }
        Ok(said)
    }

    /// Runs commands until one has to wait. Returns the output of the last one.
    fn run_queue(&mut self, queue: &mut Queue) -> Result<String, String> {
        let mut said = String::new();
        while queue.wait.is_none() {
            if self.awaits_reply(queue) {
                queue.wait = Some(Wait::Reply);
                break;
            }
            let Some(line) = queue.lines.pop_front() else { break };
            if queue.is_for_cli(&line) {
                queue.to_cli = true;
                if let Err(why) = self.type_line(queue.tab, &line) {
                    self.note(queue.tab, why);
                }
                continue;
            }
            let fast_forward_count = self.queues.fast_forward_count;
            said = match self.line(queue.tab, &line) {
                Err(_) if queue.is_typed => continue,
                result => result?,
            };
            queue.wait = self.queues.new.take();
            if self.queues.fast_forward_count != fast_forward_count && self.fast_forward.is_some() {
                queue.wait = Some(Wait::FastForward);
            }
        }
        Ok(said)
    }

    /// Returns true if the next command has to wait for the reply to an earlier line of its batch. No reply
    /// arrives while time is paused, so a time command does not wait then.
    fn awaits_reply(&self, queue: &Queue) -> bool {
        let time_runs = self.pace.playing || self.fast_forward.is_some();
        queue.to_cli
            && self.busy(queue.tab)
            && queue.lines.front().is_some_and(|line| {
                !queue.is_for_cli(line) && (time_runs || !matches!(parse_line(line), Ok(Command::Time(_))))
            })
    }

    /// Resumes the batches whose wait is over.
    pub(super) fn poll_queues(&mut self) {
        let now_us = self.now_us();
        let looked_us = self.queues.looked_us;
        let soon = now_us >= looked_us && now_us < looked_us + POLL_US;
        // Expectations are polled at an interval. Other waits end as soon as they are over.
        if self.queues.all.iter().all(|queue| soon && matches!(queue.wait, Some(Wait::For(..)))) {
            return;
        }
        self.queues.looked_us = now_us;
        let cancel_count = self.queues.cancel_count;
        let mut left = Vec::new();
        for mut queue in std::mem::take(&mut self.queues.all) {
            let over = match &queue.wait {
                None => Some(Ok(())),
                Some(Wait::FastForward) => self.fast_forward.is_none().then_some(Ok(())),
                Some(Wait::Reply) => (!self.awaits_reply(&queue)).then_some(Ok(())),
                Some(Wait::For(command, until_us)) => {
                    match self.terminals.console.carry_out(&mut self.time, command) {
                        Ok(_) => Some(Ok(())),
                        Err(why) if now_us >= *until_us => Some(Err(why)),
                        Err(_) => None,
                    }
                }
            };
            if let Some(result) = over {
                let wait = queue.wait.take();
                if let Err(why) = result {
                    let rest = queue.lines.len();
                    let stops = rest > 0 && !queue.is_typed;
                    let lines = if rest == 1 { "line was" } else { "lines were" };
                    let text = if stops { format!("{why}; {rest} more {lines} skipped") } else { why };
                    let advice = vitrine_protocol::join::advice(&text)
                        .map(|advice| TermEntry::own(TermKind::Note, advice.into()));
                    self.print(
                        queue.tab,
                        [TermEntry::own(TermKind::Error, text)].into_iter().chain(advice).collect(),
                    );
                    if stops {
                        continue;
                    }
                } else if let Some(Wait::For(..)) = wait {
                    self.note(queue.tab, "Passed.".into());
                }
                if self.run_queue(&mut queue).is_err() {
                    continue;
                }
            }
            if queue.wait.is_some() || !queue.lines.is_empty() {
                left.push(queue);
            }
        }
        // One of the batches may have run `heal`, which cancels all of them.
        if self.queues.cancel_count == cancel_count {
            left.append(&mut self.queues.all);
            self.queues.all = left;
        }
    }
}
