//! How many elements fulfil a condition.

use super::Drawn;
use super::conditions::value_asked_for;
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::single_fields::{SingleField, single_fields_of};
use crate::evaluator::totals::Summands;
use crate::evaluator::{Evaluator, Result, SizedSet};
use crate::value::{OneOf, Rest, Value};
use verdi_core::KindId;
use verdi_hir::hir::{Clauses, Expr, ExprKind, Pattern};

impl Evaluator<'_> {
    pub(crate) fn count(&mut self, clauses: &Clauses, expr: &Expr) -> Result<Value> {
        let [(pattern, domain)] = clauses.binders.as_slice() else {
            return self.refuse(expr.span, "a `count` of combinations");
        };
        self.refuse_effects(clauses, None)?;
        let size = self.size_of_drawn(domain, Some((pattern, clauses.filter.as_deref())), expr)?;
        Ok(Value::Int(size))
    }

    /// How many elements match.
    pub(crate) fn size_of_drawn(
        &mut self,
        domain: &Expr,
        condition: Option<(&Pattern, Option<&Expr>)>,
        expr: &Expr,
    ) -> Result<OneOf<Linear>> {
        let mut drawn = self.draw(domain)?;
        self.fault_elsewhere(drawn.others, &drawn.needs, condition.and_then(|(_, filter)| filter));
        drawn.others = self.circuit.or(drawn.others, drawn.repeated);
        if let (ExprKind::Packets, Some((pattern, Some(filter)))) = (&domain.kind, condition)
            && self.pins_counted(pattern, filter)?
        {
            drawn.others = Bit::FALSE;
        }
        let mut counted = Vec::new();
        for (element, there) in &drawn.elements {
            let mut here = *there;
            if let Some((pattern, filter)) = condition {
                let matches = self.matches(pattern, element)?;
                here = self.circuit.and(here, matches);
                if let (Some(filter), true) = (filter, here != Bit::FALSE) {
                    let holds = self.when(here, |this| this.expr(filter))?.as_bool();
                    here = self.circuit.and(here, holds);
                }
            }
            counted.push(here);
        }
        let mut again = Vec::new();
        if matches!(domain.kind, ExprKind::Packets) {
            let copies = self.world.copies.iter().filter(|copies| copies.any != Bit::FALSE);
            let several: Vec<Bit> = copies.map(|copies| copies.several).collect();
            again = several
                .into_iter()
                .zip(&counted)
                .map(|(several, here)| self.circuit.and(several, *here))
                .collect();
        }
        if self.exact {
            // Of several copies, an instance has two.
            counted.extend(again);
            return Ok(self.number_of(&counted));
        }
        let mut size = Linear::constant(0);
        for here in &counted {
            let one = self.indicator(*here);
            size = self.sum(&size, &one);
        }
        for several in again {
            // The copies besides the first.
            let more = self.some_if(several);
            size = self.sum(&size, &more);
        }
        if matches!(domain.kind, ExprKind::Packets) {
            let size = if drawn.others == Bit::FALSE { size } else { self.with_others(size, &drawn) };
            if let Some(total) = self.total_of_packets(expr, Summands { condition, value: None })? {
                let (path, same) = (self.path, self.equal_ints(&size, &total));
                self.circuit.require_any(&[!path, same]);
            }
            return Ok(OneOf::only(size));
        }
        if drawn.others == Bit::FALSE {
            return Ok(OneOf::only(size));
        }
        match (&domain.kind, condition) {
            (ExprKind::Nodes(Some(kind)), Some(condition)) => {
                Ok(OneOf::only(self.number_of_nodes(*kind, condition, &counted, size, expr)))
            }
            _ => Ok(OneOf::only(self.with_others(size, &drawn))),
        }
    }

    /// How many nodes of a kind fulfil a condition, if it is known of those that are considered.
    fn number_of_nodes(
        &mut self,
        kind: KindId,
        (pattern, filter): (&Pattern, Option<&Expr>),
        counted: &[Bit],
        size: Linear,
        expr: &Expr,
    ) -> Linear {
        let read = single_fields_of(pattern, filter);
        if self.is_initial && read.is_some() {
            if self.are_only_at_first(kind, counted) {
                return size;
            }
            let exist = self.space(kind).exists.clone();
            let missing = exist.into_iter().zip(counted);
            let missing: Vec<Bit> = missing.map(|(exists, here)| self.circuit.and(exists, !*here)).collect();
            if self.are_only_at_first(kind, &missing) {
                return self.all_but(kind, &missing);
            }
        }
        let rest = match read {
            Some(read) => self.defined_part(expr, &read),
            None => OneOf::only(self.unknown_part()),
        };
        if let (Some(part), Some((field, value))) = (rest.single(), value_asked_for(pattern, filter)) {
            self.set_apart(kind, field, value, *part);
        }
        let size = self.with_rest(size, &rest, Some(kind));
        let all =
            SizedSet { kind, has: counted.to_vec(), size: size.clone(), is_counted: true, path: self.path };
        self.overlap(all, &rest);
        size
    }

    /// No node has two values in a field, so all that have one of some values are not more than there are.
    fn set_apart(&mut self, kind: KindId, field: usize, value: String, part: Rest) {
        let known = self.by_value.entry((kind, field)).or_default();
        if known.iter().any(|(known, _)| *known == value) {
            return;
        }
        known.push((value, part));
        let parts = known.clone();
        let mut all = Linear::constant(0);
        for exists in self.space(kind).exists.clone() {
            let one = self.indicator(exists);
            all = self.sum(&all, &one);
        }
        for (_, part) in &parts {
            if let Rest::Some(part) = part {
                let size = self.part_size(*part);
                all = self.sum(&all, &size);
            }
        }
        let count = self.space(kind).count.clone();
        let beyond = self.less(&count, &all);
        self.circuit.require(!beyond);
    }

    /// The number of nodes of a kind without some that are considered.
    fn all_but(&mut self, kind: KindId, missing: &[Bit]) -> Linear {
        let mut size = self.space(kind).count.clone();
        for missing in missing {
            let one = self.indicator(*missing);
            size = size.plus(&one, -1).unwrap_or_else(|| self.circuit.fresh_int());
        }
        size
    }

    /// A size with that of elements that are not considered.
    fn with_others(&mut self, size: Linear, drawn: &Drawn) -> Linear {
        let more = self.circuit.fresh_int();
        let zero = Linear::constant(0);
        let (negative, positive) = (self.less(&more, &zero), self.less(&zero, &more));
        self.circuit.require(!negative);
        self.circuit.require_any(&[!positive, drawn.others]);
        self.sum(&size, &more)
    }

    /// The nodes that are not considered and fulfil a condition on their own state, and on some fields of single nodes. No step changes
    /// them as long as these fields have the same values.
    fn defined_part(&mut self, expr: &Expr, read: &[SingleField]) -> OneOf<Rest> {
        let mut rest = OneOf::nothing();
        for (read, when) in self.values_of_fields(read) {
            let part = self.part_with(expr, read);
            rest.add(&mut self.circuit, part, when);
        }
        if rest.0.is_empty() { OneOf::only(self.unknown_part()) } else { rest }
    }

    /// The same where these fields have certain values.
    fn part_with(&mut self, expr: &Expr, read: Vec<Value>) -> Rest {
        let key = self.meaning(expr);
        let known = self.defined.get(&key).into_iter().flatten().find(|(known, _)| *known == read);
        if let Some((_, known)) = known {
            return *known;
        }
        let part = self.unknown_part();
        if read.iter().all(Value::is_precise) {
            self.defined.entry(key).or_default().push((read, part));
        }
        part
    }
}
