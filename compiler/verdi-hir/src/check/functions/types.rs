//! Function types. Only a parameter can have one, so a function is never part of another value.

use crate::check::Checker;
use crate::check::resolve::types::TypeScope;
use crate::hir::{FnTy, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, TypeKind};

impl Checker<'_> {
    /// The type of a parameter of a function, proc, call or library node.
    pub(crate) fn resolve_param_type(&mut self, scope: &TypeScope, written: &ast::Type) -> Ty {
        let TypeKind::Function(params, result) = &written.kind else {
            return self.resolve_type(scope, written);
        };

        self.functions.is_used = true;
        let params = params.iter().map(|param| self.resolve_type(scope, param)).collect();
        Ty::Fn(Box::new(FnTy { params, result: self.resolve_type(scope, result) }))
    }

    /// Reports a function type that is not the type of such a parameter.
    pub(crate) fn misplaced_function_type(&mut self, span: Span) -> Ty {
        self.report(
            Diagnostic::error(codes::V0340, span, "a function type is not allowed here")
                .note("only a parameter of a `fn`, a `proc`, a call or a library node can be a function")
                .note("to store or send a choice of functions, declare a type with a constructor for each"),
        );
        Ty::Error
    }
}
