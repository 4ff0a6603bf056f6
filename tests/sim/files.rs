//! Files in scenarios: those that a world begins with, uploads, and dumps of generated keys.

use crate::common::*;
use vitrine_core::sim::scenario::{FILES_LEN_MAX, line_of};
use vitrine_core::sim::{Action, Scenario, Setup, World};

#[test]
fn a_world_that_began_with_files_replays_from_its_text() {
    let first = plays("seed 3\nexpect formed within 30s\ncluster> SET color blue\neach> SAVE\nrun for 2s\n");
    let setup = Setup { formation: None, ..Setup::six_nodes(4) };
    let mut world = World::restore(setup, &first.durable_images(), 1_800_000_000 * SECOND).unwrap();
    world.run_for(8 * SECOND);
    let terminal = node_terminal(&mut world);
    assert_eq!(say_one(&mut world, terminal, "GET color"), "\"blue\"");
    say(&mut world, terminal, "SET color red");
    replays(&world);
}

#[test]
fn an_old_dump_is_put_back() {
    let head = "nodes A1\nconf A1 \"port 6379\\nappendonly no\"\nrun for 1s\n";
    let dump = plays(&format!("{head}A1> SET color old\nA1> SAVE\nexpect ok\n"))
        .read_file("A1", "dump.rdb")
        .unwrap();
    let upload = line_of(&Action::Upload { node: "A1".into(), path: "dump.rdb".into(), body: dump.into() });
    let new = format!("{head}A1> SET color new\nA1> SAVE\nexpect ok\n");
    // An upload is durable at once.
    replays(&plays(&format!(
        "{new}{upload}\ncrash A1\nstart A1\nexpect value color old within 2s\nexpect lost 1 by other-files\n"
    )));
    plays(&format!("{new}kill A1\ndelete-file A1 dump.rdb\nstart A1\nrun for 1s\nexpect keys A1 0\n"));
}

/// The line that uploads a file of a node in another world.
fn upload_from(world: &World, from: &str, to: &str, path: &str) -> String {
    let body = world.read_file(from, "dump.rdb").unwrap().into();
    line_of(&Action::Upload { node: to.into(), path: path.into(), body })
}

/// How many writes are lost, and for how many of them the ledger says that it is not sure.
fn lost_and_unsure(world: &World) -> (u64, u64) {
    let summary = world.ledger_summary().unwrap();
    let unsure = summary.losses.iter().filter(|loss| loss.cause.text.ends_with("may still exist"));
    (summary.lost, unsure.map(|loss| loss.count).sum())
}

#[test]
fn an_uploaded_dump_of_this_run_brings_its_writes_back() {
    let base = "delete-file A1 appendonlydir\n\
                upload A1 appendonlydir/appendonly.aof.manifest text \"file base.rdb seq 1 type b\\n\"";
    for (appendonly, clear, path) in
        [("no", "delete-file A1 dump.rdb", "dump.rdb"), ("yes", base, "appendonlydir/base.rdb")]
    {
        let saved = format!(
            "nodes A1 A2\nconf all \"port 6379\\nappendonly {appendonly}\\nrepl-diskless-sync-delay 0\"\n\
             conf A2 add \"replicaof 10.0.0.1 6379\"\nrun for 3s\nA1> SET a 1\nA1> SET b 1\nexpect ok\nrun for 1s\n\
             A2> SAVE\nexpect ok\n"
        );
        // The dump is the replica's, and no disk has it any more.
        let upload = upload_from(&plays(&saved), "A2", "A1", path);
        let world = plays(&format!(
            "{saved}A1> SET c 1\nA1> SAVE\nexpect ok\nrun for 1s\nA2> SAVE\nexpect ok\nkill A1\nkill A2\nwipe A2\n{clear}\n\
             run for 2s\n{upload}\nstart A1\nstart A2\nrun for 5s\nexpect keys A2 2\nexpect safe 2\nexpect lost 1 by other-files\n"
        ));
        assert_eq!(lost_and_unsure(&world), (1, 0));
        replays(&world);
    }
}

#[test]
fn the_ledger_says_when_it_does_not_know_an_uploaded_dump() {
    let saved =
        "nodes A1\nconf A1 \"port 6379\\nappendonly no\"\nrun for 1s\nA1> SET a 1\nA1> SAVE\nexpect ok\n";
    let upload = upload_from(&plays(saved), "A1", "A1", "old.rdb");
    let restored = |saves: usize, then: &str| {
        let later = "A1> INCR n\nA1> SAVE\nexpect ok\nrun for 1s\n".repeat(saves);
        let lines = format!(
            "{saved}{later}kill A1\ndelete-file A1 dump.rdb\n{upload}\n{then}\nexpect lost at-least 1\n"
        );
        lost_and_unsure(&plays(&lines))
    };
    let start = "copy A1 old.rdb A1 as dump.rdb\nstart A1\nexpect value a 1 within 2s";
    assert_eq!(restored(8, start), (8, 0));
    assert_eq!(restored(12, start), (13, 13));
    // No start reads the upload, or it is older than the write.
    assert_eq!(restored(12, ""), (13, 0));
    assert_eq!(restored(12, &format!("{start}\nA1> SET b 1\nexpect ok\nkill A1")), (14, 13));
}

#[test]
fn generated_keys_have_their_kinds_sizes_and_slots() {
    let keys = "slots 0-99\n40 string name 20B value 300B ttl 1h\n5 counter value 3B\n3 list items 200\n3 set items 9\n\
                3 zset items 9\n3 hash items 7\n3 stream items 150\n";
    let mut world = plays(&format!(
        "nodes A1\nconf A1 \"port 6379\\ncluster-enabled yes\"\nfile A1 dump.rdb keys <<END\n{keys}END\nrun for 3s\nexpect keys A1 60\n"
    ));
    let terminal = node_terminal(&mut world);
    say(&mut world, terminal, "CLUSTER ADDSLOTSRANGE 100 16383");
    let in_slots = |slot| {
        say_one(&mut world, terminal, &format!("CLUSTER COUNTKEYSINSLOT {slot}"))[10..]
            .parse::<u32>()
            .unwrap()
    };
    assert_eq!((0..100).map(in_slots).sum::<u32>(), 60);
    let info = say_one(&mut world, terminal, "INFO keyspace");
    assert!(info.contains("keys=60,expires=40"), "{info}");

    let mut world = plays(&format!(
        "nodes A1\nconf A1 \"port 6379\"\nfile A1 dump.rdb keys <<END\n{keys}END\nrun for 1s\n"
    ));
    let terminal = node_terminal(&mut world);
    let script = "local of, sums = {string='STRLEN', list='LLEN', set='SCARD', zset='ZCARD', hash='HLEN', stream='XLEN'}, {} \
                  for _, key in ipairs(redis.call('KEYS', '*')) do local kind = redis.call('TYPE', key).ok \
                  if kind ~= 'string' or #key == 20 then sums[kind] = (sums[kind] or 0) + redis.call(of[kind], key) end end \
                  return table.concat({sums.string, sums.list, sums.set, sums.zset, sums.hash, sums.stream}, ' ')";
    assert_eq!(say_one(&mut world, terminal, &format!("EVAL \"{script}\" 0")), "\"12000 600 27 27 21 450\"");
    replays(&world);
}

#[test]
fn files_that_cannot_be_are_refused_with_the_reason() {
    for (lines, why) in [
        ("file A1 ../x text a", "invalid file path"),
        ("file A9 x text a", "there is no node `A9`"),
        ("file A1 x packed !!!", "incomplete or was changed"),
        ("file A1 x keys \"5 strings\"", "in `5 strings`"),
        ("file A1 x keys \"99999999999 string\"", "at most 1000 MB of keys"),
        ("delete-file A1 nothing", "A1 has no file nothing"),
        ("delete-file A1 /etc/redis.conf", "needs its redis.conf"),
    ] {
        let said = refusal(&format!("nodes A1\n{lines}\n"));
        assert!(said.contains(why), "{lines}: {said}");
    }
    let large = [("A1".to_owned(), [("x".to_owned(), vec![0; FILES_LEN_MAX as usize + 1])].into())].into();
    let world = World::restore(setup(1, ""), &large, 0).unwrap();
    assert!(Scenario::of(&world).unwrap_err().contains("save it with generated data"));
}

#[test]
fn a_workload_logs_in_as_a_user_of_the_aclfile() {
    replays(&plays(
        "nodes A1\nconf A1 \"port 6379\\naclfile users.acl\"\n\
         file A1 users.acl text <<END\nuser default off\nuser shop on >s3cret ~shop:* +@all\nEND\nrun for 1s\n\
         workload good operations 20 prefix shop: user shop password s3cret\n\
         workload astray operations 20 prefix other: user shop password s3cret\n\
         workload stranger operations 20 password s3cret\nrun for 10s\n\
         expect workload good acknowledged 20\nexpect workload astray errors 20\nexpect workload stranger errors 20\n",
    ));
}

/// Rules as applications have them. Neither allows ROLE, and the second does not allow CLUSTER SLOTS.
const APPLICATION_USERS: &str = "conf all add \"user shop on >s ~* +@all -@dangerous\"\n\
    conf all add \"user cart on >c ~* +@read +@write\"";

#[test]
fn a_user_who_may_not_run_role_finds_the_master_and_its_successor() {
    for login in ["user shop password s", "user cart password c"] {
        replays(&plays(&format!(
            "nodes A1 A2\n{APPLICATION_USERS}\nrun for 1s\nA2> REPLICAOF 10.0.0.1 7001\nexpect ok\nrun for 8s\n\
             workload before operations 20 reads 0% seeds A2 A1 {login}\nrun for 5s\nexpect workload before acknowledged 20\n\
             kill A1\nA2> REPLICAOF NO ONE\nexpect ok\n\
             workload after operations 20 reads 0% seeds A1 A2 {login}\nrun for 10s\nexpect workload after acknowledged 20\n"
        )));
    }
}

#[test]
fn a_user_who_may_not_ask_for_the_slots_is_told_so() {
    let world = plays(&format!(
        "cluster shards 3 replicas 0\n{APPLICATION_USERS}\nformed\n\
         workload shop operations 20 user shop password s\nworkload cart operations 20 user cart password c\n\
         run for 10s\nexpect workload shop acknowledged 20\n"
    ));
    assert_eq!(world.workload_stats("cart").unwrap().errors.get("NOPERM"), Some(&20));
}
