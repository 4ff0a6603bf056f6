//! `print`, `run --verbose`, and the model of links and serialized setups.

use crate::{folder, vitrine};
use serde_json::{Value, json};
use vitrine_core::cost::CostModel::{Calibrated, Original};
use vitrine_core::cost::CpuCosts;

const DRILL: &str = "vitrine 1
nodes A1
after 1s A1> SET color blue
print reply
expect ok
print owner color
print info A1 tcp_port
print info A1 nothing
workload app rate 50
after 1s kill A1
every 1s for 1s print role A1
after 3s start A1
run for 3s
print outage app
print lost
";

fn report(text: &str, arguments: &str) -> Value {
    let ran = vitrine(folder(&[("a.vitrine", text.as_bytes())]), &format!("run {arguments} --format json"));
    serde_json::from_str::<Value>(&ran.stdout).unwrap()["results"][0]["report"].take()
}

#[test]
fn print_shows_replies_and_figures() {
    let files = folder(&[("a.vitrine", DRILL.as_bytes())]);
    vitrine(&files, "run a.vitrine")
        .expect(0, "reply = OK")
        .expect(0, "role A1 is unknown: A1 is not running");
    let report = report(DRILL, "a.vitrine");
    let printed = report["printed"].as_array().unwrap();
    let values: Vec<_> = printed.iter().map(|it| &it["value"]).collect();
    assert_eq!(json!(values[..6]), json!(["OK", "A1", 7001, null, null, null]));
    assert!((2_900_000..4_500_000).contains(&values[6].as_u64().unwrap()), "{values:?}");
    assert!(values[7].as_u64().unwrap() > 0);
    assert_eq!((&printed[0]["line"], &report["passed"]), (&json!(4), &json!(1)));
    assert!(printed[0].get("why").is_some(), "{printed:?}");
}

#[test]
fn output_does_not_change_the_run() {
    let silent: Vec<_> = DRILL.lines().filter(|line| !line.contains("print")).collect();
    let hash = report(&silent.join("\n"), "a.vitrine")["hash"].take();
    assert!(hash.is_string());
    assert_eq!(report(DRILL, "a.vitrine")["hash"], hash);
    assert_eq!(report(DRILL, "a.vitrine --verbose")["hash"], hash);
}

#[test]
fn print_checks_nothing() {
    let files = folder(&[("a.vitrine", &b"vitrine 1\nnodes A1\nafter 1s A1> PING\nprint reply"[..])]);
    vitrine(&files, "run a.vitrine").expect(2, "nothing was checked").expect(2, "reply = PONG");
}

#[test]
fn verbose_shows_steps_replies_and_logs_in_time_order() {
    let text = vitrine(folder(&[("a.vitrine", DRILL.as_bytes())]), "run a.vitrine --verbose").stdout;
    let mut rest = text.as_str();
    for part in [
        "A1: Ready to accept",
        "A1> SET color blue",
        "A1< OK",
        "expect ok: passed",
        "kill A1",
        "start A1",
        "A1: Ready to accept",
        "lost = ",
    ] {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part}\n{text}")).1;
    }
}

#[test]
fn a_released_link_keeps_its_hash() {
    let link = include_str!("../../../../tests/stored/21f5954/shared.link").trim();
    assert_eq!(report("", &format!("https://example.org/#s={link}"))["hash"], "439503bde6de1b95");
}

#[test]
fn serialized_costs_keep_their_model() {
    for (costs, released) in
        [(Original.costs(), Original), (Calibrated.costs(), Calibrated), (CpuCosts::free(), Original)]
    {
        let mut json = json!(costs);
        assert_eq!(json["gossip_entry_ns"], json!(costs.table().last()));
        assert_eq!(serde_json::from_value::<CpuCosts>(json.clone()).unwrap(), costs);
        json.as_object_mut().unwrap().remove("model");
        let read: CpuCosts = serde_json::from_value(json).unwrap();
        assert_eq!((read.model(), read.table()), (released, costs.table()));
    }
    assert_eq!(
        serde_json::from_value::<CpuCosts>(json!({ "cron_ns": 1 })).unwrap().model(),
        Default::default()
    );
}

#[test]
fn a_pass_reports_the_gaps_of_its_setup() {
    let run = |more: &str| {
        let conf = format!("conf A1 add <<END\n# vitrine: gap: No file.\n{more}END");
        let text = format!("vitrine 1\nnodes A1\n{conf}\nafter 1s A1> PING\nexpect ok");
        vitrine(folder(&[("a.vitrine", text.as_bytes())]), "run a.vitrine")
    };
    run("").expect(0, "The setup has 1 gap, so").expect(0, "Problem: No file.");
    run("# vitrine: accept gaps\n").expect(0, "simulated time. (").expect(0, "Note: Accepted gap: No file.");
}

#[test]
fn a_reply_that_is_nested_too_deeply_fails_only_its_own_command() {
    let deep = "A1> EVAL \"local t={} for i=1,130 do t={t} end return t\" 0\n";
    for commands in [deep.to_owned(), format!("A1> MULTI\n{deep}A1> EXEC\n")] {
        let scenario = format!(
            "vitrine 1\nnodes A1\n{commands}expect reply like \"*nested too deep*\"\nA1> PING\nexpect reply PONG\n"
        );
        vitrine(folder(&[("a.vitrine", scenario.as_bytes())]), "run a.vitrine").expect(0, "PASSED");
    }
}
