//! The crate `redis` with servers in the test's own process.

use redis::{Commands, ErrorKind, ServerErrorKind};
use vitrine_core::sim::testbed::redis_rs::Servers;

#[test]
fn a_cluster_answers_and_survives_a_master() {
    let cluster = Servers::cluster(3, 1).unwrap();
    let mut redis = cluster.connect();
    for i in 0..100 {
        let _: () = redis.set(format!("key:{i}"), i).unwrap();
    }
    let owner = cluster.owner("key:0").unwrap();
    let replica = cluster.replica_of(&owner).unwrap();
    cluster.line(&format!("crash {owner}")).unwrap();
    cluster.until(&format!("role {replica} master")).unwrap();
    cluster.until("cluster ok").unwrap();
    for i in 0..100 {
        assert_eq!(redis.get(format!("key:{i}")), Ok(i));
    }
    let sum: (i64, i64) = redis::pipe().atomic().incr("{n}a", 1).incr("{n}b", 2).query(&mut redis).unwrap();
    assert_eq!(sum, (1, 2));
}

#[test]
fn each_command_of_a_pipeline_runs_once_on_its_own_server() {
    let cluster = Servers::cluster(3, 1).unwrap();
    let mut pipeline = redis::pipe();
    pipeline.incr("b", 1).incr("a", 1).cmd("WAIT").arg(1).arg(1000).incr("b", 1);
    assert_eq!(pipeline.query(&mut cluster.connect()), Ok((1, 1, 1, 2)));
    let across = redis::pipe().atomic().incr("a", 1).incr("b", 1).exec(&mut cluster.connect());
    assert!(across.unwrap_err().to_string().contains("hash tag"));
}

#[test]
fn a_condition_that_fails_gives_the_reason_and_the_run() {
    let cluster = Servers::cluster(3, 1).unwrap();
    cluster.line("partition A1 | A2").unwrap();
    let _: () = cluster.connect().set("color", "blue").unwrap();
    cluster.line("crash A1").unwrap();
    cluster.until("role A2 master").unwrap();
    let (said, line) = (cluster.until("lost 0").unwrap_err(), line!());
    assert!(said.contains("A1 lost its power before A2 had received offset"), "{said}");
    let link = said.split_once("#s=").expect(&said).1;
    let scenario = vitrine_core::sim::Scenario::from_link(link).unwrap().scenario;
    assert!(scenario.title.contains(&format!("redis_rs.rs:{line}\nexpect lost 0")), "{}", scenario.title);
    assert!(scenario.run(10_000_000).unwrap().1.is_ok());
}

#[test]
fn a_real_client_reaches_servers_that_listen() {
    let clusters = [Servers::cluster(3, 1).unwrap(), Servers::cluster(3, 1).unwrap()];
    let _: () = clusters[1].connect().set("color", "red").unwrap();
    clusters[1].line("A1> SET color blue").unwrap();
    let [first, second] = [clusters[0].listen().unwrap(), clusters[1].listen().unwrap()];
    assert!(first.iter().all(|address| !second.contains(address)));
    let connect = |address: &str| redis::Client::open(address).unwrap().get_connection();
    let mut redis = connect(&second[0]).unwrap();
    assert_eq!(redis.get("color"), Ok("blue".to_owned()), "what was done before is kept");
    assert_eq!(clusters[1].connect().get("color"), Ok("blue".to_owned()));
    assert_eq!(clusters[1].line("A1> GET color").as_deref(), Ok("\"blue\""));
    let moved = connect(&second[1]).unwrap().get::<_, String>("color").unwrap_err();
    assert!(moved.to_string().contains(second[0].trim_start_matches("redis://")), "{moved}");

    let large = vec![b'x'; 10 << 20];
    let _: () = redis.set("{color}large", &large).unwrap();
    assert!(redis.get::<_, Vec<u8>>("{color}large").unwrap() == large);
    // Time follows the real one.
    assert_eq!(redis.blpop::<_, Option<String>>("{color}jobs", 0.05), Ok(None));

    clusters[1].line("kill A1").unwrap();
    assert!(redis.get::<_, String>("color").unwrap_err().is_connection_dropped());
    assert!(connect(&second[0]).err().unwrap().is_connection_refusal());
    assert!(!Servers::cluster(1, 0).unwrap().listen().unwrap().contains(&second[0]));
    clusters[1].line("start A1").unwrap();
    assert!(connect(&second[0]).is_ok());
}

#[test]
fn a_sentinel_client_finds_the_new_master() {
    use redis::sentinel::{SentinelClient, SentinelServerType};

    let servers = Servers::sentinel(2, 3).unwrap();
    let sentinels = servers.listen().unwrap();
    let mut client =
        SentinelClient::build(sentinels, "mymaster".into(), None, SentinelServerType::Master).unwrap();
    let _: () = client.get_connection().unwrap().set("color", "blue").unwrap();
    servers.line("run for 1s").unwrap();
    servers.line("kill master").unwrap();
    assert!(client.get_connection().is_err());
    servers.until("sentinels replaced master").unwrap();
    assert_eq!(client.get_connection().unwrap().append("color", "s"), Ok(5));
    servers.until("lost 0").unwrap();
}

#[test]
fn errors_are_those_of_the_server() {
    let cluster = Servers::cluster(3, 0).unwrap();
    let error = cluster.connect_to("A1").get::<_, String>("foo").unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Server(ServerErrorKind::Moved));
    let error = cluster.connect().incr::<_, _, i64>("foo", "x").unwrap_err();
    assert!(error.to_string().contains("not an integer"), "{error}");
    cluster.line("kill A1").unwrap();
    let error = cluster.connect_to("A1").get::<_, String>("b").unwrap_err();
    assert!(error.is_io_error(), "{error:?}");
}

#[test]
fn async_connections_work_too() {
    use redis::AsyncCommands;
    use vitrine_core::sim::testbed::{Options, Shape};

    let servers = Servers::new(&Options::new(Shape::Replicated { replicas: 1 })).unwrap();
    let (mut master, mut replica) = (servers.connect_to("master"), servers.connect_to("replica1"));
    let _: () = now(AsyncCommands::set(&mut master, "color", "blue")).unwrap();
    servers.with(|testbed| testbed.run_for(1_000));
    let color: String = now(AsyncCommands::get(&mut replica, "color")).unwrap();
    assert_eq!(color, "blue");
}

/// The result of a future that waits for nothing.
fn now<T>(future: impl Future<Output = T>) -> T {
    use std::task::{Context, Poll, Waker};

    match std::pin::pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => value,
        Poll::Pending => panic!("it waits"),
    }
}
