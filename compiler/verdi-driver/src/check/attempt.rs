//! How a search differs from the one that was requested, and what follows when it has to begin again.

use super::request::{Groups, Wanted};
use crate::options::{CollapseUse, SymbolicChoice};
use verdi_explore::{Asymmetry, WaitReduction};

/// One try at the search of a check. The default is the search as it was requested.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Attempt {
    /// Whether it has the reductions of `reduce`, although nobody has asked for them.
    pub(super) adds_reduce: bool,
    pub(super) given_up: GivenUp,
}

/// The reductions that an attempt does without. Each includes those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GivenUp {
    #[default]
    Nothing,
    /// Slicing and pruning.
    Slice,
    /// The symmetry that needs strict properties, or nodes for names.
    StrictProperties,
    Symmetry,
    AllReductions,
}

/// Why a search has to begin again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Restart {
    /// The slice has a finding that only a search with all data can show.
    NeedsAllData,
    /// A checkpoint is not of the pruned or sliced program. Its search may have done without that.
    SavedWithAllData,
    /// A strict property may fault where the one of the program does not, and names change the texts of
    /// faults.
    StrictPropertyFaulted,
    /// A checkpoint is not of the program with strict properties. Its search may have given them up.
    SavedWithoutStrictProperties,
    /// The memory is full, and `reduce` would add a reduction.
    OutOfMemory,
    /// Packets pile up, and `reduce` would add a reduction.
    Endless,
    /// Nodes that were swapped are not interchangeable.
    Asymmetry(Asymmetry),
    /// A random run has found something that the reduced search has not.
    MissedByRandomRun,
}

impl Attempt {
    /// The attempt that follows a restart. `None` if nothing is left to try, so every sequence of restarts ends.
    pub(super) fn after(self, restart: Restart) -> Option<Self> {
        let give_up = |given_up: GivenUp| (given_up > self.given_up).then_some(Self { given_up, ..self });
        match restart {
            Restart::NeedsAllData | Restart::SavedWithAllData => give_up(GivenUp::Slice),
            Restart::StrictPropertyFaulted | Restart::SavedWithoutStrictProperties => {
                give_up(GivenUp::StrictProperties)
            }
            Restart::Asymmetry(_) => give_up(GivenUp::Symmetry),
            Restart::MissedByRandomRun => give_up(GivenUp::AllReductions),
            Restart::OutOfMemory | Restart::Endless
                if self.adds_reduce || self.given_up >= GivenUp::Symmetry =>
            {
                None
            }
            Restart::OutOfMemory | Restart::Endless => {
                Some(Self { adds_reduce: true, given_up: self.given_up.min(GivenUp::Slice) })
            }
        }
    }

    /// What it makes of the reductions that were requested.
    pub(super) fn wanted(self, requested: Wanted) -> Wanted {
        let wanted = if self.adds_reduce { requested.with_reduce() } else { requested };
        let wanted = Wanted { slices: wanted.slices && self.given_up == GivenUp::Nothing, ..wanted };
        match self.given_up {
            GivenUp::Nothing | GivenUp::Slice | GivenUp::StrictProperties => wanted,
            GivenUp::Symmetry => Wanted { symmetry: Groups::None, ..wanted },
            GivenUp::AllReductions => Wanted {
                symmetry: Groups::None,
                collapse: CollapseUse::Off,
                symbolic: SymbolicChoice::Off,
                waits: WaitReduction::Never,
                ..wanted
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::GivenUp::{AllReductions, Nothing, Slice, StrictProperties, Symmetry};
    use super::*;

    const ASYMMETRY: Restart = Restart::Asymmetry(Asymmetry::Faults);

    fn attempt(adds_reduce: bool, given_up: GivenUp) -> Attempt {
        Attempt { adds_reduce, given_up }
    }

    #[test]
    fn each_restart_changes_what_it_doubts() {
        for (before, restart, after) in [
            ((false, Nothing), Restart::StrictPropertyFaulted, Some((false, StrictProperties))),
            ((false, StrictProperties), Restart::OutOfMemory, Some((true, Slice))),
            ((false, Nothing), Restart::NeedsAllData, Some((false, Slice))),
            ((true, Nothing), Restart::OutOfMemory, None),
            ((false, Symmetry), Restart::OutOfMemory, None),
            ((true, Nothing), ASYMMETRY, Some((true, Symmetry))),
            ((true, Symmetry), ASYMMETRY, None),
            ((true, Symmetry), Restart::MissedByRandomRun, Some((true, AllReductions))),
        ] {
            let [before, after] = [Some(before), after].map(|it| it.map(|it| attempt(it.0, it.1)));
            assert_eq!(before.and_then(|it| it.after(restart)), after, "{before:?} {restart:?}");
        }
    }

    #[test]
    fn every_sequence_of_restarts_ends() {
        let restarts = [
            Restart::NeedsAllData,
            Restart::StrictPropertyFaulted,
            Restart::OutOfMemory,
            Restart::Endless,
            ASYMMETRY,
            Restart::MissedByRandomRun,
        ];
        let mut open = vec![attempt(false, Nothing)];
        for _ in 0..100 {
            let next: Vec<Attempt> =
                open.drain(..).flat_map(|it| restarts.map(|restart| it.after(restart))).flatten().collect();
            for attempt in next {
                if !open.contains(&attempt) {
                    open.push(attempt);
                }
            }
        }
        assert_eq!(open, []);
    }

    #[test]
    fn symmetry_is_given_up_before_the_other_reductions() {
        let requested = Wanted {
            symmetry: Groups::Declared,
            collapse: CollapseUse::Off,
            symbolic: SymbolicChoice::Auto,
            waits: WaitReduction::IfLarge,
            slices: true,
            are_final: false,
        };
        let wanted = |given_up| attempt(true, given_up).wanted(requested);
        assert_eq!(wanted(Nothing), requested.with_reduce());
        assert_eq!(
            wanted(Symmetry),
            Wanted { symmetry: Groups::None, slices: false, ..requested.with_reduce() }
        );
        assert_eq!(
            (wanted(AllReductions).collapse, wanted(AllReductions).symbolic),
            (CollapseUse::Off, SymbolicChoice::Off)
        );
    }
}
