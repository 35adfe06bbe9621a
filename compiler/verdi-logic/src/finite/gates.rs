//! Propositional formulas, and solvers that each get the part of them which their questions need.

use crate::solver::bit::Bit;
use crate::solver::work::Work;
use batsat::{Callbacks, Lit, Solver, SolverInterface, Var, lbool};
use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;
use std::rc::Rc;

/// The conflicts that one question may take, and those of the search for a solution with little in it.
const CONFLICTS_MAX: u64 = 30_000;
const SPARSE_CONFLICTS_MAX: u64 = 200;

/// [`Sat::solution`] looks at its work after so many conflicts.
const CONFLICTS_BETWEEN_POLLS: u64 = 500;

/// Variables and conjunctions. Equal conjunctions are stored once.
pub(crate) struct Gates {
    /// The parts of each conjunction. A variable has none, and the first one is true.
    parts: Vec<Rc<[Bit]>>,
    known: FxHashMap<Rc<[Bit]>, Bit>,
    /// Clauses that always hold.
    required: Vec<Vec<Bit>>,
    /// How often a conjunction was made or found since this was reset.
    pub(super) work: u64,
}

impl Default for Gates {
    fn default() -> Self {
        Self {
            parts: vec![Rc::default()],
            known: FxHashMap::default(),
            required: vec![vec![Bit::TRUE]],
            work: 0,
        }
    }
}

impl Gates {
    /// A new variable. Solutions prefer it to be false.
    pub(super) fn fresh(&mut self) -> Bit {
        self.parts.push(Rc::default());
        Bit::of_variable(self.parts.len() as u32 - 1)
    }

    pub(super) fn require(&mut self, clause: Vec<Bit>) {
        if !clause.contains(&Bit::TRUE) {
            self.required.push(clause);
        }
    }

    pub(crate) fn all(&mut self, bits: impl IntoIterator<Item = Bit>) -> Bit {
        let mut parts: SmallVec<Bit, 8> = bits.into_iter().filter(|it| *it != Bit::TRUE).collect();
        parts.sort_unstable();
        parts.dedup();
        self.work += 1;
        match parts.as_slice() {
            [] => Bit::TRUE,
            [only] | [only @ Bit::FALSE, ..] => *only,
            parts if parts.windows(2).any(|pair| pair[0] == !pair[1]) => Bit::FALSE,
            parts => self.known.get(parts).copied().unwrap_or_else(|| {
                let gate = Bit::of_variable(self.parts.len() as u32);
                self.parts.push(parts.into());
                self.known.insert(Rc::clone(&self.parts[gate.variable() as usize]), gate);
                gate
            }),
        }
    }

    pub(super) fn and(&mut self, a: Bit, b: Bit) -> Bit {
        self.all([a, b])
    }

    /// Whether both bits of some pair hold.
    pub(super) fn any_pair(&mut self, pairs: impl IntoIterator<Item = (Bit, Bit)>) -> Bit {
        let denied: SmallVec<Bit, 8> = pairs.into_iter().map(|(a, b)| !self.and(a, b)).collect();
        !self.all(denied)
    }

    fn parts(&self, bit: Bit) -> &[Bit] {
        &self.parts[bit.variable() as usize]
    }
}

/// How many more conflicts the solver may have.
#[derive(Default)]
struct Conflicts(u64);

impl Callbacks for Conflicts {
    fn on_new_clause(&mut self, _clause: &[Lit], source: batsat::ClauseKind) {
        self.0 = self.0.saturating_sub(u64::from(source == batsat::ClauseKind::Learnt));
    }

    fn stop(&self) -> bool {
        self.0 == 0
    }
}

pub(crate) enum Outcome {
    /// For each assumption, whether it was needed.
    Unsatisfiable(Vec<bool>),
    Satisfiable(Assignment),
    Unknown,
}

/// Two solvers. The first chooses only variables, and tries `false` first, so its solutions have little in them. The second also chooses gates,
/// which shortens hard proofs.
pub(crate) struct Sat([Engine; 2]);

impl Default for Sat {
    fn default() -> Self {
        Self([false, true].map(|chooses_gates| Engine { chooses_gates, ..Engine::default() }))
    }
}

impl Sat {
    pub(super) fn solve(&mut self, gates: &Gates, assumed: &[Bit], work: &Work<'_>) -> Outcome {
        match self.0[0].solve(gates, assumed, SPARSE_CONFLICTS_MAX, work) {
            Outcome::Unknown => self.0[1].solve(gates, assumed, CONFLICTS_MAX, work),
            outcome => outcome,
        }
    }

    /// A solution in which some bits hold. The search has no limit but the work, which it looks at often.
    pub(crate) fn solution(&mut self, gates: &Gates, assumed: &[Bit], work: &Work<'_>) -> Option<Assignment> {
        let mut outcome = self.0[0].solve(gates, assumed, SPARSE_CONFLICTS_MAX, work);
        while matches!(outcome, Outcome::Unknown) && !work.is_exhausted() {
            outcome = self.0[1].solve(gates, assumed, CONFLICTS_BETWEEN_POLLS, work);
        }
        if let Outcome::Satisfiable(assignment) = outcome { Some(assignment) } else { None }
    }
}

#[derive(Default)]
struct Engine {
    chooses_gates: bool,
    solver: Solver<Conflicts>,
    loaded: FxHashMap<u32, Var>,
    /// The variables among them.
    inputs: Vec<(u32, Var)>,
    /// How many of the required clauses it has.
    required: usize,
}

impl Engine {
    fn literal(&mut self, gates: &Gates, bit: Bit) -> Lit {
        let variable = self.loaded.get(&bit.variable()).copied().unwrap_or_else(|| self.load(gates, bit));
        Lit::new(variable, !bit.is_negated())
    }

    fn load(&mut self, gates: &Gates, bit: Bit) -> Var {
        let parts: Vec<Lit> = gates.parts(bit).iter().map(|part| self.literal(gates, *part)).collect();
        let variable = match self.chooses_gates {
            true => self.solver.new_var_default(),
            false => self.solver.new_var(lbool::FALSE, parts.is_empty()),
        };
        self.loaded.insert(bit.variable(), variable);
        if parts.is_empty() {
            self.inputs.push((bit.variable(), variable));
            return variable;
        }
        let (gate, mut clause) = (Lit::new(variable, true), Vec::new());
        for part in &parts {
            clause.clear();
            clause.extend([!gate, *part]);
            self.solver.add_clause_reuse(&mut clause);
        }
        self.solver.add_clause_reuse(&mut parts.into_iter().map(|part| !part).chain([gate]).collect());
        variable
    }

    fn solve(&mut self, gates: &Gates, assumed: &[Bit], conflicts: u64, work: &Work<'_>) -> Outcome {
        let done = |this: &Self| this.solver.num_propagations() / 2 + 6 * this.loaded.len() as u64;
        let before = done(self);
        for clause in &gates.required[std::mem::replace(&mut self.required, gates.required.len())..] {
            let mut clause = clause.iter().map(|bit| self.literal(gates, *bit)).collect();
            self.solver.add_clause_reuse(&mut clause);
        }
        let assumed: Vec<Lit> = assumed.iter().map(|bit| self.literal(gates, *bit)).collect();
        self.solver.cb_mut().0 = conflicts;
        let result = if work.is_exhausted() { lbool::UNDEF } else { self.solver.solve_limited(&assumed) };
        work.add(done(self) - before + 20 * (conflicts - self.solver.cb().0));
        if result == lbool::FALSE {
            Outcome::Unsatisfiable(
                assumed.iter().map(|it| self.solver.unsat_core_contains_lit(!*it)).collect(),
            )
        } else if result == lbool::TRUE {
            let values = self.inputs.iter().map(|(at, it)| (*at, self.solver.value_var(*it) == lbool::TRUE));
            Outcome::Satisfiable(Assignment { values: values.collect(), reasons: FxHashSet::default() })
        } else {
            Outcome::Unknown
        }
    }
}

/// A solution. The variables that it does not name are false.
pub(crate) struct Assignment {
    values: FxHashMap<u32, bool>,
    /// The gates and variables whose values are enough for what was justified.
    reasons: FxHashSet<u32>,
}

impl Assignment {
    pub(crate) fn value(&mut self, gates: &Gates, bit: Bit) -> bool {
        let value = self.values.get(&bit.variable()).copied().unwrap_or_else(|| {
            let parts = gates.parts(bit);
            let value =
                bit.variable() == 0 || !parts.is_empty() && parts.iter().all(|it| self.value(gates, *it));
            self.values.insert(bit.variable(), value);
            value
        });
        value != bit.is_negated()
    }

    /// Notes why a bit has its value.
    pub(super) fn justify(&mut self, gates: &Gates, bit: Bit) {
        if !self.reasons.insert(bit.variable()) {
            return;
        }
        let parts = gates.parts(bit);
        let false_ones: Vec<Bit> = parts.iter().copied().filter(|it| !self.value(gates, *it)).collect();
        match false_ones.into_iter().min_by_key(|it| !self.reasons.contains(&it.variable())) {
            Some(reason) => self.justify(gates, reason),
            None => parts.iter().for_each(|part| self.justify(gates, *part)),
        }
    }

    /// Whether a bit, or one of its parts, is among the reasons.
    pub(super) fn matters(&self, gates: &Gates, bit: Bit) -> bool {
        let is_reason = |bit: &Bit| bit.known().is_none() && self.reasons.contains(&bit.variable());
        is_reason(&bit) || gates.parts(bit).iter().any(is_reason)
    }
}
