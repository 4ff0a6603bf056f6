//! `formed` together with the other lines of a head.

use crate::common::*;

const HEAD: &str =
    "cluster timeout 2s\nformed\nconf all add \"appendonly no\\nrepl-diskless-sync-delay 0\"\n";
const FAILS_OVER: &str = "expect cluster ok within 200ms\nexpect formed within 1s\nexpect whole within 5s\n\
                          expect known A1 5\nexpect slots A1 5461\nkill A1\nexpect role A2 master within 15s\n";

#[test]
fn a_node_with_a_dump_stays_in_the_cluster() {
    let world = plays(&format!(
        "{HEAD}file A1 dump-1.rdb keys \"slots 0-5460\\n20 string\"\n{FAILS_OVER}expect keys A2 20\n"
    ));
    assert_eq!(world.first_files().iter().map(|file| &*file.path).collect::<Vec<_>>(), ["dump-1.rdb"]);
    replays(&world);
}

#[test]
fn other_lines_of_the_head_keep_a_node_in_the_cluster() {
    for lines in [
        "file A2 notes.txt text hello",
        "conf A1 add \"aclfile users.acl\"\nfile A1 users.acl text \"user shop on >pw ~* +@all\\n\"",
        "file A1 /etc/redis.conf text \"port 7100\\ncluster-enabled yes\\ncluster-node-timeout 2000\\nrepl-diskless-sync-delay 0\\n\"",
        "conf A1 add \"cluster-port 9000\\ncluster-config-file ./other.conf\"",
        "conf all add \"dir /tmp\"",
        "conf all add \"requirepass pw\\nmasterauth pw\"",
        "conf A1 add \"cluster-announce-ip 10.0.0.1\\ncluster-announce-hostname a1.example\"",
    ] {
        plays(&format!("{HEAD}{lines}\n{FAILS_OVER}"));
    }
}

#[test]
fn a_nodes_conf_that_does_not_fit_the_others_is_refused() {
    let line = format!("{} 10.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-5460\\n", "a".repeat(40));
    let said = refusal(&format!("{HEAD}file A1 cluster-node-1.conf text \"{line}\"\n"));
    assert!(said.contains("A1 has its own cluster-node-1.conf"), "{said}");
    plays(&format!(
        "{HEAD}file A1 cluster-node-1.conf text \"damaged\\n\"\nexpect log A1 \"*corrupted cluster config file*\" within 1s\n"
    ));
}
