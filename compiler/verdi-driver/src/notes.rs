//! What the reader of a check's verdicts should know. Each subject has a module with its notes and their
//! words.

mod gaps;
mod line;
mod never;
mod proofs;
mod reductions;
mod restarts;
mod rounds;
mod setup;
mod size;
mod storage;
mod time;
mod words;

pub use gaps::GapNote;
pub use line::Line;
pub use never::{Cause, Gap, WaitGap};
pub use proofs::ProofNote;
pub use reductions::{ReductionNote, Swapped};
pub use restarts::RestartNote;
pub use rounds::{AddedBound, RoundNote};
pub use setup::SetupNote;
pub use size::{Quantity, SizeNote};
pub use storage::StorageNote;
pub use time::TimeNote;
pub(crate) use words::{feature_name, stop_reason};

use std::fmt::{self, Display};
use verdi_explore::{Asymmetry, Feature};

/// If so many pairs of worlds are expected to share a fingerprint, that limits a pass.
const COLLISIONS_OF_NOTE: f64 = 1e-3;

/// A note of a check, by its subject.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the module of each subject describes it")]
pub enum Note {
    Setup(SetupNote),
    Gap(GapNote),
    Reduction(ReductionNote),
    Storage(StorageNote),
    Restart(RestartNote),
    Round(RoundNote),
    Size(SizeNote),
    Time(TimeNote),
    Proof(ProofNote),
}

impl Note {
    /// Whether it only says that a reduction which loses nothing has made the counts smaller.
    pub(crate) fn is_routine(&self) -> bool {
        let Self::Reduction(note) = self else { return false };
        matches!(
            note,
            ReductionNote::CountedAsOne(_)
                | ReductionNote::DropsLeftOut { .. }
                | ReductionNote::DuplicatesLeftOut { .. }
                | ReductionNote::DeadPackets(_)
                | ReductionNote::FutileSteps
                | ReductionNote::ReducedWaits
                | ReductionNote::Sliced { .. }
                | ReductionNote::Detours
        )
    }

    /// Whether it only says how the search went. The user cannot act on it, and it limits no verdict.
    pub(crate) fn is_about_method(&self) -> bool {
        match self {
            Self::Reduction(ReductionNote::Collisions { expected }) => *expected < COLLISIONS_OF_NOTE,
            Self::Reduction(
                ReductionNote::VisitedSome { .. }
                | ReductionNote::Symbolic { .. }
                | ReductionNote::Piles
                | ReductionNote::CountersLeftOut,
            )
            | Self::Round(
                RoundNote::Found { .. }
                | RoundNote::FoundPunctually { .. }
                | RoundNote::FoundInBursts { .. }
                | RoundNote::NothingInBursts { .. }
                | RoundNote::DecidedByRound,
            )
            | Self::Restart(
                RestartNote::RestartedWithoutSymmetry(Asymmetry::Faults)
                | RestartNote::ReducedBecauseEndless
                | RestartNote::ReduceDidNotEnd(_),
            )
            | Self::Size(SizeNote::Growth { .. })
            | Self::Proof(ProofNote::SubjectTooLarge { .. })
            | Self::Time(TimeNote::RunsOfZones) => true,
            Self::Setup(SetupNote::LeftOut { features, .. }) => features == &[Feature::ReducedWaits],
            _ => self.is_routine(),
        }
    }

    /// Whether it names the bounds that would make its check a pass.
    pub(crate) fn advises_bounds(&self) -> bool {
        matches!(self, Self::Round(RoundNote::WouldPass { .. }))
    }

    /// Whether it advises the user to try `reduce`.
    pub(crate) fn advises_reduce(&self) -> bool {
        matches!(self, Self::Size(SizeNote::ReduceWouldEnd { .. } | SizeNote::ReduceWouldShrink { .. }))
    }
}

impl Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Setup(note) => note.text(),
            Self::Gap(note) => note.text(),
            Self::Reduction(note) => note.text(),
            Self::Storage(note) => note.text(),
            Self::Restart(note) => note.text(),
            Self::Round(note) => note.text(),
            Self::Size(note) => note.text(),
            Self::Time(note) => note.text(),
            Self::Proof(note) => note.text(),
        })
    }
}

/// The text of each note.
pub(crate) fn texts(notes: &[Note]) -> Vec<String> {
    notes.iter().map(Note::to_string).collect()
}
