//! Engine tests without a browser: cluster formation, commands, failover, restore, and jumps in time.

mod begin;
mod code;
mod cover;
mod crowd;
mod drafts;
mod examples;
mod exports;
mod files;
mod gaps;
mod goals;
mod learners;
mod lesson;
mod load;
mod logins;
mod long_run;
mod news;
mod obstacles;
mod older_models;
mod one_liners;
mod pasting;
mod pasting_docker;
mod pending;
mod pod_lessons;
mod pods;
mod rehearsal;
mod sentinel;
mod slot_move;
mod stored_clusters;
mod stored_results;
mod why_versions;
mod written_lessons;

use super::readiness::READY_TIMEOUT_US;
use super::testing::{acknowledged, ask, at_once, bytes, formed, line, pass, printed, run_until, whole};
use super::*;
use crate::testing::told;
use vitrine_core::resp::Value;
use vitrine_core::sim::model::Deployment;
use vitrine_core::sim::setup::Setup;
use vitrine_protocol::model::Phase;
use vitrine_protocol::model::{Belief, Process, SLOTS, TapeItem, TapeMark};
use vitrine_protocol::questions::faults::CheckLines;
use vitrine_protocol::questions::why::{Cause, Fact, Why};
use vitrine_protocol::{INTERRUPT, Reply};

#[test]
fn six_nodes_form_serve_fail_over_and_come_back() {
    let mut engine = formed(1);
    let cluster = engine.state().cluster;
    assert_eq!(cluster.claims.len(), 3);
    assert!(cluster.nodes[..3].iter().all(|n| n.master) && cluster.nodes[3..].iter().all(|n| !n.master));
    assert!((0..6).all(|s| cluster.beliefs.of(s).filter(|b| b.1 == Belief::Ok).count() == 5));

    for (i, key) in ["a", "b", "c", "d", "name"].iter().enumerate() {
        let set = ask(&mut engine, 10 + i as u32, None, &format!("SET {key} v-{key}"));
        assert_eq!(set, Ok(Reply::Status("OK".into())));
    }
    let owner = engine.state().cluster.nodes.iter().filter(|n| n.master).map(|n| n.keys).sum::<u64>();
    assert_eq!(owner, 5);
    engine.handle(ToEngine::Type { tab: 0, line: "2 RPUSH list x".into() });
    run_until(&mut engine, "two more writes", |engine| acknowledged(engine) == 7);

    line(&mut engine, "crash A1").unwrap();
    let mut tape = Vec::new();
    run_until(&mut engine, "promotion", |engine| {
        tape.extend(engine.frame().into_iter().flat_map(|f| f.tape));
        let c = engine.state().cluster;
        c.ok && c.slots_ok == SLOTS && c.nodes[3].master
    });
    // The script may be connected to the host without power, in which case another node is tried.
    assert_eq!(ask(&mut engine, 19, None, "GET a"), Ok(Reply::Bytes(b"v-a".to_vec().into())));
    assert!(ask(&mut engine, 18, Some("A1"), "PING").is_err());
    let marks: Vec<TapeMark> = (tape.iter())
        .filter_map(|item| match item {
            TapeItem::Mark { mark, .. } => Some(*mark),
            TapeItem::Lane { .. } => None,
        })
        .collect();
    for wanted in [TapeMark::Crash, TapeMark::Fail, TapeMark::Ballot, TapeMark::Vote, TapeMark::Up] {
        assert!(marks.contains(&wanted), "{wanted:?} in {marks:?}");
    }

    line(&mut engine, "start A1").unwrap();
    run_until(&mut engine, "A1 is a replica", |engine| {
        let a1 = &engine.state().cluster.nodes[0];
        !a1.master && a1.replica_of == Some(3) && a1.link == vitrine_protocol::model::LinkState::Online
    });
    for key in ["a", "b", "c", "d", "name"] {
        let got = ask(&mut engine, 20, None, &format!("GET {key}"));
        assert_eq!(got, Ok(Reply::Bytes(format!("v-{key}").into_bytes().into())));
    }
}

#[test]
fn a_cluster_can_be_restored_right_after_it_has_formed() {
    let mut engine = formed(2);
    assert_eq!(
        ask(&mut engine, 1, Some("A1"), "CONFIG SET appendfsync always"),
        Ok(Reply::Status("OK".into()))
    );
    assert_eq!(ask(&mut engine, 2, None, "SET b v"), Ok(Reply::Status("OK".into())));
    let images = engine.world().durable_images();
    let cut_us = engine.now_us();
    let wall_us = engine.wall_us();
    let mut again = Engine::restore_as(Deployment::six_nodes(2), 1, &images, wall_us, cut_us).unwrap();
    assert!(again.boot().restored);
    // Both the virtual clock and the nodes' clocks continue where they stopped.
    assert_eq!((again.now_us(), again.wall_us(), again.boot().start_us), (cut_us, wall_us, cut_us));
    while again.starting() && again.now_us() < cut_us + READY_TIMEOUT_US {
        again.advance(&|| 0.0, 1.0);
    }
    let cluster = again.state().cluster;
    assert_eq!(cluster.slots_ok, SLOTS);
    assert!(cluster.nodes[3..].iter().all(|n| !n.master), "{cluster:?}");
    assert_eq!(ask(&mut again, 3, None, "GET b"), Ok(Reply::Bytes(b"v".to_vec().into())));
}

#[test]
fn ready_is_answered_while_time_is_paused() {
    let mut engine = formed(4);
    engine.handle(ToEngine::SetPlaying { id: 0, playing: false });
    engine.take_out();
    engine.handle(ToEngine::Ready { id: 9 });
    let out = engine.take_out();
    assert!(matches!(out[..], [FromWorker::Answer { id: 9, result: Ok(Answer::Time(_)) }]), "{out:?}");
}

#[test]
fn replies_wait_for_the_commit_that_covers_them() {
    let mut engine = formed(3);
    engine.handle(ToEngine::Type { tab: 0, line: "SET k v".into() });
    run_until(&mut engine, "a reply", |engine| engine.holds());
    let said = |out: Vec<FromWorker>| {
        let entries = out.into_iter().filter_map(|m| match m {
            FromWorker::Terminal { entries, .. } => Some(entries),
            _ => None,
        });
        entries.flatten().map(|e| e.text).collect::<Vec<_>>()
    };
    assert!(!said(engine.take_out()).iter().any(|t| t == "OK"));
    engine.release(0);
    assert!(!said(engine.take_out()).iter().any(|t| t == "OK"));
    let later = engine.now_us() + 100_000;
    run_until(&mut engine, "later", |engine| engine.now_us() >= later);
    engine.release(engine.now_us());
    assert!(said(engine.take_out()).iter().any(|t| t == "OK"));
}

#[test]
fn a_command_without_a_node_goes_to_no_removed_one() {
    let mut engine = formed(1);
    line(&mut engine, "remove-node A1").unwrap();
    let before_us = engine.now_us();
    assert!(ask(&mut engine, 1, None, "PING").is_ok());
    assert!(engine.now_us() < before_us + 900_000, "it waited for A1");
}

#[test]
fn queries_do_not_change_the_run() {
    let mut looked = formed(5);
    let mut other = formed(5);
    for engine in [&mut looked, &mut other] {
        assert_eq!(ask(engine, 1, Some("A1"), "SET b v"), Ok(Reply::Status("OK".into())));
    }
    let lines = [vec!["GET", "b"], vec!["SET", "b", "other"], vec!["GET", "b"]];
    let bulk = |text: &str| Value::Bulk(text.as_bytes().to_vec());
    let wanted = vec![bulk("v"), Value::Status(b"OK".to_vec()), bulk("other")];
    assert_eq!(looked.world().peek("A1", &lines), Ok(wanted));
    for engine in [&mut looked, &mut other] {
        pass(engine, 2_000_000);
    }
    assert_eq!(looked.world().hash(), other.world().hash());
    line(&mut looked, "kill A1").unwrap();
    assert!(looked.world().peek("A1", &lines).is_err());
}

#[test]
fn a_command_is_shown_with_its_result_in_any_tab() {
    let mut engine = formed(6);
    engine.handle(ToEngine::Type { tab: 2, line: ":pause B1 for 2s".into() });
    let text = printed(&mut engine);
    assert!(text.contains(&":pause B1 for 2s".to_owned()), "{text:?}");
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Paused);
    let wrong = line(&mut engine, "paus B1").unwrap_err();
    assert_eq!(wrong, "there is no command `paus`; did you mean `pause`? `:help` lists all commands");
    let why = line(&mut engine, "pause B1 for 5").unwrap_err();
    assert!(
        why.starts_with("`5` is not valid here; expected a time") && why.contains("`:help pause`"),
        "{why}"
    );
    assert!(printed(&mut engine).iter().any(|t| t == &wrong));
    pass(&mut engine, 3_000_000);
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Up);
    // A redis-cli line appears in its node's tab.
    assert_eq!(line(&mut engine, "A2> PING"), Ok(Answer::Text(String::new())));
    let mut said = Vec::new();
    run_until(&mut engine, "the reply", |engine| {
        said.extend(printed(engine));
        said.iter().any(|t| t == "PONG")
    });
    let completion =
        at_once(&mut engine, ToEngine::Complete { id: 77, tab: 0, line: ":crash A".into(), cursor: 8 });
    let Ok(Answer::Completion(completion)) = completion else { panic!("{completion:?}") };
    assert_eq!(completion.start, 7);
    let names: Vec<&str> = completion.candidates.iter().map(|c| c.text.as_str()).collect();
    assert_eq!(names, ["A1", "A2"]);
    // After a node's name, the rest is completed as a redis-cli line.
    for head in [":each> ", ":A1> ", ":say A1 ", ":again "] {
        let typed = format!("{head}CLUSTER FO");
        let cursor = typed.len();
        let found = at_once(&mut engine, ToEngine::Complete { id: 77, tab: 0, line: typed, cursor });
        let Ok(Answer::Completion(found)) = found else { panic!("{found:?}") };
        assert_eq!((found.start, found.candidates[0].text.as_str()), (head.len() + 8, "FORGET"), "{head}");
    }
}

#[test]
fn the_past_replays_identically_and_acting_there_starts_a_branch() {
    let mut engine = formed(8);
    engine.frame();
    pass(&mut engine, 1_000_000);
    let before_us = engine.now_us();
    let before = engine.world().hash();
    // Jumping to an instant includes all actions at that instant.
    pass(&mut engine, 1_000);
    line(&mut engine, "crash A1").unwrap();
    pass(&mut engine, 10_000_000);
    let end_us = engine.now_us();
    let end = engine.world().hash();
    assert!(engine.state().cluster.nodes[3].master, "A2 was elected");
    line(&mut engine, &format!("goto {before_us}us")).unwrap();
    assert_eq!((engine.now_us(), engine.world().hash()), (before_us, before));
    let frame = engine.frame().expect("everything changed");
    let time = frame.time.expect("it is told where it is");
    assert!(frame.tape_reset && !frame.playing);
    assert_eq!((time.run, time.end_us), (0, Some(end_us)));
    let c = frame.cluster.expect("the cluster of that instant");
    assert!(c.nodes[0].master && c.nodes[0].process == Process::Up && !c.nodes[3].master);

    // Recorded actions are replayed as time passes.
    pass(&mut engine, end_us - before_us);
    assert_eq!(engine.world().hash(), end);
    assert!(!engine.in_the_past());
    line(&mut engine, "back 3").unwrap();
    assert!(engine.in_the_past());
    line(&mut engine, "live").unwrap();
    assert_eq!((engine.now_us(), engine.world().hash()), (end_us, end));

    // A new branch.
    line(&mut engine, &format!("goto {before_us}us")).unwrap();
    line(&mut engine, "crash B1").unwrap();
    let time = engine.frame().and_then(|f| f.time).expect("there is another run");
    assert_eq!((time.run, time.end_us, time.runs.len()), (1, None, 2));
    assert_eq!(time.runs[1].from, Some((0, before_us)));
    pass(&mut engine, 10_000_000);
    assert!(engine.state().cluster.nodes[0].master, "A1 never crashed in this run");
    // The earlier connection does not exist there, so a new one is opened.
    assert_eq!(ask(&mut engine, 3, Some("A1"), "PING"), Ok(Reply::Status("PONG".into())));
    line(&mut engine, "branch 0").unwrap();
    assert_eq!(engine.world().hash(), end);
    assert!(line(&mut engine, "branch 9").is_err());
}

#[test]
fn time_runs_to_the_next_event_of_a_kind_and_back_to_the_last() {
    let mut engine = formed(9);
    line(&mut engine, "crash A1").unwrap();
    let go = |engine: &mut Engine, text: &str| {
        line(engine, text).unwrap();
        while engine.advance(&|| 0.0, 1.0) {}
        printed(engine).join("\n")
    };
    let said = go(&mut engine, "next fail");
    assert!(said.contains("A1"), "{said}");
    let fail_us = engine.now_us();
    let said = go(&mut engine, "next role");
    assert!(said.contains("A2"), "{said}");
    let role_us = engine.now_us();
    assert!(role_us > fail_us && !engine.pace.playing);
    // Other nodes marked it FAIL a little later than the first.
    let said = go(&mut engine, "last fail");
    assert!(said.contains("A1"), "{said}");
    assert!((fail_us..role_us).contains(&engine.now_us()));
    assert!(engine.in_the_past());
}

#[test]
fn goto_before_start_is_refused() {
    let mut setup = Setup::six_nodes(10);
    setup.start_us = 40_000_000;
    let mut engine = Engine::with(World::new(setup).unwrap(), 10, false);
    pass(&mut engine, 2_000_000);
    let now = engine.now_us();
    let why = line(&mut engine, "goto 39s").unwrap_err();
    assert!(why.contains("00:40") && !engine.in_the_past(), "{why}");
    assert_eq!(engine.now_us(), now);
    line(&mut engine, "goto 40s").unwrap();
    assert_eq!(engine.now_us(), 40_000_000);
}

#[test]
fn a_jump_in_time_fails_pending_commands() {
    let mut engine = formed(10);
    pass(&mut engine, 1_000_000);
    engine.handle(ToEngine::Command { id: 5, node: Some("A1".into()), args: bytes("BLPOP {b}none 0") });
    pass(&mut engine, 100_000);
    engine.take_out();
    engine.handle(ToEngine::Line { id: 77, line: "goto 1s".into() });
    let answers: Vec<_> = engine.take_out().into_iter().collect();
    let told = answers.iter().any(|m| matches!(m, FromWorker::Answer { id: 5, result: Err(_) }));
    assert!(told, "{answers:?}");
    // Back at the end of the run, the same target gets a new connection.
    line(&mut engine, "live").unwrap();
    assert_eq!(ask(&mut engine, 6, Some("A1"), "PING"), Ok(Reply::Status("PONG".into())));
}

#[test]
fn a_time_command_can_run_without_output() {
    let mut engine = formed(11);
    pass(&mut engine, 500_000);
    let now_us = engine.now_us();
    let hash = engine.world().hash();
    let step = engine.time.here().step;
    line(&mut engine, "step").unwrap();
    printed(&mut engine);
    let quiet =
        |engine: &mut Engine, line: &str| at_once(engine, ToEngine::SilentLine { id: 77, line: line.into() });
    quiet(&mut engine, "back").unwrap();
    assert_eq!((engine.world().hash(), engine.time.here().step), (hash, step));
    quiet(&mut engine, &format!("goto {}us", now_us - 300_000)).unwrap();
    assert_eq!(engine.now_us(), now_us - 300_000);
    quiet(&mut engine, "live").unwrap();
    assert!(!engine.in_the_past());
    assert_eq!(printed(&mut engine), Vec::<String>::new());
    assert!(quiet(&mut engine, "crash A1").is_err(), "what changes the world is shown");
    assert_eq!(engine.state().cluster.nodes[0].process, Process::Up);
}

#[test]
fn a_resent_timeline_is_in_order_while_a_master_is_partitioned() {
    let mut engine = formed(15);
    engine.frame();
    pass(&mut engine, 1_000_000);
    let wall_us = engine.now_us();
    line(&mut engine, "partition A1 | A2 B1 B2 C1 C2").unwrap();
    pass(&mut engine, 2_000_000);
    engine.frame();
    line(&mut engine, "back").unwrap();
    let tape = engine.frame().expect("everything changed").tape;
    let lane: Vec<(u64, vitrine_protocol::model::LaneState)> = (tape.iter())
        .filter_map(|item| match item {
            TapeItem::Lane { node: 0, at_us, state } => Some((*at_us, *state)),
            _ => None,
        })
        .collect();
    assert!(lane.is_sorted_by_key(|l| l.0), "{lane:?}");
    assert_eq!(lane.last(), Some(&(wall_us, vitrine_protocol::model::LaneState::CutOff)));
    let before = lane[..lane.len() - 1].iter().any(|l| l.1 == vitrine_protocol::model::LaneState::CutOff);
    assert!(!before, "{lane:?}");
}

#[test]
fn again_is_rejected_without_an_earlier_fault() {
    let mut engine = formed(13);
    pass(&mut engine, 500_000);
    engine.handle(ToEngine::SetPlaying { id: 0, playing: true });
    let why = whole(&mut engine, "again CONFIG SET appendfsync always").unwrap_err();
    assert!(why.contains("There is no fault"), "{why}");
    assert!(!engine.in_the_past());
    assert!(engine.pace.playing, "what is refused changes nothing");
}

#[test]
fn why_explains_a_nodes_state_and_its_causes() {
    let mut engine = formed(14);
    line(&mut engine, "crash A1").unwrap();
    pass(&mut engine, 20_000_000);
    let mut tape = Vec::new();
    tape.extend(engine.frame().into_iter().flat_map(|f| f.tape));
    let at = |mark: TapeMark| {
        let found = tape.iter().find_map(|item| match item {
            TapeItem::Mark { node, at_us, mark: is, .. } if *is == mark => Some((node.unwrap(), *at_us)),
            _ => None,
        });
        found.unwrap_or_else(|| panic!("{mark:?} in {tape:?}"))
    };
    let up = at(TapeMark::Up);
    let fail = at(TapeMark::Fail);
    let vote = at(TapeMark::Vote);
    let names: Vec<String> = engine.state().cluster.nodes.iter().map(|n| n.name.clone()).collect();
    let hash = engine.world().hash();
    let mut ask = |fact: Fact, node: &str, at_us: Option<u64>| {
        told(&mut engine, Why { fact, node: node.to_owned(), at_us }).map(|because| because.causes)
    };
    let lost_power = |causes: &[Cause]| {
        causes
            .iter()
            .any(|cause| cause.depth > 0 && cause.text.contains("A1") && cause.text.contains("power"))
    };
    let now = ask(Fact::Role, "A2", None).unwrap();
    assert_eq!(now[0].depth, 0);
    assert!(lost_power(&now), "{now:#?}");
    let then = ask(Fact::Role, "A2", Some(up.1)).unwrap();
    assert!(lost_power(&then), "{then:#?}");
    assert_eq!(then[0].at_us, up.1);
    let failed = ask(Fact::Failing, "A1", Some(fail.1)).unwrap();
    assert!(failed[0].text.contains("FAIL"), "{failed:#?}");
    let voted = ask(Fact::Vote, &names[usize::from(vote.0)], Some(vote.1)).unwrap();
    assert!(voted[0].text.contains("vote"), "{voted:#?}");
    assert!(ask(Fact::Process, "A1", None).unwrap()[0].text.contains("lost power"));
    assert_eq!(ask(Fact::Failing, "B2", None), Ok(Vec::new()));
    assert_eq!(engine.world().hash(), hash);
}

#[test]
fn commands_run_in_sequence_and_wait_for_expectations() {
    let mut engine = formed(12);
    let restart =
        |n: &str| format!("restart {n}\nexpect process {n} ended within 120s\nexpect whole within 120s");
    line(&mut engine, &format!("{}\n{}", restart("C2"), restart("B2"))).unwrap();
    let starts =
        |engine: &Engine| -> Vec<u32> { engine.world().view().nodes.iter().map(|n| n.starts).collect() };
    let nodes = starts(&engine);
    let place = |engine: &Engine, name: &str| {
        engine.world().view().nodes.iter().position(|n| n.name == name).unwrap()
    };
    let b = place(&engine, "B2");
    let c = place(&engine, "C2");
    run_until(&mut engine, "the second is restarted", |engine| starts(engine)[b] > nodes[b]);
    assert!(starts(&engine)[c] > nodes[c], "the first one comes first");
    run_until(&mut engine, "it is whole", |engine| {
        printed(engine).iter().filter(|t| *t == "Passed.").count() > 0 && engine.state().cluster.ok
    });
    // Healing everything cancels the waiting commands.
    line(&mut engine, "expect process A1 killed within 60s\nkill B1").unwrap();
    line(&mut engine, "heal").unwrap();
    line(&mut engine, "kill A1").unwrap();
    pass(&mut engine, 1_000_000);
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Up);
    // A failed expectation is reported, and the commands after it do not run.
    line(&mut engine, "expect process C1 killed within 1s\nkill B1").unwrap();
    let mut said = Vec::new();
    run_until(&mut engine, "it is said", |engine| {
        said.extend(printed(engine));
        said.iter().any(|t| t.ends_with("1 more line was skipped"))
    });
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Up);
}

#[test]
fn active_faults_list_their_expiry_and_undo_command() {
    let mut engine = formed(13);
    line(&mut engine, "disk-slow A1 10x for 20s").unwrap();
    line(&mut engine, "cut A1 B1").unwrap();
    let now = engine.now_us();
    let faults = engine.state().cluster.faults;
    assert_eq!((faults[0].until_us, faults[0].nodes.as_slice()), (Some(now + 20_000_000), &[0][..]));
    assert_eq!((faults[1].until_us, faults[1].nodes.as_slice()), (None, &[0, 1][..]));
    assert!(faults[0].text.contains("is 10 times slower"), "{faults:?}");
    let undo = faults[0].undo.clone();
    line(&mut engine, &undo).unwrap();
    let faults = engine.state().cluster.faults;
    assert_eq!(faults.len(), 1);
    // A process that exited by itself is not a fault, but is listed with the command that starts it.
    line(&mut engine, &faults[0].undo.clone()).unwrap();
    line(&mut engine, "A1> SHUTDOWN NOW").unwrap();
    run_until(&mut engine, "A1 ends", |engine| engine.state().cluster.nodes[0].process == Process::Stopped);
    let faults = engine.state().cluster.faults;
    assert_eq!((faults[0].text.as_str(), faults[0].undo.as_str()), ("A1 is down", "start A1"));
    line(&mut engine, "start A1").unwrap();
    assert!(engine.state().cluster.faults.is_empty());
}

#[test]
fn a_command_can_be_validated_without_running_it() {
    let mut engine = formed(14);
    let hash = engine.world().hash();
    let judge = |engine: &mut Engine, text: &str| told(engine, CheckLines(text.into()));
    assert_eq!(judge(&mut engine, "crash A1\ncrash B1"), Ok(()));
    let why = judge(&mut engine, "latency A1 B1 forty").unwrap_err();
    assert!(why.contains("`forty` is not valid"), "{why}");
    let why = judge(&mut engine, "resume A1").unwrap_err();
    assert!(!why.is_empty());
    assert_eq!(engine.world().hash(), hash, "judging changes nothing");
}

/// Returns the output sent to a tab since the last call.
fn shown(engine: &mut Engine, tab: u16) -> String {
    engine.release(u64::MAX);
    let mut text = String::new();
    for message in engine.take_out() {
        if let FromWorker::Terminal { tab: of, entries, .. } = message
            && of == tab
        {
            entries.iter().for_each(|e| text += &format!("{}{}\n", e.prompt, e.text));
        }
    }
    text
}

fn shows(engine: &mut Engine, tab: u16, what: &str) -> String {
    let mut text = String::new();
    run_until(engine, what, |engine| {
        text += &shown(engine, tab);
        text.contains(what)
    });
    text
}

fn type_into(engine: &mut Engine, tab: u16, line: &str) {
    engine.handle(ToEngine::Type { tab, line: line.into() });
}

/// Runs a script's command on a node. Returns what the cluster's tab shows meanwhile and shortly after.
fn watched(engine: &mut Engine, node: &str, line: &str) -> String {
    engine.handle(ToEngine::Command { id: 1, node: Some(node.into()), args: bytes(line) });
    let until = engine.now_us() + 100_000;
    let mut text = String::new();
    run_until(engine, line, |engine| {
        text += &shown(engine, 0);
        engine.now_us() >= until
    });
    text
}

#[test]
fn pasted_lines_run_in_their_order_and_wait_for_nothing_else() {
    let mut engine = formed(6);
    // `foo` is in a slot of C1's.
    type_into(&mut engine, 0, "SET foo 1\n:pause C1 for 1s\n\n:nonsense\nGET foo\n");
    let text = shows(&mut engine, 0, "No answer from");
    let at = |what: &str| text.find(what).unwrap_or_else(|| panic!("{what}: {text}"));
    assert!(at("SET foo 1") < at("OK\n") && at("OK\n") < at(":pause C1"), "{text}");
    assert!(at(":pause C1") < at(":nonsense") && at(":nonsense") < at("GET foo"), "{text}");
    // A typed line does not wait for another line's reply, nor does the first line of a paste.
    type_into(&mut engine, 1, "BLPOP b 0");
    pass(&mut engine, 100_000);
    type_into(&mut engine, 1, ":pause B1");
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Paused);
    type_into(&mut engine, 1, ":resume B1\nGET b\n:pause B1\n");
    pass(&mut engine, 100_000);
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Up);
    type_into(&mut engine, 1, INTERRUPT);
    pass(&mut engine, 100_000);
    assert_eq!(engine.state().cluster.nodes[1].process, Process::Paused);
    // No reply arrives while time is paused, so a time command does not wait for one.
    type_into(&mut engine, 1, ":stop\nGET b\n:play\n");
    assert!(engine.pace.playing);
}

#[test]
fn each_shows_all_nodes_in_one_order_until_it_is_interrupted() {
    let mut engine = formed(5);
    type_into(&mut engine, 0, ":each> MONITOR");
    let mut text = String::new();
    run_until(&mut engine, "all six", |engine| {
        text += &shown(engine, 0);
        ["A1", "B1", "C1", "A2", "B2", "C2"].iter().all(|n| text.contains(&format!("{n}> OK")))
    });
    let first = watched(&mut engine, "A1", "ECHO first");
    assert!(first.contains("A1> ") && first.contains("\"ECHO\" \"first\""), "{first}");
    assert!(watched(&mut engine, "B2", "ECHO second").contains("\"ECHO\" \"second\""));
    type_into(&mut engine, 0, INTERRUPT);
    assert!(shown(&mut engine, 0).contains("^C"));
    assert_eq!(watched(&mut engine, "A1", "ECHO third"), "", "nothing more comes");
    type_into(&mut engine, 1, "PING");
    shows(&mut engine, 1, "PONG");
}

#[test]
fn a_write_is_reported_at_risk_until_it_is_safe() {
    let mut engine = formed(6);
    let risk = |engine: &mut Engine| {
        engine.handle(ToEngine::Risk { id: 9, tab: 0 });
        let mut answers = engine.take_out().into_iter().filter_map(|m| match m {
            FromWorker::Answer { id: 9, result: Ok(Answer::Text(text)) } => Some(text),
            _ => None,
        });
        answers.next_back().unwrap()
    };
    assert_eq!(risk(&mut engine), "");
    engine.handle(ToEngine::Line { id: 1, line: "cut C1 C2".into() });
    type_into(&mut engine, 0, "SET foo bar");
    shows(&mut engine, 0, "OK");
    assert_eq!(risk(&mut engine), "at risk, only on C1");
    type_into(&mut engine, 0, "GET foo");
    shows(&mut engine, 0, "\"bar\"");
    assert_eq!(risk(&mut engine), "", "the last line was no write");
}

#[test]
fn a_panel_gets_its_commands_result_with_the_reply() {
    let mut engine = formed(7);
    let edit = |engine: &mut Engine, line: &str| {
        engine.handle(ToEngine::Edit { id: 8, line: line.into() });
        let mut answer = None;
        run_until(engine, line, |engine| {
            answer = engine.take_out().into_iter().find_map(|m| match m {
                FromWorker::Answer { id: 8, result } => Some(result),
                _ => None,
            });
            answer.is_some()
        });
        answer.unwrap()
    };
    assert_eq!(edit(&mut engine, "A1> CONFIG SET maxmemory 100mb"), Ok(Answer::Done));
    let why = edit(&mut engine, "A1> CONFIG SET maxmemory lots").unwrap_err();
    assert!(why.starts_with("(error) ERR CONFIG SET failed"), "{why}");
    // The reply to an earlier line in that terminal must not be mistaken for its own.
    type_into(&mut engine, 1, "GET");
    assert_eq!(edit(&mut engine, "A1> PING"), Ok(Answer::Done));
    assert!(edit(&mut engine, "D1> PING").unwrap_err().contains("D1"));
    engine.handle(ToEngine::Line { id: 1, line: "crash A1".into() });
    let why = edit(&mut engine, "A1> PING").unwrap_err();
    assert!(why.contains("10.0.0.1:7001"), "{why}");
    // `each>` skips a node that is down, and one node's error is not hidden by the others' success.
    assert_eq!(edit(&mut engine, "each> CONFIG SET maxmemory 100mb"), Ok(Answer::Done));
    assert_eq!(edit(&mut engine, "C2> ACL SETUSER default -config"), Ok(Answer::Done));
    let why = edit(&mut engine, "each> CONFIG SET maxmemory 200mb").unwrap_err();
    assert!(why.starts_with("C2: (error) NOPERM"), "{why}");
    // A command whose reply never arrives, because of a jump in time, fails.
    engine.handle(ToEngine::Edit { id: 8, line: "B1> PING".into() });
    engine.handle(ToEngine::Line { id: 2, line: "back".into() });
    let told = |m: FromWorker| matches!(m, FromWorker::Answer { id: 8, result: Err(why) } if why == INTERRUPTED_BY_SEEK);
    assert!(engine.take_out().into_iter().any(told));
}
