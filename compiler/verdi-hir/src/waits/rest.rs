//! Changes of code around its waits: its operands, its variables, and what it cannot reach.

use super::assign;
use crate::build::{self, block_with, boolean, either, int, named, run};
use crate::check::{diverges, diverges_stmt};
use crate::hir::{
    Code, Condition, Expr, ExprKind, Local, LocalId, Pattern, PatternKind, PlaceStepKind, Stmt, StmtKind, Ty,
};
use crate::visit::{TreeNode, Visitor, VisitorMut, preorder};
use cranelift_entity::PrimaryMap;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::Op;

pub(super) type Locals = PrimaryMap<LocalId, Local>;

/// Whether an expression may wait.
pub fn waits(expr: &Expr) -> bool {
    let mut found = false;
    preorder(expr, |node| found |= matches!(node, TreeNode::Expr(Expr { kind: ExprKind::Wait(..), .. })));
    found
}

/// The parts of an expression that are always evaluated, and before any others, from left to right. Comprehensions have no waits.
pub(crate) fn operands(expr: &mut Expr) -> Vec<&mut Expr> {
    match &mut expr.kind {
        ExprKind::Tuple(parts)
        | ExprKind::List(parts)
        | ExprKind::Set(parts)
        | ExprKind::Make(_, parts)
        | ExprKind::Op(_, parts)
        | ExprKind::Call(_, _, parts)
        | ExprKind::CallProc(_, parts)
        | ExprKind::Wait(_, parts) => parts.iter_mut().collect(),
        ExprKind::Map(entries) => entries.iter_mut().flat_map(|(key, value)| [key, value]).collect(),
        ExprKind::Copy(_, base, changes) => {
            std::iter::once(&mut **base).chain(changes.iter_mut().map(|(_, value)| value)).collect()
        }
        ExprKind::Get(first, ..)
        | ExprKind::NodeIs(first, _)
        | ExprKind::Choose(first)
        | ExprKind::Is(first, _)
        | ExprKind::And(first, _)
        | ExprKind::Or(first, _)
        | ExprKind::Implies(first, _)
        | ExprKind::If(Condition::Expr(first) | Condition::Let(_, first), ..)
        | ExprKind::Match(first, _) => vec![first],
        _ => Vec::new(),
    }
}

/// The same for a statement.
pub(crate) fn stmt_operands(stmt: &mut Stmt) -> Vec<&mut Expr> {
    let (place, others): (_, Vec<&mut Expr>) = match &mut stmt.kind {
        StmtKind::Assign(place, value) => (Some(place), vec![value]),
        StmtKind::Update(place, _, args) => (Some(place), args.iter_mut().collect()),
        StmtKind::Let(_, value) | StmtKind::Expr(value) | StmtKind::Assert(value, _) => (None, vec![value]),
        StmtKind::For(_, source, _) => (None, vec![source]),
        StmtKind::Send(what, to) | StmtKind::Broadcast(what, to) => (None, vec![what, to]),
        StmtKind::Output(what, to) => (None, std::iter::once(what).chain(to).collect()),
        StmtKind::Return(value) => (None, value.iter_mut().collect()),
        StmtKind::Spawn { call, .. } => (None, vec![call]),
        StmtKind::Start(_) | StmtKind::Stop(_) | StmtKind::Loop(_) | StmtKind::Leave(_) => (None, Vec::new()),
        StmtKind::Countdown(_, change) => (None, change.operands_mut()),
        StmtKind::AddPacket(_) | StmtKind::RemovePacket(_) | StmtKind::Fire(_) => (None, Vec::new()),
    };
    let indices =
        place.into_iter().flat_map(|place| &mut place.path).filter_map(|step| match &mut step.kind {
            PlaceStepKind::ListIndex(index) | PlaceStepKind::MapKey(index) => Some(index),
            PlaceStepKind::Field(..) => None,
        });
    indices.chain(others).collect()
}

/// Whether an expression has the same value whenever it is evaluated.
pub(super) fn is_fixed(expr: &Expr, locals: &Locals) -> bool {
    match expr.kind {
        ExprKind::Int(_)
        | ExprKind::Bool(_)
        | ExprKind::Str(_)
        | ExprKind::Duration(_)
        | ExprKind::Param(_) => true,
        ExprKind::SelfNode | ExprKind::SingleNode(_) | ExprKind::Nodes(_) | ExprKind::FirstCaller => true,
        ExprKind::Local(local) => !locals[local].mutable,
        _ => false,
    }
}

/// Puts into variables what has been computed when a wait begins: earlier operands, and what is left for the loops around it.
pub(super) fn name_intermediates(body: &mut Expr, locals: &mut Locals) {
    Intermediates(locals).visit_expr(body);
}

struct Intermediates<'l>(&'l mut Locals);

impl Intermediates<'_> {
    fn name(&mut self, mut operands: Vec<&mut Expr>, stmts: &mut Vec<Stmt>) {
        operands.truncate(operands.iter().rposition(|operand| waits(operand)).unwrap_or(0));
        for operand in operands {
            if !is_fixed(operand, self.0) {
                *operand = named(self.0, stmts, "#operand", operand.clone());
            }
        }
    }

    /// `var left = source; for x in left { left := left.drop(1); … }`.
    fn count_down(&mut self, stmt: &mut Stmt, stmts: &mut Vec<Stmt>) {
        let StmtKind::For(pattern, source, body) = &mut stmt.kind else { return };
        if !waits(body) {
            return;
        }
        let (span, ty) = (source.span, Ty::List(Box::new(pattern.ty.clone())));
        let list = match source.ty {
            Ty::Set(_) => build::op(ty.clone(), Op::SetToList, vec![source.clone()]),
            Ty::Map(..) => build::op(ty.clone(), Op::MapToList, vec![source.clone()]),
            _ => source.clone(),
        };
        let left = self.0.push(build::variable("#left", span, ty.clone(), true));
        stmts.push(build::define(span, left, list));
        *source = build::read(span, left, ty.clone());
        let next = assign(source, build::op(ty, Op::ListDrop, vec![source.clone(), int(span, 1)]));
        *body = build::block(body.span, vec![next, run(body.clone())]);
    }
}

impl VisitorMut for Intermediates<'_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        if !waits(expr) {
            return;
        }
        self.walk_expr(expr);
        let mut before = Vec::new();
        if let ExprKind::Block(stmts, _) = &mut expr.kind {
            for mut stmt in std::mem::take(stmts) {
                self.name(stmt_operands(&mut stmt), stmts);
                self.count_down(&mut stmt, stmts);
                stmts.push(stmt);
            }
        }
        self.name(operands(expr), &mut before);
        if !before.is_empty() {
            *expr = block_with(expr.span, before, expr.clone());
        }
    }
}

/// The variables that some code mentions, and those among them that it binds.
#[derive(Default)]
pub(super) struct Variables {
    all: BTreeSet<LocalId>,
    bound: BTreeSet<LocalId>,
}

impl Variables {
    fn of(expr: &Expr) -> Self {
        let mut found = Self::default();
        found.visit_expr(expr);
        found
    }

    pub(super) fn of_stmts(stmts: &[Stmt]) -> Self {
        let mut found = Self::default();
        stmts.iter().for_each(|stmt| found.visit_stmt(stmt));
        found
    }

    /// Those that the code needs and does not bind.
    pub(super) fn free(&self) -> BTreeSet<LocalId> {
        &self.all - &self.bound
    }
}

impl Visitor for Variables {
    fn visit_local(&mut self, local: &LocalId) {
        self.all.insert(*local);
    }

    fn visit_pattern(&mut self, pattern: &Pattern) {
        if let PatternKind::Bind(local) | PatternKind::List(_, Some(Some(local))) = pattern.kind {
            self.bound.insert(local);
        }
        self.walk_pattern(pattern);
    }
}

/// The variables that an expression needs and does not bind.
pub(crate) fn free_variables(expr: &Expr) -> BTreeSet<LocalId> {
    Variables::of(expr).free()
}

/// The variables that a pattern binds.
pub(super) fn bound_variables(pattern: &Pattern) -> BTreeSet<LocalId> {
    let mut found = Variables::default();
    found.visit_pattern(pattern);
    found.bound
}

struct Rename(BTreeMap<LocalId, LocalId>);

impl VisitorMut for Rename {
    fn visit_local(&mut self, local: &mut LocalId) {
        *local = self.0.get(local).copied().unwrap_or(*local);
    }
}

/// Code that has only those of `locals` that it mentions, in the same order.
pub(super) fn with_used_variables(params: Vec<LocalId>, body: Expr, locals: &Locals) -> Code {
    let mut used = Variables::of(&body).all;
    used.extend(&params);
    let mut code = Code { params, locals: Locals::new(), body };
    let renamed = used.into_iter().map(|local| (local, code.locals.push(locals[local].clone()))).collect();
    Rename(renamed).visit_code(&mut code);
    code
}

/// A copy of an expression that binds other variables.
pub(crate) fn with_own_variables(expr: &Expr, locals: &mut Locals) -> Expr {
    let bound = Variables::of(expr).bound.into_iter();
    let mut copy = expr.clone();
    Rename(bound.map(|local| (local, locals.push(locals[local].clone()))).collect()).visit_expr(&mut copy);
    copy
}

/// Removes what cannot be reached after a `return`, so that nothing uses the value of an expression that has none.
pub(super) fn prune(body: &mut Expr) {
    Unreached.visit_expr(body);
    Connectives.visit_expr(body);
}

struct Unreached;

/// The parts of `test && end`, where `end` returns.
fn never_true(expr: &Expr) -> Option<(Expr, Expr)> {
    match &expr.kind {
        ExprKind::And(test, end) if diverges(end) => Some((Expr::clone(test), Expr::clone(end))),
        _ => None,
    }
}

fn first_end(operands: Vec<&mut Expr>) -> Option<Expr> {
    let at = operands.iter().position(|operand| diverges(operand))?;
    let end = operands[at].clone();
    // What comes before it may have effects or faults.
    let is_plain = |it: &Expr| matches!(it.kind, ExprKind::Local(_)) || is_fixed(it, &Locals::new());
    let before: Vec<Stmt> =
        operands[..at].iter().filter(|it| !is_plain(it)).map(|it| run(Expr::clone(it))).collect();
    Some(if before.is_empty() { end } else { block_with(end.span, before, end) })
}

impl VisitorMut for Unreached {
    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        self.walk_stmt(stmt);
        if let Some(end) = first_end(stmt_operands(stmt)) {
            stmt.kind = StmtKind::Expr(end);
        }
    }

    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        let (span, ty) = (expr.span, expr.ty.clone());
        if let Some(end) = first_end(operands(expr)) {
            *expr = Expr { span, ty, kind: ExprKind::Block(vec![run(end)], None) };
            return;
        }
        let simpler = match &mut expr.kind {
            ExprKind::Block(stmts, result) => {
                if let Some(at) = stmts.iter().position(diverges_stmt) {
                    stmts.truncate(at + 1);
                    *result = None;
                }
                None
            }
            ExprKind::And(left, _) if never_true(left).is_some() => Some(Expr::clone(left)),
            ExprKind::And(left, right) => {
                never_true(right).map(|(test, end)| build::and(build::and(Expr::clone(left), test), end))
            }
            ExprKind::Or(left, right) if diverges(right) => {
                Some(either(ty, Expr::clone(left), boolean(span, true), Expr::clone(right)))
            }
            ExprKind::Implies(left, right) => never_true(left)
                .or_else(|| diverges(right).then(|| (Expr::clone(left), Expr::clone(right))))
                .map(|(test, end)| either(ty, test, end, boolean(span, true))),
            ExprKind::If(Condition::Expr(condition), then, _) => {
                if let Some((test, end)) = never_true(condition) {
                    (**condition, **then) =
                        (test, Expr { span, ty, kind: ExprKind::Block(vec![run(end)], None) });
                }
                None
            }
            _ => None,
        };
        simpler.into_iter().for_each(|simpler| *expr = simpler);
    }
}

/// Turns each `test && end` that is left into an `if`.
struct Connectives;

impl VisitorMut for Connectives {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        if let Some((test, end)) = never_true(expr) {
            *expr = either(Ty::Bool, test, end, boolean(expr.span, false));
        }
    }
}

/// Calls `f` for each expression, children first.
pub(super) fn change_exprs(body: &mut Expr, f: impl FnMut(&mut Expr)) {
    struct Each<F>(F);
    impl<F: FnMut(&mut Expr)> VisitorMut for Each<F> {
        fn visit_expr(&mut self, expr: &mut Expr) {
            self.walk_expr(expr);
            self.0(expr);
        }
    }
    Each(f).visit_expr(body);
}

/// The same for each statement.
pub(crate) fn change_stmts(body: &mut Expr, mut f: impl FnMut(&mut Stmt)) {
    change_exprs(body, |expr| {
        if let ExprKind::Block(stmts, _) = &mut expr.kind {
            stmts.iter_mut().for_each(&mut f);
        }
    });
}
