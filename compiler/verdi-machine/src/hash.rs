//! Hashes that are the same on every machine, in every run of the program.

use xxhash_rust::xxh3::xxh3_64;

/// The finalizer of SplitMix64 (Steele, Lea, Flood, "Fast Splittable Pseudorandom Number Generators", 2014), a bijection.
///
/// It spreads one word. To combine several, use [`hash_words`]: small numbers that are merged by `^` or `+` first cancel out.
#[inline]
pub fn splitmix64(word: u64) -> u64 {
    let word = word.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

/// The XXH3 hash of some words.
#[inline]
pub fn hash_words<const N: usize>(words: [u64; N]) -> u64 {
    xxh3_64(words.map(u64::to_le_bytes).as_flattened())
}

/// A value written as words, to be hashed as a whole. Different values must be written differently: with their constructors, and with
/// the length of everything whose length varies.
#[derive(Debug, Default)]
pub struct Encoding(Vec<[u8; 8]>);

impl Encoding {
    /// Appends words.
    #[inline]
    pub fn push(&mut self, words: &[u64]) {
        self.0.extend(words.iter().map(|word| word.to_le_bytes()));
    }

    /// The position of the next word.
    #[inline]
    pub fn position(&self) -> u64 {
        self.0.len() as u64
    }

    /// The XXH3 hash of all words.
    pub fn hash(&self) -> u64 {
        xxh3_64(self.0.as_flattened())
    }
}
