#![expect(unsafe_code, reason = "atomic slots lie in memory that is reserved once and grows in place")]

use super::checkpoint::{CheckpointError, WordReader, WordWriter};
use super::prefetch::prefetch;
use super::space::LOOKUP_BATCH;
use super::word::Key;
use memmap2::{Advice, MmapMut, MmapOptions};
use std::hint::select_unpredictable;
use std::io;
use std::marker::PhantomData;
use std::ops::Range;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

/// The number of slots after the last home, so that probing never wraps around.
const TAIL: usize = 1 << 12;

/// A table of fewer bytes is not worth clearing a huge page.
#[cfg(target_os = "linux")]
const HUGE_FROM: u64 = 1 << 18;

/// Fewer lines are not worth a thread when the table grows.
const MOVED_MIN: usize = 1 << 12;

/// The slots that share a line of the processor's cache.
type Line = [AtomicU64; LINE];
const LINE: usize = 8;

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

/// A set of keys: open addressing, lock-free for any number of threads. A key is in the cache line of its home, or if that was full, in the
/// next one that was not. So most lookups wait for the memory once. A line fills from its first slot on.
///
/// The home of a key is proportional to its first word. So the table grows in place, in one pass over the
/// slots from the last to the first.
///
/// A slot is empty if its first word is 0. The few keys that contain a word of 0 are kept in a list.
#[derive(Debug)]
pub(crate) struct VisitedSet<K> {
    memory: MmapMut,
    homes: usize,
    slots_max: usize,
    zero_keys: Mutex<Vec<K>>,
    key: PhantomData<K>,
}

impl<K: Key> VisitedSet<K> {
    /// An empty table of `homes` homes that may grow up to `bytes_max` bytes.
    ///
    /// # Errors
    /// There is not enough address space.
    pub(crate) fn new(homes: usize, bytes_max: u64) -> io::Result<Self> {
        let slot = 8 * K::WORDS;
        let bytes_min = (homes + TAIL) * slot;
        let bytes = usize::try_from(bytes_max).unwrap_or(usize::MAX).max(bytes_min);
        let (memory, bytes) = reserve(bytes, bytes_min)?;
        let table =
            Self { memory, homes, slots_max: bytes / slot, zero_keys: Mutex::default(), key: PhantomData };
        table.advise();
        Ok(table)
    }

    fn advise(&self) {
        // The system may ignore this advice; nothing depends on it.
        #[cfg(target_os = "linux")]
        if self.bytes() >= HUGE_FROM {
            let _ = self.memory.advise(Advice::HugePage);
        }
    }

    /// The number of homes.
    pub(crate) fn homes(&self) -> usize {
        self.homes
    }

    /// The number of keys at which the table should grow.
    pub(crate) fn capacity(&self) -> u64 {
        (self.homes as u64 / 16) * 12
    }

    /// The size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        Self::bytes_of(self.homes)
    }

    /// The size in bytes of a table with this number of homes.
    pub(crate) fn bytes_of(homes: usize) -> u64 {
        ((homes + TAIL) * 8 * K::WORDS) as u64
    }

    /// The next larger number of homes within `bytes` bytes. `None` if the gain is not worth moving all keys.
    pub(crate) fn homes_within(&self, bytes: u64) -> Option<usize> {
        let slots = usize::try_from(bytes / (8 * K::WORDS) as u64).unwrap_or(usize::MAX).min(self.slots_max);
        let next = self.next_homes().unwrap_or(usize::MAX).min(slots.saturating_sub(TAIL));
        (next >= self.homes + self.homes / 8).then_some(next)
    }

    /// The number of homes with room for some keys, but enough more than now to be worth moving all.
    pub(crate) fn homes_for(&self, keys: u64) -> usize {
        usize::try_from(keys.saturating_add(keys / 2)).unwrap_or(usize::MAX).max(self.homes + self.homes / 4)
    }

    /// The next larger number of homes. A small table grows in large steps, because each moves all keys, and a
    /// large one in small steps to save memory. `None` if the reserved address space is too small.
    pub(crate) fn next_homes(&self) -> Option<usize> {
        let homes = match self.bytes() >> 20 {
            0..2 => self.homes * 4,
            2..96 => self.homes * 2,
            96.. => self.homes + self.homes / 2,
        };
        (homes + TAIL <= self.slots_max).then_some(homes)
    }

    /// Writes all keys. `keys` is their number.
    pub(crate) fn save(&self, keys: u64, out: &mut WordWriter) -> io::Result<()> {
        let mut written = 0;
        for key in self.keys() {
            key.words()[..K::WORDS].iter().try_for_each(|word| out.word(*word))?;
            written += 1;
        }
        assert_eq!(written, keys, "every world that was met has a key");
        Ok(())
    }

    /// Makes room for keys in an empty table, which moves none. `None` if there is not enough address space.
    pub(crate) fn reserve(&mut self, keys: u64) -> Option<()> {
        while self.capacity() <= keys {
            self.homes = self.next_homes()?;
        }
        self.advise();
        Some(())
    }

    /// Reads `keys` keys into an empty table.
    pub(crate) fn load(&mut self, keys: u64, from: &mut WordReader) -> Result<(), CheckpointError> {
        self.reserve(keys).ok_or(CheckpointError::Memory(keys))?;
        for _ in 0..keys {
            let words = [from.word()?, if K::WORDS == 2 { from.word()? } else { 0 }];
            if self.insert(K::from_words(words)) != Inserted::New {
                return Err(CheckpointError::Damaged);
            }
        }
        Ok(())
    }

    fn words(&self) -> &[AtomicU64] {
        let words = (self.homes + TAIL) * K::WORDS;
        debug_assert!(words * 8 <= self.memory.len());
        // SAFETY: the mapping is page-aligned, zero-filled, at least this long and lives as long as `self`; an
        // `AtomicU64` has the layout of a `u64`, of which every bit pattern is valid; and all access is atomic.
        unsafe { std::slice::from_raw_parts(self.memory.as_ptr().cast::<AtomicU64>(), words) }
    }

    /// The slots, for many operations in a row.
    #[inline]
    pub(crate) fn slots(&self) -> Slots<'_, K> {
        Slots { table: self, lines: self.words().as_chunks().0, homes: self.homes }
    }

    /// Adds a key.
    #[inline]
    pub(crate) fn insert(&self, key: K) -> Inserted {
        self.slots().insert(key)
    }

    #[cold]
    fn insert_zero_key(&self, key: K) -> Inserted {
        let mut zero_keys = self.zero_keys.lock().unwrap_or_else(PoisonError::into_inner);
        if zero_keys.contains(&key) {
            return Inserted::Known;
        }
        zero_keys.push(key);
        Inserted::New
    }

    /// All keys, in no particular order.
    pub(crate) fn keys(&self) -> impl Iterator<Item = K> {
        let zero_keys = self.zero_keys.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let slots = self.words().chunks_exact(K::WORDS).map(read::<K>);
        slots.filter(|key| key.words()[0] != 0).chain(zero_keys)
    }

    /// Removes all keys and passes them on in ascending order. The keys of a cluster, a run of lines of which only the last
    /// has room, have their homes in it, and homes are in the order of keys.
    pub(crate) fn drain_in_order<E>(&mut self, mut take: impl FnMut(K) -> Result<(), E>) -> Result<(), E> {
        let mut zero_keys = std::mem::take(self.zero_keys.get_mut().unwrap_or_else(PoisonError::into_inner));
        zero_keys.sort_unstable_by(|one, other| other.cmp(one));
        let (mut cluster, mut keys) = (Vec::new(), [K::from_words([0, 0]); LINE]);
        for line in self.slots().lines {
            let taken = take_keys(line, &mut keys);
            cluster.extend_from_slice(taken);
            if taken.len() * K::WORDS == LINE {
                continue;
            }
            cluster.sort_unstable();
            for key in cluster.drain(..) {
                while let Some(before) = zero_keys.pop_if(|before| *before < key) {
                    take(before)?;
                }
                take(key)?;
            }
        }
        cluster.append(&mut zero_keys);
        cluster.sort_unstable();
        cluster.into_iter().try_for_each(take)
    }

    /// Replaces each key by another one. That takes up to as much memory again. `false` if there is no room, and keys are lost.
    pub(crate) fn replace_keys(&mut self, replace: impl Fn(K) -> K) -> bool {
        let mut keys = std::mem::take(self.zero_keys.get_mut().unwrap_or_else(PoisonError::into_inner));
        let (slots, mut buffer) = (self.slots(), [K::from_words([0, 0]); 32 * LINE]);
        keys.reserve(self.capacity() as usize);
        for lines in slots.lines.chunks(buffer.len() / LINE) {
            keys.extend_from_slice(take_keys(lines.as_flattened(), &mut buffer));
        }
        slots.insert_new(keys.into_iter().map(replace))
    }

    /// Grows the table in place: moves its keys, in portions from the last line to the first. The keys of a portion have their new homes after
    /// it, so several threads can move them, each into lines of its own. The few that do not belong there wait until all others are moved.
    pub(crate) fn grow(&mut self, homes: usize, threads: usize) {
        assert!(homes >= self.homes && homes + TAIL <= self.slots_max, "there is room to grow");
        let mut end = self.slots().lines.len();
        let before = std::mem::replace(&mut self.homes, homes);
        self.advise();
        let (slots, mut waiting) = (self.slots(), Vec::new());
        let scaled =
            |line: usize, by: usize, over: usize| (line as u128 * by as u128 / over as u128) as usize;
        while end > 0 {
            let start = scaled(end, before, homes).min(end - 1);
            let parts = ((end - start) / MOVED_MIN).clamp(1, threads);
            let border = |part: usize| start + (end - start) * part / parts;
            let target = |part: usize| scaled(border(part), homes, before).clamp(end, slots.lines.len());
            let move_part =
                |part: usize| slots.move_keys(border(part)..border(part + 1), target(part)..target(part + 1));
            std::thread::scope(|scope| {
                let others: Vec<_> = (1..parts).map(|part| scope.spawn(move || move_part(part))).collect();
                waiting.extend(move_part(0));
                waiting.extend(
                    others.into_iter().flat_map(|it| it.join().unwrap_or_else(|panic| resume_unwind(panic))),
                );
            });
            end = start;
        }
        assert!(slots.insert_new(waiting.into_iter()), "keys are distinct and there is room");
    }
}

/// The slots of a table. A loop that inserts many keys keeps their address and number in registers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slots<'a, K> {
    pub(crate) table: &'a VisitedSet<K>,
    lines: &'a [Line],
    homes: usize,
}

impl<K: Key> Slots<'_, K> {
    /// Moves the keys of some lines into empty ones, which no other thread uses. Returns the keys that do not belong there.
    fn move_keys(&self, from: Range<usize>, to: Range<usize>) -> Vec<K> {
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
fn take_keys<'b, K: Key>(words: &[AtomicU64], buffer: &'b mut [K]) -> &'b [K] {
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

/// Reserves as much address space as possible, between two sizes in bytes.
fn reserve(mut max: usize, bytes_min: usize) -> io::Result<(MmapMut, usize)> {
    loop {
        match MmapOptions::new().len(max).no_reserve_swap().map_anon() {
            Ok(memory) => return Ok((memory, max)),
            Err(error) if max == bytes_min => return Err(error),
            Err(_) => max = (max / 2).max(bytes_min),
        }
    }
}

fn read<K: Key>(slot: &[AtomicU64]) -> K {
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

#[cfg(test)]
mod tests {
    use super::super::word::Word;
    use super::*;

    fn fill<W: Word>(table: &mut VisitedSet<W::Key>, numbers: impl Iterator<Item = u32>) -> usize {
        numbers.filter(|n| table.insert(W::from_u32(*n).mix()) == Inserted::New).count()
    }

    fn grows<W: Word>() {
        let mut table = VisitedSet::<W::Key>::new(1 << 10, 64 << 20).unwrap();
        let mut known = 0;
        for round in 0..6 {
            let more = table.capacity() as u32;
            assert_eq!(fill::<W>(&mut table, 0..more), more as usize - known, "round {round}");
            assert_eq!(fill::<W>(&mut table, 0..more), 0, "round {round}");
            known = more as usize;
            let homes = table.next_homes().unwrap();
            table.grow(homes, 3);
            assert_eq!(table.keys().count(), known);
        }
        let mut found: Vec<u32> = table.keys().map(|key| W::unmix(key).low_u32()).collect();
        found.sort_unstable();
        assert!(found.into_iter().eq(0..known as u32));
    }

    #[test]
    fn growing_in_place_loses_nothing() {
        grows::<u64>();
        grows::<u128>();
    }

    #[test]
    fn keys_with_words_of_zero_are_keys() {
        let table = VisitedSet::<[u64; 2]>::new(64, 1 << 20).unwrap();
        for key in [[0, 0], [0, 5], [5, 0], [5, 5]] {
            assert_eq!(table.insert(key), Inserted::New);
            assert_eq!(table.insert(key), Inserted::Known);
        }
        assert_eq!(table.keys().count(), 4);
    }

    #[test]
    fn a_batch_keeps_its_order_and_what_found_no_room() {
        let table = VisitedSet::<u64>::new(64, 0).unwrap();
        let mut keys = vec![7, 0, 3, 7, 0, 5];
        assert_eq!((table.slots().retain_new(&mut keys, |key| *key), &keys[..]), (4, &[7, 0, 3, 5][..]));
        // These have the last line of homes, so only this one and the tail have room for them.
        let all: Vec<u64> = (0..2 * TAIL as u64).map(|n| !n).collect();
        let mut keys = [&[3, 5], &all[..]].concat();
        assert_eq!(table.slots().retain_new(&mut keys, |key| *key), LINE + TAIL);
        assert_eq!(keys, all);
    }

    #[test]
    fn replaced_keys_are_found() {
        let mut table = VisitedSet::<u64>::new(1 << 12, 0).unwrap();
        assert_eq!(fill::<u64>(&mut table, 0..3000), 3000);
        assert!(table.replace_keys(|key| (u64::unmix(key) + 1000).mix()));
        assert_eq!((fill::<u64>(&mut table, 1000..4000), table.keys().count()), (0, 3000));
    }

    #[test]
    fn threads_agree_on_who_was_first() {
        let table = VisitedSet::<[u64; 2]>::new(1 << 16, 16 << 20).unwrap();
        let batch = |from: u32| {
            let mut keys = (from..from + 100).map(|n| u128::from(n).mix()).collect();
            table.slots().retain_new(&mut keys, |key| *key)
        };
        let count = || (0..30_000).step_by(100).map(batch).sum::<usize>();
        let new: usize = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..2).map(|_| scope.spawn(count)).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).sum()
        });
        assert_eq!(new, 30_000);
    }
}
