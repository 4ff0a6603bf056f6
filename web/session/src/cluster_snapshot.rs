//! The engine's view of itself, turned into what the page draws.
//!
//! Nothing is decided here that the engine could contradict. Where nodes disagree, the page shows the view of the *reference*: the
//! node that is up with the highest current epoch, among those that reach most masters. What a node that is down last said of
//! itself is remembered, since it says nothing any more.
//!
//! Of a [crowd] of nodes only the reference is asked for everything that it knows; the others are asked who they are and whom they
//! doubt, so that a look at a thousand nodes is one at some thousand things and not at a million.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::rc::Rc;
use vitrine_core::cluster::CantFailover;
use vitrine_core::cluster::view::{ClusterView, ElectionView};
use vitrine_core::event::Opinion;
use vitrine_core::node::status::NodeStatus;
use vitrine_core::sim::fault::{FaultEntry, Scope};
use vitrine_core::sim::scenario::line_of;
use vitrine_core::sim::trace::Life;
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::world::World;
use vitrine_core::sim::{NodeSetup, ProgramKind, Setup};
use vitrine_protocol::beliefs::{Beliefs, Row};
use vitrine_protocol::faults::{label, name_in_line};
use vitrine_protocol::model::{
    ActiveFault, Belief, Candidate, Claim, Cluster, Disk, Hold, LinkState, Node, NodeIndex, Process, Scene,
    crowd,
};

/// The share of the append-only file that the disk ring shows, in bytes.
const RING_LEN: u64 = 256 << 10;

/// What a node says of itself, and of its cluster if it is in one.
type NodeReport = Option<(NodeStatus, Option<ClusterView>)>;

/// What has to be remembered of a run to describe its nodes.
#[derive(Clone, Default)]
pub struct Gatherer {
    programs: Vec<ProgramKind>,
    shards: Vec<u16>,
    /// How many of the shards are those that the world's setup speaks of; a node of another one goes with the master that it has.
    planned: u16,
    /// What each node was when its last process ended.
    last: Vec<Option<Rc<Node>>>,
    /// Cluster id → node.
    ids: Rc<BTreeMap<String, NodeIndex>>,
}

impl Gatherer {
    /// For a world of this setup.
    pub fn new(setup: &Setup) -> Gatherer {
        let plan = setup.formation.iter().flat_map(|formation| formation.shards.iter().zip(0u16..));
        let named =
            plan.flat_map(|(shard, number)| shard.nodes.iter().map(move |name| (name.as_str(), number)));
        let named: BTreeMap<&str, u16> = named.collect();
        let planned = setup.formation.as_ref().map_or(0, |formation| formation.shards.len() as u16);
        // Who is in no plan is alone at first.
        let mut alone = planned..;
        let shard_of = |name: &str| named.get(name).copied().or_else(|| alone.next()).unwrap_or(0);
        Gatherer {
            shards: setup.nodes.iter().map(|n| n.name.as_str()).map(shard_of).collect(),
            programs: setup.nodes.iter().map(NodeSetup::program).collect(),
            planned,
            last: vec![None; setup.nodes.len()],
            ids: Rc::default(),
        }
    }

    /// The world has one more node. It is alone at first.
    pub fn add(&mut self, node: &NodeSetup) {
        self.shards.push(self.shards.iter().map(|shard| shard + 1).fold(self.planned, u16::max));
        self.programs.push(node.program());
        self.last.push(None);
    }

    /// Whether a Redis server is in a shard of the world's setup, or the setup has none.
    pub fn is_planned(&self, node: usize) -> bool {
        self.programs[node].holds_data() && (self.planned == 0 || self.shards[node] < self.planned)
    }

    /// Which node has this cluster id, as far as one ever said so.
    pub fn by_id(&self, id: &str) -> Option<NodeIndex> {
        self.ids.get(id).copied()
    }

    /// Whether a node has ever said that it has a cluster id.
    pub fn has_id(&self, node: u32) -> bool {
        self.ids.values().any(|&known| u32::from(known) == node)
    }

    fn note_id(&mut self, id: &str, node: NodeIndex) {
        if self.by_id(id) != Some(node) {
            Rc::make_mut(&mut self.ids).insert(id.to_owned(), node);
        }
    }

    /// A node has started or changed its role: remembers its id, and the shard that it joins.
    pub fn note_role(&mut self, world: &World, index: u32) {
        if let Some(cluster) = world.node_at(index).and_then(|node| node.cluster()) {
            self.note_id(cluster.myself().name.as_str(), index as NodeIndex);
        }
        if self.shards[index as usize] >= self.planned
            && let Some(master) = world.master_followed_by(index)
        {
            self.shards[index as usize] = self.shards[master as usize];
        }
    }

    /// The process of a node ends: remembers what the node was.
    pub fn note_end(&mut self, world: &World, index: u32) {
        let (Some(node), Some(entry)) = (world.node_at(index), world.node_entry(index)) else { return };
        self.note_role(world, index);
        let mut last = self.node(index as usize, &entry, &Some((node.status(), node.cluster_glance())));
        last.replica_of =
            last.replica_of.filter(|_| node.cluster().is_some()).or_else(|| master_of(world, index));
        self.last[index as usize] = Some(Rc::new(last));
    }

    /// The cluster as it is now.
    pub fn cluster(&mut self, world: &World) -> Cluster {
        let entries = world.node_entries();
        let said = self.ask_all(world);
        let groups = groups(world);
        let cuts = cuts(world);
        let mut nodes = self.nodes(world, &entries, &said);
        crate::watches::add(world, &mut nodes);
        let group_of = group_of(nodes.len(), &groups);
        for (node, isolated) in nodes.iter_mut().zip(isolated(&group_of, &cuts)) {
            node.isolated = isolated;
        }
        let mut beliefs = Beliefs::default();
        for said in &said {
            beliefs.push(self.beliefs(said, nodes.len()));
        }
        let reference = reference_view(world, reference(&nodes, &group_of, &said), &said);
        if let Some(view) = &reference {
            self.describe_silent(&mut nodes, view, &said);
        }
        mark_removed(world, &mut nodes, &said);
        let zones = world.zones();
        let mut cluster = Cluster {
            ok: reference.as_ref().is_some_and(|view| view.ok),
            slots_ok: 0,
            slots_assigned: 0,
            epoch: nodes.iter().map(|n| n.epoch_current).max().unwrap_or(0),
            claims: Vec::new(),
            beliefs,
            cuts,
            faults: faults(world, &entries),
            zone_losses: if zones.is_empty() { Vec::new() } else { world.zone_losses(&zones) },
            zones,
            rival_masters: rival_masters(world, &nodes),
            remark: None,
            scene: Scene::Ring,
            groups,
            nodes,
        };
        if let Some(view) = &reference {
            self.add_owners(&mut cluster, view);
        }
        add_rivals(&mut cluster, &said, reference.is_none());
        cluster
    }

    /// What every node says of itself; from now on it is known by its id.
    fn ask_all(&mut self, world: &World) -> Vec<NodeReport> {
        let many = crowd(world.setup().nodes.len());
        let view = |n: &vitrine_core::node::Node| if many { n.cluster_glance() } else { n.cluster_view() };
        let said: Vec<NodeReport> = world.nodes().map(|n| n.map(|n| (n.status(), view(n)))).collect();
        for (i, said) in said.iter().enumerate() {
            if let Some((_, Some(view))) = said {
                self.note_id(&view.name, i as NodeIndex);
            }
        }
        said
    }

    /// All nodes, with what one of them alone does not tell: who its master is outside of a cluster, its shard, and how far it is behind.
    fn nodes(&mut self, world: &World, entries: &[NodeEntry], said: &[NodeReport]) -> Vec<Node> {
        let mut nodes: Vec<Node> = (0..entries.len()).map(|i| self.node(i, &entries[i], &said[i])).collect();
        for (i, node) in nodes.iter_mut().enumerate() {
            node.p99_us = world.answers(i as u32).quantile(990);
            node.hold = said[i].as_ref().and_then(|(status, _)| hold(world, i as u32, status));
            if let Some((_, None)) = &said[i] {
                node.replica_of = master_of(world, i as u32);
            }
            if let Some(master) = node.replica_of.filter(|_| self.shards[i] >= self.planned) {
                self.shards[i] = self.shards[usize::from(master)];
            }
            node.shard = self.shards[i];
        }
        for i in 0..nodes.len() {
            nodes[i].lag_bytes = nodes[i].replica_of.map(usize::from).and_then(|m| {
                let master = nodes.get(m).filter(|m| m.process.is_up())?;
                let known = !nodes[i].master && nodes[i].link == LinkState::Online;
                known.then(|| (master.offset - nodes[i].offset).max(0) as u64)
            });
        }
        nodes
    }

    /// Of a node that has been down for as long as anybody looked, the others say what it is.
    fn describe_silent(&self, nodes: &mut [Node], view: &ClusterView, said: &[NodeReport]) {
        for other in &view.nodes {
            let Some(i) = self.by_id(&other.name).map(usize::from).filter(|&i| said[i].is_none()) else {
                continue;
            };
            if nodes[i].id.is_empty() {
                nodes[i].master = !other.replica;
                nodes[i].replica_of = other.master.as_deref().and_then(|m| self.by_id(m));
                (nodes[i].id, nodes[i].epoch_config) = (other.name.clone(), other.config_epoch);
            }
        }
    }

    /// Who owns which slots in the reference's view.
    fn add_owners(&self, cluster: &mut Cluster, view: &ClusterView) {
        for owner in view.nodes.iter().filter(|n| !n.slots.is_empty()) {
            let len: u32 = owner.slots.iter().map(|&(a, b)| u32::from(b) - u32::from(a) + 1).sum();
            cluster.slots_assigned += len as u16;
            if owner.opinion == Opinion::Ok {
                cluster.slots_ok += len as u16;
            }
            let Some(node) = self.by_id(&owner.name) else { continue };
            // A node that finds its cluster down answers CLUSTERDOWN for every slot.
            let node_itself = &cluster.nodes[usize::from(node)];
            let served = node_itself.process == Process::Up
                && node_itself.cluster_ok
                && owner.opinion != Opinion::Failed;
            let epoch = owner.config_epoch;
            let claim =
                |&(start, end): &(u16, u16)| Claim { start, end, node, epoch, accepted: true, served };
            cluster.claims.extend(owner.slots.iter().map(claim));
        }
    }

    /// What a node says of itself, with what its host knows; of one that is down, what it said last.
    fn node(&self, i: usize, entry: &NodeEntry, said: &NodeReport) -> Node {
        let mut node = self.last[i]
            .as_deref()
            .cloned()
            .unwrap_or_else(|| unknown(&entry.name, self.programs[i], self.shards[i]));
        node.addr = format!("{}:{}", entry.ip, entry.port);
        node.process = process(&entry.process, said);
        node.process_since_us = entry.since_us;
        node.disk = disk(entry, said.as_ref().map_or(0, |said| said.0.aof_buffered));
        let Some((status, cluster)) = said else {
            node.candidate = None;
            node.progress_percent = None;
            node.link = if node.is_replica() { LinkState::Down } else { LinkState::None };
            return node;
        };
        node.keys = status.keys;
        node.offset = status.offset;
        node.master = status.master.is_none();
        node.link = match &status.master {
            None => LinkState::None,
            Some(m) if m.syncing => LinkState::Syncing,
            Some(m) if m.up => LinkState::Online,
            Some(_) => LinkState::Down,
        };
        node.progress_percent = match (status.loaded, status.master.as_ref().and_then(|m| m.received)) {
            (Some((done, of)), _) | (None, Some((done, Some(of)))) => percent(done, of),
            (None, _) => None,
        };
        if let Some(view) = cluster {
            self.add_role(&mut node, view);
        }
        if node.master {
            node.replica_of = None;
        }
        node
    }

    /// What a node is in its own view of the cluster.
    fn add_role(&self, node: &mut Node, view: &ClusterView) {
        node.id.clone_from(&view.name);
        node.cluster_ok = view.ok;
        node.epoch_current = view.current_epoch;
        node.epoch_voted = view.last_vote_epoch;
        node.voted_for = view.last_vote_for.as_deref().and_then(|id| self.by_id(id));
        if let Some(me) = view.nodes.iter().find(|n| n.myself) {
            node.epoch_config = me.config_epoch;
            node.master = !me.replica;
            node.replica_of = me.master.as_deref().and_then(|m| self.by_id(m));
            if me.replica && node.link == LinkState::None {
                node.link = LinkState::Down;
            }
        }
        // A replica that waits for its next election still has the votes of the last one that it won.
        let won_before = |e: &ElectionView| e.cant == CantFailover::Expired && e.votes >= e.needed;
        node.candidate = view.election.as_ref().filter(|e| e.asked && !won_before(e)).map(|e| Candidate {
            epoch: e.epoch,
            rank: e.rank,
            votes: e.votes,
            needed: e.needed,
        });
    }

    /// What a node thinks of the others. Of a crowd it is not asked whom it does not know: all or none, as it knows most of them or not.
    fn beliefs(&self, said: &NodeReport, nodes: usize) -> Option<Row> {
        let c = said.as_ref()?.1.as_ref()?;
        let usual = if c.known * 2 > nodes { Belief::Ok } else { Belief::Unknown };
        let seen = c.nodes.iter().filter_map(|n| {
            let belief = match n.opinion {
                Opinion::Ok => Belief::Ok,
                Opinion::Suspected => Belief::Pfail,
                Opinion::Failed => Belief::Fail,
            };
            Some((self.by_id(&n.name)?, belief))
        });
        let mut known: BTreeMap<NodeIndex, Belief> = seen.collect();
        if !crowd(nodes) {
            for i in 0..nodes as NodeIndex {
                known.entry(i).or_insert(Belief::Unknown);
            }
        }
        let other = known.into_iter().filter(|&(_, belief)| belief != usual).collect();
        Some(Row { usual, other })
    }
}

/// A node that never said anything yet.
fn unknown(name: &str, program: ProgramKind, shard: u16) -> Node {
    Node {
        name: name.to_owned(),
        program,
        id: String::new(),
        addr: String::new(),
        shard,
        process: Process::Up,
        process_since_us: 0,
        master: program.holds_data(),
        replica_of: None,
        cluster_ok: false,
        epoch_current: 0,
        epoch_config: 0,
        keys: 0,
        p99_us: 0,
        hold: None,
        offset: 0,
        written_per_second: 0,
        lag_bytes: None,
        link: LinkState::None,
        progress_percent: None,
        disk: Disk::default(),
        candidate: None,
        epoch_voted: 0,
        voted_for: None,
        isolated: false,
        watch: None,
        gone: false,
    }
}

/// A removed node is drawn as long as a node that runs lists it.
fn mark_removed(world: &World, nodes: &mut [Node], said: &[NodeReport]) {
    let views = || said.iter().flatten().filter_map(|(_, view)| view.as_ref());
    for (_, node) in (0..).zip(nodes).filter(|(index, _)| world.is_removed(*index)) {
        node.process = Process::Removed;
        node.gone = !views().any(|view| view.nodes.iter().any(|known| known.name == node.id));
        if node.gone && !node.id.is_empty() {
            (node.master, node.replica_of) = (false, None);
        }
    }
}

fn process(life: &Life, said: &NodeReport) -> Process {
    match (life, said) {
        (Life::Running, Some((status, _))) if status.loading => Process::Loading,
        (Life::Running, _) => Process::Up,
        (Life::Paused, _) => Process::Paused,
        (Life::Killed, _) => Process::Killed,
        (Life::PowerLost, _) => Process::Crashed,
        (Life::Exited { .. } | Life::Refused { .. }, _) => Process::Stopped,
    }
}

/// How safe the end of the append-only file is, of which so many bytes are still in the process.
fn disk(entry: &NodeEntry, in_process: u64) -> Disk {
    let aof = entry.files.iter().filter(|f| f.path.contains(".aof.") && !f.path.ends_with(".manifest"));
    let (mut len, mut dirty, mut pending) = (0, 0, 0);
    for f in aof {
        (len, dirty, pending) = (len + f.len, dirty + f.dirty, pending + f.pending);
    }
    let written = dirty.min(len).min(RING_LEN);
    let synced = (len - dirty.min(len)).min(RING_LEN - written);
    Disk { synced, written, buffered: pending + in_process }
}

fn master_of(world: &World, replica: u32) -> Option<NodeIndex> {
    world.master_followed_by(replica).map(|master| master as NodeIndex)
}

/// The last command that kept a node from serving anybody else. MIGRATE does so for each of the slots that are moved.
fn hold(world: &World, node: u32, status: &NodeStatus) -> Option<Hold> {
    let hold = status.hold.filter(|hold| hold.command != "migrate")?;
    let ago_us = world.clocks_of(node).mono_us.saturating_sub(hold.since_us);
    let seen_us = world.now_us().saturating_sub(ago_us);
    Some(Hold { command: hold.command.to_uppercase().replace('|', " "), seen_us, took_us: hold.took_us })
}

/// Masters outside of a cluster that take writes to the same data: one has followed the other in this run, or their files have a
/// common replication history. Servers that never had to do with each other are no rivals.
fn rival_masters(world: &World, nodes: &[Node]) -> Vec<NodeIndex> {
    let mut by_origin: BTreeMap<String, Vec<NodeIndex>> = BTreeMap::new();
    for ((index, shown), node) in (0..).zip(nodes).zip(world.nodes()) {
        let Some(node) = node.filter(|node| !node.config().cluster_enabled && node.is_writable_master())
        else {
            continue;
        };
        if shown.process == Process::Up {
            let NodeStatus { replid, replid2, second_offset, .. } = node.status();
            for origin in
                [shown.shard.to_string(), replid].into_iter().chain((second_offset >= 0).then_some(replid2))
            {
                by_origin.entry(origin).or_default().push(index);
            }
        }
    }
    by_origin.into_values().filter(|masters| masters.len() > 1).max_by_key(Vec::len).unwrap_or_default()
}

/// For each node its side of the walls, and whether it reaches no other node.
pub fn walls(world: &World) -> Vec<(usize, bool)> {
    let nodes = world.setup().nodes.len();
    let sides = group_of(nodes, &groups(world));
    let isolated = isolated(&sides, &cuts(world));
    sides.into_iter().zip(isolated).collect()
}

/// Links that are cut one by one, in order.
fn cuts(world: &World) -> Vec<(NodeIndex, NodeIndex)> {
    (world.faulty_paths().iter())
        .filter(|p| p.state.cut && world.program_of(p.from).and(world.program_of(p.to)).is_some())
        .map(|p| (p.from as NodeIndex, p.to as NodeIndex))
        .collect()
}

/// The whole view of the reference: of a crowd it is asked for it now, and has said it already otherwise.
fn reference_view<'a>(
    world: &World,
    reference: Option<usize>,
    said: &'a [NodeReport],
) -> Option<Cow<'a, ClusterView>> {
    let at = reference?;
    if crowd(said.len()) {
        let asked = world.nodes().nth(at).flatten().and_then(|node| node.cluster_view());
        if let Some(view) = asked {
            return Some(Cow::Owned(view));
        }
    }
    said[at].as_ref()?.1.as_ref().map(Cow::Borrowed)
}

/// Masters that are up and claim what the reference gives to others; without a reference, what all claim.
fn add_rivals(cluster: &mut Cluster, said: &[NodeReport], no_reference: bool) {
    for (i, node) in cluster.nodes.iter().enumerate() {
        let view = said[i].as_ref().and_then(|said| said.1.as_ref());
        let Some(me) = view.and_then(|view| view.nodes.iter().find(|n| n.myself)) else { continue };
        if !node.master || node.process != Process::Up {
            continue;
        }
        let node = i as NodeIndex;
        for &(start, end) in &me.slots {
            let same = |k: &Claim| k.accepted && k.node == node && k.start <= start && end <= k.end;
            if !cluster.claims.iter().any(same) {
                let epoch = me.config_epoch;
                cluster.claims.push(Claim { start, end, node, epoch, accepted: no_reference, served: true });
            }
        }
    }
}

/// How much of a whole is done; nothing is no whole.
fn percent(done: u64, of: u64) -> Option<u8> {
    (done.min(of) * 100).checked_div(of).and_then(|p| u8::try_from(p).ok())
}

/// The groups of the partition by node; nodes that no group names reach all and are put into the first.
fn groups(world: &World) -> Vec<Vec<NodeIndex>> {
    let entries = &world.setup().nodes;
    let places: BTreeMap<&str, NodeIndex> =
        entries.iter().enumerate().map(|(i, n)| (n.name.as_str(), i as NodeIndex)).collect();
    let mut groups: Vec<Vec<NodeIndex>> = (world.groups().iter())
        .map(|g| g.iter().filter_map(|name| places.get(name.as_str()).copied()).collect::<Vec<_>>())
        .filter(|g| !g.is_empty())
        .collect();
    let mut named = vec![false; entries.len()];
    for &i in groups.iter().flatten() {
        named[usize::from(i)] = true;
    }
    if let Some(first) = groups.first_mut() {
        first.extend((0..entries.len() as NodeIndex).filter(|&i| !named[usize::from(i)]));
    }
    if groups.len() < 2 { Vec::new() } else { groups }
}

/// Which group each of so many nodes is in; without groups all are in one.
fn group_of(nodes: usize, groups: &[Vec<NodeIndex>]) -> Vec<usize> {
    let mut of = vec![0; nodes];
    for (group, members) in groups.iter().enumerate() {
        for &i in members {
            of[usize::from(i)] = group;
        }
    }
    of
}

/// Which nodes reach no other one, by their groups and by the cuts, which are in order.
fn isolated(group_of: &[usize], cuts: &[(NodeIndex, NodeIndex)]) -> Vec<bool> {
    let mut sizes = vec![0_usize; group_of.len()];
    for &group in group_of {
        sizes[group] += 1;
    }
    let mut reached: Vec<usize> = group_of.iter().map(|&group| sizes[group] - 1).collect();
    for &(a, b) in cuts {
        let together = group_of[usize::from(a)] == group_of[usize::from(b)];
        if a != b && together && cuts.binary_search(&(b, a)).is_ok() {
            reached[usize::from(a)] -= 1;
        }
    }
    reached.iter().map(|&reached| group_of.len() > 1 && reached == 0).collect()
}

/// The node whose view the page shows where nodes disagree.
fn reference(nodes: &[Node], group_of: &[usize], said: &[NodeReport]) -> Option<usize> {
    let mut masters = vec![0_usize; nodes.len()];
    for (node, &group) in nodes.iter().zip(group_of) {
        masters[group] += usize::from(node.master && node.process.is_up());
    }
    let knows = |i: usize| said[i].as_ref().and_then(|s| s.1.as_ref()).map_or(0, |c| c.slots_assigned);
    (0..nodes.len())
        .filter(|&i| nodes[i].process == Process::Up && said[i].as_ref().is_some_and(|s| s.1.is_some()))
        .max_by_key(|&i| {
            let near = masters[group_of[i]];
            (near, nodes[i].epoch_current, knows(i), nodes[i].master, std::cmp::Reverse(i))
        })
}

/// Faults that last, with what ends them; a process that is not there without a fault is told of as well.
fn faults(world: &World, entries: &[NodeEntry]) -> Vec<ActiveFault> {
    let active = &world.active_faults();
    let place = |name: &str| entries.iter().position(|n| n.name == name).map(|i| i as NodeIndex);
    let mut out: Vec<ActiveFault> = Vec::new();
    for fault in active {
        let nodes: Vec<NodeIndex> = match &fault.scope {
            Scope::Link { a, b } => [a, b].into_iter().filter_map(|name| place(name)).collect(),
            Scope::Node { node } | Scope::Process { node } | Scope::Clock { node } | Scope::Disk { node } => {
                place(node).into_iter().collect()
            }
            Scope::Everything | Scope::Network => Vec::new(),
        };
        out.push(ActiveFault {
            icon: fault.icon.to_owned(),
            label: label(&fault.fault, nodes.len() == 2),
            text: fault.text.clone(),
            nodes,
            since_us: fault.since_us,
            until_us: fault.until_us,
            undo: format!("end {}", fault.number),
            line: line_of(&fault.fault.clone().now()),
            sides: fault.sides.clone(),
        });
    }
    for (i, node) in entries.iter().enumerate() {
        let stopped_by = |fault: &FaultEntry| fault.stops && fault.fault.node().as_ref() == Some(&node.name);
        if matches!(node.process, Life::Running)
            || world.is_removed(i as u32)
            || active.iter().any(stopped_by)
        {
            continue;
        }
        let (what, verb) = match &node.process {
            Life::Paused => ("is paused", "resume"),
            Life::Refused { .. } => ("refused to start", "start"),
            _ => ("is off", "start"),
        };
        out.push(ActiveFault {
            icon: "i-power".to_owned(),
            label: String::new(),
            text: format!("{} {what}", node.name),
            nodes: vec![i as NodeIndex],
            since_us: node.since_us,
            until_us: None,
            undo: format!("{verb} {}", name_in_line(&node.name)),
            line: String::new(),
            sides: Vec::new(),
        });
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_are_those_of_the_plan_and_a_node_without_one_goes_with_its_master() {
        assert_eq!(Gatherer::new(&Setup::six_nodes(1)).shards, [0, 1, 2, 0, 1, 2]);
        let conf = "vitrine 1\nseed 1\nnodes N1 N2 N3\nconf N1 <<END\nport 6379\nEND\nconf N3 <<END\nport 6379\nreplicaof 10.0.0.1 6379\nEND\n";
        let setup = vitrine_core::sim::scenario::Scenario::parse(conf).unwrap().setup;
        let mut gatherer = Gatherer::new(&setup);
        assert_eq!(gatherer.shards, [0, 1, 2]);
        let mut world = World::new(setup).unwrap();
        world.run_for(1_000_000);
        let shards = |c: Cluster| c.nodes.iter().map(|n| n.shard).collect::<Vec<_>>();
        assert_eq!(shards(gatherer.cluster(&world)), [0, 1, 0]);
    }

    #[test]
    fn progress_is_a_share_of_something() {
        assert_eq!(percent(0, 0), None);
        assert_eq!(percent(31, 50), Some(62));
        assert_eq!(percent(51, 50), Some(100));
    }

    #[test]
    fn a_node_alone_behind_a_wall_is_isolated() {
        let walls = group_of(3, &[vec![0], vec![1, 2]]);
        assert_eq!(isolated(&walls, &[]), [true, false, false]);
        assert_eq!(isolated(&walls, &[(1, 2), (2, 1)]), [true, true, true]);
        let open = group_of(3, &[]);
        assert_eq!(isolated(&open, &[(0, 1), (0, 2), (1, 0), (2, 0)]), [true, false, false]);
        assert_eq!(isolated(&open, &[(0, 1), (0, 2), (1, 0)]), [false; 3]);
        assert_eq!(isolated(&group_of(1, &[]), &[]), [false]);
    }
}
