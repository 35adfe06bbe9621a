//! Removes what elaboration leaves in code and no person would write: variables that only rename others, variables that
//! nothing reads, and scopes that nothing leaves.

use crate::forms::bound_variables;
use rustc_hash::{FxHashMap, FxHashSet};
use verdi_hir::hir::{Code, Expr, ExprKind, LocalId, PatternKind, PlaceRoot, Stmt, StmtKind};
use verdi_hir::visit::{self, TreeNode, VisitorMut};

/// Simplifies a body, and a guard that shares its variables.
pub(crate) fn simplify(code: &mut Code, guard: Option<&mut Expr>) {
    let mut parts: Vec<&mut Expr> = vec![&mut code.body];
    parts.extend(guard);
    loop {
        let mut simplifier = Simplifier::new(&parts);
        parts.iter_mut().for_each(|part| simplifier.visit_expr(part));
        if !simplifier.changed {
            break;
        }
    }
}

/// One pass over a body. Removing a variable may leave another unread, so passes are repeated.
struct Simplifier {
    /// Variables that only rename another: `let new = old`, neither assigned.
    renamed: FxHashMap<LocalId, LocalId>,
    /// Variables that are read or assigned.
    used: FxHashSet<LocalId>,
    changed: bool,
}

impl Simplifier {
    fn new(parts: &[&mut Expr]) -> Self {
        let (mut renamed, mut used) = (FxHashMap::default(), FxHashSet::default());
        let mut assigned = FxHashSet::default();
        for part in parts {
            visit::preorder(&**part, |node| match node {
                TreeNode::Expr(expr) => {
                    if let ExprKind::Local(local) = expr.kind {
                        used.insert(local);
                    }
                }
                TreeNode::Place(place) => {
                    if let PlaceRoot::Local(local) = place.root {
                        assigned.insert(local);
                        used.insert(local);
                    }
                }
                TreeNode::Stmt(stmt) => {
                    if let StmtKind::Let(pattern, value) = &stmt.kind
                        && let (PatternKind::Bind(new), ExprKind::Local(old)) = (&pattern.kind, &value.kind)
                    {
                        renamed.insert(*new, *old);
                    }
                }
                TreeNode::Pattern(_) => {}
            });
        }
        renamed.retain(|new, old| !assigned.contains(new) && !assigned.contains(old));
        Self { renamed, used, changed: false }
    }

    /// Whether a statement only binds what nothing reads. Variables have been renamed in it.
    fn is_idle(&self, stmt: &Stmt) -> bool {
        let StmtKind::Let(pattern, value) = &stmt.kind else { return false };
        if let (PatternKind::Bind(new), ExprKind::Local(old)) = (&pattern.kind, &value.kind)
            && new == old
        {
            return true;
        }
        let mut names = Vec::new();
        bound_variables(pattern, &mut names);
        is_plain(value) && !names.iter().any(|name| self.used.contains(name))
    }
}

impl VisitorMut for Simplifier {
    fn visit_local(&mut self, local: &mut LocalId) {
        while let Some(old) = self.renamed.get(local) {
            *local = *old;
        }
    }

    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        self.walk_stmt(stmt);
        if let StmtKind::Expr(Expr { kind: ExprKind::Block(_, result), .. }) = &mut stmt.kind
            && result.as_ref().is_some_and(|result| is_plain(result))
        {
            *result = None;
            self.changed = true;
        }
    }

    fn visit_expr(&mut self, e: &mut Expr) {
        self.walk_expr(e);
        if let ExprKind::Scope(label, body) = &e.kind
            && !body.leaves().contains(label)
        {
            *e = Expr::clone(body);
        }
        if let ExprKind::Block(stmts, _) = &mut e.kind {
            let before = stmts.len();
            stmts.retain(|stmt| !self.is_idle(stmt));
            self.changed |= stmts.len() < before;
        }
    }
}

/// Whether an expression has no effects and cannot fault.
fn is_plain(e: &Expr) -> bool {
    match &e.kind {
        ExprKind::Local(_)
        | ExprKind::Field(_)
        | ExprKind::Param(_)
        | ExprKind::Int(_)
        | ExprKind::Bool(_) => true,
        ExprKind::List(parts) | ExprKind::Tuple(parts) | ExprKind::Make(_, parts) => {
            parts.iter().all(is_plain)
        }
        ExprKind::Get(of, ..) => is_plain(of),
        _ => false,
    }
}
