//! Sorts, and the functions that formulas apply.

use super::Term;
use super::store::STORE;
use std::rc::Rc;

/// The values that a term may have. There always is at least one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Sort {
    Bool,
    Int,
    /// Values that can only be compared.
    Opaque(u32),
}

#[derive(Default)]
pub(super) struct SortData {
    size: Option<Term>,
}

impl Sort {
    pub(crate) fn named(name: &str) -> Self {
        STORE.with_borrow_mut(|store| {
            let entry = store.sorts.entry(name.to_owned());
            let id = entry.index() as u32;
            entry.or_default();
            Self::Opaque(id)
        })
    }

    pub(crate) fn set_size(self, size: Term) {
        let Self::Opaque(id) = self else { return };
        STORE.with_borrow_mut(|store| store.sorts[id as usize].size = Some(size));
    }

    /// The families of `index`, which numbers the values of a sort with a size, and of its inverse.
    pub(crate) fn numbering(self) -> [Family; 2] {
        [("index", self), ("nth", Self::Int)]
            .map(|(name, of)| Family::named(&format!("{name} {self:?}"), &[Term::variable(of)]).0)
    }

    pub(crate) fn index(self, value: Term) -> Term {
        self.numbering()[0].apply("", &[value], Self::Int)
    }

    /// Any value, if none has this index.
    pub(crate) fn nth(self, index: Term) -> Term {
        self.numbering()[1].apply("", &[index], self)
    }

    /// The number of its values, if it is known.
    pub(crate) fn size(self) -> Option<Term> {
        let Self::Opaque(id) = self else { return None };
        STORE.with_borrow(|store| store.sorts[id as usize].size)
    }
}

/// Functions that are defined together. Their first arguments are the parameters of the family.
///
/// The facts of a family hold for all values of its parameters. They must be true of what the functions stand for, also for values that no run
/// gives them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Family(u32);

#[derive(Clone, Default)]
pub(super) struct FamilyData {
    parameters: Vec<Term>,
    facts: Vec<Term>,
    /// Of a [`total`](super::total): its variables and its weight.
    summand: Option<(Vec<Term>, Term)>,
}

impl Family {
    /// The family of a name, and whether it is new. Only then it gets these parameters, which are variables.
    pub(crate) fn named(name: &str, parameters: &[Term]) -> (Self, bool) {
        STORE.with_borrow_mut(|store| {
            let (len, entry) = (store.families.len(), store.families.entry(name.to_owned()));
            let id = entry.index();
            entry.or_insert_with(|| FamilyData { parameters: parameters.to_vec(), ..FamilyData::default() });
            (Self(id as u32), id == len)
        })
    }

    pub(crate) fn fresh(name: &str, parameters: &[Term]) -> Self {
        let number = STORE.with_borrow(|store| store.families.len());
        Self::named(&format!("{name}#{number}"), parameters).0
    }

    /// Whether it was made by [`Family::fresh`] with this name.
    pub(crate) fn is_called(self, name: &str) -> bool {
        STORE.with_borrow(|store| store.families.keys()[self.0 as usize].split('#').next() == Some(name))
    }

    /// A number that no other family has.
    pub(crate) fn number(self) -> u32 {
        self.0
    }

    /// Adds a formula whose free variables are parameters.
    pub(crate) fn add_fact(self, fact: Term) {
        let parameters = self.parameters();
        if !fact.node().free.iter().all(|variable| parameters.contains(variable)) {
            super::give_up("a definition with an unbound variable");
        }
        STORE.with_borrow_mut(|store| {
            assert!(self.0 as usize >= store.settled, "a fact would outlive its terms");
            store.families[self.0 as usize].facts.push(fact);
        });
    }

    pub(crate) fn parameters(self) -> Vec<Term> {
        STORE.with_borrow(|store| store.families[self.0 as usize].parameters.clone())
    }

    pub(crate) fn facts(self) -> Vec<Term> {
        STORE.with_borrow(|store| store.families[self.0 as usize].facts.clone())
    }

    pub(super) fn set_summand(self, variables: Vec<Term>, weight: Term) {
        STORE.with_borrow_mut(|store| store.families[self.0 as usize].summand = Some((variables, weight)));
    }

    pub(crate) fn summand(self) -> Option<(Vec<Term>, Term)> {
        STORE.with_borrow(|store| store.families[self.0 as usize].summand.clone())
    }

    /// Applies the function of this name.
    pub(crate) fn apply(self, name: &str, args: &[Term], sort: Sort) -> Term {
        self.application(name, args, sort, false)
    }

    /// The same for a function whose results are ints that are not negative.
    pub(crate) fn apply_natural(self, name: &str, args: &[Term]) -> Term {
        self.application(name, args, Sort::Int, true)
    }

    fn application(self, name: &str, args: &[Term], sort: Sort, is_natural: bool) -> Term {
        let params = args.iter().map(|arg| arg.sort()).collect();
        let data = Rc::new(SymbolData { family: self, name: name.to_owned(), params, sort, is_natural });
        Term::apply(Symbol(STORE.with_borrow_mut(|store| store.symbols.insert_full(data).0 as u32)), args)
    }
}

/// A function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Symbol(u32);

#[derive(PartialEq, Eq, Hash)]
pub(crate) struct SymbolData {
    pub(crate) family: Family,
    name: String,
    pub(crate) params: Vec<Sort>,
    pub(crate) sort: Sort,
    pub(crate) is_natural: bool,
}

impl Symbol {
    pub(crate) fn data(self) -> Rc<SymbolData> {
        STORE.with_borrow(|store| Rc::clone(&store.symbols[self.0 as usize]))
    }

    /// A name that no other symbol has.
    pub(super) fn name(self) -> String {
        format!("f{}_{}", self.0, self.readable_name())
    }

    /// What it stands for, without the numbers that tell symbols apart.
    pub(crate) fn readable_name(self) -> String {
        let data = self.data();
        let family = STORE.with_borrow(|store| store.families.keys()[data.family.0 as usize].clone());
        let is_plain = |it: &char| it.is_ascii_alphanumeric() || "._".contains(*it);
        family.chars().take_while(is_plain).chain(data.name.chars().filter(is_plain)).take(60).collect()
    }
}
