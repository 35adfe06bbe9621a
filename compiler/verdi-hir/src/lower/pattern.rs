//! Patterns. They become tests and projections.

use super::function::FunctionBuilder;
use crate::hir::{Pattern, PatternKind};
use verdi_core::{Label, Op, Operand, Rvalue, Span, Ty, TyId, Value};

impl<'a> FunctionBuilder<'_, 'a> {
    /// Binds the variables of a pattern. Leaves to `fail` if the value does not match. Without `fail`, it is known to
    /// match.
    pub(super) fn pattern(&mut self, pattern: &'a Pattern, value: Operand, fail: Option<Label>) {
        let span = pattern.span;
        match &pattern.kind {
            PatternKind::Wildcard | PatternKind::Error => {}
            PatternKind::Bind(variable) => {
                let local = self.variable(*variable);
                self.set(span, local, Rvalue::Use(value));
            }
            PatternKind::Int(int) => self.literal(span, value, Value::Int(*int), fail),
            PatternKind::Bool(bool) => self.literal(span, value, Value::Bool(*bool), fail),
            PatternKind::Str(text) => self.literal(span, value, Value::Str(text.as_str().into()), fail),
            PatternKind::Ctor(ctor, fields) => {
                let tag = ctor.tag();
                if let Some(fail) = fail.filter(|_| self.lowering.ctor_count(self.operand_ty(value)) > 1) {
                    let bool = self.lowering.core.special.bool;
                    let is = self.assign(span, bool, Rvalue::Is(value, tag));
                    self.leave_unless(span, is, fail);
                }
                self.fields(fields, value, tag, fail);
            }
            PatternKind::Tuple(elements) => self.fields(elements, value, 0, fail),
            PatternKind::List(front, rest) => {
                let len = self.lowering.core.special.int;
                let len = self.op(span, len, Op::ListLen, vec![value]);
                let wanted = self.int(front.len() as i64);
                if let Some(fail) = fail {
                    let op = if rest.is_some() { Op::Ge } else { Op::Eq };
                    let fits = self.test(span, op, vec![len, wanted]);
                    self.leave_unless(span, fits, fail);
                }
                self.elements(front, value, fail);
                if let Some(Some(rest)) = rest {
                    let local = self.variable(*rest);
                    self.set(span, local, Rvalue::Op(Op::ListDrop, vec![value, wanted]));
                }
            }
            PatternKind::Or(alternatives) => self.alternatives(span, alternatives, value, fail),
        }
    }

    fn literal(&mut self, span: Span, value: Operand, literal: Value, fail: Option<Label>) {
        let Some(fail) = fail else { return };
        let ty = self.operand_ty(value);
        let literal = self.constant(ty, literal);
        self.leave_unless_equal(span, value, literal, fail);
    }

    pub(super) fn leave_unless_equal(&mut self, span: Span, a: Operand, b: Operand, fail: Label) {
        let equal = self.test(span, Op::Eq, vec![a, b]);
        self.leave_unless(span, equal, fail);
    }

    fn fields(&mut self, patterns: &'a [Pattern], value: Operand, tag: u32, fail: Option<Label>) {
        for (index, pattern) in patterns.iter().enumerate() {
            if matches!(pattern.kind, PatternKind::Wildcard) {
                continue;
            }
            let field = self.get(pattern.span, value, tag, index as u32);
            self.pattern(pattern, field, fail);
        }
    }

    fn elements(&mut self, patterns: &'a [Pattern], list: Operand, fail: Option<Label>) {
        let element_ty = match *self.lowering.core.types.get(self.operand_ty(list)) {
            Ty::List(element) => element,
            _ => return,
        };
        for (index, pattern) in patterns.iter().enumerate() {
            if matches!(pattern.kind, PatternKind::Wildcard) {
                continue;
            }
            let index = self.int(index as i64);
            let element = self.op(pattern.span, element_ty, Op::ListIndex, vec![list, index]);
            self.pattern(pattern, element, fail);
        }
    }

    fn alternatives(&mut self, span: Span, alternatives: &'a [Pattern], value: Operand, fail: Option<Label>) {
        let Some((last, others)) = alternatives.split_last() else { return };
        self.scope(span, |builder, matched| {
            for alternative in others {
                builder.scope(alternative.span, |builder, next| {
                    builder.pattern(alternative, value, Some(next));
                    builder.leave(span, matched);
                });
            }
            builder.pattern(last, value, fail);
        });
    }

    /// A field of a value that is known to have this constructor.
    pub(super) fn get(&mut self, span: Span, value: Operand, tag: u32, field: u32) -> Operand {
        let ty = self.field_ty(self.operand_ty(value), tag, field);
        self.assign(span, ty, Rvalue::Get(value, tag, field))
    }

    fn field_ty(&self, ty: TyId, tag: u32, field: u32) -> TyId {
        let field = self.lowering.core.types.as_data(ty).and_then(|(_, data)| {
            data.ctors.get(tag as usize).and_then(|ctor| ctor.fields.get(field as usize)).map(|(_, ty)| *ty)
        });
        field.unwrap_or(self.lowering.core.special.bool)
    }
}
