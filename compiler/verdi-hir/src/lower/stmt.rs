//! Statements, and the places they change.

use super::function::FunctionBuilder;
use crate::hir::{
    Countdown, Expr, Label, Pattern, Place, PlaceRoot, PlaceStep, PlaceStepKind, Stmt, StmtKind,
};
use verdi_core::{self as core, Ambient, Fire, NodeAction, Op, Operand, RuleAction, Rvalue, Span, Value};

/// A step into a place, with its index computed.
enum Access {
    /// The tag of the constructor, and the field.
    Field(u32, u32),
    List(Operand),
    Map(Operand),
}

impl<'a> FunctionBuilder<'_, 'a> {
    pub(super) fn stmt(&mut self, stmt: &'a Stmt) {
        let span = stmt.span;
        if self.lowering.has_clocks() {
            self.lowering.time.packet_uses.stmt(stmt);
        }
        let kind = match &stmt.kind {
            StmtKind::Let(pattern, value) => {
                let value = self.expr(value);
                return self.pattern(pattern, value, None);
            }
            StmtKind::Assign(place, value) => return self.assign_place(span, place, value),
            StmtKind::Update(place, op, args) => return self.update_place(span, place, *op, args),
            StmtKind::Expr(_) if self.lowering.keeps_requests && stmt.is_not_enabled() => return,
            StmtKind::Expr(expr) => {
                self.expr(expr);
                return;
            }
            StmtKind::For(pattern, source, body) => return self.for_loop(pattern, source, body),
            StmtKind::Leave(label) => {
                let scope = self.scopes.iter().rfind(|(open, _)| open == label);
                core::StmtKind::Leave(scope.unwrap_or_else(|| unreachable!("a jump is inside its loop")).1)
            }
            StmtKind::Loop(_) | StmtKind::Spawn { .. } => unreachable!("waits have been rewritten"),
            StmtKind::Return(value) => return self.return_value(span, value.as_ref()),
            StmtKind::Broadcast(message, to) => return self.broadcast(span, message, to),
            StmtKind::Assert(test, reason) => core::StmtKind::Assert(self.expr(test), reason.clone()),
            StmtKind::Send(message, to) => {
                let body = self.expr(message);
                core::StmtKind::Node(NodeAction::Send { to: self.expr(to), body })
            }
            StmtKind::Output(output, to) => {
                let body = self.expr(output);
                core::StmtKind::Node(NodeAction::Output { to: to.as_ref().map(|to| self.expr(to)), body })
            }
            StmtKind::Start(timer) => {
                self.countdown(span, *timer, &Countdown::Begin);
                core::StmtKind::Node(NodeAction::StartTimer(self.timer(*timer)))
            }
            StmtKind::Stop(timer) => {
                self.countdown(span, *timer, &Countdown::Clear);
                core::StmtKind::Node(NodeAction::StopTimer(self.timer(*timer)))
            }
            StmtKind::Countdown(timer, change) => return self.countdown(span, *timer, change),
            StmtKind::AddPacket(packet) => core::StmtKind::Rule(RuleAction::AddPacket(self.expr(packet))),
            StmtKind::RemovePacket(packet) => {
                core::StmtKind::Rule(RuleAction::RemovePacket(self.expr(packet)))
            }
            StmtKind::Fire(fire) => core::StmtKind::Rule(RuleAction::Fire(self.fire(fire))),
        };
        self.emit(span, kind);
    }

    fn fire(&mut self, fire: &'a Fire<Expr>) -> Fire {
        match fire {
            Fire::Input { invocation, at } => {
                Fire::Input { invocation: self.expr(invocation), at: self.expr(at) }
            }
            Fire::Deliver(packet) => Fire::Deliver(self.expr(packet)),
            Fire::Timeout { timer, at } => Fire::Timeout { timer: self.expr(timer), at: self.expr(at) },
            Fire::Crash(node) => Fire::Crash(self.expr(node)),
            Fire::Reboot(node) => Fire::Reboot(self.expr(node)),
        }
    }

    fn for_loop(&mut self, pattern: &'a Pattern, source: &'a Expr, inner: &'a Expr) {
        let list = self.iterable(source);
        self.loop_over(pattern, source.span, list, |builder| {
            builder.expr(inner);
        });
    }

    /// Code that a `break` or `continue` can leave.
    pub(super) fn labelled(&mut self, span: Span, label: Label, body: &'a Expr) -> Operand {
        self.scope(span, |builder, lowered| {
            builder.scopes.push((label, lowered));
            builder.expr(body);
            builder.scopes.pop();
        });
        self.unit()
    }

    /// A monitor returns its state, and a handler the position that its dispatch function answers with.
    fn return_value(&mut self, span: Span, value: Option<&'a Expr>) {
        if self.monitor.is_some() {
            return self.return_monitor_state(span);
        }
        let value = value.map(|value| self.expr(value));
        self.emit(span, core::StmtKind::Return(self.returns.or(value)));
    }

    fn broadcast(&mut self, span: Span, message: &'a Expr, to: &'a Expr) {
        let message = self.expr(message);
        let nodes = self.iterable(to);
        let own = self.self_node(span);
        self.for_each(span, nodes, |builder, element| {
            let to = Operand::Local(element);
            let is_self = builder.test(span, Op::Eq, vec![to, own]);
            let send = core::StmtKind::Node(NodeAction::Send { to, body: message });
            builder.unless(span, is_self, |builder| builder.emit(span, send));
        });
    }

    pub(super) fn timer(&mut self, timer: u32) -> Operand {
        self.constant(self.lowering.core.special.timer, Value::Data(timer, Vec::new().into()))
    }

    // ---- places ----

    fn assign_place(&mut self, span: Span, place: &'a Place, value: &'a Expr) {
        let accesses = self.accesses(place);
        let value = self.expr(value);
        let containers = self.containers(span, place, &accesses);
        self.store(span, place, &accesses, containers, value);
    }

    /// `place := op(place, args)`.
    fn update_place(&mut self, span: Span, place: &'a Place, op: Op, args: &'a [Expr]) {
        let accesses = self.accesses(place);
        let args = self.exprs(args);
        let containers = self.containers(span, place, &accesses);
        let old = match (containers.last(), accesses.last(), place.path.last()) {
            (Some(container), Some(access), Some(step)) => self.access(*container, access, step),
            _ => self.root(span, place),
        };
        let ty = self.operand_ty(old);
        let value = self.op(span, ty, op, std::iter::once(old).chain(args).collect());
        self.store(span, place, &accesses, containers, value);
    }

    /// Computes the indices on the way to a place, from left to right.
    fn accesses(&mut self, place: &'a Place) -> Vec<Access> {
        place
            .path
            .iter()
            .map(|step| match &step.kind {
                PlaceStepKind::Field(ctor, field) => Access::Field(ctor.tag(), *field),
                PlaceStepKind::ListIndex(index) => Access::List(self.expr(index)),
                PlaceStepKind::MapKey(key) => Access::Map(self.expr(key)),
            })
            .collect()
    }

    /// The values that contain a place, outermost first. The value of the place itself is not read.
    fn containers(&mut self, span: Span, place: &'a Place, accesses: &[Access]) -> Vec<Operand> {
        let mut containers = Vec::with_capacity(accesses.len());
        if !accesses.is_empty() {
            containers.push(self.root(span, place));
        }
        for (access, step) in accesses.iter().zip(&place.path).take(accesses.len().saturating_sub(1)) {
            let container = self.access(containers[containers.len() - 1], access, step);
            containers.push(container);
        }
        containers
    }

    /// Stores a value at a place: rebuilds the containers around it, innermost first.
    fn store(
        &mut self,
        span: Span,
        place: &'a Place,
        accesses: &[Access],
        containers: Vec<Operand>,
        value: Operand,
    ) {
        let steps = containers.into_iter().zip(accesses).zip(&place.path).rev();
        let value = steps
            .fold(value, |value, ((container, access), step)| self.replace(container, access, step, value));
        self.store_root(span, place, value);
    }

    fn access(&mut self, container: Operand, access: &Access, step: &'a PlaceStep) -> Operand {
        let ty = self.ty(&step.ty);
        match access {
            Access::Field(tag, field) => self.get(step.span, container, *tag, *field),
            Access::List(index) => self.op(step.span, ty, Op::ListIndex, vec![container, *index]),
            Access::Map(key) => self.op(step.span, ty, Op::MapIndex, vec![container, *key]),
        }
    }

    fn replace(
        &mut self,
        container: Operand,
        access: &Access,
        step: &'a PlaceStep,
        value: Operand,
    ) -> Operand {
        let ty = self.operand_ty(container);
        match access {
            Access::Field(tag, field) => self.rebuild(step.span, container, *tag, &[(*field, value)]),
            Access::List(index) => self.op(step.span, ty, Op::ListSet, vec![container, *index, value]),
            Access::Map(key) => self.op(step.span, ty, Op::MapInsert, vec![container, *key, value]),
        }
    }

    fn root(&mut self, span: Span, place: &'a Place) -> Operand {
        let ty = self.ty(&place.ty);
        match &place.root {
            PlaceRoot::Local(variable) => Operand::Local(self.variable(*variable)),
            PlaceRoot::Field(field) => match self.monitor_field(*field) {
                Some(local) => Operand::Local(local),
                None => self.assign(span, ty, Rvalue::Read(Ambient::Field(*field))),
            },
            PlaceRoot::NetVar(name) => match self.lowering.net_var(name) {
                Some(var) => self.assign(span, ty, Rvalue::Read(Ambient::Var(var))),
                None => Operand::Local(self.temp(ty)),
            },
        }
    }

    fn store_root(&mut self, span: Span, place: &'a Place, value: Operand) {
        match &place.root {
            PlaceRoot::Local(variable) => {
                let local = self.variable(*variable);
                self.set(span, local, Rvalue::Use(value));
            }
            PlaceRoot::Field(field) => match self.monitor_field(*field) {
                Some(local) => self.set(span, local, Rvalue::Use(value)),
                None => self.emit(span, core::StmtKind::Node(NodeAction::StoreField(*field, value))),
            },
            PlaceRoot::NetVar(name) => match self.lowering.net_var(name) {
                Some(var) => self.emit(span, core::StmtKind::Rule(RuleAction::StoreVar(var, value))),
                None => self.lowering.no_net_var(span, name),
            },
        }
    }
}
