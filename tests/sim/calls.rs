//! What each call went through: of apps, terminals and workloads.

use crate::common::{SECOND, say};
use std::rc::Rc;
use vitrine_core::sim::app::{Runner, Turn};
use vitrine_core::sim::calls::{AttemptOutcome, CALLS_MAX, Ending, Report, Tally, Waits};
use vitrine_core::sim::ledger::CauseKind;
use vitrine_core::sim::scenario::{Command, Console, parse_line, quote};
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::workload::FOLLOWED_PER_SECOND;
use vitrine_core::sim::{Action, Scenario, Target, World};

/// Its code is a list of turns, parted by `--`. Each begins with a line that the input has to contain, and goes on with the answer. Other
/// inputs get no answer.
struct Scripted;

impl Runner for Scripted {
    fn answer(&self, turn: &Turn<'_>) -> Option<String> {
        let mut turns =
            turn.code.split("--").filter_map(|turn| turn.trim_start().split_once('\n')).peekable();
        let answers = turn.inputs().map(|input| turns.next_if(|(awaited, _)| input.contains(awaited)));
        Some(answers.last()?.map_or("", |(_, answer)| answer).to_owned())
    }
}

/// A cluster in which A1 serves the key `color` and A2 follows it. Nothing is written to disks.
fn cluster() -> World {
    let head = "vitrine 1\ncluster shards 3 replicas 1 timeout 2s\nconf all add \"appendonly no\"\n\
                conf all add \"repl-diskless-sync-delay 0\"\nformed\n";
    let mut world = World::new(Scenario::parse(head).unwrap().setup).unwrap();
    world.run_apps_with(Rc::new(Scripted));
    world.keep_ledger(true);
    world.run_for(3 * SECOND);
    world
}

/// Lets time pass, and asks the runner before each turn of an app.
fn run(world: &mut World, for_us: u64) {
    let until_us = world.now_us() + for_us;
    while !world.waits_for_app() && world.run_until_or_events(until_us, 1).events > 0 {}
}

fn act(world: &mut World, line: &str) {
    Console::new().carry_out(world, &parse_line(line).unwrap()).unwrap();
}

/// Starts a script, in which `$A2` stands for the name and the port of a node.
fn start(world: &mut World, script: &str) {
    let with_port = |script: String, node: &NodeEntry| {
        script.replace(&format!("${}", node.name), &format!("{} {}", node.name, node.port))
    };
    let script = world.node_entries().iter().fold(script.to_owned(), with_port);
    act(world, &format!("code shop {}", quote(script.as_bytes())));
}

fn report<'a>(world: &'a World, name: &str) -> Report<'a> {
    let caller = world.callers().into_iter().find(|caller| caller.name.starts_with(name)).unwrap();
    world.calls(caller.client).unwrap()
}

/// The steps of a call, without those in the library's queue.
fn steps(report: &Report<'_>, number: u64) -> Vec<(Waits, String, AttemptOutcome)> {
    let steps = report.steps(report.call(number).unwrap()).into_iter();
    steps
        .filter(|step| step.waits != Waits::Library)
        .map(|step| (step.waits, step.node, step.outcome))
        .collect()
}

fn answered(node: &str, reply: &str) -> (Waits, String, AttemptOutcome) {
    (Waits::Reply, node.to_owned(), AttemptOutcome::Answered(reply.to_owned()))
}

fn holds(world: &World, line: &str) -> Result<(), String> {
    let Command::Expect(expect) = parse_line(line).unwrap() else { panic!("{line}") };
    assert!(expect.what.needs_ledger());
    expect.what.holds(world)
}

#[test]
fn a_call_is_followed_through_a_redirection_and_the_librarys_own_commands_are_no_calls() {
    let mut world = cluster();
    start(
        &mut world,
        r#"start
        call 1 7 incr color
        connect 1 $B1
        -- connected 1
        send 1 "PING\r\n*2\r\n$4\r\nINCR"
        send 1 "\r\n$5\r\ncolor\r\n"
        -- MOVED
        connect 2 A1 7001
        -- connected 2
        send 2 "INCR color\r\n"
        -- data 2
        done 1 "1""#,
    );
    run(&mut world, SECOND);
    let calls = report(&world, "shop");
    let call = calls.call(1).unwrap();
    assert_eq!((call.text(), call.line, call.writes()), ("INCR color", 7, true));
    let connects = |node: &str| (Waits::Connection, node.to_owned(), AttemptOutcome::Passed);
    let moved = (Waits::Reply, "B1".to_owned(), AttemptOutcome::Moved("A1".into()));
    assert_eq!(steps(&calls, 1), [connects("B1"), moved, connects("A1"), answered("A1", "1")]);
    let longest_us = call.took_us(0);
    assert_eq!(calls.tally(), Tally { calls: 1, answered: 1, redirected: 1, longest_us, ..Tally::default() });
    assert_eq!(holds(&world, "expect calls shop redirected 0"), Err("the count is 1, of 1 calls".into()));
}

/// It sends INCR, gives the connection up after a second, and sends it again.
const RESENDS: &str = r#"start
    connect 1 A1 7001
    -- connected 1
    wake 100000
    -- timer
    call 1 3 INCR color
    send 1 "INCR color\r\n"
    wake 1000000
    -- timer
    close 1
    connect 2 A1 7001
    -- connected 2
    send 2 "INCR color\r\n"
    -- data 2
    done 1 "2""#;

#[test]
fn a_write_that_is_sent_again_is_carried_out_twice_also_after_its_connection_was_closed() {
    for fault in ["latency A1 shop forward 2s for 1s", "pause A1 for 1500ms"] {
        let mut world = cluster();
        start(&mut world, RESENDS);
        run(&mut world, SECOND / 20);
        act(&mut world, fault);
        run(&mut world, 5 * SECOND);
        for line in ["twice 1", "retried 1", "answered 1", "lost 0", "longest at-least 1s"] {
            assert_eq!(holds(&world, &format!("expect calls shop {line}")), Ok(()), "{fault}: {line}");
        }
        let calls = report(&world, "shop");
        assert_eq!(steps(&calls, 1)[0], (Waits::Reply, "A1".into(), AttemptOutcome::GivenUp));
    }
}

#[test]
fn a_write_that_never_arrived_is_carried_out_once_and_counts_begin_anew_with_the_code() {
    let mut world = cluster();
    start(&mut world, RESENDS);
    run(&mut world, SECOND / 20);
    act(&mut world, "crash A1 for 500ms");
    run(&mut world, SECOND / 2);
    assert_eq!(holds(&world, "expect calls shop longest at-least 400ms"), Ok(()), "a call that waits counts");
    run(&mut world, 3 * SECOND);
    assert_eq!(holds(&world, "expect calls shop retried 1"), Ok(()));
    assert_eq!(holds(&world, "expect calls shop retried 0"), Err("the count is 1, of 1 calls".into()));
    assert_eq!(holds(&world, "expect calls shop twice 1"), Err("the count is 0, of 1 calls".into()));
    start(&mut world, "nothing\n");
    assert_eq!(report(&world, "shop").tally(), Tally::default());
    assert_eq!(
        holds(&world, "expect calls till failed 0"),
        Err("there is no code or workload named `till`".into())
    );
}

#[test]
fn pipelines_transactions_and_messages_get_their_own_replies_in_both_protocols() {
    for hello in ["HELLO 2", "HELLO 3"] {
        let mut world = cluster();
        let script = r#"start
            connect 1 A1 7001
            connect 2 A1 7001
            -- connected 2
            wake 1000
            -- timer
            call 1 1 SUBSCRIBE a b
            send 2 "HELLO\r\nSUBSCRIBE a b\r\n"
            wake 10000
            -- timer
            call 2 2 INCR color
            call 3 2 INCR color
            call 4 3 MULTI
            call 5 3 GET color
            call 6 3 INCR color
            call 7 3 EXEC
            call 8 4 PUBLISH a news
            send 1 "HELLO\r\nINCR color\r\nINCR color\r\nMULTI\r\nGET color\r\nINCR color\r\nEXEC\r\nPUBLISH a news\r\n"
            wake 50
            -- timer
            wake 150
            -- timer
            call 9 5 PING
            send 2 "PING\r\n""#;
        start(&mut world, &script.replace("HELLO", hello));
        run(&mut world, SECOND);
        let calls = report(&world, "shop");
        let pong = if hello == "HELLO 2" { "[pong, ]" } else { "PONG" };
        let replies = ["[subscribe, b, 2]", "1", "2", "OK", "2", "3", "[2, 3]", "1", pong];
        for (number, reply) in (1..).zip(replies) {
            assert_eq!(steps(&calls, number), [answered("A1", reply)], "{hello}");
        }
        let wrote: Vec<u64> =
            calls.calls().filter(|call| calls.fate(call).is_some()).map(|call| call.number).collect();
        assert_eq!(wrote, [2, 3, 6]);
    }
}

#[test]
fn a_call_that_has_timed_out_in_the_queue_is_still_known_when_it_is_sent() {
    let mut world = cluster();
    start(
        &mut world,
        r#"start
        connect 1 A1 7001
        call 1 1 INCR color
        fail 1 "Error: Command timed out"
        call 2 1 INCR color
        -- connected
        send 1 "INCR color\r\nINCR color\r\n""#,
    );
    run(&mut world, SECOND);
    let calls = report(&world, "shop");
    assert_eq!(
        [1, 2].map(|number| steps(&calls, number).pop().unwrap()),
        [answered("A1", "1"), answered("A1", "2")]
    );
    assert!(calls.call(1).unwrap().has_failed() && calls.fate(calls.call(1).unwrap()).is_some());
}

#[test]
fn a_write_that_the_code_repeats_after_an_error_is_carried_out_twice_if_both_arrive() {
    for (first, twice) in [(r#"send 1 "INCR color\r\n""#, 1), ("", 0)] {
        let mut world = cluster();
        let script = format!(
            r#"start
            connect 1 A1 7001
            -- connected
            call 1 4 INCR color
            {first}
            fail 1 "Error: Command timed out"
            wake 1000
            -- timer
            call 2 4 INCR color
            send 1 "INCR color\r\n"
            -- data
            done 2 "2"
            call 3 4 INCR color
            send 1 "INCR color\r\n""#
        );
        start(&mut world, &script);
        run(&mut world, SECOND);
        assert_eq!(holds(&world, &format!("expect calls shop twice {twice}")), Ok(()));
    }
}

#[test]
fn a_read_is_stale_if_its_node_lacks_a_confirmed_write_and_that_write_is_lost_with_its_master() {
    let mut world = cluster();
    start(
        &mut world,
        r#"start
        connect 1 A1 7001
        connect 2 $A2
        wake 10000
        -- timer
        send 2 "READONLY\r\n"
        call 1 1 INCR color
        send 1 "INCR color\r\n"
        wake 100000
        -- timer
        call 2 2 GET color
        send 2 "GET color\r\n"
        wake 900000
        -- timer
        call 3 1 INCR color
        send 1 "INCR color\r\n"
        wake 100000
        -- timer
        call 4 2 GET color
        call 5 2 GET {color}other
        send 2 "GET color\r\nGET {color}other\r\n""#,
    );
    run(&mut world, SECOND / 2);
    act(&mut world, "cut A1 A2");
    run(&mut world, SECOND);
    let calls = report(&world, "shop");
    assert_eq!(calls.calls().filter(|call| call.is_stale()).map(|call| call.number).collect::<Vec<_>>(), [4]);
    let stale = calls.stale(calls.call(4).unwrap()).unwrap();
    assert_eq!((&*stale.read_on, &*stale.written_on, stale.writes, stale.call), ("A2", "A1", 1, Some(3)));
    assert!((99_000..100_000).contains(&stale.age_us), "{stale:?}");
    assert!(holds(&world, "expect calls shop stale 0").unwrap_err().starts_with("the count is 1, of"));
    assert_eq!(holds(&world, "expect calls shop lost 0"), Ok(()));
    act(&mut world, "crash A1");
    run(&mut world, 6 * SECOND);
    let calls = report(&world, "shop");
    assert_eq!(
        calls.calls().filter(|call| calls.is_lost(call)).map(|call| call.number).collect::<Vec<_>>(),
        [3]
    );
    assert_eq!((calls.tally().lost, world.ledger_counts().unwrap().lost), (1, 1));
    assert_eq!(calls.fate(calls.call(3).unwrap()).unwrap().1.unwrap().kind, CauseKind::AsyncReplication);
}

#[test]
fn a_terminal_has_calls_and_only_the_latest_and_those_in_trouble_are_kept() {
    let mut world = cluster();
    let terminal = world.terminal(Target::Cluster).unwrap();
    assert_eq!(world.callers(), []);
    say(&mut world, terminal, "SET a 1");
    act(&mut world, "kill C1");
    world.run_for(SECOND / 10);
    say(&mut world, terminal, "INCR a");
    say(&mut world, terminal, &format!("{CALLS_MAX} PING"));
    let calls = report(&world, "terminal");
    assert_eq!((calls.tally().calls, calls.tally().failed), (CALLS_MAX as u64 + 2, 1));
    assert_eq!((calls.calls().count(), calls.call(1).is_none()), (CALLS_MAX + 1, true));
    assert!(
        matches!(&calls.call(2).unwrap().end, Some((_, Ending::Failed(error))) if error.contains("refused"))
    );
    assert_eq!(steps(&calls, 2)[0], (Waits::Connection, "C1".into(), AttemptOutcome::NoListener));
}

#[test]
fn a_call_that_was_interrupted_does_not_get_the_next_command_like_it() {
    let mut world = cluster();
    let terminal = world.terminal(Target::Node("A1".into())).unwrap();
    world.type_line(terminal, "BLPOP color 1").unwrap();
    world.run_for(SECOND / 2);
    world.act(Action::Interrupt { terminal }).unwrap();
    say(&mut world, terminal, "BLPOP color 1");
    let calls = report(&world, "terminal");
    assert_eq!(steps(&calls, 2).pop(), Some(answered("A1", "nil")));
    assert!(matches!(calls.call(1).unwrap().end, Some((_, Ending::Stopped))));
    assert!(calls.call(2).unwrap().waits_by_design());
}

/// A workload loses the writes that A1 takes while it is cut off from its replica.
fn through_a_failover(rate: u64, ledger: bool) -> World {
    let mut world = cluster();
    world.keep_ledger(ledger);
    act(&mut world, &format!("workload app clients 4 rate {rate} keys 30"));
    world.run_for(SECOND);
    act(&mut world, "cut A1 A2");
    world.run_for(SECOND);
    act(&mut world, "crash A1");
    world.run_for(6 * SECOND);
    act(&mut world, "workload app stop");
    world.run_for(3 * SECOND);
    world
}

#[test]
fn a_slow_workload_is_followed_in_full_and_its_counts_are_those_of_its_meter_and_the_ledger() {
    let world = through_a_failover(40, true);
    let (calls, run) = (report(&world, "app"), world.workload_stats("app").unwrap().run);
    let (tally, lost) = (calls.tally(), world.ledger_counts().unwrap().lost);
    assert!(lost > 0 && tally.failed > 0 && tally.retried > 0, "{tally:?}");
    assert_eq!((tally.skipped, tally.answered, tally.failed), (0, run.ok, run.errors + run.unknown));
    assert_eq!((tally.lost, calls.calls().filter(|call| calls.is_lost(call)).count() as u64), (lost, lost));
    assert_eq!(world.hash(), through_a_failover(40, false).hash());
}

#[test]
fn of_a_busy_workload_a_sample_is_followed_and_all_lost_writes_are_counted() {
    let world = through_a_failover(3000, true);
    let (tally, run) = (report(&world, "app").tally(), world.workload_stats("app").unwrap().run);
    assert!(tally.calls < 2 * 11 * FOLLOWED_PER_SECOND && tally.failed > 0, "{tally:?}");
    assert!(tally.answered + tally.skipped >= run.ok && tally.skipped > 3000, "{tally:?}");
    assert_eq!(tally.lost, world.ledger_counts().unwrap().lost);
    assert!(tally.lost > 100, "{tally:?}");
}
