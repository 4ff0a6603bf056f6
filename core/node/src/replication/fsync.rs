//! WAITAOF: up to which replication offset the AOF is on disk, here and on the replicas.
//!
//! The AOF counts bytes of its own. So each turn notes which of its positions goes with the replication offset, and that offset counts
//! as fsynced once the position is durable. A replica reports it with `REPLCONF ACK … FACK`.

use super::primary::LinkState;
use crate::node::Node;
use crate::node::client::ClientId;
use crate::persist::aof::AofState;
use crate::resp::reply::Reply;
use crate::version::Behavior;
use std::collections::VecDeque;

/// With more marks, as under `appendfsync no`, every second one is dropped. That can only delay an acknowledgment.
const MARKS_MAX: usize = 1024;

/// The error of a client that waits for the fsync of an AOF that is off.
pub(crate) const AOF_IS_OFF: &str = "WAITAOF cannot be used when numlocal is set but appendonly is disabled.";

/// How far the AOF is durable.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fsynced {
    /// `None` while the AOF is off, or lacks its base.
    pub offset: Option<i64>,
    /// Positions of the AOF that are not durable yet, each with the offset that it has reached.
    marks: VecDeque<(u64, i64)>,
}

impl Fsynced {
    fn advance(&mut self, position: u64, offset: i64, durable: u64) {
        match self.marks.back_mut() {
            Some(last) if last.0 == position => last.1 = offset,
            _ => self.marks.push_back((position, offset)),
        }
        while let Some(&(_, offset)) = self.marks.front().filter(|mark| mark.0 <= durable) {
            self.offset = Some(offset);
            self.marks.pop_front();
        }
        if self.marks.len() > MARKS_MAX {
            self.marks = self.marks.iter().copied().step_by(2).collect();
        }
    }
}

impl Node {
    /// Brings the fsynced offset up to date.
    pub(crate) fn track_fsyncs(&mut self) {
        if !self.has(Behavior::AcknowledgesFsyncs) {
            return;
        }
        if self.aof.state() == AofState::On {
            self.fsynced.advance(self.aof.position(), self.repl.offset, self.aof.durable());
        } else {
            self.fsynced = Fsynced::default();
        }
    }

    /// Whether this node has fsynced an offset, and how many replicas have.
    pub(crate) fn fsyncs_at(&self, offset: i64) -> (bool, i64) {
        let links = self.replica_clients().filter_map(|client| client.replica());
        let replicas = links
            .filter(|link| matches!(link.state, LinkState::Online { .. }) && link.fsynced_offset >= offset);
        (self.fsynced.offset.is_some_and(|fsynced| fsynced >= offset), replicas.count() as i64)
    }

    /// `FACK` in a replica's acknowledgment.
    pub(crate) fn replica_fsynced(&mut self, id: ClientId, offset: i64) {
        if let Some(link) = self.clients.get_mut(&id).and_then(|client| client.replica_mut()) {
            link.fsynced_offset = link.fsynced_offset.max(offset);
        }
    }

    /// Answers a client in WAITAOF if enough fsyncs have happened, or if the AOF that it waits for was turned off.
    pub(crate) fn serve_fsync_waiter(&mut self, id: ClientId, offset: i64, wants_local: bool, wanted: i64) {
        let counts = self.fsyncs_at(offset);
        if wants_local && !self.config.appendonly {
            self.fail_waiting(id, &format!("-ERR {AOF_IS_OFF}"));
        } else if counts.0 >= wants_local && counts.1 >= wanted {
            self.unblock(id);
            self.reply_to(id, |reply| write_counts(reply, counts));
        } else {
            return;
        }
        self.resume_client(id);
    }
}

/// The reply of WAITAOF.
pub(crate) fn write_counts(reply: &mut Reply, (local, replicas): (bool, i64)) {
    reply.array(2);
    reply.integer(local.into());
    reply.integer(replicas);
}
