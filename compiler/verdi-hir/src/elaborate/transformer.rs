//! Expressions and statements that only a transformer can write.

use super::GeneratedFn;
use super::mapper::{Context, Mapper, inner_field};
use super::timed::origin;
use crate::build::{bind, block, define, get, read};
use crate::hir::{
    Condition, CtorRef, EventClass, Expr, ExprKind, MachineOp, Pattern, PatternKind, Stmt, StmtKind, Ty,
};
use verdi_core::{FieldId, Span};

impl Mapper<'_, '_> {
    /// `inner`: the state of the wrapped node as a value.
    pub(super) fn inner_state(&mut self, span: Span) -> ExprKind {
        let Context::Transformer(Some(kind)) = self.context else { return ExprKind::Error };
        let first = self.elaboration.first_field();
        let fields: Vec<FieldId> = self.elaboration.subject.members.kinds[kind].fields.keys().collect();
        let fields = fields
            .into_iter()
            .map(|field| {
                let ty = self.elaboration.subject_field_ty(kind, field);
                Expr { span, ty, kind: ExprKind::Field(inner_field(field, first)) }
            })
            .collect();
        ExprKind::Make(CtorRef::Data(self.elaboration.types.state, kind.as_u32()), fields)
    }

    /// `inner.message(…)` and the like.
    pub(super) fn inner_handler(&mut self, class: EventClass, args: Vec<Expr>) -> ExprKind {
        match &self.context {
            Context::Transformer(Some(kind)) => {
                ExprKind::CallProc(self.elaboration.handler_proc(*kind, class), args)
            }
            Context::Transformer(None)
            | Context::World
            | Context::Monitor
            | Context::TransformedSystem(_)
            | Context::Machine(_) => ExprKind::Error,
        }
    }

    /// `S.init`, `S.apply(…)` and the like.
    pub(super) fn machine_op(&mut self, span: Span, op: MachineOp, mut args: Vec<Expr>) -> ExprKind {
        let is_timed = self.elaboration.time.is_some();
        match op {
            MachineOp::Init => self.elaboration.call(GeneratedFn::Init, args),
            MachineOp::Apply => {
                if args.len() == 2 {
                    args.push(Expr { span, ty: Ty::Caller, kind: ExprKind::FirstCaller });
                }
                match self.elaboration.defers {
                    true => self.apply_for_caller(span, args),
                    false => self.elaboration.call(GeneratedFn::Apply, args),
                }
            }
            MachineOp::Deferred if self.elaboration.defers => self.deferred_outputs(span, args),
            MachineOp::Deferred => ExprKind::List(Vec::new()),
            MachineOp::Defers => ExprKind::Bool(self.elaboration.defers),
            MachineOp::Timed => ExprKind::Bool(is_timed),
            MachineOp::Now => ExprKind::Now(None),
            MachineOp::Due if is_timed => self.elaboration.call(GeneratedFn::Due, args),
            MachineOp::Due => self.elaboration.due_after(span, origin(span), None).kind,
            MachineOp::Advance if is_timed => self.elaboration.call(GeneratedFn::Advance, args),
            MachineOp::Advance => {
                let ty = Ty::List(Box::new(Ty::Tuple(vec![Ty::Caller, Ty::Output])));
                args[1] = Expr { span, ty, kind: ExprKind::List(Vec::new()) };
                ExprKind::Tuple(args)
            }
            MachineOp::Reads => match args.pop() {
                Some(input) => self.elaboration.machine_reads(span, input),
                None => ExprKind::Error,
            },
            MachineOp::Explains => ExprKind::Error,
        }
    }

    /// A statement of the transformer. All but `output` are ordinary: an output of the wrapped node is a record with
    /// its caller, and goes to that caller unless the statement names another.
    pub(super) fn transformer_stmt(&mut self, span: Span, kind: StmtKind) -> StmtKind {
        let StmtKind::Output(output, to) = kind else { return kind };
        let wrapped = CtorRef::Data(self.elaboration.types.output, 0);
        if output.ty != Ty::Data(self.elaboration.types.output, Vec::new()) {
            return StmtKind::Output(output, to);
        }
        if to.is_some() {
            let body = Expr { span, ..get(&output, wrapped, 0, Ty::Output) };
            return StmtKind::Output(body, to);
        }
        self.relay_output(span, output, wrapped)
    }

    /// `if let Some(to) = output.to { output output.body to to } else { output output.body }`.
    fn relay_output(&mut self, span: Span, output: Expr, wrapped: CtorRef) -> StmtKind {
        let ty = output.ty.clone();
        let held = self.fresh("output", span, ty.clone());
        let caller = self.fresh("to", span, Ty::Caller);
        let value = read(span, held, ty);
        let option = self.elaboration.option(Ty::Caller);
        let body = get(&value, wrapped, 0, Ty::Output);
        let send = |to| block(span, vec![Stmt { span, kind: StmtKind::Output(body.clone(), to) }]);
        let some = CtorRef::Data(self.elaboration.program.builtin.option.unwrap_or_default(), 1);
        let some = PatternKind::Ctor(some, vec![bind(span, caller, Ty::Caller)]);
        let some = Pattern { span, ty: option.clone(), kind: some };
        let choice = ExprKind::If(
            Condition::Let(some, Box::new(get(&value, wrapped, 1, option))),
            Box::new(send(Some(read(span, caller, Ty::Caller)))),
            Some(Box::new(send(None))),
        );
        let choice = Expr { span, ty: Ty::Tuple(Vec::new()), kind: choice };
        let stmts = vec![define(span, held, output), Stmt { span, kind: StmtKind::Expr(choice) }];
        StmtKind::Expr(block(span, stmts))
    }
}
