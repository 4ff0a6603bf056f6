//! A lesson's result link from a release keeps its grade. See tests/released/README.md.

use crate::engine::Engine;
use crate::engine::teach::asked;
use vitrine_protocol::teach::Outcome::Passed;
use vitrine_protocol::teach::{Teach, Verdict};

const LINK: &str = include_str!("../../../../../tests/released/21f5954/results/lesson.link");

#[test]
fn a_result_with_an_upgrade_a_supervisor_and_a_dns_fault_passes() {
    let request = Teach::Judge { link: LINK.trim().into() };
    let verdict: Verdict = asked(&mut Engine::new(1).unwrap(), request).unwrap();
    assert!(!verdict.differs, "{verdict:?}");
    assert_eq!(verdict.heading.learner, "Ada");
    let steps: Vec<_> =
        verdict.steps.into_iter().map(|it| (it.outcome, it.actions, it.right_at_once)).collect();
    assert_eq!(steps, [(Passed, 1, 0), (Passed, 1, 1), (Passed, 4, 0)]);
}
