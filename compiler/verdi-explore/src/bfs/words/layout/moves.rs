use crate::bfs::word::Word;

/// How many bits move together.
const DIGIT: u32 = 6;

/// How words move into another layout: for each digit of a word and each of its values, the bits that it becomes.
#[derive(Clone, Debug)]
pub(crate) struct BitMoves<W>(Vec<[W; 1 << DIGIT]>);

impl<W: Word> BitMoves<W> {
    /// `moves` are the old and the new position of each bit that is in use.
    pub(super) fn new(moves: impl Iterator<Item = (u32, u32)>) -> Self {
        let mut digits = Vec::new();
        for (from, to) in moves {
            digits.resize(digits.len().max((from / DIGIT) as usize + 1), [W::ZERO; 1 << DIGIT]);
            digits[(from / DIGIT) as usize][1 << (from % DIGIT)] = W::bit(to);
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
    pub(crate) fn apply(&self, word: W) -> W {
        let add = |(moved, rest): (W, W), digit: &[W; 1 << DIGIT]| {
            (moved | digit[rest.low_u32() as usize % digit.len()], rest >> DIGIT)
        };
        self.0.iter().fold((W::ZERO, word), add).0
    }
}
