//! Counterexamples to induction, from a small scope: a few nodes and packets, short lists and small numbers.
//!
//! Nothing here is trusted. The translation does not know everything, and a quantifier over the ints is unfolded only for some of them. So an
//! [`Example`] is a proposal, and the caller has an engine confirm it.

mod failures;
mod reading;
mod unfolding;

pub use failures::{Failures, with_failures};

use crate::agreement::Sample;
use crate::logic::Term;
use crate::solver::bit::Bit;
use crate::solver::work::Work;
use crate::translate::{Translator, World};
use std::cell::Cell;
use unfolding::Unfolding;
use verdi_core::Value;

/// How large a world may be.
#[derive(Clone, Copy)]
struct Scope {
    /// The nodes of a kind, unless their number is a constant.
    nodes: usize,
    /// The packets, the callers, and the strings besides those of the program.
    values: usize,
    /// The least int, and the greatest, which is also the greatest length of a list.
    ints: (i128, i128),
    /// So many other constants of the formulas are ints, too, each with its neighbours.
    constants: usize,
}

const SCOPES: [Scope; 5] = [
    Scope { nodes: 1, values: 1, ints: (0, 1), constants: 0 },
    Scope { nodes: 2, values: 2, ints: (0, 2), constants: 0 },
    Scope { nodes: 3, values: 3, ints: (-1, 3), constants: 0 },
    Scope { nodes: 3, values: 3, ints: (-1, 3), constants: 4 },
    Scope { nodes: 5, values: 4, ints: (-2, 5), constants: 2 },
];

/// So many examples are proposed for a condition in a scope.
const PROPOSALS_MAX: usize = 8;

/// Each solution gives two of them, and the next differs from it in up to so many values on purpose.
const CHANGES_MAX: usize = 32;

/// The most work of the solver in a scope.
const WORK_OF_SOLVER: u64 = 10_000_000;

/// That is counted after each query. Within one, the solver gives up the scope when it has asked so often whether to stop.
const POLLS_MAX: u64 = 4_000;

/// An instance of a system, and a world from which a step may break an invariant. Instants and durations are numbers of
/// [units](crate::Time::unit_us).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    /// The value of each parameter.
    pub arguments: Vec<Value>,
    /// The world before the step. `None` if the invariant may be false at the start.
    pub before: Option<Sample>,
    /// The history of this world.
    pub trace: Vec<Value>,
    /// The inputs of the step, each as a caller and a body.
    pub inputs: Vec<(u32, Value)>,
}

/// Formulas that hold together if a step breaks an invariant.
pub(crate) struct Condition<'w> {
    pub(crate) formulas: Vec<Term>,
    /// The world before the step. `None` at the start.
    pub(crate) before: Option<&'w World>,
    /// The world after it. Its history has the input.
    pub(crate) after: &'w World,
}

/// What `confirm` makes of the first example of some conditions that it accepts. Smaller ones come first.
pub(crate) fn find<T>(
    translator: &Translator<'_>,
    conditions: &[Condition<'_>],
    work: &Work<'_>,
    confirm: &mut dyn FnMut(&Example) -> Option<T>,
) -> Option<T> {
    let formulas: Vec<Term> = conditions.iter().flat_map(|it| it.formulas.iter().copied()).collect();
    let literals = reading::Literals::of(translator, &formulas);
    SCOPES.into_iter().take_while(|_| !work.is_exhausted()).find_map(|scope| {
        let (polls, most) = (Cell::new(0), Cell::new(POLLS_MAX));
        let stop = || polls.replace(polls.get() + 1) > most.get() || work.is_stopped();
        Work::new(&stop).with_at_most(WORK_OF_SOLVER, |limited| {
            let mut unfolding = Unfolding::new(scope, &literals.numbers, limited, work);
            literals.name_values(translator, &mut unfolding);
            let found = conditions.iter().take_while(|_| !limited.is_exhausted()).find_map(|condition| {
                let mut assumed: Vec<Bit> =
                    condition.formulas.iter().map(|it| unfolding.truth(*it)).collect();
                // The solver also asks while it reads the clauses.
                most.set(POLLS_MAX + unfolding.size as u64 / 16);
                let mut preferred = Vec::new();
                for proposal in 1..=PROPOSALS_MAX {
                    let mut solved = unfolding.smallest(&assumed, &preferred)?;
                    // No formula says that a step may fault without a key or an element.
                    solved.filler = (proposal % 2 == 0).into();
                    let example = literals.example(translator, condition, &mut solved);
                    if let Some(confirmed) = example.and_then(|example| confirm(&example)) {
                        return Some(confirmed);
                    }
                    if solved.filler == 1 {
                        // A world that is nearly the same would probably be rejected for the same reason.
                        preferred = solved
                            .read
                            .iter()
                            .step_by(proposal / 2)
                            .take(CHANGES_MAX)
                            .map(|it| !*it)
                            .collect();
                        assumed.push(!unfolding.circuit.all(solved.read));
                    }
                }
                None
            });
            work.add(if limited.is_exhausted() { WORK_OF_SOLVER } else { 0 });
            found
        })
    })
}
