//! The warning about a transaction that writes, and is never committed.

use super::row_order::Client;
use crate::hir::{Code, Expr, ExprKind, LocalId, Pattern, PatternKind, Stmt, StmtKind, WaitFor};
use crate::known::services::{BEGIN, COMMITS, ROLLBACK, WRITES};
use crate::visit::{TreeNode, preorder};
use verdi_diagnostics::{Diagnostic, codes};

impl Client<'_> {
    /// One warning for each such transaction that some code begins.
    pub(super) fn uncommitted(&self, code: &Code) -> Vec<Diagnostic> {
        let mut found = Vec::new();
        preorder(&code.body, |node| {
            if let TreeNode::Stmt(Stmt { kind: StmtKind::Let(pattern, begin), .. }) = node
                && let Pattern { kind: PatternKind::Bind(handle), .. } = pattern
                && self.is_call(begin, &[BEGIN])
                && self.loses_writes(code, *handle)
            {
                let (name, database) = (&code.locals[*handle].name, &self.members.kinds[self.database].name);
                let message = "this transaction is never committed, so its writes change no row";
                let note =
                    format!("nothing commits by itself: end it with `await {database}.Commit({name})`");
                found.push(Diagnostic::warning(codes::V0756, begin.span, message).note(note));
            }
        });
        found
    }

    /// A handle that is also stored or passed on may be committed elsewhere. A last `Rollback` is deliberate.
    fn loses_writes(&self, code: &Code, handle: LocalId) -> bool {
        let is_handle = |expr: &Expr| matches!(expr.kind, ExprKind::Local(local) if local == handle);
        let mut uses = 0;
        let mut calls = Vec::new();
        preorder(&code.body, |node| {
            let TreeNode::Expr(expr) = node else { return };
            uses += usize::from(is_handle(expr));
            if let ExprKind::Wait(wait, operands) = &expr.kind
                && let WaitFor::Answer(call) = wait.until
                && self.members.calls[call as usize].kind == self.database
                && operands.iter().any(is_handle)
            {
                calls.push(self.members.calls[call as usize].request.name.as_str());
            }
        });

        let mut after_rollback = calls.iter().rev().take_while(|call| **call != ROLLBACK);
        uses == calls.len()
            && !calls.iter().any(|call| COMMITS.contains(call))
            && after_rollback.any(|call| WRITES.contains(call))
    }
}
