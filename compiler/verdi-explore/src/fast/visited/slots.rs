//! Looks up, adds and moves keys in the memory of a visited set.

use super::VisitedSet;
use crate::fast::prefetch::prefetch;
use crate::fast::space::LOOKUP_BATCH;
use crate::fast::word::Key;
use std::hint::select_unpredictable;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// The slots that share a line of the processor's cache.
pub(super) type Line = [AtomicU64; LINE];
pub(super) const LINE: usize = 8;

/// The result of an insertion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Inserted {
    /// The key is new.
    New,
    /// The key was in the table.
    Known,
    /// There is no room. The table has to grow first.
    Full,
}

/// The slots of a table. A loop that inserts many keys keeps their address and number in registers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slots<'a, K> {
    pub(crate) table: &'a VisitedSet<K>,
    pub(super) lines: &'a [Line],
    pub(super) homes: usize,
}

impl<K: Key> Slots<'_, K> {
    /// Moves the keys of some lines into empty ones, which no other thread uses. Returns the keys that do not belong there.
    pub(super) fn move_keys(&self, from: Range<usize>, to: Range<usize>) -> Vec<K> {
        let (mut waiting, mut keys) = (Vec::new(), [K::from_words([0, 0]); 32 * LINE]);
        let (first, to) = (to.start, &self.lines[to]);
        // The words in use of each line. To find them there would take much longer.
        let mut used = vec![0_u8; to.len()];
        for lines in self.lines[from].chunks(keys.len() / LINE) {
            for key in take_keys(lines.as_flattened(), &mut keys) {
                let home = self.home(*key).wrapping_sub(first);
                match (home..to.len()).find(|line| usize::from(used[*line]) < LINE) {
                    Some(line) => {
                        write(&to[line][used[line].into()..][..K::WORDS], *key);
                        used[line] += K::WORDS as u8;
                    }
                    None => waiting.push(*key),
                }
            }
        }
        waiting
    }

    /// The line at which the search for a key begins.
    #[inline(always)]
    fn home(&self, key: K) -> usize {
        ((u128::from(key.words()[0]) * self.homes as u128) >> 64) as usize * K::WORDS / LINE
    }

    /// Prefetches the home of a key if it will be looked up, without a branch.
    #[inline(always)]
    pub(crate) fn prefetch_if(&self, is_needed: bool, key: K) {
        prefetch(self.lines.as_ptr().wrapping_add(select_unpredictable(is_needed, self.home(key), 0)));
    }

    /// Adds the keys of some items, whose homes were prefetched, and removes the items whose keys were known. Returns the number of new
    /// ones. They come first; if others follow, there was no room for them.
    ///
    /// The processor waits for one insertion after the other. So all slots are found first, without a branch that depends on a key.
    #[inline(always)]
    pub(crate) fn retain_new<T: Copy>(&self, items: &mut Vec<T>, key: impl Fn(&T) -> K) -> usize {
        let (mut new, mut slots) = (0, [0; LOOKUP_BATCH]);
        for start in (0..items.len()).step_by(LOOKUP_BATCH) {
            let end = (start + LOOKUP_BATCH).min(items.len());
            let (all, mut unknown) = (items.as_mut_slice(), 0);
            for at in start..end {
                let (item, (is_known, slot)) = (all[at], self.look_up(key(&all[at])));
                (all[start + unknown], slots[unknown]) = (item, slot);
                unknown += usize::from(!is_known);
            }
            for (at, slot) in (start..).zip(&slots[..unknown]) {
                let item = all[at];
                match if self.claim(*slot, key(&item)) { Inserted::New } else { self.insert(key(&item)) } {
                    Inserted::Known => {}
                    Inserted::New => (all[new], new) = (item, new + 1),
                    Inserted::Full => {
                        items.drain(start + unknown..end);
                        items.drain(new..at);
                        return new;
                    }
                }
            }
        }
        items.truncate(new);
        new
    }

    /// Whether a key is known to be in the line of its home, and the first word of the slot there that it would get. If the line is full,
    /// the next one is prefetched.
    #[inline(always)]
    fn look_up(&self, key: K) -> (bool, usize) {
        let home = self.home(key);
        let line = &self.lines[home];
        prefetch(self.lines.as_ptr().wrapping_add(home + usize::from(is_full::<K>(line))));
        let empty = first_empty::<K>(line);
        // The slots that are taken do not change any more, so they are compared afterwards.
        let [first_word, rest] = key.words();
        let (mut is_matched, mut is_equal) = (false, false);
        for slot in line.chunks_exact(K::WORDS) {
            let has_first_word = slot[0].load(Ordering::Acquire) == first_word;
            // A second word may not be written yet.
            is_equal |=
                has_first_word & (K::WORDS == 1 || slot[K::WORDS - 1].load(Ordering::Acquire) == rest);
            is_matched |= has_first_word;
        }
        let is_ordinary = first_word != 0 && (K::WORDS == 1 || rest != 0);
        let slot = select_unpredictable(is_ordinary & !is_matched, home * LINE + empty, usize::MAX);
        (is_ordinary & is_equal, slot)
    }

    /// Writes a key into the slot that begins at a word, if there is such a slot and it is empty.
    #[inline(always)]
    fn claim(&self, at: usize, key: K) -> bool {
        let (words, [first_word, rest]) = (self.lines.as_flattened(), key.words());
        let is_claimed = words.get(at).is_some_and(|word| {
            word.load(Ordering::Relaxed) == 0
                && word.compare_exchange(0, first_word, Ordering::AcqRel, Ordering::Acquire).is_ok()
        });
        if is_claimed && K::WORDS == 2 {
            words[at + 1].store(rest, Ordering::Release);
        }
        is_claimed
    }

    /// Adds many keys. `false` if one of them is not new, or if there is no room.
    pub(crate) fn insert_new(&self, mut keys: impl Iterator<Item = K>) -> bool {
        let mut batch = Vec::with_capacity(LOOKUP_BATCH);
        loop {
            batch.clear();
            batch.extend(keys.by_ref().take(LOOKUP_BATCH).inspect(|key| self.prefetch_if(true, *key)));
            let count = batch.len();
            if count == 0 || self.retain_new(&mut batch, |key| *key) < count {
                return count == 0;
            }
        }
    }

    /// Adds a key.
    #[inline]
    pub(crate) fn insert(&self, key: K) -> Inserted {
        let [first_word, rest] = key.words();
        if first_word == 0 || (K::WORDS == 2 && rest == 0) {
            return self.table.insert_zero_key(key);
        }
        let mut at = self.home(key);
        while let Some(line) = self.lines.get(at) {
            // The slots that are taken do not change any more, so they are compared afterwards.
            let (is_full, empty) = (is_full::<K>(line), first_empty::<K>(line));
            let has_key = |slot: &[AtomicU64]| {
                slot[0].load(Ordering::Acquire) == first_word && (K::WORDS == 1 || settled(&slot[1]) == rest)
            };
            if line.chunks_exact(K::WORDS).any(has_key) {
                return Inserted::Known;
            }
            if is_full {
                at += 1;
            } else if self.claim(at * LINE + empty, key) {
                return Inserted::New;
            }
        }
        Inserted::Full
    }
}

#[inline(always)]
fn is_full<K: Key>(line: &Line) -> bool {
    line[LINE - K::WORDS].load(Ordering::Acquire) != 0
}

/// The first word of the first empty slot, or of the last slot if there is none. This binary search has no branch.
#[inline(always)]
fn first_empty<K: Key>(line: &Line) -> usize {
    let halves = [4, 2, 1].into_iter().filter(|half| *half >= K::WORDS);
    halves
        .fold(0, |at, half| at + half * usize::from(line[at + half - K::WORDS].load(Ordering::Acquire) != 0))
}

/// Empties some slots, and returns their keys in a buffer that has room for a key of each.
#[inline(always)]
pub(super) fn take_keys<'b, K: Key>(words: &[AtomicU64], buffer: &'b mut [K]) -> &'b [K] {
    // A branch on whether a slot is empty could not be predicted.
    let mut taken = 0;
    for slot in words.chunks_exact(K::WORDS) {
        let key = read::<K>(slot);
        buffer[taken] = key;
        taken += usize::from(key.words()[0] != 0);
        write(slot, K::from_words([0, 0]));
    }
    &buffer[..taken]
}

pub(super) fn read<K: Key>(slot: &[AtomicU64]) -> K {
    let word = |at: usize| slot.get(at).map_or(0, |word| word.load(Ordering::Relaxed));
    K::from_words([word(0), word(1)])
}

/// Writes into a slot that no other thread uses.
fn write<K: Key>(slot: &[AtomicU64], key: K) {
    slot.iter().zip(key.words()).for_each(|(place, word)| place.store(word, Ordering::Relaxed));
}

/// The second word of a slot whose first word is set. Another thread may be about to write it.
#[inline]
fn settled(word: &AtomicU64) -> u64 {
    loop {
        match word.load(Ordering::Acquire) {
            0 => std::hint::spin_loop(),
            settled => return settled,
        }
    }
}
