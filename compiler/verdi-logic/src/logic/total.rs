//! Totals: the sum of a weight over all values of some variables. The size of a set is the total of a weight that is 1 for its elements.
//!
//! A weight is 0 for all but finitely many values, and stays so if a condition in it is replaced by a constant: it has a guard that is made of
//! memberships, ranges and equations.

use super::store::STORE;
use super::{Family, Head, Sort, Substitution, Term, all, any, exists, forall};
use rustc_hash::FxHashMap;

/// So many times a total is split into cases, unless all its cases are no more than [`CASES_MAX`].
const SPLITS_MAX: u32 = 8;
const CASES_MAX: usize = 256;

/// The totals of the cases so far, by their variables and weights.
type Cases = FxHashMap<(Vec<Term>, Term), Term>;

/// The number of values of some variables for which a formula holds.
pub(crate) fn count(variables: &[Term], formula: Term) -> Term {
    total(variables, formula.select(Term::ONE, Term::ZERO))
}

/// From now on, totals over nodes are not split into cases. Cases help the lemmas, but a total that is
/// unfolded for a few nodes would need an adder for each case.
pub(crate) fn keep_whole() {
    STORE.with_borrow_mut(|store| store.keeps_totals_whole = true);
}

pub(crate) fn total(variables: &[Term], weight: Term) -> Term {
    if STORE.with_borrow(|store| store.keeps_totals_whole)
        && matches!(variables, [only] if only.sort().size().is_some())
        && weight.mentions(variables)
    {
        let args = Vec::from_iter(weight.node().free.iter().copied().filter(|it| !variables.contains(it)));
        return symbol_with(&args, variables, weight);
    }

    let mut cases = Cases::default();
    let whole = split(variables, weight, u32::MAX, &mut cases);
    if cases.len() <= CASES_MAX { whole } else { split(variables, weight, SPLITS_MAX, &mut Cases::default()) }
}

fn split(variables: &[Term], weight: Term, splits: u32, cases: &mut Cases) -> Term {
    let key = (variables.to_vec(), weight);
    if let Some(known) = cases.get(&key) {
        return *known;
    }
    let is_too_many = splits > SPLITS_MAX && cases.len() > CASES_MAX;
    let total = split_once(variables, weight, if is_too_many { 0 } else { splits }, cases);
    cases.insert(key, total);
    total
}

/// A step changes a weight for one value, under some conditions. Without these, it is the weight before the step, and has the same symbol.
fn split_once(variables: &[Term], weight: Term, splits: u32, cases: &mut Cases) -> Term {
    if variables.is_empty() || weight == Term::ZERO {
        return weight;
    }
    // With conditions in the weight, the product would not be linear.
    let has_cases = splits > 0 && weight.node().head == Head::If;
    if let [only] = variables
        && let Some(size) = only.sort().size().filter(|_| !weight.mentions(variables) && !has_cases)
    {
        return size.times(weight);
    }
    if splits == 0 {
        return symbol(variables, weight);
    }
    let is_outer = |term: Term| is_outer(term, variables);
    let subterms = weight.subterms(|term| !is_outer(term));
    let with = |formula: Term, value: Term| weight.replace(&[(formula, value)]);
    let point = |formula: &Term| {
        let node = formula.node();
        let sides = (node.head == Head::Equal)
            .then(|| [(node.args[0], node.args[1]), (node.args[1], node.args[0])])?;
        Some((
            *formula,
            sides.into_iter().find(|(variable, value)| variables.contains(variable) && is_outer(*value))?,
        ))
    };
    if let Some((formula, (variable, value))) = subterms.iter().find_map(point) {
        let (elsewhere, at) = (with(formula, Term::FALSE), [(variable, value)]);
        let others: Vec<Term> = variables.iter().copied().filter(|it| *it != variable).collect();
        let rest = split(variables, elsewhere, splits - 1, cases);
        let mut there = |weight: Term| split(&others, weight.replace(&at), splits - 1, cases);
        return rest + there(weight) - there(elsewhere);
    }
    let is_condition = |it: &Term| it.sort() == Sort::Bool && is_outer(*it);
    match subterms.into_iter().find(is_condition) {
        Some(condition) => {
            let [yes, no] =
                [Term::TRUE, Term::FALSE].map(|it| split(variables, with(condition, it), splits - 1, cases));
            condition.select(yes, no)
        }
        None => symbol(variables, weight),
    }
}

/// Whether a part of a weight has one value in the whole total.
fn is_outer(term: Term, variables: &[Term]) -> bool {
    term.node().free.iter().all(|it| !variables.contains(it) && matches!(it.node().head, Head::Variable(_)))
}

/// Weights that differ only in their other variables and in the nodes that they name have one symbol, of which these are the arguments.
fn symbol(variables: &[Term], weight: Term) -> Term {
    let is_argument = |term: Term| {
        is_outer(term, variables) && (matches!(term.sort(), Sort::Opaque(_)) || term.node().free == [term])
    };
    let args: Vec<Term> =
        weight.subterms(|it| !is_argument(it)).into_iter().filter(|it| is_argument(*it)).collect();
    symbol_with(&args, variables, weight)
}

/// A total as a function of some parts of its weight.
fn symbol_with(args: &[Term], variables: &[Term], weight: Term) -> Term {
    let numbered = |(term, number): (&Term, u32)| (*term, Term::numbered_variable(number, term.sort()));
    let pairs: Substitution = args.iter().chain(variables).zip(0..).map(numbered).collect();
    let (weight, new): (Term, Vec<Term>) = (weight.replace(&pairs), pairs.iter().map(|it| it.1).collect());
    let (parameters, variables) = new.split_at(args.len());
    let (family, _) = Family::named(&format!("total {weight:?} {parameters:?} {variables:?}"), parameters);
    family.set_summand(variables.to_vec(), weight);
    family.apply("", args, Sort::Int)
}

/// A total with its weight.
#[derive(Clone)]
pub(crate) struct Total {
    value: Term,
    variables: Vec<Term>,
    weight: Term,
}

impl Total {
    /// `None` if a term is not the symbol of a total.
    pub(crate) fn of(value: Term) -> Option<Self> {
        let node = value.node();
        let Head::Apply(symbol) = node.head else { return None };
        let family = symbol.data().family;
        let (variables, weight) = family.summand()?;
        let args: Substitution = family.parameters().into_iter().zip(node.args.iter().copied()).collect();
        Some(Self { value, variables, weight: weight.replace(&args) })
    }

    fn fresh(&self) -> Vec<Term> {
        self.variables.iter().map(|it| Term::variable(it.sort())).collect()
    }

    fn at(&self, values: &[Term]) -> Term {
        self.weight.replace(&self.variables.iter().copied().zip(values.iter().copied()).collect::<Vec<_>>())
    }

    /// The total of a multiple of this weight and a multiple of another.
    fn plus(&self, own: i128, other: &Self, factor: i128) -> Self {
        let sum = |a: Term, b: Term| Term::sum([(own, a), (factor, b)], 0);
        let weight = sum(self.weight, other.at(&self.variables));
        Self { value: sum(self.value, other.value), variables: self.variables.clone(), weight }
    }

    fn negated(&self) -> Self {
        self.plus(-1, self, 0)
    }

    /// The number of all values, if it is finite.
    fn everything(&self) -> Option<Self> {
        let [only] = self.variables.as_slice() else { return None };
        Some(Self { value: only.sort().size()?, variables: self.variables.clone(), weight: Term::ONE })
    }

    /// If the total without some different values is positive, then so is the weight of another one. It is among a few witnesses, which are the
    /// same whatever is left out.
    fn has_positive_weight(&self, left_out: usize) -> Term {
        let [values, witnesses] =
            [left_out, left_out + 1].map(|count| (0..count).map(|_| self.fresh()).collect::<Vec<_>>());
        let is_none_of = |value: &[Term], others: &[Vec<Term>]| {
            all(others.iter().map(|other| !all(other.iter().zip(value).map(|(a, b)| a.equals(*b)))))
        };
        let are_different = all((0..left_out).map(|at| is_none_of(&values[at], &values[..at])));
        let rest = values.iter().fold(self.value, |rest, value| rest - self.at(value));
        let has_other =
            any(witnesses.iter().map(|it| is_none_of(it, &values) & Term::ZERO.less_than(self.at(it))));
        let claim = (are_different & Term::ZERO.less_than(rest)).implies(has_other);
        match left_out {
            0 => Term::ZERO.less_than(rest).implies(exists(&witnesses[0], has_other)),
            _ => exists(&witnesses.concat(), forall(&values.concat(), claim)),
        }
    }

    /// The same without all of some values of its only variable, which need not differ.
    fn has_positive_weight_besides(&self, values: &[Term]) -> Term {
        let is_new = |value: Term, others: &[Term]| all(others.iter().map(|it| !it.equals(value)));
        let weight = |at: usize| is_new(values[at], &values[..at]).select(self.at(&[values[at]]), Term::ZERO);
        let (rest, other) = ((0..values.len()).fold(self.value, |rest, at| rest - weight(at)), self.fresh());
        let has_other = exists(&other, is_new(other[0], values) & Term::ZERO.less_than(self.at(&other)));
        Term::ZERO.less_than(rest).implies(has_other)
    }

    /// The sort of its variable, if it has only one and that is for the nodes of a kind.
    pub(crate) fn kind(&self) -> Option<Sort> {
        self.everything().map(|it| it.variables[0].sort())
    }

    /// What is known of it if some nodes are counted one by one: its bounds, and that there is a node with a weight and one without.
    pub(crate) fn lemmas_besides(&self, nodes: &[Term]) -> Vec<Term> {
        let Some(beyond) = self.everything().map(|it| self.plus(1, &it, -1)) else { return Vec::new() };
        [self.negated(), beyond.clone(), self.clone(), beyond.negated()]
            .map(|it| it.has_positive_weight_besides(nodes))
            .into()
    }

    /// The same for [`Total::lemmas_with`] another total of its [kind](Total::kind). That about majorities comes first.
    pub(crate) fn lemmas_with_besides(&self, other: &Self, nodes: &[Term]) -> Vec<Term> {
        let Some(overlap) = self.everything().map(|it| self.plus(1, other, 1).plus(1, &it, -1)) else {
            return Vec::new();
        };
        [overlap, self.plus(1, other, -1), self.plus(-1, other, 1)]
            .map(|it| it.has_positive_weight_besides(nodes))
            .into()
    }

    /// Whether it ranges over ints, as a total over threads does.
    pub(crate) fn is_over_ints(&self) -> bool {
        self.variables.iter().any(|it| it.sort() == Sort::Int)
    }

    /// The cheapest of its [lemmas](Self::lemmas): unless a weight is negative, it is at least 0 and at least
    /// each weight.
    pub(crate) fn lower_bounds(&self) -> Vec<Term> {
        (0..2).map(|left_out| self.negated().has_positive_weight(left_out)).collect()
    }

    /// What is known of it alone.
    pub(crate) fn lemmas(&self) -> Vec<Term> {
        let mut lemmas: Vec<Term> = (0..2).map(|left_out| self.has_positive_weight(left_out)).collect();
        lemmas.extend((0..4).map(|left_out| self.negated().has_positive_weight(left_out)));
        if let Some(everything) = self.everything() {
            let beyond = self.plus(1, &everything, -1);
            lemmas.extend([
                beyond.has_positive_weight(0),
                beyond.has_positive_weight(1),
                beyond.has_positive_weight(2),
                beyond.negated().has_positive_weight(0),
            ]);
        }
        lemmas
    }

    /// If it is the size of a stored set of ints: that the set fits between two of its elements.
    ///
    /// A finite set that is not empty has a least and a greatest element. It is a subset of the
    /// `greatest - least + 1` ints from the one to the other, and a proper subset if it lacks one of them.
    pub(crate) fn pigeonhole(&self) -> Option<Term> {
        let weight = self.weight.node();
        let is_size = weight.head == Head::If
            && weight.args[1..] == [Term::ONE, Term::ZERO]
            && matches!(weight.args[0].node().head, Head::Apply(_));
        if !is_size || !matches!(self.variables[..], [only] if only.sort() == Sort::Int) {
            return None;
        }

        let [least, greatest, gap] = [Sort::Int; 3].map(Term::variable);
        let has = |int: Term| weight.args[0].replace(&[(self.variables[0], int)]);
        let is_gap = least.at_most(gap) & gap.at_most(greatest) & !has(gap);
        let fits = self.value.at_most(greatest - least + Term::ONE)
            & forall(&[gap], is_gap.implies(self.value.at_most(greatest - least)));
        let has_ends = exists(&[least, greatest], has(least) & has(greatest) & fits);
        Some(Term::ZERO.less_than(self.value).implies(has_ends))
    }

    /// What is known of it and another one: the larger set has an element that the other lacks, and two majorities have one in common.
    pub(crate) fn lemmas_with(&self, other: &Self) -> Vec<Term> {
        if !self.variables.iter().map(|it| it.sort()).eq(other.variables.iter().map(|it| it.sort())) {
            return Vec::new();
        }
        let difference = self.plus(1, other, -1);
        let overlap = self.everything().map(|everything| self.plus(1, other, 1).plus(1, &everything, -1));
        let larger = [difference.negated(), difference].map(|it| it.has_positive_weight(0));
        larger
            .into_iter()
            .chain(self.of_prefixes(other))
            .chain(overlap.map(|it| it.has_positive_weight(1)))
            .chain(
                self.of_majorities(other)
                    .into_iter()
                    .filter(|_| self.wholes().len() == 2 && other.wholes().len() == 2),
            )
            .collect()
    }

    /// If both totals are over prefixes of one list: that one more position adds exactly its own weight. An
    /// induction needs this. The formulas hold for any two totals, whichever positions are left out.
    fn of_prefixes(&self, other: &Self) -> Vec<Term> {
        let own = self.value.node();
        let others = other.value.node();
        if own.head != others.head || !self.has_variable_bound() {
            return Vec::new();
        }

        let args = own.args.iter().chain(others.args.iter()).copied();
        let ends = Vec::from_iter(args.filter(|it| it.sort() == Sort::Int));
        let difference = self.plus(1, other, -1);
        [difference.negated(), difference].map(|it| it.has_positive_weight_besides(&ends)).into()
    }

    /// Whether its only variable is compared with an argument, as in a count over `list.take(i)` for all `i`.
    fn has_variable_bound(&self) -> bool {
        let Head::Apply(symbol) = self.value.node().head else { return false };
        let family = symbol.data().family;
        let Some((variables, weight)) = family.summand() else { return false };
        let ints = Vec::from_iter(family.parameters().into_iter().filter(|it| it.sort() == Sort::Int));

        let is_bound = |term: Term| {
            let node = term.node();
            let has_variable = node.args.iter().any(|arg| variables.contains(arg));
            matches!(node.head, Head::Sum(..)) && has_variable && term.mentions(&ints)
        };
        variables.len() == 1 && weight.subterms(|_| true).into_iter().any(is_bound)
    }

    /// If it is the size of the intersection of some sets of nodes: the size of each of these that is not computed, unless they are many.
    fn wholes(&self) -> Vec<Self> {
        let node = self.weight.node();
        let sets = match node.head {
            Head::If if self.kind().is_some() && node.args[1..] == [Term::ONE, Term::ZERO] => {
                node.args[0].conjuncts()
            }
            _ => Vec::new(),
        };
        let plain =
            Vec::from_iter(sets.iter().copied().filter(|it| matches!(it.node().head, Head::Apply(_))));
        let is_intersection = sets.len() == 2 || sets.len() > 2 && plain.len() == 1;
        let whole = |set: Term| {
            let (variables, weight) = (self.variables.clone(), set.select(Term::ONE, Term::ZERO));
            Self { value: total(&variables, weight), variables, weight }
        };
        plain.into_iter().filter(|_| is_intersection).map(whole).collect()
    }

    /// A majority of some nodes has one in common with a majority of the same nodes, also with one more or less: each exceeds the rest of
    /// its set, and only a common node adds to both excesses together more than that one can.
    pub(crate) fn of_majorities(&self, other: &Self) -> Vec<Term> {
        let excesses =
            |part: &Self| Vec::from_iter(part.wholes().iter().map(|whole| part.plus(2, whole, -1)));
        let (own, others) = (excesses(self), excesses(other));
        own.iter()
            .flat_map(|own| others.iter().map(|other| own.plus(1, other, 1).has_positive_weight(1)))
            .collect()
    }
}
