mod bash;

use super::*;

fn mounted(path: &str) -> Lookup {
    match path {
        "/template" => Lookup::Text("port 1\nquorum $Q\n".into()),
        "/lost" => Lookup::NotBrought { path: "./lost".into(), is_file: true },
        _ => Lookup::Nothing,
    }
}

fn after(script: &str) -> Shell<'static> {
    let variables = [("Q", "2"), ("TWO", "--port 1"), ("EMPTY", "")];
    let mut shell = Shell::new(variables.map(|(name, value)| (name.into(), value.into())).into(), &mounted);
    shell.run(script);
    shell
}

#[test]
fn every_way_to_write_a_file_gives_the_same_text() {
    for script in [
        r#"echo "port 1" > /f && echo "quorum $Q" >> /f"#,
        r#"echo -e 'port 1\nquorum 2' >/f 2>&1; sleep 1"#,
        r#"printf '%s\n' 'port 1' "quorum ${NONE:-2}" | tee /f > /dev/null"#,
        "cat > /f <<EOF\nport 1\nquorum ${Q}\nEOF\nrun /f",
        "cat <<-'END' | tee /f && run\nport 1\nquorum 2\n  END\n",
        "{ echo port 1; echo quorum 2; } > /f # both",
        "(echo port 1; echo quorum 2) > /f",
        r#"if [ ! -f /f ]; then cp /template /f; fi; sed -i "s/\$Q/$Q/g" /f"#,
        "envsubst < /template > /f",
        "export N=2; sed -e \"s|\\$Q|$N|\" \\\n /template > /f",
        "cd /; sed 's/^quorum .*/quorum 2/' template > ./f",
        "echo port 1 > /f\nif [ -n \"$EMPTY\" ]; then\n echo no >> /f\nelif [ $Q -gt 1 ]; then\n echo quorum 2 >> /f\nelse\n echo no >> /f\nfi",
        "add() { echo \"$1 $2\" >> /f; }\nadd port 1; add quorum $((Q * (3 - 1) - 2))",
        "for line in 'port 1' \"quorum $Q\"; do echo $line; done > /f",
    ] {
        assert_eq!(after(script).read("/f").as_deref(), Some("port 1\nquorum 2\n"), "{script}");
    }
}

#[test]
fn every_way_to_build_a_command_line_gives_the_same_options() {
    for script in [
        "redis-server $TWO $EMPTY $NONE --hz \"$Q\"",
        "exec redis-server ${Q:+--port 1} ${EMPTY:+--requirepass \"$EMPTY\"} --hz ${NONE:-$Q}\nredis-server --port 9",
        "set -- --port 1; set -- redis-server \"$@\" --hz 2; exec gosu redis \"$@\"",
        "A=(--port \"1\"\n  # why\n); A+=(--hz 2); redis-server \"${A[@]}\" \"$@\"",
        "A='--port 1'; [[ -z $EMPTY && $Q == 2* ]] && A=\"$A --hz 2\" || A=no; redis-server $A",
        "case $Q in\n 1|3) exit 0;;\n *) H=node-1; redis-server --port ${H##*-} --hz `echo 2`;;\nesac",
        "until redis-cli ping; do sleep 1; done; redis-server --version; command -v x || exit 1; redis-server --port 1 --hz 2",
        "if redis-cli ping | grep -q PONG; then exit 0; fi\nwhile true; do redis-server --port 1 --hz 2; done",
        "./wait-for-it.sh redis-server 6379 -- \"$(which redis-server)\" --port 1 --hz 2",
        "up() { for i in 1 2; do if ping m; then return; fi; done; exit 1; }; up; redis-server --port 1 --hz 2",
        "function go {\n redis-server \\\n  --port 1 \\\n  --hz 2\n}\ngo &\nwait",
    ] {
        let shell = after(script);
        let options: Vec<&str> = shell.processes.iter().map(|process| process.options.as_str()).collect();
        assert_eq!(options, ["port 1\nhz 2\n"], "{script}");
        assert!(!shell.has_guessed && !shell.has_failed, "{script}");
    }
}

#[test]
fn what_is_not_known_is_noted() {
    let shell =
        after("if probe; then P=1; else P=2; fi; redis-server --port $P --requirepass $(cat /lost) $NONE");
    assert_eq!(shell.processes[0].options, "port 1\nrequirepass \"$(cat /lost)\"\n");
    assert!(shell.has_guessed && shell.unset.contains("NONE"));
    assert_eq!(shell.missing_files, ["./lost"]);
    let shell = after("[ -n \"$NONE\" ] || exit 1; redis-server");
    assert!(shell.has_failed && shell.processes.len() == 1);
}

#[test]
fn a_sed_that_is_understood_in_part_gives_the_known_lines() {
    for script in
        ["sed -e s/1/7/ -e '/a/w g' /template > /f", "cp /template /f; sed -i -e s/1/7/ -e '/a/w g' /f"]
    {
        let mut shell = after(script);
        assert_eq!(shell.read("/f").as_deref(), Some("port 7\nquorum $Q\n"), "{script}");
        assert!(shell.is_partial("/f"), "{script}");
    }
}

#[test]
fn echo_in_sh_keeps_the_backslashes_of_a_password() {
    let text = after(r"echo 'port 1\nrequirepass a\c\1\x41' > /f").read("/f");
    assert_eq!(text.as_deref(), Some("port 1\nrequirepass a\\c\\1\\x41\n"));
}

#[test]
fn a_log_that_is_followed_is_not_asked_for() {
    assert!(after("redis-server --daemonize yes; tail -f /lost").missing_files.is_empty());
}

#[test]
fn a_loop_that_is_cut_is_noted_unless_it_only_repeats_itself() {
    assert!(after("seq 200 | while read n; do [ $n = 150 ] && echo $n > /f; done").has_cut_loop);
    assert!(after("for n in {1..200}; do [ $((n % 7)) = 0 ] && echo $n >> /f; done").has_cut_loop);
    assert!(!after("while true; do redis-server; done").has_cut_loop);
}

#[test]
fn deep_arithmetic_is_refused() {
    let nested =
        |depth| after(&format!("let '{}1{}'", "(".repeat(depth), ")".repeat(depth))).unclear.is_some();
    assert_eq!([nested(20), nested(90)], [false, true]);
}

#[test]
fn scripts_that_never_end_or_fill_the_memory_are_cut_off() {
    for script in [
        "f() { f; f; }; f".to_owned(),
        "f() { echo \"${a:-${b:-$(($(f) + 1))}}\"; }; f".to_owned(),
        "export A='sh -c \"$A\"'; sh -c \"$A\"".to_owned(),
        "A='eval $A'; eval $A".to_owned(),
        "cd $(seq -sx 9999); mkdir {1..999}".to_owned(),
        "cd $(seq -sx 9999); rm {1..999}".to_owned(),
        "cd $(seq -sx 9999); touch {1..999}".to_owned(),
        "seq -sx 9999 | xargs -I @ true @{1..999}".to_owned(),
        "A=x; while true; do A=$A$A; done".to_owned(),
        "set -- x; while true; do set -- \"$@\" \"$@\"; done".to_owned(),
        "while :; do while :; do while :; do :; done; done; done".to_owned(),
        format!("echo {}", "$(echo ".repeat(500) + &")".repeat(500)),
    ] {
        assert_eq!(after(&script).fuel, 0, "{script}");
    }
    assert!(after(&("if (".repeat(10_000) + "redis-server")).processes.is_empty());
}

#[test]
#[cfg(not(target_family = "wasm"))]
fn what_nests_without_end_is_refused_within_the_stack_of_a_worker() {
    use crate::shell::endless;
    endless::on_small_stack(|| {
        for script in endless::too_deep().into_iter().chain(["echo '. ./s' > s; . ./s".to_owned()]) {
            assert_eq!(after(&script).fuel, 0, "{script}");
        }
        for script in endless::not_understood() {
            let mut shell = after(&format!("{script} > /f"));
            assert!(
                shell.is_partial("/f") || shell.read("/f").is_some_and(|text| is_unknown(&text)),
                "{script}"
            );
        }
    });
}

proptest::proptest! {
    #[test]
    fn any_script_ends(
        script in r#"(echo|cat|sed|printf|if |then |for |do |case |in |\[\[|A=|[ \n;&|(){}<>#$'"`\\\[\]%:!@12a=é/s-]){0,60}"#,
    ) {
        after(&script);
    }
}
