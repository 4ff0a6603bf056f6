//! The lessons of every release can still be finished. See tests/stored/README.md.

use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;
use vitrine_protocol::lesson::text::{Lesson, Task};
use vitrine_session::testing::{Strategy, Trial, lessons};

/// Returns what decides a lesson's run, without its prose and line numbers.
fn behavior(lesson: &Lesson) -> String {
    let task = |task: &Task| match task {
        Task::Line(line) => format!("{} {} {}", line.command, line.hinted, line.held),
        Task::Check(check) => format!("{:?} {}", check.expect, check.is_goal),
        Task::Question(question) => {
            let answers =
                question.answers.iter().map(|it| format!("{} {} {:?}", it.written, it.right, it.proof));
            Vec::from_iter(answers.collect::<BTreeSet<_>>()).concat()
        }
    };
    let steps = lesson.steps.iter().map(|step| Vec::from_iter(step.tasks.iter().map(task)));
    format!("{:?} {:?} {:?}", lesson.world.deployment, lesson.world.steps, Vec::from_iter(steps))
}

/// Plays a lesson as written, on older models if it fails. Returns the problems on the last one.
fn problems_as_written(lesson: Rc<Lesson>) -> Vec<String> {
    let mut trial = Trial::new(lesson.clone(), vec![Strategy::AsWritten]);
    assert!(trial.poll(&|| true));
    match lesson.on_previous_model() {
        Some(older) if !trial.findings.is_empty() => problems_as_written(older),
        _ => trial.findings.iter().map(ToString::to_string).collect(),
    }
}

#[test]
fn released_lessons_run_to_their_end() {
    // The tests of the course play today's lessons, and most released ones differ from them only in prose.
    let mut played: BTreeSet<String> =
        lessons().iter().map(|(_, text)| behavior(&Lesson::parse(text).unwrap())).collect();

    let releases = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/stored"));
    let folders =
        releases.unwrap().filter_map(|it| std::fs::read_dir(it.unwrap().path().join("lessons")).ok());
    let files: BTreeSet<_> = folders.flatten().map(|file| file.unwrap().path()).collect();
    assert!(files.len() >= 326, "{files:?}");

    let mut wrong = Vec::new();
    for file in vitrine_launch::sample(files, 20) {
        let lesson = Lesson::parse(&std::fs::read_to_string(&file).unwrap()).unwrap();
        if played.insert(behavior(&lesson)) {
            println!("{}", file.display());
            wrong.extend(problems_as_written(lesson).iter().map(|why| format!("{}: {why}", file.display())));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}
