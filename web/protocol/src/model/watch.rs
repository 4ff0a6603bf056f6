//! What Sentinels believe of a master: each one, and all together.

use super::{Cluster, NodeIndex, Process};
use serde::{Deserialize, Serialize};
use vitrine_core::sentinel::{FailoverState, Unfit};
use vitrine_core::sim::obstacle::sentinel::FailoverWait;

/// What one Sentinel believes of one master's name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Watch {
    /// The name that clients ask for: `mymaster`.
    pub name: String,
    /// The node whose address it gives to clients; none if no node is there.
    pub master: Option<NodeIndex>,
    /// That node's name, or else the address.
    pub master_name: String,
    /// The epoch of the failover that gave this address; 0 before the first.
    pub config_epoch: u64,
    pub verdict: Verdict,
    /// For how long that master has owed a reply, in tenths of a second; 0 while that is usual.
    pub silent_tenths: u64,
    /// The error that the master sends instead of PONG. It counts as no reply.
    pub error: Option<String>,
    /// `down-after-milliseconds`
    pub down_after_ms: u64,
    /// How many Sentinels find the master down as far as it knows, and how many must.
    pub agreeing: usize,
    pub quorum: usize,
    pub votes_needed: usize,
    pub is_in_tilt: bool,
    /// Whom it voted for last, and in which epoch.
    pub vote: Option<(NodeIndex, u64)>,
    /// The failover that it tries or leads.
    pub attempt: Option<Attempt>,
    /// The replicas as it knows them now.
    pub replicas: Vec<Contender>,
    /// The epoch in which it chose a replica last, and the replicas as it knew them then.
    pub choice: Option<(u64, Vec<Contender>)>,
    /// The other Sentinels that it knows by name, and whether each answers.
    pub peers: Vec<(String, bool)>,
    /// What keeps it from failing over, and the same as a clause.
    pub obstacle: Option<(FailoverWait, String)>,
}

/// What a Sentinel thinks of the master that it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    Trusts,
    /// `sdown`
    Suspects,
    /// `odown`
    Agreed,
}

/// A failover as its Sentinel has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Attempt {
    pub epoch: u64,
    pub state: FailoverState,
    pub votes: usize,
    /// `SENTINEL FAILOVER` asked for it, so it needs no votes.
    pub is_forced: bool,
}

/// A replica as a Sentinel judges it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Contender {
    pub node: Option<NodeIndex>,
    /// The node's name, or else the address.
    pub name: String,
    pub priority: i64,
    pub offset: u64,
    /// Empty before its first INFO.
    pub run_id: String,
    pub unfit: Option<Unfit>,
    pub is_best: bool,
}

/// What makes one replica the best, in the order in which a Sentinel compares.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Decider {
    /// No other may be promoted.
    OnlyOne,
    Priority,
    Offset,
    RunId,
}

impl Decider {
    /// The best of some replicas, and what sets it apart from the second best.
    pub fn of(all: &[Contender]) -> Option<(&Contender, Decider)> {
        let best = all.iter().find(|one| one.is_best)?;
        let against = |other: &Contender| match () {
            () if other.priority != best.priority => Decider::Priority,
            () if other.offset != best.offset => Decider::Offset,
            () => Decider::RunId,
        };
        let others = all.iter().filter(|other| !other.is_best && other.unfit.is_none());
        Some((best, others.map(against).max().unwrap_or(Decider::OnlyOne)))
    }

    /// The reason, as a clause about the best replica.
    pub fn words(self) -> &'static str {
        match self {
            Decider::OnlyOne => "no other replica was fit",
            Decider::Priority => "it had the lowest `replica-priority`",
            Decider::Offset => "it had the most data",
            Decider::RunId => "priority and offset were equal, and it had the smallest run id",
        }
    }
}

impl Watch {
    /// Whether it has won an election, or needed none, and is not done yet.
    pub fn leads(&self) -> bool {
        self.attempt.is_some_and(|attempt| attempt.state > FailoverState::WaitStart)
    }
}

/// How far the Sentinels are with a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    Watching,
    Suspected,
    Agreed,
    Led,
    Replaced,
}

/// The running Sentinels that watch one name.
pub struct Watchers<'a> {
    pub cluster: &'a Cluster,
    /// Each with its place among the nodes.
    pub all: Vec<(usize, &'a Watch)>,
    /// The one that has got furthest: by the epoch of its configuration, and then by its part in a failover.
    pub first: (usize, &'a Watch),
}

impl<'a> Watchers<'a> {
    /// There are none if no Sentinel runs that has a master.
    pub fn of(cluster: &'a Cluster) -> Option<Watchers<'a>> {
        let running = cluster.nodes.iter().enumerate().filter(|(_, node)| node.process == Process::Up);
        let mut all: Vec<(usize, &Watch)> =
            running.filter_map(|(at, node)| Some((at, node.watch.as_deref()?))).collect();
        let name = &all.iter().rev().max_by_key(|(_, watch)| watch.verdict)?.1.name;
        all.retain(|(_, watch)| watch.name == *name);
        let progress = |(at, watch): &(usize, &Watch)| {
            let attempt = watch.attempt.map(|attempt| (attempt.state, attempt.votes));
            let chose_itself = watch.vote.is_some_and(|(whom, _)| usize::from(whom) == *at);
            (watch.config_epoch, attempt, watch.verdict, watch.silent_tenths, chose_itself)
        };
        let first = all.iter().copied().rev().max_by_key(progress)?;
        Some(Watchers { cluster, all, first })
    }

    /// Whether a Sentinel has not heard of the last failover.
    pub fn lags(&self, watch: &Watch) -> bool {
        watch.name == self.first.1.name && watch.config_epoch < self.first.1.config_epoch
    }

    /// How many have not.
    pub fn lagging(&self) -> usize {
        self.all.iter().filter(|(_, watch)| self.lags(watch)).count()
    }

    /// A server that the Sentinels count as a replica, and that is a master or was one when it went off.
    pub fn deposed(&self) -> Option<&'a Contender> {
        let is_master = |one: &&Contender| {
            one.node != self.first.1.master
                && one.node.is_some_and(|at| self.cluster.nodes[usize::from(at)].master)
        };
        self.first.1.replicas.iter().find(is_master)
    }

    pub fn step(&self) -> Step {
        let first = self.first.1;
        match first.attempt.map(|attempt| attempt.state) {
            Some(FailoverState::ReconfReplicas | FailoverState::UpdateConfig) => Step::Replaced,
            _ if first.leads() => Step::Led,
            _ if first.verdict == Verdict::Agreed => Step::Agreed,
            _ if first.verdict == Verdict::Suspects => Step::Suspected,
            _ if first.config_epoch > 0 && (self.lagging() > 0 || self.deposed().is_some()) => Step::Replaced,
            _ => Step::Watching,
        }
    }

    /// The Sentinel that chose the present master, and among which replicas.
    pub fn last_choice(&self) -> Option<(usize, &'a [Contender])> {
        self.all.iter().find_map(|&(at, watch)| {
            let (epoch, replicas) = watch.choice.as_ref()?;
            (*epoch == self.first.1.config_epoch).then_some((at, replicas.as_slice()))
        })
    }

    /// The replicas that a leader has chosen from while it leads, or of which none is fit.
    pub fn table(&self) -> Option<&'a [Contender]> {
        let first = self.first.1;
        match (first.attempt, &first.choice, &first.obstacle) {
            (Some(attempt), Some((epoch, replicas)), _) if attempt.epoch == *epoch => Some(replicas),
            (.., Some((FailoverWait::NoReplica, _))) => Some(&first.replicas),
            _ => None,
        }
    }

    /// Whom a Sentinel has voted for in an election or a failover that is going on.
    pub fn ballot(&self, watch: &Watch) -> Option<usize> {
        let (whom, epoch) = watch.vote?;
        let is_on = |(_, other): &(usize, &Watch)| {
            other.attempt.is_some_and(|attempt| {
                attempt.epoch == epoch && attempt.state < FailoverState::ReconfReplicas
            })
        };
        self.all.iter().any(is_on).then_some(whom.into())
    }
}
