//! The types of values, and arbitrary values of them.

use super::{Case, List, Table, Value, mismatch};
use crate::logic::{Family, Sort, Term};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Each type has at least one value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Type {
    Atom(Sort),
    /// The types of the fields, by tag.
    Data(BTreeMap<u32, Vec<Type>>),
    List(Rc<Type>),
    /// The types of keys and values.
    Table(Rc<Type>, Rc<Type>),
}

impl Type {
    pub(crate) fn tuple(fields: impl Into<Vec<Self>>) -> Self {
        Self::Data([(0, fields.into())].into())
    }

    pub(crate) fn unit() -> Self {
        Self::tuple([])
    }

    /// A type with the values of both. They differ in their constructors, as a kind of nodes does from `Node`.
    pub(crate) fn join(&self, other: &Self) -> Self {
        match (self, other) {
            _ if self == other => self.clone(),
            (Self::List(own), Self::List(other)) => Self::List(own.join(other).into()),
            (Self::Table(key, value), Self::Table(other_key, other_value)) => {
                Self::Table(key.join(other_key).into(), value.join(other_value).into())
            }
            (Self::Data(own), Self::Data(other)) => {
                let mut both = own.clone();
                for (tag, fields) in other {
                    let known = both.entry(*tag).or_insert_with(|| fields.clone());
                    *known = known.iter().zip(fields).map(|(own, other)| own.join(other)).collect();
                }
                Self::Data(both)
            }
            _ => mismatch(),
        }
    }

    /// About how many terms one of its values has.
    pub(crate) fn size(&self) -> usize {
        match self {
            Self::Atom(_) => 1,
            Self::List(element) => element.size().saturating_add(1),
            Self::Table(key, value) => key.shapes().saturating_mul(key.size().saturating_add(value.size())),
            Self::Data(constructors) => constructors
                .values()
                .flatten()
                .map(Self::size)
                .fold(constructors.len(), usize::saturating_add),
        }
    }

    /// The number of entries of a [`Table`] with such keys.
    fn shapes(&self) -> usize {
        match self {
            Self::Atom(Sort::Bool) => 2,
            Self::Atom(_) | Self::List(_) | Self::Table(..) => 1,
            Self::Data(constructors) => {
                let rows = constructors
                    .values()
                    .map(|fields| fields.iter().map(Self::shapes).fold(1, usize::saturating_mul));
                rows.fold(0, usize::saturating_add)
            }
        }
    }

    /// One of its values, for where it does not matter.
    pub(crate) fn filler(&self) -> Value {
        match self {
            Self::Atom(Sort::Bool) => Term::FALSE.into(),
            Self::Atom(Sort::Int) => Term::ZERO.into(),
            Self::Atom(sort) => Family::named("filler", &[]).0.apply("", &[], *sort).into(),
            Self::List(element) => List::of(element, &[]).into(),
            Self::Table(key, value) => Table::empty(key, value).into(),
            Self::Data(constructors) => match constructors.first_key_value() {
                Some((tag, fields)) => Value::data(*tag, fields.iter().map(Self::filler).collect()),
                None => mismatch(),
            },
        }
    }

    /// Any value, as a function of some arguments. It is made of the functions of a family whose names begin with `name`.
    pub(crate) fn arbitrary(&self, family: Family, name: &str, args: &[Term]) -> Value {
        match self {
            Self::Atom(sort) => family.apply(name, args, *sort).into(),
            Self::Table(key, value) => Table::arbitrary(key, value, family, name, args).into(),
            Self::List(element) => {
                let len = family.apply_natural(&format!("{name}.len"), args);
                let at = |position| {
                    element.arbitrary(family, &format!("{name}.at"), &[args, &[position]].concat())
                };
                List::new(Term::ZERO, len, at).into()
            }
            Self::Data(constructors) => {
                // The first constructor whose test holds applies, or else the last one.
                let (mut none_yet, last) = (Term::TRUE, constructors.keys().next_back());
                let case = |(tag, fields): (&u32, &Vec<Self>)| {
                    let test = (Some(tag) != last)
                        .then(|| family.apply(&format!("{name}.is{tag}"), args, Sort::Bool));
                    let when = none_yet & test.unwrap_or(Term::TRUE);
                    none_yet = none_yet & !test.unwrap_or(Term::TRUE);
                    let field =
                        |(at, ty): (usize, &Self)| ty.arbitrary(family, &format!("{name}.{tag}_{at}"), args);
                    Case { tag: *tag, when, fields: fields.iter().enumerate().map(field).collect() }
                };
                Value::Data(constructors.iter().map(case).collect())
            }
        }
    }

    /// Any value, as a function of some variables, and the family to which facts about it are added.
    pub(crate) fn unknown(&self, name: &str, variables: &[Term]) -> (Value, Family) {
        let family = Family::fresh(name, variables);
        (self.arbitrary(family, "", variables), family)
    }
}
