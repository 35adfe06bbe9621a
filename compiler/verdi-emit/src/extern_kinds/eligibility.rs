//! Which kinds `--extern` accepts: those that affect others only by answering calls.
//!
//! State, timers, `on start` and `on reboot` are allowed. They model the inside of the real service.

use crate::logged::as_written;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_hir::hir::{Event, ExprKind, KindId, Members, Program, StmtKind, SystemId, Transformer, WaitFor};
use verdi_hir::known;
use verdi_hir::visit::{TreeNode, preorder};

/// The kind with a name in the innermost system, or the errors that say why it cannot be extern.
pub(super) fn find(program: &Program, outermost: SystemId, name: &str) -> Result<KindId, Vec<Diagnostic>> {
    let error = |span: Span, reason: &str, note: &str| {
        vec![Diagnostic::error(codes::V0766, span, format!("`{name}` cannot be extern: {reason}")).note(note)]
    };

    let mut system = &program.systems[outermost];
    while let Some((transformer, subject)) = system.transformed {
        let Transformer { name, span, .. } = &program.transformers[transformer];
        if !program.library_files.contains(&span.file) || !known::TRANSPARENT.contains(&name.as_str()) {
            let names = known::TRANSPARENT.map(|name| format!("`{name}`")).join(", ");
            let note = format!("`--extern` works under these transformers of the library: {names}");
            return Err(error(system.span, &format!("`{name}` handles the messages of this system"), &note));
        }
        system = &program.systems[subject];
    }

    let members = as_written(system);
    let Some((id, _)) = members.kinds.iter().find(|(_, kind)| kind.name == name) else {
        let kinds: Vec<String> = members.kinds.values().map(|kind| format!("`{}`", kind.name)).collect();
        let note = format!("its kinds are {}", kinds.join(", "));
        return Err(error(system.span, "the system has no such kind of node", &note));
    };

    match obstacle(members, id) {
        Some((span, reason)) => Err(error(span, reason, "an extern node can only answer calls (`on call`)")),
        None => Ok(id),
    }
}

/// The first thing that rules out a kind. `members` have their calls and waits as they are written.
fn obstacle(members: &Members, id: KindId) -> Option<(Span, &'static str)> {
    let kind = &members.kinds[id];
    if let Some(input) = kind.inputs.first() {
        return Some((members.inputs[*input as usize].span, "it has an input"));
    }
    if let Some(handler) = kind.handlers.iter().find(|handler| matches!(handler.event, Event::Message(..))) {
        return Some((handler.span, "it handles a message"));
    }
    if members.calls.iter().all(|call| call.kind != id) {
        return Some((kind.span, "it has no calls"));
    }

    let mut found = None;
    for code in members.code_of(id) {
        preorder(&code.body, |node| found = found.or(outward_effect(node)));
    }
    found
}

/// What a piece of code does to other nodes or to clients.
fn outward_effect(node: TreeNode<'_>) -> Option<(Span, &'static str)> {
    match node {
        TreeNode::Stmt(stmt) => match stmt.kind {
            StmtKind::Send(..) | StmtKind::Broadcast(..) => Some((stmt.span, "it sends a message")),
            StmtKind::Output(..) => Some((stmt.span, "it has an output")),
            _ => None,
        },
        TreeNode::Expr(expr) => {
            let ExprKind::Wait(wait, _) = &expr.kind else { return None };
            let is_call = matches!(wait.until, WaitFor::Answer(_) | WaitFor::Answers(..));
            is_call.then_some((expr.span, "it makes a call"))
        }
        TreeNode::Pattern(_) | TreeNode::Place(_) => None,
    }
}
