//! How mistakes are reported: with a remedy, without secrets, and in bounded time.

use super::*;

fn with(lines: &str, files: &[(&str, &str)]) -> Servers {
    let compose = format!("services:\n  r:\n    image: redis:7.2\n    {lines}\n");
    servers(&[&[("compose.yaml", compose.as_str())], files].concat())
}

/// Returns the gaps that remain after the user has accepted all that can be.
fn rejected(servers: &Servers) -> String {
    let gaps = servers.gaps().open.into_iter();
    gaps.filter(|gap| gap.kind == vitrine_core::sim::model::GapKind::Rejected).map(|gap| gap.text).collect()
}

#[test]
fn a_rejection_names_the_key_and_the_remedy() {
    for (lines, key, remedy) in [
        ("networks: [back]", "services.r.networks", "top-level `networks`"),
        ("deploy: {resources: {limit: {}}}", "services.r.deploy.resources.limit", "spelling"),
        ("command: [--port, 7000]", "services.r.command", "quotes"),
        ("hostname: ${A", "services.r.hostname", "`$$`"),
    ] {
        let text = rejected(&with(lines, &[]));
        assert!(text.contains(key) && text.contains(remedy), "{lines}: {text}");
    }
}

#[test]
fn what_a_missing_file_may_fix_is_a_gap_that_can_be_accepted() {
    for lines in
        ["hostname: ${A:?}", "volumes: ['$A:/data']", "mem_limit: $A", "networks: [$A]", "ports: ['$A:$A']"]
    {
        for files in [&[][..], &[(".env.example", "A=\ncopy this file!\n")]] {
            let servers = with(lines, files);
            assert_eq!(rejected(&servers), "", "{lines}");
            assert!(servers.gaps().texts().concat().contains(".env file"), "{lines}");
        }
    }
    assert_eq!(rejected(&with("networks: [back]\ninclude: [networks.yml]", &[])), "");
}

#[test]
fn a_password_that_looks_like_a_substitution_is_literal() {
    let files = [(".env", "P='x$(hunter77)y'\n"), ("r.conf", "requirepass x$(hunter77)y\n")];
    for lines in [
        "command: [redis-server, --requirepass, '${P}']",
        "command: sh -c 'redis-server --requirepass \"$$P\"'\n    environment: [P]",
        "command: /r.conf\n    volumes: ['./r.conf:/r.conf']",
    ] {
        let servers = with(lines, &files);
        assert_eq!(password(&servers, "r").as_deref(), Some("x$(hunter77)y"), "{lines}");
        assert!(!said(&servers).contains("hunter77"), "{lines}");
    }
}

#[test]
fn notes_and_gaps_have_no_secrets() {
    for lines in [
        "build: https://bob:hunter77@example.com/redis.git",
        "build: {context: 'https://example.com/redis.tar?token=hunter77'}",
        "\ninclude: ['https://hunter77@example.com/redis.git']",
        "extends: {file: 'https://bob:hunter77@example.com/redis.git', service: a}",
        "command: sh -c 'redis-server --requirepass hunter77$$(date)'",
        "environment: ['P=${hunter77', 'Q=${U:?hunter77}']",
        "command: sh -c 'printf -v PASSWORD %y hunter77; redis-server'",
        "env_file: a.env",
    ] {
        let said = said(&with(lines, &[("a.env", "P hunter77\n")]));
        assert!(!said.is_empty() && !said.contains("hunter77"), "{lines}: {said}");
    }
}

#[test]
fn unclosed_braces_are_scanned_once() {
    let lines = format!("environment: {{A: '{}'}}", "${A ".repeat(200_000));
    assert!(rejected(&with(&lines, &[])).contains("`$$`"));
}

#[test]
fn a_long_chain_of_dependencies_takes_linear_space() {
    let chain = (1..1300).map(|n| format!("  r{n}: {{image: redis, depends_on: [r{}]}}\n", n - 1));
    let servers = with(&format!("\n  r0: {{image: redis}}\n{}", chain.collect::<String>()), &[]);
    assert!(servers.gaps().texts().concat().contains("more than 200"));
    assert!(servers.deployment(1).nodes.iter().all(|node| node.to_setup().conf.len() < 2000));
}

#[test]
fn a_no_break_space_in_a_valid_file_reaches_the_server() {
    assert!(rejected(&with("command: redis-server --appendonly\u{a0}yes", &[])).contains("U+00A0"));
}

#[test]
fn a_link_does_not_make_an_optional_dependency_required() {
    let lines = "links: [x]\n    depends_on: {x: {condition: service_started, required: false}}\n  x: {image: nginx, profiles: [p]}";
    assert_eq!(with(lines, &[]).gaps().texts().concat(), "");
}

#[test]
fn the_end_of_a_password_with_a_comma_is_not_quoted() {
    let text = rejected(&with("environment: {REDIS_PASSWORD: ab,98765}", &[]));
    assert!(text.contains("not a string") && !text.contains("98765"), "{text}");
}

#[test]
fn the_name_of_a_project_is_normalized() {
    let servers = with("command: redis-server --dbfilename $COMPOSE_PROJECT_NAME\nname: My.App", &[]);
    assert!(servers.deployment(1).nodes[0].conf.contains("dbfilename myapp"));
}

/// Docker Compose prints these names with `config`.
#[test]
fn the_name_of_a_project_is_resolved_before_its_services() {
    const DEFAULTED: &str = "name: ${COMPOSE_PROJECT_NAME:-shop}";
    let overlay = |name: &str| ("compose.override.yaml", format!("{name}\nservices: {{r: {{tty: true}}}}"));
    let env = |text: &str| (".env", text.to_owned());
    for (name, (path, text), expected) in [
        (DEFAULTED, env("OTHER=1"), "shop"),
        (DEFAULTED, env("COMPOSE_PROJECT_NAME=env"), "env"),
        (DEFAULTED, env("COMPOSE_PROJECT_NAME="), "shop"),
        ("name: one", overlay("name: two"), "two"),
        ("name: one", overlay(DEFAULTED), "shop"),
    ] {
        let servers =
            with(&format!("container_name: ${{COMPOSE_PROJECT_NAME}}-r\n{name}"), &[(path, text.as_str())]);
        let container_name = servers.deployment(1).nodes[0].container.name.clone();
        assert_eq!(container_name, Some(format!("{expected}-r")), "{name}, {text}");
    }
}
