//! What a thread remembers of the parts of steps.

use super::listing::{Listed, Listing, ListingKey};
use super::outcomes::{Outcomes, Release};
use super::time::NodeTime;
use crate::indexed::table::FiringKey;
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::cell::RefCell;
use std::collections::hash_map::Entry;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use thread_local::ThreadLocal;
use verdi_core::{RuleId, Value};

/// A larger cache is emptied.
const BYTES_MAX: u64 = 64 << 20;

/// A cache for each thread, so that none waits for a lock.
#[derive(Default)]
pub(in crate::indexed) struct MoveCaches {
    caches: ThreadLocal<RefCell<Cache>>,
    bytes: AtomicU64,
}

impl MoveCaches {
    pub(super) fn with<T>(&self, use_cache: impl FnOnce(&mut Cache) -> T) -> T {
        let mut cache = self.caches.get_or_default().borrow_mut();
        let before = cache.bytes();
        if before > BYTES_MAX {
            *cache = Cache::default();
        }
        let result = use_cache(&mut cache);
        let after = cache.bytes();
        if after != before {
            self.bytes.fetch_add(after.wrapping_sub(before), Relaxed);
        }
        result
    }

    pub(in crate::indexed) fn bytes(&self) -> u64 {
        self.bytes.load(Relaxed)
    }
}

#[derive(Default)]
pub(super) struct Cache {
    /// The first rows of the model's table of packets.
    pub(super) packets: Vec<Arc<Value>>,
    /// By variables.
    pub(super) has_started: FxHashMap<u32, bool>,
    /// The open operations, by trace.
    pub(super) open: FxHashMap<u32, u64>,
    /// The nodes that a rule draws first, by rule and variables.
    pub(super) anchors: FxHashMap<(RuleId, u32), Value>,
    pub(super) listings: FxHashMap<ListingKey, Listing>,
    pub(super) firings: FxHashMap<FiringKey, Arc<Listed>>,
    /// By firing, and the state of its node.
    pub(super) outcomes: FxHashMap<(u32, u32), Outcomes>,
    pub(super) releases: IndexSet<Release, FxBuildHasher>,
    /// What is left of a packet, by release and packet.
    pub(super) released_packets: FxHashMap<(u32, u32), Option<u32>>,
    /// By release, and the state of its peer.
    pub(super) released_states: FxHashMap<(u32, u32), u32>,
    /// By packet: the release that ends its wait, if it is an answer that may arrive at once.
    pub(super) prompt: FxHashMap<u32, Option<u32>>,
    /// By node and state.
    pub(super) times: FxHashMap<(u32, u32), NodeTime>,
    /// By node, state, the advance of its clock, and the shift.
    pub(super) aged_states: FxHashMap<(u32, u32, i64, i64), u32>,
    /// By packet and shift.
    pub(super) aged_packets: FxHashMap<(u32, i64), u32>,
    /// The variables and the trace, by both and the shift.
    pub(super) aged_records: FxHashMap<(u32, u32, i64), (u32, u32)>,
    /// What the values of these tables own.
    pub(super) owned_bytes: u64,
}

impl Cache {
    fn bytes(&self) -> u64 {
        fn of<K, V>(map: &FxHashMap<K, V>) -> usize {
            map.capacity() * size_of::<(K, V)>()
        }
        let listed = of(&self.has_started) + of(&self.open) + of(&self.anchors) + of(&self.listings);
        let fired = of(&self.firings) + of(&self.outcomes) + self.releases.capacity() * size_of::<Release>();
        let released = of(&self.released_packets) + of(&self.released_states) + of(&self.prompt);
        let aged = of(&self.times) + of(&self.aged_states) + of(&self.aged_packets) + of(&self.aged_records);
        self.owned_bytes + (listed + fired + released + aged) as u64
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
