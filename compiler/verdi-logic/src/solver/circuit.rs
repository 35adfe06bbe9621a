//! Propositional formulas, and the solver that decides them.
//!
//! Formulas are built as gates. Whatever is constant is folded at once, so a formula about a concrete world never reaches
//! the solver.

use crate::solver::arithmetic::{Arithmetic, Linear, Values};
use crate::solver::bit::Bit;
use crate::solver::work::{POLL_EVERY, Work};
use batsat::{Callbacks, Lit, Solver, SolverInterface, SolverOpts, lbool};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;
use std::cell::Cell;

/// Stops the solver after a number of conflicts, so that the result does not depend on the speed of the machine.
#[derive(Debug)]
struct Budget<'w> {
    conflicts: Cell<u64>,
    most: u64,
    /// How often the solver has asked whether to stop.
    polls: Cell<u64>,
    work: &'w Work<'w>,
}

impl Callbacks for Budget<'_> {
    fn on_new_clause(&mut self, _clause: &[Lit], _source: batsat::ClauseKind) {
        self.conflicts.set(self.conflicts.get() + 1);
    }

    fn stop(&self) -> bool {
        // The count stays where the proof was stopped: the solver asks again, and would restart if the answer changed.
        let is_stopped = self.polls.get().is_multiple_of(POLL_EVERY) && self.work.is_stopped();
        self.polls.set(self.polls.get() + u64::from(!is_stopped));
        is_stopped || self.conflicts.get() > self.most
    }
}

/// The answer to a query.
#[derive(Clone, Debug)]
pub(crate) enum Answer {
    /// No world satisfies it.
    Unsatisfiable,
    /// The truth values of a solution.
    Satisfiable(Solution),
    /// The budget was used up, or no whole numbers were found.
    Unknown,
}

/// A solution: a value for every variable.
#[derive(Clone, Debug)]
pub(crate) struct Solution {
    bits: Vec<bool>,
    /// The values of the ints, as far as they are whole.
    pub(crate) ints: Vec<Option<i64>>,
}

impl Solution {
    /// Whether a bit is true in it.
    pub(crate) fn value(&self, bit: Bit) -> bool {
        self.bits.get(bit.variable() as usize).copied().unwrap_or(false) ^ bit.is_negated()
    }
}

/// The conflicts that one query may take.
const CONFLICTS_MAX: u64 = 200_000;
/// How often the arithmetic of a solution may be refuted in one query.
const REFUTATIONS_MAX: usize = 20_000;
/// How often a sum that was found to lie between two whole numbers is set apart from both in one query. Without a limit, the search may
/// not end.
const SPLITS_MAX: usize = 50;
/// The same in a circuit that [accepts fractions](Circuit::accepts_fractions).
const SPLITS_BEFORE_FRACTIONS: usize = 4;

/// What a variable stands for.
#[derive(Clone, Copy, Debug)]
enum Meaning {
    Any,
    /// Both of these hold.
    And(Bit, Bit),
    /// An inequality holds.
    AtMost,
}

/// Gates and inequalities, and what is required of them.
pub(crate) struct Circuit<'w> {
    /// What the whole proof has done so far.
    pub(crate) work: &'w Work<'w>,
    solver: Option<Solver<Budget<'w>>>,
    /// Whether a solution may have ints that are not whole, if no other is found soon.
    pub(super) accepts_fractions: bool,
    meanings: Vec<Meaning>,
    gates: FxHashMap<(Bit, Bit), Bit>,
    arithmetic: Arithmetic,
    /// What is required: one of each of these.
    required: Vec<Vec<Bit>>,
    /// How many of them the solver knows.
    known: usize,
    /// What follows from the meanings of the variables, and the solver does not know yet.
    clauses: Vec<SmallVec<Bit, 4>>,
}

impl<'w> Circuit<'w> {
    /// A circuit of which nothing is required.
    pub(crate) fn new(work: &'w Work<'w>) -> Self {
        Self {
            work,
            solver: None,
            accepts_fractions: false,
            // Variable 0 is the constant.
            meanings: vec![Meaning::Any],
            gates: FxHashMap::default(),
            arithmetic: Arithmetic::default(),
            required: Vec::new(),
            known: 0,
            clauses: Vec::new(),
        }
    }

    /// Whether the whole proof has done as much as it may.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.work.is_exhausted()
    }

    /// A new variable.
    pub(crate) fn fresh(&mut self) -> Bit {
        self.variable(Meaning::Any)
    }

    fn variable(&mut self, meaning: Meaning) -> Bit {
        self.meanings.push(meaning);
        Bit::of_variable(self.meanings.len() as u32 - 1)
    }

    /// A new integer variable.
    pub(crate) fn fresh_int(&mut self) -> Linear {
        Linear::variable(self.arithmetic.fresh())
    }

    /// Requires that one of these holds.
    pub(crate) fn require_any(&mut self, clause: &[Bit]) {
        if !clause.contains(&Bit::TRUE) {
            self.required.push(clause.iter().copied().filter(|bit| *bit != Bit::FALSE).collect());
        }
    }

    /// `a && b`.
    pub(crate) fn and(&mut self, a: Bit, b: Bit) -> Bit {
        let (a, b) = if a <= b { (a, b) } else { (b, a) };
        if a == Bit::TRUE || a == b {
            return b;
        }
        if a == Bit::FALSE || a == !b {
            return Bit::FALSE;
        }
        if let Some(known) = self.gates.get(&(a, b)) {
            return *known;
        }
        let gate = self.variable(Meaning::And(a, b));
        self.gates.insert((a, b), gate);
        self.define(gate, a, b);
        gate
    }

    /// Says that a gate holds if both others do, and only then.
    fn define(&mut self, gate: Bit, a: Bit, b: Bit) {
        self.clauses.extend([
            SmallVec::from([!gate, a]),
            SmallVec::from([!gate, b]),
            SmallVec::from([gate, !a, !b]),
        ]);
    }

    /// Whether all of these hold.
    pub(crate) fn all(&mut self, bits: impl IntoIterator<Item = Bit>) -> Bit {
        let mut all = Bit::TRUE;
        for bit in bits {
            all = self.and(all, bit);
        }
        all
    }

    /// Whether a sum is at most 0.
    pub(crate) fn at_most_zero(&mut self, sum: &Linear) -> Bit {
        if let Some(value) = sum.constant_value() {
            return Bit::constant(value <= 0);
        }
        let (row, bound, positive) = sum.normalized();
        let (atom, neighbours) = match self.arithmetic.atom(&row, bound) {
            Some(known) => (known, [None, None]),
            None => {
                let atom = self.variable(Meaning::AtMost);
                (atom, self.arithmetic.add_atom(row, bound, atom))
            }
        };
        let [lower, upper] = neighbours;
        // `x <= 1` implies `x <= 2`.
        if let Some(lower) = lower {
            self.clauses.push(SmallVec::from([!lower, atom]));
        }
        if let Some(upper) = upper {
            self.clauses.push(SmallVec::from([!atom, upper]));
        }
        if positive { atom } else { !atom }
    }

    /// Whether a solution of everything that is required exists in which all assumptions hold.
    pub(crate) fn solve(&mut self, assumptions: &[Bit]) -> Answer {
        if assumptions.contains(&Bit::FALSE) {
            return Answer::Unsatisfiable;
        }
        if self.work.is_stopped() {
            return Answer::Unknown;
        }
        let mut solver = self.solver.take().unwrap_or_else(|| {
            let budget = Budget { conflicts: Cell::new(0), most: 0, polls: Cell::new(0), work: self.work };
            let mut solver = Solver::new(SolverOpts::default(), budget);
            let always = solver.var_of_int(0);
            solver.add_clause_reuse(&mut vec![Lit::new(always, true)]);
            solver
        });
        let answer = self.solve_with(&mut solver, assumptions);
        self.solver = Some(solver);
        answer
    }

    fn solve_with(&mut self, solver: &mut Solver<Budget<'_>>, assumptions: &[Bit]) -> Answer {
        let conflicts = solver.cb().conflicts.get();
        solver.cb_mut().most = conflicts + CONFLICTS_MAX;
        let assumed: Vec<Lit> = assumptions.iter().map(|bit| literal(solver, *bit)).collect();
        // Inequalities that every solution has to decide.
        let mut splits = Vec::new();
        for _ in 0..REFUTATIONS_MAX {
            let required = self.required[self.known..].iter().map(Vec::as_slice);
            let mut literals = Vec::new();
            for (added, clause) in (1_u64..).zip(required.chain(self.clauses.iter().map(SmallVec::as_slice)))
            {
                if added.is_multiple_of(POLL_EVERY) && self.work.is_stopped() {
                    return Answer::Unknown;
                }
                literals.clear();
                literals.extend(clause.iter().map(|bit| literal(solver, *bit)));
                solver.add_clause_reuse(&mut literals);
            }
            self.known = self.required.len();
            self.clauses.clear();
            let done = solver.num_propagations() + solver.num_decisions();
            let result = solver.solve_limited(&assumed);
            self.work.add(solver.num_propagations() + solver.num_decisions() - done);
            if self.is_exhausted() {
                return Answer::Unknown;
            }
            if result == lbool::FALSE {
                return Answer::Unsatisfiable;
            }
            if result != lbool::TRUE {
                return Answer::Unknown;
            }
            let value = |variable| solver.value_var(batsat::Var::unsafe_from_idx(variable)) == lbool::TRUE;
            let known = solver.num_vars();
            let bits = (0..self.meanings.len() as u32).map(|it| it < known && value(it)).collect();
            let mut solution = Solution { bits, ints: Vec::new() };
            let reasons = self.reasons(&solution, assumptions.iter().chain(&splits).copied().collect());
            let value = |bit: Bit| reasons[bit.variable() as usize].then(|| solution.value(bit));
            self.work.add(self.meanings.len() as u64 / 4);
            match self.arithmetic.solve(value, self.work) {
                Ok(values) => {
                    let is_enough = self.accepts_fractions && splits.len() >= SPLITS_BEFORE_FRACTIONS;
                    if !values.are_whole() && !is_enough {
                        let Some(sum) = values.fractional.as_ref().filter(|_| splits.len() < SPLITS_MAX)
                        else {
                            return Answer::Unknown;
                        };
                        splits.push(self.at_most_zero(sum));
                        continue;
                    }
                    self.complete(&mut solution, &values);
                    return Answer::Satisfiable(solution);
                }
                Err(reason) => self.clauses.push(reason.into_iter().map(|bit| !bit).collect()),
            }
        }
        Answer::Unknown
    }

    /// Variables whose values are enough for a solution in which those that are `open` have theirs, as few inequalities as possible among
    /// them: a contradiction between others does not matter.
    fn reasons(&self, solution: &Solution, mut open: Vec<Bit>) -> Vec<bool> {
        let mut reasons = vec![false; self.meanings.len()];
        let meaning = |bit: Bit| self.meanings[bit.variable() as usize];
        // What is known to be a reason is the best one, and an inequality the worst.
        let cost = |reasons: &[bool], bit: Bit| match meaning(bit) {
            _ if reasons[bit.variable() as usize] => 0,
            Meaning::Any => 1,
            Meaning::And(..) => 2,
            Meaning::AtMost => 3,
        };
        let mut required = self.required.iter();
        loop {
            while let Some(bit) = open.pop() {
                if std::mem::replace(&mut reasons[bit.variable() as usize], true) {
                    continue;
                }
                if let Meaning::And(a, b) = meaning(bit) {
                    match (solution.value(a), solution.value(b)) {
                        (true, true) => open.extend([a, b]),
                        (false, true) => open.push(a),
                        (true, false) => open.push(b),
                        (false, false) => {
                            open.push(if cost(&reasons, b) < cost(&reasons, a) { b } else { a });
                        }
                    }
                }
            }
            let Some(clause) = required.next() else { return reasons };
            let true_ones = clause.iter().filter(|bit| solution.value(**bit));
            open.extend(true_ones.min_by_key(|bit| cost(&reasons, **bit)));
        }
    }

    /// Gives the other variables the values that follow from those of the ints.
    fn complete(&self, solution: &mut Solution, values: &Values) {
        for (atom, holds) in self.arithmetic.truths(values) {
            solution.bits[atom.variable() as usize] = holds;
        }
        for (position, meaning) in self.meanings.iter().enumerate() {
            if let Meaning::And(a, b) = *meaning {
                solution.bits[position] = solution.value(a) && solution.value(b);
            }
        }
        solution.ints = values.whole();
    }
}

fn literal(solver: &mut Solver<Budget<'_>>, bit: Bit) -> Lit {
    Lit::new(solver.var_of_int(bit.variable()), !bit.is_negated())
}
