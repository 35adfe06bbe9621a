//! Whether a system is small enough for the search for invariants. No proof rests on the answer.

use crate::Problem;
use crate::logic::with_store;
use crate::translate::Translator;

/// The most work for one translation of all steps, which is about a second. A system with a `Log` takes a
/// fifth of it, and one with the transactions of a `Database` takes four times as much or more.
const WORK_OF_TRANSLATION: u64 = 2_000_000;

/// Whether the formulas of the steps are too large to be unfolded in a finite scope.
pub fn is_too_large(problem: Problem<'_>) -> bool {
    problem.work.afresh().with_at_most(WORK_OF_TRANSLATION, |work| {
        // A lower limit of the caller says nothing of the system.
        if work.left() < WORK_OF_TRANSLATION {
            return false;
        }

        let translated = with_store(|| {
            let mut translator = Translator::new(Problem { work, ..problem });
            let before = translator.any_world();
            translator.steps(&before);
        });
        translated.is_err() && work.left() == 0
    })
}
