//! A transformer without what its machine does not need. `S.defers` and `S.timed` decide branches of handlers and procs. The procs
//! and fields that only the other branches mention are left out, so they are in no world and in no data format.

use super::Elaboration;
use crate::build::block;
use crate::hir::{
    Condition, Event, Expr, ExprKind, FieldId, Handler, Kind, KindId, MachineOp, Place, PlaceRoot, ProcId,
    PropertyKind, Stmt, StmtKind, TransformerId,
};
use crate::visit::{TreeNode, VisitorMut, preorder};
use cranelift_entity::{EntityRef, PrimaryMap};
use rustc_hash::{FxHashMap, FxHashSet};
use std::hash::Hash;
use verdi_core::{Op, Span};

impl Elaboration<'_> {
    /// Prunes the copy of the transformer, whose id is given.
    pub(super) fn prune(&mut self, transformer: TransformerId) {
        let observed = self.observed_fields(transformer);
        let for_time = self.time.is_none().then(|| self.declarations_for_time());
        let mut fold = Fold::new(self.defers, self.time.is_some());
        for (id, kind) in &mut self.transformer.members.kinds {
            let before = Mentions::of(kind, []);
            fold.kind(kind);
            // What was unused in the first place stays.
            let after = Mentions::of(kind, kind.procs.keys().filter(|proc| !before.procs.contains(proc)));
            let mut renumber = Renumber {
                procs: retain(&mut kind.procs, |proc| after.procs.contains(&proc)),
                fields: retain(&mut kind.fields, |field| {
                    after.fields.contains(&field)
                        || observed.contains(&(id, field))
                        || !before.fields.contains(&field)
                }),
            };
            visit_bodies(kind, &mut renumber);
            self.fields.extend(renumber.fields.into_iter().map(|(old, new)| ((id, old), new)));
        }
        if let Some(unused) = for_time {
            self.program.left_out.insert(self.system, fold.left_out);
            self.remove_declarations(transformer, &unused);
        }
    }

    /// The code of the transformer's properties, monitors, functions and lifting.
    pub(super) fn observers(&self, transformer: TransformerId) -> Vec<&Expr> {
        let members = &self.transformer.members;
        let fns = self.program.fns.values().filter(|def| def.transformer == Some(transformer));
        let mut codes: Vec<_> = fns.map(|def| &def.code).collect();
        if let Some((state, packets)) = &self.transformer.lift {
            codes.extend([state].into_iter().chain(packets));
        }
        for property in &members.properties {
            match &property.kind {
                PropertyKind::Invariant { code, .. } | PropertyKind::Settled { code, .. } => codes.push(code),
                PropertyKind::Eventually(_, binders, code) => codes.extend(binders.codes().chain([code])),
                PropertyKind::LeadsTo(binders, from, to) => {
                    codes.extend(binders.codes().chain([from, to]));
                }
            }
        }
        let mut guards = Vec::new();
        for monitor in &members.monitors {
            codes.extend(monitor.fields.values().map(|field| &field.init));
            codes.extend(monitor.handlers.iter().map(|handler| &handler.code));
            guards.extend(monitor.handlers.iter().flat_map(|handler| &handler.guard));
        }
        codes.into_iter().map(|code| &code.body).chain(guards).collect()
    }

    /// The fields that this code reads.
    fn observed_fields(&self, transformer: TransformerId) -> FxHashSet<(KindId, FieldId)> {
        let mut found = FxHashSet::default();
        for body in self.observers(transformer) {
            preorder(body, |node| {
                if let TreeNode::Expr(Expr { kind: ExprKind::NodeField(_, kind, field), .. }) = node {
                    found.insert((*kind, *field));
                }
            });
        }
        found
    }
}

/// The procs and fields of a kind that its code mentions.
struct Mentions {
    procs: FxHashSet<ProcId>,
    fields: FxHashSet<FieldId>,
}

impl Mentions {
    /// Those of the handlers, of some procs, and of all procs that these call.
    fn of(kind: &Kind, procs: impl IntoIterator<Item = ProcId>) -> Self {
        let mut found = Self { procs: procs.into_iter().collect(), fields: FxHashSet::default() };
        let mut next: Vec<&Expr> = outside_procs(kind).collect();
        next.extend(found.procs.iter().map(|proc| &kind.procs[*proc].code.body));
        while let Some(body) = next.pop() {
            preorder(body, |node| match node {
                TreeNode::Expr(Expr { kind: ExprKind::Field(field), .. })
                | TreeNode::Place(Place { root: PlaceRoot::Field(field), .. }) => {
                    found.fields.insert(*field);
                }
                TreeNode::Expr(Expr { kind: ExprKind::CallProc(proc, _), .. }) => {
                    next.extend(found.procs.insert(*proc).then(|| &kind.procs[*proc].code.body));
                }
                TreeNode::Expr(_) | TreeNode::Stmt(_) | TreeNode::Place(_) | TreeNode::Pattern(_) => {}
            });
        }
        found
    }
}

/// The code of the handlers and fields of a kind, and of the procs that it calls.
pub(super) fn reachable(kind: &Kind) -> impl Iterator<Item = &Expr> {
    let procs = Mentions::of(kind, []).procs.into_iter().map(|proc| &kind.procs[proc].code.body);
    outside_procs(kind).chain(procs)
}

fn outside_procs(kind: &Kind) -> impl Iterator<Item = &Expr> {
    let handlers = kind.handlers.iter().flat_map(|handler| handler.guard.iter().chain([&handler.code.body]));
    handlers.chain(kind.fields.values().map(|field| &field.init.body))
}

/// Keeps some entries of a table. Returns their new ids.
fn retain<K: EntityRef + Hash, V>(table: &mut PrimaryMap<K, V>, keep: impl Fn(K) -> bool) -> FxHashMap<K, K> {
    let all = std::mem::take(table).into_iter();
    all.filter(|(id, _)| keep(*id)).map(|(id, value)| (id, table.push(value))).collect()
}

/// Visits all code that runs in the nodes of a kind.
pub(super) fn visit_bodies(kind: &mut Kind, visitor: &mut impl VisitorMut) {
    for handler in &mut kind.handlers {
        handler.guard.iter_mut().for_each(|guard| visitor.visit_expr(guard));
        visitor.visit_expr(&mut handler.code.body);
    }
    kind.procs.values_mut().for_each(|proc| visitor.visit_expr(&mut proc.code.body));
    kind.fields.values_mut().for_each(|field| visitor.visit_expr(&mut field.init.body));
}

/// Replaces each `if` that `S.defers` or `S.timed` decides by the branch that runs.
pub(super) struct Fold {
    defers: bool,
    timed: bool,
    /// The statements that were removed because the machine is not timed.
    left_out: Vec<Span>,
}

impl Fold {
    pub(super) fn new(defers: bool, timed: bool) -> Self {
        Self { defers, timed, left_out: Vec::new() }
    }

    /// Folds the code of a kind. Handlers that are only for timed machines are removed if this one is not.
    pub(super) fn kind(&mut self, kind: &mut Kind) {
        kind.handlers.retain(|handler| self.timed || !is_only_for_time(handler));
        for handler in &mut kind.handlers {
            handler.guard.take_if(|guard| matches!(guard.kind, ExprKind::Machine(MachineOp::Timed, _)));
        }
        visit_bodies(kind, self);
    }

    /// The value of a condition, if the machine decides it before anything else is evaluated.
    fn value(&self, test: &Expr) -> Option<bool> {
        match &test.kind {
            ExprKind::Machine(MachineOp::Defers, _) => Some(self.defers),
            ExprKind::Machine(MachineOp::Timed, _) => Some(self.timed),
            ExprKind::Op(Op::Not, args) => self.value(args.first()?).map(|value| !value),
            ExprKind::And(first, _) => self.value(first).filter(|value| !value),
            _ => None,
        }
    }

    /// Whether a statement is an `if` of which no branch runs.
    fn skips(&mut self, stmt: &Stmt) -> bool {
        let StmtKind::Expr(Expr { kind: ExprKind::If(Condition::Expr(test), _, None), .. }) = &stmt.kind
        else {
            return false;
        };
        self.left_out.extend((!self.timed && needs_time(test)).then_some(stmt.span));
        self.value(test) == Some(false)
    }
}

/// Whether a handler has such a condition as its guard. `on start` has no guard, and no other handler can run in its place: it may
/// consist of an `if`.
fn is_only_for_time(handler: &Handler) -> bool {
    let is_if =
        |it: &Expr| matches!(&it.kind, ExprKind::If(Condition::Expr(test), _, None) if needs_time(test));
    match (&handler.event, &handler.code.body.kind) {
        (Event::Start, ExprKind::Block(stmts, None)) => {
            matches!(&stmts[..], [Stmt { kind: StmtKind::Expr(only), .. }] if is_if(only))
        }
        _ => handler.guard.as_ref().is_some_and(needs_time),
    }
}

/// Whether a condition is `S.timed`, or begins with `S.timed &&`.
fn needs_time(test: &Expr) -> bool {
    match &test.kind {
        ExprKind::And(first, _) => needs_time(first),
        kind => matches!(kind, ExprKind::Machine(MachineOp::Timed, _)),
    }
}

impl VisitorMut for Fold {
    fn visit_expr(&mut self, expr: &mut Expr) {
        if let ExprKind::Block(stmts, _) = &mut expr.kind {
            stmts.retain(|stmt| !self.skips(stmt));
        }
        self.walk_expr(expr);
        if let ExprKind::If(Condition::Expr(test), then, otherwise) = &expr.kind
            && let Some(value) = self.value(test)
        {
            let branch = if value { Some(then) } else { otherwise.as_ref() };
            expr.kind = branch.map_or(block(expr.span, Vec::new()), |branch| Expr::clone(branch)).kind;
        }
    }
}

/// Gives the fields and procs of a kind their new ids.
struct Renumber {
    procs: FxHashMap<ProcId, ProcId>,
    fields: FxHashMap<FieldId, FieldId>,
}

impl VisitorMut for Renumber {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        match &mut expr.kind {
            ExprKind::Field(field) => *field = self.fields[field],
            ExprKind::CallProc(proc, _) => *proc = self.procs[proc],
            _ => {}
        }
    }

    fn visit_place(&mut self, place: &mut Place) {
        self.walk_place(place);
        if let PlaceRoot::Field(field) = &mut place.root {
            *field = self.fields[field];
        }
    }
}
