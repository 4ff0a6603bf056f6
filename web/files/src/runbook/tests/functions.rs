//! Which line gets the results of a function.

use super::*;

const CLI: &str = "cli() { local h=$1; shift; redis-cli -h $h \"$@\"; }";

#[test]
fn a_helper_gives_its_replies_changes_and_findings_to_the_calling_line() {
    let text = format!("{CLI}\ncli A2 cluster failover\ncli A2 cluster failover\ncli B1 shutdown");
    let report = checked(SIX, &text, Pace::Person);
    assert!(line(&report, 1).replies.is_empty() && line(&report, 1).changes.is_empty());
    assert_eq!(line(&report, 2).replies, ["A2: OK"]);
    assert!(line(&report, 2).changes.contains(&"A2 is a master.".to_owned()));
    assert!(line(&report, 2).clients.operations > 500);
    finds(&report, 3, Topic::Reply, "(in `cli`, line 1)");
    finds(&report, 4, Topic::NoHandover, "B1 was stopped");
    assert!(report.findings.iter().all(|finding| finding.line != 1));
}

#[test]
fn main_and_its_parts_keep_their_lines_and_their_helpers_do_not() {
    let text = format!(
        "{CLI}
        put() {{
          cli A1 set $1 1
          ssh A1 redis-cli incr $1 ${{2:-}}
        }}
        finish() {{
          echo main ends
          cli A1 get a
        }}
        main() {{
          put a
          for key in b c; do
            put $key too-much
          done
          finish
        }}
        start() {{ main; }}
        start"
    );
    let report = script(ONE, &text);
    assert_eq!(line(&report, 11).replies, ["A1: OK", "A1: (integer) 2"]);
    finds(&report, 13, Topic::Reply, "(in `put`, line 4)");
    assert_eq!(line(&report, 7).replies, ["main ends"]);
    assert_eq!(line(&report, 8).replies, ["A1: \"2\""]);
    for number in [1, 3, 4, 15, 17, 18] {
        assert!(line(&report, number).replies.is_empty(), "line {number}");
        assert_eq!(line(&report, number).state, LineState::Ok, "line {number}");
    }
}

#[test]
fn aliases_substitutions_and_wrappers_with_one_call_give_their_results_to_the_calling_line() {
    let text = "alias r='redis-cli -h A1'\nask() {\n local key=$1\n redis-cli -h A1 get $key\n}\n\
                r set a 1\nvalue=$(ask a)";
    let report = script(ONE, text);
    assert_eq!(line(&report, 6).replies, ["A1: OK"]);
    assert_eq!(line(&report, 7).replies, ["A1: \"1\""]);
}

#[test]
fn a_helper_that_hangs_ends_the_script_or_is_not_understood_names_both_lines() {
    let helper = |body: &str| {
        let text = format!("f() {{\n [ $1 = good ] && return\n {body}\n}}\nf good\nf bad\necho next");
        script("nodes A1\nworkload app rate 5", &text)
    };
    finds(&helper("exit 3"), 6, Topic::Script, "status 3. (in `f`, line 3)");
    finds(&helper("until false; do sleep 60; done"), 6, Topic::Script, "hangs here. (in `f`, line 3)");
    finds(&helper("frobnicate"), 6, Topic::Unchecked, "(in `f`, line 3)");
}

#[test]
fn a_trap_has_its_results_and_the_time_at_which_it_ran() {
    let report = script(ONE, &format!("{CLI}\ntrap 'cli A1 ping' EXIT\nsleep 2"));
    assert!(line(&report, 2).replies == ["A1: PONG"] && line(&report, 2).at_us >= 2 * SECOND_US);
    let report = script(ONE, &format!("{CLI}\nbye() {{\n echo bye\n cli A1 ping\n}}\ntrap bye EXIT"));
    assert_eq!(line(&report, 4).replies, ["A1: PONG"]);
}
