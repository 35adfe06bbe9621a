//! Operations on the 64 bits of a packed world or a key.

/// A word whose lowest `bits` bits are set.
#[inline(always)]
pub(crate) fn low_bits(bits: u32) -> u64 {
    if bits == 0 { 0 } else { u64::MAX >> (u64::BITS - bits) }
}

/// Each set bit as a word, the lowest first.
#[inline(always)]
pub(crate) fn each_bit(mut word: u64) -> impl Iterator<Item = u64> {
    std::iter::from_fn(move || {
        let rest = (word != 0).then(|| word & (word - 1))?;
        Some(std::mem::replace(&mut word, rest) ^ rest)
    })
}

/// Odd multipliers with well-spread bits (from the fractional part of the golden ratio and of √2).
pub(crate) const SPREAD: [u64; 2] = [0x9e37_79b9_7f4a_7c15, 0x6a09_e667_f3bc_c909];

/// The inverse modulo `2^64`, by Newton's iteration.
const fn inverse(odd: u64) -> u64 {
    let mut found = odd;
    let mut round = 0;
    while round < 6 {
        found = found.wrapping_mul(2_u64.wrapping_sub(odd.wrapping_mul(found)));
        round += 1;
    }
    found
}

/// Mixes the bits of a word, so that keys spread over a table. A bijection.
#[inline(always)]
pub(crate) fn mix(word: u64) -> u64 {
    let word = word.wrapping_mul(SPREAD[0]);
    let word = (word ^ (word >> 32)).wrapping_mul(SPREAD[1]);
    word ^ (word >> 32)
}

/// The inverse of [`mix`].
#[inline(always)]
pub(crate) fn unmix(word: u64) -> u64 {
    const BACK: [u64; 2] = [inverse(SPREAD[0]), inverse(SPREAD[1])];
    let word = (word ^ (word >> 32)).wrapping_mul(BACK[1]);
    (word ^ (word >> 32)).wrapping_mul(BACK[0])
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn mixing_can_be_undone(word: u64) {
            prop_assert_eq!(unmix(mix(word)), word);
        }
    }

    #[test]
    fn masks_have_their_bits() {
        assert_eq!([0, 3, 64].map(low_bits), [0, 7, u64::MAX]);
    }
}
