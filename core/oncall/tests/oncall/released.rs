//! The result links and the stored attempt of a release keep their outcomes. See tests/released/README.md.

use vitrine_lab::task::finish;
use vitrine_oncall::class::replay;
use vitrine_protocol::on_call::attempt::{Attempt, RESOLVE};
use vitrine_protocol::on_call::table::{Outcome, seed_of};

fn read(file: &str) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/21f5954/results");
    std::fs::read_to_string(format!("{folder}/{file}")).unwrap()
}

#[test]
fn result_links_keep_their_outcomes() {
    for (name, expected) in [
        ("resolved", (Outcome::Resolved, 0, 1, 2)),
        ("data-lost", (Outcome::NotResolved, 395, 0, 3)),
        ("gave-up", (Outcome::GaveUp, 0, 0, 0)),
    ] {
        let attempt = Attempt::from_link(read(&format!("on-call-{name}.link")).trim()).unwrap();
        assert_eq!(attempt.seed, seed_of(&attempt.class, &attempt.learner));
        let result = finish(replay(attempt)).unwrap();
        assert_eq!((result.outcome, result.figures.lost, result.hints, result.changes), expected, "{name}");
    }
}

#[test]
fn a_stored_attempt_can_be_finished() {
    let mut attempt = Attempt::from_text(read("on-call-last.txt").trim()).unwrap();
    attempt.moves.extend(["each> CONFIG REWRITE", RESOLVE].map(String::from));
    assert_eq!(finish(replay(attempt)).unwrap().outcome, Outcome::Resolved);
}
