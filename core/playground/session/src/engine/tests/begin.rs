//! Opening worlds from text, links and files; and the ledger, charts and workloads as the page sees them.

use super::*;
use crate::engine::testing::{started, until_started};
use vitrine_core::sim::language::Format;
use vitrine_core::sim::model::Deployment;
use vitrine_protocol::model::{LaneState, LinkState};
use vitrine_protocol::questions::charts::{Charts, Lines, Quantity};
use vitrine_protocol::questions::ledger::{Class, Counts, Ledger, Reason, Warning, Write, Writes};
use vitrine_protocol::questions::workload::{State, Workloads};

const MASTER_AND_REPLICA: &str = "vitrine 1\nseed 9\nnodes redismaster redisslave1\n\
    conf redismaster <<END\nport 6379\nappendonly yes\nrequirepass abc123\nmasterauth abc123\nEND\n\
    conf redisslave1 <<END\nport 6379\nappendonly yes\nrequirepass abc123\nreplicaof 10.0.0.1 6379\nmasterauth abc123\nEND\n";

/// Runs an opened world to the end of its scenario, one slice of wall time after another.
fn played(engine: &mut Engine) {
    engine.handle(ToEngine::SetPlaying { id: 0, playing: true });
    let clock = std::cell::Cell::new(0.0);
    for _ in 0..200_000 {
        if !engine.has_script() {
            return;
        }
        clock.set(clock.get() + 7.0);
        engine.advance(&|| clock.get(), 0.0);
    }
    panic!("the scenario goes on at {} us", engine.now_us());
}

fn answer(engine: &mut Engine, message: impl FnOnce(u32) -> ToEngine) -> Result<Answer, String> {
    const ID: u32 = 77;
    engine.take_out();
    engine.handle(message(ID));
    let found = engine.take_out().into_iter().find_map(|message| match message {
        FromWorker::Answer { id: ID, result } => Some(result),
        _ => None,
    });
    found.expect("an answer")
}

fn line(engine: &mut Engine, line: &str) {
    let done = answer(engine, |id| ToEngine::Line { id, line: line.into() });
    done.unwrap_or_else(|why| panic!("{line}: {why}"));
}

fn ledger(engine: &mut Engine) -> Counts {
    told(engine, Ledger).unwrap()
}

fn list(engine: &mut Engine, class: Class) -> Vec<Write> {
    told(engine, Writes(class)).unwrap()
}

fn shared(engine: &mut Engine, link: bool) -> Result<String, String> {
    match answer(engine, |id| ToEngine::Share { id, link, generated: false, format: Format::default() })? {
        Answer::Text(text) => Ok(text),
        other => panic!("{other:?}"),
    }
}

fn shown(engine: &mut Engine) -> String {
    engine.release(u64::MAX);
    let entries = engine.take_out().into_iter().filter_map(|message| match message {
        FromWorker::Terminal { entries, .. } => Some(entries),
        _ => None,
    });
    entries.flatten().map(|entry| entry.prompt + &entry.text + "\n").collect()
}

#[test]
fn an_opened_world_waits_and_then_runs_as_the_scenario_does_anywhere() {
    let text = "vitrine 1\ntitle \"A master fails\"\nseed 7\nexpect formed within 30s\ncluster> SET color blue\nexpect ok\n\
                after 2s crash A1\nexpect role A2 master within 15s\nrun for 2s\nexpect keys A1 5\n";
    let mut engine = Engine::open_paused(text).unwrap();
    assert_eq!(engine.boot().opened, "From a scenario: A master fails, seed 0x00000007, 2\u{a0}actions.");
    for _ in 0..10 {
        assert!(!engine.advance(&|| 0.0, 1.0));
    }
    assert_eq!((engine.world().events(), engine.now_us()), (0, 0), "nothing happens before Play");
    assert!(engine.starting() && matches!(engine.phase(), Phase::Starting { .. }));
    played(&mut engine);
    let (world, outcome) = Scenario::parse(text).unwrap().run(u64::MAX).unwrap();
    let said = super::shown(&mut engine, 0);
    assert!(said.contains(":crash A1"), "{said}");
    assert!(said.contains("`expect keys A1 5` failed: "), "{said}");
    assert!(
        said.contains(&format!("{} passed, 1 failed on Redis 7.0.", expectations_of(outcome.held))),
        "{said}"
    );
    // The page's clock may have advanced a little after the last command.
    let to = engine.now_us() + 10_000;
    run_until(&mut engine, "a little later", |engine| engine.now_us() >= to);
    let mut again = world.clone();
    again.run_until(engine.now_us());
    assert_eq!(engine.world().hash(), again.hash());
}

fn expectations_of(n: usize) -> String {
    vitrine_protocol::shared::words::count(n, "expectation", "expectations")
}

#[test]
fn a_shared_run_is_the_same_to_the_last_byte_wherever_it_is_opened() {
    let mut engine = formed(5);
    engine.handle(ToEngine::Type { tab: 0, line: "SET color blue".into() });
    run_until(&mut engine, "it is answered", |engine| acknowledged(engine) == 1);
    line(&mut engine, "crash A1 for 5s");
    let to = engine.now_us() + 12_000_000;
    run_until(&mut engine, "twelve seconds later", |engine| engine.now_us() >= to);
    let link = shared(&mut engine, true).unwrap();
    let hash = engine.world().hash();
    for given in [format!("https://example.org/vitrine/{link}"), link, shared(&mut engine, false).unwrap()] {
        let mut other = Engine::open_paused(&given).unwrap();
        assert!(other.boot().opened.contains("seed 0x00000005, "), "{}", other.boot().opened);
        played(&mut other);
        assert_eq!(other.world().hash(), hash);
        assert!(!other.pace.playing, "the end is there to be looked at");
        assert!(other.head().contains("seed 5") && !other.head().contains("crash"), "{}", other.head());
        let said = shown(&mut other);
        assert!(said.contains("The scenario is over. 1\u{a0}expectation passed on Redis 7.0."), "{said}");
        assert!(
            said.contains("SET color blue") && said.contains("OK\n"),
            "it is typed again, and answered: {said}"
        );
    }
}

#[test]
fn open_and_share_errors_have_a_message() {
    let refused = |text: &str| Engine::open_paused(text).err().expect(text).to_string();
    assert!(refused("#s=AQ").contains("is incomplete or was changed"), "{}", refused("#s=AQ"));
    assert!(refused("#s=\u{1f600}").contains("this is not a valid link"), "{}", refused("#s=\u{1f600}"));
    assert!(refused(&format!("#s={}", "A".repeat(70_000))).contains("too many for a link"));
    assert!(refused("").contains("vitrine 2"));
    assert!(refused("vitrine 1\nkill A9\n").contains("line 2, column 6: there is no node `A9`"));
    let other = "vitrine 1\nengine 0123456789abcdef\nseed 1\n";
    assert!(Engine::open_paused(other).unwrap().boot().opened.contains("Another version of the engine"));

    let engine = formed(6);
    let images = engine.world().durable_images();
    let mut again =
        Engine::restore_as(Deployment::six_nodes(6), 1, &images, engine.wall_us(), engine.now_us()).unwrap();
    assert!(shared(&mut again, true).is_ok(), "small files fit into a link");
    let mut rng = vitrine_core::rng::Rng::new(1);
    let noise: Vec<u8> = (0..10_000).flat_map(|_| rng.next_u64().to_le_bytes()).collect();
    again
        .act_all(vec![vitrine_core::sim::model::Op::Upload {
            node: "A1".into(),
            path: "noise".into(),
            body: noise.into(),
        }])
        .unwrap();
    assert!(shared(&mut again, true).unwrap_err().contains("for a link"));
}

#[test]
fn a_node_keeps_its_new_address_after_a_reload() {
    let mut engine = Engine::open("vitrine 1\nkill B1\nreaddress B1 10.244.0.7\nstart B1\n").unwrap();
    run_until(&mut engine, "B1 has moved", |engine| {
        engine.world().node_of_address("10.244.0.7", 7002) == Some(1)
    });
    let setup = crate::engine::begin::deployment_of(&engine.head(), engine.seed()).unwrap();
    assert_eq!((setup.nodes[1].ip.as_str(), &setup), ("10.244.0.7", &engine.world().deployment_now()));
}

#[test]
fn a_master_and_a_replica_with_a_password_are_up_and_come_back_after_a_reload() {
    let mut engine = Engine::open(MASTER_AND_REPLICA).unwrap();
    started(&mut engine);
    let linked = |engine: &mut Engine| {
        let nodes = engine.state().cluster.nodes;
        let replica = &nodes[1];
        nodes[0].master
            && !replica.master
            && replica.replica_of == Some(0)
            && replica.link == LinkState::Online
    };
    run_until(&mut engine, "the replica follows", linked);
    line(&mut engine, "redismaster> AUTH abc123");
    line(&mut engine, "redismaster> SET color blue");
    run_until(&mut engine, "the write is safe", |engine| ledger(engine).safe == 1);

    let images = engine.world().durable_images();
    let setup = crate::engine::begin::deployment_of(&engine.head(), engine.seed()).unwrap();
    let wall_us = engine.wall_us();
    let cut_us = engine.now_us();
    let mut again = Engine::restore_as(setup, 1, &images, wall_us, cut_us).unwrap();
    assert_eq!(again.head(), engine.head(), "a reload of the reload knows it too");
    started(&mut again);
    run_until(&mut again, "the replica follows again", linked);
    assert_eq!(again.state().cluster.nodes.iter().map(|n| n.keys).collect::<Vec<_>>(), [1, 1]);
    // Clusters stored before new ones got their own save points have no setup text.
    assert_eq!(Engine::restore_as(Deployment::six_nodes(1), 1, &Images::new(), 0, 0).unwrap().head(), "");
}

#[test]
fn a_version_in_a_stored_file_moves_to_the_header_and_follows_later_changes() {
    use vitrine_core::sim::{setup::CONF_PATH, world::apply_changes};
    let conf = b"port 7001\n# vitrine-version: redis-7.2\n".to_vec();
    let mut images = Images::from([("A1".to_owned(), [(CONF_PATH.to_owned(), conf)].into())]);
    let mut head = "vitrine 1\nnodes A1\n".to_owned();

    for (stored, next) in [("redis-7.2", "valkey-9"), ("valkey-9", "redis-7.0"), ("redis-7.0", "redis-8")] {
        let deployment = crate::engine::begin::deployment_of(&head, 1).unwrap();
        let mut engine = Engine::restore_as(deployment, 1, &images, 1 << 50, 0).unwrap();
        assert_eq!(engine.world().version_of("A1").unwrap().name(), stored);
        assert!(engine.head().contains(&format!("version {stored}")));
        apply_changes(&mut images, &engine.take_changes());

        let install =
            vitrine_core::sim::model::Op::Install { node: "A1".into(), version: next.parse().unwrap() };
        engine.time.apply(install).unwrap();
        assert!(engine.has_changes());
        head = engine.head();
    }
    assert_eq!(images["A1"][CONF_PATH], b"port 7001\n");
}

/// Outside a cluster no node reports its role, so the lanes derive it from the link and the current state.
#[test]
fn a_replica_without_a_cluster_has_a_replicas_lane() {
    let mut engine = Engine::open(MASTER_AND_REPLICA).unwrap();
    started(&mut engine);
    let (mut states, mut wall_ms) = (vec![None; 2], 0.0);
    let mut until = |engine: &mut Engine, wanted: [LaneState; 2]| {
        for _ in 0..2000 {
            wall_ms += 7.0;
            engine.advance(&|| wall_ms, 1.0);
            for item in engine.frame().map_or_else(Vec::new, |frame| frame.tape) {
                if let TapeItem::Lane { node, state, .. } = item {
                    states[usize::from(node)] = Some(state);
                }
            }
            if states == wanted.map(Some) {
                return;
            }
        }
        panic!("{states:?}");
    };
    engine.handle(ToEngine::SetPlaying { id: 0, playing: true });
    until(&mut engine, [LaneState::Master, LaneState::Replica]);
    line(&mut engine, "redisslave1> AUTH abc123");
    line(&mut engine, "redisslave1> REPLICAOF NO ONE");
    until(&mut engine, [LaneState::Master, LaneState::Master]);
}

#[test]
fn a_node_that_is_refused_says_why_where_it_was_started() {
    let mut engine = formed(3);
    line(&mut engine, "kill A1");
    line(&mut engine, "write-conf A1 \"port 7001\\nappendfsync sometimes\\n\"");
    let why = answer(&mut engine, |id| ToEngine::Line { id, line: "start A1".into() }).unwrap_err();
    assert!(why.starts_with("A1 refused to start: ") && why.contains("appendfsync"), "{why}");
    line(&mut engine, "write-conf A1 \"port 7001\\ncluster-enabled yes\\n\"");
    line(&mut engine, "start A1");
}

#[test]
fn a_partitioned_master_loses_writes_and_the_list_names_the_cause() {
    let mut engine = formed(11);
    assert_eq!(ledger(&mut engine).ribbon, []);
    // A client that knows only A1 stays with it in the partition.
    line(&mut engine, "workload app seeds A1 clients 4 rate 50 reads 0% keys 100");
    line(&mut engine, "partition A1 app | B1 C1 A2 B2 C2");
    let to = engine.now_us() + 3_000_000;
    run_until(&mut engine, "some writes", |engine| engine.now_us() >= to);
    let before = ledger(&mut engine);
    assert!(before.at_risk > 0 && before.lost == 0, "{before:?}");
    assert_eq!(before.ribbon.last(), Some(&Class::AtRisk));
    let only_a1 = |warning: &Warning| matches!(warning, Warning::AtRisk(_, _, holders) if *holders == ["A1"]);
    assert!(before.warning.as_ref().is_some_and(only_a1), "{before:?}");
    let writes = list(&mut engine, Class::AtRisk);
    assert!(!writes.is_empty());
    for write in &writes {
        assert!(write.held.iter().all(|held| held.node == "A1"), "only A1 has them: {write:?}");
        assert_eq!((write.node.as_str(), write.client.as_str()), ("A1", "app"));
    }
    run_until(&mut engine, "A2 is elected", |engine| engine.state().cluster.nodes[3].master);
    line(&mut engine, "heal");
    run_until(&mut engine, "writes are lost", |engine| ledger(engine).lost > 0);
    let summary = engine.world().ledger_summary().unwrap();
    let after = ledger(&mut engine);
    assert_eq!((after.safe, after.at_risk, after.lost), (summary.safe, summary.at_risk, summary.lost));
    let texts: Vec<&String> = summary.losses.iter().map(|loss| &loss.cause.text).collect();
    assert!(matches!(&after.warning, Some(Warning::Lost(_, why)) if texts.contains(&why)), "{after:?}");
    let writes = list(&mut engine, Class::Lost);
    let told_of = |write: &Write| matches!(&write.why, Some(Reason::Lost(why)) if texts.contains(&why));
    assert!(writes.iter().all(|write| told_of(write) && write.held.is_empty()), "{writes:?}");
    assert_eq!(writes.len() as u64, summary.lost.min(100));
    assert!(after.ribbon.contains(&Class::Lost), "{after:?}");
}

#[test]
fn a_workload_has_its_row_and_its_lines_in_the_charts() {
    let mut engine = formed(12);
    line(&mut engine, "workload app rate 200 reads 50% keys 100");
    let to = engine.now_us() + 5_000_000;
    run_until(&mut engine, "five seconds", |engine| engine.now_us() >= to);
    let workloads = told(&mut engine, Workloads).unwrap();
    assert_eq!((workloads.len(), workloads[0].name.as_str(), workloads[0].state), (1, "app", State::Running));
    assert_eq!(workloads[0].line, "workload app rate 200 keys 100");
    let found = told(&mut engine, Charts { whole: true }).unwrap();
    let of = |what: Quantity, name: &str| {
        let line = found.lines.iter().find(|line| line.what == what && line.name == name);
        &line.unwrap_or_else(|| panic!("{what:?} {name}")).values
    };
    let last = |what: Quantity, name: &str| *of(what, name).last().unwrap();
    let done = last(Quantity::Operations, "acknowledged");
    assert!((100.0..300.0).contains(&done), "{done}");
    let latency = |name: &str| last(Quantity::Latency, name);
    assert!(latency("p99.9") >= latency("p50") && latency("p50") > 0.0);
    assert!(last(Quantity::Memory, "A1") > 800_000.0 && last(Quantity::Offset, "A1") > 0.0);
    assert_eq!(last(Quantity::Lag, "A1"), 0.0);
    assert!(found.lines.iter().all(|line| line.values.len() == found.at_s.len()));
    // After a jump back, the charts have no points from the future.
    let back = engine.now_us() / 1_000_000 - 3;
    line(&mut engine, &format!("goto {back}s"));
    let Lines { at_s, .. } = told(&mut engine, Charts { whole: true }).unwrap();
    assert!(at_s.last().is_some_and(|&at| at <= back), "{at_s:?}");
}

#[test]
fn a_world_whose_only_node_is_refused_has_started() {
    let text = "vitrine 1\nseed 1\nnodes A1\nconf A1 <<END\nport nowhere\nEND\n";
    let mut engine = Engine::open(text).unwrap();
    until_started(&mut engine);
    assert_eq!(engine.state().cluster.nodes[0].process, vitrine_protocol::model::Process::Stopped);
}

#[test]
fn what_the_first_release_stored_opens_as_a_file() {
    let mut engine = Engine::open_backup(include_str!(
        "../../../../../../tests/stored/ca545ae/clusters/hosts/indexeddb.json"
    ))
    .unwrap();
    assert_eq!(engine.boot().opened, "From a saved cluster of 6\u{a0}nodes.");
    until_started(&mut engine);
    let keys: u64 = engine.state().cluster.nodes.iter().filter(|n| n.master).map(|n| n.keys).sum();
    assert_eq!(keys, 309);
    let all = [
        ("GET color", "\"blue\""),
        ("LRANGE list 0 -1", "1) \"a\"\n2) \"b\"\n3) \"c\""),
        ("HGET user:1 city", "\"Paris\""),
        ("SCARD tags", "(integer) 3"),
        ("ZSCORE rank two", "\"2\""),
        ("XLEN events", "(integer) 1"),
        ("GETBIT bits 7", "(integer) 1"),
        ("STRLEN big", "(integer) 20000"),
        ("GET key:0", "\"value:0\""),
        ("GET key:299", "\"value:299\""),
    ];
    for (line, reply) in all {
        type_into(&mut engine, 0, line);
        pass(&mut engine, 100_000);
        let said = super::shown(&mut engine, 0);
        assert!(said.trim_end().ends_with(reply), "{line}: {said}");
    }
    type_into(&mut engine, 0, "TTL session:{42}");
    pass(&mut engine, 100_000);
    let said = super::shown(&mut engine, 0);
    let ttl_s = said.trim_end().rsplit(' ').next().and_then(|number| number.parse::<u64>().ok());
    assert!(ttl_s > Some(90_000), "{said}");
}

#[test]
fn a_spare_node_does_not_block_readiness() {
    let text = "vitrine 1\nseed 7\nnodes A1 B1 C1 D1\nconf all add <<END\ncluster-enabled yes\nappendonly yes\nEND\n\
                shard A1\nshard B1\nshard C1\n";
    let mut engine = Engine::open(text).unwrap();
    until_started(&mut engine);
    let cluster = engine.state().cluster;
    assert!(cluster.ok && engine.now_us() < 30_000_000, "after {} us", engine.now_us());
    assert!(!cluster.nodes[3].cluster_ok, "D1 is alone");
}

#[test]
fn a_hash_mismatch_from_another_version_is_not_a_failure() {
    for (head, fails) in [("", true), ("engine 0123456789abcdef\n", false)] {
        let text = format!("vitrine 1\n{head}nodes A1\nrun for 1s\nexpect hash 0123456789abcdef\n");
        let mut engine = Engine::open_paused(&text).unwrap();
        engine.handle(ToEngine::RunUntil { id: 0, until_us: 2_000_000, relative: false });
        while engine.advance(&|| 0.0, 1.0) {}
        let said = shown(&mut engine);
        assert_eq!(
            (said.contains("failed"), said.contains("its hash cannot tell")),
            (fails, !fails),
            "{said}"
        );
    }
}

#[test]
fn print_shows_its_value_in_the_terminal() {
    let mut engine =
        Engine::open_paused("vitrine 1\nnodes A1\nafter 1s A1> SET k v\nprint reply\nprint keys A1").unwrap();
    played(&mut engine);
    engine.release(u64::MAX);
    let shown = format!("{:?}", engine.take_out());
    assert!(
        shown.contains("reply = OK") && shown.contains("keys A1 = 1") && !shown.contains("reply like"),
        "{shown}"
    );
    assert_eq!(engine.line(CLUSTER_TAB, ":print value k on a1").unwrap(), "v");
}

#[test]
fn a_stored_node_that_refused_its_own_aof_starts_again() {
    use crate::engine::testing::{holds, pass};
    use crate::storage::records::{Meta, Stored};
    let text = "vitrine 1\nmodel 2\nnodes A1 B1\nconf all add \"appendonly yes\"\nafter 1s A1> HSET cart f v\n\
        A1> HPEXPIRE cart 99999999 FIELDS 1 f\nafter 2s restart B1 as redis-7.2\nafter 2s restart A1\nrun for 40s";
    let mut engine = Engine::open_paused(text).unwrap();
    played(&mut engine);
    holds(&mut engine, "process A1 ended");
    let meta = Meta { seed: "1".into(), wall_us: "0".into(), setup: engine.head(), ..Meta::default() };
    let stored = Stored { meta, images: engine.world().durable_images(), ..Stored::default() };
    let mut engine = Engine::of_stored(&stored).unwrap();
    pass(&mut engine, 2_000_000);
    holds(&mut engine, "version B1 redis-7.2");
    holds(&mut engine, "key cart exists on A1");
}
