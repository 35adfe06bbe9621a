use super::prefetch::prefetch;
use super::word::Key;

/// The number of keys. They fit into the cache of a core, together with what else a worker uses all the time.
const KEYS: usize = 1 << 15;

/// Keys that were looked up not long ago. Different orders of the same steps lead to the same world soon after each other, so most worlds
/// that are known are here, and need no access to the visited set.
#[derive(Debug)]
pub(super) struct RecentKeys<K> {
    /// Empty as long as few keys were asked for: a small visited set is in the cache itself.
    keys: Vec<K>,
    asked: usize,
}

impl<K: Key> Default for RecentKeys<K> {
    fn default() -> Self {
        Self { keys: Vec::new(), asked: 0 }
    }
}

impl<K: Key> RecentKeys<K> {
    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// The keys, if they are kept after so many more were asked for.
    #[inline]
    fn keys(&mut self, more: usize) -> Option<&mut [K; KEYS]> {
        self.asked = self.asked.saturating_add(more);
        if self.keys.is_empty() && self.asked >= KEYS {
            self.keys.resize(KEYS, K::from_words([0, 0]));
            // No slot may begin with a key that belongs there.
            self.keys[0] = K::from_words([1, 1]);
        }
        self.keys.as_mut_array()
    }

    /// Adds a key. `false` if it was there already.
    #[inline]
    pub(super) fn insert(&mut self, key: K) -> bool {
        self.keys(1).is_none_or(|keys| replace(keys, key))
    }

    /// Adds the keys of some items, and removes those items whose keys were there already. It has no branch that depends on a key, so the
    /// processor waits for many of them at once.
    #[inline]
    pub(super) fn retain_new<T: Copy>(&mut self, items: &mut Vec<T>, key: impl Fn(&T) -> K) {
        let Some(keys) = self.keys(items.len()) else { return };
        let (all, mut kept) = (items.as_mut_slice(), 0);
        all.iter().for_each(|item| prefetch(&keys[slot(key(item))]));
        for at in 0..all.len() {
            let item = all[at];
            all[kept] = item;
            kept += usize::from(replace(keys, key(&item)));
        }
        items.truncate(kept);
    }
}

fn slot(key: impl Key) -> usize {
    key.words()[0] as usize % KEYS
}

/// Puts a key into its slot. Returns whether another one was there.
#[inline(always)]
fn replace<K: Key>(keys: &mut [K; KEYS], key: K) -> bool {
    std::mem::replace(&mut keys[slot(key)], key) != key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_new_once() {
        let mut keys = RecentKeys::<u64>::default();
        let mut many = [vec![7; KEYS], vec![8, 7, 9]].concat();
        keys.retain_new(&mut many, |key| *key);
        assert_eq!(many, [7, 8, 9]);
        for key in [0, 1, KEYS as u64, KEYS as u64 + 1] {
            assert!(keys.insert(key), "{key}");
            assert!(!keys.insert(key), "{key}");
        }
        // It had to make room for another one.
        assert!(keys.insert(0));
    }
}
