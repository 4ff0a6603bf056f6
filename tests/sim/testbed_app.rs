//! The host `app` of a test's servers, and the clock that its clients can share.

use vitrine_core::resp::Value;
use vitrine_core::sim::Scenario;
use vitrine_core::sim::testbed::{Options, Shape, Socket, Task, Testbed};

fn replicated() -> Testbed {
    Testbed::new(&Options::new(Shape::of(0, 1))).unwrap()
}

/// Returns what arrives within a second.
fn ask(testbed: &mut Testbed, socket: Socket, command: &str) -> String {
    testbed.send(socket, format!("{command}\r\n").as_bytes());
    testbed.run_until_received(&[socket], 1_000_000);
    String::from_utf8(testbed.receive(socket)).unwrap()
}

#[test]
fn a_fault_on_app_applies_to_old_and_new_connections_but_not_to_the_test() {
    for fault in ["cut app master", "cut * app", "partition app replica1 | master", "latency app master 2s"] {
        let mut testbed = replicated();
        let old = testbed.connect("master").unwrap();
        assert_eq!(ask(&mut testbed, old, "PING"), "+PONG\r\n");
        testbed.line(fault).unwrap();
        let new = testbed.connect("master").unwrap();
        assert_eq!([old, new].map(|socket| ask(&mut testbed, socket, "PING")), ["", ""], "{fault}");
        assert!(!testbed.is_connected(new), "{fault}");
        assert_eq!(testbed.command(Some("master"), &["PING"]).unwrap().to_string().trim(), "PONG");
        testbed.line("heal").unwrap();
        testbed.line("run for 20s").unwrap();
        assert_eq!([old, new].map(|socket| testbed.receive(socket)), [b"+PONG\r\n"; 2], "{fault}");
    }
}

#[test]
fn app_can_be_cut_off_before_it_connects() {
    let mut testbed = replicated();
    testbed.line("cut app master").unwrap();
    let socket = testbed.connect("master").unwrap();
    assert_eq!(ask(&mut testbed, socket, "PING"), "");
}

#[test]
fn a_reset_ends_all_connections_of_app() {
    let mut testbed = replicated();
    let sockets = ["master", "master", "replica1"].map(|server| testbed.connect(server).unwrap());
    testbed.run_for(1000);
    testbed.line("reset app master").unwrap();
    testbed.run_for(1000);
    assert_eq!(sockets.map(|socket| testbed.ended(socket).is_some()), [true, true, false]);
}

#[test]
fn released_names_keep_their_meaning() {
    let mut testbed = replicated();
    let [first, second] = ["master"; 2].map(|server| testbed.connect(server).unwrap());
    testbed.line("cut client-1 master").unwrap();
    assert_eq!([first, second].map(|socket| ask(&mut testbed, socket, "PING")), ["", "+PONG\r\n"]);
    testbed.line("workload app rate 50").unwrap();
    testbed.until("calls app answered at-least 10").unwrap();
}

/// Reports and sends an INCR.
fn traced_incr(testbed: &mut Testbed, socket: Socket, id: u32) {
    testbed.report_calls(&format!("call {id} 7 incr n\n"));
    let reply = ask(testbed, socket, "*2\r\n$4\r\nincr\r\n$1\r\nn");
    testbed.report_calls(&format!("done {id} {}\n", reply.trim()));
}

#[test]
fn the_calls_of_app_are_counted_and_replayed() {
    let mut testbed = replicated();
    let socket = testbed.connect_traced("master").unwrap();
    traced_incr(&mut testbed, socket, 1);
    testbed.line("expect calls app lost 0").unwrap();
    testbed.line("kill master").unwrap();
    testbed.line("start master").unwrap();
    testbed.line("run for 5s").unwrap();
    assert!(testbed.line("expect calls app lost 0").is_err());

    let text =
        testbed.scenario().unwrap().to_text() + "expect calls app lost 1\nexpect calls app answered 1\n";
    let (_, outcome) = Scenario::parse(&text).unwrap().run(1_000_000).unwrap();
    assert!(outcome.failures.is_empty() && outcome.refused.is_none() && outcome.held >= 2, "{outcome:?}");
}

#[test]
fn a_limit_on_calls_fails_if_a_client_does_not_report_them() {
    let mut testbed = replicated();
    let untraced = testbed.connect("master").unwrap();
    ask(&mut testbed, untraced, "INCR n");
    assert!(testbed.line("expect calls app failed 0").unwrap_err().contains("no call of app was traced"));

    let traced = testbed.connect_traced("master").unwrap();
    traced_incr(&mut testbed, traced, 1);
    assert!(testbed.line("expect calls app failed 0").unwrap_err().contains("were not traced"));
}

#[test]
fn advance_stops_at_each_reply_and_each_finished_task() {
    let mut testbed = replicated();
    testbed.line("latency app master 100ms").unwrap();
    let (start_us, socket) = (testbed.now_us(), testbed.connect("master").unwrap());
    let ms = |testbed: &Testbed| (testbed.now_us() - start_us) / 1000;
    testbed.send(socket, b"PING\r\n");
    let mut tasks = [Task::of_line("run for 1s").unwrap()];
    testbed.advance(&mut tasks, u64::MAX);
    assert_eq!((ms(&testbed), testbed.is_connected(socket)), (200, true));
    testbed.advance(&mut tasks, u64::MAX);
    assert_eq!((ms(&testbed), testbed.receive(socket)), (400, b"+PONG\r\n".to_vec()));
    testbed.advance(&mut tasks, start_us + 500_000);
    assert_eq!((ms(&testbed), tasks[0].result()), (500, None));
    testbed.advance(&mut tasks, u64::MAX);
    assert_eq!((ms(&testbed), tasks[0].result().is_some()), (1000, true));

    let mut tasks = [testbed.command_task(None, &[b"INCR".to_vec(), b"n".to_vec()]).unwrap()];
    testbed.advance(&mut tasks, u64::MAX);
    assert_eq!((ms(&testbed), tasks[0].result()), (1000, Some(Ok(Value::Integer(1)))));
}

#[test]
fn a_cluster_whose_replicas_cannot_log_in_fails_to_start_soon() {
    let options = Options { conf: "requirepass x".into(), ..Options::new(Shape::of(3, 1)) };
    let why = Testbed::new(&options).err().unwrap();
    assert!(why.contains("within 1s") && why.contains("`masterauth PASSWORD`"), "{why}");
}

#[test]
fn a_condition_after_a_restart_waits_for_the_new_process() {
    let mut testbed = replicated();
    let run_id = |testbed: &mut Testbed| {
        let info = testbed.line("master> INFO server").unwrap();
        info.lines().find(|line| line.starts_with("run_id")).unwrap().to_owned()
    };
    let old = run_id(&mut testbed);
    testbed.line("restart master").unwrap();
    testbed.until("whole").unwrap();
    assert_ne!(run_id(&mut testbed), old);
}

#[test]
fn the_output_of_each_does_not_leak_into_the_next_line() {
    let mut testbed = replicated();
    testbed.line("each> ECHO old").unwrap();
    for node in ["master", "replica1"] {
        assert_eq!(testbed.line(&format!("{node}> PING")).unwrap(), "PONG");
    }
}
