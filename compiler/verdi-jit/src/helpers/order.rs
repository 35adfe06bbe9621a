//! Comparisons of values that are not scalars.

use super::{Run, cmp};
use std::cmp::Ordering;

impl Run<'_> {
    fn order(&self) -> Ordering {
        cmp(self.shared, self.call.args[0].ty, self.arg(0), self.arg(1))
    }

    /// Whether the canonical order of two values is a wanted one.
    pub(super) fn compare(&mut self, wanted: fn(Ordering) -> bool) -> Option<()> {
        let order = self.order();
        self.bool(wanted(order))
    }

    pub(super) fn min(&mut self) -> Option<()> {
        let second = self.order().is_gt();
        self.one_of(usize::from(second))
    }

    pub(super) fn max(&mut self) -> Option<()> {
        let second = self.order().is_le();
        self.one_of(usize::from(second))
    }
}
