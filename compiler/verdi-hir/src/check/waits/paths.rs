//! Where code can get in the step in which it begins, that is, without waiting.
//!
//! The answer may name too many places, but never too few. A loop whose next round is not among them runs at most once in each step.

use crate::check::body::BodyChecker;
use crate::hir::{Condition, Expr, ExprKind, Label, ProcId, Quorum, Span, Stmt, StmtKind, WaitFor};
use crate::waits::{operands, stmt_operands};
use std::collections::BTreeMap;
use verdi_core::{Op, Value};

/// How a round of a loop can end without waiting.
pub(crate) struct NextRound {
    /// `None` for the end of its body.
    pub(crate) by_continue: Option<Span>,
    /// The first wait in it that may not happen, and why.
    pub(crate) uncertain_wait: Option<(Span, &'static str)>,
}

impl BodyChecker<'_, '_> {
    /// Whether the body of a proc cannot end in the step in which it begins.
    pub(crate) fn always_waits(&self, body: &Expr) -> bool {
        let mut paths = Paths::new(self);
        self.effects.waits.is_some() && !paths.passes(&mut body.clone()) && !paths.returns
    }

    /// How the body of a loop can come to its end, or leave the scope `round`, without waiting.
    pub(crate) fn next_round_at_once(&self, body: &Expr, round: Label) -> Option<NextRound> {
        let mut paths = Paths::new(self);
        let passes = paths.passes(&mut body.clone());
        let by_continue = paths.left.remove(&round);
        (passes || by_continue.is_some())
            .then_some(NextRound { by_continue, uncertain_wait: paths.uncertain_wait })
    }
}

/// Follows the paths that have not waited. It changes no code, but lists operands as the rewriting does.
struct Paths<'p, 'c, 'a> {
    body: &'p BodyChecker<'c, 'a>,
    returns: bool,
    /// The scopes that they leave, each with the first statement that does so.
    left: BTreeMap<Label, Span>,
    uncertain_wait: Option<(Span, &'static str)>,
}

/// The values that a condition can have without waiting.
#[derive(Clone, Copy, Default)]
struct Truths {
    can_hold: bool,
    can_fail: bool,
}

impl Truths {
    fn any_if(passes: bool) -> Self {
        Self { can_hold: passes, can_fail: passes }
    }

    fn negated(self) -> Self {
        Self { can_hold: self.can_fail, can_fail: self.can_hold }
    }
}

impl<'p, 'c, 'a> Paths<'p, 'c, 'a> {
    fn new(body: &'p BodyChecker<'c, 'a>) -> Self {
        Self { body, returns: false, left: BTreeMap::new(), uncertain_wait: None }
    }

    /// Whether the code after an expression can be reached.
    fn passes(&mut self, expr: &mut Expr) -> bool {
        match &mut expr.kind {
            ExprKind::And(..) | ExprKind::Or(..) | ExprKind::Implies(..) => {
                let Truths { can_hold, can_fail } = self.truths(expr);
                can_hold || can_fail
            }
            ExprKind::If(condition, then, otherwise) => {
                let Truths { can_hold, can_fail } = match condition {
                    Condition::Expr(test) => self.truths(test),
                    Condition::Let(_, value) => Truths::any_if(self.passes(value)),
                };
                let by_then = can_hold && self.passes(then);
                let by_else = can_fail && otherwise.as_mut().is_none_or(|otherwise| self.passes(otherwise));
                by_then || by_else
            }
            ExprKind::Match(value, arms) => {
                self.passes(value)
                    && arms.iter_mut().map(|arm| usize::from(self.passes(&mut arm.body))).sum::<usize>() > 0
            }
            ExprKind::Block(stmts, result) => {
                stmts.iter_mut().all(|stmt| self.stmt_passes(stmt))
                    && result.as_mut().is_none_or(|result| self.passes(result))
            }
            ExprKind::Scope(label, body) => {
                let passes = self.passes(body);
                self.left.remove(label).is_some() || passes
            }
            ExprKind::Wait(wait, operands) => {
                let until = wait.until;
                operands.iter_mut().all(|operand| self.passes(operand))
                    && self.may_be_skipped(expr.span, until, operands)
            }
            _ => {
                // What has no operands may still contain a `return`.
                let mut operands = operands(expr);
                if operands.is_empty() {
                    self.note_jumps(expr);
                    return true;
                }
                operands.iter_mut().all(|operand| self.passes(operand))
            }
        }
    }

    fn truths(&mut self, test: &mut Expr) -> Truths {
        match &mut test.kind {
            ExprKind::Op(Op::Not, operands) => self.truths(&mut operands[0]).negated(),
            ExprKind::And(left, right) => {
                let left = self.truths(left);
                let right = if left.can_hold { self.truths(right) } else { Truths::default() };
                Truths { can_hold: right.can_hold, can_fail: left.can_fail || right.can_fail }
            }
            ExprKind::Or(left, right) => {
                let left = self.truths(left);
                self.or(left, right)
            }
            ExprKind::Implies(left, right) => {
                let left = self.truths(left).negated();
                self.or(left, right)
            }
            _ => Truths::any_if(self.passes(test)),
        }
    }

    fn or(&mut self, left: Truths, right: &mut Expr) -> Truths {
        let right = if left.can_fail { self.truths(right) } else { Truths::default() };
        Truths { can_hold: left.can_hold || right.can_hold, can_fail: right.can_fail }
    }

    fn stmt_passes(&mut self, stmt: &mut Stmt) -> bool {
        if !stmt_operands(stmt).into_iter().all(|operand| self.passes(operand)) {
            return false;
        }
        match &mut stmt.kind {
            StmtKind::Return(_) => self.returns = true,
            StmtKind::Leave(label) => _ = self.left.entry(*label).or_insert(stmt.span),
            StmtKind::Loop(body) => _ = self.passes(body),
            StmtKind::For(_, source, body) => {
                if !self.passes(body) && crate::waits::waits(body) {
                    self.uncertain_wait
                        .get_or_insert((source.span, "this may be empty, and then nothing waits"));
                }
                return true;
            }
            _ => return true,
        }
        false
    }

    fn note_jumps(&mut self, expr: &Expr) {
        crate::visit::preorder(expr, |node| {
            self.returns |=
                matches!(node, crate::visit::TreeNode::Stmt(Stmt { kind: StmtKind::Return(_), .. }));
        });
        for label in expr.leaves() {
            self.left.entry(label).or_insert(expr.span);
        }
    }

    fn may_be_skipped(&mut self, span: Span, until: WaitFor, operands: &[Expr]) -> bool {
        let why = match until {
            WaitFor::Answer(_)
            | WaitFor::Answers(_, Quorum::Majority)
            | WaitFor::Condition
            | WaitFor::Step => return false,
            WaitFor::Proc(id) if self.proc_always_waits(id) => return false,
            WaitFor::Proc(_) => "this proc can return without waiting",
            WaitFor::Answers(_, Quorum::All) => "this does not wait if there are no nodes",
            WaitFor::Answers(_, Quorum::Count) if self.is_positive(&operands[0]) => return false,
            WaitFor::Answers(_, Quorum::Count) => "this does not wait if its number is 0",
        };
        self.uncertain_wait.get_or_insert((span, why));
        true
    }

    fn is_positive(&self, number: &Expr) -> bool {
        matches!(self.body.checker.literal_value(number), Some(Value::Int(1..)))
    }

    /// A proc without a summary is part of a cycle, which is reported.
    fn proc_always_waits(&self, id: ProcId) -> bool {
        let BodyChecker { checker, env, .. } = self.body;
        env.kind
            .and_then(|kind| checker.effects.procs.get(&(env.owner, kind, id)))
            .is_none_or(|it| it.always_waits)
    }
}
