//! Compares all slots of a cache line with a key at once.

use crate::bfs::word::Key;
use std::sync::atomic::AtomicU64;

/// The slots that share a line of the processor's cache.
#[derive(Debug)]
#[repr(C, align(64))]
pub(super) struct Line(pub(super) [AtomicU64; LINE]);

/// The number of words in a line.
pub(super) const LINE: usize = 8;

/// What a line has of a key. Each word of the line is read once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scan {
    /// Whether a slot has the key.
    pub(super) has_key: bool,
    /// Whether a slot has its first word. Another thread may be about to write the second one.
    pub(super) has_first_word: bool,
    /// The first word of the first empty slot, or [`LINE`] if there is none.
    pub(super) empty: usize,
}

impl Line {
    #[inline(always)]
    pub(super) fn scan<K: Key>(&self, key: K) -> Scan {
        let [first, second] = key.words();
        // Two bits for each word of the line.
        let [equal, zero] = self.equal_halves([[first, if K::WORDS == 1 { first } else { second }], [0, 0]]);
        let first_words = if K::WORDS == 1 { 0x5555 } else { 0x1111 };
        let (equal, zero) = (equal & equal >> 1, zero & zero >> 1);
        let has_rest = if K::WORDS == 1 { equal } else { equal >> 2 };
        Scan {
            has_key: equal & has_rest & first_words != 0,
            has_first_word: equal & first_words != 0,
            empty: (zero & first_words | 1 << (2 * LINE)).trailing_zeros() as usize / 2,
        }
    }

    /// For each of two patterns of two words, which halves of the line's words are equal to those of the repeated pattern: a bit for each.
    #[cfg(target_arch = "x86_64")]
    #[inline(always)]
    fn equal_halves(&self, patterns: [[u64; 2]; 2]) -> [u32; 2] {
        use std::arch::x86_64::{
            __m128i, _mm_cmpeq_epi32, _mm_movemask_epi8, _mm_packs_epi16, _mm_packs_epi32, _mm_set_epi64x,
        };
        let (a, b, c, d): (__m128i, __m128i, __m128i, __m128i);
        // SAFETY: every such processor has these instructions. The line is aligned, so they read each word as an atomic load does, which
        // the intrinsic for a load does not promise.
        unsafe {
            std::arch::asm!(
                "movdqa {a}, [{line}]",
                "movdqa {b}, [{line} + 16]",
                "movdqa {c}, [{line} + 32]",
                "movdqa {d}, [{line} + 48]",
                line = in(reg) self,
                a = out(xmm_reg) a,
                b = out(xmm_reg) b,
                c = out(xmm_reg) c,
                d = out(xmm_reg) d,
                options(nostack, readonly, preserves_flags),
            );
            patterns.map(|[low, high]| {
                let pattern = _mm_set_epi64x(high.cast_signed(), low.cast_signed());
                let [a, b, c, d] = [a, b, c, d].map(|words| _mm_cmpeq_epi32(words, pattern));
                _mm_movemask_epi8(_mm_packs_epi16(_mm_packs_epi32(a, b), _mm_packs_epi32(c, d)))
                    .cast_unsigned()
            })
        }
    }

    #[cfg(not(target_arch = "x86_64"))]
    #[inline(always)]
    fn equal_halves(&self, patterns: [[u64; 2]; 2]) -> [u32; 2] {
        self.equal_words(patterns)
    }

    /// The same on any processor, except that the halves of a word count only together.
    #[cfg(any(test, not(target_arch = "x86_64")))]
    #[inline(always)]
    fn equal_words(&self, patterns: [[u64; 2]; 2]) -> [u32; 2] {
        let words = self.0.each_ref().map(|word| word.load(std::sync::atomic::Ordering::Acquire));
        let bits = |pattern: [u64; 2], at: usize| (3 * u32::from(words[at] == pattern[at % 2])) << (2 * at);
        patterns.map(|pattern| (0..LINE).fold(0, |all, at| all | bits(pattern, at)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Words that often have equal halves.
    fn word() -> impl Strategy<Value = u64> {
        (0..3_u64, 0..2_u64).prop_map(|(high, low)| high << 62 | low)
    }

    fn by_slot<K: Key>(words: [u64; LINE], key: K) -> Scan {
        let slots = || words.chunks(K::WORDS);
        Scan {
            has_key: slots().any(|slot| *slot == key.words()[..K::WORDS]),
            has_first_word: slots().any(|slot| slot[0] == key.words()[0]),
            empty: slots().position(|slot| slot[0] == 0).map_or(LINE, |slot| slot * K::WORDS),
        }
    }

    proptest! {
        #[test]
        fn a_scan_finds_what_each_slot_has(words in prop::array::uniform8(word()), key in [word(), word()]) {
            let line = Line(words.map(AtomicU64::new));
            prop_assert_eq!(line.scan(key[0]), by_slot(words, key[0]));
            prop_assert_eq!(line.scan(key), by_slot(words, key));
            let whole = |halves: u32| halves & halves >> 1 & 0x5555;
            prop_assert_eq!(line.equal_halves([key, [0, 0]]).map(whole), line.equal_words([key, [0, 0]]).map(whole));
        }
    }
}
