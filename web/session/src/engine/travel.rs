//! Time on the page: going on as fast as it can up to something, going back, and what that means for everything that follows a run.

use super::pace::EVENTS_PER_LOOK;
use super::terminals::Terminals;
use super::{CLUSTER_TAB, Engine};
use crate::device;
use crate::memory::Memory;
use crate::scripts::Answered;
use vitrine_core::sim::scenario::{Command, Whom};
use vitrine_core::sim::timeline::Again;
use vitrine_core::sim::trace::{TraceClass, TraceFilter};
use vitrine_protocol::model;
use vitrine_protocol::model::Time;
use vitrine_protocol::shared::words;
use vitrine_protocol::{Answer, FromWorker};

/// An event of a kind is looked for no further than this ahead, in virtual microseconds.
const AHEAD_US_MAX: u64 = 600_000_000;
/// After so long without news, and with nothing planned, `next` says that nothing comes. In virtual microseconds.
const QUIET_US: u64 = 60_000_000;
/// What a command that waits is told when the world is taken elsewhere.
pub(super) const TAKEN_AWAY: &str = "You went to another time before the answer came.";

/// Where time goes.
enum Goal {
    /// To an instant.
    Instant(u64),
    /// Until so many steps have happened since the beginning.
    Step(u64),
    /// To an event that this lets through, no further than an instant.
    Event(TraceFilter, u64),
    /// To the next thing worth seeing, between two instants.
    News { from_us: u64, until_us: u64 },
    /// Until everything that was done in a run is done again in this one, and for as long.
    Again(Box<Again>),
}

/// Time that goes on as fast as it can, up to something; it stands still there.
pub struct FastForward {
    goal: Goal,
    /// Who asked for it.
    id: Option<u32>,
    /// The tab in which it is said how it ended.
    tab: Option<u16>,
}

impl FastForward {
    /// To an instant.
    pub fn to(at_us: u64) -> FastForward {
        FastForward { goal: Goal::Instant(at_us), id: None, tab: None }
    }

    /// The same for a question with this id.
    pub fn answering(self, id: u32) -> FastForward {
        FastForward { id: Some(id), ..self }
    }

    /// Whether a question waits for its end.
    pub fn is_awaited(&self) -> bool {
        self.id.is_some()
    }
}

impl Engine {
    /// How often the world was put into another place of a run than the one that followed.
    pub fn travels(&self) -> u64 {
        self.time.travels()
    }

    /// Whether time goes on as fast as it can, up to something.
    pub fn fast_forwards(&self) -> bool {
        self.fast_forward.is_some()
    }

    /// Whether what is shown is the past of a run.
    pub fn in_the_past(&self) -> bool {
        self.time.in_the_past()
    }

    pub(super) fn time_view(&self) -> Time {
        let run = self.time.branch();
        let past = self.time.in_the_past();
        let view = |r: vitrine_core::sim::timeline::RunView| model::Run {
            number: r.id,
            from: r.parent.map(|(parent, place)| (parent, place.at_us)),
            end_us: if r.id == run && !past { 0 } else { r.end.at_us },
        };
        Time {
            run,
            end_us: past.then(|| self.time.end().at_us),
            runs: self.time.runs().into_iter().map(view).collect(),
            travels: self.time.travels(),
        }
    }

    /// Sets out; who was on the way is told that another took the place.
    pub(super) fn set_out(&mut self, forward: FastForward) {
        self.end_fast_forward(Err("Another time command replaced this one.".into()));
        self.pace.playing = false;
        self.queues.set_out();
        self.begin.waiting = false;
        self.fast_forward = Some(forward);
    }

    /// On to a step.
    pub(super) fn set_out_to_step(&mut self, step: u64) {
        self.set_out(FastForward { goal: Goal::Step(step), id: None, tab: None });
    }

    /// On to the next event of a kind; what it is is said in a tab.
    pub(super) fn set_out_to_event(&mut self, tab: u16, what: Option<TraceClass>) {
        let from_us = self.now_us();
        let until_us = from_us.saturating_add(AHEAD_US_MAX);
        let goal = match what {
            Some(class) => Goal::Event(TraceFilter::of(&[class]), until_us),
            None => {
                Goal::News { from_us, until_us: until_us.min(self.planned_us().saturating_add(QUIET_US)) }
            }
        };
        self.set_out(FastForward { goal, id: None, tab: Some(tab) });
    }

    /// Up to which instant something is known to come: a line of the scenario, the end of a fault, or the rest of a run that is replayed.
    fn planned_us(&self) -> u64 {
        if self.plays() {
            return u64::MAX;
        }
        let faults = Memory::cluster(self.world()).faults;
        faults.iter().filter_map(|fault| fault.until_us).fold(self.time.end().at_us, u64::max)
    }

    /// A few events further towards the next thing worth seeing. Gives what to say once the way is over.
    fn seek_news(&mut self, from_us: u64, until_us: u64) -> Option<String> {
        for _ in 0..self.events_per_look() {
            let step = self.time.here().step;
            let reached = self.pass(until_us, 1).reached;
            if let Some(item) = Memory::of(self.world()).news.after(step) {
                return Some(format!("{}.", item.text));
            }
            if self.fast_forward.is_none() {
                // A recorded run has ended, and time stands still there.
                return Some(String::new());
            }
            if reached {
                let span = words::duration(until_us - from_us);
                return Some(self.nothing_came(format!(
                    "Nothing happened in {span}. Break something, or send a command."
                )));
            }
        }
        None
    }

    /// Says over the stage too that a search found nothing, because the terminal may be hidden.
    fn nothing_came(&mut self, text: String) -> String {
        self.out.push(FromWorker::NothingCame(text.clone()));
        text
    }

    fn none_of_that_kind(&mut self) -> String {
        self.nothing_came(format!("Nothing of that kind within {}.", words::duration(AHEAD_US_MAX)))
    }

    /// The way ends here.
    pub(super) fn end_fast_forward(&mut self, result: Result<String, String>) {
        let Some(forward) = self.fast_forward.take() else { return };
        self.pace.target_us = self.now_us() as f64;
        if let Some(id) = forward.id {
            self.answer(id, result.clone().map(Answer::Said));
            self.ended_way = true;
        }
        if let Some(tab) = forward.tab {
            self.note(tab, result.unwrap_or_else(|why| why));
        }
    }

    /// Whether somebody is about to be told that a way ended, since this was asked last: what they then look at is to be of its end, and
    /// not of the frame before.
    pub fn take_ended_way(&mut self) -> bool {
        std::mem::take(&mut self.ended_way)
    }

    /// A slice of the way. Gives whether it ended.
    pub(super) fn go_on_fast(&mut self) -> bool {
        let (plays, events) = (self.plays(), self.events_per_look());
        let Some(forward) = &mut self.fast_forward else { return true };
        let said = match &mut forward.goal {
            Goal::Again(again) => again.go_on(&mut self.time, events).then(|| {
                let run = self.time.branch();
                let so_far = format!("Run {run} has repeated the same actions, up to the same time.");
                match again.left_out() {
                    0 => so_far,
                    n => {
                        let left_out = words::count(n, "action", "actions");
                        format!("{so_far} {left_out} could not be repeated.")
                    }
                }
            }),
            Goal::Instant(at_us) => {
                let at_us = *at_us;
                self.pass(at_us, events).reached.then(String::new)
            }
            Goal::Step(step) => {
                let step = *step;
                let left = step.saturating_sub(self.time.here().step).min(events);
                let over = self.pass(u64::MAX, left).reached;
                (over || self.time.here().step >= step).then(String::new)
            }
            &mut Goal::News { from_us, until_us } => self.seek_news(from_us, until_us),
            Goal::Event(filter, until_us) if plays => {
                let (filter, until_us) = (filter.clone(), *until_us);
                self.seek_in_script(&filter, until_us)
            }
            Goal::Event(filter, until_us) => {
                let sought = self.time.run_to(filter, *until_us, events);
                match sought.found {
                    Some(record) => Some(self.time.world().sentence(&record)),
                    None => sought.whole.then(|| self.none_of_that_kind()),
                }
            }
        };
        match said {
            Some(said) => self.end_fast_forward(Ok(said)),
            None => return false,
        }
        true
    }

    /// One event or line further towards an event of a kind, while the lines of a scenario happen.
    fn seek_in_script(&mut self, filter: &TraceFilter, until_us: u64) -> Option<String> {
        self.time.skip_traffic(false);
        for _ in 0..EVENTS_PER_LOOK {
            let before = self.time.world().trace().last_id();
            let reached = self.pass(until_us, 1).reached;
            let trace = self.time.world().trace();
            if let Some(record) = trace.records_after(before).find(|record| filter.lets_through(&record.what))
            {
                return Some(self.time.world().sentence(record));
            }
            if reached {
                return Some(self.none_of_that_kind());
            }
        }
        None
    }

    /// Goes somewhere else in the runs of this world, and stands still there.
    pub fn travel<T>(
        &mut self,
        go: impl FnOnce(&mut vitrine_core::sim::timeline::Timeline) -> T,
    ) -> T {
        self.end_fast_forward(Err("You went to another time.".into()));
        self.play(false);
        self.time.limit_checkpoints(device::limits_after_travel(self.world()).checkpoints_len_max);
        let before = self.time.travels();
        let gone = go(&mut self.time);
        if self.time.travels() != before {
            self.arrived();
        }
        self.pace.target_us = self.now_us() as f64;
        self.after_events();
        gone
    }

    /// Goes to an instant of this run, and runs on if that is after its end. A long way is played in slices; gives what to say of that.
    pub(super) fn go_to(&mut self, at_us: u64) -> String {
        let (now_us, end_us) = (self.now_us(), self.time.end().at_us);
        let long_way = self.time.long_way_from(self.time.branch(), at_us.min(end_us));
        let from_us =
            long_way.map(|from_us| if (from_us..=at_us).contains(&now_us) { now_us } else { from_us });
        self.travel(|time| time.go_to(from_us.unwrap_or(at_us.min(end_us))));
        if at_us > end_us || from_us.is_some() {
            self.set_out(FastForward::to(at_us));
        }
        from_us.map_or_else(String::new, |from_us| {
            let (from, to) = (words::clock_short(from_us), words::clock_short(at_us));
            format!(
                "Playing from {from} to {to}. To save memory, the far past keeps few places to start from."
            )
        })
    }

    /// Everything that follows the run begins anew: what was known is of another instant.
    fn arrived(&mut self) {
        // What was promised there was promised; it waits for no storage, for the past is not stored.
        self.release(u64::MAX);
        let mut answers: Vec<Answered> = Vec::new();
        self.scripts.forget(TAKEN_AWAY, &mut answers);
        for (id, result) in answers {
            self.answer(id, result.map(Answer::Reply));
        }
        self.resume_slot_move();
        self.forget_edits();
        self.queues = Default::default();
        self.drop_script();
        self.terminals.explained_us = self.now_us();
        self.sent.travelled(self.time.world().trace().last_id());
        self.durable.take_changes();
        if self.resume_terminals() {
            let now = words::clock_short(self.now_us());
            self.note(CLUSTER_TAB, format!("Back at {now}. The terminals are as they were then."));
        }
    }

    /// Another future: back to a moment before the last fault, a line for every node, and then everything that was done since. Whoever
    /// asked for it is answered at its end.
    pub(super) fn again(&mut self, tab: u16, line: &str) -> Result<(), String> {
        let playing = self.pace.playing;
        // Who is told that there is nothing to do again finds time as it was.
        let again = self.travel(|time| time.again()).inspect_err(|_| self.play(playing))?;
        let say = Command::Say { whom: Whom::Each, line: line.to_owned() };
        // New terminals: those of that instant may be blocked or in a transaction, and their own lines are still to come.
        self.terminals = Terminals::new();
        self.terminals.console.carry_out(&mut self.time, &say)?;
        let id = self.asking.take();
        self.set_out(FastForward { goal: Goal::Again(Box::new(again)), id, tab: Some(tab) });
        Ok(())
    }

    /// Another future: back to the last start of some code, other code there, and then everything that was done since.
    pub(super) fn again_with_code(&mut self, tab: u16, name: &str, code: &str) -> Result<(), String> {
        let playing = self.pace.playing;
        let again =
            self.travel(|time| time.again_with_code(name, code)).inspect_err(|_| self.play(playing))?;
        self.terminals = Terminals::new();
        let id = self.asking.take();
        self.set_out(FastForward { goal: Goal::Again(Box::new(again)), id, tab: Some(tab) });
        Ok(())
    }

    /// Back to the last event of a kind; what it is.
    pub(super) fn back_to_event(&mut self, what: Option<TraceClass>) -> Result<String, String> {
        let Some(class) = what else {
            let item = Memory::of(self.world()).news.before(self.time.here().step).cloned();
            let item = item.ok_or("Nothing happened before this.")?;
            match self.time.long_way_from(self.time.branch(), item.at_us) {
                Some(from_us) => {
                    self.travel(|time| time.go_to(from_us));
                    self.set_out_to_step(item.step);
                }
                None => self.travel(|time| time.go_to_step(item.step))?,
            }
            return Ok(format!("{}.", item.text));
        };
        let found = self.travel(|time| {
            let record = time.run_back_to(&TraceFilter::of(&[class]))?;
            Some(time.world().sentence(&record))
        });
        found.ok_or_else(|| "No earlier event of that kind.".into())
    }
}
