//! Blocks: their value, `return`, and unreachable code.

use super::build::{make, unit};
use super::expr::ValueUse;
use super::{BodyChecker, Context, Scope};
use crate::hir::{Condition, Expr, ExprKind, Stmt, StmtKind, Ty};
use crate::visit::{TreeNode, left_scopes, preorder};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, Position};

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(crate) fn block(&mut self, block: &ast::Block, value_use: ValueUse<'_>) -> Expr {
        self.scopes.push(Scope::default());
        let mut stmts = Vec::new();
        // The position of a statement after which nothing runs.
        let mut ended: Option<usize> = None;
        let mut ghosts = Vec::new();
        let before = self.taint;
        for stmt in &block.stmts {
            if self.takes_for_proof(stmt, stmts.len(), &mut ghosts) {
                continue;
            }
            self.annotate(stmt.span, Position::Before, stmts.len(), &mut ghosts);
            if let Some(at) = ended.take() {
                self.unreachable(stmt.span, &stmts[at]);
            }
            let stmt = self.stmt(stmt);
            if diverges_stmt(&stmt) {
                ended = Some(stmts.len());
            }
            self.annotate(stmt.span, Position::After, stmts.len() + 1, &mut ghosts);
            stmts.push(stmt);
        }

        // In handlers and procs, ghost state reaches the block's value only through a ghost variable. A
        // statement that lets it decide about a jump or about any other variable is an error there.
        if self.is_at_node() && !self.is_in_literal() {
            self.taint.value = before.value;
        }

        let last = block.result.as_ref().map(|result| (result.span, stmts.len()));
        last.into_iter().for_each(|(span, at)| self.annotate(span, Position::Before, at, &mut ghosts));
        // Nothing comes after the value of a block.
        let last = last.filter(|_| matches!(value_use, ValueUse::Discarded));
        let broken = block.stmts.iter().any(|stmt| matches!(stmt.kind, ast::StmtKind::Error));
        if let (Some(at), Some(result)) = (ended, &block.result) {
            self.unreachable(result.span, &stmts[at]);
        }
        let expr = self.finish_block(block, stmts, value_use, ended.is_some() || broken);
        last.into_iter().for_each(|(span, at)| self.annotate(span, Position::After, at + 1, &mut ghosts));
        if !ghosts.is_empty() {
            self.ghost.annotations.statements.insert(block.span, ghosts);
        }
        self.close_until_names();
        self.scopes.pop();
        expr
    }

    fn unreachable(&mut self, span: Span, after: &Stmt) {
        let mut repeats = false;
        preorder(after, |node| {
            repeats |= matches!(node, TreeNode::Stmt(Stmt { kind: StmtKind::Loop(_), .. }))
        });
        let reason = match (left_scopes(after).is_empty(), repeats) {
            (false, _) => "this always ends the iteration",
            (true, true) => "no `break` exits this loop",
            (true, false) => "this always returns",
        };
        self.report(
            Diagnostic::warning(codes::V0606, span, "this is never reached").also(after.span, reason),
        );
    }

    fn finish_block(
        &mut self,
        block: &ast::Block,
        mut stmts: Vec<Stmt>,
        value_use: ValueUse<'_>,
        ended: bool,
    ) -> Expr {
        match (value_use, &block.result) {
            (ValueUse::Discarded, Some(result)) => {
                let expr = self.expr_stmt(result);
                stmts.push(Stmt { span: result.span, kind: expr });
                make(block.span, unit(), ExprKind::Block(stmts, None))
            }
            (ValueUse::Discarded, None) => make(block.span, unit(), ExprKind::Block(stmts, None)),
            (ValueUse::Used(hint), Some(result)) => {
                let result = self.expr(result, hint);
                let ty = if diverges(&result) { self.infer.fresh() } else { result.ty.clone() };
                make(block.span, ty, ExprKind::Block(stmts, Some(Box::new(result))))
            }
            (ValueUse::Used(_), None) => {
                // A block that always returns may have any type.
                let ty = if ended { self.infer.fresh() } else { unit() };
                make(block.span, ty, ExprKind::Block(stmts, None))
            }
        }
    }

    /// The body of a function, or of a proc that returns something.
    pub(crate) fn body_of(&mut self, block: &ast::Block, result: &Ty, head: Span, what: &str) -> Expr {
        self.result = Some(result.clone());
        let (body, ghost) = self.tracking_ghost(|b| b.block(block, ValueUse::Used(Some(result))));
        self.effects.ghost_result = self.effects.ghost_result.or(ghost);
        let found = self.infer.shallow(&body.ty);
        if found == unit() && *result != unit() && *result != Ty::Error {
            let shown = self.show(result);
            let end = Span { start: block.span.end.saturating_sub(1), ..block.span };
            self.report(
                Diagnostic::error(
                    codes::V0315,
                    head,
                    format!("{what} must return a value of type `{shown}`, but can end without one"),
                )
                .also(end, "there is no value here")
                .note("end it with an expression, or use `return` on every path"),
            );
        } else if !diverges(&body) {
            self.expect(&body, result, format_args!("the result of {what}"));
        }
        body
    }

    /// `return`, `return e`.
    pub(crate) fn return_stmt(&mut self, span: Span, e: Option<&ast::Expr>) -> StmtKind {
        let is_expression = !self.effect_free.is_empty()
            || matches!(
                self.env.context,
                Context::Const | Context::Requirement | Context::World | Context::RefinementMapping
            );
        if is_expression && !self.returns_from_literal() {
            self.error(codes::V0402, span, "there is nothing to return from here");
            return super::place::error_stmt(span);
        }

        if let (Some(ghost), Context::Handler | Context::Proc(_)) =
            (self.ghost_control.value, self.env.context)
            && !self.is_in_literal()
        {
            self.report(
                Diagnostic::error(codes::V0409, span, "what follows this `return` depends on ghost state")
                    .also(ghost, "ghost state is read here"),
            );
        }

        match (self.result.clone(), e) {
            (Some(result), Some(e)) => {
                let (value, ghost) =
                    self.tracking_ghost(|b| b.check(e, &result, format_args!("the returned value")));
                self.effects.ghost_result = self.effects.ghost_result.or(ghost);
                StmtKind::Return(Some(value))
            }
            (None, Some(e)) => {
                self.expr(e, None);
                let what = if let Context::Proc(_) = self.env.context {
                    "this proc declares no result"
                } else {
                    "a handler or rule returns nothing"
                };
                let error = Diagnostic::error(
                    codes::V0323,
                    e.span,
                    format!("{what}, so `return` cannot have a value"),
                );
                self.report(error.note(match self.env.context {
                    Context::Proc(_) => "declare it after the parameters, as in `proc count(): int`",
                    _ => "to respond to an input, declare an `output`, and write `output Name(…)` before a plain `return`",
                }));
                StmtKind::Return(None)
            }
            (Some(result), None) => {
                let shown = self.show(&result);
                if result != Ty::Error {
                    self.error(codes::V0323, span, format!("`return` needs a value of type `{shown}`"));
                }
                StmtKind::Return(None)
            }
            (None, None) => StmtKind::Return(None),
        }
    }
}

/// Whether the code after a statement never runs.
pub(crate) fn diverges_stmt(stmt: &Stmt) -> bool {
    match &stmt.kind {
        StmtKind::Return(_) | StmtKind::Leave(_) | StmtKind::Loop(_) => true,
        StmtKind::Expr(e) => diverges(e),
        StmtKind::Let(..)
        | StmtKind::Assign(..)
        | StmtKind::Update(..)
        | StmtKind::Send(..)
        | StmtKind::Broadcast(..)
        | StmtKind::Output(..)
        | StmtKind::Start(_)
        | StmtKind::Stop(_)
        | StmtKind::Countdown(..)
        | StmtKind::For(..)
        | StmtKind::Spawn { .. }
        | StmtKind::Assert(..)
        | StmtKind::AddPacket(_)
        | StmtKind::RemovePacket(_)
        | StmtKind::Fire(_) => false,
    }
}

/// Whether an expression never has a value: it returns, leaves a scope around it, or repeats forever.
pub fn diverges(e: &Expr) -> bool {
    match &e.kind {
        ExprKind::Block(stmts, result) => {
            stmts.iter().any(diverges_stmt) || result.as_ref().is_some_and(|result| diverges(result))
        }
        ExprKind::If(Condition::Expr(_) | Condition::Let(..), then, Some(other)) => {
            diverges(then) && diverges(other)
        }
        ExprKind::Scope(label, body) => diverges(body) && !body.leaves().contains(label),
        ExprKind::Match(_, arms) => !arms.is_empty() && arms.iter().all(|arm| diverges(&arm.body)),
        _ => false,
    }
}
