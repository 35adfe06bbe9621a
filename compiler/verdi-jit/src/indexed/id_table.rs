//! Bidirectional maps between ids and words.

use super::column::Column;
use crate::heap::hash;
use crate::object::Object;
use crate::shared::Shared;
use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

const SHARDS: usize = 32;
const RECENT: usize = 1 << 12;

/// Maps words to the ids of [`IndexedMachine`](verdi_machine::IndexedMachine), and back. The words are
/// interned in the heap, so equal words have equal addresses.
#[derive(Default)]
pub(super) struct IdTable {
    /// By the hash of some words: probably their id plus one. Most ids are found here, without a lock.
    recent: OnceLock<Box<[AtomicU32]>>,
    ids: [Mutex<HashMap<u64, u32, BuildHasherDefault<Mixed>>>; SHARDS],
    words: Column<Object>,
    count: AtomicU64,
}

impl IdTable {
    /// The id of some words. `find` computes it if the words are new.
    pub(super) fn id(&self, shared: &Shared, words: &[u64], find: impl FnOnce() -> u32) -> u32 {
        let recent = self.recent.get_or_init(|| (0..RECENT).map(|_| AtomicU32::new(0)).collect());
        let slot = &recent[hash(0, words) as usize % RECENT];
        if let Some(id) = slot.load(Ordering::Acquire).checked_sub(1)
            && self.words.get(id).is_some_and(|known| known.words() == words)
        {
            return id;
        }
        let id = self.look_up(shared, words, find);
        slot.store(id + 1, Ordering::Release);
        id
    }

    fn look_up(&self, shared: &Shared, words: &[u64], find: impl FnOnce() -> u32) -> u32 {
        let object = shared.heap.intern(0, words);
        let shard = &self.ids[object.word() as usize / 64 % SHARDS];
        let known = shard.lock().unwrap_or_else(PoisonError::into_inner).get(&object.word()).copied();
        known.unwrap_or_else(|| {
            let id = find();
            self.words.get_or(id, || object);
            let new =
                shard.lock().unwrap_or_else(PoisonError::into_inner).insert(object.word(), id).is_none();
            self.count.fetch_add(u64::from(new), Ordering::Relaxed);
            id
        })
    }

    /// The words of an id. `find` computes them at the first call.
    pub(super) fn words(&self, shared: &Shared, id: u32, find: impl FnOnce() -> Vec<u64>) -> &[u64] {
        self.words.get_or(id, || shared.heap.intern(0, &find())).words()
    }

    /// The approximate size of the map in bytes, without the interned words.
    pub(super) fn bytes(&self) -> u64 {
        // An entry of the hash map, of which a third is free, and an entry of the column.
        self.count.load(Ordering::Relaxed) * 40
    }
}

/// Hashes the addresses of interned words.
#[derive(Default)]
struct Mixed(u64);

impl Hasher for Mixed {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    fn write_u64(&mut self, word: u64) {
        self.0 = hash(self.0, &[word]);
    }
}
