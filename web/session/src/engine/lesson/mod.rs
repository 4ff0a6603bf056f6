//! A lesson in this world: what there is to do, and what of it is so.
//!
//! A lesson has a world of its own, but for the first one, which begins in the visitor's new cluster. To come to a step without its past, as
//! after a reload, everything before it is done as the text says, as fast as the machine can. In the same way a text is tried to its end.

pub mod cheat;
pub mod confs;
mod data;
mod fair;
mod forecast;
pub mod handout;
mod hold;
mod lines;
pub mod result;
mod step;
pub mod trial;
mod wording;

use super::{CLUSTER_TAB, Engine, Flow};
use forecast::Forecast;
use hold::{Hold, WAITS_FOR_ANSWER};
use result::journal::{Journal, spot};
use std::rc::Rc;
use step::StepRun;
use vitrine_core::sim::fault::Action;
use vitrine_core::sim::scenario::{Command, Condition, Remark, TimeCommand};
use vitrine_core::sim::terminal::TermLine;
use vitrine_core::sim::timeline::{BranchId, Place, Timeline};
use vitrine_protocol::FromWorker;
use vitrine_protocol::lesson::next::Next;
use vitrine_protocol::lesson::text::{Lesson, Task};
use vitrine_protocol::lesson::{Learn, LessonState, TaskState};

/// How often the checks are looked at, in virtual microseconds.
pub(super) const LOOK_US: u64 = 10_000;
/// How long a restored cluster is given for its replicas' links, in virtual microseconds.
const CATCH_UP_US: u64 = 15_000_000;

/// What a lesson is doing.
enum LessonPhase {
    /// The lines before the first step are played. The lesson is in the phase `then` afterwards.
    Preparing { then: Box<LessonPhase> },
    /// The lesson does its own steps, up to this one; the number of steps means its end.
    Walking { to: usize },
    /// The learner does the present step.
    Learning,
    /// A line of the lesson did not hold while it was prepared or walked. The learner can go on from there.
    Failed { why: String },
}

/// A lesson that is open.
pub(super) struct LessonRun {
    phase: LessonPhase,
    step: StepRun,
    /// Whether it plays in the visitor's own cluster.
    own: bool,
    /// Where each step began.
    begins: Vec<Option<(BranchId, Place)>>,
    /// The branch of time on which the checks were looked at last.
    branch: Option<BranchId>,
    /// When the checks were looked at last, in virtual microseconds.
    looked_us: u64,
    /// What the page was told last.
    sent: Option<LessonState>,
    /// When the present wait will end.
    forecast: Option<Forecast>,
    /// Whether the learner skips the present wait.
    skips: bool,
    hold: Hold,
    /// Whether time stands still while the learner reads.
    is_held: bool,
    /// The step that was last begun again because a check did not hold.
    retried: Option<usize>,
    /// What was done, for a result.
    journal: Journal,
}

impl LessonRun {
    fn new(lesson: Rc<Lesson>, step: usize, own: bool, then: LessonPhase) -> LessonRun {
        LessonRun {
            phase: LessonPhase::Preparing { then: Box::new(then) },
            begins: vec![None; lesson.steps.len()],
            step: StepRun::new(lesson, step),
            own,
            branch: None,
            looked_us: 0,
            sent: None,
            forecast: None,
            skips: false,
            hold: Hold::default(),
            is_held: false,
            retried: None,
            journal: Journal::default(),
        }
    }

    fn is_preparing(&self) -> bool {
        matches!(self.phase, LessonPhase::Preparing { .. })
    }

    /// Whether it is the learner's turn.
    fn has_arrived(&self) -> bool {
        matches!(self.phase, LessonPhase::Learning | LessonPhase::Failed { .. })
    }

    /// A step begins here.
    fn begin(&mut self, step: usize, time: &Timeline) {
        self.begins[step] = Some((time.branch(), time.here()));
        self.branch = Some(time.branch());
        self.step.begin(step, time.world());
        self.journal.begin(step, matches!(self.phase, LessonPhase::Walking { to } if step < to), time);
        (self.forecast, self.skips) = (None, false);
    }

    /// Takes back what was done in a future that the learner has left.
    fn follow_branch(&mut self, time: &Timeline) {
        if self.branch.replace(time.branch()).is_some_and(|before| before != time.branch()) {
            self.step.take_back(time.world().now_us());
            // The action that made the branch is not seen yet.
            let actions = time.world().actions();
            self.step.actions.seen = actions.partition_point(|record| record.at_us < time.world().now_us());
        }
    }

    /// A terminal printed something, so the checks are due.
    pub fn hear(&mut self, tab: u16, terminal: u32, line: &TermLine, time: &Timeline) {
        self.follow_branch(time);
        self.step.hear(tab, terminal, line, time.world());
        self.looked_us = 0;
    }

    /// A line of the language for scenarios was carried out. Those that leave no action like themselves in the world are marked here.
    pub fn carried_out(&mut self, command: &Command, time: &Timeline) {
        self.follow_branch(time);
        let world = time.world();
        match command {
            Command::Act(Action::Blackout { .. }) => {
                if self.step.carried_out(&command.to_string()) {
                    self.step.actions.recount(world);
                }
            }
            Command::Act(_) | Command::Say { .. } => self.step.follow_actions(world),
            _ => {
                let lets_time_pass = matches!(
                    command,
                    Command::Time(TimeCommand::RunFor { .. } | TimeCommand::RunUntil { .. })
                );
                self.hold.resumes |= self.step.carried_out(&command.to_string()) && lets_time_pass;
            }
        }
    }

    /// What the card offers while its hint is closed.
    fn next(&self) -> Next {
        Next::of(&self.step.lesson, Some(&self.state()), self.step.number, false)
    }

    /// Whether the card shows a wait.
    fn waits(&self) -> bool {
        self.next() == Next::Wait
    }

    fn state(&self) -> LessonState {
        let foreseen = self.forecast.as_ref().and_then(|forecast| forecast.waiting(self.looked_us));
        LessonState {
            step: self.step.number as u32,
            preparing: !self.has_arrived(),
            failed: if let LessonPhase::Failed { why } = &self.phase { why.clone() } else { String::new() },
            tasks: self.step.tasks.clone(),
            question: self.step.open_question().map(|at| at as u32),
            struck: self.step.struck.clone(),
            busy: self.step.hurries || self.step.replying,
            foresees: !self.step.lesson.is_challenge()
                && self.step.needs_only_time()
                && self.forecast.as_ref().is_none_or(Forecast::goes_on),
            waiting: foreseen.or_else(|| self.step.patience()).filter(|_| !self.step.hurries),
            done: self.has_arrived() && self.step.is_done(),
            held: self.is_held,
            remark: if self.hold.holds_a_reply { WAITS_FOR_ANSWER.into() } else { self.step.remark.clone() },
            late: self.step.late(),
            actions: self.step.actions.count,
            own: self.own,
        }
    }
}

impl Engine {
    /// The world of a lesson. It begins with a step, as if everything before it had been done.
    ///
    /// # Errors
    /// There can be no such world.
    pub fn of_lesson(lesson: Rc<Lesson>, step: usize) -> Result<Engine, String> {
        let mut engine = Engine::of_scenario(&lesson.world)?;
        let then = if step > 0 { LessonPhase::Walking { to: step } } else { LessonPhase::Learning };
        engine.lesson = Some(LessonRun::new(lesson, 0, false, then));
        Ok(engine)
    }

    /// Begins a lesson in this world, if it has the nodes that the lesson means. Gives whether it does.
    pub(super) fn begin_lesson_here(&mut self, lesson: &Rc<Lesson>, step: usize) -> bool {
        let names = |setup: &vitrine_core::sim::Setup| {
            setup.nodes.iter().map(|node| node.name.clone()).collect::<Vec<_>>()
        };
        let fits = names(&lesson.world.setup) == names(self.time.world().setup());
        if fits {
            self.lesson = Some(LessonRun::new(lesson.clone(), step, true, LessonPhase::Learning));
        }
        fits
    }

    /// Opens a lesson: in this world, if it is to be the visitor's own and has the nodes for it, or else in another.
    pub(super) fn open_lesson(&mut self, id: u32, text: &str, step: usize, own: bool) -> Flow {
        let result = match Lesson::parse(text) {
            Ok(lesson) if own && self.begin_lesson_here(&lesson, step) => Ok(()),
            Ok(lesson) => match Engine::of_lesson(lesson, step) {
                Ok(engine) => return Flow::Lesson { id, engine: Box::new(engine) },
                Err(why) => Err(why),
            },
            Err(problem) => Err(problem.to_string()),
        };
        self.answer(id, result.map(|()| vitrine_protocol::Answer::Done));
        self.look_at_lesson();
        Flow::Done
    }

    /// No lesson any more.
    pub fn end_lesson(&mut self) {
        if let Some(run) = self.lesson.take() {
            if run.hold.resumes {
                self.play(true);
            }
            self.out.push(FromWorker::Lesson(None));
        }
    }

    /// Whether a lesson is open in this world.
    pub fn has_lesson(&self) -> bool {
        self.lesson.is_some()
    }

    /// Whether the world of a lesson is being prepared, for which time passes as fast as it can.
    pub(super) fn prepares_lesson(&self) -> bool {
        self.plays() && self.lesson.is_some()
    }

    /// Whether time runs fast for a lesson: it does its steps by itself, skips a wait, or waits for replicas.
    pub fn lesson_walks(&self) -> bool {
        self.lesson.as_ref().is_some_and(|run| {
            matches!(run.phase, LessonPhase::Walking { .. })
                || (run.skips && self.pace.playing)
                || self.lets_replicas_catch_up(run)
        })
    }

    /// After a reload the visitor's cluster serves before its replicas have a link, and a replica that never had one is not elected.
    fn lets_replicas_catch_up(&self, run: &LessonRun) -> bool {
        let world = self.world();
        run.own
            && run.is_preparing()
            && world.is_restored()
            && !self.starting()
            && world.now_us() < world.setup().start_us + CATCH_UP_US
            && Condition::Whole.holds(world).is_err()
    }

    /// Works out when the learner's wait will end, for as long as there is time. Gives whether there is more to do.
    pub fn foresee_lesson(&mut self, has_time: &dyn Fn() -> bool) -> bool {
        let waits = |run: &&mut LessonRun| run.has_arrived() && !run.skips && run.step.needs_only_time();
        let Some(run) = self.lesson.as_mut().filter(waits).filter(|_| self.pace.playing && has_time()) else {
            return false;
        };
        run.forecast.get_or_insert_with(|| Forecast::new(&run.step, &self.time)).go_on(has_time)
    }

    /// The lines that prepare the lesson's world are over.
    pub(super) fn lesson_prepared(&mut self, wrong: Option<&Remark>) {
        let (Some(run), Some(remark)) = (&mut self.lesson, wrong) else { return };
        if let LessonPhase::Preparing { then } = &mut run.phase {
            let number = run.step.lesson.world_lines.get(remark.step).copied().unwrap_or_default();
            **then =
                LessonPhase::Failed { why: format!("Line {number}: `{}`: {}.", remark.line, remark.why) };
        }
    }

    /// What the learner does.
    pub(super) fn learn(&mut self, id: u32, what: &Learn) -> Flow {
        let result = match what {
            Learn::Run { task } => self.press_task(*task as usize),
            Learn::Answer { task, answer } => self.choose(*task as usize, *answer),
            Learn::Next => self.next_step(),
            Learn::Skip => self.skip_wait(),
            Learn::Clicker => {
                self.lesson.iter_mut().for_each(|run| run.journal.page_leads(&self.time));
                Ok(())
            }
            Learn::Rewrite { text } => self.rewrite_lesson(text),
            Learn::Restart { step } => match self.restart_step(*step as usize) {
                Ok(Some(engine)) => return Flow::Lesson { id, engine },
                other => other.map(drop),
            },
        };
        self.answer(id, result.map(|()| vitrine_protocol::Answer::Done));
        self.look_at_lesson();
        Flow::Done
    }

    fn lesson_run(&mut self) -> Result<&mut LessonRun, String> {
        self.lesson
            .as_mut()
            .filter(|lesson| !lesson.is_preparing())
            .ok_or_else(|| "The lesson is not ready yet.".to_owned())
    }

    /// The learner runs a line. Only this lets the code in it run: a link can make a lesson walk through its steps.
    fn press_task(&mut self, at: usize) -> Result<(), String> {
        if let Some(line) = self.lesson_run()?.step.text().tasks.get(at).and_then(Task::line) {
            crate::code::allow_line(&line.command);
        }
        self.run_task(at)
    }

    fn run_task(&mut self, at: usize) -> Result<(), String> {
        let run = self.lesson_run()?;
        if let Some(question) = run.step.open_question().filter(|question| *question < at) {
            return Err(format!("Answer the question first ({}).", question + 1));
        }
        let lesson = run.step.lesson.clone();
        let Some(Task::Line(line)) = lesson.steps[run.step.number].tasks.get(at) else {
            return Err("There is no such line.".into());
        };
        (run.step.pressed, run.hold.at) = (Some(at), None);
        run.step.follows_hint |= line.hinted;
        let before = spot(&self.time);
        let done = match &line.command {
            Command::Say { .. } => self.terminals.console.carry_out(&mut self.time, &line.command).map(drop),
            command => self.line(CLUSTER_TAB, &command.to_string()).map(drop),
        };
        self.take_terminals();
        self.lesson.iter_mut().for_each(|run| run.journal.press(before, at, &line.command, &self.time));
        let step = &mut self.lesson_run()?.step;
        step.pressed = None;
        // A line that is refused counts too: its node may be off already.
        step.mark(at);
        // Somebody who runs a line wants to see what comes of it.
        if !self.pace.playing && self.fast_forward.is_none() {
            self.play(true);
        }
        done
    }

    fn skip_wait(&mut self) -> Result<(), String> {
        let run = self.lesson_run()?;
        run.skips = run.waits();
        if run.skips && self.fast_forward.is_none() {
            self.play(true);
        }
        Ok(())
    }

    fn choose(&mut self, at: usize, answer: u32) -> Result<(), String> {
        let run = self.lesson.as_mut().ok_or("There is no lesson.")?;
        let Some(TaskState::Question { chosen: chosen @ None, .. }) = run.step.tasks.get_mut(at) else {
            return Err("This question is answered already.".into());
        };
        *chosen = Some(answer);
        run.journal.answer(run.step.number, at, answer, &self.time);
        if run.has_arrived() && !run.step.strike_if_wrong(at, self.time.world()) {
            run.hold.at = None;
        }
        Ok(())
    }

    /// The lesson has another text; what is to be done in the present step begins anew.
    fn rewrite_lesson(&mut self, text: &str) -> Result<(), String> {
        let lesson = Lesson::parse(text).map_err(|problem| problem.to_string())?;
        let run = self.lesson.as_mut().ok_or("There is no lesson.")?;
        run.step.number = run.step.number.min(lesson.steps.len() - 1);
        run.begins.resize(lesson.steps.len(), None);
        run.step.lesson = lesson;
        run.journal.rewritten = true;
        if !run.is_preparing() {
            run.begin(run.step.number, &self.time);
        }
        Ok(())
    }

    fn next_step(&mut self) -> Result<(), String> {
        let step = &self.lesson_run()?.step;
        if !step.is_done() || step.is_last() {
            return Err("This step is not done yet.".into());
        }
        if let Some(run) = &mut self.lesson {
            run.begin(run.step.number + 1, &self.time);
        }
        Ok(())
    }

    /// Back to where a step began. Without that past, gives another world that comes there.
    fn restart_step(&mut self, step: usize) -> Result<Option<Box<Engine>>, String> {
        let Some(mut run) = self.lesson.take() else { return Err("There is no lesson.".into()) };
        if step >= run.step.lesson.steps.len() {
            self.lesson = Some(run);
            return Err("There is no such step.".into());
        }
        if step <= run.step.number {
            run.journal.restart(step, &self.time);
        }
        // If the same step fails twice, the cause may lie in an earlier one. Another world has these as the text does them.
        let failed = (step > 0 && step == run.step.number && !run.step.late().is_empty()).then_some(step);
        let fails_again = std::mem::replace(&mut run.retried, failed) == failed && failed.is_some();
        if let Some((branch, place)) = run.begins[step].filter(|_| run.has_arrived() && !fails_again) {
            let gone = self.travel(|time| {
                time.go_to_branch(branch, None)?;
                time.go_to_step(place.step)?;
                // Time goes on from here, and must not play the learner's first try again.
                time.branch_off()
            });
            if gone.is_ok() {
                run.begins[step + 1..].fill(None);
                run.hold = Hold { watched_us: self.now_us(), ..Hold::default() };
                run.begin(step, &self.time);
                self.lesson = Some(run);
                self.play(true);
                return Ok(None);
            }
        }
        let mut engine = Engine::of_lesson(run.step.lesson.clone(), step);
        if let Ok(Engine { lesson: Some(new), .. }) = &mut engine {
            new.journal = run.journal.for_new_world();
        }
        self.lesson = Some(run);
        engine.map(|engine| Some(Box::new(engine)))
    }

    /// Looks at the checks if something may have changed, and tells the page what has.
    pub(super) fn follow_lesson(&mut self) {
        let now_us = self.now_us();
        let due = |lesson: &LessonRun| now_us >= lesson.looked_us + LOOK_US || now_us < lesson.looked_us;
        if self.lesson.as_ref().is_some_and(due) {
            self.look_at_lesson();
        }
    }

    pub fn look_at_lesson(&mut self) {
        let Some(mut run) = self.lesson.take() else { return };
        let ready = !self.plays() && !self.starting() && !self.lets_replicas_catch_up(&run);
        if ready && let LessonPhase::Preparing { then } = run.phase {
            run.phase = *then;
            run.hold.watched_us = self.now_us();
            run.begin(run.step.number, &self.time);
            if self.fast_forward.is_none() {
                self.play(true);
            }
        }
        if !run.is_preparing() {
            run.follow_branch(&self.time);
            run.looked_us = self.now_us();
            run.step.hurries = run.hold.resumes && self.fast_forward.is_some();
            if run.step.hurries {
                run.step.renew_patience(run.looked_us);
            }
            run.step.look(self.time.world());
            run.journal.look(&run.step, &self.time);
        }
        if run.has_arrived() {
            self.hold_time(&mut run);
            self.follow_wait(&mut run);
        } else {
            run.hold.watched_us = self.now_us();
        }
        let state = run.state();
        if run.sent.as_ref() != Some(&state) {
            run.sent = Some(state.clone());
            self.out.push(FromWorker::Lesson(Some(state)));
        }
        self.lesson = Some(run);
        if let (Some(phase), Some(run)) = (self.walk_on(), &mut self.lesson) {
            run.phase = phase;
            self.look_at_lesson();
        }
    }

    /// Does what the text says next, if the lesson walks to a step. Gives the next phase once the walk is over.
    fn walk_on(&mut self) -> Option<LessonPhase> {
        let run = self.lesson.as_ref().filter(|_| self.fast_forward.is_none())?;
        let LessonPhase::Walking { to } = run.phase else { return None };
        let (step, done) = (&run.step, run.step.is_done());
        let failed = |why| LessonPhase::Failed { why };
        if step.number >= to {
            return Some(LessonPhase::Learning);
        }
        if done && step.is_last() {
            return Some(step.wrong_answer().map_or(LessonPhase::Learning, failed));
        }
        if step.awaits_reply(self.now_us()) {
            return None;
        }
        let failure = match step.lesson.next(&LessonState { done, ..run.state() }) {
            Some(Learn::Run { task }) => self.run_task(task as usize).err(),
            Some(Learn::Answer { task, answer }) => self.choose(task as usize, answer).err(),
            Some(Learn::Next) => step.wrong_answer().or_else(|| self.next_step().err()),
            _ => step.late_line(self.now_us()),
        };
        failure.map(failed)
    }

    /// How far the lesson is, if one is open.
    #[cfg(any(test, feature = "testing"))]
    pub fn lesson_state(&self) -> Option<LessonState> {
        self.lesson.as_ref().map(LessonRun::state)
    }

    /// How a lesson ended that was on its way to a step: nothing while it is.
    pub fn lesson_arrived(&self) -> Option<Result<(), String>> {
        match &self.lesson.as_ref()?.phase {
            LessonPhase::Preparing { .. } | LessonPhase::Walking { .. } => None,
            LessonPhase::Learning => Some(Ok(())),
            LessonPhase::Failed { why } => Some(Err(why.clone())),
        }
    }

    /// Drops a forecast that no longer holds. Skipping ends with the wait, or with Pause.
    fn follow_wait(&mut self, run: &mut LessonRun) {
        run.forecast
            .take_if(|forecast| !run.step.needs_only_time() || !forecast.is_valid(&run.step, &self.time));
        if run.skips && self.fast_forward.is_none() {
            run.skips = self.pace.playing && run.waits();
            self.pace.target_us = self.now_us() as f64;
        }
    }
}
