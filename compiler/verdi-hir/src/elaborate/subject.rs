//! The subject's code in the new system: its nodes, timers, history and procs.

use super::mapper::{Context, MachineLocals, Mapper, inner_field, inner_proc};
use super::{Elaboration, GeneratedFn, Origin};
use crate::build::{any_of, bind, ctor_pattern, int, is, op, read, unpack, update, wildcard};
use crate::hir::{
    Clauses, CtorRef, Expr, ExprKind, FieldId, KindId, Pattern, PatternKind, ProcId, Stmt, Ty, Variant,
};
use verdi_core::{Op, Span};

impl Elaboration<'_> {
    /// The list of the nodes of some kinds of the new system.
    fn nodes_of(&self, span: Span, kinds: &[KindId]) -> ExprKind {
        if kinds.len() == self.transformer_kinds.values().map(Vec::len).sum::<usize>() {
            return ExprKind::Nodes(None);
        }
        let list = |kind: ExprKind| Expr { span, ty: Ty::List(Box::new(Ty::Node)), kind };
        let mut lists = kinds.iter().map(|kind| ExprKind::Nodes(Some(*kind)));
        let first = lists.next().unwrap_or(ExprKind::List(Vec::new()));
        lists.fold(first, |all, next| ExprKind::Op(Op::ListConcat, vec![list(all), list(next)]))
    }

    /// The list of all nodes of the subject.
    pub(super) fn subject_nodes(&self, span: Span) -> ExprKind {
        if self.subject_kinds.is_empty() {
            return ExprKind::List(vec![self.some_node(span)]);
        }
        let kinds = self.subject.members.kinds.keys();
        let kinds: Vec<KindId> = kinds.filter_map(|kind| self.subject_kinds.get(&kind).copied()).collect();
        self.nodes_of(span, &kinds)
    }

    /// The list of the nodes of a kind that the transformer or the subject declares.
    pub(super) fn nodes_of_kind(&self, span: Span, origin: Origin, kind: KindId) -> ExprKind {
        match origin {
            Origin::Transformer => self.nodes_of(span, &self.kinds_of(kind)),
            Origin::Subject => match self.subject_kinds.get(&kind) {
                Some(kind) => ExprKind::Nodes(Some(*kind)),
                None => ExprKind::List(vec![self.some_node(span)]),
            },
        }
    }

    /// The node of a kind that the transformer or the subject declares without a count.
    pub(super) fn single_node(&self, span: Span, origin: Origin, kind: KindId) -> ExprKind {
        match origin {
            Origin::Transformer => match self.kinds_of(kind).first() {
                Some(kind) => ExprKind::SingleNode(*kind),
                None => ExprKind::Error,
            },
            Origin::Subject => match self.subject_kinds.get(&kind) {
                Some(kind) => ExprKind::SingleNode(*kind),
                None => self.some_node(span).kind,
            },
        }
    }

    pub(super) fn subject_node_is(&self, node: Box<Expr>, kind: KindId) -> ExprKind {
        match self.subject_kinds.get(&kind) {
            Some(kind) => ExprKind::NodeIs(node, *kind),
            None => ExprKind::Bool(true),
        }
    }

    /// Any node, in place of a machine's one node: its properties may refer to that, but the new system does not have
    /// it.
    fn some_node(&self, span: Span) -> Expr {
        let all = Expr { span, ty: Ty::List(Box::new(Ty::Node)), kind: ExprKind::Nodes(None) };
        op(Ty::Node, Op::ListIndex, vec![all, int(span, 0)])
    }
}

impl Mapper<'_, '_> {
    /// A field of the subject's own node.
    pub(super) fn subject_field(&self, field: FieldId) -> ExprKind {
        match &self.context {
            Context::Machine(machine) => ExprKind::Local(machine.field(field)),
            Context::TransformedSystem(sink) => ExprKind::Field(inner_field(field, sink.first_field)),
            Context::World | Context::Monitor | Context::Transformer(_) => ExprKind::Field(field),
        }
    }

    /// `timers(n)` in the subject: for each of its timers, `[t for timer in timers(n) if timer is …]`.
    pub(super) fn subject_timers(&mut self, span: Span, node: &Expr) -> ExprKind {
        if let Some(time) = self.elaboration.time.clone() {
            return self.elaboration.armed_timers(span, node, &time);
        }
        if self.elaboration.transformer.hides_crashes {
            return self.elaboration.kept_timers(span, node);
        }

        let timer = self.elaboration.types.timer;
        let ty = Ty::Data(timer, Vec::new());
        let list = |kind| Expr { span, ty: Ty::List(Box::new(ty.clone())), kind };
        let mut all = ExprKind::List(Vec::new());
        for (at, outer) in (0..).zip(self.elaboration.timers.clone()) {
            let local = self.fresh("timer", span, Ty::Timer);
            let armed = ExprKind::Timers(Box::new(node.clone()));
            let armed = Expr { span, ty: Ty::List(Box::new(Ty::Timer)), kind: armed };
            let same = any_of(span, CtorRef::Timer(outer), 0, Ty::Timer);
            let clauses = Clauses {
                binders: vec![(bind(span, local, Ty::Timer), armed)],
                filter: Some(Box::new(is(read(span, local, Ty::Timer), same))),
            };
            let inner = ExprKind::Make(CtorRef::Data(timer, at), Vec::new());
            let inner = Box::new(Expr { span, ty: ty.clone(), kind: inner });
            let found = list(ExprKind::Comprehension(inner, clauses));
            all = ExprKind::Op(Op::ListConcat, vec![list(all), found]);
        }
        all
    }

    /// `trace` in the subject: the history without the transformer's own inputs and outputs.
    pub(super) fn subject_trace(&mut self, span: Span) -> ExprKind {
        let own = &self.elaboration.transformer.members;
        if own.inputs.is_empty() && own.outputs.is_empty() {
            return ExprKind::Trace;
        }
        let local = self.fresh("event", span, Ty::Event);
        let members = &self.elaboration.subject.members;
        let event = |at, body| {
            let fields = vec![wildcard(span, Ty::Node), wildcard(span, Ty::Caller), body];
            ctor_pattern(span, Ty::Event, CtorRef::Event(at), fields)
        };
        let inputs = any_variant(span, &members.inputs, CtorRef::Input, &Ty::Input);
        let outputs = any_variant(span, &members.outputs, CtorRef::Output, &Ty::Output);
        let kind = PatternKind::Or(vec![event(0, inputs), event(1, outputs)]);
        let either = Pattern { span, ty: Ty::Event, kind };
        let entry = read(span, local, Ty::Event);
        let trace = Expr { span, ty: Ty::List(Box::new(Ty::Event)), kind: ExprKind::Trace };
        let clauses = Clauses {
            binders: vec![(bind(span, local, Ty::Event), trace)],
            filter: Some(Box::new(is(entry.clone(), either))),
        };
        ExprKind::Comprehension(Box::new(entry), clauses)
    }

    /// A call of a proc, whose effects are added to those of the caller. `ty` is the original type of the call.
    pub(super) fn subject_proc(&mut self, span: Span, ty: &Ty, id: ProcId, args: Vec<Expr>) -> ExprKind {
        let ty = self.elaboration.ty(Origin::Subject, ty);
        match self.context.clone() {
            Context::TransformedSystem(sink) => {
                let effects_ty = self.elaboration.effects_ty();
                let call = ExprKind::CallProc(inner_proc(id, sink.first_proc), args);
                let result = self.fresh("result", span, ty.clone());
                let effects = self.fresh("effects", span, effects_ty.clone());
                let mut stmts = vec![unpack(span, &[result, effects], vec![ty.clone(), effects_ty], call)];
                self.add_effects(span, effects, &sink, &mut stmts);
                ExprKind::Block(stmts, Some(Box::new(read(span, result, ty))))
            }
            Context::Machine(machine) => self.machine_proc(span, ty, id, args, &machine),
            Context::World | Context::Monitor | Context::Transformer(_) => ExprKind::Error,
        }
    }

    /// The same for a machine, whose procs also take and return the state.
    fn machine_proc(
        &mut self,
        span: Span,
        ty: Ty,
        id: ProcId,
        mut args: Vec<Expr>,
        machine: &MachineLocals,
    ) -> ExprKind {
        let function = self.elaboration.generated_fn(GeneratedFn::Proc(id));
        args.insert(0, self.elaboration.machine_state(span, &machine.fields));
        let (state_ty, outputs_ty) = (self.elaboration.state_ty(), self.elaboration.outputs_ty());
        let result = self.fresh("result", span, ty.clone());
        let state = self.fresh("state", span, state_ty.clone());
        let outputs = self.fresh("outputs", span, outputs_ty.clone());
        let call = ExprKind::Call(function, Vec::new(), args);
        let tys = vec![ty.clone(), state_ty, outputs_ty.clone()];
        let mut stmts = vec![unpack(span, &[result, state, outputs], tys, call)];
        stmts.extend(self.elaboration.assign_fields(span, state, &machine.fields));
        let more = read(span, outputs, outputs_ty.clone());
        let kind = update(machine.sink.outputs, outputs_ty, Op::ListConcat, more);
        stmts.push(Stmt { span, kind });
        ExprKind::Block(stmts, Some(Box::new(read(span, result, ty))))
    }
}

/// A pattern for any of some inputs or outputs.
pub(super) fn any_variant(span: Span, variants: &[Variant], ctor: fn(u32) -> CtorRef, ty: &Ty) -> Pattern {
    let variants = (0..).zip(variants);
    let alternatives =
        variants.map(|(at, variant)| any_of(span, ctor(at), variant.fields.len(), ty.clone())).collect();
    Pattern { span, ty: ty.clone(), kind: PatternKind::Or(alternatives) }
}
