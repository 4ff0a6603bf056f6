//! The fault search finds bugs in applications, passes their fixes, and never passes without testing.

use redis::{Commands, RedisResult};
use std::error::Error;
use std::time::Duration;
use vitrine_core::sim::Scenario;
use vitrine_core::sim::testbed::redis_rs::Connection;
use vitrine_core::sim::testbed::search::{Counterexample, Search, Summary};
use vitrine_core::sim::testbed::{Managed, Options, Servers, Shape};

type Fallible<T = ()> = Result<T, Box<dyn Error>>;
type Found = Result<Summary, Counterexample>;

const SECOND: Duration = Duration::from_secs(1);

fn search(shape: Shape) -> Search {
    Search::new(&Options { conf: "appendonly yes\nappendfsync always".into(), ..Options::new(shape) })
}

fn connect(servers: &Servers) -> Connection {
    servers.connect().with_response_timeout(SECOND / 2)
}

fn is_replicated(redis: &mut Connection) -> bool {
    redis::cmd("WAIT").arg(1).arg(200).query(redis) == Ok(1)
}

/// Two workers compete for a lock that outlasts the workload, so at most one may get it.
fn lock(search: Search, waits_for_replica: bool) -> Found {
    let workload = |servers: &Servers| {
        let (mut workers, mut owners) = ([connect(servers), connect(servers)], Vec::new());
        for _ in 0..15 {
            for (worker, redis) in workers.iter_mut().enumerate() {
                let set =
                    redis::cmd("SET").arg("lock").arg(worker).arg("NX").arg("EX").arg(3600).query(redis);
                if set == Ok(true)
                    && (!waits_for_replica || is_replicated(redis))
                    && !owners.contains(&worker)
                {
                    owners.push(worker);
                }
            }
            servers.sleep(SECOND);
        }
        Ok(owners)
    };
    // The first run has no faults. Without this check, a fix that never takes the lock would pass.
    let mut is_first = true;
    search.run(workload, |_, owners| {
        assert!(!std::mem::take(&mut is_first) || owners == [0]);
        if owners.len() > 1 { Err("the lock has two owners".into()) } else { Ok(()) }
    })
}

/// Charges three orders, and retries each after an error.
fn charge(search: Search, is_idempotent: bool) -> Found {
    let script = "if redis.call('SADD', KEYS[1], ARGV[1]) == 1 then redis.call('INCRBY', KEYS[2], 10) end";
    let workload = |servers: &Servers| {
        let mut redis = connect(servers);
        for order in 0..3 {
            let command = match is_idempotent {
                true => {
                    redis::cmd("EVAL").arg(script).arg(2).arg("{paid}orders").arg("{paid}").arg(order).clone()
                }
                false => redis::cmd("INCRBY").arg("{paid}").arg(10).clone(),
            };
            while command.exec(&mut redis).is_err() {
                servers.sleep(SECOND);
            }
            servers.sleep(SECOND / 10);
        }
        Ok(())
    };
    let mut is_first = true;
    search.run(workload, |servers, ()| {
        let sum = servers.connect().get("{paid}")?;
        assert!(!std::mem::take(&mut is_first) || sum == Some(30));
        match sum {
            Some(sum @ 31..) => Err(format!("the customer paid {sum}").into()),
            _ => Ok(()),
        }
    })
}

/// Writes to the master, and reads the value back from its replica.
fn read_back(search: Search, waits_for_replica: bool) -> Found {
    let workload = |servers: &Servers| {
        let mut master = connect(servers);
        let mut replica = servers.connect_to("replica1").with_response_timeout(SECOND / 2);
        let mut reads = 0;
        for version in 1..=5 {
            let is_written = master.set("profile", version) == Ok(());
            let is_readable = is_written && (!waits_for_replica || is_replicated(&mut master));
            servers.sleep(SECOND / 10);
            reads += u32::from(is_readable);
            if is_readable && replica.get("profile").is_ok_and(|read: Option<u32>| read < Some(version)) {
                return Err(format!("the read of version {version} is stale").into());
            }
        }
        Ok(reads)
    };
    let mut is_first = true;
    search.run(workload, |_, reads| {
        assert!(!std::mem::take(&mut is_first) || reads == 5);
        Ok(())
    })
}

type Program = fn(Search, bool) -> Found;

const LOCK: (Program, Shape) = (lock, Shape::Cluster { shards: 3, replicas: 1 });
const CHARGE: (Program, Shape) = (charge, Shape::Sentinel { replicas: 1, sentinels: 3, quorum: 2 });
const READ_BACK: (Program, Shape) = (read_back, Shape::Replicated { replicas: 1 });

fn finds_and_replays((program, shape): (Program, Shape), error: &str) {
    let found = program(search(shape).schedules(500).max_failures(1), false).unwrap_err();
    let (report, seed) = (found.to_string(), found.seed().unwrap());
    println!("{report}");
    assert!(report.contains(error) && (1..=3).contains(&found.lines().len()), "{report}");
    assert!(report.contains(&format!(".replay({seed}, [\"{}\"", found.lines()[0])), "{report}");
    assert_eq!(format!("{found:?}"), report);

    let replay = search(shape).replay(seed, found.lines());
    assert_eq!(program(replay, false).unwrap_err().scenario(), found.scenario());
    assert!(Scenario::parse(found.scenario().unwrap()).unwrap().run(10_000_000).unwrap().1.is_ok());
    program(search(shape).replay(seed, found.lines()), true).unwrap();
    assert!(program(search(shape).schedules(10), true).unwrap().faults >= 10);
}

#[test]
fn it_finds_a_lock_with_two_owners() {
    finds_and_replays(LOCK, "The invariant failed: the lock has two owners");
}

#[test]
fn it_finds_a_retry_that_charges_twice() {
    finds_and_replays(CHARGE, "The invariant failed: the customer paid");
}

#[test]
fn it_finds_a_stale_read() {
    finds_and_replays(READ_BACK, "The workload failed: the read of version");
}

#[test]
#[ignore = "takes minutes"]
fn the_fixes_pass_1000_schedules() {
    for (program, shape) in [READ_BACK, CHARGE, LOCK] {
        let start = std::time::Instant::now();
        let summary = program(search(shape).schedules(1000), true).unwrap();
        println!("{shape:?}: {summary:?} in {:?}", start.elapsed());
    }
}

fn incr(servers: &Servers) -> Fallible {
    Ok(connect(servers).incr("n", 1)?)
}

fn holds(_: &Servers, (): ()) -> Fallible {
    Ok(())
}

#[test]
fn each_kind_of_lasting_fault_is_injected_and_shrunk() {
    let workload = |servers: &Servers| {
        let mut redis = servers.connect().with_response_timeout(SECOND / 100);
        for _ in 0..3 {
            redis::pipe().incr("n", 1).cmd("WAIT").arg(1).arg(0).exec(&mut redis)?;
            servers.sleep(SECOND);
        }
        Ok(())
    };
    for (kind, line) in [
        ("kill", "at 0s kill "),
        ("crash", "at 0s kill "),
        ("pause", "at 0s pause "),
        ("isolate", "at 0s cut "),
        ("split", "at 0s cut master replica1 for 10ms"),
        ("lag", "at 0s cut master replica1 for 10ms"),
        ("app-cut", "at 0s cut app master for 10ms"),
        ("app-latency", "at 0s latency app master "),
    ] {
        let found = search(READ_BACK.1).faults([kind]).schedules(10).run(workload, holds).unwrap_err();
        let mut schedules = found.failures().iter().map(|it| &it.lines[..]);
        assert!(schedules.any(|it| matches!(it, [only] if only.starts_with(line))), "{kind}: {found}");
    }
}

#[test]
fn a_reset_can_hit_between_a_command_and_its_reply() {
    let found = charge(search(Shape::Single).faults(["app-reset"]), false).unwrap_err();
    assert!(found.to_string().contains("the customer paid 40"), "{found}");
}

#[test]
fn a_search_that_tests_nothing_fails() {
    let single = || search(Shape::Single);
    let tolerant = |servers: &Servers| incr(servers).or(Ok(()));
    for (search, why) in [
        (single().schedules(0), "must be at least 1"),
        (single().max_faults(0), "must be at least 1"),
        (single().faults([""; 0]), "`faults` is empty"),
        (single().faults(["fire"]), "there is no fault `fire`"),
        (single().faults(["lag"]), "needs a replica"),
        (single().replay(1, [""; 0]), "at least one fault"),
        (single().replay(1, ["kill redis"]), "must begin with a time"),
        (single().replay(1, ["at 0s heal"]), "not a fault"),
        (single().replay(1, ["at 5s kill redis"]), "the workload ended after"),
        (single().replay(1, ["at 0s kill redis", "at 0s kill redis"]), "redis is down"),
    ] {
        let found = search.run(tolerant, holds).unwrap_err();
        assert!(found.to_string().contains(why) && found.seed().is_none(), "{why}: {found}");
    }
    let without_app = |servers: &Servers| Ok(servers.line("redis> INCR n").map(drop)?);
    assert!(single().run(without_app, holds).unwrap_err().to_string().contains("sent no command"));

    let mut runs = 0;
    let only_once = |servers: &Servers| {
        runs += 1;
        if runs == 1 { incr(servers) } else { Ok(()) }
    };
    assert!(
        single()
            .schedules(3)
            .run(only_once, holds)
            .unwrap_err()
            .to_string()
            .contains("no fault was injected")
    );
}

#[test]
fn a_search_fails_if_every_command_does() {
    let workload = |servers: &Servers| connect(servers).incr("n", "one").or(Ok(()));
    let found = search(Shape::Single).run(workload, holds).unwrap_err().to_string();
    assert!(found.contains("every command of the workload fails without faults: ERR value"), "{found}");
}

#[test]
fn a_fault_outlasts_a_short_workload_and_a_connection_keeps_its_database() {
    let search = search(CHARGE.1).replay(1, ["at 0s partition master | replica1 S1 S2 S3 for 20s"]);
    let found = search.run(incr, |servers, ()| Ok(servers.line("expect lost 0").map(drop)?));
    assert!(found.unwrap_err().to_string().contains("1 lost"));

    let workload = |servers: &Servers| {
        let mut redis = connect(servers);
        redis::pipe().cmd("SELECT").arg(2).set("n", 7).exec(&mut redis)?;
        Ok(redis)
    };
    let reads = |_: &Servers, mut redis: Connection| Ok(redis.get::<_, u32>("n").map(drop)?);
    self::search(READ_BACK.1).replay(1, ["at 0s pause replica1 for 1s"]).run(workload, reads).unwrap();
}

#[test]
fn a_failure_without_faults_is_reported_as_such() {
    let found = search(Shape::Single).run(incr, |_, ()| Err("wrong".into())).unwrap_err().to_string();
    assert!(found.starts_with("The test fails without any fault") && found.contains("#s="), "{found}");
}

#[test]
fn a_failure_that_does_not_repeat_is_reported_as_such() {
    let mut runs = 0;
    let flaky = |_: &Servers, ()| {
        runs += 1;
        if runs == 3 { Err("flaky".into()) } else { Ok(()) }
    };
    let found = search(Shape::Single).run(|servers| incr(servers).or(Ok(())), flaky).unwrap_err().to_string();
    assert!(found.contains("flaky") && found.contains("not deterministic"), "{found}");
}

#[test]
fn a_panic_an_endless_workload_and_real_ports_are_failures() {
    let error = |search: Search, workload: fn(&Servers) -> Fallible| {
        search.run(workload, holds).unwrap_err().to_string()
    };
    let found = error(search(Shape::Single), |servers| {
        assert!(incr(servers).is_ok(), "no increment");
        Ok(())
    });
    assert!(found.contains("The workload failed: no increment"), "{found}");

    let found = error(search(Shape::Single).replay(1, ["at 0s kill redis"]), |servers| {
        while incr(servers).is_err() {
            servers.sleep(10 * SECOND);
        }
        Ok(())
    });
    assert!(found.contains("still running after 600s"), "{found}");

    let found = error(search(Shape::Single), |servers| Ok(servers.listen().map(drop)?));
    assert!(found.contains("cannot control clients on real ports"), "{found}");
}

#[test]
fn a_connection_learns_of_a_failover_only_from_an_error() {
    for (shape, master) in [(LOCK.1, "A1"), (CHARGE.1, "master")] {
        let workload = |servers: &Servers| {
            let mut redis = connect(servers);
            let _: () = redis.set("color", "blue")?;
            servers.sleep(20 * SECOND);
            Ok([(); 2].map(|()| redis.set("color", "red").map_err(|error| error.is_timeout())))
        };
        let mut seen = Vec::new();
        let search = search(shape).replay(1, [format!("at 1s crash {master}")]);
        let record = |_: &Servers, results| {
            seen.push(results);
            Ok(())
        };
        search.run(workload, record).unwrap();
        assert_eq!(seen, [[Ok(()), Ok(())], [Err(true), Ok(())]], "{shape:?}");
    }
}

#[test]
fn connections_of_a_workload_do_not_share_a_watch() {
    let workload = |servers: &Servers| {
        let mut clients = [connect(servers), connect(servers)];
        for redis in &mut clients {
            redis::cmd("WATCH").arg("n").exec(redis)?;
        }
        let exec = |redis: &mut Connection| redis::pipe().atomic().incr("n", 1).query(redis);
        let results: RedisResult<Vec<Option<(u32,)>>> = clients.iter_mut().map(exec).collect();
        if results? == [Some((1,)), None] { Ok(()) } else { Err("both transactions ran".into()) }
    };
    search(LOCK.1).replay(1, ["at 0s pause A2"]).run(workload, holds).unwrap();
}

#[test]
fn the_invariant_sees_writes_that_a_split_brain_loses() {
    let workload = |servers: &Servers| {
        let mut redis = connect(servers);
        for _ in 0..12 {
            let _: () = redis.incr("n", 1)?;
            servers.sleep(SECOND);
        }
        Ok(())
    };
    let search = search(CHARGE.1).replay(1, ["at 500ms partition master app | replica1 S1 S2 S3"]);
    let found = search.run(workload, |servers, ()| match servers.connect_to("master").get("n")? {
        12 => Ok(()),
        n => Err(format!("n is {n}").into()),
    });
    assert!(found.unwrap_err().to_string().contains("n is 1\n"));
}

#[test]
fn a_connection_times_out_and_reports_its_calls() {
    let servers = Servers::new(&Options::new(READ_BACK.1)).unwrap();
    incr(&servers).unwrap();
    servers.line("expect calls app failed 0").unwrap();

    servers.line("cut app master backward for 1s").unwrap();
    let start = servers.now();
    assert!(connect(&servers).incr::<_, _, u32>("n", 1).unwrap_err().is_timeout());
    assert_eq!(servers.now() - start, SECOND / 2);
    servers.sleep(SECOND);
    servers.line("expect calls app twice 0").unwrap();
    // The retry uses a connection from another line.
    assert_eq!(servers.connect().incr("n", 1), Ok(3));
    servers.sleep(SECOND);

    servers.line("cut master replica1").unwrap();
    incr(&servers).unwrap();
    assert_eq!(servers.connect_to("replica1").get("n"), Ok(3));
    for count in ["twice 1", "failed 1", "stale 1", "answered 4"] {
        servers.line(&format!("expect calls app {count}")).unwrap();
    }
    servers.line("kill master for 1s").unwrap();
    servers.line("heal").unwrap();
    servers.until("calls app lost at-least 1").unwrap();
}

fn ids(found: Found) -> Vec<String> {
    let mut ids: Vec<String> = found.unwrap_err().failures().iter().map(|it| it.id.clone()).collect();
    ids.sort();
    ids
}

/// Counts to three, and retries after errors.
fn count(servers: &Servers) -> Fallible {
    for _ in 0..3 {
        while incr(servers).is_err() {
            servers.sleep(SECOND);
        }
        servers.sleep(SECOND / 10);
    }
    Ok(())
}

#[test]
fn one_error_with_two_causes_is_two_failures_and_each_is_expected_separately() {
    let search =
        || Search::new(&Options::new(Shape::Single)).faults(["kill", "pause"]).max_faults(1).schedules(20);
    let is_three = |servers: &Servers, ()| match servers.connect().get::<_, Option<u32>>("n")?.unwrap_or(0) {
        3 => Ok(()),
        n => Err(format!("n is {n}").into()),
    };
    let found = search().run(count, is_three);
    for failure in found.as_ref().unwrap_err().failures() {
        assert_eq!(ids(search().replay(failure.seed, &failure.lines).run(count, is_three)), [&*failure.id]);
    }
    let all = ids(found);
    assert!(
        matches!(&all[..], [a, b] if a.ends_with(": lost(no-files)") && b.ends_with(": twice(INCRBY n)")),
        "{all:?}"
    );
    assert_eq!(ids(search().expected(&all[..1]).run(count, is_three)), all[1..]);
    let summary = search().expected(&all).run(count, is_three).unwrap();
    assert!(matches!(summary.expected[..], [(_, 1..), (_, 1..)]), "{summary:?}");

    let built_in = search().invariants(["no-lost-writes", "no-duplicates"]).run(count, holds);
    assert_eq!(ids(built_in), ["no-duplicates: twice(INCRBY n)", "no-lost-writes: lost(no-files)"]);
}

#[test]
fn a_built_in_invariant_needs_something_to_check() {
    let reads = |servers: &Servers| Ok(connect(servers).exists("n")?);
    let error = |search: Search| search.run(reads, holds).unwrap_err().to_string();
    for name in ["recovers", "resumes", "no-lost-writes", "no-duplicates"] {
        let found = error(search(Shape::Single).invariants([name]));
        assert!(found.contains(&format!("`{name}` has nothing to check")), "{found}");
    }
    assert!(error(search(Shape::Single).invariants(["fast"])).contains("no invariant `fast`"));
    assert!(error(search(Shape::Single).expected(["lost"])).contains("not the ID of a failure"));
}

#[test]
fn a_connection_to_a_demoted_master_does_not_recover() {
    let run = |connect: fn(&Servers) -> Connection| {
        let workload = |servers: &Servers| {
            let mut redis = connect(servers);
            let _: () = redis.incr("n", 1)?;
            servers.sleep(SECOND);
            Ok(redis)
        };
        let search = search(CHARGE.1).invariants(["recovers"]).recovery_timeout(30 * SECOND);
        search.replay(1, ["at 500ms kill master for 15s"]).run(workload, |_, _| Ok(()))
    };
    run(connect).unwrap();
    let found = run(|servers| servers.connect_to("master")).unwrap_err();
    assert!(found.failures()[0].message.contains("READONLY"), "{found}");
}

#[test]
fn it_searches_managed_and_independent_servers() {
    let writes_to = |server: &'static str| {
        move |servers: &Servers| {
            let mut redis = servers.connect_to(server).with_response_timeout(SECOND);
            redis.incr("n", 1).unwrap_or(());
            servers.sleep(SECOND);
            Ok(redis)
        }
    };
    let managed = Search::of(&Options::new(READ_BACK.1).managed(Managed::default()));
    let managed = managed.faults(["managed-failover"]).invariants(["recovers"]).max_failures(1);
    let found = managed.run(writes_to("primary.redis.test"), |_, _| Ok(())).unwrap_err();
    assert!(
        found.to_string().contains("READONLY") && found.lines()[0].contains("managed-failover"),
        "{found}"
    );

    let independent = Search::of(&Options::new(Shape::Single).independent(3));
    let found = independent
        .invariants(["no-lost-writes"])
        .max_failures(1)
        .run(writes_to("redis2"), |_, _| Ok(()))
        .unwrap_err();
    assert!(matches!(found.lines(), [only] if only.contains("kill redis2")), "{found}");
}

#[test]
fn each_repeated_script_and_transaction_has_its_own_id() {
    let workload = |servers: &Servers| {
        let mut all = [redis::pipe(), redis::pipe(), redis::pipe(), redis::pipe()];
        all[0].cmd("EVAL").arg("redis.call('INCR', 'a')").arg(0);
        all[1].cmd("EVAL").arg("redis.call('INCR', 'b')").arg(0);
        all[2].set("status", 1);
        all[3].atomic().set("status", 2).incr("c", 1);
        let mut redis = connect(servers);
        let failed: Vec<_> = all.iter().filter(|it| it.exec(&mut redis).is_err()).collect();
        servers.sleep(5 * SECOND);
        failed.iter().try_for_each(|it| Ok(it.exec(&mut redis)?))
    };
    let search = search(Shape::Single).invariants(["no-duplicates"]).replay(1, ["at 0s pause redis for 3s"]);
    let ids = ids(search.run(workload, holds));
    assert!(ids.len() == 4 && ids[2].ends_with("twice(SET status in MULTI)"), "{ids:?}");
}

#[test]
fn the_workload_and_the_invariant_have_their_own_timeouts() {
    let run = |limit: fn(Search, Duration) -> Search, seconds| {
        // Past the limit, `sleep` panics, which WebAssembly cannot catch.
        let wait_if =
            |failed, servers: &Servers| servers.line(if failed { "run for 60s" } else { "run for 1s" });
        let workload = |servers: &Servers| {
            let failed = connect(servers).incr::<_, _, ()>("n", 1).is_err();
            wait_if(failed, servers)?;
            Ok(failed)
        };
        let search = limit(search(Shape::Single), SECOND * seconds).replay(1, ["at 0s pause redis for 3s"]);
        search.run(workload, |servers, failed| {
            wait_if(failed, servers)?;
            Ok(())
        })
    };
    let limits: [(fn(_, _) -> _, _); 2] =
        [(Search::workload_timeout, "workload"), (Search::invariant_timeout, "invariant")];
    for (limit, name) in limits {
        run(limit, 90).unwrap();
        let ids = ids(run(limit, 5));
        assert!(matches!(&ids[..], [only] if only.starts_with(name)), "{ids:?}");
    }
}

#[test]
fn an_assertion_without_a_message_cannot_be_expected() {
    let search =
        || Search::new(&Options::new(Shape::Single)).faults(["kill", "pause"]).max_faults(1).schedules(20);
    let is_three = |servers: &Servers, ()| -> Fallible {
        assert_eq!(servers.connect().get::<_, Option<u32>>("n")?, Some(3));
        Ok(())
    };
    let all = ids(search().run(count, is_three));
    let error = search().expected(&all).run(count, is_three).unwrap_err().to_string();
    assert!(error.contains("Give this one a message"), "{error}");
}
