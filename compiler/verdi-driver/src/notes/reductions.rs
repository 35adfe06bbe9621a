//! Notes on the reductions that a search has used.

use super::Line;
use super::words::names;
use crate::numbers::{amount, grouped};
use std::fmt::{self, Display};
use verdi_core::reduce::COUNTED_STEPS;

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum ReductionNote {
    CountedAsOne(Swapped),
    SymmetryGivenUp(Swapped),
    FaultsTestedInSomeOrders,
    SymmetricHasNoEffect,
    VisitedSome {
        visited: u128,
        swapped: Swapped,
    },
    DropsLeftOut {
        rules: Vec<String>,
    },
    DuplicatesLeftOut {
        rules: Vec<String>,
    },
    NoRuleToLeaveOut {
        faults: &'static str,
    },
    DeadPackets(u64),
    FutileSteps,
    /// The search of a system that waits has left out worlds.
    ReducedWaits,
    Detours,
    Sliced {
        holders: Vec<String>,
    },
    CountersLeftOut,
    /// It could have taken steps lazily, but for a line or a bound.
    NotLazy {
        line: Option<Line>,
        reason: String,
    },
    Symbolic {
        sets: u64,
    },
    SymbolicNotApplied,
    Piles,
    Renumbered {
        name: String,
    },
    Unconfirmed {
        lines: Vec<Line>,
    },
    Collisions {
        expected: f64,
    },
}

impl ReductionNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::CountedAsOne(swapped) => {
                format!("worlds that differ only by swapping {swapped} are counted as one")
            }
            Self::SymmetryGivenUp(swapped) => format!(
                "the search turned symmetry reduction off: there are too many ways to swap {swapped}; try \
                 fewer nodes"
            ),
            Self::FaultsTestedInSomeOrders => {
                "properties were tested for runtime errors in several orders of these nodes, not in all".into()
            }
            Self::SymmetricHasNoEffect => {
                "`symmetric` has no effect on this search: every world is counted".into()
            }
            Self::VisitedSome { visited, swapped } => format!(
                "{} of these worlds were visited: the others differ only by swapping {swapped}",
                grouped(*visited)
            ),
            Self::DropsLeftOut { rules } => format!(
                "steps of {} were not explored: a packet that is never delivered has the same effect",
                names(rules, " and ")
            ),
            Self::DuplicatesLeftOut { rules } => format!(
                "steps of {} were not explored: instead, everything that was ever sent stays in flight",
                names(rules, " and ")
            ),
            Self::NoRuleToLeaveOut { faults } => format!(
                "`--collapse {faults}` has no effect: no rule only {faults} packets, or a bound prevents it from firing"
            ),
            Self::DeadPackets(0) => "`--collapse dead` had no effect: it took no packet out of flight".into(),
            Self::DeadPackets(1) => "1 packet was taken out of flight, because it had no effect any more".into(),
            Self::DeadPackets(count) => format!(
                "{} packets were taken out of flight, because they had no effect any more",
                grouped(*count)
            ),
            Self::FutileSteps => "steps that only use up a packet or a bound were not explored".into(),
            Self::NotLazy { line, reason } => {
                let place = line.as_ref().map(|line| format!("of {line}: ")).unwrap_or_default();
                format!("the search stores a world after every step, because {place}{reason}")
            }
            Self::ReducedWaits => "worlds that make no difference to any claim were skipped (`--no-reduce` counts all)".into(),
            Self::Sliced { holders } => {
                format!("worlds that differ only in unread data of {} are counted as one", names(holders, ", "))
            }
            Self::CountersLeftOut => format!(
                "a counter that nothing reads was left out; it cannot overflow within {} steps",
                grouped(COUNTED_STEPS)
            ),
            Self::Detours => "the runs for `reaches` and `violates` may not be the shortest".into(),
            Self::Symbolic { sets } => format!(
                "worlds that differ only in their packets were explored together, in {}",
                amount(*sets, "set")
            ),
            Self::SymbolicNotApplied => {
                "`--symbolic on` was not applied: something has a runtime error or depends on several packets, \
                 or another option needs to visit worlds one by one"
                    .into()
            }
            Self::Collisions { expected } => format!(
                "worlds were distinguished by 64-bit fingerprints: {expected:.1e} pairs are expected to share one \
                 (`--engine interp` stores whole worlds)"
            ),
            Self::Piles => "equal packets pile up without end, so each pile stood for any number of copies".into(),
            Self::Renumbered { name } => {
                format!("not covered: an overflow of `{name}`, which keeps rising")
            }
            Self::Unconfirmed { lines } => {
                let lines = Vec::from_iter(lines.iter().map(ToString::to_string)).join(", ");
                format!("no run was found that tests the code on {lines}, although one may exist")
            }
        }
    }
}

/// The nodes that symmetry reduction swaps: those of some kinds, with exceptions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swapped {
    pub(crate) kinds: Vec<String>,
    /// The fields of inputs whose values are swapped, such as `Pay.id`.
    pub(crate) domains: Vec<String>,
    pub(crate) except: Vec<String>,
}

impl Display for Swapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let but = if self.except.is_empty() { "" } else { " other than " };
        let parts: Vec<String> = [(&self.kinds, "nodes"), (&self.domains, "values")]
            .into_iter()
            .filter(|(all, _)| !all.is_empty())
            .map(|(all, noun)| format!("{} {noun}", names(all, ", ")))
            .collect();
        write!(f, "{}{but}{}", parts.join(" and "), names(&self.except, ", "))
    }
}
