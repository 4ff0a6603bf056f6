//! Tests how the check resolves the names of containers and services in a runbook.

use super::*;
use vitrine_import::incoming::{Build, InputFile, Offer, recognise};

/// Returns the world of a Compose file with one service, `cache`, that has this extra line.
fn compose_world(line: &str) -> World {
    world_of_compose(format!("services:\n  cache:\n    image: redis:7\n    {line}\n"))
}

/// Returns the world of a docker-compose.yml.
pub(super) fn world_of_compose(text: String) -> World {
    world_of_files(vec![InputFile::new("docker-compose.yml", text)])
}

pub(super) fn world_of_files(files: Vec<InputFile>) -> World {
    let offers = recognise(files).offers().0;
    let Some(Offer::Servers(servers)) = offers.first() else { panic!("no servers") };
    let mut build = Build::servers(servers, 1).unwrap();
    while !build.step().unwrap().finished {}
    let ready = build.finish();
    World::restore(ready.setup(), &ready.images, ready.setup().wall_us).unwrap()
}

const GUARDED: &str = "docker ps --format '{{.Names}}' | grep -qx shop_kv || exit 1\ndocker restart shop_kv";

#[test]
fn a_container_has_the_name_from_its_compose_file() {
    let text = format!("{GUARDED}\nredis-cli -h shop_kv ping");
    let report = finish(
        Check::new(&compose_world("container_name: shop_kv"), &text, single_run(Pace::Script)).unwrap(),
    );
    assert!(report.ok && line(&report, 2).changes.contains(&"cache shut down.".to_owned()));
}

#[test]
fn docker_ps_shows_supplied_names_and_unknown_ones_are_unchecked() {
    let planned = format!(":workload load stop\n{GUARDED}");
    assert_eq!(with_variables(ONE, &planned, &[("shop_kv", "A1"), ("HOST", "A1")]).verdict, Verdict::Passed);
    assert_eq!(
        assert_finding(&check_script(ONE, GUARDED), 1, Topic::Script, "other names"),
        Level::Unchecked
    );
}

#[test]
fn compose_acts_on_every_container_of_a_service() {
    let text = "docker compose restart cache\ndocker restart shop-cache-1";
    let report = finish(Check::new(&compose_world("scale: 3"), text, single_run(Pace::Script)).unwrap());
    let starts = |number| line(&report, number).changes.iter().filter(|it| it.ends_with("started.")).count();
    assert_eq!((starts(1), starts(2)), (3, 1));
}

/// A node whose whole file returns at every start, after a rewrite that it will forget.
const REWRITTEN: &str = "version redis-7.2\nnodes A1\n\
    conf A1 \"port 7001\\nhz 20\\ntimeout 5\\n# vitrine: at every start: this file\"\n\
    run for 1s\nA1> CONFIG SET hz 30\nA1> CONFIG REWRITE\nrun for 1s";

#[test]
fn every_start_restores_a_containers_settings_and_keeps_its_version() {
    let own = "restart A1 conf \"port 7001\\nhz 40\"\nrun for 1s\nrestart A1";
    for (lines, hz) in [("kill A1\nstart A1", 20), ("restart A1 as valkey-9", 20), (own, 40)] {
        let world = world(&format!("{REWRITTEN}\n{lines}\nrun for 1s\nexpect config A1 hz {hz}"));
        assert_eq!(world.version_phrase().contains("Valkey"), lines.contains("valkey"));
    }
}

#[test]
fn sed_edits_a_containers_source_and_not_what_it_has_rewritten() {
    let text = "ssh A1 sed -i s/^timeout.5/timeout\\\\ 9/ /etc/redis/redis.conf\ndocker restart A1\nsleep 1\n\
                echo $(redis-cli -h A1 config get hz) $(redis-cli -h A1 config get timeout)";
    assert!(replies(&check_script(REWRITTEN, text)).contains(&"hz 20 timeout 9"));
}

#[test]
fn a_reboot_starts_only_containers_that_always_restart() {
    for (policy, starts) in [("restart: unless-stopped", true), ("restart: on-failure", false)] {
        let text = "ssh cache reboot\nsleep 40";
        let report = finish(Check::new(&compose_world(policy), text, single_run(Pace::Script)).unwrap());
        let mut changes = report.lines.iter().flat_map(|line| &line.changes);
        assert_eq!(changes.any(|change| change == "cache started."), starts, "{report:?}");
    }
}

/// Checks a script on a service `cache` that has this line, and whose image has a configuration with `hz 20`.
fn check_edit(service: &str, text: &str) -> Report {
    let world = world_of_files(vec![
        InputFile::new("docker-compose.yml", format!("services:\n  cache:\n    build: .\n    {service}\n")),
        InputFile::new(
            "Dockerfile",
            "FROM redis:7.0\nCOPY conf/redis.conf /etc/redis/redis.conf\nCMD [\"redis-server\", \"/etc/redis/redis.conf\"]\n",
        ),
        InputFile::new("conf/redis.conf", "port 6379\nhz 20\nappendonly yes\n"),
    ]);
    let text = format!("{text}\nsleep 1\necho $(redis-cli -h cache config get hz)");
    finish(Check::new(&world, &text, single_run(Pace::Script)).unwrap())
}

const INSIDE: &str = "docker exec cache sed -i s/20/30/ /etc/redis/redis.conf";
const OUTSIDE: &str = "sed -i s/20/30/ conf/redis.conf";
const FILE: &str = "volumes: [./conf/redis.conf:/etc/redis/redis.conf]";
const FOLDER: &str = "volumes: [./conf:/etc/redis]";

#[test]
fn an_edit_reaches_a_container_as_its_mounts_allow() {
    let append = "docker exec cache sh -c 'echo hz 30 >> /etc/redis/redis.conf'";
    let old_inode = format!("{OUTSIDE}; {append}");
    for (service, edit, words, hz) in [
        (FOLDER, INSIDE, "", 30),
        (FOLDER, OUTSIDE, "", 30),
        (FILE, OUTSIDE, "", 30),
        (FILE, "sed -i s/20/30/ /etc/redis/redis.conf", "mounts ./conf/redis.conf", 20),
        (FILE, append, "", 30),
        (FILE, INSIDE, "Device or resource busy", 20),
        (FILE, "docker cp conf/redis.conf cache:/etc/redis/redis.conf", "Device or resource busy", 20),
        (FILE, &old_inode, "still sees the old", 30),
        ("volumes: [./conf:/etc/redis:ro]", INSIDE, "Read-only file system", 20),
        (FOLDER, &INSIDE.replace("/etc/", "/usr/local/etc/"), "which reads /etc/redis/redis.conf", 20),
        ("tty: true", OUTSIDE, "does not read its configuration from the host", 20),
        ("command: redis-server --hz 20", INSIDE, "reads no configuration file", 20),
    ] {
        let report = check_edit(service, &format!("{edit}\ndocker restart cache"));
        assert!(replies(&report).contains(&format!("hz {hz}").as_str()), "{service}: {edit}");
        assert!(report.ok == words.is_empty() && report.to_string().contains(words), "{service}: {edit}");
    }
    let unknown = "docker exec A1 sh -c 'echo hz 30 >> /etc/redis/redis.conf'";
    assert_finding(&check_script(ONE, unknown), 1, Topic::Unchecked, "depends on its mounts");
}

#[test]
fn a_new_container_loses_the_edits_in_its_layer() {
    let kept = check_edit("tty: true", &format!("{INSIDE}\ndocker restart cache"));
    assert_eq!(assert_finding(&kept, 1, Topic::Config, "when its container is recreated"), Level::Warning);
    assert!(replies(&kept).contains(&"hz 30"));
    let recreate = format!("{INSIDE}\ndocker compose up -d --force-recreate");
    let lost = check_edit("tty: true", &recreate);
    assert_eq!(assert_finding(&lost, 2, Topic::Config, "without the changes"), Level::Error);
    assert!(replies(&lost).contains(&"hz 20") && replies(&check_edit(FOLDER, &recreate)).contains(&"hz 30"));
}

#[test]
fn an_edit_of_a_shared_file_is_unchecked() {
    let edit = INSIDE.replace("cache", "cache-2");
    assert_finding(
        &check_edit(&format!("scale: 2\n    {FOLDER}"), &edit),
        1,
        Topic::Unchecked,
        "the same file",
    );
}

#[test]
fn a_message_about_an_unknown_container_lists_those_of_the_open_project() {
    let world = compose_world("container_name: other_kv");
    for text in [GUARDED, "docker restart shop_kv"] {
        let report = check_on(&world, text, &[]).to_string();
        assert!(report.contains("other_kv") && !report.contains("Open the"), "{report}");
    }
}
