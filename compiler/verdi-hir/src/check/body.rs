//! The checker of one body: its environment, its variables, and the checks that need final types.

pub(super) mod args;
mod bindings;
pub(super) mod build;
mod call;
mod collections;
pub(super) mod cond;
mod conversions;
mod ctor;
mod dead_writes;
pub(super) mod effects;
pub(super) mod expr;
mod fields;
pub(super) mod flow;
mod foreign;
mod foreign_functions;
pub(super) mod foreign_services;
pub(super) mod foreign_words;
pub(super) mod infer;
mod let_else;
mod loops;
pub(super) mod method;
mod names;
mod operators;
mod pattern;
pub(super) mod place;
mod specification;
mod stmt;
pub(super) mod summaries;
pub(super) mod taint;
pub(super) mod time;
mod traps;
mod until;
pub(super) mod usefulness;

use super::Checker;
use super::functions::literals::Literals;
use super::proofs::ghost_code::GhostCode;
use super::resolve::owner::Owner;
use super::resolve::types::{TypeScope, size};
use crate::editor::KnownLocal;
use crate::hir::{
    Code, Condition, Expr, ExprKind, KindId, Local, LocalId, NetworkId, Pattern, ProcId, Stmt, StmtKind, Ty,
    TyParamId,
};
use crate::order::WrittenOrder;
use crate::visit::{Visitor, VisitorMut};
use build::unit;
use cranelift_entity::{PrimaryMap, SecondaryMap};
use effects::EffectFree;
use indexmap::IndexMap;
use infer::{Infer, PARTS_MAX, subst};
use loops::Loops;
use rustc_hash::FxBuildHasher;
use smol_str::SmolStr;
use std::fmt;
use summaries::{BodyId, Effects};
use taint::Taint;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The context of a body, which decides what it may read and do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Context {
    /// An initial value, argument or bound. It may read parameters, and `self` if it initialises a field.
    Const,
    /// What a system `requires`. It may read parameters and name nodes.
    Requirement,
    /// A function.
    Fn,
    /// The guard or body of a handler.
    Handler,
    /// A proc.
    Proc(ProcId),
    /// A property, or the expectation of a test. It may read the whole world.
    World,
    /// A monitor.
    Monitor,
    /// A rule of a network, with its domains and guards.
    Rule,
    /// The `lift` of a transformer.
    RefinementMapping,
}

/// The environment of a body: what its names may refer to.
#[derive(Clone, Debug)]
pub(crate) struct Env {
    pub(crate) module: usize,
    pub(crate) owner: Owner,
    /// The kind of node that runs it.
    pub(crate) kind: Option<KindId>,
    pub(crate) context: Context,
    pub(crate) ty_params: Vec<(SmolStr, TyParamId)>,
    /// The network whose variables it can read, in rules, checks and tests.
    pub(crate) network: Option<NetworkId>,
    /// The state of the monitor that it belongs to.
    pub(crate) monitor: Vec<(SmolStr, Span, Ty)>,
    /// Whether it can read the state of all monitors.
    pub(crate) reads_monitors: bool,
    /// Whether it is the initial value of a field of a monitor.
    pub(crate) initializes_monitor: bool,
    /// The type arguments of the owner, in a check or test of a generic system.
    pub(crate) ty_args: Vec<(TyParamId, Ty)>,
    /// The number of value parameters that it can read. A default can read those before it.
    pub(crate) params_seen: usize,
    /// In a mapping of `refines`: the name that qualifies the members of the specification, and that system.
    pub(crate) specification: Option<(SmolStr, crate::hir::SystemId)>,
}

impl Env {
    pub(crate) fn new(module: usize, owner: Owner, context: Context) -> Self {
        Self {
            module,
            owner,
            kind: None,
            context,
            ty_params: Vec::new(),
            network: None,
            monitor: Vec::new(),
            reads_monitors: false,
            initializes_monitor: false,
            ty_args: Vec::new(),
            params_seen: usize::MAX,
            specification: None,
        }
    }

    pub(crate) fn at_kind(mut self, kind: KindId) -> Self {
        self.kind = Some(kind);
        self
    }

    /// A type of the owner, with type arguments substituted.
    pub(crate) fn here(&self, ty: Ty) -> Ty {
        if self.ty_args.is_empty() { ty } else { subst(&ty, &self.ty_args) }
    }

    pub(crate) fn types(&self) -> TypeScope {
        TypeScope { module: self.module, owner: self.owner, params: self.ty_params.clone() }
    }
}

/// What is known about a variable besides its type.
#[derive(Clone, Debug, Default)]
pub(crate) struct LocalInfo {
    pub(crate) used: bool,
    /// Whether the lint for unused names ignores it.
    pub(crate) exempt: bool,
    /// Where ghost state was read for its value.
    pub(crate) ghost: Taint,
    pub(crate) parameter: bool,
    /// Whether ghost code of a proof declares it.
    pub(crate) of_proof: bool,
    /// Whether a statement binds it without stating its type.
    pub(crate) inferred: bool,
    origin: bindings::Origin,
    /// Whether another variable had its name where it was declared.
    hides_variable: bool,
    /// Where it is read, if it is a `var`.
    reads: Vec<Span>,
    is_read_by_proof: bool,
}

/// A check that needs the final types.
pub(crate) enum DeferredCheck {
    /// The type must have an order.
    Ordered(Ty, Span, &'static str),
    /// Values of the two types are compared for equality.
    Compared(Ty, Ty, Span),
}

/// The variables of a block by name.
pub(crate) type Scope = IndexMap<SmolStr, LocalId, FxBuildHasher>;

/// The state of checking one body.
pub(crate) struct BodyChecker<'c, 'a> {
    pub(crate) checker: &'c mut Checker<'a>,
    pub(crate) env: Env,
    pub(crate) infer: Infer,
    pub(crate) locals: PrimaryMap<LocalId, Local>,
    pub(crate) info: SecondaryMap<LocalId, LocalInfo>,
    pub(crate) scopes: Vec<Scope>,
    /// The type of the value that `return` takes, if it takes one.
    pub(crate) result: Option<Ty>,
    pub(crate) effects: Effects,
    /// Where the current expression has read ghost state.
    pub(crate) taint: Taint,
    /// Where ghost state was read to decide whether the current statement runs.
    pub(crate) ghost_control: Taint,
    /// The enclosing guards, comprehensions and the like, outermost first.
    pub(crate) effect_free: Vec<EffectFree>,
    /// The call whose arguments are being matched, for errors about their number.
    pub(crate) call_span: Span,
    /// The name in the declaration of what is called, if a file declares it.
    pub(crate) callee: Span,
    /// The name of the proc after the `await` that is being checked.
    pub(crate) awaited: Option<Span>,
    /// In `on call`: the variable of the caller.
    pub(crate) asker: Option<LocalId>,
    pub(crate) loops: Loops,
    until: until::UntilNames,
    pub(crate) literals: Literals,
    pub(crate) deferred: Vec<DeferredCheck>,
    /// Whether a statement could not be parsed: it may have declared the names that seem to be missing.
    pub(crate) holes: bool,
    /// Expressions written as in another language that were reported, in order.
    pub(crate) corrections: Vec<foreign::Correction>,
    pub(crate) ghost: GhostCode,
    /// Where the body says `settled`. `None` if it must not.
    pub(crate) settled_words: Option<Vec<Span>>,
    /// The number of diagnostics before this body.
    reported: usize,
}

impl<'c, 'a> BodyChecker<'c, 'a> {
    pub(crate) fn new(checker: &'c mut Checker<'a>, env: Env) -> Self {
        let reported = checker.diagnostics.len();
        Self {
            holes: false,
            asker: None,
            settled_words: None,
            ghost: GhostCode::default(),
            corrections: Vec::new(),
            reported,
            checker,
            env,
            infer: Infer::default(),
            locals: PrimaryMap::new(),
            info: SecondaryMap::new(),
            scopes: vec![Scope::default()],
            result: None,
            effects: Effects::default(),
            taint: Taint::default(),
            ghost_control: Taint::default(),
            effect_free: Vec::new(),
            call_span: Span::default(),
            callee: Span::default(),
            awaited: None,
            loops: Loops::default(),
            until: until::UntilNames::default(),
            literals: Literals::default(),
            deferred: Vec::new(),
        }
    }

    pub(crate) fn report(&mut self, diagnostic: Diagnostic) {
        self.checker.diagnostics.push(diagnostic);
    }

    pub(crate) fn error(&mut self, code: verdi_diagnostics::Code, span: Span, message: impl Into<String>) {
        self.report(Diagnostic::error(code, span, message));
    }

    /// Whether an error was reported in this body.
    pub(crate) fn has_errors(&self) -> bool {
        self.checker.diagnostics[self.reported..].iter().any(Diagnostic::is_error)
    }

    pub(crate) fn show(&mut self, ty: &Ty) -> String {
        let ty = self.infer.resolve(ty);
        self.checker.show(&ty)
    }

    // ---- variables ----

    /// Runs `f` in a new scope.
    pub(crate) fn scoped<R>(&mut self, f: impl FnOnce(&mut Self) -> R) -> R {
        self.scopes.push(Scope::default());
        let result = f(self);
        self.scopes.pop();
        result
    }

    /// Runs `f` in a new scope; also returns the variables whose names it has left in that scope.
    pub(crate) fn with_bindings<R>(&mut self, f: impl FnOnce(&mut Self) -> R) -> (R, Vec<LocalId>) {
        self.scopes.push(Scope::default());
        let result = f(self);
        (result, self.scopes.pop().unwrap_or_default().into_values().collect())
    }

    /// Adds a variable without bringing its name into scope.
    pub(crate) fn new_local(&mut self, name: &str, span: Span, ty: Ty, mutable: bool) -> LocalId {
        // A program can double a type with every line, so its size is limited.
        let ty = if size(&ty) > PARTS_MAX as usize {
            self.error(codes::V0318, span, "the type of this expression is too large");
            Ty::Error
        } else {
            ty
        };
        let id = self.locals.push(Local { name: name.into(), span, ty, mutable });
        self.info[id].of_proof = self.ghost.is_current;
        self.info[id].exempt = name.starts_with(['_', verdi_core::HIDDEN]) || name.is_empty();
        id
    }

    pub(crate) fn name_local(&mut self, name: &SmolStr, id: LocalId) {
        self.info[id].hides_variable |= self.find_local(name).is_some_and(|outer| outer != id);
        if let Some(scope) = self.scopes.last_mut()
            && name != "_"
        {
            scope.insert(name.clone(), id);
        }
    }

    pub(crate) fn declare(&mut self, name: &ast::Name, ty: Ty, mutable: bool) -> LocalId {
        let id = self.new_local(&name.text, name.span, ty, mutable);
        self.name_local(&name.text, id);
        id
    }

    /// A parameter of the code.
    pub(crate) fn declare_param(&mut self, name: &SmolStr, span: Span, ty: Ty) -> LocalId {
        let id = self.new_local(name, span, ty, false);
        self.info[id].parameter = true;
        self.name_local(name, id);
        id
    }

    pub(crate) fn find_local(&self, name: &str) -> Option<LocalId> {
        self.scopes.iter().rev().find_map(|scope| scope.get(name).copied())
    }

    // ---- expectations ----

    /// Checks an expression that must be of type `expected`. `what` describes its role in messages.
    pub(crate) fn check(&mut self, e: &ast::Expr, expected: &Ty, what: fmt::Arguments<'_>) -> Expr {
        if let Ty::Fn(expected) = expected {
            return self.function_argument(e, expected, what);
        }
        let expr = self.expr(e, Some(expected));
        self.expect(&expr, expected, what);
        expr
    }

    /// Whether `expr` is of type `expected`; reports if not.
    pub(crate) fn expect(&mut self, expr: &Expr, expected: &Ty, what: fmt::Arguments<'_>) -> bool {
        if self.infer.coerce(&expr.ty, expected) {
            return true;
        }
        self.mismatch(tail_span(expr), &expr.ty, expected, what);
        false
    }

    pub(crate) fn mismatch(&mut self, span: Span, found: &Ty, expected: &Ty, what: fmt::Arguments<'_>) {
        let (found, expected) = (self.infer.resolve(found), self.infer.resolve(expected));
        let (found_text, wanted_text) = (self.checker.show(&found), self.checker.show(&expected));
        let mut error = Diagnostic::error(
            codes::V0301,
            span,
            format!("{what} must be of type `{wanted_text}`, but this is of type `{found_text}`"),
        )
        .label(format!("this is of type `{found_text}`"));
        if found == Ty::Tuple(Vec::new()) {
            error = Diagnostic::error(
                codes::V0323,
                span,
                format!("{what} must be a value of type `{wanted_text}`"),
            )
            .label("this has no value");
        }
        if let Ty::Data(id, args) = &expected
            && Some(*id) == self.checker.program.builtin.option
            && args.first() == Some(&found)
        {
            let wrapped = format!("Some({})", self.checker.text_of(span));
            error = error.fix(format!("wrap it: `{wrapped}`"), span, wrapped);
        }
        if self.wraps(&found, &expected) {
            error = self.with_unwrapping(error, &found, span);
        }
        let is_list_of_nodes = matches!(&found, Ty::List(t) if matches!(**t, Ty::Kind(..) | Ty::Node));
        if is_list_of_nodes && matches!(expected, Ty::Node | Ty::Kind(..)) {
            error = error.note(
                "a kind with several nodes stands for the list of them: select one, such as `Client[0]`",
            );
        }
        if let Some(note) = time::mismatch_note(&found, &expected) {
            error = error.note(note);
        }
        if too_wide(&found, &expected) {
            error =
                error.note("a `Node` may be of any kind; `from n: Client` restricts a handler to one kind");
        }
        self.report(error);
    }

    // ---- the end ----

    /// Finishes the body: replaces inference variables, runs deferred checks, and reports unused variables.
    /// Its effects are recorded under `id`.
    pub(crate) fn finish(self, id: BodyId, params: Vec<LocalId>, body: Expr) -> Code {
        self.finish_handler(id, params, body, None, None).0
    }

    /// The same for a handler, whose pattern and guard share its variables.
    pub(crate) fn finish_handler(
        mut self,
        id: BodyId,
        params: Vec<LocalId>,
        mut body: Expr,
        mut guard: Option<Expr>,
        pattern: Option<&mut Pattern>,
    ) -> (Code, Option<Expr>) {
        let mut exprs: Vec<&mut Expr> = std::iter::once(&mut body).chain(&mut guard).collect();
        self.settle(&mut exprs, pattern);
        self.define_literals();
        self.lint(&exprs);
        self.known_locals();
        self.bind_until_names(exprs[0]);
        self.complete(exprs);
        self.translate_late(&mut body);
        self.checker.effects.bodies.push((id, self.effects));
        (Code { params, locals: self.locals, body }, guard)
    }

    /// Makes the operands in the code and its ghost code run as they are written, and hands the ghost code to its proof.
    fn complete<'e>(&mut self, exprs: impl IntoIterator<Item = &'e mut Expr>) {
        let kind = self.env.kind.and_then(|kind| self.checker.members(self.env.owner)?.kinds.get(kind));
        let no_procs = PrimaryMap::new();
        let procs = kind.map_or(&no_procs, |kind| &kind.procs);
        let mut order = WrittenOrder { locals: &mut self.locals, procs };
        exprs.into_iter().for_each(|expr| order.visit_expr(expr));
        let ghost_code = self.ghost.annotations.statements.values_mut().flatten();
        ghost_code.for_each(|(_, stmt)| order.visit_stmt(stmt));
        self.hand_over_ghost_code();
    }

    fn known_locals(&mut self) {
        let known = self
            .locals
            .iter()
            .map(|(id, local)| KnownLocal { local: local.clone(), inferred: self.info[id].inferred });
        self.checker.uses.locals(known);
    }

    fn settle(&mut self, exprs: &mut [&mut Expr], pattern: Option<&mut Pattern>) {
        let mut resolver = TypeResolver { infer: &mut self.infer, too_large: None };
        for local in self.locals.values_mut() {
            resolver.visit_ty(local.span, &mut local.ty);
        }
        exprs.iter_mut().for_each(|expr| resolver.visit_expr(expr));
        pattern.into_iter().for_each(|pattern| resolver.visit_pattern(pattern));
        self.ghost.annotations.visit(&mut resolver, |_| true);
        for literal in &mut self.literals.lifted {
            literal.visit(&mut resolver);
        }
        if let Some(span) = resolver.too_large {
            return self.error(codes::V0318, span, "the type of this expression is too large");
        }
        self.check_deferred();
        self.checker.pattern_owner = self.env.owner;
        let mut matches = PatternChecker { checker: self.checker };
        exprs.iter().for_each(|expr| matches.visit_expr(expr));
        for literal in &self.literals.lifted {
            matches.visit_code(&literal.code);
        }
        let annotations = &mut self.ghost.annotations;
        annotations.statements.values().flatten().for_each(|(_, stmt)| matches.visit_stmt(stmt));
        annotations.clauses_mut().for_each(|it| matches.visit_expr(it));
    }

    fn check_deferred(&mut self) {
        for item in std::mem::take(&mut self.deferred) {
            match item {
                DeferredCheck::Ordered(ty, span, what) => self.check_ordered(&ty, span, what),
                DeferredCheck::Compared(a, b, span) => self.check_comparable(&a, &b, span),
            }
        }
    }

    /// `exprs` are the body, and then its guard.
    fn lint(&mut self, exprs: &[&mut Expr]) {
        let root = self.checker.sources.get(self.env.module).is_some_and(|source| source.root);
        // After an error, the use may be what was wrong.
        if !root || self.holes || self.has_errors() {
            return;
        }

        exprs.iter().for_each(|expr| self.report_traps(expr));
        self.report_dead_writes(exprs[0]);
        for id in self.locals.keys() {
            let info = &self.info[id];
            if info.exempt || self.locals[id].ty == Ty::Error {
                continue;
            }
            if info.used {
                self.suspect_hidden_field(id);
            } else {
                self.report(self.unused_variable(id));
            }
        }
    }
}

/// Whether the types differ in that one has `Node` where the other has a kind of node.
fn too_wide(found: &Ty, expected: &Ty) -> bool {
    match (found, expected) {
        (Ty::Node, Ty::Kind(..)) => true,
        (Ty::List(a), Ty::List(b)) | (Ty::Set(a), Ty::Set(b)) => too_wide(a, b),
        (Ty::Map(k, v), Ty::Map(l, w)) => too_wide(k, l) || too_wide(v, w),
        (Ty::Tuple(a), Ty::Tuple(b)) | (Ty::Data(_, a), Ty::Data(_, b)) => {
            a.iter().zip(b).any(|(a, b)| too_wide(a, b))
        }
        _ => false,
    }
}

/// The source of the value of an expression: for a block, that of its last line.
fn tail_span(expr: &Expr) -> Span {
    match &expr.kind {
        ExprKind::Block(_, Some(last)) => tail_span(last),
        _ => expr.span,
    }
}

struct TypeResolver<'i> {
    infer: &'i mut Infer,
    too_large: Option<Span>,
}

impl VisitorMut for TypeResolver<'_> {
    fn visit_ty(&mut self, span: Span, ty: &mut Ty) {
        *ty = self.infer.resolve(ty);
        if self.infer.exhausted() {
            self.too_large.get_or_insert(span);
            return;
        }
        // An inference variable that is still free belongs to a value that never exists, such as an element of a list
        // that stays empty, or the value of a block that always returns. Any type will do.
        ty.replace(&|ty| matches!(ty, Ty::Infer(_)).then(unit));
    }
}

/// Checks that patterns are exhaustive and reachable, and that no entry of a map hides another, once all
/// types are known.
struct PatternChecker<'m, 'a> {
    checker: &'m mut Checker<'a>,
}

impl Visitor for PatternChecker<'_, '_> {
    fn visit_expr(&mut self, expr: &Expr) {
        self.walk_expr(expr);
        if let ExprKind::Match(subject, arms) = &expr.kind {
            let patterns: Vec<&Pattern> = arms.iter().map(|arm| &arm.pattern).collect();
            usefulness::check_match(self.checker, expr, subject, &patterns);
        }
        if let ExprKind::If(Condition::Let(pattern, subject), ..) = &expr.kind {
            usefulness::check_if_let(self.checker, pattern, &subject.ty);
        }
        if let ExprKind::Map(entries) = &expr.kind {
            self.checker.repeated_keys(expr.span, entries);
        }
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        self.walk_stmt(stmt);
        let (pattern, what) = match &stmt.kind {
            StmtKind::Let(pattern, _) => (pattern, "a `let`"),
            StmtKind::For(pattern, ..) => (pattern, "a `for`"),
            StmtKind::Assign(..)
            | StmtKind::Update(..)
            | StmtKind::Expr(_)
            | StmtKind::Send(..)
            | StmtKind::Broadcast(..)
            | StmtKind::Output(..)
            | StmtKind::Start(_)
            | StmtKind::Stop(_)
            | StmtKind::Countdown(..)
            | StmtKind::Assert(..)
            | StmtKind::Loop(_)
            | StmtKind::Leave(_)
            | StmtKind::Spawn { .. }
            | StmtKind::Return(_)
            | StmtKind::AddPacket(_)
            | StmtKind::RemovePacket(_)
            | StmtKind::Fire(_) => return,
        };
        usefulness::check_irrefutable(self.checker, pattern, what);
    }
}
