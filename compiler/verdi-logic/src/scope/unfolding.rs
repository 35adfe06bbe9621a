//! Formulas as a circuit without arithmetic. Each sort has a few values, a function is a table, and quantifiers and totals are unfolded.

use super::Scope;
use crate::logic::{Family, Head, Sort, Symbol, Term};
use crate::solver::bit::Bit;
use crate::solver::circuit::{Answer, Circuit, Solution};
use crate::solver::work::Work;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A scope is given up after so many terms and gates.
const SIZE_MAX: usize = 1_500_000;

/// The most nodes of a kind whose number is a constant.
const NODES_MAX: i128 = 16;

/// A function that has facts may have any result up to the size of its arguments, if these are at most so large.
const RESULT_MAX: i128 = 32;

/// The values that a term may have, in ascending order. Exactly one of the bits holds. A formula is 0 or 1, and the values of a sort that can
/// only be compared are numbered from 0 on.
type Cases = Rc<[(i128, Bit)]>;

type Values = SmallVec<[i128; 3]>;

/// A function with values for its arguments.
type Cell = (Symbol, Values);

pub(super) struct Unfolding<'w> {
    pub(super) circuit: Circuit<'w>,
    /// The work of the whole search.
    work: &'w Work<'w>,
    scope: Scope,
    /// The values of unknown ints, and the keys of sets and maps.
    ints: Vec<i128>,
    /// For each value of a sort: whether it exists. Then so do those before it.
    sorts: IndexMap<Sort, Rc<[Bit]>, FxBuildHasher>,
    /// How many values of a sort have a name.
    named: FxHashMap<Sort, usize>,
    cells: IndexMap<Cell, Cases, FxBuildHasher>,
    /// For a family and values of its parameters: whether a formula applies one of its functions to them.
    applied: FxHashMap<(Family, Values), Bit>,
    /// Those whose facts are not required yet.
    pending: Vec<(Family, Values)>,
    /// The values of variables, the innermost last.
    bound: Vec<(Term, i128)>,
    /// For a term and the values of its free variables.
    known: FxHashMap<(Term, Values), Cases>,
    /// About how many terms and gates there are.
    pub(super) size: usize,
    /// In a solution: the value of each cell, with the bit that stands for it in the circuit that was solved.
    solution: Option<FxHashMap<Cell, (i128, Bit)>>,
    /// These bits, for the cells that were read.
    pub(super) read: Vec<Bit>,
    /// The value of the bools and ints that no formula mentions: 0 or 1.
    pub(super) filler: i128,
}

impl<'w> Unfolding<'w> {
    /// `constants` are those of the formulas. The solver stops when `limited` does.
    pub(super) fn new(
        scope: Scope,
        constants: &BTreeSet<i128>,
        limited: &'w Work<'w>,
        work: &'w Work<'w>,
    ) -> Self {
        let mut ints: BTreeSet<i128> = (scope.ints.0..=scope.ints.1).collect();
        let large = constants.range(scope.ints.1..).take(scope.constants);
        ints.extend(large.flat_map(|it| [it - 1, *it, it + 1]));
        Self::with_ints(scope, ints.into_iter().collect(), limited, work)
    }

    fn with_ints(scope: Scope, ints: Vec<i128>, limited: &'w Work<'w>, work: &'w Work<'w>) -> Self {
        Self {
            circuit: Circuit::new(limited),
            work,
            scope,
            ints,
            sorts: IndexMap::default(),
            named: FxHashMap::default(),
            cells: IndexMap::default(),
            applied: FxHashMap::default(),
            pending: Vec::new(),
            bound: Vec::new(),
            known: FxHashMap::default(),
            size: 0,
            solution: None,
            read: Vec::new(),
            filler: 0,
        }
    }

    /// Gives a function a value for some arguments, before any formula applies it. Its facts are taken for granted there.
    pub(super) fn define(&mut self, application: Term, args: &[i128], value: i128) {
        if let Head::Apply(symbol) = application.node().head {
            self.cells.insert((symbol, args.into()), constant(value));
        }
    }

    /// Gives a constant the first value of its sort that no other has.
    pub(super) fn name(&mut self, term: Term) {
        let named = self.named.entry(term.sort()).or_default();
        *named += 1;
        let value = *named as i128 - 1;
        self.define(term, &[], value);
    }

    /// A solution in which some bits hold, with few values of each sort, and then with many of the bits that are `preferred`. Every term is a constant in it.
    pub(super) fn smallest(&mut self, assumed: &[Bit], preferred: &[Bit]) -> Option<Self> {
        self.require_facts();
        let (mut assumed, mut solution) = (assumed.to_vec(), self.solve(assumed)?);
        for exists in self.sorts.values().cloned().collect::<Vec<_>>() {
            _ = exists.iter().rev().all(|last| self.prefer(!*last, &mut assumed, &mut solution));
        }
        for bit in preferred {
            self.prefer(*bit, &mut assumed, &mut solution);
        }
        let mut solved = Self::with_ints(self.scope, self.ints.clone(), self.circuit.work, self.work);
        let within = |bits: &[Bit]| bits.iter().map(|it| Bit::constant(solution.value(*it))).collect();
        solved.sorts = self.sorts.iter().map(|(sort, exists)| (*sort, within(exists))).collect();
        let chosen = |(cell, cases): (&Cell, &Cases)| {
            Some((cell.clone(), *cases.iter().find(|it| solution.value(it.1))?))
        };
        solved.solution = Some(self.cells.iter().filter_map(chosen).collect());
        Some(solved)
    }

    /// Adds a bit to the assumptions of a solution, if there is one with it. Returns whether there is.
    fn prefer(&mut self, bit: Bit, assumed: &mut Vec<Bit>, solution: &mut Solution) -> bool {
        assumed.push(bit);
        if !solution.value(bit) {
            let Some(other) = self.solve(assumed) else {
                assumed.pop();
                return false;
            };
            *solution = other;
        }
        true
    }

    fn solve(&mut self, assumed: &[Bit]) -> Option<Solution> {
        if self.is_too_large() || self.work.is_exhausted() || self.circuit.is_exhausted() {
            return None;
        }
        self.work.add(self.size as u64 / 16);
        match self.circuit.solve(assumed) {
            Answer::Satisfiable(solution) => Some(solution),
            Answer::Unsatisfiable | Answer::Unknown => None,
        }
    }

    fn is_too_large(&self) -> bool {
        self.size > SIZE_MAX
    }

    fn require_facts(&mut self) {
        while let Some((family, args)) = self.pending.pop() {
            let parameters = family.parameters();
            let mut unless = vec![!self.applied[&(family, args.clone())]];
            for (parameter, value) in parameters.iter().zip(&args) {
                unless.push(!self.exists(parameter.sort(), *value));
            }
            for fact in family.facts() {
                let holds = self.with_values(&parameters, &args, |this| this.truth(fact));
                self.circuit.require_any(&[&unless[..], &[holds]].concat());
            }
        }
    }

    /// Gives some variables values. Returns what [`Self::unbind`] needs to take them back.
    pub(super) fn bind(&mut self, variables: &[Term], values: &[i128]) -> usize {
        let depth = self.bound.len();
        self.bound.extend(variables.iter().copied().zip(values.iter().copied()));
        depth
    }

    pub(super) fn unbind(&mut self, depth: usize) {
        self.bound.truncate(depth);
    }

    fn with_values<T>(&mut self, variables: &[Term], values: &[i128], run: impl FnOnce(&mut Self) -> T) -> T {
        let depth = self.bind(variables, values);
        let result = run(self);
        self.unbind(depth);
        result
    }

    fn value_of(&self, variable: Term) -> i128 {
        self.bound.iter().rfind(|it| it.0 == variable).map_or(0, |it| it.1)
    }

    /// For each value of a sort that can only be compared: whether it exists.
    pub(super) fn elements(&mut self, sort: Sort) -> Rc<[Bit]> {
        if let Some(known) = self.sorts.get(&sort) {
            return Rc::clone(known);
        }
        let exists: Rc<[Bit]> = match sort.size() {
            Some(size) => {
                let most = size.as_int().map_or(self.scope.nodes as i128, |it| it.min(NODES_MAX));
                let size = self.cases(size);
                let mut exceeds =
                    |bound: i128| self.circuit.any(size.iter().filter(|it| it.0 > bound).map(|it| it.1));
                let (exists, is_too_large) = ((0..most).map(&mut exceeds).collect(), exceeds(most));
                self.circuit.require(!is_too_large);
                exists
            }
            None => {
                let named = self.named.get(&sort).copied().unwrap_or(0);
                let others = self.descending(self.scope.values - usize::from(named == 0));
                std::iter::repeat_n(Bit::TRUE, named.max(1)).chain(others).collect()
            }
        };
        self.sorts.insert(sort, Rc::clone(&exists));
        exists
    }

    fn exists(&mut self, sort: Sort, value: i128) -> Bit {
        match sort {
            Sort::Bool | Sort::Int => Bit::TRUE,
            Sort::Opaque(_) => self.elements(sort).get(value as usize).copied().unwrap_or(Bit::FALSE),
        }
    }

    /// New bits, each of which holds only if the one before it does.
    fn descending(&mut self, count: usize) -> Vec<Bit> {
        let bits: Vec<Bit> = (0..count).map(|_| self.circuit.fresh()).collect();
        bits.windows(2).for_each(|pair| self.circuit.require_any(&[pair[0], !pair[1]]));
        bits
    }

    /// All combinations of values for the variables of a formula or a weight, each with whether these exist.
    pub(super) fn combinations(&mut self, variables: &[Term], body: Term) -> Vec<(Values, Bit)> {
        let mut domains: Vec<Cases> = Vec::new();
        for variable in variables {
            domains.push(match variable.sort() {
                Sort::Bool => [(0, Bit::TRUE), (1, Bit::TRUE)].into(),
                Sort::Int => {
                    let ints = self.ints_for(*variable, variables, body);
                    ints.into_iter().map(|it| (it, Bit::TRUE)).collect()
                }
                sort => (0..).zip(self.elements(sort).iter().copied()).collect(),
            });
        }
        self.rows(&domains)
    }

    /// A step may add a key that no unknown int is, and make a list longer than the scope allows.
    fn ints_for(&mut self, variable: Term, variables: &[Term], body: Term) -> BTreeSet<i128> {
        let mut ints: BTreeSet<i128> = self.ints.iter().copied().collect();
        let free = &body.node().free;
        let is_outer =
            |term: &Term| term.node().free.iter().all(|it| free.contains(it) && !variables.contains(it));
        let terms = body.subterms(|it| it.mentions(&[variable]));
        self.size += terms.len() / 8;
        for node in terms.into_iter().filter(|it| it.mentions(&[variable])).map(Term::node) {
            let limits = match node.head {
                Head::Equal if node.args.contains(&variable) => node.args.clone(),
                Head::AtMostZero => vec![variable - node.args[0], variable + node.args[0]],
                _ => continue,
            };
            for limit in limits.into_iter().filter(is_outer) {
                let values = self.cases(limit);
                ints.extend(values.iter().map(|it| it.0));
                let last = values.last().filter(|_| node.head == Head::AtMostZero);
                ints.extend(last.into_iter().flat_map(|it| 0..it.0.min(RESULT_MAX)));
            }
        }
        ints
    }

    /// All ways to take one case of each term.
    fn rows(&mut self, terms: &[Cases]) -> Vec<(Values, Bit)> {
        let mut rows = vec![(Values::new(), Bit::TRUE)];
        for cases in terms {
            self.size += rows.len() * cases.len();
            if self.is_too_large() {
                return Vec::new();
            }
            let mut longer = Vec::new();
            for (row, holds) in &rows {
                for (value, bit) in cases.iter() {
                    let row = row.iter().copied().chain([*value]).collect();
                    longer.push((row, self.circuit.and(*holds, *bit)));
                }
            }
            rows = longer;
            rows.retain(|it| it.1 != Bit::FALSE);
        }
        rows
    }

    pub(super) fn truth(&mut self, formula: Term) -> Bit {
        is(&self.cases(formula), 1)
    }

    /// The value of a term in a solution.
    pub(super) fn value(&mut self, term: Term) -> i128 {
        self.cases(term)[0].0
    }

    fn cases(&mut self, term: Term) -> Cases {
        let node = term.node();
        if matches!(node.head, Head::Variable(_) | Head::Bound(_)) {
            return constant(self.value_of(term));
        }
        let key = (term, node.free.iter().map(|it| self.value_of(*it)).collect());
        if let Some(known) = self.known.get(&key) {
            return Rc::clone(known);
        }
        self.size += if self.work.step() { 1 } else { SIZE_MAX };
        if self.is_too_large() {
            return constant(0);
        }
        let args = &node.args;
        let cases = match &node.head {
            Head::True | Head::Variable(_) | Head::Bound(_) => constant(1),
            Head::Not => formula(!self.truth(args[0])),
            Head::And => formula(self.all(args, |this, arg| this.truth(*arg))),
            Head::Equal => {
                let (a, b) = (self.cases(args[0]), self.cases(args[1]));
                formula(!self.all(&a, |this, (value, bit)| !this.circuit.and(*bit, is(&b, *value))))
            }
            Head::AtMostZero => formula(self.at_most_zero(args[0])),
            Head::Sum(factors, start) => self.sum(factors, args, *start),
            Head::If => {
                let holds = self.truth(args[0]);
                self.one_of([(args[1], holds), (args[2], !holds)], |this, branch| this.cases(branch))
            }
            Head::Forall => {
                let (variables, body) = (&args[..args.len() - 1], args[args.len() - 1]);
                let rows = self.combinations(variables, body);
                formula(self.all(&rows, |this, (values, exist)| {
                    let holds = this.with_values(variables, values, |this| this.truth(body));
                    this.circuit.or(!*exist, holds)
                }))
            }
            Head::Apply(symbol) => self.application(*symbol, args),
        };
        self.known.insert(key, Rc::clone(&cases));
        cases
    }

    /// Whether something holds of all items. It ends at the first of which it is false.
    fn all<T>(&mut self, items: &[T], mut holds: impl FnMut(&mut Self, &T) -> Bit) -> Bit {
        let mut all = Bit::TRUE;
        for item in items {
            let own = holds(self, item);
            all = self.circuit.and(all, own);
            self.size += usize::from(own.known().is_none());
            if all == Bit::FALSE {
                break;
            }
        }
        all
    }

    /// The value of the alternative whose bit holds.
    fn one_of<T>(
        &mut self,
        alternatives: impl IntoIterator<Item = (T, Bit)>,
        mut cases: impl FnMut(&mut Self, T) -> Cases,
    ) -> Cases {
        let mut merged: BTreeMap<i128, Bit> = BTreeMap::new();
        for (alternative, holds) in alternatives.into_iter().filter(|it| it.1 != Bit::FALSE) {
            for (value, bit) in cases(self, alternative).iter() {
                let (both, known) =
                    (self.circuit.and(holds, *bit), merged.entry(*value).or_insert(Bit::FALSE));
                *known = self.circuit.or(*known, both);
                self.size += 2 * usize::from(both.known().is_none());
            }
        }
        merged.retain(|_, bit| *bit != Bit::FALSE);
        match merged.len() {
            0 | 1 => constant(merged.into_keys().next().unwrap_or(0)),
            _ => merged.into_iter().collect(),
        }
    }

    fn combined(&mut self, a: Cases, b: Cases, result: impl Fn(i128, i128) -> i128) -> Cases {
        let rows = self.rows(&[a, b]);
        self.one_of(rows, |_, row| constant(result(row[0], row[1])))
    }

    fn sum(&mut self, factors: &[i128], terms: &[Term], start: i128) -> Cases {
        factors.iter().zip(terms).fold(constant(start), |sum, (factor, term)| {
            let cases = self.cases(*term);
            self.combined(sum, cases, |a, b| a.saturating_add(b.saturating_mul(*factor)))
        })
    }

    /// The last summand is only compared with the others, which takes fewer gates than adding it.
    fn at_most_zero(&mut self, term: Term) -> Bit {
        let node = term.node();
        let (others, factor, last) = match (&node.head, node.args.split_last()) {
            (Head::Sum(factors, start), Some((last, others))) => {
                (self.sum(factors, others, *start), factors[others.len()], self.cases(*last))
            }
            _ => (constant(0), 1, self.cases(term)),
        };
        let fits = |sum: i128, it: &(i128, Bit)| sum.saturating_add(it.0.saturating_mul(factor)) <= 0;
        if !last.iter().any(|it| fits(others[0].0, it)) {
            return Bit::FALSE;
        }
        self.all(&others, |this, (sum, holds)| match last.iter().all(|it| fits(*sum, it)) {
            true => Bit::TRUE,
            false => {
                let is_small = this.circuit.any(last.iter().filter(|it| fits(*sum, it)).map(|it| it.1));
                this.circuit.or(!*holds, is_small)
            }
        })
    }

    fn application(&mut self, symbol: Symbol, args: &[Term]) -> Cases {
        let family = symbol.data().family;
        let args: Vec<Cases> = args.iter().map(|arg| self.cases(*arg)).collect();
        if let [a, b] = args.as_slice()
            && family == Family::named("product", &[]).0
        {
            return self.combined(Rc::clone(a), Rc::clone(b), i128::saturating_mul);
        }
        let (rows, parameters) = (self.rows(&args), family.parameters().len());
        let cases = self.one_of(rows.iter().cloned(), |this, values| this.cell((symbol, values)));
        // Facts are required only for the arguments that there are, because others may need results that the scope lacks.
        for (values, holds) in rows {
            if let Some(applied) = self.applied.get(&(family, values[..parameters.min(values.len())].into()))
            {
                self.circuit.require_any(&[!holds, *applied]);
            }
        }
        cases
    }

    fn cell(&mut self, cell: Cell) -> Cases {
        if let Some(known) = self.cells.get(&cell) {
            return Rc::clone(known);
        }
        let family = cell.0.data().family;
        let cases = match (family.summand(), &self.solution) {
            (Some((variables, weight)), _) => {
                self.with_values(&family.parameters(), &cell.1, |this| this.total(&variables, weight))
            }
            (None, Some(solution)) => {
                let chosen = solution.get(&cell);
                let filler = if matches!(cell.0.data().sort, Sort::Opaque(_)) { 0 } else { self.filler };
                self.read.extend(chosen.map(|it| it.1));
                constant(chosen.map_or(filler, |it| it.0))
            }
            (None, None) => self.unknown(&cell),
        };
        self.cells.insert(cell, Rc::clone(&cases));
        cases
    }

    fn total(&mut self, variables: &[Term], weight: Term) -> Cases {
        self.combinations(variables, weight).into_iter().fold(constant(0), |sum, (values, exist)| {
            let weight = self.with_values(variables, &values, |this| this.cases(weight));
            let weight = self.one_of([(weight, exist), (constant(0), !exist)], |_, cases| cases);
            self.combined(sum, weight, i128::saturating_add)
        })
    }

    fn unknown(&mut self, (symbol, args): &Cell) -> Cases {
        let data = symbol.data();
        let has_facts = !data.family.facts().is_empty();
        let key = (data.family, args.iter().copied().take(data.family.parameters().len()).collect());
        if has_facts && !self.applied.contains_key(&key) {
            self.applied.insert(key.clone(), self.circuit.fresh());
            self.pending.push(key);
        }
        let mut ints = args.iter().zip(&data.params).filter(|it| *it.1 == Sort::Int).map(|it| *it.0);
        let values: BTreeSet<i128> = match data.sort {
            // So a set or a map has no other keys.
            Sort::Bool if !has_facts && ints.any(|it| !self.ints.contains(&it)) => return constant(0),
            Sort::Bool => return formula(self.circuit.fresh()),
            Sort::Int if data.is_natural => (0..=self.scope.ints.1).collect(),
            Sort::Int if has_facts => {
                let most = ints.map(i128::saturating_abs).fold(self.scope.ints.1 + 1, i128::max);
                self.ints.iter().copied().chain(0..=most.min(RESULT_MAX)).collect()
            }
            Sort::Int => self.ints.iter().copied().collect(),
            sort => (0..self.elements(sort).len().max(1) as i128).collect(),
        };
        // The solver tries false first, and so the values near 0.
        let mut values: Vec<i128> = values.into_iter().collect();
        values.sort_by_key(|it| (*it < 0, it.abs()));
        let is_later = [&[Bit::TRUE], &self.descending(values.len() - 1)[..], &[Bit::FALSE]].concat();
        let mut cases = Vec::new();
        for (value, pair) in values.into_iter().zip(is_later.windows(2)) {
            let (bit, exists) = (self.circuit.and(pair[0], !pair[1]), self.exists(data.sort, value));
            self.circuit.require_any(&[!bit, exists]);
            cases.push((value, bit));
        }
        self.size += cases.len();
        cases.sort_unstable();
        cases.into()
    }
}

fn constant(value: i128) -> Cases {
    [(value, Bit::TRUE)].into()
}

fn formula(holds: Bit) -> Cases {
    holds.known().map_or_else(|| [(0, !holds), (1, holds)].into(), |it| constant(it.into()))
}

/// Whether a term has a value.
fn is(cases: &Cases, value: i128) -> Bit {
    cases.iter().find(|it| it.0 == value).map_or(Bit::FALSE, |it| it.1)
}
