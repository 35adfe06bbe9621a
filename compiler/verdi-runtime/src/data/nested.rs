//! Limits the depth of recursive values, such as an input that carries an input. Reading, copying and
//! dropping a value all recurse, so a deep one would overflow the stack.
//!
//! An emitted crate reads and writes each field that can contain its own type through this module, and passes
//! each value that it makes with such a field to [`check`]. So a node can read all that it has written.

use crate::{Fault, FaultKind};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::cell::Cell;
use std::thread::LocalKey;

/// How deeply recursive fields may be nested in each other.
pub const DEPTH_MAX: usize = 256;

thread_local! {
    /// The number of recursive fields around the current one.
    static DEPTH: Cell<usize> = const { Cell::new(0) };
    /// The greatest depth that [`serialize`] has reached since [`check`] began.
    static DEEPEST: Cell<usize> = const { Cell::new(0) };
}

/// Reads a recursive field.
///
/// # Errors
/// The deserializer's, or that the value is too deep.
pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    deserialize_within(&DEPTH, DEPTH_MAX, from)
}

/// Reads a value one level below the `depth` of its kind.
pub(crate) fn deserialize_within<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    depth: &'static LocalKey<Cell<usize>>,
    depth_max: usize,
    from: D,
) -> Result<T, D::Error> {
    let outer = depth.get();
    if outer == depth_max {
        return Err(de::Error::custom("the value is nested too deeply"));
    }

    depth.set(outer + 1);
    let value = T::deserialize(from);
    depth.set(outer);
    value
}

/// Writes a recursive field.
///
/// # Errors
/// The serializer's.
pub fn serialize<T: Serialize, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
    let outer = DEPTH.replace(DEPTH.get() + 1);
    DEEPEST.set(DEEPEST.get().max(outer + 1));
    let written = value.serialize(to);
    DEPTH.set(outer);
    written
}

/// Returns a value that has just been made, if it can be read back.
///
/// # Errors
/// [`FaultKind::TooLarge`] if the value is too deep.
#[track_caller]
pub fn check<T: Serialize>(value: T) -> Result<T, Fault> {
    DEEPEST.set(0);
    let size = postcard::serialized_size(&value);
    if size.is_ok() && DEEPEST.get() <= DEPTH_MAX { Ok(value) } else { Err(FaultKind::TooLarge.here()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::List;

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    enum Input {
        Batch {
            #[serde(with = "super")]
            all: List<Input>,
        },
        Ping,
    }

    fn batches(depth: usize) -> Input {
        (0..depth).fold(Input::Ping, |inner, _| Input::Batch { all: List::from([inner]) })
    }

    #[test]
    fn a_value_can_be_made_exactly_if_it_can_be_read() {
        for (depth, is_allowed) in [(DEPTH_MAX, true), (DEPTH_MAX + 1, false)] {
            let bytes = postcard::to_vec(&batches(depth)).unwrap();
            assert_eq!(postcard::from_bytes::<Input>(&bytes).is_ok(), is_allowed);
            assert_eq!(check(batches(depth)).is_ok(), is_allowed);
        }
    }

    #[test]
    fn endless_nesting_is_an_error() {
        assert!(postcard::from_bytes::<Input>(&[0, 1].repeat(1 << 20)).is_err());
    }
}
