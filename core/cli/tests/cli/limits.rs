//! Small inputs that would take gigabytes if they were refused late.

use crate::pods::pod;
use crate::{folder, vitrine};

#[test]
fn too_many_nodes_are_refused_before_they_run() {
    let line = |n: u32| {
        let (myself, first) = (if n == 0 { "myself," } else { "" }, n * 32);
        let address = format!("10.{}.{}.1:6379@16379", n / 250, n % 250);
        format!("{:040} {address} {myself}master - 0 0 {n} connected {first}-{}\n", n + 1, first + 31)
    };
    let nodes: String = (0..512).map(line).collect();
    let scenario = "vitrine 1\ncluster shards 512 replicas 0\nexpect process A1 ended\n";
    for (name, text) in [("nodes.txt", &*nodes), ("big.vitrine", scenario)] {
        vitrine(folder(&[(name, text.as_bytes())]), &format!("audit {name}"))
            .expect(2, "at most 128 nodes, not 512");
    }
}

#[test]
fn run_and_check_share_one_node_limit() {
    let world = "cluster shards 2048 replicas 1\nformed\n";
    let scenario = format!("vitrine 1\n{world}");
    let added = "vitrine 1\ncluster shards 1024 replicas 1\nadd-node extra\n";
    let lesson =
        format!("# Large\n\n```vitrine\n{scenario}```\n\n## Step\n\n```vitrine\nA1> PING\nexpect ok\n```\n");
    let files = folder(&[
        ("big.vitrine", scenario.as_bytes()),
        ("added.vitrine", added.as_bytes()),
        ("lesson.md", lesson.as_bytes()),
        ("r.sh", b"redis-cli -h A1 set a 1\n"),
    ]);

    for line in ["run big.vitrine", "check r.sh --on big.vitrine", "check --lesson lesson.md"] {
        vitrine(&files, line).expect(2, "at most 2,048 cluster nodes and Sentinels, not 4,096");
    }
    vitrine(&files, "run added.vitrine").expect(2, "not 2,049").expect(2, "fewer shards");
}

#[test]
fn servers_outside_a_cluster_do_not_count_toward_the_node_limit() {
    let names: String = (0..2100).map(|number| format!("nodes n{number}\n")).collect();
    let scenario = format!("vitrine 1\n{names}expect process n0 running within 1s\n");
    vitrine(folder(&[("a.vitrine", scenario.as_bytes())]), "run a.vitrine").expect(0, "PASSED");
}

#[test]
fn too_many_databases_are_refused_wherever_they_are_set() {
    for (name, text) in [
        ("redis.conf", "databases 2000000000\n"),
        ("valkey.conf", "cluster-enabled yes\ncluster-databases 2000000000\n"),
        ("compose.yml", "services:\n  db: {image: redis, command: redis-server --databases 2000000000}\n"),
        ("pod.yaml", &pod("exec redis-server --databases 2000000000")),
        ("a.vitrine", "vitrine 1\nnodes A1\nconf A1 \"databases 2000000000\"\n"),
    ] {
        vitrine(folder(&[(name, text.as_bytes())]), &format!("audit {name}"))
            .expect(2, "databases 2000000000` exceeds");
    }
}

#[test]
fn a_scenario_and_a_backup_may_be_larger_than_a_configuration_file() {
    let file = |n| format!("file A1 f{n} text \"{}\"\n", "x".repeat(1_000_000));
    let files: String = (0..18).map(file).collect();
    let scenario = format!("vitrine 1\nnodes A1\n{files}expect role A1 master within 1s\n");
    vitrine(folder(&[("big.vitrine", scenario.as_bytes())]), "run big.vitrine").expect(0, "PASSED");

    let released = include_str!("../../../../tests/stored/ca545ae/clusters/hosts/indexeddb.json");
    let backup = format!("{released}{}", " ".repeat(17 << 20));
    let files =
        folder(&[("cluster.vitrine.json", backup.as_bytes()), ("get.sh", b"redis-cli -c -h A1 GET color\n")]);
    vitrine(files, "check get.sh --on cluster.vitrine.json --runs 1 --verbose").expect(0, "blue");
}
