use super::tests::*;
use crate::engine::Engine;
use crate::engine::testing::line;
use crate::storage::records::Stored;
use vitrine_core::version::Version;
use vitrine_protocol::example_scripts::{EMPTY, EXAMPLES, Example};
use vitrine_protocol::script::*;

const RELOAD: &str = "The page is reloaded: all nodes lose power, and start again";

fn stored(engine: &mut Engine) -> Stored {
    let script = engine.take_script_update(true).parts.into_iter().map(|(_, part)| part).collect();
    Stored { meta: engine.meta(), images: engine.world().durable_images(), script, ..Stored::default() }
}

fn opened(stored: &Stored) -> Engine {
    let mut engine = Engine::of_stored(stored).unwrap();
    wait_ms(&mut engine, 1000);
    engine
}

fn reloaded(engine: &mut Engine) -> Engine {
    opened(&stored(engine))
}

/// Reruns the script without a change. Returns how many steps have a new result.
fn rerun(engine: &mut Engine) -> u64 {
    let settings = view(engine).settings;
    send(engine, Request::Edit(Edit::Settings(settings))).unwrap();
    view(engine).comparison.unwrap().changed_steps
}

fn last(engine: &mut Engine) -> String {
    transcript(engine).pop().unwrap()
}

#[test]
fn a_reload_keeps_the_steps_and_adds_a_power_loss() {
    let mut engine = single(&[":terminal A1 as web", "web> SET saved 1", ":run for 3s"]);
    type_lines(&mut engine, &["CONFIG SET appendonly no", "SET unsaved 1"]);
    send(&mut engine, Request::SetTitle("Is it saved?".into())).unwrap();
    let mut expected = transcript(&mut engine);

    let mut engine = reloaded(&mut engine);
    type_lines(&mut engine, &["web> EXISTS saved", "EXISTS unsaved"]);
    expected.extend([RELOAD, "EXISTS saved → (integer) 1", "EXISTS unsaved → (integer) 0"].map(String::from));
    assert_eq!(transcript(&mut engine), expected);
    assert_eq!((view(&mut engine).title.as_str(), view(&mut engine).has_files), ("Is it saved?", false));
    assert!(engine.meta().describe().starts_with("“Is it saved?”, 1"));

    let can_be_shown =
        |engine: &mut Engine| rows(engine).iter().filter(|row| row.result_us.is_some()).count();
    assert_eq!(can_be_shown(&mut engine), 2);
    assert_eq!(rerun(&mut engine), 0, "{:?}", transcript(&mut engine));
    assert_eq!(can_be_shown(&mut engine), expected.len());
    assert!(!engine.take_keeps_stored_cluster(), "the script has everything that its files had");

    delete(&mut engine, RELOAD);
    assert_eq!(last(&mut engine), "EXISTS unsaved → (integer) 1");
}

#[test]
fn a_rerun_of_a_reload_ends_the_faults_and_the_load() {
    let mut engine =
        cluster(&["SET {color}:a 1", ":workload shop", ":run for 3s", ":crash B1", ":kill C2", ":cut A1 A2"]);
    let mut engine = reloaded(&mut engine);
    wait_ms(&mut engine, 3000);
    type_lines(&mut engine, &["GET {color}:a", ":cut B1 B2", ":heal"]);
    let before = transcript(&mut engine);

    assert_eq!(rerun(&mut engine), 0, "{:?}", transcript(&mut engine));
    assert_eq!(transcript(&mut engine), before);
    assert!(engine.world().faults().is_empty() && !engine.world().is_under_load());
    assert!(engine.world().nodes().all(|node| node.is_some()));
}

#[test]
fn a_rerun_of_a_reload_makes_a_sentinel_client_forget_its_database() {
    let mut engine = Engine::open("vitrine 2\nseed 5\nsentinels S1 S2 S3 of mymaster quorum 2\n").unwrap();
    wait_ms(&mut engine, 15_000);
    type_lines(&mut engine, &["SELECT 1", "SET k 1", "SAVE", ":run for 3s"]);
    let mut engine = reloaded(&mut engine);
    wait_ms(&mut engine, 3000);
    type_lines(&mut engine, &["GET k", "SELECT 1", "GET k"]);
    let before = transcript(&mut engine);
    assert_eq!(before[before.len() - 3..], ["GET k → (nil)", "SELECT 1 → OK", "GET k → \"1\""]);

    rerun(&mut engine);
    assert_eq!(transcript(&mut engine), before);
}

#[test]
fn reloads_without_a_step_between_them_are_one_power_loss() {
    let mut engine = reloaded(&mut reloaded(&mut single(&["SET k 1"])));
    assert_eq!(transcript(&mut engine), ["SET k 1 → OK", RELOAD]);
    assert_eq!(transcript(&mut reloaded(&mut single(&[]))), [""; 0]);
}

#[test]
fn a_reloaded_script_is_exported_from_its_beginning() {
    let mut engine = reloaded(&mut single(&["INCR n", ":run for 3s"]));
    type_lines(&mut engine, &["INCR n"]);
    let text = export(&mut engine, ExportFormat::Scenario).unwrap().text;
    let position = |part: &str| text.find(part).unwrap_or_else(|| panic!("no {part} in {text}"));
    assert!(position("(integer) 1") < position("blackout") && position("blackout") < position("(integer) 2"));
}

#[test]
fn no_edit_changes_the_files_that_a_reloaded_script_started_from() {
    let mut first = single(&["SET old 1", ":run for 3s"]);
    let mut engine = opened(&Stored { script: Vec::new(), ..stored(&mut first) });
    type_lines(&mut engine, &["DEL old", ":run for 3s"]);

    let mut engine = reloaded(&mut engine);
    type_lines(&mut engine, &["GET old"]);
    assert_eq!(last(&mut engine), "GET old → (nil)");
    delete(&mut engine, "DEL");
    assert_eq!(last(&mut engine), "GET old → \"1\"");
    assert!(view(&mut engine).has_files);
}

#[test]
fn passwords_and_large_steps_are_not_stored() {
    let large = format!("SET large {}", "x".repeat(100_000));
    let mut engine =
        single(&["ACL SETUSER ann on >hunter2 +@all", "AUTH ann hunter2", "CONFIG SET masterauth hunter2"]);
    type_lines(
        &mut engine,
        &[
            "CONFIG GET master*",
            "redis://:hunter2@host",
            ":workload shop user ann password hunter2 rate 1",
            &large,
        ],
    );
    for op in ["client app", "connect 4 A1", r#"send 4 "*2\r\n$4\r\nAUTH\r\n$7\r\nhunter2\r\n""#] {
        let _ = line(&mut engine, op);
    }
    assert!(transcript(&mut engine).concat().matches("hunter2").count() >= 4);

    let stored = stored(&mut engine);
    let text = stored.script.concat();
    assert!(!text.contains("hunter2") && text.len() < 10_000, "{text}");

    let mut engine = opened(&stored);
    let problem = |engine: &mut Engine| rows(engine).swap_remove(0).problem.unwrap_or_default();
    assert!(problem(&mut engine).contains("password"));
    rerun(&mut engine);
    assert!(engine.take_keeps_stored_cluster(), "the files have what the missing steps did");
    assert!(problem(&mut engine).contains("password"));
    replace(&mut engine, "cluster> ACL ***", "ACL SETUSER ann on").unwrap();
    assert_eq!(transcript(&mut engine)[0], "ACL SETUSER ann on → OK");
}

#[test]
fn a_reply_that_asks_for_a_password_is_stored() {
    let mut engine = single(&["GET k"]);
    let settings = Settings { conf: "requirepass pw".into(), ..Settings::default() };
    send(&mut engine, Request::Edit(Edit::Settings(settings))).unwrap();
    assert!(transcript(&mut reloaded(&mut engine))[0].contains("NOAUTH"));
}

#[test]
fn a_script_without_operations_is_worth_keeping() {
    let mut engine = single(&[]);
    view(&mut engine);
    assert!(engine.is_unused());
    send(&mut engine, Request::SetTitle("A plan".into())).unwrap();
    assert!(!engine.is_unused());
}

#[test]
fn a_commit_has_only_the_parts_that_changed() {
    let mut engine = single(&[&"INCR n\n".repeat(500)]);
    wait_ms(&mut engine, 3000);
    engine.record();
    let whole = engine.take_script_update(true);
    assert!(whole.parts.len() > 20 && !engine.has_script_changes());

    type_lines(&mut engine, &["GET n"]);
    assert!(engine.has_script_changes());
    let update = engine.take_script_update(false);
    assert_eq!(Vec::from_iter(update.parts.iter().map(|(index, _)| index + 1)), [update.part_count]);
}

#[test]
fn a_title_is_stored_alone_while_the_past_is_shown() {
    let mut engine = single(&["SET k 1", ":terminal A1 as web"]);
    let mut stored = stored(&mut engine);
    let step = id_of(&mut engine, "SET");
    send(&mut engine, Request::Select(step)).unwrap();
    assert!(engine.in_the_past() && engine.take_title_update().is_none());

    send(&mut engine, Request::SetTitle("Later".into())).unwrap();
    let mut update = engine.take_title_update().unwrap();
    assert_eq!((update.parts.len(), update.part_count as usize), (1, stored.script.len()));
    assert!(engine.take_title_update().is_none());

    stored.script[0] = update.parts.remove(0).1;
    let view = view(&mut opened(&stored));
    assert!(view.title == "Later" && view.clients.iter().any(|client| client.name == "web"));
}

#[test]
fn a_script_that_cannot_be_read_is_not_ignored() {
    let good = stored(&mut single(&["SET k 1", ":run for 3s"]));
    let with_head = |from: &str, to: &str| {
        let mut stored = good.clone();
        stored.script[0] = stored.script[0].replace(from, to);
        Engine::of_stored(&stored).map_err(|error| error.to_string())
    };
    assert!(with_head("\"version\":1", "\"version\":2").err().unwrap().contains("newer version"));

    let mut damaged = with_head("{", "[").unwrap();
    assert!(view(&mut damaged).asides[0].entry.text.contains("script cannot be read"));
    assert!(damaged.take_keeps_stored_cluster());
    wait_ms(&mut damaged, 1000);
    type_lines(&mut damaged, &["GET k"]);
    assert_eq!(transcript(&mut damaged), ["GET k → \"1\""]);

    // An earlier release has replaced the cluster, and left this script behind.
    assert!(transcript(&mut with_head("\"seed\":\"5\"", "\"seed\":\"6\"").unwrap()).is_empty());
}

#[test]
fn the_released_format_opens() {
    let sample = include_str!("../../../../../../tests/stored/c3b4b3b/script.json");
    let script = serde_json::from_str::<Vec<serde_json::Value>>(sample).unwrap();
    let script = script.iter().map(ToString::to_string).collect();
    let mut engine = opened(&Stored { script, ..stored(&mut single(&[":run for 60s"])) });
    let expected = [
        "web connects to A1",
        "SET k 1 → OK",
        "BLPOP q 0",
        "Ctrl-C",
        "Wait 3.0 s",
        "A1 is paused",
        "End the fault “A1 is paused”",
    ];
    let before = transcript(&mut engine);
    assert_eq!(before[..expected.len()], expected);
    assert!(before[8].starts_with("cluster> AUTH *** → This step cannot run"));
    assert_eq!(before[9..11], [RELOAD, "GET k → \"1\""]);

    let view = view(&mut engine);
    assert_eq!((view.title.as_str(), view.settings.persistence), ("A sample", Some(Persistence::AofAlways)));
    rerun(&mut engine);
    assert_eq!(transcript(&mut engine)[9..12], before[9..12]);
}

fn begun(example: &Example, seed: u64) -> Engine {
    let mut engine = Engine::open(&example.scenario(&seed.to_string())).unwrap();
    send(&mut engine, Request::Begin { title: example.title.into(), steps: example.steps.into() }).unwrap();
    wait_ms(&mut engine, 100);
    engine
}

#[test]
fn each_example_answers_its_question() {
    let answers = [
        "worker NX EX 60 → OK",
        "1) \"paid\"\n2) (nil)",
        "TTL session:ada → (integer) 9",
        "second → (integer) 1",
    ];
    for (example, answer) in EXAMPLES.iter().zip(answers) {
        for seed in 1..=3 {
            let mut engine = begun(example, seed);
            let steps = transcript(&mut engine);
            assert!(steps.last().unwrap().ends_with(answer), "{steps:#?}");
            assert!(
                !steps.concat().contains("(error)")
                    && rows(&mut engine).iter().all(|row| row.problem.is_none()),
                "{steps:#?}"
            );
            assert_eq!(rerun(&mut engine), 0, "{steps:#?}");
        }
    }
}

#[test]
fn a_new_script_is_redis_8_on_any_topology_and_refuses_what_its_version_refuses() {
    let mut engine = begun(&EMPTY, 1);
    type_lines(&mut engine, &["HSET h f 1", "HPERSIST h FIELDS 1 f"]);
    send(&mut engine, Request::Edit(Edit::Topology { header: "nodes A1\n".into() })).unwrap();
    assert_eq!(view(&mut engine).version, Some(Some(Version::Redis8)));
    assert!(last(&mut engine).ends_with("(integer) -1"));

    let settings = Settings { version: Some(Version::Redis70), ..Settings::default() };
    send(&mut engine, Request::Edit(Edit::Settings(settings))).unwrap();
    assert!(last(&mut engine).contains("unknown command"), "{}", last(&mut engine));
}
