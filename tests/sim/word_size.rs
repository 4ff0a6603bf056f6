//! Replies do not depend on the size of `usize`, which is 32 bits in a browser.

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::common::*;

#[test]
fn counts_beyond_32_bits_mean_the_same_in_a_browser() {
    let mut world = alone("");
    let terminal = node_terminal(&mut world);
    say(&mut world, terminal, "RPUSH list a a");
    say(&mut world, terminal, "SADD set a b");

    for (line, reply) in [
        ("SINTERCARD 1 set LIMIT 4294967297", "(integer) 2"),
        ("LPOS list a COUNT 4294967297 MAXLEN 4294967297", "1) (integer) 0\n2) (integer) 1"),
        ("LPOP list 4294967297", "1) \"a\"\n2) \"a\""),
    ] {
        assert_eq!(say_one(&mut world, terminal, line), reply, "{line}");
    }
}

/// Client libraries ask for INFO when they connect, so these numbers are part of a run's hash.
#[test]
fn what_nodes_say_of_their_memory_does_not_depend_on_the_processor() {
    let world = plays("expect formed within 60s\nA1> MULTI\nA1> GET color\nrun for 1s\n");
    let replies = world.peek("A1", &[vec!["INFO", "memory"], vec!["CLIENT", "LIST"]]).unwrap();
    let (info, clients) = (replies[0].to_string(), replies[1].to_string());
    assert!(info.contains("mem_cluster_links:1360"), "{info}");
    assert!(clients.contains("multi-mem=24 "), "{clients}");
}
