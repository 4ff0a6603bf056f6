//! [`Table`], the directory of a dict with several segments: which segment has a hash, and how segments split and merge.

use super::segment::Segment;
use crate::store::limits::HashSeed;
use std::rc::Rc;

/// Two neighbours merge when together they have no more than this: half full, so that the next insertions do not split again.
pub(super) const MERGE_MAX: usize = super::SEGMENT_MAX / 2;
/// Directory slots for each segment at which it stops growing. Hashes of a good function with a secret seed stay below 8;
/// if they collided by the hundreds, segments would grow instead.
pub(super) const SLOTS_PER_SEGMENT_MAX: usize = 64;

#[derive(Clone)]
pub(super) struct Table<V> {
    /// For each value of the `depth` high bits the number of a segment.
    pub slots: Vec<u32>,
    pub segments: Vec<Rc<Segment<V>>>,
    /// At least 1, because the slot of a hash is found by a shift of 64 - depth.
    pub depth: u32,
    /// How many segments use all `depth` bits. At 0 the directory can be halved.
    pub deepest: usize,
}

impl<V> Table<V> {
    /// A table of one segment, which is about to split.
    pub fn new(segment: Segment<V>) -> Table<V> {
        Table { slots: vec![0, 0], segments: vec![Rc::new(segment)], depth: 1, deepest: 0 }
    }

    #[inline]
    fn slot(&self, hash: u64) -> usize {
        (hash >> (64 - self.depth)) as usize
    }

    /// The number of the segment of a hash.
    #[inline]
    pub fn number(&self, hash: u64) -> usize {
        self.slots[self.slot(hash)] as usize
    }

    /// The directory slots of a segment.
    pub fn slots_of(&self, prefix: u64, depth: u32) -> std::ops::Range<usize> {
        let from = self.slot(prefix);
        from..from + (1 << (self.depth - depth))
    }

    /// Makes the directory slots of a segment name it.
    fn enter(&mut self, number: usize) {
        let slots = self.slots_of(self.segments[number].prefix, self.segments[number].depth);
        self.slots[slots].fill(number as u32);
    }

    /// Bytes of the directory, without the segments.
    pub fn heap_len(&self) -> usize {
        self.slots.capacity() * 4 + self.segments.capacity() * 8
    }
}

impl<V: Clone> Table<V> {
    /// Splits the segment of a hash by its next bit; false if the directory would get out of proportion.
    pub fn split(&mut self, seed: HashSeed, hash: u64) -> bool {
        let number = self.number(hash);
        if self.segments[number].depth == self.depth {
            if self.slots.len() >= SLOTS_PER_SEGMENT_MAX * self.segments.len() {
                return false;
            }
            self.slots = self.slots.iter().flat_map(|&slot| [slot, slot]).collect();
            self.depth += 1;
            self.deepest = 0;
        }
        let old = Rc::make_mut(&mut self.segments[number]);
        let [zero, one] = std::mem::take(old).split(seed);
        *old = zero;
        self.deepest += if one.depth == self.depth { 2 } else { 0 };
        self.segments.push(Rc::new(one));
        self.enter(self.segments.len() - 1);
        true
    }

    /// Joins the segment of a hash with its other half if both are nearly empty.
    pub fn merge(&mut self, seed: HashSeed, hash: u64) {
        let here = self.number(hash);
        let depth = self.segments[here].depth;
        let there = self.number(self.segments[here].prefix ^ 1 << (64 - depth));
        if self.segments[there].depth != depth
            || self.segments[here].len() + self.segments[there].len() > MERGE_MAX
        {
            return;
        }
        let other = std::mem::take(Rc::make_mut(&mut self.segments[there]));
        Rc::make_mut(&mut self.segments[here]).join(seed, other);
        self.enter(here);
        self.segments.swap_remove(there);
        if there < self.segments.len() {
            self.enter(there);
        }
        if depth == self.depth {
            self.deepest -= 2;
        }
        while self.deepest == 0 && self.depth > 1 {
            self.slots = self.slots.iter().step_by(2).copied().collect();
            self.depth -= 1;
            self.deepest = self.segments.iter().filter(|segment| segment.depth == self.depth).count();
        }
    }
}
