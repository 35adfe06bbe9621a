/// The number of keys. They fit into the cache of a core, together with what else a worker uses all the time.
const KEYS: usize = 1 << 13;

/// The number of keys as long as few were asked for: a small visited set is in the cache itself.
const KEYS_AT_FIRST: usize = 2;

/// Keys that were looked up not long ago. Different orders of the same steps lead to the same world soon after each other, so most worlds
/// that are known are here, and need no access to the visited set.
#[derive(Debug)]
pub(super) struct RecentKeys {
    /// Their number is a power of two.
    keys: Vec<u64>,
    asked: usize,
}

impl Default for RecentKeys {
    fn default() -> Self {
        Self { keys: no_keys(KEYS_AT_FIRST), asked: 0 }
    }
}

impl RecentKeys {
    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// The slots, to add this number of keys.
    #[inline(always)]
    pub(super) fn slots(&mut self, keys: usize) -> RecentSlots<'_> {
        if self.keys.len() < KEYS {
            self.asked += keys;
            if self.asked >= KEYS {
                self.keys = no_keys(KEYS);
            }
        }
        RecentSlots(&mut self.keys)
    }
}

/// The slots of [`RecentKeys`].
pub(super) struct RecentSlots<'a>(&'a mut [u64]);

impl RecentSlots<'_> {
    /// Adds a key. `false` if it was there already. It has no branch that depends on the key, so the processor waits for many keys at once.
    #[inline(always)]
    pub(super) fn insert(&mut self, key: u64) -> bool {
        let slot = key as usize & (self.0.len() - 1);
        std::mem::replace(&mut self.0[slot], key) != key
    }
}

/// Slots none of which has a key that belongs there.
#[cold]
fn no_keys(slots: usize) -> Vec<u64> {
    let mut keys = vec![0; slots];
    keys[0] = 1;
    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_new_once() {
        let mut recent = RecentKeys::default();
        let mut keys = recent.slots(KEYS);
        assert_eq!([7, 7, 8, 7, 9].map(|key| keys.insert(key)), [true, false, true, false, true]);
        for key in [0, 1, KEYS as u64, KEYS as u64 + 1] {
            assert!(keys.insert(key), "{key}");
            assert!(!keys.insert(key), "{key}");
        }
        // It had to make room for another one.
        assert!(keys.insert(0));
    }
}
