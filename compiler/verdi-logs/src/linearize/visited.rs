//! The sets of calls that were taken, with the states that they led to.

use super::Call;
use super::timeline::Moment;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::hash::BuildHasher;

/// The number of hash tables. A single one would need as much memory again at the moment when it grows.
const SHARDS: usize = 61;

/// See the module documentation. Calls are identified by their positions in the history.
pub(super) struct VisitedSets {
    /// The bit of each call: in `returned` or in `open`.
    bits: Vec<Bit>,
    /// The taken calls among those that return, and their number.
    returned: Vec<u64>,
    count: u32,
    /// The first call among those that return which is not taken.
    first: u32,
    open: Vec<u64>,
    /// The taken calls that never returned, and what could be hidden; by the taken calls that returned, and
    /// the state. Keys are compared exactly.
    visited: Vec<FxHashMap<(Returned, u32), Vec<Besides>>>,
    sets: u64,
}

#[derive(Clone, Copy)]
enum Bit {
    Returned(u32),
    Open(u32),
}

/// A set of calls that return. It usually consists of the first calls and a few more, so it is stored as the
/// number of full words and the words after them.
type Returned = (u32, Box<[u64]>);

/// A set of calls that never return, and the last call that could still be hidden.
type Besides = (Box<[u64]>, Option<Moment>);

impl VisitedSets {
    pub(super) fn new(calls: &[Call]) -> Self {
        let mut sorted: Vec<usize> = (0..calls.len()).collect();
        sorted.sort_by_key(|call| calls[*call].invoked);
        let (mut returned, mut open) = (0, 0);
        let mut bits = vec![Bit::Open(0); calls.len()];
        for call in sorted {
            let next = if calls[call].returned.is_some() { &mut returned } else { &mut open };
            bits[call] = if calls[call].returned.is_some() { Bit::Returned(*next) } else { Bit::Open(*next) };
            *next += 1;
        }
        let words = |bits: u32| vec![0; bits.div_ceil(64) as usize];
        let (returned, open) = (words(returned), words(open));
        let visited = vec![FxHashMap::default(); SHARDS];
        Self { bits, returned, count: 0, first: 0, open, visited, sets: 0 }
    }

    /// Takes a call, or undoes that.
    pub(super) fn flip(&mut self, call: usize) {
        match self.bits[call] {
            Bit::Open(bit) => self.open[bit as usize / 64] ^= 1 << (bit % 64),
            Bit::Returned(bit) => {
                self.returned[bit as usize / 64] ^= 1 << (bit % 64);
                if is_set(&self.returned, bit) {
                    self.count += 1;
                    while is_set(&self.returned, self.first) {
                        self.first += 1;
                    }
                } else {
                    self.count -= 1;
                    self.first = self.first.min(bit);
                }
            }
        }
    }

    /// Remembers the set of taken calls, the state after them, and the last call that could still be hidden.
    ///
    /// Returns `false` if that is known, or if a known set does at least as well: with fewer of the calls
    /// that never returned, and as many that could be hidden.
    pub(super) fn add(&mut self, state: u32, hidden: Option<Moment>) -> bool {
        let first_word = self.first / 64;
        // The number of taken calls from that word on.
        let mut remaining = self.count - first_word * 64;
        let words = self.returned[first_word as usize..].iter().take_while(|word| {
            let is_partial = remaining > 0;
            remaining -= word.count_ones().min(remaining);
            is_partial
        });
        let key: (Returned, u32) = ((first_word, words.copied().collect()), state);
        let shard = FxBuildHasher.hash_one(&key) as usize % SHARDS;
        let sets = self.visited[shard].entry(key).or_insert_with(|| Vec::with_capacity(1));
        let is_within = |set: &[u64]| set.iter().zip(&self.open).all(|(visited, now)| visited & !now == 0);
        if sets.iter().any(|(set, visited)| *visited >= hidden && is_within(set)) {
            return false;
        }
        sets.push((self.open.clone().into(), hidden));
        self.sets += 1;
        true
    }

    /// The number of remembered sets.
    pub(super) fn len(&self) -> u64 {
        self.sets
    }
}

fn is_set(words: &[u64], bit: u32) -> bool {
    words.get(bit as usize / 64).is_some_and(|word| word >> (bit % 64) & 1 == 1)
}
