//! What inputs may do: change the state, or lead to an output.
//!
//! This module decides which inputs are reads. `lower/reads.rs` asserts that decision in every run of a
//! model.

mod takers;

use crate::elaborate::{defers, may_defer};
use crate::hir::{
    Effect, Expr, ExprKind, Handler, Kind, MachineOp, Members, PlaceRoot, Program, StmtKind, System,
};
use crate::visit::{self, TreeNode};
use takers::takers;
use verdi_core::Span;

/// Whether an input cannot change the state or the timers of any node of a system. `input` is its position among the
/// system's inputs.
///
/// A body that assigns a field counts as a change, even if the field keeps its value.
pub fn only_reads(program: &Program, members: &Members, input: u32) -> bool {
    !takers(program, members, input).any(|(_, handler)| changes_state(handler))
}

/// Whether an input of a machine changes nothing and concerns only its caller, so that it can be repeated or left out of a log.
pub fn is_read(program: &Program, machine: &System, input: u32) -> bool {
    let names_others =
        takers(program, &machine.members, input).any(|(kind, handler)| may_defer(kind, handler));
    only_reads(program, &machine.members, input) && !(names_others && defers(machine))
}

/// Whether an input of a system may lead to an output for its sender.
pub fn may_answer(program: &Program, members: &Members, input: u32) -> bool {
    takers(program, members, input)
        .any(|(kind, handler)| uses_caller(handler) || has_plain_output(kind, handler))
}

/// Whether a handler may answer its caller by name, or keep it for later. A guard can bind the caller to another name.
fn uses_caller(handler: &Handler) -> bool {
    let caller = handler.code.params.first();
    let binding_guard = handler.guard.iter().filter(|guard| binds_names(guard));

    let mut is_used = false;
    for code in binding_guard.chain([&handler.code.body]) {
        visit::preorder(code, |node| {
            is_used |= matches!(node, TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. }) if Some(local) == caller);
        });
    }
    is_used
}

/// Whether a guard has a pattern whose variables the body of its handler can read.
fn binds_names(guard: &Expr) -> bool {
    match &guard.kind {
        ExprKind::And(left, right) => binds_names(left) || binds_names(right),
        kind => matches!(kind, ExprKind::Is(..)),
    }
}

/// Whether a handler, or a proc that it calls, has an `output` without `to`.
fn has_plain_output(kind: &Kind, handler: &Handler) -> bool {
    let mut bodies = vec![&handler.code.body];
    let mut visited = Vec::new();

    let mut is_found = false;
    while let Some(body) = bodies.pop() {
        visit::preorder(body, |node| match node {
            TreeNode::Expr(Expr { kind: ExprKind::CallProc(proc, _), .. }) if !visited.contains(proc) => {
                visited.push(*proc);
                bodies.push(&kind.procs[*proc].code.body);
            }
            TreeNode::Stmt(stmt) => is_found |= matches!(stmt.kind, StmtKind::Output(_, None)),
            TreeNode::Expr(_) | TreeNode::Place(_) | TreeNode::Pattern(_) => {}
        });
    }
    is_found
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

/// Whether the body of a handler may change the state or the timers of the node.
fn changes_state(handler: &Handler) -> bool {
    let mut changes = false;
    visit::preorder(&handler.code.body, |node| {
        changes |= match node {
            TreeNode::Expr(expr) => matches!(expr.kind, ExprKind::CallProc(..)),
            TreeNode::Place(place) => matches!(place.root, PlaceRoot::Field(_)),
            TreeNode::Stmt(stmt) => matches!(stmt.kind.effect(), Effect::Timer),
            TreeNode::Pattern(_) => false,
        };
    });
    changes
}
