use hashbrown::HashTable;
use rustc_hash::FxBuildHasher;
use std::hash::BuildHasher;

/// All are forgotten when they have so many words.
const WORDS_MAX: usize = 1 << 22;

/// If most of them were used only once, none get a number for so many times as long.
const PAUSE: usize = 16;

/// Numbers sequences of ids, as long as they recur.
#[derive(Debug, Default)]
pub(super) struct Sequences {
    /// Each is its length and its ids. Its number is its position. The last one may not have a number yet.
    words: Vec<u32>,
    numbers: HashTable<u32>,
    hits: usize,
    /// How many more get no number.
    paused: usize,
}

impl Sequences {
    /// The number of the sequence that `write` appends, if it has one. Call [`Self::make_room`] first.
    #[inline]
    pub(super) fn number(&mut self, write: impl FnOnce(&mut Vec<u32>)) -> Option<u32> {
        if self.paused > 0 {
            self.paused -= 1;
            return None;
        }
        let Self { words, numbers, .. } = self;
        let start = words.len();
        words.push(0);
        write(words);
        words[start] = (words.len() - start) as u32;
        let ids = |number: &u32| &words[*number as usize..][..words[*number as usize] as usize];
        let hash = FxBuildHasher.hash_one(&words[start..]);
        if let Some(&known) = numbers.find(hash, |known| ids(known) == &words[start..]) {
            words.truncate(start);
            self.hits += 1;
            return Some(known);
        }
        numbers.insert_unique(hash, start as u32, |number| FxBuildHasher.hash_one(ids(number)));
        Some(start as u32)
    }

    /// Forgets all numbers if there are too many. Returns whether it did.
    #[inline]
    pub(super) fn make_room(&mut self) -> bool {
        let is_full = self.words.len() >= WORDS_MAX;
        if is_full {
            let count = self.numbers.len();
            *self = Self { paused: if self.hits < count { PAUSE * count } else { 0 }, ..Self::default() };
        }
        is_full
    }

    pub(super) fn bytes(&self) -> usize {
        4 * self.words.capacity() + 5 * self.numbers.capacity()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_equal_sequences_share_a_number() {
        let mut sequences = Sequences::default();
        let all: [&[u32]; 5] = [&[], &[0], &[0, 0], &[1], &[2, 0]];
        let mut numbers = || all.map(|ids| sequences.number(|words| words.extend(ids)).unwrap());
        let first = numbers();
        assert!(first.is_sorted_by(|one, next| one < next), "{first:?}");
        assert_eq!(numbers(), first);
    }

    #[test]
    fn sequences_that_never_recur_get_no_numbers_for_a_while() {
        let mut sequences = Sequences::default();
        let mut numbered = 0;
        for id in 0..1 << 16 {
            sequences.make_room();
            numbered += usize::from(sequences.number(|words| words.extend([id; 1023])).is_some());
        }
        assert_eq!(numbered, WORDS_MAX / 1024);
    }
}
