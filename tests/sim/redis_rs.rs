//! The crate `redis` with servers in the test's own process.

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use redis::{Commands, ErrorKind, ServerErrorKind};
use vitrine_core::sim::testbed::redis_rs::Servers;

#[test]
fn a_cluster_answers_and_survives_a_master() {
    let cluster = Servers::cluster(3, 1).unwrap();
    let mut redis = cluster.connect();
    for i in 0..100 {
        let _: () = redis.set(format!("key:{i}"), i).unwrap();
    }
    cluster.line("crash A1").unwrap();
    cluster.until("role A2 master").unwrap();
    cluster.until("cluster ok").unwrap();
    for i in 0..100 {
        assert_eq!(redis.get(format!("key:{i}")), Ok(i));
    }
    let sum: (i64, i64) = redis::pipe().atomic().incr("{n}a", 1).incr("{n}b", 2).query(&mut redis).unwrap();
    assert_eq!(sum, (1, 2));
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

#[cfg(not(target_arch = "wasm32"))]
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
#[cfg(not(target_arch = "wasm32"))]
fn now<T>(future: impl Future<Output = T>) -> T {
    use std::task::{Context, Poll, Waker};

    match std::pin::pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => value,
        Poll::Pending => panic!("it waits"),
    }
}
