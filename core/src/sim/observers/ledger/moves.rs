//! Keys that come or go one by one: by MIGRATE, with a slot that a node lost, or through a damaged file.
//!
//! A key takes its past along. The RESTORE on the target stands for all writes to that key that the source had, and the DEL on the source
//! takes them away there. Both are changes with places of their own, so replicas and files have them or lack them like any other.

use super::holding::{Holding, KeyId, LineId, Pos};
use crate::note::DbKey;
use crate::sim::machines::trace::TraceHash;
use crate::store::Db;
use smallvec::SmallVec;
use std::collections::BTreeMap;
use std::rc::Rc;
use vitrine_collections::{OrdMap, OrdSet};

/// A change by which a key arrives in a dataset, or leaves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Hop {
    pub pos: Pos,
    pub arrives: bool,
}

/// The way of one write through the datasets.
#[derive(Clone, Debug)]
pub(super) struct Route {
    pub pos: Pos,
    pub key: KeyId,
    /// Oldest first.
    pub hops: SmallVec<[Hop; 2]>,
    /// Its key had been deleted, or had expired, when its slot went to another shard. Nothing of it is left to move, or to lose.
    pub settled: bool,
}

impl Route {
    /// Whether a dataset has the write.
    pub fn is_in(&self, holding: &Holding) -> bool {
        let holding = holding.for_key(self.key);
        let last = self.hops.iter().rev().find(|hop| holding.contains(hop.pos));
        last.map_or_else(|| holding.contains(self.pos), |hop| hop.arrives)
    }
}

#[derive(Clone, Debug, Default)]
struct OfSlot {
    /// Each hop is for the writes that the dataset beside it has.
    hops: OrdMap<KeyId, Vec<(Hop, Holding)>>,
    /// What the old owner had when the slot was handed over, and which keys it still had.
    handovers: Vec<(Holding, OrdSet<KeyId>)>,
}

/// All that has moved. Checkpoints share it, slot by slot.
#[derive(Clone, Debug, Default)]
pub(super) struct Moves {
    slots: Rc<OrdMap<u16, Rc<OfSlot>>>,
    /// The keys that were renamed to a key.
    former_names: Rc<BTreeMap<DbKey, OrdSet<DbKey>>>,
    /// The first and the last place of each line that is a hop.
    pub stretches: OrdMap<LineId, (i64, i64)>,
    /// A hash of all that has moved so far.
    pub stamp: u64,
}

impl Moves {
    fn edit(&mut self, key: KeyId, from: &Holding, at: i64) -> &mut OfSlot {
        let mut stamp = TraceHash::new(self.stamp);
        let borders = from.borders().map(|pos| pos.at as u64);
        borders.chain([key.0, at as u64]).for_each(|word| stamp.word(word));
        self.stamp = stamp.value();
        Rc::make_mut(Rc::make_mut(&mut self.slots).entry(key.slot()).or_default())
    }

    pub fn renamed(&mut self, from: DbKey, to: DbKey) {
        Rc::make_mut(&mut self.former_names).entry(to).or_default().insert(from);
    }

    /// Some keys of these databases, and the names that they had and that no other key has now: writes know a key by its name of then.
    pub fn with_former_names(&self, keys: &[DbKey], dbs: &[Db]) -> OrdSet<KeyId> {
        let (mut ids, mut names) = (OrdSet::new(), Vec::from_iter(keys));
        while let Some(name) = names.pop() {
            if ids.insert(KeyId::of(name)) {
                let former = self.former_names.get(name).into_iter().flatten();
                names.extend(former.filter(|(db, key)| !dbs.get(*db).is_some_and(|db| db.contains(key))));
            }
        }
        ids
    }

    /// A key arrives or leaves with the writes that `from` has.
    pub fn hop(&mut self, key: KeyId, hop: Hop, from: &Holding) {
        if from.is_empty() {
            return;
        }
        self.stretches.entry(hop.pos.line).or_insert((hop.pos.at, 0)).1 = hop.pos.at;
        self.edit(key, from, hop.pos.at).hops.entry(key).or_default().push((hop, from.clone()));
    }

    /// Takes back the last hop of a key, if it is an arrival: the key was not complete yet.
    pub fn undo_arrival(&mut self, key: KeyId) {
        if let Some(hops) = self.edit(key, &Holding::default(), 0).hops.get_mut(&key) {
            hops.pop_if(|(hop, _)| hop.arrives);
        }
    }

    /// A slot has a new owner, while the old one has `from`, and still the keys `left`.
    pub fn hand_over(&mut self, slot: u16, from: &Holding, left: OrdSet<KeyId>) {
        let any = KeyId(u64::from(slot) << 48);
        self.edit(any, from, left.len() as i64).handovers.push((from.clone(), left));
    }

    /// The way of the write to a key at a place.
    pub fn route(&self, pos: Pos, key: KeyId) -> Route {
        let mut route = Route { pos, key, hops: SmallVec::new(), settled: false };
        let Some(of_slot) = self.slots.get(&key.slot()) else { return route };
        for (hop, from) in of_slot.hops.get(&key).into_iter().flatten() {
            if route.is_in(from) {
                route.hops.push(*hop);
            }
        }
        route.settled =
            of_slot.handovers.iter().any(|(from, left)| route.is_in(from) && !left.contains(&key));
        route
    }
}
