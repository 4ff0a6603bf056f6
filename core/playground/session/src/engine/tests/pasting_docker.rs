//! Tutorials that use Docker and Compose.

use super::pasting::{paste, says, single, works};
use crate::engine::Engine;
use crate::engine::begin::{ShareAs, SharedData};
use crate::engine::testing::{formed, pass, run_until, whole};

#[test]
fn the_manuals_example_replicates() {
    let manual = include_str!("../../../../../../docs/TERMINAL.md");
    let example = manual.split("```").nth(3).unwrap().strip_prefix("text").unwrap();
    says(&mut single(), example, "\"green\"");
}

#[test]
fn data_survives_as_far_as_the_signal_and_the_volume_allow() {
    let engine = &mut single();
    for (mount, after_removal) in [("", "(nil)"), ("-v jar:/data", "\"1\""), ("-v $PWD/jar:/data", "\"1\"")] {
        let run = format!("docker run -d --name shop -p 6379:6379 {mount} redis:7");
        works(engine, &format!("{run}\nredis-cli SET figs 1\ndocker restart shop\nredis-cli SET figs 2"));
        says(engine, "docker kill shop\nredis-cli PING", "docker start shop");
        says(engine, "docker ps -a", "Exited (137)");
        says(engine, "docker start shop\nredis-cli GET figs", "\"1\"");
        says(engine, &format!("docker rm -f shop\n{run}\nredis-cli GET figs"), after_removal);
        works(engine, "docker rm -f $(docker ps -aq)");
    }

    assert_eq!(paste(engine, "ls jar\ndocker run --rm -v jar:/v alpine ls /v"), "dump.rdb\ndump.rdb");
    works(engine, "docker create --name copy redis\ndocker cp jar/dump.rdb copy:/data\ndocker start copy");
    assert_eq!(paste(engine, "docker exec copy redis-cli GET figs"), "1");
    assert_eq!(paste(engine, "redis-cli -h A1 DBSIZE"), "(integer) 0");
}

#[test]
fn a_restart_policy_undoes_an_exit_but_not_docker_kill() {
    let engine = &mut single();
    works(engine, "docker run -d --name shop --restart always redis");
    says(engine, "docker exec shop redis-cli SHUTDOWN\nsleep 2\ndocker ps", "shop");
    says(engine, "docker kill shop\nsleep 2\ndocker ps -a", "Exited (137)");
}

#[test]
fn a_prompt_means_the_container_of_the_last_redis_cli() {
    let engine = &mut single();
    works(engine, "docker run -d --name one -p 6379:6379 redis\ndocker run -d --name two redis");
    works(engine, "docker exec -it two sh\n/data # redis-cli\n127.0.0.1:6379> SET figs 2\nSAVE\nexit");
    assert_eq!(paste(engine, "ls\nexit\npwd"), "dump.rdb\n/root");
    says(engine, "redis-cli\n127.0.0.1:6379> GET figs", "(nil)");
    says(engine, "docker exec -it two redis-cli\n127.0.0.1:6379> GET figs", "\"2\"");
}

#[test]
fn no_other_server_answers_after_a_failure() {
    for failure in [
        "redis-server none.conf\nredis-cli",
        "docker run -d -p 6379:6379 unknown/image\nredis-cli",
        "docker compose up -d\ndocker compose exec shop redis-cli",
        "docker run -d -p 6379:6379 redis\ndocker exec -it typo redis-cli",
        "docker run -d -p 6379:6379 redis\ndocker exec -it typo bash\nredis-cli",
    ] {
        let engine = &mut single();
        says(engine, failure, "!");
        says(engine, "SET figs 1", "!Not sent");
        says(engine, "127.0.0.1:6379> SET figs 1", "!Not sent");
        says(engine, "exit\nexit\nDBSIZE", "(integer) 0");
    }
}

#[test]
fn containers_form_a_cluster_with_a_password_beside_the_setup() {
    let engine = &mut formed(1);
    works(
        engine,
        "docker network create ring --subnet 10.9.0.0/24\nfor n in 1 2 3; do\ndocker run -d --name n$n --net ring \
         -p 700$n:6379 redis:7 --cluster-enabled yes --requirepass pw --cluster-announce-port 700$n\ndone",
    );
    let format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}";
    assert_eq!(paste(engine, &format!("docker inspect -f '{format}' n3")), "10.9.0.4");
    says(engine, "redis-cli -a pw --cluster create n1:6379 127.0.0.1:7002 10.9.0.4:6379\nyes", "All 16384");
    says(engine, "sleep 3\nredis-cli -c -a pw -p 7001 SET foo 1", "10.9.0.4:6379\nOK");
    says(engine, "docker exec -it n1 redis-cli -c -a pw\nGET foo", "\"1\"");
    says(engine, "docker kill n3\nSET foo 2", "docker start n3");
    says(engine, "redis-cli -p 7004 PING", "!Could not connect");
}

const WATCHED_PAIR: &str = r#"services:
  watcher:
    image: redis:7
    depends_on: [spare]
    command: >
      sh -c 'echo "sentinel resolve-hostnames yes" > /s.conf &&
      echo "sentinel monitor shop boss 6379 1" >> /s.conf &&
      echo "sentinel down-after-milliseconds shop 1000" >> /s.conf && redis-sentinel /s.conf'
  main:
    image: redis:7
    container_name: boss
    command: --repl-diskless-sync-delay 0
    volumes: ["jar:/data"]
  spare:
    image: redis:7
    command: redis-server --replicaof main 6379
    ports: ["${PORT}:6379"]
volumes:
  jar:
"#;

#[test]
fn a_pasted_compose_file_fails_over_and_keeps_its_volume() {
    let engine = &mut single();
    works(engine, &format!("export PORT=6400\n{WATCHED_PAIR}docker compose up -d"));
    says(
        engine,
        "docker compose exec main redis-cli SET figs 1\nsleep 11\ndocker compose up -d",
        "boss Running",
    );
    says(
        engine,
        "docker network disconnect root_default boss\nsleep 5\ndocker compose logs watcher",
        "+switch-master",
    );
    says(engine, "redis-cli -p 6400 ROLE", "master");
    says(
        engine,
        "docker network connect root_default boss\nsleep 25\ndocker exec boss redis-cli ROLE",
        "slave",
    );

    let read = "docker compose up -d main\ndocker compose exec main redis-cli GET figs";
    says(engine, &format!("docker compose down\n{read}"), "\"1\"");
    says(engine, &format!("docker compose down -v\n{read}"), "(nil)");
}

#[test]
fn compose_stops_and_removes_only_the_named_service() {
    let engine = &mut single();
    works(engine, &format!("export PORT=6400\n{WATCHED_PAIR}docker compose up -d"));
    works(engine, "docker compose rm -f -s watcher");

    let containers = paste(engine, "docker ps -a");
    assert!(containers.contains("boss") && !containers.contains("watcher"), "{containers}");
}

#[test]
fn compose_runs_dockerfiles_and_bitnami_images() {
    let engine = &mut single();
    works(
        engine,
        "cat > Dockerfile <<END\nFROM redis:7\nCMD [\"redis-server\", \"--hz\", \"33\"]\nEND\nvim compose.yaml\n\
         services:\n  main:\n    build: .\n  spare:\n    image: bitnami/redis:7.4\n    volumes: [./jar:/bitnami/redis/data]\n    environment:\n      \
         [ALLOW_EMPTY_PASSWORD=yes, REDIS_REPLICATION_MODE=slave, REDIS_MASTER_HOST=main]\n:wq\ndocker-compose up -d",
    );
    says(engine, "docker exec root_main_1 redis-cli CONFIG GET hz", "33");
    says(engine, "sleep 7\ndocker-compose exec spare redis-cli INFO replication", "master_link_status:up");
    says(engine, "ls jar", "appendonlydir");
}

#[test]
fn the_hosts_address_leads_to_a_published_port() {
    let engine = &mut single();
    works(
        engine,
        "docker run -d --name one -p 6400:6379 redis\ndocker run -d --name two redis\nredis-cli -h two",
    );
    says(engine, "REPLICAOF 192.0.2.5 6400", "port 6400 there is one");
    says(engine, "sleep 7\nINFO replication", "master_link_status:up");
    says(engine, "REPLICAOF 192.0.2.6 6400", "No server is at");
}

#[test]
fn a_link_has_the_containers_and_a_rewind_removes_them() {
    let engine = &mut single();
    pass(engine, 100_000);
    let start_us = engine.now_us() - 1;
    works(engine, "docker run -d --name shop -p 6400:6379 redis\nredis-cli -p 6400 SET figs 1");
    let hash = engine.world().hash();

    let other = &mut Engine::open(&engine.share(ShareAs::Link, SharedData::Original).unwrap()).unwrap();
    run_until(other, "the link has played", |other| other.world().hash() == hash);
    says(other, "docker restart shop\nredis-cli -p 6400 GET figs", "\"1\"");

    whole(engine, &format!("goto {start_us}us")).unwrap();
    assert_eq!(paste(engine, "docker ps -aq"), "");
}

#[test]
fn a_docker_line_that_cannot_work_says_what_to_do() {
    let engine = &mut single();
    works(engine, "docker run -d --name shop -p 6400:6379 -v jar:/data redis");
    for (line, advice) in [
        ("docker run -d --name shop redis", "docker rm -f shop"),
        ("docker run -d -p 6400:6379 redis", "docker stop shop"),
        ("docker run -d --net ring redis", "docker network create ring"),
        ("docker run -d -v ./a.conf:/a.conf redis /a.conf", "vim /root/a.conf"),
        ("docker run -d redis --daemonize yes", "--daemonize no"),
        ("docker run -d --name ../.. redis", "Invalid name"),
        ("docker network create ring --subnet 1.1.1.1/0", "Invalid subnet"),
        ("docker rm shop", "docker rm -f shop"),
        ("docker volume rm jar", "in use"),
        ("docker inspect -f '{{range .Mounts}}' shop", "without it"),
        ("docker exec shop redis-cli CONFIG REWRITE", "without a config file"),
        ("docker pause shop; docker exec shop ls", "docker unpause shop"),
    ] {
        says(engine, line, advice);
    }
    assert_eq!(paste(engine, "docker ps -a --format {{.Names}}"), "shop");
}

#[test]
fn a_shell_prompt_chooses_between_the_host_and_the_container() {
    let engine = &mut single();
    says(engine, "/data # ls", "First type docker exec");
    works(engine, "docker run -it --rm redis sh");
    assert_eq!(paste(engine, "[ann@box ~]$ pwd\nroot@0123456789ab:/data# pwd"), "/root\n/data");
    assert_eq!(paste(engine, "exit\ndocker ps -aq"), "");
}

#[test]
fn a_new_container_has_a_new_log_and_its_images_defaults() {
    let engine = &mut single();
    works(engine, "  cat > a.conf <<END\n  hz 33\n  END\ndocker run -d --name shop redis\ndocker rm -f shop");
    works(engine, "docker run -d --name shop -v ./a.conf:/a.conf redis:6 /a.conf");
    assert_eq!(paste(engine, "docker logs shop | grep -c Ready"), "1");
    assert_eq!(paste(engine, "ask() { docker exec shop redis-cli $@; }\nask DEBUG SLEEP 0"), "OK");
    assert_eq!(paste(engine, "docker exec shop du -h /a.conf"), "4.0K\t/a.conf");
}

const BITNAMI: &str = "docker run -d --network shop -e ALLOW_EMPTY_PASSWORD=yes";

#[test]
fn docker_run_follows_the_scripts_of_an_image() {
    let engine = &mut single();
    works(engine, "docker network create shop");
    says(engine, "docker run -d --name main bitnami/redis:7.4", "REDIS_PASSWORD");

    works(engine, &format!("{BITNAMI} --name main -v ./jar:/bitnami/redis/data bitnami/redis:7.4"));
    says(engine, "docker exec main redis-cli SET figs 1\ndocker restart main\nls jar", "appendonlydir");
    assert_eq!(paste(engine, "docker exec main redis-cli GET figs"), "1");

    works(engine, "docker run -d --name locked -e REDIS_PASSWORD=pw bitnami/redis:7.4");
    says(engine, "docker exec locked redis-cli PING", "NOAUTH");
    works(engine, "docker run -d --name stack -e REDIS_ARGS='--hz 33' redis/redis-stack-server");
    says(engine, "docker exec stack redis-cli CONFIG GET hz", "33");
    says(engine, "docker run -d --name own example/my-redis", "is not known");
}

#[test]
fn a_bitnami_replica_finds_its_master() {
    let engine = &mut single();
    let follower = format!("{BITNAMI} -e REDIS_MASTER_HOST=main");
    works(engine, &format!("docker network create shop\n{BITNAMI} --name main bitnami/redis:7.4"));
    works(engine, &format!("{follower} --name spare -e REDIS_REPLICATION_MODE=slave bitnami/redis:7.4"));
    says(engine, "sleep 7\ndocker exec spare redis-cli INFO replication", "master_link_status:up");
}

#[test]
fn a_prompt_after_a_failed_docker_run_says_how_to_reach_a_server() {
    let engine = &mut single();
    let run = "docker run -it --rm --network classnet bitnami/redis redis-cli -h cache-1";
    says(engine, run, "docker network create classnet");
    says(engine, "redis-cli -h A1\nredis:6379> PING", "replace the prompt by NAME>");
    says(engine, "A1> PING", "PONG");
}

#[test]
fn a_docker_command_has_dockers_status() {
    let engine = &mut single();
    works(engine, "docker run -d --name shop redis\ndocker create --name idle redis");
    for (line, output) in [
        ("docker run -d --name shop redis", "125"),
        ("docker rm -f none", "0"),
        ("docker kill idle", "1"),
        ("docker unpause shop", "1"),
        ("echo PING | docker exec -it shop redis-cli", "1"),
        ("echo a | docker exec shop cat", "0"),
        ("echo a | docker exec -i shop cat", "a\n0"),
        ("docker ps --format '{{.Names}} {{.Ports}}' -f 'name=^/shop$'", "shop 6379/tcp\n0"),
        ("docker inspect -f '{{.RestartCount}} {{json .State.Status}}' shop", "0 \"running\"\n0"),
    ] {
        assert_eq!(paste(engine, &format!("{line} 2>/dev/null; echo $?")), output, "{line}");
    }
}

#[test]
fn docker_cp_copies_a_folder() {
    let engine = &mut single();
    works(engine, "docker run -d --name shop redis\ndocker exec shop redis-cli SAVE");
    works(engine, "docker cp shop:/data copy");
    assert_eq!(paste(engine, "ls copy"), "dump.rdb");
}

#[test]
fn a_misspelled_service_stops_compose_before_it_removes_anything() {
    let engine = &mut single();
    paste(engine, "printf 'services:\\n  db:\\n    image: redis\\n' > compose.yaml; docker compose up -d");
    says(engine, "docker compose rm -sf db typo", "typo");
    says(engine, "docker compose exec db redis-cli ping", "PONG");
}
