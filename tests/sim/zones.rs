//! Zones: faults that hit all their nodes, and what is said of their loss beforehand.

use crate::common::*;
use vitrine_core::sim::World;

const CLUSTER: &str = "cluster shards 3 replicas 1 timeout 1s\nformed\nexpect whole within 30s\n";
const WATCHED: &str = "sentinels S1 S2 S3 of mymaster quorum 2 down-after 1s\nexpect whole within 40s\n";

/// The zones of which it is said that the world would not survive their loss.
fn needed(world: &World) -> Vec<String> {
    let zones = world.zones();
    let losses = world.zone_losses(&zones);
    assert_eq!(losses.len(), zones.len());
    zones.into_iter().zip(losses).filter(|(_, loss)| !loss.is_survived()).map(|(zone, _)| zone.name).collect()
}

#[test]
fn what_is_said_of_a_zone_of_a_cluster_comes_true() {
    for (zones, wanted) in [
        ("zone a A1 B2\nzone b B1 C2\nzone c C1 A2\n", ""),
        ("zone a A1 B1 C2\nzone b C1 A2 B2\n", "a"),
        ("zone a A1 A2\nzone b B1 C2\nzone c C1 B2\n", "a"),
    ] {
        let world = plays(&format!("{CLUSTER}{zones}"));
        assert_eq!(needed(&world).join(" "), wanted, "{zones}");
        for zone in world.zones() {
            let end = if zone.name == wanted { "fail" } else { "ok" };
            plays(&format!("{CLUSTER}{zones}crash zone {}\nrun for 12s\nexpect cluster {end}\n", zone.name));
        }
    }
}

#[test]
fn what_is_said_of_a_zone_with_sentinels_comes_true() {
    let spread = format!("{WATCHED}zone a master S1\nzone b replica1 S2\nzone c replica2 S3\n");
    let world =
        plays(&format!("{spread}crash zone a\nexpect sentinels replaced master within 40s\nrun for 5s\n"));
    assert!(needed(&plays(&spread)).is_empty());
    assert_eq!(needed(&world).len(), 1, "with one zone gone, the new master's is needed");

    let heavy = format!("{WATCHED}zone a master S1 S2\nzone b replica1 replica2 S3\n");
    assert_eq!(needed(&plays(&heavy)), ["a"]);
    plays(&format!(
        "{heavy}crash zone a\nrun for 30s\nexpect role replica1 replica\nexpect role replica2 replica\n"
    ));
}

#[test]
fn a_zone_stands_for_its_nodes_in_every_fault() {
    let world = plays(&format!(
        "{CLUSTER}zone eu-1a A1 B2\nZONE EU-1B B1 C2\nzone c C1 A2\nkill B2\npause zone EU-1A for 100ms\nexpect process A1 paused\nrun for 200ms\n\
         expect process A1 running\nstart zone eu-1a\nexpect whole within 30s\n\
         partition zone eu-1a | zone eu-1b zone c\nexpect role A2 master within 20s\nheal\nexpect whole within 30s\n\
         cut zone eu-1b zone c\nexpect sees B1 C1 pfail within 10s\nheal link zone eu-1b zone c\nexpect whole within 30s\n\
         crash zone c\nexpect process C1 no-power\nexpect process A2 no-power\nheal zone c\nexpect whole within 40s\n"
    ));
    replays(&world);
    assert!(refusal("zone a A1\ncrash zone b\n").contains("there is no zone `b`; the zones are a"));
}

#[test]
fn machines_are_the_zones_where_none_is_named() {
    let nodes: String = [("A1", 1), ("B2", 1), ("B1", 2), ("C2", 2), ("C1", 3), ("A2", 3)]
        .iter()
        .zip(7001..)
        .map(|((name, host), port)| format!("node {name} ip 10.1.0.{host} port {port}\n"))
        .collect();
    let head = format!(
        "{nodes}conf all add \"cluster-enabled yes\\ncluster-node-timeout 1000\"\nshard A1 A2\nshard B1 B2\nshard C1 C2\n"
    );
    let world = plays(&format!(
        "{head}expect whole within 40s\ncrash zone 10.1.0.1\nexpect role A2 master within 20s\n"
    ));
    assert_eq!(world.zones().iter().filter(|zone| zone.is_machine && zone.nodes.len() == 2).count(), 3);
}

/// Scenarios from before there were zones may have such names.
#[test]
fn a_node_may_be_called_zone() {
    plays(
        "nodes zone a user\nrun for 1s\nkill zone\nexpect process zone killed\npartition zone a | user\nworkload app seeds a user\nworkload more seeds a user rate 5\n",
    );
}

#[test]
fn a_replica_that_cannot_log_in_or_is_cut_off_saves_no_zone() {
    let zones = "zone a A1 B2\nzone b B1 C2\nzone c C1 A2\n";
    let locked = format!(
        "cluster shards 3 replicas 1 timeout 1s\nformed\nconf A1 add \"requirepass x\"\n{zones}run for 15s\n"
    );
    assert_eq!(needed(&plays(&locked)), ["a"]);
    plays(&format!("{locked}crash zone a\nrun for 15s\nexpect role A2 replica\n"));
    assert_eq!(
        needed(&plays(&format!("{CLUSTER}{zones}run for 2s\npartition zone a | zone b zone c\n"))),
        ["b", "c"]
    );
}

#[test]
fn each_watched_master_has_its_own_quorum() {
    let second = "sentinel monitor other 10.0.0.3 7003 3";
    let confs: String = ["S1", "S2", "S3"].map(|name| format!("conf {name} add {second:?}\n")).concat();
    let head = "nodes one copy two\nconf copy add \"replicaof 10.0.0.1 7001\"\nsentinels S1 S2 S3 of first quorum 2\n";
    let world = plays(&format!("{head}{confs}zone a one S1\nrun for 25s\n"));
    assert!(needed(&world).is_empty(), "{:?}", world.zone_losses(&world.zones()));
}
