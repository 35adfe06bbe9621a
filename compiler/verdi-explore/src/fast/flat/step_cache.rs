use crate::fast::prefetch::prefetch;

/// The step of a firing in a state of its target.
#[derive(Clone, Copy, Debug)]
pub(super) struct CachedStep {
    /// The change of the fingerprint; for a simple step, in every world.
    pub(super) fingerprint: u64,
    /// The position of its delta.
    pub(super) delta: u32,
    /// Whether it can be taken without looking at the world.
    pub(super) simple: bool,
}

/// A hash table of steps by firing and state: open addressing with linear probing, at most half full.
#[derive(Debug, Default)]
pub(super) struct StepCache {
    /// None, or a power of two.
    slots: Vec<Option<(u64, CachedStep)>>,
    count: usize,
}

impl StepCache {
    #[inline]
    pub(super) fn get(&self, firing: u32, state: u32) -> Option<&CachedStep> {
        let key = key(firing, state);
        let mut at = self.home(key);
        loop {
            match self.slots.get(at)? {
                None => return None,
                Some((known, step)) if *known == key => return Some(step),
                Some(_) => at = (at + 1) & (self.slots.len() - 1),
            }
        }
    }

    #[inline]
    pub(super) fn prefetch(&self, firing: u32, state: u32) {
        if let Some(slot) = self.slots.get(self.home(key(firing, state))) {
            prefetch(slot);
        }
    }

    pub(super) fn len(&self) -> usize {
        self.count
    }

    pub(super) fn insert(&mut self, firing: u32, state: u32, step: CachedStep) {
        if self.count * 2 >= self.slots.len() {
            let larger = (self.slots.len() * 2).max(64);
            for (key, step) in std::mem::replace(&mut self.slots, vec![None; larger]).into_iter().flatten() {
                self.put(key, step);
            }
        }
        self.put(key(firing, state), step);
        self.count += 1;
    }

    /// Writes a step into a table that has room.
    fn put(&mut self, key: u64, step: CachedStep) {
        let mut at = self.home(key);
        while self.slots[at].is_some_and(|(known, _)| known != key) {
            at = (at + 1) & (self.slots.len() - 1);
        }
        self.slots[at] = Some((key, step));
    }

    #[inline]
    fn home(&self, key: u64) -> usize {
        let spread = key.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        (spread ^ (spread >> 32)) as usize & self.slots.len().wrapping_sub(1)
    }

    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * size_of::<Option<(u64, CachedStep)>>()
    }
}

fn key(firing: u32, state: u32) -> u64 {
    u64::from(firing) << 32 | u64::from(state)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inserted_steps_are_found() {
        let mut cache = StepCache::default();
        assert!(cache.get(0, 0).is_none());
        for n in 0..5000_u32 {
            let step = CachedStep { fingerprint: u64::from(n), delta: n, simple: n % 2 == 0 };
            cache.insert(n % 70, n / 70, step);
        }
        for n in 0..5000_u32 {
            let step = cache.get(n % 70, n / 70).unwrap();
            assert_eq!((step.fingerprint, step.delta, step.simple), (u64::from(n), n, n % 2 == 0));
        }
        assert!(cache.get(70, 0).is_none() && cache.get(0, 72).is_none());
        assert!(cache.bytes() >= 5000 * 24);
    }
}
