//! Writes a transaction before a restart, to test whether it survives.
//!
//! Some servers replay the AOF's transactions as the default user, and skip what that user may not run.
//! The probes send only single writes, so they would not show this loss.

use crate::directives::word;
use crate::lab::Step;
use crate::probe::{Probe, prefixes_for};
use crate::trial::{TICK_US, Trial};
use vitrine_core::node::Node;
use vitrine_core::sim::World;
use vitrine_report::NodeId;
use vitrine_report::login::Login;

/// A temporary password for logging in as another user, whose own password may be known only as a hash.
const PASSWORD: &str = "audit-transactions";
/// Runs the command in its arguments twice.
const SCRIPT: &str = "redis.call(unpack(ARGV)) redis.call(unpack(ARGV))";
/// Common write commands, with the arguments after the key. Each still counts as a change when repeated.
const WRITES: [(&str, &[&str]); 6] = [
    ("SET", &["1"]),
    ("INCR", &[]),
    ("HSET", &["field", "1"]),
    ("RPUSH", &["1"]),
    ("ZINCRBY", &["1", "member"]),
    ("XADD", &["*", "field", "1"]),
];

/// A write that the AOF of a node would skip in a transaction.
struct Skipped {
    login: Login,
    /// The user needs [`PASSWORD`] added first.
    needs_password: bool,
    commands: Vec<String>,
}

/// Returns commands that run a write twice in a transaction or script, if the user may use either.
/// Once is not enough, because a single write is logged without MULTI.
fn twice(master: &Node, user: &str, write: &[&str]) -> Option<Vec<String>> {
    let line = Vec::from_iter(write.iter().map(|it| word(it))).join(" ");
    if master.permits(user, &["MULTI"]) && master.permits(user, &["EXEC"]) {
        return Some(vec!["MULTI".into(), line.clone(), line, "EXEC".into()]);
    }
    master.permits(user, &["EVAL", SCRIPT, "0"]).then(|| vec![format!("EVAL {} 0 {line}", word(SCRIPT))])
}

/// Finds a write that some user may send to the probe's master, but that the default user of an `exposed` node may not run.
fn find_skipped(world: &World, probe: &Probe, exposed: &[NodeId]) -> Option<Skipped> {
    let master = world.node_at(probe.master)?;
    let own = Login { user: probe.workload.user.clone(), password: probe.workload.password.clone() };
    let users = world.users(world.name_of_host(probe.master))?.into_iter().filter(|user| user.is_on);
    let others =
        users.map(|user| (Login { user: user.name, password: PASSWORD.into() }, !user.needs_no_password));

    // The hash tag keeps the key in the probe's slot.
    let tag = probe.key.split(['{', '}']).nth(1).unwrap_or(&probe.key);
    [(own, false)].into_iter().chain(others).find_map(|(login, needs_password)| {
        let prefixes = prefixes_for(world, probe.master, &login).into_iter().chain([String::new()]);
        let keys = Vec::from_iter(prefixes.map(|prefix| format!("{prefix}audit:transaction:{{{tag}}}")));
        let mut writes = keys.iter().flat_map(|key| WRITES.map(|(name, rest)| [&[name, key], rest].concat()));
        let write = writes.find(|write| {
            let skips = |&node: &NodeId| world.node_at(node).is_some_and(|it| !it.permits("default", write));
            master.permits(login.name(), write) && exposed.iter().any(skips)
        })?;
        Some(Skipped { commands: twice(master, login.name(), &write)?, login, needs_password })
    })
}

impl Trial<'_> {
    /// Returns the nodes of a shard that this run restarts, and that load transactions as a restricted default user.
    fn exposed_nodes(&self, shard: usize) -> Vec<NodeId> {
        let is_exposed = |&node: &NodeId| {
            let server = self.baseline.world().node_at(node);
            self.hits(node) && server.is_some_and(|it| it.config().appendonly && it.replay_user().is_some())
        };
        self.baseline.layout.shards[shard]
            .members()
            .filter(|_| self.is_restart())
            .filter(is_exposed)
            .collect()
    }

    /// Writes one transaction to each shard that would lose it in this run's restart.
    pub async fn write_transactions(&mut self) -> Step {
        for shard in 0..self.session.probes.len() {
            let probe = &self.session.probes[shard];
            let exposed = self.exposed_nodes(shard);
            if !exposed.is_empty()
                && let Some(skipped) = find_skipped(self.world(), probe, &exposed)
            {
                self.write_transaction(probe.master, skipped).await?;
            }
        }
        Ok(())
    }

    /// Sends the commands as their user, with a temporary password if one is needed.
    async fn write_transaction(&mut self, master: NodeId, skipped: Skipped) -> Step {
        let Skipped { login, needs_password, commands } = skipped;
        let lab = &mut self.session.lab;
        let user = word(login.name());
        if needs_password {
            lab.send(master, format!("ACL SETUSER {user} >{PASSWORD}")).await.map_err(|_| {
                format!(
                    "testing the transactions of the user {user} needs a login that may run `ACL SETUSER`"
                )
            })?;
        }

        let written = lab.ask_as(master, &login, commands).await;
        written.map_err(|_| format!("a transaction of the user {user} failed"))?;
        if needs_password {
            lab.send(master, format!("ACL SETUSER {user} <{PASSWORD}")).await?;
        }
        self.session.advance(TICK_US).await
    }
}
