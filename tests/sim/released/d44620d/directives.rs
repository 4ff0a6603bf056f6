//! The directives of redis.conf. Each is also an option of `vitrine-server`.

use vitrine_core::sim::testbed::{Options, Shape, Testbed};

#[test]
fn every_directive_is_still_known() {
    let mut server = Testbed::new(&Options::new(Shape::Single)).unwrap();
    for name in include_str!("../../../released/d44620d/directives.txt").lines() {
        let reply = server.command(None, &["CONFIG", "GET", name]).unwrap().to_string();
        assert!(reply.starts_with(&format!("1) \"{name}\"")), "{name}: {reply}");
    }
}
