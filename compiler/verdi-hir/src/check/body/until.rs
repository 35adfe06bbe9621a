//! The names that the condition of an `await until` binds, in the rest of its block.
//!
//! If one of them is read there, the step that resumes matches the condition again:
//! `await until e is p` becomes `let (names) = { await until e is p; match e { p => (names) } }`.
//! Otherwise the wait stays as it is, because checkpoints identify a program by its Core.

use super::BodyChecker;
use super::build::make;
use super::effects::EffectFree;
use crate::build;
use crate::hir::{Arm, Expr, ExprKind, Local, LocalId, PatternKind, Stmt, StmtKind};
use crate::visit::{TreeNode, VisitorMut, preorder};
use crate::waits::{free_variables, with_own_variables};
use cranelift_entity::PrimaryMap;
use rustc_hash::FxHashMap;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// Words with a meaning in handlers, which a variable of their name would hide.
const WORDS: &[&str] = &["self", "now", "yield", "break", "continue", "all", "majority", "old"];

/// The names that the conditions of the waits in a body bind.
#[derive(Default)]
pub(crate) struct UntilNames {
    /// The names from the blocks around the current code, the latest last.
    open: Vec<BoundName>,
    /// For the span of a wait, the variables of its condition that are read after it.
    needed: FxHashMap<Span, Vec<LocalId>>,
}

struct BoundName {
    local: LocalId,
    /// The number of scopes around its wait.
    depth: usize,
    meaning: Meaning,
}

/// What a name of a condition means after the wait.
enum Meaning {
    /// The variable of the condition.
    Bound { wait: Span, is_read_by_condition: bool },
    /// What it meant before: this variable, or else a field, parameter, constant, function or word.
    Earlier { variable: Option<LocalId>, first_read: Option<Span> },
}

impl BodyChecker<'_, '_> {
    /// Checks the condition of the `await until` at `wait`, and brings its new names into scope.
    pub(crate) fn until_condition(&mut self, wait: Span, e: &ast::Expr) -> Expr {
        let (test, bound) = self.with_bindings(|b| b.without_effects(EffectFree::Until, |b| b.cond(e)));
        for local in bound {
            let name = self.locals[local].name.clone();
            let meaning = if self.has_meaning(&name) {
                Meaning::Earlier { variable: self.find_local(&name), first_read: None }
            } else {
                self.name_local(&name, local);
                Meaning::Bound { wait, is_read_by_condition: std::mem::take(&mut self.info[local].used) }
            };
            self.until.open.push(BoundName { local, depth: self.scopes.len(), meaning });
        }
        test
    }

    /// Whether a variable of this name would hide something. Constants are among the callable names.
    fn has_meaning(&self, name: &str) -> bool {
        // Elsewhere the wait is an error, and its names should cause no others.
        self.is_at_node()
            && (self.is_declared(name)
                || WORDS.contains(&name)
                || self.checker.ghost_state(self.env.owner, name).is_some()
                || self.callable_names().iter().any(|known| known.as_str() == name))
    }

    /// Records a read of a name, in case it has kept its earlier meaning after a wait.
    pub(super) fn note_read_after_until(&mut self, name: &ast::Name) {
        let is_named = |bound: &BoundName| self.locals[bound.local].name == name.text;
        let Some(at) = self.until.open.iter().rposition(is_named) else { return };

        let found = self.find_local(&name.text);
        if let Meaning::Earlier { variable, first_read } = &mut self.until.open[at].meaning
            && *variable == found
        {
            first_read.get_or_insert(name.span);
        }
    }

    /// Ends the names from the waits of the innermost block, whose scope is still open.
    pub(super) fn close_until_names(&mut self) {
        let first = self.until.open.partition_point(|bound| bound.depth < self.scopes.len());
        for BoundName { local, meaning, .. } in self.until.open.split_off(first) {
            match meaning {
                Meaning::Bound { wait, .. } if self.info[local].used => {
                    self.until.needed.entry(wait).or_default().push(local);
                }
                Meaning::Bound { is_read_by_condition, .. } => self.info[local].used = is_read_by_condition,
                Meaning::Earlier { first_read: Some(read), .. } => self.warn_of_earlier_meaning(read, local),
                Meaning::Earlier { first_read: None, .. } => {}
            }
        }
    }

    fn warn_of_earlier_meaning(&mut self, read: Span, local: LocalId) {
        let Local { name, span, .. } = self.locals[local].clone();
        let message = format!("`{name}` still means what it did before the `await until`");
        self.report(
            Diagnostic::warning(codes::V0612, read, message)
                .also(span, format!("this `{name}` is in scope only in the condition"))
                .note("to use the matched value after the wait, give it another name"),
        );
        self.info[local].exempt = true;
    }

    /// Gives their values to the names that are read after their waits. The body has its final types.
    pub(super) fn bind_until_names(&mut self, body: &mut Expr) {
        if !self.until.needed.is_empty() {
            Rematcher { needed: &self.until.needed, locals: &mut self.locals }.visit_expr(body);
        }
    }
}

/// Turns each wait whose names are needed into a `let`.
struct Rematcher<'r> {
    needed: &'r FxHashMap<Span, Vec<LocalId>>,
    locals: &'r mut PrimaryMap<LocalId, Local>,
}

impl VisitorMut for Rematcher<'_> {
    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        self.walk_stmt(stmt);
        let StmtKind::Expr(wait) = &stmt.kind else { return };
        let ExprKind::Wait(_, operands) = &wait.kind else { return };
        let Some(needed) = self.needed.get(&wait.span) else { return };

        // The `let` takes over the variables of the condition, so both copies of it get new ones.
        let span = stmt.span;
        let values =
            match_again(&operands[0], build::read_all(operands[0].span.after(), needed, self.locals));
        let values = with_own_variables(&values, self.locals);
        let wait = build::run(with_own_variables(wait, self.locals));

        let pattern = build::bind_all(span, needed, self.locals);
        stmt.kind = StmtKind::Let(pattern, build::block_with(span, vec![wait], values));
    }
}

/// Evaluates `body` with the variables that it needs from a condition, which is known to hold.
fn match_again(condition: &Expr, body: Expr) -> Expr {
    let (subject, pattern) = match &condition.kind {
        ExprKind::And(left, right) => return match_again(left, match_again(right, body)),
        ExprKind::Is(subject, pattern) => (subject, pattern),
        _ => return body,
    };

    let free = free_variables(&body);
    let mut is_needed = false;
    preorder(pattern, |node| {
        if let TreeNode::Pattern(part) = node
            && let PatternKind::Bind(local) | PatternKind::List(_, Some(Some(local))) = part.kind
        {
            is_needed |= free.contains(&local);
        }
    });
    if !is_needed {
        return body;
    }

    let ty = body.ty.clone();
    make(condition.span, ty, ExprKind::Match(subject.clone(), vec![Arm { pattern: pattern.clone(), body }]))
}
