//! A lesson's run continues in Play as a script.

use super::tests::{rows, send, settle, single, transcript, type_lines, wait_ms};
use crate::engine::testing::run_until;
use crate::engine::{Engine, Flow};
use vitrine_protocol::ToEngine;
use vitrine_protocol::lesson::Learn;
use vitrine_protocol::script::{Edit, Request, Settings};

fn opened(text: &str, step: u32) -> Engine {
    let request = ToEngine::Lesson { id: 1, text: text.into(), step, own: false };
    let Flow::Lesson { mut engine, .. } = single(&[]).handle(request) else { panic!("no lesson opens") };
    settle(&mut engine);
    run_until(&mut engine, "the step", |engine| engine.lesson_setup_result().is_some());
    *engine
}

#[test]
fn the_setup_a_button_and_a_typed_command_are_rerun_after_an_edit() {
    let text = "# Counting\n\n```vitrine\nvitrine 1\nnodes A1\nat 1s A1> SET n 10\nexpect ok\n```\n\n\
                ## A step\n\n```vitrine\nA1> INCR n\n```\n";
    let mut engine = opened(text, 0);
    engine.handle(ToEngine::Learn { id: 2, what: Learn::Run { task: 0 } });
    wait_ms(&mut engine, 200);
    type_lines(&mut engine, &["GET n"]);

    let step = rows(&mut engine)[0].id;
    let edit = || Request::Edit(Edit::Replace { step, line: "INCRBY n 5".into() });
    assert!(send(&mut engine, edit()).is_err(), "an edit would change what the lesson grades");

    engine.continue_in_play();
    send(&mut engine, edit()).unwrap();
    assert_eq!(transcript(&mut engine), ["SET n 10 → OK", "INCRBY n 5 → (integer) 15", "GET n → \"15\""]);
    assert_eq!(engine.play_script.unwrap().title, "Counting");
}

#[test]
fn a_rerun_of_a_lesson_gets_the_same_replies() {
    for name in ["lists", "lost-in-failover"] {
        let file = format!("{}/../../../tests/stored/b17a129/lessons/{name}.md", env!("CARGO_MANIFEST_DIR"));
        let mut engine = opened(&std::fs::read_to_string(file).unwrap(), 2);
        wait_ms(&mut engine, 200);
        engine.continue_in_play();
        let before = transcript(&mut engine);
        assert!(before.len() > 2, "{name}");

        send(&mut engine, Request::Edit(Edit::Settings(Settings::default()))).unwrap();
        assert_eq!(transcript(&mut engine), before, "{name}");
    }
}
