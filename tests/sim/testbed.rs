//! Servers for the tests of other programs.

use vitrine_core::resp::Value;
use vitrine_core::sim::Scenario;
use vitrine_core::sim::testbed::{Options, Shape, Testbed};

fn cluster() -> Testbed {
    Testbed::new(&Options::new(Shape::Cluster { shards: 3, replicas: 1 })).expect("it forms")
}

fn run(testbed: &mut Testbed, server: Option<&str>, line: &str) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    testbed.command(server, &words).expect("a reply").to_string().trim_end().to_owned()
}

#[test]
fn a_cluster_serves_redirects_and_fails_over() {
    let mut testbed = cluster();
    let addresses = testbed.addresses();
    assert_eq!(addresses.len(), 6);
    assert!(addresses.iter().all(|at| at.host == "127.0.0.1"));
    assert_eq!((addresses[0].port, addresses[5].port), (7001, 7006));
    for i in 0..20 {
        assert_eq!(run(&mut testbed, None, &format!("SET key:{i} {i}")), "OK");
    }
    // Slot 12182 is C1's.
    assert!(run(&mut testbed, Some("A1"), "GET foo").contains("MOVED 12182 127.0.0.1:7003"));
    assert_eq!(run(&mut testbed, None, "SET foo bar"), "OK");
    assert_eq!(run(&mut testbed, Some("C1"), "WAIT 1 1000"), "(integer) 1");
    testbed.line("crash C1").unwrap();
    testbed.until("role C2 master").unwrap();
    testbed.until("cluster ok on A1").unwrap();
    assert_eq!(run(&mut testbed, None, "GET foo"), "\"bar\"");
    assert_eq!(testbed.line("A1> CLUSTER KEYSLOT foo"), Ok("(integer) 12182".to_owned()));
}

#[test]
fn a_master_can_fail_at_once() {
    let mut testbed = cluster();
    testbed.line("crash B1").unwrap();
    testbed.until("role B2 master").unwrap();
}

#[test]
fn a_replica_that_stopped_following_is_not_elected() {
    for (sent, role) in [("PING", "role:master"), ("NOSUCH", "role:slave")] {
        let mut options = Options::new(Shape::Cluster { shards: 3, replicas: 1 });
        options.conf = "enable-debug-command yes\n".into();
        let mut cluster = Testbed::new(&options).unwrap();
        assert_eq!(run(&mut cluster, Some("A1"), &format!("DEBUG REPLICATE {sent}")), "OK");
        cluster.run_for(100_000);
        cluster.line("crash A1").unwrap();
        cluster.run_for(20_000_000);
        let info = run(&mut cluster, Some("A2"), "INFO replication");
        assert!(info.contains(role), "after {sent}: {info}");
    }
}

#[test]
fn sockets_carry_bytes_both_ways() {
    let mut testbed = Testbed::new(&Options::new(Shape::Single)).unwrap();
    let [a, b] = [testbed.connect("redis").unwrap(), testbed.connect("redis").unwrap()];
    testbed.send(a, b"*3\r\n$5\r\nBLPOP\r\n$1\r\nq\r\n$1\r\n0\r\n");
    testbed.run_until_received(&[a], 10_000);
    assert_eq!(testbed.receive(a), b"");
    testbed.send(b, b"RPUSH q 1\r\n");
    testbed.run_until_received(&[a], 10_000);
    assert_eq!(testbed.receive(a), b"*2\r\n$1\r\nq\r\n$1\r\n1\r\n");
    testbed.send(b, b"QUIT\r\n");
    testbed.run_for(1000);
    assert_eq!(testbed.receive(b), b":1\r\n+OK\r\n");
    assert!(testbed.ended(b).is_some());
    testbed.close(b);
    // The same client, with another connection.
    let c = testbed.connect("redis").unwrap();
    testbed.send(c, b"PING\r\n");
    testbed.run_until_received(&[c], 10_000);
    assert_eq!((testbed.receive(c), testbed.ended(c)), (b"+PONG\r\n".to_vec(), None));
}

#[test]
fn replicas_follow_and_a_run_can_be_played_again() {
    let options = Options { first_port: 65_000, ..Options::new(Shape::Replicated { replicas: 2 }) };
    let mut testbed = Testbed::new(&options).unwrap();
    run(&mut testbed, Some("master"), "SET a 1");
    assert_eq!(run(&mut testbed, Some("master"), "WAIT 2 1000"), "(integer) 2");
    assert_eq!(run(&mut testbed, Some("replica2"), "GET a"), "\"1\"");
    testbed.line("partition master | replica1 for 5s").unwrap();
    testbed.run_for(1_000_000);
    let text = testbed.scenario().unwrap().to_text();
    let (world, outcome) = Scenario::parse(&text).unwrap().run(10_000_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    assert_eq!(world.hash(), testbed.world().hash());
    assert!(testbed.link().unwrap().starts_with("#s="));
}

#[test]
fn replies_take_their_moment_and_no_more() {
    let mut testbed = Testbed::new(&Options::new(Shape::Single)).unwrap();
    let socket = testbed.connect("redis").unwrap();
    let before = testbed.now_us();
    for request in ["PING\r\n", "SET a 1 EX 5\r\n", "SAVE\r\n", "BLPOP jobs 0\r\n"] {
        testbed.send(socket, request.as_bytes());
    }
    testbed.answer(10_000_000);
    assert_eq!(testbed.receive(socket), b"+PONG\r\n+OK\r\n+OK\r\n");
    assert!(testbed.now_us() - before < 50_000, "{}", testbed.now_us() - before);
    run(&mut testbed, None, "SET b 1 EX 5");
    testbed.line("run for 5s").unwrap();
    assert_eq!(run(&mut testbed, None, "EXISTS a b"), "(integer) 0");
}

#[test]
fn a_run_that_no_scenario_can_hold_is_not_kept() {
    let mut testbed = Testbed::new(&Options::new(Shape::Single)).unwrap();
    let large = vec![b'x'; 1 << 20];
    for _ in 0..70 {
        testbed.command(None, &[b"EXISTS".as_slice(), &large]).unwrap();
    }
    assert!(testbed.world().actions().len() < 10);
    assert!(testbed.scenario().unwrap_err().contains("this run has more"));
}

#[test]
fn what_cannot_be_is_said() {
    let wrong = |options: &Options| Testbed::new(options).err().expect("it is refused");
    let none = Options::new(Shape::Cluster { shards: 0, replicas: 1 });
    assert!(wrong(&none).contains("1 to 4096 servers"));
    let single = Options::new(Shape::Single);
    assert!(wrong(&Options { first_port: 0, ..single.clone() }).contains("ports"));
    let said = wrong(&Options { conf: "maxmemroy 1mb".into(), ..single.clone() });
    assert!(said.contains("maxmemroy"), "{said}");
    let shape = Shape::Cluster { shards: 3, replicas: 1 };
    let said = wrong(&Options { conf: "maxmemroy 1mb".into(), ..Options::new(shape) });
    assert!(said.contains("maxmemroy") && said.contains("Bad directive"), "{said}");
    let mut testbed = Testbed::new(&single).unwrap();
    assert!(testbed.connect("A1").unwrap_err().contains("A1"));
    assert!(testbed.line("crahs redis").unwrap_err().contains("crahs"));
    assert!(testbed.line("expect role redis replica").unwrap_err().contains("master"));
    assert!(testbed.line("play").is_err());
    assert_eq!(
        testbed.command(Some("redis"), &["NOPE"]),
        Ok(Value::Error(b"ERR unknown command 'NOPE', with args beginning with: ".to_vec()))
    );
    testbed.line("kill redis").unwrap();
    assert!(testbed.command(None, &["PING"]).unwrap_err().contains("no server"));
    assert_eq!(testbed.command(Some("redis"), &["PING"]), Err("redis: Connection refused".to_owned()));
}

#[test]
fn writes_that_only_a_replaced_master_has_count_as_lost() {
    let mut testbed = cluster();
    testbed.line("cut A1 A2").unwrap();
    for _ in 0..100 {
        run(&mut testbed, None, "INCR color");
    }
    // During an fsync, Redis postpones its writes to the AOF.
    testbed.run_for(200_000);
    assert_eq!(testbed.losses(), (0, Vec::new()));
    testbed.line("kill A1").unwrap();
    let before_failover = testbed.losses();
    assert!(
        before_failover.0 == 100 && before_failover.1[0].contains("no master serves them"),
        "{before_failover:?}"
    );
    testbed.until("owner color A2").unwrap();
    assert_eq!(run(&mut testbed, None, "GET color"), "(nil)");
    let said = "100 acknowledged writes are unreadable and only on A1: the master A2 lacks them, and a sync with A2 discards them.";
    assert_eq!(testbed.losses(), (100, vec![said.to_owned()]));
    assert_eq!(testbed.findings()[0], said);
    assert!(
        testbed.until("lost 0 within 1s").unwrap_err().contains("100 acknowledged writes are unreadable")
    );
    testbed.line("heal").unwrap();
    testbed.until("lost 100").unwrap();
    assert_eq!(testbed.losses().0, 100);
}

#[test]
fn sentinels_get_the_password_of_the_servers() {
    let start =
        |conf: &str| Testbed::new(&Options { conf: conf.into(), ..Options::new(Shape::sentinel(1, 3)) });
    let mut testbed = start("requirepass \"a \\\"b\"\nmasterauth \"a \\\"b\"").unwrap();
    testbed.line("kill master").unwrap();
    testbed.until("sentinels replaced master").unwrap();
    // Their own line wins, and what cannot be guessed is named.
    let why = start("requirepass x\nmasterauth x\nsentinel auth-pass mymaster y").err().unwrap();
    assert!(why.contains("`sentinel auth-pass mymaster PASSWORD`"), "{why}");
    let options = Options {
        conf: "requirepass x\nmasterauth y".into(),
        ..Options::new(Shape::Replicated { replicas: 1 })
    };
    let why = Testbed::new(&options).err().unwrap();
    assert!(why.contains("`masterauth PASSWORD`"), "{why}");
}

#[test]
fn a_command_for_the_cluster_skips_an_isolated_server() {
    let mut testbed = cluster();
    testbed.line("cut A1 *").unwrap();
    testbed.until("role A2 master").unwrap();
    testbed.run_for(5_000_000);
    assert_eq!(run(&mut testbed, None, "SET color red"), "OK");
}

/// Only WebAssembly can fail this test, because its `usize` has 32 bits.
#[test]
fn a_limit_of_four_gibibytes_is_not_truncated_to_zero() {
    let mut testbed = Testbed::new(&Options::new(Shape::Single)).expect("it starts");
    let limits = "CONFIG SET client-query-buffer-limit 4gb hash-max-listpack-value 4gb";
    assert_eq!(run(&mut testbed, None, limits), "OK");

    assert_eq!(run(&mut testbed, None, "HSET hash field value"), "(integer) 1");
    assert_eq!(run(&mut testbed, None, "OBJECT ENCODING hash"), "\"listpack\"");
}
