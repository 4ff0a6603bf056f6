use super::tests::*;
use crate::engine::Engine;
use crate::engine::testing::line;
use vitrine_protocol::questions::answer_of;
use vitrine_protocol::script::*;
use vitrine_protocol::{Answer, FromWorker, ToEngine};

fn link_of(engine: &mut Engine) -> Link {
    answer_of(send(engine, Request::Share { generated: false }).unwrap()).unwrap()
}

fn opened(link: &Link) -> Engine {
    shown(&link.fragment, link.at_us.map(|us| format!("{us}us")))
}

fn shown(text: &str, instant: Option<String>) -> Engine {
    let mut engine = Engine::open_covered(text).unwrap();
    // The link's playback has begun to wind when the page's request arrives.
    engine.advance(&|| 0.0, 0.0);
    send(&mut engine, Request::ShowShared { instant }).unwrap();
    engine
}

fn sender() -> Engine {
    let mut engine =
        cluster(&[":terminal cluster as web", ":cut A1 A2", "web> SET {color}:k 1", ":crash A1"]);
    type_lines(&mut engine, &[":run for 20s", "A2> GET {color}:k", "B1> ROLE"]);
    send(&mut engine, Request::SetTitle("Is it lost?".into())).unwrap();
    engine
}

#[test]
fn a_link_opens_on_the_senders_title_steps_and_end() {
    let mut sender = sender();
    let mut reader = opened(&link_of(&mut sender));
    assert_eq!(view(&mut reader).title, "Is it lost?");
    assert_eq!(view(&mut reader).asides, []);
    assert_eq!((reader.now_us(), reader.world().hash()), (sender.now_us(), sender.world().hash()));

    let without_waits = |engine: &mut Engine| {
        Vec::from_iter(transcript(engine).into_iter().filter(|it| !it.starts_with("Wait")))
    };
    assert_eq!(without_waits(&mut reader), without_waits(&mut sender));
    assert!(transcript(&mut reader).contains(&"GET {color}:k → (nil)".into()));
}

#[test]
fn a_link_from_an_earlier_step_has_all_steps_and_shows_that_instant() {
    let mut sender = sender();
    let at_us = rows(&mut sender)[2].result_us.unwrap();
    line(&mut sender, &format!("goto {at_us}us")).unwrap();

    let mut reader = opened(&link_of(&mut sender));
    assert_eq!(reader.now_us(), at_us);
    assert!(transcript(&mut reader).last().unwrap().starts_with("ROLE → 1) \"master\""));
}

#[test]
fn a_link_replaces_the_readers_cluster_only_once_it_is_changed() {
    let link = link_of(&mut sender());
    let mut reader = opened(&link);
    let at_us = rows(&mut reader)[1].result_us.unwrap();
    reader.quiet_line(&format!("goto {at_us}us")).unwrap();
    assert!(reader.in_the_past() && reader.cover().is_some());

    let step = rows(&mut reader).iter().find(|row| row.kind == RowKind::Fault).unwrap().id;
    send(&mut reader, Request::Edit(Edit::Delete { step })).unwrap();
    assert!(reader.cover().is_none());
    assert!(
        transcript(&mut reader).contains(&"GET {color}:k → \"1\"".into()),
        "{:?}",
        transcript(&mut reader)
    );

    let mut reader = opened(&link);
    type_lines(&mut reader, &["B1> PING"]);
    assert!(reader.cover().is_none() && transcript(&mut reader).ends_with(&["PING → PONG".into()]));
}

#[test]
fn a_links_waits_keep_their_conditions() {
    let mut sender = cluster(&[":expect whole within 60s", ":workload shop rate 20", ":crash A1"]);
    let waits = [":expect role A2 master within 60s", ":expect cluster ok within 60s"];
    type_lines(&mut sender, &waits);
    type_lines(&mut sender, &["A2> SET {color}:k 1", ":expect role B2 master within 1s"]);

    let mut reader = opened(&link_of(&mut sender));
    assert_eq!(transcript(&mut reader), transcript(&mut sender));
    assert_eq!(reader.world().hash(), sender.world().hash());

    let settings = Settings { conf: "cluster-node-timeout 30000".into(), ..Settings::default() };
    send(&mut reader, Request::Edit(Edit::Settings(settings))).unwrap();
    assert!(transcript(&mut reader).contains(&"SET {color}:k 1 → OK".into()));
}

const WRITTEN: &str = "vitrine 1\nnodes A1\nat 5s A1> SET a 1\nafter 1s kill A1\nafter 2s start A1\n\
    expect process A1 running within 5s\nrun for 2s\n";

#[test]
fn a_written_scenario_opens_at_its_end_or_at_any_instant() {
    let mut reader = shown(WRITTEN, None);
    let steps = transcript(&mut reader);
    assert_eq!(steps[..3], ["SET a 1 → OK", "A1 is killed", "A1 is started"]);
    assert!(steps[3].starts_with("Wait for `process A1 running`") && !reader.has_script(), "{steps:?}");

    for (instant, us) in [("5.5s", 5_500_000), ("1m", 60_000_000)] {
        let mut reader = shown(WRITTEN, Some(instant.into()));
        settle(&mut reader);
        assert_eq!((reader.now_us(), transcript(&mut reader)), (us, steps.clone()));
    }
}

#[test]
fn released_links_open_as_scripts() {
    let releases = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/stored")).unwrap();
    let links = releases.filter_map(|it| std::fs::read_to_string(it.ok()?.path().join("shared.link")).ok());
    let mut count = 0;
    for link in links {
        let mut reader = shown(&link, None);
        assert!(!reader.has_script() && !rows(&mut reader).is_empty(), "{link}");
        assert_eq!(reader.cover().unwrap().trouble, "", "{link}");
        count += 1;
    }
    assert!(count >= 4);
}

/// A `.txt` file has the steps and replies that the release showed for the link beside it.
#[test]
fn every_kind_of_stored_link_shows_its_steps() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/stored/c3b4b3b/links");
    let mut files = Vec::from_iter(std::fs::read_dir(folder).unwrap().map(|it| it.unwrap().path()));
    files.retain(|file| file.extension().is_some_and(|ending| ending == "txt"));
    assert_eq!(files.len(), 16);

    for file in files {
        let link = std::fs::read_to_string(file.with_extension("link")).unwrap();
        let mut reader = shown(link[link.find("#s=").unwrap()..].trim(), None);
        assert_eq!(reader.cover().unwrap().trouble, "", "{}", file.display());
        let steps = transcript(&mut reader).join("\n") + "\n";
        assert_eq!(steps, std::fs::read_to_string(&file).unwrap(), "{}", file.display());
    }
}

#[test]
fn a_program_sees_a_plain_link_at_its_beginning() {
    let answer = |engine: &mut Engine, call| {
        engine.handle_script(call);
        settle(engine);
        engine.take_out().into_iter().find_map(|message| match message {
            FromWorker::Answer { id: 9, result } => Some(result.unwrap()),
            _ => None,
        })
    };

    let mut reader = shown(WRITTEN, None);
    let Some(Answer::State(state)) = answer(&mut reader, ToEngine::State { id: 9 }) else { panic!() };
    assert_eq!((state.steps, rows(&mut reader).len()), (0, 4));
    answer(&mut reader, ToEngine::RunUntil { id: 9, until_us: 5_500_000, relative: false });
    assert_eq!((reader.now_us(), transcript(&mut reader)), (5_500_000, vec!["SET a 1 → OK".into()]));

    let mut reader = shown(WRITTEN, None);
    assert!(answer(&mut reader, ToEngine::Ready { id: 9 }).is_some());
    // The page asks again for each new world.
    send(&mut reader, Request::ShowShared { instant: None }).unwrap();
    assert!(reader.has_script() && reader.cover().is_some() && reader.state().playing);
}
