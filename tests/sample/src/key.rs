//! Hashes of the items of a sample. They are the same on every machine, and with every version of Rust.

use std::path::{Path, PathBuf};

/// What decides the shard of an item.
pub trait Key {
    /// A hash in which every bit depends on the whole key.
    fn stable_hash(&self) -> u64;
}

/// The output function of SplitMix64.
impl Key for u64 {
    fn stable_hash(&self) -> u64 {
        let mut hash = self.wrapping_add(0x9e37_79b9_7f4a_7c15);
        hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        hash ^ (hash >> 31)
    }
}

impl Key for usize {
    fn stable_hash(&self) -> u64 {
        (*self as u64).stable_hash()
    }
}

impl Key for str {
    fn stable_hash(&self) -> u64 {
        self.bytes().fold(0, |hash, byte| (hash ^ u64::from(byte)).stable_hash())
    }
}

impl Key for String {
    fn stable_hash(&self) -> u64 {
        self.as_str().stable_hash()
    }
}

/// Only the name of a file counts, so the file stays in its shard wherever the repository is.
impl Key for Path {
    fn stable_hash(&self) -> u64 {
        self.file_name().unwrap_or_default().to_string_lossy().stable_hash()
    }
}

impl Key for PathBuf {
    fn stable_hash(&self) -> u64 {
        self.as_path().stable_hash()
    }
}

impl<T: Key + ?Sized> Key for &T {
    fn stable_hash(&self) -> u64 {
        T::stable_hash(self)
    }
}

/// The key of a row of a table is its first column.
macro_rules! keyed_by_first {
    ($($rest:ident),+) => {
        impl<A: Key, $($rest),+> Key for (A, $($rest),+) {
            fn stable_hash(&self) -> u64 {
                self.0.stable_hash()
            }
        }
    };
}

keyed_by_first!(B);
keyed_by_first!(B, C);
keyed_by_first!(B, C, D);
