//! Monitors. The state of one is the tuple of its fields. One function computes the state after an event, another that
//! after a step. Inside them, the fields are locals.

use super::Lowering;
use super::function::{FunctionBuilder, MonitorState};
use crate::hir::{self, MonitorEvent, MonitorHandler};
use cranelift_entity::packed_option::ReservedValue;
use verdi_core::{
    self as core, Ambient, Context, Expect, FuncId, LocalId, ObserverId, ObserverKind, Op, Operand,
    PropertyKind, Rvalue, Span, StmtKind, TyId,
};

/// The constructors of the event type.
const INPUT: u32 = 0;
const OUTPUT: u32 = 1;

impl<'a> Lowering<'a> {
    /// Adds the monitor at a position, and the property that it does not fail.
    pub(super) fn claim_monitor(&mut self, position: u32, expect: Expect) {
        let (observer, monitor) = (self.monitor(position), &self.members().monitors[position as usize]);
        self.core.observers[observer].property =
            self.add_property(&monitor.name, monitor.span, PropertyKind::Invariant, expect, Vec::new());
    }

    /// A monitor that an invariant reads is checked, too. Its property follows those of the claims.
    pub(super) fn claim_monitors_that_are_read(&mut self) {
        for (position, observer) in self.monitors.clone() {
            if self.core.observers[observer].property.is_reserved_value() {
                self.claim_monitor(position, Expect::Holds);
            }
        }
    }

    /// The observer of the monitor at a position. A new one has no property yet.
    fn monitor(&mut self, position: u32) -> ObserverId {
        if let Some(known) = self.monitors.get(&position) {
            return *known;
        }
        let monitor = &self.members().monitors[position as usize];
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
        let observer = self.core.observers.push(core::Observer {
            name: monitor.name.clone(),
            span: monitor.span,
            property: ReservedValue::reserved_value(),
            kind: ObserverKind::Monitor(lowered),
        });
        self.monitors.insert(position, observer);
        observer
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
    /// See [`hir::ExprKind::Monitor`].
    pub(super) fn read_monitor(&mut self, span: Span, position: u32, field: Option<hir::FieldId>) -> Operand {
        let observer = self.lowering.monitor(position);
        let Some(state) = self.lowering.core.observers[observer].monitor().map(|it| it.state) else {
            unreachable!("the observer of a monitor is one")
        };
        let list = self.lowering.list_of(state);
        let states = self.assign(span, list, Rvalue::Read(Ambient::Monitor(observer)));
        let has_failed = self.test(span, Op::ListIsEmpty, vec![states]);
        let holds = self.test(span, Op::Not, vec![has_failed]);
        let Some(field) = field else { return holds };
        self.emit(span, StmtKind::Assert(holds, "the monitor that it reads has failed".into()));
        let first = self.int(0);
        let state = self.assign(span, state, Rvalue::Op(Op::ListIndex, vec![states, first]));
        self.get(span, state, 0, field.as_u32())
    }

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
