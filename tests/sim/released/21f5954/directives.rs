//! The directives of redis.conf that each server version adds to those of release d44620d.

use vitrine_core::sim::testbed::{Options, Shape, Testbed};

#[test]
fn every_directive_is_still_known() {
    for section in include_str!("../../../released/21f5954/directives.txt").split("# ").skip(1) {
        let (version, names) = section.split_once('\n').unwrap();
        let options = Options::new(Shape::Single).with_version(version.parse().unwrap());
        let mut server = Testbed::new(&options).unwrap();
        for name in names.lines() {
            let reply = server.command(None, &["CONFIG", "GET", name]).unwrap().to_string();
            assert!(reply.starts_with(&format!("1) \"{name}\"")), "{version}, {name}: {reply}");
        }
    }
}
