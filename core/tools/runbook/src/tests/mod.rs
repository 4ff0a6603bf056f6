//! Checks of runbooks on small worlds. `findings` covers operator mistakes, `data` lost keys, `reading` text
//! formats, `shell` and `functions` the language, `machines` host operations, `coverage` commands that do not
//! run, `inputs` user inputs, and `runs` races.

mod advice;
mod backups;
mod cases;
mod consequences;
mod containers;
mod coverage;
mod data;
mod declarations;
mod docker;
mod files;
mod findings;
mod folders;
mod functions;
mod goals;
mod inherited;
mod inputs;
mod kernel;
mod kubernetes;
mod localhost;
mod lockouts;
mod machines;
mod passwords;
mod pods;
mod programs;
mod reading;
mod restores;
mod runs;
mod scale;
mod shell;
mod supervisors;
mod upgrades;
mod versions;

use super::*;
use vitrine_core::sim::language::Scenario;
use vitrine_report::runbook::{Clients, Commands, Finding, Line, LineNumber, LineState, NeedKind, Topic};
use vitrine_report::{Level, SECOND_US, Verdict};

const DISK_CHANGE: &str = include_str!("../../../../../tests/corpus/runbooks/disk-change.sh");
/// The cluster that [`DISK_CHANGE`] is written for.
const SHOP: &str = "nodes A1 A2 B1 B2 C1 C2\nconf all <<END\nappendonly yes\ncluster-enabled yes\ncluster-node-timeout 5000\n\
    cluster-require-full-coverage no\nrequirepass s3cret\nmasterauth s3cret\nmaxmemory 256mb\nmaxmemory-policy volatile-lru\nEND\n\
    shard A1 A2\nshard B1 B2\nshard C1 C2\nexpect formed within 60s\nworkload shop clients 20 rate 300 keys 2000 password s3cret\nrun for 3s";
/// A1, B1, C1, A2, B2, C2 on 10.0.0.1:7001 and up.
const SIX: &str = "cluster timeout 2s\nconf all add \"repl-diskless-sync-delay 1\"\nformed";
const ONE: &str = "nodes A1";

fn world(lines: &str) -> World {
    let (world, outcome) =
        Scenario::parse(&format!("vitrine 1\nseed 1\n{lines}\n")).unwrap().run(u64::MAX).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    world
}

fn finish(mut check: Check) -> Report {
    let report = std::iter::repeat_with(|| check.poll()).flatten().next().unwrap();
    println!("{report}");
    report
}

/// tests/runbook_audit.rs covers the failure audit.
fn without_audit(pace: Pace) -> Inputs {
    // The servers of these scenarios have no `dir`.
    let folders = ("data-dir".into(), "/data,/var/lib/redis,/var/lib/redis/{port}".into());
    Inputs { audit: false, variables: [folders].into(), ..pace.into() }
}

/// One run is enough for most tests, and three times as fast.
fn single_run(pace: Pace) -> Inputs {
    Inputs { runs: 1, ..without_audit(pace) }
}

fn check_at_pace(lines: &str, text: &str, pace: Pace) -> Report {
    finish(Check::new(&world(lines), text, single_run(pace)).unwrap())
}

fn check_script(lines: &str, text: &str) -> Report {
    check_at_pace(lines, text, Pace::Script)
}

fn with_variables(lines: &str, text: &str, variables: &[(&str, &str)]) -> Report {
    let mut inputs = single_run(Pace::Script);
    inputs.variables.extend(variables.iter().map(|&(name, value)| (name.into(), value.into())));
    finish(Check::new(&world(lines), text, inputs).unwrap())
}

/// Checks a script with no other variables than these `NAME=VALUE` pairs.
fn check_on(world: &World, text: &str, variables: &[&str]) -> Report {
    let pairs = variables.iter().map(|it| it.split_once('=').unwrap());
    let variables = pairs.map(|(name, value)| (name.into(), value.into())).collect();
    finish(Check::new(world, text, Inputs { variables, ..single_run(Pace::Script) }).unwrap())
}

/// Asserts that a line has a finding with these words in its text or advice. Returns its level.
#[track_caller]
fn assert_finding(report: &Report, line: LineNumber, topic: Topic, words: &str) -> Level {
    let fits = |finding: &&Finding| {
        finding.line == line && finding.topic == topic && finding.to_string().contains(words)
    };
    report
        .findings
        .iter()
        .find(fits)
        .unwrap_or_else(|| panic!("line {line} has no {topic:?} with `{words}`"))
        .level
}

fn line(report: &Report, number: u32) -> &Line {
    report.lines.iter().find(|line| line.line == number).unwrap()
}

/// Returns the replies and the output of all lines.
fn replies(report: &Report) -> Vec<&str> {
    report.lines.iter().flat_map(|line| &line.replies).map(String::as_str).collect()
}

#[test]
fn the_disk_change_leaves_a_new_node_id_and_a_stale_one() {
    let report = check_at_pace(SHOP, DISK_CHANGE, Pace::Person);
    assert_eq!((report.verdict, report.ok, report.complete), (Verdict::Failed, false, true));
    assert_finding(&report, 22, Topic::Stranger, "A1 restarted with a new ID");
    assert_finding(&report, 22, Topic::OldId, "A2, B1, B2, C1 and C2 still list the old ID of A1");
    assert_finding(&report, 16, Topic::Reply, "could not connect to A1");
    assert_finding(&report, 18, Topic::Reply, "`$OLD_ID` is empty");
    assert!(line(&report, 11).changes.contains(&"A2 is a master.".to_owned()));
    assert!(line(&report, 11).clients.operations > 500);
}

#[test]
fn the_corrected_disk_change_is_clean_at_both_paces() {
    let (stop, id) = (
        "ssh $MASTER_IP sudo systemctl stop redis@$MASTER_PORT\n",
        "OLD_ID=$(redis-cli $MASTER CLUSTER MYID)\n",
    );
    let corrected = DISK_CHANGE.replace(&format!("{stop}{id}"), &format!("{id}{stop}"));
    for pace in [Pace::Person, Pace::Script] {
        let report = check_at_pace(SHOP, &corrected, pace);
        assert_eq!((report.verdict, report.clients.errors, report.clients.lost), (Verdict::Passed, 0, 0));
        assert_eq!(assert_finding(&report, 22, Topic::Stranger, "its old ID is forgotten"), Level::Note);
    }
}

#[test]
fn the_example_fits_the_servers_that_are_open() {
    assert_eq!(example(&world(SHOP)), DISK_CHANGE);
    let report = check_script(SIX, &example(&world(&format!("{SIX}\nrun for 1s"))));
    assert!(report.complete && report.findings.iter().any(|finding| finding.topic == Topic::OldId));
    for lines in [ONE, "sentinels S1 S2 S3 of mymaster quorum 2\nrun for 1s"] {
        let report = check_script(lines, &example(&world(lines)));
        assert!(report.complete && report.findings.iter().any(|finding| finding.topic == Topic::Config));
    }
}

#[test]
fn the_example_logs_in_as_a_named_user_if_the_default_user_is_off() {
    let users = "conf all add \"user default off\"\nconf all add \"user ops on >pw ~* &* +@all\"\n\
                 conf all add \"masteruser ops\"\nconf all add \"masterauth pw\"";
    let cluster = SIX.replace("formed", &format!("{users}\nformed\nrun for 1s"));
    for (lines, topic) in [(cluster, Topic::OldId), (format!("{ONE}\n{users}"), Topic::Config)] {
        let report = check_script(&lines, &example(&world(&lines)));
        assert!(report.complete && report.findings.iter().any(|finding| finding.topic == topic), "{report}");
    }
}

#[test]
fn a_check_leaves_the_world_unchanged_and_replays_as_a_scenario() {
    let mut own = world(&format!("{SIX}\nrun for 3s\ncluster> SET a 1\nexpect ok"));
    let mut untouched = own.clone();
    let report = finish(
        Check::new(&own, "redis-cli -h A2 cluster failover\n:kill B2", without_audit(Pace::Person)).unwrap(),
    );
    assert_eq!((own.run_for(SECOND_US), own.hash()), (untouched.run_for(SECOND_US), untouched.hash()));
    let scenario = Scenario::parse(&report.scenario).unwrap();
    assert!(
        vitrine_report::playback::runbook_start_us(&scenario)
            .is_some_and(|start_us| start_us > 5 * SECOND_US)
    );
    let (played, outcome) = scenario.run(u64::MAX).unwrap();
    assert!(outcome.is_ok() && outcome.held == 1, "{outcome:?}");
    assert!(played.node("A1").unwrap().status().master.is_some() && played.node("B2").is_none());
}

#[test]
fn a_check_reports_progress_and_can_be_stopped() {
    let mut check = Check::new(
        &world(ONE),
        "redis-cli -p 7001 PING\nsleep 3000\necho never",
        without_audit(Pace::Script),
    )
    .unwrap();
    while check.progress().seconds < 2 {
        assert!(check.poll().is_none());
    }
    assert_eq!(check.progress().line, 2);
    check.stop();
    let report = check.poll().unwrap();
    assert_finding(&report, 2, Topic::Unchecked, "You stopped");
    assert_eq!((report.verdict, line(&report, 3).state), (Verdict::Incomplete, LineState::NotReached));
}

#[test]
fn every_limit_has_an_error_message() {
    for (text, words) in [
        ("sleep 2h", "one hour"),
        ("while true; do :; done", "commands"),
        ("echo {1..9999}{1..9999}{x}", "words"),
        ("echo 1 | awk -v =1 '{print $1+1}'", "awk"),
        ("f() { f; }; f", "levels deep"),
        ("X=aaaaaaaa; for n in {1..20}; do X=$X$X; done", "MiB"),
        ("for n in {1..999999}; do :; done", "words"),
        (&format!("echo {}", "$(".repeat(500)), "levels deep"),
    ] {
        assert_finding(&check_script(ONE, text), 1, Topic::Unchecked, words);
    }
    let refused =
        |text: &str| Check::new(&world(ONE), text, without_audit(Pace::Script)).err().unwrap().to_string();
    assert!(refused(&"echo\n".repeat(LINES_MAX + 1)).contains("in parts"));
    assert!(refused("# Title\n\nOnly words here.\n").contains("no command"));
}

#[test]
fn a_runbook_replaces_a_machine() {
    let text = ":add-node A3\nredis-cli --cluster add-node $addr(A3) $addr(A1) --cluster-slave --cluster-master-id $id(A1)\nsleep 15\n\
                :remove-node A2\nredis-cli -h A2 PING\n";
    let report = check_at_pace(SIX, text, Pace::Person);
    let says =
        |number, words: &str| report.findings.iter().any(|it| it.line == number && it.text.contains(words));
    assert!(says(4, "A2 was removed, but") && says(5, "There is no host `A2`"), "{report}");
    assert!(line(&report, 2).changes.iter().any(|change| change.contains("A3")), "{report}");
}

#[test]
fn the_scenario_of_a_check_on_large_files_has_generated_keys() {
    let files =
        "nodes A1\nfile A1 dump.rdb keys \"210 string value 100kB\"\nconf A1 \"port 7001\"\nrun for 2s";
    let report = check_script(files, "redis-cli -p 7001 DBSIZE");
    assert!(report.remarks.iter().any(|remark| remark.contains("generated keys")), "{report}");
    let (played, outcome) = Scenario::parse(&report.scenario).unwrap().run(u64::MAX).unwrap();
    assert!(outcome.is_ok() && played.node("A1").unwrap().status().keys >= 210, "{outcome:?}");
}

#[test]
fn the_load_uses_the_aclfile_password_and_ignores_a_removed_node() {
    let lines = "nodes A1 B1\nconf A1 \"port 7001\\naclfile users.acl\\nmasterauth pw\"\n\
                 file A1 users.acl text \"user default on >pw ~* +@all\\n\"\nremove-node B1";
    let report = check_script(lines, "redis-cli -p 7001 -a pw --no-auth-warning PING\nsleep 1");
    assert!(report.complete && report.clients.operations > 0 && report.clients.errors == 0, "{report}");
    assert!(!report.to_string().contains("B1 was removed"), "{report}");
}

#[test]
fn a_password_that_is_only_in_the_aclfile_is_found() {
    let lines = "nodes A1\nconf A1 \"port 7001\\naclfile users.acl\"\n\
                 file A1 users.acl text \"user default on >pw ~* +@all\\n\"\nrun for 1s";
    assert!(example(&world(lines)).contains("export REDISCLI_AUTH=pw\n"));
    let report = check_script(lines, "sleep 1");
    assert!(report.complete && report.clients.operations > 0 && report.clients.errors == 0, "{report}");
}

#[test]
fn the_load_logs_in_as_a_named_user_if_the_default_user_is_off() {
    let users = "conf all add \"user default off\"\nconf all add \"user shop on >pw ~* +@all -@admin\"";
    let report = check_script(&format!("{ONE}\n{users}"), "sleep 1");
    assert!(report.complete && report.clients.operations > 0 && report.clients.errors == 0, "{report}");
}

#[test]
fn a_load_that_cannot_log_in_is_not_blamed_on_the_runbook() {
    // The hash of `pw`.
    let users = "conf all add \"user default off\"\nconf all add \"user shop on #30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4 ~* +@all\"";
    for nodes in [ONE, "cluster shards 3 replicas 0"] {
        let formed = if nodes == ONE { "" } else { "formed" };
        let report = check_script(&format!("{nodes}\n{users}\n{formed}"), "sleep 2");
        assert_eq!(
            report.headline,
            "The check is incomplete: clients could not log in. No state-changing command was found."
        );
        assert_eq!((report.clients, report.findings.len()), (Clients::default(), 1));
        assert_finding(&report, 0, Topic::Clients, "without load");
        assert!(!report.to_string().contains("Tested with"), "{report}");
        assert_finding(&report, 0, Topic::Clients, "user NAME password SECRET");
        assert!(!report.to_string().contains("errors"));
    }
    let own = "run for 1s\nworkload good rate 50 user shop password pw\nworkload bad rate 50 user shop password old";
    let report = check_script(&format!("{ONE}\n{users}\n{own}"), "sleep 2\nfrobnicate");
    assert_eq!(
        report.headline,
        "The check is incomplete: clients could not log in, and 1 step could not be checked. 0 of 1 state-changing command ran."
    );
    assert!(report.clients.operations > 50 && report.clients.errors == 0);
    assert_finding(&report, 0, Topic::Clients, "`:workload bad stop`");
}
