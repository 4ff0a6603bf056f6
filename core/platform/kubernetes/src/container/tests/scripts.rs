use super::*;
use crate::SECOND_US;
use vitrine_node::rng::Rng;

#[test]
fn scripts_run_as_in_bash() {
    assert_outputs(
        "bash:5",
        &[
            ("/conf/fail.sh a || echo $?", "/conf/fail.sh a\n1\n"),
            ("PATH=$PATH:/conf; fail.sh; /conf/none.sh; echo $?", "/conf/fail.sh\n127\n"),
            ("echo 'A=$1; return 3' >/tmp/l; . /tmp/l x; echo $A $?", "x 3\n"),
            ("A=1; export B=2; env C=3 sh -c 'echo $A$B$C $0' z", "23 z\n"),
            ("trap 'echo end' EXIT; set -u; echo $A; echo no", "end\n"),
            ("(: ${A:?}; echo no); exec echo a; echo no", "a\n"),
            (
                "timeout 2 sleep infinity; echo $? $SECONDS; timeout 9 timeout 1 tail -f x; echo $SECONDS",
                "124 2\n3\n",
            ),
            ("timeout 1 sh -c 'timeout 5 sleep 3; echo no'; echo $?", "124\n"),
            ("A=1; { sleep 2; echo $A; exit 4; } & A=2; echo first; wait $!; echo $?", "first\n1\n4\n"),
            ("sleep 99 & kill -0 $! && kill $!; wait $!; echo $? $SECONDS", "143 0\n"),
            (
                "hostname -i; hostname -d; cat /var/run/secrets/kubernetes.io/serviceaccount/namespace",
                "10.0.0.7\ndb.shop.svc.cluster.local\nshop",
            ),
            ("getent hosts up; getent hosts down; echo $?", "10.0.0.8        up.shop.svc.cluster.local\n2\n"),
            ("(exec 3<>/dev/tcp/up/1); echo $?; (exec 3<>/dev/tcp/down/1); echo $?", "0\n1\n"),
            ("tr -dc a-f0-9 </dev/urandom | head -c 40 | wc -c", "40\n"),
            (r#"A='a&b'; echo "${A//&/\\&}""#, "a\\&b\n"),
            ("dig +short up; dig +short +search up; nslookup down >/dev/null; echo $?", "10.0.0.8\n1\n"),
            (
                "nc -z up 1 && : </dev/tcp/up/1 && ! echo >/dev/tcp/down/1 && ping -c1 up >/dev/null; echo $?",
                "0\n",
            ),
            (
                "printf abc | md5sum; printf abc | openssl sha1 | cut -c1-21",
                "900150983cd24fb0d6963f7d28e17f72  -\nSHA1(stdin)= a9993e36\n",
            ),
            ("echo a | base64 | base64 -d; echo '$A ${A}b $B $' | A=1 envsubst '$A'", "a\n1 1b $B $\n"),
        ],
    );
}

#[test]
fn files_follow_their_mounts() {
    assert_outputs(
        "redis:7",
        &[
            ("cp /conf/*.conf .; sed -i s/1/2/ a.conf; mv a.conf b; echo $(<b) *", "port 2 b\n"),
            ("echo >x/y; echo $?; mkdir x; echo >x/y; rm x/y; [ -d x ] && ls -A x && rm -r x; ls", "1\n"),
            (
                "mkdir d; touch a.aof d/b.aof c; find . -name '*.aof' -delete; find /data -mindepth 1 ! -type d",
                "/data/c\n",
            ),
            ("echo '{ print $2 }' >p; awk -f p /conf/a.conf; cmp -s p /conf/a.conf; echo $?", "1\n1\n"),
            ("cp -r /conf c; cp -r /conf/. c; ls c", "a.conf\nfail.sh\n"),
            (
                "touch /conf/b 2>&1; sed -i d /conf/a.conf; echo $?",
                "touch: cannot touch '/conf/b': Read-only file system\n4\n",
            ),
            ("echo >>/conf/a.conf; echo $?; echo | tee /conf/b >/dev/null; echo $?", "1\n1\n"),
            ("cat none /conf/a.conf; echo $?; grep a none; echo $?; cat <none; echo $?", "port 1\n1\n2\n1\n"),
        ],
    );
    let mut bench = Bench::new("redis:7", &[]);
    Rc::make_mut(&mut bench.files).files.insert("/data/dump.rdb".into(), File::Opaque(9));
    bench.bash("[ -s dump.rdb ] && mv dump.rdb old.rdb; cat old.rdb");
    assert_eq!((bench.files.files.get("/data/old.rdb"), bench.gaps.len()), (Some(&File::Opaque(9)), 1));
}

#[test]
fn an_image_decides_which_shell_and_programs_there_are() {
    let script = "[[ a = a ]]; echo $?; [ a == a ]; echo $?; bash -c :; echo $?; nslookup up >/dev/null; echo $?; echo 1 | grep -c '\\d'";
    for (image, output) in [("redis:7", "127\n2\n0\n127\n0\n"), ("redis:7-alpine", "0\n0\n127\n0\n1\n")] {
        let mut bench = Bench::new(image, &[]);
        bench.main(&["sh", "-c", script], &[]);
        assert_eq!(bench.output, output, "{image}");
    }
}

#[test]
fn a_gap_names_the_program_and_no_secret() {
    let mut bench = Bench::new("redis:7", &[("PASSWORD", "hunter2")]);
    assert_eq!(bench.bash("mytool $PASSWORD; $PASSWORD; sed \"w $PASSWORD\" /conf/x"), 0);
    assert!(bench.gaps[0].contains("`mytool`") && bench.gaps[2].contains("`sed`"), "{:?}", bench.gaps);
    assert!(!bench.gaps.concat().contains("hunter2"));
    assert_eq!(bench.exec(&["mytool"], false), 127);
}

#[test]
fn a_clone_behaves_like_its_original() {
    let script = "for i in 1 2 3; do echo $RANDOM >>f; sleep 1; sleep 1; { cat f; date +%s; } & wait; redis-cli -h up ping; done";
    let [live, replayed] = [false, true].map(|replays| {
        let mut bench = Bench::new("redis:7", &[]);
        bench.finish(bench.job(Task::Line(script.into())), replays);
        (bench.output, bench.requests, bench.files)
    });
    assert_eq!(live.0.lines().count(), 12);
    assert_eq!(live, replayed);
}

#[test]
fn busy_loops_let_time_pass() {
    for script in [
        "while :; do :; done",
        "while :; do while :; do while :; do :; done; done; done",
        "until redis-cli ping; do :; done",
        "while sleep 0; do :; done",
    ] {
        let mut bench = Bench::new("redis:7", &[]);
        bench.now_us = 3590 * SECOND_US;
        assert_eq!(bench.bash(script), -1, "{script}");
        assert!(bench.requests.len() < 10_000, "{script}");
    }
}

#[test]
fn endless_scripts_end_with_a_gap() {
    vitrine_shell::endless::on_small_stack(|| {
        let own = [
            "echo '. ./s' >s; . ./s",
            "echo 'timeout 1 env ./s' >s; ./s",
            "f() { f & wait; }; f",
            "f() { f; f; }; f",
            r#"f() { echo "${a:-${b:-$(($(f) + 1))}}"; }; f"#,
            "while sleep 60; do echo; done | while read; do :; done",
            "while :; do sleep 999 & done",
        ];
        let unclosed = vec!["if (".repeat(10_000) + "redis-server"];
        let nested =
            [vitrine_shell::endless::too_deep(), vitrine_shell::endless::not_understood(), unclosed].concat();
        for script in nested.iter().map(String::as_str).chain(own) {
            let mut bench = Bench::new("redis:7", &[]);
            bench.bash(script);
            assert!(!bench.gaps.is_empty(), "{script:.60}");
        }
    });
}

#[test]
fn scripts_that_fill_the_memory_have_a_gap() {
    for script in [
        "d=$(seq -sx 9999); mkdir $d; cd $d; mkdir {1..999}",
        "d=$(seq -sx 9999); mkdir $d; cd $d; touch {1..999}",
        "d=$(seq -sx 9999); mkdir $d; cd $d; rm {1..999}",
        "seq -sx 9999 | xargs -I @ true @{1..999}",
        "A=x; while true; do A=$A$A; done",
        r#"set -- x; while true; do set -- "$@" "$@"; done"#,
    ] {
        let mut bench = Bench::new("redis:7", &[]);
        bench.bash(script);
        assert!(!bench.gaps.is_empty(), "{script}");
    }
}

#[test]
fn a_busy_loop_with_short_sleeps_ends_with_a_gap() {
    let mut bench = Bench::new("redis:7.2", &[]);
    assert_eq!(bench.bash("while true; do seq 1 10000 >> /tmp/f; sleep 0.01; done; exec redis-server"), 1);
    assert!(bench.gaps.iter().any(|gap| gap.contains("exceeds a limit")), "{:?}", bench.gaps);
    assert!(bench.requests.len() < 2000, "{} requests", bench.requests.len());
}

#[test]
fn any_script_ends() {
    let mut parts =
        words(&["echo", "cat", "sed", "printf", "if ", "then ", "for ", "do ", "case ", "in ", "[[", "A="]);
    parts.extend(" \n;&|(){}<>#$'\"`\\[]%:!@12a=é/s-".chars().map(String::from));
    let mut rng = Rng::new(1);
    for _ in 0..2000 {
        let script: String =
            (0..rng.next_u64() % 61).map(|_| &parts[rng.next_u64() as usize % parts.len()][..]).collect();
        let status = std::panic::catch_unwind(|| Bench::new("redis:7", &[]).bash(&script));
        assert!(status.is_ok_and(|status| status >= 0), "{script}");
    }
}

#[test]
fn reading_an_unknown_input_is_a_gap() {
    for script in ["cat </dev/tty", "xargs </dev/tty", "a=$(</dev/tty)", "{ cat <&3; } 3<<<a <&3"] {
        let mut bench = Bench::new("redis:7", &[]).with("/dev/tty", "");
        bench.bash(script);
        assert!(!bench.gaps.is_empty(), "{script}");
    }
}

#[test]
fn kubectl_gets_its_input_and_prints_directly() {
    let mut bench = Bench::new("", &[]);
    bench.finish(
        bench.job(Task::Line("kubectl apply -f - <<END\na\nEND\necho b | kubectl get pods | cat".into())),
        false,
    );
    let expected = [
        Request::Kubectl { args: words(&["apply", "-f", "-"]), input: Some("a\n".into()), is_direct: true },
        Request::Kubectl { args: words(&["get", "pods"]), input: None, is_direct: false },
    ];
    assert_eq!(bench.requests[..2], expected);
}

#[test]
fn any_use_of_unknown_files_is_a_gap() {
    let has_gap = |script: &str| {
        let mut bench = Bench::new("redis:7.2", &[("FOLDER", "/vault")]).with("/conf/a", "");
        let files = Rc::make_mut(&mut bench.files);
        files.mounts.extend([
            ("/vault".into(), true),
            ("/vault/own".into(), false),
            ("/etc/pod/name".into(), true),
        ]);
        files.unknown = words(&["/vault", "/conf/token", "/etc/pod/name"]);
        bench.bash(script);
        bench.gaps.iter().any(|gap| gap.contains("whose files are not known"))
    };
    let uses = "cat $FOLDER/a; cd /vault && read x < a; [ -f /etc/pod/name ]; [ -s /conf/token ]; echo /vault/*; \
                ls /conf; find /vault; cp -r /etc/pod /tmp; cd /vault/a; /vault/run; . /vault/a; \
                redis-server --include /vault/a";
    for script in uses.split("; ") {
        assert!(has_gap(script), "{script}");
    }
    assert!(!has_gap("ls / /etc; cp /conf/a /vault/own; cat /conf/b /vault/own/b; redis-server /conf/a"));
}

#[test]
fn kill_takes_a_lowercase_signal_from_model_5_on() {
    for (follows_gnu, expected) in [(true, "137\n"), (false, "0\n")] {
        let mut bench = Bench::new("redis:7", &[]);
        bench.environment.follows_gnu = follows_gnu;
        bench.bash("sleep 9 & kill -kill $!; wait $!; echo $?");
        assert_eq!(bench.output, expected);
    }
}
