//! Notes on what makes a search large, and what would help.

use super::Line;
use super::words::names;
use crate::numbers::grouped;

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum SizeNote {
    Growth {
        before: u64,
        last: u64,
    },
    /// A part of the world grew throughout a random run, and had this size at the end.
    KeepsGrowing {
        part: String,
        line: Option<Line>,
        quantity: Quantity,
        size: u64,
        steps: usize,
    },
    Multiplier {
        percent: usize,
        worlds: usize,
        component: String,
    },
    Unbounded {
        rules: Vec<String>,
        /// Whether a bound counts some of their firings.
        has_partial_bound: bool,
    },
    NotSwapped {
        kind: String,
        line: Line,
        reason: String,
        /// Whether the check would also have to declare the kind `symmetric`.
        needs_clause: bool,
    },
    ReduceWouldEnd {
        worlds: u64,
    },
    ReduceWouldShrink {
        factor: f64,
        depth: u64,
    },
    ReductionWouldShrink {
        clause: String,
        factor: f64,
        depth: u64,
    },
}

impl SizeNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Growth { before, last } => {
                let trend = if last > before { "still grow" } else { "no longer grow" };
                format!(
                    "the levels {trend}: the last two added {} and {} visited worlds",
                    grouped(*before),
                    grouped(*last)
                )
            }
            Self::KeepsGrowing { part, line, quantity, size, steps } => {
                let place = line.as_ref().map(|line| format!(" ({line})")).unwrap_or_default();
                let (what, unit) = match quantity {
                    Quantity::Elements => ("the size of", " elements"),
                    Quantity::InFlight => ("the number of", " in flight"),
                    Quantity::Magnitude => ("an integer in", " in absolute value"),
                };
                format!(
                    "{what} {part}{place} grows: {}{unit} after a random run of {steps} steps",
                    grouped(*size)
                )
            }
            Self::Multiplier { percent, worlds, component } => format!(
                "{percent} % of the first {} worlds differ from an earlier one only in {component}",
                grouped(*worlds as u64)
            ),
            Self::Unbounded { rules, has_partial_bound } => {
                let whole = if *has_partial_bound { " as a whole" } else { "" };
                format!("there is no bound on {}{whole}", names(rules, ", "))
            }
            Self::NotSwapped { kind, line, reason, needs_clause } => {
                let also =
                    if *needs_clause { format!(". It also needs `symmetric {kind}`") } else { String::new() };
                format!("symmetry reduction does not apply to `{kind}`, because of {line}: {reason}{also}")
            }
            Self::ReduceWouldEnd { worlds } => {
                format!("with `reduce`, this search would visit only {} worlds", grouped(*worlds))
            }
            Self::ReduceWouldShrink { factor, depth } => smaller("reduce", *factor, *depth),
            Self::ReductionWouldShrink { clause, factor, depth } => smaller(clause, *factor, *depth),
        }
    }
}

/// What is measured of a part of the world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quantity {
    /// The number of elements in its collections.
    Elements,
    /// The number of its packets in flight.
    InFlight,
    /// The greatest absolute value of its integers.
    Magnitude,
}

fn smaller(clause: &str, factor: f64, depth: u64) -> String {
    format!("`{clause}` would make this search smaller: {factor:.1} times for runs of up to {depth} steps")
}
