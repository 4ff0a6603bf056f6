//! Tests lessons with simulated learners, honest and cheating: a sample, or all with `VITRINE_EXHAUSTIVE=1`.

use vitrine_protocol::lesson::text::{Lesson, Task};
use vitrine_session::testing::{Cheat, Strategy, Trial, lessons, sample_of_lessons};

fn findings(text: &str, wanted: impl Fn(&Strategy) -> bool) -> Vec<String> {
    let lesson = match Lesson::parse(text) {
        Ok(lesson) => lesson,
        Err(problem) => return vec![problem.to_string()],
    };
    let mut trial = Trial::new(lesson.clone(), Strategy::all(&lesson).into_iter().filter(wanted).collect());
    assert!(trial.poll(&|| true));
    trial.findings.iter().map(ToString::to_string).collect()
}

fn every_lesson_passes(wanted: impl Fn(&Strategy) -> bool) {
    let mut wrong = Vec::new();
    for (name, text) in sample_of_lessons() {
        let start = std::time::Instant::now();
        wrong.extend(findings(&text, &wanted).iter().map(|why| format!("{name}.md: {why}")));
        println!("{name}: {:.1?}", start.elapsed());
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn every_lesson_holds_at_every_pace() {
    every_lesson_passes(|way| matches!(way, Strategy::Pace(_)));
}

#[test]
fn every_lesson_accepts_alternatives_and_rejects_shortcuts() {
    every_lesson_passes(|way| {
        !matches!(way, Strategy::Pace(_) | Strategy::Cheated { .. } | Strategy::Spoiled { .. })
    });
}

#[test]
fn no_lesson_gets_a_warning() {
    let mut wrong = Vec::new();
    for (name, text) in sample_of_lessons() {
        let lesson = Lesson::parse(&text).unwrap();
        let spoilers =
            Strategy::all(&lesson).into_iter().filter(|way| matches!(way, Strategy::Spoiled { .. }));
        let mut trial = Trial::new(lesson.clone(), spoilers.collect());
        assert!(trial.poll(&|| true));
        wrong.extend(trial.warnings.iter().map(|why| format!("{name}.md: {why}")));
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn no_lesson_is_won_by_destroying_or_abandoning_data() {
    every_lesson_passes(|way| matches!(way, Strategy::Cheated { .. }));
}

#[test]
fn a_challenge_that_ignores_its_data_is_found_out() {
    let challenge = |checks: &str| {
        format!(
            "# T\n\n```vitrine\nvitrine 1\ncluster shards 3 replicas 0 timeout 5s\nexpect formed within 60s\n\
             cluster> SET color blue\nexpect ok\n```\n\n## S\n\n```vitrine\nexpect config B1 hz 20\n{checks}\n```\n\n\
             > Hint:\n>\n> ```vitrine\n> B1> CONFIG SET hz 20\n> ```\n"
        )
    };
    let careless = challenge("");
    let careful = challenge("expect lost 0 for 100ms");
    let cheats = Strategy::all(&Lesson::parse(&careless).unwrap())
        .into_iter()
        .filter(|way| matches!(way, Strategy::Cheated { .. }));
    let found: Vec<String> = cheats.flat_map(|cheat| findings(&careless, |way| *way == cheat)).collect();
    let [flush, slot] = &found[..] else { panic!("{found:?}") };
    assert!(flush.contains("passes after FLUSHALL") && slot.contains("without its keys"), "{found:?}");
    assert_eq!(findings(&careful, |_| true), [""; 0]);
}

#[test]
fn a_challenge_that_ignores_its_application_is_found_out() {
    let challenge = |checks: &str| {
        format!(
            "# T\n\n```vitrine\nvitrine 1\nnodes A1 A2\nconf A2 add \"replicaof A1 7001\"\n\
             workload shop clients 2 seeds A1 rate 10 reads 0%\nrun for 1s\n```\n\n\
             ## S\n\n```vitrine\nexpect config A2 hz 20\nexpect lost 0 for 100ms\n{checks}\n```\n\n\
             > Hint:\n>\n> ```vitrine\n> A2> CONFIG SET hz 20\n> ```\n"
        )
    };
    let careful = challenge("expect workload shop errors 0 for 1s\nexpect workload shop unknown 0 for 1s");
    assert_eq!(
        findings(&careful, |way| matches!(way, Strategy::Pace(0) | Strategy::Cheated { .. })),
        [""; 0]
    );
    for (cheat, figure) in
        [(Cheat::RefuseWrites, "errors"), (Cheat::PauseWrites, "unknown"), (Cheat::PauseClients, "unknown")]
    {
        let found = findings(&challenge(""), |way| *way == Strategy::Cheated { step: 0, cheat });
        assert!(
            found.concat().contains(&format!("`expect workload shop {figure} 0`")),
            "{cheat:?}: {found:?}"
        );
    }
}

/// `tests/corpus/lessons/unfair` has lessons as they were released, with the faults that readers found in them.
#[test]
fn unfair_lessons_are_found_out() {
    let is_slow: fn(&Strategy) -> bool = |way| *way == Strategy::Pace(30);
    let is_short_cut: fn(&Strategy) -> bool =
        |way| matches!(way, Strategy::Pace(0) | Strategy::Without { .. } | Strategy::AllOff { .. });
    for (name, ways, fault) in [
        ("wrong-side", is_slow, "Line 22: `expect reply \"OK\"` does not pass"),
        ("two-masters-gone", is_slow, "Line 24: `expect role A2 replica for 20s` does not pass"),
        ("empty-master", is_short_cut, "Line 44: the step passes without `each> CONFIG SET appendonly yes`"),
        (
            "announced-address",
            is_short_cut,
            "Line 37: the step passes without `B1> CONFIG SET cluster-announce-ip",
        ),
        ("all-power", is_short_cut, "Line 20: the step passes without `crash A1`"),
        ("power-cut", is_short_cut, "the step passes without `crash A2`"),
        (
            "save-on-replica",
            |way| *way == Strategy::Pace(0),
            "Line 23: `expect latency app p99 at-most 20ms within 10s` already passes when the step starts",
        ),
    ] {
        let path = format!("{}/../../tests/corpus/lessons/unfair/{name}.md", env!("CARGO_MANIFEST_DIR"));
        let found = findings(&std::fs::read_to_string(path).unwrap(), ways);
        assert!(found.iter().any(|why| why.contains(fault)), "{name}: {found:#?}");
    }
}

#[test]
fn the_right_answer_has_no_usual_place() {
    let mut places = [0; 3];
    for (_, text) in lessons() {
        for task in Lesson::parse(&text).unwrap().steps.iter().flat_map(|step| &step.tasks) {
            if let Task::Question(question) = task
                && question.answers.len() == places.len()
            {
                places[question.answers.iter().position(|answer| answer.right).unwrap()] += 1;
            }
        }
    }
    let all: u32 = places.iter().sum();
    assert!(places.iter().all(|count| (all / 6..=all / 2).contains(count)), "{places:?}");
}
