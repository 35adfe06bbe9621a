//! Shards: the part of many programs or seeds that one run of the tests takes.
//!
//! A hash decides the shard of an item. So no pattern in names or seeds is missing from a shard, and a new
//! program moves no other. All shards together cover everything.

mod key;

use std::sync::LazyLock;
use std::{env, fs};

pub use key::Key;

/// The number of shards. CI takes the first one, and `tests/long` takes each.
pub const SHARDS: u64 = 8;

/// The variable that selects a shard: `k/n` is the k-th of n, and `1/1` is everything.
pub const SHARD_VARIABLE: &str = "VERDI_SHARD";

/// The variable that selects a round of a soak run. Each round has seeds of its own.
pub const ROUND_VARIABLE: &str = "VERDI_ROUND";

/// The variable that names a file for a test to create if it takes a shard. The runner thereby learns which
/// tests to repeat for the other shards.
pub const MARKER_VARIABLE: &str = "VERDI_SHARD_MARKER";

const SEEDS_PER_ROUND: u64 = 1_000_000;

static SELECTED: LazyLock<Shard> = LazyLock::new(|| {
    if let Some(marker) = env::var_os(MARKER_VARIABLE) {
        fs::write(marker, "").unwrap_or_else(|error| panic!("{MARKER_VARIABLE}: {error}"));
    }

    let Ok(text) = env::var(SHARD_VARIABLE) else { return Shard { index: 0, count: SHARDS } };
    Shard::parse(&text).unwrap_or_else(|| {
        panic!("{SHARD_VARIABLE} is `{text}`: write `k/n` with 1 <= k <= n, such as `2/{SHARDS}`")
    })
});

static ROUND: LazyLock<u32> = LazyLock::new(|| {
    let Ok(text) = env::var(ROUND_VARIABLE) else { return 0 };
    text.parse().unwrap_or_else(|_| panic!("{ROUND_VARIABLE} is `{text}`: write a number"))
});

#[derive(Clone, Copy, Debug, PartialEq)]
struct Shard {
    index: u64,
    count: u64,
}

impl Shard {
    fn parse(text: &str) -> Option<Self> {
        let (number, count) = text.split_once('/')?;
        let index = number.parse::<u64>().ok()?.checked_sub(1)?;
        let count = count.parse().ok()?;
        (index < count).then_some(Self { index, count })
    }

    fn select<T>(self, items: impl IntoIterator<Item = T>, hash: impl Fn(&T) -> u64) -> Vec<T> {
        let (own, others): (Vec<T>, Vec<T>) =
            items.into_iter().partition(|item| hash(item) % self.count == self.index);
        if !own.is_empty() {
            return own;
        }

        let borrowed = others.into_iter().min_by_key(|item| (hash(item) ^ self.index).stable_hash());
        vec![borrowed.unwrap_or_else(|| panic!("there is nothing to take a shard of"))]
    }

    /// Each block of consecutive seeds is dealt out to the shards, so all shards have about the same size.
    fn seeds(self, count: u64) -> Vec<u64> {
        self.select(0..count, |seed| seed + (seed / self.count).stable_hash() % self.count)
    }
}

/// The items of this shard. A shard that would be empty borrows one item of another.
///
/// # Panics
/// If there are no items.
pub fn shard<T: Key>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    SELECTED.select(items, T::stable_hash)
}

/// Like [`shard`], for items that are not their own key.
pub fn shard_by<T, K: Key>(items: impl IntoIterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<T> {
    SELECTED.select(items, |item| key(item).stable_hash())
}

/// The seeds of this shard, of `count` in all shards. They are below `count`, except in a soak run.
pub fn seeds(count: u64) -> Vec<u64> {
    let first = u64::from(*ROUND) * SEEDS_PER_ROUND;
    SELECTED.seeds(count).into_iter().map(|seed| first + seed).collect()
}

/// Whether this is a round of a soak run, which has no budget.
pub fn is_soak() -> bool {
    *ROUND > 0
}

/// Requires that a sample has reached a case at least `floor` times. Without the case, a test would pass and
/// show nothing. The seeds of a soak run are new, so they may miss a case.
///
/// # Panics
/// If the count is too low, or if the floor is 0.
#[track_caller]
pub fn assert_reached(what: &str, count: usize, floor: usize) {
    assert!(floor > 0, "{what}: a floor of 0 cannot fail; give every shard a program that reaches the case");
    assert!(count >= floor || is_soak(), "{what}: {count} in this shard, but at least {floor} are required");
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    fn shards() -> impl Iterator<Item = Shard> {
        (0..SHARDS).map(|index| Shard { index, count: SHARDS })
    }

    #[test]
    fn every_seed_is_in_one_shard() {
        let mut all: Vec<u64> = shards().flat_map(|shard| shard.seeds(101)).collect();
        all.sort_unstable();
        assert_eq!(all, Vec::from_iter(0..101));
    }

    #[test]
    fn the_seeds_of_a_shard_have_every_remainder() {
        for shard in shards() {
            for divisor in 2..=8 {
                let remainders: BTreeSet<u64> = shard.seeds(800).iter().map(|seed| seed % divisor).collect();
                assert_eq!(remainders, (0..divisor).collect(), "{shard:?}");
            }
        }
    }

    #[test]
    fn a_new_item_moves_no_other() {
        let names = |first: u32| (first..200).map(|number| format!("example_{number}"));
        for shard in shards() {
            let before = shard.select(names(3), String::stable_hash);
            let after = shard.select(names(0), String::stable_hash);
            assert!(after.ends_with(&before), "{shard:?}");
        }
    }

    #[test]
    fn no_shard_is_empty() {
        for shard in shards() {
            assert_eq!(shard.select(["only"], Key::stable_hash), ["only"]);
        }
    }

    #[test]
    fn the_folder_of_a_file_does_not_count() {
        assert_eq!(Path::new("/a/lock.verdi").stable_hash(), Path::new("b/lock.verdi").stable_hash());
    }

    #[test]
    fn only_shards_that_exist_can_be_selected() {
        assert_eq!(Shard::parse("8/8"), Some(Shard { index: 7, count: 8 }));
        for text in ["0/8", "9/8", "1/0", "1", ""] {
            assert_eq!(Shard::parse(text), None, "{text}");
        }
    }

    #[test]
    #[should_panic = "a floor of 0 cannot fail"]
    fn a_floor_of_zero_is_refused() {
        assert_reached("violations", 5, 0);
    }
}
