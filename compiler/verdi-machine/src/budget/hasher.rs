//! Hashing that keeps to the budget which the thread spends.

use super::Budget;
use rustc_hash::FxHasher;
use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};

/// The limits are read after so many parts of one key, which take some hundredths of a second.
const PARTS_PER_READING: usize = 1 << 24;

/// A hash map that abandons the work rather than hash a huge key beyond the limits.
pub(crate) type BudgetedMap<K, V> = HashMap<K, V, BuildHasherDefault<BudgetedHasher>>;

/// Counts the parts of a key by the lengths of its collections, so that an element costs nothing more.
#[derive(Default)]
pub(crate) struct BudgetedHasher {
    hasher: FxHasher,
    /// The parts since the last reading.
    parts: usize,
}

impl BudgetedHasher {
    #[inline]
    fn count(&mut self, parts: usize) {
        self.parts = self.parts.saturating_add(parts);
        if self.parts >= PARTS_PER_READING {
            self.read_limits();
        }
    }

    #[cold]
    fn read_limits(&mut self) {
        self.parts = 0;
        Budget::abandon_if_overdue();
    }
}

impl Hasher for BudgetedHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.count(bytes.len());
        self.hasher.write(bytes);
    }

    /// A slice begins with its length.
    #[inline]
    fn write_usize(&mut self, length: usize) {
        self.count(length);
        self.hasher.write_usize(length);
    }

    /// The variant of an enum, which is no length.
    #[inline]
    fn write_isize(&mut self, variant: isize) {
        self.hasher.write_isize(variant);
    }

    #[inline]
    fn write_u8(&mut self, number: u8) {
        self.hasher.write_u8(number);
    }

    #[inline]
    fn write_u32(&mut self, number: u32) {
        self.hasher.write_u32(number);
    }

    #[inline]
    fn write_u64(&mut self, number: u64) {
        self.hasher.write_u64(number);
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.hasher.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Exhausted;
    use std::sync::Arc;
    use verdi_values::Value;

    /// Inserts a value of lists that share their two elements, after the user has interrupted.
    fn insert_doubled(depth: usize) -> Result<usize, Exhausted> {
        let value = (0..depth).fold(Value::Int(0), |half, _| Value::list(vec![half.clone(), half]));
        let interrupted = Budget { interrupt: Arc::new(true.into()), ..Budget::default() };
        interrupted.spend(|| BudgetedMap::from_iter([(value, 0)]).len())
    }

    #[test]
    fn only_a_huge_key_abandons_the_work() {
        assert_eq!(insert_doubled(10), Ok(1));
        assert_eq!(insert_doubled(60), Err(Exhausted::Interrupted));
    }
}
