//! The warning about a change of a variable that nothing reads afterwards. Mostly, the variable is a copy of
//! what the user meant to change.
//!
//! A read is later than a write if it follows in the text, or if a loop can lead back to it. A read that only
//! decides what is written to the same variable does not count.

use super::BodyChecker;
use super::bindings::Origin;
use crate::hir::{
    Condition, Expr, ExprKind, FieldId, LocalId, Pattern, PatternKind, Place, PlaceRoot, Stmt, StmtKind, Ty,
};
use crate::visit::{TreeNode, preorder};
use std::collections::BTreeMap;
use verdi_core::{Op, Surface};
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

            // The last change of a counter or a flag often has no effect, and does no harm.
            let is_copy = !matches!(self.locals[local].ty, Ty::Int | Ty::Bool)
                && matches!(info.origin, Origin::Declared { original: Some(_), .. });
            let dead = Vec::from_iter(changes.writes.iter().filter(|write| !is_read_after(**write)));
            let name = &self.locals[local].name;
            let (write, message) = match dead.first() {
                Some(write) if is_copy || dead.len() == changes.writes.len() => {
                    (**write, format!("nothing reads `{name}` after this change"))
                }
                _ if self.is_never_stored(body, local) => {
                    (changes.writes[0], format!("this changes only the copy `{name}`, which is never stored"))
                }
                _ => continue,
            };
            self.report(Diagnostic::warning(codes::V0614, write, message).note(match is_copy {
                true => COPY_NOTE,
                false => {
                    "remove the change, or use the variable. What outlasts a handler is declared with `state`"
                }
            }));
            self.info[local].exempt = true;
        }
    }

    /// Whether a variable is a copy from a field that the body does not change, and only its parts are used.
    fn is_never_stored(&self, body: &Expr, local: LocalId) -> bool {
        let is_it = |expr: &Expr| matches!(expr.kind, ExprKind::Local(it) if it == local);
        let mut original = None;
        let mut changed = Vec::new();
        let mut whole_uses = 0;
        preorder(body, |node| match node {
            TreeNode::Stmt(Stmt {
                kind: StmtKind::Let(Pattern { kind: PatternKind::Bind(it), .. }, value),
                ..
            }) if *it == local => {
                // A changed copy of a whole record is a usual way to compute with it.
                let is_record = matches!((&value.kind, &value.ty), (ExprKind::Field(_), Ty::Data(..)));
                original = field_of(value).filter(|_| !is_record);
            }
            TreeNode::Stmt(Stmt { kind: StmtKind::Assign(place, _), .. })
                if place.root == PlaceRoot::Local(local) && place.path.is_empty() =>
            {
                whole_uses += 1;
            }
            TreeNode::Place(Place { root: PlaceRoot::Field(field), .. }) => changed.push(*field),
            TreeNode::Expr(expr) => match &expr.kind {
                ExprKind::Get(record, ..) if is_it(record) => whole_uses -= 1,
                ExprKind::Op(op, operands) if is_test(*op) && is_it(&operands[0]) => whole_uses -= 1,
                _ => whole_uses += i32::from(is_it(expr)),
            },
            _ => {}
        });
        whole_uses == 0 && self.is_at_node() && original.is_some_and(|field| !changed.contains(&field))
    }
}

const COPY_NOTE: &str = "a variable holds a copy. Change the original, as in `jobs[i].attempts += 1`, or store the variable afterwards";

/// The field that an expression is, or is a part of.
fn field_of(expr: &Expr) -> Option<FieldId> {
    match &expr.kind {
        ExprKind::Field(field) => Some(*field),
        ExprKind::Get(record, ..) => field_of(record),
        ExprKind::Op(Op::ListIndex | Op::MapIndex | Op::MapGetOr, operands) => field_of(&operands[0]),
        _ => None,
    }
}

fn is_test(op: Op) -> bool {
    matches!(op.info().surface, Surface::Method("len" | "is_empty" | "contains"))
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
