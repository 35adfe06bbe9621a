//! The random numbers of a run. They depend on the seed and the number of the run alone.
//!
//! Schedulers compare hashes of candidates mixed with these numbers, so what is drawn never depends on the order in
//! which candidates are listed, nor on their ids.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

/// The random numbers of a run.
///
/// The same seed and run draw the same on every machine: the generator is ChaCha with eight rounds, the seed
/// is its key (little-endian, padded with zeros) and the run its stream.
#[derive(Clone, Debug)]
pub(super) struct RunRng(ChaCha8Rng);

impl RunRng {
    pub(super) fn new(seed: u64, run: u64) -> Self {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        let mut rng = ChaCha8Rng::from_seed(key);
        rng.set_stream(run);
        Self(rng)
    }

    /// Any number.
    pub(super) fn roll(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// One of some items, of which there is at least one.
    pub(super) fn pick<'i, T>(&mut self, items: &'i [T]) -> &'i T {
        &items[self.below(items.len())]
    }

    /// A number below `n`, which is not 0, each with the same probability: numbers above the greatest multiple
    /// of `n` are drawn again.
    pub(super) fn below(&mut self, n: usize) -> usize {
        let n = n as u64;
        let zone = u64::MAX - u64::MAX % n;
        loop {
            let drawn = self.0.next_u64();
            if drawn < zone {
                return (drawn % n) as usize;
            }
        }
    }
}
