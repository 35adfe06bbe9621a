//! `for`, `loop` and `while`, and the `break` and `continue` in them.

use super::bindings::Origin;
use super::build::{make, unit};
use super::expr::ValueUse;
use super::place::error_stmt;
use super::{BodyChecker, Context, Scope};
use crate::build::block;
use crate::check::waits::paths::NextRound;
use crate::hir::{Expr, ExprKind, Label, Stmt, StmtKind, Ty};
use crate::waits::waits;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The loops of a body.
#[derive(Default)]
pub(crate) struct Loops {
    /// Those around the current code, the innermost last.
    open: Vec<OpenLoop>,
    /// How many have begun.
    count: u32,
}

#[derive(Clone, Copy)]
struct OpenLoop {
    /// What `break` leaves.
    whole: Label,
    /// What `continue` leaves.
    round: Label,
    effect_free_depth: usize,
    /// Whether ghost state decides about all its rounds.
    is_ghost: bool,
}

impl BodyChecker<'_, '_> {
    pub(crate) fn for_stmt(
        &mut self,
        span: Span,
        pattern: &ast::Pattern,
        e: &ast::Expr,
        body: &ast::Block,
    ) -> StmtKind {
        let (domain, ghost) = self.tracking_ghost(|b| b.expr(e, None));
        let element = self.element_ty(&domain, "loop over");
        self.keeps(span, &domain, body);
        let control = self.ghost_control;
        self.ghost_control = control.or(ghost);
        self.scopes.push(Scope::default());
        let pattern = self.bind_inferred(pattern, &element, ghost, true);
        if matches!(self.infer.shallow(&domain.ty), Ty::List(_)) && super::place::root_name(e).is_some() {
            self.set_origin(&pattern, Origin::Element(e.span));
        }
        let (labels, body) = self.in_loop(|b, _| b.block(body, ValueUse::Discarded));
        self.scopes.pop();
        self.ghost_control = control;
        let repeated = StmtKind::For(pattern, domain, scope_if_left(labels.round, body));
        breakable(labels.whole, keyword(span, "for"), Stmt { span, kind: repeated })
    }

    /// `loop { … }`. `while c { … }` is `loop { if c { … } else { break } }`.
    pub(crate) fn loop_stmt(
        &mut self,
        span: Span,
        condition: Option<&ast::Condition>,
        body: &ast::Block,
    ) -> StmtKind {
        let word = keyword(span, if condition.is_some() { "while" } else { "loop" });
        let is_true = |it: &&ast::Condition| {
            matches!(it, ast::Condition::Expr(ast::Expr { kind: ast::ExprKind::Bool(true), .. }))
        };
        let reported = self.checker.diagnostics.len();
        let (labels, round) = self.in_loop(|b, labels| match condition.filter(|it| !is_true(it)) {
            Some(condition) => b.round_of_while(word, condition, body, labels),
            None => b.block(body, ValueUse::Discarded),
        });
        let has_errors = self.holes || self.checker.diagnostics[reported..].iter().any(Diagnostic::is_error);
        if let Some(next) = self.next_round_at_once(&round, labels.round).filter(|_| !has_errors) {
            self.report_missing_wait(word, body, &next);
        }
        let round = scope_if_left(labels.round, round);
        // Code that never waits has no second round.
        let is_repeated =
            waits(&round) || self.checker.diagnostics[reported..].iter().any(Diagnostic::is_error);
        let kind = if is_repeated { StmtKind::Loop(round) } else { StmtKind::Expr(round) };
        breakable(labels.whole, word, Stmt { span, kind })
    }

    fn round_of_while(
        &mut self,
        word: Span,
        condition: &ast::Condition,
        body: &ast::Block,
        open: OpenLoop,
    ) -> Expr {
        let control = self.ghost_control;
        let (tested, then) = self.scoped(|b| {
            let tested = b.condition(condition);
            b.refuse_ghost_jump(word, open, "whether this loop ends");
            (tested, b.block(body, ValueUse::Discarded))
        });
        self.ghost_control = control;
        let ends = block(word, vec![Stmt { span: word, kind: StmtKind::Leave(open.whole) }]);
        let span = Span { start: word.end, ..body.span };
        make(span, unit(), ExprKind::If(tested, Box::new(then), Some(Box::new(ends))))
    }

    fn in_loop(&mut self, check: impl FnOnce(&mut Self, OpenLoop) -> Expr) -> (OpenLoop, Expr) {
        let open = OpenLoop {
            whole: Label(2 * self.loops.count),
            round: Label(2 * self.loops.count + 1),
            effect_free_depth: self.effect_free.len(),
            is_ghost: self.ghost_control.value.is_some(),
        };
        self.loops.count += 1;
        self.loops.open.push(open);
        let body = check(self, open);
        self.loops.open.pop();
        (open, body)
    }

    fn report_missing_wait(&mut self, word: Span, body: &ast::Block, next: &NextRound) {
        let end = next.by_continue.unwrap_or(Span { start: body.span.end.saturating_sub(1), ..body.span });
        let mut report =
            Diagnostic::error(codes::V0422, word, "this loop can begin its next iteration without waiting")
                .label("each path to the next iteration must wait")
                .also(end, "an iteration can get here without waiting");
        if let Some((span, why)) = next.uncertain_wait {
            report = report.also(span, why);
        }
        let can_wait = matches!(self.env.context, Context::Handler | Context::Proc(_))
            && self.effect_free.is_empty()
            && !self.in_transformer();
        self.report(report.note(if can_wait {
            "add `yield` or `sleep` on that path; to repeat within one step, write `for _ in 0..n` and `break`"
        } else {
            "this code cannot wait: write `for _ in 0..n`, and leave it with `break`"
        }));
    }

    /// Whether a name is `break` or `continue` as a keyword.
    pub(crate) fn is_jump(&mut self, name: &ast::Name) -> bool {
        matches!(name.text.as_str(), "break" | "continue")
            && !self.loops.open.is_empty()
            && !self.is_value(name)
    }

    /// `break`, `continue`.
    pub(crate) fn jump(&mut self, name: &ast::Name) -> StmtKind {
        let Some(&open) = self.loops.open.last() else { return error_stmt(name.span) };
        if open.effect_free_depth != self.effect_free.len() {
            let report =
                Diagnostic::error(codes::V0402, name.span, format!("`{}` is not allowed here", name.text));
            self.report(report.note(if self.is_in_literal() {
                "a function literal cannot leave a loop around it; `return` leaves the literal"
            } else {
                "guards, comprehensions and ghost code cannot leave a loop around them"
            }));
            return error_stmt(name.span);
        }
        self.refuse_ghost_jump(name.span, open, &format!("what follows this `{}`", name.text));
        StmtKind::Leave(if name.text == "break" { open.whole } else { open.round })
    }

    /// Reports if ghost state decides about a jump in a loop that a deployed node runs.
    fn refuse_ghost_jump(&mut self, span: Span, open: OpenLoop, what: &str) {
        if let Some(ghost) = self.ghost_control.value.filter(|_| self.is_at_node() && !open.is_ghost) {
            let report = Diagnostic::error(codes::V0409, span, format!("{what} depends on ghost state"));
            self.report(report.also(ghost, "ghost state is read here"));
        }
    }

    /// `break` or `continue` where a value of any type is expected.
    #[inline(never)]
    pub(crate) fn jump_as_value(&mut self, name: &ast::Name) -> Expr {
        let jump = Stmt { span: name.span, kind: self.jump(name) };
        make(name.span, self.infer.fresh(), ExprKind::Block(vec![jump], None))
    }
}

/// The first word of a statement.
fn keyword(statement: Span, word: &str) -> Span {
    Span { end: statement.start + word.len() as u32, ..statement }
}

fn scope_if_left(label: Label, body: Expr) -> Expr {
    if !body.leaves().contains(&label) {
        return body;
    }
    make(body.span, unit(), ExprKind::Scope(label, Box::new(body)))
}

/// A loop, in a scope if it has a `break`. The scope has the span of the keyword, which tells it from a round.
fn breakable(label: Label, word: Span, repeated: Stmt) -> StmtKind {
    if !crate::visit::left_scopes(&repeated).contains(&label) {
        return repeated.kind;
    }
    StmtKind::Expr(make(word, unit(), ExprKind::Scope(label, Box::new(block(word, vec![repeated])))))
}
