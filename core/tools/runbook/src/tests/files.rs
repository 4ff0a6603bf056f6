//! Tests that a runbook's file programs put files where the real ones do, and fail where those fail.

use super::*;

const AOF: &str = "nodes A1\nconf A1 add \"appendonly yes\"";

/// Returns whether a backup passes whose steps follow a `SAVE` on A1.
fn backs_up(servers: &str, steps: &str) -> bool {
    let report =
        check_script(servers, &format!("set -e\nssh A1 <<'END'\nset -e\nredis-cli save\n{steps}\nEND"));
    assert!(report.complete, "{report}");
    report.ok
}

#[test]
fn a_folder_is_copied_only_with_r() {
    assert!(backs_up(AOF, "cp -r /data/appendonlydir /backup/"));
    assert!(!backs_up(AOF, "cp /data/appendonlydir /backup/"));
    assert!(!backs_up(AOF, "cp /data/* /backup/"));
    assert!(backs_up(ONE, "cp /data/* /backup/"));
}

#[test]
fn a_copy_into_a_missing_folder_fails() {
    assert!(backs_up(ONE, "mkdir /backup; mkdir /backup/day; cp /data/dump.rdb /backup/day/"));
    assert!(!backs_up(ONE, "mkdir /backup; cp /data/dump.rdb /backup/day/"));
    assert!(!backs_up(ONE, "mkdir /backup; cp /data/dump.rdb /backup/day/dump.rdb"));
}

#[test]
fn a_folder_goes_into_an_existing_one() {
    for (copy, path) in [
        ("cp -r /data /backup/day", "day/data"),
        ("cp -r /data/. /backup/day", "day"),
        ("cp -r /data /backup/new", "new"),
        ("rsync -a /data /backup/new", "new/data"),
        ("rsync -a /data/ /backup/day", "day"),
    ] {
        let steps = format!("mkdir /backup; mkdir /backup/day; {copy}; test -f /backup/{path}/dump.rdb");
        assert!(backs_up(ONE, &steps), "{copy}");
    }
}

/// Returns whether these steps restore the data folder's backup in /backup, while A1 is stopped.
fn restores(steps: &str) -> bool {
    let text = format!(
        "ssh A1\nsystemctl stop redis; cp -r /data /backup; systemctl start redis\nsleep 1\n\
         systemctl stop redis\n{steps}\nsystemctl start redis"
    );
    let inputs = Inputs { goal: Some("restore".parse().unwrap()), ..single_run(Pace::Script) };
    let report = finish(Check::new(&world(AOF), &text, inputs).unwrap());
    assert!(report.complete, "{report}");
    report.ok
}

#[test]
fn a_copy_takes_the_place_of_a_removed_folder() {
    for steps in [
        "rm -r /data/appendonlydir; cp -r /backup/appendonlydir /data/appendonlydir",
        "rm -r /data/appendonlydir; cp -r /backup/appendonlydir/ /data/appendonlydir/",
        "rm -r /data/appendonlydir; cp -r /backup/appendonlydir /data",
        "rm -r /data; mv /backup /data",
        "mv /data /old; cp -a /backup /data",
    ] {
        assert!(restores(steps), "{steps}");
    }
}

#[test]
fn a_folder_that_lands_inside_the_old_one_restores_nothing() {
    for steps in [
        "cp -r /backup/appendonlydir /data/appendonlydir",
        "rm /data/appendonlydir/*; cp -r /backup/appendonlydir /data/appendonlydir",
        "rm -r /data/*; cp -r /backup /data",
        "mv /backup/appendonlydir /data/",
    ] {
        assert!(!restores(steps), "{steps}");
    }
}

#[test]
fn what_the_check_only_guesses_does_not_fail_a_script() {
    assert!(backs_up(ONE, "ls -l /data/appendonlydir; cp /data/dump.rdb /backup/"));
    assert!(backs_up(ONE, "cp /data/appendonly.aof /b/2027.01 || true; cp /data/dump.rdb /b/2027.01/"));
}

#[test]
fn a_backup_of_an_unknown_node_names_the_nodes() {
    let text = "ssh A1\nsystemctl stop redis\ncp /b.rdb /data/dump.rdb\nsystemctl start redis";
    let report = with_variables(ONE, text, &[("/b.rdb", "redis")]);
    assert_finding(&report, 3, Topic::Unchecked, "No node is named `redis`");
    assert!(report.to_string().contains("whose dump to use: A1."), "{report}");
}
