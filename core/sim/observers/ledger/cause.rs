//! Explains why a write is lost, as a `CauseKind` and a sentence for the user.
//!
//! The write is missing from its *owner*, the master that now serves its key. So the owner's data is traced
//! backwards through the recorded events (`past.rs`), from replica to master and through restarts, to where
//! it diverged from the data that had the write. A cause names only nodes on that path.
//!
//! For example, A2 is the owner. Going back, `trace_back` finds its promotion, and before that its link to
//! A1. A1 had the write, but was killed before the promotion. So `takeover` reports asynchronous
//! replication.
//!
//! A *lapse* is an event that removed the write from a node's memory or files, such as that kill. A `Route`
//! identifies the write, and tells whether a memory or a set of files has it. The entry point is
//! `Ledger::cause`.

use super::Ledger;
use super::defects::Skipped;
use super::moves::Route;
use super::past::{Ended, Happened, Reads, Refusal, What};
use super::reader::DataEvent;
use crate::sim::model::fault::Unsynced;
use crate::sim::model::ids::NodeId;
use crate::sim::model::life::Life;
use crate::sim::model::program::ProgramKind;
use crate::sim::processes::process::{End, Process};
use serde::{Deserialize, Serialize};
use vitrine_collections::OrdMap;

/// The suffix of a cause's text if the loss is uncertain.
const MAY_HAVE_IT: &str = "an uploaded file that the ledger does not track, so the write may still exist";

/// The kinds of causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CauseKind {
    /// The master ended before the replica that took over had received the write: replication is asynchronous.
    AsyncReplication,
    /// A master kept accepting writes during or after its replacement, and then discarded its dataset for the
    /// new master's.
    MinorityMaster,
    /// The promoted replica had received the write, but lost it in its own restart.
    StaleReplica,
    /// The replica that took over had never been synchronised with the master: it had no data, or another master's. Redis asks a replica
    /// how long it has been without a master, and not which one that was (`clusterHandleSlaveFailover`, cluster.c 7.0.15).
    NeverSynced,
    /// Power was lost before the end of the AOF was synced, and the master restarted without it.
    UnsyncedTail,
    /// Like `UnsyncedTail`, but some of the unsynced pages survived.
    TornTail,
    /// Power was lost after a failed fsync, which left the pages marked as clean.
    FailedFsync,
    /// Power was lost, and the disk had not stored data that it had reported as durable.
    LyingDisk,
    /// The disk had refused to write the append-only file (full, read-only, errors).
    RefusedWrite,
    /// The process was killed while the write was still in its own buffer.
    Unwritten,
    /// There is no append-only file, and the last snapshot is older than the write.
    OldSnapshot,
    /// There is neither an append-only file nor a snapshot.
    NoFiles,
    /// The disk was wiped.
    WipedDisk,
    /// The ledger found no cause, which is a bug in the ledger.
    Unknown,
    /// The node was made to load files that lack the write, by a file copy, another redis.conf or DEBUG
    /// RELOAD.
    OtherFiles,
    /// Redis refuses the file that had the write, or reads something else from it: the file is corrupt, or the release has a known defect.
    DamagedFile,
    /// The node starts from an AOF that it was not writing: the AOF was disabled, or its first rewrite had
    /// not finished.
    IdleAof,
    /// The node discarded the data: it became a replica of an unrelated master, was reset, or lost a slot
    /// whose keys were not migrated. Or it rejected the command as a replica.
    Discarded,
    /// A master that Sentinels had replaced started again as a master, as its redis.conf said, and accepted writes until they made it a replica.
    ReturnedMaster,
}

/// Why writes are lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The kind.
    pub kind: CauseKind,
    /// The time of the decisive event, in virtual microseconds.
    pub at_us: u64,
    /// The last trace record at that time. The event is at or just before this record.
    pub record: u64,
    /// The explanation for the user.
    pub text: String,
}

/// The result of an inquiry into a lost write.
#[derive(Clone, Debug)]
pub(super) struct Found {
    /// The index of the decisive event in `Past::all`. It distinguishes causes with the same timestamp.
    pub event: usize,
    pub cause: Cause,
    /// Whether the cause's text already says that an uploaded file may have the write.
    pub mentions_upload: bool,
}

impl Found {
    fn new(event: usize, cause: Cause) -> Found {
        Found { event, cause, mentions_upload: false }
    }
}

/// An event that removed the write from a dataset, with its index in `Past::all`.
#[derive(Clone, Copy)]
struct Lapse<'a> {
    index: usize,
    happened: &'a Happened,
    ended: &'a Ended,
}

impl Lapse<'_> {
    fn cause(self, kind: CauseKind, text: String) -> Found {
        Found::new(self.index, Cause { kind, at_us: self.happened.at_us, record: self.happened.record, text })
    }
}

/// The search for the cause of one write's loss.
struct Inquiry<'a> {
    ledger: &'a Ledger,
    procs: &'a [Process],
    route: &'a Route,
    written_us: u64,
    /// Oldest first.
    lapses: Vec<Lapse<'a>>,
}

impl Ledger {
    /// Finds out why a write is lost.
    pub(super) fn cause(
        &self,
        procs: &[Process],
        route: &Route,
        written_us: u64,
        owner: Option<NodeId>,
    ) -> Found {
        let inquiry = self.inquiry(procs, route, written_us);
        let mut found = self.find_cause(&inquiry, owner);

        // An archived cause may have this remark already.
        if !found.mentions_upload
            && let Some(node) = inquiry.node_with_unknown_upload(owner)
        {
            found.cause.text += &format!(". {} got {MAY_HAVE_IT}", inquiry.name(node));
            found.mentions_upload = true;
        }
        found
    }

    /// Starts an inquiry by collecting the write's lapses.
    fn inquiry<'a>(&'a self, procs: &'a [Process], route: &'a Route, written_us: u64) -> Inquiry<'a> {
        let lapses = self.past.all.iter().enumerate().filter_map(|(index, happened)| match &happened.what {
            What::Ended(ended) if route.is_in(&ended.from) && !route.is_in(&ended.to) => {
                Some(Lapse { index, happened, ended })
            }
            _ => None,
        });
        Inquiry { ledger: self, procs, route, written_us, lapses: lapses.collect() }
    }

    /// See [`Reader::erasures`](super::reader::Reader::erasures).
    pub(super) fn erasures(
        &self,
        procs: &[Process],
        route: &Route,
        written_us: u64,
    ) -> Vec<(DataEvent, CauseKind)> {
        let inquiry = self.inquiry(procs, route, written_us);
        let mut erasures = Vec::new();
        for lapse in inquiry.memory_lapses() {
            let ended = inquiry.disk_lapse(lapse).unwrap_or(lapse).ended;
            let files = inquiry.why_not_in_files(ended).0;
            let defect = inquiry.skipped(ended).and_then(|skipped| skipped.defect);
            erasures
                .extend(DataEvent::of(lapse.happened).map(|event| (DataEvent { defect, ..event }, files)));
        }
        erasures
    }

    /// Finds the cause. It tries the archive, a refused slot import, the owner's history, and finally the
    /// last node that had the write.
    fn find_cause(&self, inquiry: &Inquiry<'_>, owner: Option<NodeId>) -> Found {
        let Inquiry { route, written_us, .. } = *inquiry;

        // An archived cause stays valid unless the write was restored and lost again since the fold.
        let archive = &self.archive;
        if let Some(found) = archive.causes.get(&route.pos)
            && inquiry.lapses.iter().all(|lapse| lapse.happened.at_us <= archive.folded_us)
        {
            return Found::clone(found);
        }

        if let Some(found) = inquiry.refused_by_import() {
            return found;
        }

        // A node's earlier lapses were restarts that the write survived.
        let last_of_each: OrdMap<NodeId, Lapse<'_>> =
            inquiry.memory_lapses().map(|lapse| (lapse.happened.node, lapse)).collect();
        let last = last_of_each.into_values().max_by_key(|lapse| (lapse.ended.was_master, lapse.index));

        let master = owner.or_else(|| Some(self.past.successor(last?.happened.node)));
        let traced = master.and_then(|master| inquiry.trace_back(master, owner.is_some()));
        traced.or_else(|| last.map(|last| inquiry.own_loss(last, false))).unwrap_or_else(|| {
            let text =
                format!("no node has what {} executed", inquiry.name(self.lines.all[route.pos.line].node));
            Found::new(0, Cause { kind: CauseKind::Unknown, at_us: written_us, record: 0, text })
        })
    }
}

impl<'a> Inquiry<'a> {
    fn name(&self, node: NodeId) -> &str {
        self.procs.get(node.index()).map_or("another server", |process| &process.name)
    }

    /// Returns the lapses of any node's memory, oldest first.
    fn memory_lapses(&self) -> impl DoubleEndedIterator<Item = Lapse<'a>> {
        self.lapses.iter().copied().filter(|lapse| !lapse.ended.how.is_on_disk())
    }

    /// Returns the owner, or a node that had the write, if it later got an uploaded file whose writes are
    /// unknown.
    fn node_with_unknown_upload(&self, owner: Option<NodeId>) -> Option<NodeId> {
        let mut nodes = owner.into_iter().chain(self.lapses.iter().map(|lapse| lapse.happened.node));
        nodes.find(|&node| self.ledger.nodes[node].foreign_us >= Some(self.written_us))
    }

    /// Explains a loss in which the target of an atomic migration refused the write.
    fn refused_by_import(&self) -> Option<Found> {
        let arrival = self.route.hops.iter().rfind(|hop| hop.arrives)?.pos;
        let import = self.ledger.lossy_imports.iter().find(|import| import.refused.contains(arrival))?;

        // If a replica got the write and became a master, something later has lost it.
        if self.memory_lapses().any(|lapse| lapse.ended.was_master && lapse.ended.from.contains(arrival)) {
            return None;
        }
        let index = self.ledger.past.all.iter().take_while(|it| it.at_us < import.cause.at_us).count();
        Some(Found::new(index, import.cause.clone()))
    }

    /// Describes an event, for a sentence that begins with the node's name.
    fn words(&self, how: &End) -> String {
        match how {
            End::Process(_, Some(how)) => (*how).into(),
            End::Process(Life::Killed, _) => "was killed".into(),
            End::Process(Life::PowerLost, _) | End::Power(_) => "lost its power".into(),
            End::Process(Life::Exited { code: 0 }, _) => "was shut down".into(),
            End::Process(life @ Life::Exited { code }, _) => {
                life.memory_words().map_or_else(|| format!("exited with code {code}"), str::to_owned)
            }
            End::Process(..) => "ended".into(),
            End::Resync(master) => {
                format!("discarded it in a full sync from {}", self.name(master.unwrap_or(NodeId::MAX)))
            }
            End::Reload => "replaced its data with its files (DEBUG RELOAD)".into(),
            End::Reset => "deleted its data (CLUSTER RESET)".into(),
            End::SlotLost => {
                "deleted the key when another master took its slot, before the key was moved".into()
            }
            End::Wiped => "had its disk wiped".into(),
            End::Copied { node, path, to_path } => {
                format!("had its {to_path} replaced by {path} of {}", self.name(*node))
            }
            End::Uploaded { path } => format!("had its {path} replaced by an upload"),
            // The file may still exist elsewhere, as after `mv` or a change of volumes.
            End::Deleted { path } => format!("lost its {path}"),
            End::Removed => "was removed".into(),
            End::Flipped => "had bits flipped on its disk".into(),
            End::Conf => "got a redis.conf that reads other files".into(),
            End::Installed(version) => format!("was changed to {version}, which does not load its files"),
        }
    }

    /// Traces a master's data back to where it diverged from the write. Returns `None` if they share no
    /// history.
    fn trace_back(&self, mut node: NodeId, is_running: bool) -> Option<Found> {
        let past = &self.ledger.past.all;
        // The earliest promotion found so far.
        let mut promotion = None::<&Happened>;
        // The latest promotion that replaced a master that once had the write, with that master's first
        // lapse.
        let mut replaced = None;
        let first_lapse_since = |node: NodeId, index: usize| {
            self.memory_lapses().find(|lapse| lapse.happened.node == node && lapse.index >= index)
        };

        for (index, happened) in (0..past.len()).rev().zip(past.iter().rev()) {
            match happened.what {
                _ if happened.node != node => {}
                What::Promoted { of, .. } => {
                    promotion = Some(happened);
                    replaced = replaced.or(of.and_then(|of| Some((happened, first_lapse_since(of, 0)?))));
                }
                What::Linked { master } => match (promotion, first_lapse_since(master, index)) {
                    (Some(promotion), Some(lapse)) => return self.takeover(promotion, lapse, true),
                    _ => node = master,
                },
                What::Ended(_) => {
                    let Some(lapse) = first_lapse_since(node, index).filter(|lapse| lapse.index == index)
                    else {
                        continue;
                    };
                    return Some(match promotion.filter(|promotion| promotion.node == node) {
                        Some(promotion) if !lapse.ended.was_master => self.stale_replica(promotion, lapse),
                        _ => self.own_loss(lapse, is_running),
                    });
                }
            }
        }

        let (promotion, lapse) = replaced?;
        self.takeover(promotion, lapse, false)
    }

    /// Explains a loss in which a replica received the write, lost it, and was then promoted.
    fn stale_replica(&self, promotion: &Happened, lapse: Lapse<'_>) -> Found {
        if self.skipped(self.disk_lapse(lapse).unwrap_or(lapse).ended).is_some() {
            return self.own_loss(lapse, true);
        }
        let lost = match (self.disk_lapse(lapse).map(|disk| &disk.ended.how), &lapse.ended.how) {
            (Some(how), End::Process(..)) | (None, how @ End::Process(..)) => {
                format!("{} and came back without it", self.words(how))
            }
            (_, how) => self.words(how),
        };
        let text = format!("{} had the write, {lost}, and then became a master", self.name(promotion.node));
        lapse.cause(CauseKind::StaleReplica, text)
    }

    /// Explains a loss in which a replica that never had the write was promoted. `first` is where a node that
    /// had the write lost it, and `linked` is true if the replica's data came from that node.
    fn takeover(&self, promotion: &Happened, first: Lapse<'_>, linked: bool) -> Option<Found> {
        let What::Promoted { offset, data, .. } = &promotion.what else { return None };
        let new_master = self.name(promotion.node);
        let master = self.name(first.happened.node);
        let last = self.memory_lapses().rfind(|lapse| lapse.happened.node == first.happened.node)?;
        let mut then = self.words(&last.ended.how);
        if matches!(last.ended.how, End::Process(..)) {
            then =
                format!("{then}: {}", self.why_not_in_files(self.disk_lapse(last).unwrap_or(last).ended).1);
        }

        if self.ledger.nodes[promotion.node].rejected.contains(self.route.pos) {
            let text = format!(
                "{new_master} rejected the write (see CRITICAL in its log), and then became a master; {master} had the write and {then}"
            );
            return Some(last.cause(CauseKind::Discarded, text));
        }

        // The two datasets have no history in common.
        if !linked && !data.spans().iter().any(|span| first.ended.from.reach(span.line).is_some()) {
            let text = format!(
                "{new_master} took over before it had synced with {master}; {master} had the write and {then}"
            );
            return Some(last.cause(CauseKind::NeverSynced, text));
        }

        // The old master was down by the time of the promotion, so the write was not replicated in time.
        if matches!(first.ended.how, End::Process(..)) && first.happened.at_us <= promotion.at_us {
            let in_stream = self.route.hops.is_empty()
                && self.ledger.lines.is_stream(self.route.pos.line)
                && self.route.pos.at > *offset;
            let write = if in_stream { format!("offset {}", self.route.pos.at) } else { "the write".into() };
            let ended = self.words(&first.ended.how);
            let text = format!(
                "{master} {ended} before {new_master} had received {write}: {new_master} took over with offset {offset}"
            );
            return Some(first.cause(CauseKind::AsyncReplication, text));
        }

        // Otherwise both were masters at once.
        let is_watched = self.has_sentinels() && !self.ledger.lines.all[self.route.pos.line].clustered;
        if is_watched && (promotion.at_us..=self.written_us).contains(&first.ended.started_us) {
            let text = format!(
                "{master} restarted as a master and accepted the write, although {new_master} had replaced it. Then {master} {then}"
            );
            return Some(last.cause(CauseKind::ReturnedMaster, text));
        }

        let text = format!(
            "{master} had the write, {new_master} took over without it at offset {offset}, and {master} {then}"
        );
        Some(last.cause(CauseKind::MinorityMaster, text))
    }

    fn has_sentinels(&self) -> bool {
        self.procs.iter().any(|process| process.kind == ProgramKind::Sentinel)
    }

    /// Returns the last event that removed the write from the same node's files, if any.
    fn disk_lapse(&self, memory: Lapse<'_>) -> Option<Lapse<'a>> {
        self.lapses
            .iter()
            .copied()
            .rfind(|lapse| lapse.happened.node == memory.happened.node && lapse.ended.how.is_on_disk())
    }

    /// Returns the event in which the node lost the write's slot before its process ended. Redis 7.0.15
    /// leaves the keys of a lost slot in its files, so a restart restores them. The end of that later process
    /// is not the cause, unless the files lost the write too.
    fn slot_lost_before(&self, memory: Lapse<'_>) -> Option<Lapse<'a>> {
        let is_earlier_slot_loss = |lapse: &Lapse<'_>| {
            lapse.happened.node == memory.happened.node
                && lapse.index < memory.index
                && lapse.ended.how == End::SlotLost
        };
        let is_harmless = matches!(memory.ended.how, End::Process(..)) && self.disk_lapse(memory).is_none();
        self.memory_lapses().rfind(is_earlier_slot_loss).filter(|_| is_harmless)
    }

    /// Returns an extra sentence if the master restarted before its Sentinels replaced it, so that a
    /// replica synced from it and lost the write too.
    fn describe_replica_loss(&self, memory: Lapse<'_>) -> Option<String> {
        let resync = End::Resync(Some(memory.happened.node));
        let replica =
            self.memory_lapses().find(|lapse| lapse.index > memory.index && lapse.ended.how == resync)?;
        let mut between = self.ledger.past.all.iter().take(replica.index).skip(memory.index);
        let was_replaced = between.any(|happened| matches!(happened.what, What::Promoted { .. }));
        (self.has_sentinels() && memory.ended.was_master && !was_replaced).then(|| {
            let replica = self.name(replica.happened.node);
            format!(". It was back before the Sentinels replaced it, so {replica} synced from it and lost the write too")
        })
    }

    /// Explains a loss that involved no failover. `came_back` is true if the node was a master again
    /// afterwards.
    fn own_loss(&self, memory: Lapse<'_>, came_back: bool) -> Found {
        let memory = self.slot_lost_before(memory).unwrap_or(memory);
        let node = self.name(memory.happened.node);
        let ended = self.words(&memory.ended.how);
        let kind = match memory.ended.how {
            End::Process(..) => {
                let decisive = self.disk_lapse(memory).unwrap_or(memory);
                let (kind, why) = self.why_not_in_files(decisive.ended);
                let then = if came_back {
                    " and came back without the write"
                } else {
                    ", and no other node has the write"
                };
                let replicas = self.describe_replica_loss(memory).unwrap_or_default();
                return decisive.cause(kind, format!("{node} {ended}{then}: {why}{replicas}"));
            }
            End::Reload => CauseKind::OtherFiles,
            _ => CauseKind::Discarded,
        };
        memory.cause(kind, format!("{node} had the write and {ended}"))
    }

    /// Returns why a start skips the write, if the files have it.
    fn skipped<'e>(&self, ended: &'e Ended) -> Option<&'e Skipped> {
        ended.skipped.iter().find(|skipped| self.route.is_in(&skipped.changes))
    }

    /// Returns why a restart would not restore the write: the kind of cause, and a clause for the user.
    fn why_not_in_files(&self, ended: &Ended) -> (CauseKind, String) {
        use CauseKind as K;
        if let Some(skipped) = self.skipped(ended) {
            return skipped.why();
        }

        let error_since_write = |refusal: Option<Refusal>| {
            refusal.filter(|refusal| refusal.at_us >= self.written_us).map(|refusal| refusal.error.strerror())
        };
        let trouble = ended.trouble;
        let is_power_loss = matches!(ended.how, End::Power(_) | End::Process(Life::PowerLost, _));
        let is_damaged = matches!(ended.reads, Reads::Damaged { .. });

        let (kind, why) = match (
            &ended.how,
            ended.reads,
            error_since_write(trouble.write_failed),
            error_since_write(trouble.fsync_failed),
        ) {
            (End::Wiped, ..) => (K::WipedDisk, "its disk was wiped".into()),
            (End::Removed, ..) => (K::WipedDisk, "it was removed with its disk".into()),
            (
                End::Copied { .. }
                | End::Uploaded { .. }
                | End::Deleted { .. }
                | End::Conf
                | End::Installed(_),
                ..,
            ) => (K::OtherFiles, format!("it {}", self.words(&ended.how))),
            (End::Flipped, ..) => (K::DamagedFile, "bits flipped on its disk".into()),
            (End::Power(_), .., Some(error)) => {
                (K::FailedFsync, format!("the fsync that should have made it durable had failed ({error})"))
            }
            (End::Power(Unsynced::Lost | Unsynced::Kept | Unsynced::Prefix), ..)
                if is_damaged && trouble.fsync_failed.is_some() =>
            {
                (K::FailedFsync, "an earlier fsync had failed and left a hole in the file".into())
            }
            (End::Power(_), ..) if error_since_write(trouble.fsync_lied).is_some() => {
                (K::LyingDisk, "the disk had reported an fsync that it did not do".into())
            }
            (
                End::Power(Unsynced::Prefix | Unsynced::Subset | Unsynced::Torn),
                Reads::Aof | Reads::Damaged { .. },
                ..,
            ) => (K::TornTail, "the disk kept only part of the unsynced data".into()),
            _ if is_damaged => (K::DamagedFile, "one of its files is damaged".into()),
            (_, Reads::Snapshot, ..) => (K::OldSnapshot, "its last snapshot is older".into()),
            (_, Reads::Nothing, ..) => {
                (K::NoFiles, "it has no snapshot, and its redis.conf reads no append-only file".into())
            }
            (_, Reads::IdleAof, ..) => {
                (K::IdleAof, "its append-only file was disabled, or was waiting for a rewrite".into())
            }
            (End::Process(..), _, Some(error), _) => {
                (K::RefusedWrite, format!("the disk write had failed ({error})"))
            }
            _ if is_power_loss => (K::UnsyncedTail, "the end of its append-only file was not synced".into()),
            _ => (K::Unwritten, "it was still in the process's buffer".to_owned()),
        };

        let refused = ended.reads == Reads::Damaged { refused: true };
        (
            kind,
            if refused { format!("{why}, and Redis refuses the files until they are repaired") } else { why },
        )
    }
}
