//! Apps: code that a runner answers for. The runner here is a few lines of Rust; those with JavaScript are in the page's tests.

use crate::common::SECOND;
use std::cell::Cell;
use std::rc::Rc;
use vitrine_core::sim::app::{AppState, CODE_LEN_MAX, Runner, Turn};
use vitrine_core::sim::scenario::{Command, Console, line_of, parse_line, quote};
use vitrine_core::sim::{Action, Scenario, Setup, Timeline, World};

/// Its code is `HOST PORT PAUSE_US`. It sends `INCR color` again and again, prints what it hears, and ends with its connection.
#[derive(Default)]
struct Counter {
    answers: Cell<u32>,
    /// While this is set, it has no answer yet.
    is_late: Cell<bool>,
}

impl Runner for Counter {
    fn answer(&self, turn: &Turn<'_>) -> Option<String> {
        if self.is_late.get() {
            return None;
        }
        self.answers.set(self.answers.get() + 1);
        let code: Vec<&str> = turn.code.split_whitespace().collect();
        let input: Vec<&str> = turn.input.splitn(4, ' ').collect();
        assert!(
            turn.inputs().next().unwrap().contains(" start ") && turn.inputs().last() == Some(turn.input)
        );
        Some(match input[1] {
            "start" => format!("connect 1 {} {}\nkeepalive 1 40", code[0], code[1]),
            "connected" | "timer" => r#"send 1 "INCR color\r\n""#.to_owned(),
            "data" => format!("log 2 {}\nwake {}", input[3], code[2]),
            _ => format!("warn 3 {}\nexit", input[3]),
        })
    }
}

const TEN_A_SECOND: &str = "A1 7001 100000\n";

fn act(time: &mut Timeline, line: &str) -> Result<(), String> {
    Console::new().carry_out(time, &parse_line(line).unwrap()).map(drop)
}

/// A formed cluster in which the counter has just been started.
fn started(code: &str) -> (Timeline, Rc<Counter>) {
    let (mut world, runner) = (World::new(Setup::six_nodes(1)).unwrap(), Rc::new(Counter::default()));
    world.run_apps_with(runner.clone());
    world.keep_ledger(true);
    let mut time = Timeline::new(world);
    time.run_until(10 * SECOND);
    act(&mut time, &format!("code shop {}", quote(code.as_bytes()))).unwrap();
    (time, runner)
}

/// The same after two seconds, a kill of A1 and another second.
fn played() -> (Timeline, Rc<Counter>) {
    let (mut time, runner) = started(TEN_A_SECOND);
    time.run_for(2 * SECOND);
    act(&mut time, "kill A1").unwrap();
    time.run_for(SECOND);
    (time, runner)
}

fn printed(world: &World) -> Vec<String> {
    world.app_log("shop").map(|line| line.text.trim().to_owned()).collect()
}

fn state(world: &World) -> AppState {
    world.apps()[0].state.clone()
}

#[test]
fn an_app_talks_to_a_node_in_virtual_time_and_the_ledger_counts_its_writes() {
    let (time, _) = played();
    let counted = (1..=20).map(|n| format!(":{n}"));
    assert_eq!(printed(time.world()), counted.chain(["EOF".to_owned()]).collect::<Vec<_>>());
    assert_eq!(state(time.world()), AppState::Exited);
    let ledger = time.world().ledger_counts().unwrap();
    assert_eq!(ledger.safe + ledger.at_risk + ledger.lost, 20);
}

#[test]
fn hosts_are_found_as_on_a_developers_machine() {
    for (code, first) in [
        ("localhost 7001", ":1"),
        ("127.0.0.1 7001", ":1"),
        ("a1 7001", ":1"),
        ("localhost 6379", "ECONNREFUSED"),
        ("redis.example 7001", "ENOTFOUND"),
        ("10.9.9.9 7001", "EHOSTUNREACH"),
    ] {
        let (mut time, _) = started(&format!("{code} 100000"));
        time.run_for(SECOND);
        assert_eq!(printed(time.world())[0], first, "{code}");
    }
}

#[test]
fn time_stands_still_until_the_runner_answers_and_the_run_is_the_same() {
    let (mut time, runner) = started(TEN_A_SECOND);
    for _ in 0..20 {
        let until_us = time.world().now_us() + SECOND / 10;
        runner.is_late.set(true);
        assert!(!time.run_until_or_events(until_us, u64::MAX).reached);
        let here = time.here();
        assert!(here.at_us < until_us && time.step().is_none());
        time.step_back();
        time.go_to(here.at_us);
        assert_eq!(time.here(), here);
        runner.is_late.set(false);
        time.run_until(until_us);
    }
    act(&mut time, "kill A1").unwrap();
    time.run_for(SECOND);
    assert_eq!(time.world().hash(), played().0.world().hash());
}

#[test]
fn the_past_plays_again_without_the_runner() {
    let (mut time, runner) = played();
    let (hash, end_us, answers) = (time.world().hash(), time.world().now_us(), runner.answers.get());
    time.go_to(10 * SECOND + SECOND / 2);
    assert_eq!((printed(time.world()).len(), state(time.world())), (5, AppState::Running));
    time.run_until(end_us);
    assert_eq!((time.world().hash(), runner.answers.get()), (hash, answers));
}

#[test]
fn a_saved_run_and_its_link_play_where_no_code_runs() {
    let (mut time, _) = played();
    act(&mut time, "start A1").unwrap();
    time.run_for(3 * SECOND);
    act(&mut time, r#"code shop "B1 7002 50000""#).unwrap();
    time.run_for(SECOND);
    let saved = Scenario::of(time.world()).unwrap();
    let text = saved.to_text();
    assert!(text.contains("code shop <<JS sent <<SENT\nA1 7001 100000\nJS\nturn "), "{text}");
    let linked = Scenario::from_link(&saved.to_link().unwrap()).unwrap().scenario;
    for scenario in [Scenario::parse(&text.replace('\n', "\r\n")).unwrap(), linked] {
        assert_eq!(scenario, saved);
        let (world, outcome) = scenario.run(u64::MAX).unwrap();
        assert!(outcome.is_ok(), "{outcome:?}");
        assert_eq!(printed(&world), printed(time.world()));
        assert_eq!(Scenario::of(&world).unwrap(), saved);
    }
}

#[test]
fn without_its_recording_a_run_needs_a_runner_and_says_so() {
    let bare = Scenario::of(played().0.world()).unwrap().without_recordings();
    let text = format!("{}expect code shop ended\n", bare.to_text());
    let (world, outcome) = Scenario::parse(&text).unwrap().run(u64::MAX).unwrap();
    assert_eq!(state(&world), AppState::Silent);
    assert!(outcome.failures[1].why.starts_with("JavaScript cannot run here"), "{outcome:?}");

    let mut player = Scenario::parse(&text).unwrap().play().unwrap();
    player.host_mut().run_apps_with(Rc::new(Counter::default()));
    assert!(player.go_on(u64::MAX) && player.outcome().is_ok(), "{:?}", player.outcome());
}

#[test]
fn a_recording_ends_where_the_run_goes_another_way() {
    let runner = Rc::new(Counter::default());
    let mut player = Scenario::of(played().0.world()).unwrap().play_in(Timeline::new).unwrap();
    let mut world = {
        player.go_on_until(11 * SECOND, u64::MAX);
        player.world().clone()
    };
    world.run_apps_with(runner.clone());
    let mut time = Timeline::new(world);
    time.run_for(SECOND / 2);
    assert_eq!(runner.answers.get(), 0);
    act(&mut time, "cluster> SET color 100").unwrap();
    time.run_for(SECOND / 4);
    assert!(runner.answers.get() > 0 && printed(time.world()).contains(&":101".to_owned()));
}

#[test]
fn a_damaged_recording_ends_the_code_with_a_sentence() {
    let text = Scenario::of(played().0.world()).unwrap().to_text().replacen("wake 100000", "wake soon", 1);
    let (world, _) = Scenario::parse(&text).unwrap().run(u64::MAX).unwrap();
    assert!(matches!(state(&world), AppState::Failed { text, .. } if text.contains("corrupt")));
}

#[test]
fn other_code_goes_through_the_same_faults_in_a_new_run() {
    let (mut time, _) = played();
    let end_us = time.world().now_us();
    let mut again = time.again_with_code("shop", "A1 7001 500000").unwrap();
    assert!(again.go_on(&mut time, u64::MAX));
    assert_eq!((time.branch(), time.world().now_us(), again.left_out()), (1, end_us, 0));
    assert_eq!(printed(time.world()), [":1", ":2", ":3", ":4", "EOF"]);
    time.go_to_branch(0, None).unwrap();
    assert_eq!(printed(time.world()).len(), 21);
    assert!(time.again_with_code("other", "").unwrap_err().contains("Run it first"));
}

#[test]
fn stopped_code_has_no_connection_and_hears_nothing() {
    let (mut time, runner) = started(TEN_A_SECOND);
    time.run_for(SECOND);
    let clients = |time: &Timeline| {
        time.world().peek("A1", &[vec!["CLIENT", "LIST"]]).unwrap()[0].to_string().matches("cmd=incr").count()
    };
    assert_eq!(clients(&time), 1);
    act(&mut time, "code SHOP stop").unwrap();
    let answers = runner.answers.get();
    time.run_for(SECOND);
    assert_eq!((clients(&time), runner.answers.get(), state(time.world())), (0, answers, AppState::Stopped));
    assert_eq!(act(&mut time, "code shop stop").unwrap_err(), "no code named `shop` is running");
}

#[test]
fn code_that_cannot_start_is_refused_with_the_cause() {
    let (mut time, _) = started(TEN_A_SECOND);
    assert!(act(&mut time, "code A1 \"\"").unwrap_err().contains("a host named `A1` already exists"));
    let long = format!("code shop \"{}\"", "x".repeat(CODE_LEN_MAX + 1));
    assert!(act(&mut time, &long).unwrap_err().contains("at most"));
}

#[test]
fn code_that_looks_like_a_word_of_the_language_stays_code() {
    for code in ["stop", "again", "<<JS", "JS\n", " JS \nb\n", "a\r\n", "# a\n\nSENT\n", ""] {
        let start = Action::StartApp { name: "shop".into(), code: code.into(), sent: "turn 0000\n".into() };
        assert_eq!(parse_line(&line_of(&start)).unwrap(), Command::Act(start.clone()));
        let scenario = Scenario::parse(&format!("vitrine 1\n{}", line_of(&start))).unwrap();
        assert_eq!(Scenario::parse(&scenario.to_text()).unwrap(), scenario, "{code:?}");
    }
}

/// The hash of a released run has these lines.
#[test]
fn names_like_the_newer_words_stay_without_quotes() {
    for name in ["code", "again", "sent", "prints", "failed"] {
        assert_eq!(line_of(&Action::StopWorkload { name: name.into() }), format!("workload {name} stop"));
    }
}

#[test]
fn a_dead_host_is_given_up_by_keepalive_when_idle_and_by_retransmission_when_not() {
    for (pause_s, gives_up_s) in [(3_000, 40..41), (2, 900..1_000)] {
        let (mut time, _) = started(&format!("A1 7001 {}", pause_s * SECOND));
        time.run_for(SECOND);
        act(&mut time, "blackout").unwrap();
        let since_us = time.world().now_us();
        time.run_for(1_100 * SECOND);
        let last = time.world().app_log("shop").next_back().unwrap();
        assert_eq!(&*last.text, "ETIMEDOUT");
        assert!(gives_up_s.contains(&((last.at_us - since_us) / SECOND)), "{last:?}");
    }
}

#[test]
fn an_instant_in_the_past_is_reached_although_a_turn_is_due() {
    let (mut time, _) = started(TEN_A_SECOND);
    assert!(time.run_until_or_events(SECOND, u64::MAX).reached);
}
