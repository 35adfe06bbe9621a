//! The elements of a collection, without their order.

use super::Value;
use crate::logic::total::count;
use crate::logic::{Family, Substitution, Term, any, exists};

/// One element for each combination of values of some variables that passes a guard. There are finitely many.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Part {
    pub(crate) variables: Vec<Term>,
    pub(crate) guard: Term,
    pub(crate) element: Value,
}

impl Part {
    /// An element that is there under a condition.
    pub(crate) fn single(guard: Term, element: Value) -> Self {
        Self { variables: Vec::new(), guard, element }
    }

    /// The same with fresh variables, which may be used outside it.
    pub(crate) fn opened(&self) -> Self {
        let variables: Vec<Term> = self.variables.iter().map(|it| Term::variable(it.sort())).collect();
        Self { variables: variables.clone(), ..self.at(&variables) }
    }

    /// The element for some values of the variables.
    pub(crate) fn at(&self, values: &[Term]) -> Self {
        let pairs: Substitution = self.variables.iter().copied().zip(values.iter().copied()).collect();
        Self::single(self.guard.replace(&pairs), self.element.replace(&pairs))
    }

    /// The element for some new constants.
    pub(crate) fn any(&self) -> Self {
        self.at(&Vec::from_iter(
            self.variables.iter().map(|it| Family::fresh("any", &[]).apply("", &[], it.sort())),
        ))
    }

    /// The same if a condition holds, and otherwise nothing.
    pub(crate) fn only_if(&self, condition: Term) -> Self {
        Self { guard: self.guard & condition, ..self.clone() }
    }

    /// The terms of which it consists.
    pub(crate) fn terms(&self) -> Vec<Term> {
        [vec![self.guard], self.element.terms()].concat()
    }

    pub(crate) fn replace(&self, pairs: &[(Term, Term)]) -> Self {
        Self {
            variables: self.variables.clone(),
            guard: self.guard.replace(pairs),
            element: self.element.replace(pairs),
        }
    }
}

pub(crate) fn contains(parts: &[Part], value: &Value) -> Term {
    any(parts.iter().map(Part::opened).map(|it| exists(&it.variables, it.guard & it.element.equals(value))))
}

/// The number of elements, with duplicates.
pub(crate) fn size(parts: &[Part]) -> Term {
    Term::sum(parts.iter().map(|part| (1, count(&part.variables, part.guard))), 0)
}
