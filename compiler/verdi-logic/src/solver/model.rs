//! What a solution of the circuit says of terms. It only suggests what to add next, so no verdict rests on it.

use super::circuit::Solution;
use super::ground::Ground;
use crate::logic::{Head, Sort, Symbol, Term, all};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::collections::VecDeque;
use std::collections::hash_map::Entry;

/// The value of a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Element {
    Bool(bool),
    Int(i128),
    /// The oldest of some equal terms.
    Class(Term),
}

pub(super) struct Model<'g, 'w> {
    ground: &'g Ground<'w>,
    solution: Solution,
    /// For each term that equals an older one: the next on the way to the oldest, and that one.
    links: FxHashMap<Term, (Term, Term)>,
    /// The terms whose values are enough to make all formulas true.
    pub(super) relevant: IndexSet<Term, FxBuildHasher>,
    /// An application for each function and values of its arguments.
    applications: IndexMap<(Symbol, Vec<Element>), Term, FxBuildHasher>,
    /// Laws of equality that it breaks, with the equations that are new in them.
    pub(super) broken: Vec<Term>,
}

impl<'g, 'w> Model<'g, 'w> {
    /// `consequences` are the formulas that matter if a term does, unless this is a false quantifier. Then its `counterexamples` do.
    pub(super) fn new(
        ground: &'g Ground<'w>,
        solution: Solution,
        mut next: Vec<Term>,
        consequences: &FxHashMap<(Term, bool), Vec<Term>>,
    ) -> Self {
        let mut this = Self {
            ground,
            solution,
            links: FxHashMap::default(),
            relevant: IndexSet::default(),
            applications: IndexMap::default(),
            broken: Vec::new(),
        };
        this.link_equal_terms();
        while let Some(term) = next.pop() {
            if !this.relevant.insert(term) {
                continue;
            }
            let node = term.node();
            match node.head {
                Head::Forall => {}
                Head::If => {
                    next.extend([node.args[0], node.args[if this.is_true(node.args[0]) { 1 } else { 2 }]])
                }
                Head::And if !this.is_true(term) => {
                    let reasons = node.args.iter().filter(|arg| !this.is_true(**arg));
                    next.extend(reasons.min_by_key(|arg| !this.relevant.contains(*arg)));
                }
                _ => next.extend(&node.args),
            }
            next.extend(
                consequences
                    .get(&(term, node.head != Head::Forall || this.is_true(term)))
                    .into_iter()
                    .flatten(),
            );
        }
        this.check_equality();
        this
    }

    pub(super) fn is_true(&self, formula: Term) -> bool {
        self.ground.bits.get(&formula).is_some_and(|bit| self.solution.value(*bit))
    }

    pub(super) fn generation(&self, term: Term) -> u32 {
        self.ground.generations.get(&term).copied().unwrap_or(0)
    }

    /// The value of a term that the circuit has.
    fn stored(&self, term: Term) -> Option<Element> {
        Some(match term.sort() {
            Sort::Bool => Element::Bool(self.is_true(term)),
            Sort::Int => Element::Int(
                self.ground.ints.get(&term)?.within(&self.solution.ints).constant_value()?.into(),
            ),
            Sort::Opaque(_) => Element::Class(self.links.get(&term).map_or(term, |link| link.1)),
        })
    }

    fn link_equal_terms(&mut self) {
        let mut neighbours: std::collections::BTreeMap<Term, Vec<Term>> = std::collections::BTreeMap::new();
        for node in self.ground.equations.iter().filter(|it| self.is_true(**it)).map(|it| it.node()) {
            neighbours.entry(node.args[0]).or_default().push(node.args[1]);
            neighbours.entry(node.args[1]).or_default().push(node.args[0]);
        }
        for oldest in neighbours.keys().copied() {
            let mut next = VecDeque::from([(oldest, oldest)]);
            while let Some((term, from)) = next.pop_front() {
                if let Entry::Vacant(link) = self.links.entry(term) {
                    link.insert((from, oldest));
                    next.extend(neighbours[&term].iter().map(|other| (*other, term)));
                }
            }
        }
    }

    /// The equations that make two terms of a class equal.
    fn reason(&self, a: Term, b: Term) -> Term {
        let way = |from| {
            std::iter::successors(Some(from), |at| self.links.get(at).map(|it| it.0).filter(|it| it != at))
                .collect::<Vec<Term>>()
        };
        let (mut a, mut b) = (way(a), way(b));
        while a.len() > 1 && b.len() > 1 && a[a.len() - 2] == b[b.len() - 2] {
            _ = (a.pop(), b.pop());
        }
        all(a.windows(2).chain(b.windows(2)).map(|pair| pair[0].equals(pair[1])))
    }

    fn check_equality(&mut self) {
        let why_equal = |this: &Self, a: Term, b: Term| {
            if a.sort() == Sort::Int { a.equals(b) } else { this.reason(a, b) }
        };
        for term in self.relevant.clone() {
            let node = term.node();
            match node.head {
                Head::Equal
                    if !self.is_true(term)
                        && node.args[0].sort() != Sort::Int
                        && self.stored(node.args[0]) == self.stored(node.args[1]) =>
                {
                    self.broken.push(self.reason(node.args[0], node.args[1]).implies(term));
                }
                Head::Apply(symbol) => {
                    let Some(args) = node.args.iter().map(|arg| self.stored(*arg)).collect() else {
                        continue;
                    };
                    let other = *self.applications.entry((symbol, args)).or_insert(term);
                    if self.stored(other) != self.stored(term) {
                        let same = all(node
                            .args
                            .iter()
                            .zip(&other.node().args)
                            .map(|(a, b)| why_equal(self, *a, *b)));
                        self.broken.push(same.implies(term.equals(other)));
                    }
                }
                _ => {}
            }
        }
    }

    /// The value of a term, if the values of the relevant terms determine it. `known` has those of variables, and gets those of other terms.
    pub(super) fn value(&self, term: Term, known: &mut FxHashMap<Term, Option<Element>>) -> Option<Element> {
        if let Some(known) = known.get(&term) {
            return *known;
        }
        if self.relevant.contains(&term) {
            return self.stored(term);
        }
        let value = self.computed(term, known);
        known.insert(term, value);
        value
    }

    fn computed(&self, term: Term, known: &mut FxHashMap<Term, Option<Element>>) -> Option<Element> {
        let node = term.node();
        let mut arg = |at: usize| self.value(node.args[at], known);
        let int =
            |value: Option<Element>| if let Some(Element::Int(value)) = value { Some(value) } else { None };
        Some(match &node.head {
            Head::True => Element::Bool(true),
            Head::Variable(_) | Head::Bound(_) => return None,
            Head::Forall => {
                return arg(node.args.len() - 1).filter(|_| {
                    node.args[..node.args.len() - 1]
                        .iter()
                        .all(|it| !known.get(it).is_some_and(Option::is_some))
                });
            }
            Head::Not => Element::Bool(arg(0)? == Element::Bool(false)),
            Head::Equal => Element::Bool(arg(0)? == arg(1)?),
            Head::AtMostZero => Element::Bool(int(arg(0))? <= 0),
            Head::If => return if arg(0)? == Element::Bool(true) { arg(1) } else { arg(2) },
            Head::And => {
                let mut is_known = true;
                for at in 0..node.args.len() {
                    match arg(at) {
                        Some(Element::Bool(false)) => return Some(Element::Bool(false)),
                        value => is_known &= value.is_some(),
                    }
                }
                return is_known.then_some(Element::Bool(true));
            }
            Head::Sum(factors, constant) => {
                let mut products =
                    factors.iter().enumerate().map(|(at, factor)| factor.checked_mul(int(arg(at))?));
                Element::Int(products.try_fold(*constant, |sum, product| sum.checked_add(product?))?)
            }
            Head::Apply(symbol) => {
                let args = (0..node.args.len()).map(arg).collect::<Option<_>>()?;
                return self.stored(*self.applications.get(&(*symbol, args))?);
            }
        })
    }

    /// The relevant applications, one for each function and values of its arguments.
    pub(super) fn applications(&self) -> impl Iterator<Item = (Symbol, Term)> {
        self.applications.iter().map(|((symbol, _), term)| (*symbol, *term))
    }
}
