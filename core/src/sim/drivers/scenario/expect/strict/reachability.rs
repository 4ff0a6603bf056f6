//! Compares what servers report about each other with the simulated machines.
//!
//! A server notices a fault only after a timeout. Until then, its report of a healthy link or cluster is out of date.

use crate::event::Opinion;
use crate::sim::drivers::scenario::expect::{
    Compare, Condition, Found, SentinelState, facts, found, read, sentinels,
};
use crate::sim::model::ids::NodeId;
use crate::sim::model::life::Life;
use crate::sim::model::op::Channel;
use crate::sim::observers::ledger::is_frozen;
use crate::sim::world::World;

/// Fails if a condition rests on a node that cannot be reached.
pub(super) fn check(condition: &Condition, world: &World) -> Found {
    use Condition as C;
    let id = |name: &str| world.hosts.node_named(name);

    match condition {
        C::Link { node, up: true } => link(world, id(node)?),
        C::Sees { node, other, opinion: Opinion::Ok } => sees(world, id(node)?, id(other)?),
        C::Replicas { node, compare, count } if *compare != Compare::AtMost => {
            let replicas = facts::replicas_of(world, node)?;
            at_least(*count, replicas.into_iter().map(|replica| link(world, id(replica)?)))
        }
        C::Known { node, compare, count } if *compare != Compare::AtMost && world.node(node).is_some() => {
            let node = id(node)?;
            let others = world.hosts.ids().filter(|&other| other != node);
            at_least(*count, others.map(|other| knows_id(world, other, node)))
        }
        C::Cluster { ok: true, node: Some(node) } => cluster(world, id(node)?),
        C::Cluster { ok: true, node: None } => {
            let mut asked = world.hosts.ids().filter(|&node| responds(world, node).is_ok());
            asked.try_for_each(|node| cluster(world, node))
        }

        C::SentinelIs { node, state: SentinelState::Ok, name } | C::SentinelSays { node, name, .. } => {
            sentinel(world, id(node)?, name.as_deref())
        }
        C::SentinelsSay { compare, count, node, name } if *compare != Compare::AtMost => {
            let says =
                |&it: &NodeId| sentinels::says(world, world.hosts.name_of(it), node, name.as_deref()).is_ok();
            at_least(
                *count,
                world.hosts.sentinels().filter(says).map(|it| sentinel(world, it, name.as_deref())),
            )
        }
        C::SentinelsAre { compare, count, state: SentinelState::Ok, name } if *compare != Compare::AtMost => {
            let is_ok = |&it: &NodeId| {
                sentinels::is(world, world.hosts.name_of(it), SentinelState::Ok, name.as_deref()).is_ok()
            };
            at_least(
                *count,
                world.hosts.sentinels().filter(is_ok).map(|it| sentinel(world, it, name.as_deref())),
            )
        }
        C::AllSentinelsSay { name, .. } | C::Replaced { name, .. } => {
            let mut asked = world.hosts.sentinels().filter(|&node| responds(world, node).is_ok()).peekable();
            found(asked.peek().is_some(), || "no Sentinel responds".into())?;
            asked.try_for_each(|node| {
                monitors_a_master(world, node)?;
                sentinel(world, node, name.as_deref())
            })
        }

        C::Owner { node, .. } => keeps_its_role(world, id(node)?),
        C::Value { key, node: None, .. }
        | C::ValueLike { key, node: None, .. }
        | C::Key { key, node: None, .. } => {
            read::check_one_master(world)?;
            serves(world, id(facts::owner(world, key)?)?)
        }
        C::Read { command, node: None, .. } | C::ReadLike { command, node: None, .. } => {
            serves(world, id(read::Request::new(world, command, None)?.node)?)
        }
        _ => Ok(()),
    }
}

/// An upper limit such as `sentinels 0 sdown` also holds while no Sentinel has noticed a fault.
pub(super) fn check_sentinel_limit(condition: &Condition, world: &World) -> Found {
    match condition {
        Condition::SentinelsSay { compare, count, name, .. }
        | Condition::SentinelsAre { compare, count, name, .. }
            if *compare == Compare::AtMost || *count == 0 =>
        {
            let mut asked = world.hosts.sentinels().filter(|&node| responds(world, node).is_ok());
            asked.try_for_each(|node| sentinel(world, node, name.as_deref()))
        }
        _ => Ok(()),
    }
}

/// Passes if `wanted` of the results pass. Otherwise returns the first failure.
fn at_least(wanted: u64, results: impl Iterator<Item = Found>) -> Found {
    let mut passed = 0;
    let mut first_failure = Ok(());
    for result in results {
        passed += u64::from(result.is_ok());
        first_failure = first_failure.and(result);
        if passed >= wanted {
            return Ok(());
        }
    }
    first_failure
}

pub(super) fn responds(world: &World, node: NodeId) -> Found {
    let process = &world.hosts.procs[node];
    // Its next write to the AOF will block it.
    let is_stalling =
        process.disk.trouble.stalled && process.node().is_some_and(|node| node.config().appendonly);
    found(
        process.life == Life::Running && !is_stalling && !is_frozen(process) && !process.is_exiting(),
        || format!("{} is down, stopping or blocked", process.name),
    )
}

fn reaches(world: &World, from: NodeId, to: NodeId) -> Found {
    responds(world, from)?;

    let net = &world.hosts.net;
    found(responds(world, to).is_ok() && net.open(from.0, to.0) && net.open(to.0, from.0), || {
        format!(
            "{} cannot reach {}, whatever it reports so far",
            world.hosts.name_of(from),
            world.hosts.name_of(to)
        )
    })
}

fn sees(world: &World, node: NodeId, other: NodeId) -> Found {
    reaches(world, node, other)?;
    knows_id(world, node, other)
}

/// A node that has lost its nodes.conf has a new ID, and the old one is about to be flagged.
pub(super) fn knows_id(world: &World, node: NodeId, other: NodeId) -> Found {
    let id = world.hosts.node_at(other).and_then(|other| Some(other.cluster()?.myself().name));
    let view = world.hosts.node_at(node).and_then(|node| node.cluster_view());
    let is_known =
        id.zip(view).is_some_and(|(id, view)| view.nodes.iter().any(|known| known.name == id.as_str()));
    found(is_known, || format!("{} knows only an earlier process at that address", world.hosts.name_of(node)))
}

/// Checks the link of a replica. Passes for any other node.
pub(super) fn link(world: &World, replica: NodeId) -> Found {
    let Some(master) = world.hosts.master_followed_by(replica) else { return Ok(()) };
    reaches(world, replica, master)?;

    let is_dropped = world.hosts.node_at(master).is_some_and(|master| master.status().replicas.is_empty())
        || world.hosts.net.is_resetting(&world.hosts.s, [replica.0, master.0], Channel::Resp);
    found(!is_dropped, || format!("the link of {} to its master is closing", world.hosts.name_of(replica)))?;

    // A power loss closes no socket, so a replica can still report a link to its master's previous process.
    let replid = |node| Some(world.hosts.node_at(node)?.status().replid);
    found(replid(master) == replid(replica), || {
        format!("{} has not reconnected to its master", world.hosts.name_of(replica))
    })
}

/// Returns the masters that have slots, according to a node.
fn slot_owners(world: &World, node: NodeId) -> Vec<NodeId> {
    let known = world
        .hosts
        .node_at(node)
        .and_then(|node| node.cluster_view())
        .into_iter()
        .flat_map(|view| view.nodes);
    let owners = known.filter(|known| !known.slots.is_empty());
    owners.filter_map(|owner| world.hosts.node_of_id(&owner.name)).collect()
}

fn reaches_majority(world: &World, node: NodeId, voters: &[NodeId]) -> Found {
    at_least(voters.len() as u64 / 2 + 1, voters.iter().map(|&voter| reaches(world, node, voter)))
}

/// Checks that a node will still report `cluster_state:ok` once it has noticed the active faults.
fn cluster(world: &World, node: NodeId) -> Found {
    let owners = slot_owners(world, node);
    reaches_majority(world, node, &owners)?;

    if world.hosts.node_at(node).is_some_and(|node| node.config().cluster_require_full_coverage) {
        owners.iter().try_for_each(|&owner| reaches_majority(world, owner, &owners))?;
    }
    Ok(())
}

pub(super) fn monitors_a_master(world: &World, sentinel: NodeId) -> Found {
    found(world.hosts.sentinel_belief(sentinel, None).is_some(), || {
        format!("{} monitors no master", world.hosts.name_of(sentinel))
    })
}

/// Checks that a Sentinel reaches the master that it names, or has noticed that it does not.
fn sentinel(world: &World, sentinel: NodeId, name: Option<&str>) -> Found {
    let view = world.hosts.sentinel_belief(sentinel, name).filter(|view| !view.is_subjectively_down);
    match view.and_then(|view| world.hosts.node_at_place(&view.address)) {
        Some(master) => reaches(world, sentinel, master),
        None => Ok(()),
    }
}

fn serves(world: &World, master: NodeId) -> Found {
    keeps_its_role(world, master)?;
    cluster(world, master)
}

/// Checks that a master responds, and is not about to be replaced.
pub(super) fn keeps_its_role(world: &World, master: NodeId) -> Found {
    responds(world, master)?;

    let mut voters = slot_owners(world, master);
    voters.extend(world.hosts.sentinels());
    let live = Vec::from_iter(voters.iter().copied().filter(|&voter| responds(world, voter).is_ok()));
    reaches_majority(world, master, &live)
}
