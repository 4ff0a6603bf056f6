//! The incidents, result links and stored attempt of a release keep their outcomes. See tests/stored/README.md.

use std::collections::BTreeSet;
use vitrine_core::cost::CostModel;
use vitrine_experiment::task::finish;
use vitrine_oncall::check::problems;
use vitrine_oncall::class::replay;
use vitrine_oncall::shift::Shift;
use vitrine_protocol::on_call::attempt::{Attempt, RESOLVE};
use vitrine_protocol::on_call::table::{Resolution, seed_of};

fn read(release: &str, file: &str) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/stored");
    std::fs::read_to_string(format!("{folder}/{release}/results/{file}")).unwrap()
}

#[test]
fn result_links_keep_their_outcomes() {
    for (name, expected) in [
        ("resolved", (Resolution::Resolved, 0, 1, 2)),
        ("data-lost", (Resolution::NotResolved, 395, 0, 3)),
        ("gave-up", (Resolution::GaveUp, 0, 0, 0)),
    ] {
        let attempt = Attempt::from_link(read("21f5954", &format!("on-call-{name}.link")).trim()).unwrap();
        assert_eq!(attempt.seed, seed_of(&attempt.class, &attempt.learner));
        let result = finish(replay(attempt)).unwrap();
        assert!(!result.is_other_engine);
        assert_eq!((result.outcome, result.figures.lost, result.hints, result.changes), expected, "{name}");
    }
}

#[test]
fn a_resolved_attempt_at_each_incident_stays_resolved() {
    let attempts = read("c3b4b3b", "incidents.txt");
    assert_eq!(attempts.lines().count(), 22);
    for (name, link) in vitrine_launch::sample(attempts.lines().map(|line| line.split_once(' ').unwrap()), 10)
    {
        let result = finish(replay(Attempt::from_link(link).unwrap())).unwrap();
        assert_eq!(
            (result.outcome, result.hints, result.is_other_engine),
            (Resolution::Resolved, 1, false),
            "{name}"
        );
    }
}

#[test]
fn released_incidents_can_be_resolved() {
    // The tests in site.rs check today's incidents.
    let mut checked: BTreeSet<String> = crate::site::incidents().into_iter().map(|(_, text)| text).collect();

    let releases = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/stored")).unwrap();
    let folders = releases.filter_map(|it| std::fs::read_dir(it.unwrap().path().join("incidents")).ok());
    let files: BTreeSet<_> = folders.flatten().map(|file| file.unwrap().path()).collect();
    assert!(files.len() >= 22, "{files:?}");

    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        if checked.insert(text.clone()) {
            assert_eq!(finish(problems(&text, 0)), [""; 0], "{}", file.display());
        }
    }
}

#[test]
fn a_stored_attempt_can_be_finished() {
    let mut attempt = Attempt::from_text(read("21f5954", "on-call-last.txt").trim()).unwrap();
    attempt.moves.extend(["each> CONFIG REWRITE", RESOLVE].map(String::from));
    assert_eq!(finish(replay(attempt)).unwrap().outcome, Resolution::Resolved);
}

#[test]
fn only_a_released_attempt_has_the_released_model() {
    let released = Attempt {
        moves: Vec::new(),
        ..Attempt::from_text(read("21f5954", "on-call-last.txt").trim()).unwrap()
    };
    let model = |attempt| finish(Shift::open(attempt)).unwrap().world().deployment().cost_model;
    assert_eq!(model(released.retry_before(0)), CostModel::Calibrated);
    assert_eq!(model(Attempt { engine: 0, ..released }), CostModel::default());
}

#[test]
fn a_result_link_of_b17a129_keeps_its_model_and_its_figures() {
    let attempt = Attempt::from_link(read("b17a129", "on-call-resolved.link").trim()).unwrap();
    let shift = finish(Shift::open(attempt.retry_before(0))).unwrap();
    assert_eq!(shift.world().deployment().cost_model, CostModel::Fourth);

    let result = finish(replay(attempt)).unwrap();
    assert!(!result.is_other_engine);
    assert_eq!(
        (result.outcome, result.figures.lost, result.hints, result.changes),
        (Resolution::Resolved, 0, 1, 2)
    );
}
