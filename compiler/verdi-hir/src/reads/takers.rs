//! Which handlers may take an input. A handler that is missing here loses writes, so in doubt a handler is listed.

use crate::check::cover_input;
use crate::hir::{
    CtorRef, Event, Expr, ExprKind, Handler, Kind, LocalId, Members, Pattern, PatternKind, Program,
};

/// The handlers of a system that may take the input at a position, each with its kind of node.
pub(super) fn takers<'p>(
    program: &'p Program,
    members: &'p Members,
    position: u32,
) -> impl Iterator<Item = (&'p Kind, &'p Handler)> {
    let input = Input { program, members, position };
    members
        .kinds
        .values()
        .flat_map(move |kind| input.takers(kind).into_iter().map(move |handler| (kind, handler)))
}

/// An input of a system, with any values in its fields.
#[derive(Clone, Copy)]
struct Input<'p> {
    program: &'p Program,
    members: &'p Members,
    position: u32,
}

impl Input<'_> {
    /// The handlers that may take the input, until they have taken all of its values.
    fn takers(self, kind: &Kind) -> Vec<&Handler> {
        let mut takers = Vec::new();
        let mut covered = Vec::new();
        for handler in &kind.handlers {
            let Event::Input(pattern) = &handler.event else { continue };
            let names = names_of_input(handler, pattern);
            let guard = handler.guard.as_ref().map_or(Some(true), |guard| self.satisfies(guard, &names));
            if !self.may_match(pattern) || guard == Some(false) {
                continue;
            }

            takers.push(handler);
            let taken = match &handler.guard {
                _ if guard == Some(true) => Some(pattern),
                Some(guard) if self.always_matches(&[pattern]) => tested_pattern(guard, &names),
                _ => None,
            };
            covered.extend(taken);
            if taken.is_some() && self.always_matches(&covered) {
                break;
            }
        }
        takers
    }

    fn may_match(self, pattern: &Pattern) -> bool {
        match &pattern.kind {
            PatternKind::Ctor(CtorRef::Input(position), _) => *position == self.position,
            PatternKind::Or(alternatives) => alternatives.iter().any(|it| self.may_match(it)),
            _ => true,
        }
    }

    /// Whether one of some patterns is known to match, whatever the fields of the input are.
    ///
    /// Patterns that all have literals, tuples or lists never count. A sharper answer would turn inputs that stored journals
    /// have as writes into reads, and would change the signatures of `extern` machines.
    fn always_matches(self, patterns: &[&Pattern]) -> bool {
        patterns.iter().any(|pattern| self.has_only_constructors(pattern))
            && cover_input(self.program, self.members, patterns, self.position)
    }

    /// Whether some alternative of a pattern for the input consists of constructors, variables and wildcards.
    fn has_only_constructors(self, pattern: &Pattern) -> bool {
        match &pattern.kind {
            PatternKind::Wildcard | PatternKind::Bind(_) => true,
            PatternKind::Ctor(_, fields) => {
                self.may_match(pattern) && fields.iter().all(|it| self.has_only_constructors(it))
            }
            PatternKind::Or(alternatives) => alternatives.iter().any(|it| self.has_only_constructors(it)),
            _ => false,
        }
    }

    /// Whether a guard holds of the input, which is the value of the variables `names`. `None` if that is not known.
    fn satisfies(self, guard: &Expr, names: &[LocalId]) -> Option<bool> {
        match &guard.kind {
            ExprKind::Bool(value) => Some(*value),
            ExprKind::And(left, right) => match (self.satisfies(left, names), self.satisfies(right, names)) {
                (Some(false), _) | (_, Some(false)) => Some(false),
                (left, right) => left.and(right),
            },
            _ => {
                let pattern = tested_pattern(guard, names)?;
                if self.may_match(pattern) {
                    self.always_matches(&[pattern]).then_some(true)
                } else {
                    Some(false)
                }
            }
        }
    }
}

/// The pattern of a guard `input is pattern`, where `input` is one of the variables `names`.
fn tested_pattern<'g>(guard: &'g Expr, names: &[LocalId]) -> Option<&'g Pattern> {
    let ExprKind::Is(value, pattern) = &guard.kind else { return None };
    matches!(value.kind, ExprKind::Local(local) if names.contains(&local)).then_some(pattern)
}

/// The variables of a handler that hold its whole input.
fn names_of_input(handler: &Handler, pattern: &Pattern) -> Vec<LocalId> {
    let mut names = Vec::from_iter(handler.code.params.get(1).copied());
    if let PatternKind::Bind(local) = pattern.kind {
        names.push(local);
    }
    names
}
