//! The values of the language. Collections are persistent: copies share their memory, so copying takes no time, and a
//! collection that is not shared is changed in place.

pub(crate) mod apart;
pub(crate) mod bounded;
pub(crate) mod bytes;
mod int;
mod list;
mod map;
pub mod nested;
mod set;
#[cfg(feature = "net")]
pub(crate) mod sizes;
#[cfg(test)]
mod tests;
mod time;

pub use int::{add, div, int_range, int_range_inclusive, mul, neg, range, range_inclusive, rem, sub};
pub use list::List;
pub use map::Map;
pub(crate) use set::SET;
pub use set::Set;
pub(crate) use time::{DURATION, TIME};
pub use time::{Duration, Time};

/// Text: up to 23 bytes in place, longer ones shared.
pub type Text = smol_str::SmolStr;

use crate::{Fault, FaultKind};

/// The greatest size of a range of ints, and of all subsets of a set together. Beyond it, a single operation could use up the memory of
/// a node, so it faults, as in a check. Other collections can become larger than in a check.
pub const COLLECTION_MAX: usize = 1 << 22;

/// Faults if a collection of this size would be too large.
#[track_caller]
fn check_size(size: i128) -> Result<(), Fault> {
    if size > COLLECTION_MAX as i128 { Err(FaultKind::TooLarge.here()) } else { Ok(()) }
}

/// What every value of the language implements.
pub trait Data: Clone + Ord + std::hash::Hash + std::fmt::Debug + Send + Sync + 'static {}

impl<T: Clone + Ord + std::hash::Hash + std::fmt::Debug + Send + Sync + 'static> Data for T {}

/// `assert`: faults if the condition is false.
///
/// # Errors
/// [`FaultKind::Assert`].
#[track_caller]
pub fn check(holds: bool, reason: &'static str) -> Result<(), Fault> {
    if holds { Ok(()) } else { Err(FaultKind::Assert(reason).here()) }
}

/// The number of characters of a text (Unicode scalar values).
pub fn text_len(text: &Text) -> i64 {
    text.chars().count() as i64
}

/// `a ++ b` for text.
pub fn concat(a: &Text, b: &Text) -> Text {
    let mut all = String::with_capacity(a.len() + b.len());
    all.push_str(a);
    all.push_str(b);
    all.into()
}
