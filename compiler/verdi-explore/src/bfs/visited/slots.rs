//! Looks up, adds and moves keys in the memory of a visited set.

use super::VisitedSet;
use super::line::{LINE, Line, Scan};
use crate::bfs::prefetch::{prefetch, prefetch_to_write};
use std::hint::select_unpredictable;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// How many successors are pending, at least, before they are looked up together. Meanwhile their slots are
/// prefetched.
pub(crate) const LOOKUP_BATCH: usize = 512;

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
pub(crate) struct Slots<'a> {
    pub(crate) table: &'a VisitedSet,
    pub(super) lines: &'a [Line],
    /// The same memory.
    pub(super) words: &'a [AtomicU64],
    pub(super) homes: usize,
}

impl Slots<'_> {
    /// Moves the keys of some lines into empty ones, which no other thread uses. Returns the keys that do not belong there.
    pub(super) fn move_keys(&self, from: Range<usize>, to: Range<usize>) -> Vec<u64> {
        let (mut waiting, mut keys) = (Vec::new(), [0; 32 * LINE]);
        let (first, to) = (to.start, &self.lines[to]);
        // The words in use of each line. To find them there would take much longer.
        let mut used = vec![0_u8; to.len()];
        for words in self.words[from.start * LINE..from.end * LINE].chunks(keys.len()) {
            for key in take_keys(words, &mut keys) {
                let home = self.home(*key).wrapping_sub(first);
                match (home..to.len()).find(|line| usize::from(used[*line]) < LINE) {
                    Some(line) => {
                        to[line].0[usize::from(used[line])].store(*key, Ordering::Relaxed);
                        used[line] += 1;
                    }
                    None => waiting.push(*key),
                }
            }
        }
        waiting
    }

    /// The line at which the search for a key begins.
    #[inline(always)]
    fn home(&self, key: u64) -> usize {
        ((u128::from(key) * self.homes as u128) >> 64) as usize / LINE
    }

    /// Prefetches the home of a key if it will be looked up, without a branch.
    #[inline(always)]
    pub(crate) fn prefetch_if(&self, is_needed: bool, key: u64) {
        prefetch(self.lines.as_ptr().wrapping_add(select_unpredictable(is_needed, self.home(key), 0)));
    }

    /// Adds the keys of some items, whose homes were prefetched, and removes the items whose keys were known. Returns the number of new
    /// ones. They come first; if others follow, there was no room for the first of these.
    ///
    /// The processor waits for one insertion after the other. So all slots are found first, without a branch that depends on a key.
    #[inline(always)]
    pub(crate) fn retain_new<T: Copy>(&self, items: &mut Vec<T>, key: impl Fn(&T) -> u64) -> usize {
        // The position of each item whose key may be new, and its slot.
        let (mut new, mut unknown) = (0, [(0, 0); LOOKUP_BATCH]);
        for start in (0..items.len()).step_by(LOOKUP_BATCH) {
            let end = (start + LOOKUP_BATCH).min(items.len());
            let (all, mut count) = (items.as_mut_slice(), 0);
            for (at, item) in (start..).zip(&all[start..end]) {
                let (is_known, slot) = self.look_up(key(item), unknown.as_ptr().cast());
                unknown[count % LOOKUP_BATCH] = (at, slot);
                count += usize::from(!is_known);
            }
            for &(at, slot) in &unknown[..count] {
                let item = all[at];
                match if self.claim(slot, key(&item)) { Inserted::New } else { self.insert(key(&item)) } {
                    Inserted::Known => {}
                    Inserted::New => (all[new], new) = (item, new + 1),
                    Inserted::Full => {
                        items.drain(new..at);
                        return new;
                    }
                }
            }
        }
        items.truncate(new);
        new
    }

    /// Whether a key is known to be in the line of its home, and the slot there that it would get. That slot is prefetched, or the next line
    /// if this one is full. For a known key, a word that only this thread uses is prefetched instead, which costs nothing.
    #[inline(always)]
    fn look_up(&self, key: u64, own_word: *const AtomicU64) -> (bool, usize) {
        if key == 0 {
            return (false, usize::MAX);
        }
        let home = self.home(key);
        let Scan { has_key, empty } = self.lines[home].scan(key);
        let slot = self.words.as_ptr().wrapping_add(home * LINE + empty);
        prefetch_to_write(select_unpredictable(has_key, own_word, slot));
        (has_key, select_unpredictable(empty < LINE, home * LINE + empty, usize::MAX))
    }

    /// Writes a key into a slot, if there is such a slot and it is empty.
    #[inline(always)]
    fn claim(&self, at: usize, key: u64) -> bool {
        self.words.get(at).is_some_and(|word| {
            word.load(Ordering::Relaxed) == 0
                && word.compare_exchange(0, key, Ordering::AcqRel, Ordering::Acquire).is_ok()
        })
    }

    /// Adds many keys. `false` if one of them is not new, or if there is no room.
    pub(crate) fn insert_new(&self, mut keys: impl Iterator<Item = u64>) -> bool {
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
    pub(crate) fn insert(&self, key: u64) -> Inserted {
        if key == 0 {
            let is_known = self.table.has_zero.swap(true, Ordering::AcqRel);
            return if is_known { Inserted::Known } else { Inserted::New };
        }
        let mut at = self.home(key);
        while let Some(line) = self.lines.get(at) {
            let Scan { has_key, empty } = line.scan(key);
            if has_key {
                return Inserted::Known;
            }
            if empty == LINE {
                at += 1;
            } else if self.claim(at * LINE + empty, key) {
                return Inserted::New;
            }
        }
        Inserted::Full
    }
}

/// Empties some slots, and returns their keys in a buffer that has room for a key of each.
#[inline(always)]
pub(super) fn take_keys<'b>(words: &[AtomicU64], buffer: &'b mut [u64]) -> &'b [u64] {
    // A branch on whether a slot is empty could not be predicted.
    let mut taken = 0;
    for slot in words {
        let key = slot.load(Ordering::Relaxed);
        buffer[taken] = key;
        taken += usize::from(key != 0);
        slot.store(0, Ordering::Relaxed);
    }
    &buffer[..taken]
}
