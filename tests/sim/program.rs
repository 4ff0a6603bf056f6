//! A world with a program that is not Redis (core/sim/program/ping.rs). It is the first node, where code that takes any process for a
//! Redis server meets it at once.

use vitrine_core::sim::check::Checks;
use vitrine_core::sim::scenario::ScenarioOutcome;
use vitrine_core::sim::{ProgramKind, Scenario, Timeline, World};

const HEAD: &str = r##"vitrine 1
nodes P A1
conf P "#!ping\nport 26379\n"
conf all add "maxclients 100"
"##;

fn scenario(lines: &str) -> Scenario {
    Scenario::parse(&format!("{HEAD}expect whole within 1s\n{lines}")).unwrap()
}

/// Plays lines while the checkers and the ledger watch.
fn play(lines: &str) -> (World, ScenarioOutcome) {
    let watched = |mut world: World| {
        world.keep_searchable_ledger();
        world.check(Some(Checks { whole_within_us: 1_000_000, ..Checks::default() }));
        world
    };
    let mut player = scenario(lines).play_in(watched).unwrap();
    assert!(player.go_on(1_000_000));
    let (outcome, mut world) = (player.outcome(), player.into_host());
    world.check_now();
    assert!(world.violations().is_empty(), "{:#?}", world.violations());
    assert_eq!(world.search_ledger().unwrap().differences, [""; 0]);
    (world, outcome)
}

fn holds(lines: &str) -> World {
    let (world, outcome) = play(lines);
    assert!(outcome.is_ok(), "{outcome:#?}");
    world
}

const FAULTS: &str = r#"P> PING
expect reply "PONG 1"
expect log P "1 answered" within 2s
pause P for 500ms
P> PING
expect reply "PONG 2"
expect process P running
shutdown P
expect process P ended within 1s
start P
crash P for 1s
expect whole within 2s
run for 3s
expect log P "0 answered"
"#;

#[test]
fn it_answers_and_faults_hit_it_like_any_process() {
    let world = holds(FAULTS);
    let kinds = [0, 1, 2].map(|host| world.program_of(host));
    assert_eq!(kinds, [Some(ProgramKind::Ping), Some(ProgramKind::Redis), None]);
    assert_eq!((world.node_entries()[0].port, world.node_entries()[0].starts), (26379, 3));
}

#[test]
fn its_run_is_the_same_from_a_link_and_after_going_back() {
    let world = holds(FAULTS);
    let opened = Scenario::from_link(&Scenario::of(&world).unwrap().to_link().unwrap()).unwrap().scenario;
    assert_eq!(opened.setup.nodes[0].conf, "#!ping\nport 26379\n", "`conf all` is for Redis servers");
    let mut player = opened.play_in(Timeline::new).unwrap();
    assert!(player.go_on(1_000_000) && player.outcome().is_ok(), "{:#?}", player.outcome());
    let mut time = player.into_host();
    time.go_to(500_000);
    assert_ne!(time.world().hash(), world.hash());
    time.go_to_step(world.steps()).unwrap();
    assert_eq!(time.world().hash(), world.hash());
}

#[test]
fn clients_of_the_data_leave_it_alone() {
    let world = holds(
        "cluster> SET color blue\nexpect ok\neach> PING\nworkload app\nrun for 3s\nexpect workload app errors 0\n\
         expect workload app acknowledged at-least 1\nexpect seeds app without P\nexpect owner color A1\n",
    );
    assert_eq!(world.view().links.iter().filter(|link| link.a == 0).count(), 0);
}

#[test]
fn a_dump_on_its_disk_is_only_a_backup() {
    holds(
        "A1> SET color blue\nA1> SAVE\nrun for 1s\ncopy A1 dump.rdb P\nkill A1\nwipe A1\nexpect lost 1 by wiped\n\
         copy P dump.rdb A1\nstart A1\nexpect value color blue within 1s\nexpect lost 0\n",
    );
}

#[test]
fn what_needs_keys_is_refused_with_the_reason() {
    let why = "P runs ping, which has no keys; name a Redis server";
    let (world, outcome) = play(
        "expect role P master\nexpect keys P 0\nexpect slots P 0\nexpect key k missing on P\nexpect cluster ok on P\nkill P\nexpect whole\nmove-slots 0 to P\n",
    );
    let said: Vec<&str> = outcome.failures.iter().map(|failure| failure.why.as_str()).collect();
    assert_eq!(said, [why, why, why, why, why, "P is not running"]);
    assert_eq!(outcome.refused.unwrap().why, why);
    assert_eq!(world.hand_over("P", 0).err().unwrap(), why);
    assert!(Scenario::parse(&format!("{HEAD}shard A1 P\n")).unwrap_err().to_string().contains(why));
}
