//! Notes on what a pass does not cover.

use super::words::stop_reason;
use super::{Cause, Gap};
use verdi_explore::StopReason;

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum GapNote {
    NeverHappened { gaps: Vec<Gap>, cause: Option<Cause> },
    SkippedRow { kind: String },
    Unsettled { limits: Vec<String> },
    HangsBeyond { limits: Vec<String> },
    HangsUndecided(StopReason),
    ShorterTickUndecided { tick: String },
}

impl GapNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::NeverHappened { gaps, cause } => super::never::text(gaps, cause.as_ref()),
            Self::Unsettled { limits } => {
                format!("`settled` says nothing about the runs that are cut short by {}", limits.join(", "))
            }
            Self::HangsBeyond { limits } => {
                format!("individual threads may hang in the runs that are cut short by {}", limits.join(", "))
            }
            Self::SkippedRow { kind } => format!(
                "an update of `{kind}` can leave a row unchanged, because its map has no entry for the row's \
                 value; `UpdateWhere` and `ModifyWhere` take functions instead"
            ),
            Self::HangsUndecided(StopReason::Worlds) => {
                "this check is too large to tell whether individual threads hang; try it with smaller bounds"
                    .into()
            }
            Self::HangsUndecided(reason) => {
                format!("{} before it could tell whether individual threads hang", stop_reason(*reason))
            }
            Self::ShorterTickUndecided { tick } => {
                format!("a short search could not tell whether this also holds with `tick: {tick}`")
            }
        }
    }
}
