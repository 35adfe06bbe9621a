//! Monitors. The state of one is the tuple of its fields. One function computes the state after an event, another that
//! after a step. Inside them, the fields are locals.

use super::Lowering;
use super::function::{FunctionBuilder, MonitorState};
use crate::hir::{self, MonitorEvent, MonitorHandler};
use verdi_core::{
    self as core, Context, Expect, FuncId, LocalId, ObserverKind, Operand, PropertyKind, Rvalue, Span,
    StmtKind, TyId,
};

/// The constructors of the event type.
const INPUT: u32 = 0;
const OUTPUT: u32 = 1;

impl<'a> Lowering<'a> {
    /// Adds a monitor, and the property that it does not fail.
    pub(super) fn monitor(&mut self, monitor: &'a hir::Monitor, expect: Expect) {
        let tys: Vec<TyId> = monitor.fields.values().map(|field| self.ty(&field.ty)).collect();
        let state = self.tuple(tys.clone());
        let is_event = |handler: &&MonitorHandler| !matches!(handler.event, MonitorEvent::Step);
        let (on_event, on_step): (Vec<_>, Vec<_>) = monitor.handlers.iter().partition(is_event);
        let lowered = core::Monitor {
            state,
            fields: monitor.fields.values().map(|field| field.name.clone()).collect(),
            init: self.monitor_init(monitor, state),
            on_event: (!on_event.is_empty()).then(|| self.monitor_function(monitor, &tys, &on_event, true)),
            on_step: (!on_step.is_empty()).then(|| self.monitor_function(monitor, &tys, &on_step, false)),
        };
        let property =
            self.add_property(&monitor.name, monitor.span, PropertyKind::Invariant, expect, Vec::new());
        self.core.observers.push(core::Observer {
            name: monitor.name.clone(),
            span: monitor.span,
            property,
            kind: ObserverKind::Monitor(lowered),
        });
    }

    fn monitor_init(&mut self, monitor: &'a hir::Monitor, state: TyId) -> FuncId {
        let mut builder = FunctionBuilder::new(self, Context::Pure);
        let mut fields = Vec::new();
        for field in monitor.fields.values() {
            builder.enter(&field.init);
            fields.push(builder.expr(&field.init.body));
        }
        let first = builder.assign(monitor.span, state, Rvalue::Make(0, fields));
        builder.finish_with(&format!("{}.init", monitor.name), monitor.span, first, state)
    }

    /// The function that runs the first handler that takes an event or step. It takes the state before it, and the
    /// event if there is one, to the state after it.
    fn monitor_function(
        &mut self,
        monitor: &'a hir::Monitor,
        tys: &[TyId],
        handlers: &[&'a MonitorHandler],
        on_event: bool,
    ) -> FuncId {
        let (span, special) = (monitor.span, self.core.special);
        let ty = self.tuple(tys.to_vec());
        let mut builder = FunctionBuilder::new(self, Context::World);
        let before = Operand::Local(builder.param("before", ty));
        let event = on_event.then(|| Operand::Local(builder.param("event", special.event)));
        let mut fields = Vec::new();
        for (at, (ty, field)) in (0..).zip(tys.iter().zip(monitor.fields.values())) {
            let local = builder.temp(*ty);
            builder.name_local(local, field.name.clone());
            builder.set(span, local, Rvalue::Get(before, 0, at));
            fields.push(local);
        }
        builder.monitor = Some(MonitorState { ty, fields });
        for handler in handlers {
            builder.monitor_handler(handler, event);
        }
        if !builder.ended() {
            builder.return_monitor_state(span);
        }
        let class = if on_event { "event" } else { "step" };
        builder.finish(&format!("{}.{class}", monitor.name), span, Some(ty))
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    fn monitor_handler(&mut self, handler: &'a MonitorHandler, event: Option<Operand>) {
        let span = handler.code.body.span;
        self.enter(&handler.code);
        self.scope(span, |builder, next| {
            if let Some(event) = event {
                builder.match_event(handler, event, next);
            }
            if let Some(guard) = &handler.guard {
                builder.condition(guard, next);
            }
            builder.expr(&handler.code.body);
            if !builder.ended() {
                builder.return_monitor_state(span);
            }
        });
    }

    /// Leaves to `next` if a handler does not take an event. Binds its parameters otherwise.
    fn match_event(&mut self, handler: &'a MonitorHandler, event: Operand, next: core::Label) {
        let span = handler.code.body.span;
        let special = self.lowering.core.special;
        let (pattern, kind, tag, ty) = match &handler.event {
            MonitorEvent::Input(pattern, kind) => (pattern, kind, INPUT, special.input),
            MonitorEvent::Output(pattern, kind) => (pattern, kind, OUTPUT, special.output),
            MonitorEvent::Step => return,
        };
        let is = self.assign(span, special.bool, Rvalue::Is(event, tag));
        self.leave_unless(span, is, next);
        let node = self.assign(span, special.node, Rvalue::Get(event, tag, 0));
        if let Some(kind) = kind {
            let is = self.assign(span, special.bool, Rvalue::NodeIs(node, *kind));
            self.leave_unless(span, is, next);
        }
        let message = self.assign(span, ty, Rvalue::Get(event, tag, 2));
        for (variable, value) in handler.code.params.iter().zip([node, message]) {
            if let Operand::Local(local) = value {
                self.bind(*variable, local);
            }
        }
        self.pattern(pattern, message, Some(next));
    }

    /// The local of a monitor's field. `None` outside of monitors.
    pub(super) fn monitor_field(&self, field: hir::FieldId) -> Option<LocalId> {
        let state = self.monitor.as_ref()?;
        state.fields.get(field.as_u32() as usize).copied()
    }

    /// Returns the state of a monitor, made of its locals.
    pub(super) fn return_monitor_state(&mut self, span: Span) {
        let Some(MonitorState { ty, fields }) = self.monitor.clone() else { return };
        let fields = fields.into_iter().map(Operand::Local).collect();
        let after = self.assign(span, ty, Rvalue::Make(0, fields));
        self.emit(span, StmtKind::Return(Some(after)));
    }
}
