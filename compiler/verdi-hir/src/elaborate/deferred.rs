//! Deferred outputs: those that a machine gives to another caller than that of the input.
//!
//! If a machine can have any, its functions return each output with the caller that its statement names, if it names
//! one. `S.apply` and `S.deferred` each select their part of that list.

use super::GeneratedFn;
use super::mapper::Mapper;
use crate::build::{and, bind, block_with, define, is, pair, read, tuple};
use crate::hir::{
    Clauses, CtorRef, Event, Expr, ExprKind, Handler, Kind, LocalId, Pattern, PatternKind, ProcId, Stmt,
    StmtKind, System, Ty,
};
use crate::visit::{TreeNode, preorder};
use rustc_hash::FxHashSet;
use verdi_core::{Op, Span};

/// `S.defers`. The code that replaces an `extern` machine can only answer the caller of its input.
pub(crate) fn defers(machine: &System) -> bool {
    let in_kind = |kind: &Kind| kind.handlers.iter().any(|handler| may_defer(kind, handler));
    !machine.external && machine.members.kinds.values().any(in_kind)
}

/// Whether the handler of an input or a timer, or a proc that it calls, names another caller for an output than the input's.
pub(crate) fn may_defer(kind: &Kind, handler: &Handler) -> bool {
    let (Event::Input(_) | Event::Timeout(_)) = handler.event else { return false };
    // Bodies, each with the variables that hold the caller of the input.
    let mut next = vec![(&handler.code.body, Vec::from_iter(handler.code.params.first().copied()))];
    let mut seen: FxHashSet<(ProcId, Vec<LocalId>)> = FxHashSet::default();
    let mut found = false;
    while let Some((body, own)) = next.pop() {
        let is_own = |value: &Expr| matches!(&value.kind, ExprKind::Local(local) if own.contains(local));
        preorder(body, |node| match node {
            TreeNode::Stmt(Stmt { kind: StmtKind::Output(_, Some(to)), .. }) => found |= !is_own(to),
            TreeNode::Expr(Expr { kind: ExprKind::CallProc(id, args), .. }) => {
                let code = &kind.procs[*id].code;
                let passed = code.params.iter().zip(args).filter(|(_, arg)| is_own(arg));
                let passed: Vec<LocalId> = passed.map(|(param, _)| *param).collect();
                if seen.insert((*id, passed.clone())) {
                    next.push((&code.body, passed));
                }
            }
            TreeNode::Expr(_) | TreeNode::Stmt(_) | TreeNode::Place(_) | TreeNode::Pattern(_) => {}
        });
    }
    found
}

/// A call of the function that applies an input, and the pieces to select from its outputs.
struct Selection {
    /// They evaluate the arguments and the call.
    stmts: Vec<Stmt>,
    state: Expr,
    /// `(to, output) in outputs`.
    binder: (Pattern, Expr),
    /// `to is Some(other) && other != caller`.
    is_deferred: Expr,
    other: Expr,
    output: Expr,
}

impl Mapper<'_, '_> {
    /// `S.apply(…)` of a machine that defers: the state, and the outputs for the caller.
    pub(super) fn apply_for_caller(&mut self, span: Span, args: Vec<Expr>) -> ExprKind {
        let Selection { stmts, state, binder, is_deferred, output, .. } = self.selection(span, args);
        let is_own = Expr { span, ty: Ty::Bool, kind: ExprKind::Op(Op::Not, vec![is_deferred]) };
        block_with(span, stmts, tuple(span, vec![state, list(output, binder, is_own)])).kind
    }

    /// `S.deferred(…)` of a machine that defers.
    pub(super) fn deferred_outputs(&mut self, span: Span, args: Vec<Expr>) -> ExprKind {
        let Selection { stmts, binder, is_deferred, other, output, .. } = self.selection(span, args);
        block_with(span, stmts, list(tuple(span, vec![other, output]), binder, is_deferred)).kind
    }

    fn selection(&mut self, span: Span, args: Vec<Expr>) -> Selection {
        let (mut stmts, mut values) = (Vec::new(), Vec::new());
        for (name, arg) in ["state", "input", "caller"].into_iter().zip(args) {
            let local = self.fresh(name, span, arg.ty.clone());
            values.push(read(span, local, arg.ty.clone()));
            stmts.push(define(span, local, arg));
        }
        let caller = values.last().cloned();
        let (state_ty, outputs_ty) = (self.elaboration.state_ty(), self.elaboration.outputs_ty());
        let to_ty = self.elaboration.option(Ty::Caller);
        let mut variable = |name: &str, ty: Ty| {
            let local = self.fresh(name, span, ty.clone());
            (bind(span, local, ty.clone()), read(span, local, ty))
        };
        let (state_bound, state) = variable("after", state_ty);
        let (outputs_bound, outputs) = variable("outputs", outputs_ty);
        let (to_bound, to) = variable("to", to_ty.clone());
        let (other_bound, other) = variable("other", Ty::Caller);
        let (output_bound, output) = variable("output", Ty::Output);
        let result = pair(state_bound, outputs_bound);
        let call = self.elaboration.call(GeneratedFn::Apply, values);
        let call = Expr { span, ty: result.ty.clone(), kind: call };
        stmts.push(Stmt { span, kind: StmtKind::Let(result, call) });
        let some = CtorRef::Data(self.elaboration.program.builtin.option.unwrap_or_default(), 1);
        let some = Pattern { span, ty: to_ty, kind: PatternKind::Ctor(some, vec![other_bound]) };
        let differs = ExprKind::Op(Op::Ne, [other.clone()].into_iter().chain(caller).collect());
        let is_deferred = and(is(to, some), Expr { span, ty: Ty::Bool, kind: differs });
        Selection {
            stmts,
            state,
            binder: (pair(to_bound, output_bound), outputs),
            is_deferred,
            other,
            output,
        }
    }
}

/// `[element for binder if filter]`.
fn list(element: Expr, binder: (Pattern, Expr), filter: Expr) -> Expr {
    let (span, ty) = (element.span, Ty::List(Box::new(element.ty.clone())));
    let clauses = Clauses { binders: vec![binder], filter: Some(Box::new(filter)) };
    Expr { span, ty, kind: ExprKind::Comprehension(Box::new(element), clauses) }
}
