//! What the source of a model says, beyond its steps.

use smol_str::SmolStr;
use verdi_driver::session::Session;
use verdi_hir::hir::{
    CtorRef, Event, Expr, ExprKind, KindId, LogRole, Members, PatternKind, PropertyKind, SystemId, Ty,
};
use verdi_hir::visit::{TreeNode, preorder_with_calls};

#[derive(Clone, Copy)]
pub(super) struct Source<'s> {
    session: &'s Session,
    /// As they are written, before waits are rewritten.
    members: &'s Members,
}

impl<'s> Source<'s> {
    pub(super) fn of(session: &'s Session, system: SystemId) -> Self {
        let system = &session.program.systems[system];
        Self { session, members: system.written.as_ref().map_or(&system.members, |it| &it.members) }
    }

    /// The kinds that read `now`. The library's services do not count: their timers stand in for the time.
    pub(super) fn kinds_with_clocks(self) -> Vec<KindId> {
        let is_read = |expr: &Expr| {
            matches!(expr.kind, ExprKind::Now(_))
                && !self.session.program.library_files.contains(&expr.span.file)
        };
        self.members.kinds.keys().filter(|kind| self.has(self.code_of(*kind), is_read)).collect()
    }

    /// Whether it matters to the nodes or to the invariants who has given an input.
    pub(super) fn reads_callers(self) -> bool {
        let mut code = Vec::from_iter(self.members.kinds.keys().flat_map(|kind| self.code_of(kind)));
        for property in &self.members.properties {
            if let PropertyKind::Invariant { code: invariant, .. } = &property.kind {
                code.push(&invariant.body);
            }
        }
        for handler in self.members.monitors.iter().flat_map(|monitor| &monitor.handlers) {
            code.extend(handler.guard.iter().chain([&handler.code.body]));
        }
        self.has(code, |expr| expr.ty == Ty::Caller)
    }

    /// The guards of a kind's handlers for an input, a timer or a call, as they are written.
    pub(super) fn guards(self, kind: KindId, role: LogRole, name: &str) -> Vec<String> {
        let members = self.members;
        let is_named = |own: &SmolStr| own == name;
        let handles = |event: &Event| match (role, event) {
            (LogRole::Input, Event::Input(pattern)) => match pattern.kind {
                PatternKind::Ctor(CtorRef::Input(at), _) => is_named(&members.inputs[at as usize].name),
                _ => true,
            },
            (LogRole::Timeout, Event::Timeout(Some(at))) => is_named(&members.timers[*at as usize].name),
            _ => false,
        };

        let handlers = members.kinds[kind].handlers.iter().filter(|it| handles(&it.event));
        let calls = members.calls.iter().filter(|it| it.kind == kind && is_named(&it.request.name));
        let guards =
            handlers.map(|it| &it.guard).chain(calls.filter(|_| role == LogRole::Call).map(|it| &it.guard));
        guards
            .flatten()
            .map(|guard| verdi_syntax::one_line(self.session.files.slice(guard.span)).to_string())
            .collect()
    }

    fn code_of(self, id: KindId) -> Vec<&'s Expr> {
        let kind = &self.members.kinds[id];
        let calls = self.members.calls.iter().filter(|call| call.kind == id);
        let guards = kind.handlers.iter().map(|it| &it.guard).chain(calls.map(|it| &it.guard));
        let bodies = self.members.code_of(id).chain(kind.fields.values().map(|field| &field.init));
        bodies.map(|code| &code.body).chain(guards.flatten()).collect()
    }

    fn has(self, code: Vec<&'s Expr>, is_wanted: impl Fn(&Expr) -> bool) -> bool {
        let mut is_found = false;
        preorder_with_calls(&self.session.program, code, |node| {
            is_found |= matches!(node, TreeNode::Expr(expr) if is_wanted(expr));
        });
        is_found
    }
}
