//! Terms as gates. The values of each sort are a few ints, and a function has variables for each combination of them.

use super::Scope;
use super::gates::{Assignment, Gates};
use super::number::Number;
use crate::logic::{Family, Head, Sort, Symbol, Term, give_up};
use crate::solver::bit::Bit;
use crate::solver::work::Work;
use crate::translate::{Translator, first_caller, string};
use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;
use std::collections::BTreeSet;

/// The most nodes of a kind whose number is fixed, in a scope that is not elastic and in one that is.
const FIXED_NODES_MAX: i128 = 8;
const ELASTIC_NODES_MAX: i128 = 16;

/// An elastic scope has all ints from 0 to a bound or an argument, as far as they are at most so large.
const STRETCH_MAX: i64 = 32;

/// The most combinations of values for the arguments of one application.
const COMBINATIONS_MAX: usize = 1_000_000;

/// A step may make numbers that are so much greater than those of the scope.
const MARGIN: i64 = 2;

/// The most threads before a step at a node of a kind with a number, and at a single node.
const THREADS_OF_EACH: i64 = 2;
const THREADS_OF_SINGLE: i64 = 3;

type Values = SmallVec<i64, 4>;

/// The results of functions in one solution.
struct Solution {
    /// Each with the number that stands for it in the gates that were solved.
    results: FxHashMap<(Symbol, Values), (Number, i64)>,
    /// Those of them that were read.
    read: Vec<(Number, i64)>,
    /// The value of the bools and ints that no formula mentions: 0 or 1.
    filler: i64,
}

pub(crate) struct Unfolder<'w> {
    pub(crate) gates: Gates,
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
    /// If there is one, every term is a constant.
    solution: Option<Solution>,
}

impl<'w> Unfolder<'w> {
    fn empty(scope: &Scope, work: &'w Work<'w>) -> Self {
        let margin = if scope.is_elastic { 0 } else { MARGIN };
        let next = (1..).filter(|it| !scope.numbers.contains(it)).take(margin as usize);
        Self {
            gates: Gates::default(),
            work,
            scope: scope.clone(),
            wider_numbers: scope.numbers.iter().copied().chain(next).collect(),
            elements: FxHashMap::default(),
            bindings: Vec::new(),
            bits: FxHashMap::default(),
            numbers: FxHashMap::default(),
            results: FxHashMap::default(),
            facts: FxHashSet::default(),
            pending: Vec::new(),
            solution: None,
        }
    }

    pub(crate) fn new(translator: &Translator<'_>, scope: &Scope, work: &'w Work<'w>) -> Self {
        let mut this = Self::empty(scope, work);
        this.elements.insert(Sort::named("packet"), vec![Bit::TRUE; scope.packets as usize]);
        this.elements
            .insert(string("").term().sort(), vec![Bit::TRUE; scope.texts.len() + scope.unnamed as usize]);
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
        let node = nodes.nth(Term::ZERO);
        let Some(first) = node.cases()[0].fields.first().map(|it| it.term()) else { return };
        let fixed_max = if self.scope.is_elastic { ELASTIC_NODES_MAX } else { FIXED_NODES_MAX };
        let most = nodes.len().as_int().map_or(self.scope.nodes, |it| it.min(fixed_max) as i64);
        if constant_symbol(nodes.len()).is_some() {
            let count = Number::fresh(&mut self.gates, &Vec::from_iter(0..=most));
            self.numbers.entry((nodes.len(), Values::new())).or_insert(count);
        }
        let count = self.term(nodes.len());
        self.gates.require(vec![!count.at_least(most + 1)]);
        self.elements.insert(first.sort(), (1..=most).map(|at| count.at_least(at)).collect());
        let index = self.scope.is_elastic.then(|| translator.index_of(&node).term());
        for application in [first].into_iter().chain(index) {
            let Head::Apply(symbol) = application.node().head else { continue };
            self.results.extend((0..most).map(|at| ((symbol, [at][..].into()), Number::constant(at.into()))));
        }
    }

    /// Lets the nodes of a kind have few threads. `has` says whether a node has a ticket, and `last` is its last one. Tickets are only told
    /// apart, so they can be the first ones.
    pub(crate) fn limit_tickets(&mut self, has: Term, last: Term) {
        let (Head::Apply(has), Head::Apply(last)) = (&has.node().head, &last.node().head) else { return };
        let (nodes, most) = match last.data().params.first() {
            Some(sort) => {
                (Vec::from_iter(self.range(*sort).iter().map(|it| Values::from([it.0]))), THREADS_OF_EACH)
            }
            None => (vec![Values::new()], THREADS_OF_SINGLE),
        };
        for node in nodes {
            for ticket in self.wider_numbers.iter().filter(|it| !(1..=most).contains(*it)) {
                self.results
                    .insert((*has, node.iter().chain([ticket]).copied().collect()), Number::constant(0));
            }
            self.results.insert((*last, node), Number::constant(most.into()));
        }
    }

    /// If the condition of a step names one packet, lets that be the first one. Packets are interchangeable,
    /// so the solver would otherwise repeat each refutation for each of them.
    pub(super) fn fix_drawn_packet(&mut self, given: Term) {
        let sort = Sort::named("packet");
        let packets = given.subterms(|_| true).into_iter().filter(|it| it.sort() == sort);
        if let [drawn] = Vec::from_iter(packets.filter_map(constant_symbol))[..] {
            self.results.insert((drawn, Values::new()), Number::constant(0));
        }
    }

    /// For each value of a sort with a size, such as the nodes of a kind: whether it exists.
    pub(crate) fn elements(&self, sort: Sort) -> Vec<Bit> {
        self.elements.get(&sort).cloned().unwrap_or_default()
    }

    /// An unfolder in which each term has its value in a solution. The bools and ints that no formula
    /// mentions are `filler`.
    pub(crate) fn solved(&self, assignment: &mut Assignment, filler: i64) -> Self {
        let mut solved = Self::empty(&self.scope, self.work);
        let mut constant = |bit: &Bit| Bit::constant(assignment.value(&self.gates, *bit));
        let sorts = self.elements.iter();
        solved.elements =
            sorts.map(|(sort, exist)| (*sort, exist.iter().map(&mut constant).collect())).collect();
        // Strings, the first caller and numbers of nodes have values without having results.
        let constants = self
            .numbers
            .iter()
            .filter_map(|((term, _), number)| Some(((constant_symbol(*term)?, Values::new()), number)));
        let all = self.results.iter().map(|(key, number)| (key.clone(), number)).chain(constants);
        let results = all.map(|(key, number)| (key, (number.clone(), number.read(&self.gates, assignment))));
        solved.solution = Some(Solution { results: results.collect(), read: Vec::new(), filler });
        solved
    }

    /// The value of a term, if this unfolder is [solved](Self::solved).
    pub(crate) fn value(&mut self, term: Term) -> i64 {
        self.number(term).least()
    }

    /// For each result that was read from a [solved](Self::solved) copy: whether it has that value.
    pub(crate) fn agreement_with(&mut self, solved: Self) -> Vec<Bit> {
        let read = solved.solution.into_iter().flat_map(|it| it.read);
        read.map(|(number, value)| number.is(&mut self.gates, value)).collect()
    }

    /// Unfolds a formula, and requires what is known of its functions.
    pub(crate) fn formula(&mut self, formula: Term) -> Bit {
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
            (Sort::Opaque(_), _) => (0..=self.scope.unnamed).map(|it| (it, Bit::TRUE)).collect(),
        }
    }

    /// The ints for one of the variables of a body, in an elastic scope. A step may add a key that the scope
    /// lacks, and make a list longer than the scope allows.
    fn elastic_range(&mut self, variable: Term, variables: &[Term], body: Term) -> Vec<(i64, Bit)> {
        let mut ints = BTreeSet::from_iter(self.scope.numbers.iter().copied());
        let free = &body.node().free;
        let is_outer =
            |term: &Term| term.node().free.iter().all(|it| free.contains(it) && !variables.contains(it));
        let terms = body.subterms(|it| it.mentions(&[variable]));
        self.work.add(terms.len() as u64 / 8);
        for node in terms.into_iter().filter(|it| it.mentions(&[variable])).map(Term::node) {
            let limits = match node.head {
                Head::Equal if node.args.contains(&variable) => node.args.clone(),
                Head::AtMostZero => vec![variable - node.args[0], variable + node.args[0]],
                _ => continue,
            };
            for limit in limits.into_iter().filter(is_outer) {
                let limit = self.number(limit);
                ints.extend(limit.values());
                let last = limit.values().last().filter(|_| node.head == Head::AtMostZero);
                ints.extend(last.into_iter().flat_map(|it| 0..it.min(STRETCH_MAX)));
            }
        }
        ints.into_iter().map(|it| (it, Bit::TRUE)).collect()
    }

    /// Calls a function for each combination of values for the variables of a body, with whether these exist.
    pub(crate) fn for_each(&mut self, variables: &[Term], body: Term, run: &mut dyn FnMut(&mut Self, Bit)) {
        let range = |variable: &Term| match variable.sort() {
            Sort::Int if self.scope.is_elastic => self.elastic_range(*variable, variables, body),
            sort => self.range(sort),
        };
        let ranges: Vec<_> = variables.iter().map(range).collect();
        self.bind_each(variables, &ranges, Bit::TRUE, run);
    }

    fn bind_each(
        &mut self,
        variables: &[Term],
        ranges: &[Vec<(i64, Bit)>],
        exist: Bit,
        run: &mut dyn FnMut(&mut Self, Bit),
    ) {
        let Some((first, others)) = variables.split_first() else { return run(self, exist) };
        for (value, exists) in &ranges[0] {
            let exist = self.gates.and(exist, *exists);
            self.bindings.push((*first, *value));
            self.bind_each(others, &ranges[1..], exist, run);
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
                let mut parts = SmallVec::<Bit, 8>::new();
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
                self.for_each(&node.args[..variables], body, &mut |this, exist| {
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
                if longer.len() > COMBINATIONS_MAX {
                    give_up("formulas of this size");
                }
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
        if has_facts && self.solution.is_none() {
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
            sort if let Some(solution) = &mut self.solution => {
                let chosen = solution.results.get(&key);
                let filler = if matches!(sort, Sort::Opaque(_)) { 0 } else { solution.filler };
                solution.read.extend(chosen.cloned());
                Number::constant(chosen.map_or(filler, |it| it.1).into())
            }
            // Sets and maps have only keys of the scope.
            Sort::Bool if !has_facts && data.params.iter().zip(&key.1).any(is_outside) => Number::constant(0),
            Sort::Int if data.is_natural => {
                Number::fresh(&mut self.gates, &Vec::from_iter(0..=self.scope.nodes))
            }
            Sort::Int if !has_facts => Number::fresh(&mut self.gates, &self.scope.numbers),
            Sort::Int if self.scope.is_elastic => {
                let most = key.1.iter().map(|it| it.abs()).fold(self.scope.nodes + 1, i64::max);
                let values = self.scope.numbers.iter().copied().chain(0..=most.min(STRETCH_MAX));
                Number::fresh(&mut self.gates, &Vec::from_iter(values))
            }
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
        self.for_each(variables, weight, &mut |this, exist| {
            let cases = [(exist, this.number(weight)), (!exist, Number::constant(0))];
            let summand = Number::one_of(&mut this.gates, &cases);
            total = total.plus(&mut this.gates, &summand);
        });
        self.bindings.truncate(depth);
        total
    }
}

/// The function that a term applies to no arguments, if it is such a term.
fn constant_symbol(term: Term) -> Option<Symbol> {
    let node = term.node();
    match node.head {
        Head::Apply(symbol) if node.args.is_empty() => Some(symbol),
        _ => None,
    }
}
