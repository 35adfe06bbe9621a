//! Statements and blocks.

use verdi_diagnostics::codes::V0115;
use verdi_diagnostics::{Diagnostic, Span};

use super::{Builder, WithDepth, unnest};
use crate::ast::{Block, Condition, Expr, Pattern, Stmt, StmtKind, Type};

impl Builder<'_> {
    pub(crate) fn stmt(&mut self, l: u32, r: u32, depth: u16, kind: StmtKind) -> WithDepth<Stmt> {
        WithDepth { node: Stmt { span: self.span(l, r), kind }, depth }
    }

    pub(crate) fn expr_stmt(&mut self, l: u32, r: u32, e: Expr) -> WithDepth<Stmt> {
        self.stmt(l, r, e.depth, StmtKind::Expr(e))
    }

    pub(crate) fn let_else(
        &mut self,
        l: u32,
        r: u32,
        p: Pattern,
        ty: Option<Type>,
        e: Expr,
        otherwise: WithDepth<Block>,
    ) -> WithDepth<Stmt> {
        match self.deeper(self.span(l, r), e.depth.max(otherwise.depth)) {
            Some(depth) => self.stmt(l, r, depth, StmtKind::LetElse(p, ty, e, otherwise.node)),
            None => self.stmt(l, r, 1, StmtKind::Error),
        }
    }

    pub(crate) fn assign(&mut self, l: u32, r: u32, place: Expr, value: Expr) -> WithDepth<Stmt> {
        self.stmt(l, r, place.depth.max(value.depth), StmtKind::Assign(place, value))
    }

    pub(crate) fn assigned_with_equals(&mut self, at: Span) {
        self.report(
            Diagnostic::error(V0115, at, "assignment is written `:=`")
                .fix("write `:=`", at, ":=")
                .note("`=` gives a name its value in `let`, `var` and `state`; `==` compares"),
        );
    }

    pub(crate) fn output(&mut self, l: u32, r: u32, e: Expr, to: Option<Expr>) -> WithDepth<Stmt> {
        let depth = e.depth.max(to.as_ref().map_or(0, |to| to.depth));
        self.stmt(l, r, depth, StmtKind::Output(e, to))
    }

    pub(crate) fn choose(
        &mut self,
        l: u32,
        r: u32,
        (p, e): (Pattern, Expr),
        filter: Option<Expr>,
    ) -> WithDepth<Stmt> {
        let depth = e.depth.max(filter.as_ref().map_or(0, |filter| filter.depth));
        self.stmt(l, r, depth, StmtKind::Choose(p, e, filter))
    }

    pub(crate) fn return_stmt(&mut self, l: u32, r: u32, e: Option<Expr>) -> WithDepth<Stmt> {
        self.stmt(l, r, e.as_ref().map_or(1, |e| e.depth), StmtKind::Return(e))
    }

    pub(crate) fn for_stmt(
        &mut self,
        l: u32,
        r: u32,
        p: Pattern,
        e: Expr,
        body: WithDepth<Block>,
    ) -> WithDepth<Stmt> {
        match self.deeper(self.span(l, r), e.depth.max(body.depth)) {
            Some(depth) => self.stmt(l, r, depth, StmtKind::For(p, e, body.node)),
            None => self.stmt(l, r, 1, StmtKind::Error),
        }
    }

    pub(crate) fn loop_stmt(
        &mut self,
        l: u32,
        r: u32,
        condition: Option<Condition>,
        body: WithDepth<Block>,
    ) -> WithDepth<Stmt> {
        let tested = condition.as_ref().map_or(0, |(Condition::Expr(e) | Condition::Let(_, e))| e.depth);
        match self.deeper(self.span(l, r), tested.max(body.depth)) {
            Some(depth) => self.stmt(l, r, depth, StmtKind::Loop(condition, body.node)),
            None => self.stmt(l, r, 1, StmtKind::Error),
        }
    }

    /// If the last statement is an expression, it is the result of the block.
    pub(crate) fn block(&mut self, l: u32, r: u32, stmts: Vec<WithDepth<Stmt>>) -> WithDepth<Block> {
        let (mut stmts, deepest) = unnest(stmts);
        let result = match stmts.pop() {
            Some(Stmt { kind: StmtKind::Expr(e), .. }) => Some(Box::new(e)),
            last => {
                stmts.extend(last);
                None
            }
        };
        WithDepth { node: Block { span: self.span(l, r), stmts, result }, depth: deepest }
    }
}
