//! The course as a learner at the page meets it: how long waits take, where elections stop, and which
//! solutions fail.

use crate::engine::Engine;
use crate::engine::lesson::trial::{Strategy, Trial};
use crate::engine::testing::printed;
use crate::testing::{lessons, text_of};
use std::rc::Rc;
use vitrine_core::sim::language::{Command, parse_line};
use vitrine_protocol::ToEngine;
use vitrine_protocol::lesson::next::Next;
use vitrine_protocol::lesson::text::{Lesson, LessonStep, Task};
use vitrine_protocol::lesson::{Learn, LessonState, TaskState};

const FRAME_MS: u32 = 20;

/// A learner whose page draws frames on a simulated wall clock.
struct Learner {
    lesson: Rc<Lesson>,
    engine: Engine,
    wall_ms: u32,
}

impl Learner {
    fn at(text: &str, step: usize) -> Learner {
        let lesson = Lesson::parse(text).unwrap();
        let mut engine = Engine::of_lesson(lesson.clone(), step).unwrap();
        while engine.lesson_setup_result().is_none() {
            engine.advance_in_background();
        }
        assert_eq!(engine.lesson_setup_result(), Some(Ok(())));
        Learner { lesson, engine, wall_ms: 0 }
    }

    fn state(&self) -> LessonState {
        self.engine.lesson_state().unwrap()
    }

    fn next(&self) -> Next {
        let state = self.state();
        Next::of(&self.lesson, Some(&state), state.step as usize, false)
    }

    fn watch(&mut self, ms: u32) {
        for _ in 0..ms / FRAME_MS {
            self.wall_ms += FRAME_MS;
            let wall_ms = f64::from(self.wall_ms);
            self.engine.advance(&|| wall_ms, 1.0);
            self.engine.update_lesson();
        }
    }

    fn learn(&mut self, what: Learn) {
        self.engine.handle(ToEngine::Learn { id: 1, what });
    }

    /// Follows the text without skipping a wait, up to a stop or the end of the step.
    fn proceed(&mut self) -> Next {
        loop {
            if self.next() != Next::Wait {
                self.learn(self.lesson.next(&self.state()).expect("the step is not stuck"));
            }
            self.watch(FRAME_MS);
            if let next @ (Next::Continue(_) | Next::Step | Next::End) = self.next() {
                return next;
            }
            assert!(self.wall_ms < 300_000, "{:?}", self.state());
        }
    }

    fn sees(&self, condition: &str) -> bool {
        let Ok(Command::Expect(expect)) = parse_line(&format!("expect {condition}")) else {
            panic!("{condition}")
        };
        expect.what.holds(self.engine.world()).is_ok()
    }
}

#[test]
fn a_long_wait_takes_a_few_seconds_and_then_time_is_normal() {
    for (name, step, virtual_s) in [
        ("need-a-cluster", 0, 20),
        ("forget-one", 1, 90),
        ("save-on-replica", 2, 30),
        ("sentinel-slow", 0, 10),
    ] {
        let mut learner = Learner::at(&text_of(name), step);
        let start_us = learner.engine.now_us();
        assert_eq!(learner.proceed(), Next::Step);
        let end_us = learner.engine.now_us();
        assert!(end_us - start_us >= virtual_s * 1_000_000, "{name}");
        assert!((2000..7500).contains(&learner.wall_ms), "{name}: {} ms", learner.wall_ms);

        learner.watch(1000);
        assert!(learner.engine.now_us() <= end_us + 1_050_000, "{name}");
    }
}

#[test]
fn a_wait_keeps_the_speed_that_the_learner_chose() {
    let mut learner = Learner::at(&text_of("need-a-cluster"), 0);
    learner.engine.set_speed(0.5);
    learner.proceed();
    assert!(learner.wall_ms >= 40_000, "{}", learner.wall_ms);
}

#[test]
fn an_election_pauses_before_each_next_phase() {
    let mut learner = Learner::at(&text_of("failover"), 1);
    for stop in 0..3 {
        assert_eq!(learner.proceed(), Next::Continue(stop));
        let now_us = learner.engine.now_us();
        learner.watch(5000);
        assert_eq!(learner.engine.now_us(), now_us);

        let others = ["B1", "C1", "A2", "B2", "C2"];
        assert_eq!(others.iter().any(|node| learner.sees(&format!("sees {node} A1 fail"))), stop > 0);
        assert_eq!(learner.sees("log A2 \"*Starting a failover election*\""), stop == 2);
        assert!(learner.sees("role A2 replica"));
    }
    assert_eq!(learner.proceed(), Next::Step);

    learner.learn(Learn::Restart { step: 1 });
    learner.watch(FRAME_MS);
    assert_eq!(learner.proceed(), Next::Continue(0));
}

#[test]
fn a_stop_ends_skipping_allows_commands_and_yields_to_play() {
    let mut learner = Learner::at(&text_of("failover"), 1);
    learner.proceed();
    learner.learn(Learn::Continue);
    learner.learn(Learn::Skip);
    learner.watch(FRAME_MS);
    assert_eq!(learner.next(), Next::Continue(1));

    learner.engine.type_line(2, "PING").unwrap();
    learner.watch(2000);
    assert!(printed(&mut learner.engine).concat().contains("PONG"));
    assert_eq!(learner.next(), Next::Continue(1));

    learner.engine.play(true);
    learner.watch(2 * FRAME_MS);
    assert_eq!(learner.next(), Next::Wait);
}

#[test]
fn every_stop_of_the_course_is_shown() {
    let mut wrong = Vec::new();
    for (name, text) in lessons() {
        let lesson = Lesson::parse(&text).unwrap();
        for (at, step) in lesson.steps.iter().enumerate().filter(|(_, step)| !step.stops.is_empty()) {
            let mut learner = Learner::at(&text, at);
            let mut shown = Vec::new();
            while let Next::Continue(stop) = learner.proceed() {
                shown.push(stop);
            }
            if shown != Vec::from_iter(0..step.stops.len()) {
                wrong.push(format!("{name}.md:{}: {shown:?}", step.line));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_stop_that_never_comes_is_reported() {
    let text = text_of("failover").replace("stop at candidate", "stop at leader");
    let mut trial = Trial::new(Lesson::parse(&text).unwrap(), vec![Strategy::Pace(0)]);
    assert!(trial.poll(&|| true));
    let findings: String = trial.findings.iter().map(ToString::to_string).collect();
    assert!(findings.contains("ends without reaching its stop"), "{findings}");
}

/// `paces.rs` evaluates these conditions for fast and slow learners.
#[test]
fn every_prediction_has_a_condition() {
    // These ask about a reply that is outdated by the end of the step, so the check after it decides.
    let decided_by_reply = ["Read during a failover", "Change the port"];

    for (name, text) in lessons() {
        for step in &Lesson::parse(&text).unwrap().steps {
            for (at, task) in step.tasks.iter().enumerate() {
                let Task::Question(question) = task else { continue };
                let is_checked = if decided_by_reply.contains(&step.title.as_str()) {
                    (at..step.tasks.len()).any(|line| step.is_judged(line))
                } else {
                    question.answers.iter().any(|answer| answer.right && answer.proof.is_some())
                };
                assert!(is_checked || !step.is_prediction(at), "{name}.md:{}", question.line);
            }
        }
    }
}

/// No condition can count the losses of one step.
#[test]
fn a_fenced_master_acknowledges_writes_for_a_few_seconds() {
    let mut learner = Learner::at(&text_of("sentinel-split"), 3);
    let before = learner.engine.world().ledger_counts().unwrap().lost;
    assert_eq!(learner.proceed(), Next::End);

    // The office writes 20 times a second.
    let lost = learner.engine.world().ledger_counts().unwrap().lost - before;
    assert!((20..100).contains(&lost), "{lost}");
}

/// Types each solution in a file of the corpus into the step that `find_step` selects for its heading, and lets time
/// pass. Fails with the solutions that `is_as_expected` rejects.
fn try_solutions(
    file: &str,
    find_step: fn(&LessonStep, &str) -> bool,
    is_as_expected: fn(&LessonStep, &LessonState, &str) -> bool,
) {
    let path = format!("{}/../../../tests/corpus/{file}", env!("CARGO_MANIFEST_DIR"));
    let cases = std::fs::read_to_string(path).unwrap();
    let mut wrong = Vec::new();
    for case in vitrine_launch::sample(cases.split("\n\n").skip(1), 10) {
        let (heading, lines) = case.split_once('\n').unwrap();
        let (name, words) = heading.split_once(": ").unwrap();
        let text = text_of(name);
        let lesson = Lesson::parse(&text).unwrap();
        // A lesson with several challenges names one by its title.
        let titled = lesson.steps.iter().position(|step| step.title == words);
        let at =
            titled.or_else(|| lesson.steps.iter().rposition(|step| find_step(step, words))).expect(heading);

        let mut learner = Learner::at(&text, at);
        for line in lines.lines().chain(["run for 20s"]) {
            learner.engine.play(true);
            learner.engine.type_line(0, &format!(":{line}")).unwrap();
            learner.watch(500);
        }

        let state = learner.state();
        if !is_as_expected(&lesson.steps[at], &state, words) {
            wrong.push(format!("{case}\n    {:?}\n    {:?}", state.tasks, state.feedback));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn a_wrong_solution_does_not_reach_a_goal() {
    try_solutions(
        "wrong-solutions.txt",
        |step, label| (0..step.tasks.len()).any(|task| step.check_words(task) == label),
        |step, state, label| {
            // A goal with `for` is open while any other one fails, so a later goal counts only if it has feedback.
            let first_open = state.tasks.iter().position(TaskState::is_open);
            let mut failed = first_open.into_iter().chain(state.feedback.iter().map(|(task, _)| *task));
            !state.done && failed.any(|task| step.check_words(task) == label)
        },
    );
}

#[test]
fn an_unusual_right_solution_passes() {
    try_solutions(
        "right-solutions.txt",
        |step, _| step.is_challenge() && !step.optional,
        |_, state, _| !state.tasks.contains(&TaskState::Check(false)),
    );
}
