//! Declared sizes (docs/SIZE.md). The model itself is in the engine (`node::scale`); this gives each shard its sample, and keeps count of it.
//!
//! A size belongs to a shard, and its comment to a host. So a replica takes its master's comment when it links up, and has the write rate
//! after a failover or a reload.

mod lanes;
mod loss;
mod removed;

pub use crate::node::scale::{SizeEstimate, SizeProgress, SizeTask, SizeView, SyncOverflow};
pub(crate) use lanes::BallastLanes;

use crate::host::ConnId;
use crate::node::scale::Surroundings;
use crate::persist::ballast::Ballast;
use crate::sim::compat::marks::MarkChange;
use crate::sim::machines::disk::Completion;
use crate::sim::machines::queue::ConnRef;
use crate::sim::model::machine::Size;
use crate::sim::world::World;

/// How long a node that no formation names may take to find its place in a shard, in microseconds.
const SETTLES_US: u64 = 20_000_000;

/// What a shard's master is yet to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Due {
    /// The simulation continues a stored one: the sample in its files is all there is.
    Count,
    /// The simulation begins: it makes the sample.
    Begin,
    /// The size was changed: it replaces the sample.
    Replace,
}

/// What the simulation knows of a node.
#[derive(Clone, Copy, Debug, Default)]
struct Member {
    /// The first master that it is connected to by replication, however indirectly.
    shard: u32,
    due: Option<Due>,
    /// Whether its sample is in [`Sizes::keys`].
    is_counted: bool,
    is_linked: bool,
    /// The keys that its sample stood for when it last had loaded its data.
    keys: u64,
    /// Whether it served data after its last turn.
    serves: bool,
    /// It has gained keys, and some of them may be among [`Sizes::removed`].
    may_have_removed_keys: bool,
}

/// The state of a simulation with a declared size.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sizes {
    members: Vec<Member>,
    /// The keys that all samples must stand for: what was declared, less what was removed on purpose.
    keys: u64,
    removed: removed::Removed,
}

impl World {
    /// Returns true if any node has had a declared size in this run.
    pub fn has_declared_size(&self) -> bool {
        self.sizes.is_some()
    }

    /// The size of a running server, if the simulation has a declared size. [`World::machine_of`] has what was declared.
    pub fn size_view(&self, node: &str) -> Option<SizeView> {
        self.node(node)?.size_view()
    }

    /// The bytes that a node's files take, with what their sample keys and declared writes stand for.
    pub fn disk_used(&self, node: &str) -> Option<u64> {
        Some(self.procs[self.node_index(node)? as usize].disk.used())
    }

    /// The bytes that a file has only in the model of a declared size.
    pub fn file_ballast(&self, node: &str, path: &str) -> u64 {
        self.node_index(node).map_or(0, |index| self.procs[index as usize].disk.ballast_of(path).total())
    }

    fn member(&mut self, index: u32) -> &mut Member {
        let members = &mut self.sizes.get_or_insert_default().members;
        while members.len() <= index as usize {
            members.push(Member { shard: members.len() as u32, ..Member::default() });
        }
        &mut members[index as usize]
    }

    /// Takes the sizes of the setup, before any node starts.
    pub(crate) fn begin_sizes(&mut self) {
        let due = if self.setup.start_us == 0 { Due::Begin } else { Due::Count };
        for index in 0..self.procs.len() as u32 {
            if self.procs[index as usize].machine.size.is_some() {
                self.member(index).due = Some(due);
            }
        }
        if !self.has_declared_size() {
            return;
        }
        self.procs.iter_mut().for_each(|process| process.disk.count_ballast());
        for shard in self.setup.clone().formation.iter().flat_map(|formation| &formation.shards) {
            let nodes: Vec<u32> = shard.nodes.iter().filter_map(|name| self.node_index(name)).collect();
            nodes.iter().skip(1).for_each(|&replica| self.join_shard(replica, nodes[0]));
        }
    }

    /// A process has started.
    pub(crate) fn start_sized(&mut self, index: u32) {
        self.procs[index as usize].disk.count_ballast();
        let member = self.member(index);
        (member.is_linked, member.serves) = (false, false);
        self.tell_surroundings(index);
        let process = &mut self.procs[index as usize];
        if process.starts == 1 && self.actions.is_empty() {
            let mut shards = self.setup.formation.iter().flat_map(|formation| &formation.shards);
            let is_planned = shards.any(|shard| shard.nodes.contains(&process.name));
            process
                .node_mut()
                .into_iter()
                .for_each(|node| node.settle(if is_planned { u64::MAX } else { SETTLES_US }));
        }
    }

    fn tell_surroundings(&mut self, index: u32) {
        let (process, net) = (&mut self.procs[index as usize], &self.setup.net);
        let around = Surroundings {
            write_bytes_per_s: process.machine.size.map_or(0, |size| size.write_bytes_per_s),
            net_bytes_per_s: net.bandwidth_bytes_per_s,
            disk_bytes_per_s: process.disk.bytes_per_s(),
            round_trip_us: net.latency_us.saturating_mul(2).saturating_add(net.jitter_us),
        };
        process.node_mut().into_iter().for_each(|node| node.model_size(around));
    }

    /// Gives a host its shard's size, and changes no data.
    fn copy_size(&mut self, index: u32, size: Option<Size>) {
        let process = &mut self.procs[index as usize];
        if std::mem::replace(&mut process.machine.size, size) != size {
            process.keep_marks(MarkChange::Incidental);
            self.collect_changes(index);
            self.tell_surroundings(index);
        }
    }

    /// A replica follows a master. What was declared for it and has not been done yet is for that master.
    fn join_shard(&mut self, replica: u32, master: u32) {
        let (due, of_master) = (self.member(replica).due.take(), *self.member(master));
        self.member(replica).shard = of_master.shard;
        let has_size = self.procs[master as usize].machine.size.is_some();
        if due == Some(Due::Replace) || (due.is_some() && !has_size && !of_master.is_counted) {
            self.copy_size(master, self.procs[replica as usize].machine.size);
            self.member(master).due = due;
        }
        self.copy_size(replica, self.procs[master as usize].machine.size);
    }

    /// A node's declared size was `before`, and may be another one now.
    pub(crate) fn size_changed(&mut self, index: u32, before: Option<Size>) {
        let size = self.procs[index as usize].machine.size;
        if size == before {
            return;
        }
        if !self.has_declared_size() {
            (0..self.procs.len() as u32).for_each(|index| self.switch_on(index));
        }
        let follows = self.procs[index as usize].node().and_then(|node| self.master_of(node));
        let master = follows.unwrap_or(index);
        let data = |size: Option<Size>| size.map(|size| (size.bytes, size.keys));
        if data(size) != data(before) {
            self.member(master).due = Some(Due::Replace);
        }
        self.copy_size(master, size);
        self.tell_surroundings(index);
        // Each replica takes its master's size again in its next turn.
        self.sizes
            .iter_mut()
            .flat_map(|sizes| &mut sizes.members)
            .for_each(|member| member.is_linked = false);
        if self.member(master).due.is_some() {
            self.run_turn(master);
        }
    }

    fn switch_on(&mut self, index: u32) {
        self.member(index);
        self.procs[index as usize].disk.count_ballast();
        self.tell_surroundings(index);
    }

    /// A node has its inputs, and its turn is about to end.
    pub(crate) fn look_at_size(&mut self, index: u32) {
        let member = *self.member(index);
        let Some(node) = self.procs[index as usize].node() else { return };
        let (is_linked, follows) =
            (node.replication().link_up(), (!member.is_linked).then(|| self.master_of(node)));
        if let Some(master) = follows.flatten().filter(|_| is_linked) {
            self.join_shard(index, master);
        }
        let member = self.member(index);
        member.is_linked = is_linked;
        if let Some(due) = member.due {
            self.make_sample(index, due);
        }
        self.count_sample(index);
    }

    /// Does what is due, if the node is ready for it.
    fn make_sample(&mut self, index: u32, due: Due) {
        let process = &mut self.procs[index as usize];
        let (size, now) = (process.machine.size.unwrap_or_default(), process.clock.now(self.s.now_us));
        let Some(node) = process.node_mut().filter(|node| node.serves_data()) else { return };
        let before = node.sample_keys();
        if due != Due::Count && !node.declare_size(now, size.bytes, size.keys) {
            return;
        }
        let after = node.sample_keys();
        let member = self.member(index);
        (member.due, member.is_counted) = (None, true);
        let replaced = if due == Due::Replace { before } else { 0 };
        self.sizes.iter_mut().for_each(|sizes| sizes.keys = sizes.keys.saturating_sub(replaced) + after);
        // A new sample can have the names of removed keys, and is counted already.
        self.forget_removed_keys(index);
    }

    /// Hands a node's bytes to its kernel, and returns how many that took at once. Ballast counts only between servers.
    pub(crate) fn send_sized(
        &mut self,
        index: u32,
        id: ConnId,
        (conn, side): (ConnRef, usize),
        bytes: Vec<u8>,
    ) -> usize {
        let node = |host: u32| self.procs.get(host as usize)?.node();
        let sender = node(index).filter(|node| node.sends_ballast_on(id));
        match sender.and(self.net.host_at(conn, 1 - side)).and_then(node).map(|peer| !peer.receives_at_once())
        {
            Some(is_timed) => self.net.send_ballast(&mut self.s, conn, side, bytes, is_timed),
            None => self.net.send(&mut self.s, conn, side, bytes),
        }
    }

    /// Returns true if bytes for a node have declared writes. They fill the kernel's buffers, so one that is blocked takes no more.
    pub(crate) fn has_declared_writes(&self, bytes: &[u8]) -> bool {
        self.has_declared_size() && Ballast::of(bytes).writes > 0
    }

    /// A disk operation is done. A node that is about to load a file learns its ballast, and how fast the disk is now.
    pub(crate) fn tell_file_size(&mut self, index: u32, done: &Completion) {
        if done.op == "stat" && done.process == self.procs[index as usize].starts {
            self.tell_surroundings(index);
            let process = &mut self.procs[index as usize];
            let ballast = process.disk.ballast_of(&done.path).total();
            process.node_mut().into_iter().for_each(|node| node.expect_ballast(ballast));
        }
    }
}
