//! The loops at which a step is cut into pieces: those over the effects of the subject, and those that
//! deliver messages to it.
//!
//! A round of such a loop becomes the handler of an input, which may arrive at any time. The input has the
//! element, and the values of the variables from before the loop. No event begins that handler, so it may
//! call the subject only if the subject's network delivers at any time.

use std::collections::BTreeSet;
use verdi_core::Span;
use verdi_hir::hir::{
    Code, EventClass, Expr, ExprKind, Kind, LocalId, Pattern, PatternKind, PlaceRoot, Stmt, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

/// What a loop does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loop {
    /// It runs over this field of `S.Effects`.
    Effects(u32),
    /// Its text calls `inner.message`.
    Deliveries,
}

impl Loop {
    /// `None` for an ordinary loop.
    pub(crate) fn of(source: &Expr, body: &Expr) -> Option<Self> {
        if let ExprKind::EffectsField(_, field) = source.kind {
            return Some(Self::Effects(field));
        }
        let mut delivers = false;
        preorder(body, |it| {
            delivers |= matches!(
                it,
                TreeNode::Expr(Expr { kind: ExprKind::InnerHandler(EventClass::Message, _), .. })
            );
        });
        delivers.then_some(Self::Deliveries)
    }
}

/// Such a loop in some code.
pub(super) struct CutLoop<'c> {
    pub(super) code: &'c Code,
    pub(super) span: Span,
    pub(super) kind: Loop,
    pub(super) pattern: Pattern,
    pub(super) body: Expr,
}

impl<'c> CutLoop<'c> {
    /// Those in the handlers and procs of a kind of node.
    pub(super) fn all_of(kind: &'c Kind) -> Vec<Self> {
        let handlers = kind.handlers.iter().map(|handler| &handler.code);
        let mut found = Vec::new();
        for code in handlers.chain(kind.procs.values().map(|procedure| &procedure.code)) {
            preorder(&code.body, |it| {
                if let TreeNode::Stmt(Stmt { span, kind: StmtKind::For(pattern, source, body) }) = it
                    && let Some(kind) = Loop::of(source, body)
                {
                    found.push(Self {
                        code,
                        span: *span,
                        kind,
                        pattern: pattern.clone(),
                        body: body.clone(),
                    });
                }
            });
        }
        found
    }

    /// The code of one round, and patterns for its element and for the [outer variables](outer_variables).
    pub(super) fn round(&self) -> (Code, Vec<Pattern>) {
        let mut patterns = vec![self.pattern.clone()];
        for local in outer_variables(&self.pattern, &self.body) {
            let ty = self.code.locals[local].ty.clone();
            patterns.push(Pattern { span: self.pattern.span, ty, kind: PatternKind::Bind(local) });
        }

        // A `break` ends the round.
        let mut body = self.body.clone();
        for label in self.body.leaves() {
            body = Expr {
                span: body.span,
                ty: Ty::Tuple(Vec::new()),
                kind: ExprKind::Scope(label, Box::new(body)),
            };
        }
        (Code { body, ..self.code.clone() }, patterns)
    }
}

/// The variables from before a loop that its body uses.
pub(crate) fn outer_variables(pattern: &Pattern, body: &Expr) -> BTreeSet<LocalId> {
    let mut used = BTreeSet::new();
    preorder(body, |it| match it {
        TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. }) => _ = used.insert(*local),
        TreeNode::Place(place) => {
            if let PlaceRoot::Local(local) = place.root {
                used.insert(local);
            }
        }
        TreeNode::Expr(_) | TreeNode::Stmt(_) | TreeNode::Pattern(_) => {}
    });
    &(&used - &declared_in(pattern)) - &declared_in(body)
}

fn declared_in<'a>(code: impl Into<TreeNode<'a>>) -> BTreeSet<LocalId> {
    let mut declared = BTreeSet::new();
    preorder(code, |it| {
        if let TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) = it {
            declared.insert(*local);
        }
    });
    declared
}

/// The call of `inner.message` that each round of a loop makes, if its element and the outer variables are
/// all that the arguments depend on. Such a loop *promises* to deliver one known packet for each element.
pub(crate) fn promised_call(body: &Expr) -> Option<&Expr> {
    let mut may_end_early = false;
    preorder(body, |it| {
        may_end_early |=
            matches!(it, TreeNode::Stmt(Stmt { kind: StmtKind::Leave(_) | StmtKind::Return(_), .. }));
    });
    certain_call(body, &declared_in(body)).filter(|_| !may_end_early)
}

/// A call that no condition or loop surrounds, and whose arguments read none of the variables `inside`.
fn certain_call<'e>(expr: &'e Expr, inside: &BTreeSet<LocalId>) -> Option<&'e Expr> {
    match &expr.kind {
        ExprKind::InnerHandler(EventClass::Message, args) => {
            args.iter().all(|arg| is_from_outside(arg, inside)).then_some(expr)
        }
        ExprKind::CallProc(_, args) => args.iter().find_map(|arg| certain_call(arg, inside)),
        ExprKind::Block(statements, last) => {
            let values = statements.iter().filter_map(|statement| match &statement.kind {
                StmtKind::Let(_, value) | StmtKind::Expr(value) => Some(value),
                _ => None,
            });
            values.chain(last.as_deref()).find_map(|value| certain_call(value, inside))
        }
        _ => None,
    }
}

fn is_from_outside(expr: &Expr, inside: &BTreeSet<LocalId>) -> bool {
    match &expr.kind {
        ExprKind::Local(local) => !inside.contains(local),
        ExprKind::Get(record, ..) => is_from_outside(record, inside),
        _ => false,
    }
}

/// Visits some code of a kind of node, and that of all procs which it may run.
pub(crate) fn preorder_with_procs(kind: &Kind, code: &Expr, mut visit: impl FnMut(TreeNode<'_>)) {
    let mut called = BTreeSet::new();
    let mut left = vec![code];
    while let Some(code) = left.pop() {
        preorder(code, |it| {
            if let TreeNode::Expr(Expr { kind: ExprKind::CallProc(id, _), .. }) = it
                && called.insert(*id)
            {
                left.push(&kind.procs[*id].code.body);
            }
            visit(it);
        });
    }
}
