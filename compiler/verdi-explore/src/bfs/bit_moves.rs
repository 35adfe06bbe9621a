use crate::bfs::word::{mix, unmix};

/// How many bits move together.
const DIGIT: u32 = 6;

/// How words move into another layout: for each digit of a word and each of its values, the bits that it becomes.
#[derive(Clone, Debug)]
pub(crate) struct BitMoves(Vec<[u64; 1 << DIGIT]>);

impl BitMoves {
    /// `moves` are the old and the new position of each bit that is in use.
    pub(super) fn new(moves: impl Iterator<Item = (u32, u32)>) -> Self {
        let mut digits = Vec::new();
        for (from, to) in moves {
            digits.resize(digits.len().max((from / DIGIT) as usize + 1), [0; 1 << DIGIT]);
            digits[(from / DIGIT) as usize][1 << (from % DIGIT)] = 1 << to;
        }
        for digit in &mut digits {
            for value in 1..digit.len() {
                let higher = value & (value - 1);
                digit[value] = digit[higher] | digit[value ^ higher];
            }
        }
        Self(digits)
    }

    /// Moves a word into the other layout.
    #[inline]
    pub(crate) fn apply(&self, word: u64) -> u64 {
        let add = |(moved, rest): (u64, u64), digit: &[u64; 1 << DIGIT]| {
            (moved | digit[rest as usize % digit.len()], rest >> DIGIT)
        };
        self.0.iter().fold((0, word), add).0
    }

    /// Moves the word behind a key of the visited set, and returns its new key.
    #[inline]
    pub(crate) fn apply_to_key(&self, key: u64) -> u64 {
        mix(self.apply(unmix(key)))
    }
}
