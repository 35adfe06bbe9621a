use crate::hash::splitmix64;
use std::io;

#[cfg(not(target_family = "wasm"))]
type Bytes = memmap2::MmapMut;
#[cfg(target_family = "wasm")]
type Bytes = Vec<u8>;

/// Pages without set bits take no memory.
#[cfg(not(target_family = "wasm"))]
fn zeroed(len: usize) -> io::Result<Bytes> {
    memmap2::MmapOptions::new().len(len).no_reserve_swap().map_anon()
}

/// WebAssembly has no mappings, so the whole array is allocated. It is a small part of the memory limit, and
/// it could not grow later, because it does not keep the hashes.
#[cfg(target_family = "wasm")]
fn zeroed(len: usize) -> io::Result<Bytes> {
    let mut bytes = Vec::new();
    bytes.try_reserve_exact(len)?;
    bytes.resize(len, 0);
    Ok(bytes)
}

/// A set of hashes as an array of bits (a Bloom filter). It may report a hash as present that is not, but
/// never the other way round.
pub(super) struct BitTable {
    bytes: Bytes,
    /// Shifts a 64-bit number to a position in the array.
    shift: u32,
    set: u64,
}

impl BitTable {
    /// The number of bits that each hash sets.
    pub(super) const EACH: u32 = 3;

    /// An empty set of `bits` bits: a power of two, at least 8.
    ///
    /// # Errors
    /// There is not enough memory or address space.
    pub(super) fn new(bits: u64) -> io::Result<Self> {
        let bytes = zeroed(usize::try_from(bits / 8).unwrap_or(usize::MAX))?;
        Ok(Self { bytes, shift: u64::BITS - bits.ilog2(), set: 0 })
    }

    /// Adds a hash. Returns whether it was new for certain.
    ///
    /// The positions are those of double hashing (Dillinger, Manolios, "Bloom filters in probabilistic
    /// verification", 2004).
    #[inline]
    pub(super) fn insert(&mut self, hash: u64) -> bool {
        let step = splitmix64(hash) | 1;
        let mut at = hash;
        let before = self.set;
        for _ in 0..Self::EACH {
            let position = at >> self.shift;
            let (byte, bit) = (&mut self.bytes[(position / 8) as usize], 1 << (position % 8));
            self.set += u64::from(*byte & bit == 0);
            *byte |= bit;
            at = at.wrapping_add(step);
        }
        self.set > before
    }

    /// The number of set bits.
    pub(super) fn set(&self) -> u64 {
        self.set
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inserted_hashes_are_found_and_others_mostly_are_not() {
        let mut bits = BitTable::new(1 << 16).expect("there is room");
        let new = (0..1000).filter(|hash| bits.insert(splitmix64(*hash))).count();
        assert!(new >= 999, "{new}");
        assert!((0..1000).all(|hash| !bits.insert(splitmix64(hash))));
        assert!((2_900..=3_000).contains(&bits.set()), "{}", bits.set());
    }

    #[test]
    fn a_full_table_reports_everything_as_present() {
        let mut bits = BitTable::new(64).expect("there is room");
        let new = (0..10_000).filter(|hash| bits.insert(splitmix64(*hash))).count();
        assert!(new <= 64 && bits.set() == 64, "{new}, {}", bits.set());
    }
}
