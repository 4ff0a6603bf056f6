//! The finding IDs, report fields, vitrine.toml and snapshots of every release still work. See tests/stored/README.md.

use crate::{folder, samples, vitrine};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::PathBuf;

const WITHOUT_VOLUME: &[u8] =
    b"services:\n  redis:\n    image: redis:7.2\n    restart: always\n    command: redis-server --appendonly yes --dir /tmp\n";
const AUDIT: &str = "audit --seeds 1 --no-fixes --format json";

fn path(file: &str) -> PathBuf {
    samples().join("../../stored").join(file)
}

fn read(file: &str) -> String {
    std::fs::read_to_string(path(file)).expect(file)
}

/// Returns the stored finding IDs: all, or only those that a user can accept.
fn finding_ids(only_acceptable: bool) -> Vec<String> {
    let list = read("b17a129/findings.txt");
    let lines = list.lines().filter(|line| !line.starts_with('#'));
    let lines = lines.filter(|line| !only_acceptable || line.ends_with(" acceptable"));
    lines.map(|line| line.trim_end_matches(" acceptable").to_owned()).collect()
}

fn finding<'a>(result: &'a Value, id: &str) -> &'a Value {
    result["findings"].as_array().unwrap().iter().find(|finding| finding["id"] == id).expect(id)
}

/// Adds the path and type of each value that is not null, such as `.results[].name: string`.
fn add_fields(value: &Value, path: &str, fields: &mut BTreeSet<String>) {
    let kind = match value {
        Value::Null => return,
        Value::Object(object) => {
            return object
                .iter()
                .for_each(|(name, item)| add_fields(item, &format!("{path}.{name}"), fields));
        }
        Value::Array(items) => {
            items.iter().for_each(|item| add_fields(item, &format!("{path}[]"), fields));
            "array"
        }
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
    };
    fields.insert(format!("{path}: {kind}"));
}

#[test]
fn explain_knows_every_finding_id() {
    let ids = finding_ids(false);
    assert_eq!(ids.len(), 158);
    vitrine(samples(), &format!("explain {}", ids.join(" "))).expect(0, "ephemeral-data: ");
}

#[test]
fn the_option_and_vitrine_toml_accept_every_finding_id() {
    let ids = finding_ids(true);
    assert_eq!(ids.len(), 146);
    let options = String::from_iter(ids.iter().map(|id| format!(" --accept {id}=known")));
    let policy =
        format!("[accept]\n{}", String::from_iter(ids.iter().map(|id| format!("{id} = \"known\"\n"))));

    for (options, policy) in [(options.as_str(), ""), ("", policy.as_str())] {
        let project = folder(&[("compose.yaml", WITHOUT_VOLUME), ("vitrine.toml", policy.as_bytes())]);
        let report = vitrine(project, &format!("{AUDIT} --purpose durable{options}")).expect(0, "").json();
        assert_eq!(finding(&report["results"][0], "ephemeral-data")["accepted"], "known");
    }
}

#[test]
fn every_key_of_vitrine_toml_has_its_effect() {
    let policy = read("c3b4b3b/project/vitrine.toml");
    let setups = ["compose.yaml", "sessions/compose.yaml", "dev/compose.yaml", "old/compose.yaml"];
    let mut files = Vec::from(setups.map(|name| (name, WITHOUT_VOLUME)));
    files.push(("vitrine.toml", policy.as_bytes()));

    let report = vitrine(folder(&files), AUDIT).expect(0, "").json();
    let results = report["results"].as_array().unwrap();
    let result = |start: &str| results.iter().find(|it| it["name"].as_str().unwrap().starts_with(start));
    assert!(results.len() == 3 && result("old").is_none(), "{report:#}");
    assert_eq!(result("sessions").unwrap()["report"]["purpose"], "cache");
    assert_eq!(result("dev").unwrap()["decisive"], true);
    for (setup, reason) in [("dev", "It is filled at every start"), ("compose", "A job reloads it")] {
        assert_eq!(finding(result(setup).unwrap(), "ephemeral-data")["accepted"], reason);
    }
}

#[test]
fn json_reports_keep_their_fields() {
    let stored: Value = serde_json::from_str(&read("c3b4b3b/report-fields.json")).unwrap();
    let commands = stored.as_object().unwrap();
    assert!(commands.len() >= 8, "{stored}");

    for (line, stored_fields) in commands {
        let mut fields = BTreeSet::new();
        add_fields(&vitrine(samples(), line).json(), "", &mut fields);
        let missing =
            stored_fields.as_array().unwrap().iter().filter(|it| !fields.contains(it.as_str().unwrap()));
        assert_eq!(json!(Vec::from_iter(missing)), json!([]), "vitrine {line}");
    }
}

#[test]
fn snapshots_open_with_all_their_servers() {
    for (name, version, count) in [
        ("redis-7.0-sentinel", "Redis 7.0", 6),
        ("redis-8-cluster", "Redis 8", 6),
        ("valkey-9-pair", "Valkey 9", 2),
    ] {
        let report = vitrine(path("c3b4b3b/snapshots"), &format!("{AUDIT} {name}.txt")).json();
        let result = &report["results"][0];
        assert!(result["version"].as_str().unwrap().starts_with(version), "{result:#}");
        let targets = result["report"]["targets"].as_array().unwrap();
        let servers = targets.iter().filter(|target| target["kind"] == "node");
        assert_eq!(servers.count(), count, "{targets:#?}");
    }
}
