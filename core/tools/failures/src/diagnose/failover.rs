//! Explains why no replica has replaced a failed master.
//!
//! `no_failover` first rules out the simple reasons, such as a missing replica. Then it asks the surviving
//! cluster replicas or Sentinels what they are waiting for. `trial.hits(node)` means that the run's failure
//! was injected into that node, and `trial.baseline` is the state before it.

use super::timeouts::timeout_of;
use crate::cause::Cause;
use crate::trial::Trial;
use vitrine_core::cluster::waits::TakeoverWait;
use vitrine_core::sentinel::Unfit;
use vitrine_core::sim::obstacle::sentinel::FailoverWait;
use vitrine_experiment::health::Problem;
use vitrine_experiment::health::is_about_auth;
use vitrine_experiment::layout::{Shard, TIMEOUT_US_MAX, is_loopback, node_at};
use vitrine_report::NodeId;
use vitrine_report::audit::TargetKind;
use vitrine_report::numbers::names;
use vitrine_report::secrets::redacted;

/// A cause, the sentence that explains it, and whether it is transient: another election may still succeed.
type Reason = (Cause, String, bool);

/// Returns what keeps a shard from failing over.
pub fn no_failover(trial: &Trial, shard: &Shard) -> Option<Reason> {
    let world = trial.world();
    let master = world.name_of_host(shard.master);
    let list =
        |nodes: &[NodeId]| names(&nodes.iter().map(|&node| world.name_of_host(node)).collect::<Vec<_>>());
    let survivors: Vec<NodeId> = shard.replicas.iter().copied().filter(|&node| !trial.hits(node)).collect();

    let (cause, why) = if shard.replicas.is_empty() {
        (Cause::NoReplica, format!("{master} has no replica that could take over."))
    } else if shard.slot.is_none() && shard.sentinels.is_empty() {
        let result = format!("nothing promotes {} when {master} fails", list(&shard.replicas));
        let why = match world.sentinels().next() {
            Some(_) => format!(
                "No Sentinel monitors {master}, so {result}.{}",
                stray_sentinel(trial).unwrap_or_default()
            ),
            None => format!("Without Sentinel or cluster mode, {result}."),
        };
        (Cause::NoPromotion, why)
    } else if survivors.is_empty() {
        (
            Cause::SharedFate,
            format!("{master} fails together with {}, so no replica is left.", list(&shard.replicas)),
        )
    } else if survivors.iter().all(|&node| trial.baseline.world().trouble_of(node).is_some()) {
        (Cause::Degraded, format!("{master} has no running replica."))
    } else if trial.baseline.layout.detection_us > TIMEOUT_US_MAX {
        let timeout = timeout_of(trial, shard);
        (Cause::SlowDetection, format!("{master} counts as down only after {timeout}."))
    } else {
        let (cause, why, is_transient) = if shard.slot.is_some() {
            in_cluster(trial, shard, &survivors)?
        } else {
            with_sentinels(trial, shard, &survivors)?
        };
        // A replica that was broken from the start has its own finding.
        return Some(match broken(trial, &survivors).filter(|_| cause == Cause::NoEligibleReplica) {
            Some(problem) => (Cause::of(problem), format!("{}.", problem.text), false),
            None => (cause, why, is_transient),
        });
    };
    Some((cause, why, false))
}

/// If a Sentinel monitors an address without a server, returns a sentence that says so.
fn stray_sentinel(trial: &Trial) -> Option<String> {
    let world = trial.baseline.world();
    world.sentinels().find_map(|sentinel| {
        let mut addresses = world.sentinel_view(sentinel)?.masters.into_iter().map(|it| it.address);
        let (host, port) = addresses.find(|it| node_at(world, sentinel, it).is_none())?;
        let place = if is_loopback(&host) { "its own loopback address" } else { "where no server listens" };
        Some(format!(" {} monitors {host}:{port}, {place}.", world.name_of_host(sentinel)))
    })
}

/// Returns whether the failure takes several nodes because they share a host or zone.
fn is_colocated(trial: &Trial) -> bool {
    match trial.case.kind {
        TargetKind::Host | TargetKind::Zone => trial.case.nodes.len() > 1,
        // A master, and the Sentinels of one place.
        TargetKind::Pair => trial.case.nodes.len() > 2,
        TargetKind::Node | TargetKind::Shard | TargetKind::All => false,
    }
}

/// Explains why none of a cluster shard's surviving `replicas` has won an election.
fn in_cluster(trial: &Trial, shard: &Shard, replicas: &[NodeId]) -> Option<Reason> {
    let world = trial.world();
    let masters = trial.baseline.world().node_at(shard.master)?.cluster()?.masters() as usize;
    let shards = trial.baseline.layout.shards.iter().filter(|shard| shard.slot.is_some());
    let surviving_masters = shards.filter(|shard| !trial.hits(shard.master)).count();
    let needed = masters / 2 + 1;
    if surviving_masters < needed {
        let cause =
            if is_colocated(trial) && masters > 2 { Cause::VotersTogether } else { Cause::TooFewMasters };
        return Some((
            cause,
            format!(
                "An election needs {needed} of the {masters} masters, and the failure leaves {surviving_masters}."
            ),
            false,
        ));
    }
    let reasons = replicas.iter().filter_map(|&replica| {
        let (cause, is_transient) = match world.node_at(replica)?.takeover_wait(world.clocks_of(replica))? {
            TakeoverWait::Forbidden => (Cause::FailoverForbidden, false),
            TakeoverWait::DataTooOld => (Cause::NoEligibleReplica, false),
            _ => (Cause::FailoverFails, true),
        };
        let why = format!(
            "{} does not take over: {}.",
            world.name_of_host(replica),
            world.takeover_obstacle(replica)?
        );
        Some((cause, why, is_transient))
    });

    // One replica that may still win makes the whole blockage transient.
    reasons.max_by_key(|(_, _, is_transient)| *is_transient)
}

/// If another Sentinel has the same ID, returns a sentence that says so.
fn duplicate_id(trial: &Trial, shard: &Shard, sentinel: NodeId) -> Option<String> {
    let world = trial.baseline.world();
    let id = |node: NodeId| world.sentinel_view(node).map(|view| view.id);
    let twin = shard.sentinels.iter().find(|&&other| other != sentinel && id(other) == id(sentinel))?;
    Some(format!(" It ignores {}, which has the same `sentinel myid`.", world.name_of_host(*twin)))
}

/// If an ACL denies a Sentinel the hello channel, through which it discovers the others, returns a sentence
/// that says so.
fn denied_hello(trial: &Trial, shard: &Shard, sentinel: NodeId) -> Option<String> {
    let world = trial.baseline.world();
    world
        .sentinel_belief(sentinel, Some(&shard.group))
        .filter(|view| view.sentinels.len() < shard.sentinels.len() - 1)?;
    let conf = world.conf_on_disk(sentinel);
    let start = format!("sentinel auth-user {} ", shard.group);
    let user = conf.lines().find_map(|line| line.strip_prefix(&start)).unwrap_or("default");
    let users = world.users(world.name_of_host(shard.master))?;
    let rules =
        users.into_iter().map(|it| it.line).find(|line| line.starts_with(&format!("user {user} ")))?;
    let allows = |rule: &str| {
        let pattern = rule.strip_prefix('&').map(|it| it.split('*').next().unwrap_or_default());
        rule == "allchannels" || pattern.is_some_and(|start| "__sentinel__:hello".starts_with(start))
    };
    (!rules.split(' ').any(allows)).then(|| {
        format!(
            " The ACL user `{user}` may not use the channel where Sentinels meet. Add `&__sentinel__:hello`."
        )
    })
}

/// Explains why the Sentinels have promoted none of the surviving `replicas`.
fn with_sentinels(trial: &Trial, shard: &Shard, replicas: &[NodeId]) -> Option<Reason> {
    let world = trial.world();
    let survivors: Vec<NodeId> = shard.sentinels.iter().copied().filter(|&node| !trial.hits(node)).collect();
    let is_placement =
        is_colocated(trial) && survivors.len() < shard.sentinels.len() && shard.sentinels.len() > 2;
    let placement_or = |cause| if is_placement { Cause::VotersTogether } else { cause };
    if survivors.is_empty() {
        let quorum = trial.baseline.world().sentinel_belief(shard.sentinels[0], Some(&shard.group))?.quorum;
        let cause =
            if quorum > shard.sentinels.len() as i64 { Cause::Quorum } else { placement_or(Cause::Majority) };
        return Some((cause, "No Sentinel is left to promote a replica.".into(), false));
    }

    let reasons = survivors.iter().filter_map(|&sentinel| {
        let name = world.name_of_host(sentinel);
        let view = world.sentinel_belief(sentinel, Some(&shard.group))?;
        let Some((wait, clause)) = world.failover_cause(sentinel, &view) else {
            let why = format!("The failover that {name} leads does not finish.");
            return view.failover.map(|_| (1, (Cause::FailoverFails, why, true)));
        };
        let has_priority_zero =
            view.replicas.iter().any(|replica| replica.unfit == Some(Unfit::PriorityZero));
        let is_quorum_unreachable = view.quorum > view.sentinels.len() as i64;
        // The Sentinel that got furthest knows best what stops the failover. It has the lowest rank.
        let (rank, cause, is_transient) = match wait {
            _ if is_about_auth(&clause) => (0, Cause::SentinelAuth, false),
            FailoverWait::Promotion => (0, Cause::FailoverFails, false),
            FailoverWait::Votes | FailoverWait::Retry | FailoverWait::Tilt => (1, Cause::FailoverFails, true),
            FailoverWait::NoReplica if has_priority_zero => (2, Cause::PriorityZero, false),
            FailoverWait::NoReplica => (2, Cause::NoEligibleReplica, false),
            FailoverWait::Majority => (3, placement_or(Cause::Majority), false),
            FailoverWait::Quorum if is_quorum_unreachable && survivors.len() == shard.sentinels.len() => {
                (4, Cause::Quorum, false)
            }
            FailoverWait::Quorum if view.quorum as usize > view.sentinels.len().div_ceil(2) + 1 => {
                (4, Cause::Quorum, false)
            }
            FailoverWait::Quorum if shard.sentinels.len() == 2 => (4, Cause::Majority, false),
            FailoverWait::Quorum => (4, placement_or(Cause::Quorum), false),
            FailoverWait::DownAfter => (5, Cause::SlowDetection, false),
        };
        let clause = redacted(&clause);
        let why = format!(
            "{name} cannot fail over, because {clause}.{}",
            duplicate_id(trial, shard, sentinel)
                .or_else(|| denied_hello(trial, shard, sentinel))
                .unwrap_or_default()
        );
        Some((rank, (cause, why, is_transient)))
    });

    // A reason that no further election can remove does not apply if a replica has been promoted after all.
    let is_promoted =
        replicas.iter().any(|&node| world.node_at(node).is_some_and(|server| !server.is_replica()));
    reasons
        .min_by_key(|(rank, _)| *rank)
        .map(|(_, reason)| reason)
        .filter(|(_, _, is_transient)| !is_promoted || *is_transient)
}

/// Returns a problem with a known cause that one of some nodes had before the failure.
pub fn broken<'a>(trial: &'a Trial, nodes: &[NodeId]) -> Option<&'a Problem> {
    trial.baseline.problems.iter().find(|it| nodes.contains(&it.about) && Cause::of(it) != Cause::NoRecovery)
}
