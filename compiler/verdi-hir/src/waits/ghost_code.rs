//! Keeps the ghost code of a proof at its place while the blocks around it are rewritten.
//!
//! Ghost code is found by the span of its block and its position there, and a cut changes both. So each ghost
//! statement first gets an empty block of its own, which moves with the code around it.

use super::rest::change_exprs;
use crate::build::{block, run};
use crate::hir::{ExprKind, Members, Span};

/// Gives each ghost statement in the handlers, procs and calls of a system its own block.
pub(super) fn anchor(members: &mut Members) {
    let Members { proof: Some(proof), kinds, calls, .. } = members else { return };
    let statements = &mut proof.annotations.statements;
    // The instances of a node have the same spans.
    let written = statements.clone();
    let of_kinds = kinds.values_mut().flat_map(|kind| {
        let handlers = kind.handlers.iter_mut().map(|handler| &mut handler.code);
        handlers.chain(kind.procs.values_mut().map(|proc| &mut proc.code))
    });
    for code in of_kinds.chain(calls.iter_mut().map(|call| &mut call.code)) {
        change_exprs(&mut code.body, |expr| {
            let (ExprKind::Block(stmts, _), Some(ghosts)) = (&mut expr.kind, written.get(&expr.span)) else {
                return;
            };
            statements.remove(&expr.span);
            for (position, ghost) in ghosts.iter().rev() {
                // No block of the source has an empty span.
                let span = Span { end: ghost.span.start, ..ghost.span };
                stmts.insert(*position, run(block(span, Vec::new())));
                statements.insert(span, vec![(0, ghost.clone())]);
            }
        });
    }
}
