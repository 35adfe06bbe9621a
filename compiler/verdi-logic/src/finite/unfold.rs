//! Terms as gates. The values of each sort are a few ints, and a function has variables for each combination of them.

use super::Scope;
use super::gates::Gates;
use super::number::Number;
use crate::logic::{Family, Head, Sort, Symbol, Term, give_up};
use crate::solver::bit::Bit;
use crate::solver::work::Work;
use crate::translate::{Translator, first_caller, string};
use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

/// The values of a sort of which nothing is known.
const ELEMENTS: i64 = 3;

/// The most nodes of a kind whose number is fixed.
const FIXED_NODES_MAX: i128 = 8;

/// A step may make numbers that are so much greater than those of the scope.
const MARGIN: i64 = 2;

type Values = SmallVec<[i64; 4]>;

pub(super) struct Unfolder<'w> {
    pub(super) gates: Gates,
    work: &'w Work<'w>,
    scope: Scope,
    /// The ints of the scope, and the next ones.
    wider_numbers: Vec<i64>,
    /// For each value of a sort, whether it exists.
    elements: FxHashMap<Sort, Vec<Bit>>,
    /// The values of variables. Later ones hide earlier ones.
    bindings: Vec<(Term, i64)>,
    /// By a term and the values of its free variables.
    bits: FxHashMap<(Term, Values), Bit>,
    numbers: FxHashMap<(Term, Values), Number>,
    results: FxHashMap<(Symbol, Values), Number>,
    /// Families with values of their parameters, whose facts hold under a condition. The list has those that are not required yet.
    facts: FxHashSet<(Family, Values, Bit)>,
    pending: Vec<(Family, Values, Bit)>,
}

impl<'w> Unfolder<'w> {
    pub(super) fn new(translator: &Translator<'w>, scope: &Scope) -> Self {
        let next = (1..).filter(|it| !scope.numbers.contains(it)).take(MARGIN as usize);
        let mut this = Self {
            gates: Gates::default(),
            work: translator.problem.work,
            scope: scope.clone(),
            wider_numbers: scope.numbers.iter().copied().chain(next).collect(),
            elements: FxHashMap::default(),
            bindings: Vec::new(),
            bits: FxHashMap::default(),
            numbers: FxHashMap::default(),
            results: FxHashMap::default(),
            facts: FxHashSet::default(),
            pending: Vec::new(),
        };
        this.elements.insert(Sort::named("packet"), vec![Bit::TRUE; scope.packets as usize]);
        this.elements.insert(string("").term().sort(), vec![Bit::TRUE; scope.texts.len() + 2]);
        for (at, text) in (0..).zip(&scope.texts) {
            this.numbers.insert((string(text).term(), Values::new()), Number::constant(at));
        }
        this.numbers.insert((first_caller().term(), Values::new()), Number::constant(0));
        translator.problem.system.members.kinds.keys().for_each(|kind| this.number_nodes(translator, kind));
        for requirement in &translator.requirements {
            let holds = this.formula(*requirement);
            this.gates.require(vec![holds]);
        }
        this
    }

    /// The nodes of a kind are their indices.
    fn number_nodes(&mut self, translator: &Translator<'_>, kind: verdi_hir::hir::KindId) {
        let nodes = translator.nodes(kind);
        let Some(first) = nodes.nth(Term::ZERO).cases()[0].fields.first().map(|it| it.term()) else { return };
        let most = nodes.len().as_int().map_or(self.scope.nodes, |it| it.min(FIXED_NODES_MAX) as i64);
        if matches!(nodes.len().node().head, Head::Apply(_)) {
            let count = Number::fresh(&mut self.gates, &Vec::from_iter(0..=most));
            self.numbers.entry((nodes.len(), Values::new())).or_insert(count);
        }
        let count = self.term(nodes.len());
        self.gates.require(vec![!count.at_least(most + 1)]);
        self.elements.insert(first.sort(), (1..=most).map(|at| count.at_least(at)).collect());
        if let Head::Apply(nth) = first.node().head {
            self.results.extend((0..most).map(|at| ((nth, [at][..].into()), Number::constant(at.into()))));
        }
    }

    /// Unfolds a formula, and requires what is known of its functions.
    pub(super) fn formula(&mut self, formula: Term) -> Bit {
        self.term(formula).at_least(1)
    }

    /// The same for any term.
    pub(super) fn term(&mut self, term: Term) -> Number {
        let number = self.number(term);
        while let Some((family, values, when)) = self.pending.pop() {
            let depth = self.bindings.len();
            self.bindings.extend(family.parameters().into_iter().zip(values));
            for fact in family.facts() {
                let holds = self.bit(fact);
                self.gates.require(vec![!when, holds]);
            }
            self.bindings.truncate(depth);
        }
        number
    }

    /// The values of a variable, each with whether it exists.
    fn range(&self, sort: Sort) -> Vec<(i64, Bit)> {
        match (sort, self.elements.get(&sort)) {
            (_, Some(elements)) => (0..).zip(elements.iter().copied()).collect(),
            (Sort::Int, _) => self.wider_numbers.iter().map(|it| (*it, Bit::TRUE)).collect(),
            (Sort::Bool, _) => vec![(0, Bit::TRUE), (1, Bit::TRUE)],
            (Sort::Opaque(_), _) => (0..ELEMENTS).map(|it| (it, Bit::TRUE)).collect(),
        }
    }

    /// Calls a function for each combination of values of some variables, with whether these exist.
    pub(super) fn for_each(&mut self, variables: &[Term], exist: Bit, run: &mut dyn FnMut(&mut Self, Bit)) {
        let Some((first, others)) = variables.split_first() else { return run(self, exist) };
        for (value, exists) in self.range(first.sort()) {
            let exist = self.gates.and(exist, exists);
            self.bindings.push((*first, value));
            self.for_each(others, exist, run);
            self.bindings.pop();
        }
    }

    fn key(&mut self, term: Term) -> (Term, Values) {
        self.work.add(std::mem::take(&mut self.gates.work));
        if !self.work.step() {
            give_up("so much work");
        }
        let value = |variable: &Term| match self.bindings.iter().rfind(|it| it.0 == *variable) {
            Some((_, value)) => *value,
            None => give_up("a definition with an unbound variable"),
        };
        (term, term.node().free.iter().map(value).collect())
    }

    fn bit(&mut self, formula: Term) -> Bit {
        let node = formula.node();
        if node.head == Head::Not {
            return !self.bit(node.args[0]);
        }
        let key = self.key(formula);
        if let Some(known) = self.bits.get(&key) {
            return *known;
        }
        let bit = match &node.head {
            Head::True => Bit::TRUE,
            Head::And => {
                let mut parts = SmallVec::<[Bit; 8]>::new();
                for arg in &node.args {
                    if parts.last() != Some(&Bit::FALSE) {
                        parts.push(self.bit(*arg));
                    }
                }
                self.gates.all(parts)
            }
            Head::Equal => {
                let [one, other] = [0, 1].map(|at| self.number(node.args[at]));
                one.equals(&mut self.gates, &other)
            }
            Head::AtMostZero => {
                let [added, subtracted] = self.sides(node.args[0]);
                added.at_most(&mut self.gates, &subtracted)
            }
            Head::Forall => {
                let (variables, body, mut cases) =
                    (node.args.len() - 1, node.args[node.args.len() - 1], Vec::new());
                self.for_each(&node.args[..variables], Bit::TRUE, &mut |this, exist| {
                    cases.push((exist, !this.bit(body)));
                });
                !self.gates.any_pair(cases)
            }
            Head::Apply(symbol) => self.apply(*symbol, &node.args).at_least(1),
            _ => Bit::constant(key.1[0] == 1),
        };
        self.bits.insert(key, bit);
        bit
    }

    fn number(&mut self, term: Term) -> Number {
        let node = term.node();
        if node.sort == Sort::Bool {
            return Number::of_bit(self.bit(term));
        }
        let key = self.key(term);
        if let Some(known) = self.numbers.get(&key) {
            return known.clone();
        }
        let number = match &node.head {
            Head::Apply(symbol) => self.apply(*symbol, &node.args),
            Head::Sum(..) => {
                let [added, subtracted] = self.sides(term);
                added.plus(&mut self.gates, &subtracted.times(-1))
            }
            Head::If => {
                let condition = self.bit(node.args[0]);
                let cases = [(condition, node.args[1]), (!condition, node.args[2])].into_iter();
                let cases: Vec<_> =
                    cases.filter(|it| it.0 != Bit::FALSE).map(|(when, it)| (when, self.number(it))).collect();
                Number::one_of(&mut self.gates, &cases)
            }
            _ => Number::constant(key.1[0].into()),
        };
        self.numbers.insert(key, number.clone());
        number
    }

    /// Two numbers whose difference is an int.
    fn sides(&mut self, int: Term) -> [Number; 2] {
        let node = int.node();
        let Head::Sum(factors, constant) = &node.head else { return [self.number(int), Number::constant(0)] };
        let mut sides = [Number::constant(*constant), Number::constant(0)];
        for (factor, arg) in factors.iter().zip(&node.args) {
            let (side, product) =
                (&mut sides[usize::from(*factor < 0)], self.number(*arg).times(factor.abs()));
            *side = side.plus(&mut self.gates, &product);
        }
        sides
    }

    fn apply(&mut self, symbol: Symbol, args: &[Term]) -> Number {
        let mut combinations = vec![(Bit::TRUE, Values::new())];
        for arg in args {
            let number = self.number(*arg);
            let mut longer = Vec::new();
            for value in number.values() {
                let is = number.is(&mut self.gates, value);
                let with = |(when, values): &(Bit, Values)| {
                    (self.gates.and(*when, is), values.iter().copied().chain([value]).collect())
                };
                longer.extend(combinations.iter().map(with).filter(|it| it.0 != Bit::FALSE));
            }
            combinations = longer;
        }
        let cases: Vec<_> = combinations
            .into_iter()
            .map(|(when, values)| (when, self.result(symbol, values, when)))
            .collect();
        Number::one_of(&mut self.gates, &cases)
    }

    /// The result of a function for some values, which its arguments have under a condition.
    fn result(&mut self, symbol: Symbol, values: Values, when: Bit) -> Number {
        let data = symbol.data();
        let has_facts = !data.family.facts().is_empty();
        if has_facts {
            let exist = data.params.iter().zip(&values);
            let exist = exist.filter_map(|(sort, at)| self.elements.get(sort)?.get(*at as usize).copied());
            let facts = (data.family, values.clone(), self.gates.all(exist.chain([when])));
            if self.facts.insert(facts.clone()) {
                self.pending.push(facts);
            }
        }
        let key = (symbol, values);
        if let Some(known) = self.results.get(&key) {
            return known.clone();
        }
        let is_outside =
            |(sort, value): (&Sort, &i64)| *sort == Sort::Int && !self.scope.numbers.contains(value);
        let result = match data.sort {
            _ if let Some((variables, weight)) = data.family.summand() => {
                self.total(data.family.parameters().into_iter().zip(key.1.clone()), &variables, weight)
            }
            _ if data.family == Family::named("product", &[]).0 => {
                Number::constant(key.1.iter().map(|it| i128::from(*it)).product())
            }
            // Sets and maps have only keys of the scope.
            Sort::Bool if !has_facts && data.params.iter().zip(&key.1).any(is_outside) => Number::constant(0),
            Sort::Int if data.is_natural => {
                Number::fresh(&mut self.gates, &Vec::from_iter(0..=self.scope.nodes))
            }
            Sort::Int if !has_facts => Number::fresh(&mut self.gates, &self.scope.numbers),
            sort => {
                let range = self.range(sort);
                let any = Number::fresh(&mut self.gates, &range.iter().map(|it| it.0).collect::<Vec<_>>());
                range
                    .into_iter()
                    .for_each(|(value, exists)| self.gates.require(vec![!any.at_least(value), exists]));
                any
            }
        };
        self.results.insert(key, result.clone());
        result
    }

    fn total(
        &mut self,
        arguments: impl Iterator<Item = (Term, i64)>,
        variables: &[Term],
        weight: Term,
    ) -> Number {
        let (depth, mut total) = (self.bindings.len(), Number::constant(0));
        self.bindings.extend(arguments);
        self.for_each(variables, Bit::TRUE, &mut |this, exist| {
            let cases = [(exist, this.number(weight)), (!exist, Number::constant(0))];
            let summand = Number::one_of(&mut this.gates, &cases);
            total = total.plus(&mut this.gates, &summand);
        });
        self.bindings.truncate(depth);
        total
    }
}
