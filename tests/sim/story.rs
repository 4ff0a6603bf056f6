//! The story that the page tells, as one test each: six nodes become a cluster, it serves, a master dies and is replaced, comes back
//! as a replica, and the whole survives a loss of power.

use crate::common::*;
use vitrine_core::event::{Event, Opinion};
use vitrine_core::sim::view::TapeKind;
use vitrine_core::sim::{
    Action, Fault, Scenario, Scope, Setup, Shape, Target, TermKind, Unsynced, World, world,
};

/// Six nodes whose cluster is formed.
fn formed(setup: Setup) -> World {
    let mut world = World::new(setup).unwrap();
    world.run_until(30 * SECOND);
    let status = world.formation().unwrap();
    let logs = || {
        world
            .setup()
            .nodes
            .iter()
            .flat_map(|n| world.log_after(&n.name, 0).map(|l| format!("{} {}", n.name, l.text)))
    };
    assert!(status.done_at_us.is_some(), "{status:?}\n{}", logs().collect::<Vec<_>>().join("\n"));
    world
}

fn always(seed: u64) -> Setup {
    let mut setup = Setup::six_nodes(seed);
    for node in &mut setup.nodes {
        node.conf.push_str("appendfsync always\n");
    }
    setup
}

fn cluster_terminal(world: &mut World) -> u32 {
    world.terminal(Target::Cluster).unwrap()
}

/// The lines of CLUSTER NODES of one node.
fn nodes_of(world: &mut World, node: &str) -> Vec<String> {
    let terminal = world.terminal(Target::Node(node.into())).unwrap();
    say_one(world, terminal, "CLUSTER NODES").lines().map(str::to_string).collect()
}

fn line_about(world: &mut World, asked: &str, port: u16) -> String {
    let about = format!(":{port}@");
    nodes_of(world, asked).into_iter().find(|l| l.contains(&about)).unwrap_or_default()
}

/// When node `by` said something for the first time after an instant.
fn first_event(world: &World, by: &str, after_us: u64, want: impl Fn(&Event) -> bool) -> Option<u64> {
    let index = world.node_index(by);
    let mut found = world.tape_after(0).filter(|c| c.node == index && c.at_us >= after_us);
    found.find(|c| matches!(&c.what, TapeKind::Node { event } if want(event))).map(|c| c.at_us)
}

fn id_of(world: &mut World, node: &str) -> String {
    let terminal = world.terminal(Target::Node(node.into())).unwrap();
    say_one(world, terminal, "CLUSTER MYID").trim_matches('"').to_string()
}

#[test]
fn six_nodes_form_a_cluster() {
    let mut world = formed(Setup::six_nodes(1));
    let done = world.formation().unwrap().done_at_us.unwrap();
    assert!(done < 15 * SECOND, "formed after {done} us");
    for node in ["A1", "B1", "C1", "A2", "B2", "C2"] {
        let lines = nodes_of(&mut world, node);
        assert_eq!(lines.len(), 6, "{node}: {lines:#?}");
        assert_eq!(lines.iter().filter(|l| l.contains("slave")).count(), 3, "{node}: {lines:#?}");
        let terminal = world.terminal(Target::Node(node.into())).unwrap();
        let info = say_one(&mut world, terminal, "CLUSTER INFO");
        assert!(
            info.contains("cluster_state:ok") && info.contains("cluster_slots_ok:16384"),
            "{node}: {info}"
        );
    }
    let (a1, replica) = (id_of(&mut world, "A1"), line_about(&mut world, "C1", 7004));
    assert!(replica.contains(&format!("slave {a1}")), "A2 replicates A1: {replica}");
    assert!(line_about(&mut world, "B2", 7001).ends_with("connected 0-5460"));
}

#[test]
fn a_cluster_terminal_follows_redirections() {
    let mut world = formed(Setup::six_nodes(2));
    let terminal = cluster_terminal(&mut world);
    assert_eq!(
        say(&mut world, terminal, "SET foo 1"),
        ["-> Redirected to slot [12182] located at 10.0.0.3:7003", "OK"]
    );
    assert_eq!(say(&mut world, terminal, "SET foo 2"), ["OK"]);
    assert_eq!(world.terminal_prompt(terminal), "10.0.0.3:7003> ");
    for i in 0..50 {
        assert_eq!(say(&mut world, terminal, &format!("SET key:{i} {i}")).last().unwrap(), "OK");
    }
    for i in 0..50 {
        assert_eq!(*say(&mut world, terminal, &format!("GET key:{i}")).last().unwrap(), format!("\"{i}\""));
    }
    let one = world.terminal(Target::Node("A1".into())).unwrap();
    assert_eq!(say(&mut world, one, "GET foo"), ["(error) MOVED 12182 10.0.0.3:7003"]);
    world.run_for(2 * SECOND);
    // Every key is on its master and on the master's replica.
    let mut sizes = Vec::new();
    for node in ["A1", "B1", "C1", "A2", "B2", "C2"] {
        let terminal = world.terminal(Target::Node(node.into())).unwrap();
        sizes.push(say_one(&mut world, terminal, "DBSIZE"));
    }
    assert_eq!(sizes[..3], sizes[3..], "{sizes:?}");
}

#[test]
fn a_master_without_power_is_replaced_and_comes_back_as_a_replica() {
    let mut world = formed(always(3));
    let terminal = cluster_terminal(&mut world);
    for i in 0..60 {
        assert_eq!(say(&mut world, terminal, &format!("SET key:{i} {i}")).last().unwrap(), "OK");
    }
    world.run_for(2 * SECOND);
    let a1 = id_of(&mut world, "A1");
    let crash = world.now_us();
    act(&mut world, Fault::PowerLoss { node: "A1".into(), unsynced: Unsynced::Lost }.now());
    world.run_for(30 * SECOND);

    let opinion = |want| {
        let a1 = a1.clone();
        move |e: &Event| matches!(e, Event::Opinion { about, opinion } if *about == a1 && *opinion == want)
    };
    let suspected = first_event(&world, "B1", crash, opinion(Opinion::Suspected)).expect("B1 suspects A1");
    let failed = ["B1", "C1", "A2", "B2", "C2"]
        .iter()
        .filter_map(|n| first_event(&world, n, crash, opinion(Opinion::Failed)))
        .min();
    let failed = failed.expect("somebody agrees");
    let promoted =
        first_event(&world, "A2", crash, |e| matches!(e, Event::Promoted { .. })).expect("A2 is promoted");
    // cluster-node-timeout is 5 s; a PING that is on its way counts from when it was sent, at most half of it later. The
    // election waits 500 ms and up to 500 more (rank 0), then takes some round trips.
    let after = |at: u64| (at - crash) / 1000;
    assert!((4_900..8_100).contains(&after(suspected)), "PFAIL after {} ms", after(suspected));
    assert!(
        failed >= suspected.min(failed) && (4_900..9_500).contains(&after(failed)),
        "FAIL after {} ms",
        after(failed)
    );
    let election = (promoted - failed) / 1000;
    assert!((450..2_000).contains(&election), "promoted {election} ms after FAIL");

    // All keys are there, by any terminal.
    let terminal = cluster_terminal(&mut world);
    for i in 0..60 {
        let said = say(&mut world, terminal, &format!("GET key:{i}"));
        assert!(said.contains(&format!("\"{i}\"")), "{said:?}");
    }
    say(&mut world, terminal, "SET {key:1}new 1");
    act(&mut world, Action::Start { node: "A1".into() });
    world.run_for(20 * SECOND);
    let a2 = id_of(&mut world, "A2");
    let line = line_about(&mut world, "B1", 7001);
    assert!(line.contains(&format!("slave {a2}")), "A1 follows A2: {line}");
    let (one, two) = (
        world.terminal(Target::Node("A1".into())).unwrap(),
        world.terminal(Target::Node("A2".into())).unwrap(),
    );
    assert!(say_one(&mut world, one, "INFO replication").contains("master_link_status:up"));
    assert_eq!(say_one(&mut world, one, "DBSIZE"), say_one(&mut world, two, "DBSIZE"));
}

#[test]
fn a_cluster_without_power_comes_back_from_its_durable_files() {
    let setup = always(4);
    let mut world = World::new(setup.clone()).unwrap();
    let mut mirror = world.durable_images();
    world.record_durable_changes(true);
    world.run_until(30 * SECOND);
    let terminal = cluster_terminal(&mut world);
    let mut acknowledged = Vec::new();
    for i in 0..80 {
        world.type_line(terminal, &format!("SET key:{i} value:{i}")).unwrap();
    }
    // The tab is killed in the middle of writes.
    while acknowledged.len() < 55 {
        world.step().unwrap();
        let lines = world.take_terminal_output(terminal).into_iter().filter(|l| l.kind == TermKind::Reply);
        acknowledged.extend(lines.map(|l| l.at_us));
        if world.events().is_multiple_of(97) {
            world::apply_changes(&mut mirror, &world.take_durable_changes());
        }
    }
    world::apply_changes(&mut mirror, &world.take_durable_changes());
    assert!(mirror == world.durable_images());
    let wall = setup.wall_us + world.now_us() + 3_600 * SECOND;
    drop(world);

    let mut world = World::restore(setup, &mirror, wall).unwrap();
    world.run_until(20 * SECOND);
    assert!(world.formation().unwrap().done_at_us.is_some(), "{:?}", world.formation());
    assert_eq!(nodes_of(&mut world, "C2").len(), 6);
    let terminal = cluster_terminal(&mut world);
    for i in 0..acknowledged.len() {
        let said = say(&mut world, terminal, &format!("GET key:{i}"));
        assert!(said.contains(&format!("\"value:{i}\"")), "{said:?}");
    }
}

#[test]
fn a_partition_is_survived_by_the_majority_and_healed() {
    let mut world = formed(Setup::six_nodes(5));
    let groups = vec![vec!["A1".to_string()], ["B1", "C1", "A2", "B2", "C2"].map(String::from).to_vec()];
    act(&mut world, Fault::Partition { shape: Shape::Groups { groups } }.now());
    world.run_for(20 * SECOND);
    let alone = world.terminal(Target::Node("A1".into())).unwrap();
    let said = say_one(&mut world, alone, "SET {key:1}x 1");
    assert!(said.contains("CLUSTERDOWN") || said.contains("MOVED"), "{said}");
    assert!(line_about(&mut world, "B1", 7004).contains("master"), "A2 took over");
    act(&mut world, Action::Heal { scope: Scope::Network });
    world.run_for(30 * SECOND);
    assert!(line_about(&mut world, "B1", 7001).contains("slave"), "{}", line_about(&mut world, "B1", 7001));
    let info = {
        let t = world.terminal(Target::Node("A1".into())).unwrap();
        say_one(&mut world, t, "CLUSTER INFO")
    };
    assert!(info.contains("cluster_state:ok"), "{info}");
}

#[test]
fn a_stream_and_its_groups_outlive_their_master() {
    let mut world = formed(Setup::six_nodes(4));
    let terminal = cluster_terminal(&mut world);
    // Redirections are told once, and not of interest here.
    say(&mut world, terminal, "XLEN jobs");
    for i in 1..=3 {
        assert_eq!(say_one(&mut world, terminal, &format!("XADD jobs {i}-1 n {i}")), format!("\"{i}-1\""));
    }
    assert_eq!(say_one(&mut world, terminal, "XGROUP CREATE jobs workers 0"), "OK");
    say(&mut world, terminal, "XREADGROUP GROUP workers alice COUNT 2 STREAMS jobs >");
    say(&mut world, terminal, "XREADGROUP GROUP workers bob NOACK COUNT 1 STREAMS jobs >");
    assert_eq!(say_one(&mut world, terminal, "XACK jobs workers 1-1"), "(integer) 1");

    // One waits for what comes, and gets it without asking again.
    let waiting = world.terminal(Target::Cluster).unwrap();
    say(&mut world, waiting, "XLEN jobs");
    world.type_line(waiting, "XREAD BLOCK 0 STREAMS jobs $").unwrap();
    world.run_for(5 * SECOND);
    assert!(world.terminal_busy(waiting));
    assert_eq!(say_one(&mut world, terminal, "XADD jobs 4-1 n 4"), "\"4-1\"");
    world.run_for(SECOND);
    assert!(!world.terminal_busy(waiting));
    let lines = world.take_terminal_output(waiting).into_iter().filter(|l| l.kind != TermKind::Input);
    let lines: Vec<String> = lines.map(|l| l.text).take(5).collect();
    let head = ["1) 1) \"jobs\"", "   2) 1) 1) \"4-1\"", "         2) 1) \"n\"", "            2) \"4\""];
    assert!(lines.join("\n").starts_with(&head.join("\n")), "{lines:#?}");

    let questions =
        ["XINFO GROUPS jobs", "XPENDING jobs workers", "XRANGE jobs - +", "XINFO CONSUMERS jobs workers"];
    let said = |world: &mut World| questions.map(|q| say_one(world, terminal, q));
    let before = said(&mut world);
    let master = ["A1", "B1", "C1"]
        .into_iter()
        .find(|name| world.node(name).is_some_and(|node| node.status().keys > 0))
        .unwrap();
    act(&mut world, Fault::PowerLoss { node: master.into(), unsynced: Unsynced::Prefix }.now());
    world.run_for(30 * SECOND);
    say(&mut world, terminal, "XLEN jobs");
    say(&mut world, terminal, "XLEN jobs");
    let after = said(&mut world);
    assert_eq!(after[..3], before[..3]);
    assert!(after[3].contains("\"alice\"") && after[3].contains("\"bob\""), "{}", after[3]);
    let read = say_one(&mut world, terminal, "XREADGROUP GROUP workers alice STREAMS jobs >");
    assert!(read.contains("\"4-1\"") && !read.contains("\"3-1\""), "{read}");
}

/// Plays a scenario whose expectations are the test.
fn plays(text: &str) {
    let (_, outcome) = Scenario::parse(text).unwrap().run(20_000_000).unwrap();
    assert!(outcome.is_ok(), "{text}: {outcome:?}");
}

#[test]
fn a_cluster_terminal_goes_on_when_its_node_is_gone() {
    let mut world = formed(Setup::six_nodes(7));
    let terminal = cluster_terminal(&mut world);
    assert_eq!(say(&mut world, terminal, "SET color blue"), ["OK"], "A1 has its slot");
    world.run_for(SECOND);
    act(&mut world, Fault::PowerLoss { node: "A1".into(), unsynced: Unsynced::Prefix }.now());
    world.run_for(15 * SECOND);
    let lines = say(&mut world, terminal, "GET color");
    assert_eq!(lines[0], "-> No answer from 10.0.0.1:7001 after 1000 ms. Asking 10.0.0.2:7002");
    assert_eq!(lines[1], "-> Redirected to slot [4601] located at 10.0.0.4:7004");
    assert_eq!(lines[2], "\"blue\"");
    // The answer that an expectation looks at is the node's alone.
    assert_eq!(world.terminal_answer(terminal).unwrap().text, "\"blue\"");
    // A write is not sent twice: nobody knows whether the first one arrived.
    act(&mut world, Fault::Pause { node: "A2".into() }.now());
    let lines = say(&mut world, terminal, "INCR color");
    assert_eq!(lines[0], "No answer from 10.0.0.4:7004 after 1000 ms");
    assert!(
        lines[1].starts_with("It may have run the command all the same. The next command goes to "),
        "{lines:?}"
    );
}

#[test]
fn loopback_addresses_reach_the_node_that_is_typed_into() {
    plays(
        "vitrine 1\nseed 7\nexpect formed within 30s\nA1> redis-cli --cluster check 127.0.0.1:7001\n\
         expect reply like \"*All 16384 slots covered*\" within 10s\ncluster> --cluster call localhost:7002 PING\n\
         expect reply like \"*10.0.0.2:7002: PONG*\" within 10s\n",
    );
}

#[test]
fn a_cluster_with_a_password_is_formed() {
    let conf = "conf all add <<END\nrequirepass pw\nmasterauth pw\nEND\n";
    plays(&format!("vitrine 1\nseed 7\ncluster\n{conf}expect formed within 60s\n"));
    // Without the right one, the failed expectation says what stands in the way.
    let text = format!(
        "vitrine 1\nseed 7\ncluster\n{conf}at 10ms A1> AUTH pw\nA1> CONFIG SET requirepass other\nexpect formed within 20s\n"
    );
    let outcome = Scenario::parse(&text).unwrap().run(20_000_000).unwrap().1;
    assert!(format!("{:?}", outcome.failures).contains("NOAUTH"), "{outcome:?}");
}

#[test]
fn a_replica_that_forgot_its_role_is_made_one_again() {
    // Redis writes the new role to nodes.conf without an fsync.
    let mut world = World::new(Setup::six_nodes(1)).unwrap();
    let checking = |world: &World| world.formation().unwrap().phase == "waiting for the cluster to be ok";
    while !checking(&world) {
        world.step().unwrap();
    }
    act(&mut world, Fault::PowerLoss { node: "C2".into(), unsynced: Unsynced::Lost }.now());
    act(&mut world, Action::Start { node: "C2".into() });
    world.run_for(60 * SECOND);
    let status = world.formation().unwrap();
    assert!(status.done_at_us.is_some(), "{status:?}");
}

#[test]
fn a_save_takes_the_time_that_everybody_waits() {
    let mut world = alone("latency-monitor-threshold 1\nslowlog-log-slower-than 1000");
    let terminal = node_terminal(&mut world);
    let slow = Fault::DiskSlow { node: "A1".into(), factor: 100 };
    act(&mut world, slow.now());
    say(&mut world, terminal, "SET k v");
    let began_us = world.now_us();
    assert_eq!(say(&mut world, terminal, "SAVE")[0], "OK");
    let waited_us = world.now_us() - began_us;
    let stats = say_one(&mut world, terminal, "INFO commandstats");
    let usec = stats.split("cmdstat_save:calls=1,usec=").nth(1).unwrap().split(',').next().unwrap();
    let usec: u64 = usec.parse().unwrap();
    assert!(usec > 10_000 && usec <= waited_us && usec > waited_us / 2, "{usec} of {waited_us} us");
    assert!(say_one(&mut world, terminal, "SLOWLOG GET 1").contains("\"SAVE\""));
    assert!(say_one(&mut world, terminal, "LATENCY LATEST").contains("\"command\""));
    let hold = world.node("A1").unwrap().status().hold.unwrap();
    assert_eq!((hold.command, hold.took_us.is_some()), ("save", true));
}

#[test]
fn an_fsync_that_replies_wait_for_is_a_spike() {
    let mut world = alone("appendonly yes\nappendfsync always\nlatency-monitor-threshold 1");
    let terminal = node_terminal(&mut world);
    act(&mut world, Fault::DiskSlow { node: "A1".into(), factor: 100 }.now());
    say(&mut world, terminal, "SET k v");
    assert!(say_one(&mut world, terminal, "LATENCY LATEST").contains("aof-fsync-always"));
}

/// What a first lesson about failover has its students do, with what it expects of each step.
#[test]
fn a_lesson_about_failover_plays_to_its_end() {
    plays(
        r#"vitrine 1
seed 7
expect formed within 30s
cluster> SET color blue
expect ok
cluster> CLUSTER KEYSLOT color
expect reply "(integer) 4601"
crash A1
expect process A1 no-power
expect sees B1 A1 fail within 15s
expect role A2 master within 15s
cluster> GET color
expect reply "\"blue\"" within 10s
"#,
    );
}
