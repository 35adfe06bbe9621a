//! Compares all slots of a cache line with a key at once.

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
    /// The first empty slot, or [`LINE`] if there is none.
    pub(super) empty: usize,
}

impl Line {
    #[cfg(target_arch = "x86_64")]
    #[inline(always)]
    pub(super) fn scan(&self, key: u64) -> Scan {
        let [equal, zero] = self.equal_halves([key, 0]).map(|halves| halves & halves >> 1 & 0x5555);
        Scan { has_key: equal != 0, empty: (zero | 1 << (2 * LINE)).trailing_zeros() as usize / 2 }
    }

    #[cfg(not(target_arch = "x86_64"))]
    #[inline(always)]
    pub(super) fn scan(&self, key: u64) -> Scan {
        self.scan_by_slot(key)
    }

    /// For each of two patterns, which halves of the line's words are equal to those of the pattern: a bit for each.
    #[cfg(target_arch = "x86_64")]
    #[inline(always)]
    fn equal_halves(&self, patterns: [u64; 2]) -> [u32; 2] {
        use std::arch::x86_64::{
            __m128i, _mm_cmpeq_epi32, _mm_movemask_epi8, _mm_packs_epi16, _mm_packs_epi32, _mm_set1_epi64x,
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
            patterns.map(|pattern| {
                let pattern = _mm_set1_epi64x(pattern.cast_signed());
                let [a, b, c, d] = [a, b, c, d].map(|words| _mm_cmpeq_epi32(words, pattern));
                _mm_movemask_epi8(_mm_packs_epi16(_mm_packs_epi32(a, b), _mm_packs_epi32(c, d)))
                    .cast_unsigned()
            })
        }
    }

    /// [`Self::scan`] on any processor.
    #[cfg(any(test, not(target_arch = "x86_64")))]
    #[inline(always)]
    fn scan_by_slot(&self, key: u64) -> Scan {
        let words = self.0.each_ref().map(|word| word.load(std::sync::atomic::Ordering::Acquire));
        let empty = (0..LINE).fold(1_u32 << LINE, |all, at| all | u32::from(words[at] == 0) << at);
        Scan { has_key: words.contains(&key), empty: empty.trailing_zeros() as usize }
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

    proptest! {
        #[test]
        fn a_scan_finds_what_each_slot_has(words in prop::array::uniform8(word()), key in word()) {
            let line = Line(words.map(AtomicU64::new));
            prop_assert_eq!(line.scan(key), line.scan_by_slot(key));
        }
    }
}
