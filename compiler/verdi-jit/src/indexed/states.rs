//! A store for the states of nodes that keeps only words. Values are created on request.

#![expect(unsafe_code, reason = "words are written once, under a lock, and then read without one")]

use super::column::{CHUNKS, FIRST, place};
use super::kind_layout::KindLayout;
use super::value_cache::ValueCache;
use crate::heap::hash;
use crate::own_line::OwnLine;
use crate::shared::Shared;
use std::fmt;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use verdi_core::{FieldId, KindId, Value};
use verdi_machine::NodeState;

/// The states of all kinds of nodes.
pub(super) struct WordStates {
    shared: Arc<Shared>,
    pub(super) kinds: Vec<KindLayout>,
    stores: Vec<Store>,
    values: ValueCache,
}

impl WordStates {
    pub(super) fn new(shared: &Arc<Shared>) -> Self {
        let kinds: Vec<KindLayout> =
            shared.program.kinds.keys().map(|kind| KindLayout::new(shared, kind)).collect();
        let stores = kinds.iter().map(|kind| Store::new(kind.width())).collect();
        Self { shared: Arc::clone(shared), kinds, stores, values: ValueCache::default() }
    }

    /// The words of a state.
    #[inline]
    pub(super) fn words(&self, kind: u32, id: u32) -> &[u64] {
        self.stores[kind as usize].words(id)
    }

    /// The id of some words.
    #[inline]
    pub(super) fn id_of(&self, kind: u32, words: &[u64]) -> u32 {
        self.stores[kind as usize].id(words)
    }
}

impl fmt::Debug for WordStates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WordStates").finish_non_exhaustive()
    }
}

impl verdi_machine::States for WordStates {
    fn id(&self, kind: u32, state: Arc<NodeState>) -> u32 {
        self.id_of(kind, &self.kinds[kind as usize].words(&self.shared, &state))
    }

    fn get(&self, kind: u32, id: u32) -> Arc<NodeState> {
        let fields = self.shared.program.kinds[KindId::from_u32(kind)].fields.keys();
        Arc::new(NodeState::new(
            fields.map(|field| self.field(kind, id, field)).collect(),
            self.armed(kind, id),
        ))
    }

    fn field(&self, kind: u32, id: u32, field: FieldId) -> Value {
        let shared = &self.shared;
        let words = self.words(kind, id);
        let convert = || self.kinds[kind as usize].field(shared, words, field);
        let ty = shared.program.kinds[KindId::from_u32(kind)].fields[field].ty;
        let (from, _) = shared.field(KindId::from_u32(kind), field);

        // All threads would compete for the slot of an empty collection.
        if shared.layouts.is_collection(ty) && words[from] != shared.heap.empty().word() {
            self.values.get_or(ty, words[from], convert)
        } else {
            convert()
        }
    }

    fn armed(&self, kind: u32, id: u32) -> Vec<u32> {
        self.kinds[kind as usize].armed(self.words(kind, id)).collect()
    }

    fn differing_fields(&self, kind: u32, one: u32, other: u32) -> Vec<FieldId> {
        let [one, other] = [one, other].map(|id| self.words(kind, id));
        let kind = KindId::from_u32(kind);
        let differs = |field: &FieldId| {
            let (from, count) = self.shared.field(kind, *field);
            one[from..from + count].iter().ne(&other[from..from + count])
        };
        self.shared.program.kinds[kind].fields.keys().filter(differs).collect()
    }

    fn with_field(&self, kind: u32, id: u32, field: FieldId, value: Value) -> u32 {
        let (shared, mut words) = (&self.shared, self.words(kind, id).to_vec());
        let (from, count) = shared.field(KindId::from_u32(kind), field);
        let ty = shared.program.kinds[KindId::from_u32(kind)].fields[field].ty;
        words[from..from + count].copy_from_slice(&shared.to_words(ty, &value));
        self.id_of(kind, &words)
    }

    fn count(&self, kind: u32) -> u32 {
        self.stores[kind as usize].count.load(Ordering::Acquire)
    }

    fn bytes(&self) -> u64 {
        self.stores.iter().map(Store::bytes).sum()
    }
}

/// The number of locks, and so of threads that can add states at the same time.
const SHARDS: usize = 64;

/// Interns rows of `width` words: equal rows get equal ids.
struct Store {
    width: usize,
    shards: Box<[OwnLine<Mutex<Shard>>]>,
    /// The rows by id, in chunks like those of a [`super::column::Column`].
    chunks: [OnceLock<Rows>; CHUNKS],
    count: OwnLine<AtomicU32>,
}

/// A chunk of rows, which never moves.
struct Rows(*mut [u64]);

/// A hash table with linear probing; its size is a power of two. An entry contains the upper half of the
/// hash, and the id plus one; 0 is a free entry.
#[derive(Default)]
struct Shard {
    table: Vec<u64>,
    count: usize,
}

impl Shard {
    fn grow(&mut self) {
        let size = (self.table.len() * 2).max(16);
        for entry in std::mem::replace(&mut self.table, vec![0; size]) {
            if entry != 0 {
                let mut at = home(entry) & (size - 1);
                while self.table[at] != 0 {
                    at = (at + 1) & (size - 1);
                }
                self.table[at] = entry;
            }
        }
    }
}

impl Store {
    fn new(width: usize) -> Self {
        Self {
            width,
            shards: (0..SHARDS).map(|_| OwnLine::default()).collect(),
            chunks: [const { OnceLock::new() }; CHUNKS],
            count: OwnLine::default(),
        }
    }

    /// The tables are about half full, so a row takes two words of them.
    fn bytes(&self) -> u64 {
        u64::from(self.count.load(Ordering::Relaxed)) * 8 * (self.width as u64 + 2)
    }

    /// The address of a row.
    fn row(&self, id: u32) -> *mut u64 {
        let (chunk, at) = place(id);
        let rows = self.chunks[chunk].get_or_init(|| {
            let words = (FIRST << chunk) * self.width;
            // The operating system provides zeroed pages lazily, so unused rows take no memory.
            Rows(Box::into_raw(vec![0; words].into_boxed_slice()))
        });
        debug_assert!((at + 1) * self.width <= rows.0.len());
        rows.0.cast::<u64>().wrapping_add(at * self.width)
    }

    /// The words of a row that was written.
    fn words(&self, id: u32) -> &[u64] {
        // SAFETY: the row lies within its chunk, which lives as long as the store and never moves. It was
        // written under the lock of its shard before its id was returned. Every thread that has the id got it
        // from there, or from another thread that has it.
        unsafe { std::slice::from_raw_parts(self.row(id), self.width) }
    }

    fn id(&self, words: &[u64]) -> u32 {
        assert_eq!(words.len(), self.width);
        let hash = hash(0, words);
        let shard = &self.shards[(hash >> 58) as usize % SHARDS];
        // No panic can interrupt a change of a shard.
        let mut shard = shard.lock().unwrap_or_else(PoisonError::into_inner);
        if shard.count * 4 >= shard.table.len() * 3 {
            shard.grow();
        }
        let (mask, tag) = (shard.table.len() - 1, hash & TAG);
        let mut at = home(hash) & mask;
        while shard.table[at] != 0 {
            let id = (shard.table[at] & !TAG) as u32 - 1;
            if shard.table[at] & TAG == tag && self.words(id) == words {
                return id;
            }
            at = (at + 1) & mask;
        }
        let id = self.count.fetch_add(1, Ordering::AcqRel);
        assert!(id < u32::MAX - 1, "ids have 32 bits");
        // SAFETY: the row lies within its chunk, and no other thread has its id yet.
        unsafe { self.row(id).copy_from_nonoverlapping(words.as_ptr(), self.width) };
        shard.table[at] = tag | u64::from(id + 1);
        shard.count += 1;
        id
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        for rows in self.chunks.iter_mut().filter_map(OnceLock::take) {
            // SAFETY: this is the box that was created for the chunk, and no borrow of it exists any more.
            drop(unsafe { Box::from_raw(rows.0) });
        }
    }
}

// SAFETY: rows are written once, under a lock, and only read afterwards; see `Store::words`.
unsafe impl Send for Rows {}
// SAFETY: see above.
unsafe impl Sync for Rows {}

/// The bits of a hash that an entry contains.
const TAG: u64 = !0 << 32;

/// The start of the search in a shard. It uses bits that an entry contains, and others than the choice of the shard.
fn home(hash: u64) -> usize {
    (hash >> 32) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_rows_have_one_id() {
        let store = Store::new(2);
        for n in 0..3000_u64 {
            assert_eq!(store.id(&[n, n / 3]), n as u32);
        }
        for n in 0..3000_u64 {
            assert_eq!(store.id(&[n, n / 3]), n as u32);
            assert_eq!(store.words(n as u32), [n, n / 3]);
        }
        assert!(store.bytes() >= 3000 * 24);
    }

    #[test]
    fn rows_without_words_are_one() {
        let store = Store::new(0);
        assert_eq!((store.id(&[]), store.id(&[]), store.words(0).len()), (0, 0, 0));
    }

    #[test]
    fn threads_find_the_same_ids() {
        let store = Store::new(1);
        let all: Vec<Vec<u32>> = std::thread::scope(|scope| {
            let ids = || (0..5000_u64).map(|n| store.id(&[n * 7])).collect();
            let threads: Vec<_> = (0..4).map(|_| scope.spawn(ids)).collect();
            threads.into_iter().filter_map(|thread| thread.join().ok()).collect()
        });
        assert_eq!(all.len(), 4);
        assert!(all.iter().all(|ids| *ids == all[0]));
        assert_eq!(store.count.load(Ordering::Relaxed), 5000);
    }
}
