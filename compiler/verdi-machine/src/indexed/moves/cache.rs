//! What a thread remembers of the parts of steps.

use super::filter::Probe;
use super::time::{NodeTime, Source};
use crate::indexed::{Firing, Firings, IndexedModel, IndexedWorld, Mover, Outcome, WorldMoves};
use crate::machine::aging::Slip;
use crate::{Fault, TimeFlow};
use rustc_hash::FxHashMap;
use std::cell::RefCell;
use std::collections::hash_map::Entry;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use thread_local::ThreadLocal;
use verdi_core::RuleId;

/// A larger cache is emptied.
const BYTES_MAX: u64 = 64 << 20;

/// First worlds that take more bytes are not kept.
const FIRST_BYTES_MAX: usize = 8 << 20;

/// The size of a cache is measured after so many worlds.
const USES_PER_MEASURE: u64 = 64;

/// A cache for each thread, so that none waits for a lock.
#[derive(Default)]
pub(in crate::indexed) struct MoveCaches {
    caches: ThreadLocal<RefCell<Cache>>,
    bytes: AtomicU64,
}

impl MoveCaches {
    pub(super) fn with<T>(&self, use_cache: impl FnOnce(&mut Cache) -> T) -> T {
        let mut cache = self.caches.get_or_default().borrow_mut();
        cache.uses += 1;
        if cache.uses.is_multiple_of(USES_PER_MEASURE) {
            let before = cache.measured;
            if cache.bytes() > BYTES_MAX {
                *cache = Cache::default();
            }
            cache.measured = cache.bytes();
            self.bytes.fetch_add(cache.measured.wrapping_sub(before), Relaxed);
        }
        use_cache(&mut cache)
    }

    pub(in crate::indexed) fn bytes(&self) -> u64 {
        self.bytes.load(Relaxed)
    }
}

/// See [`IndexedModel::outcomes`].
pub(super) type Outcomes = Result<Arc<[Outcome]>, Box<Fault>>;

#[derive(Default)]
pub(super) struct Cache {
    /// Whether the milestone of the first tick is recorded.
    pub(super) has_ticked: bool,
    pub(super) mover: Mover,
    /// The world before the start, and its moves.
    first: Option<(IndexedWorld, WorldMoves)>,
    /// By variables.
    pub(super) has_started: FxHashMap<u32, bool>,
    /// The firings of a world rule, by rule and variables.
    pub(super) by_vars: FxHashMap<(RuleId, u32), Arc<Firings>>,
    /// By firing, and the state of its node.
    outcomes: FxHashMap<(u32, u32), Outcomes>,
    /// By the firing of a filter, and packet.
    pub(super) probes: FxHashMap<(u32, u32), Probe>,
    /// By packet: whether it is as old as it may be.
    pub(super) is_old: FxHashMap<u32, bool>,
    /// By variables and source: the firings that may keep time from passing.
    pub(super) timed: FxHashMap<(u32, Source), Arc<[Firing]>>,
    /// By firing, and the state of its node: how time flows where it is enabled.
    pub(super) flows: FxHashMap<(u32, u32), TimeFlow>,
    /// By kind and state.
    pub(super) times: Vec<Vec<Option<NodeTime>>>,
    /// By the choice of a step of time.
    pub(super) slips: FxHashMap<u32, Option<Slip>>,
    /// By kind, state, the advance of its clock, and the shift.
    pub(super) aged_states: FxHashMap<(u32, u32, i64, i64), u32>,
    /// By packet and shift.
    pub(super) aged_packets: FxHashMap<(u32, i64), u32>,
    /// The variables and the trace, by both and the shift.
    pub(super) aged_records: FxHashMap<(u32, u32, i64), (u32, u32)>,
    /// What the outcomes and the first worlds own.
    owned_bytes: usize,
    /// How often it was used, and its size when that was last measured.
    uses: u64,
    measured: u64,
}

impl Cache {
    /// The moves of a world before the start. A search asks for them whenever it begins again.
    pub(super) fn first_moves(
        &mut self,
        world: &IndexedWorld,
        find: impl FnOnce() -> WorldMoves,
    ) -> WorldMoves {
        if let Some((known, moves)) = &self.first
            && known == world
        {
            return moves.clone();
        }

        let found = find();
        let worlds = found.moves.iter().filter_map(|(_, after)| after.as_ref().ok());
        let ids: usize = worlds.map(|it| it.nodes.len() + it.remaining.len() + it.packets.len()).sum();
        let bytes = size_of_val(found.moves.as_slice()) + size_of::<u32>() * ids;
        if bytes <= FIRST_BYTES_MAX {
            self.owned_bytes += bytes;
            self.first = Some((world.clone(), found.clone()));
        }
        found
    }

    pub(super) fn outcomes(&mut self, model: &dyn IndexedModel, firing: u32, state: u32) -> Outcomes {
        let known = self.outcomes.entry((firing, state)).or_insert_with(|| {
            let outcomes = model.outcomes(firing, state).map_err(Box::new)?;
            self.owned_bytes += outcomes.len() * (size_of::<Outcome>() + 32);
            Ok(outcomes.into())
        });
        known.clone()
    }

    fn bytes(&self) -> u64 {
        fn of<K, V>(map: &FxHashMap<K, V>) -> usize {
            map.capacity() * size_of::<(K, V)>()
        }
        let listed = of(&self.has_started) + of(&self.by_vars) + of(&self.outcomes) + of(&self.probes);
        let timed = of(&self.is_old) + of(&self.timed) + of(&self.flows) + of(&self.slips);
        let times: usize = self.times.iter().map(|by_state| size_of_val(by_state.as_slice())).sum();
        let aged = of(&self.aged_states) + of(&self.aged_packets) + of(&self.aged_records);
        self.mover.bytes() + (self.owned_bytes + listed + timed + times + aged) as u64
    }
}

/// The value of a key, which is found if it is missing. An error is not cached.
pub(super) fn cached<K: Hash + Eq, V: Clone, E>(
    map: &mut FxHashMap<K, V>,
    key: K,
    find: impl FnOnce() -> Result<V, E>,
) -> Result<V, E> {
    Ok(match map.entry(key) {
        Entry::Occupied(known) => known.get().clone(),
        Entry::Vacant(place) => place.insert(find()?).clone(),
    })
}
