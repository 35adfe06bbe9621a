//! Effects of the subject as values. Its code does not send or output: it adds to lists, and returns them with its
//! result.

use super::Elaboration;
use super::mapper::{Context, EffectSink, Mapper};
use crate::build::{bind, block, define, get, op, read, tuple, update, variable, when};
use crate::hir::{CtorRef, Expr, ExprKind, Local, LocalId, PlaceRoot, Stmt, StmtKind, Ty};
use crate::visit::{TreeNode, preorder};
use cranelift_entity::PrimaryMap;
use verdi_core::{Op, Span};

impl Elaboration<'_> {
    pub(super) fn sends_ty(&self) -> Ty {
        Ty::List(Box::new(Ty::Tuple(vec![Ty::Data(self.types.message, Vec::new()), Ty::Node])))
    }

    /// The list of outputs in a sink. Those of a machine that defers are pairs `(to, output)`.
    pub(super) fn outputs_ty(&self) -> Ty {
        let addressed = || Ty::Tuple(vec![self.option(Ty::Caller), Ty::Output]);
        Ty::List(Box::new(if self.defers { addressed() } else { self.output_ty() }))
    }

    /// The sink of code in a wrapping node. Adds its variables.
    pub(super) fn new_sink(
        &self,
        span: Span,
        proc: bool,
        locals: &mut PrimaryMap<LocalId, Local>,
    ) -> EffectSink {
        EffectSink {
            first_field: self.first_field(),
            first_proc: self.first_proc(),
            proc,
            sends: Some(locals.push(variable("sends", span, self.sends_ty(), true))),
            outputs: locals.push(variable("outputs", span, self.outputs_ty(), true)),
        }
    }

    /// The sink of a machine's code. Adds its variable.
    pub(super) fn new_machine_sink(
        &self,
        span: Span,
        proc: bool,
        locals: &mut PrimaryMap<LocalId, Local>,
    ) -> EffectSink {
        let outputs = locals.push(variable("outputs", span, self.outputs_ty(), true));
        EffectSink { first_field: 0, first_proc: 0, proc, sends: None, outputs }
    }

    /// The statements that define the lists of a sink as empty.
    pub(super) fn define_sink(&self, span: Span, sink: &EffectSink) -> Vec<Stmt> {
        let empty =
            |local: LocalId, ty: Ty| define(span, local, Expr { span, ty, kind: ExprKind::List(Vec::new()) });
        let sends = sink.sends.map(|sends| empty(sends, self.sends_ty()));
        sends.into_iter().chain([empty(sink.outputs, self.outputs_ty())]).collect()
    }
}

impl Mapper<'_, '_> {
    pub(super) fn gather_send(&self, span: Span, sink: &EffectSink, message: Expr, to: Expr) -> StmtKind {
        let Some(sends) = sink.sends else { return StmtKind::Expr(message) };
        let ty = Ty::Tuple(vec![message.ty.clone(), Ty::Node]);
        let pair = Expr { span, ty, kind: ExprKind::Tuple(vec![message, to]) };
        update(sends, self.elaboration.sends_ty(), Op::ListPush, pair)
    }

    /// A send to each of the nodes but `self`.
    pub(super) fn gather_broadcast(
        &mut self,
        span: Span,
        sink: &EffectSink,
        message: Expr,
        to: Expr,
    ) -> StmtKind {
        let ty = message.ty.clone();
        let held = self.fresh("message", span, ty.clone());
        let node = self.fresh("to", span, Ty::Node);
        let receiver = read(span, node, Ty::Node);
        let own = Expr { span, ty: Ty::Node, kind: ExprKind::SelfNode };
        let is_other = op(Ty::Bool, Op::Ne, vec![receiver.clone(), own]);
        let send = self.gather_send(span, sink, read(span, held, ty), receiver);
        let each = block(span, vec![when(is_other, vec![Stmt { span, kind: send }], Vec::new())]);
        let each = StmtKind::For(bind(span, node, Ty::Node), to, each);
        StmtKind::Expr(block(span, vec![define(span, held, message), Stmt { span, kind: each }]))
    }

    /// An output with its caller. Those of a machine that does not defer need none.
    pub(super) fn gather_output(
        &mut self,
        span: Span,
        sink: &EffectSink,
        output: Expr,
        to: Option<Expr>,
    ) -> StmtKind {
        let output = if self.elaboration.defers {
            tuple(span, vec![self.addressee(span, to), output])
        } else if self.elaboration.transformer.machine {
            output
        } else {
            self.with_caller(span, output, to)
        };
        let (list, ty) = (sink.outputs, self.elaboration.outputs_ty());
        let mut calls_proc = false;
        preorder(&output, |node| {
            calls_proc |= matches!(node, TreeNode::Place(place) if place.root == PlaceRoot::Local(list));
        });
        if !calls_proc {
            return update(list, ty, Op::ListPush, output);
        }
        // The proc adds to the same list, which emitted code cannot borrow twice.
        let held = self.fresh("output", span, output.ty.clone());
        let kind = update(list, ty, Op::ListPush, read(span, held, output.ty.clone()));
        StmtKind::Expr(block(span, vec![define(span, held, output), Stmt { span, kind }]))
    }

    /// The caller that an `output` names, as an `Option`.
    fn addressee(&self, span: Span, to: Option<Expr>) -> Expr {
        let option = self.elaboration.program.builtin.option.unwrap_or_default();
        let to = match to {
            Some(to) => ExprKind::Make(CtorRef::Data(option, 1), vec![to]),
            None => ExprKind::Make(CtorRef::Data(option, 0), Vec::new()),
        };
        Expr { span, ty: self.elaboration.option(Ty::Caller), kind: to }
    }

    fn with_caller(&self, span: Span, output: Expr, to: Option<Expr>) -> Expr {
        let to = self.addressee(span, to);
        let record = self.elaboration.types.output;
        let kind = ExprKind::Make(CtorRef::Data(record, 0), vec![output, to]);
        Expr { span, ty: Ty::Data(record, Vec::new()), kind }
    }

    /// Adds the effects that a call has returned to those of the sink.
    pub(super) fn add_effects(&self, span: Span, effects: LocalId, sink: &EffectSink, stmts: &mut Vec<Stmt>) {
        let ctor = CtorRef::Data(self.elaboration.types.effects, 0);
        let effects = read(span, effects, self.elaboration.effects_ty());
        let mut add = |list: LocalId, field: u32, ty: Ty| {
            let more = get(&effects, ctor, field, ty.clone());
            stmts.push(Stmt { span, kind: update(list, ty, Op::ListConcat, more) });
        };
        if let Some(sends) = sink.sends {
            add(sends, 0, self.elaboration.sends_ty());
        }
        add(sink.outputs, 1, self.elaboration.outputs_ty());
    }

    /// What a handler or proc of the subject returns: the result of a proc, then the state of a machine, then the
    /// effects.
    pub(super) fn result(&mut self, span: Span, value: Option<Expr>) -> Expr {
        let value = value.unwrap_or_else(|| tuple(span, Vec::new()));
        match self.context.clone() {
            Context::Machine(machine) => {
                let mut parts = self.elaboration.state_and_outputs(span, &machine);
                if machine.sink.proc {
                    parts.insert(0, value);
                }
                tuple(span, parts)
            }
            Context::TransformedSystem(sink) => {
                let sends = read(span, sink.sends.unwrap_or(sink.outputs), self.elaboration.sends_ty());
                let outputs = read(span, sink.outputs, self.elaboration.outputs_ty());
                let ctor = CtorRef::Data(self.elaboration.types.effects, 0);
                let effects = ExprKind::Make(ctor, vec![sends, outputs]);
                let effects = Expr { span, ty: self.elaboration.effects_ty(), kind: effects };
                if sink.proc { tuple(span, vec![value, effects]) } else { effects }
            }
            Context::World | Context::Monitor | Context::Transformer(_) => value,
        }
    }
}
