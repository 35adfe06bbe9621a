//! Keeps a node that is down from running the threads that `durable inner` has stored.
//!
//! A crash ends other threads, so networks need not restrict `resume` and `down`. Here these rules test a
//! volatile field instead. A crash clears it, and any other event at the node sets it: only the network knows
//! when a node is up again, and some networks deliver to a node without rebooting it.
//!
//! Only Core has the field. An emitted node runs nothing while it is down, and a proof covers more runs
//! without it.

use super::Lowering;
use super::function::FunctionBuilder;
use crate::hir::{self, Event};
use verdi_core::{
    Ambient, Context, Durability, FieldId, FieldRole, Fire, KindId, NodeAction, Rvalue, Span, StmtKind, Value,
};

impl Lowering<'_> {
    /// Adds the field to a kind whose threads survive a crash, if the network has crashes.
    pub(super) fn add_up_field(&mut self, id: KindId, kind: &hir::Kind) {
        let is_stored = |field: &hir::Field| field.depth > 0 && field.durability == Durability::Durable;
        let has_stored_threads = kind
            .fields
            .values()
            .any(|it| matches!(it.role, FieldRole::Waits | FieldRole::Running) && is_stored(it));
        let resumes = kind.timers.iter().any(|timer| self.core.timers[*timer as usize].role.has_own_rule());
        let mut rules = self.core.network.rules.keys();
        let crashes = rules.any(|rule| self.core.fires(rule, |fire| matches!(fire, Fire::Crash(_))));

        if has_stored_threads && resumes && crashes && !self.ignores_downtime {
            let bool = self.core.special.bool;
            self.hidden_field(id, ("#is_up", FieldRole::Up, Durability::Volatile), bool, Value::Bool(false));
        }
    }
}

impl FunctionBuilder<'_, '_> {
    /// Begins a handler: disables `resume` and `down` while the node is down, and notes that it is up
    /// otherwise.
    pub(super) fn follow_crashes(&mut self, handler: &hir::Handler) {
        let Some(field) = self.up_field() else { return };
        let span = handler.span;
        match handler.event {
            Event::Start | Event::Reboot => {}
            Event::Timeout(Some(timer)) if self.lowering.core.timers[timer as usize].role.has_own_rule() => {
                let bool = self.lowering.core.special.bool;
                let is_up = self.assign(span, bool, Rvalue::Read(Ambient::Field(field)));
                self.unless(span, is_up, |builder| builder.disable_step(span));
            }
            Event::Input(_) | Event::Message(..) | Event::Timeout(_) | Event::Down(_) => self.note_up(span),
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
