#![expect(unsafe_code, reason = "atomic slots lie in memory that is reserved once and grows in place")]

mod line;
mod memory;
mod slots;
#[cfg(test)]
mod tests;

pub(crate) use slots::{Inserted, LOOKUP_BATCH, Slots};

use super::crew::Crew;
use crate::StopReason;
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use line::LINE;
use memory::Memory;
use slots::take_keys;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// The number of slots after the last home, so that probing never wraps around.
const TAIL: usize = 1 << 12;

/// Fewer lines are not worth a thread when keys are moved.
const MOVED_MIN: usize = 1 << 12;

/// So many lines are moved in a few hundredths of a second.
const MOVED_MAX: usize = 1 << 19;

/// A set of keys: open addressing, lock-free for any number of threads. A key is in the cache line of its home, or if that was full, in the
/// next one that was not. So most lookups wait for the memory once. A line fills from its first slot on.
///
/// The home of a key is proportional to it. So the table grows in place, in one pass over the
/// slots from the last to the first.
///
/// A slot is empty if it is 0.
#[derive(Debug)]
pub(crate) struct VisitedSet {
    memory: Memory,
    homes: usize,
    /// Whether 0 is one of the keys.
    has_zero: AtomicBool,
}

impl VisitedSet {
    /// An empty table of `homes` homes that may grow up to `bytes_max` bytes.
    ///
    /// # Errors
    /// There is not enough memory or address space.
    pub(crate) fn new(homes: usize, bytes_max: u64) -> io::Result<Self> {
        let bytes_min = (homes + TAIL) * 8;
        let bytes_max = usize::try_from(bytes_max).unwrap_or(usize::MAX).max(bytes_min);
        Self::in_memory(Memory::new(bytes_min, bytes_max)?, homes)
    }

    fn in_memory(memory: Memory, homes: usize) -> io::Result<Self> {
        let mut table = Self { memory, homes: 0, has_zero: AtomicBool::new(false) };
        table.extend_to(homes)?;
        Ok(table)
    }

    /// Adds empty homes, and leaves all keys in their slots. After an error, nothing has changed.
    fn extend_to(&mut self, homes: usize) -> io::Result<()> {
        self.memory.extend_to((homes + TAIL) / LINE)?;
        self.homes = homes;
        Ok(())
    }

    /// The number of homes.
    pub(crate) fn homes(&self) -> usize {
        self.homes
    }

    /// The number of keys at which the table should grow.
    pub(crate) fn capacity(&self) -> u64 {
        capacity_of(self.homes)
    }

    /// The size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        bytes_of(self.homes)
    }

    /// The peak size in bytes while the table grows to this number of homes.
    pub(crate) fn peak_bytes(&self, homes: usize) -> u64 {
        bytes_of(homes) + self.memory.copied_bytes()
    }

    /// The largest number of homes whose peak size is within `bytes` and within the table's own limit.
    fn homes_max(&self, bytes: u64) -> usize {
        let room = bytes.min(self.memory.bytes_max() as u64).saturating_sub(self.memory.copied_bytes());
        (room as usize / 8).saturating_sub(TAIL)
    }

    /// The next larger number of homes whose peak size is within `bytes`. `None` if the gain is not worth
    /// moving all keys.
    pub(crate) fn homes_within(&self, bytes: u64) -> Option<usize> {
        let next = next_homes(self.homes).min(self.homes_max(bytes));
        (next >= self.homes + self.homes / 8).then_some(next)
    }

    /// The number of homes with room for some keys, but enough more than now to be worth moving all.
    pub(crate) fn homes_for(&self, keys: u64) -> usize {
        usize::try_from(keys.saturating_add(keys / 2)).unwrap_or(usize::MAX).max(self.homes + self.homes / 4)
    }

    /// The number of homes that [`Self::reserve`] chooses. `None` if the table's limit is too small.
    pub(crate) fn homes_to_reserve(&self, keys: u64) -> Option<usize> {
        let mut homes = self.homes;
        while capacity_of(homes) <= keys {
            homes = next_homes(homes);
            if homes > self.homes_max(u64::MAX) {
                return None;
            }
        }
        Some(homes)
    }

    /// Writes all keys. `keys` is their number.
    pub(crate) fn save(&self, keys: u64, out: &mut WordWriter) -> io::Result<()> {
        let mut written = 0;
        for key in self.keys() {
            out.word(key)?;
            written += 1;
        }
        assert_eq!(written, keys, "every world that was met has a key");
        Ok(())
    }

    /// Makes room for keys in an empty table, which moves none. `None` if there is not enough memory.
    pub(crate) fn reserve(&mut self, keys: u64) -> Option<()> {
        let homes = self.homes_to_reserve(keys)?;
        self.extend_to(homes).ok()
    }

    /// Reads `keys` keys into an empty table.
    pub(crate) fn load(&mut self, keys: u64, from: &mut WordReader) -> Result<(), CheckpointError> {
        self.reserve(keys).ok_or(CheckpointError::Memory(keys))?;
        for _ in 0..keys {
            if self.insert(from.word()?) != Inserted::New {
                return Err(CheckpointError::Damaged);
            }
        }
        Ok(())
    }

    /// The slots, for many operations in a row.
    #[inline]
    pub(crate) fn slots(&self) -> Slots<'_> {
        let lines = self.memory.lines((self.homes + TAIL) / LINE);
        // SAFETY: a line is nothing but so many words.
        let words =
            unsafe { std::slice::from_raw_parts(lines.as_ptr().cast::<AtomicU64>(), lines.len() * LINE) };
        Slots { table: self, lines, words, homes: self.homes }
    }

    /// Adds a key.
    #[inline]
    pub(crate) fn insert(&self, key: u64) -> Inserted {
        self.slots().insert(key)
    }

    /// All keys, in no particular order.
    pub(crate) fn keys(&self) -> impl Iterator<Item = u64> {
        let slots = self.slots().words.iter().map(|slot| slot.load(Ordering::Relaxed));
        slots.filter(|key| *key != 0).chain(self.has_zero.load(Ordering::Relaxed).then_some(0))
    }

    /// Removes all keys and passes them on in ascending order. The keys of a cluster, a run of lines of which only the last
    /// has room, have their homes in it, and homes are in the order of keys.
    pub(crate) fn drain_in_order<E>(&mut self, mut take: impl FnMut(u64) -> Result<(), E>) -> Result<(), E> {
        if std::mem::take(self.has_zero.get_mut()) {
            take(0)?;
        }
        let (mut cluster, mut keys) = (Vec::new(), [0; LINE]);
        for line in self.slots().lines {
            let taken = take_keys(&line.0, &mut keys);
            cluster.extend_from_slice(taken);
            if taken.len() == LINE {
                continue;
            }
            cluster.sort_unstable();
            cluster.drain(..).try_for_each(&mut take)?;
        }
        cluster.sort_unstable();
        cluster.into_iter().try_for_each(take)
    }

    /// Replaces each key by another one. That takes up to as much memory again. `false` if there is no room, and keys are lost.
    pub(crate) fn replace_keys(&mut self, replace: impl Fn(u64) -> u64 + Sync, crew: &mut Crew) -> bool {
        let zero = std::mem::take(self.has_zero.get_mut()).then_some(0);
        let (slots, has_room) = (self.slots(), AtomicBool::new(true));
        let mut parts = vec![Vec::from_iter(zero)];
        parts.resize(crew.threads_for(slots.lines.len(), MOVED_MIN), Vec::new());
        let (words, room) =
            (slots.lines.len().div_ceil(parts.len()) * LINE, self.capacity() as usize / parts.len());
        crew.for_each(slots.words.chunks(words).zip(&mut parts), |(words, keys)| {
            let mut buffer = [0; 32 * LINE];
            keys.reserve(room);
            words
                .chunks(buffer.len())
                .for_each(|words| keys.extend_from_slice(take_keys(words, &mut buffer)));
        });
        crew.for_each(parts, |keys| {
            has_room.fetch_and(slots.insert_new(keys.into_iter().map(&replace)), Ordering::Relaxed);
        });
        has_room.into_inner()
    }

    /// Grows the table in place: moves its keys, in portions from the last line to the first. The keys of a portion have their new homes after
    /// it, so several threads can move them, each into lines of its own. The few that do not belong there wait until all others are moved.
    ///
    /// # Errors
    /// Those of `poll`, which is called between portions. The table must not be used any more then.
    /// [`StopReason::Memory`] if the system refuses the memory, which leaves the table as it was.
    pub(crate) fn grow(
        &mut self,
        homes: usize,
        crew: &mut Crew,
        poll: &mut dyn FnMut() -> Result<(), StopReason>,
    ) -> Result<(), StopReason> {
        assert!(homes >= self.homes, "a table does not shrink");
        let mut end = self.slots().lines.len();
        let before = self.homes;
        self.extend_to(homes).map_err(|_| StopReason::Memory)?;

        let (slots, mut waiting) = (self.slots(), Vec::new());
        let scaled =
            |line: usize, by: usize, over: usize| (line as u128 * by as u128 / over as u128) as usize;
        while end > 0 {
            let start = scaled(end, before, homes).min(end - 1).max(end.saturating_sub(MOVED_MAX));
            if end - start >= MOVED_MIN {
                poll()?;
            }
            let parts = crew.threads_for(end - start, MOVED_MIN);
            let border = |part: usize| start + (end - start) * part / parts;
            let target = |part: usize| scaled(border(part), homes, before).clamp(end, slots.lines.len());
            let mut left = vec![Vec::new(); parts];
            crew.for_each(left.iter_mut().enumerate(), |(part, left)| {
                *left = slots.move_keys(border(part)..border(part + 1), target(part)..target(part + 1));
            });
            waiting.extend(left.into_iter().flatten());
            end = start;
        }
        assert!(slots.insert_new(waiting.into_iter()), "keys are distinct and there is room");
        Ok(())
    }
}

/// The size in bytes of a table with this number of homes.
fn bytes_of(homes: usize) -> u64 {
    (homes + TAIL) as u64 * 8
}

/// The number of keys at which a table with this number of homes should grow.
fn capacity_of(homes: usize) -> u64 {
    (homes as u64 / 16) * 12
}

/// The next larger number of homes. A small table grows in large steps, because each moves all keys, and a
/// large one in small steps to save memory.
fn next_homes(homes: usize) -> usize {
    match bytes_of(homes) >> 20 {
        0..2 => homes * 4,
        2..96 => homes * 2,
        96.. => homes + homes / 2,
    }
}
