//! The truth values that formulas are made of.

use std::ops::Not;

/// A truth value: constant, a variable or a gate, or the negation of one of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Bit(u32);

impl Bit {
    /// Always true.
    pub(crate) const TRUE: Self = Self(0);
    /// Always false.
    pub(crate) const FALSE: Self = Self(1);

    /// One of these two.
    pub(crate) fn constant(value: bool) -> Self {
        if value { Self::TRUE } else { Self::FALSE }
    }

    /// Its value, if it is constant.
    pub(crate) fn known(self) -> Option<bool> {
        match self {
            Self::TRUE => Some(true),
            Self::FALSE => Some(false),
            _ => None,
        }
    }

    /// The truth value of a variable or gate.
    pub(crate) fn of_variable(variable: u32) -> Self {
        Self(variable << 1)
    }

    /// The number of its variable or gate.
    pub(crate) fn variable(self) -> u32 {
        self.0 >> 1
    }

    /// Whether it is the negation of that.
    pub(crate) fn is_negated(self) -> bool {
        self.0 & 1 == 1
    }
}

impl Not for Bit {
    type Output = Self;

    fn not(self) -> Self {
        Self(self.0 ^ 1)
    }
}
