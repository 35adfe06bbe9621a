//! A cache of a fixed size.

use rustc_hash::FxBuildHasher;
use std::hash::{BuildHasher, Hash};

const SLOTS: usize = 1 << 12;

/// Results of a function. Each has one slot, and takes it from the one that was there.
#[derive(Clone, Debug)]
pub(crate) struct RecentResults<K, V>(Vec<Option<(K, V)>>);

impl<K, V> Default for RecentResults<K, V> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<K: Copy + Eq + Hash, V: Copy> RecentResults<K, V> {
    #[inline(always)]
    pub(crate) fn get(&self, key: K) -> Option<V> {
        self.0.get(slot(key))?.filter(|(known, _)| *known == key).map(|(_, value)| value)
    }

    #[inline(always)]
    pub(crate) fn contains(&self, key: K) -> bool {
        self.get(key).is_some()
    }

    #[inline(always)]
    pub(crate) fn get_or(&mut self, key: K, compute: impl FnOnce() -> V) -> V {
        self.get(key).unwrap_or_else(|| self.insert(key, compute()))
    }

    #[inline]
    pub(crate) fn insert(&mut self, key: K, value: V) -> V {
        if self.0.is_empty() {
            self.0.resize(SLOTS, None);
        }
        self.0[slot(key)] = Some((key, value));
        value
    }
}

#[inline(always)]
fn slot(key: impl Hash) -> usize {
    (FxBuildHasher.hash_one(key).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (u64::BITS - SLOTS.ilog2())) as usize
}
