//! A lesson's result from a release keeps its points. See tests/stored/README.md.

use crate::engine::Engine;
use crate::engine::teach::asked;
use vitrine_protocol::lesson::released::is_released;
use vitrine_protocol::teach::StepStatus::{self, Passed};
use vitrine_protocol::teach::{CourseHeading, Teach, Verdict};

const RELEASES: [&str; 6] = ["ae4e1d8", "d44620d", "21f5954", "4e898c8", "b17a129", "c3b4b3b"];

fn read(file: &str) -> String {
    std::fs::read_to_string(format!("{}/../../../tests/stored/{file}", env!("CARGO_MANIFEST_DIR")))
        .expect(file)
}

fn ask<A: serde::de::DeserializeOwned>(request: Teach) -> A {
    asked(&mut Engine::new(1).unwrap(), request).unwrap()
}

fn judged(link: &str) -> Verdict {
    let verdict: Verdict = ask(Teach::Judge { link: link.trim().into() });
    assert!(!verdict.differs && !verdict.other_engine, "{verdict:?}");
    assert_eq!(verdict.heading.learner, "Ada");
    verdict
}

/// A passed step is worth one point, and so is an answer that is correct on the first try.
fn points(verdict: &Verdict) -> usize {
    verdict.steps.iter().map(|step| usize::from(step.outcome == Passed) + step.right_at_once).sum()
}

/// Returns the name, the points and the link in each line of a file.
fn results(file: &str) -> Vec<(String, usize, String)> {
    let result = |line: &str| match Vec::from_iter(line.split(' '))[..] {
        [name, points, link] => (name.to_owned(), points.parse().unwrap(), link.to_owned()),
        _ => panic!("{file}: {line}"),
    };
    read(file).lines().map(result).collect()
}

#[test]
fn a_passing_result_of_each_released_lesson_keeps_its_points() {
    let with_release =
        |release| results(&format!("{release}/results/lessons.txt")).into_iter().map(move |it| (release, it));
    for (release, (name, stored_points, link)) in
        vitrine_launch::sample(RELEASES.into_iter().flat_map(with_release), 20)
    {
        let verdict = judged(&link);
        assert_eq!(verdict.heading.text, read(&format!("{release}/lessons/{name}.md")));
        assert!(verdict.steps.iter().all(|step| step.outcome == Passed), "{release} {name}: {verdict:?}");
        assert_eq!(points(&verdict), stored_points, "{release} {name}");
    }
}

#[test]
fn every_released_lesson_has_a_result() {
    for release in RELEASES {
        let folder = format!("{}/../../../tests/stored/{release}/lessons", env!("CARGO_MANIFEST_DIR"));
        let lessons = std::fs::read_dir(folder).unwrap().count();
        assert_eq!(results(&format!("{release}/results/lessons.txt")).len(), lessons, "{release}");
    }
}

#[test]
fn results_with_mistakes_restarts_and_other_texts_keep_their_points() {
    let results = results("c3b4b3b/results/variations.txt");
    assert_eq!(results.len(), 8);

    for (name, stored_points, link) in results {
        let verdict = judged(&link);
        assert_eq!(points(&verdict), stored_points, "{name}");

        // The teacher's page verifies only a text that a release had.
        let file = verdict.heading.file.unwrap();
        let is_original = file != "mine" && name != "edited-lesson";
        assert_eq!(is_released(&file, &verdict.heading.text), is_original, "{name}");
    }
}

#[test]
fn a_course_result_keeps_the_points_of_each_lesson() {
    let link = read("c3b4b3b/results/course.link").trim().to_owned();
    let heading: CourseHeading = ask(Teach::CourseHeading { link: link.clone() });
    assert_eq!(heading.student_id, "s007");

    let graded = heading.lessons.iter().enumerate().map(|(index, (name, _))| {
        let text = Some(read(&format!("c3b4b3b/lessons/{name}.md")));
        let result: String = ask(Teach::Extract { link: link.clone(), index, text });
        (name.as_str(), points(&judged(&result)))
    });
    assert_eq!(Vec::from_iter(graded), [("keys", 8), ("counters", 6), ("hashes", 5)]);
}

/// Returns each step's outcome, actions, and answers that were right at once.
fn judged_steps(release: &str) -> Vec<(StepStatus, u32, usize)> {
    let verdict = judged(&read(&format!("{release}/results/lesson.link")));
    verdict.steps.into_iter().map(|it| (it.outcome, it.actions, it.right_at_once)).collect()
}

#[test]
fn a_result_with_an_upgrade_a_supervisor_and_a_dns_fault_passes() {
    assert_eq!(judged_steps("21f5954"), [(Passed, 1, 0), (Passed, 1, 1), (Passed, 4, 0)]);
}

#[test]
fn a_result_on_model_4_with_read_checks_and_a_challenge_passes() {
    assert_eq!(judged_steps("b17a129"), [(Passed, 2, 0), (Passed, 3, 1), (Passed, 3, 0), (Passed, 1, 0)]);
}
