//! Shards: the part of many programs or seeds that one run of the tests takes.
//!
//! `VERDI_SHARD=k/n` selects every n-th item, beginning with the k-th. All shards together cover everything, and `1/1` does so in one run.

use std::sync::LazyLock;

/// The shard of CI. It is fixed, so that a run can be repeated.
const DEFAULT: &str = "1/8";

/// The position of the first item, and the distance to the next one.
static SHARD: LazyLock<(usize, usize)> = LazyLock::new(|| {
    let text = std::env::var("VERDI_SHARD").unwrap_or_else(|_| DEFAULT.to_owned());
    parse(&text).unwrap_or_else(|| {
        panic!("VERDI_SHARD is `{text}`: write `k/n` with 1 <= k <= n, such as `{DEFAULT}`")
    })
});

fn parse(text: &str) -> Option<(usize, usize)> {
    let (number, count) = text.split_once('/')?;
    let number: usize = number.parse().ok()?;
    let count: usize = count.parse().ok()?;
    (1..=count).contains(&number).then(|| (number - 1, count))
}

/// The items of this shard. If there are fewer items than shards, they repeat, so that no shard is empty.
pub fn shard<T>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let items: Vec<T> = items.into_iter().collect();
    let (first, distance) = *SHARD;
    let first = first % items.len().max(1);
    items.into_iter().skip(first).step_by(distance).collect()
}

/// How often something must happen in this shard, if it happens at least so often in all together. What is rare may miss a shard.
pub fn expected(in_all: usize) -> usize {
    let (_, shards) = *SHARD;
    if shards == 1 { in_all } else { in_all / (4 * shards) }
}
