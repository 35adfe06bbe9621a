//! Traversals of HIR: [`Visitor`] reads, [`VisitorMut`] changes in place, [`preorder`] calls a closure.
//!
//! One macro defines both traits, so they visit the same parts in the same order. The default `visit_*` methods visit
//! the children, with the `walk_*` method of the same name. To handle a part, override its `visit_*` method. Call
//! `walk_*` in it at the end to handle parents first, at the start to handle children first, or not at all to skip
//! the children.
//!
//! Every `match` lists all variants, so that a new statement or expression compiles only with its children listed here.

pub(crate) mod declarations;

use crate::hir::{
    Clauses, Code, Condition, Countdown, CtorRef, Expr, ExprKind, Fire, LocalId, Pattern, PatternKind, Place,
    PlaceRoot, PlaceStepKind, Stmt, StmtKind, Ty,
};
use verdi_diagnostics::Span;

macro_rules! visitor {
    ($(#[$attribute:meta])* $name:ident $(, $mutable:ident)?) => {
        $(#[$attribute])*
        pub trait $name {
            /// Called for every type, with the place in the source of what has it.
            fn visit_ty(&mut self, _span: Span, _ty: &$($mutable)? Ty) {}

            /// Called for every constructor that is built, copied, read or matched.
            fn visit_ctor(&mut self, _ctor: &$($mutable)? CtorRef) {}

            /// Called for every variable that is read, bound or assigned.
            fn visit_local(&mut self, _local: &$($mutable)? LocalId) {}

            /// Called for a body with its parameters and variables.
            fn visit_code(&mut self, code: &$($mutable)? Code) {
                self.walk_code(code);
            }

            /// Called for every expression.
            fn visit_expr(&mut self, expr: &$($mutable)? Expr) {
                self.walk_expr(expr);
            }

            /// Called for every statement.
            fn visit_stmt(&mut self, stmt: &$($mutable)? Stmt) {
                self.walk_stmt(stmt);
            }

            /// Called for every pattern.
            fn visit_pattern(&mut self, pattern: &$($mutable)? Pattern) {
                self.walk_pattern(pattern);
            }

            /// Called for every place that is assigned or updated.
            fn visit_place(&mut self, place: &$($mutable)? Place) {
                self.walk_place(place);
            }

            /// Visits the parameters, the types of all variables, and the body.
            fn walk_code(&mut self, code: &$($mutable)? Code) {
                for param in &$($mutable)? code.params {
                    self.visit_local(param);
                }
                for (_, local) in &$($mutable)? code.locals {
                    self.visit_ty(local.span, &$($mutable)? local.ty);
                }
                self.visit_expr(&$($mutable)? code.body);
            }

            /// Visits the parts of an expression, then its type.
            fn walk_expr(&mut self, expr: &$($mutable)? Expr) {
                self.walk_expr_kind(expr.span, &$($mutable)? expr.kind);
                self.visit_ty(expr.span, &$($mutable)? expr.ty);
            }

            /// Visits the parts of an expression.
            fn walk_expr_kind(&mut self, span: Span, kind: &$($mutable)? ExprKind) {
                match kind {
                    ExprKind::Int(_)
                    | ExprKind::Bool(_)
                    | ExprKind::Str(_)
                    | ExprKind::Duration(_)
                    | ExprKind::Now(None)
                    | ExprKind::Param(_)
                    | ExprKind::SelfNode
                    | ExprKind::Field(_)
                    | ExprKind::FirstCaller
                    | ExprKind::Nodes(_)
                    | ExprKind::SingleNode(_)
                    | ExprKind::NetVar(_)
                    | ExprKind::Packets
                    | ExprKind::DistinctPackets
                    | ExprKind::Heads
                    | ExprKind::Trace
                    | ExprKind::Monitor(..)
                    | ExprKind::InnerState(None)
                    | ExprKind::Error => {}
                    ExprKind::Local(local) => self.visit_local(local),
                    ExprKind::NodeField(inner, _, _)
                    | ExprKind::NodeIs(inner, _)
                    | ExprKind::Queued(inner)
                    | ExprKind::Timers(inner)
                    | ExprKind::Waiting(inner)
                    | ExprKind::Now(Some(inner))
                    | ExprKind::Choose(inner)
                    | ExprKind::Inputs(inner)
                    | ExprKind::EffectsField(inner, _)
                    | ExprKind::InnerState(Some(inner)) => self.visit_expr(inner),
                    ExprKind::Get(record, ctor, _) => {
                        self.visit_ctor(ctor);
                        self.visit_expr(record);
                    }
                    ExprKind::Make(ctor, fields) => {
                        self.visit_ctor(ctor);
                        self.walk_exprs(fields);
                    }
                    ExprKind::Copy(ctor, base, changes) => {
                        self.visit_ctor(ctor);
                        self.visit_expr(base);
                        for (_, value) in changes {
                            self.visit_expr(value);
                        }
                    }
                    ExprKind::Tuple(parts)
                    | ExprKind::List(parts)
                    | ExprKind::Set(parts)
                    | ExprKind::InnerHandler(_, parts)
                    | ExprKind::Machine(_, parts)
                    | ExprKind::Op(_, parts)
                    | ExprKind::Wait(_, parts)
                    | ExprKind::CallProc(_, parts) => self.walk_exprs(parts),
                    ExprKind::Call(_, tys, args) => {
                        for ty in tys {
                            self.visit_ty(span, ty);
                        }
                        self.walk_exprs(args);
                    }
                    ExprKind::Apply(function, args) => {
                        self.visit_expr(function);
                        self.walk_exprs(args);
                    }
                    ExprKind::Map(entries) => {
                        for (key, value) in entries {
                            self.visit_expr(key);
                            self.visit_expr(value);
                        }
                    }
                    ExprKind::Comprehension(body, clauses)
                    | ExprKind::Fold(_, body, clauses)
                    | ExprKind::Quantifier(_, clauses, body) => {
                        self.walk_clauses(clauses);
                        self.visit_expr(body);
                    }
                    ExprKind::MapComprehension(key, value, clauses) => {
                        self.walk_clauses(clauses);
                        self.visit_expr(key);
                        self.visit_expr(value);
                    }
                    ExprKind::Count(clauses) => self.walk_clauses(clauses),
                    ExprKind::And(left, right) | ExprKind::Or(left, right) | ExprKind::Implies(left, right) => {
                        self.visit_expr(left);
                        self.visit_expr(right);
                    }
                    ExprKind::Is(value, pattern) => {
                        self.visit_expr(value);
                        self.visit_pattern(pattern);
                    }
                    ExprKind::If(condition, then, otherwise) => {
                        match condition {
                            Condition::Expr(test) => self.visit_expr(test),
                            Condition::Let(pattern, value) => {
                                self.visit_expr(value);
                                self.visit_pattern(pattern);
                            }
                        }
                        self.visit_expr(then);
                        if let Some(otherwise) = otherwise {
                            self.visit_expr(otherwise);
                        }
                    }
                    ExprKind::Match(value, arms) => {
                        self.visit_expr(value);
                        for arm in arms {
                            self.visit_pattern(&$($mutable)? arm.pattern);
                            self.visit_expr(&$($mutable)? arm.body);
                        }
                    }
                    ExprKind::Scope(_, body) => self.visit_expr(body),
                    ExprKind::Block(stmts, result) => {
                        for stmt in stmts {
                            self.visit_stmt(stmt);
                        }
                        if let Some(result) = result {
                            self.visit_expr(result);
                        }
                    }
                }
            }

            /// Visits each of several expressions.
            fn walk_exprs(&mut self, exprs: &$($mutable)? [Expr]) {
                for expr in exprs {
                    self.visit_expr(expr);
                }
            }

            /// Visits what is drawn from where, and the filter.
            fn walk_clauses(&mut self, clauses: &$($mutable)? Clauses) {
                for (pattern, source) in &$($mutable)? clauses.binders {
                    self.visit_expr(source);
                    self.visit_pattern(pattern);
                }
                if let Some(filter) = &$($mutable)? clauses.filter {
                    self.visit_expr(filter);
                }
            }

            /// Visits the parts of a statement.
            fn walk_stmt(&mut self, stmt: &$($mutable)? Stmt) {
                match &$($mutable)? stmt.kind {
                    StmtKind::Let(pattern, value) => {
                        self.visit_expr(value);
                        self.visit_pattern(pattern);
                    }
                    StmtKind::Assign(place, value) => {
                        self.visit_place(place);
                        self.visit_expr(value);
                    }
                    StmtKind::Update(place, _, args) => {
                        self.visit_place(place);
                        self.walk_exprs(args);
                    }
                    StmtKind::Expr(expr)
                    | StmtKind::Assert(expr, _)
                    | StmtKind::Loop(expr)
                    | StmtKind::Spawn { call: expr, .. }
                    | StmtKind::AddPacket(expr)
                    | StmtKind::RemovePacket(expr)
                    | StmtKind::Fire(Fire::Deliver(expr) | Fire::Crash(expr) | Fire::Reboot(expr)) => {
                        self.visit_expr(expr)
                    }
                    StmtKind::Send(what, node)
                    | StmtKind::Broadcast(what, node)
                    | StmtKind::Fire(Fire::Input { invocation: what, at: node })
                    | StmtKind::Fire(Fire::Timeout { timer: what, at: node }) => {
                        self.visit_expr(what);
                        self.visit_expr(node);
                    }
                    StmtKind::Output(body, caller) => {
                        self.visit_expr(body);
                        if let Some(caller) = caller {
                            self.visit_expr(caller);
                        }
                    }
                    StmtKind::For(pattern, source, body) => {
                        self.visit_expr(source);
                        self.visit_pattern(pattern);
                        self.visit_expr(body);
                    }
                    StmtKind::Return(value) => {
                        if let Some(value) = value {
                            self.visit_expr(value);
                        }
                    }
                    StmtKind::Start(_) | StmtKind::Stop(_) | StmtKind::Leave(_) => {}
                    StmtKind::Countdown(_, Countdown::Begin | Countdown::Clear) => {}
                    StmtKind::Countdown(_, Countdown::Set(it) | Countdown::EndWait(it) | Countdown::Require(it)) => {
                        self.visit_expr(it)
                    }
                    StmtKind::Countdown(_, Countdown::BeginWait(ticket, duration)) => {
                        self.visit_expr(ticket);
                        self.visit_expr(duration);
                    }
                }
            }

            /// Visits the type of a pattern, then its parts.
            fn walk_pattern(&mut self, pattern: &$($mutable)? Pattern) {
                self.visit_ty(pattern.span, &$($mutable)? pattern.ty);
                match &$($mutable)? pattern.kind {
                    PatternKind::Wildcard
                    | PatternKind::Int(_)
                    | PatternKind::Bool(_)
                    | PatternKind::Str(_)
                    | PatternKind::Error => {}
                    PatternKind::Bind(local) => self.visit_local(local),
                    PatternKind::Ctor(ctor, fields) => {
                        self.visit_ctor(ctor);
                        self.walk_patterns(fields);
                    }
                    PatternKind::List(front, rest) => {
                        if let Some(Some(rest)) = rest {
                            self.visit_local(rest);
                        }
                        self.walk_patterns(front);
                    }
                    PatternKind::Tuple(parts) | PatternKind::Or(parts) => self.walk_patterns(parts),
                }
            }

            /// Visits each of several patterns.
            fn walk_patterns(&mut self, patterns: &$($mutable)? [Pattern]) {
                for pattern in patterns {
                    self.visit_pattern(pattern);
                }
            }

            /// Visits the type of a place's root, the root, and each step with its index and type.
            fn walk_place(&mut self, place: &$($mutable)? Place) {
                let span = place.path.first().map_or_else(Span::default, |first| first.span);
                self.visit_ty(span, &$($mutable)? place.ty);
                match &$($mutable)? place.root {
                    PlaceRoot::Local(local) => self.visit_local(local),
                    PlaceRoot::Field(_) | PlaceRoot::NetVar(_) => {}
                }
                for step in &$($mutable)? place.path {
                    match &$($mutable)? step.kind {
                        PlaceStepKind::Field(ctor, _) => self.visit_ctor(ctor),
                        PlaceStepKind::ListIndex(index) | PlaceStepKind::MapKey(index) => self.visit_expr(index),
                    }
                    self.visit_ty(step.span, &$($mutable)? step.ty);
                }
            }
        }
    };
}

visitor! {
    /// Reads a tree. See the [module](self) for how to use it.
    Visitor
}

visitor! {
    /// Changes a tree in place. See the [module](self) for how to use it.
    VisitorMut, mut
}

/// A part of a tree, as [`preorder`] shows it.
#[derive(Clone, Copy, Debug)]
pub enum TreeNode<'a> {
    /// An expression.
    Expr(&'a Expr),
    /// A statement.
    Stmt(&'a Stmt),
    /// A place that is assigned or updated.
    Place(&'a Place),
    /// A pattern.
    Pattern(&'a Pattern),
}

impl<'a> From<&'a Expr> for TreeNode<'a> {
    fn from(expr: &'a Expr) -> Self {
        Self::Expr(expr)
    }
}

impl<'a> From<&'a Stmt> for TreeNode<'a> {
    fn from(stmt: &'a Stmt) -> Self {
        Self::Stmt(stmt)
    }
}

impl<'a> From<&'a Pattern> for TreeNode<'a> {
    fn from(pattern: &'a Pattern) -> Self {
        Self::Pattern(pattern)
    }
}

/// Calls `f` for an expression or pattern and everything inside it, parents before their children.
pub fn preorder<'a>(root: impl Into<TreeNode<'a>>, mut f: impl FnMut(TreeNode<'_>)) {
    // One visitor for all closures, so that the traversal is compiled once.
    let mut visitor = Preorder(&mut f);
    match root.into() {
        TreeNode::Expr(expr) => visitor.visit_expr(expr),
        TreeNode::Stmt(stmt) => visitor.visit_stmt(stmt),
        TreeNode::Place(place) => visitor.visit_place(place),
        TreeNode::Pattern(pattern) => visitor.visit_pattern(pattern),
    }
}

struct Preorder<'f>(&'f mut dyn FnMut(TreeNode<'_>));

impl Visitor for Preorder<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        (self.0)(TreeNode::Expr(expr));
        self.walk_expr(expr);
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        (self.0)(TreeNode::Stmt(stmt));
        self.walk_stmt(stmt);
    }

    fn visit_place(&mut self, place: &Place) {
        (self.0)(TreeNode::Place(place));
        self.walk_place(place);
    }

    fn visit_pattern(&mut self, pattern: &Pattern) {
        (self.0)(TreeNode::Pattern(pattern));
        self.walk_pattern(pattern);
    }
}

/// Calls `f` for some expressions, for everything inside them, and once for each function that is called there.
pub fn preorder_with_calls<'p>(
    program: &'p crate::hir::Program,
    exprs: impl IntoIterator<Item = &'p Expr>,
    mut f: impl FnMut(TreeNode<'_>),
) {
    let mut open: Vec<&Expr> = exprs.into_iter().collect();
    let mut called = std::collections::BTreeSet::new();
    while let Some(expr) = open.pop() {
        preorder(expr, |it| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Call(function, ..), .. }) = it
                && called.insert(*function)
            {
                open.push(&program.fns[*function].code.body);
            }
            f(it);
        });
    }
}

/// The scopes around a tree that it may leave.
pub(crate) fn left_scopes<'a>(
    tree: impl Into<TreeNode<'a>>,
) -> std::collections::BTreeSet<crate::hir::Label> {
    let (mut own, mut left) = (Vec::new(), std::collections::BTreeSet::new());
    preorder(tree, |node| match node {
        TreeNode::Expr(Expr { kind: ExprKind::Scope(label, _), .. }) => own.push(*label),
        TreeNode::Stmt(Stmt { kind: StmtKind::Leave(label), .. }) if !own.contains(label) => {
            left.insert(*label);
        }
        _ => {}
    });
    left
}
