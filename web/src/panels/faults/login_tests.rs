//! Menu commands in a cluster that requires a login.

use vitrine_session::engine::testing::{holds, line, opened, pass};

#[test]
fn the_operations_of_a_node_log_in() {
    use crate::panels::faults::menu::items::Todo;
    let mut engine = opened("off");
    holds(&mut engine, "whole");
    line(&mut engine, "add-node D1 like A1").unwrap();
    for (lines, then) in [
        ("A1> redis-cli --cluster add-node $addr(D1) $addr(A1)", "known D1 3"),
        ("A1> CLUSTER FORGET $id(D1)\nB1> CLUSTER FORGET $id(D1)", "known D1 1"),
    ] {
        pass(&mut engine, 1_000_000);
        let Todo::Line(lines) = Todo::Line(lines.into()).logged_in(Some(&engine.boot())) else { panic!() };
        line(&mut engine, &lines).unwrap();
        holds(&mut engine, then);
    }
}
