//! The numbers of worlds, found by their fingerprints.

use super::fingerprint::Fingerprint;
use crate::bfs::prefetch;

/// The first 96 bits of a fingerprint, and the number of its world plus one, or 0 if the slot is free.
type Slot = (u64, u32, u32);

/// With so many, a slot is always free.
const SLOTS_MIN: usize = 16;

/// A hash table from fingerprints to numbers, which count up from 0.
#[derive(Debug)]
pub(super) struct Numbers {
    slots: Vec<Slot>,
    len: u32,
}

impl Numbers {
    /// An empty table that need not grow for some number of worlds.
    pub(super) fn with_room(worlds: usize) -> Self {
        Self { slots: vec![Slot::default(); (7 * worlds / 4).max(SLOTS_MIN)], len: 0 }
    }

    pub(super) fn len(&self) -> usize {
        self.len as usize
    }

    /// Prepares a call of [`Self::number`].
    #[inline]
    pub(super) fn prefetch(&self, fingerprint: Fingerprint) {
        if let Some(slot) = self.slots.get(self.home(fingerprint.0)) {
            prefetch(slot);
        }
    }

    /// The number of a world, if it has one.
    pub(super) fn find(&self, fingerprint: Fingerprint) -> Option<u32> {
        let (first, second) = stored(fingerprint);
        self.slots[self.slot_of(first, second)].2.checked_sub(1)
    }

    /// The number of a world, and whether it is new.
    #[inline]
    pub(super) fn number(&mut self, fingerprint: Fingerprint) -> (u32, bool) {
        if 5 * self.slots.len() <= 8 * self.len as usize {
            self.grow();
        }
        let (first, second) = stored(fingerprint);
        let at = self.slot_of(first, second);
        let (.., number) = self.slots[at];
        if number > 0 {
            return (number - 1, false);
        }
        self.len += 1;
        self.slots[at] = (first, second, self.len);
        (self.len - 1, true)
    }

    #[cold]
    fn grow(&mut self) {
        let larger = vec![Slot::default(); (2 * self.slots.len()).max(1024)];
        for (first, second, number) in std::mem::replace(&mut self.slots, larger) {
            if number > 0 {
                let at = self.slot_of(first, second);
                self.slots[at] = (first, second, number);
            }
        }
    }

    /// The slot with a fingerprint, or the free one where it belongs.
    fn slot_of(&self, first: u64, second: u32) -> usize {
        let mut at = self.home(first);
        while self.slots[at].2 > 0 && (self.slots[at].0, self.slots[at].1) != (first, second) {
            at = if at + 1 == self.slots.len() { 0 } else { at + 1 };
        }
        at
    }

    #[inline]
    fn home(&self, first: u64) -> usize {
        ((u128::from(first) * self.slots.len() as u128) >> u64::BITS) as usize
    }

    /// The size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        (self.slots.capacity() * size_of::<Slot>()) as u64
    }
}

/// What a slot has of a fingerprint.
fn stored(Fingerprint(first, second): Fingerprint) -> (u64, u32) {
    (first, (second >> 32) as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn worlds_are_numbered_in_order_and_found_again() {
        let mut numbers = Numbers::with_room(100);
        let fingerprint = |n: u32| Fingerprint(u64::MAX / u64::from(1 + n % 7), u64::from(n / 7) << 32);
        for n in 0..9000 {
            numbers.prefetch(fingerprint(n));
            assert_eq!(numbers.number(fingerprint(n)), (n, true));
        }
        assert!((0..9000).all(|n| numbers.number(fingerprint(n)) == (n, false)));
        assert_eq!(numbers.len(), 9000);
    }
}
