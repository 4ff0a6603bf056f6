//! A workload with `style readable`, which is newer than the released `Action`.

use vitrine_core::sim::language::Scenario;
use vitrine_core::sim::workload::history::WriteId;
use vitrine_core::sim::{Action, Timeline, World, scenario as released};

const ONE_WRITE: &str = "workload app clients 1 keys 1 operations 1 reads 0% style readable";

fn text(steps: &str) -> String {
    format!("vitrine 1\nnodes A1\nrun for 1s\n{steps}\n")
}

fn run(text: &str) -> World {
    let (world, outcome) = Scenario::parse(text).unwrap().run(1_000_000).unwrap();
    assert!(outcome.is_ok() && outcome.held > 0, "{outcome:?}");
    world
}

#[test]
fn it_writes_orders_and_pads_them_only_on_request() {
    run(&text(&format!("{ONE_WRITE}\nexpect value demo:order:0 \"paid #0.0.1\" within 1s")));
    run(&text(&format!("{ONE_WRITE} values 14B\nexpect value demo:order:0 \"paid #0.0.1   \" within 1s")));
}

#[test]
fn a_value_identifies_its_write_unless_it_was_changed() {
    let id = WriteId { workload: 1, client: 4, number: 269 };
    assert_eq!(WriteId::of_intact_value(b"paid #1.4.269  "), Some((id, 13)));
    assert_eq!(WriteId::of_intact_value(b"w1.4.269:xx"), Some((id, 9)));

    for changed in ["paid #1.4.269 !", "paid #1.4.269!", "shipped #1.4.269", "paid", "paid #1.4", "w:", ""] {
        assert_eq!(WriteId::of_intact_value(changed.as_bytes()), None, "{changed}");
    }
}

#[test]
fn every_kind_of_operation_works() {
    let mix = "strings 1 counters 1 lists 1 hashes 1 sets 1 multi-keys 1 transactions 1 locks 1 limits 1";
    run(&format!(
        "vitrine 1\nexpect whole within 30s\nworkload app keys 3 {mix} seeds A1 style readable\nrun for 1s\n\
         expect workload app errors 0\nexpect key demo:visits:1 exists\nexpect key demo:parcel:{{1}}:b exists\n"
    ));
}

#[test]
fn a_recording_a_link_and_a_rewind_keep_the_style() {
    let text = text(&format!("{ONE_WRITE}\nrun for 1s\nexpect key demo:order:0 exists"));
    let world = run(&text);

    let link = Scenario::of(&world).unwrap().to_link().unwrap();
    let replayed = run(&Scenario::from_link(&link).unwrap().scenario.to_text());
    assert_eq!(replayed.hash(), world.hash());

    let mut player = Scenario::parse(&text).unwrap().play_in(Timeline::new).unwrap();
    assert!(player.go_on(1_000_000));
    let mut timeline = player.into_host();
    timeline.go_to(0);
    timeline.run_until_or_events(world.now_us(), u64::MAX);
    assert_eq!(timeline.world().hash(), world.hash());
}

#[test]
fn the_released_types_refuse_it_and_name_the_new_crate() {
    let text = text(&format!("{ONE_WRITE}\nexpect key demo:order:0 exists within 1s"));
    let world = run(&text);

    let error = released::Scenario::parse(&text).unwrap_err();
    assert_eq!(error.line, 4);
    let of_line = released::parse_line(ONE_WRITE).unwrap_err();
    for message in [error.message, of_line.message, released::Scenario::of(&world).unwrap_err()] {
        assert!(message.contains("use the crate `vitrine`"), "{message}");
    }
}

#[test]
fn the_released_list_of_actions_follows_the_run() {
    let mut world = run(&text(&format!("{ONE_WRITE}\nexpect key demo:order:0 exists within 1s")));
    assert!(matches!(world.actions().get(0).unwrap().action, Action::StartWorkload { .. }));

    let sync = Action::SyncDisk { node: "A1".into() };
    world.act(sync.clone()).unwrap();
    assert_eq!(world.actions().get(1).unwrap().action, sync);
}

#[test]
fn style_can_still_name_a_node_or_a_user() {
    for line in ["workload app seeds A1 style B1", "workload app seeds A1 user style"] {
        let Ok(released::Command::Act(Action::StartWorkload { workload, .. })) = released::parse_line(line)
        else {
            panic!("{line}")
        };
        assert!(workload.seeds == ["A1", "style", "B1"] || workload.user == "style", "{workload:?}");
    }
}
