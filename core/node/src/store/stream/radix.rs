//! How many nodes the radix trees of a stream have in Redis. There are no such trees here, but XINFO STREAM and MEMORY USAGE tell of them.

use super::Id;

/// How many nodes Redis's radix tree has with these ids, in order, as keys (XINFO STREAM): a leaf for each, one for each place where
/// they part, and one for each stretch between such places. If there are more, `len` in all, those are taken to be like these.
pub fn radix_nodes(ids: &[Id], len: usize) -> usize {
    if ids.is_empty() { 1 } else { scale(nodes_below(ids, 0), len, ids.len()) }
}

/// `what` of `part`, for `whole` as many.
pub(in crate::store) fn scale(what: usize, whole: usize, part: usize) -> usize {
    (what as u64 * whole as u64 / part as u64) as usize
}

/// Bytes of an id as a key.
const ID_LEN: u32 = 16;

fn number(id: Id) -> u128 {
    u128::from(id.ms) << 64 | u128::from(id.seq)
}

/// How many bytes two ids have in common at their beginning.
fn common(a: Id, b: Id) -> u32 {
    (number(a) ^ number(b)).leading_zeros() / 8
}

/// The nodes of a tree whose keys have `depth` bytes in common.
fn nodes_below(ids: &[Id], depth: u32) -> usize {
    let parted = common(ids[0], ids[ids.len() - 1]);
    let stretch = usize::from(parted > depth);
    if parted == ID_LEN {
        return stretch + 1;
    }
    let byte = |id: &Id| (number(*id) >> (120 - 8 * parted)) as u8;
    let parts = ids.chunk_by(|a, b| byte(a) == byte(b));
    stretch + 1 + parts.map(|part| nodes_below(part, parted + 1)).sum::<usize>()
}

/// How many nodes a key adds to the tree of `others`, which are in order and do not have it.
pub(super) fn nodes_added<T>(others: &[(Id, T)], id: Id) -> usize {
    let shared = |other: &(Id, T)| common(other.0, id);
    let (before, after) = others.split_at(others.partition_point(|other| other.0 < id));
    // The key leaves the tree behind so many bytes. An empty tree has one node, and one with a single key two.
    let Some(parted) = before.last().into_iter().chain(after.first()).map(shared).max() else { return 1 };
    let leaf = 1 + usize::from(parted + 1 < ID_LEN);
    // The keys that go this far with it.
    let first = before.partition_point(|other| shared(other) < parted);
    let end = before.len() + after.partition_point(|other| shared(other) == parted);
    let they_part = common(others[first].0, others[end - 1].0);
    if they_part == parted {
        return leaf;
    }
    // A new place to part cuts their stretch in two, and either half may be empty.
    let outside = others[..first].last().into_iter().chain(others.get(end));
    let stretch_begins = outside.map(|other| shared(other) + 1).max().unwrap_or(0);
    leaf + usize::from(parted > stretch_begins) + usize::from(they_part > parted + 1)
}
