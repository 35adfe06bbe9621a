//! Operands that were read before a wait, such as `seen` in `max(seen, await Server.Latest)`.
//!
//! No variable shows such a value, so a reader takes it for the current one.

use super::Case;
use crate::trace::{Reason, ReasonKind};
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::{Span, show};
use verdi_hir::hir::{self, Expr, ExprKind, Stmt, StmtKind};
use verdi_hir::visit::Visitor;

impl Case<'_> {
    /// The fields that a step uses with the value from before its wait, although they have changed since.
    pub(super) fn stale_reads(&self, number: usize) -> Vec<Reason> {
        let step = &self.trace.steps[number];
        let (Some(node), Some(wait), Some(start)) = (step.event.node(), step.span, self.start_of_wait(step))
        else {
            return Vec::new();
        };
        let names = fields_held_over(&self.session.program, wait);
        let value_after = |number: usize, field| self.worlds[number].node(node as u32).field(field);

        let mut reasons = Vec::new();
        for (id, field) in &self.program().kind_of(node as u32).fields {
            let held = value_after(start.number, id);
            if !names.contains(hir::declared_name(&field.name)) || held == value_after(number - 1, id) {
                continue;
            }
            let mut between = (start.number + 1..number).rev();
            let Some(write) = between.find(|&at| value_after(at - 1, id) != value_after(at, id)) else {
                continue;
            };

            // The step that has begun the wait may have written the field before it read it, or after.
            let shown = |value| show(self.program(), field.ty, value);
            let is_written = self.sites[start.number].writes.keys().any(|(_, written)| *written == id);
            let old = if is_written { String::new() } else { format!(", when it was {}", shown(held)) };
            let new = shown(value_after(write, id));
            let text = format!(
                "`{}` was read before the wait{old}; step {write} has changed it to {new}",
                field.name
            );
            let lines = Vec::from_iter(self.user_line(wait));
            reasons.push(Reason::new(ReasonKind::StaleRead, text, vec![write, number], lines));
        }
        reasons
    }
}

/// The names of the fields that the statement of a wait reads before it, apart from the wait's own operands.
fn fields_held_over(program: &hir::Program, wait: Span) -> BTreeSet<SmolStr> {
    let mut names = BTreeSet::new();
    for written in program.systems.values().filter_map(|system| system.written.as_deref()) {
        for (id, kind) in &written.members.kinds {
            let calls = written.members.calls.iter().filter(|call| call.kind == id).map(|call| &call.code);
            let procs = kind.procs.values().map(|proc| &proc.code);

            let mut walk = OperandWalk { wait, read: Vec::new(), held: Vec::new() };
            for code in kind.handlers.iter().map(|handler| &handler.code).chain(procs).chain(calls) {
                walk.visit_expr(&code.body);
            }
            names.extend(walk.held.into_iter().map(|field| kind.fields[field].name.clone()));
        }
    }
    names
}

struct OperandWalk {
    wait: Span,
    /// The fields among the operands that are evaluated, but not yet used.
    read: Vec<hir::FieldId>,
    /// The fields that were such operands at the wait.
    held: Vec<hir::FieldId>,
}

impl Visitor for OperandWalk {
    fn visit_expr(&mut self, expr: &Expr) {
        let outer = self.read.len();
        match &expr.kind {
            ExprKind::Field(field) => self.read.push(*field),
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
