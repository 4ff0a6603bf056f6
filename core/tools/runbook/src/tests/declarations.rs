//! Tests runbook lines that are not simulated, and the declarations with which the user tells the check what
//! such a line does.

use super::*;

#[test]
fn only_errors_before_an_unsimulated_line_fail_the_check() {
    for (text, verdict) in [
        ("systemctl stop redis\n./start.sh\nredis-cli -h A1 ping", Verdict::Incomplete),
        ("./prepare.sh\nuntil redis-cli -h A1 get a | grep -q 1; do sleep 100; done", Verdict::Incomplete),
        ("```\nsystemctl stop redis\n```\nThen run `systemctl start redis` again.", Verdict::Incomplete),
        ("redis-cli -h A1 set a\n./start.sh", Verdict::Failed),
    ] {
        let report = finish(Check::new(&world(ONE), text, Pace::Script.into()).unwrap());
        assert_eq!(report.verdict, verdict, "{text}");
    }
}

#[test]
fn pasting_the_advised_option_completes_the_check() {
    let world = world(ONE);
    for (text, declaration) in [
        ("sudo curl -s https://chat.example", "curl=unrelated"),
        ("curl -s x > /dev/null 2>&1 || exit 1", "curl=unrelated"),
        ("curl -s x; if false; then curl -s y; fi", "curl=unrelated"),
        ("ssh A1 aws s3 cp /a s3://b", "aws s3 cp=unrelated"),
        ("systemctl stop shop", "shop=unrelated"),
        ("docker compose restart web", "web=unrelated"),
        ("ssh web1 reboot", "web1=unrelated"),
        ("source /etc/profile", "line 1=unrelated"),
        ("echo x > /etc/cron.d/x", "line 1=unrelated"),
        ("sleep 1 &\necho next", "line 1=unrelated"),
        ("if probe; then echo up; fi", "line 1=means true"),
        ("[[ -f /srv/flag ]] || exit 1", "line 1=means true"),
        ("X=$(curl x | jq .a); [ $X = VALUE ] || exit 1", "line 1=means echo VALUE"),
    ] {
        let (name, value) = declaration.split_once('=').unwrap();
        let before = check_on(&world, text, &[]);
        assert_finding(&before, 1, Topic::Unchecked, &vitrine_report::runbook::var_option(name, value));
        let after = check_on(&world, text, &[declaration]);
        assert!(after.ok && after.declarations[0].lines == [1], "{text}");
        // The page keeps a value only if its field stays the same.
        let fields = |report: &Report| {
            Vec::from_iter(report.needs.iter().filter(|it| it.name == name).map(|it| it.kind))
        };
        assert!(fields(&before).len() == 1 && fields(&before) == fields(&after), "{text}");
    }
}

#[test]
fn a_declaration_hides_no_simulated_command_and_guesses_no_result() {
    let world = world(ONE);
    for (text, declaration, verdict) in [
        ("systemctl stop redis", "systemctl=unrelated", Verdict::Failed),
        ("systemctl stop shop redis", "shop=unrelated", Verdict::Failed),
        ("docker stop web A1", "line 1=unrelated", Verdict::Failed),
        ("docker stop web db", "web=unrelated", Verdict::Incomplete),
        ("notify && systemctl stop redis", "line 1=unrelated", Verdict::Failed),
        ("if probe; then echo up; fi", "line 1=unrelated", Verdict::Incomplete),
        ("X=$(probe)", "probe=unrelated", Verdict::Incomplete),
        ("redis-cli -h $HOST flushall", "line 1=unrelated", Verdict::Incomplete),
        ("again", "again=means again", Verdict::Incomplete),
        ("./halt.sh", "halt.sh=means :kill A1", Verdict::Failed),
        ("svc stop", "svc=means systemctl $1 redis", Verdict::Failed),
    ] {
        assert_eq!(check_on(&world, text, &[declaration]).verdict, verdict, "{text}");
    }
}

#[test]
fn the_report_lists_declarations_without_their_secrets() {
    let report = check_on(&world(ONE), "X=$(vault read)", &["vault=means echo hunter2", "crul=unrelated"]);
    assert_finding(&report, 0, Topic::Script, "`crul` was not used");
    assert!(report.to_string().contains("Declared: `vault=means echo …`, used in line 1"));
    assert!(!serde_json::to_string(&report).unwrap().contains("hunter2"));
}

#[test]
fn an_unrelated_upload_must_still_wait_for_the_save() {
    let text = "ssh A1\nredis-cli save; redis-cli bgsave\naws s3 cp /data/dump.rdb s3://b";
    assert_finding(&with_variables(ONE, text, &[("aws", "unrelated")]), 3, Topic::Script, "previous dump");
}

#[test]
fn a_downloaded_backup_keeps_the_name_that_the_report_asks_for() {
    let text = "T=$(mktemp -d); fetch $T; cp $T/b.rdb /mnt/x/; cd /mnt/x || exit 1";
    let report = with_variables(ONE, text, &[("fetch", "unrelated")]);
    let backup = &report.needs.iter().find(|need| need.name.ends_with(".rdb")).unwrap().name;
    assert!(with_variables(ONE, text, &[("fetch", "unrelated"), (backup, "A1")]).ok);
}

#[test]
fn planned_downtime_can_be_allowed() {
    let restart = "systemctl stop redis; sleep 6; systemctl start redis";
    let block = "redis-cli config set min-replicas-to-write 1";
    for (text, limit, level) in [
        (restart, "10s", Level::Warning),
        (restart, "4s", Level::Error),
        (&format!("{block}; sleep 5; {}", block.replace('1', "0")), "10s", Level::Warning),
        (block, "10m", Level::Error),
    ] {
        let report = with_variables(ONE, &format!("ssh A1\n{text}"), &[("max-outage", limit)]);
        assert_eq!(assert_finding(&report, 2, Topic::Clients, "wait"), level, "{text} {limit}");
    }
}

#[test]
fn a_declared_output_does_not_excuse_the_command_that_uses_it() {
    let (text, output) = ("docker update $(lookup A1)", ("line 1", "means echo A1"));
    assert_finding(&with_variables(ONE, text, &[output]), 1, Topic::Unchecked, "docker update=unrelated");
    assert!(with_variables(ONE, text, &[output, ("docker update", "unrelated")]).complete);
}

#[test]
fn max_outage_also_limits_a_pause_that_protects_a_failover() {
    let pair = "nodes M R\nconf R add \"replicaof 10.0.0.1 7001\"\nexpect link R up within 10s";
    let text = "redis-cli -h M client pause 9000 write\nsleep 7\nredis-cli -h R replicaof no one\n\
                redis-cli -h M replicaof 10.0.0.2 7002\nredis-cli -h M client unpause";
    for (limit, level) in [("1s", Level::Error), ("1m", Level::Warning)] {
        let report = with_variables(pair, text, &[("max-outage", limit)]);
        assert_eq!(assert_finding(&report, 1, Topic::Clients, "wait"), level, "{limit}");
    }
}

#[test]
fn an_unrelated_line_skips_no_command_to_a_server() {
    let world = world(ONE);
    for (text, is_complete) in [
        (". ~deploy/.profile", true),
        ("ls -t /srv/backups/*.rdb | tail -n +6 | xargs -r rm -f", true),
        ("lookup | xargs redis-cli -h A1 del", false),
        ("lookup | grep -q x && redis-cli -h A1 flushall", false),
        ("wipe() { redis-cli -h A1 flushall; }; lookup | wipe", false),
        ("CLI='redis-cli -h A1'; lookup | $CLI flushall", false),
        ("export X=$(lookup)", false),
    ] {
        let text = format!("{text}\nredis-cli -h A1 set a 1");
        assert!(!check_on(&world, &text, &[]).complete, "{text}");
        assert_eq!(
            check_on(&world, &text, &["line 1=unrelated", "data-dir=/data"]).complete,
            is_complete,
            "{text}"
        );
    }
}

#[test]
fn harm_that_no_later_step_can_undo_fails_despite_an_unsimulated_line() {
    const WIPE: &str = "systemctl stop redis; rm /data/dump.rdb; systemctl start redis";
    const MOVE: &str = "systemctl stop redis; mv /data/dump.rdb /backup/; systemctl start redis";
    const OUTAGE: &str = "systemctl stop redis; sleep 10";
    let maintenance = Some("maintenance");

    let world = world(ONE);
    for (steps, goal, error) in [
        (WIPE, maintenance, Some(Topic::Lost)),
        (OUTAGE, maintenance, Some(Topic::Clients)),
        // The skipped step could bring the copy back, start the server in time, or reload the keys.
        (MOVE, maintenance, None),
        ("systemctl stop redis", maintenance, None),
        ("redis-cli -h A1 flushall", maintenance, None),
        // It could also be a restore, which needs downtime and discards newer writes.
        (WIPE, Some("restore"), None),
        (WIPE, None, None),
        (OUTAGE, None, None),
    ] {
        let inputs = Inputs { goal: goal.map(|it| it.parse().unwrap()), ..single_run(Pace::Script) };
        let report = finish(Check::new(&world, &format!("{steps}\n./next.sh"), inputs).unwrap());
        let errors = report.findings.iter().filter(|it| it.level == Level::Error).map(|it| it.topic);
        assert_eq!(Vec::from_iter(errors), Vec::from_iter(error), "{steps} {goal:?}");
    }
}

#[test]
fn an_outage_counts_against_the_limit_only_up_to_an_unsimulated_line() {
    for (text, verdict) in [
        ("systemctl stop redis; sleep 20\n./start.sh", Verdict::Failed),
        ("systemctl stop redis; sleep 5\n./start.sh\nsleep 20", Verdict::Incomplete),
        ("systemctl stop redis\nsleep 20 &\nsystemctl start redis", Verdict::Incomplete),
    ] {
        assert_eq!(with_variables(ONE, text, &[("max-outage", "10s")]).verdict, verdict, "{text}");
    }
}

#[test]
fn writes_lost_in_a_failover_fail_despite_a_later_unsimulated_line() {
    let text = "redis-cli -h A1 --rdb /backup/a.rdb\nredis-cli -h A2 replicaof no one\nsleep 1\n\
                redis-cli -h A1 replicaof $host 7002\nsleep 10\n./notify.sh";
    let pair = "nodes A1 A2\nconf A2 add \"replicaof 10.0.0.1 7001\"\nrun for 8s";
    let report = with_variables(pair, text, &[("host", "10.0.0.2")]);
    assert!(report.findings.iter().any(|it| (it.topic, it.level) == (Topic::Lost, Level::Error)), "{report}");
}
