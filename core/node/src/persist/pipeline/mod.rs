//! A snapshot made by two threads. The store is not shared between threads, so the node walks it and copies what it finds, a few
//! microseconds at a time. The host's [`SideThread`] does what takes most of the time and needs no store: compression and the checksum.
//!
//! ```text
//! store → Draft (one step) → Batch → side thread: Packer → pieces → file or replicas
//! ```
//!
//! The bytes are the same as those that a [`DatasetSource`] makes by itself.

use super::crc64::Crc64;
use super::draft::Draft;
use super::file::Source;
use super::rdb::encode::Shortener;
use super::source::DatasetSource;
use crate::host::SideThread;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// How many bytes of keys and elements one step encodes.
const STEP_LEN: usize = 2 << 10;
/// How many bytes of a long string one step copies.
const COPY_LEN: usize = 32 << 10;
/// How many bytes go to the side thread at once, and come back at once.
const BATCH_LEN: usize = 64 << 10;
/// How many batches may wait for the side thread.
const BATCHES_AHEAD_MAX: u64 = 64;

/// Bytes for the side thread.
#[derive(Clone, Default)]
struct Batch {
    bytes: Vec<u8>,
    /// Where the strings begin that are to be compressed, and their lengths. The last may go on in the next batches.
    strings: Vec<(usize, usize)>,
    is_last: bool,
}

/// What the side thread keeps from batch to batch.
#[derive(Default)]
struct Packer {
    shortener: Shortener,
    /// The beginning of a string that goes on in the next batch, and how many bytes it lacks.
    begun: Vec<u8>,
    lacking: usize,
    /// Less than a piece.
    out: Vec<u8>,
    /// None if the checksum is not computed.
    crc: Option<Crc64>,
    /// Whether the file ends with a checksum, or with zeros in its place.
    is_rdb: bool,
}

impl Packer {
    /// The pieces of the file that are complete with this batch.
    fn pack(&mut self, batch: &Batch) -> Vec<Vec<u8>> {
        let (bytes, known) = (&batch.bytes[..], self.out.len());
        let mut at = self.lacking.min(bytes.len());
        if self.lacking > 0 {
            self.begun.extend_from_slice(&bytes[..at]);
            self.lacking -= at;
            if self.lacking == 0 {
                self.shortener.push(&mut self.out, &std::mem::take(&mut self.begun));
            }
        }
        for &(start, len) in &batch.strings {
            self.out.extend_from_slice(&bytes[at..start]);
            at = bytes.len().min(start + len);
            self.lacking = start + len - at;
            if self.lacking == 0 {
                self.shortener.push(&mut self.out, &bytes[start..at]);
            } else {
                self.begun.reserve_exact(len);
                self.begun.extend_from_slice(&bytes[start..]);
            }
        }
        self.out.extend_from_slice(&bytes[at..]);
        if let Some(crc) = &mut self.crc {
            crc.update(&self.out[known..]);
        }
        if batch.is_last && self.is_rdb {
            self.out.extend_from_slice(&self.crc.unwrap_or_default().get().to_le_bytes());
        }
        let complete = self.out.len() - if batch.is_last { 0 } else { self.out.len() % BATCH_LEN };
        let pieces = self.out[..complete].chunks(BATCH_LEN).map(<[u8]>::to_vec).collect();
        self.out.drain(..complete);
        self.out.shrink_to(4 * BATCH_LEN);
        pieces
    }
}

/// What the side thread has done.
#[derive(Default)]
struct Packed {
    pieces: VecDeque<Vec<u8>>,
    batches: u64,
    ended: bool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A snapshot on its way through the side thread. Clones share what that thread does: only one of them may be read.
#[derive(Clone)]
pub(crate) struct Pipeline {
    source: DatasetSource,
    /// Whether the source has more than what is in the draft.
    has_more: bool,
    draft: Draft,
    /// How many bytes of the draft are in batches, and how many of its first string if that is a long one.
    copied: usize,
    long_copied: usize,
    /// None once the last one is sent.
    batch: Option<Batch>,
    batches_sent: u64,
    thread: SideThread,
    packer: Arc<Mutex<Packer>>,
    packed: Arc<Mutex<Packed>>,
}

impl Pipeline {
    /// A pipeline for a source that has given nothing yet.
    pub fn new(source: DatasetSource, thread: SideThread) -> Pipeline {
        let packer = match &source {
            DatasetSource::Rdb(writer) => {
                Packer { crc: writer.has_checksum().then(Crc64::new), is_rdb: true, ..Packer::default() }
            }
            DatasetSource::Commands(_) => Packer::default(),
        };
        Pipeline {
            source,
            has_more: true,
            draft: Draft::default(),
            copied: 0,
            long_copied: 0,
            batch: Some(Batch::default()),
            batches_sent: 0,
            thread,
            packer: Arc::new(Mutex::new(packer)),
            packed: Arc::default(),
        }
    }

    fn may_step(&self, packed: &Packed) -> bool {
        self.batch.is_some() && self.batches_sent - packed.batches < BATCHES_AHEAD_MAX
    }

    fn step(&mut self) {
        let Some(mut batch) = self.batch.take() else { return };
        if self.draft.is_empty() {
            self.has_more = self.source.draft(STEP_LEN, &mut self.draft);
        }
        self.copy_draft(&mut batch);
        batch.is_last = !self.has_more && self.draft.is_empty();
        if batch.bytes.len() < BATCH_LEN && !batch.is_last {
            self.batch = Some(batch);
            return;
        }
        if !batch.is_last {
            let (bytes, strings) = (BATCH_LEN + COPY_LEN, batch.strings.len() * 9 / 8);
            let (bytes, strings) = (Vec::with_capacity(bytes), Vec::with_capacity(strings));
            self.batch = Some(Batch { bytes, strings, is_last: false });
        }
        self.batches_sent += 1;
        let (packer, packed) = (Arc::clone(&self.packer), Arc::clone(&self.packed));
        self.thread.run(move || {
            let pieces = lock(&packer).pack(&batch);
            let mut packed = lock(&packed);
            packed.pieces.extend(pieces);
            packed.batches += 1;
            packed.ended = batch.is_last;
        });
    }

    /// Copies the draft to its end, or up to a part of its next long string.
    fn copy_draft(&mut self, batch: &mut Batch) {
        let Draft { bytes, strings } = &mut self.draft;
        while let Some(string) = strings.front() {
            if self.long_copied == 0 && string.compress {
                batch.strings.push((batch.bytes.len() + string.at - self.copied, string.len));
            }
            let Some(long) = &string.long else {
                strings.pop_front();
                continue;
            };
            batch.bytes.extend_from_slice(&bytes[self.copied..string.at]);
            self.copied = string.at;
            let end = string.len.min(self.long_copied + COPY_LEN);
            batch.bytes.extend_from_slice(&(**long).as_ref()[self.long_copied..end]);
            self.long_copied = end;
            if end == string.len {
                self.long_copied = 0;
                strings.pop_front();
            }
            return;
        }
        batch.bytes.extend_from_slice(&bytes[std::mem::take(&mut self.copied)..]);
        bytes.clear();
    }
}

impl Source for Pipeline {
    /// Gives a piece that the side thread has finished, or else does one step and gives nothing.
    fn fill(&mut self, _: usize, out: &mut Vec<u8>) -> bool {
        let mut packed = lock(&self.packed);
        let piece = packed.pieces.pop_front();
        let (has_more, may_step) = (!packed.ended || !packed.pieces.is_empty(), self.may_step(&packed));
        drop(packed);
        match piece {
            Some(piece) if out.is_empty() => *out = piece,
            Some(piece) => out.extend_from_slice(&piece),
            None if may_step => self.step(),
            None => {}
        }
        has_more
    }

    fn keys(&self) -> u64 {
        self.source.keys()
    }

    fn is_ready(&self) -> bool {
        let packed = lock(&self.packed);
        packed.ended || !packed.pieces.is_empty() || self.may_step(&packed)
    }
}

#[cfg(test)]
mod tests;
