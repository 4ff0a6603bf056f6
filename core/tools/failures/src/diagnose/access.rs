//! Whether clients can still log in and read after a failover or a restart.
//!
//! There are two checks on a finished run (a `Trial`). `failed_read` tries the login of the probe, the
//! audit's own client. `lost_user` compares the ACL rules of the old and the new master, which covers the
//! other users.

use crate::cause::Cause;
use crate::measurement::{Harm, Symptom};
use crate::trial::Trial;
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::users::{Allowed, UserView};
use vitrine_report::NodeId;

/// Returns a symptom of a shard's current master that needs an operator.
fn symptom(trial: &Trial, shard: usize, cause: Cause, why: String) -> Symptom {
    let master = trial.world().name_of_host(trial.session.probes[shard].master);
    Symptom {
        harm: Harm { needs_operator: true, ..Harm::default() },
        shard: Some(shard),
        proof: vec![format!("role {} master", show_name(master))],
        ..Symptom::new(cause, why, trial.now_us())
    }
}

/// Finds a master that accepts the probe's writes, but no longer its login or its read.
pub fn failed_read(trial: &Trial) -> Option<Symptom> {
    trial.session.probes.iter().enumerate().find_map(|(at, probe)| {
        let old = trial.baseline.layout.shards[at].master;
        let has_changed = trial.hits(old) || probe.master != old;
        let should_read = has_changed && probe.could_read && probe.is_steady(trial.now_us());
        let (cause, why) = should_read.then(|| probe.read_back(trial.world()))??;
        Some(symptom(trial, at, cause, format!("As a master, {why}.")))
    })
}

/// Returns whether the order of the rules makes `new` deny something that `old` permits. For example,
/// `-@dangerous +info` permits INFO, but `+info -@dangerous` does not. Since Redis 7.2, rules are listed in
/// the order in which they were given.
fn denies_later(new: &str, old: &str) -> bool {
    let [new, old] = [new, old].map(|rules| rules.split(' ').collect::<Vec<_>>());
    let position_in_new = |rule: &str| new.iter().position(|own| *own == rule);
    // Rules for two different commands do not overlap.
    let command = |rule: &str| rule[1..].split('|').next().map(str::to_owned);
    let may_overlap = |a: &str, b: &str| a.contains('@') || b.contains('@') || command(a) == command(b);
    old.iter().enumerate().filter(|(_, rule)| rule.starts_with('-')).any(|(at, denial)| {
        let mut later = old[at..].iter().filter(|rule| rule.starts_with('+') && may_overlap(rule, denial));
        later.any(|permission| position_in_new(denial) > position_in_new(permission))
    })
}

/// Returns the databases that Valkey's `db=` and `resetdbs` leave a user, or `None` for all of them.
fn databases(user: &UserView) -> Option<Vec<&str>> {
    let mut rules = user.line.split(' ').take_while(|rule| !rule.starts_with('('));
    let list = rules.find_map(|rule| rule.strip_prefix("db=").or((rule == "resetdbs").then_some("")))?;
    Some(list.split_terminator(',').collect())
}

/// Returns whether `new` permits everything that `old` does.
fn covers(new: &Allowed, old: &Allowed) -> bool {
    let has_all = |rules: &str, wanted: &str, sign: &str| {
        wanted
            .split_whitespace()
            .filter(|rule| rule.starts_with(sign))
            .all(|rule| rules.split(' ').any(|own| own == rule))
    };
    let has_commands = has_all(&new.commands, &old.commands, "+")
        && has_all(&old.commands, &new.commands, "-")
        && !denies_later(&new.commands, &old.commands);
    (new.commands == "+@all" || has_commands)
        && (new.keys == "~*" || has_all(&new.keys, &old.keys, ""))
        && (new.channels == "&*" || has_all(&new.channels, &old.channels, ""))
}

/// Returns whether the user `new` has the passwords and all the permissions of `old`.
fn replaces(new: &UserView, old: &UserView) -> bool {
    let mut hashes = old.line.split(' ').filter(|word| word.starts_with('#'));
    let has_login =
        new.needs_no_password || (!old.needs_no_password && hashes.all(|it| new.line.contains(it)));
    let has_databases = databases(new)
        .is_none_or(|new| databases(old).is_some_and(|old| old.iter().all(|db| new.contains(db))));
    new.name == old.name
        && has_databases
        && new.is_on
        && has_login
        && old.allows.iter().all(|old| new.allows.iter().any(|new| covers(new, old)))
}

/// Returns whether an ACL user is for applications. Users for replication and Sentinel need no comparison,
/// because the run fails to recover without them.
fn is_for_clients(world: &World, sentinels: &[NodeId], user: &UserView) -> bool {
    let names_user = |line: &str| matches!(line.split_whitespace().collect::<Vec<_>>()[..], [_, "auth-user", _, name] if name == user.name);
    let is_for_sentinels = || sentinels.iter().any(|&node| world.conf_on_disk(node).lines().any(names_user));
    user.is_on
        && user
            .allows
            .iter()
            .any(|it| !it.keys.is_empty() || (!it.channels.is_empty() && !is_for_sentinels()))
}

/// Finds an ACL user that worked on a shard's master, but not on the node that has replaced it.
pub fn lost_user(trial: &Trial) -> Option<Symptom> {
    let before = trial.baseline.world();
    let world = trial.world();
    let shards = trial.baseline.layout.shards.iter().zip(&trial.session.probes).enumerate();
    shards.filter(|(_, (shard, probe))| shard.master != probe.master).find_map(|(at, (shard, probe))| {
        let old = before.name_of_host(shard.master);
        let new = world.name_of_host(probe.master);
        let users = world.users(new)?;
        let is_lost = |user: &UserView| {
            !users.iter().any(|new| replaces(new, user)) && is_for_clients(before, &shard.sentinels, user)
        };
        let user = before.users(old)?.into_iter().find(is_lost)?.name;
        let why = format!(
            "The user `{user}` of {old} is missing on its successor {new}, or has other passwords or fewer rights there."
        );
        Some(symptom(trial, at, Cause::ClientAuth, why))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_core::sim::language::Scenario;

    #[test]
    fn the_order_of_rules_and_valkeys_databases_count() {
        let is_replaced = |old: &str, new: &str| {
            let user = |node, rules| format!("conf {node} add \"user app on nopass ~* {rules}\"");
            let text = format!(
                "vitrine 1\nnodes A B\nversion valkey-9\n{}\n{}\nrun for 100ms",
                user("A", old),
                user("B", new)
            );
            let (world, _) = Scenario::parse(&text).unwrap().run(u64::MAX).unwrap();
            let [old, new] = ["A", "B"]
                .map(|node| world.users(node).unwrap().into_iter().find(|it| it.name == "app").unwrap());
            replaces(&new, &old)
        };
        assert!(!is_replaced("+@all -@dangerous +info", "+@all +info -@dangerous"));
        assert!(is_replaced("+@read -keys +set", "+@read +set -keys"));
        assert!(!is_replaced("+@all", "+@all db=0"));
        assert!(!is_replaced("+@all db=0,1", "+@all db=0"));
        assert!(is_replaced("+@all db=0", "+@all db=0,1"));
    }
}
