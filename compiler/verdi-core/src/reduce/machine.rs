//! What makes a program a *machine*: one node that answers every input at once, so that it is a function from a state
//! and an input to the next state and the outputs.

use super::Reason;
use crate::{LocalId, NodeAction, Operand, Program, Stmt, StmtKind};

/// What keeps a program of one node from being a machine: messages that it sends, timers that it uses, and outputs that
/// no input asked for.
pub fn not_a_machine(program: &Program) -> Vec<Reason> {
    let mut found = Vec::new();
    for (id, timer) in program.timers.iter().enumerate().filter(|(_, timer)| timer.every) {
        let handles = program.kinds.values().find(|kind| kind.timers.contains(&(id as u32)));
        let span = handles.and_then(|kind| kind.on_timeout).map(|func| program.functions[func].span);
        found.push(Reason::new(
            span.unwrap_or_default(),
            format!("the timer `{}` is armed at start", timer.name),
        ));
    }
    let at_start = program.with_callees(program.kinds.values().filter_map(|kind| kind.on_start));
    for (id, function) in &program.functions {
        for stmt in function.body.walk() {
            if let StmtKind::Assign(_, crate::Rvalue::Choose(_)) = stmt.kind {
                found.push(Reason::new(stmt.span, "this chooses"));
            }
            let StmtKind::Node(action) = &stmt.kind else { continue };
            let why = match action {
                NodeAction::Send { .. } => "this sends a message",
                NodeAction::StartTimer(_) => "this starts a timer",
                NodeAction::Output { .. } if at_start.contains(&id) => {
                    "this is an output at start, which no input asked for"
                }
                NodeAction::Output { .. } | NodeAction::StopTimer(_) | NodeAction::StoreField(..) => continue,
            };
            found.push(Reason::new(stmt.span, why));
        }
    }
    found
}

/// Whether a machine uses the caller of an input for anything but giving it outputs. Otherwise it makes no difference
/// who calls.
pub fn distinguishes_callers(program: &Program) -> bool {
    let caller = Operand::Local(LocalId::from_u32(0));
    let mut handlers = program.kinds.values().filter_map(|kind| kind.on_input);
    handlers.any(|func| program.functions[func].body.walk().any(|stmt| computes_with(stmt, caller)))
}

/// Whether a statement uses an operand for anything but the receiver of an output.
fn computes_with(stmt: &Stmt, operand: Operand) -> bool {
    if let StmtKind::Node(NodeAction::Output { body, .. }) = &stmt.kind {
        return *body == operand;
    }
    stmt.assigns().map(Operand::Local) == Some(operand) || stmt.operands().contains(&operand)
}
