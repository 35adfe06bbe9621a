//! What code does that must happen neither twice nor never. See
//! [`Step::effect`](crate::outline::Step::effect).

use super::as_written;
use crate::Emitter;
use crate::outline::call_effect;
use std::collections::BTreeSet;
use verdi_core::Durability;
use verdi_hir::hir::{
    CtorRef, Expr, ExprKind, Kind, PlaceRoot, ProcId, Stmt, StmtKind, System, Wait, WaitFor,
};
use verdi_hir::visit::Visitor;

/// The effects of some code and of the procs that it runs, in no order.
#[derive(Clone)]
pub(super) struct Effects<'e, 'a> {
    emitter: &'e Emitter<'a>,
    kind: &'a Kind,
    /// Each with the hash of its source.
    all: BTreeSet<(String, u64)>,
    /// The procs whose threads it starts. Their effects are not among the others.
    pub(super) spawned: BTreeSet<ProcId>,
    seen: BTreeSet<ProcId>,
}

impl<'e, 'a> Effects<'e, 'a> {
    pub(super) fn of(emitter: &'e Emitter<'a>, kind: &'a Kind, code: &Expr) -> Self {
        let mut effects =
            Self { emitter, kind, all: BTreeSet::new(), spawned: BTreeSet::new(), seen: BTreeSet::new() };
        effects.visit_expr(code);
        effects
    }

    /// Its effects, with those of all threads that it leads to, `except` that of one proc.
    pub(super) fn with_threads(mut self, except: Option<ProcId>) -> BTreeSet<(String, u64)> {
        self.seen.extend(except);
        while let Some(proc) = self.spawned.pop_first() {
            self.enter(proc);
        }
        self.all
    }

    fn enter(&mut self, proc: ProcId) {
        if self.seen.insert(proc) {
            self.visit_expr(&self.kind.procs[proc].code.body);
        }
    }
}

impl Visitor for Effects<'_, '_> {
    fn visit_expr(&mut self, e: &Expr) {
        match e.kind {
            ExprKind::CallProc(proc, _) | ExprKind::Wait(Wait { until: WaitFor::Proc(proc), .. }, _) => {
                self.enter(proc);
            }
            ExprKind::Wait(Wait { until: WaitFor::Answer(call) | WaitFor::Answers(call, _), .. }, _) => {
                let call = &as_written(self.emitter.innermost()).calls[call as usize];
                self.all.insert((call_effect(&call.request.name), self.emitter.hash_of(e.span)));
            }
            _ => {}
        }
        self.walk_expr(e);
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        let own = effect(self.emitter.innermost(), self.kind, stmt);
        self.all.extend(own.map(|it| (it, self.emitter.hash_of(stmt.span))));
        match &stmt.kind {
            StmtKind::Spawn { proc, call, .. } => {
                self.spawned.insert(*proc);
                self.walk_expr(call);
            }
            _ => self.walk_stmt(stmt),
        }
    }
}

/// What a statement does outside its thread. An output that comes twice or never loses no work.
pub(super) fn effect(system: &System, kind: &Kind, stmt: &Stmt) -> Option<String> {
    let timer = |timer: &u32| &as_written(system).timers[*timer as usize].name;
    Some(match &stmt.kind {
        StmtKind::Assign(place, _) | StmtKind::Update(place, ..) => {
            let PlaceRoot::Field(field) = place.root else { return None };
            let field = Some(&kind.fields[field]).filter(|it| it.durability != Durability::Ghost)?;
            change_effect(field.name.trim_start_matches(verdi_core::HIDDEN))
        }
        StmtKind::Send(message, _) | StmtKind::Broadcast(message, _) => match message.kind {
            ExprKind::Make(CtorRef::Message(at), _) => {
                format!("the message `{}`", system.members.messages.get(at as usize)?.name)
            }
            _ => "a message".to_owned(),
        },
        StmtKind::Spawn { proc, .. } => format!("`spawn {}`", kind.procs[*proc].name),
        StmtKind::Start(at) => format!("`start {}`", timer(at)),
        StmtKind::Stop(at) => format!("`stop {}`", timer(at)),
        _ => return None,
    })
}

pub(super) fn change_effect(name: &str) -> String {
    format!("a change of `{name}`")
}
