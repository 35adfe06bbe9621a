//! Methods: operations of [`verdi_core::Op`] whose first parameter is the receiver.

use super::BodyChecker;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{Expr, ExprKind, Ty};
use verdi_core::{Op, SigTy, Surface};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// Whether the outermost constructors of a type and a parameter agree. An unknown type fits every parameter.
pub(crate) fn shape_fits(sig: &SigTy, ty: &Ty) -> bool {
    match (sig, ty) {
        (_, Ty::Infer(_) | Ty::Error) | (SigTy::A | SigTy::B, _) => true,
        (SigTy::Bool, Ty::Bool) | (SigTy::Int, Ty::Int) | (SigTy::Str, Ty::Str) => true,
        (SigTy::Node, Ty::Node | Ty::Kind(..) | Ty::Wrapper(..)) => true,
        (SigTy::List(_), Ty::List(_)) | (SigTy::Set(_), Ty::Set(_)) | (SigTy::Map(..), Ty::Map(..)) => true,
        (SigTy::Pair(..), Ty::Tuple(parts)) => parts.len() == 2,
        (SigTy::Option(_), Ty::Data(..)) => true,
        _ => false,
    }
}

/// The name of an operation that is called as a method.
pub(crate) fn method_name(op: Op) -> Option<&'static str> {
    match op.info().surface {
        Surface::Method(name) | Surface::Mutator(name) => Some(name),
        _ => None,
    }
}

impl BodyChecker<'_, '_> {
    /// A type of an operation's signature, with these types for `A` and `B`.
    pub(crate) fn instantiate(&self, sig: &SigTy, vars: &[Ty; 2]) -> Ty {
        match sig {
            SigTy::Bool => Ty::Bool,
            SigTy::Int => Ty::Int,
            SigTy::Str => Ty::Str,
            SigTy::Node => Ty::Node,
            SigTy::A => vars[0].clone(),
            SigTy::B => vars[1].clone(),
            SigTy::List(t) => Ty::List(Box::new(self.instantiate(t, vars))),
            SigTy::Set(t) => Ty::Set(Box::new(self.instantiate(t, vars))),
            SigTy::Map(k, v) => {
                Ty::Map(Box::new(self.instantiate(k, vars)), Box::new(self.instantiate(v, vars)))
            }
            SigTy::Option(t) => self.checker.option_of(self.instantiate(t, vars)),
            SigTy::Pair(a, b) => Ty::Tuple(vec![self.instantiate(a, vars), self.instantiate(b, vars)]),
        }
    }

    /// The operations that are methods of a type.
    pub(crate) fn methods_of(&self, ty: &Ty) -> Vec<Op> {
        let fits = |op: &Op| {
            let sig = &op.info().params.first();
            let is_option = matches!(ty, Ty::Data(id, _) if Some(*id) == self.checker.program.builtin.option);
            match sig {
                Some(SigTy::Option(_)) => is_option,
                Some(sig) => shape_fits(sig, ty),
                None => false,
            }
        };
        Op::ALL.iter().copied().filter(|op| method_name(*op).is_some()).filter(fits).collect()
    }

    /// The method of a type by name and number of arguments, without the receiver.
    ///
    /// # Errors
    /// The error that there is no such method; `None` if the type has a reported error.
    fn method_named(
        &mut self,
        ty: &Ty,
        name: &ast::Name,
        args: usize,
    ) -> Result<Op, Option<Box<Diagnostic>>> {
        let ty = self.infer.shallow(ty);
        match ty {
            Ty::Error => return Err(None),
            Ty::Infer(_) => {
                let message = format!("the type of this must be known to call `{}`", name.text);
                return Err(Some(Box::new(
                    Diagnostic::error(codes::V0302, name.span, message)
                        .note("state the type where the value is bound, such as `let xs: List<int> = []`"),
                )));
            }
            _ => {}
        }
        let methods = self.methods_of(&ty);
        let named: Vec<Op> =
            methods.iter().copied().filter(|op| method_name(*op) == Some(&name.text)).collect();
        if let Some(op) = named.iter().find(|op| op.info().params.len() == args + 1) {
            return Ok(*op);
        }
        Err(Some(Box::new(match named.first() {
            Some(op) => {
                let expected: Vec<String> =
                    named.iter().map(|op| (op.info().params.len() - 1).to_string()).collect();
                let message = format!(
                    "`{}` takes {} argument{}, but {args} {} given",
                    name.text,
                    expected.join(" or "),
                    if expected == ["1"] { "" } else { "s" },
                    if args == 1 { "is" } else { "are" }
                );
                Diagnostic::error(codes::V0303, name.span, message).note(op.info().doc)
            }
            None => self.no_method(&ty, name, &methods),
        })))
    }

    /// The method of a type; reports if there is none.
    pub(crate) fn find_method(&mut self, ty: &Ty, name: &ast::Name, args: usize) -> Option<Op> {
        self.method_named(ty, name, args)
            .map_err(|report| report.into_iter().for_each(|r| self.report(*r)))
            .ok()
    }

    fn no_method(&mut self, ty: &Ty, name: &ast::Name, methods: &[Op]) -> Diagnostic {
        let mut names: Vec<&str> = methods.iter().filter_map(|op| method_name(*op)).collect();
        names.dedup();
        let shown = self.show(ty);
        let report = Diagnostic::error(
            codes::V0208,
            name.span,
            format!("a value of type `{shown}` has no method `{}`", name.text),
        );
        let report = did_you_mean(report, name.span, &name.text, names.iter().copied());
        if report.fix.is_some() || names.is_empty() {
            return report;
        }
        report.note(format!("it has {}", listed(names)))
    }

    /// `receiver.name(args)` as an expression.
    pub(crate) fn method(&mut self, span: Span, receiver: Expr, name: &ast::Name, args: &[ast::Arg]) -> Expr {
        self.offer_members(name, &receiver.ty);
        self.method_signature(span, name, &receiver.ty, args);
        let op = match self.method_named(&receiver.ty, name, args.len()) {
            Ok(op) => op,
            Err(Some(report)) => {
                let report = self.with_unwrapping(*report, &receiver.ty, receiver.span);
                return self.foreign_call(report, span, name, Some(&receiver), args, false);
            }
            Err(None) if args.iter().any(|arg| super::foreign_functions::is_literal(&arg.value)) => {
                let report =
                    Diagnostic::error(codes::V0208, name.span, format!("there is no method `{}`", name.text));
                return self.foreign_call(report, span, name, Some(&receiver), args, false);
            }
            Err(None) => return self.failed(span, args),
        };
        self.checker.refer_to_operation(name.span, op);
        let mut all = self.method_args(op, &receiver.ty, args);
        all.insert(0, receiver);
        self.apply(op, span, all, &format!("the argument of `{}`", name.text))
    }

    /// The arguments of a method, without the receiver.
    pub(crate) fn method_args(&mut self, op: Op, receiver: &Ty, args: &[ast::Arg]) -> Vec<Expr> {
        let receiver = self.infer.shallow(receiver);
        let params = args.iter().zip(&op.info().params[1..]);
        params.map(|(arg, sig)| self.positional(arg, self.hint_for(sig, op, &receiver).as_ref())).collect()
    }

    /// The expected type of a method's argument, given the type of the receiver.
    pub(crate) fn hint_for(&self, sig: &SigTy, op: Op, receiver: &Ty) -> Option<Ty> {
        let (a, b) = match receiver {
            Ty::List(t) | Ty::Set(t) => (Some(t.as_ref().clone()), None),
            Ty::Map(k, v) => (Some(k.as_ref().clone()), Some(v.as_ref().clone())),
            Ty::Data(_, args) => (args.first().cloned(), None),
            _ => (None, None),
        };
        match sig {
            SigTy::A => a,
            SigTy::B => b,
            other if op.info().params.first() == Some(other) => Some(receiver.clone()),
            _ => None,
        }
    }

    /// An argument that must not have a label.
    pub(crate) fn positional(&mut self, arg: &ast::Arg, hint: Option<&Ty>) -> Expr {
        if arg.label.is_some() || arg.spread {
            self.error(codes::V0305, arg.span, "the arguments of a method or operation cannot have labels");
        }
        self.expr(&arg.value, hint)
    }

    /// Whether an expression is the packets in flight, which have `heads()`.
    pub(crate) fn is_packets(expr: &Expr) -> bool {
        matches!(expr.kind, ExprKind::Packets | ExprKind::DistinctPackets)
    }
}
