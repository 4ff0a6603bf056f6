//! Tracks the saves and AOF rewrites that the runbook asks for, and whether it waits for them.
//!
//! A runbook that copies the dump right after `BGSAVE` gets the old dump. So the check records which saves
//! are still running, and whether the runbook polls them: it reads `INFO` or `LASTSAVE`, and tests the reply
//! or loops. The slow run then skips fixed sleeps, to see whether the polling alone waits long enough.
//!
//! For a backup, it also records what a replica's master had when the replica began to save, whatever the cause:
//! a command, a save point or a shutdown. Only the end of a save is an event, so each observation keeps the
//! master's data for a save that may begin before the next one.

use crate::journal::{Acknowledged, Moment};
use crate::observed::saves::{Attention, Request, Save, may_be_saving};
use crate::rehearsal::Rehearsal;
use vitrine_collections::OrdSet;
use vitrine_core::event::{Event, SaveKind};
use vitrine_core::persist::aof::AofState;
use vitrine_core::sim::history::StateChange;
use vitrine_core::sim::size::SizeTask;
use vitrine_import::login::hash_of;
use vitrine_report::NodeId;
use vitrine_report::runbook::{GoalKind, LineNumber};

/// The maximum number of sleeps skipped before the first poll. A loop may be waiting for something else.
const EARLY_SKIPS_MAX: u32 = 100;

impl Rehearsal {
    /// Records that a node has accepted a command, which may start a save. `words` must be lowercase.
    pub(super) fn track_save(&mut self, node: NodeId, words: &[&str]) {
        self.journal.has_background_save |= matches!(words, ["bgsave" | "bgrewriteaof", ..]);
        if matches!(words, ["save" | "bgsave", ..]) {
            self.journal.saved.insert(node);
        }
        let Some(server) = self.world.node_at(node).filter(|it| it.snapshot_running()) else { return };
        let task = match words {
            ["bgsave", "cancel"] => return,
            ["bgsave", ..] => SizeTask::Save,
            ["bgrewriteaof"] => SizeTask::Rewrite,
            ["config", "set", pairs @ ..]
                if pairs.contains(&"appendonly") && server.aof_state() == AofState::WaitRewrite =>
            {
                SizeTask::Rewrite
            }
            _ => return,
        };
        let save =
            Save { node, line: self.line, task, scheduled_us: Some(self.now_us()), skipped: OrdSet::new() };
        self.judge.saves.unfinished.push(save);
        self.judge.saves.poll(&self.experiment.world);
    }

    /// Returns the master whose writes a backup from this node must have, unless that is the node itself.
    fn backed_up_master(&self, node: NodeId) -> Option<NodeId> {
        Some(self.master_of(self.initial_master_of(node)))
            .filter(|&it| it != node && self.has_goal(GoalKind::Backup))
    }

    /// Records what the dumps that replicas have finished since the last call must contain.
    pub(super) fn track_replica_saves(&mut self) {
        if !self.has_goal(GoalKind::Backup) {
            return;
        }
        let saves = &mut self.judge.saves;
        for change in self.experiment.world.changes_after(saves.last_change) {
            saves.last_change = change.number;
            let has_saved = matches!(
                change.what,
                StateChange::Node { event: Event::Saved { kind: SaveKind::Rdb, ok: true } }
            );
            let Some(node) = change.node.filter(|_| has_saved) else { continue };
            match saves.before_save.get(&node) {
                Some(acknowledged) => self.journal.replica_saves.insert(node, acknowledged.clone()),
                None => self.journal.replica_saves.remove(&node),
            };
        }

        for node in self.judge.node_ids() {
            if may_be_saving(&self.world, node) {
                continue;
            }
            let Some(master) = self.backed_up_master(node) else {
                self.judge.saves.before_save.remove(&node);
                continue;
            };
            // The writes of a master that has stopped are still acknowledged.
            let is_down = self.world.node_at(master).is_none_or(|it| it.status().loading);
            let (at_us, data) = match self.judge.saves.before_save.get(&node).filter(|_| is_down) {
                Some(last) => (last.began.at_us, last.data.clone()),
                None => (self.now_us(), self.world.dataset(&[master])),
            };
            let acknowledged = Acknowledged { began: Moment { at_us, line: self.line }, data };
            self.judge.saves.before_save.insert(node, acknowledged.into());
        }
    }

    /// Returns whether a node's dump is from a save in which it was not its shard's master.
    pub fn has_saved_as_replica(&mut self, node: NodeId) -> bool {
        self.track_replica_saves();
        self.journal.replica_saves.contains_key(&node)
    }

    /// Records that a node has sent a dump in the last step, which is not on its disk.
    pub fn record_sent_dump(&mut self, node: NodeId, bytes: &[u8]) {
        self.journal.saved.insert(node);
        if let Some(master) = self.backed_up_master(node) {
            let acknowledged = Acknowledged { began: self.last_step(), data: self.world.dataset(&[master]) };
            self.journal.replica_dumps.insert(hash_of(bytes), acknowledged.into());
        }
    }

    /// Records that these bytes are the result of a node's last save.
    pub fn record_dump(&mut self, node: NodeId, bytes: &[u8]) {
        if let Some(acknowledged) = self.journal.replica_saves.get(&node) {
            self.journal.replica_dumps.insert(hash_of(bytes), acknowledged.clone());
        }
    }

    /// Records a command that starts a task or reads its status. `words` must be lowercase.
    pub fn track_poll(&mut self, node: NodeId, words: &[&str], is_tested: bool) {
        let saves = &mut self.judge.saves;
        match words {
            [name @ ("bgsave" | "bgrewriteaof"), ..] => {
                let task = if *name == "bgsave" { SizeTask::Save } else { SizeTask::Rewrite };
                saves.requests.retain(|it| it.node != node || it.task != task);
                saves.requests.push(Request { node, task, attention: Attention::None });
                saves.early_skips_left = EARLY_SKIPS_MAX;
            }
            ["info" | "lastsave", ..] => {
                saves.early_skips_left = 0;
                let latest = saves.requests.iter_mut().rfind(|it| it.node == node);
                if let Some(request) = latest.filter(|it| it.attention != Attention::Polled) {
                    request.attention = if is_tested { Attention::Polled } else { Attention::Read };
                }
            }
            _ => {}
        }
    }

    /// Records the start of a `while` or `until` loop, which may wait for a save.
    pub fn track_wait_loop(&mut self) {
        for request in self.judge.saves.requests.iter_mut().filter(|it| it.attention == Attention::Read) {
            request.attention = Attention::Polled;
        }
    }

    /// Returns whether the runbook has polled the status of its last request for this task.
    pub fn is_polled(&self, node: NodeId, task: SizeTask) -> bool {
        let mut requests = self.judge.saves.requests.iter();
        requests.any(|it| it.node == node && it.task == task && it.attention == Attention::Polled)
    }

    /// Returns whether the slow run skips the current `sleep`, which could hide a broken wait loop. After the
    /// first poll, each one is skipped only once per save, so a loop still waits.
    pub fn skip_sleep(&mut self) -> bool {
        let saves = &mut self.judge.saves;
        saves.poll(&self.experiment.world);

        let mut is_skipped = false;
        let running = saves.unfinished.iter_mut().filter(|it| it.scheduled_us.is_none());
        for save in running.filter(|it| self.variation.awaits(it.node, it.task)) {
            is_skipped |= save.skipped.insert(self.coverage.current) || saves.early_skips_left > 0;
        }
        saves.early_skips_left = saves.early_skips_left.saturating_sub(1);
        self.variation.has_skipped_sleep |= is_skipped;
        is_skipped
    }

    /// Returns the line that started a node's save or rewrite, if that is still running.
    pub fn unfinished_line(&mut self, node: NodeId, task: SizeTask) -> Option<LineNumber> {
        self.judge.saves.poll(&self.experiment.world);
        self.judge.saves.unfinished.iter().find(|it| it.node == node && it.task == task).map(|it| it.line)
    }
}
