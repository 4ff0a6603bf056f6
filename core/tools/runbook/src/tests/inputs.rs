//! Tests the inputs that the user supplies for a runbook: arguments, variables, answers and sections.

use super::*;
use vitrine_report::runbook::split_arguments;

fn strings(texts: &[&str]) -> Vec<String> {
    texts.iter().map(|text| (*text).to_owned()).collect()
}

fn with_inputs(text: &str, change: impl FnOnce(&mut Inputs)) -> Report {
    let mut inputs = single_run(Pace::Script);
    change(&mut inputs);
    finish(Check::new(&world(ONE), text, inputs).unwrap())
}

fn with_arguments(text: &str, arguments: &[&str]) -> Report {
    with_inputs(text, |inputs| inputs.arguments = Some(strings(arguments)))
}

fn needs(report: &Report) -> Vec<(NeedKind, &str, bool)> {
    report.needs.iter().map(|need| (need.kind, &need.name[..], need.missing)).collect()
}

#[test]
fn a_script_that_rejects_its_arguments_is_incomplete_and_asks_for_them() {
    let text = "[ $# -eq 1 ] || { echo \"Usage: $0 <host>\"; exit 2; }\nredis-cli -h \"$1\" ping";
    for report in [check_script(ONE, text), with_arguments(text, &["A1", "too many"])] {
        assert_eq!(report.verdict, Verdict::Incomplete);
        assert_eq!(needs(&report), [(NeedKind::Arguments, "arguments", true)]);
        assert_eq!(report.needs[0].hint, "<host>");
    }
    let report = with_arguments(text, &["A1"]);
    assert!(report.ok && replies(&report) == ["A1: PONG"]);
    assert_eq!(with_arguments("redis-cli -h $1 ping\nexit 1", &["A1"]).verdict, Verdict::Failed);
}

#[test]
fn branches_that_the_arguments_exclude_need_not_run() {
    let arms =
        "in\n status) redis-cli -h A1 ping;;\n set) redis-cli -h A1 set a 1;;\n stop) docker stop A1;;\nesac";
    for text in [
        format!("case \"${{1:-status}}\" {arms}"),
        format!("main() {{ local verb=${{1:-status}}; case $verb {arms}\n}}\nmain \"$@\""),
    ] {
        let report = check_script(ONE, &text);
        assert_eq!(report.headline, "The check is incomplete. 0 of 2 state-changing commands ran.");
        assert_eq!(report.needs[0].kind, NeedKind::Arguments);
        assert_eq!(with_arguments(&text, &["status"]).verdict, Verdict::Incomplete);
        let report = with_arguments(&text, &["set"]);
        assert_eq!(assert_finding(&report, 4, Topic::NotRun, "your inputs select"), Level::Note);
        assert!(report.ok && !report.headline.contains("works"));
    }
    let flag = "HARD=0\nfor arg; do case $arg in --hard) HARD=1;; esac; done\n\
                if [ $HARD = 1 ]; then docker kill A1; else redis-cli -h A1 set a 1; fi";
    assert!(with_arguments(flag, &[]).ok && !check_script(ONE, flag).ok);
    let state = "redis-cli -h $1 set a 1\nrole=$(redis-cli -h $1 role | head -1)\n[ $role = master ] || docker stop $1";
    assert_eq!(with_arguments(state, &["A1"]).verdict, Verdict::Incomplete);
}

#[test]
fn variables_and_placeholders_are_asked_for_and_used() {
    let text = "KEY=${KEY:-a}\nNODE=$HOST\nredis-cli -h $NODE set $KEY 1\nredis-cli -h A1 set <name> {{ value }}\necho 'see <docs>'";
    let wanted = [("KEY", false), ("HOST", true), ("<name>", true), ("{{ value }}", true)];
    assert_eq!(
        needs(&check_script(ONE, text)),
        wanted.map(|(name, missing)| (NeedKind::Variable, name, missing))
    );
    let values = [("KEY", "b"), ("HOST", "A1"), ("<name>", "c"), ("value", "2")];
    let report = with_inputs(&format!("{text}\necho $(redis-cli -h A1 mget b c)"), |inputs| {
        inputs.variables = values.map(|(name, value)| (name.into(), value.into())).into();
    });
    assert!(report.ok && line(&report, 6).replies.last().unwrap() == "1 2");
    assert_eq!(needs(&report), wanted.map(|(name, _)| (NeedKind::Variable, name, false)));
    let report = check_script(ONE, "[ -z \"$HOST\" ] && exit 1\nredis-cli -h $HOST ping");
    assert_eq!((report.verdict, &report.needs[0].name[..]), (Verdict::Incomplete, "HOST"));
}

#[test]
fn prompts_take_their_answers_in_order() {
    let text = "read -p 'Press Enter' unused\nread -p 'Host: ' host\nread -p 'Sure? ' -n 1 -r\n\
                if [ \"$REPLY\" = y ]; then redis-cli -h $host set a 1; fi";
    let report = check_script(ONE, text);
    assert_eq!(needs(&report)[..2], [(NeedKind::Answer, "Host:", true), (NeedKind::Answer, "Sure?", true)]);
    assert!(!report.ok && !with_inputs(text, |inputs| inputs.answers = strings(&["A1", "n"])).ok);
    assert_eq!(
        with_inputs(text, |inputs| inputs.answers = strings(&["A1", "y"])).commands,
        Commands { ran: 1, total: 1 }
    );
    assert_finding(
        &check_script(ONE, "while true; do read choice; echo $choice; done"),
        1,
        Topic::Unchecked,
        "keeps asking",
    );
}

#[test]
fn redis_cli_takes_answers_too() {
    let answers = strings(&["2", "$id(B1)", "$id(A1)", "done", "yes"]);
    let inputs = Inputs { answers, ..single_run(Pace::Script) };
    let report = finish(Check::new(&world(SIX), "redis-cli --cluster reshard A1:7001", inputs).unwrap());
    assert!(report.ok && report.needs.len() == 5 && report.commands.ran == 1);
}

#[test]
fn a_section_runs_with_its_subsections_and_parent_text() {
    let text = "# Book\n```sh\nH=A1\n```\n## Write\n### Steps\n```sh\nredis-cli -h $H set a 1\n```\n## Notes\nWords.\n\
                ## Wipe\nThen run `docker kill A1`.\n### Steps\n```sh\nredis-cli -h $H flushall\n```";
    assert_eq!(check_script(ONE, text).commands, Commands { ran: 2, total: 3 });
    for name in ["write", "Book > Write > Steps"] {
        let report = with_inputs(text, |inputs| inputs.sections = strings(&[name]));
        assert_eq!(
            report.headline,
            "No harm found in the selected sections. No goal was checked: add --goal. 1 of 1 state-changing command ran."
        );
        let ran: Vec<_> = report.sections.iter().map(|section| (section.line, section.ran)).collect();
        assert_eq!(ran, [(1, true), (5, true), (6, true), (12, false), (14, false)]);
    }
    let inputs = Inputs { sections: strings(&["Notes"]), ..Inputs::default() };
    assert!(Check::new(&world(ONE), text, inputs).err().unwrap().to_string().contains("“Write”"));
}

#[test]
fn a_line_that_is_marked_as_optional_need_not_run() {
    let text = "redis-cli -h A1 set a 1\nif false; then docker stop A1; fi";
    assert_eq!(needs(&check_script(ONE, text)), [(NeedKind::Optional, "docker stop A1", true)]);
    let report = with_inputs(text, |inputs| inputs.optional = vec![2]);
    assert!(report.ok && assert_finding(&report, 2, Topic::NotRun, "you marked it") == Level::Note);
    assert_eq!(needs(&report), [(NeedKind::Optional, "docker stop A1", false)]);
}

#[test]
fn inputs_beyond_the_limits_are_refused() {
    for inputs in [
        Inputs { runs: 0, ..Inputs::default() },
        Inputs { answers: strings(&["two\nlines"]), ..Inputs::default() },
        Inputs { variables: [("a".into(), "x".repeat(4000))].into(), ..Inputs::default() },
    ] {
        assert!(Check::new(&world(ONE), &"echo <a>\n".repeat(200), inputs).is_err());
    }
    assert_eq!(split_arguments("a 'b c' \"\"").unwrap(), ["a", "b c", ""]);
    assert!(split_arguments("'a").is_err());
}

#[test]
fn an_advised_input_does_not_depend_on_the_wording() {
    for (text, is_advised) in [("redis-cli -h $H ping", true), ("redis-cli -h <host> ping", false)] {
        let mut report = check_script(ONE, text);
        report.findings.iter_mut().for_each(|it| it.advice.clear());
        let need = report.needs.iter().find(|it| it.missing).unwrap();
        assert_eq!(report.advises(need), is_advised, "{text}");
    }
}

#[test]
fn a_variable_from_an_unsimulated_line_refers_to_that_line() {
    for first in ["read -p 'Go on? ' REPLY", "read -p 'Go on? '", "REPLY=$(lookup)"] {
        let report = check_script(ONE, &format!("{first}\n[ \"$REPLY\" = y ] || exit 0"));
        assert_finding(
            &report,
            2,
            Topic::Unchecked,
            "`$REPLY` is not known, because line 1 was not simulated",
        );
    }
}

#[test]
fn an_argument_beyond_those_supplied_is_empty() {
    let text = "last=$2\n[ \"$last\" = '' ] && redis-cli -h A1 set a 1";
    assert_eq!(check_script(ONE, text).verdict, Verdict::Incomplete);
    for arguments in [&[][..], &["one"]] {
        assert_eq!(with_arguments(text, arguments).verdict, Verdict::Passed);
        assert!(!with_arguments(&format!("set -u\n{text}"), arguments).ok);
    }
}
