//! Keeps checks of roles and losses from passing just before a failover or a slot migration changes them.

use super::{LastFault, reachability, whole};
use crate::sentinel::FailoverState;
use crate::sim::drivers::scenario::expect::{CallFigure, Compare, Condition, Found, WriteStatus, found};
use crate::sim::model::ids::NodeId;
use crate::sim::support::units::show_time;
use crate::sim::world::World;
use crate::store::slot::key_slot;

/// The time that an election takes beyond the detection of a failure, in microseconds.
const ELECTION_US: u64 = 2_000_000;

/// Fails while the fault at `fault_us` is recent enough to cause a failover that would affect the condition.
pub(super) fn check(condition: &Condition, world: &World, fault_us: u64) -> Found {
    use Condition as C;
    let masters = match condition {
        C::Role { node, .. }
        | C::Slots { node, .. }
        | C::Replicas { node, .. }
        | C::Link { node, up: true } => Vec::from_iter(
            world.hosts.node_index(node).map(|node| world.hosts.master_followed_by(node).unwrap_or(node)),
        ),
        // A master that still runs accepts more writes, which its replacement will lack.
        C::Writes { status: WriteStatus::Lost, compare, .. }
        | C::Calls { figure: CallFigure::Lost, compare, .. }
            if *compare != Compare::AtLeast && has_running_workload(world) =>
        {
            world.hosts.ids().filter(|&node| reachability::responds(world, node).is_ok()).collect()
        }
        C::Writes { status: WriteStatus::AtRisk, compare, .. }
            if *compare != Compare::AtLeast && has_running_workload(world) =>
        {
            world.hosts.ids().collect()
        }
        _ => return Ok(()),
    };
    check_masters(masters, condition, world, fault_us)
}

/// Fails while the fault at `fault_us` is recent enough to cause a failover of one of these masters.
pub(super) fn check_masters(
    masters: Vec<NodeId>,
    condition: &Condition,
    world: &World,
    fault_us: u64,
) -> Found {
    // Failure reports take up to another timeout to spread.
    let Some(end_us) = world
        .failure_detection_us()
        .map(|us| fault_us.saturating_add(us.saturating_mul(2)).saturating_add(ELECTION_US))
    else {
        return Ok(());
    };
    if world.now_us() >= end_us {
        return Ok(());
    }

    // A broken link puts every further write at risk, even if no failover follows.
    if matches!(condition, Condition::Writes { status: WriteStatus::AtRisk, .. }) {
        world.hosts.ids().try_for_each(|node| reachability::link(world, node))?;
    }

    let followed = Vec::from_iter(world.hosts.ids().filter_map(|node| world.hosts.master_followed_by(node)));
    for master in masters.into_iter().filter(|master| followed.contains(master)) {
        found(reachability::keeps_its_role(world, master).is_ok(), || {
            format!(
                "a failover may still replace {} until {}; wait with `within`",
                world.hosts.name_of(master),
                show_time(end_us)
            )
        })?;
    }
    Ok(())
}

/// Fails while a failover that needs no fault, such as `CLUSTER FAILOVER`, is about to affect the condition.
pub(super) fn check_requested(condition: &Condition, world: &World) -> Found {
    use Condition as C;
    let nodes = match condition {
        C::Whole => Vec::from_iter(world.hosts.ids()),
        C::Role { node, .. }
        | C::Slots { node, .. }
        | C::Owner { node, .. }
        | C::AllSentinelsSay { node, .. }
        | C::SentinelSays { other: node, .. } => Vec::from_iter(world.hosts.node_index(node)),
        _ => return Ok(()),
    };

    for node in nodes {
        // During `FAILOVER`, the old master follows its replica before that has agreed to take over.
        for master in [Some(node), world.hosts.master_followed_by(node)].into_iter().flatten() {
            found(!is_handing_over(world, master), || {
                format!(
                    "a manual failover of {} is in progress; wait with `within`",
                    world.hosts.name_of(master)
                )
            })?;
        }
    }
    Ok(())
}

/// Fails while `move-slots` is about to take away the slots that a condition counts on.
pub(super) fn check_moving_slots(condition: &Condition, world: &World) -> Found {
    let (node, slot) = match condition {
        Condition::Owner { key, node } => (node, Some(key_slot(key.as_bytes()))),
        Condition::Slots { node, compare: Compare::Exactly, .. } => (node, None),
        _ => return Ok(()),
    };
    let Some((_, mover)) = world.clients.mover() else { return Ok(()) };

    let mut pending = mover.pending_slots(world.hosts.node_named(node)?);
    found(!pending.any(|pending| slot.is_none_or(|slot| slot == pending)), || {
        format!("`move-slots` is still taking slots from {node}; wait for `moved`")
    })
}

/// Checks that a node was a master. Otherwise the Sentinels name another one without having replaced it.
pub(super) fn was_replaced(
    world: &World,
    node: &str,
    name: Option<&str>,
    fault: Option<&LastFault>,
) -> Found {
    let index = world.hosts.node_named(node)?;
    if fault.is_some_and(|fault| fault.masters.contains(&index)) {
        return Ok(());
    }

    // A failover can also come without an injected fault, for example from the code under test.
    let mut views =
        world.hosts.sentinels().filter_map(|sentinel| world.hosts.sentinel_belief(sentinel, name));
    let has_failed_over = views.any(|view| view.config_epoch > 0);
    let may_have_been_master = world.hosts.procs[index].kind.holds_data()
        && (fault.is_none() || !whole::declares_replica(&world.spec(index.0).conf));
    found(has_failed_over && may_have_been_master, || {
        format!("{node} was not the master, so no failover has replaced it")
    })
}

/// Fails if a node was replaced before the last fault, so that its failover says nothing about that fault.
pub(super) fn check_new_failover(condition: &Condition, world: &World, fault: &LastFault) -> Found {
    let Condition::Replaced { node, .. } = condition else { return Ok(()) };
    found(!fault.replicas.contains(&world.hosts.node_named(node)?), || {
        format!("{node} was already a replica at the last fault. Name the node that was the master then")
    })
}

fn is_handing_over(world: &World, master: NodeId) -> bool {
    let is_taking_over = |node: NodeId| {
        let cluster = world.hosts.node_at(node).and_then(|node| node.cluster());
        cluster.is_some_and(|cluster| cluster.manual_failover_in_progress())
            && world.hosts.master_followed_by(node) == Some(master)
    };
    let is_forcing = |sentinel: NodeId| {
        let mut masters = world.hosts.sentinel_view(sentinel).into_iter().flat_map(|view| view.masters);
        masters.any(|view| {
            view.failover.is_some_and(|it| it.is_forced && it.state < FailoverState::ReconfReplicas)
                && world.hosts.node_at_place(&view.address) == Some(master)
        })
    };
    world.hosts.node_at(master).is_some_and(|node| node.is_failing_over())
        || world.hosts.ids().any(is_taking_over)
        || world.hosts.sentinels().any(is_forcing)
}

pub(super) fn has_running_workload(world: &World) -> bool {
    world.workloads().iter().any(|name| world.workload_stats(name).is_some_and(|stats| stats.running))
}
