//! The line `move-slots`.

use vitrine_core::sim::scenario::{Console, parse_line};
use vitrine_core::sim::{Action, Fault, Scenario, Timeline, World};
/// The world at the end of a scenario whose lines all hold.
fn played(text: &str) -> World {
    let (world, outcome) = Scenario::parse(text).unwrap().run(u64::MAX).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    world
}

/// The usual cluster with the key `color` in slot 4601 of A1, after these lines.
fn after(lines: &str) -> World {
    played(&format!("vitrine 1\nexpect formed within 30s\ncluster> SET color blue\nexpect ok\n{lines}\n"))
}

/// How the last move ended: with its slots and keys, or with why it failed.
fn end(world: &World) -> Result<(usize, u64), String> {
    let status = world.slot_move().unwrap();
    status.ended.expect("the move has ended").map(|()| (status.moved, status.keys))
}

fn refusal(world: &mut World, line: &str) -> String {
    Console::new().carry_out(world, &parse_line(line).unwrap()).unwrap_err()
}

#[test]
fn slots_of_several_masters_move_once_each_and_the_run_can_be_played_again() {
    // B1 owns 6000 already.
    let world = after(
        "move-slots 16383,0-9,5-11,4601,6000 to B1\nexpect owner color B1 within 10s\nexpect value color blue\nrun for 2s\nexpect whole",
    );
    assert_eq!(end(&world), Ok((14, 1)));
    assert_eq!(played(&Scenario::of(&world).unwrap().to_text()).hash(), world.hash());
}

#[test]
fn each_node_gets_its_own_password() {
    let world = after(
        "A1> CONFIG SET requirepass one\nB1> CONFIG SET requirepass \"t \\xff\"\nrun for 1s\nmove-slots 4601 to B1\nrun for 1s",
    );
    assert_eq!(end(&world), Ok((1, 1)));
}

#[test]
fn another_master_that_fails_does_not_end_the_move() {
    for fault in ["kill C1", "crash C1", "pause C1", "reset slot-mover C1"] {
        let world = after(&format!("move-slots 0-99 to B1\nrun for 30ms\n{fault}\nrun for 4s"));
        assert_eq!(end(&world), Ok((100, 0)), "{fault}");
    }
}

#[test]
fn a_move_that_ends_early_says_why_and_can_be_finished() {
    for (fault, repair, why) in [
        ("cut slot-mover A1", "heal", "A1 did not respond within 1000 ms for slot 4601."),
        ("kill B1", "heal", "B1 sent no reply for slot 4601"),
        ("move-slots stop", "", "The move was stopped."),
        ("A1> ACL SETUSER default -migrate", "A1> ACL SETUSER default +migrate", "A1 replied `NOPERM"),
    ] {
        let broken = format!("move-slots 4601 to B1\n{fault}\nrun for 1100ms");
        let said = end(&after(&broken)).unwrap_err();
        assert!(said.starts_with(why), "{said}");
        let world = after(&format!("{broken}\n{repair}\nrun for 4s\nmove-slots 4601 to B1\nrun for 1s"));
        assert_eq!(end(&world), Ok((1, 1)), "{fault}");
    }
}

#[test]
fn a_key_that_the_target_has_with_another_value_is_not_replaced() {
    let world = after(
        "B1> CLUSTER SETSLOT 4601 IMPORTING $id(A1)\nB1> ASKING\nB1> SET color red\nexpect ok\nmove-slots 4601 to B1\nrun for 1s",
    );
    let said = end(&world).unwrap_err();
    assert!(said.starts_with("A1 replied") && said.contains("BUSYKEY"), "{said}");
    assert_eq!(world.node("A1").unwrap().keys_in_slot(4601), 1);
}

#[test]
fn a_move_that_cannot_begin_is_refused() {
    let mut world = after("kill C1\nA1> CLUSTER DELSLOTS 7\nexpect ok");
    for (line, why) in [
        ("move-slots 1 to A2", "A2 is a replica and cannot own slots. Choose a master."),
        ("move-slots 1 to A1", "A1 already owns all of these slots."),
        ("move-slots 1 to C1", "C1 is down. Start it first."),
        ("move-slots 16000 to A1", "C1 is down. Start it first."),
        ("move-slots 7 to A1", "Slot 7 has no owner. Use CLUSTER ADDSLOTS 7 to assign it first."),
        ("move-slots stop", "No slots are moving. There is nothing to stop."),
    ] {
        assert_eq!(refusal(&mut world, line), why);
    }
    for slots in [vec![], vec![(2, 1)], vec![(0, 16384)]] {
        assert!(
            world
                .act(Action::MoveSlots { slots, to: "B1".into(), login: None })
                .unwrap_err()
                .contains("range")
        );
    }
    for (mut world, why) in [
        (after("move-slots 0 to B1"), "Another move is still running"),
        (after("client slot-mover"), "needs the name"),
        (played("vitrine 1\nnodes B1\nrun for 1s\n"), "not in cluster mode"),
    ] {
        let said = refusal(&mut world, "move-slots 1 to B1");
        assert!(said.contains(why), "{said}");
    }
}

#[test]
fn what_is_no_list_of_slots_is_refused_with_an_example() {
    for slots in ["16384", "65536", "9-1", "1, 2", "1-", "all"] {
        let said = parse_line(&format!("move-slots {slots} to B1")).unwrap_err().to_string();
        assert!(said.contains("column 12") && said.contains("such as 0-99,200"), "{said}");
    }
}

#[test]
fn a_scenario_waits_for_a_move_and_hears_why_one_failed() {
    let text = "vitrine 1\nformed\nexpect whole within 30s\nexpect moved\nmove-slots 0-9 to B1\nexpect moved\nexpect moved within 5s\n\
                expect slots A1 5451\nmove-slots 10-19 to C1\nkill C1\nexpect moved within 3s\n";
    let (world, outcome) = Scenario::parse(text).unwrap().run(1_000_000).unwrap();
    let said: Vec<&str> = outcome.failures.iter().map(|failure| failure.why.as_str()).collect();
    let why = world.slot_move().unwrap().ended.unwrap().unwrap_err();
    assert_eq!(said, ["there was no `move-slots`", "0 of 10 slots have moved", &why]);
}

#[test]
fn nodes_with_acl_users_need_a_login_and_say_so() {
    let users = "each> ACL SETUSER admin on >secret ~* +@all\neach> ACL SETUSER default off\nrun for 1s";
    let moved = |login: &str| end(&after(&format!("{users}\nmove-slots 4601 to B1 {login}\nrun for 1s")));
    assert_eq!(moved("auth admin secret"), Ok((1, 1)));
    for login in ["", "auth admin wrong"] {
        assert!(moved(login).unwrap_err().contains("Add `auth USER PASSWORD`"));
    }
}

#[test]
fn terminals_keep_their_lines_in_a_run_that_refuses_its_first_move() {
    let text = "vitrine 1\nformed\nat 10s kill C2\nmove-slots 0 to B1\nat 11s move-slots 1 to C1\nat 12s A1> SET color blue\nrun for 1s";
    let mut player = Scenario::parse(text).unwrap().play_in(Timeline::new).unwrap();
    assert!(player.go_on(u64::MAX) && player.outcome().is_ok());
    let mut time = player.into_host();
    let mut again = time.again().unwrap();
    time.act(Fault::Kill { node: "B1".into() }.now()).unwrap();
    assert!(again.go_on(&mut time, u64::MAX));
    assert_eq!((again.left_out(), time.world().node("A1").unwrap().status().keys), (1, 1));
}
