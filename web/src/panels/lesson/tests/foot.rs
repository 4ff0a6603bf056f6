//! Tests that the card's footer always offers a next action, and that following it completes the lesson.

use crate::panels::lesson::following::{Following, following};
use crate::panels::lesson::spoken::{hints, news};
use crate::state::tools::Tool;
use std::rc::Rc;
use vitrine_core::sim::model::Deployment;
use vitrine_protocol::lesson::course::groups;
use vitrine_protocol::lesson::next::Next;
use vitrine_protocol::lesson::obstacles::obstacles;
use vitrine_protocol::lesson::text::{Lesson, Task};
use vitrine_protocol::lesson::{Learn, LessonState};
use vitrine_protocol::{FromWorker, ToEngine};
use vitrine_session::engine::testing::{formed, pass, printed};
use vitrine_session::engine::{Engine, Flow};
use vitrine_session::memory::Memory;
use vitrine_session::testing::{lessons, sample_of_lessons};

const WELCOME: &str = include_str!("../../../../../static/lessons/welcome.md");

/// A simulated learner.
pub(super) struct Learner {
    lesson: Rc<Lesson>,
    pub engine: Engine,
    hint: bool,
    state: Option<LessonState>,
    /// What a screen reader has said.
    heard: Vec<String>,
}

impl Learner {
    pub fn new(text: &str, step: usize) -> Learner {
        let lesson = Lesson::parse(text).unwrap();
        let engine = Engine::of_lesson(lesson.clone(), step).unwrap();
        let mut learner = Learner { lesson, engine, hint: false, state: None, heard: Vec::new() };
        assert_eq!(learner.next(), Next::Preparing);
        while learner.next() == Next::Preparing {
            learner.engine.advance_in_background();
        }
        learner
    }

    /// A lesson of one step on one server.
    pub fn of_lines(lines: &str) -> Learner {
        Learner::new(
            &format!("# T\n\n```vitrine\nvitrine 1\nnodes A1\n```\n\n## S\n\n```vitrine\n{lines}\n```\n"),
            0,
        )
    }

    pub fn next(&mut self) -> Next {
        let state = self.engine.lesson_state().unwrap();
        self.heard.extend(news(&self.lesson, self.state.as_ref(), &state));
        let step = state.step as usize;
        Next::of(&self.lesson, Some(self.state.insert(state)), step, self.hint)
    }

    pub fn state(&self) -> LessonState {
        self.engine.lesson_state().unwrap()
    }

    /// Clicks the footer and returns its next action. Answers are tried from last to first.
    pub fn press(&mut self) -> Next {
        let state = self.state();
        let what = match self.next() {
            Next::Run(task) => Learn::Run { task: task as u32 },
            Next::Answer(task) => {
                let Task::Question(question) = &self.lesson.steps[state.step as usize].tasks[task] else {
                    panic!()
                };
                let answer = (0..question.answers.len() as u32)
                    .filter(|answer| !state.struck.contains(answer))
                    .max_by_key(|answer| question.answers[*answer as usize].written);
                Learn::Answer { task: task as u32, answer: answer.expect("an answer is left") }
            }
            Next::Wait => Learn::Skip,
            Next::Continue(_) => Learn::Continue,
            Next::Step => Learn::Next,
            Next::Stuck(_) => Learn::Restart { step: state.step },
            Next::Solve(_) if !self.hint => {
                assert!(Tool::of_lesson(&self.lesson, &state).is_some());
                self.hint = true;
                return self.next();
            }
            other => return other,
        };

        self.engine.take_out();
        if let Flow::Lesson { engine, .. } = self.engine.handle(ToEngine::Learn { id: 5, what }) {
            self.engine = *engine;
            while self.next() == Next::Preparing {
                self.engine.advance_in_background();
            }
        }
        let refused = self
            .engine
            .take_out()
            .into_iter()
            .any(|said| matches!(said, FromWorker::Answer { id: 5, result: Err(_) }));
        assert!(!refused, "{}: {state:?}", self.lesson.title);

        while self.engine.lesson_runs_fast() || self.engine.is_fast_forwarding() {
            self.engine.advance_in_background();
        }
        self.engine.update_lesson();
        self.next()
    }

    /// Waits for `ms` milliseconds.
    pub fn read(&mut self, ms: u64) {
        let until_us = self.engine.now_us() + ms * 1000;
        while self.engine.is_playing() && self.engine.now_us() < until_us {
            // A frame at a time, as the clock lets it pass.
            self.engine.set_target_us(until_us.min(self.engine.now_us() + 20_000));
            self.engine.advance_in_background();
        }
        self.engine.update_lesson();
    }

    fn foresee(&mut self) {
        self.engine.poll_forecast(&|| true);
        self.engine.update_lesson();
    }
}

#[test]
fn pressing_only_the_foot_gets_through_every_lesson() {
    let mut wrong = Vec::new();
    for (name, text) in sample_of_lessons() {
        let mut learner = Learner::new(&text, 0);
        for _ in 0..100 {
            learner.read(500);
            let next = learner.next();
            let state = learner.state();
            let found =
                obstacles(&learner.lesson, state.step as usize, &Memory::cluster(learner.engine.world()));
            wrong
                .extend(found.iter().map(|obstacle| format!("{name}: warns of its own doing: {obstacle:?}")));
            let step = &learner.lesson.steps[state.step as usize];
            let is_last = state.step as usize + 1 >= learner.lesson.required_steps();
            let is_goal =
                learner.lesson.is_challenge() || !step.goals().is_empty() || (is_last && step.is_challenge());
            let lacks_a_way = matches!(next, Next::Solve(_)) && !is_goal;
            if lacks_a_way || matches!(next, Next::Stuck(_) | Next::End) {
                break;
            }
            learner.press();
        }
        if learner.next() != Next::End {
            wrong.push(format!("{name}: {:?} {:?}", learner.next(), learner.state()));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn the_story_is_spoken_and_needs_no_tool_before_its_goal() {
    let mut learner = Learner::new(WELCOME, 0);
    for _ in 0..20 {
        if matches!(learner.next(), Next::Solve(_)) {
            break;
        }
        assert_eq!(Tool::of_lesson(&learner.lesson, &learner.state()), None);
        learner.press();
    }
    assert_eq!(
        learner.heard.join(" "),
        "Step 1 of 5: Write a key. This tab runs a cluster of six Redis-compatible servers. They are a reimplementation, not Redis itself. \
         Write a key, cut power to the server that stores it, and read the key again. This takes two minutes. \
         Send SET to the cluster. Your client is redirected to the server that is responsible for the key. \
         OK. The cluster has your key. The arrow in the diagram shows where the command went. Next: Find its master. \
         Step 2 of 5: Find its master. The keys are split across three shards, A, B and C: the three arcs of the ring. Follow your command's arrow. \
         Which server stored color? Wrong: C1. Try another answer. Wrong: B1. Try another answer. \
         Correct: A1. color belongs to shard A, and A1 is that shard's master: it accepts the writes. A2 is A1's replica: it keeps a copy of the data. \
         Next: Cut power to the master. \
         Step 3 of 5: Cut power to the master. The other masters will detect the failure and elect the replica as the new master. \
         This is called a failover. It takes about ten seconds, and the timeline records each event. \
         Commands with a colon, such as :crash A1, control the simulator. They are not Redis commands. \
         A majority of masters agree that A1 has failed. A2 won the election. Next: Read your key. \
         Step 4 of 5: Read your key. \"blue\". Your key survived. Next: Your turn: bring A1 back. \
         Step 5 of 5: Your turn: bring A1 back. A2 has no replica, so shard A would not survive another failure. \
         Start A1 again: click it in the diagram, or use the simulator command :start with its name. \
         Your goal: A1 is running, shard A has a replica again."
    );

    learner.engine.type_line(0, ":start A1").unwrap();
    learner.read(15_000);
    assert_eq!(learner.next(), Next::End);
    assert_eq!(learner.heard.last().unwrap(), "The lesson is done.");
}

#[test]
fn a_wait_ends_when_it_was_foreseen_and_skip_stops_there() {
    let mut learner = Learner::new(WELCOME, 2);
    assert_eq!(learner.press(), Next::Wait);
    let hash = learner.engine.world().hash();
    learner.foresee();
    assert_eq!(learner.engine.world().hash(), hash, "only a copy runs ahead");
    let waiting = learner.state().waiting.unwrap();
    assert!(waiting.foreseen);
    learner.engine.play(false);
    assert_eq!(learner.press(), Next::Step);
    assert!(learner.engine.now_us().abs_diff(waiting.until_us) <= 110_000, "{waiting:?}");
    assert!(learner.engine.is_playing());
    assert_eq!(Next::of(&learner.lesson, Some(&learner.state()), 0, false), Next::Read(1));
    assert_eq!(Next::of(&learner.lesson, Some(&learner.state()), 3, false), Next::Read(2));
}

#[test]
fn a_check_that_cannot_hold_offers_to_start_again() {
    for check in ["keys A1 7 within 2s", "keys A1 7", "reply never"] {
        let mut learner = Learner::of_lines(&format!("A1> SET a 1\nexpect {check}"));
        learner.read(3000);
        assert_eq!(learner.next(), Next::Run(0), "a slow reader is not late");
        assert_eq!(
            [learner.press(), learner.press(), learner.press()],
            [Next::Wait, Next::Stuck(1), Next::Run(0)],
            "{check}"
        );
    }
}

#[test]
fn a_check_that_has_to_last_is_not_late_meanwhile() {
    let mut learner = Learner::of_lines("A1> SET a 1\nexpect keys A1 1 within 1s for 5s");
    assert_eq!([learner.press(), learner.press()], [Next::Wait, Next::End]);
}

#[test]
fn a_lesson_that_could_not_be_prepared_has_a_next_thing() {
    let mut learner =
        Learner::new(&WELCOME.replace("expect value color blue", "expect keys A1 7 within 1s"), 2);
    assert!(!learner.state().failed.is_empty());
    assert_eq!([learner.next(), learner.press()], [Next::Stuck(1), Next::Run(0)]);
}

#[test]
fn every_lesson_but_the_last_of_a_path_or_the_list_leads_to_another() {
    let course = groups(include_str!("../../../../../static/lessons/README.md")).unwrap();
    let last = [&course[0], &course[1], course.last().unwrap()].map(|it| &it.entries.last().unwrap().name);
    for (name, text) in lessons() {
        let next = following(&Lesson::parse(&text).unwrap(), Some(&name), &course);
        assert_eq!(next.is_none(), last.contains(&&name), "{name}");
    }
    let released = include_str!("../../../../../tests/stored/b17a129/lessons/welcome.md");
    let linked = following(&Lesson::parse(released).unwrap(), Some("../mine/first"), &[]);
    assert_eq!(linked, Some(("../mine/keys".into(), "Keys and values".into())));
}

#[test]
fn only_the_welcome_lesson_offers_both_paths() {
    let course = groups(include_str!("../../../../../static/lessons/README.md")).unwrap();
    let after = |name, course| Following::of(&Lesson::parse(WELCOME).unwrap(), Some(name), course);
    for name in ["welcome", "welcome.de"] {
        let Following { lesson, other_path, .. } = after(name, &course);
        assert_eq!([lesson.unwrap().0, other_path.unwrap().0], ["need-a-cluster", "keys"]);
    }
    assert_eq!(after("slots", &course).other_path, None);
    assert_eq!(after("welcome", &course[1..]).other_path, None, "a list with one path has no choice");
}

#[test]
fn a_step_that_only_waits_does_not_ask_for_a_command() {
    let mut learner = Learner::of_lines(
        "A1> SET a 1 EX 5\nexpect ok\n```\n\n## W\n\n```vitrine\nexpect keys A1 0 within 9s",
    );
    assert_eq!([(); 4].map(|()| learner.press()), [Next::Wait, Next::Step, Next::Wait, Next::End]);
}

#[test]
fn a_step_that_leaves_its_rest_to_the_learner_offers_the_hint() {
    let text = "# T\n\n```vitrine\nvitrine 1\nnodes A1\n```\n\n## S\n\n```vitrine\nA1> SET a 1\nexpect keys A1 2\n```\n\n\
                > Hint: one more.\n>\n> ```vitrine\n> A1> SET b 1\n> ```\n";
    let mut learner = Learner::new(text, 0);
    learner.press();
    learner.read(500);
    learner.foresee();
    assert_eq!([learner.next(), learner.press()], [Next::Solve(1), Next::Run(2)]);
}

#[test]
fn a_blocked_command_does_not_hold_up_another_terminal() {
    let mut learner = Learner::of_lines("A1> BLPOP q 5\ncluster> RPUSH q x\nexpect ok");
    learner.press();
    learner.read(1500);
    assert_eq!(learner.next(), Next::Run(1));
}

#[test]
fn what_was_typed_in_an_earlier_step_does_not_trap_the_story() {
    for (typed, restarts) in [("set color red", 0), ("del color", 2)] {
        let mut learner = Learner::new(WELCOME, 2);
        learner.engine.type_line(0, typed).unwrap();
        learner.read(500);
        let offered = [(); 19].map(|()| learner.press());
        assert_eq!(offered.last(), Some(&Next::End), "{typed}");
        assert_eq!(offered.iter().filter(|next| matches!(next, Next::Stuck(_))).count(), restarts, "{typed}");
    }
}

#[test]
fn a_fault_that_is_typed_without_its_colon_gets_a_hint() {
    let mut engine = Learner::of_lines("crash A1").engine;
    for (typed, hinted) in [("crash A1", true), ("shutdown A1", false), ("nonsense", false)] {
        engine.type_line(0, typed).unwrap();
        pass(&mut engine, 100_000);
        assert_eq!(printed(&mut engine).concat().contains(&format!("Type :{typed}")), hinted, "{typed}");
    }
}

#[test]
fn a_challenge_names_its_whole_goal_and_says_when_it_is_lost() {
    let mut learner = Learner::new(include_str!("../../../../../static/lessons/no-lost-write.md"), 0);
    assert_eq!(
        learner.heard.last().unwrap(),
        "Your goal: A1 has no power, all slots are served, nothing is lost, no client waited too long, no write was rejected, every write got a reply."
    );
    assert_eq!(hints(&learner.lesson.steps[0]), ["Let the replica take over while A1 is still running."]);
    learner.engine.type_line(0, ":crash A1").unwrap();
    learner.read(12_000);
    assert_eq!(learner.next(), Next::Stuck(2));
    assert!(learner.heard.last().unwrap().contains("lost"), "{:?}", learner.heard);
}

/// A replica that has had no link since its start does not stand for election.
#[test]
fn the_welcome_goes_on_at_once_after_a_reload() {
    let before = formed(2);
    let images = before.world().durable_images();
    let mut learner = Learner::new(WELCOME, 0);
    learner.engine =
        Engine::restore_as(Deployment::six_nodes(2), 1, &images, before.wall_us(), before.now_us()).unwrap();
    learner.engine.handle(ToEngine::Lesson { id: 1, text: WELCOME.into(), step: 2, own: true });
    while learner.next() == Next::Preparing {
        learner.engine.advance_in_background();
    }
    assert_eq!([learner.press(), learner.press()], [Next::Wait, Next::Step]);
}
