//! The tools read, change and quote the files that a setup was opened from.

use crate::{Ran, folder, vitrine};

const ENV: &str = "REDIS_PASSWORD=Old-secret-1\nTAG=7.2\nTHEME=dark\nPORT=6379\nTZ=UTC\n";
/// Lines that Compose accepts, and that bash would run as commands.
const COMPOSE_ONLY: &str = "DB_PASSWORD=a;b-secret-3\nAPP_KEY = /a-secret-4\n";
const ROTATE: &str = "sed -i 's/^REDIS_PASSWORD=.*/REDIS_PASSWORD=New-secret-2/' .env";
const UP: &str = "docker compose up -d";

/// Checks a script on a project whose server has these extra options and keys.
fn check_on(options: &str, keys: &str, script: &str, arguments: &str) -> Ran {
    check_with_env(ENV, options, keys, script, arguments)
}

fn check_with_env(env: &str, options: &str, keys: &str, script: &str, arguments: &str) -> Ran {
    let compose = format!(
        "name: shop\nservices:\n  redis:\n    image: redis:${{TAG}}\n    restart: always\n    ports: ['${{PORT}}:6379']\n    \
         command: redis-server --requirepass ${{REDIS_PASSWORD}} {options}\n    volumes: [data:/data]\n    {keys}\n\
         volumes:\n  data:\n"
    );
    let script = format!("#!/bin/bash\nset -eu\n{script}\n");
    let files = [("compose.yaml", &compose[..]), (".env", env), ("run.sh", &script)];
    let project = folder(&files.map(|(name, text)| (name, text.as_bytes())));
    vitrine(project, &format!("check run.sh --on . --no-audit --verbose {arguments}"))
}

fn check(script: &str, arguments: &str) -> Ran {
    check_on("--appendonly yes", "", script, arguments)
}

#[test]
fn a_script_gets_its_password_from_the_env_file() {
    let backup = "docker exec redis redis-cli -a \"$REDIS_PASSWORD\" save\ndocker cp redis:/data/dump.rdb /backups/a.rdb";
    for read in ["source .env", "REDIS_PASSWORD=$(grep ^REDIS_PASSWORD= .env | cut -d= -f2)"] {
        check(&format!("{read}\n{backup}"), "--goal backup").expect(0, "reaches its goal: backup");
    }
}

#[test]
fn a_script_finds_the_projects_files() {
    let backup = "docker exec redis redis-cli -a \"$REDIS_PASSWORD\" save\ndocker cp redis:/data/dump.rdb /backups/a.rdb";
    check(&format!("source .env\n[ -f compose.yaml ] || exit 1\n{backup}"), "--goal backup")
        .expect(0, "reaches its goal: backup");
    check("[ -f compose.prod.yaml ] || exit 1", "").expect(2, "It is not known whether");
}

#[test]
fn a_report_hides_the_secrets_of_the_env_file() {
    let env = format!("{ENV}{COMPOSE_ONLY}");
    for (script, code, text) in [
        (format!("cat .env\n{ROTATE}\ncat .env\n{UP}"), 0, "THEME=dark"),
        (format!("source .env\n{ROTATE}\n{UP}"), 2, "would run a part of `.env` as a command"),
    ] {
        let ran = check_with_env(&env, "--appendonly yes", "", &script, "--goal rotate").expect(code, text);
        assert!(!ran.stdout.contains("-secret-"), "{}", ran.stdout);
    }
}

#[test]
fn a_rotation_takes_effect_when_compose_recreates_the_container() {
    let export = "export REDIS_PASSWORD=New-secret-2";
    for script in [
        format!("{ROTATE}\n{UP}"),
        format!("{ROTATE}\ndocker compose down\n{UP} --no-recreate"),
        format!("cd /opt/shop\n{ROTATE}\n{UP}"),
        format!("{export}\n{UP}"),
    ] {
        check(&script, "--goal rotate").expect(0, "reaches its goal: rotate");
    }

    // `restart` keeps the container's arguments, and the shell's variables override the file.
    for script in
        [format!("{ROTATE}\ndocker compose restart"), format!("set -a; . ./.env; set +a\n{ROTATE}\n{UP}")]
    {
        check(&script, "--goal rotate").expect(1, "No node has a new login");
    }
}

#[test]
fn restoring_the_env_file_undoes_a_rotation() {
    let script = format!("cp .env .env.bak\n{ROTATE}\n{UP}\nmv .env.bak .env\n{UP}");
    check(&script, "--goal rotate").expect(1, "No node has a new login");
}

#[test]
fn any_variable_of_a_service_recreates_its_container() {
    let script = format!("sed -i s/dark/light/ .env\n{UP}");
    let without_files = "--save ''";
    check_on(without_files, "env_file: .env", &script, "").expect(1, "lost");
    check_on(without_files, "environment: [TZ]", &format!("export TZ=Europe/Paris\n{UP}"), "")
        .expect(1, "lost");
    check_on(without_files, "", &script, "").expect(0, "PASSED");
}

#[test]
fn a_variable_can_choose_the_image() {
    let script = format!("sed -i s/TAG=7.2/TAG=8.8/ .env\n{UP}\ndocker ps --format '{{{{.Image}}}}'");
    check(&script, "--goal version=8").expect(0, "redis:8.8\n");
}

#[test]
fn a_change_that_is_not_simulated_makes_the_check_incomplete() {
    check(&format!("sed -i s/PORT=6379/PORT=6380/ .env\n{UP}"), "").expect(2, "mounts, ports or name");

    check(&format!("{ROTATE}\ncd staging\n{UP}"), "").expect(2, "the new `.env`");
    check(&format!("lookup >> .env\n{UP}"), "--var lookup=unrelated").expect(2, "the new `.env`");

    // The containers may have been created with this value.
    let script = format!("export HZ=20\n{UP}");
    check_on("--hz ${HZ:-10}", "", &script, "").expect(2, "the variable `HZ`");
    check(&script, "").expect(0, "PASSED");
}

#[test]
fn a_pattern_that_misses_the_users_own_file_is_the_runbooks_fault() {
    let script =
        b"#!/bin/bash\nsed -i 's/^# *requirepass.*/requirepass New-secret-2/' /etc/redis/redis.conf\n\
                   systemctl restart redis-server\n";
    let check = |conf: &str| {
        let files = folder(&[("redis.conf", conf.as_bytes()), ("run.sh", script)]);
        vitrine(files, "check run.sh --on redis.conf --goal rotate --no-audit")
    };
    check("bind 0.0.0.0\ndir /var/lib/redis\nrequirepass Old-secret-1\n")
        .expect(1, "matches no line of your")
        .expect(1, "No node has a new login");

    let commented = check("bind 0.0.0.0\nprotected-mode no\ndir /var/lib/redis\n# requirepass foobared\n");
    assert!(!commented.stdout.contains("matches no line of your"), "{commented:?}");
}

#[test]
fn a_fix_quotes_the_name_that_the_file_has_for_a_master() {
    let service = |name: &str, address: u8, keys: &str| {
        let options = if name.starts_with('s') { "--sentinel" } else { "--appendonly yes" };
        format!(
            "  {name}: {{image: 'redis:5.0', restart: always, command: redis-server /conf/a.conf {options}, {keys}\
             volumes: ['./{name}:/conf', './data/{name}:/data'], networks: {{default: {{ipv4_address: 172.30.0.{address}}}}}}}\n"
        )
    };
    let services = [
        service("db1", 10, "container_name: shop-primary, "),
        service("db2", 11, ""),
        service("s1", 12, ""),
        service("s2", 13, ""),
        service("s3", 14, ""),
    ];
    let network = "networks: {default: {ipam: {config: [{subnet: 172.30.0.0/24}]}}}";
    let compose = format!("services:\n{}{network}\n", services.concat());
    let sentinel = b"sentinel monitor main 172.30.0.10 6379 2\nsentinel down-after-milliseconds main 15000\n\
                     sentinel failover-timeout main 15000\n";
    let project = folder(&[
        ("compose.yaml", compose.as_bytes()),
        ("db1/a.conf", b"protected-mode no\n"),
        ("db2/a.conf", b"protected-mode no\nreplicaof shop-primary 6379\n"),
        ("s1/a.conf", sentinel),
        ("s2/a.conf", sentinel),
        ("s3/a.conf", sentinel),
    ]);
    vitrine(project, "audit compose.yaml --seeds 1")
        .expect(1, "db2/a.conf:2: error[hanging-resolver]")
        .expect(1, "- replicaof shop-primary 6379");
}
