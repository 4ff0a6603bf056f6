//! Every condition of `expect` passes where it should, and fails with its reason where it should not.
//!
//! The cases are the scenarios in tests/corpus/conditions. A line that ends in `# fails: TEXT` must fail with that text in its reason, and
//! every other line must pass.

use std::collections::BTreeSet;
use std::rc::Rc;
use vitrine_core::sim::app::{Runner, Turn};
use vitrine_core::sim::language::{Command, Condition, Scenario, parse_line, table};
use vitrine_core::sim::testbed::{Options, Shape, Testbed};

const FAILS: &str = " # fails: ";

/// Makes a test of each scenario, and `CASES` of all.
macro_rules! cases {
    ($($test:ident: $file:literal, $runner:expr;)+) => {
        const CASES: &[&str] = &[$(include_str!(concat!("../corpus/conditions/", $file))),+];
        $(
            #[test]
            fn $test() {
                check(include_str!(concat!("../corpus/conditions/", $file)), $runner);
            }
        )+
    };
}

cases! {
    on_answers: "answers.vitrine", None;
    on_a_server: "server.vitrine", None;
    on_a_cluster: "cluster.vitrine", None;
    on_sentinels: "sentinels.vitrine", None;
    on_a_managed_service: "managed.vitrine", None;
    on_reads: "reads.vitrine", None;
    on_writes: "writes.vitrine", None;
    on_a_shutdown: "shutdown.vitrine", None;
    on_folded_writes: "folded.vitrine", None;
    on_workloads: "workloads.vitrine", None;
    on_code: "code.vitrine", Some(Rc::new(FirstTurn));
    on_code_that_never_ran: "no-javascript.vitrine", None;
}

/// Its code is its answer to the first turn.
struct FirstTurn;

impl Runner for FirstTurn {
    fn answer(&self, turn: &Turn<'_>) -> Option<String> {
        Some(if turn.before.is_none() { turn.code.to_owned() } else { String::new() })
    }
}

/// Returns the `expect` lines of a scenario, each with the reason for which it must fail.
fn expectations(text: &str) -> impl Iterator<Item = (&str, Option<&str>)> {
    let lines = text.lines().filter(|line| line.starts_with("expect "));
    lines.map(|line| line.split_once(FAILS).map_or((line, None), |(line, why)| (line.trim_end(), Some(why))))
}

fn check(text: &str, runner: Option<Rc<dyn Runner>>) {
    let scenario = Scenario::parse(text).unwrap_or_else(|why| panic!("{why}"));
    let mut player = scenario.play().unwrap();
    if let Some(runner) = runner {
        player.host_mut().run_apps_with(runner);
    }
    assert!(player.go_on(20_000_000), "it does not end");
    let outcome = player.outcome();
    assert_eq!(outcome.refused, None);
    let steps = (0..).zip(&scenario.steps).filter(|(_, step)| matches!(step.what, Command::Expect(_)));
    assert_eq!(steps.clone().count(), expectations(text).count());
    let mut wrong = Vec::new();
    for ((step, _), (line, wanted)) in steps.zip(expectations(text)) {
        let why = outcome.failures.iter().find(|failure| failure.step == step).map(|failure| &failure.why);
        if !why.zip(wanted).map_or(why.is_some() == wanted.is_some(), |(why, wanted)| why.contains(wanted)) {
            wrong.push(format!("`{line}` fails with {why:?}, and should with {wanted:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Returns a name for the row of the language that a line belongs to.
fn kind(line: &str) -> String {
    let Ok(Command::Expect(expect)) = parse_line(line) else { panic!("{line}") };
    match expect.what {
        Condition::Writes { status, .. } => format!("{status:?}"),
        other => format!("{other:?}").split(' ').next().unwrap().to_owned(),
    }
}

#[test]
fn every_condition_has_a_case_that_fails_and_one_that_passes() {
    let all = CASES.iter().flat_map(|text| expectations(text));
    let covered: BTreeSet<(String, bool)> = all.map(|(line, why)| (kind(line), why.is_some())).collect();
    let rows: Vec<_> = table::rows().filter(|row| row.name == "expect").collect();
    assert_eq!(rows.iter().map(|row| kind(row.example)).collect::<BTreeSet<_>>().len(), rows.len());
    for row in rows {
        assert!(covered.contains(&(kind(row.example), true)), "no case fails for `{}`", row.syntax());
        // A hash changes with the engine. It passes wherever a test replays a saved run.
        let passes = row.key == "expect-hash" || covered.contains(&(kind(row.example), false));
        assert!(passes, "no case passes for `{}`", row.syntax());
    }
}

/// A file with such a name is refused when it is read. A single line is not.
#[test]
fn a_node_that_does_not_exist_satisfies_nothing() {
    let mut testbed = Testbed::new(&Options::new(Shape::sentinel(1, 3))).unwrap();
    testbed.line("workload app rate 10").unwrap();
    for condition in ["seeds app without Z9", "sentinels 0 say Z9", "sentinels replaced Z9", "known Z9 0"] {
        let why = testbed.line(&format!("expect {condition}")).unwrap_err();
        assert!(why.ends_with("there is no node `Z9`"), "{why}");
    }
}
