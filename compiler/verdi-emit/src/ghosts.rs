//! Removes ghost state from a kind of node. The type checker guarantees that nothing real depends on it, so all code that
//! computes with ghost state, or only writes it, is removed as well. The real effects of its operands stay, as in `ghost_field := next()`.

use crate::forms::{Form, bound_variables, is_empty};
use crate::procs::Procs;
use crate::simplify::simplify;
use rustc_hash::FxHashSet;
use verdi_core::{FieldRole, Span};
use verdi_hir::hir::{
    Condition, Expr, ExprKind, Field, FieldId, Kind, LocalId, Members, Pattern, PatternKind, Place,
    PlaceRoot, ProcId, Stmt, StmtKind, Ty,
};
use verdi_hir::visit::{self, TreeNode, Visitor, VisitorMut};

/// Returns a kind without its ghost state.
///
/// # Errors
/// A place where ghost state cannot be removed, and what is there.
pub(crate) fn without_ghosts(kind: &Kind) -> Result<Kind, (Span, &'static str)> {
    let (kind, kept) = without(kind, FxHashSet::default());
    kept.map_or(Ok(kind), Err)
}

/// Returns a kind that has no ghost state without the code that arms the timers of its waits. A deployed node
/// knows when each wait is due.
pub(crate) fn without_wait_timers(kind: &Kind, members: &Members) -> Kind {
    let timers = kind.timers.iter().copied().filter(|timer| members.timers[*timer as usize].ends_waits());
    let timers = FxHashSet::from_iter(timers);
    if timers.is_empty() { kind.clone() } else { without(kind, timers).0 }
}

/// Removes ghost state, and the code that arms some timers. Also returns [`GhostRemover::kept`].
fn without(kind: &Kind, timers: FxHashSet<u32>) -> (Kind, Option<(Span, &'static str)>) {
    let mut kind = kind.clone();
    let is_about_them =
        |field: &Field| matches!(field.role, FieldRole::Armed(timer) if timers.contains(&timer));
    let mut remover = GhostRemover {
        procs: Procs::unnamed(&kind, &[]),
        idle_procs: FxHashSet::default(),
        locals: FxHashSet::default(),
        waits: kind.waits(),
        armed: kind.fields.iter().filter(|(_, field)| is_about_them(field)).map(|(id, _)| id).collect(),
        timers,
        kept: None,
    };

    // A proc may call another one that does nothing without ghost state, so this repeats until nothing changes.
    loop {
        let known = remover.idle_procs.len();
        for (id, proc) in kind.procs.iter_mut() {
            remover.body(&mut proc.code.body);
            if proc.result.is_none() && is_empty(&proc.code.body) {
                remover.idle_procs.insert(id);
            }
        }
        if remover.idle_procs.len() == known {
            break;
        }
    }
    for handler in &mut kind.handlers {
        remover.body(&mut handler.code.body);
        simplify(&mut handler.code, handler.guard.as_mut());
    }
    kind.procs.values_mut().for_each(|proc| simplify(&mut proc.code, None));
    (kind, remover.kept)
}

struct GhostRemover {
    /// The ghost fields of the kind.
    procs: Procs,
    /// Procs that do nothing without ghost state.
    idle_procs: FxHashSet<ProcId>,
    /// Variables of the current body that hold ghost state.
    locals: FxHashSet<LocalId>,
    /// The field with the waits.
    waits: Option<FieldId>,
    /// The timers that are not armed, and the fields that would say whether they are.
    timers: FxHashSet<u32>,
    armed: FxHashSet<FieldId>,
    /// The first place where ghost state cannot be removed.
    kept: Option<(Span, &'static str)>,
}

impl GhostRemover {
    fn body(&mut self, body: &mut Expr) {
        self.locals.clear();
        loop {
            let known = self.locals.len();
            self.taint(body);
            if self.locals.len() == known {
                break;
            }
        }
        self.kept = self
            .kept
            .or(self.wait_with_ghost(body).map(|span| (span, "a wait after which a ghost variable is read")));
        self.visit_expr(body);
    }

    /// Only the copy of a proc that waits gets ghost state as an argument.
    fn wait_with_ghost(&self, body: &Expr) -> Option<Span> {
        let (waits, mut found) = (PlaceRoot::Field(self.waits?), None);
        visit::preorder(body, |node| {
            let (args, span) = match node {
                TreeNode::Stmt(Stmt { kind: StmtKind::Update(place, _, args), span })
                    if place.root == waits =>
                {
                    (args, span)
                }
                TreeNode::Expr(Expr { kind: ExprKind::CallProc(_, args), span, .. }) => (args, span),
                _ => return,
            };
            found = found.or(args.iter().any(|arg| self.is_ghost(arg)).then_some(*span));
        });
        found
    }

    /// Adds the variables that receive ghost state to [`Self::locals`].
    fn taint(&mut self, body: &Expr) {
        let mut found = Vec::new();
        visit::preorder(body, |node| match node {
            TreeNode::Stmt(stmt) => self.taint_by_stmt(stmt, &mut found),
            TreeNode::Expr(e) => self.taint_by_expr(e, &mut found),
            TreeNode::Place(_) | TreeNode::Pattern(_) => {}
        });
        self.locals.extend(found);
    }

    fn taint_by_stmt(&self, stmt: &Stmt, found: &mut Vec<LocalId>) {
        match &stmt.kind {
            StmtKind::Let(pattern, value) | StmtKind::For(pattern, value, _) => {
                if self.is_ghost(value) {
                    bound_variables(pattern, found);
                }
            }
            StmtKind::Assign(place, value) => {
                if let (PlaceRoot::Local(local), true) = (&place.root, self.is_ghost(value)) {
                    found.push(*local);
                }
            }
            StmtKind::Update(place, _, args) => {
                if let PlaceRoot::Local(local) = place.root
                    && args.iter().any(|arg| self.is_ghost(arg))
                {
                    found.push(local);
                }
            }
            StmtKind::Expr(_)
            | StmtKind::Send(..)
            | StmtKind::Broadcast(..)
            | StmtKind::Output(..)
            | StmtKind::Start(_)
            | StmtKind::Stop(_)
            | StmtKind::Countdown(..)
            | StmtKind::Assert(..)
            | StmtKind::Return(_)
            | StmtKind::Leave(_)
            | StmtKind::Loop(_)
            | StmtKind::Spawn { .. }
            | StmtKind::AddPacket(_)
            | StmtKind::RemovePacket(_)
            | StmtKind::Fire(_) => {}
        }
    }

    fn taint_by_expr(&self, e: &Expr, found: &mut Vec<LocalId>) {
        if let ExprKind::Is(value, pattern) | ExprKind::If(Condition::Let(pattern, value), ..) = &e.kind
            && self.is_ghost(value)
        {
            bound_variables(pattern, found);
        }
        if let ExprKind::Match(value, arms) = &e.kind
            && self.is_ghost(value)
        {
            arms.iter().for_each(|arm| bound_variables(&arm.pattern, found));
        }
    }

    /// Whether the value of an expression depends on ghost state. The statements of a block add nothing to
    /// its value, and lose their ghost state like any others.
    fn is_ghost(&self, e: &Expr) -> bool {
        match Form::of(e) {
            Form::Field(field) => self.procs.is_ghost(field),
            Form::Local(local) => self.locals.contains(&local),
            Form::Block(_, result) => result.is_some_and(|result| self.is_ghost(result)),
            Form::Proc(..) | Form::If(..) | Form::Match(..) | Form::Value => {
                let mut reader = GhostReader { remover: self, has_read: false };
                reader.walk_expr(e);
                reader.has_read
            }
        }
    }

    fn is_ghost_place(&self, root: &PlaceRoot) -> bool {
        match root {
            PlaceRoot::Field(field) => self.procs.is_ghost(*field) || self.armed.contains(field),
            PlaceRoot::Local(local) => self.locals.contains(local),
            PlaceRoot::NetVar(_) => false,
        }
    }

    /// Whether a whole statement only concerns ghost state.
    fn is_ghost_stmt(&self, stmt: &Stmt) -> bool {
        match &stmt.kind {
            StmtKind::Let(_, value) | StmtKind::Assert(value, _) | StmtKind::For(_, value, _) => {
                self.is_ghost(value)
            }
            StmtKind::Assign(place, _) | StmtKind::Update(place, ..) => self.is_ghost_place(&place.root),
            StmtKind::Expr(e) => match Form::of(e) {
                Form::If(Condition::Expr(test) | Condition::Let(_, test), ..) => self.is_ghost(test),
                Form::Match(value, _) => self.is_ghost(value),
                Form::Local(_) | Form::Field(_) | Form::Proc(..) | Form::Block(..) | Form::Value => false,
            },
            StmtKind::Start(timer) | StmtKind::Stop(timer) => self.timers.contains(timer),
            StmtKind::Send(..)
            | StmtKind::Broadcast(..)
            | StmtKind::Output(..)
            | StmtKind::Countdown(..)
            | StmtKind::Return(_)
            | StmtKind::Leave(_)
            | StmtKind::Loop(_)
            | StmtKind::Spawn { .. }
            | StmtKind::AddPacket(_)
            | StmtKind::RemovePacket(_)
            | StmtKind::Fire(_) => false,
        }
    }

    /// Replaces some statements by the real effects of their operands.
    fn remove(&mut self, stmts: &mut Vec<Stmt>, is_removed: impl Fn(&Self, &Stmt) -> bool) {
        for stmt in std::mem::take(stmts) {
            if is_removed(self, &stmt) {
                let mut operands = Operands::default();
                match &stmt.kind {
                    StmtKind::Expr(e) => operands.walk_expr(e),
                    _ => operands.walk_stmt(&stmt),
                }
                // The body that ghost state decides about has no real effects.
                let has_body = match &stmt.kind {
                    StmtKind::Expr(e) => !matches!(Form::of(e), Form::Proc(..)),
                    other => matches!(other, StmtKind::For(..)),
                };
                operands.0.truncate(if has_body { 1 } else { usize::MAX });
                operands.0.into_iter().for_each(|operand| self.keep_effects(operand, stmts));
            } else {
                stmts.push(stmt);
            }
        }
    }

    /// Adds statements with the real effects of an expression whose value is not needed.
    fn keep_effects(&mut self, e: Expr, stmts: &mut Vec<Stmt>) {
        if !self.procs.has_effects(&e) && !self.assigns_real_variable(&e) && !returns(&e) {
            return;
        }
        let span = e.span;
        if !self.is_ghost(&e) {
            let unused = Pattern { span, ty: e.ty.clone(), kind: PatternKind::Wildcard };
            stmts.push(Stmt { span, kind: StmtKind::Let(unused, e) });
        } else if let ExprKind::Op(_, operands)
        | ExprKind::Call(_, _, operands)
        | ExprKind::Make(_, operands)
        | ExprKind::Tuple(operands)
        | ExprKind::List(operands) = e.kind
        {
            // Each of these is evaluated once, in this order.
            operands.into_iter().for_each(|operand| self.keep_effects(operand, stmts));
        } else {
            self.kept =
                self.kept.or(Some((span, "an expression that both reads ghost state and has real effects")));
        }
    }

    /// Whether computing a value changes a variable that is not ghost, and is declared outside it.
    fn assigns_real_variable(&self, e: &Expr) -> bool {
        let mut declared = Vec::new();
        let mut assigned = Vec::new();
        visit::preorder(e, |node| match node {
            TreeNode::Pattern(pattern) => bound_variables(pattern, &mut declared),
            TreeNode::Place(Place { root: PlaceRoot::Local(local), .. }) => assigned.push(*local),
            TreeNode::Place(_) | TreeNode::Stmt(_) | TreeNode::Expr(_) => {}
        });
        assigned.iter().any(|local| !declared.contains(local) && !self.locals.contains(local))
    }

    /// Whether a statement does nothing itself, after ghost state was removed from it.
    fn is_idle(&self, stmt: &Stmt) -> bool {
        if let StmtKind::For(_, source, body) = &stmt.kind {
            return is_empty(body) && !calls(source);
        }
        let StmtKind::Expr(e) = &stmt.kind else { return false };
        match Form::of(e) {
            Form::Proc(proc, _) => self.idle_procs.contains(&proc),
            Form::If(Condition::Expr(test) | Condition::Let(_, test), then, otherwise) => {
                is_empty(then) && otherwise.is_none_or(is_empty) && !calls(test)
            }
            Form::Match(value, arms) => arms.iter().all(|arm| is_empty(&arm.body)) && !calls(value),
            Form::Local(_) | Form::Field(_) | Form::Block(..) | Form::Value => is_empty(e),
        }
    }
}

impl VisitorMut for GhostRemover {
    fn visit_expr(&mut self, e: &mut Expr) {
        // An `else if` or an arm without braces is a statement too.
        if e.ty == Ty::Tuple(Vec::new())
            && matches!(Form::of(e), Form::If(..) | Form::Match(..) | Form::Proc(..))
        {
            let is_call = matches!(Form::of(e), Form::Proc(..));
            let is_removed = if is_call { Self::is_idle } else { Self::is_ghost_stmt };
            let mut stmts = vec![Stmt { span: e.span, kind: StmtKind::Expr(e.clone()) }];
            if is_removed(self, &stmts[0]) {
                self.remove(&mut stmts, is_removed);
                e.kind = ExprKind::Block(stmts, None);
            }
        }
        if let ExprKind::Block(stmts, _) = &mut e.kind {
            self.remove(stmts, Self::is_ghost_stmt);
        }
        self.walk_expr(e);
        if let ExprKind::Block(stmts, _) = &mut e.kind {
            self.remove(stmts, Self::is_idle);
        }
        if let ExprKind::If(_, _, otherwise) = &mut e.kind
            && e.ty == Ty::Tuple(Vec::new())
            && otherwise.as_ref().is_some_and(|otherwise| is_empty(otherwise))
        {
            *otherwise = None;
        }
    }
}

/// Finds out whether an expression that is directly inside another one is [ghost](GhostRemover::is_ghost).
struct GhostReader<'a> {
    remover: &'a GhostRemover,
    has_read: bool,
}

impl Visitor for GhostReader<'_> {
    fn visit_expr(&mut self, e: &Expr) {
        self.has_read = self.has_read || self.remover.is_ghost(e);
    }
}

/// The expressions that are directly inside another one, or inside a statement.
#[derive(Default)]
struct Operands(Vec<Expr>);

impl Visitor for Operands {
    fn visit_expr(&mut self, e: &Expr) {
        self.0.push(e.clone());
    }
}

/// Whether computing a value may end its handler or proc, or a round of a loop.
fn returns(e: &Expr) -> bool {
    let mut returns = !e.leaves().is_empty();
    visit::preorder(e, |node| {
        returns |= matches!(node, TreeNode::Stmt(Stmt { kind: StmtKind::Return(_), .. }))
    });
    returns
}

/// Whether computing a value runs a proc.
fn calls(e: &Expr) -> bool {
    let mut calls = false;
    visit::preorder(e, |node| {
        calls |= matches!(node, TreeNode::Expr(Expr { kind: ExprKind::CallProc(..), .. }));
    });
    calls
}
