//! Sets and numbers that are computed from the elements of a collection.

use super::{Drawn, repeated_parts};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::{Evaluator, Needs, Result};
use crate::value::{OneOf, Rest, Set, Value};
use verdi_core::Op;
use verdi_hir::hir::{Clauses, Expr, ExprKind, LocalId, Pattern, PatternKind, Ty};

impl Evaluator<'_> {
    /// `set[x for x in xs if p]`.
    pub(crate) fn selection(&mut self, element: &Expr, clauses: &Clauses, expr: &Expr) -> Result<Value> {
        let Ty::Set(member) = self.resolve(&expr.ty) else {
            return self.refuse(expr.span, "a comprehension of a list");
        };
        let Some((variable, domain)) = selects(element, clauses) else {
            return self.refuse(expr.span, "a comprehension that does more than to select elements");
        };
        if !matches!(domain.kind, ExprKind::Nodes(_)) && !matches!(self.resolve(&domain.ty), Ty::Set(_)) {
            return self.refuse(domain.span, "a comprehension over anything but a set or nodes");
        }
        self.refuse_effects(clauses, None)?;
        let elements = self.members_of(&member, expr.span)?;
        let drawn = self.draw(domain)?;
        self.fault_elsewhere(drawn.others, &drawn.needs, clauses.filter.as_deref());
        let mut has = vec![Bit::FALSE; elements.len()];
        for (value, there) in drawn.elements {
            self.bind(variable, value.clone());
            let here = self.passes(clauses.filter.as_deref(), there)?;
            let (at, _) = self.locate(&value, &elements);
            for (has, at) in has.iter_mut().zip(at) {
                let here = self.circuit.and(here, at);
                *has = self.circuit.or(*has, here);
            }
        }
        let mut rest = OneOf::only(Rest::Empty);
        if drawn.others != Bit::FALSE {
            rest = OneOf::only(self.unknown_part());
            let occupied = self.is_occupied(&rest);
            self.circuit.require_any(&[!occupied, drawn.others]);
        }
        Ok(Value::Set(Set { elements, has, rest }))
    }

    /// The elements of a comprehension. Some may be there twice.
    pub(super) fn draw_comprehension(&mut self, element: &Expr, clauses: &Clauses) -> Result<Drawn> {
        self.refuse_effects(clauses, Some(element))?;
        let (mut elements, mut elsewhere) = (Vec::new(), Vec::new());
        self.combinations(clauses, &mut elsewhere, &mut |this, here| {
            elements.push((this.expr(element)?, here));
            Ok(())
        })?;
        let others = self.circuit.any(elsewhere);
        let needs = self.needs_of_binders(clauses);
        self.fault_elsewhere(others, &needs, repeated_parts(clauses, element));
        Ok(Drawn { elements, others, repeated: Bit::FALSE, needs })
    }

    /// Whether a collection is a comprehension that does more than to select from a set or from nodes. It may then have an element several
    /// times, in any order, and because of a node or number that is not considered.
    pub(super) fn is_computed(&self, collection: &Expr) -> bool {
        let ExprKind::Comprehension(element, clauses) = &collection.kind else { return false };
        selects(element, clauses).is_none_or(|(_, of)| {
            let has_each_once =
                matches!(of.kind, ExprKind::Nodes(_)) || matches!(self.resolve(&of.ty), Ty::Set(_));
            !has_each_once || self.is_computed(of)
        })
    }

    /// What has to be considered for one more combination of elements.
    pub(crate) fn needs_of_binders(&mut self, clauses: &Clauses) -> Needs {
        let mut needs = Needs::default();
        clauses.binders.iter().for_each(|(_, domain)| needs.add(&self.needs_of_domain(domain)));
        needs
    }

    /// `min(e for …)` if `least`, or `max(e for …)`. It faults if there are no elements.
    pub(crate) fn extreme(
        &mut self,
        least: bool,
        element: &Expr,
        clauses: &Clauses,
        expr: &Expr,
    ) -> Result<Value> {
        self.refuse_effects(clauses, Some(element))?;
        if self.exact {
            return self.extreme_in_instance(least, element, clauses, expr);
        }
        if let (Some((_, list)), None) = (selects(element, clauses), &clauses.filter)
            && let Some(known) = self.extreme_of_list(least, list)
        {
            return Ok(known);
        }
        let empty = self.circuit.fresh();
        self.fault_if(empty);
        let path = self.path;
        let result = self.circuit.fresh_int();
        let own = OneOf::only(result.clone());
        let (mut some, mut elsewhere) = (Vec::new(), Vec::new());
        self.combinations(clauses, &mut elsewhere, &mut |this, here| {
            let Value::Int(value) = this.expr(element)? else { return this.refuse(expr.span, "this") };
            let (below, above) = if least { (&value, &own) } else { (&own, &value) };
            let beyond = this.compare(below, above, Self::less);
            this.circuit.require_any(&[!path, !here, !beyond]);
            this.circuit.require_any(&[!empty, !here]);
            let same = this.compare(&value, &own, Self::equal_ints);
            some.push(this.circuit.and(here, same));
            Ok(())
        })?;
        let (others, needs) = (self.circuit.any(elsewhere.iter().copied()), self.needs_of_binders(clauses));
        self.fault_elsewhere(others, &needs, repeated_parts(clauses, element));
        // It is an element itself.
        if let Some((variable, domain)) = selects(element, clauses)
            && let ExprKind::Op(op @ (Op::Range | Op::RangeInclusive), ends) = &domain.kind
        {
            self.without_faults(|this| {
                let ends = this.ends(ends, domain.span)?;
                let inside = this.in_range(&own, *op, &ends);
                this.bind(variable, Value::Int(own.clone()));
                let inside = this.passes(clauses.filter.as_deref(), inside)?;
                this.circuit.require_any(&[!path, inside]);
                Ok(())
            })?;
            // The next int beyond it is not.
            let step = Linear::constant(if least { -1 } else { 1 });
            let beyond = self.sum(&result, &step);
            self.consider_int(&beyond);
        } else {
            some.extend(elsewhere.into_iter().chain([!path]));
            self.circuit.require_any(&some);
        }
        Ok(Value::Int(own))
    }

    /// The same where every element is considered.
    fn extreme_in_instance(
        &mut self,
        least: bool,
        element: &Expr,
        clauses: &Clauses,
        expr: &Expr,
    ) -> Result<Value> {
        let (mut result, mut some): (Option<Value>, Bit) = (None, Bit::FALSE);
        self.combinations(clauses, &mut Vec::new(), &mut |this, here| {
            let value = this.expr(element)?;
            result = Some(match (result.take(), &value) {
                (Some(Value::Int(before)), Value::Int(new)) => {
                    let (below, above) = if least { (new, &before) } else { (&before, new) };
                    let beyond = this.compare(below, above, Self::less);
                    let first = this.circuit.or(!some, beyond);
                    let taken = this.circuit.and(here, first);
                    Value::select(&mut this.circuit, taken, &value, &Value::Int(before))
                }
                _ => value,
            });
            some = this.circuit.or(some, here);
            Ok(())
        })?;
        self.fault_if(!some);
        match result {
            Some(value) => Ok(value),
            None => self.nonsense(&expr.ty, expr.span),
        }
    }

    /// Calls `f` for every combination of elements, as [`Self::each`] does. Faults in it count only if a property has to hold.
    pub(crate) fn combinations(
        &mut self,
        clauses: &Clauses,
        elsewhere: &mut Vec<Bit>,
        f: &mut dyn FnMut(&mut Self, Bit) -> Result<()>,
    ) -> Result<()> {
        let conditions = vec![Vec::new(); clauses.binders.len()];
        self.quantifiers += 1;
        let mut each = |this: &mut Self| {
            this.each(&clauses.binders, &conditions, clauses.filter.as_deref(), Bit::TRUE, elsewhere, f)
        };
        let result = if self.is_goal { each(self) } else { self.without_faults(each) };
        self.quantifiers -= 1;
        result
    }

    /// Whether an element is there and passes the filter of a comprehension.
    pub(crate) fn passes(&mut self, filter: Option<&Expr>, there: Bit) -> Result<Bit> {
        let (Some(filter), true) = (filter, there != Bit::FALSE) else { return Ok(there) };
        let holds = self.when(there, |this| this.expr(filter))?.as_bool();
        Ok(self.circuit.and(there, holds))
    }
}

/// The variable and the collection of a comprehension whose elements are those of the collection.
fn selects<'c>(element: &Expr, clauses: &'c Clauses) -> Option<(LocalId, &'c Expr)> {
    let [(Pattern { kind: PatternKind::Bind(variable), .. }, domain)] = clauses.binders.as_slice() else {
        return None;
    };
    matches!(&element.kind, ExprKind::Local(local) if local == variable).then_some((*variable, domain))
}
