//! Findings name the real cause and its line, and show their fixes as the user would write them.

use crate::discovery::{AUDIT, repository};
use crate::surroundings::{SERVICE, deployment};
use crate::{Ran, vitrine};

fn audit(files: &[(&str, &str)]) -> Ran {
    vitrine(repository(files), AUDIT)
}

#[test]
fn a_shared_claim_is_reported_once() {
    let claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: disk}\n\
                 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}\n";
    let server = "{name: db, image: 'redis:7.2', volumeMounts: [{name: disk, mountPath: /data}]}";
    let volume = "{name: disk, persistentVolumeClaim: {claimName: disk}}";
    let text = claim.to_owned() + &deployment("db", server, volume);
    let ran = audit(&[("redis.yaml", &text)]).expect(1, "error[shared-claim]");
    assert!(!ran.stdout.contains("unknown["), "{ran:?}");

    let for_logs = repository(&[("redis.yaml", &text.replace("/data", "/logs"))]);
    vitrine(for_logs, &format!("{AUDIT} --purpose cache")).expect(2, "unknown[shared-claim]");
}

const WITHOUT_VOLUME: &str = "services:\n  db:\n    image: redis:7.2\n    restart: always\n";

#[test]
fn an_inferred_purpose_names_the_option_for_a_cache() {
    let files = repository(&[("compose.yaml", WITHOUT_VOLUME)]);
    vitrine(&files, AUDIT).expect(1, "If it is only a cache, pass `--purpose cache`.");

    let stated = vitrine(&files, &format!("{AUDIT} --purpose durable")).expect(1, "error[ephemeral-data]");
    assert!(!stated.stdout.contains("--purpose"), "{stated:?}");
}

#[test]
fn a_base_file_does_not_extend_its_overlay() {
    let base = format!("{WITHOUT_VOLUME}    mem_limit: 1g\n");
    let ran = audit(&[("compose.yaml", &base), ("compose.prod.yaml", WITHOUT_VOLUME)]);
    let ran = ran.expect(1, "compose.yaml and compose.prod.yaml");
    assert!(!ran.stdout.contains("Extended by"), "{ran:?}");
}

#[test]
fn a_server_in_only_the_override_file_keeps_its_verdict() {
    let app = "services:\n  app:\n    image: example/app\n";
    audit(&[("compose.yaml", app), ("compose.override.yaml", WITHOUT_VOLUME)])
        .expect(1, "Only compose.override.yaml has a server's image");

    let ran = audit(&[("compose.yaml", WITHOUT_VOLUME), ("compose.override.yaml", app)]).expect(1, "FAILED");
    assert!(!ran.stdout.contains("development"), "{ran:?}");
}

#[test]
fn a_fix_that_cannot_be_patched_is_in_compose_syntax() {
    let old_format = "db:\n  image: redis:7.2\n  volumes: ['./data:/data']\n";
    let ran = vitrine(repository(&[("docker-compose.yml", old_format)]), "audit --seeds 1");
    ran.expect(1, "service db in docker-compose.yml:\n    + restart: unless-stopped\n");
}

/// Audits a service that loads this redis.conf.
fn with_conf(conf: &str) -> Ran {
    let compose =
        format!("{WITHOUT_VOLUME}    command: redis-server /r.conf\n    volumes: ['./r.conf:/r.conf']\n");
    audit(&[("compose.yaml", &compose), ("r.conf", conf)])
}

#[test]
fn only_the_invalid_rename_is_blamed() {
    let twice = "rename-command KEYS a\nrename-command KEYS b\nrename-command DEBUG c\n";
    let ran = with_conf(twice)
        .expect(1, "`rename-command KEYS …`: an earlier line has renamed")
        .expect(1, "r.conf:2: error");
    assert!(!ran.stdout.contains("DEBUG"), "{ran:?}");

    with_conf("rename-command KEYS a\nrename-command DEBUG a\n")
        .expect(1, "two commands would have the same name");

    let chain = with_conf("rename-command KEYS a\nrename-command a b\nrename-command DEBUG keys\n");
    assert!(chain.stdout.contains("(Redis 7.2)") && !chain.stdout.contains("rename-command"), "{chain:?}");
}

#[test]
fn a_missing_folder_points_to_its_own_line() {
    with_conf("dir /store\nsave 60 1 # often\n")
        .expect(1, "r.conf:1: error[does-not-start] db: Nothing creates");
}

#[test]
fn a_newline_is_blamed_on_the_variable_that_has_it() {
    let with = |address: &str, user: &str, password: &str| {
        let login = format!(
            "{{name: REDIS_USER, value: \"{user}\"}}, {{name: REDIS_PASSWORD, value: \"{password}\"}}"
        );
        let app = format!("{{name: app, image: example/app, env: [{address}, {login}]}}");
        let server = "{name: db, image: 'redis:7.2', args: [--requirepass, Zq9secret]}";
        audit(&[("redis.yaml", &(deployment("db", server, "") + SERVICE + &deployment("app", &app, "")))])
    };
    for address in ["{name: REDIS_HOST, value: redis}", "{name: REDIS_URL, value: 'redis://redis'}"] {
        with(address, "default\\n", "Zq9secret").expect(1, "app: REDIS_USER ends with a newline");
        with(address, "default", "Zq9secret\\n").expect(1, "app: REDIS_PASSWORD ends with a newline");
        assert!(
            !with(address, "default", "other\\n").expect(1, "error[app-login]").stdout.contains("newline")
        );
    }
}

#[test]
fn a_new_volume_is_shown_under_its_top_level_key() {
    let expected = "    +       - db-data:/data\n      volumes:\n    +   db-data:\n";
    for others in ["  a:\n", "  a:\n  b:\n  c:\n  d:\n  e:\n  f:\n  g:\n"] {
        let text = format!("{WITHOUT_VOLUME}volumes:\n{others}");
        vitrine(repository(&[("compose.yaml", &text)]), "audit --seeds 1").expect(1, expected);
    }
}

#[test]
fn a_gap_about_rollouts_counts_only_for_a_runbook_that_replaces_the_pod() {
    let claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: disk}\n\
                 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}\n";
    let server = "{name: db, image: 'redis:7.2', volumeMounts: [{name: disk, mountPath: /data}]}";
    let manifest = claim.to_owned()
        + &deployment("db", server, "{name: disk, persistentVolumeClaim: {claimName: disk}}");

    for (steps, status, words) in [
        ("kubectl exec deploy/db -- redis-cli SAVE", 0, "PASSED"),
        ("kubectl rollout restart deploy/db", 2, "In a rollout"),
        ("kubectl delete pod --all", 2, "In a rollout"),
    ] {
        let script = format!(":workload load stop\n{steps}\n");
        let files = repository(&[("redis.yaml", &manifest), ("run.sh", &script)]);
        vitrine(&files, "check run.sh --on redis.yaml --runs 1 --no-audit --goal none").expect(status, words);
    }
}

#[test]
fn the_folder_does_not_replace_the_default_in_a_project_name() {
    let compose = "name: ${COMPOSE_PROJECT_NAME:-shop}\nservices:\n  db:\n    image: redis:7.2\n    \
                   container_name: ${COMPOSE_PROJECT_NAME:-shop}-kv\n";
    let files = repository(&[("compose.yaml", compose), ("run.sh", "docker exec shop-kv redis-cli PING\n")]);
    vitrine(&files, "check run.sh --on compose.yaml --runs 1 --no-audit").expect(0, "PASSED");
}
