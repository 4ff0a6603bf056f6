//! Tests runbooks that make or restore backups, or that touch files whose effect the check cannot know.

use super::*;

const RESTORE: &str = "ssh A1\n[ -f FILE ] || exit 1\nsystemctl stop redis\ncp FILE /var/lib/redis/dump.rdb\nsystemctl start redis";

#[test]
fn a_backup_from_before_the_runbook_is_an_input() {
    for path in ["redis/monday.rdb", "/var/lib/redis/monday.rdb", "/backups/dump.rdb", "/root/monday.rdb"] {
        let text = RESTORE.replace("FILE", path);
        let report = check_script(ONE, &text);
        assert_finding(&report, 4, Topic::Unchecked, "Enter a node whose dump");
        assert_eq!(report.verdict, Verdict::Incomplete, "{path}");
        assert!(report.needs.iter().any(|need| need.name == path && need.missing));
        let report = with_variables(ONE, &format!("sleep 1; {text}"), &[(path, "A1")]);
        assert!(report.complete && report.clients.lost > 0, "{path}");
        assert!(report.headline.starts_with("The runbook reaches its goal: restore"), "{path}");
        assert_eq!(assert_finding(&report, 4, Topic::Lost, "newer than the backup"), Level::Note);
    }
}

#[test]
fn following_the_advice_to_keep_the_current_dump_passes() {
    let text = format!("sleep 1; {}", RESTORE.replace("FILE", "/b.rdb"));
    let report = with_variables(ONE, &text, &[("/b.rdb", "A1")]);
    assert!(report.findings.iter().any(|finding| finding.advice.contains("copy the current dump elsewhere")));
    let text = text.replace("\ncp ", "\ncp /var/lib/redis/dump.rdb /backup/\ncp ");
    assert!(with_variables(ONE, &text, &[("/b.rdb", "A1")]).ok);
}

#[test]
fn a_restore_does_not_excuse_a_later_loss() {
    let text =
        RESTORE.replace("FILE", "/b.rdb") + "\nsleep 1\nredis-cli shutdown nosave\nsystemctl start redis";
    assert_eq!(with_variables(ONE, &text, &[("/b.rdb", "A1")]).verdict, Verdict::Failed);
}

#[test]
fn a_dump_that_the_server_overwrites_restores_nothing() {
    let text = "ssh A1\nredis-cli save\ncp /data/dump.rdb ~/backup/\nsleep 1\ncp ~/backup/dump.rdb /data/\nsystemctl restart redis";
    assert_eq!(
        assert_finding(&check_script(ONE, text), 5, Topic::Goal, "nothing was restored"),
        Level::Error
    );
}

#[test]
fn a_backup_is_measured_compressed_and_pruned() {
    let text = "set -e\nssh A1\nredis-cli save\nF=/backup/$(openssl rand -hex 4).rdb\ncp /data/dump.rdb $F\n\
                [ $(stat -c%s $F) -gt 1000 ]\nSIZE=$(du -h $F | cut -f1)\ngzip $F\n[ ! -f $F ]\nsha256sum $F.gz\n\
                find /backup -name '*.gz' -mtime +7 -delete\ngunzip $F.gz\ntest -f $F\necho ${#F} ${SIZE: -1}";
    let report = check_script(ONE, text);
    assert_eq!((report.verdict, replies(&report).pop()), (Verdict::Passed, Some("20 K")));
}

#[test]
fn file_operations_with_unknown_effects_are_unchecked() {
    for (command, words) in [
        ("find /var/lib/redis -mtime +7 -delete", "only prunes"),
        ("find /backup -name '*.rdb' -delete", "only prunes"),
        ("find /backup -mtime +1 -exec systemctl stop redis {} +", "only prunes"),
        ("gzip /data/dump.rdb", "only on a copy"),
        (
            "cp /data/dump.rdb /backup/; gzip /backup/dump.rdb; cp /backup/dump.rdb.gz /data/dump.rdb",
            "compressed",
        ),
        ("cd /data; cp dump.rdb /var/lib/redis/dump.rdb", "the same file"),
        ("rm -rf ~/cluster/7001/*", "not clear"),
        ("rm -f /tmp/redis/dump.rdb", "not clear"),
        ("echo 'hz 1' >> ~/redis.conf", "is not available"),
        ("echo 'hz 1' > /home/ops/redis/redis.conf", "a server uses"),
        ("echo '@hourly root redis-cli flushall' > /etc/cron.d/redis-backup", "not simulated"),
        ("echo MemoryMax=1M > /etc/systemd/system/redis.service.d/override.conf", "not simulated"),
        ("echo 'user default off' >> /etc/redis/users.acl", "not simulated"),
        ("echo b > /proc/sysrq-trigger", "not simulated"),
        ("diff /etc/a /etc/b && systemctl stop redis", "The result of `diff`"),
        ("set -e; diff /etc/a /etc/b", "The result of `diff`"),
        ("mv /etc/redis/redis.conf /tmp/", "cannot lose its configuration"),
        ("echo x > /data/appendonlydir/manifest", "cannot be edited"),
        ("docker compose down", "depends on volumes"),
    ] {
        let report = check_script(ONE, &format!("ssh A1\nredis-cli save\n{command}"));
        assert_finding(&report, 3, Topic::Unchecked, words);
    }
}

#[test]
fn unrelated_files_and_units_are_not_mistaken_for_the_server() {
    let text = ":workload load stop\nssh A1\necho vm.overcommit_memory=1 >> /etc/sysctl.conf\nrm -f /tmp/redis-failover.lock\n\
                diff /etc/a /etc/b\nsystemctl restart redis";
    assert_eq!(check_script(ONE, text).verdict, Verdict::Passed);
    for command in ["systemctl stop redis-backup.timer", "pkill redis-cli"] {
        assert_finding(
            &check_script(ONE, &format!("ssh A1 {command}")),
            1,
            Topic::Unchecked,
            "not a Redis server",
        );
    }
}

#[test]
fn a_backup_has_a_fresh_dump_of_every_shard() {
    let script = |nodes: &str, from: &str, to: &str| {
        format!(
            "#!/bin/sh\nfor n in {nodes}; do redis-cli -h $n save; scp {from}:/data/dump.rdb /backup/{to}.rdb; done"
        )
    };
    assert!(check_script(SIX, &script("A1 B2 C1", "$n", "$n")).ok);
    for (text, words) in [
        (script("A1 B1 C1", "$n", "all"), "lacks the keys of A1 and B1"),
        (script("A1 A2 B1", "$n", "$n"), "lacks the keys of C1"),
        (script("A1 B1 C1", "A1", "$n"), "lacks the keys of B1 and C1"),
        (script("A1", "A2", "$n"), "A2 has accepted no `SAVE`"),
        (script("A1 B1 C1", "$n", "$n") + "; rm /backup/*.rdb", "No copy"),
    ] {
        assert_eq!(assert_finding(&check_script(SIX, &text), 2, Topic::Goal, words), Level::Error);
    }
}

#[test]
fn a_restore_with_reversed_arguments_fails() {
    let text = "ssh A1\nsystemctl stop redis\ncp /data/dump.rdb /b.rdb\nsystemctl start redis";
    let report = with_variables(ONE, text, &[("/b.rdb", "A1")]);
    assert_eq!(assert_finding(&report, 3, Topic::Script, "overwrites your existing backup"), Level::Error);
}

#[test]
fn a_folder_with_a_dot_means_its_contents() {
    let text = "ssh A1\nredis-cli save; cp -a /data /backup/old; sleep 1\ncp -a /backup/old/. /data/";
    assert_finding(&check_script(ONE, text), 3, Topic::Goal, "nothing was restored");
}

#[test]
fn a_backup_that_never_saves_has_a_warning() {
    let report = check_script("nodes A1\nA1> SAVE\nrun for 1s", "scp A1:/data/dump.rdb /backup/");
    assert_eq!(assert_finding(&report, 1, Topic::Goal, "old dump"), Level::Warning);
}

/// Checks a backup of the replica A2 whose dump is written by `save`, after `before` and five seconds of writes.
fn backup_of_replica(before: &str, save: &str, size: &str) -> Report {
    let lines = format!(
        "nodes A1 A2\nconf all \"port 6379\\nsave 3600 1\\nrepl-diskless-sync-delay 0\"\nrun for 1s\n\
         A2> REPLICAOF 10.0.0.1 6379\nworkload app seeds A1 rate 40 keys 100000\n{size}\nrun for 3s"
    );
    let text =
        format!("{before}\nssh A2\nsleep 5\n{save}\ncp /data/dump.rdb /backup/\nsystemctl start redis");
    let inputs = Inputs { goal: Some("backup".parse().unwrap()), ..single_run(Pace::Script) };
    finish(Check::new(&world(&lines), &text, inputs).unwrap())
}

#[test]
fn a_stale_replica_makes_no_backup_whatever_starts_its_save() {
    let save_point = "redis-cli config set save '5 0'; sleep 60";
    let both = "ssh A1 systemctl stop redis; systemctl stop redis; ssh A1 systemctl start redis";
    for save in ["redis-cli save", "redis-cli shutdown; sleep 1", "systemctl stop redis", save_point, both] {
        let report = backup_of_replica(":cut A1 A2 for 70s", save, "");
        assert!(!report.goals[0].reached, "{save}");
        assert_finding(&report, 4, Topic::Goal, "A2 was behind its master");
        assert!(backup_of_replica("true", save, "").goals[0].reached, "{save}");
    }
}

#[test]
fn a_dump_need_not_have_the_writes_after_its_save_began() {
    let late_stop = "redis-cli save; sleep 5; redis-cli shutdown nosave; sleep 1";
    assert!(backup_of_replica("true", late_stop, "").goals[0].reached);
    for save in ["systemctl stop redis", "redis-cli config set save '5 0'; sleep 60"] {
        assert!(backup_of_replica("true", save, "size A1 1GB").goals[0].reached, "{save}");
    }
}
