//! Tutorials in the terminal: prompts, the shell, and the replay of what they did.

use crate::engine::Engine;
use crate::engine::begin::{ShareAs, SharedData};
use crate::engine::testing::{formed, pass, run_until, until_started, whole};
use vitrine_protocol::{FromWorker, INTERRUPT, TermKind};

pub(super) fn single() -> Engine {
    let mut engine = Engine::open("vitrine 2\nnode A1 port 6379\n").unwrap();
    until_started(&mut engine);
    engine
}

/// Pastes text into the first tab, and returns the output without the echo. Errors begin with `!`.
pub(super) fn paste(engine: &mut Engine, text: &str) -> String {
    engine.release(u64::MAX);
    engine.take_out();
    engine.type_line(0, text).unwrap();
    run_until(engine, text, |engine| !engine.busy(0));
    engine.release(u64::MAX);

    let entries = engine.take_out().into_iter().flat_map(|message| match message {
        FromWorker::Terminal { tab: 0, entries, .. } => entries,
        _ => Vec::new(),
    });
    let lines = entries.filter_map(|entry| match entry.kind {
        TermKind::Typed => None,
        TermKind::Error => Some(format!("!{}", entry.text)),
        _ => Some(entry.text),
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[track_caller]
pub(super) fn works(engine: &mut Engine, text: &str) {
    let output = paste(engine, text);
    assert!(!output.lines().any(|line| line.starts_with('!')), "{output}");
}

#[track_caller]
pub(super) fn says(engine: &mut Engine, text: &str, expected: &str) {
    let output = paste(engine, text);
    assert!(output.contains(expected), "{text}: {output}");
}

/// To try another tutorial on the default cluster, set `VITRINE_TUTORIAL` to its file and add `--nocapture`.
/// With `VITRINE_SINGLE` set, it runs on a single server.
#[test]
fn every_line_of_a_tutorial_works() {
    let manual = include_str!("../../../../../../docs/TERMINAL.md");
    let other = std::env::var("VITRINE_TUTORIAL").ok().map(|path| std::fs::read_to_string(path).unwrap());
    let engine = &mut if other.is_some() && std::env::var_os("VITRINE_SINGLE").is_none() {
        formed(1)
    } else {
        single()
    };
    let text = other.as_deref().or_else(|| manual.split("```").nth(1)?.strip_prefix("text")).unwrap();

    let mut transcript = String::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let answer = format!("<< {line}\n{}\n", paste(engine, line));
        print!("{answer}");
        transcript += &answer;
        // A person needs a moment for the next line.
        pass(engine, 2_000_000);
    }
    assert!(!transcript.contains("\n!"), "a line failed");
    assert!(other.is_some() || transcript.contains("GET color\n\"blue\""));
}

#[test]
fn a_local_server_finds_the_setup_on_localhost_and_rereads_its_file() {
    let engine = &mut single();
    works(engine, "port 6380\nredis-server redis.conf\npkill -9 redis-server");
    works(engine, "dir /srv\nservice redis_6380 restart\nredis-cli -p 6380");
    says(engine, "REPLICAOF localhost 6379", "waits 5 s");
    says(engine, "sleep 7\nINFO replication", "master_link_status:up");
    says(engine, "CONFIG GET dir", "\"/srv\"");
}

#[test]
fn a_dump_is_listed_moved_and_restored() {
    let engine = &mut single();
    works(
        engine,
        "$ mkdir shop; cd shop\n$ vim a.conf\nport 6400 #ours\ndbfilename shop.rdb\n:wq\n$ redis-server a.conf",
    );
    assert_eq!(paste(engine, "127.0.0.1:6400> SET pears 4\nSAVE\nls"), "OK\nOK\na.conf  shop.rdb");
    says(engine, "cat shop.rdb", "pears");
    says(engine, "redis-server a.conf", "Address already in use");

    works(engine, "pkill -9 redis-server\nmv shop.rdb /tmp\nredis-server a.conf");
    assert_eq!(paste(engine, "GET pears"), "(nil)");
    works(engine, "SHUTDOWN NOSAVE\ncp /tmp/shop.rdb .\nredis-server a.conf");
    assert_eq!(paste(engine, "GET pears"), "\"4\"");

    says(engine, "SHUTDOWN\nredis-server a.conf --dir /elsewhere", "!R6400 has its data in /root/shop");
    works(engine, "redis-server a.conf --dir /root/shop");
    assert_eq!(paste(engine, "GET pears"), "\"4\"");
    says(engine, "CONFIG SET hz 33\nCONFIG REWRITE\ngrep hz a.conf", "hz 33");
}

#[test]
fn the_paths_of_a_package_lead_to_the_default_server() {
    let engine = &mut single();
    works(
        engine,
        "sudo nano /etc/redis/redis.conf\nappendonly yes\nsudo systemctl restart redis\nredis> SET plums 2",
    );
    says(engine, "cat /var/lib/redis/appendonlydir/*.incr.aof", "$5\nplums");
    says(engine, "cat appendonly.aof", "A similar file is A1/appendonlydir/");
    says(engine, "mv A1/appendonlydir /data", "into itself");
}

#[test]
fn each_redis_cli_has_its_own_connection_and_never_reaches_another_server() {
    let engine = &mut formed(1);
    says(engine, "127.0.0.1:6379> SET foo 1", "OK");
    says(engine, "redis-cli -p 7001 GET foo", "MOVED");
    assert!(paste(engine, "redis-cli -c -p 7001 GET foo | tr 1 x").ends_with("\nx"));

    works(engine, "redis-server --requirepass 'p w'\nredis-cli -a 'p w' -n 2\nSET figs 1");
    says(engine, "redis-cli GET figs", "NOAUTH");
    let warning =
        "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.";
    assert_eq!(
        paste(engine, "redis-cli -a 'p w' -n 2 --scan\nGET figs"),
        format!("{warning}\n\"figs\"\n\"1\"")
    );
    says(engine, "SHUTDOWN\nPING", "!Could not connect");
    says(engine, "redis-cli PING", ":start R6379");
    says(engine, "127.0.0.1:6390> PING", "redis-server --port 6390");
    says(engine, "exit\nPING", "PONG");

    says(engine, "redis-server --port 7001 --cluster-enabled yes", "docker rm A1 B1 C1 A2 B2 C2");
    says(engine, "redis-cli -p 7001 CLUSTER INFO", "cluster_known_nodes:1");
    works(engine, "docker rm A1 B1 C1 A2 B2 C2");
    assert!((0..6).all(|node| engine.world().is_removed(node)));
}

#[test]
fn a_loop_with_a_here_document_builds_a_cluster() {
    let engine = &mut single();
    works(
        engine,
        "for p in {8001..8003}\ndo\nmkdir $p\ncat > $p/c.conf <<END\nport $p\ncluster-enabled yes\nEND\n\
         (cd $p && redis-server c.conf &)\ndone",
    );
    says(engine, "$ redis-cli --cluster create \\\n 127.0.0.1:{8001..8003}\nyes", "All 16384 slots covered");
    says(engine, "sleep 3\nredis-cli -c -p 8001\nSET foo 1", "127.0.0.1:8003\nOK");
    says(engine, "redis-cli -p 8001 --cluster check $addr(R8001)", "All 16384 slots covered");
    says(engine, "cat 8002/nodes.conf", "myself,master");
    says(engine, &format!("CLUSTER FORGET {}", "a".repeat(40)), "$id(NAME)");
    assert_eq!(paste(engine, "CLUSTER FORGET $id(R8001)"), "OK");
}

#[test]
fn links_and_rewinds_replay_what_was_pasted() {
    let engine = &mut single();
    pass(engine, 100_000);
    let start_us = engine.now_us() - 1;
    works(
        engine,
        "echo 'replicaof localhost 6379' > r.conf\nredis-server r.conf --port 6380\nredis-cli SET kiwis 3",
    );
    assert_eq!(paste(engine, "sleep 7\n127.0.0.1:6380> GET kiwis"), "\"3\"");
    let hash = engine.world().hash();

    let other = &mut Engine::open(&engine.share(ShareAs::Link, SharedData::Original).unwrap()).unwrap();
    run_until(other, "the link has played", |other| other.world().hash() == hash);
    says(other, "cat r.conf", "replicaof");

    whole(engine, &format!("goto {start_us}us")).unwrap();
    assert!(!paste(engine, "ps").contains("6380"));
    whole(engine, "live").unwrap();
    assert_eq!(engine.world().hash(), hash);
}

#[test]
fn a_line_that_cannot_work_says_what_to_do() {
    let engine = &mut single();
    for (line, advice) in [
        ("redis-server none.conf", "vim none.conf"),
        ("redis-server --port 1 --nonsense 1", "would not start"),
        ("redis-server redis-7000/redis.conf", "redis-server --port 7000"),
        ("redis-cli --cluster create 127.0.0.1:{7000..7002}", "for p in 7000 7001 7002;"),
        ("locate dump.rdb", "ls -R"),
        ("crontab -e", "while sleep"),
        ("0 0 * * * backup", "no cron"),
        ("@daily backup", "no cron"),
        ("rdiff-backup a b", "cp -r"),
        ("service other stop", "Use one of these names"),
        ("redis-benchmark -q", ":workload"),
        ("redis-cli --bigkeys", "--scan"),
        ("docker build .", "docker run"),
        ("kill -9 99999", "Type ps"),
        ("kill -term 99999", "Type ps"),
        ("INFO | grep role", "redis-cli -p PORT INFO | grep role"),
        ("kill A1", ":kill A1"),
        ("while true; do :; done", "Add a sleep"),
        ("$ f() { f; }; f", "nested too deeply"),
    ] {
        says(engine, line, advice);
    }
}

#[test]
fn ctrl_c_cancels_a_job_and_the_lines_after_it() {
    let engine = &mut single();
    engine.type_line(0, "redis-cli BLPOP jobs 0\nSET late 1").unwrap();
    pass(engine, 2_000_000);
    assert!(engine.busy(0));
    engine.type_line(0, INTERRUPT).unwrap();
    assert_eq!(paste(engine, "redis-cli GET late"), "(nil)");
}

#[test]
fn a_backup_stays_on_the_disk_or_comes_with_a_warning() {
    let engine = &mut single();
    works(engine, "redis-server --port 6400\n127.0.0.1:6400> SET pears 4\nSAVE");
    let dump = engine.world().read_file("R6400", "dump.rdb").unwrap();
    works(engine, "cp dump.rdb new/\nmv dump.rdb dump.rdb.bak");
    for path in ["new/dump.rdb", "dump.rdb.bak"] {
        assert_eq!(engine.world().read_file("R6400", path).unwrap(), dump);
    }
    says(engine, "mv dump.rdb.bak /tmp", "a reload discards it");
    says(engine, "redis-server --port 6401 --dir new\nredis-cli -p 6401 GET pears", "\"4\"");
}

#[test]
fn a_comment_never_runs() {
    let engine = &mut single();
    says(engine, "SET figs 1\n# redis-cli flushall", "Skipped as a comment");
    works(engine, "vim a.conf\n# redis-cli flushall\n:wq");
    assert_eq!(paste(engine, "GET figs"), "\"1\"");
}

#[test]
fn touch_and_echo_go_to_redis_until_the_shell_is_used() {
    let engine = &mut single();
    says(engine, "touch app.conf", "(integer) 0");
    says(engine, "echo >x", "\">x\"");
    says(engine, "ls\ntouch app.conf", "Editing /root/app.conf");
}

#[test]
fn a_redirect_does_not_change_the_default_server() {
    let engine = &mut formed(1);
    says(engine, "SET foo 1", "Redirected");
    says(engine, "service redis status", "A1.service\n     Active: active");
}

#[test]
fn a_cluster_node_does_not_pass_for_an_installed_server() {
    let engine = &mut formed(1);
    for line in ["redis-cli DBSIZE", "redis-cli DBSIZE", "service redis status"] {
        says(engine, line, "A1 stands in");
    }
    says(engine, "cp /etc/redis.conf a.conf\ngrep port a.conf", "port 6379");
    works(engine, "redis-server a.conf --port 6400 --dir /var/lib/redis\nredis-cli -p 6400 SAVE");
    assert_eq!(paste(engine, "ls /var/lib/redis"), "dump.rdb");
}

#[test]
fn redis_check_rdb_tells_a_whole_dump_from_a_truncated_one() {
    let engine = &mut single();
    says(engine, "SET figs 1\nSAVE\nredis-check-rdb A1/dump.rdb", "looks OK\n[info] 1 keys");
    says(engine, "printf REDIS0010 > cut.rdb\nredis-check-rdb cut.rdb", "ERROR");
    works(engine, "docker run -d --name new redis\ndocker exec new redis-cli SAVE");
    says(engine, "docker exec new redis-check-rdb dump.rdb", "looks OK");
}

#[test]
fn a_quoted_line_break_reaches_redis_by_every_route() {
    let engine = &mut single();
    for line in [
        "SET k \"a ␤␤:b\"",
        "SET k 'a ␤␤:b'",
        "127.0.0.1:6379> SET k \"a ␤␤:b\"",
        "$ SET k \"a ␤␤:b\"",
        "redis-cli SET k \"a ␤␤:b\"",
        "$ redis-cli SET k 'a ␤> ␤> :b'",
        "for i in 1 2; do\nredis-cli SET k \"a ␤␤:b\"\ndone",
        "V='a ␤␤:b'\nredis-cli SET k \"$V\"",
        "put() { redis-cli SET k \"$1\"; }\nput 'a ␤␤:b'",
        "redis-server --port 6380\nredis-cli -p 6380\nSET k 'a ␤␤:b'",
    ] {
        works(engine, line);
        assert_eq!(paste(engine, "GET k\nDEL k"), "\"a \\n\\n:b\"\n(integer) 1", "{line}");
    }
}

#[test]
fn lines_that_the_page_has_joined_by_mistake_stay_apart() {
    let engine = &mut single();
    assert_eq!(paste(engine, "cat > a <<EOF\nx 'y␤EOF␤cat a # z'"), "x 'y");
    assert_eq!(paste(engine, "ls a # don't␤SET a 1␤GET a␤ls a # '"), "a\nOK\n\"1\"\na");
    works(engine, "services:\n  a:\n    command: sh -c 'ls␤      pwd'\n:wq");
    says(engine, "cat docker-compose.yml", "'ls\n      pwd'");
}

#[test]
fn a_long_listing_has_nine_fields() {
    let engine = &mut single();
    works(engine, "mkdir d; cd d; printf abc > a; seq 1000 > b");
    for (line, expected) in [
        ("ls -la a | awk '{print NF, $5, $9}'", "9 3 a"),
        ("ls -lhS | awk 'NR > 1 {print $5, $9}'", "3.9K b\n3 a"),
        ("ls -l | head -1", "total 8"),
        ("ls -ld /tmp | awk '{print NF, $9}'", "9 /tmp"),
        ("ls -1r", "b\na"),
        ("ls -a | wc -l", "4"),
    ] {
        assert_eq!(paste(engine, line), expected, "{line}");
    }
    says(engine, "ls -ltr", "no modification times");
}

#[test]
fn pgrep_and_pkill_take_options_and_regular_expressions() {
    let engine = &mut single();
    works(engine, "redis-server --port 6380\nredis-server --port 6381");
    for (line, expected) in [
        ("pgrep -a redis | cut -d' ' -f2-", "redis-server 127.0.0.1:6380\nredis-server 127.0.0.1:6381"),
        ("pgrep -lf '638[1]$' | cut -d' ' -f2-", "redis-server"),
        ("pgrep -na redis | cut -d: -f2", "6381"),
        ("pgrep -c '^redis-(server|sentinel)$'", "2"),
        ("pgrep -c 6380", "0"),
        ("pgrep -cx redis", "0"),
        ("pidof redis-server | awk '{print NF}'", "2"),
        ("ps ax | awk '{print $5}' | uniq", "COMMAND\nredis-server"),
        ("ps aux | awk '{print $11}' | uniq", "COMMAND\nredis-server"),
        ("ps -ef | awk '{print $8}' | uniq", "CMD\nredis-server"),
        ("netstat -ltnp | awk '/6380/ {print $4, $6}'", "127.0.0.1:6380 LISTEN"),
        ("pidof redis; echo $?", "1"),
        ("pkill -9 -f '[r]edis-server.*:638[0]'", "Ran :kill R6380"),
        ("killall -s STOP redis-server", "Ran :pause R6381"),
    ] {
        assert_eq!(paste(engine, line), expected, "{line}");
    }
}

#[test]
fn systemctl_reports_the_states_and_statuses_of_systemd() {
    let engine = &mut single();
    for (line, expected) in [
        ("systemctl is-active redis; echo $?", "active\n0"),
        ("kill -0 $(systemctl show -p MainPID --value redis); echo $?", "0"),
        (
            "systemctl kill redis; sleep 1; systemctl is-active redis; echo $?",
            "Ran :shutdown A1\ninactive\n3",
        ),
        ("systemctl is-failed -q redis; echo $?", "1"),
    ] {
        assert_eq!(paste(engine, line), expected, "{line}");
    }
}

#[test]
fn systemctl_kills_a_server_that_does_not_stop() {
    let engine = &mut single();
    works(engine, ":supervise A1 restart always stop-timeout 5s\nsystemctl kill -s STOP redis");
    says(engine, "systemctl stop redis; sleep 2; systemctl is-active redis", "failed");
}

#[test]
fn a_restart_policy_undoes_a_plain_kill() {
    let engine = &mut single();
    works(engine, ":supervise A1 restart always");
    assert_eq!(paste(engine, "pkill redis; sleep 2; pgrep -c redis"), "Ran :restart A1\n1");
}

#[test]
fn an_option_is_applied_or_refused() {
    let engine = &mut single();
    for line in [
        "pgrep -v redis",
        "pkill -v redis",
        "pidof -x redis-server",
        "ps -o pid",
        "netstat -r",
        "ls -i",
        "tree -L 1",
        "rm -i a",
        "hostname -d",
        "systemctl kill -s USR1 redis",
        "docker logs -t A1",
        "docker inspect -s A1",
    ] {
        says(engine, line, "is not supported here");
    }
    assert_eq!(
        paste(engine, "mkdir -v d; touch d/a; cp -v d/a d/b; rm -v d/a"),
        "mkdir: created directory 'd'\n'd/a' -> 'd/b'\nremoved 'd/a'"
    );
}

#[test]
fn a_sentinel_has_a_log_file_that_rm_removes_after_it_stops() {
    let engine = &mut single();
    let start = "mkdir lab; cd lab\nredis-server --port 6380 --logfile r.log\n\
                 printf 'logfile s.log\\nsentinel monitor m 127.0.0.1 6380 1\\n' > s.conf\n\
                 redis-sentinel s.conf; cd";
    works(engine, start);
    says(engine, "cat lab/s.log", "+monitor");
    says(engine, "rm lab/r.log", ":shutdown R6380");

    works(engine, "pkill redis\nsleep 1");
    assert_eq!(paste(engine, "rm -rf lab\nls"), "A1/");

    // The next processes begin new logs.
    works(engine, start);
    assert_eq!(paste(engine, "grep -c +monitor lab/s.log"), "1");
}

#[test]
fn an_unfinished_line_of_output_is_continued() {
    let engine = &mut single();
    let output = paste(engine, "for p in a b; do echo -n \"$p: \"; redis-cli PING; done; printf end");
    assert_eq!(output, "a: PONG\nb: PONG\nend");
    assert!(paste(engine, "printf first; cat none").starts_with("first\n!"));
}

#[test]
fn a_write_that_changes_nothing_is_not_at_risk() {
    let engine = &mut single();
    works(engine, "SET color blue");
    assert!(engine.terminals.risk(engine.world(), 0).starts_with("at risk"));
    works(engine, "DEL blue");
    assert_eq!(engine.terminals.risk(engine.world(), 0), "");
    works(engine, "DEL color");
    assert!(engine.terminals.risk(engine.world(), 0).starts_with("at risk"));
}

#[test]
fn starting_replicas_explains_the_sync_delay_once() {
    let engine = &mut single();
    works(
        engine,
        "services:\n  main:\n    image: redis:7\n  one:\n    image: redis:7\n    command: --replicaof main 6379\n  \
         two:\n    image: redis:7\n    command: --replicaof main 6379\n:wq",
    );
    for (line, note_count) in [
        ("redis-server --port 6380", 0),
        ("for p in 6381 6382; do redis-server --port $p --replicaof localhost 6380; done", 1),
        ("redis-server --port 6383 --repl-diskless-sync-delay 0", 0),
        ("redis-server --port 6384 --replicaof localhost 6383", 0),
        ("docker compose up -d", 1),
    ] {
        let output = paste(engine, line);
        assert_eq!(output.matches("waits 5 s").count(), note_count, "{line}: {output}");
    }
}

#[test]
fn creating_a_cluster_explains_its_initial_state() {
    let engine = &mut single();
    works(engine, "for p in {8001..8003}; do redis-server --port $p --dir $p --cluster-enabled yes; done");
    says(engine, "redis-cli --cluster create 127.0.0.1:{8001..8003} --cluster-yes", "Type sleep 3");
    says(engine, "sleep 3\nredis-cli -p 8001 CLUSTER INFO", "cluster_state:ok");
}

#[test]
fn echo_expands_variables_once_the_shell_is_used() {
    let engine = &mut single();
    assert_eq!(paste(engine, "echo \"in $DIR\""), "\"in $DIR\"");
    assert_eq!(paste(engine, "DIR=/b\necho \"in $DIR/x\"\n  echo ${DIR}\necho $(pwd)"), "in /b/x\n/b\n/root");
    assert_eq!(paste(engine, "echo $5\nredis> echo $DIR"), "\"$5\"\n\"$DIR\"");
}

#[test]
fn a_condition_runs_in_the_shell() {
    let engine = &mut single();
    for line in ["[ -d /tmp ] && pwd", "[[ -d /tmp ]] && pwd", "test -d /tmp && pwd", "[ -d /tmp ] # ls\npwd"]
    {
        assert_eq!(paste(engine, line), "/root", "{line}");
    }
    says(engine, "docker run -d --name test redis\ntest> PING", "PONG");
}

#[test]
fn the_tools_of_a_backup_script_name_an_alternative() {
    let engine = &mut single();
    for line in ["tar -czf a.tgz A1", "gzip a", "gunzip a.gz", "zcat a.gz"] {
        says(engine, line, "here. To back up or restore files, type cp -r");
    }
    says(engine, "stat A1", "Type ls");
}

#[test]
fn a_restart_reports_directives_that_went_to_another_file() {
    let engine = &mut single();
    let output = paste(engine, "hz 33\nsystemctl restart redis");
    assert!(output.contains("A1 did not read the directives in /root/redis.conf"), "{output}");
    assert!(output.contains("vim /root/A1/redis.conf"), "{output}");

    for text in [
        "port 6380\nredis-server redis.conf\nsystemctl restart A1",
        "hz 34\nsystemctl restart R6380",
        "vim /root/A1/redis.conf\nhz 33\nsystemctl restart A1",
    ] {
        assert!(!paste(engine, text).contains("did not read"), "{text}");
    }
}

#[test]
fn a_connection_error_goes_to_standard_error() {
    let engine = &mut single();
    works(engine, "systemctl stop redis");
    for client in ["redis-cli", "redis-cli -p 6390"] {
        assert_eq!(paste(engine, &format!("{client} PING 2>/dev/null; echo $?")), "1");
        assert_eq!(paste(engine, &format!("{client} PING 2>&1 | grep -c 'Could not connect'")), "1");
        says(engine, &format!("{client} PING"), "!Could not connect");
    }
    says(engine, "redis-cli -s a.sock PING 2>/dev/null", "not simulated");

    let flood = paste(engine, "until redis-cli PING; do :; done");
    assert!(flood.contains("Add a sleep") && flood.lines().count() < 1000);
}

#[test]
fn a_here_document_keeps_blank_lines_and_leading_colons() {
    let engine = &mut single();
    // After `sleep`, the lines wait in the tab before the shell sees them.
    for start in ["", "sleep 1\n\n"] {
        engine.type_line(0, &format!("{start}cat > a <<EOF\none\n\n:kill A1\n\ntwo\nEOF\n")).unwrap();
        pass(engine, 2_000_000);
        assert_eq!(paste(engine, "cat a\n\nrm a\n\nPING"), "one\n\n:kill A1\n\ntwo\nPONG");
    }
}

#[test]
fn a_pasted_prompt_leaves_the_servers_own_tab_free() {
    let engine = &mut single();
    works(engine, "127.0.0.1:6379> SET a 1\nOK\n");
    engine.type_line(0, "BLPOP q 0").unwrap();
    engine.type_line(1, "RPUSH q hello").unwrap();
    pass(engine, 100_000);
    assert!(!engine.busy(0) && !engine.busy(1));
}

#[test]
fn a_line_that_cannot_work_says_why() {
    let engine = &mut single();
    says(engine, "$ redis-cli\u{a0}SET c 3", "no-break spaces");

    works(engine, r#"SET bin "\xff\x01z""#);
    says(engine, r#"$ v=$(redis-cli GET bin); redis-cli SET d "$v""#, "This reply is binary");
    says(engine, "EXISTS d", "(integer) 0");

    says(engine, "cache-1:6379> PING", "replace the prompt by NAME>");
    says(engine, "$ redis-server --port 0", "!Configured to not listen anywhere, exiting.");
}

#[test]
fn yes_fills_a_pipe() {
    assert_eq!(paste(&mut single(), "$ yes | head -3 | wc -l"), "3");
}

#[test]
fn redis_cli_prints_and_exits_as_in_a_pod() {
    let engine = &mut single();
    for (line, output) in [
        (
            "printf 'SET a 1\\n\\n2 INCR a\\nSET \"b\\nGET a\\nquit\\nDEL a' | redis-cli | xargs",
            "OK 2 3 Invalid argument(s) 3",
        ),
        ("echo 'INCR a' | redis-cli -r 3", "(integer) 4"),
        ("echo 'INFO cluster' | redis-cli | wc -l", "2"),
        ("redis-cli --scan", "\"a\""),
        ("redis-cli -n 99 PING 2>&1 | xargs", "SELECT 99 failed: ERR DB index is out of range PONG"),
        ("redis-cli -a x PING 2>&1 | cut -c 1-11 | xargs", "Warning: Us AUTH failed PONG"),
        ("seq 1200 | sed 's/.*/INCR n/' | redis-cli | sed -n '1p;501p;$p' | xargs", "1 501 1200"),
    ] {
        assert_eq!(paste(engine, line), output, "{line}");
    }

    works(engine, "docker run -d --name old redis:7.0");
    says(engine, "docker exec old redis-cli -t 1 PING", "too old for `-t`");
}

#[test]
fn redis_server_reads_nested_includes_and_its_input() {
    let engine = &mut single();
    works(engine, "mkdir parts\necho 'include parts/*.conf' > b.conf\necho 'include b.conf' > a.conf");
    works(engine, "echo 'hz 33' > parts/hz.conf\necho 'port 6400' | redis-server a.conf -");
    works(engine, "redis-server --port 6401 --include a.conf --save --replicaof 'localhost 6379'");
    assert_eq!(
        paste(engine, "for p in 6400 6401; do redis-cli -p $p CONFIG GET hz; done | xargs"),
        "hz 33 hz 33"
    );
    says(engine, "sleep 7\nredis-cli -p 6401 INFO replication", "master_link_status:up");

    says(
        engine,
        "echo 'include a.conf' > b.conf\nredis-server a.conf --port 6402",
        "!`include` can be nested",
    );
    says(engine, "redis-server -p 6402", "!redis-server has no option `-p`");
}

#[test]
fn a_copy_into_the_working_directory_leaves_a_parents_folder_alone() {
    let engine = &mut single();
    paste(engine, "mkdir -p backup a/backup b; echo old > backup/f; echo new > a/backup/f; cd b");
    assert_eq!(paste(engine, "cp -r ../a/backup .; cat ~/backup/f ~/b/backup/f"), "old\nnew");
}
