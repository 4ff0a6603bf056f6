//! Which places of an arena are in use.
//!
//! A collection visits only these. So it costs as much as the heap holds now, however large the arena was once.

/// An arena with more places than this gives back those that it does not need.
const LEN_KEPT: usize = 4096;

/// The numbers of an arena's places.
#[derive(Clone, Debug, Default)]
pub(super) struct Places {
    used: Vec<u32>,
    /// The last one is taken next.
    free: Vec<u32>,
    /// For each place whether the collector has reached it. All are false between two collections.
    marks: Vec<bool>,
}

impl Places {
    /// How many places the arena needs, used or not.
    pub fn len(&self) -> usize {
        self.marks.len()
    }

    /// The places that are in use.
    pub fn used(&self) -> &[u32] {
        &self.used
    }

    /// A place for something new. If none is free, it is the one after the last.
    pub fn take(&mut self) -> u32 {
        let id = self.free.pop().unwrap_or_else(|| {
            self.marks.push(false);
            self.marks.len() as u32 - 1
        });
        self.used.push(id);
        id
    }

    /// Lends the marks to the collector, which gives them back to [`Places::sweep`].
    pub fn lend_marks(&mut self) -> Vec<bool> {
        std::mem::take(&mut self.marks)
    }

    /// Frees the places that are not marked, and tells `release` of each. There may be fewer places afterwards.
    pub fn sweep(&mut self, mut marks: Vec<bool>, mut release: impl FnMut(usize)) {
        let (free_before, used_before) = (self.free.len(), self.used.len());
        let mut end = 0;
        self.used.retain(|&id| {
            let is_reached = std::mem::take(&mut marks[id as usize]);
            if is_reached {
                end = end.max(id as usize + 1);
            } else {
                release(id as usize);
                self.free.push(id);
            }
            is_reached
        });
        let freed = &mut self.free[free_before..];
        freed.sort();
        if freed.len() > LEN_KEPT {
            // Low places are taken first, so that the end of the arena becomes empty.
            freed.reverse();
        }
        let needed = end.max(used_before).max(LEN_KEPT);
        if marks.len() > needed * 4 {
            shorten(&mut marks, needed);
            self.free.retain(|&id| (id as usize) < needed);
            self.free.shrink_to_fit();
            self.used.shrink_to(needed);
        }
        self.marks = marks;
    }
}

/// Cuts an arena down to so many places, and gives the memory of the others back.
pub(super) fn shorten<T>(items: &mut Vec<T>, len: usize) {
    if len < items.len() {
        items.truncate(len);
        items.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Collects; gives how many places were released.
    fn keep(places: &mut Places, kept: &[u32]) -> usize {
        let (mut marks, mut released) = (places.lend_marks(), 0);
        kept.iter().for_each(|&id| marks[id as usize] = true);
        places.sweep(marks, |_| released += 1);
        released
    }

    #[test]
    fn an_arena_that_was_large_becomes_small_again() {
        let mut places = Places::default();
        let ids: Vec<u32> = (0..100_000).map(|_| places.take()).collect();
        assert_eq!(keep(&mut places, &ids[..10]), 99_990);
        let new = places.take();
        assert_eq!(keep(&mut places, &[0, new]), 9);
        assert_eq!((places.len(), places.used()), (LEN_KEPT, &[0, new][..]));
        let mut all: Vec<u32> = (0..10_000).map(|_| places.take()).chain([0, new]).collect();
        all.sort_unstable();
        assert!(all.into_iter().eq(0..10_002), "each place is given once");
    }

    #[test]
    fn a_high_place_in_use_stays() {
        let mut places = Places::default();
        let last = (0..100_000).map(|_| places.take()).max().expect("there are places");
        keep(&mut places, &[last]);
        assert_eq!(keep(&mut places, &[last]), 0);
        assert_eq!((places.len(), places.used()), (100_000, &[last][..]));
    }
}
