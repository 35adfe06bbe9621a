//! Terms and formulas. Equal ones are stored once, and what is constant is folded.

use super::store::{STORE, give_up};
use super::{Family, Sort, Symbol};
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ops::{Add, BitAnd, BitOr, Not, Sub};
use std::rc::Rc;

/// With more terms, a proof is given up.
const TERMS_MAX: usize = 3_000_000;

/// The same if a number is larger. The product of two still fits.
const NUMBER_MAX: i128 = 1 << 63;

/// About as many [parts](Term::parts) are made of a formula. They could be exponentially many, because it shares its arguments.
const SPLITS_MAX: usize = 300;

/// A term. A formula is one of the sort `Bool`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Term(u32);

/// Terms, each with the one that takes its place.
pub(crate) type Substitution = Vec<(Term, Term)>;

/// What a term makes of its arguments.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Head {
    True,
    Variable(u32),
    /// The variable of a quantifier. Its number is higher than those of the quantifiers that were inside it when it was made, so formulas that
    /// differ only in the names of such variables are equal.
    Bound(u32),
    Apply(Symbol),
    Not,
    And,
    /// Its arguments are no formulas.
    Equal,
    AtMostZero,
    /// A factor for each argument, and a constant.
    Sum(Vec<i128>, i128),
    /// Its branches are no formulas.
    If,
    /// The last argument holds for all values of the others.
    Forall,
}

pub(crate) struct Node {
    pub(crate) head: Head,
    pub(crate) sort: Sort,
    pub(crate) args: Vec<Term>,
    /// Its free variables, in ascending order.
    pub(crate) free: Vec<Term>,
    /// The highest number of a bound variable in it.
    height: u32,
}

impl PartialEq for Node {
    fn eq(&self, other: &Self) -> bool {
        (&self.head, self.sort, &self.args) == (&other.head, other.sort, &other.args)
    }
}

impl Eq for Node {}

impl Hash for Node {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.head, self.sort, &self.args).hash(state);
    }
}

pub(super) fn add_constants() {
    let constants = [
        Term::new(Head::True, Sort::Bool, Vec::new()),
        Term::new(Head::Not, Sort::Bool, vec![Term::TRUE]),
        Term::int(0),
        Term::int(1),
    ];
    assert_eq!(constants, [Term::TRUE, Term::FALSE, Term::ZERO, Term::ONE]);
}

impl Term {
    pub(crate) const TRUE: Self = Self(0);
    pub(crate) const FALSE: Self = Self(1);
    pub(crate) const ZERO: Self = Self(2);
    pub(crate) const ONE: Self = Self(3);

    fn new(head: Head, sort: Sort, args: Vec<Self>) -> Self {
        let mut node = Node { head, sort, args, free: Vec::new(), height: 0 };
        let id = STORE.with_borrow_mut(|store| {
            store.work += 1;
            if let Some(known) = store.terms.get_index_of(&node) {
                return known;
            }
            for arg in node.args.iter().map(|arg| &store.terms[arg.0 as usize]) {
                node.free.extend(&arg.free);
                node.height = node.height.max(arg.height);
            }
            let own = Self(store.terms.len() as u32);
            match node.head {
                Head::Variable(_) => node.free.push(own),
                Head::Bound(number) => (node.free, node.height) = (vec![own], number),
                Head::Forall => node.free.retain(|it| !node.args[..node.args.len() - 1].contains(it)),
                _ => {}
            }
            node.free.sort_unstable();
            node.free.dedup();
            store.terms.insert_full(Rc::new(node)).0
        });
        if id >= TERMS_MAX {
            give_up("a system that is too large to translate");
        }
        Self(id as u32)
    }

    pub(crate) fn node(self) -> Rc<Node> {
        STORE.with_borrow(|store| Rc::clone(&store.terms[self.0 as usize]))
    }

    pub(crate) fn sort(self) -> Sort {
        self.node().sort
    }

    /// A number that no other term has.
    pub(super) fn id(self) -> u32 {
        self.0
    }

    pub(crate) fn bool(value: bool) -> Self {
        if value { Self::TRUE } else { Self::FALSE }
    }

    pub(crate) fn int(value: i64) -> Self {
        Self::sum([], value.into())
    }

    pub(crate) fn as_int(self) -> Option<i128> {
        match &self.node().head {
            Head::Sum(factors, constant) if factors.is_empty() => Some(*constant),
            _ => None,
        }
    }

    /// A variable that no term has yet.
    pub(crate) fn variable(sort: Sort) -> Self {
        let number = STORE.with_borrow_mut(|store| {
            store.variables += 1;
            store.variables
        });
        Self::new(Head::Variable(number), sort, Vec::new())
    }

    /// A variable that is the same for the same number, and never one that [`Term::variable`] returns.
    pub(crate) fn numbered_variable(number: u32, sort: Sort) -> Self {
        Self::new(Head::Variable(u32::MAX - number), sort, Vec::new())
    }

    pub(super) fn apply(symbol: Symbol, args: &[Self]) -> Self {
        Self::new(Head::Apply(symbol), symbol.data().sort, args.to_vec())
    }

    /// The sum of ints with factors, and a constant.
    pub(crate) fn sum(terms: impl IntoIterator<Item = (i128, Self)>, mut constant: i128) -> Self {
        let checked = |number: i128| {
            if number.abs() > NUMBER_MAX {
                give_up("numbers of this size");
            }
            number
        };
        let mut factors: BTreeMap<Self, i128> = BTreeMap::new();
        for (factor, term) in terms {
            let mut add = |term: Self, own: i128| {
                let known = factors.entry(term).or_default();
                *known = checked(*known + own * checked(factor));
            };
            let node = term.node();
            match &node.head {
                Head::Sum(own, own_constant) => {
                    node.args.iter().zip(own).for_each(|(term, own)| add(*term, *own));
                    constant = checked(constant + own_constant * checked(factor));
                }
                _ => add(term, 1),
            }
        }
        let (args, factors): (Vec<Self>, Vec<i128>) = factors.into_iter().filter(|it| it.1 != 0).unzip();
        match (factors.as_slice(), constant) {
            ([1], 0) => args[0],
            _ => Self::new(Head::Sum(factors, constant), Sort::Int, args),
        }
    }

    /// Of a product without a constant, only equal factors tell anything.
    pub(crate) fn times(self, other: Self) -> Self {
        match (self.as_int(), other.as_int()) {
            (Some(factor), _) => Self::sum([(factor, other)], 0),
            (_, Some(factor)) => Self::sum([(factor, self)], 0),
            _ => Family::named("product", &[]).0.apply("", &[self.min(other), self.max(other)], Sort::Int),
        }
    }

    pub(crate) fn implies(self, other: Self) -> Self {
        !self | other
    }

    /// `if self { yes } else { no }`.
    pub(crate) fn select(self, yes: Self, no: Self) -> Self {
        let (node, sort) = (self.node(), yes.sort());
        let branch = |term: Self, at: usize| match &*term.node() {
            Node { head: Head::If, args, .. } if args[0] == self => args[at],
            _ => term,
        };
        let (yes, no) = (branch(yes, 1), branch(no, 2));
        if sort != no.sort() {
            give_up("a choice between values of different types");
        }
        match node.head {
            _ if yes == no => yes,
            Head::True => yes,
            Head::Not => node.args[0].select(no, yes),
            _ if sort != Sort::Bool => Self::new(Head::If, sort, vec![self, yes, no]),
            _ if yes == Self::TRUE => self | no,
            _ if no == Self::TRUE => !self | yes,
            _ => self & yes | !self & no,
        }
    }

    pub(crate) fn equals(self, other: Self) -> Self {
        if self.sort() != other.sort() {
            give_up("a comparison of values of different types");
        }
        match self.sort() {
            _ if self == other => Self::TRUE,
            Sort::Bool => self.select(other, !other),
            Sort::Int if (self - other).as_int().is_some() => Self::bool(self - other == Self::ZERO),
            _ => Self::new(Head::Equal, Sort::Bool, vec![self.min(other), self.max(other)]),
        }
    }

    pub(crate) fn at_most(self, other: Self) -> Self {
        let difference = self - other;
        if let Some(value) = difference.as_int() {
            return Self::bool(value <= 0);
        }
        // A few choices between numbers need no arithmetic.
        let node = difference.node();
        let summands = if matches!(node.head, Head::Sum(..)) { node.args.clone() } else { vec![difference] };
        let is_choice = |it: &Self| {
            it.node().head == Head::If && it.node().args[1..].iter().all(|it| it.as_int().is_some())
        };
        if summands.len() <= 3 && summands.iter().all(is_choice) {
            let choice = summands[0].node();
            let with = |at: usize| difference.replace(&[(summands[0], choice.args[at])]).at_most(Self::ZERO);
            return choice.args[0].select(with(1), with(2));
        }
        Self::new(Head::AtMostZero, Sort::Bool, vec![difference])
    }

    pub(crate) fn less_than(self, other: Self) -> Self {
        !other.at_most(self)
    }

    /// `start <= self < end`.
    pub(crate) fn is_within(self, start: Self, end: Self) -> Self {
        start.at_most(self) & self.less_than(end)
    }

    pub(crate) fn least(self, other: Self) -> Self {
        self.at_most(other).select(self, other)
    }

    pub(crate) fn greatest(self, other: Self) -> Self {
        self.at_most(other).select(other, self)
    }

    /// The formulas that all have to hold.
    pub(crate) fn conjuncts(self) -> Vec<Self> {
        match &*self.node() {
            Node { head: Head::And, args, .. } => args.clone(),
            Node { head: Head::True, .. } => Vec::new(),
            _ => vec![self],
        }
    }

    /// Formulas that are all true, whatever their new constants are, only if this one is.
    pub(crate) fn parts(self) -> Vec<Self> {
        self.split(&mut { SPLITS_MAX })
    }

    fn split(self, left: &mut usize) -> Vec<Self> {
        let node = self.node();
        match (&node.head, node.args.split_last()) {
            _ if *left == 0 => vec![self],
            (Head::And, _) => {
                *left = left.saturating_sub(node.args.len());
                node.args.iter().flat_map(|it| it.split(left)).collect()
            }
            (Head::Forall, Some((body, variables))) => {
                let any = |it: &Self| (*it, Family::fresh("any", &[]).apply("", &[], it.sort()));
                body.replace(&variables.iter().map(any).collect::<Substitution>()).split(left)
            }
            (Head::Not, Some((denied, _))) if denied.node().head == Head::And => {
                // Of an implication, the conclusion is made last.
                let mut premises = denied.conjuncts();
                let is_conclusion = |it: &Self| matches!((!*it).node().head, Head::And | Head::Forall);
                let Some(at) = premises.iter().rposition(is_conclusion) else { return vec![self] };
                let conclusion = !premises.remove(at);
                conclusion
                    .split(left)
                    .into_iter()
                    .map(|it| all(premises.iter().copied()).implies(it))
                    .collect()
            }
            _ => vec![self],
        }
    }

    pub(crate) fn has_quantifier(self) -> bool {
        self.node().height > 0
    }

    pub(crate) fn mentions(self, variables: &[Self]) -> bool {
        self.node().free.iter().any(|it| variables.contains(it))
    }

    /// This term and those in it, each once, parents first. The arguments of those that are not `entered` are left out.
    pub(crate) fn subterms(self, entered: impl Fn(Self) -> bool) -> Vec<Self> {
        let (mut found, mut seen, mut next) = (Vec::new(), FxHashSet::default(), vec![self]);
        while let Some(term) = next.pop() {
            if seen.insert(term) {
                found.push(term);
                if entered(term) {
                    next.extend(term.node().args.iter().rev());
                }
            }
        }
        found
    }

    /// Replaces free variables, or other terms without bound ones, all at once. The new terms have no free bound variables.
    pub(crate) fn replace(self, pairs: &[(Self, Self)]) -> Self {
        let is_variable = |it: &Self| it.node().free == [*it];
        let old: Vec<Self> = pairs.iter().map(|it| it.0).collect();
        let variables = old.iter().all(is_variable).then_some(old.as_slice());
        self.replace_in(pairs, variables, &mut pairs.iter().copied().collect())
    }

    fn replace_in(
        self,
        pairs: &[(Self, Self)],
        variables: Option<&[Self]>,
        known: &mut FxHashMap<Self, Self>,
    ) -> Self {
        if let Some(known) = known.get(&self) {
            return *known;
        }
        let node = self.node();
        if node.args.is_empty() || variables.is_some_and(|variables| !self.mentions(variables)) {
            return self;
        }
        let own = if node.head == Head::Forall { &node.args[..node.args.len() - 1] } else { &[] };
        let args: Vec<Self> = match pairs.iter().any(|it| own.contains(&it.0)) {
            // This quantifier hides the variables of an outer one.
            true => {
                let others: Substitution = pairs.iter().copied().filter(|it| !own.contains(&it.0)).collect();
                node.args.iter().map(|arg| arg.replace(&others)).collect()
            }
            false => node.args.iter().map(|arg| arg.replace_in(pairs, variables, known)).collect(),
        };
        let new = match &node.head {
            _ if args == node.args => self,
            Head::True | Head::Variable(_) | Head::Bound(_) => self,
            Head::Apply(symbol) => Self::apply(*symbol, &args),
            Head::Not => !args[0],
            Head::And => all(args),
            Head::Equal => args[0].equals(args[1]),
            Head::AtMostZero => args[0].at_most(Self::ZERO),
            Head::Sum(factors, constant) => Self::sum(factors.iter().copied().zip(args), *constant),
            Head::If => args[0].select(args[1], args[2]),
            Head::Forall if !args[own.len()].mentions(own) => args[own.len()],
            Head::Forall => Self::new(Head::Forall, Sort::Bool, args),
        };
        known.insert(self, new);
        new
    }
}

impl Not for Term {
    type Output = Self;

    fn not(self) -> Self {
        match &*self.node() {
            Node { head: Head::Not, args, .. } => args[0],
            _ => Self::new(Head::Not, Sort::Bool, vec![self]),
        }
    }
}

impl BitAnd for Term {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        all([self, other])
    }
}

impl BitOr for Term {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        any([self, other])
    }
}

impl Add for Term {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self::sum([(1, self), (1, other)], 0)
    }
}

impl Sub for Term {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self::sum([(1, self), (-1, other)], 0)
    }
}

pub(crate) fn all(formulas: impl IntoIterator<Item = Term>) -> Term {
    let mut args: Vec<Term> = formulas.into_iter().flat_map(Term::conjuncts).collect();
    args.sort_unstable();
    args.dedup();
    let is_denied = |formula: &Term| {
        let node = formula.node();
        node.head == Head::Not && node.args[0].conjuncts().iter().all(|it| args.binary_search(it).is_ok())
    };
    match args.as_slice() {
        _ if args.iter().any(is_denied) => Term::FALSE,
        [] => Term::TRUE,
        [only] => *only,
        _ => Term::new(Head::And, Sort::Bool, args),
    }
}

pub(crate) fn any(formulas: impl IntoIterator<Item = Term>) -> Term {
    !all(formulas.into_iter().map(Term::not))
}

pub(crate) fn exists(variables: &[Term], body: Term) -> Term {
    !forall(variables, !body)
}

pub(crate) fn forall(variables: &[Term], body: Term) -> Term {
    let body = variables.iter().fold(body, |body, variable| body.replace(&solved(&[*variable], !body)));
    let node = body.node();
    let variables: Vec<Term> = variables.iter().copied().filter(|it| node.free.contains(it)).collect();
    if variables.is_empty() {
        return body;
    }
    if node.head == Head::And {
        return all(node.args.iter().map(|part| forall(&variables, *part)));
    }
    let bound = |(variable, number): (Term, u32)| {
        (variable, Term::new(Head::Bound(number), variable.sort(), Vec::new()))
    };
    let pairs: Substitution = variables.into_iter().zip(node.height + 1..).map(bound).collect();
    Term::new(Head::Forall, Sort::Bool, pairs.iter().map(|it| it.1).chain([body.replace(&pairs)]).collect())
}

/// The values that some of the variables must have if a formula holds. They mention none of the variables.
pub(crate) fn solved(variables: &[Term], formula: Term) -> Substitution {
    let mut pairs = Substitution::new();
    for node in formula.conjuncts().into_iter().map(Term::node).filter(|node| node.head == Head::Equal) {
        for (variable, value) in [(node.args[0], node.args[1]), (node.args[1], node.args[0])] {
            if variables.contains(&variable)
                && !value.mentions(variables)
                && pairs.iter().all(|it| it.0 != variable)
            {
                pairs.push((variable, value));
            }
        }
    }
    pairs
}
