//! Removes the procs of an instance that none of its calls and handlers reach.
//!
//! Such a proc would still add the waits of the threads that it spawns, and a clock if it reads `now`.
//! Functions need no such pass: they are lowered and emitted only where they are called.

use crate::hir::{Expr, ExprKind, KindId, Members, ProcId, Stmt, StmtKind, Wait, WaitFor};
use crate::visit::VisitorMut;
use rustc_hash::{FxHashMap, FxHashSet};

/// Removes the unreachable procs of a kind. The others keep their order.
pub(super) fn remove_unused_procs(members: &mut Members, kind: KindId) {
    let mut procs = std::mem::take(&mut members.kinds[kind].procs);
    let mut open: Vec<ProcId> = Vec::new();
    for_each_body(members, kind, |body| for_each_use(body, |proc| open.push(*proc)));

    let mut reached = FxHashSet::default();
    while let Some(next) = open.pop() {
        if reached.insert(next) {
            for_each_use(&mut procs[next].code.body, |proc| open.push(*proc));
        }
    }

    let mut new_ids: FxHashMap<ProcId, ProcId> = FxHashMap::default();
    for (id, proc) in procs.into_iter().filter(|(id, _)| reached.contains(id)) {
        new_ids.insert(id, members.kinds[kind].procs.push(proc));
    }
    for_each_body(members, kind, |body| for_each_use(body, |proc| *proc = new_ids[&*proc]));
}

/// Calls `f` with the code of the calls, handlers, procs and fields of a kind, guards included.
pub(super) fn for_each_body(members: &mut Members, kind: KindId, f: impl FnMut(&mut Expr)) {
    let calls = members.calls.iter_mut().filter(|call| call.kind == kind);
    let calls = calls.flat_map(|call| call.guard.iter_mut().chain([&mut call.code.body]));

    let own = &mut members.kinds[kind];
    let handlers = own.handlers.iter_mut().flat_map(|it| it.guard.iter_mut().chain([&mut it.code.body]));
    let procs = own.procs.values_mut().map(|proc| &mut proc.code.body);
    let fields = own.fields.values_mut().map(|field| &mut field.init.body);
    calls.chain(handlers).chain(procs).chain(fields).for_each(f);
}

/// Calls `f` with each proc that some code calls, awaits or spawns.
fn for_each_use(body: &mut Expr, f: impl FnMut(&mut ProcId)) {
    ProcUses(f).visit_expr(body);
}

struct ProcUses<F>(F);

impl<F: FnMut(&mut ProcId)> VisitorMut for ProcUses<F> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        if let ExprKind::CallProc(proc, _) | ExprKind::Wait(Wait { until: WaitFor::Proc(proc), .. }, _) =
            &mut expr.kind
        {
            self.0(proc);
        }
    }

    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        self.walk_stmt(stmt);
        if let StmtKind::Spawn { proc, .. } = &mut stmt.kind {
            self.0(proc);
        }
    }
}
