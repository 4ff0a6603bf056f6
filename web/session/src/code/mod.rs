//! The worker's line to the runner of JavaScript (`web/code`), and which code may run there.
//!
//! All worlds of a worker share it: the one that is shown, and those that run ahead or try a lesson. A request is JSON, and gets one reply:
//!
//! | request | means |
//! | --- | --- |
//! | `key`, `before`, `input` | go on with the session whose last key is `before`. The reply has `answer`, or `unknown` if it is gone |
//! | `key`, `code`, `inputs` | begin a session, and answer the last input |

#[cfg(any(test, feature = "testing"))]
mod in_node;

use serde::Deserialize;
use serde_json::json;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use vitrine_core::sim::app::{Runner, Turn};
use vitrine_core::sim::fault::Action;
use vitrine_core::sim::scenario::{Command, parse_line};
use vitrine_protocol::WaitingCode;

/// How many bytes of recent answers are kept. A world that follows another one through the same run needs no runner then.
const RECENT_LEN_MAX: usize = 16 << 20;
/// What a recent answer takes in memory beside its text, in bytes.
const ENTRY_LEN: usize = 64;

/// The runner's reply to a request.
#[derive(Deserialize)]
struct Reply {
    key: String,
    /// None if it has no such session.
    answer: Option<String>,
}

#[derive(Default)]
struct State {
    /// Code that the visitor has started or agreed to.
    allowed: BTreeSet<String>,
    /// The first other code that time has stood still for, since this was taken last.
    waiting: Option<WaitingCode>,
    /// Turns that the runner has not answered yet, by key.
    asked: BTreeSet<u64>,
    /// Turns whose session the runner does not have.
    unknown: BTreeSet<u64>,
    recent: BTreeMap<u64, String>,
    /// The keys of `recent`, oldest first.
    order: VecDeque<u64>,
    recent_len: usize,
    /// How often a world had to stand still.
    stalls: u64,
}

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
    static SEND: Cell<Option<fn(&str)>> = const { Cell::new(None) };
}

/// Sets the function that sends a request to the runner. It must return before the host passes the reply to [`receive`].
pub fn connect(send: fn(&str)) {
    SEND.set(Some(send));
}

/// Takes a reply from the runner.
pub fn receive(reply: &str) {
    STATE.with_borrow_mut(|state| state.hear(reply));
}

fn request(turn: &Turn<'_>, has_session: bool) -> String {
    let key = format!("{:x}", turn.key);
    match turn.before.filter(|_| has_session) {
        Some(before) => json!({ "key": key, "before": format!("{before:x}"), "input": turn.input }),
        None => json!({ "key": key, "code": turn.code, "inputs": turn.inputs().collect::<Vec<_>>() }),
    }
    .to_string()
}

impl State {
    fn answer(&mut self, turn: &Turn<'_>) -> Option<String> {
        #[cfg(any(test, feature = "testing"))]
        if in_node::is_late(turn.key) {
            return None;
        }
        loop {
            if let Some(answer) = self.recent.get(&turn.key) {
                return Some(answer.clone());
            }
            if !self.may_run(turn.code) {
                self.waiting
                    .get_or_insert_with(|| WaitingCode { name: turn.name.into(), code: turn.code.into() });
                return None;
            }
            if !self.asked.insert(turn.key) {
                return None;
            }
            let request = request(turn, !self.unknown.remove(&turn.key));
            match SEND.get() {
                Some(send) => send(&request),
                #[cfg(any(test, feature = "testing"))]
                None => self.hear(&in_node::exchange(&request)),
                #[cfg(not(any(test, feature = "testing")))]
                None => {}
            }
        }
    }

    fn may_run(&self, code: &str) -> bool {
        #[cfg(any(test, feature = "testing"))]
        if in_node::runs_any_code() {
            return true;
        }
        self.allowed.contains(code)
    }

    fn hear(&mut self, reply: &str) {
        let Ok(Reply { key, answer }) = serde_json::from_str(reply) else { return };
        let Some(key) = u64::from_str_radix(&key, 16).ok().filter(|key| self.asked.remove(key)) else {
            return;
        };
        let Some(answer) = answer else {
            self.unknown.insert(key);
            return;
        };
        while self.recent_len > RECENT_LEN_MAX
            && let Some(old) = self.order.pop_front().and_then(|key| self.recent.remove(&key))
        {
            self.recent_len -= ENTRY_LEN + old.len();
        }
        self.recent_len += ENTRY_LEN + answer.len();
        self.order.push_back(key);
        self.recent.insert(key, answer);
    }
}

struct Shared;

impl Runner for Shared {
    fn answer(&self, turn: &Turn<'_>) -> Option<String> {
        STATE.with_borrow_mut(|state| {
            let answer = state.answer(turn);
            state.stalls += u64::from(answer.is_none());
            answer
        })
    }
}

/// The runner for a world of this worker.
pub fn runner() -> Rc<dyn Runner> {
    Rc::new(Shared)
}

/// Lets this code run from now on.
pub fn allow(code: &str) {
    STATE.with_borrow_mut(|state| state.allowed.insert(code.to_owned()));
}

/// Lets the code run that a line starts, if it starts any.
pub fn allow_line(command: &Command) {
    if let Command::Act(Action::StartApp { code, .. }) | Command::CodeAgain { code, .. } = command {
        allow(code);
    }
}

/// The same for lines that the visitor has typed, or run with a button.
pub fn allow_typed(lines: &str) {
    lines.lines().filter_map(|line| parse_line(line).ok()).for_each(|command| allow_line(&command));
}

/// The code that time has stood still for since the last call, because it may not run yet.
pub fn take_waiting() -> Option<WaitingCode> {
    STATE.with_borrow_mut(|state| state.waiting.take())
}

/// Does some work that the visitor has not asked for. Gives whether it came to code that may not run yet; they are not told of that code.
pub fn would_ask(work: impl FnOnce()) -> bool {
    let before = take_waiting();
    work();
    STATE.with_borrow_mut(|state| std::mem::replace(&mut state.waiting, before).is_some())
}

/// Does some work that goes on while `has_time`, but no longer than until a world has to wait for the runner. Gives whether there is more to
/// do at once: waiting is not, because the runner's reply begins the next slice.
pub fn until_stalled(has_time: &dyn Fn() -> bool, work: impl FnOnce(&dyn Fn() -> bool) -> bool) -> bool {
    let stalls = || STATE.with_borrow(|state| state.stalls);
    let before = stalls();
    work(&|| stalls() == before && has_time()) && stalls() == before
}

#[cfg(any(test, feature = "testing"))]
pub use in_node::{answer_late, ask_first};
