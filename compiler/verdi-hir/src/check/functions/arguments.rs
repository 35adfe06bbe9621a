//! The two uses of a function: as an argument, and in the call of a parameter.

use crate::check::body::args::{are, arguments};
use crate::check::body::build::{error, make};
use crate::check::body::infer::subst;
use crate::check::body::summaries::FnCall;
use crate::check::body::{BodyChecker, Context};
use crate::check::resolve::signatures::param_tys;
use crate::hir::{Expr, ExprKind, FnId, FnTy, Ty, TyParamId};
use std::fmt;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    /// Checks the argument of a parameter with a function type. `what` describes its role in messages.
    #[inline(never)]
    pub(crate) fn function_argument(
        &mut self,
        e: &ast::Expr,
        expected: &FnTy,
        what: fmt::Arguments<'_>,
    ) -> Expr {
        self.checker.functions.is_used = true;
        let expected_ty = Ty::Fn(Box::new(expected.clone()));
        let named = match &e.kind {
            ast::ExprKind::Function(literal) => {
                return self.function_literal(e.span, literal, expected, what);
            }
            ast::ExprKind::Lambda(..) => return self.foreign_lambda(e),
            ast::ExprKind::Name(name) if !self.checker.is_cursor(name.span) => self.named_function(name),
            _ => None,
        };

        let value = named.unwrap_or_else(|| self.expr(e, Some(&expected_ty)));
        match &value.ty {
            Ty::Fn(found) if self.function_fits(found, expected) => return value,
            Ty::Fn(_) => self.mismatch(e.span, &value.ty, &expected_ty, what),
            Ty::Error => {}
            found => {
                let message = format!("{what} must be a function of type `{}`", self.show(&expected_ty));
                let label = format!("this is of type `{}`", self.show(found));
                let params = vec!["_"; expected.params.len()].join(", ");
                let note = format!("write `fn({params}) {{ … }}`, or the name of a `fn`");
                self.report(Diagnostic::error(codes::V0301, e.span, message).label(label).note(note));
            }
        }
        error(e.span)
    }

    /// Whether a function accepts the expected arguments, and has a result of the expected type.
    fn function_fits(&mut self, found: &FnTy, expected: &FnTy) -> bool {
        let accepts = |(own, given): (&Ty, &Ty)| {
            let fits = self.infer.coerce(given, own);
            self.infer.harden_within(given);
            fits
        };
        found.params.len() == expected.params.len()
            && found.params.iter().zip(&expected.params).all(accepts)
            && self.infer.coerce(&found.result, &expected.result)
    }

    /// Whether an argument is a function, for a call whose parameters are unknown.
    pub(crate) fn is_function(&mut self, e: &ast::Expr) -> bool {
        match &e.kind {
            ast::ExprKind::Function(_) | ast::ExprKind::Lambda(..) => true,
            ast::ExprKind::Name(name) => self.function_parameter(name).is_some(),
            _ => false,
        }
    }

    /// The parameter or declared function of a name, if it is one.
    fn named_function(&mut self, name: &ast::Name) -> Option<Expr> {
        if let Some(parameter) = self.function_parameter(name) {
            return Some(parameter);
        }
        if self.find_local(&name.text).is_some() {
            return None;
        }

        if self.find_proc(&name.text).is_some() {
            let message = format!("the proc `{}` cannot be passed", name.text);
            let note = "a passed function only computes a value: write a `fn`, or `fn(…) { … }`";
            self.report(Diagnostic::error(codes::V0340, name.span, message).note(note));
            return Some(error(name.span));
        }

        let id = self.find_fn(&name.text).filter(|id| !self.checker.program.fns[*id].is_constant)?;
        Some(self.declared_function(name, id))
    }

    fn declared_function(&mut self, name: &ast::Name, id: FnId) -> Expr {
        self.checker.used.fns.insert(id);
        self.checker.refer(name.span, self.checker.program.fns[id].span);
        self.effects.calls.push(FnCall { span: name.span, callee: id });

        let def = &self.checker.program.fns[id];
        if def.takes_functions() {
            let message = format!("`{}` takes a function, so it cannot be passed", name.text);
            let note = format!("call it in a literal: `fn(…) {{ {}(…) }}`", name.text);
            self.report(Diagnostic::error(codes::V0340, name.span, message).note(note));
            return error(name.span);
        }

        let vars: Vec<Ty> = def.type_params.iter().map(|_| self.infer.fresh()).collect();
        let type_args: Vec<(TyParamId, Ty)> = def.type_params.iter().copied().zip(vars.clone()).collect();
        let here = |ty: &Ty| self.env.here(subst(ty, &type_args));
        let params = param_tys(&def.code).iter().map(|(_, ty)| here(ty)).collect();
        let ty = Ty::Fn(Box::new(FnTy { params, result: here(&def.result) }));
        make(name.span, ty, ExprKind::Call(id, vars, Vec::new()))
    }

    /// The parameter of this name, if it has a function type.
    pub(crate) fn function_parameter(&mut self, name: &ast::Name) -> Option<Expr> {
        if let Some(id) = self.find_local(&name.text) {
            return self.locals[id].ty.is_function().then(|| self.read_local(name.span, id));
        }

        let params = self.checker.value_params(self.env.owner);
        let is_function = params.iter().any(|param| param.name == name.text && param.ty.is_function());
        is_function.then(|| self.value_param(name))?
    }

    /// `name(args)`, if `name` is a parameter with a function type.
    pub(crate) fn call_parameter(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> Option<Expr> {
        let function = self.function_parameter(name)?;
        let Ty::Fn(ty) = function.ty.clone() else { return None };

        if args.len() != ty.params.len() {
            let expected = arguments(ty.params.len());
            let message =
                format!("`{}` takes {expected}, but {} {} given", name.text, args.len(), are(args.len()));
            self.error(codes::V0303, span, message);
            return Some(self.failed(span, args));
        }
        if let Some(arg) = args.iter().find(|arg| arg.label.is_some() || arg.spread) {
            self.error(codes::V0305, arg.span, format!("`{}` takes its arguments by position", name.text));
        }

        let mut values = Vec::new();
        for (arg, param) in args.iter().zip(&ty.params) {
            values.push(self.check(&arg.value, param, format_args!("this argument of `{}`", name.text)));
        }
        Some(make(span, ty.result, ExprKind::Apply(Box::new(function), values)))
    }

    /// Reports a function where a value is needed. `hint` is the expected type.
    pub(crate) fn misplaced_function(&mut self, span: Span, hint: Option<&Ty>) -> Expr {
        if hint.is_none_or(|hint| self.infer.shallow(hint) != Ty::Error) {
            let note = "a function can be called, or passed to a parameter with a function type; to use one in \
                        several places, declare it with `fn`";
            self.report(Diagnostic::error(codes::V0340, span, "a function is not a value").note(note));
        }
        error(span)
    }

    /// Reports a pattern for the function in a request, which has no constructors yet.
    pub(crate) fn refuse_function_pattern(&mut self, span: Span) {
        // After an error, functions get no constructors for tests and `program` rules either.
        let is_allowed = self.checker.foresight.is_late || self.env.context == Context::Const;
        if !(is_allowed && self.checker.has_errors()) {
            let message = "a property can match a function only with `_`";
            let note = "the steps of tests and the rules of a `program` can match its constructor";
            self.report(Diagnostic::error(codes::V0340, span, message).note(note));
        }
    }
}
