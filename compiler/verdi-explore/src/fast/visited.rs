#![expect(unsafe_code, reason = "atomic slots lie in memory that is reserved once and grows in place")]

use super::checkpoint::{CheckpointError, WordReader, WordWriter};
use super::prefetch::prefetch;
use super::word::Key;
use memmap2::{Advice, MmapMut, MmapOptions};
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

/// Fewer slots are not worth a thread when the table grows.
const MOVED_MIN: usize = 1 << 15;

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

/// A set of keys: open addressing with linear probing, lock-free for any number of threads.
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

    /// An empty table of the same size that may grow as far.
    ///
    /// # Errors
    /// There is not enough address space.
    pub(crate) fn new_like(&self) -> io::Result<Self> {
        Self::new(self.homes, (self.slots_max * 8 * K::WORDS) as u64)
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
        Slots { table: self, words: self.words(), homes: self.homes }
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

    /// Removes all keys and passes them on in ascending order. The keys of a cluster, a run of slots without
    /// an empty one, have their homes in it, and homes are in the order of keys.
    pub(crate) fn drain_in_order<E>(&mut self, mut take: impl FnMut(K) -> Result<(), E>) -> Result<(), E> {
        let mut zero_keys = std::mem::take(self.zero_keys.get_mut().unwrap_or_else(PoisonError::into_inner));
        zero_keys.sort_unstable_by(|one, other| other.cmp(one));
        let mut cluster = Vec::new();
        for slot in 0..self.homes + TAIL {
            let words = &self.words()[slot * K::WORDS..][..K::WORDS];
            if words[0].load(Ordering::Relaxed) != 0 {
                cluster.push(read::<K>(words));
                words.iter().for_each(|word| word.store(0, Ordering::Relaxed));
                continue;
            }
            if cluster.is_empty() {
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

    /// Grows the table in place: moves its keys, in portions from the last slot to the first. The keys of a portion have their new homes after
    /// it, so several threads can move them. The few that do not wait until all others are moved.
    pub(crate) fn grow(&mut self, homes: usize, threads: usize) {
        assert!(homes >= self.homes && homes + TAIL <= self.slots_max, "there is room to grow");
        let before = std::mem::replace(&mut self.homes, homes);
        self.advise();
        let (slots, mut end, mut waiting) = (self.slots(), before + TAIL, Vec::new());
        while end > 0 {
            let start = ((end as u128 * before as u128 / homes as u128) as usize).min(end - 1);
            let parts = ((end - start) / MOVED_MIN).clamp(1, threads);
            let border = |part: usize| start + (end - start) * part / parts;
            let move_part = |part: usize| slots.move_beyond(border(part)..border(part + 1), end);
            std::thread::scope(|scope| {
                let others: Vec<_> = (1..parts).map(|part| scope.spawn(move || move_part(part))).collect();
                waiting.extend(move_part(0));
                waiting.extend(
                    others.into_iter().flat_map(|it| it.join().unwrap_or_else(|panic| resume_unwind(panic))),
                );
            });
            end = start;
        }
        waiting.into_iter().for_each(|key| slots.insert_again(key));
    }
}

/// The slots of a table. A loop that inserts many keys keeps their address and number in registers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slots<'a, K> {
    pub(crate) table: &'a VisitedSet<K>,
    words: &'a [AtomicU64],
    homes: usize,
}

impl<K: Key> Slots<'_, K> {
    /// Empties some slots. Inserts the keys again whose homes are from `end` on, and returns the others.
    fn move_beyond(&self, slots: Range<usize>, end: usize) -> Vec<K> {
        let (mut waiting, mut keys) = (Vec::new(), [K::from_words([0, 0]); 256]);
        for words in self.words[slots.start * K::WORDS..slots.end * K::WORDS].chunks(keys.len() * K::WORDS) {
            // A branch on whether a slot is empty could not be predicted.
            let mut taken = 0;
            for slot in words.chunks_exact(K::WORDS) {
                keys[taken] = read(slot);
                taken += usize::from(keys[taken].words()[0] != 0);
                slot.iter().for_each(|word| word.store(0, Ordering::Relaxed));
            }
            for key in &keys[..taken] {
                if home(key.words()[0], self.homes) < end {
                    waiting.push(*key)
                } else {
                    self.insert_again(*key)
                }
            }
        }
        waiting
    }

    #[inline]
    fn insert_again(&self, key: K) {
        assert_eq!(self.insert(key), Inserted::New, "keys are distinct and there is room");
    }

    /// Prefetches the home of a key, and the next slots.
    #[inline]
    pub(crate) fn prefetch(&self, key: K) {
        let home = &self.words[home(key.words()[0], self.homes) * K::WORDS..][..5];
        prefetch(&home[0]);
        prefetch(&home[4]);
    }

    /// Adds a key.
    #[inline]
    pub(crate) fn insert(&self, key: K) -> Inserted {
        let [first_word, rest] = key.words();
        if first_word == 0 || (K::WORDS == 2 && rest == 0) {
            return self.table.insert_zero_key(key);
        }
        let words = self.words;
        let mut at = home(first_word, self.homes) * K::WORDS;
        loop {
            let Some(slot) = words.get(at) else { return Inserted::Full };
            let mut found = slot.load(Ordering::Relaxed);
            if found == 0 {
                match slot.compare_exchange(0, first_word, Ordering::AcqRel, Ordering::Acquire) {
                    Ok(_) => {
                        if K::WORDS == 2 {
                            words[at + 1].store(rest, Ordering::Release);
                        }
                        return Inserted::New;
                    }
                    Err(other) => found = other,
                }
            }
            if found == first_word && (K::WORDS == 1 || settled(&words[at + 1]) == rest) {
                return Inserted::Known;
            }
            at += K::WORDS;
        }
    }
}

/// The slot at which the search for a key begins.
#[inline]
fn home(first_word: u64, homes: usize) -> usize {
    ((u128::from(first_word) * homes as u128) >> 64) as usize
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
    fn threads_agree_on_who_was_first() {
        let table = VisitedSet::<[u64; 2]>::new(1 << 16, 16 << 20).unwrap();
        let count =
            || (0..30_000_u32).filter(|n| table.insert(u128::from(*n).mix()) == Inserted::New).count();
        let new: usize = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..2).map(|_| scope.spawn(count)).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).sum()
        });
        assert_eq!(new, 30_000);
    }
}
