//! Keeps a node that is down from running the threads that have survived its crash.
//!
//! A crash ends other threads, so networks need not restrict `resume` and `down`. If a node is
//! [down until its reboot](Downtime), these rules test a volatile field instead, which the start and each
//! reboot set.
//!
//! Only Core has the field. An emitted node runs nothing while it is down, and a proof covers more runs
//! without it.

use super::Lowering;
use super::function::FunctionBuilder;
use crate::hir::{self, Event};
use crate::networks::Downtime;
use verdi_core::{
    Ambient, Context, Durability, FieldId, FieldRole, KindId, NodeAction, Rvalue, Span, StmtKind, Value,
};
use verdi_diagnostics::{Diagnostic, codes};

impl Lowering<'_> {
    /// Adds the field to a kind whose threads survive a crash, if they have to wait for a reboot.
    pub(super) fn add_up_field(&mut self, id: KindId, kind: &hir::Kind) {
        let is_stored = |field: &hir::Field| field.depth > 0 && field.durability == Durability::Durable;
        let has_stored_threads = kind
            .fields
            .values()
            .any(|it| matches!(it.role, FieldRole::Waits | FieldRole::Running) && is_stored(it));
        let keeps_waits = kind.waits().is_some_and(|it| {
            kind.keeps_waits && self.durability(kind, &kind.fields[it]) == Durability::Durable
        });
        let resumes = kind.timers.iter().any(|timer| self.core.timers[*timer as usize].role.has_own_rule());
        if !(has_stored_threads || keeps_waits) || !resumes || self.ignores_downtime {
            return;
        }

        let network = &self.hir.networks[self.network];
        match Downtime::of(network) {
            Downtime::UntilReboot => {
                let field = ("#is_up", FieldRole::Up, Durability::Volatile);
                self.hidden_field(id, field, self.core.special.bool, Value::Bool(false));
            }
            Downtime::AsRestricted => {}
            Downtime::Unclear(_) if !has_stored_threads => {}
            Downtime::Unclear(var) => {
                let error = unclear_downtime(network, var);
                if !self.diagnostics.contains(&error) {
                    self.diagnostics.push(error);
                }
            }
        }
    }
}

fn unclear_downtime(network: &hir::Network, var: &hir::NetVar) -> Diagnostic {
    let message = format!("`{}` does not say when the threads of a crashed node run again", network.name);
    Diagnostic::error(codes::V0532, network.span, message)
        .also(var.span, "a crash changes this variable")
        .note("`logged` and `durable inner` keep threads through a crash")
        .note("add `restrict resume(n) when …`; if the node is up again at once, write `when true`")
}

impl FunctionBuilder<'_, '_> {
    /// Begins a handler: disables `resume` and `down` while the node is down.
    pub(super) fn wait_for_reboot(&mut self, handler: &hir::Handler) {
        if let Some(field) = self.up_field()
            && let Event::Timeout(Some(timer)) = handler.event
            && self.lowering.core.timers[timer as usize].role.has_own_rule()
        {
            let bool = self.lowering.core.special.bool;
            let is_up = self.assign(handler.span, bool, Rvalue::Read(Ambient::Field(field)));
            self.unless(handler.span, is_up, |builder| builder.disable_step(handler.span));
        }
    }

    /// Sets the field, if the running node has one.
    pub(super) fn note_up(&mut self, span: Span) {
        if let Some(field) = self.up_field() {
            let is_up = self.bool(true);
            self.emit(span, StmtKind::Node(NodeAction::StoreField(field, is_up)));
        }
    }

    fn up_field(&self) -> Option<FieldId> {
        let Context::Node(kind) = self.context else { return None };
        self.lowering.core.kinds[kind].own_field(FieldRole::Up)
    }
}
