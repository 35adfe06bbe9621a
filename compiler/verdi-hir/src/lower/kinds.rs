//! Kinds of nodes. For each class of events, a kind has one function that runs the first handler that takes the event.

use super::Lowering;
use super::function::FunctionBuilder;
use super::inputs::Inputs;
use super::types::Substitution;
use crate::hir::{self, Event, EventClass, Expr};
use verdi_core::{
    self as core, Context, FuncId, Function, KindId, Op, Operand, Rvalue, Span, StmtKind, TyId, Value,
};

impl<'a> Lowering<'a> {
    /// Adds fields and handlers to the kinds.
    pub(super) fn define_kinds(&mut self, inputs: &Inputs) {
        for (id, kind) in self.members().kinds.iter() {
            self.fields(id, kind);
            self.clock_fields(id, kind);
            self.core.kinds[id].handlers = kind
                .handlers
                .iter()
                .map(|handler| core::Handler { name: handler.name.clone(), span: handler.span })
                .collect();
            let start = self.dispatch(id, kind, EventClass::Start);
            let input = self.dispatch(id, kind, EventClass::Input);
            let message = self.dispatch(id, kind, EventClass::Message);
            let timeout = self.dispatch(id, kind, EventClass::Timeout);
            let reboot = self.dispatch(id, kind, EventClass::Reboot);
            let list = self.inputs_function(id, kind, inputs);
            let core = &mut self.core.kinds[id];
            (core.on_start, core.on_input, core.on_message) = (start, input, message);
            (core.on_timeout, core.on_reboot, core.inputs) = (timeout, reboot, list);
        }
    }

    fn fields(&mut self, id: KindId, kind: &'a hir::Kind) {
        for (_, field) in kind.fields.iter() {
            let ty = self.ty_with(&field.ty, &Substitution::default());
            let name = format!("{}.{}", kind.name, field.name);
            let init = self.add_function(&name, Context::Node(id), &field.init, Some(ty));
            let field = core::Field {
                name: field.name.clone(),
                ty,
                durability: field.durability,
                init,
                is_chosen: field.is_chosen,
            };
            self.core.kinds[id].fields.push(field);
        }
    }

    fn inputs_function(&mut self, id: KindId, kind: &hir::Kind, inputs: &Inputs) -> FuncId {
        let list = self.invocation_list(id, inputs);
        let ty = self.core.consts[list].ty;
        let mut builder = FunctionBuilder::new(self, Context::Pure);
        builder.emit(kind.span, StmtKind::Return(Some(Operand::Const(list))));
        let function = builder.finish(&format!("{}.inputs", kind.name), kind.span, Some(ty));
        self.core.functions.push(function)
    }

    /// The function that runs the first handler that takes an event. It returns the position of that handler, or -1.
    /// `None` if no handler is of this class.
    fn dispatch(&mut self, id: KindId, kind: &'a hir::Kind, class: EventClass) -> Option<FuncId> {
        let handlers: Vec<_> =
            kind.handlers.iter().enumerate().filter(|(_, h)| h.event.class() == class).collect();
        if handlers.is_empty() {
            return None;
        }
        let special = self.core.special;
        let params: &[(&str, TyId)] = match class {
            EventClass::Start | EventClass::Reboot => &[],
            EventClass::Input => &[("caller", special.caller), ("input", special.input)],
            EventClass::Message => &[("source", special.node), ("message", special.message)],
            EventClass::Timeout => &[("timer", special.timer)],
        };
        let mut builder = FunctionBuilder::new(self, Context::Node(id));
        let params: Vec<_> =
            params.iter().map(|(name, ty)| Operand::Local(builder.param(name, *ty))).collect();
        for (position, handler) in handlers {
            builder.handler(handler, position, &params);
        }
        let none = builder.int(-1);
        builder.emit(kind.span, StmtKind::Return(Some(none)));
        let function =
            builder.finish(&format!("{}.{}", kind.name, class.name()), kind.span, Some(special.int));
        Some(self.core.functions.push(function))
    }

    /// A function with these type arguments. It is pure, or reads the world.
    pub(super) fn fn_instance(&mut self, id: hir::FnId, ty_args: Vec<TyId>) -> FuncId {
        if let Some(&known) = self.fns.get(&(id, ty_args.clone())) {
            return known;
        }
        let def = &self.hir.fns[id];
        let args: Substitution = def.type_params.iter().copied().zip(ty_args.iter().copied()).collect();
        let result = self.ty_with(&def.result, &args);
        let context = if def.reads_world { Context::World } else { Context::Pure };
        let function = self.function_with(&def.name, context, args, &def.code, Some(result));
        let func = self.core.functions.push(function);
        self.fns.insert((id, ty_args), func);
        func
    }

    fn proc_instance(&mut self, kind: KindId, id: hir::ProcId) -> FuncId {
        if let Some(&known) = self.procs.get(&(kind, id)) {
            return known;
        }
        let owner = &self.members().kinds[kind];
        let proc = &owner.procs[id];
        let result = proc.result.as_ref().map(|ty| self.ty_with(ty, &Substitution::default()));
        let name = format!("{}.{}", owner.name, proc.name);
        let function: Function = self.function(&name, Context::Node(kind), &proc.code, result);
        let func = self.core.functions.push(function);
        self.procs.insert((kind, id), func);
        func
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    fn handler(&mut self, handler: &'a hir::Handler, position: usize, params: &[Operand]) {
        let span = handler.span;
        self.enter(&handler.code);
        for (variable, value) in handler.code.params.iter().zip(params) {
            if let Operand::Local(local) = value {
                self.bind(*variable, *local);
            }
        }
        self.scope(span, |builder, next| {
            match &handler.event {
                // `Timeout(None)` is `on timeout inner t`, which elaboration has replaced.
                Event::Start | Event::Reboot | Event::Timeout(None) => {}
                Event::Input(pattern) => builder.pattern(pattern, params[1], Some(next)),
                Event::Message(pattern, kind) => {
                    if let Some(kind) = kind {
                        let bool = builder.lowering.core.special.bool;
                        let is = builder.assign(span, bool, Rvalue::NodeIs(params[0], *kind));
                        builder.leave_unless(span, is, next);
                    }
                    builder.pattern(pattern, params[1], Some(next));
                }
                Event::Timeout(Some(timer)) => builder.timer_is(span, params[0], *timer, next),
            }
            if let Some(guard) = &handler.guard {
                builder.condition(guard, next);
            }
            if let Some(fairness) = handler.fairness.filter(|_| builder.lowering.has_liveness) {
                builder.declare_fairness(span, fairness, position);
            }
            builder.returns = Some(builder.int(position as i64));
            builder.expr(&handler.code.body);
            if !builder.ended() {
                builder.emit(span, StmtKind::Return(builder.returns));
            }
            builder.returns = None;
        });
    }

    /// Leaves to `next` if another timer has fired.
    fn timer_is(&mut self, span: Span, fired: Operand, timer: u32, next: core::Label) {
        let wanted = self.constant(self.lowering.core.special.timer, Value::Data(timer, Vec::new().into()));
        let same = self.test(span, Op::Eq, vec![fired, wanted]);
        self.leave_unless(span, same, next);
    }

    pub(super) fn call_proc(&mut self, expr: &'a Expr, id: hir::ProcId, args: &'a [Expr]) -> Operand {
        let Context::Node(kind) = self.context else { return self.unit() };
        let args = self.exprs(args);
        let func = self.lowering.proc_instance(kind, id);
        match self.lowering.core.functions[func].result {
            Some(ty) => self.assign(expr.span, ty, Rvalue::Call(func, args)),
            None => {
                self.emit(expr.span, StmtKind::Call(func, args));
                self.unit()
            }
        }
    }
}
