//! The usual causes of error replies and of lost writes.

use vitrine_core::sim::ledger::CauseKind;

/// Pairs of an error substring and the advice for it.
const ADVICE: &[(&str, &str)] = &[
    (
        "NOAUTH",
        "Add `-a PASSWORD`, or `export REDISCLI_AUTH=PASSWORD`. Each redis-cli is a new connection, so an earlier AUTH does not count.",
    ),
    ("WRONGPASS", "Use the password that this node has now. For a user of the ACL, add `--user NAME`."),
    ("NOPERM", "This user may not do that. Log in as one who may."),
    (
        "without any password configured",
        "This node has no password. Leave `-a` and REDISCLI_AUTH out for it.",
    ),
    (
        "send CLUSTER FAILOVER to a replica",
        "This node is a master. Send `CLUSTER FAILOVER` to the replica that is to take over.",
    ),
    (
        "Master is down or failed",
        "Hand over before you stop the master. If it is gone for good, use `CLUSTER FAILOVER FORCE`.",
    ),
    ("can't forget myself", "Send `CLUSTER FORGET` to every node except the one that leaves."),
    (
        "Can't forget my master",
        "Give this replica another master first, or let it take over with `CLUSTER FAILOVER`.",
    ),
    (
        "Unknown node",
        "Give the id, not a name or an address. After `CLUSTER MEET`, wait until this node lists it in `CLUSTER NODES`.",
    ),
    (
        "I don't know about node",
        "Give the id, not a name or an address. After `CLUSTER MEET`, wait until this node lists it in `CLUSTER NODES`.",
    ),
    (
        "must be empty and without assigned slots",
        "This node is a master with slots or keys. Hand over to its replica, or move its slots away first.",
    ),
    ("only replicate a master", "That id is a replica's. Give the id of its master."),
    ("Can't replicate myself", "That is this node's own id. Give the id of the master."),
    (
        "Invalid node address",
        "`CLUSTER MEET` takes an IP address and a port. Redis 7.0 takes no host name there.",
    ),
    ("master nodes containing keys", "Hand over to a replica, or move the slots away first."),
    ("is already busy", "The slot has an owner. Move it with `redis-cli --cluster reshard`."),
    (
        "is not empty",
        "Move its slots away first. A node that is to join needs `FLUSHALL` and `CLUSTER RESET`.",
    ),
    ("MOVED ", "Another master has this key. Add `-c`, so that redis-cli follows."),
    ("ASK ", "The slot of this key is moving. Add `-c`, so that redis-cli follows."),
    ("CROSSSLOT", "Send one command for each key, or give the keys one hash tag."),
    ("CLUSTERDOWN", "Wait until `CLUSTER INFO` says `cluster_state:ok`."),
    ("READONLY", "This node is a replica now. Send the command to its master."),
    ("LOADING", "The node still reads its data. Wait until `PING` answers `PONG`."),
    (
        "not allowed in cluster mode",
        "In a cluster, use `CLUSTER REPLICATE` and `CLUSTER FAILOVER`, and only database 0.",
    ),
    (
        "cluster support disabled",
        "This server is in no cluster. Open the cluster that the runbook is for, or use `REPLICAOF`.",
    ),
    ("NOGOODSLAVE", "Wait until a replica is in sync, and the Sentinel has seen that: it asks every 10 s."),
    ("INPROG", "A failover is running. Wait until it is over."),
    ("No such master with that name", "`SENTINEL MASTERS` lists the names."),
    ("already in progress", "Wait until `INFO persistence` says that it is over."),
    ("immutable config", "Change it in redis.conf, and restart the node."),
    ("protected config", "Change it in redis.conf, and restart the node."),
    ("Unknown option", "Check the name of the directive with `CONFIG GET`."),
    ("unknown command", "Check the spelling, and whether the command is for a server or for a Sentinel."),
    ("nknown subcommand", "Check the spelling. The servers here have the commands of Redis 7.0."),
    ("wrong number of arguments", "An argument is missing, or there is one too many."),
    ("slots are open", "Finish the move, or run `redis-cli --cluster fix`."),
    ("slots are covered", "Start the missing master, or run `redis-cli --cluster fix`."),
    ("don't agree", "Wait a few seconds after a change, until all nodes know of it."),
    (
        "Could not connect",
        "The node does not run at this point. Ask it before you stop it, or wait until `PING` answers after its start.",
    ),
    ("No answer", "The node is paused, busy or cut off at this point."),
];

/// Returns the advice for an error reply; empty if there is none.
pub fn on_error(error: &str) -> &'static str {
    ADVICE.iter().find(|(part, _)| error.contains(part)).map_or("", |(_, advice)| advice)
}

/// Returns how to avoid a loss.
pub fn on_loss(cause: CauseKind) -> &'static str {
    use CauseKind as C;
    match cause {
        C::AsyncReplication | C::MinorityMaster | C::ReturnedMaster => {
            "Stop the writes before the roles change. `CLUSTER FAILOVER` without FORCE or TAKEOVER does that, and so does `FAILOVER TIMEOUT 5000`; \
             before `SENTINEL FAILOVER`, send `CLIENT PAUSE 15000 WRITE` to the master."
        }
        C::StaleReplica | C::NeverSynced => {
            "Let a replica take over only when its `INFO replication` says `master_link_status:up`."
        }
        C::WipedDisk | C::Discarded | C::OtherFiles => {
            "Make sure that another master has the data before a node gives it up."
        }
        C::OldSnapshot | C::NoFiles | C::IdleAof => {
            "Hand over to a replica first, or stop the node with `SHUTDOWN SAVE`."
        }
        _ => "Hand over to a replica first, and stop the node with SIGTERM or `SHUTDOWN`.",
    }
}

/// Returns all advice in this file.
#[cfg(test)]
pub fn all() -> impl Iterator<Item = &'static str> {
    use CauseKind as C;
    let losses = [C::AsyncReplication, C::StaleReplica, C::WipedDisk, C::OldSnapshot, C::UnsyncedTail];
    ADVICE.iter().map(|(_, advice)| *advice).chain(losses.map(on_loss))
}

/// Returns whether an error is transient, so that a retry can succeed.
pub fn is_transient(error: &str) -> bool {
    let parts = [
        "Could not connect",
        "No answer",
        "closed the connection",
        "reset by peer",
        "LOADING",
        "CLUSTERDOWN",
        "MASTERDOWN",
        "TRYAGAIN",
    ];
    parts.iter().any(|part| error.contains(part))
}
