//! The cluster as a whole: its nodes, who owns which slots, and what is done to it.

use super::{Belief, Node, NodeIndex, Process, SLOTS};
use crate::beliefs::Beliefs;
use crate::model::claim_len;
use serde::{Deserialize, Serialize};
use vitrine_core::sim::zones::{Zone, ZoneLoss};

/// The cluster as it is at one instant.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Cluster {
    /// Whether a node that is up says `cluster_state:ok`, by the majority of the masters that are up.
    pub ok: bool,
    /// `cluster_slots_ok` in that same majority's view.
    pub slots_ok: u16,
    /// How many slots have an owner in that view.
    pub slots_assigned: u16,
    /// The highest current epoch that any node knows.
    pub epoch: u64,
    /// One entry per node.
    pub nodes: Vec<Node>,
    /// Who claims which slots. Ranges of one slot may overlap: then two nodes claim it.
    pub claims: Vec<Claim>,
    /// What each node thinks of each other.
    pub beliefs: Beliefs,
    /// Partitions in force: every inner list is a group that reaches only itself. Empty when there is no wall.
    pub groups: Vec<Vec<NodeIndex>>,
    /// Links that are cut one by one, as directions from → to.
    pub cuts: Vec<(NodeIndex, NodeIndex)>,
    /// Faults that last, in the order in which they began.
    pub faults: Vec<ActiveFault>,
    /// Masters outside of a cluster that take writes to the same data; empty unless there are two or more.
    pub rival_masters: Vec<NodeIndex>,
    /// Why a manual failover is slow or has failed, while it lasts and for some seconds after.
    pub remark: Option<String>,
    /// What the stage draws.
    pub scene: Scene,
    /// The zones, by name; empty if the nodes have none.
    pub zones: Vec<Zone>,
    /// What the loss of each would mean now; empty while no node runs.
    pub zone_losses: Vec<ZoneLoss>,
}

/// A kind of drawing on the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Scene {
    /// A cluster, and whatever the other scenes have no room for.
    #[default]
    Ring,
    /// A few servers that never followed each other, each with its memory and disk.
    Server,
    /// Servers that follow each other outside of a cluster, or did so.
    Replicas,
    /// Sentinels above their servers, and beside them a small cluster if there is one.
    Sentinel,
    /// A column for each zone and a row for each shard. The visitor chooses it.
    Zones,
}

impl Cluster {
    /// The nodes that were not removed, with their places.
    pub fn present(&self) -> impl Iterator<Item = (usize, &Node)> {
        self.nodes.iter().enumerate().filter(|(_, node)| node.process != Process::Removed)
    }

    /// The nodes, slots and walls as they would be if one node had never been there: what seats are made of.
    pub fn without(&self, gone: usize) -> Cluster {
        let new = |node: NodeIndex| {
            (usize::from(node) != gone).then(|| node - NodeIndex::from(usize::from(node) > gone))
        };
        let mut nodes = self.nodes.clone();
        nodes.remove(gone);
        nodes.iter_mut().for_each(|node| node.replica_of = node.replica_of.and_then(new));
        let claims =
            self.claims.iter().filter_map(|claim| Some(Claim { node: new(claim.node)?, ..*claim })).collect();
        let groups =
            self.groups.iter().map(|group| group.iter().copied().filter_map(new).collect()).collect();
        Cluster { nodes, claims, groups, ..Cluster::default() }
    }

    /// Returns the Sentinels that were not removed.
    pub fn present_sentinels(&self) -> impl Iterator<Item = &Node> {
        self.sentinels().filter(|node| node.process != Process::Removed)
    }

    /// The nodes that are Sentinels, running, off or removed.
    pub fn sentinels(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.is_sentinel())
    }

    pub fn has_sentinels(&self) -> bool {
        self.sentinels().next().is_some()
    }

    /// Whether the first tab of the terminal goes to the master that Sentinels name. Beside a cluster it belongs to the cluster.
    pub fn follows_sentinels(&self) -> bool {
        self.has_sentinels() && self.is_outside()
    }

    /// The name of the first tab of the terminal.
    pub fn first_tab(&self) -> &'static str {
        if self.follows_sentinels() { "via Sentinels" } else { "cluster -c" }
    }

    /// For a master in its own view: the other master that the Sentinels with the newest configuration name in its place.
    pub fn named_instead_of(&self, index: usize) -> Option<&str> {
        let is_it = |node: Option<NodeIndex>| node == Some(index as NodeIndex);
        let watches = self.nodes.iter().filter_map(|node| node.watch.as_deref());
        let knowing =
            watches.filter(|watch| is_it(watch.master) || watch.replicas.iter().any(|one| is_it(one.node)));
        let newest = knowing.max_by_key(|watch| watch.config_epoch)?;
        (self.nodes[index].master && !is_it(newest.master)).then_some(&newest.master_name)
    }

    /// Whether a node is a Sentinel, or a server beside Sentinels that is in no cluster.
    pub fn is_with_sentinels(&self, node: &Node) -> bool {
        node.id.is_empty() && self.has_sentinels()
    }

    /// How many slots somebody serves at this instant, as the ring shows it. `slots_ok` is what nodes say: they count the slots of a master that
    /// has just gone, and not those of one that they only suspect.
    pub fn slots_served(&self) -> u16 {
        let served = self.claims.iter().filter(|claim| claim.accepted && claim.served);
        let slots: u32 = served.map(claim_len).sum();
        slots.min(u32::from(SLOTS)) as u16
    }

    /// Whether every node that is up knows of each other node whether it is up or down.
    pub fn is_agreed(&self) -> bool {
        let right = |subject: usize| match self.nodes[subject].process {
            Process::Crashed | Process::Killed | Process::Stopped => Belief::Fail,
            Process::Removed if self.nodes[subject].gone => Belief::Unknown,
            Process::Removed => Belief::Fail,
            Process::Up | Process::Paused | Process::Loading => Belief::Ok,
        };
        !self.nodes.is_empty() && self.beliefs.all(right)
    }

    /// Whether there are nodes, and none of them takes part in a cluster.
    pub fn is_outside(&self) -> bool {
        !self.nodes.is_empty() && self.nodes.iter().all(|n| n.id.is_empty())
    }

    /// Whether a node that owns slots has voted in the latest election that is going on, and for whom, as far as it knows; nothing if
    /// there is none, and for nodes without a vote.
    pub fn voted(&self, index: NodeIndex) -> Option<Option<&str>> {
        let epoch = self.nodes.iter().filter_map(|n| Some(n.candidate?.epoch)).max()?;
        let owns = self.claims.iter().any(|claim| claim.node == index && claim.accepted);
        let node = self.nodes.get(usize::from(index)).filter(|n| owns && n.process == Process::Up)?;
        let whom = node.voted_for.and_then(|whom| self.nodes.get(usize::from(whom)));
        Some((node.epoch_voted >= epoch).then_some(whom.map_or("", |whom| &whom.name)))
    }

    /// Whether another view of the same cluster differs in more than what counts up: in who there is, what each is, and what is done to
    /// it. Under load numbers change with every frame, and this once in a while.
    pub fn is_otherwise(&self, other: &Cluster) -> bool {
        let alike = |(a, b): (&Node, &Node)| {
            let same_process = (a.process, a.process_since_us) == (b.process, b.process_since_us);
            let same_role = (a.master, a.replica_of, a.shard, a.isolated)
                == (b.master, b.replica_of, b.shard, b.isolated);
            same_process && same_role && a.name == b.name && a.addr == b.addr && a.gone == b.gone
        };
        let same_nodes =
            self.nodes.len() == other.nodes.len() && self.nodes.iter().zip(&other.nodes).all(alike);
        !same_nodes
            || self.zones != other.zones
            || self.faults != other.faults
            || self.groups != other.groups
            || self.cuts != other.cuts
    }

    /// Whether no wall is between two nodes.
    pub fn together(&self, a: NodeIndex, b: NodeIndex) -> bool {
        self.groups.is_empty() || self.groups.iter().any(|g| g.contains(&a) && g.contains(&b))
    }

    /// How many masters stand on one side of a wall, and of how many: elections count the owners of slots as that side knows
    /// them, and whoever took slots over on the other side is not heard of here.
    pub fn masters_seen_from(&self, side: impl Fn(NodeIndex) -> bool) -> (usize, usize) {
        let distinct = |claims: &[&Claim]| {
            let mut owners: Vec<NodeIndex> = claims.iter().map(|claim| claim.node).collect();
            owners.sort_unstable();
            owners.dedup();
            owners.len()
        };
        let (here, there): (Vec<&Claim>, Vec<&Claim>) = self.claims.iter().partition(|k| side(k.node));
        let overlap = |a: &Claim, b: &Claim| a.start <= b.end && b.start <= a.end;
        let known: Vec<&Claim> =
            there.into_iter().filter(|k| !here.iter().any(|own| overlap(own, k))).collect();
        let some = distinct(&here);
        (some, some + distinct(&known))
    }
}

/// The places of nodes, shard by shard: what belongs together stands together in every list of them.
pub fn by_shard(nodes: &[Node]) -> Vec<usize> {
    let mut order: Vec<usize> = (0..nodes.len()).collect();
    order.sort_by_key(|&i| nodes[i].shard);
    order
}

/// A fault that is in force, or a process that is not there without one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ActiveFault {
    /// What it is, in words: `nothing gets through between A1 and B1`.
    pub text: String,
    /// The symbol that stands for it.
    pub icon: String,
    /// What a label beside the node or on the link says: `disk-slow 100x`, `C1→B1 2s`.
    pub label: String,
    /// The nodes that it is about.
    pub nodes: Vec<NodeIndex>,
    /// When it began, in virtual microseconds.
    pub since_us: u64,
    /// When it ends by itself; none if it lasts until it is ended.
    pub until_us: Option<u64>,
    /// The line that ends it: `end 3`, `start A1`.
    pub undo: String,
    /// The line that did it, without its end: `cut A1 B1`; empty for a process that is gone without a fault.
    pub line: String,
    /// The sides of a wall, hosts by name; empty for anything else.
    pub sides: Vec<Vec<String>>,
}

#[cfg(any(test, feature = "testing"))]
impl Cluster {
    /// Three masters with a replica each that serve all slots, for tests.
    pub fn six() -> Cluster {
        let nodes = vec![
            Node::sample("A1", 0, None),
            Node::sample("B1", 1, None),
            Node::sample("C1", 2, None),
            Node::sample("A2", 0, Some(0)),
            Node::sample("B2", 1, Some(1)),
            Node::sample("C2", 2, Some(2)),
        ];
        let claim = |start, end, node| Claim { start, end, node, epoch: 1, accepted: true, served: true };
        Cluster {
            nodes,
            claims: vec![claim(0, 5460, 0), claim(5461, 10922, 1), claim(10923, 16383, 2)],
            ..Cluster::default()
        }
    }
}

/// A range of slots that a master says it owns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Claim {
    /// The first slot.
    pub start: u16,
    /// The last slot.
    pub end: u16,
    /// The owner.
    pub node: NodeIndex,
    /// The owner's config epoch.
    pub epoch: u64,
    /// Whether it is what most masters believe; the other claims are drawn outside the ring.
    pub accepted: bool,
    /// Whether the owner answers.
    pub served: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Candidate;

    #[test]
    fn masters_have_voted_or_not_while_somebody_asks() {
        let mut c = Cluster::six();
        assert_eq!(c.voted(1), None, "nobody asks");
        c.nodes[0].process = Process::Crashed;
        c.nodes[1].epoch_voted = 3;
        c.nodes[3].candidate = Some(Candidate { epoch: 4, rank: 0, votes: 0, needed: 2 });
        assert_eq!((c.voted(0), c.voted(1), c.voted(3)), (None, Some(None), None));
        (c.nodes[1].epoch_voted, c.nodes[1].voted_for) = (4, Some(3));
        assert_eq!((c.voted(1), c.voted(2)), (Some(Some("A2")), Some(None)));
        // Whoever began again since has voted, and does not know for whom.
        c.nodes[1].voted_for = None;
        assert_eq!(c.voted(1), Some(Some("")));
    }

    fn claim(node: NodeIndex, start: u16, end: u16, accepted: bool) -> Claim {
        Claim { start, end, node, epoch: 1, accepted, served: true }
    }

    #[test]
    fn numbers_alone_make_no_other_cluster() {
        let old = Cluster {
            nodes: vec![Node::sample("A1", 0, None), Node::sample("A2", 0, Some(0))],
            ..Cluster::default()
        };
        let mut new = old.clone();
        (new.nodes[0].keys, new.nodes[1].offset, new.epoch) = (7, 99, 3);
        assert!(!old.is_otherwise(&new));
        let changes: [fn(&mut Cluster); 5] = [
            |c| c.nodes[1].process = Process::Paused,
            |c| c.nodes[1].master = true,
            |c| c.nodes[0].addr = "10.0.0.9:1".into(),
            |c| c.groups = vec![vec![0], vec![1]],
            |c| drop(c.nodes.pop()),
        ];
        for change in changes {
            let mut new = old.clone();
            change(&mut new);
            assert!(old.is_otherwise(&new));
        }
    }

    #[test]
    fn a_side_counts_the_masters_that_it_knows_of() {
        let mut cluster = Cluster {
            claims: vec![claim(0, 0, 5460, true), claim(1, 5461, 10922, true), claim(2, 10923, 16383, true)],
            ..Cluster::default()
        };
        let minority = |node: NodeIndex| node == 0;
        assert_eq!(cluster.masters_seen_from(minority), (1, 3));
        assert_eq!(cluster.masters_seen_from(|node| !minority(node)), (2, 3));
        // The majority promotes a replica; the master behind the wall does not know.
        cluster.claims[0].accepted = false;
        cluster.claims.push(claim(3, 0, 5460, true));
        assert_eq!(cluster.masters_seen_from(minority), (1, 3));
        assert_eq!(cluster.masters_seen_from(|node| !minority(node)), (3, 3));
    }
}
