//! Kinds of nodes. For each class of events, a kind has one function that runs the first handler that takes the event.

use super::Lowering;
use super::countdowns::wrapped_unfair_timers;
use super::function::FunctionBuilder;
use super::inputs::Inputs;
use super::types::Substitution;
use crate::hir::{self, Event, EventClass, Expr, FnRole, PatternKind, ProcRole};
use crate::known::services;
use std::collections::BTreeMap;
use verdi_core::{
    self as core, Context, CtorRole, FieldRole, FuncId, FunctionRole, KindId, Op, Operand, PacketStore,
    Rvalue, Span, StmtKind, TyId, Value,
};

/// The most handlers in each of the functions that replace a larger one.
const GROUP_HANDLERS_MAX: usize = 32;

/// A handler with its position in its kind.
type Numbered<'a> = (usize, &'a hir::Handler);

/// Handlers of one class.
type Handlers<'a> = [Numbered<'a>];

impl<'a> Lowering<'a> {
    /// Adds fields and handlers to the kinds.
    pub(super) fn define_kinds(&mut self, inputs: &Inputs) {
        for (id, kind) in self.members().kinds.iter() {
            self.fields(id, kind);
            self.clock_fields(id, kind);
            self.add_up_field(id, kind);
            self.core.kinds[id].handlers = kind
                .handlers
                .iter()
                .map(|handler| core::Handler {
                    name: handler.name.clone(),
                    span: handler.span,
                    request: self.request_of(handler),
                })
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

    /// The constructor of the request that a handler takes, if it belongs to a call.
    fn request_of(&self, handler: &hir::Handler) -> Option<u32> {
        let Event::Message(pattern, _) = &handler.event else { return None };
        let PatternKind::Ctor(hir::CtorRef::Message(tag), _) = pattern.kind else { return None };
        (self.members().messages.get(tag as usize)?.role == CtorRole::Request).then_some(tag)
    }

    fn fields(&mut self, id: KindId, kind: &'a hir::Kind) {
        for (at, field) in kind.fields.iter() {
            if self.is_change_log(field) {
                self.core.change_logs.push((id, at));
            }

            let ty = self.ty(&field.ty);
            let name = format!("{}.{}", kind.name, field.name);
            let init = self.add_function(&name, Context::Node(id), &field.init, Some(ty));
            let field = core::Field {
                name: field.name.clone(),
                role: field.role,
                depth: field.depth,
                ty,
                durability: self.durability(kind, field),
                init,
                is_chosen: field.is_chosen,
            };
            self.core.kinds[id].fields.push(field);
        }
    }

    pub(super) fn durability(&self, kind: &hir::Kind, field: &hir::Field) -> core::Durability {
        match self.tests_all_conditions {
            true => field.durability,
            false => kind.durability_under(field, &self.hir.networks[self.network]),
        }
    }

    /// Whether a field is the log of `Watched` or of an unchanged copy, outside any transformer.
    fn is_change_log(&self, field: &hir::Field) -> bool {
        let declares_it = |node: &Span| node.file == field.span.file && node.touches(field.span.start);
        field.name == services::CHANGES && field.depth == 0 && self.hir.watched_stores.iter().any(declares_it)
    }

    fn inputs_function(&mut self, id: KindId, kind: &hir::Kind, inputs: &Inputs) -> FuncId {
        let list = self.invocation_list(id, inputs);
        let ty = self.core.consts[list].ty;
        let name = format!("{}.inputs", kind.name);
        FunctionBuilder::new(self, Context::Pure).finish_with(&name, kind.span, Operand::Const(list), ty)
    }

    /// The function that runs the first handler that takes an event. It returns the position of that handler, or -1.
    /// `None` if such an event does nothing.
    fn dispatch(&mut self, id: KindId, kind: &'a hir::Kind, class: EventClass) -> Option<FuncId> {
        let handlers: Vec<_> =
            kind.handlers.iter().enumerate().filter(|(_, h)| h.event.class() == class).collect();
        let notes_up = brings_up(class) && self.core.kinds[id].own_field(FieldRole::Up).is_some();
        let forgives = class == EventClass::Reboot && !self.kept_countdowns(id).is_empty();
        if handlers.is_empty() && !notes_up && !forgives {
            return None;
        }
        let name = format!("{}.{}", kind.name, class.name());
        let mut builder = self.try_handlers(id, class, &handlers);
        // Each place that waits for an answer has a handler, so a short program can have very many.
        if kind.waits().is_some()
            && builder.stmt_count() > verdi_core::COMPILED_STMTS_MAX
            && handlers.len() > 1
            && builder.lowering.diagnostics.is_empty()
        {
            builder = self.try_groups(id, class, &handlers, &name);
        }
        Some(builder.finish_dispatch(&name, kind.span))
    }

    /// Begins a function with the parameters for a class of events.
    fn begin_dispatch(&mut self, id: KindId, class: EventClass) -> (FunctionBuilder<'_, 'a>, Vec<Operand>) {
        let special = self.core.special;
        let params: &[(&str, TyId)] = match class {
            EventClass::Start | EventClass::Reboot => &[],
            EventClass::Input => &[("caller", special.caller), ("input", special.input)],
            EventClass::Message => &[("source", special.node), ("message", special.message)],
            EventClass::Timeout => &[("timer", special.timer)],
        };
        let span = self.members().kinds[id].span;
        let mut builder = FunctionBuilder::new(self, Context::Node(id));
        let params = params.iter().map(|(name, ty)| Operand::Local(builder.param(name, *ty))).collect();
        if brings_up(class) {
            builder.note_up(span);
        }
        if class == EventClass::Reboot {
            builder.forgive_lateness(span, id);
        }
        (builder, params)
    }

    /// Begins a function that tries some handlers in order.
    fn try_handlers(
        &mut self,
        id: KindId,
        class: EventClass,
        handlers: &Handlers<'a>,
    ) -> FunctionBuilder<'_, 'a> {
        let (mut builder, params) = self.begin_dispatch(id, class);
        for (position, handler) in handlers {
            builder.handler(handler, *position, &params);
        }
        builder
    }

    /// Begins a function that calls one for each group of handlers that may take the event, until one of them does.
    fn try_groups(
        &mut self,
        id: KindId,
        class: EventClass,
        handlers: &Handlers<'a>,
        name: &str,
    ) -> FunctionBuilder<'_, 'a> {
        let span = self.members().kinds[id].span;
        let mut groups = Vec::new();
        for (tag, same) in by_constructor(handlers) {
            for group in same.chunks(GROUP_HANDLERS_MAX) {
                let name = format!("{name}_{}", groups.len() + 1);
                groups.push((tag, self.try_handlers(id, class, group).finish_dispatch(&name, span)));
            }
        }
        let (mut builder, params) = self.begin_dispatch(id, class);
        for (tag, group) in groups {
            builder.call_group(span, tag, group, &params);
        }
        builder
    }

    /// The result of a function with which a top-level node asks about the network. With numbered tickets it
    /// keeps its code, as proofs and emitted programs have it.
    fn answer_about_network(&self, def: &hir::FnDef) -> Option<bool> {
        self.core.calls.as_ref()?;
        if def.role == FnRole::HasQueues {
            return Some(self.core.network.packets == PacketStore::Fifo);
        }
        let asks = def.of_node && def.name == services::MAY_CRASH && def.result == hir::Ty::Bool;
        (asks && def.code.params.is_empty()).then(|| self.hir.networks[self.network].has_crashes())
    }

    /// A function with these type arguments. It is pure, or reads the world.
    pub(super) fn fn_instance(&mut self, id: hir::FnId, ty_args: Vec<TyId>) -> FuncId {
        if let Some(&known) = self.fns.get(&(id, ty_args.clone())) {
            return known;
        }
        let def = &self.hir.fns[id];
        if let Some(answer) = self.answer_about_network(def) {
            return self.constant_function(
                def.span,
                Context::Pure,
                self.core.special.bool,
                Value::Bool(answer),
            );
        }

        let args: Substitution = def.type_params.iter().copied().zip(ty_args.iter().copied()).collect();
        let result = self.ty_with(&def.result, &args);
        let context = if def.reads_world { Context::World } else { Context::Pure };
        let function = self.function(&def.name, context, args, &def.code, Some(result));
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
        let result = proc.result.as_ref().map(|ty| self.ty(ty));
        let name = format!("{}.{}", owner.name, proc.name);
        let takes_requests = proc.role == ProcRole::Handlers(EventClass::Message)
            && owner.procs.values().all(|other| other.depth <= proc.depth);

        let mut builder = FunctionBuilder::new(self, Context::Node(kind));
        builder.enter_with_params(&proc.code);
        if takes_requests {
            let [message, source] = [0, 1].map(|at| Operand::Local(builder.variable(proc.code.params[at])));
            builder.assert_caller(source, message);
        }
        builder.code_body(&proc.code, result);
        let func = builder.finish(&name, proc.code.body.span, result);

        // For the code that follows a wait, this is the wait. Coverage tells such code by it.
        self.core.functions[func].span = proc.span;
        self.core.functions[func].role = match proc.role {
            ProcRole::WaitCondition => FunctionRole::WaitCondition,
            ProcRole::Handlers(_) if proc.depth == 1 => FunctionRole::SubjectHandlers,
            ProcRole::Handlers(_) | ProcRole::Plain => FunctionRole::Plain,
        };
        self.procs.insert((kind, id), func);
        func
    }
}

/// Whether a node is up after an event of a class, even if no handler takes it.
fn brings_up(class: EventClass) -> bool {
    matches!(class, EventClass::Start | EventClass::Reboot)
}

/// Sorts handlers by the constructor of the message or input that they take, if that is only one. Handlers that can take the same event
/// keep their order.
fn by_constructor<'a>(handlers: &Handlers<'a>) -> Vec<(Option<u32>, Vec<Numbered<'a>>)> {
    let tag = |handler: &hir::Handler| match &handler.event {
        Event::Input(pattern) | Event::Message(pattern, _) => match pattern.kind {
            PatternKind::Ctor(ctor, _) => Some(ctor.tag()),
            _ => None,
        },
        Event::Start | Event::Reboot | Event::Timeout(_) | Event::Down(_) => None,
    };
    let mut sorted = Vec::new();
    for run in handlers.chunk_by(|(_, first), (_, next)| tag(first).is_some() == tag(next).is_some()) {
        let mut by_tag: BTreeMap<Option<u32>, Vec<_>> = BTreeMap::new();
        for (position, handler) in run {
            by_tag.entry(tag(handler)).or_default().push((*position, *handler));
        }
        sorted.extend(by_tag);
    }
    sorted
}

impl<'a> FunctionBuilder<'_, 'a> {
    /// Ends a function that tries handlers, with the answer that none takes the event.
    fn finish_dispatch(mut self, name: &str, span: Span) -> FuncId {
        let none = self.int(-1);
        let int = self.lowering.core.special.int;
        self.finish_with(name, span, none, int)
    }

    /// Returns what a group of handlers does, if it takes the event. With a `tag`, it takes only events with that constructor.
    fn call_group(&mut self, span: Span, tag: Option<u32>, group: FuncId, params: &[Operand]) {
        let special = self.lowering.core.special;
        self.scope(span, |builder, next| {
            if let Some(tag) = tag {
                let is = builder.assign(span, special.bool, Rvalue::Is(params[1], tag));
                builder.leave_unless(span, is, next);
            }
            let position = builder.assign(span, special.int, Rvalue::Call(group, params.to_vec()));
            let none = builder.int(-1);
            let is_taken = builder.test(span, Op::Ne, vec![position, none]);
            builder.leave_unless(span, is_taken, next);
            builder.emit(span, StmtKind::Return(Some(position)));
        });
    }

    /// The fairness that a handler declares. One that passes a timeout on to an unfair timer is unfair too.
    fn fairness_of(&self, handler: &hir::Handler) -> Option<core::Fairness> {
        let (Event::Timeout(Some(timer)), Context::Node(kind)) = (&handler.event, self.context) else {
            return handler.fairness;
        };
        let kind = &self.lowering.members().kinds[kind];
        let wrapped =
            wrapped_unfair_timers(self.lowering.hir, self.lowering.system, kind).unwrap_or_default();
        if wrapped.contains(timer) { Some(core::Fairness::None) } else { handler.fairness }
    }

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
                // `Timeout(None)` is `on timeout inner t`, which is replaced by now, like `on down`.
                Event::Start | Event::Reboot | Event::Timeout(None) | Event::Down(_) => {}
                Event::Input(pattern) => builder.pattern(pattern, params[1], Some(next)),
                Event::Message(pattern, kind) => {
                    if let Some(kind) = kind {
                        let bool = builder.lowering.core.special.bool;
                        let is = builder.assign(span, bool, Rvalue::NodeIs(params[0], *kind));
                        builder.leave_unless(span, is, next);
                    }
                    builder.pattern(pattern, params[1], Some(next));
                    if builder.lowering.request_of(handler).is_some() {
                        builder.assert_caller(params[0], params[1]);
                    }
                }
                Event::Timeout(Some(timer)) => {
                    let wanted = builder.timer(*timer);
                    builder.leave_unless_equal(span, params[0], wanted, next);
                }
            }
            if let Some(guard) = &handler.guard {
                builder.condition(guard, next);
            }

            if let Some(fairness) = builder.fairness_of(handler).filter(|_| builder.lowering.has_liveness) {
                builder.declare_fairness(span, fairness, position);
            }
            builder.wait_for_reboot(handler);
            builder.returns = Some(builder.int(position as i64));
            builder.expr(&handler.code.body);
            if !builder.ended() {
                builder.emit(span, StmtKind::Return(builder.returns));
            }
            builder.returns = None;
        });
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
