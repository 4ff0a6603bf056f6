//! Tests what passes between a runbook's programs: input, standard error, variables, terminals and time
//! limits.

use super::*;

/// Two servers that do not know each other, on ports 7001 and 7002.
const TWO: &str = "nodes A1 B1\nworkload app rate 1";

/// Returns what a script prints, without the replies of the servers.
fn printed(text: &str) -> String {
    let report = check_script(
        TWO,
        &format!("out=$(\n{text}\n)\nprintf 'out:%s' \"${{out//$'\\n'/|}}\" | tr '\\r' '#'"),
    );
    assert!(report.complete, "{text}");
    replies(&report).into_iter().find_map(|reply| reply.strip_prefix("out:")).unwrap().to_owned()
}

#[track_caller]
fn assert_prints(cases: &[(&str, &str)]) {
    let differs = |(text, expected): &(&str, &str)| {
        Some(printed(text)).filter(|own| own != expected).map(|own| format!("{text}\n  printed {own}"))
    };
    let differences: Vec<String> = cases.iter().filter_map(differs).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn ssh_consumes_the_input_of_a_loop_without_dash_n() {
    let text =
        "printf '%s\\n' A1 B1 | while read -r host; do\n ssh \"$host\" true\n echo \"did $host\"\ndone";
    let report = check_script(TWO, text);
    assert_eq!(assert_finding(&report, 2, Topic::Script, "`ssh -n`"), Level::Warning);
    assert_eq!(replies(&report), ["did A1"]);
    for right in [text.replace("ssh ", "ssh -n "), text.replace("true", "true </dev/null")] {
        let report = check_script(TWO, &right);
        assert_eq!((replies(&report), report.verdict), (vec!["did A1", "did B1"], Verdict::Passed));
    }
    assert_finding(
        &check_script(TWO, &text.replace("ssh ", "docker exec -i ")),
        2,
        Topic::Script,
        "Remove `-i`",
    );
    assert_finding(
        &check_script(TWO, "ssh A1 <<E\nssh B1 true\necho lost\nE"),
        1,
        Topic::Unchecked,
        "rest of this script",
    );
}

#[test]
fn a_tty_adds_carriage_returns_and_stdin_needs_dash_i() {
    assert_prints(&[
        ("docker exec -it A1 redis-cli ping; docker exec A1 redis-cli ping", "PONG#|PONG"),
        (
            "docker exec -t A1 redis-cli exists a; docker exec -t A1 redis-cli --raw exists a",
            "(integer) 0#|0#",
        ),
        ("echo ping | docker exec A1 redis-cli; echo 'echo b' | docker exec -i A1 redis-cli", "b"),
        ("echo ping | docker exec -it A1 redis-cli 2>&1; echo $?", "the input device is not a TTY|1"),
        ("ssh -qt A1 'echo a >&2'; : | ssh -t A1 echo b; ssh -qntt A1 echo c", "a#|b|c#"),
        ("echo ping | docker compose exec -T A1 redis-cli", "PONG"),
    ]);
    let report = check_script(TWO, "[ \"$(docker exec -it A1 redis-cli ping)\" = PONG ] && echo up");
    assert_finding(&report, 1, Topic::Script, "carriage return");
    assert!(!replies(&report).contains(&"up"));
}

#[test]
fn redis_cli_prints_what_the_real_one_prints() {
    assert_prints(&[
        ("redis-cli -p $'7001\\r' ping", "PONG"),
        ("redis-cli -h A1 -e select x 2>/dev/null; echo $?; redis-cli -h A1 select x | wc -l", "1|2"),
        ("redis-cli -h A1 -a x ping 2>&1 | cut -c1-11", "Warning: Us|AUTH failed|PONG"),
        (
            "redis-cli -h A1 --no-auth-warning -n 99 ping 2>&1",
            "SELECT 99 failed: ERR DB index is out of range|PONG",
        ),
        ("printf '2 ping\\nquit\\nping\\n' | redis-cli -h A1", "PONG|PONG"),
        ("redis-cli -h A1 --scan --pattern 'no:*' | wc -l; redis-cli -h A1 keys 'no:*' | wc -l", "0|1"),
        ("redis-cli -h A1 set no:1 1; redis-cli -h A1 --scan --pattern 'no:*'", "OK|no:1"),
        ("redis-cli -h A1 --csv eval 'return {1, \"a b\", false}' 0", "1,\"a b\",NULL"),
        ("echo v | redis-cli -h A1 -x echo | wc -c", "3"),
        (
            "docker stop B1; redis-cli -p 7002 ping 2>&1; echo $?; echo ping | redis-cli -p 7002; echo $?",
            "B1|Could not connect to Redis at 127.0.0.1:7002: Connection refused|1|0",
        ),
    ]);
}

#[test]
fn a_loop_can_wait_for_an_error_message() {
    let text = "ssh B1 sudo systemctl stop redis\nuntil redis-cli -p 7002 ping 2>&1 | grep -q refused; do sleep 30; done\n\
                ssh B1 sudo systemctl start redis";
    assert_eq!(line(&check_script(TWO, text), 3).changes, ["B1 started."]);
    assert_finding(&check_script(TWO, &text.replace(" 2>&1", "")), 2, Topic::Script, "hangs here");
}

#[test]
fn timeout_interrupts_one_command() {
    assert_prints(&[
        ("timeout 1 redis-cli -h A1 blpop q 3; echo $? $SECONDS", "124 1"),
        ("timeout 5 redis-cli -h A1 blpop q 1 >/dev/null; echo $?", "0"),
        (
            "timeout 1 sleep 9; echo $?; timeout -s KILL 1 sleep 9; echo $?; timeout 0 sleep 1; echo $?",
            "124|137|0",
        ),
        ("docker pause B1 >/dev/null; timeout 3 redis-cli -h B1 ping; echo $? $SECONDS", "124 3"),
    ]);
}

#[test]
fn only_exported_variables_are_inherited_and_sudo_drops_them() {
    let servers = "nodes A1\nconf all add \"requirepass pw\"";
    let verdict = |text: &str| check_script(servers, &format!("{text} redis-cli -h A1 ping")).verdict;
    for right in [
        "REDISCLI_AUTH=pw",
        "export REDISCLI_AUTH=pw; sudo -E",
        "sudo REDISCLI_AUTH=pw",
        "env REDISCLI_AUTH=pw",
    ] {
        assert_eq!(verdict(right), Verdict::Passed, "{right}");
    }
    for wrong in ["REDISCLI_AUTH=pw;", "export REDISCLI_AUTH=pw; sudo", "export REDISCLI_AUTH=pw; env -i"] {
        assert_eq!(verdict(wrong), Verdict::Failed, "{wrong}");
    }
    let report = check_script(ONE, "a=1; export b=2; bash -c 'echo \"[$a][$b]\"'");
    assert_eq!(replies(&report), ["[][2]"]);
    assert_finding(&report, 1, Topic::Script, "has not inherited");
}

#[test]
fn docker_and_systemctl_describe_the_nodes() {
    assert_prints(&[
        ("docker ps -q | wc -l; docker inspect --format '{{.NetworkSettings.IPAddress}}' A1", "2|10.0.0.1"),
        (
            "docker kill $(docker ps -qf name=B1) >/dev/null; docker ps -a --format '{{.Names}} {{.State}}'",
            "B1 exited|A1 running",
        ),
        (
            "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}} {{.State.Running}}' B1",
            "10.0.0.2 true",
        ),
        (
            "ssh B1 'systemctl is-active redis; /etc/init.d/redis-server stop; systemctl is-active redis; echo $?'",
            "active|inactive|3",
        ),
        ("ssh B1 ps -ef | awk '/redis/ {print $8; exit}'", "redis-server"),
        ("ssh B1 ps ax | awk '/redis/ {print $5; exit}'", "redis-server"),
        ("ssh B1 pkill -f redis-server 7002 2>/dev/null || echo $?", "2"),
        ("ssh B1 systemctl status redis --no-pager | grep -c 'active (running)'", "1"),
        (
            "nc -z B1 7002; echo $?; docker stop B1; nc -z -w1 B1 7002; echo $?; : </dev/tcp/B1/7002; echo $?",
            "0|B1|1|1",
        ),
    ]);
}

#[test]
fn the_script_knows_its_own_files_its_name_and_the_time() {
    assert_prints(&[
        (
            "d=$(mktemp -d); cd $d; touch b.x a.x c; echo *.x *.y; ls | wc -l; rm c; [ -f c ] || echo gone",
            "a.x b.x *.y|3|gone",
        ),
        ("f=$(mktemp); [ -s $f ] || echo empty; echo a=1 > $f; . $f; echo $a", "empty|1"),
        (
            "echo ~/a '~' ~* ${BASH_SOURCE[0]} $(id -u); command -v redis-cli",
            "/root/a ~ ~* runbook 0|/usr/bin/redis-cli",
        ),
        ("echo $(($(date -d '+60 seconds' +%s) - $(date +%s)))", "60"),
        ("cd \"$(dirname \"$(readlink -f \"$0\")\")\" && pwd", "/root"),
        ("sleep 3; SECONDS=0; sleep 1 1; echo $SECONDS", "2"),
    ]);
}

#[test]
fn commands_that_cannot_be_simulated_exactly_are_refused() {
    for (text, words) in [
        ("redis-cli -h A1 keys *", "file names"),
        ("for f in /var/lib/redis/*.rdb; do echo $f; done", "file names"),
        ("docker exec A1 rm -rf /data/*", "No shell expands"),
        ("ssh A1 'rm -rf \"/data/*\"'", "No shell expands"),
        ("sleep 5 & echo a", "background"),
        ("while true; do sleep 9; done &", "background"),
        ("{ sleep 2; echo A1; } | xargs docker stop", "one after the other"),
        ("cat <<E\na\n  E", "indented"),
        ("read -p 'Type yes: ' answer; echo $answer", "answer"),
        ("x=$(df -h)", "output of `df`"),
        ("ssh -f A1 true", "`-f`"),
        ("docker exec -d A1 true", "`-d`"),
        ("ssh A1 systemctl --no-block stop redis", "`--no-block`"),
        ("rsync --dry-run A1:/data/dump.rdb /backup/", "`--dry-run`"),
        ("ssh A1 shutdown -r +5", "`shutdown`"),
        ("sudo -b true", "`-b`"),
        ("set -C", "`-C`"),
        ("date -d 'next friday'", "next friday"),
        ("echo a | xargs -P4 echo", "parallel"),
        ("command -v ansible", "installed"),
    ] {
        let report = check_script(TWO, text);
        assert_eq!(assert_finding(&report, 1, Topic::Unchecked, words), Level::Unchecked, "{text}");
    }
    for text in ["sleep 5 & wait", "ssh A1 redis-server /etc/redis/redis.conf & echo a", "df -h | grep data"]
    {
        assert!(check_script(TWO, text).complete, "{text}");
    }
}

#[test]
fn shebang_options_apply() {
    assert_finding(&check_script(ONE, "#!/bin/bash -e\nfalse\necho no"), 2, Topic::Script, "status 1");
}

#[test]
fn common_lines_of_docker_grep_and_read_all_run() {
    let text = "ids=$(docker ps -q)\ndocker inspect --format '{{.NetworkSettings.IPAddress}}' A1\n\
                redis-cli -h A1 info | grep -oP 'role:\\K\\w+'\nread -p \"Type yes: \" answer; echo $answer\n\
                echo \"${BASH_SOURCE[0]}\"";
    let inputs = Inputs { answers: vec!["yes".into()], ..single_run(Pace::Script) };
    let report = finish(Check::new(&world(TWO), text, inputs).unwrap());
    assert!(report.complete);
    for (number, printed) in [(2, "10.0.0.1"), (3, "master"), (4, "yes"), (5, "runbook")] {
        assert_eq!(line(&report, number).replies.last().unwrap(), printed);
    }
}

#[test]
fn output_that_is_only_shown_need_not_be_exact() {
    for command in ["seq 2 | awk '{n[$1]} END {for (k in n) print k}'", "diff <(seq 2) <(seq 3) || true"] {
        assert!(check_script(ONE, command).complete, "{command}");
        assert!(!check_script(ONE, &format!("x=$({command})")).complete, "{command}");
    }
}

#[test]
fn an_empty_block_is_reported_even_if_its_branch_is_not_taken() {
    let text = "#!/bin/bash\nif false; then\n  # echo a\nfi\necho b";
    assert_finding(&check_script(ONE, text), 4, Topic::Unchecked, "rejects an empty block");
    assert!(check_script(ONE, &text.replace("# echo", "echo")).complete);
}

#[test]
fn timeout_outlasts_a_shorter_pause() {
    let report = check_script(SIX, ":pause A2 for 3s\ntimeout 10 redis-cli -h A2 ping");
    assert!(replies(&report).iter().any(|it| it.contains("PONG")), "{report}");
}

#[test]
fn cluster_backup_and_import_make_the_check_incomplete() {
    for args in ["backup A1:7001 /backup", "import A1:7001 --cluster-from old:6379"] {
        let report = check_script(SIX, &format!("redis-cli --cluster {args}"));
        assert_eq!(report.verdict, Verdict::Incomplete, "{args}");
    }
}
