//! How files are opened.

use crate::{PASSES, folder, vitrine};
use std::process::Command;
use vitrine_core::sim::language::text_to_link;

const PING: &[u8] = b"redis-cli -p 6379 PING\n";

#[test]
fn files_from_windows_work() {
    let utf16 = |text: &str| -> Vec<u8> {
        format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect()
    };
    let (scenario, runbook) = (utf16(PASSES), utf16("redis-cli -p 6379 PING\n"));
    let files =
        folder(&[("a.vitrine", &scenario), ("ping.sh", &runbook), ("redis.conf", &utf16("port 6379\n"))]);
    vitrine(&files, "run a.vitrine").expect(0, "PASSED");
    vitrine(&files, "check ping.sh --on redis.conf --runs 1 --verbose").expect(0, "PONG");
}

#[test]
fn a_link_runs() {
    let link = text_to_link(PASSES).unwrap();
    vitrine(folder(&[]), &format!("run https://example.org/#s={link}")).expect(0, "PASSED link");
}

#[test]
fn an_unusable_file_in_a_folder_prevents_a_pass() {
    let files = folder(&[
        ("ping.sh", PING),
        ("setup/redis.conf", b"port 6379\n"),
        ("setup/replica.conf", b""),
        ("setup/users.acl", b"user default off\n"),
        ("runs/a.vitrine", PASSES.as_bytes()),
        ("runs/b.vitrine", b""),
    ]);
    vitrine(&files, "check ping.sh --on setup --runs 1")
        .expect(2, "Not used: setup/replica.conf")
        .expect(2, "Not used: setup/users.acl");
    vitrine(&files, "run runs").expect(2, "Not used: runs/b.vitrine");
}

#[test]
fn files_with_the_same_name_are_different_servers() {
    let files = folder(&[
        ("ping.sh", PING),
        ("db1/redis.conf", b"port 6379\n"),
        ("db2/redis.conf", b"port 6380\nreplicaof 127.0.0.1 6379\n"),
    ]);
    let line = "check ../ping.sh --verbose --runs 1 --on redis.conf ../db2/redis.conf ./redis.conf";
    vitrine(files.path().join("db1"), line).expect(0, "db1 (a master) and db2 (a replica of db1).");
}

#[test]
fn a_setup_that_cannot_start_is_bad_input() {
    let files = folder(&[
        ("data/redis.conf", b"port 6379\n"),
        ("data/dump.rdb", b"REDIS0010\xfe\x00\x00\x01"),
        ("fails.vitrine", b"vitrine 1\nnodes A1\nrun for 1s\nexpect process A1 killed\n"),
    ]);
    vitrine(&files, "audit data").expect(2, "A1 cannot start with these files");
    vitrine(&files, "audit data/dump.rdb").expect(2, "no setup");
    vitrine(&files, "audit fails.vitrine").expect(2, "fails at `expect process A1 killed`");
}

#[test]
fn a_hash_of_another_version_is_neither_a_pass_nor_a_failure() {
    let scenario = |header: &str| {
        format!(
            "vitrine 1\n{header}nodes A1\nexpect process A1 running within 1s\nexpect hash 0123456789abcdef\n"
        )
    };
    let (other, own) = (scenario("engine 0123456789abcdef\n"), scenario(""));
    let files = folder(&[("other.vitrine", other.as_bytes()), ("own.vitrine", own.as_bytes())]);
    vitrine(&files, "run other.vitrine").expect(2, "Another version recorded it");
    vitrine(&files, "run own.vitrine").expect(1, "own.vitrine:4:");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs ln")]
fn broken_and_circular_links_are_reported() {
    let files = folder(&[("broken/a.vitrine", PASSES.as_bytes()), ("loop/a.vitrine", PASSES.as_bytes())]);
    for (target, link) in [("absent", "broken/b"), (".", "loop/b")] {
        assert!(
            Command::new("ln").args(["-s", target, link]).current_dir(&files).status().unwrap().success()
        );
    }
    vitrine(&files, "run broken").expect(2, "Cannot read broken/b");
    vitrine(&files, "run loop").expect(2, "loop of symbolic links");
}

#[test]
fn a_rejected_line_never_passes_and_shows_no_password() {
    let files = folder(&[("ping.sh", PING), ("redis.conf", b"port 6379\nrequirepas Zq9typo\n")]);
    for options in ["", "--allow-missing", "--format json"] {
        let ran = vitrine(&files, &format!("check ping.sh --on redis.conf --runs 1 --no-audit {options}"))
            .expect(2, "would not start with `requirepas …` (line 2 of redis.conf)")
            .expect(2, "The real setup would not start.");
        assert!(!ran.stdout.contains("Zq9"), "{ran:?}");
    }
    let ran =
        vitrine(&files, "audit redis.conf --seeds 1 --no-fixes --format json").expect(1, "would not start");
    assert!(!ran.stdout.contains("Zq9"), "{ran:?}");
}

#[test]
fn no_format_says_that_a_runbook_works_on_a_setup_with_gaps() {
    let files = folder(&[
        ("set.sh", b"redis-cli -p 6379 CONFIG SET hz 20\nredis-cli -p 6379 CONFIG REWRITE\n"),
        ("redis.conf", b"port 6379\ninclude tuning.conf\n"),
    ]);
    let line = "check set.sh --on redis.conf --runs 1 --no-audit";
    for format in ["text", "json", "junit"] {
        let ran = vitrine(&files, &format!("{line} --format {format}")).expect(2, "The check is incomplete.");
        assert!(!ran.stdout.contains("No harm found") && !ran.stdout.contains(r#""ok": true"#), "{ran:?}");
    }
    vitrine(&files, &format!("{line} --allow-missing")).expect(0, "No harm found");
}

#[test]
fn a_failure_of_guessed_settings_is_incomplete() {
    let compose = b"services:\n  redis:\n    image: redis:7\n    command: redis-server /etc/redis.conf\n    \
                    restart: always\n    volumes: ['./redis.conf:/etc/redis.conf']\n";
    let files = folder(&[("compose.yml", compose)]);
    let line = "audit compose.yml --seeds 1 --no-fixes";
    vitrine(&files, line)
        .expect(2, "guessed settings")
        .expect(2, "use --allow-missing to start it with the defaults");
    vitrine(&files, &format!("{line} --format junit")).expect(2, r#"failures="0""#);
    vitrine(&files, &format!("{line} --allow-missing")).expect(1, "FAILED");
}

#[test]
fn a_sentinel_resolves_hostnames_as_its_version_does() {
    let project = |tag: &str| {
        let compose = format!(
            "services:\n  db:\n    image: redis:{tag}\n  watch:\n    image: redis:{tag}\n    \
             command: redis-sentinel /etc/sentinel.conf\n    volumes: ['./sentinel.conf:/etc/sentinel.conf']\n"
        );
        folder(&[
            ("ping.sh", b"redis-cli -h db PING\n"),
            ("app/compose.yml", compose.as_bytes()),
            ("app/sentinel.conf", b"sentinel monitor shop db 6379 1\n"),
        ])
    };
    vitrine(project("6.0-alpine"), "check ping.sh --on app --runs 1 --no-audit --verbose").expect(0, "PONG");
    vitrine(project("6"), "audit app").expect(1, "FAILED app: watch would not start");
}

#[test]
fn templates_and_profiles_with_the_same_servers_need_no_choice() {
    let compose =
        b"services:\n  db:\n    image: redis:7\n    command: redis-server --replica-announce-port 1\n  \
                    tool:\n    image: alpine\n    profiles: [init]\n";
    let files = folder(&[
        ("ping.sh", b"redis-cli -h db PING\n"),
        ("app/compose.yml", compose),
        ("app/cluster.tmpl", b"port 7000\ncluster-enabled yes\nappendonly yes\n"),
    ]);
    vitrine(&files, "check ping.sh --on app --runs 1 --no-audit --verbose")
        .expect(0, "templates: app/cluster.tmpl")
        .expect(0, "Note: `replica-announce-port …` is ignored");
    vitrine(&files, "audit app/compose.yml app/cluster.tmpl").expect(2, "Choose one");
}

#[test]
fn two_links_are_two_setups() {
    let [one, other] = [PASSES, "vitrine 1\nnodes B1\n"].map(|text| text_to_link(text).unwrap());
    vitrine(folder(&[]), &format!("audit https://example.org/#s={one} https://example.org/#s={other}"))
        .expect(2, "files:\n  --setup 1  link")
        .expect(2, "--setup 2  link-2");
}

#[test]
fn errors_and_json_show_no_password() {
    let files = folder(&[
        ("ping.sh", b"redis-cli -p 6379 PING\n"),
        ("redis.conf", b"port 6379\nmasterauth Zq9\n"),
        ("typo/redis.conf", b"port 6379\n"),
        ("typo/sentinel.conf", b"sentinel monitor shop 127.0.0.1 6379 1\nsentinel auth-pas shop Zq9\n"),
    ]);
    for (line, code) in [
        ("check ping.sh --on redis.conf --runs 1 --no-audit --format json", 0),
        ("check ping.sh --on typo", 2),
        ("audit typo", 1),
    ] {
        let ran = vitrine(&files, line).expect(code, "");
        assert!(!format!("{ran:?}").contains("Zq9"), "{ran:?}");
    }
}

#[test]
fn a_flaw_in_pasted_output_fails_despite_favorable_assumptions() {
    let line = |(at, slots): (usize, &str)| {
        let flags = if at == 1 { "myself,master" } else { "master" };
        format!("{} 10.0.0.{at}:6379@16379 {flags} - 0 0 {at} connected {slots}\n", at.to_string().repeat(40))
    };
    let nodes: String = (1..).zip(["0-5460", "5461-10922", "10923-16383"]).map(line).collect();
    vitrine(folder(&[("nodes.txt", nodes.as_bytes())]), "audit nodes.txt --seeds 1 --no-fixes")
        .expect(1, "unknown[incomplete-output]")
        .expect(1, "FAILED nodes.txt");
}

#[test]
fn a_runbooks_scenario_has_the_gaps_and_no_secrets() {
    let files = folder(&[
        ("set.sh", b"redis-cli -p 6379 -a Zq9old CONFIG SET masterauth Zq9new\n"),
        ("ping.sh", b"redis-cli -p 6379 -a password-1 PING\n"),
        ("db/redis.conf", b"port 6379\n# was Zq9older\nrequirepass Zq9old\ninclude tuning.conf\n"),
        ("db/other.conf", b""),
    ]);
    vitrine(&files, "check set.sh --on db --runs 1 --no-audit --scenarios out").expect(2, "tuning.conf");
    let path = std::fs::read_dir(files.path().join("out")).unwrap().next().unwrap().unwrap().path();
    let scenario = std::fs::read_to_string(path).unwrap();
    assert!(scenario.contains("masterauth") && !scenario.contains("Zq9"), "{scenario}");
    let line = "check ping.sh --on out --runs 1 --no-audit";
    vitrine(&files, line).expect(2, "Problem: tuning.conf").expect(2, "Problem: Not used: db/other.conf");
    vitrine(&files, &format!("{line} --allow-missing")).expect(0, "Accepted gap: tuning.conf");
}

#[test]
fn notes_and_temporary_files_are_ignored() {
    let files = folder(&[
        ("ping.sh", PING),
        ("app/compose.yml", b"services:\n  db:\n    image: redis:7\n"),
        ("app/scripts/redis_ha", b"# My notes\nappendonly yes\nappendfsync always\n"),
        ("app/temp-17.1.rdb", b"REDIS0010\xfe\x00\x00\x01"),
        ("app/temp-rewriteaof-bg-9.aof", b"REDIS0010\xfe"),
        ("appendonly.aof.1.incr.aof", b"*2\n$6\nSELECT\n$1\n0\n"),
    ]);
    let line = "check ping.sh --runs 1 --no-audit --verbose --on app";
    vitrine(&files, line).expect(0, "templates: app/scripts/redis_ha");
    vitrine(&files, &format!("{line} appendonly.aof.1.incr.aof")).expect(2, "changed to LF");
}

#[test]
fn output_past_the_limit_is_refused() {
    let files = folder(&[("info.txt", "some words\n".repeat(1_600_000).as_bytes())]);
    vitrine(&files, "audit info.txt").expect(2, "the limit is 16 MiB");
}

#[test]
fn figures_are_validated_together_and_against_the_real_size() {
    let setup = b"vitrine 1\nnodes A1\nsize A1 50GB keys 200M\nrun for 1s\n";
    let files = folder(&[("setup.vitrine", setup), ("ping.sh", b"redis-cli -h A1 PING\n")]);
    let check = |options: &str| {
        vitrine(&files, &format!("check ping.sh --on setup.vitrine --verbose --runs 1 {options}"))
    };
    check("--keys 1k --size 100MB").expect(0, "100.0");
    check("--keys 1").expect(2, "a key must take less than 10GB");
    check("--size 17TB").expect(2, "at most 16TB");
}

#[test]
fn data_that_does_not_fit_into_memory_never_passes() {
    let setup = b"vitrine 1\nnodes A1\nconf A1 add \"appendonly yes\"\nsupervise A1 restart always\nhost A1 limit 100MB\n";
    let files = folder(&[("setup.vitrine", setup), ("wait.sh", b"sleep 1\n")]);
    for command in ["audit setup.vitrine --no-fixes --seeds 1", "check wait.sh --on setup.vitrine"] {
        let ran = vitrine(&files, &format!("{command} --size 200MB"));
        assert!(ran.code != 0 && ran.stdout.contains("OOM killer"), "{ran:?}");
        assert!(!ran.stdout.contains("size was not considered"), "{ran:?}");
    }
}

#[test]
fn a_size_from_the_options_finds_the_replicas_in_sync() {
    let setup = b"vitrine 1\ncluster shards 3 replicas 1\nexpect whole within 60s\n";
    let files = folder(&[("setup.vitrine", setup), ("role.sh", b"redis-cli -h A2 INFO replication\n")]);
    let command =
        "check role.sh --on setup.vitrine --runs 1 --no-audit --verbose --size 50GB --writes 20MB/s";
    vitrine(&files, command).expect(0, "master_link_status:up");
}

#[test]
fn another_programs_configuration_is_neither_a_server_nor_a_gap() {
    for (name, text, is_foreign) in [
        ("nginx.conf", "events {}\nhttp {\n  server { listen 8080; }\n}\n", true),
        ("nginx.conf", "user nginx;\nevents {}\nhttp {\n  include mime.types;\n}\n", true),
        ("postgresql.conf", "port = 5432\nmax_connections = 100\nwal_level = replica\n", true),
        ("mosquitto.conf", "listener 1883\npersistence true\nallow_anonymous true\n", true),
        ("cache.conf", "apendonly yes\n", false),
        ("cache.conf", "port: 6380\nappendonly: yes\ndir: /data\n", false),
        ("replica.conf", "{{ settings }}x\n", false),
    ] {
        let path = format!("app/{name}");
        let files =
            folder(&[("ping.sh", PING), ("app/redis.conf", b"port 6379\n"), (&path, text.as_bytes())]);
        let (code, label) = if is_foreign { (0, "Ignored") } else { (2, "Not used") };
        vitrine(&files, "check ping.sh --on app --runs 1 --no-audit --verbose")
            .expect(code, &format!("{label}: {path}"));
    }
}

#[test]
fn a_line_that_a_sentinel_ignores_shows_no_password() {
    let conf = "sentinel monitor shop 127.0.0.1 6379 1\nrequirepas Zq9typo\n";
    let scenario =
        "vitrine 1\nsentinels S1 of shop quorum 1 down-after 2s\nconf S1 add \"requirepas Zq9typo\"\n";
    let files = folder(&[
        ("app/redis.conf", b"port 6379\n"),
        ("app/sentinel.conf", conf.as_bytes()),
        ("a.vitrine", scenario.as_bytes()),
    ]);
    for (setup, text) in [("app", "skips unknown directives"), ("a.vitrine", "requirepas hidden")] {
        let line = format!("audit {setup} --compatibility redis-8 --seeds 1 --no-fixes --format json");
        let ran = vitrine(&files, &line).expect(1, text);
        assert!(!ran.stdout.contains("Zq9") && !ran.stdout.contains("not start"), "{ran:?}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "other systems refuse such names")]
fn names_that_are_not_utf_8_are_read_like_any_other() {
    // Rust has no portable way to spell these names.
    let script = r#"
        folder=$(printf 'caf\351') && mkdir "$folder" &&
        printf 'port 6379\nappendonly yes\n' > "$folder/redis.conf" &&
        echo hi > "$(printf 'r\351sum\351.txt')" &&
        echo hi > "$(printf 'r\350sum\350.txt')"
    "#;
    let files = folder(&[]);
    let created = std::process::Command::new("sh").args(["-c", script]).current_dir(&files).status();
    assert!(created.unwrap().success());

    vitrine(&files, "audit . --seeds 1 --verbose").expect(0, "r%E9sum%E9.txt").expect(0, "r%E8sum%E8.txt");
    vitrine(&files, "audit --seeds 1").expect(0, "caf%E9");
}
