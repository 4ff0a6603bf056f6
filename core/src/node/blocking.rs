//! Clients that wait for keys or for replicas (blocked.c 7.0.15).
//!
//! A client that waits for keys keeps its command. When a key becomes ready the command runs again on that key alone, in the
//! order in which clients began to wait for it; if another one was faster, or the key is of another type than the command
//! is for, it goes on waiting at its place in the queue. Who waits for a group of a stream is told when the stream or the group
//! is gone (`unblockDeletedStreamReadgroupClients`).

use super::Node;
use super::client::{Blocked, ClientId, ReplyMode, borrow};
use super::process::CallKind;
use crate::command_table::Resolved;
use std::collections::BTreeMap;

/// The keys that clients wait for, each with its database.
#[derive(Clone, Default)]
pub(crate) struct Blocking {
    pub keys: BTreeMap<(usize, Box<[u8]>), Vec<ClientId>>,
    /// Keys that have changed, so that their clients may be served.
    pub ready: Vec<(usize, Box<[u8]>)>,
}

impl Node {
    /// Whether a client's command may block it.
    pub(crate) fn may_block(&self, id: ClientId) -> bool {
        !self.running.in_exec
            && !self.scripts.is_calling()
            && self.clients.get(&id).is_some_and(|client| !client.is_master())
    }

    /// Leaves a client waiting.
    pub(crate) fn block(&mut self, id: ClientId, blocked: Blocked) {
        self.note_blocked(&blocked);
        if let Blocked::Keys { keys, db, .. } = &blocked {
            for key in keys {
                let queue = self.blocking.keys.entry((*db, key.clone())).or_default();
                if !queue.contains(&id) {
                    queue.push(id);
                }
            }
        }
        if let Some(client) = self.clients.get_mut(&id) {
            client.blocked = Some(blocked);
        }
    }

    /// Ends a client's waiting without a reply. Returns whether it did wait.
    pub(crate) fn unblock(&mut self, id: ClientId) -> bool {
        let Some(client) = self.clients.get_mut(&id) else { return false };
        let Some(blocked) = client.blocked.take() else { return false };
        self.end_hold(id);
        if let Blocked::Keys { keys, db, .. } = &blocked {
            for key in keys {
                let place = (*db, key.clone());
                if let Some(queue) = self.blocking.keys.get_mut(&place) {
                    queue.retain(|&waiting| waiting != id);
                    if queue.is_empty() {
                        self.blocking.keys.remove(&place);
                    }
                }
            }
        }
        true
    }

    /// A key that somebody may wait for got data (`signalKeyAsReady`).
    pub(crate) fn signal_key_ready(&mut self, db: usize, key: &[u8]) {
        if self.blocking.keys.is_empty() {
            return;
        }
        let place = (db, Box::from(key));
        if self.blocking.keys.contains_key(&place) && !self.blocking.ready.contains(&place) {
            self.blocking.ready.push(place);
        }
    }

    /// Serves those who wait for keys that became ready (`handleClientsBlockedOnKeys`).
    pub(crate) fn handle_ready_keys(&mut self) {
        // What a script has changed so far is nobody's business before its end.
        if self.scripts.is_running() {
            return;
        }
        while !self.blocking.ready.is_empty() {
            for place in std::mem::take(&mut self.blocking.ready) {
                let waiting = self.blocking.keys.get(&place).cloned().unwrap_or_default();
                for id in waiting {
                    self.retry(id, place.0, &place.1);
                }
            }
        }
    }

    /// Runs a waiting client's command again.
    fn retry(&mut self, id: ClientId, db: usize, ready: &[u8]) {
        let gone = self.dbs[db].get(ready).is_none();
        let Some(client) = self.clients.get_mut(&id) else { return };
        let Some(Blocked::Keys { args, .. }) = &client.blocked else { return };
        let args = args.clone();
        let args = borrow(&args);
        let Resolved::Command(command) = self.renames.resolve(&args) else { return };
        if gone && command.name() != "xreadgroup" {
            return;
        }
        let mut reply = client.take_reply();
        let before = reply.len();
        self.running.time_ms = self.now.wall_ms();
        self.call(id, command, &args, &mut reply, CallKind::Retry(ready));
        let served = reply.len() > before;
        if served && self.clients.get(&id).is_some_and(|client| client.reply_mode != ReplyMode::On) {
            reply.truncate(before);
        }
        if let Some(client) = self.clients.get_mut(&id) {
            reply.raw(&client.reply.take());
            client.reply = reply;
        }
        if served {
            self.unblock(id);
            self.wants_to_send(id);
            self.turn.resumed.push_back(id);
        }
    }

    /// Gives those who waited too long their reply, in the order of their times, and lets clients go on whose command was
    /// served, or may run now (`handleBlockedClientsTimeout`, `processUnblockedClients`).
    pub(super) fn handle_blocked_timeouts(&mut self) {
        self.look_at_pauses();
        if !self.blocking.keys.is_empty() || !self.repl.waiting.is_empty() {
            let now_ms = self.now.wall_ms();
            let mut late: Vec<(i64, ClientId)> = self
                .clients
                .values()
                .filter_map(|client| match client.blocked {
                    Some(
                        Blocked::Keys { deadline_ms: Some(deadline), .. }
                        | Blocked::Replicas { deadline_ms: Some(deadline), .. },
                    ) if deadline <= now_ms => Some((deadline, client.id)),
                    _ => None,
                })
                .collect();
            late.sort_unstable();
            for (_, id) in late {
                self.time_out(id);
                self.turn.resumed.push_back(id);
            }
        }
        // What one of them runs may stall the node or free others.
        while !self.stalled()
            && let Some(id) = self.turn.resumed.pop_front()
        {
            self.resume_client(id);
        }
    }

    /// Gives a waiting client what it gets when its time is over.
    pub(crate) fn time_out(&mut self, id: ClientId) {
        let Some(blocked) = self.clients.get(&id).and_then(|client| client.blocked.clone()) else { return };
        self.unblock(id);
        match blocked {
            // BLMOVE too, although it answers a plain null when it may not wait (`replyToBlockedClientOnTimeout`).
            Blocked::Keys { .. } => self.reply_to(id, |reply| reply.null_array()),
            Blocked::Replicas { offset, .. } => {
                self.repl.waiting.retain(|&waiting| waiting != id);
                let count = self.replicas_at(offset);
                self.reply_to(id, |reply| reply.integer(count));
            }
            Blocked::Paused { .. }
            | Blocked::Save
            | Blocked::Migrate
            | Blocked::Script
            | Blocked::Reload
            | Blocked::ConfigRewrite
            | Blocked::Shutdown => {}
        }
    }

    /// Ends a client's waiting with an error, which begins with `-` and its code.
    pub(crate) fn fail_waiting(&mut self, id: ClientId, text: &str) {
        self.unblock(id);
        self.repl.waiting.retain(|&waiting| waiting != id);
        self.stats.count_error(text.trim_start_matches('-').as_bytes());
        self.reply_to(id, |reply| reply.error(text));
    }

    /// Tells clients that wait for keys or replicas that this node is no master any more (`disconnectAllBlockedClients`).
    pub(crate) fn disconnect_blocked_clients(&mut self) {
        let waiting: Vec<ClientId> = self
            .clients
            .values()
            .filter(|client| matches!(client.blocked, Some(Blocked::Keys { .. } | Blocked::Replicas { .. })))
            .map(|client| client.id)
            .collect();
        for id in waiting {
            self.fail_waiting(
                id,
                "-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)",
            );
            if let Some(client) = self.clients.get_mut(&id) {
                client.close_after_reply = true;
            }
        }
    }
}
