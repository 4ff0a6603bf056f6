//! Purposes, stated limits, acceptances and the ordinary failures.

use crate::discovery::repository;
use crate::{Ran, folder, vitrine};

const KEPT: &str = "restart: always, volumes: ['./data:/data']";
const AOF: &str = "--appendonly yes";

fn server(arguments: &str, keys: &str) -> String {
    format!(
        "services:\n  db:\n    image: redis:7.2\n    command: redis-server {arguments}\n    {}\n",
        keys.replace(", ", "\n    ")
    )
}

fn audit(text: &str, options: &str) -> Ran {
    let name = if text.starts_with("services") { "compose.yml" } else { "pods.yaml" };
    vitrine(folder(&[(name, text.as_bytes())]), &format!("audit {name} --seeds 1 {options}"))
}

/// Returns the IDs of the flaws, and checks that they have scenarios and decide the exit code.
#[track_caller]
fn flaws(text: &str, options: &str) -> String {
    let ran = audit(text, &format!("--no-fixes --format json {options}"));
    let json = ran.json();
    let findings = json["results"][0]["report"]["findings"].as_array().expect(&ran.stdout);
    let flaws: Vec<_> = findings.iter().filter(|it| it["level"] != "inherent").collect();
    assert!(flaws.iter().all(|it| it["scenario"] != ""), "{flaws:?}");
    assert_eq!(ran.code, i32::from(!flaws.is_empty()), "{}", json["results"][0]["headline"]);
    flaws.iter().filter_map(|it| it["id"].as_str()).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_single_server_is_judged_by_its_purpose() {
    audit(&server(AOF, KEPT), "--verbose")
        .expect(0, "as a durable server")
        .expect(0, "a lost host is an outage");
    audit(&server("", KEPT), "--verbose").expect(0, "No AOF");
    audit(&server("", KEPT), "").expect(0, "A crash loses the writes since the last snapshot");
    for (arguments, keys, options, expected) in [
        (AOF, KEPT, "--purpose high-availability", "no-replica"),
        ("--appendonly yes --appendfsync always", KEPT, "--max-outage 30s --max-lost 0", ""),
        ("", KEPT, "--max-lost 0", "max-lost"),
        (AOF, "restart: always", "", "ephemeral-data"),
        (AOF, "restart: always", "--purpose cache", ""),
        ("--save ''", KEPT, "", "no-persistence"),
        ("--save '' --maxmemory 64mb --maxmemory-policy allkeys-lru", "restart: always", "", ""),
        ("", "restart: on-failure", "--purpose cache", "no-restart"),
        ("--maxmemory 64mb", KEPT, "--purpose cache", "no-eviction"),
        ("--maxmemory 64mb", KEPT, "", ""),
        ("--maxmemory 64mb", KEPT, "--purpose cache --size 10MB --keys 1000", "no-eviction"),
        ("--maxmemory 64mb --maxmemory-policy allkeys-lru", KEPT, "--size 10MB --writes 1MB/s", ""),
    ] {
        assert_eq!(flaws(&server(arguments, keys), options), expected, "{arguments} {keys} {options}");
    }
}

#[test]
fn a_reboot_and_full_memory_have_tested_fixes() {
    audit(&server(AOF, "volumes: ['./data:/data']"), "").expect(1, "Set `restart: unless-stopped`");
    let below_shell = "services: {db: {image: redis, command: sh -c 'redis-server --appendonly yes', volumes: [./d:/data]}}";
    assert_eq!(flaws(below_shell, ""), "no-restart");
    let limited = |arguments| server(arguments, &format!("{KEPT}, mem_limit: 200m"));
    audit(&limited(AOF), "").expect(1, "Set `maxmemory` to half");
    audit(&limited(AOF), "--size 10MB").expect(1, "Set `maxmemory` to half");
    assert_eq!(flaws(&limited("--maxmemory 2gb --maxmemory-policy allkeys-lru"), ""), "oom-kill");
    assert_eq!(flaws(&limited("--maxmemory 200mb --maxmemory-policy allkeys-lru"), ""), "oom-kill");
    audit(&limited("--maxmemory 195mb"), "").expect(1, "5% more").expect(1, "Set `maxmemory` to half");
    assert_eq!(flaws(&limited("--maxmemory 100mb --maxmemory-policy allkeys-lru"), ""), "");
}

#[test]
fn thresholds_cover_full_memory_or_say_that_they_do_not() {
    let (synced, limits) =
        ("--appendonly yes --appendfsync always", "--no-fixes --max-outage 30s --max-lost 0");
    let killed = server(synced, &format!("{KEPT}, mem_limit: 200m"));
    audit(&killed, &format!("{limits} --accept oom-kill=x")).expect(1, "[max-outage]");
    let bounded = server(&format!("{synced} --maxmemory 64mb"), KEPT);
    audit(&bounded, &format!("{limits} --purpose cache --accept no-eviction=x")).expect(1, "[max-outage]");
    audit(&bounded, limits).expect(0, "outage threshold excludes").expect(0, "loss threshold excludes");
}

#[test]
fn an_accepted_flaw_stays_visible_and_excuses_nothing_else() {
    let text = server(AOF, "restart: always");
    audit(&text, "--accept ephemeral-data=demo-only").expect(0, "demo-only").expect(0, "1 accepted flaw");
    audit(&text, "--accept no-restart=old").expect(1, "warning[stale-acceptance]");
    audit(&text, "--accept ephemeral-data=").expect(2, "ID=REASON");
    audit(&server(AOF, "volumes: [./d:/data]"), "--accept no-restart=x --max-outage 10s")
        .expect(1, "[max-outage]");
    audit(&text, "--accept typo=x").expect(2, "ID=REASON");
    audit(&server("--daemonize yes", KEPT), "--accept does-not-start=x").expect(1, "cannot be accepted");
}

#[test]
fn the_repository_states_purposes_and_acceptances_for_each_setup() {
    let text = server(AOF, "restart: always");
    let run = |toml: &str, line: &str| {
        let files = [("vitrine.toml", toml), ("a/compose.yml", &text), ("b/compose.yml", &text)];
        vitrine(
            folder(&files.map(|it| (it.0, it.1.as_bytes()))),
            &format!("audit {line} --seeds 1 --no-fixes"),
        )
    };
    let cache = "[[setup]]\npath = 'a/compose.yml'\npurpose = 'cache'\n";
    run(cache, "a").expect(0, "as a cache");
    run(cache, "b").expect(1, "as a durable server");
    run(cache, "").expect(1, "as a cache").expect(1, "as a durable server");
    run(cache, "a --purpose durable").expect(1, "ephemeral-data");
    run(&format!("{cache}node = 'db'"), "a/compose.yml").expect(0, "as a cache");
    run(&format!("{cache}node = 'other'"), "a").expect(1, "ephemeral-data");
    run("[accept]\nephemeral-data = 'Only a demo'", "b").expect(0, "Only a demo");
    run("[[setup]]\npurpose = 'cache'", "a").expect(2, "needs a `path`");
    run("\nporpose = 'cache'", "a").expect(2, "vitrine.toml:2");
    run("[[setup]]\npath = 'gone'", "a").expect(2, "`gone`");
}

#[test]
fn an_address_must_lead_to_one_dataset() {
    let pods = |replicas: u32, app: &str| {
        format!(
            "apiVersion: v1\nkind: Service\nmetadata: {{name: kv}}\nspec: {{selector: {{app: {app}}}, ports: [{{port: 6379}}]}}\n\
             ---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: kv}}\nspec:\n  replicas: {replicas}\n  \
             selector: {{matchLabels: {{app: kv}}}}\n  template:\n    metadata: {{labels: {{app: kv}}}}\n    \
             spec: {{containers: [{{name: kv, image: 'redis:7.2'}}]}}\n"
        )
    };
    assert_eq!(flaws(&pods(1, "kv"), "--purpose cache"), "");
    assert_eq!(flaws(&pods(2, "kv"), "--purpose cache"), "split-service");
    assert_eq!(flaws(&pods(1, "typo"), "--purpose cache"), "dead-service");
    assert_eq!(
        flaws(&server("", "restart: always, deploy: {replicas: 2}"), "--purpose cache"),
        "split-service"
    );
}

#[test]
fn findings_on_sentinels_name_the_real_cause_and_effect() {
    let group = |host: &str| {
        let sentinel = format!(
            r"sentinel resolve-hostnames yes\\nsentinel monitor g {host} 6379 1\\nsentinel down-after-milliseconds g 1000\\nsentinel failover-timeout g 1000\\n"
        );
        format!(
            "{}  b: {{image: 'redis:7.2', command: redis-server {AOF} --replicaof db 6379}}\n  w:\n    image: redis:7.2\n    \
             command: [sh, -c, \"printf '{sentinel}' > /tmp/s.conf; exec redis-sentinel /tmp/s.conf\"]\n",
            server(AOF, KEPT)
        )
    };
    audit(&group("127.0.0.1"), "--no-fixes --verbose")
        .expect(1, "w monitors 127.0.0.1:6379, its own loopback")
        .expect(1, "One host");
    let compose = group("db").replace("redis:7.2", "redis:8");
    vitrine(folder(&[("compose.yml", compose.as_bytes())]), "audit compose.yml --no-fixes --seeds 6")
        .expect(1, "After isolation (w), up to");
    let files = folder(&[
        ("s/7001/redis.conf", b"port 7001\n"),
        ("s/7002/redis.conf", b"port 7002\nreplicaof boxa 7001\n"),
        ("s/27001/sentinel.conf", b"port 27001\nsentinel monitor grp boxa 7001 1\n"),
    ]);
    vitrine(files, "audit s --format json").expect(1, "`sentinel monitor grp boxa 7001 1`");
}

#[test]
fn a_section_covers_only_what_it_names() {
    let run = |files: &[(&str, &str)], selector: &str| {
        let toml = format!("[[setup]]\n{selector}\npurpose = 'cache'");
        vitrine(repository(&[files, &[("vitrine.toml", &toml)]].concat()), "audit --seeds 1 --no-fixes")
    };
    let two = server(AOF, KEPT) + "  queue: {image: 'redis:7.2', restart: always}\n";
    run(&[("compose.yml", &two)], "node = 'db'").expect(1, "`/data` in the queue container");
    run(&[("compose.yml", &two)], "path = 'compose.yml'").expect(0, "as a cache");
    let confs = [("redis-a.conf", "port 6379\nsave \"\"\n"), ("redis-queue.conf", "port 6380\nsave \"\"\n")];
    run(&confs, "path = 'redis-a.conf'").expect(1, "except for the cache");
    let base = server(AOF, KEPT);
    let files = [("compose.yml", &*base), ("compose.prod.yml", "services:\n  db:\n    volumes: !reset []\n")];
    run(&files, "path = 'compose.yml'").expect(1, "ephemeral-data");
    run(&files, "path = 'compose.prod.yml'")
        .expect(0, "compose.yml (for development), compose.yml and compose.prod.yml (as a cache)");
}

#[test]
fn a_cache_beside_a_queue_excuses_only_itself() {
    let run = |cache: &str, queue: &str, toml: &str| {
        let text = format!(
            "{}  queue: {{image: 'redis:7.2', command: redis-server {AOF}, {queue}}}\n",
            server(cache, "restart: always")
        );
        vitrine(repository(&[("compose.yml", &text), ("vitrine.toml", toml)]), "audit --seeds 1 --no-fixes")
    };
    let stated = "[[setup]]\nnode = 'db'\npurpose = 'cache'";
    for (cache, toml) in [(AOF, stated), ("--save '' --maxmemory 64mb --maxmemory-policy allkeys-lru", "")] {
        run(cache, KEPT, toml).expect(0, "as a durable server, except for the cache db.");
        run(cache, "restart: always", toml).expect(1, "`/data` in the queue container");
    }
    run(AOF, KEPT, &stated.replace("cache", "high-availability")).expect(2, "audited together");
}

#[test]
fn a_killed_cache_restarts_empty_and_is_offered_eviction() {
    let cache = |restart: &str| server("--save ''", &format!("restart: {restart}, mem_limit: 200m"));
    audit(&cache("always"), "")
        .expect(1, "FAILED compose.yml: The OOM killer")
        .expect(1, "After full memory (shard of db), a master's data is lost.")
        .expect(1, "half of the memory limit and evict the least recently used keys");
    audit(&cache("'no'"), "").expect(1, "After full memory (shard of db), writes fail until");

    let durable = audit(&cache("always"), "--purpose durable").expect(1, "half of the memory limit.");
    assert!(!durable.stdout.contains("allkeys-lru"), "{}", durable.stdout);
}
