//! Threads, stopping, limits and the forms of a report.

use super::*;
use vitrine_audit::{NODES_MAX, audit_in_parallel};
use vitrine_core::sim::Setup;
use vitrine_failures::compare::regressions;
use vitrine_report::Verdict;
use vitrine_report::audit::FailureEffect;

#[test]
fn threads_give_the_same_report() {
    let (text, options) = (corpus_text("no-promotion"), Options { seeds: 2, fixes: true, ..quick() });
    let original = world(&text);
    let hash = original.hash();
    let serial = audit(&original, options.clone());
    assert_eq!(original.hash(), hash);
    assert!(serial.findings[0].fix.is_some());
    let mut seen = Vec::new();
    let parallel = audit_in_parallel(
        &|| Ok(world(&text)),
        None,
        options,
        3,
        &mut |progress| seen.push(progress),
        &mut drop,
    );
    assert_eq!(parallel.unwrap(), serial);
    assert!(seen.iter().all(|it| it.done <= it.total) && seen.iter().any(|it| it.testing_fixes));
    assert_eq!(seen.last().map(|it| it.total - it.done), Some(0));
    assert!(serial.cells.iter().all(|cell| cell.runs == 2));
    let unopened = audit_in_parallel(&|| Err("no file".into()), None, quick(), 2, &mut |_| (), &mut drop);
    assert_eq!(unopened.unwrap_err().to_string(), "no file");
}

#[test]
fn the_grid_fills_in_and_a_stopped_audit_does_not_pass() {
    let mut audit = Audit::new(&World::new(Setup::six_nodes(1)).unwrap(), Options::default()).unwrap();
    let first = audit.report();
    assert_eq!((first.verdict, first.cells.len()), (Verdict::Running, 45));
    assert!(first.cells.iter().all(|cell| cell.outcome == FailureEffect::Pending));
    // The first news is a measured cell, from a short run.
    while audit.progress() == first.progress {
        assert!(!audit.poll());
    }
    assert_eq!(cell(&audit.report(), "A2", Failure::QuickRestart).runs, 1);
    while cell(&audit.report(), "A1", Failure::PowerLoss).runs == 0 {
        assert!(!audit.poll());
    }
    audit.stop();
    assert!(audit.poll());
    let report = audit.report();
    assert_eq!((report.verdict, report.ok, report.cells.len()), (Verdict::Incomplete, false, 45));
    assert_eq!(cell(&report, "A1", Failure::PowerLoss).runs, 1);
    assert_eq!(cell(&report, "B1", Failure::Kill).same_as, Some(0));
    assert_eq!(cell(&report, "A2", Failure::Kill).outcome, FailureEffect::Pending);
}

#[test]
fn too_much_is_refused() {
    let refusal = |shards, options| {
        Audit::new(&World::new(Setup::cluster(1, shards, 0, 5000)).unwrap(), options)
            .err()
            .unwrap()
            .to_string()
    };
    assert!(refusal(3, Options { seeds: 0, ..quick() }).contains("1 to 20"));
    assert!(refusal(3, Options { seeds: 21, ..quick() }).contains("1 to 20"));
    assert!(refusal(25, Options { pairs: true, ..quick() }).contains("at most 24 nodes"));
    assert!(refusal(NODES_MAX + 1, quick()).contains("at most 128 nodes"));
}

#[test]
fn thresholds_fail_a_sound_setup_only_when_exceeded() {
    let six = world(&corpus_text("sound-six-nodes"));
    let within = audit(
        &six,
        Options { max_outage_us: Some(15_000_000), max_lost: Some(1000), pairs: true, ..quick() },
    );
    assert_eq!(within.verdict, Verdict::Passed);
    assert!(cell(&within, "A1", Failure::FullDisk).outage_is_open);
    assert!(within.remarks.iter().any(|remark| remark.contains("only from the repair on")));
    for (pair, outcome) in [
        ("A1 + A2", FailureEffect::NeedsOperator),
        ("A1 + B1", FailureEffect::NeedsOperator),
        ("A2 + B2", FailureEffect::Survived),
    ] {
        assert_eq!(cell(&within, pair, Failure::PowerLoss).outcome, outcome, "{pair}");
    }
    assert!(!cell(&within, "A1 + B2", Failure::PowerLoss).outage_is_open);
    assert_eq!(finding(&within, "double-failure").cells.len(), 6);
    assert!(finding(&within, "double-failure").cause.contains("too few replicas or votes"));

    let beyond = audit(&six, Options { max_outage_us: Some(5_000_000), max_lost: Some(0), ..quick() });
    assert_eq!((beyond.verdict, flaws(&beyond)), (Verdict::Failed, vec!["max-outage", "max-lost"]));
    assert!((5_000_000..10_000_000).contains(&cell(&beyond, "A1", Failure::Kill).outage_us));
    replay_scenarios(&beyond);
}

#[test]
fn regressions_are_flaws_that_are_new_or_reach_further() {
    let without_aof = |nodes: &[&str]| {
        let lines: String = nodes.iter().map(|node| format!("conf {node} add \"appendonly no\"\n")).collect();
        audit(&world(&format!("vitrine 1\nnodes A B\nconf all add \"appendonly yes\"\n{lines}")), quick())
    };
    let (one, other, two) = (without_aof(&["A"]), without_aof(&["B"]), without_aof(&["A", "B"]));
    assert_eq!(regressions(&one, &other), []);
    assert_eq!(regressions(&two, &one), []);
    assert_eq!(regressions(&one, &two), [finding(&two, "snapshots-only").clone()]);
    assert_eq!(regressions(&without_aof(&[]), &one), [finding(&one, "snapshots-only").clone()]);
}

#[test]
fn invalid_lines_keep_their_passwords_out() {
    let conf = r#"port 7001\nappendfsync allways\n  requirepas\thunter2\nmasterauth=swordfish\nabc123\nuser x on hunter2\n"#;
    let report =
        audit(&world(&format!("vitrine 1\nnodes A\nrun for 1s\nwrite-conf A \"{conf}\"\n")), quick());
    assert!(finding(&report, "does-not-start").scenario.contains("requirepas"));
    replay_scenarios(&report);
}

#[test]
fn a_malformed_acl_file_keeps_its_password_out() {
    let text = r#"vitrine 1
nodes A
conf A add "aclfile users.acl"
file A users.acl text "user x on nopass\n"
run for 1s
upload A users.acl text "user x on hunter2\n"
"#;
    let report = audit(&world(text), quick());
    assert!(finding(&report, "does-not-start").scenario.contains("user x on invalid-rule"));
    replay_scenarios(&report);
}

#[test]
fn names_stay_text() {
    let report = audit(
        &world("vitrine 1\nnodes \"<b>|x\"\n"),
        Options { max_outage_us: Some(3_600_000_000), ..quick() },
    );
    assert!(flaws(&report).contains(&"max-outage"), "an open outage exceeds any limit");
    let markdown = report.to_markdown();
    assert!(markdown.contains("| \\<b>\\|x (master) | data lost ! |"), "{markdown}");
    assert!(report.to_string().contains("<b>|x (master)  data lost !"));
    replay_scenarios(&report);
}
