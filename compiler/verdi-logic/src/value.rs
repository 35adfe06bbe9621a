//! Verdi's values as terms.
//!
//! Whatever the functions and variables in a [`Value`] mean, it stands for one finite value. What is read where there is nothing, such as behind
//! the end of a list, is some value, too.
//!
//! A collection has variables of its own, for its positions or keys. They occur nowhere else, except in the
//! same role in other versions of a table: whoever reads it replaces them, by fresh ones if it is about all
//! elements. So no replacement captures a variable.

mod list;
mod part;
mod table;
mod types;

pub(crate) use list::List;
pub(crate) use part::{Part, contains, size};
pub(crate) use table::Table;
pub(crate) use types::Type;

use crate::logic::{Term, all, any, forall, give_up};
use std::collections::BTreeSet;
use std::rc::Rc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Value {
    Atom(Term),
    /// A tuple, a value of a data type, or a node, whose constructor is its kind. Exactly one case applies. They are ordered by their tags.
    Data(Rc<[Case]>),
    List(Rc<List>),
    /// A map, or a set, whose values are empty tuples.
    Table(Rc<Table>),
}

/// A constructor that a value may have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Case {
    pub(crate) tag: u32,
    pub(crate) when: Term,
    pub(crate) fields: Vec<Value>,
}

impl From<Term> for Value {
    fn from(term: Term) -> Self {
        Self::Atom(term)
    }
}

impl Value {
    pub(crate) fn data(tag: u32, fields: Vec<Self>) -> Self {
        Self::Data([Case { tag, when: Term::TRUE, fields }].into())
    }

    pub(crate) fn tuple(fields: impl Into<Vec<Self>>) -> Self {
        Self::data(0, fields.into())
    }

    pub(crate) fn unit() -> Self {
        Self::tuple([])
    }

    pub(crate) fn option(is_some: Term, value: Self) -> Self {
        Self::select(is_some, &Self::data(1, vec![value]), &Self::data(0, Vec::new()))
    }

    pub(crate) fn term(&self) -> Term {
        let Self::Atom(term) = self else { mismatch() };
        *term
    }

    pub(crate) fn cases(&self) -> &[Case] {
        let Self::Data(cases) = self else { mismatch() };
        cases
    }

    pub(crate) fn case(&self, tag: u32) -> Option<&Case> {
        self.cases().iter().find(|case| case.tag == tag)
    }

    /// A field of a value that has one constructor.
    pub(crate) fn field(&self, at: usize) -> Self {
        match self.cases() {
            [only] if at < only.fields.len() => only.fields[at].clone(),
            _ => mismatch(),
        }
    }

    /// The result of a function for the case that applies.
    pub(crate) fn by_case(&self, mut result: impl FnMut(&Case) -> Self) -> Self {
        let results = self.cases().iter().rev().map(|case| (case.when, result(case)));
        let merged = results.reduce(|(_, later), (when, own)| (when, Self::select(when, &own, &later)));
        merged.map_or_else(Self::unit, |it| it.1)
    }

    pub(crate) fn list(&self) -> Rc<List> {
        let Self::List(list) = self else { mismatch() };
        Rc::clone(list)
    }

    pub(crate) fn table(&self) -> Rc<Table> {
        let Self::Table(table) = self else { mismatch() };
        Rc::clone(table)
    }

    /// `if condition { yes } else { no }`.
    pub(crate) fn select(condition: Term, yes: &Self, no: &Self) -> Self {
        match (yes, no) {
            _ if condition == Term::TRUE || yes == no => yes.clone(),
            _ if condition == Term::FALSE => no.clone(),
            (Self::Atom(yes), Self::Atom(no)) => condition.select(*yes, *no).into(),
            (Self::List(yes), Self::List(no)) => List::select(condition, yes, no).into(),
            (Self::Table(yes), Self::Table(no)) => Table::select(condition, yes, no).into(),
            (Self::Data(_), Self::Data(_)) => {
                let tags: BTreeSet<u32> = yes.cases().iter().chain(no.cases()).map(|case| case.tag).collect();
                let merged = |tag| match (yes.case(tag), no.case(tag)) {
                    (Some(yes), Some(no)) if yes.fields.len() == no.fields.len() => {
                        let fields = yes.fields.iter().zip(&no.fields);
                        let fields = fields.map(|(yes, no)| Self::select(condition, yes, no)).collect();
                        Some(Case { tag, when: condition.select(yes.when, no.when), fields })
                    }
                    (Some(yes), None) => Some(Case { when: condition & yes.when, ..yes.clone() }),
                    (None, Some(no)) => Some(Case { when: !condition & no.when, ..no.clone() }),
                    _ => mismatch(),
                };
                Self::Data(tags.into_iter().filter_map(merged).collect())
            }
            _ => mismatch(),
        }
    }

    pub(crate) fn equals(&self, other: &Self) -> Term {
        match (self, other) {
            _ if self == other => Term::TRUE,
            (Self::Atom(own), Self::Atom(other)) => own.equals(*other),
            (Self::List(own), Self::List(other)) => own.equals(other),
            (Self::Table(own), Self::Table(other)) => own.equals(other),
            (Self::Data(cases), Self::Data(_)) => any(cases.iter().filter_map(|own| {
                let other = other.case(own.tag)?;
                let fields = own.fields.iter().zip(&other.fields).map(|(own, other)| own.equals(other));
                Some(own.when & other.when & all(fields))
            })),
            _ => mismatch(),
        }
    }

    /// Replaces free variables.
    pub(crate) fn replace(&self, pairs: &[(Term, Term)]) -> Self {
        match self {
            _ if pairs.is_empty() => self.clone(),
            Self::Atom(term) => term.replace(pairs).into(),
            Self::List(list) => list.replace(pairs).into(),
            Self::Table(table) => table.replace(pairs).into(),
            Self::Data(cases) => {
                let fields = |case: &Case| case.fields.iter().map(|it| it.replace(pairs)).collect();
                let case = |case: &Case| Case {
                    tag: case.tag,
                    when: case.when.replace(pairs),
                    fields: fields(case),
                };
                Self::Data(cases.iter().map(case).collect())
            }
        }
    }

    /// The variables that it depends on.
    pub(crate) fn free_variables(&self) -> BTreeSet<Term> {
        match self {
            Self::Atom(term) => term.node().free.iter().copied().collect(),
            Self::List(list) => list.free_variables(),
            Self::Table(table) => table.free_variables(),
            Self::Data(cases) => {
                let values =
                    cases.iter().flat_map(|case| case.fields.iter().cloned().chain([case.when.into()]));
                values.flat_map(|value| value.free_variables()).collect()
            }
        }
    }

    /// That it stands for one value: no list has a negative length, and exactly one case applies. That is
    /// always so, unless conditions in it were replaced.
    pub(crate) fn is_well_formed(&self) -> Term {
        let each = |part: Part| forall(&part.variables, part.guard.implies(part.element.is_well_formed()));
        match self {
            Self::Atom(_) => Term::TRUE,
            Self::List(list) => Term::ZERO.at_most(list.len()) & each(list.by_position()),
            Self::Table(table) => all(table.parts(|_, value| value.clone()).into_iter().map(each)),
            Self::Data(cases) => any(cases.iter().map(|case| {
                let others = cases.iter().filter(|other| other.tag != case.tag).map(|other| !other.when);
                case.when & all(others.chain(case.fields.iter().map(Self::is_well_formed)))
            })),
        }
    }

    /// The terms of which it consists.
    pub(crate) fn terms(&self) -> Vec<Term> {
        match self {
            Self::Atom(term) => vec![*term],
            Self::List(list) => list.by_position().terms(),
            Self::Table(table) => {
                table.parts(|_, value| value.clone()).iter().flat_map(Part::terms).collect()
            }
            Self::Data(cases) => cases
                .iter()
                .flat_map(|case| case.fields.iter().flat_map(Self::terms).chain([case.when]))
                .collect(),
        }
    }

    /// A type that has all values that it may stand for.
    pub(crate) fn ty(&self) -> Type {
        match self {
            Self::Atom(term) => Type::Atom(term.sort()),
            Self::List(list) => Type::List(list.element_type().into()),
            Self::Table(table) => Type::Table(table.key.clone().into(), table.value_type().into()),
            Self::Data(cases) => Type::Data(
                cases.iter().map(|case| (case.tag, case.fields.iter().map(Self::ty).collect())).collect(),
            ),
        }
    }
}

/// Gives up where a value does not have the form that its type promises.
fn mismatch() -> ! {
    give_up("a value of an unexpected type")
}
