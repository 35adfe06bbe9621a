//! Instants and durations: `now`, arithmetic, and the durations of timers.

use super::build::{error, make};
use super::place::error_stmt;
use super::{BodyChecker, Context, Env};
use crate::build::block;
use crate::check::Checker;
use crate::check::resolve::owner::Owner;
use crate::hir::{Countdown, Delay, Expr, ExprKind, FnDef, FnId, KindId, Stmt, StmtKind, Ty};
use verdi_core::Op;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, BinaryOp};

/// A duration in the declaration of a timer, and the constant that computes it.
#[derive(Clone, Copy)]
pub(crate) struct ComputedDelay<'a> {
    module: usize,
    owner: Owner,
    source: &'a ast::Expr,
    constant: FnId,
}

impl<'a> Checker<'a> {
    /// A duration in the declaration of a timer. Those with the same text have the same constant.
    pub(crate) fn declared_delay(&mut self, owner: Owner, kind: KindId, source: &'a ast::Expr) -> Delay {
        if let ast::ExprKind::Duration(us) = source.kind {
            return Delay::Fixed(us);
        }
        let text = self.text_of(source.span);
        if let Some(known) =
            self.delays.iter().find(|it| it.owner == owner && self.text_of(it.source.span) == text)
        {
            return Delay::Computed(known.constant);
        }
        let constant = self.program.fns.push(FnDef {
            system: owner.system(),
            transformer: owner.transformer(),
            of_node: true,
            result: Ty::Duration,
            ..crate::check::items::constants::constant_def("timer_duration".into(), source.span)
        });
        let module = self.declared_node(owner, kind).map_or(0, |node| node.module);
        self.delays.push(ComputedDelay { module, owner, source, constant });
        Delay::Computed(constant)
    }

    /// Checks the code of those constants.
    pub(crate) fn delay_bodies(&mut self) {
        for ComputedDelay { module, owner, source, constant } in self.delays.clone() {
            let env = Env::new(module, owner, Context::Const);
            self.program.fns[constant].code =
                self.const_code(env, source, &Ty::Duration, "the duration of a timer");
        }
    }
}

impl BodyChecker<'_, '_> {
    pub(crate) fn duration_literal(&mut self, span: Span, us: u64) -> Expr {
        let us = i64::try_from(us).unwrap_or_else(|_| {
            self.error(codes::V0123, span, "this duration is too long");
            0
        });
        make(span, Ty::Duration, ExprKind::Duration(us))
    }

    /// Whether this code runs at a node, and so can read its clock.
    pub(crate) fn has_clock(&self) -> bool {
        self.is_at_node() || self.env.context == Context::Const && self.env.kind.is_some()
    }

    /// The clock of the node, if a name that the program does not declare is `now`.
    pub(crate) fn now(&mut self, name: &ast::Name) -> Option<Expr> {
        let has_clock = self.has_clock();
        let is_field = match self.env.kind.filter(|_| has_clock) {
            Some(kind) => self.checker.field_named(self.env.owner, kind, "now").is_some(),
            None => self.foreign_field("now").is_some(),
        };
        if name.text != "now" || is_field || self.find_fn("now").is_some() {
            return None;
        }
        if has_clock {
            let is_in_service = self.env.owner.system().is_some_and(|id| self.checker.is_library_node(id));
            if is_in_service || self.checker.program.library_files.contains(&name.span.file) {
                self.checker.program.library_clocks.push(name.span);
            }
            return Some(make(name.span, Ty::Time, ExprKind::Now(None)));
        }
        let note = match self.env.context {
            Context::Fn => "a function only sees its parameters: pass the time to it",
            Context::World | Context::Monitor => "each node has a clock of its own: write `n.now`",
            _ => "`now` is the clock of the node that runs a handler or a proc",
        };
        self.report(Diagnostic::error(codes::V0414, name.span, "there is no `now` here").note(note));
        Some(error(name.span))
    }

    /// `n.now`.
    pub(crate) fn clock_of(&mut self, span: Span, node: Expr) -> Expr {
        if self.env.context == Context::Rule {
            self.error(codes::V0415, span, "a network cannot read the clocks of nodes");
            return error(span);
        }
        if self.is_at_node() && matches!(node.kind, ExprKind::SelfNode) {
            let report = Diagnostic::error(codes::V0404, span, "a node reads its own clock without `self.`");
            self.report(report.fix("write `now`", span, "now"));
            return error(span);
        }
        if !self.reads_world(span, "the clocks of other nodes") {
            return error(span);
        }
        make(span, Ty::Time, ExprKind::Now(Some(Box::new(node))))
    }

    /// An operator, other than a comparison, with an instant or a duration as an operand.
    pub(crate) fn time_operation(
        &mut self,
        span: Span,
        (op, at): (BinaryOp, Span),
        a: Expr,
        b: Expr,
    ) -> Expr {
        use Ty::{Duration, Int, Time};
        let (left, right) = (self.infer.shallow(&a.ty), self.infer.shallow(&b.ty));
        let (row, ty) = match (op, &left, &right) {
            (_, Ty::Error, _) | (_, _, Ty::Error) => return error(span),
            (BinaryOp::Add, Time, Duration) | (BinaryOp::Add, Duration, Time) => (Op::Add, Time),
            (BinaryOp::Add, Duration, Duration) => (Op::Add, Duration),
            (BinaryOp::Sub, Time, Duration) => (Op::Sub, Time),
            (BinaryOp::Sub, Time, Time) | (BinaryOp::Sub, Duration, Duration) => (Op::Sub, Duration),
            (BinaryOp::Mul, Duration, Int) | (BinaryOp::Mul, Int, Duration) => (Op::Mul, Duration),
            _ => {
                let (x, y) = (self.show(&left), self.show(&right));
                let message = format!("`{}` is not defined for `{x}` and `{y}`", op.symbol());
                let note = match (op, &left, &right) {
                    (BinaryOp::Div | BinaryOp::Rem, ..) => {
                        "time passes in whole steps, so a duration cannot be divided: declare the shorter duration, and multiply it"
                    }
                    (BinaryOp::Add | BinaryOp::Sub, Int, _) | (BinaryOp::Add | BinaryOp::Sub, _, Int) => {
                        UNIT_NOTE
                    }
                    (BinaryOp::Range | BinaryOp::RangeInclusive, ..) => "list the values: `[1s, 2s, 3s]`",
                    _ => {
                        "there are `Time ± Duration`, `Time - Time`, `Duration ± Duration` and `Duration * int`"
                    }
                };
                self.report(Diagnostic::error(codes::V0308, at, message).note(note));
                return error(span);
            }
        };
        make(span, ty, ExprKind::Op(row, vec![a, b]))
    }

    /// The duration after `after`, `within` or `sleep`.
    pub(crate) fn delay(&mut self, e: &ast::Expr) -> Expr {
        let (duration, ghost) =
            self.tracking_ghost(|b| b.check(e, &Ty::Duration, format_args!("the time to wait")));
        self.real_value(e.span, ghost, "the time to wait");
        duration
    }

    /// `start t after e`.
    pub(crate) fn start_after(&mut self, span: Span, name: &ast::Name, duration: &ast::Expr) -> StmtKind {
        if !self.node_action(span, "`start`", "a timer") {
            return error_stmt(span);
        }
        let duration = self.delay(duration);
        let Some(at) = self.timer_named(name) else { return error_stmt(span) };
        self.checker.used.started.insert((self.env.owner, at));
        if self.checker.members(self.env.owner).is_some_and(|members| members.timers[at as usize].every) {
            let report = Diagnostic::error(
                codes::V0326,
                span,
                format!("the timer `{}` has a fixed period", name.text),
            );
            self.report(
                report
                    .note(format!("declare it as `timer {}`, and start it again in its handler", name.text)),
            );
        }
        let stmts = [StmtKind::Countdown(at, Countdown::Set(duration)), StmtKind::Start(at)];
        StmtKind::Expr(block(span, stmts.map(|kind| Stmt { span, kind }).into()))
    }

    /// Reports `start t` for a timer that is declared without a duration.
    pub(crate) fn needs_own_duration(&mut self, span: Span, at: u32) {
        let Some(timer) = self.checker.members(self.env.owner).map(|members| &members.timers[at as usize])
        else {
            return;
        };
        if timer.delays.is_none() {
            let report =
                Diagnostic::error(codes::V0326, span, format!("the timer `{}` has no duration", timer.name));
            let help =
                format!("write `start {} after 1s`, or give it a duration where it is declared", timer.name);
            self.report(report.fix(help, span.after(), " after 1s"));
        }
    }
}

const UNIT_NOTE: &str = "a duration has a unit, such as `5s` or `150ms`; for a number `n`, write `n * 1s`";

/// What to write where a time or a duration is expected, and something like it is found.
pub(crate) fn mismatch_note(found: &Ty, expected: &Ty) -> Option<&'static str> {
    match (found, expected) {
        (Ty::Int, Ty::Duration) => Some(UNIT_NOTE),
        (Ty::Int | Ty::Duration, Ty::Time) => {
            Some("an instant comes from a clock: write `now` or `now + 5s`, or use `Option<Time>` for none")
        }
        (Ty::Time, Ty::Duration) => Some("the time until an instant `t` is `t - now`"),
        _ => None,
    }
}
