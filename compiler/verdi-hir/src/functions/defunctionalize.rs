//! Turns the function parameters of calls and procs into data.

use super::dispatch::Dispatch;
use super::flow::{Flow, Routine, SlotId, callee};
use super::{Failure, Home};
use crate::hir::{Annotations, Code, Expr, ExprKind, KindId, Members, Program, Span};
use crate::visit::VisitorMut;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;

/// Rewrites the nodes of a system or transformer. Every function value in them is a closure afterwards, and
/// is applied or passed to a `fn`. `sources` has the text of functions by their spans.
pub(crate) fn defunctionalize(
    program: &mut Program,
    home: Home,
    sources: &FxHashMap<Span, SmolStr>,
) -> Result<(), Failure> {
    let Some(members) = home.members(program) else { return Ok(()) };
    let flow = Flow::of(members)?;
    if flow.slots.is_empty() {
        return Ok(());
    }

    let mut members = std::mem::take(members);
    rewrite_members(&mut Dispatch::new(program, home, &flow, sources), &mut members);
    if let Some(place) = home.members(program) {
        *place = members;
    }
    Ok(())
}

fn rewrite_members(dispatch: &mut Dispatch<'_>, members: &mut Members) {
    let mut no_ghost_code = Annotations::default();
    let ghost_code = members.proof.as_mut().map_or(&mut no_ghost_code, |proof| &mut proof.annotations);

    for (at, call) in (0..).zip(&mut members.calls) {
        let routine = Routine::Call(at);
        let fields = call.request.fields.iter_mut().filter(|(_, ty)| ty.is_function());
        for ((_, ty), (_, slot)) in fields.zip(dispatch.flow.params_of(routine)) {
            *ty = dispatch.ty(*slot);
        }

        let mut rewriter = Rewriter { dispatch, kind: call.kind, routine };
        rewriter.walk_exprs(call.guard.as_mut_slice());
        rewriter.rewrite(&mut call.code, ghost_code);
    }

    for (kind, declared) in &mut members.kinds {
        for (id, proc) in &mut declared.procs {
            Rewriter { dispatch, kind, routine: Routine::Proc(kind, id) }.rewrite(&mut proc.code, ghost_code);
        }
        for handler in &mut declared.handlers {
            Rewriter { dispatch, kind, routine: Routine::Handler }.visit_code(&mut handler.code);
        }
    }
}

struct Rewriter<'r, 'd> {
    dispatch: &'r mut Dispatch<'d>,
    kind: KindId,
    routine: Routine,
}

impl Rewriter<'_, '_> {
    /// Rewrites a call or proc, and the ghost code that shares its variables.
    fn rewrite(&mut self, code: &mut Code, ghost_code: &mut Annotations) {
        for (param, slot) in self.dispatch.flow.params_of(self.routine) {
            code.locals[*param].ty = self.dispatch.ty(*slot);
        }
        self.visit_code(code);

        let body = code.body.span;
        ghost_code.visit(self, |block| {
            block.file == body.file && body.start <= block.start && block.end <= body.end
        });
    }

    /// The slot that an expression reads, and its value as data.
    fn read_slot(&self, expr: &Expr) -> Option<(SlotId, Expr)> {
        let slot = self.dispatch.flow.slot_of(self.routine, expr)?;
        Some((slot, Expr { ty: self.dispatch.ty(slot), ..expr.clone() }))
    }

    /// Turns a function into a value of the slot that it is passed to.
    fn pass(&mut self, slot: SlotId, argument: &mut Expr) {
        if let Some((source, value)) = self.read_slot(argument) {
            *argument = self.dispatch.convert(source, slot, value);
        } else if let ExprKind::Call(function, type_args, captures) = argument.kind.clone() {
            let closure = self.dispatch.flow.closures.get_index_of(&(function, type_args));
            let as_data = |capture: Expr| self.read_slot(&capture).map_or(capture, |(_, value)| value);
            *argument =
                self.dispatch.make(argument.span, slot, closure, captures.into_iter().map(as_data).collect());
        }
    }
}

impl VisitorMut for Rewriter<'_, '_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        if expr.ty.is_function()
            && let Some((slot, value)) = self.read_slot(expr)
        {
            *expr = self.dispatch.as_closure(slot, value);
            return;
        }

        if let Some(callee) = callee(self.kind, expr)
            && let ExprKind::CallProc(_, operands) | ExprKind::Wait(_, operands) = &mut expr.kind
        {
            let functions = operands.iter_mut().filter(|operand| operand.ty.is_function());
            for (argument, (_, slot)) in functions.zip(self.dispatch.flow.params_of(callee)) {
                self.pass(*slot, argument);
            }
        }
        self.walk_expr(expr);
    }
}
