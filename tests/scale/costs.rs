//! The cost of blocking work, and the cost model of recordings.

use vitrine_core::cost::{CostModel, CpuCosts};
use vitrine_core::sim::{Scenario, Target, TermKind, World};

/// The number of elements in each collection, and of keys in a dataset.
const LEN: u64 = 4000;

fn scenario(lines: &str) -> Scenario {
    Scenario::parse(&format!("vitrine 1\n{lines}")).unwrap_or_else(|why| panic!("{why}"))
}

#[track_caller]
fn play(scenario: &Scenario) -> World {
    let (world, outcome) = scenario.run(20_000_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:#?}");
    world
}

/// One server with a terminal.
#[derive(Clone)]
struct Server(World, u32);

impl Server {
    fn new(header: &str) -> Server {
        let conf = r#"conf M "port 6379\nsave \"\"\nenable-debug-command yes""#;
        let mut world = play(&scenario(&format!("nodes M N\n{conf}\n{header}\nrun for 1s")));
        let terminal = world.terminal(Target::Node("M".into())).unwrap();
        Server(world, terminal)
    }

    fn say(&mut self, line: &str) -> String {
        self.0.type_line(self.1, line).unwrap();
        while self.0.terminal_busy(self.1) {
            self.0.step().unwrap();
        }
        let output = self.0.take_terminal_output(self.1).into_iter();
        let text: String = output.filter(|it| it.kind != TermKind::Input).map(|it| it.text + "\n").collect();
        assert!(!text.starts_with("(error)"), "{line}: {text}");
        text
    }

    /// Runs a command `count` times, with `i` counting from 1.
    fn repeat(&mut self, count: u64, arguments: &str) {
        self.say(&format!("EVAL \"for i = 1, {count} do redis.call({arguments}) end\" 0"));
    }

    /// Returns the nanoseconds that INFO reports for a command. It runs in a copy of the simulation.
    fn time(&self, line: &str) -> u64 {
        let mut copy = self.clone();
        copy.say("CONFIG RESETSTAT");
        copy.say(line);
        let name = format!("cmdstat_{}:", line.split(' ').next().unwrap().to_lowercase());
        let stats = copy.say("INFO commandstats");
        let after = stats.split_once(&name).and_then(|(_, rest)| rest.split_once("usec=")).unwrap().1;
        after.split(',').next().unwrap().parse::<u64>().unwrap() * 1000
    }

    /// Compares commands with the nanoseconds per element that redis-server 7.0.15 took, and returns those that differ by more than a factor of 2.
    fn misses(&self, elements: u64, measured: &[(&str, f64)]) -> Vec<String> {
        let miss = |&(line, real): &(&str, f64)| {
            let ns = self.time(line) as f64 / elements as f64;
            (!(0.5..=2.0).contains(&(ns / real))).then(|| format!("{line}: {ns:.1} ns, not {real}"))
        };
        measured.iter().filter_map(miss).collect()
    }
}

/// The command that adds an element to the key `K`, and commands on two such collections with their measured costs.
const COLLECTIONS: &[(&str, &[(&str, f64)])] = &[
    (
        "'SADD', 'K', 'member:' .. i",
        &[
            ("SMEMBERS a", 496.0),
            ("SSCAN a 0 COUNT 1000000 MATCH no*", 1140.0),
            ("SRANDMEMBER a 1333", 1569.0),
            ("SPOP a 1333", 1307.0),
            ("SINTERCARD 2 a b", 936.0),
            ("SINTERSTORE d a b", 1377.0),
            ("SUNIONSTORE d a b", 1697.0),
            ("SDIFFSTORE d a b", 860.0),
            ("SUNION a b", 1940.0),
            ("SORT a ALPHA LIMIT 0 1", 1986.0),
            ("COPY a c", 732.0),
            ("DUMP a", 487.0),
            ("DEL a", 416.0),
            ("SET a x", 416.0),
            ("FLUSHDB SYNC", 2.0 * 577.0),
        ],
    ),
    (
        "'HSET', 'K', 'field:' .. i, 'value:' .. i",
        &[
            ("HGETALL a", 633.0),
            ("HKEYS a", 436.0),
            ("HRANDFIELD a 1333", 1110.0),
            ("COPY a c", 606.0),
            ("DUMP a", 573.0),
            ("DEL a", 483.0),
        ],
    ),
    (
        "'ZADD', 'K', i * 7919 % 4001, 'member:' .. i",
        &[
            ("ZRANGE a 0 -1", 560.0),
            ("ZRANGE a 0 -1 WITHSCORES", 1823.0),
            ("ZRANGEBYSCORE a -inf +inf LIMIT 3999 1", 154.0),
            ("ZRANGESTORE d a 0 -1", 2534.0),
            ("ZUNIONSTORE d 2 a b", 4429.0),
            ("ZINTERSTORE d 2 a b", 2478.0),
            ("ZDIFFSTORE d 2 a b", 700.0),
            ("ZINTERCARD 2 a b", 822.0),
            ("ZREMRANGEBYRANK a 0 1999", 423.0),
            ("ZPOPMIN a 2000", 1271.0),
            ("COPY a c", 981.0),
            ("DUMP a", 493.0),
            ("DEL a", 611.0),
            ("FLUSHALL SYNC", 2.0 * 1160.0),
        ],
    ),
    (
        "'RPUSH', 'K', 1000000000 + i",
        &[
            ("LRANGE a 0 -1", 195.0),
            ("LPOS a nope", 45.0),
            ("LINSERT a BEFORE nope x", 45.0),
            ("LREM a 0 nope", 111.0),
            ("LPOP a 2000", 68.0),
            ("SORT a STORE d", 579.0),
            ("SORT a ALPHA STORE d", 2240.0),
        ],
    ),
    ("'RPUSH', 'K', 'same'", &[("LREM a 0 same", 353.0)]),
    ("'XADD', 'K', '*', 'field', 'value:' .. i", &[("XRANGE a - +", 864.0)]),
];

fn with_collections(header: &str, add: &str) -> Server {
    let mut server = Server::new(header);
    server.repeat(LEN, &add.replace("'K'", "'a'"));
    server.say("COPY a b");
    server
}

#[test]
fn commands_on_collections_cost_what_was_measured() {
    let misses =
        COLLECTIONS.iter().flat_map(|(add, measured)| with_collections("", add).misses(LEN, measured));
    assert_eq!(misses.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn commands_on_all_keys_cost_what_was_measured() {
    let mut server = Server::new("");
    server.say(&format!("DEBUG POPULATE {LEN}"));
    let measured = [
        ("KEYS nomatch*", 320.0),
        ("KEYS *", 759.0),
        ("SCAN 0 COUNT 2000000 MATCH nomatch*", 979.0),
        ("FLUSHALL SYNC", 859.0),
        ("DEBUG DIGEST", 9314.0),
    ];
    assert_eq!(server.misses(LEN, &measured), [""; 0]);
}

#[test]
fn commands_on_long_strings_cost_what_was_measured() {
    let mut server = Server::new("");
    server.say("SETBIT a 33554431 1");
    server.say("COPY a b");
    let measured = [
        ("BITCOUNT a", 0.47),
        ("BITPOS a 1", 0.29),
        ("BITOP AND d a b", 1.52),
        ("BITOP NOT d a", 1.32),
        ("SETBIT z 33554431 1", 1.11),
        ("SETRANGE y 4194304 x", 1.40),
        ("COPY a c", 1.28),
        ("DEL a", 0.10),
    ];
    assert_eq!(server.misses(4 << 20, &measured), [""; 0]);
    server.say("SETRANGE x 599 x");
    assert_eq!(server.misses(600 * 600, &[("LCS x x LEN", 8.1)]), [""; 0]);
}

#[test]
fn lazy_freeing_and_short_searches_are_cheap() {
    let mut sets = with_collections("", COLLECTIONS[0].0);
    sets.say("SADD few member:1");
    sets.say("CONFIG SET lazyfree-lazy-server-del yes");
    for line in
        ["UNLINK a", "SET a x", "FLUSHALL ASYNC", "SINTER a few", "SDIFF few a", "SINTERCARD 2 a b LIMIT 5"]
    {
        assert!(sets.time(line) < 20_000, "{line}");
    }
    let lists = with_collections("", COLLECTIONS[3].0);
    for line in ["LREM a 1 1000000002", "LREM a -1 1000003999", "LPOS a 1000000002", "LTRIM a 0 1", "DEL a"] {
        assert!(lists.time(line) < 20_000, "{line}");
    }
}

#[test]
fn many_medium_values_add_up() {
    let mut server = Server::new("");
    server.repeat(LEN, "'SADD', 'k' .. i % 8, 'member:' .. i");
    assert_eq!(server.misses(LEN, &[("DEL k0 k1 k2 k3 k4 k5 k6 k7", 416.0)]), [""; 0]);
}

#[test]
fn expiry_and_eviction_of_a_large_value_block_unless_they_are_lazy() {
    for (event, lazy, trigger) in [
        ("expire-del", "lazyfree-lazy-expire", "PEXPIRE a 1"),
        ("eviction-del", "lazyfree-lazy-eviction", "CONFIG SET maxmemory-policy allkeys-random maxmemory 1"),
    ] {
        let server = with_collections("", COLLECTIONS[0].0);
        for is_lazy in ["no", "yes"] {
            let mut server = server.clone();
            server.say(&format!("CONFIG SET latency-monitor-threshold 1 {lazy} {is_lazy}"));
            server.say(trigger);
            server.0.run_for(500_000);
            assert_eq!(server.say("EXISTS a"), "(integer) 0\n");
            assert_eq!(server.say("LATENCY LATEST").contains(event), is_lazy == "no", "{event}");
        }
    }
}

#[test]
fn saving_and_loading_collections_cost_by_elements() {
    let mut server = Server::new("file M dump.rdb keys \"50 set items 2000 value 14B\"\ndisk bandwidth 0");
    let reload = 577.0 + 322.0;
    assert_eq!(server.misses(100_000, &[("SAVE", 722.0)]), [""; 0]);
    let start_us = server.0.now_us();
    server.say("DEBUG RELOAD NOSAVE");
    let ns = (server.0.now_us() - start_us) as f64 / 100.0;
    assert!((reload / 2.0..reload * 2.0).contains(&ns), "{ns}");
}

#[test]
fn a_cost_that_the_user_sets_applies_at_every_size() {
    let mut server = Server::new("cpu scanned-key 10us");
    server.say("DEBUG POPULATE 100");
    assert_eq!(server.time("KEYS nomatch*") / 100_000, 10);
    assert_eq!(server.0.setup().cpu.model(), CostModel::default());
}

/// A run with large work of every kind, as the last engine before model 2 recorded it.
const OLD_RECORDING: &str = include_str!("../corpus/costs/cost-model-1.vitrine");

#[test]
fn a_recording_from_before_model_2_keeps_its_hash() {
    let old = Scenario::parse(OLD_RECORDING).unwrap();
    let hash = play(&old).hash();
    assert!(old.to_text().contains("\nmodel 1\n"));
    assert_eq!(Scenario::from_link(&old.to_link().unwrap()).unwrap().scenario.setup, old.setup);
    let mut new = old;
    new.setup.cpu.set_model(CostModel::Calibrated);
    assert_ne!(new.run(20_000_000).unwrap().0.hash(), hash);
}

#[test]
fn small_runs_are_identical_in_both_models() {
    let mut released = Scenario::parse(include_str!("../stored/d44620d/clusters/hosts/run.vitrine")).unwrap();
    assert_eq!(released.setup.cpu.model(), CostModel::Original);
    released.setup.cpu.set_model(CostModel::Calibrated);
    play(&released);
}

#[test]
fn only_recordings_without_the_line_have_model_1() {
    for (lines, number) in [
        ("nodes M\nat 1s M> PING", 5),
        ("cost-model 1", 1),
        ("engine 0123456789abcdef", 1),
        ("nodes M\nat 1s event 20 kill M", 1),
        ("run until 1s event 20", 1),
        ("expect hash 0123456789abcdef", 1),
        ("nodes M\nsize M 1GB keys 1M\nexpect hash 0123456789abcdef", 2),
        ("cpu freed 1us\ncost-model 2\nexpect hash 0123456789abcdef", 2),
        ("cpu freed 650ns\ncpu saved-byte 14ns\nexpect hash 0123456789abcdef", 1),
    ] {
        let read = scenario(lines);
        assert_eq!(read.setup.cpu.model().number(), number, "{lines}");
        assert_eq!(Scenario::parse(&read.to_text()).unwrap(), read, "{lines}");
    }
    let old = scenario("cpu freed 650ns\nexpect hash 0123456789abcdef").setup.cpu;
    assert_eq!(old, CpuCosts { freed_ns: 650, ..CostModel::Original.costs() });
    let unknown = Scenario::parse("vitrine 1\nmodel 6").unwrap_err().to_string();
    assert!(unknown.contains("there is no model 6"), "{unknown}");
}

#[test]
fn a_new_recording_names_its_model_and_replays() {
    let mut server = with_collections("", COLLECTIONS[0].0);
    server.say("DEL a");
    let recording = Scenario::of(&server.0).unwrap();
    assert!(recording.to_text().contains("\nmodel 5\n"));
    play(&Scenario::from_link(&recording.to_link().unwrap()).unwrap().scenario);
}

#[test]
fn flushing_collections_is_in_the_slow_log() {
    play(&Scenario::parse(include_str!("../corpus/costs/flush-of-collections.vitrine")).unwrap());
}
