//! Notes on searches that began again.

use super::words::stop_reason;
use verdi_explore::{Asymmetry, StopReason};

const PLEASE_REPORT: &str =
    "This is a bug in verdic, not in your program: please report it, with the file that was checked";
const WITHOUT_SYMMETRY: &str = "so the search began again with `--symmetry off`";

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum RestartNote {
    RestartedWithoutSymmetry(Asymmetry),
    RestartedWithoutReductions,
    /// A random run has left the zones of a complete search.
    ZonesMissedWorld,
    RestartedWithReduce,
    ReducedBecauseEndless,
    AllDataDidNotEnd,
    ReduceDidNotEnd(StopReason),
    ResumeWithoutSymmetry {
        had_reduce: bool,
    },
    ResumeWithoutReductions,
}

impl RestartNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::RestartedWithoutSymmetry(Asymmetry::Faults) => {
                format!(
                    "whether there is a runtime error depends on the order of the nodes, {WITHOUT_SYMMETRY}"
                )
            }
            Self::RestartedWithoutSymmetry(Asymmetry::Distinguished) => {
                format!("nodes that seemed interchangeable are not, {WITHOUT_SYMMETRY}. {PLEASE_REPORT}")
            }
            Self::RestartedWithoutReductions => format!(
                "a random run found what the reduced search had missed, so the search began again without \
                 reductions. {PLEASE_REPORT}"
            ),
            Self::ZonesMissedWorld => format!(
                "a random run found a world that zones had missed, so their verdicts were not used. {PLEASE_REPORT}"
            ),
            Self::ReducedBecauseEndless => {
                "packets pile up without end, so the search began again with `--reduce`: the clause `reduce` \
                 would skip the first attempt"
                    .into()
            }
            Self::RestartedWithReduce => {
                "the memory was full, so the search began again with `--reduce`: the clause `reduce` \
                 would skip the first attempt"
                    .into()
            }
            Self::AllDataDidNotEnd => {
                "a claim fails if unread data is left out, but only a search with all data \
                can confirm that; remove the fields that nothing reads, such as a counter"
                    .into()
            }
            Self::ReduceDidNotEnd(reason) => {
                format!("a second try with `--reduce` did not end either: {}", stop_reason(*reason))
            }
            Self::ResumeWithoutSymmetry { had_reduce: false } => "to resume it, use `--symmetry off`".into(),
            Self::ResumeWithoutSymmetry { had_reduce: true } => {
                "to resume it, use `--symmetry off`, and `--collapse auto` in place of `--reduce`".into()
            }
            Self::ResumeWithoutReductions => {
                "to resume it, use `--symmetry off`, and no other reduction".into()
            }
        }
    }
}
