//! A `for` with a wait. It is rewritten to `for x in left { left := left.drop(1); … }`, and the round that comes to the wait returns.
//!
//! So a step runs some rounds to their ends, and then perhaps a last one that returns or breaks. That one is followed exactly. Of the
//! others it is known that they came to their ends, and that they have left alone what no such round can change.

use super::Translator;
use super::loops::{ASSIGNED, Writes};
use super::statement::Slot;
use crate::logic::{Sort, Term, exists, forall};
use crate::solver::refutes;
use crate::value::{List, Type};
use verdi_core::Op;
use verdi_hir::hir::{Expr, ExprKind, Pattern, PlaceRoot, Stmt, StmtKind};

/// The most work for finding that a round which comes to its end has not done something.
const WORK_OF_ROUND: u64 = 200_000;

#[derive(Clone, Copy)]
struct Loop<'l> {
    pattern: &'l Pattern,
    list: &'l List,
    body: &'l Expr,
    left: Slot,
}

/// Any round, at a position of the list.
struct Round {
    position: Term,
    /// When it comes to its end.
    ends: Term,
    /// When it changes each of some variables and fields.
    changes: Vec<(Slot, Term)>,
    /// When it sends or outputs something.
    effects: Vec<Term>,
}

/// The variable `left`, and the rest of a round, if a loop has that form.
fn counted_down<'e>(source: &Expr, body: &'e Expr) -> Option<(Slot, &'e Expr)> {
    let (ExprKind::Local(left), ExprKind::Block(statements, None)) = (&source.kind, &body.kind) else {
        return None;
    };
    let [Stmt { kind: StmtKind::Assign(place, value), .. }, Stmt { kind: StmtKind::Expr(rest), .. }] =
        &statements[..]
    else {
        return None;
    };
    let ExprKind::Op(Op::ListDrop, args) = &value.kind else { return None };
    let drops_one =
        matches!((&args[0].kind, &args[1].kind), (ExprKind::Local(it), ExprKind::Int(1)) if it == left);
    (drops_one && place.root == PlaceRoot::Local(*left) && place.path.is_empty())
        .then_some((Slot::Local(left.as_u32() as usize), rest))
}

impl Translator<'_> {
    /// Runs a loop over a list, and returns `true`, if it has that form and only its last round can send or output.
    pub(super) fn waiting_loop(
        &mut self,
        pattern: &Pattern,
        source: &Expr,
        list: &List,
        body: &Expr,
    ) -> bool {
        let Some((left, rest)) = counted_down(source, body) else { return false };
        let (this_loop, mut writes) = (Loop { pattern, list, body, left }, Writes::of(self, body));
        writes.slots.remove(&left);
        if !writes.jumps()
            || Writes::of(self, rest).slots.contains_key(&left)
            || self.bind(pattern, &list.by_position().opened().element) != Term::TRUE
        {
            return false;
        }
        let all = Vec::from_iter(writes.slots.iter().map(|(slot, (ty, _))| (*slot, ty.clone())));
        let round = self.any_round(this_loop, &all);
        if round.ends == Term::FALSE {
            self.when(Term::ZERO.less_than(list.len()), |this| this.round_at(this_loop, list.start()));
            return true;
        }
        if round.effects.iter().any(|it| self.may_hold(round.ends & *it)) {
            return false;
        }
        let changed = all.into_iter().zip(&round.changes).filter(|(_, it)| self.may_hold(round.ends & it.1));
        let changed = Vec::from_iter(changed.map(|it| it.0));
        let Round { position, ends, .. } = self.any_round(this_loop, &changed);
        let last = self.unknown(&Type::Atom(Sort::Int), "last_round").term();
        let have_ended = forall(&[position], position.is_within(list.start(), last).implies(ends));
        self.known
            .facts
            .push(self.path.implies(list.start().at_most(last) & last.at_most(list.end()) & have_ended));
        self.when(list.start().less_than(last), |this| this.forget(&changed));
        self.assign(left, &list.between(list.end(), list.end()).into());
        self.when(last.less_than(list.end()), |this| {
            this.round_at(this_loop, last);
            this.known.facts.push(!this.path);
        });
        true
    }

    fn round_at(&mut self, Loop { pattern, list, body, left }: Loop<'_>, position: Term) {
        self.assign(left, &list.between(position.least(list.end()), list.end()).into());
        self.bind(pattern, &list.at(position));
        self.expr(body);
    }

    fn forget(&mut self, slots: &[(Slot, Type)]) {
        for (slot, ty) in slots {
            let ty = self.stored(*slot).map_or(ty.clone(), |it| it.ty().join(ty));
            self.assign(*slot, &self.unknown(&ty, ASSIGNED));
        }
    }

    /// Tries a round in which some variables and fields have any values, and takes it back.
    fn any_round(&mut self, this_loop: Loop<'_>, slots: &[(Slot, Type)]) -> Round {
        let (before, assertions) = (self.saved(), self.obligations.assertions.len());
        let (position, sent, trace) =
            (Term::variable(Sort::Int), self.world.packets.len(), self.world.trace.clone());
        self.scope.push(position);
        self.forget(slots);
        let starts = Vec::from_iter(slots.iter().map(|it| self.stored(it.0).cloned()));
        self.round_at(this_loop, position);
        self.scope.pop();
        let change = |((slot, _), start): (&(Slot, Type), Option<_>)| {
            (*slot, self.stored(*slot).zip(start).map_or(Term::TRUE, |(end, start)| !end.equals(&start)))
        };
        let changes = slots.iter().zip(starts).map(change).collect();
        let outputs = !self.world.trace.list().len().equals(trace.list().len());
        let effects = self.world.packets[sent..].iter().map(|it| it.guard).chain([outputs]).collect();
        let ends = self.path;
        self.restore(before);
        self.obligations.assertions.truncate(assertions);
        Round { position, ends, changes, effects }
    }

    /// Whether a formula is not found to be false for all values of its variables.
    fn may_hold(&self, formula: Term) -> bool {
        let closed = exists(&formula.node().free, formula);
        closed != Term::FALSE
            && !self.problem.work.with_at_most(WORK_OF_ROUND, |work| refutes(&[closed], work))
    }
}
