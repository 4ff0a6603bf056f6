//! Reports of runs on an older model, and `check` for lessons and incidents that were written for one.

use crate::{folder, samples, vitrine};
use vitrine_core::cost::Fix;

const LESSON: &str = include_str!("../../../../tests/corpus/older-model.md");

#[test]
fn a_lesson_passes_on_its_older_model_with_a_note() {
    let pinned = LESSON.replace("vitrine 1\n", "vitrine 1\nmodel 2\n");
    let files = folder(&[("old.md", LESSON.as_bytes()), ("pinned.md", pinned.as_bytes())]);
    vitrine(&files, "check old.md")
        .expect(0, "It ran on model 2")
        .expect(0, "Add the line `model 2`")
        .expect(0, "On the current model: Line");

    let json = vitrine(&files, "check old.md pinned.md --format json").expect(0, "passed").json();
    assert_eq!(json["results"][0]["report"]["fallbackModel"], 2);
    assert_eq!(json["results"][0]["oldModel"]["number"], 2);
    assert_eq!(json["results"][1]["oldModel"]["number"], 2);
    assert_eq!(json["results"][1]["report"], serde_json::json!({ "problems": [] }));
}

#[test]
fn a_wrong_lesson_fails_despite_older_models() {
    let needless = "\n## Wait\n\n```vitrine\nA1> PING\nA1> PING\nexpect reply PONG\nkill A2\nexpect process A1 running\n```\n";
    for (text, problem) in [
        (LESSON.replace("vitrine 1\n", "vitrine 1\nmodel 3\n"), "does not pass"),
        (LESSON.replace("*7003*", "*7009*"), "does not pass"),
        (format!("{LESSON}{needless}"), "the step passes without"),
    ] {
        vitrine(folder(&[("a.md", text.as_bytes())]), "check a.md").expect(1, problem);
    }
}

#[test]
fn a_lesson_does_not_pass_on_the_process_that_it_restarts() {
    let text = "# Restart\n\n```vitrine\nvitrine 1\nnodes A1\nconf A1 \"port 6379\\nsave \\\"\\\"\"\n```\n\n\
                ## Step\n\n```vitrine\nA1> SET color blue\nexpect ok\nrestart A1\nexpect value color blue\n\
                expect log A1 \"*bye bye*\"\n```\n";
    let ran = vitrine(folder(&[("a.md", text.as_bytes())]), "check a.md").expect(1, "there is no key color");
    assert!(!ran.stdout.contains("model 2"), "{}", ran.stdout);
}

#[test]
fn an_incident_fails_with_the_line_that_repairs_it() {
    // Only model 3 refuses this unsupported setting.
    let text = std::fs::read_to_string(samples().join("incident.md")).unwrap();
    let text = text.replace("vitrine 1\n", "vitrine 1\nversion redis-7.2\n");
    let clue = "## Clues\n\n```vitrine\n";
    let text = text.replace(
        clue,
        &format!("{clue}{{{{SERVER}}}}> CONFIG SET locale-collate en_US.UTF-8\nexpect reply like OK\n"),
    );
    let pinned = text.replace("vitrine 1\n", "vitrine 1\nmodel 2\n");
    let files = folder(&[("old.md", text.as_bytes()), ("pinned.md", pinned.as_bytes())]);

    vitrine(&files, "check old.md --seeds 1").expect(1, "Add the line `model 2`");
    vitrine(&files, "check pinned.md --seeds 1").expect(0, "PASSED").expect(0, "old model 2");
}

#[test]
fn a_pass_on_an_inferred_model_names_the_missing_fixes() {
    let old = include_str!("../../../../tests/corpus/inferred-model.vitrine");
    let new = old.replace("run until 1ms event 1\n", "");
    let files = folder(&[("old.vitrine", old.as_bytes()), ("new.vitrine", new.as_bytes())]);

    vitrine(&files, "run old.vitrine").expect(0, "old model 1").expect(0, "ChecksAfterRestart");
    vitrine(&files, "run old.vitrine --verbose").expect(0, "LinuxTcp: TCP follows Linux");
    vitrine(&files, "run old.vitrine --format junit").expect(0, "old model 1");
    let ran = vitrine(&files, "run new.vitrine").expect(1, "FAILED");
    assert!(!ran.stdout.contains("model"), "{}", ran.stdout);

    let json = vitrine(&files, "run old.vitrine new.vitrine --format json").json();
    let model = &json["results"][0]["oldModel"];
    assert_eq!(model["number"], 1);
    assert_eq!(model["missingFixes"].as_array().unwrap().len(), Fix::ALL.len());
    assert!(["name", "about"].iter().all(|field| model["missingFixes"][0][field].is_string()), "{model}");
    assert!(json["results"][1]["oldModel"].is_null());
}

#[test]
fn audits_and_runbook_checks_name_an_old_model_once() {
    let setup = "vitrine 1\nmodel 2\nnodes A1\n";
    let files = folder(&[("s.vitrine", setup.as_bytes()), ("r.sh", "redis-cli -h A1 PING\n".as_bytes())]);
    let audit = "audit s.vitrine --seeds 1 --no-fixes";

    for command in [audit, "check r.sh --on s.vitrine --no-audit --runs 1"] {
        for line in [command.to_owned(), format!("{command} --verbose")] {
            let ran = vitrine(&files, &line).expect(0, "PASSED");
            assert_eq!(ran.stdout.matches("old model 2").count(), 1, "{}", ran.stdout);
        }
        let json = vitrine(&files, &format!("{command} --format json")).json();
        assert_eq!(json["results"][0]["oldModel"]["number"], 2);
        assert_eq!(json["results"][0]["report"]["oldModel"]["number"], 2);
    }
    for format in ["markdown", "sarif"] {
        vitrine(&files, &format!("{audit} --format {format}")).expect(0, "old model 2");
    }
}
