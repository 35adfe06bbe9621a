//! Notes on the searches of a check under added bounds.

use super::words::enumerated;
use crate::numbers::amount;
use smol_str::SmolStr;
use std::fmt::{self, Display};

/// A note on rounds.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum RoundNote {
    Found { property: String, limit: u64 },
    FoundPunctually { property: String },
    FoundInBursts { property: String },
    HoldsPunctually { property: String, bounds: Vec<AddedBound> },
    NothingInBursts { runs: u64 },
    MayNeedNoBound { property: String },
    DecidedByRound,
    WouldPass { bounds: Vec<AddedBound> },
    MayHideBug { variant: String, was_searched: bool },
}

impl RoundNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Found { property, limit } => format!(
                "the run for `{property}` was found with a bound of {limit} on inputs, timeouts and faults, \
                 and was replayed without it. A shorter run may exist"
            ),
            Self::FoundPunctually { property } => format!(
                "the run for `{property}` was found with timers that fire on time, and was replayed with the \
                 check's own clocks. A shorter run may exist"
            ),
            Self::FoundInBursts { property } => format!(
                "the run for `{property}` is a random one, which was shrunk and replayed. A shorter run may exist"
            ),
            Self::HoldsPunctually { property, bounds } => {
                let within = match bounds.is_empty() {
                    true => String::new(),
                    false => format!(", with {}", AddedBound::amounts(bounds)),
                };
                format!("no run in which all timers fire on time violates `{property}`{within}")
            }
            Self::NothingInBursts { runs } => {
                format!("{} in bursts found nothing for the undecided claims", amount(*runs, "random run"))
            }
            Self::MayNeedNoBound { property } => {
                format!("the search did not end, so `{property}` may also fail in a run that no bound stops")
            }
            Self::DecidedByRound => {
                "these counts are those of a search with `reduce`, under added bounds that no run reaches"
                    .to_owned()
            }
            Self::WouldPass { bounds } => {
                let clauses: Vec<String> = bounds.iter().map(|bound| format!("bound {bound}")).collect();
                let rules: Vec<String> = bounds.iter().map(|bound| bound.rule.to_string()).collect();
                format!(
                    "{} can happen again and again, so this check may never end; to make this a bounded pass, add {}",
                    enumerated(&rules),
                    enumerated(&clauses)
                )
            }
            Self::MayHideBug { variant, was_searched: false } => format!(
                "these bounds may be too small to show a bug: \"{variant}\" claims a violation, but was not \
                 searched. Run both checks to get advice on bounds"
            ),
            Self::MayHideBug { variant, was_searched: true } => format!(
                "these bounds may be too small to show a bug: no violation of \"{variant}\" was found within them"
            ),
        }
    }
}

/// A bound on all firings of a rule, which a round has added to those of its check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddedBound {
    /// The name of the rule.
    pub rule: SmolStr,
    /// The most firings.
    pub limit: u64,
    /// Whether it may also stop time, or steps that liveness, `settled` or `deadlock free` needs.
    pub stops_system: bool,
}

impl AddedBound {
    /// Some bounds in a sentence: `up to 4 inputs and 4 timeouts`.
    pub(crate) fn amounts(bounds: &[Self]) -> String {
        let amounts: Vec<String> = bounds.iter().map(Self::amount).collect();
        match amounts.split_last() {
            Some((last, others @ [_, ..])) => format!("up to {} and {last}", others.join(", ")),
            _ => format!("up to {}", amounts.concat()),
        }
    }

    fn amount(&self) -> String {
        match self.rule.as_str() {
            "crash" if self.limit != 1 => format!("{} crashes", self.limit),
            noun @ ("input" | "timeout" | "crash" | "drop" | "duplicate") => amount(self.limit, noun),
            rule => format!("{} of `{rule}`", amount(self.limit, "step")),
        }
    }
}

/// As it is written in a check, without the word `bound`.
impl Display for AddedBound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} <= {}", self.rule, self.limit)
    }
}
