//! The warning about a change of a variable that nothing reads afterwards. Mostly, the variable is a copy of what
//! the user meant to change.
//!
//! A read is later than a write if it follows in the text, or if a loop can lead back to it. A read that only
//! decides what is written to the same variable does not count.

use super::BodyChecker;
use crate::hir::{Condition, Expr, ExprKind, LocalId, PlaceRoot, Stmt, StmtKind};
use crate::visit::{TreeNode, preorder};
use std::collections::BTreeMap;
use verdi_diagnostics::{Diagnostic, Span, codes};

/// The places of a body that matter for one variable.
#[derive(Default)]
struct Changes {
    writes: Vec<Span>,
    /// The writes and conditions that have no effect but on the variable.
    self_contained: Vec<Span>,
}

impl BodyChecker<'_, '_> {
    /// Warns of the first such change of each variable.
    pub(super) fn report_dead_writes(&mut self, body: &Expr) {
        let mut loops = Vec::new();
        let mut changes: BTreeMap<LocalId, Changes> = BTreeMap::new();
        preorder(body, |node| match node {
            TreeNode::Stmt(Stmt { kind: StmtKind::For(.., round) | StmtKind::Loop(round), span }) => {
                loops.push(span.to(round.span));
            }
            TreeNode::Stmt(stmt) => {
                if let Some(local) = written(stmt) {
                    let own = changes.entry(local).or_default();
                    own.writes.push(stmt.span);
                    own.self_contained.extend(only_change(stmt).map(|_| stmt.span));
                }
            }
            TreeNode::Expr(expr @ Expr { kind: ExprKind::If(Condition::Expr(test), then, _), .. }) => {
                if let Some(local) = only_change(expr).filter(|_| then.ty == super::build::unit()) {
                    changes.entry(local).or_default().self_contained.push(test.span);
                }
            }
            _ => {}
        });

        for (local, changes) in changes {
            let info = &self.info[local];
            if info.exempt || info.of_proof || info.is_read_by_proof {
                continue;
            }
            let declaration = self.locals[local].span;
            let counts = |read: &&Span| !changes.self_contained.iter().any(|it| contains(*it, **read));
            let is_read_after = |write: Span| {
                let around = loops.iter().filter(|it| contains(**it, write) && !contains(**it, declaration));
                let from = around.map(|it| it.start).min().unwrap_or(write.end);
                info.reads.iter().filter(counts).any(|read| read.start >= from)
            };
            if let Some(write) = changes.writes.iter().find(|write| !is_read_after(**write)) {
                self.report(warning(&self.locals[local].name, *write));
                self.info[local].exempt = true;
            }
        }
    }
}

fn warning(name: &str, write: Span) -> Diagnostic {
    Diagnostic::warning(codes::V0614, write, format!("nothing reads `{name}` after this change")).note(
        "a variable holds a copy. Change the original, as in `jobs[i].attempts += 1`, or store the variable afterwards",
    )
}

fn written(stmt: &Stmt) -> Option<LocalId> {
    let (StmtKind::Assign(place, _) | StmtKind::Update(place, ..)) = &stmt.kind else { return None };
    if let PlaceRoot::Local(local) = place.root { Some(local) } else { None }
}

/// The variable that some code changes, if it does nothing else.
fn only_change<'a>(code: impl Into<TreeNode<'a>>) -> Option<LocalId> {
    let mut changed = Vec::new();
    preorder(code, |node| match node {
        TreeNode::Stmt(Stmt { kind: StmtKind::Let(..) | StmtKind::Expr(_), .. }) => {}
        TreeNode::Stmt(stmt) => changed.push(written(stmt)),
        TreeNode::Expr(Expr {
            kind:
                ExprKind::Wait(..) | ExprKind::CallProc(..) | ExprKind::InnerHandler(..) | ExprKind::Choose(_),
            ..
        }) => changed.push(None),
        _ => {}
    });
    changed.dedup();
    if let [only] = changed[..] { only } else { None }
}

fn contains(outer: Span, inner: Span) -> bool {
    outer.start <= inner.start && inner.end <= outer.end
}
