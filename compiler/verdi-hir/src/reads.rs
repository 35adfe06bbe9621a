//! What inputs may do: change the state, or lead to an output.

use crate::hir::{
    CtorRef, Event, Expr, ExprKind, Handler, Kind, LocalId, MachineOp, Pattern, PatternKind, PlaceRoot,
    StmtKind,
};
use crate::visit::{self, TreeNode};
use verdi_core::Span;

/// Whether an input cannot change the state of a node of this kind. `input` is its position among the system's inputs.
///
/// A body that assigns a field counts as a change, even if the field keeps its value.
pub fn only_reads(kind: &Kind, input: u32) -> bool {
    !takers(kind, input).into_iter().any(changes_state)
}

/// Whether an input at a node of this kind may lead to an output for its sender.
pub fn may_answer(kind: &Kind, input: u32) -> bool {
    takers(kind, input).into_iter().any(|handler| {
        let caller = handler.code.params.first();
        let (mut answers, mut next, mut known) = (false, vec![&handler.code.body], Vec::new());
        while let Some(body) = next.pop() {
            visit::preorder(body, |node| match node {
                TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. })
                    if std::ptr::eq(body, &handler.code.body) =>
                {
                    answers |= Some(local) == caller;
                }
                TreeNode::Expr(Expr { kind: ExprKind::CallProc(proc, _), .. }) if !known.contains(proc) => {
                    known.push(*proc);
                    next.push(&kind.procs[*proc].code.body);
                }
                TreeNode::Stmt(stmt) => answers |= matches!(stmt.kind, StmtKind::Output(_, None)),
                TreeNode::Expr(_) | TreeNode::Place(_) | TreeNode::Pattern(_) => {}
            });
        }
        answers
    })
}

/// Whether an expression itself, rather than a proc that it calls, reads `now` or `S.now`.
pub fn reads_clock(expr: &Expr) -> bool {
    clock_read_in(expr).is_some()
}

fn clock_read_in(expr: &Expr) -> Option<Span> {
    let mut found = None;
    visit::preorder(expr, |node| {
        if let TreeNode::Expr(Expr {
            kind: ExprKind::Now(_) | ExprKind::Machine(MachineOp::Now, _),
            span,
            ..
        }) = node
        {
            found.get_or_insert(*span);
        }
    });
    found
}

/// The first place at which the nodes of a kind read their clock.
pub(crate) fn clock_read_by(kind: &Kind) -> Option<Span> {
    let fields = kind.fields.values().map(|it| &it.init.body);
    let handlers = kind.handlers.iter().flat_map(|it| it.guard.iter().chain([&it.code.body]));
    fields.chain(handlers).chain(kind.procs.values().map(|it| &it.code.body)).find_map(clock_read_in)
}

/// The handlers that may take an input, up to the first that certainly does.
pub(crate) fn takers(kind: &Kind, input: u32) -> Vec<&Handler> {
    let mut found = Vec::new();
    for handler in &kind.handlers {
        let Event::Input(pattern) = &handler.event else { continue };
        let mut whole: Vec<LocalId> = handler.code.params.get(1).copied().into_iter().collect();
        if let PatternKind::Bind(local) = pattern.kind {
            whole.push(local);
        }
        let taken = both(
            matches(pattern, input),
            handler.guard.as_ref().map_or(Some(true), |g| holds(g, input, &whole)),
        );
        if taken != Some(false) {
            found.push(handler);
        }
        if taken == Some(true) {
            break;
        }
    }
    found
}

/// Whether a pattern matches an input. `None` if that depends on the fields of the input.
fn matches(pattern: &Pattern, input: u32) -> Option<bool> {
    match &pattern.kind {
        PatternKind::Wildcard | PatternKind::Bind(_) => Some(true),
        PatternKind::Ctor(CtorRef::Input(at), _) if *at != input => Some(false),
        PatternKind::Ctor(_, fields) => {
            fields.iter().map(|field| matches(field, u32::MAX)).fold(Some(true), both)
        }
        PatternKind::Or(all) => all.iter().map(|one| matches(one, input)).fold(Some(false), either),
        PatternKind::Int(_)
        | PatternKind::Bool(_)
        | PatternKind::Str(_)
        | PatternKind::Tuple(_)
        | PatternKind::List(..)
        | PatternKind::Error => None,
    }
}

/// Whether a guard holds of an input, which is the value of the variables `whole`. `None` if that depends on more
/// than its constructor.
fn holds(guard: &Expr, input: u32, whole: &[LocalId]) -> Option<bool> {
    match &guard.kind {
        ExprKind::Bool(value) => Some(*value),
        ExprKind::And(a, b) => both(holds(a, input, whole), holds(b, input, whole)),
        ExprKind::Is(value, pattern) => match value.kind {
            ExprKind::Local(local) if whole.contains(&local) => matches(pattern, input),
            _ => None,
        },
        _ => None,
    }
}

fn both(a: Option<bool>, b: Option<bool>) -> Option<bool> {
    if a == Some(false) || b == Some(false) { Some(false) } else { a.and(b) }
}

fn either(a: Option<bool>, b: Option<bool>) -> Option<bool> {
    if a == Some(true) || b == Some(true) { Some(true) } else { a.and(b) }
}

/// Whether the body of a handler may change the state of the node.
fn changes_state(handler: &Handler) -> bool {
    let mut changes = false;
    visit::preorder(&handler.code.body, |node| {
        changes |= match node {
            TreeNode::Expr(expr) => matches!(expr.kind, ExprKind::CallProc(..)),
            TreeNode::Place(place) => matches!(place.root, PlaceRoot::Field(_)),
            TreeNode::Stmt(_) | TreeNode::Pattern(_) => false,
        };
    });
    changes
}
