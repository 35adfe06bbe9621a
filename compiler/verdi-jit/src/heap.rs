//! The heap of interned objects.
#![expect(unsafe_code, reason = "objects lie in memory that this module hands out")]

use crate::object::{HEADER, Object};
use crate::own_line::OwnLine;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

/// The number of threads that can add objects at once.
const SHARDS: usize = 64;
/// The words of a shard's first chunk. Each chunk is twice as large as the one before, up to [`CHUNK_MAX`].
const CHUNK_MIN: usize = 1 << 8;
const CHUNK_MAX: usize = 1 << 17;
/// What an object takes of a table, which is about half full.
const ENTRY_BYTES: u64 = 32;

/// Canonical collections: those with equal contents have equal words. The heap only grows, and objects are read without
/// a lock.
pub(crate) struct Heap {
    shards: Box<[OwnLine<LockedShard>]>,
    empty: Object,
}

#[derive(Default)]
struct LockedShard {
    shard: Mutex<Shard>,
    /// Of its objects.
    bytes: AtomicU64,
}

#[derive(Default)]
struct Shard {
    /// A hash table of objects with open addressing; 0 is an empty slot. Its length is a power of two. Each object has its hash beside it,
    /// so that no other one is read.
    table: Vec<(u64, u64)>,
    count: usize,
    chunks: Vec<Box<[u64]>>,
    /// The words of the last chunk that are in use.
    used: usize,
}

impl Heap {
    pub(crate) fn new() -> Self {
        let shards = (0..SHARDS).map(|_| OwnLine::default()).collect();
        // SAFETY: the placeholder is replaced before anything uses it.
        let mut heap = Self { shards, empty: unsafe { Object::of(8) } };
        heap.empty = heap.intern(0, &[]);
        heap
    }

    /// The object of every empty collection, and of the empty string.
    pub(crate) fn empty(&self) -> Object {
        self.empty
    }

    /// The object with these contents, which is added if it is new.
    pub(crate) fn intern(&self, len: usize, words: &[u64]) -> Object {
        let hash = hash(len as u64, words);
        let LockedShard { shard, bytes } = &*self.shards[(hash >> 58) as usize % SHARDS];
        // A shard is never left half changed.
        let mut shard = shard.lock().unwrap_or_else(PoisonError::into_inner);
        shard.intern(len as u32, words, hash, bytes)
    }

    /// The interned object with the same contents.
    pub(crate) fn canonical(&self, object: Object) -> Object {
        if object.is_interned() { object } else { self.intern(object.len(), object.words()) }
    }

    /// About the bytes that all objects need. The shard of an object depends on addresses, but this does not.
    pub(crate) fn bytes(&self) -> u64 {
        self.shards.iter().map(|shard| shard.bytes.load(Ordering::Relaxed)).sum()
    }
}

impl Shard {
    fn intern(&mut self, len: u32, words: &[u64], hash: u64, bytes: &AtomicU64) -> Object {
        if self.count * 4 >= self.table.len() * 3 {
            self.grow();
        }
        let mask = self.table.len() - 1;
        let mut at = slot(hash) & mask;
        loop {
            let (word, known_hash) = self.table[at];
            if word == 0 {
                break;
            }
            // SAFETY: the table has only objects of this shard, which never frees them.
            let known = unsafe { Object::of(word) };
            if known_hash == hash && known.len() == len as usize && known.words() == words {
                return known;
            }
            at = (at + 1) & mask;
        }
        bytes.fetch_add(8 * (HEADER + words.len()) as u64 + ENTRY_BYTES, Ordering::Relaxed);
        let place = self.place(HEADER + words.len());
        // SAFETY: `place` has reserved these words in a chunk, which lives as long as the heap.
        let object = unsafe { Object::write_interned(place, len, words) };
        self.table[at] = (object.word(), hash);
        self.count += 1;
        object
    }

    fn grow(&mut self) {
        let size = (self.table.len() * 2).max(16);
        let old = std::mem::replace(&mut self.table, vec![(0, 0); size]);
        for (word, hash) in old.into_iter().filter(|(word, _)| *word != 0) {
            let mut at = slot(hash) & (size - 1);
            while self.table[at].0 != 0 {
                at = (at + 1) & (size - 1);
            }
            self.table[at] = (word, hash);
        }
    }

    fn place(&mut self, words: usize) -> *mut u64 {
        let left = self.chunks.last().map_or(0, |chunk| chunk.len() - self.used);
        if left < words {
            let size = (CHUNK_MIN << self.chunks.len().min(16)).min(CHUNK_MAX).max(words);
            self.chunks.push(vec![0; size].into());
            self.used = 0;
        }
        let last = self.chunks.len() - 1;
        let place = self.chunks[last].as_mut_ptr().wrapping_add(self.used);
        self.used += words;
        place
    }
}

// SAFETY: objects are written once, under their shard's lock, and only read afterwards. A thread that has an object's
// word got it under that lock, or from a thread that did.
unsafe impl Send for Heap {}
// SAFETY: see above.
unsafe impl Sync for Heap {}

/// Mixes words so that every bit of the result depends on every word.
pub(crate) fn hash(seed: u64, words: &[u64]) -> u64 {
    let mut hash = seed ^ 0x9e37_79b9_7f4a_7c15;
    // The products of four words do not wait for each other.
    let (blocks, rest) = words.as_chunks::<4>();
    for [a, b, c, d] in blocks {
        let first = mix(a ^ 0x8ebc_6af0_9c88_c6e3, b ^ 0x5899_65cc_7537_4cc3);
        let second = mix(c ^ 0x1d8e_4e27_c47d_124f, d ^ 0xeb44_acca_b455_d165);
        hash = mix(hash ^ first, 0xa076_1d64_78bd_642f).wrapping_add(second);
    }
    for word in rest {
        hash = mix(hash ^ word, 0xa076_1d64_78bd_642f).wrapping_add(0x9e37_79b9_7f4a_7c15);
    }
    mix(hash, 0xe703_7ed1_a0b4_28db)
}

/// Both halves of a product, folded.
fn mix(a: u64, b: u64) -> u64 {
    let product = u128::from(a) * u128::from(b);
    (product as u64) ^ ((product >> 64) as u64)
}

/// The slot at which the search for an object begins.
fn slot(hash: u64) -> usize {
    (hash >> 16) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_contents_are_one_object() {
        let heap = Heap::new();
        let object = heap.intern(2, &[1, 2]);
        assert!(object == heap.intern(2, &[1, 2]) && object.is_interned());
        assert_eq!((object.len(), object.words()), (2, [1, 2].as_slice()));
        // One element of two words differs from two elements of one word.
        assert!(object != heap.intern(1, &[1, 2]));
        assert!(heap.intern(0, &[]) == heap.empty());
        assert!(heap.intern(1, &[]) != heap.empty());
    }

    #[test]
    fn objects_stay_where_they_are() {
        let heap = Heap::new();
        let objects: Vec<Object> = (0..20_000).map(|n| heap.intern(1, &[n])).collect();
        for (n, object) in objects.iter().enumerate() {
            assert_eq!(object.words(), [n as u64]);
            assert!(*object == heap.intern(1, &[n as u64]));
        }
        let large: Vec<u64> = (0..1 << 18).collect();
        assert_eq!(heap.intern(large.len(), &large).words(), large);
        assert!(heap.bytes() > 20_000 * 24 + (8 << 18));
    }

    #[test]
    fn threads_find_the_same_objects() {
        let heap = Heap::new();
        let all = std::thread::scope(|scope| {
            let intern = || (0..5000).map(|n| heap.intern(2, &[n % 700, n / 7]).word()).collect::<Vec<u64>>();
            let threads: Vec<_> = (0..4).map(|_| scope.spawn(intern)).collect();
            threads.into_iter().filter_map(|thread| thread.join().ok()).collect::<Vec<_>>()
        });
        assert_eq!(all.len(), 4);
        assert!(all.iter().all(|words| *words == all[0]));
    }
}
