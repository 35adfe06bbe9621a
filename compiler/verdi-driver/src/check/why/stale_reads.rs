//! Operands that were read before a wait, such as `seen` in `max(seen, await Server.Latest)`.
//!
//! No variable shows such a value, so a reader takes it for the current one.

use super::Case;
use crate::trace::{Reason, ReasonKind, Step};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{FieldId, Span, Value, show};
use verdi_hir::hir::{self, Expr, ExprKind, Stmt, StmtKind};
use verdi_hir::visit::Visitor;

impl Case<'_> {
    /// The fields that a step uses with the value from before its wait, although they have changed since.
    pub(super) fn stale_reads(&self, number: usize) -> Vec<Reason> {
        let step = &self.trace.steps[number];
        let (Some(node), Some(wait), Some(_)) = (step.event.node(), step.span, &step.thread) else {
            return Vec::new();
        };
        let node = node as u32;
        let value_after = |number: usize, field| self.worlds[number].node(node).field(field);

        let mut reasons = BTreeMap::new();
        for place in reads_held_over(&self.session.program, wait) {
            let Some((read_in, &(id, ref held))) = self.last_read(step, node, place) else { continue };
            let new = value_after(number - 1, id);
            let changes = |at: &usize| value_after(at - 1, id) != value_after(*at, id);
            let Some(write) = (read_in + 1..number).rfind(changes).filter(|_| held != new) else { continue };

            let field = &self.program().kind_of(node).fields[id];
            let [old, new] = [held, new].map(|value| show(self.program(), field.ty, value));
            let text = format!(
                "`{}` was read before the wait, when it was {old}; step {write} has changed it to {new}",
                field.name
            );
            let lines = Vec::from_iter(self.user_line(wait));
            reasons.entry(id).or_insert(Reason::new(ReasonKind::StaleRead, text, vec![write, number], lines));
        }
        reasons.into_values().collect()
    }

    /// The last earlier step in which the thread of a step has read a field at a place, and what it has read.
    fn last_read(&self, step: &Step, node: u32, place: Span) -> Option<(usize, &(FieldId, Value))> {
        // What a loop has read before its last time at this wait is used up.
        let before = |later: &&Step| self.start_of_wait(later).filter(|_| later.span != step.span);
        let mut earlier = std::iter::successors(self.start_of_wait(step), before);
        earlier.find_map(|step| Some((step.number, self.sites[step.number].reads.get(&(node, place))?)))
    }
}

/// The places at which the statement of a wait reads a field before it, apart from the wait's own operands.
fn reads_held_over(program: &hir::Program, wait: Span) -> BTreeSet<Span> {
    let mut places = BTreeSet::new();
    for written in program.systems.values().filter_map(|system| system.written.as_deref()) {
        for (id, kind) in &written.members.kinds {
            let calls = written.members.calls.iter().filter(|call| call.kind == id).map(|call| &call.code);
            let procs = kind.procs.values().map(|proc| &proc.code);

            let mut walk = OperandWalk { wait, read: Vec::new(), held: Vec::new() };
            for code in kind.handlers.iter().map(|handler| &handler.code).chain(procs).chain(calls) {
                walk.visit_expr(&code.body);
            }
            places.extend(walk.held);
        }
    }
    places
}

struct OperandWalk {
    wait: Span,
    /// The places of the fields among the operands that are evaluated, but not yet used.
    read: Vec<Span>,
    /// Those that were such operands at the wait.
    held: Vec<Span>,
}

impl Visitor for OperandWalk {
    fn visit_expr(&mut self, expr: &Expr) {
        let outer = self.read.len();
        match &expr.kind {
            ExprKind::Field(_) => self.read.push(expr.span),
            ExprKind::Wait(..) | ExprKind::CallProc(..) => {
                if expr.span == self.wait {
                    self.held.clone_from(&self.read);
                }
                self.walk_expr(expr);
                self.read.truncate(outer);
            }
            // A condition is used up before its branches run.
            ExprKind::If(..) | ExprKind::Match(..) | ExprKind::And(..) | ExprKind::Or(..) => {
                let before = self.read.clone();
                let mut parts = Parts(|part: &Expr| {
                    self.read.clone_from(&before);
                    self.visit_expr(part);
                });
                parts.walk_expr(expr);
            }
            _ => self.walk_expr(expr),
        }
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        let outer = self.read.len();
        match &stmt.kind {
            // Everyone expects a loop to keep its collection.
            StmtKind::For(_, source, body) => {
                self.visit_expr(source);
                self.read.truncate(outer);
                self.visit_expr(body);
            }
            _ => self.walk_stmt(stmt),
        }
        self.read.truncate(outer);
    }
}

/// Passes the direct parts of an expression to a function.
struct Parts<F>(F);

impl<F: FnMut(&Expr)> Visitor for Parts<F> {
    fn visit_expr(&mut self, expr: &Expr) {
        (self.0)(expr);
    }
}
