//! Lists.

use super::{Part, Type, Value, contains, size};
use crate::logic::{Sort, Term, forall};
use std::collections::BTreeSet;
use std::rc::Rc;

/// A list is not kept in more parts, and one of a known length that is not greater has a part for each element.
const PARTS_MAX: usize = 8;

/// The elements at the positions from `start` up to `end`, which is not less. Dropping elements moves `start`, so the others keep their positions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct List {
    start: Term,
    end: Term,
    position: Term,
    element: Value,
    /// The same elements, if there is a simpler way to say which they are. Where the code that made the list does not run, they may differ, so
    /// no fact may rest on both.
    parts: Option<Vec<Part>>,
}

impl From<List> for Value {
    fn from(list: List) -> Self {
        Self::List(Rc::new(list))
    }
}

impl List {
    pub(crate) fn new(start: Term, end: Term, at: impl FnOnce(Term) -> Value) -> Self {
        let position = Term::variable(Sort::Int);
        Self { start, end, position, element: at(position), parts: None }
    }

    pub(crate) fn of(ty: &Type, elements: &[Value]) -> Self {
        Self::new(Term::ZERO, Term::int(elements.len() as i64), |position| {
            let Some((last, others)) = elements.split_last() else { return ty.filler() };
            let is_at = |at: usize| position.equals(Term::int(at as i64));
            others
                .iter()
                .enumerate()
                .rfold(last.clone(), |later, (at, own)| Value::select(is_at(at), own, &later))
        })
    }

    /// A list of some elements in an order that is not known. It may depend on these variables.
    pub(crate) fn unordered(ty: &Type, parts: Vec<Part>, scope: &[Term]) -> Self {
        let ty = parts.iter().fold(ty.clone(), |ty, part| ty.join(&part.element.ty()));
        let (any, family) = Type::List(ty.into()).unknown("order", scope);
        let list = Self { end: size(&parts), ..Self::clone(&any.list()) };
        let Part { variables, guard, element } = list.by_position().opened();
        family.add_fact(forall(&variables, guard.implies(contains(&parts, &element))));
        list.with_parts(parts)
    }

    /// The same list, which is known to have these elements.
    pub(crate) fn with_parts(self, mut parts: Vec<Part>) -> Self {
        parts.retain(|part| part.guard != Term::FALSE);
        Self { parts: Some(parts), ..self }
    }

    pub(crate) fn start(&self) -> Term {
        self.start
    }

    pub(crate) fn end(&self) -> Term {
        self.end
    }

    pub(crate) fn len(&self) -> Term {
        self.end - self.start
    }

    pub(crate) fn has_parts(&self) -> bool {
        self.parts.is_some()
    }

    pub(crate) fn at(&self, position: Term) -> Value {
        self.element.replace(&[(self.position, position)])
    }

    /// The element with an index from 0 on.
    pub(crate) fn nth(&self, index: Term) -> Value {
        self.at(self.start + index)
    }

    /// The elements, if they are few and their number is known.
    pub(crate) fn elements(&self) -> Option<Vec<Value>> {
        let len = self.len().as_int().filter(|len| *len <= PARTS_MAX as i128)?;
        Some((0..len as i64).map(|index| self.nth(Term::int(index))).collect())
    }

    /// Its elements, with their position as the variable.
    pub(crate) fn by_position(&self) -> Part {
        let guard = self.position.is_within(self.start, self.end);
        Part { variables: vec![self.position], guard, element: self.element.clone() }
    }

    pub(crate) fn parts(&self) -> Vec<Part> {
        match (&self.parts, self.elements()) {
            (Some(parts), _) => parts.clone(),
            (None, Some(elements)) => elements.into_iter().map(|it| Part::single(Term::TRUE, it)).collect(),
            (None, None) => vec![self.by_position()],
        }
    }

    /// The elements between two of its positions.
    pub(crate) fn between(&self, start: Term, end: Term) -> Self {
        Self { start, end, parts: None, ..self.clone() }
    }

    /// The position of an index, or the nearer end of the list.
    pub(crate) fn clamped(&self, index: Term) -> Term {
        self.start + index.least(self.len()).greatest(Term::ZERO)
    }

    /// The list without its first or its last element, if it has any.
    pub(crate) fn popped(&self, is_front: bool) -> Self {
        let (shorter, position) = match is_front {
            true => (self.between((self.start + Term::ONE).least(self.end), self.end), self.start),
            false => {
                (self.between(self.start, (self.end - Term::ONE).greatest(self.start)), self.end - Term::ONE)
            }
        };
        shorter.with_parts(vec![self.by_position().only_if(!self.position.equals(position))])
    }

    pub(crate) fn concat(&self, other: &Self) -> Self {
        let behind = |position: Term| other.nth(position - self.end);
        let list = Self::new(self.start, self.end + other.len(), |position| match self.len() == Term::ZERO {
            true => behind(position),
            false => Value::select(position.less_than(self.end), &self.at(position), &behind(position)),
        });
        list.with_few_parts([self.parts(), other.parts()].concat())
    }

    fn with_few_parts(self, parts: Vec<Part>) -> Self {
        if parts.len() <= PARTS_MAX { self.with_parts(parts) } else { self }
    }

    pub(super) fn select(condition: Term, yes: &Self, no: &Self) -> Self {
        let (start, end) = (condition.select(yes.start, no.start), condition.select(yes.end, no.end));
        let list = Self::new(start, end, |at| Value::select(condition, &yes.at(at), &no.at(at)));
        let (mut parts, mut others) = (yes.parts(), no.parts());
        for part in &mut parts {
            match others.iter().position(|other| other == part) {
                Some(same) => _ = others.remove(same),
                None => *part = part.only_if(condition),
            }
        }
        parts.extend(others.iter().map(|part| part.only_if(!condition)));
        list.with_few_parts(parts)
    }

    pub(super) fn equals(&self, other: &Self) -> Term {
        let same_elements = match (self.elements(), other.elements()) {
            (None, Some(_)) => return other.equals(self),
            (Some(own), _) => {
                crate::logic::all((0..).zip(own).map(|(at, it)| it.equals(&other.nth(Term::int(at)))))
            }
            (None, None) => {
                let Part { variables, guard, element } = self.by_position().opened();
                forall(&variables, guard.implies(element.equals(&other.nth(variables[0] - self.start))))
            }
        };
        self.len().equals(other.len()) & same_elements
    }

    pub(super) fn replace(&self, pairs: &[(Term, Term)]) -> Self {
        Self {
            start: self.start.replace(pairs),
            end: self.end.replace(pairs),
            position: self.position,
            element: self.element.replace(pairs),
            parts: self.parts.as_ref().map(|parts| parts.iter().map(|part| part.replace(pairs)).collect()),
        }
    }

    pub(super) fn free_variables(&self) -> BTreeSet<Term> {
        let mut free = self.element.free_variables();
        free.remove(&self.position);
        free.extend([self.start, self.end].iter().flat_map(|it| it.node().free.clone()));
        free
    }

    pub(crate) fn element_type(&self) -> Type {
        self.element.ty()
    }
}
