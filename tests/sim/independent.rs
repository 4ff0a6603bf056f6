//! Several independent servers on one clock.

use redis::Commands;
use vitrine_core::sim::testbed::{Options, Servers, Shape};

fn three() -> Servers {
    Servers::start(&Options::new(Shape::Single).independent(3)).unwrap()
}

#[test]
fn a_write_is_lost_even_if_the_other_servers_have_the_same_key() {
    let servers = three();
    for name in ["redis1", "redis2", "redis3"] {
        let mut connection = servers.connect_to(name);
        assert_eq!(connection.set_nx("lock", "mine"), Ok(true));
        assert_eq!(connection.get("lock"), Ok("mine".to_owned()));
    }
    for line in ["expect lost 0", "expect calls app twice 0", "expect calls app stale 0", "kill redis2"] {
        servers.line(line).unwrap();
    }
    assert!(servers.line("expect whole").is_err());
    servers.line("start redis2").unwrap();
    servers.until("whole").unwrap();
    servers.line("expect lost 1").unwrap();
}

#[test]
fn nothing_guesses_which_server_is_meant() {
    let servers = three();
    for line in ["owner k", "expect key k missing", "cluster> GET k", "workload load rate 5"] {
        assert!(servers.line(line).unwrap_err().contains("independent"), "{line}");
    }
    assert!(servers.connect().exists::<_, bool>("k").unwrap_err().to_string().contains("independent"));
    assert!(Servers::start(&Options::new(Shape::of(3, 1)).independent(2)).is_err());
    assert!(Servers::start(&Options::new(Shape::Single).independent(0)).is_err());
}
