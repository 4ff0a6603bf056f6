use super::*;

#[test]
fn output_and_status_are_those_of_the_real_program() {
    assert_outputs(
        "redis:8",
        &[
            ("redis-cli -h up role; redis-cli -h up info", "master\n7\nrole:master\r\n"),
            ("redis-cli -h up x; echo $?; redis-cli -e -h up x; echo $?", "ERR no\n\n0\n1\n"),
            (
                "redis-cli ping 2>&1; echo $?",
                "Could not connect to Redis at 127.0.0.1:6379: Connection refused\n1\n",
            ),
            (
                "echo ping | redis-cli; echo $?; printf '2 ping\\nquit\\nping' | redis-cli -h up",
                "0\nPONG\nPONG\n",
            ),
            ("REDISCLI_AUTH=wrong redis-cli -h up ping 2>&1", "AUTH failed: ERR no\nPONG\n"),
            ("redis-cli --no-auth-warning -u redis://me:right@up -r 2 ping 2>&1", "PONG\nPONG\n"),
            ("redis-cli -u valkey://up ping 2>&1; echo $?", "Invalid URI scheme\n1\n"),
            (
                "redis-cli -c -h up get a 2>&1",
                "Could not connect to Redis at down:7000: Connection refused\n",
            ),
            ("redis-cli -h up shutdown 2>&1; echo $?", "0\n"),
            ("A=$(timeout 5 redis-cli -h silent ping | head -1); echo $SECONDS", "5\n"),
        ],
    );
}

#[test]
fn a_terminal_gets_formatted_replies() {
    let mut bench = Bench::new("redis:8", &[]);
    bench.exec(&["sh", "-c", "redis-cli -h up role; redis-cli -h up role | cat"], true);
    assert_eq!(bench.output, "1) \"master\"\n2) (integer) 7\nmaster\n7\n");
}

#[test]
fn the_cluster_tool_gets_the_password_of_the_environment() {
    let mut bench = Bench::new("valkey/valkey:9", &[("VALKEYCLI_AUTH", "right")]);
    bench.bash("echo yes | valkey-cli -h x --cluster fix up:1");
    let args = words(&["-a", "right", "--cluster", "fix", "up:1"]);
    assert_eq!(bench.requests[0], Request::ClusterTool { args, input: "yes\n".into() });
}

#[test]
fn old_models_keep_their_departures_from_the_real_programs() {
    let run = |follows_gnu, script| {
        let mut bench = Bench::new("redis:8", &[]).with("/conf/a.conf", "port 1\n");
        bench.environment.follows_gnu = follows_gnu;
        bench.bash(script);
        bench.output
    };
    for (script, old, new) in [
        ("echo 0 ping | redis-cli -h up", "ERR no\n\n", "Invalid redis-cli repeat command option value.\n"),
        ("echo get a | redis-cli -c -h up", "", "-> Redirected to slot [1] located at down:7000\n"),
        (
            "redis-server --dir /conf --include a.conf",
            "# Fatal error, can't open config file 'a.conf': No such file or directory\n",
            "",
        ),
    ] {
        assert_eq!([run(false, script), run(true, script)], [old, new], "{script}");
    }
}
