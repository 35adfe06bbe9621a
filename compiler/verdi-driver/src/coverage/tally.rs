//! Counts over several checks, and whether they are conclusive.

use super::report::RuleCount;
use std::collections::BTreeSet;
use verdi_search::recording::Counts;

/// How often something ran in all checks, and whether that is conclusive.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tally {
    /// `None` if no check contains it.
    pub(super) ran: Option<u64>,
    /// Whether some check contains it, could have run it, and was searched completely.
    pub(super) whole: bool,
    /// Whether some check contains it, could have run it, and was not searched.
    pub(super) unknown: bool,
}

/// Whether the networks of the checks cause the event that a handler is for.
#[derive(Clone, Debug, Default)]
pub(super) struct TriggerSupport {
    /// Whether one of them does, or the handler runs inside another.
    pub(super) given: bool,
    /// The names of the networks that do not.
    pub(super) denied: BTreeSet<String>,
}

/// A rule of a network.
#[derive(Clone, Debug)]
pub(super) struct RuleTally {
    pub(super) count: RuleCount,
    pub(super) tally: Tally,
    /// Whether the user has written it.
    pub(super) is_own: bool,
}

/// How much of a check the second search explored.
#[derive(Clone, Copy, Debug)]
pub enum Exploration<'a> {
    /// All worlds.
    Whole(&'a Counts),
    /// Some worlds.
    Partly(&'a Counts),
    /// No world.
    Nothing,
}

impl<'a> Exploration<'a> {
    pub(super) fn counts(self) -> Option<&'a Counts> {
        match self {
            Self::Whole(counts) | Self::Partly(counts) => Some(counts),
            Self::Nothing => None,
        }
    }
}

impl Tally {
    /// Adds the count of a check; `None` if the check does not contain it. `is_possible`: whether the check could run
    /// it.
    pub(super) fn add(&mut self, ran: Option<u64>, explored: Exploration<'_>, is_possible: bool) {
        let Some(ran) = ran else { return };
        self.ran = Some(self.ran.unwrap_or(0) + ran);
        match explored {
            Exploration::Whole(_) => self.whole |= is_possible,
            Exploration::Partly(_) => {}
            Exploration::Nothing => self.unknown |= is_possible,
        }
    }

    /// Whether it never ran although it could have.
    pub(super) fn is_idle(self) -> bool {
        self.ran == Some(0) && self.is_known()
    }

    /// Whether the checks explored enough to be conclusive.
    pub(super) fn is_known(self) -> bool {
        self.whole && !self.unknown
    }
}
