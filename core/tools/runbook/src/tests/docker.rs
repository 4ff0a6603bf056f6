//! Tests what a runbook's `docker` commands do to containers, volumes and ports.

use super::containers::world_of_files;
use super::*;
use vitrine_import::incoming::InputFile;

const NAMED: &str = "volumes: ['store:/data']";
const BOUND: &str = "volumes: ['./kv:/data']";
const ANONYMOUS: &str = "tty: true";
const REPLACE: &str = "docker stop kv; docker rm kv; docker run -d --name kv";

fn project(head: &str, service: &str) -> World {
    let text = format!("{head}\nservices:\n  kv:\n    image: redis:7.2\n    {service}\nvolumes:\n  store:\n");
    let conf = service.contains(".conf").then(|| InputFile::new("redis.conf", "port 6379\nhz 20\n"));
    world_of_files([InputFile::new("compose.yml", text)].into_iter().chain(conf).collect())
}

/// Asserts each script's verdict, with warnings as a pass, and some words of its report.
fn assert_verdicts(cases: &[(&str, &str, Verdict, &str)]) {
    let is_wrong = |(service, text, verdict, words): &&(&str, &str, Verdict, &str)| {
        let backup: &[&str] = if text.contains("b.rdb") { &["/b/b.rdb=kv"] } else { &[] };
        let report = check_on(&project("name: shop", service), text, backup);
        *verdict != if report.ok { Verdict::Passed } else { report.verdict }
            || !report.to_string().contains(words)
    };
    let wrong: Vec<_> = cases.iter().filter(is_wrong).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn data_survives_as_long_as_its_volume() {
    let (recreate, down) =
        ("docker compose up -d --force-recreate", "docker compose down; docker compose up -d");
    let (purge, lost) = (&down.replace("down", "down -v"), "kv lost dump.rdb");
    assert_verdicts(&[
        (ANONYMOUS, recreate, Verdict::Passed, ""),
        (
            ANONYMOUS,
            "sed -i s/redis:7.2/redis:8.8/ compose.yml; docker compose up -d",
            Verdict::Incomplete,
            "no volume",
        ),
        (ANONYMOUS, down, Verdict::Failed, lost),
        (ANONYMOUS, "docker compose rm -sf kv; docker compose up -d", Verdict::Failed, lost),
        ("command: --dir /tmp", "docker restart kv", Verdict::Passed, ""),
        ("command: --dir /tmp", recreate, Verdict::Failed, lost),
        ("tmpfs: /data", "docker restart kv", Verdict::Failed, ""),
        (NAMED, down, Verdict::Passed, ""),
        (NAMED, purge, Verdict::Failed, lost),
        (BOUND, purge, Verdict::Passed, ""),
        (NAMED, &down.replace(';', "; docker volume rm shop_store;"), Verdict::Failed, lost),
        (NAMED, "docker volume rm shop_store", Verdict::Failed, "in use"),
        (NAMED, "docker volume rm store", Verdict::Incomplete, "No server uses"),
        (NAMED, "docker compose down; docker start kv", Verdict::Failed, "No such container"),
        ("command: sh -c 'redis-server; echo done'", "docker restart kv", Verdict::Failed, "not PID 1"),
    ]);
}

#[test]
fn docker_run_starts_what_its_options_say() {
    let run = |options: &str| format!("{REPLACE} {options}\necho $(docker exec kv redis-cli config get hz)");
    let with_conf =
        "volumes: ['store:/data', './redis.conf:/r.conf']\n    command: redis-server /r.conf --hz 30";
    let published = &format!("{NAMED}\n    ports: ['6380:6379']");
    assert_verdicts(&[
        (NAMED, &run("-v shop_store:/data redis:7.2 --hz 40"), Verdict::Passed, "  hz 40"),
        (NAMED, &run("-v shop_store:/data valkey/valkey:9"), Verdict::Passed, "kv started as Valkey"),
        (NAMED, &run("--volumes-from old:ro redis:7.2"), Verdict::Incomplete, ""),
        (NAMED, &run("--mount src=shop_store,dst=/d redis:7.2 --dir /d"), Verdict::Passed, ""),
        (NAMED, &run("-v shop_store:/var/lib/redis redis:7.2"), Verdict::Failed, "old data stays"),
        (NAMED, &run("-v shop_store:/data redis:7.2 --appendonly yes"), Verdict::Failed, ""),
        (NAMED, &run("-v shop_store:/data redis:7.2 --daemonize yes"), Verdict::Failed, "exits"),
        (BOUND, &run("-v $PWD/kv:/data redis:7.2"), Verdict::Passed, ""),
        (BOUND, &run("-v /opt/shop/kv:/data redis:7.2"), Verdict::Incomplete, "data-dir"),
        (BOUND, &run("-v kv:/data redis:7.2"), Verdict::Failed, ""),
        (
            with_conf,
            &run("-v shop_store:/data -v ./redis.conf:/a.conf redis:7.2 /a.conf"),
            Verdict::Passed,
            "  hz 20",
        ),
        (
            with_conf,
            &run("-v shop_store:/data -v ./new.conf:/a.conf redis:7.2 /a.conf"),
            Verdict::Incomplete,
            "",
        ),
        (published, &run("-v shop_store:/data redis:7.2"), Verdict::Failed, "port 6380"),
        (published, "docker run -d --name b -p 6380:6379 redis:7.2", Verdict::Failed, "allocated"),
        (published, "redis-cli ping", Verdict::Incomplete, "-p 6380"),
        (
            NAMED,
            "docker rm -f try-kv; docker run -d --rm --name try-kv redis:7.2; docker stop try-kv",
            Verdict::Passed,
            "new server",
        ),
        (
            NAMED,
            "docker run -d --name r --network shop_default redis:7.2 --replicaof kv 6379",
            Verdict::Passed,
            "in sync",
        ),
    ]);
}

#[test]
fn a_restore_reaches_the_server_only_through_its_mount() {
    let restore = |copy: &str| format!("sleep 1; docker stop kv; {copy}; docker start kv");
    let helper = |name: &str| {
        restore(&format!("docker run --rm -v {name}:/d -v /b:/s alpine cp /s/b.rdb /d/dump.rdb"))
    };
    let (restored, missed) = ("newer than the backup", "nothing was restored");
    assert_verdicts(&[
        (BOUND, &restore("cp /b/b.rdb kv/dump.rdb"), Verdict::Passed, restored),
        (BOUND, &restore("cp /b/b.rdb /data/dump.rdb"), Verdict::Failed, missed),
        (
            NAMED,
            &restore("cp /b/b.rdb /var/lib/docker/volumes/shop_store/_data/dump.rdb"),
            Verdict::Passed,
            restored,
        ),
        (NAMED, &restore("docker cp /b/b.rdb kv:/data/dump.rdb"), Verdict::Passed, restored),
        (NAMED, &restore("docker cp /b/b.rdb kv:/var/lib/redis/dump.rdb"), Verdict::Failed, missed),
        (NAMED, &helper("shop_store"), Verdict::Passed, restored),
        (
            NAMED,
            "docker compose down; docker cp /b/b.rdb kv:/data/dump.rdb",
            Verdict::Failed,
            "No such container",
        ),
        (
            ANONYMOUS,
            &restore("docker cp /b/b.rdb kv:/data/dump.rdb; docker compose down; docker compose up -d"),
            Verdict::Failed,
            missed,
        ),
        (NAMED, &helper("store"), Verdict::Failed, missed),
    ]);
}

#[test]
fn without_a_project_name_a_volumes_name_is_an_input() {
    let check = |name, variables| {
        check_on(&project("", NAMED), &format!("{REPLACE} -v {name}:/data redis:7.2"), variables)
    };
    assert_finding(&check("store", &[]), 1, Topic::Unchecked, "--var 'volume store=NAME'");
    assert!(check("shop_store", &["volume store=shop_store"]).ok);
    assert_eq!(check("store", &["volume store=shop_store"]).verdict, Verdict::Failed);
}

#[test]
fn a_variable_of_a_container_is_an_input() {
    let check = |variables| check_on(&world(ONE), "docker exec A1 sh -c 'echo $MODE'", variables);
    assert_finding(&check(&["MODE=host"]), 1, Topic::Unchecked, "--var 'container MODE=VALUE'");
    assert_eq!(replies(&check(&["container MODE=own"])), ["own"]);
}

#[test]
fn the_host_cannot_resolve_announced_names() {
    let (node, check) = (
        "command: --cluster-enabled yes --cluster-announce-ip kv\n    ports: ['6379:6379']",
        "redis-cli --cluster check 127.0.0.1:6379",
    );
    assert_verdicts(&[
        (node, check, Verdict::Incomplete, "only containers can resolve"),
        (node, &format!("docker exec kv {check}"), Verdict::Passed, ""),
    ]);
}

#[test]
fn a_script_on_the_host_needs_real_ports_and_volumes() {
    let save = "#!/bin/sh\nredis-cli save";
    assert_verdicts(&[
        (NAMED, save, Verdict::Incomplete, "publishes no port"),
        ("ports: ['6379:6379']", save, Verdict::Passed, ""),
        (NAMED, "docker run --rm -v store:/d alpine ls /d", Verdict::Failed, "`shop_store`"),
    ]);
    assert!(check_on(&project("name: shop", NAMED), save, &["localhost=kv"]).ok);
}

#[test]
fn localhost_is_the_given_node() {
    let world = project("name: shop", "tty: true\n  other: {image: 'redis:7.2'}");
    let ping = |variable: &str| check_on(&world, "#!/bin/sh\nredis-cli ping", &[variable]);
    assert!(replies(&ping("localhost=other")).contains(&"other: PONG"));
    assert_eq!(ping("localhost=typo").verdict, Verdict::Incomplete);
}

#[test]
fn docker_shows_the_image_of_the_compose_file() {
    let image = "docker inspect -f 'is {{.Config.Image}}.' kv";
    let edit = "sed -i s/redis:7.2/redis:8.8-alpine/ compose.yml";
    assert_verdicts(&[
        (NAMED, image, Verdict::Passed, "is redis:7.2."),
        (NAMED, &format!("{edit}; {image}; docker compose up -d"), Verdict::Passed, "is redis:7.2."),
        (NAMED, &format!("{edit}; docker compose up -d; {image}"), Verdict::Passed, "is redis:8.8-alpine."),
    ]);
}

#[test]
fn a_helper_container_backs_up_a_volume() {
    let mounts = "-v shop_store:/from:ro -v /srv/backups:/to";
    let check = |helper: &str, declaration| {
        let text = format!("docker exec kv redis-cli save\n{helper}");
        let mut inputs = Inputs { goal: Some("backup".parse().unwrap()), ..single_run(Pace::Script) };
        inputs.variables = [(String::from(declaration), "unrelated".into())].into();
        let report = finish(Check::new(&project("name: shop", NAMED), &text, inputs).unwrap());
        if report.ok { Verdict::Passed } else { report.verdict }
    };

    for (helper, declaration, verdict) in [
        ("alpine tar czf /to/a.tgz -C /from .", "tar", Verdict::Passed),
        ("alpine tar czf /to/a.tgz -C /from .", "line 2", Verdict::Passed),
        ("alpine tar czf /to/a.tgz -C /from .", "other", Verdict::Incomplete),
        ("alpine tar czf /tmp/a.gz -C /from .", "tar", Verdict::Failed),
        ("redis:7.2 sh -c '(redis-cli save); cp /from/dump.rdb /to/a.rdb'", "other", Verdict::Incomplete),
        ("--entrypoint tar redis:7.2 czf /to/a.tgz /from", "tar", Verdict::Passed),
        ("--entrypoint sh redis:7.2 -c 'cp /from/dump.rdb /to/a.rdb'", "other", Verdict::Passed),
        ("--entrypoint sh redis:7.2 -c 'redis-server --dir /from'", "other", Verdict::Incomplete),
    ] {
        assert_eq!(check(&format!("docker run --rm {mounts} {helper}"), declaration), verdict, "{helper}");
    }

    for (path, verdict) in [("/srv/backups/a.rdb", Verdict::Passed), ("$id:/a.rdb", Verdict::Failed)] {
        let idle = format!(
            "id=$(docker create {mounts} alpine)\ndocker cp $id:/from/dump.rdb {path}\ndocker rm $id"
        );
        assert_eq!(check(&idle, "other"), verdict, "{path}");
    }
}

#[test]
fn a_created_container_takes_files_before_it_starts() {
    let copy = "docker cp /b/b.rdb kv:/data/dump.rdb; docker start kv";
    let restored = "newer than the backup";
    let create =
        "sleep 1; docker stop kv; docker rm kv; docker create --name kv -v shop_store:/data redis:7.2";
    assert_verdicts(&[
        (NAMED, &format!("{create}; {copy}"), Verdict::Passed, restored),
        (NAMED, create, Verdict::Failed, ""),
        (
            NAMED,
            &format!("sleep 1; docker compose down; docker compose create; {copy}"),
            Verdict::Passed,
            restored,
        ),
        (
            NAMED,
            &format!("{REPLACE} -v shop_store:/data --entrypoint redis-server redis:7.2 --hz 40"),
            Verdict::Passed,
            "",
        ),
    ]);
}

#[test]
fn a_verb_that_does_not_fit_a_container_fails_as_in_docker() {
    for (line, output) in [
        ("docker stop kv; docker rm kv; docker rm kv", "1"),
        ("docker stop kv; docker rm kv; docker rm -f kv", "0"),
        ("docker stop kv; docker kill kv", "1"),
        ("docker compose stop; docker compose kill", "0"),
        ("docker unpause kv", "1"),
        ("docker pause kv; docker start kv", "1"),
    ] {
        let report = check_on(&project("name: shop", NAMED), &format!("{line}\necho status $?"), &[]);
        assert!(replies(&report).contains(&format!("status {output}").as_str()), "{line}: {report}");
    }
}

#[test]
fn docker_stop_unpauses_only_what_docker_has_paused() {
    let is_killed = |pause: &str| {
        let report = check_on(&project("name: shop", NAMED), &format!("{pause}; docker restart kv"), &[]);
        report.to_string().contains("was killed")
    };
    assert!(!is_killed("docker pause kv"));
    assert!(is_killed("docker kill -s STOP kv"));
}

#[test]
fn a_script_can_use_only_the_fields_that_are_known() {
    let inspect = |format: &str| format!("echo is $(docker inspect -f '{format}' kv).");
    assert_verdicts(&[
        (NAMED, &inspect("{{json .State.Status}}"), Verdict::Passed, "is \"running\"."),
        (NAMED, &inspect("{{.NetworkSettings.Networks.shop_default.IPAddress}}"), Verdict::Passed, "is 1"),
        (NAMED, &inspect("{{json .State}}"), Verdict::Incomplete, "is not simulated"),
        (NAMED, &inspect("{{range .Mounts}}{{.Source}}{{end}}"), Verdict::Incomplete, "is not supported"),
        (NAMED, "docker ps --format json | grep -q kv || exit 1", Verdict::Incomplete, "is not simulated"),
        (NAMED, "docker ps --format json | grep kv", Verdict::Passed, ""),
        (NAMED, "docker ps -qf ancestor=redis", Verdict::Incomplete, "is not supported"),
    ]);
}

#[test]
fn an_upgrade_can_check_the_image_first() {
    let text = "set -eu\ndocker exec kv redis-cli save\nimage=$(docker inspect -f '{{.Config.Image}}' kv)\n\
                case $image in redis:7*) ;; *) exit 1 ;; esac\n\
                sed -i s/redis:7.2/redis:8-alpine/ compose.yml\ndocker compose up -d kv";
    let inputs = Inputs { goal: Some("version=8".parse().unwrap()), ..single_run(Pace::Script) };
    let report = finish(Check::new(&project("name: shop", NAMED), text, inputs).unwrap());
    assert!(report.ok, "{report}");
}

#[test]
fn a_container_with_two_servers_runs_while_one_does() {
    let two = "command: sh -c 'redis-server --port 7001 --dbfilename a.rdb --daemonize yes; redis-server --port 7002'";
    let text = "set -e; docker exec kv redis-cli -p 7001 shutdown; docker kill kv; docker start kv";
    let report = check_on(&project("name: shop", two), text, &[]);
    assert!(report.complete && !report.to_string().contains("exits here"), "{report}");
}

#[test]
fn an_unrelated_service_does_not_hide_a_container_that_compose_lacks() {
    let text = "docker run -d --name t redis:7.2\ndocker compose stop app t";
    let report = check_on(&project("name: shop", NAMED), text, &["app=unrelated"]);
    assert_finding(&report, 2, Topic::Unchecked, "Compose does not manage");
}

#[test]
fn the_home_directory_is_mounted_and_bound_addresses_are_unknown() {
    assert_verdicts(&[
        (NAMED, "docker run --rm -v ~:/h -v shop_store:/data alpine ls /data", Verdict::Passed, ""),
        (
            "ports: ['127.0.0.1:6379:6379']",
            "! docker ps | grep -q 0.0.0.0:6379",
            Verdict::Incomplete,
            "bound to",
        ),
    ]);
}
