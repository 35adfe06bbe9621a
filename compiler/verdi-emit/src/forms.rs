//! Classifies expressions and patterns. The matches here list every variant of HIR, so that the other modules do not have to.

use verdi_hir::hir::{Arm, Condition, Expr, ExprKind, FieldId, LocalId, Pattern, PatternKind, ProcId, Stmt};
use verdi_hir::visit::{self, TreeNode};

/// What an expression does itself, apart from its parts.
pub(crate) enum Form<'a> {
    /// Reads a variable.
    Local(LocalId),
    /// Reads a field of the node.
    Field(FieldId),
    /// Runs a proc of the node with these arguments.
    Proc(ProcId, &'a [Expr]),
    /// Chooses one of two branches by a condition.
    If(&'a Condition, &'a Expr, Option<&'a Expr>),
    /// Chooses one of several arms by a value.
    Match(&'a Expr, &'a [Arm]),
    /// Runs statements, and then computes a value.
    Block(&'a [Stmt], Option<&'a Expr>),
    /// Computes a value from its parts.
    Value,
}

impl<'a> Form<'a> {
    pub(crate) fn of(e: &'a Expr) -> Self {
        match &e.kind {
            ExprKind::Local(local) => Self::Local(*local),
            ExprKind::Field(field) => Self::Field(*field),
            ExprKind::CallProc(proc, args) => Self::Proc(*proc, args),
            ExprKind::If(condition, then, otherwise) => Self::If(condition, then, otherwise.as_deref()),
            ExprKind::Match(value, arms) => Self::Match(value, arms),
            ExprKind::Block(stmts, result) => Self::Block(stmts, result.as_deref()),
            ExprKind::Scope(..)
            | ExprKind::Int(_)
            | ExprKind::Bool(_)
            | ExprKind::Str(_)
            | ExprKind::Param(_)
            | ExprKind::SelfNode
            | ExprKind::NodeField(..)
            | ExprKind::FirstCaller
            | ExprKind::NodeIs(..)
            | ExprKind::Nodes(_)
            | ExprKind::SingleNode(_)
            | ExprKind::NetVar(_)
            | ExprKind::Packets
            | ExprKind::DistinctPackets
            | ExprKind::Heads
            | ExprKind::Queued(_)
            | ExprKind::Timers(_)
            | ExprKind::Inputs(_)
            | ExprKind::Trace
            | ExprKind::Monitor(..)
            | ExprKind::Choose(_)
            | ExprKind::Apply(..)
            | ExprKind::Wait(..)
            | ExprKind::Waiting(_)
            | ExprKind::Duration(_)
            | ExprKind::Now(_)
            | ExprKind::Tuple(_)
            | ExprKind::List(_)
            | ExprKind::Set(_)
            | ExprKind::Map(_)
            | ExprKind::Comprehension(..)
            | ExprKind::MapComprehension(..)
            | ExprKind::Count(_)
            | ExprKind::Fold(..)
            | ExprKind::Quantifier(..)
            | ExprKind::Make(..)
            | ExprKind::Copy(..)
            | ExprKind::Get(..)
            | ExprKind::EffectsField(..)
            | ExprKind::InnerState(_)
            | ExprKind::InnerHandler(..)
            | ExprKind::Machine(..)
            | ExprKind::Op(..)
            | ExprKind::And(..)
            | ExprKind::Or(..)
            | ExprKind::Implies(..)
            | ExprKind::Is(..)
            | ExprKind::Call(..)
            | ExprKind::Error => Self::Value,
        }
    }
}

/// Whether an expression has no effect as a statement, so that it can be removed.
pub(crate) fn is_empty(e: &Expr) -> bool {
    if let ExprKind::Tuple(parts) = &e.kind {
        return parts.iter().all(is_empty);
    }
    match Form::of(e) {
        Form::Block(stmts, result) => stmts.is_empty() && result.is_none_or(is_empty),
        Form::Local(_) => true,
        Form::Value => matches!(e.kind, ExprKind::Int(_) | ExprKind::Bool(_) | ExprKind::Param(_)),
        Form::Field(_) | Form::Proc(..) | Form::If(..) | Form::Match(..) => false,
    }
}

/// The variables that a pattern binds.
pub(crate) fn bound_variables(pattern: &Pattern, into: &mut Vec<LocalId>) {
    visit::preorder(pattern, |node| {
        let TreeNode::Pattern(pattern) = node else { return };
        match &pattern.kind {
            PatternKind::Bind(local) | PatternKind::List(_, Some(Some(local))) => into.push(*local),
            PatternKind::List(_, None | Some(None))
            | PatternKind::Wildcard
            | PatternKind::Int(_)
            | PatternKind::Bool(_)
            | PatternKind::Str(_)
            | PatternKind::Ctor(..)
            | PatternKind::Tuple(_)
            | PatternKind::Or(_)
            | PatternKind::Error => {}
        }
    });
}
