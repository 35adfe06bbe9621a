//! Finds the code that follows each wait, in one pass over a body.
//!
//! What follows a wait is needed only up to the next wait that is certain to end the step. So each block is *abridged* after such a
//! wait: a summary takes the place of its other statements. The summary mentions the variables that these need, and jumps where they do.
//! It never runs, because [`prune`](super::rest::prune) removes it once the wait before it has become a `return`.

use super::rest::{Locals, Variables, operands, stmt_operands, with_own_variables};
use crate::build::{self, block, nothing, run};
use crate::check::diverges_stmt;
use crate::hir::{Expr, ExprKind, Span, Stmt, StmtKind, WaitFor};
use crate::visit::left_scopes;
use std::ops::Range;

/// What is left of an expression or statement when one of its waits ends.
pub(super) struct Remainder<T> {
    pub(super) code: T,
    /// The numbers of the waits in it before it was abridged, in their order there.
    pub(super) waits: Vec<Range<usize>>,
}

impl<T> Remainder<T> {
    /// The remainder of the code around it, which has further waits.
    fn within<U>(mut self, waits: Range<usize>, around: impl FnOnce(T) -> U) -> Remainder<U> {
        self.waits.push(waits);
        Remainder { code: around(self.code), waits: self.waits }
    }
}

/// The variables that the later rounds of a loop bind.
#[derive(Clone, Copy)]
pub(super) enum LaterRounds {
    /// New ones. Only then do the free variables of a remainder say what it needs.
    OwnVariables,
    /// Those of the current round, which ghost code refers to.
    SameVariables,
}

/// The remainder of a body for each of its waits, by their numbers. `values` are the expressions that take their places.
pub(super) fn remainders(
    body: &Expr,
    values: &[Expr],
    locals: &mut Locals,
    rounds: LaterRounds,
) -> Vec<Remainder<Expr>> {
    Cutter { values, locals, rounds, passed: 0 }.expr(&mut body.clone())
}

/// Its methods abridge some code, and return the remainders for the waits in it.
struct Cutter<'c> {
    values: &'c [Expr],
    locals: &'c mut Locals,
    rounds: LaterRounds,
    /// The number of the next wait. Waits are numbered in postorder.
    passed: usize,
}

/// The remainders of one operand, with its position and the number of the first wait after it.
struct OfOperand {
    position: usize,
    remainders: Vec<Remainder<Expr>>,
    next_wait: usize,
}

impl Cutter<'_> {
    fn expr(&mut self, expr: &mut Expr) -> Vec<Remainder<Expr>> {
        let of_operands = self.operands(operands(expr));
        let (span, ty) = (expr.span, &expr.ty);
        let others = match &mut expr.kind {
            ExprKind::Wait(wait, _) => {
                assert_eq!(wait.number as usize, self.passed);
                self.passed += 1;
                vec![Remainder { code: self.values[wait.number as usize].clone(), waits: Vec::new() }]
            }
            ExprKind::And(_, right) | ExprKind::Or(_, right) | ExprKind::Implies(_, right) => {
                self.expr(right)
            }
            ExprKind::If(_, then, otherwise) => {
                std::iter::once(then).chain(otherwise).flat_map(|branch| self.expr(branch)).collect()
            }
            ExprKind::Match(_, arms) => arms.iter_mut().flat_map(|arm| self.expr(&mut arm.body)).collect(),
            ExprKind::Scope(label, body) => {
                let in_scope = |Remainder { code, waits }| {
                    let code = Expr { span, ty: ty.clone(), kind: ExprKind::Scope(*label, Box::new(code)) };
                    Remainder { code, waits }
                };
                self.expr(body).into_iter().map(in_scope).collect()
            }
            ExprKind::Block(stmts, result) => {
                self.block(stmts, result, |kind| Expr { span, ty: ty.clone(), kind })
            }
            _ => Vec::new(),
        };
        let mut remainders = self.around_operands(expr, operands, of_operands);
        remainders.extend(others);
        remainders
    }

    fn stmt(&mut self, stmt: &mut Stmt) -> Vec<Remainder<Stmt>> {
        let of_operands = self.operands(stmt_operands(stmt));
        let first_wait = self.passed;
        let rounds = match &mut stmt.kind {
            StmtKind::For(_, _, body) | StmtKind::Loop(body) => self.expr(body),
            _ => Vec::new(),
        };
        let mut remainders = self.around_operands(stmt, stmt_operands, of_operands);
        for round in rounds {
            let later = block(stmt.span, vec![stmt.clone()]);
            let later = match self.rounds {
                LaterRounds::OwnVariables => with_own_variables(&later, self.locals),
                LaterRounds::SameVariables => later,
            };
            let with_later = |round| run(block(stmt.span, vec![run(round), run(later)]));
            remainders.push(round.within(first_wait..self.passed, with_later));
        }
        remainders
    }

    fn operands(&mut self, operands: Vec<&mut Expr>) -> Vec<OfOperand> {
        let of_operand = |(position, operand)| {
            let remainders = self.expr(operand);
            OfOperand { position, remainders, next_wait: self.passed }
        };
        operands.into_iter().enumerate().map(of_operand).filter(|it| !it.remainders.is_empty()).collect()
    }

    /// Copies of an expression or statement, each with a remainder in the place of an operand.
    fn around_operands<T: Clone>(
        &self,
        whole: &mut T,
        operands: fn(&mut T) -> Vec<&mut Expr>,
        of_operands: Vec<OfOperand>,
    ) -> Vec<Remainder<T>> {
        let mut found = Vec::new();
        for OfOperand { position, remainders, next_wait } in of_operands {
            let replace = |whole: &mut T, new| std::mem::replace(operands(whole).swap_remove(position), new);
            // The operand may be large, and no copy needs it.
            let operand = replace(whole, nothing(Span::default()));
            for remainder in remainders {
                found.push(remainder.within(next_wait..self.passed, |code| {
                    let mut copy = whole.clone();
                    replace(&mut copy, code);
                    copy
                }));
            }
            replace(whole, operand);
        }
        found
    }

    fn block(
        &mut self,
        stmts: &mut Vec<Stmt>,
        result: &mut Option<Box<Expr>>,
        as_expr: impl Fn(ExprKind) -> Expr,
    ) -> Vec<Remainder<Expr>> {
        let of_stmts: Vec<_> = stmts.iter_mut().map(|stmt| (self.stmt(stmt), self.passed)).collect();
        let of_result = result.as_mut().map(|result| self.expr(result)).unwrap_or_default();
        if of_stmts.iter().all(|(remainders, _)| remainders.is_empty()) {
            return of_result;
        }
        // From here on, `tail` is the abridged code after the current statement, in reverse.
        let mut tail: Vec<Stmt> = Vec::new();
        let mut found = Vec::from_iter(of_result.into_iter().rev());
        for (mut stmt, (remainders, next_wait)) in std::mem::take(stmts).into_iter().zip(of_stmts).rev() {
            for remainder in remainders.into_iter().rev() {
                found.push(remainder.within(next_wait..self.passed, |first| {
                    let stmts = std::iter::once(first).chain(tail.iter().rev().cloned()).collect();
                    as_expr(ExprKind::Block(stmts, result.clone()))
                }));
            }
            if stmt_ends_step(&mut stmt) {
                tail.extend(result.take().map(|result| run(*result)));
                tail = self.summary(stmt.span, &tail);
                tail.reverse();
            }
            tail.push(stmt);
        }
        stmts.extend(tail.into_iter().rev());
        found.reverse();
        found
    }

    /// What takes the place of some statements, which may be in any order.
    fn summary(&self, span: Span, stmts: &[Stmt]) -> Vec<Stmt> {
        let needed = Variables::of_stmts(stmts).free().into_iter();
        let needed = needed.map(|local| build::read(span, local, self.locals[local].ty.clone()));
        let mut summary = vec![run(build::tuple(span, needed.collect()))];
        for label in stmts.iter().flat_map(left_scopes) {
            let leave = Stmt { span, kind: StmtKind::Leave(label) };
            summary.push(build::when(build::boolean(span, true), vec![leave], Vec::new()));
        }
        if stmts.iter().any(diverges_stmt) {
            summary.push(Stmt { span, kind: StmtKind::Return(None) });
        }
        summary
    }
}

/// Whether the code after an expression never runs in the same step. A quorum or a proc may be done at once.
fn ends_step(expr: &mut Expr) -> bool {
    if operands(expr).into_iter().any(ends_step) {
        return true;
    }
    match &mut expr.kind {
        ExprKind::Wait(wait, _) => {
            matches!(wait.until, WaitFor::Answer(_) | WaitFor::Condition | WaitFor::Step)
        }
        ExprKind::Block(stmts, result) => {
            stmts.iter_mut().any(stmt_ends_step) || result.as_deref_mut().is_some_and(ends_step)
        }
        ExprKind::Scope(label, body) => ends_step(body) && !body.leaves().contains(label),
        ExprKind::If(_, then, Some(otherwise)) => ends_step(then) && ends_step(otherwise),
        ExprKind::Match(_, arms) => !arms.is_empty() && arms.iter_mut().all(|arm| ends_step(&mut arm.body)),
        _ => false,
    }
}

fn stmt_ends_step(stmt: &mut Stmt) -> bool {
    matches!(stmt.kind, StmtKind::Return(_) | StmtKind::Leave(_) | StmtKind::Loop(_))
        || stmt_operands(stmt).into_iter().any(ends_step)
}
