//! The steps that a source has in a state, and a hash table of them.

use crate::bfs::prefetch::prefetch;
use std::hint::select_unpredictable;

/// All that the steps of a source depend on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(Rust, packed(4))]
pub(crate) struct ListKey {
    /// The id of the [`Source`](super::Source) in the high half, and the state in the low one.
    word: u64,
    /// Those of its counters that are 0, a bit for each.
    pub(super) exhausted: u32,
}

impl ListKey {
    const NONE: Self = Self { word: u64::MAX, exhausted: 0 };

    #[inline(always)]
    pub(super) fn new(source: u32, state: u32, exhausted: u32) -> Self {
        Self { word: u64::from(source) << 32 | u64::from(state), exhausted }
    }

    pub(super) fn source_and_state(self) -> (u32, u32) {
        ((self.word >> 32) as u32, self.word as u32)
    }
}

/// Some steps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(Rust, packed(4))]
pub(crate) struct StepList {
    /// Where those that have to be taken begin in [`StepTable::listed`](super::StepTable::listed), and their number.
    pub(crate) first: u32,
    pub(crate) len: u32,
    /// The number of self-loops and simple steps.
    pub(crate) transitions: u32,
    /// The bounds that hold back further ones, a bit for each.
    pub(crate) held_back: u64,
}

/// A step of a list.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ListedStep {
    /// See [`Delta::fingerprint`](super::Delta::fingerprint).
    pub(crate) fingerprint: u64,
    /// The position of its delta.
    pub(crate) delta: u32,
    /// Whether it is enabled in every world with this list, and makes the same changes there, apart from those of its releases.
    pub(crate) is_simple: bool,
    pub(crate) has_releases: bool,
    /// See [`Delta::makes_numbers`](super::Delta::makes_numbers).
    pub(crate) makes_numbers: bool,
}

/// Two slots, which fill a line of the processor's cache. The first one is used first.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
struct Line([(ListKey, StepList); 2]);

/// A hash table of lists: open addressing with linear probing, at most half full.
#[derive(Debug)]
pub(crate) struct StepLists {
    /// Their number is a power of two.
    lines: Vec<Line>,
    count: usize,
}

impl Default for StepLists {
    fn default() -> Self {
        Self::with_lines(32)
    }
}

impl StepLists {
    fn with_lines(lines: usize) -> Self {
        Self { lines: vec![Line([(ListKey::NONE, StepList::default()); 2]); lines], count: 0 }
    }

    /// The table, for many operations in a row.
    #[inline(always)]
    pub(crate) fn view(&self) -> ListsView<'_> {
        ListsView { lines: &self.lines, shift: u64::BITS - self.lines.len().trailing_zeros() }
    }

    pub(crate) fn get(&self, key: ListKey) -> Option<&StepList> {
        self.view().get(key)
    }

    /// The number of lists.
    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// Whether it is too large for the cache of a core.
    #[inline]
    pub(crate) fn is_large(&self) -> bool {
        self.count > 1 << 14
    }

    /// Adds the list of a new key.
    pub(super) fn insert(&mut self, key: ListKey, list: StepList) {
        if self.count == self.lines.len() {
            let before = std::mem::replace(self, Self::with_lines(2 * self.count));
            let slots = before.lines.iter().flat_map(|line| &line.0);
            slots.filter(|(key, _)| *key != ListKey::NONE).for_each(|(key, list)| self.put(*key, *list));
        }
        self.put(key, list);
    }

    /// Writes a list into a table that has room.
    #[inline]
    fn put(&mut self, key: ListKey, list: StepList) {
        let mut at = self.view().home(key);
        while self.lines[at].0[1].0 != ListKey::NONE {
            at = (at + 1) & (self.lines.len() - 1);
        }
        let Line(slots) = &mut self.lines[at];
        slots[usize::from(slots[0].0 != ListKey::NONE)] = (key, list);
        self.count += 1;
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.lines.as_slice())
    }
}

/// The lines of a table. A loop keeps them in registers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ListsView<'a> {
    lines: &'a [Line],
    /// The bits of a hash that are not needed for the number of a line.
    shift: u32,
}

impl<'a> ListsView<'a> {
    #[inline(always)]
    pub(crate) fn get(self, key: ListKey) -> Option<&'a StepList> {
        let mut at = self.home(key);
        loop {
            let Line([first, second]) = self.lines.get(at)?;
            let (known, list) = select_unpredictable(first.0.word == key.word, first, second);
            if *known == key {
                return Some(list);
            }
            std::hint::cold_path();
            match second {
                (known, list) if *known == key => return Some(list),
                (ListKey::NONE, _) => return None,
                _ => at = (at + 1) & (self.lines.len() - 1),
            }
        }
    }

    #[inline(always)]
    pub(crate) fn prefetch(self, key: ListKey) {
        prefetch(self.lines.as_ptr().wrapping_add(self.home(key)));
    }

    /// The line at which the search for a key begins.
    #[inline(always)]
    fn home(self, ListKey { word, exhausted }: ListKey) -> usize {
        ((word ^ u64::from(exhausted).wrapping_mul(0x2545_f491)).wrapping_mul(0x9e37_79b9_7f4a_7c15)
            >> self.shift) as usize
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inserted_lists_are_found() {
        let key = |n: u32| ListKey::new(n % 70, n / 210, n / 70 % 3);
        let list = |n: u32| StepList { first: n, len: n % 5, transitions: n % 7, held_back: n.into() };
        let mut lists = StepLists::default();
        for n in 0..5000 {
            assert_eq!(lists.get(key(n)), None);
            lists.insert(key(n), list(n));
        }
        assert!((0..5000).all(|n| lists.get(key(n)) == Some(&list(n))));
        assert_eq!(size_of::<Line>(), 64);
    }
}
