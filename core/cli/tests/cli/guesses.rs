//! An error that rests on the audit's own guess is an unknown, which says where the guess came from.

use crate::discovery::{AUDIT, repository};
use crate::vitrine;

const PROJECT: &str = "services:
  redis:
    image: redis:7.2
    restart: '${RESTART:-unless-stopped}'
    volumes: ['./data:/data']
";

#[test]
fn a_value_from_a_sample_is_no_error_and_is_not_patched() {
    let files = repository(&[("compose.yaml", PROJECT), (".env.example", "# For laptops\nRESTART=no\n")]);
    let ran =
        vitrine(&files, "audit --seeds 1 --patch fix.patch").expect(2, "compose.yaml:4: unknown[no-restart]");
    ran.expect(2, "RESTART has its value from .env.example line 2");
    let patch = std::fs::read_to_string(files.path().join("fix.patch")).unwrap_or_default();
    assert!(!patch.contains("restart"), "{patch}");

    vitrine(repository(&[("compose.yaml", PROJECT), (".env", "RESTART=no\n")]), AUDIT)
        .expect(1, "error[no-restart]");
}

#[test]
fn an_error_on_another_line_stays_one() {
    let project = PROJECT.replace(":/data", ":/other");
    let files = repository(&[("compose.yaml", &project), (".env.example", "RESTART=no\n")]);
    vitrine(files, AUDIT).expect(1, "error[ephemeral-data]").expect(1, "unknown[no-restart]");
}

#[test]
fn an_unknown_directive_is_an_error_only_if_it_is_a_typo_or_the_version_is_pinned() {
    const NEW: &str = "wire-encoding compact";
    let conf = |line: &str, options: &str| {
        let files = repository(&[("redis.conf", &format!("appendonly yes\n{line}\n"))]);
        vitrine(files, &format!("{AUDIT} redis.conf {options}"))
    };
    conf(NEW, "--allow-missing")
        .expect(2, "redis.conf:2: unknown[invalid-setting]")
        .expect(2, "Redis 7.0 has no such directive, but that version is a guess");
    conf(NEW, "--accept invalid-setting=newer").expect(0, "PASSED");

    let marked = format!("{NEW}\n# vitrine-version: valkey-9");
    for line in
        ["apendfsync always", "max_memory 1gb", "log-formt json", "keep this short", "port x", &marked]
    {
        conf(line, "--accept invalid-setting=newer").expect(1, "error[invalid-setting]");
    }

    let container = |tag: &str| {
        let project = PROJECT.replace("7.2", &format!("{tag}\n    command: --{NEW}"));
        vitrine(repository(&[("compose.yaml", &project)]), &format!("{AUDIT} --allow-missing"))
    };
    for moving in ["latest", "8-alpine"] {
        container(moving).expect(2, "compose.yaml:4: unknown[invalid-setting]");
    }
    for pinned in ["7", "7.2", "8.2"] {
        container(pinned).expect(1, "there is no such directive");
    }
}

#[test]
fn a_profile_is_audited_with_those_that_it_requires() {
    let project = format!(
        "{PROJECT}    profiles: [store]\n  redis-viewer: {{image: rediscommander/redis-commander, depends_on: [redis], profiles: [tools]}}\n"
    );
    let files = repository(&[("compose.yaml", &project)]);
    vitrine(&files, AUDIT).expect(0, "PASSED");
    vitrine(&files, &format!("{AUDIT} compose.yaml")).expect(0, "PASSED");

    let chosen = repository(&[("compose.yaml", &project), (".env", "COMPOSE_PROFILES=tools\n")]);
    vitrine(chosen, AUDIT).expect(2, "whose profile is not active");
}
