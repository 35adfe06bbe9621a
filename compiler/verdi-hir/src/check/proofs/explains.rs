//! `S.explains(operations, answers, history)`: the claim from which it follows that a transformer is linearizable.

use crate::check::body::build::{error, make};
use crate::check::body::{BodyChecker, Context};
use crate::hir::{Expr, ExprKind, MachineOp, SubjectTy, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    pub(crate) fn explains(&mut self, span: Span, args: &[ast::Arg]) -> Expr {
        if self.env.context != Context::World || !self.checker.is_in_proof(span) {
            self.error(codes::V0418, span, "`explains` can only appear in a claim of a proof");
            return error(span);
        }
        let values: Vec<Expr> = args.iter().map(|arg| self.positional(arg, None)).collect();
        let tys: Vec<Ty> = values.iter().map(|it| self.infer.resolve(&it.ty)).collect();
        if tys.contains(&Ty::Error) {
            return error(span);
        }
        let Some((at, expected)) = self.misfit(&values, &tys) else {
            return make(span, Ty::Bool, ExprKind::Machine(MachineOp::Explains, values));
        };
        let place = values.get(at).map_or(span, |it| it.span);
        self.report(Diagnostic::error(codes::V0418, place, format!("`explains` needs {expected}")));
        error(span)
    }

    /// The first argument that does not fit, by position, and what it has to be.
    fn misfit(&self, values: &[Expr], tys: &[Ty]) -> Option<(usize, &'static str)> {
        let [operations, answers, history] = tys else {
            return Some((usize::MAX, "three arguments: the operations, the answers and the history"));
        };
        let (state, input) = (Ty::Subject(SubjectTy::State), Ty::Subject(SubjectTy::Input));
        let key = match operations {
            Ty::Map(key, value) if self.begins_with(value, &[Ty::Caller, input, Ty::Int]) => (**key).clone(),
            _ => {
                return Some((
                    0,
                    "a map to records that begin with a caller, an input of the machine and an int",
                ));
            }
        };
        let answer = [key.clone(), Ty::Int, state.clone(), Ty::Bool];
        if !matches!(answers, Ty::Set(it) if self.begins_with(it, &answer)) {
            return Some((
                1,
                "a set of records that begin with the key of an operation, an int, a state of the machine and a bool",
            ));
        }
        let operation = self.checker.program.builtin.option.map_or(Ty::Error, |id| Ty::Data(id, vec![key]));
        if *history != Ty::List(Box::new(Ty::Tuple(vec![operation, state]))) {
            return Some((
                2,
                "a list of pairs: an `Option` of the key of an operation, and a state of the machine",
            ));
        }
        let other = values[..2].iter().position(|it| !self.is_empty_at_first(it))?;
        Some((other, "the name of global ghost state that starts as `map[]` or `set[]`"))
    }

    /// Whether a type is a tuple or a record with these first fields.
    fn begins_with(&self, ty: &Ty, first: &[Ty]) -> bool {
        match ty {
            Ty::Tuple(fields) => fields.starts_with(first),
            Ty::Data(id, _) if let [only] = &self.checker.program.types[*id].ctors[..] => {
                only.fields.iter().map(|(_, ty)| ty).take(first.len()).eq(first)
            }
            _ => false,
        }
    }

    fn is_empty_at_first(&self, value: &Expr) -> bool {
        let ExprKind::NetVar(name) = &value.kind else { return false };
        let proof = self.checker.members(self.env.owner).and_then(|it| it.proof.as_deref());
        proof.into_iter().flat_map(|it| &it.state).any(|it| {
            it.name == *name
                && match &it.init.body.kind {
                    ExprKind::Map(entries) => entries.is_empty(),
                    ExprKind::Set(elements) => elements.is_empty(),
                    _ => false,
                }
        })
    }
}
