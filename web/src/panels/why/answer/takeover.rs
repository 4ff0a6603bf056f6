//! What a replica waits for before it takes over, and why nodes vote (`clusterHandleSlaveFailover`).

use super::{Subject, link, node_timeout, seconds};
use crate::shared::words::amount;
use vitrine_core::cluster::waits::TakeoverWait;
use vitrine_core::event::Event;
use vitrine_core::node::Node;

/// What keeps a replica from taking over; `None` if it has no reason to.
pub fn kind(it: Subject<'_>) -> Option<TakeoverWait> {
    it.node()?.takeover_wait(it.world.clocks_of(it.index))
}

/// The same as a sentence.
pub fn wait(it: Subject<'_>) -> Option<String> {
    let left = match kind(it)? {
        TakeoverWait::Retry { left_ms, .. } => format!(" The next can begin in about {}.", seconds(left_ms)),
        _ => String::new(),
    };
    Some(format!("{it} does not take over yet: {}.{left}", reason(it)?))
}

/// The same as a clause that names the rule.
pub fn reason(it: Subject<'_>) -> Option<String> {
    let (node, master) = (it.node()?, it.master_name());
    let silence = || it.master().map_or_else(String::new, |master| it.silence_of(master));
    Some(match kind(it)? {
        TakeoverWait::Forbidden => {
            "`cluster-replica-no-failover yes` makes it wait for `CLUSTER FAILOVER FORCE`".into()
        }
        TakeoverWait::DataTooOld => format!(
            "it has been without {master} for longer than `cluster-replica-validity-factor {}` allows, so \
             it waits for {master} or for `CLUSTER FAILOVER FORCE`",
            node.config().cluster_replica_validity_factor
        ),
        TakeoverWait::MasterSilent if silence().is_empty() => format!(
            "a master ignores the request until a PING or PONG has told it that {it} is its replica, and \
             the request is sent only once"
        ),
        TakeoverWait::MasterSilent => format!("it needs an answer from {master}{}", silence()),
        TakeoverWait::Behind if link::awaits_snapshot(it) => format!("it {}", link::needs_copy(it)),
        TakeoverWait::Behind => format!("it must first have everything that {master} wrote{}", silence()),
        TakeoverWait::Retry { every_ms, .. } => format!(
            "with {} a node starts at most one election in {}, even if it won the last one",
            node_timeout(node),
            seconds(every_ms)
        ),
        TakeoverWait::Turn => {
            "a replica waits 0.5 to 1 s before it asks for votes, and 1 s more for each fresher replica"
                .into()
        }
        TakeoverWait::Votes { got, needed } => format!(
            "it has {got} of the {} that it needs, and asks only once in an election{}",
            amount(needed.into(), "vote", "votes"),
            refusal(it, node).unwrap_or_default()
        ),
    })
}

/// Why a master has refused its vote in the last election, in the words of its log.
fn refusal(it: Subject<'_>, node: &Node) -> Option<String> {
    let asked_us = it.since_start().1.iter().rfind(|(_, event)| matches!(event, Event::Candidate { .. }))?.0;
    let start = format!("Failover auth denied to {}: ", node.cluster()?.myself().name);
    it.all().find_map(|voter| {
        let name = voter.to_string();
        let mut lines = it.world.log_after(&name, 0).filter(|line| line.at_us >= asked_us);
        lines.find_map(|line| Some(format!(" ({voter} refused with “{}”)", line.text.strip_prefix(&start)?)))
    })
}

/// Why a node has last asked for votes or given its own.
pub fn vote(it: Subject<'_>, node: &Node) -> String {
    let occasion = |candidate: Option<Subject<'_>>| match candidate {
        Some(c) if c.node().and_then(Node::cluster).is_some_and(|c| c.manual_failover_in_progress()) => {
            "`CLUSTER FAILOVER` was called".into()
        }
        Some(c) if c.master().is_some() => format!("{} is flagged FAIL", c.master_name()),
        _ => "it asked to replace its master".to_owned(),
    };
    let masters = node.cluster().map_or(0, |cluster| cluster.masters());
    let sentence = |(_, event): (u64, &Event)| match event {
        Event::Candidate { epoch, .. } => Some(format!(
            "{it} asks for votes for epoch {epoch} because {}, and takes over as soon as it has {}, a \
             majority of the masters.",
            occasion(Some(it)),
            amount((masters / 2 + 1).into(), "vote", "votes")
        )),
        Event::Voted { epoch, candidate } => Some(format!(
            "{it} votes for {} because {}, and a master gives its one vote of epoch {epoch} to the first \
             replica that may have it. For two node timeouts it votes for no other replica of that master.",
            it.name_of(candidate),
            occasion(it.with_id(candidate))
        )),
        _ => None,
    };
    let last = it.since_start().1.into_iter().rev().find_map(sentence);
    last.unwrap_or_else(|| format!("{it} has not voted or asked for votes, which happens only after a master fails or after `CLUSTER FAILOVER`."))
}
