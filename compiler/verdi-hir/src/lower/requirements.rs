//! What a system requires of its parameters.

use super::Lowering;
use crate::hir::{Code, Expr, ExprKind};
use crate::visit::{TreeNode, preorder_with_calls};
use std::collections::BTreeSet;
use verdi_core::{Span, Value};
use verdi_diagnostics::{Diagnostic, codes};

impl<'a> Lowering<'a> {
    /// Reports requirements that the arguments violate. Other errors are then dropped: a number of nodes below zero, for
    /// example, follows from the same arguments.
    pub(super) fn check_requirements(&mut self) {
        let before = std::mem::take(&mut self.diagnostics);
        let bool = self.core.special.bool;
        let mut violated = Vec::new();
        for code in &self.members().requires {
            if self.constant_value(code, bool) == Some(Value::Bool(false)) {
                violated.push(self.violated(code));
            }
        }
        if !violated.is_empty() {
            self.diagnostics = violated;
        } else if !before.is_empty() {
            self.diagnostics = before;
        }
    }

    fn violated(&self, code: &Code) -> Diagnostic {
        let message = format!("`{}` violates a requirement", self.core.name);
        let mut arguments = self.arguments_of(code).into_iter();
        let Some((first, value)) = arguments.next() else {
            return Diagnostic::error(codes::V0707, code.body.span, message);
        };
        let report = Diagnostic::error(codes::V0707, first, message).label(value);
        let report = arguments.fold(report, |report, (span, value)| report.also(span, value));
        report.also(code.body.span, "required here")
    }

    /// The sources and values of the parameters that a requirement depends on.
    fn arguments_of(&self, code: &Code) -> Vec<(Span, String)> {
        let mut read = self.params_read(code);
        if read.is_empty() {
            // Numbers of nodes depend on parameters, too.
            read = (0..self.params.len()).collect();
        }
        let params = &self.hir.systems[self.system].params;
        // What is written in the check or test comes first.
        let is_default = |at: &usize| {
            params[*at].default.as_ref().is_some_and(|default| default.body.span == self.arguments[*at])
        };
        let (defaults, written): (Vec<usize>, Vec<usize>) = read.into_iter().partition(is_default);
        written
            .into_iter()
            .chain(defaults)
            .map(|at| {
                let value = &self.core.consts[self.params[at]];
                let value = verdi_core::show(&self.core, value.ty, &value.value);
                (self.arguments[at], format!("`{}` is {value}", params[at].name))
            })
            .collect()
    }

    /// The positions of the parameters that code reads, directly or through functions.
    pub(super) fn params_read(&self, code: &Code) -> BTreeSet<usize> {
        let mut read = BTreeSet::new();
        preorder_with_calls(self.hir, [&code.body], |node| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Param(at), .. }) = node {
                read.insert(*at as usize);
            }
        });
        read
    }
}
