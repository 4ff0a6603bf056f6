//! The notes on start scripts that the shell cannot follow.

use crate::incoming::{Brought, Offer, recognise};

/// The notes on a container whose start script has this line.
fn notes(line: &str) -> String {
    let compose =
        "services:\n  r:\n    image: redis\n    command: sh /s.sh\n    volumes:\n      - ./s.sh:/s.sh\n";
    let script = format!("{line}\necho hz 20\nredis-server --port 7000\n");
    let incoming =
        recognise(vec![Brought::new("compose.yml", compose), Brought::new("s.sh", script.as_str())]);
    let Some(Offer::Servers(servers)) = incoming.offers().0.into_iter().next() else { panic!("no servers") };
    servers.notes.iter().map(ToString::to_string).collect()
}

#[test]
fn exec_with_a_file_for_the_following_commands_is_named_unless_it_is_a_log() {
    for line in ["exec > /c.conf", "exec 3>&1 1>>/c.conf", "exec 3> /c.conf", "exec < /s.sh", "exec 4</s.sh"]
    {
        assert!(notes(line).contains(&format!("has `{line}`, which is not supported")), "{line}");
    }
    for line in
        ["exec 2>&1", "exec 3>&1", "exec >/dev/null", "exec >> /var/log/start 2>&1", "exec > start.log"]
    {
        assert!(!notes(line).contains("exec"), "{line}");
    }
}

#[test]
fn a_script_that_never_ends_is_named_and_its_server_is_kept() {
    let notes = notes("f() { f; f; }; f");
    assert!(notes.contains("does not terminate") && !notes.contains("is ignored"), "{notes}");
    let compose =
        "services:\n  r:\n    image: redis:7\n    command: sh -c \"f() { f; f; }; f; redis-server\"\n";
    let incoming = recognise(vec![Brought::new("compose.yml", compose)]);
    let Some(Offer::Servers(servers)) = incoming.offers().0.into_iter().next() else { panic!("no servers") };
    assert!(servers.notes.iter().any(|note| note.to_string().contains("does not terminate")));
}
