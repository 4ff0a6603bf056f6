//! Tests where `localhost` leads inside a Docker container.

use super::containers::world_of_files;
use super::*;
use vitrine_import::incoming::{InputFile, Offer, recognise};

const PUBLISHED: [&str; 2] = ["ports: ['7001:7001']", "ports: ['7002:7002']"];
const HOST: &str = "network_mode: host";

/// Returns a project with `one` on port 7001 and `two` on 7002, each with an extra line.
fn project([one, two]: [&str; 2]) -> Vec<InputFile> {
    let service = |name: &str, port: u16, line: &str| {
        format!("  {name}:\n    image: redis:7.2\n    command: --port {port}\n    {line}\n")
    };
    let text = format!("services:\n{}{}", service("one", 7001, one), service("two", 7002, two));
    vec![InputFile::new("compose.yaml", text)]
}

fn check_project(lines: [&str; 2], text: &str, inputs: Inputs) -> Report {
    let incoming = recognise(project(lines));
    let offers = incoming.offers().0;
    let Some(Offer::Servers(servers)) = offers.first() else { panic!("no servers") };
    let originals = Originals::of(&incoming, servers);
    finish(Check::with_originals(&world_of_files(project(lines)), originals, text, inputs).unwrap())
}

#[test]
fn a_container_with_its_own_network_reaches_only_its_own_server() {
    for text in [
        "docker exec one redis-cli -p 7002 SAVE",
        "docker compose exec one redis-cli -h localhost -p 7002 SAVE",
        "docker exec one redis-cli SAVE",
        "docker exec one redis-cli --cluster check 127.0.0.1:7002",
    ] {
        let report = check_project(PUBLISHED, text, single_run(Pace::Script));
        assert_eq!(assert_finding(&report, 1, Topic::Reply, "Connection refused"), Level::Error, "{text}");
    }

    let inside =
        Inputs { variables: [("localhost".into(), "one".into())].into(), ..single_run(Pace::Script) };
    assert_eq!(check_project(PUBLISHED, "redis-cli -p 7002 SAVE", inside).verdict, Verdict::Failed);

    let sound = "docker exec one redis-cli -p 7001 PING\ndocker exec one redis-cli -h two -p 7002 PING";
    assert_eq!(
        replies(&check_project(PUBLISHED, sound, single_run(Pace::Script))),
        ["one: PONG", "two: PONG"]
    );
}

#[test]
fn a_container_reaches_the_servers_on_the_network_that_it_shares() {
    for (lines, is_reached) in [
        ([HOST, HOST], true),
        ([HOST, PUBLISHED[1]], true),
        (["", "network_mode: service:one"], true),
        ([HOST, ""], false),
        (["", HOST], false),
    ] {
        let report = check_project(lines, "docker exec one redis-cli -p 7002 PING", single_run(Pace::Script));
        assert_eq!(replies(&report) == ["two: PONG"], is_reached, "{lines:?}");
    }
}

#[test]
fn docker_run_chooses_the_network_of_its_container() {
    for (network, is_reached) in [("host", true), ("container:two", true), ("bridge", false)] {
        let text = format!(
            "docker run -d --name new --network {network} redis:7.2 --port 7003\n\
             docker exec new redis-cli -p 7002 PING"
        );
        let report = check_project(PUBLISHED, &text, single_run(Pace::Script));
        assert_eq!(replies(&report).contains(&"two: PONG"), is_reached, "{network}");
    }
}

#[test]
fn a_server_resolves_localhost_in_its_own_container() {
    let text = "redis-cli -p 7002 REPLICAOF 127.0.0.1 7001\nsleep 10\n\
                redis-cli -p 7002 INFO replication | grep master_link_status";
    for (lines, status) in [(PUBLISHED, "status:down"), ([HOST, HOST], "status:up")] {
        let report = check_project(lines, text, single_run(Pace::Script));
        assert!(line(&report, 3).replies.iter().any(|it| it.contains(status)), "{lines:?}");
    }
}

#[test]
fn an_unknown_network_is_reported() {
    let text = "docker exec one redis-cli -p 7002 PING";
    let report = check_on(&world_of_files(project(PUBLISHED)), text, &[]);
    assert_finding(&report, 1, Topic::Unchecked, "Open the Compose file again");

    // Without a Compose file, the containers are only the user's names for the nodes.
    let report = check_script("nodes A1 B1", "docker exec A1 redis-cli -p 7002 PING");
    assert!(report.ok && report.assumptions.concat().contains("share a network"), "{report}");
}
