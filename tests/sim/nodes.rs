//! Nodes that are added and removed while a world runs.

use crate::common::*;
use vitrine_core::sim::nodes::NewNode;
use vitrine_core::sim::scenario::expand;
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_core::sim::timeline::Timeline;
use vitrine_core::sim::{Action, Setup, World};

const FORMED: &str = "seed 5\ncluster shards 3 replicas 1 timeout 2s\nformed\nexpect whole within 30s\n";

fn conf(world: &World, node: &str) -> String {
    String::from_utf8(world.read_file(node, CONF_PATH).unwrap()).unwrap()
}

fn address(world: &World, node: &str) -> String {
    let entry = world.node_entry(world.node_index(node).unwrap()).unwrap();
    format!("{}:{}", entry.ip, entry.port)
}

#[test]
fn a_shard_is_added_under_load_and_then_fails_over() {
    let world = plays(&format!(
        "{FORMED}workload app rate 100 keys 200 reads 20%\nrun for 1s\nnode D1\nadd-node D2 like D1\nrun for 1s\n\
         cluster> redis-cli --cluster add-node $addr(D1) $addr(A1)\nexpect reply like \"*added correctly*\" within 20s\n\
         expect known D1 6 within 20s\n\
         cluster> redis-cli --cluster add-node $addr(D2) $addr(A1) --cluster-slave --cluster-master-id $id(D1)\n\
         expect link D2 up within 30s\nexpect known B1 7 within 20s\nmove-slots 4500-4700 to D1\nexpect moved within 60s\n\
         cluster> SET color blue\nexpect owner color D1\nworkload app stop\nrun for 2s\nexpect workload app errors 0\n\
         crash D1\nexpect role D2 master within 20s\nexpect value color blue within 1s\nexpect lost 0\nexpect safe at-least 100\n"
    ));
    assert_eq!([address(&world, "D1"), address(&world, "D2")], ["10.0.0.7:7007", "10.0.0.8:7008"]);
    assert!(conf(&world, "D2").contains("dump-8.rdb"), "{}", conf(&world, "D2"));
    replays(&world);
}

/// Hosts of clients are numbered behind those of nodes, so they move.
#[test]
fn a_fault_stays_with_its_client_when_a_node_is_added() {
    for fault in ["cut app A1", "partition app | A1 other", "loss app A1 100%"] {
        plays(&format!(
            "nodes A1\nrun for 1s\nworkload app rate 50\nworkload other rate 50 seeds A1\nrun for 1s\n{fault}\n\
             add-node B1\nadd-node C1\nrun for 4s\nexpect workload app acknowledged at-most 80\n\
             expect workload other acknowledged at-least 200\nheal\nexpect workload app acknowledged at-least 150 within 30s\n"
        ));
    }
}

#[test]
fn a_new_node_has_its_own_lines_and_the_users_of_its_model() {
    let world = plays(
        "nodes A1\nconf A1 \"port 6379\\nbind 10.0.0.1\\naclfile users.acl\\n\"\nfile A1 users.acl text \"user shop on >s3cret ~* +@all\\n\"\n\
         run for 1s\nadd-node B1 like A1 conf \"replicaof 10.0.0.1 6379\"\nexpect link B1 up within 10s\nB1> AUTH shop s3cret\nexpect ok\n\
         add-node own ip 192.168.7.7 conf \"port 9000\\nmaxmemory 1mb\"\nrun for 1s\nexpect config own maxmemory 1048576\n",
    );
    assert_eq!([address(&world, "B1"), address(&world, "own")], ["10.0.0.2:6379", "192.168.7.7:9000"]);
    assert!(!conf(&world, "B1").contains("bind"));
}

#[test]
fn a_removed_node_is_missed_and_its_name_can_be_taken_again() {
    let world = plays(&format!(
        "{FORMED}cluster> SET color blue\nrun for 2s\nremove-node A1\nexpect role A2 master within 20s\nexpect value color blue\n\
         heal\nexpect process A1 no-power for 1s\nexpect known A1 5\neach> CLUSTER FORGET $id(A1)\nexpect known A1 0 within 2s\n\
         expect whole within 20s\nadd-node A1\nrun for 1s\nA1> DBSIZE\nexpect reply \"(integer) 0\" within 2s\nexpect known A1 0\n"
    ));
    assert_eq!(world.setup().nodes.len(), 6);
    replays(&world);
}

#[test]
fn a_sentinel_is_added_and_votes() {
    plays(
        "sentinels S1 S2 S3 of mymaster quorum 2 down-after 1s\nexpect whole within 40s\nadd-node S4 like S1\nrun for 12s\nremove-node S1\n\
         each> SENTINEL RESET *\nrun for 12s\nexpect whole within 20s\ncrash master\nexpect sentinels replaced master within 60s\n",
    );
}

#[test]
fn what_cannot_be_added_or_removed_says_why() {
    for (lines, why) in [
        ("add-node A1", "`A1` is taken"),
        ("workload app\nadd-node app", "`app` is taken"),
        ("add-node X like Y", "there is no node `Y`"),
        ("add-node X ip 10.0.0.1 port 7001", "A1 has the address 10.0.0.1:7001"),
        ("add-node X ip redis.example", "is not a valid host address"),
        ("add-node X conf \"port 1\\nnonsense yes\"", "X would not start: line 2"),
        ("remove-node A1", "is the last node"),
        ("add-node X\nremove-node X\nstart X", "removed"),
    ] {
        let said = refusal(&format!("nodes A1\nrun for 1s\n{lines}\n"));
        assert!(said.contains(why), "{lines}: {said}");
    }
}

#[test]
fn time_goes_back_to_before_a_node_was_there() {
    let mut timeline = Timeline::new(World::new(Setup::six_nodes(2)).unwrap());
    timeline.run_until(2 * SECOND);
    let node = Box::new(NewNode { name: "D1".into(), ..NewNode::default() });
    timeline.act(Action::AddNode { node }).unwrap();
    timeline.run_until(3 * SECOND);
    timeline.act(Action::RemoveNode { node: "B2".into() }).unwrap();
    timeline.run_until(4 * SECOND);
    let hash = timeline.world().hash();
    timeline.go_to(SECOND);
    assert_eq!((timeline.world().node_index("D1"), timeline.world().is_removed(4)), (None, false));
    timeline.go_to(4 * SECOND);
    assert_eq!((timeline.world().hash(), timeline.world().is_removed(4)), (hash, true));
}

/// Lessons and runs on generated data play lines with such an id at other instants.
#[test]
fn the_id_of_a_new_node_does_not_depend_on_what_happened_before() {
    let id = |before: &str| expand(&plays(&format!("{before}\nnode D1\nrun for 1s\n")), "$id(D1)").unwrap();
    assert_eq!(id("run for 1s"), id("run for 2s\nrestart B1"));
    assert_ne!(id("run for 1s"), id("run for 1s\nnode D1\nremove-node D1"));
}

const WATCHED: &str =
    "sentinels S1 S2 S3 of mymaster quorum 2\nconf all add \"appendonly yes\"\nrun for 12s\n";

#[test]
fn removed_replicas_do_not_count_in_the_majority_of_a_shard() {
    let lines = |verb: &str, expected: &str| {
        format!(
            "{WATCHED}add-node r3 like replica1\nafter 8s {verb} replica1\n{verb} replica2\nmaster> SET a 1\n\
             run for 3s\nexpect {expected} 1\n"
        )
    };
    plays(&lines("remove-node", "safe"));
    plays(&lines("crash", "at-risk"));
}

#[test]
fn a_new_node_does_not_inherit_the_shard_of_the_removed_one_with_its_name() {
    plays(&format!(
        "{WATCHED}remove-node replica1\nremove-node replica2\nadd-node replica1 unstarted\nmaster> SET a 1\nexpect safe 1 within 3s\n"
    ));
}

#[test]
fn a_removed_replica_need_not_follow_the_master() {
    let removed = format!("{WATCHED}remove-node replica1\nrun for 1s\n");
    assert_eq!(vitrine_core::sim::check::trouble(&plays(&removed)), None);
    let said = refusal(&format!("{removed}expect whole\n"));
    assert!(said.contains("S1 still lists replica1, which was removed"), "{said}");
}

#[test]
fn present_nodes_are_found_by_number() {
    let nodes = plays("nodes A B C\nremove-node A\n").present_nodes();
    let names = [0, 1, 2].map(|node| nodes.get(node).map(|entry| entry.name.as_str()));
    assert_eq!(names, [None, Some("B"), Some("C")]);
    assert_eq!(nodes.find(|entry| entry.name == "C").unwrap().0, 2);
}
