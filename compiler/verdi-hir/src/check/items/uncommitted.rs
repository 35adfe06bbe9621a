//! The warning about a transaction that writes, and is never committed.

use super::row_order::Client;
use crate::hir::{Code, Expr, ExprKind, LocalId, Pattern, PatternKind, Stmt, StmtKind, WaitFor};
use crate::known::services::{BEGIN, COMMITS, ROLLBACK, WRITES};
use crate::visit::{TreeNode, preorder};
use verdi_diagnostics::{Diagnostic, Span, codes};

/// Where some code uses the handle of a transaction.
#[derive(Default)]
struct Uses {
    writes: Vec<Span>,
    /// Where it commits, or stores the handle. The transaction may be committed from there on.
    commits: Vec<Span>,
    /// Each `Rollback` and `return` that is a statement of a block, with that block. A rollback is marked.
    exits: Vec<(Span, Span, bool)>,
    loops: Vec<Span>,
}

impl Client<'_> {
    /// One warning for each such transaction that some code begins.
    pub(super) fn uncommitted(&self, code: &Code) -> Vec<Diagnostic> {
        let mut found = Vec::new();
        preorder(&code.body, |node| {
            if let TreeNode::Stmt(Stmt { kind: StmtKind::Let(pattern, begin), .. }) = node
                && let Pattern { kind: PatternKind::Bind(handle), .. } = pattern
                && self.is_call(begin, &[BEGIN])
                && let Some(write) = self.uses(code, *handle).lost_write()
            {
                let name = &code.locals[*handle].name;
                let database = &self.members.kinds[self.database].name;
                let warning = Diagnostic::warning(
                    codes::V0756,
                    write,
                    "this write is never committed, so no row changes",
                );
                let note = format!(
                    "nothing commits by itself: end the transaction with `await {database}.Commit({name})`"
                );
                found.push(warning.also(begin.span, "its transaction begins here").note(note));
            }
        });
        found
    }

    fn uses(&self, code: &Code, handle: LocalId) -> Uses {
        let is_handle = |expr: &Expr| matches!(expr.kind, ExprKind::Local(local) if local == handle);
        let mut uses = Uses::default();
        let mut passed = Vec::new();
        preorder(&code.body, |node| match node {
            TreeNode::Stmt(Stmt { kind: StmtKind::For(.., round) | StmtKind::Loop(round), .. }) => {
                uses.loops.push(round.span);
            }
            TreeNode::Expr(expr) => match &expr.kind {
                ExprKind::Wait(wait, operands)
                    if self.is_own(wait.until) && operands.iter().any(is_handle) =>
                {
                    passed.extend(operands.iter().map(|it| it.span));
                    let may_end = self.makes(expr, &COMMITS)
                        || matches!(wait.until, WaitFor::Proc(_)) && !self.has_no_commit();
                    if may_end {
                        uses.commits.push(expr.span);
                    } else if self.makes(expr, &WRITES) {
                        uses.writes.push(expr.span);
                    }
                }
                ExprKind::Block(stmts, last) => {
                    let statements = stmts.iter().filter_map(|stmt| match &stmt.kind {
                        StmtKind::Expr(call) if self.is_call(call, &[ROLLBACK]) => Some((stmt.span, true)),
                        StmtKind::Return(_) => Some((stmt.span, false)),
                        _ => None,
                    });
                    let last =
                        last.iter().filter(|it| self.is_call(it, &[ROLLBACK])).map(|it| (it.span, true));
                    uses.exits
                        .extend(statements.chain(last).map(|(at, is_undone)| (at, expr.span, is_undone)));
                }
                // A call's operands follow it, so this handle is stored or given away.
                _ if is_handle(expr) && !passed.contains(&expr.span) => uses.commits.push(code.body.span),
                _ => {}
            },
            _ => {}
        });
        uses
    }

    /// Whether a wait is for the database or for a proc.
    fn is_own(&self, until: WaitFor) -> bool {
        match until {
            WaitFor::Answer(call) => self.members.calls[call as usize].kind == self.database,
            WaitFor::Proc(_) => true,
            WaitFor::Answers(..) | WaitFor::Condition | WaitFor::Step => false,
        }
    }

    /// Whether no proc of the node commits. One that gets a handle may store it, or pass it on.
    fn has_no_commit(&self) -> bool {
        let handlers = self.kind.handlers.iter().map(|it| &it.code);
        !handlers
            .chain(self.kind.procs.values().map(|it| &it.code))
            .any(|code| self.makes(&code.body, &COMMITS))
    }
}

impl Uses {
    /// A write after which the code ends without a commit or a rollback, if no further condition is true.
    fn lost_write(&self) -> Option<Span> {
        let contains = |outer: Span, inner: Span| outer.start <= inner.start && inner.end <= outer.end;
        self.writes.iter().copied().find(|write| {
            let later =
                self.exits.iter().filter(|(at, block, _)| at.end >= write.end && contains(*block, *write));
            let exit = later.min_by_key(|(at, ..)| at.start);
            let loops = self.loops.iter().filter(|it| contains(**it, *write));
            let from = loops.map(|it| it.start).min().unwrap_or(write.start);
            let to = exit.map_or(u32::MAX, |(at, ..)| at.end);
            let is_committed = self.commits.iter().any(|it| it.end > from && it.start < to);
            !is_committed && !exit.is_some_and(|(.., is_undone)| *is_undone)
        })
    }
}
