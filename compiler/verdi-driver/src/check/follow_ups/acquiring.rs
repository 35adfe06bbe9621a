//! Tells a call that takes a lock or a connection from one that waits for work.

use verdi_core::Span;
use verdi_hir::hir::{self, Expr, ExprKind, PlaceRoot, Ty, WaitFor};
use verdi_hir::visit::{TreeNode, preorder};

/// The calls in some code that wait for a resource and not for work. Such a call is followed by another to
/// the same kind of node. Both write what the first waits for, or the second takes its result as a handle of
/// the library.
pub(super) fn acquiring_calls(program: &hir::Program, members: &hir::Members, body: &Expr) -> Vec<Span> {
    let mut calls: Vec<(Span, &hir::Call)> = Vec::new();
    preorder(body, |node| {
        if let TreeNode::Expr(Expr { span, kind: ExprKind::Wait(wait, _), .. }) = node
            && let WaitFor::Answer(call) = wait.until
        {
            calls.extend(members.calls.get(call as usize).map(|call| (*span, call)));
        }
    });

    let is_handle = |ty: &Ty| matches!(ty, Ty::Data(id, _) if program.library_files.contains(&program.types[*id].span.file));
    let mut found = Vec::new();
    for (position, (span, call)) in calls.iter().enumerate() {
        let gives_back = |later: &hir::Call| match &call.result {
            None => {
                later.request.name != call.request.name
                    && writes_awaited(call, call)
                    && writes_awaited(later, call)
            }
            Some(ty) => is_handle(ty) && later.request.fields.iter().any(|(_, taken)| taken == ty),
        };
        if calls[position + 1..].iter().any(|(_, later)| later.kind == call.kind && gives_back(later)) {
            found.push(*span);
        }
    }
    found
}

/// Whether a call writes a field for which another call waits.
fn writes_awaited(writer: &hir::Call, waiter: &hir::Call) -> bool {
    let mut conditions = Vec::from_iter(waiter.guard.clone());
    preorder(&waiter.code.body, |node| {
        if let TreeNode::Expr(Expr { kind: ExprKind::Wait(_, operands), .. }) = node {
            conditions.extend_from_slice(operands);
        }
    });

    let mut awaited = Vec::new();
    for condition in &conditions {
        preorder(condition, |node| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Field(field), .. }) = node {
                awaited.push(PlaceRoot::Field(*field));
            }
        });
    }

    let mut found = false;
    preorder(&writer.code.body, |node| {
        found |= matches!(node, TreeNode::Place(place) if awaited.contains(&place.root))
    });
    found
}
