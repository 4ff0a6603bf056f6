//! A shared run under its cover: it goes silently to where something happens, waits for Play, and stands still at its end.
//!
//! A [`Scout`] plays the same scenario ahead, in the time that a slice has left. The cover comes off when the visitor takes over. Only then
//! does the host store this world in place of the visitor's own.

use super::begin::read;
use super::pace::EVENTS_PER_LOOK;
use super::{CLUSTER_TAB, Engine, Flow};
use crate::scout::Scout;
use std::mem::take;
use vitrine_core::sim::fault::Action;
use vitrine_core::sim::scenario::{Command, Scenario, TimeCommand, TimedCommand, When};
use vitrine_protocol::cover::LEAD_US;
use vitrine_protocol::cover::{Cover, Watch, Watching};
use vitrine_protocol::{FromWorker, ToEngine};

/// Before this the nodes have not read their files, so there is nothing to show. In virtual microseconds.
const BOOT_US: u64 = 50_000;
/// How long a scenario is watched after a last line that is a fault, in virtual microseconds.
const AFTERMATH_US: u64 = 20_000_000;
/// How often the page is told what the scout has found so far, in milliseconds.
const TELL_EVERY_MS: f64 = 500.0;

/// What an engine has while its run is watched.
pub(super) struct Covered {
    /// The link or the scenario, to begin again.
    text: String,
    /// As the page knows it.
    cover: Cover,
    told_ms: f64,
    scout: Scout,
    /// It plays as soon as it is where watching starts.
    again: bool,
    /// Scripts that wait for the cluster to be ready. For them it is not before the run is played.
    pub ready: Vec<u32>,
}

/// Lets time go on after a last line that does something, so that one sees what comes of it.
fn add_aftermath(scenario: &mut Scenario) {
    let us = match scenario.steps.last().map(|step| &step.what) {
        Some(Command::Act(_)) => AFTERMATH_US,
        Some(Command::Say { .. }) => LEAD_US,
        _ => return,
    };
    // What is repeated ends with the last line: more time would make it another run.
    if !scenario.steps.iter().any(|step| matches!(step.when, When::Every { .. })) {
        scenario
            .steps
            .push(TimedCommand { when: When::Next, what: Command::Time(TimeCommand::RunFor { us }) });
        if scenario.check().is_err() {
            scenario.steps.pop();
        }
    }
}

/// The JavaScript that a line starts.
fn code_of(command: &Command) -> Option<String> {
    if let Command::Act(Action::StartApp { code, .. }) = command { Some(code.clone()) } else { None }
}

impl Engine {
    /// The world of a scenario or a link, under a cover.
    ///
    /// # Errors
    /// What is wrong with the text, with its place.
    pub fn open_covered(text: &str) -> Result<Engine, String> {
        let mut opened = read(text)?;
        if opened.scenario.title.starts_with(vitrine_core::sim::testbed::FAILED_TEST) {
            // Its author wants the instant of the failure, with all panels.
            return Engine::of_opened(opened, true);
        }
        add_aftermath(&mut opened.scenario);
        let scout = Scout::new(&opened.scenario)?;
        let cover = Cover {
            title: opened.scenario.title.clone(),
            linked: opened.linked,
            other_engine: opened.other_engine,
            code: opened.scenario.steps.iter().find_map(|step| code_of(&step.what)),
            ..Cover::default()
        };
        let mut engine = Engine::of_opened(opened, true)?;
        let covered =
            Covered { text: text.to_owned(), cover, told_ms: 0.0, scout, again: false, ready: Vec::new() };
        engine.covered = Some(Box::new(covered));
        Ok(engine.opened_by_link())
    }

    /// The cover, until the visitor takes over.
    pub fn cover(&self) -> Option<&Cover> {
        self.covered.as_ref().map(|covered| &covered.cover)
    }

    /// Whether the run is on its way to where watching starts.
    pub fn is_winding(&self) -> bool {
        self.begin.waiting && self.cover().is_some_and(|cover| cover.watching == Watching::Winding)
    }

    /// Winds the run forward and lets the scout go on, for as long as there is time. Gives whether there is more to do.
    pub(super) fn work_on_cover(&mut self, has_time: &dyn Fn() -> bool) -> bool {
        loop {
            let wound = self.is_winding() && self.wind();
            let Some(covered) = &mut self.covered else { return false };
            if !wound {
                covered.scout.go_on();
            }
            let looking = covered.scout.is_looking();
            let more = wound || looking;
            if !more || !has_time() {
                let due = !looking || self.pace.last_wall_ms >= Some(covered.told_ms + TELL_EVERY_MS);
                if due && covered.cover.outline != covered.scout.outline {
                    self.change_cover(|_| {});
                }
                return more || self.is_winding();
            }
        }
    }

    /// A few events towards where watching starts. False if the scout has to look further first.
    fn wind(&mut self) -> bool {
        let Some(covered) = &self.covered else { return false };
        let (start, again, has_something) =
            (covered.scout.start, covered.again, covered.scout.has_something());
        let until_us = match start {
            Some(start) if self.starting() => {
                start.before_us.saturating_sub(1).max(self.world().setup().start_us + BOOT_US)
            }
            _ => covered.scout.quiet_us,
        };
        if self.now_us() < until_us {
            // Short steps while it starts, because a quiet server has few events, and is ready long before they are used up.
            let step_us = if self.starting() { self.now_us() + BOOT_US } else { until_us };
            self.pass(until_us.min(step_us), EVENTS_PER_LOOK);
            self.after_events();
        } else if start.is_some() {
            self.start_watching(if has_something && self.plays() {
                Watching::Ready
            } else {
                Watching::Nothing
            });
            if again {
                self.play(true);
                self.follow_cover();
            }
        } else {
            return false;
        }
        true
    }

    fn start_watching(&mut self, watching: Watching) {
        // Time races while a cluster starts. From here on it goes at the visitor's speed.
        if self.starting() {
            self.started();
        }
        let now_us = self.now_us();
        self.change_cover(|cover| (cover.watching, cover.start_us) = (watching, now_us));
    }

    fn change_cover(&mut self, change: impl FnOnce(&mut Cover)) {
        let Some(covered) = &mut self.covered else { return };
        change(&mut covered.cover);
        covered.cover.outline = covered.scout.outline.clone();
        covered.told_ms = self.pace.last_wall_ms.unwrap_or(0.0);
        self.out.push(FromWorker::Cover(Some(Box::new(covered.cover.clone()))));
    }

    /// Follows time, which any button or key may have set going.
    pub(super) fn follow_cover(&mut self) {
        let Some(covered) = self.covered.as_mut().filter(|_| !self.begin.waiting) else { return };
        let (watching, has_something) = (covered.cover.watching, covered.scout.has_something());
        for id in take(&mut covered.ready) {
            self.answer_when_ready(id);
        }
        match watching {
            Watching::Winding if has_something && self.plays() => self.start_watching(Watching::Playing),
            Watching::Winding | Watching::Nothing => self.uncover(),
            Watching::Ready => self.change_cover(|cover| cover.watching = Watching::Playing),
            Watching::Over if self.pace.playing => self.uncover(),
            Watching::Playing | Watching::Over => {}
        }
    }

    /// The last line of the scenario was carried out. `trouble` says what went wrong, if anything did.
    pub(super) fn end_watching(&mut self, trouble: String) {
        if self.begin.waiting {
            self.change_cover(|cover| cover.trouble = trouble);
        } else if self.covered.is_some() {
            (self.pace.playing, self.pending.paused_by_page) = (false, true);
            self.pace.target_us = self.now_us() as f64;
            self.change_cover(|cover| (cover.watching, cover.trouble) = (Watching::Over, trouble));
        }
    }

    /// Takes the cover off. The scenario goes on.
    pub(super) fn uncover(&mut self) {
        let Some(covered) = self.covered.take() else { return };
        self.out.push(FromWorker::Cover(None));
        for id in covered.ready {
            self.answer_when_ready(id);
        }
    }

    /// If the run is watched: the rest of it does not happen, and time goes on for the visitor.
    pub(super) fn take_over(&mut self) {
        if self.covered.is_none() {
            return;
        }
        self.uncover();
        if self.begin.script.take().is_some() {
            self.note(CLUSTER_TAB, "You took over. The rest of the shared run does not happen.".into());
        }
        self.play(true);
    }

    pub(super) fn watch(&mut self, what: Watch) {
        match what {
            Watch::TakeOver => self.take_over(),
            Watch::Again => {
                let Some(Ok(mut engine)) = self.covered.as_ref().map(|old| Engine::open_covered(&old.text))
                else {
                    return;
                };
                if let (Some(old), Some(new)) = (self.covered.take(), &mut engine.covered) {
                    (new.cover.outline, new.scout, new.again) = (old.cover.outline, old.scout, true);
                    new.ready = old.ready;
                }
                self.begin_anew(engine);
            }
        }
    }

    /// Puts another world in place of this one, with the speed and the jobs that this one has.
    fn begin_anew(&mut self, engine: Engine) {
        let mut old = std::mem::replace(self, engine);
        (self.out, self.jobs, self.pace.speed) = (old.take_out(), take(&mut old.jobs), old.pace.speed);
        self.out.push(FromWorker::Boot(Box::new(self.boot())));
        old.hand_over(self);
    }

    /// Takes in a call of `window.vitrine`. Scripts know no cover: for them a link waits at its very beginning until it is played, so
    /// what they get does not depend on how far it was wound. And its lines go on whatever they do.
    pub fn handle_script(&mut self, message: ToEngine) -> Flow {
        use ToEngine as T;
        let Some(covered) = self.covered.as_mut().filter(|_| self.begin.waiting) else {
            if matches!(message, T::Command { .. } | T::Line { .. }) {
                self.uncover();
            }
            return self.handle(message);
        };
        match message {
            T::Ready { id } => covered.ready.push(id),
            T::Speed { .. } | T::Scenario { .. } | T::Playing { playing: false, .. } => {
                return self.handle(message);
            }
            _ => {
                let Ok(mut unplayed) = Engine::open(&covered.text, true) else { return self.handle(message) };
                if !matches!(
                    message,
                    T::State { .. }
                        | T::TraceHash { .. }
                        | T::Ask { .. }
                        | T::Share { .. }
                        | T::WriteLesson { .. }
                ) {
                    unplayed.pending.paused_by_page = self.pending.paused_by_page;
                    self.begin_anew(unplayed);
                    return self.handle(message);
                }
                unplayed.pace.speed = self.pace.speed;
                unplayed.handle(message);
                self.out.append(&mut unplayed.out);
            }
        }
        Flow::Done
    }
}
