//! Arithmetic on `int`: 64 bits, and a fault instead of wrapping around.

use super::{List, check_size};
use crate::{Fault, FaultKind};
use std::ops::{Range, RangeInclusive};

macro_rules! checked {
    ($($(#[$doc:meta])* $name:ident, $operation:ident;)*) => {
        $($(#[$doc])*
        ///
        /// # Errors
        /// [`FaultKind::Overflow`].
        #[track_caller]
        #[inline]
        pub fn $name(a: i64, b: i64) -> Result<i64, Fault> {
            match a.$operation(b) {
                Some(value) => Ok(value),
                None => Err(FaultKind::Overflow.here()),
            }
        })*
    };
}

checked! {
    /// `a + b`.
    add, checked_add;
    /// `a - b`.
    sub, checked_sub;
    /// `a * b`.
    mul, checked_mul;
}

/// `a / b`, rounded towards zero.
///
/// # Errors
/// [`FaultKind::DivisionByZero`], [`FaultKind::Overflow`].
#[track_caller]
pub fn div(a: i64, b: i64) -> Result<i64, Fault> {
    let fault = if b == 0 { FaultKind::DivisionByZero } else { FaultKind::Overflow };
    a.checked_div(b).ok_or(fault.here())
}

/// `a % b`, with the sign of `a`. The result always fits, even if that of `a / b` does not.
///
/// # Errors
/// [`FaultKind::DivisionByZero`].
#[track_caller]
pub fn rem(a: i64, b: i64) -> Result<i64, Fault> {
    if b == 0 { Err(FaultKind::DivisionByZero.here()) } else { Ok(a.wrapping_rem(b)) }
}

/// `-a`.
///
/// # Errors
/// [`FaultKind::Overflow`].
#[track_caller]
pub fn neg(a: i64) -> Result<i64, Fault> {
    a.checked_neg().ok_or(FaultKind::Overflow.here())
}

/// `a..b`: the ints from `a` up to, but not including, `b`.
///
/// # Errors
/// [`FaultKind::TooLarge`] if there are more than [`COLLECTION_MAX`](super::COLLECTION_MAX).
#[track_caller]
pub fn int_range(a: i64, b: i64) -> Result<Range<i64>, Fault> {
    check_size(i128::from(b) - i128::from(a))?;
    Ok(a..b)
}

/// `a..=b`: the ints from `a` to `b`.
///
/// # Errors
/// [`FaultKind::TooLarge`] if there are more than [`COLLECTION_MAX`](super::COLLECTION_MAX).
#[track_caller]
pub fn int_range_inclusive(a: i64, b: i64) -> Result<RangeInclusive<i64>, Fault> {
    check_size(i128::from(b) - i128::from(a) + 1)?;
    Ok(a..=b)
}

/// The ints from `a` up to, but not including, `b`, as a list of any length.
pub fn range(a: i64, b: i64) -> List<i64> {
    (a..b).collect()
}

/// The ints from `a` to `b`, as a list of any length.
pub fn range_inclusive(a: i64, b: i64) -> List<i64> {
    (a..=b).collect()
}
