//! Counterexamples to induction, from a small scope: a few nodes and packets, short lists and small numbers.
//!
//! Nothing here is trusted. The translation does not know everything, and a quantifier over the ints is unfolded only for some of them. So an
//! [`Example`] is a proposal, and the caller has an engine confirm it.
//!
//! `verdi-prove/src/counterexample/` runs the example and simplifies it, to show why an invariant has no
//! proof.

mod failures;
mod reading;

pub use failures::{Failures, with_failures};

use crate::agreement::Sample;
use crate::finite::Scope;
use crate::finite::gates::{Assignment, Sat};
use crate::finite::unfold::Unfolder;
use crate::logic::{Term, catching};
use crate::solver::bit::Bit;
use crate::solver::work::Work;
use crate::translate::{Step, Translator, World};
use reading::Literals;
use std::collections::BTreeSet;
use std::ops::Range;
use verdi_core::Value;

/// How large a world may be.
#[derive(Clone, Copy)]
struct Size {
    /// The nodes of a kind, unless their number is a constant. It is also the greatest small int, and the
    /// greatest length of a list.
    nodes: i64,
    /// The packets, the callers, and the strings besides those of the program.
    values: i64,
    /// The least int.
    least: i64,
    /// So many other constants of the formulas are ints, too, each with its neighbours.
    constants: usize,
}

const SIZES: [Size; 5] = [
    Size { nodes: 1, values: 1, least: 0, constants: 0 },
    Size { nodes: 2, values: 2, least: 0, constants: 0 },
    Size { nodes: 3, values: 3, least: -1, constants: 0 },
    Size { nodes: 3, values: 3, least: -1, constants: 4 },
    Size { nodes: 5, values: 4, least: -2, constants: 2 },
];

/// Which examples are looked for.
#[derive(Clone, Debug)]
pub struct Sought {
    /// Positions among the sizes of worlds, which grow.
    pub sizes: Range<usize>,
    /// Whether one is wanted for each condition that has a small one, and not only for the first.
    pub is_for_each: bool,
}

impl Sought {
    /// Worlds with up to two nodes of a kind. A search of these takes milliseconds.
    pub const SMALL: Range<usize> = 0..2;
    /// Those with three.
    pub const MEDIUM: Range<usize> = 2..3;
    /// All that can be searched.
    pub const ALL: Range<usize> = 0..SIZES.len();
}

impl Size {
    fn scope(self, literals: &Literals) -> Scope {
        let mut numbers = BTreeSet::from_iter(self.least..=self.nodes);
        let large = literals.numbers.range(self.nodes..).take(self.constants);
        numbers.extend(large.flat_map(|it| [it - 1, *it, it + 1]));
        Scope {
            nodes: self.nodes,
            packets: self.values,
            numbers: numbers.into_iter().collect(),
            texts: literals.texts.clone(),
            unnamed: self.values,
            is_elastic: true,
        }
    }
}

/// So many examples are proposed for a condition in a scope.
const PROPOSALS_MAX: usize = 8;

/// Each solution gives two of them, and the next differs from it in up to so many values on purpose.
const CHANGES_MAX: usize = 32;

/// The most work of the solver in a scope.
const WORK_OF_SOLVER: u64 = 10_000_000;

/// The most work of unfolding and reading in a scope. It limits the memory of the gates.
const WORK_OF_UNFOLDING: u64 = 5_000_000;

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
    pub(crate) step: &'w Step,
}

/// What `confirm` makes of the examples that it accepts, each with the position of its condition. Smaller
/// ones come first.
pub(crate) fn find<T>(
    translator: &Translator<'_>,
    conditions: &[Condition<'_>],
    sought: &Sought,
    work: &Work<'_>,
    confirm: &mut dyn FnMut(&Example) -> Option<T>,
) -> Vec<(usize, T)> {
    let formulas: Vec<Term> = conditions.iter().flat_map(|it| it.formulas.iter().copied()).collect();
    let literals = Literals::of(translator, &formulas);
    let most = if sought.is_for_each { conditions.len() } else { 1 };
    let mut found: Vec<(usize, T)> = Vec::new();

    for size in sought.sizes.clone() {
        if found.len() == most || !found.is_empty() && size >= Sought::SMALL.end || work.is_exhausted() {
            break;
        }
        let scope = SIZES[size].scope(&literals);
        work.afresh().with_at_most(WORK_OF_SOLVER, |solving| {
            work.with_at_most(WORK_OF_UNFOLDING, |unfolding| {
                let Ok(unfolder) = catching(|| Unfolder::new(translator, &scope, unfolding)) else { return };
                let mut search =
                    Search { translator, literals: &literals, unfolder, sat: Sat::default(), solving };
                for (at, condition) in conditions.iter().enumerate() {
                    if found.len() < most && !solving.is_exhausted() && found.iter().all(|it| it.0 != at) {
                        let confirmed = catching(|| search.confirmed(condition, confirm)).ok().flatten();
                        found.extend(confirmed.map(|it| (at, it)));
                    }
                }
            });
            work.add(if solving.is_exhausted() { WORK_OF_SOLVER } else { 0 });
        });
    }
    found
}

/// The search for examples in one scope.
struct Search<'s, 'p> {
    translator: &'s Translator<'p>,
    literals: &'s Literals,
    unfolder: Unfolder<'s>,
    sat: Sat,
    /// The work of the solver.
    solving: &'s Work<'s>,
}

impl Search<'_, '_> {
    /// What `confirm` makes of the first example of a condition that it accepts.
    fn confirmed<T>(
        &mut self,
        condition: &Condition<'_>,
        confirm: &mut dyn FnMut(&Example) -> Option<T>,
    ) -> Option<T> {
        let mut assumed: Vec<Bit> = condition.formulas.iter().map(|it| self.unfolder.formula(*it)).collect();
        let mut preferred = Vec::new();
        for proposal in 1..=PROPOSALS_MAX {
            let mut assignment = self.smallest(assumed.clone(), &preferred)?;
            // No formula says that a step may fault without a key or an element.
            let is_filled = proposal % 2 == 0;
            let mut solved = self.unfolder.solved(&mut assignment, is_filled.into());
            let example = self.literals.example(self.translator, condition, &mut solved);
            if let Some(confirmed) = example.and_then(|example| confirm(&example)) {
                return Some(confirmed);
            }
            if is_filled {
                // A world that is nearly the same would probably be rejected for the same reason.
                let same = self.unfolder.agreement_with(solved);
                preferred = same.iter().step_by(proposal / 2).take(CHANGES_MAX).map(|it| !*it).collect();
                assumed.push(!self.unfolder.gates.all(same));
            }
        }
        None
    }

    /// A solution in which some bits hold, with few nodes, and then with many `preferred` bits.
    fn smallest(&mut self, mut assumed: Vec<Bit>, preferred: &[Bit]) -> Option<Assignment> {
        let mut assignment = self.sat.solution(&self.unfolder.gates, &assumed, self.solving)?;
        let kinds = self.translator.problem.system.members.kinds.keys();
        for node in kinds.flat_map(|kind| self.translator.any_node(kind).variables) {
            let exist = self.unfolder.elements(node.sort());
            _ = exist.iter().rev().all(|last| self.prefer(!*last, &mut assumed, &mut assignment));
        }
        for bit in preferred {
            self.prefer(*bit, &mut assumed, &mut assignment);
        }
        Some(assignment)
    }

    /// Adds a bit to the assumptions of a solution, if there is one with it. Returns whether there is.
    fn prefer(&mut self, bit: Bit, assumed: &mut Vec<Bit>, assignment: &mut Assignment) -> bool {
        assumed.push(bit);
        if !assignment.value(&self.unfolder.gates, bit) {
            let Some(other) = self.sat.solution(&self.unfolder.gates, assumed, self.solving) else {
                assumed.pop();
                return false;
            };
            *assignment = other;
        }
        true
    }
}
